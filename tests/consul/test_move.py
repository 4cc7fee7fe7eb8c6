#!/usr/bin/env python3
# test: jobs=consul
"""Six hosts move from a real Consul through all stages of the bridge and back, while Traefik,
Prometheus, a template, DNS clients and applications that register themselves keep running."""
import collections
import json
import os
import pathlib
import random
import shlex
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
import urllib.error

import lib
from lib.consul_case import Api, ConsulCase
from lib.discovery_case import Member, get
from real_consul import ROOT, blocks

BRIDGE = ROOT / "deploy/consul-bridge/consul-bridge"
QUIET = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
LOCAL = Api("127.0.0.1")
QUERY = b"\1\0\0\1\0\0\0\0\0\0\3web\7service\6consul\0\0\1\0\1"


class Clients:
    """Each client repeats one request on its host, and notes every failure."""

    def __init__(self):
        self.counts, self.failures, self.stage = collections.Counter(), [], "Consul"
        self.stops, self.threads = threading.Event(), []

    def start(self, name, place, request):
        def repeat():
            with place.entered():
                while not self.stops.wait(0.2):
                    self.counts[name] += 1
                    try:
                        request()
                    except Exception as error:
                        self.failures.append(f"{self.stage}: {name}: {error!r}")
        self.threads.append(threading.Thread(target=repeat, daemon=True))
        self.threads[-1].start()

    def stop(self):
        self.stops.set()
        for thread in self.threads:
            thread.join()


class Resolver:
    """Keeps its socket, as HAProxy and nginx do. Like glibc, it repeats an unanswered query."""

    def __init__(self, place, addresses):
        self.addresses, self.repeats, self.server = addresses, 0, None
        with place.entered():
            self.udp = socket.socket(type=socket.SOCK_DGRAM)
        self.udp.connect(("127.0.0.1", 8600))
        self.udp.settimeout(5)

    def __call__(self):
        query = random.randbytes(2) + QUERY
        try:
            self.udp.send(query)
            reply = self.udp.recv(512)
        except TimeoutError:
            self.repeats += 1
            self.udp.send(query)
            reply = self.udp.recv(512)
        count, = struct.unpack_from(">H", reply, 6)
        found = {socket.inet_ntoa(reply[len(query) + 16 * i + 12:][:4]) for i in range(count)}
        assert reply[:2] == query[:2] and found and found <= self.addresses, reply
        self.server = "hearsayd" if count > 3 else "Consul"  # which cuts an answer to three


class Move(ConsulCase):
    patience_s = 90

    def setUp(self):
        self.places = [self.switch_host() for _ in range(6)]
        self.clients, self.apps, self.members = Clients(), {}, []
        self.app_errors = self.enterContext((self.folder() / "errors").open("a+"))
        self.has_keys = True

    def switch_host(self):
        if not hasattr(self, "switch"):
            self.switch = self.enterContext(lib.network.Switch())
        place = self.switch.host()
        place.dir, place.name = self.folder(), f"m{len(self.switch.hosts)}"
        (place.dir / "consul.d").mkdir()
        (place.dir / "consul.d/ssh.json").write_text('{"service": {"name": "ssh", "port": 22}}')
        self.addCleanup(self.stop_nginx, place)
        return place

    def stop_nginx(self, place):
        if (file := place.dir / "bridge/nginx.pid").exists():
            os.kill(int(file.read_text()), signal.SIGTERM)
            self.wait(lambda: not file.exists())

    def start_consul(self, place):
        is_server = place is self.places[0]
        (place.dir / "agent.json").write_text(json.dumps(dict(
            node_name=place.name, datacenter="prod", bind_addr=place.address, server=is_server,
            data_dir=str(place.dir / "data"), disable_update_check=True, retry_interval="1s",
            retry_join=[self.places[0].address], bootstrap=is_server, enable_script_checks=True)))
        place.consul = self.spawn(*place.inside, "consul", "agent", "-config-file",
                                  place.dir / "agent.json", "-config-dir", place.dir / "consul.d",
                                  end=signal.SIGKILL, **QUIET)

    def await_consul(self, place):
        lib.wait_until(lambda: place.name in place.run(
            "curl", "-s", "--interface", "127.0.0.85", "--retry", "60", "--retry-connrefused",
            "--retry-delay", "1", "http://127.0.0.1:8500/v1/catalog/nodes"), 90)

    def start_member(self, place):
        """With the guide's lines."""
        lines = next(block for block in blocks("conf") if "consul-port 8520" in block)
        (place.dir / "fleet.conf").write_text(
            lines.replace("/etc/consul.d", str(place.dir / "consul.d")))
        place.member = self.keep(Member(place, "--fleet", "prod", "--name", place.name,
                                        "--bus-allow", "private", "--join",
                                        f"{self.places[0].address}:6379"))
        place.member.program = (lib.HEARSAYD, str(place.dir / "fleet.conf"))
        place.member.start()

    def start_app(self, place, name, port):
        self.apps[name] = self.spawn(*place.inside, sys.executable,
                                     pathlib.Path(__file__).with_name("moving_app.py"), name, port,
                                     stdout=self.app_errors, end=signal.SIGKILL)

    def bridge_words(self, place, *words):
        files = ["--registrations", self.registrations(place.member)]
        return [*place.inside, BRIDGE, "--dir", place.dir / "bridge", *files, *words]

    def bridge(self, place, *words, code=0):
        done = subprocess.run(self.bridge_words(place, *words), capture_output=True, text=True,
                              timeout=90, check=False)
        self.assertEqual(done.returncode, code, (words, done.stdout, done.stderr))
        return done.stdout + done.stderr

    def all_enter(self, stage):
        self.clients.stage += f" > {stage}"
        for place in self.places:
            self.bridge(place, "stage", stage)

    def change_ports(self, place, stage, api_port, dns_port):
        """The bridge's command only waits, while the test restarts the member."""
        words = self.bridge_words(place, "stage", stage, "--", "sh", "-c", "echo && read -r line")
        bridge = self.spawn(*words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        bridge.stdout.readline()
        place.member.stop(signal.SIGUSR2)
        place.member.start("--consul-port", api_port, "--dns-port", dns_port)
        bridge.communicate(b"\n", 60)
        self.assertEqual(bridge.returncode, 0)

    def template(self):
        """As consul-template renders keyOrDefault and service."""
        code, _, text = LOCAL.call("GET", "kv/web/limit?raw")
        assert (code, text) == (200, "9") or (code == 404 and not self.has_keys), (code, text)
        assert self.stable <= LOCAL.health("web", "?passing").keys()

    def targets(self):
        reply = json.loads(get("http://127.0.0.1:9090/api/v1/targets"))
        return {target["labels"]["id"] for target in reply["data"]["activeTargets"]
                if target["labels"]["id"].startswith("web")}

    def prometheus(self):
        assert self.stable <= self.targets()

    def routed(self):
        reply = json.loads(get("http://127.0.0.1:8001/api/http/services/web@consulcatalog"))
        return len(reply["loadBalancer"]["servers"])

    def start_readers(self):
        self.front = front = self.places[1]
        (front.dir / "traefik.yaml").write_text(
            blocks("yaml")[0] + "entryPoints: {web: {address: '127.0.0.1:8000'}, traefik: "
            "{address: '127.0.0.1:8001'}}\napi: {insecure: true}\n"
            "global: {checkNewVersion: false, sendAnonymousUsage: false}\n")
        (front.dir / "prometheus.yaml").write_text(
            blocks("yaml")[1].replace("8500\n", "8500\n        refresh_interval: 1s\n"))
        self.spawn(*front.inside, "traefik", "--configfile", front.dir / "traefik.yaml", **QUIET)
        self.spawn(*front.inside, "prometheus", "--config.file", front.dir / "prometheus.yaml",
                   "--storage.tsdb.path", front.dir / "tsdb",
                   "--web.listen-address=127.0.0.1:9090", **QUIET)
        self.await_readers()
        self.clients.start("Traefik", front, lambda: get("http://127.0.0.1:8000/"))
        self.clients.start("Prometheus", front, self.prometheus)
        self.resolvers = [Resolver(place, {p.address for p in self.places})
                          for place in self.places]
        for place, resolver in zip(self.places, self.resolvers):
            self.addCleanup(resolver.udp.close)
            self.clients.start("DNS", place, resolver)
            self.clients.start("template", place, self.template)
        self.addCleanup(self.clients.stop)

    def await_readers(self):
        """Well within the 5 minutes for which a stuck blocking query would wait."""
        wanted = set(self.apps), len(self.apps)
        with self.front.entered():
            lib.wait_until(lambda: (self.targets(), self.routed()) == wanted,
                           60, lambda: (self.clients.stage, self.targets(), self.routed()),
                           tolerated=(OSError, urllib.error.URLError))

    def deploy(self, dns_server):
        """A new instance replaces that of the last deployment, and every reader follows."""
        old = [self.apps.pop(name) for name in self.apps.keys() - self.stable]
        self.deploys_n = getattr(self, "deploys_n", 0) + 1
        self.start_app(self.places[2], f"web-new{self.deploys_n}", 9000 + self.deploys_n)
        for app in old:
            app.terminate()
        self.await_readers()
        self.assertEqual([app.wait(30) for app in old], [0] * len(old))
        self.wait(lambda: {resolver.server for resolver in self.resolvers} == {dns_server})

    def copy_and_compare(self):
        differences = self.bridge(self.places[0], "compare", code=1)
        copied = "".join(self.bridge(place, "copy") for place in self.places)
        self.wait(lambda: subprocess.run(self.bridge_words(self.places[0], "compare"), check=False,
                                         stdout=subprocess.DEVNULL).returncode == 0,
                  30, lambda: self.bridge(self.places[0], "compare"))
        return differences, copied

    def start_consul_alone(self):
        for place in self.places:
            self.start_consul(place)
        for place in self.places:
            self.await_consul(place)
            self.start_app(place, f"web-{place.name}", 8080)
        self.stable = set(self.apps)
        with self.places[3].entered():
            self.assertEqual(LOCAL.call("PUT", "kv/web/limit", "9")[0], 200)
            LOCAL.register(Name="db", Address="10.0.0.99", Port=5432,
                           Check={"Args": ["sh", "-c", "exit 0"], "Interval": "2s"})
            LOCAL.register(Name="idle", Port=1)
            LOCAL.put("service/maintenance/idle?enable=true&reason=why")
            LOCAL.put("check/register", {"Name": "disk", "TTL": "1h", "Status": "passing"})
        self.start_readers()

    def go_forward(self):
        for place in self.places:
            self.start_member(place)
        for place in self.places:
            self.wait(lambda p=place: len(p.member.call("HEARSAY", "SERVICES", "ssh")) == 6)
        for jump in (["2"], ["3", "--", "true"]):
            self.assertIn("one stage at a", self.bridge(self.places[0], "stage", *jump, code=2))
        self.all_enter("1")
        differences, copied = self.copy_and_compare()
        self.assertIn('"web-m5" on "m5": only in Consul\n', differences)
        probe = next(line for line in copied.splitlines() if "hearsayctl probe" in line)
        self.spawn(*self.places[3].inside, lib.CTL, "-p", 6379, *shlex.split(probe)[1:], **QUIET)
        self.deploy("Consul")
        self.all_enter("2")
        self.deploy("hearsayd")
        with self.places[4].entered():
            self.assertIn("hearsay-release", LOCAL.get("catalog/nodes")[0]["Meta"])
            self.assertEqual(list(LOCAL.health("web", "?filter=Node.Node==m1")), ["web-m1"])
            self.assertEqual(LOCAL.call("PUT", "session/create")[0], 200)
        self.bridge(self.places[5], "compare")
        self.has_keys = False
        for place in self.places:
            place.member.args += ["--consul-kv", "empty"]
            self.assertEqual(place.member.call("CONFIG", "SET", "consul-kv", "empty"), "OK")
        self.all_enter("3")
        self.assertEqual(sum(resolver.repeats for resolver in self.resolvers), 0)
        self.clients.stage += " > without the bridge"
        for place in reversed(self.places):
            place.consul.terminate()
            place.consul.wait(60)
            self.change_ports(place, "off", 8500, 8600)
            self.assertEqual(place.run("nft", "list", "tables"), "")
        self.deploy("hearsayd")

    def go_back(self):
        self.clients.stage += " > 3"
        for place in self.places:
            self.change_ports(place, "3", 8520, 8620)
            self.start_consul(place)
        for place in self.places:
            self.await_consul(place)
        self.all_enter("2")
        differences, _ = self.copy_and_compare()
        self.assertIn('"web-new3" on "m3": only in hearsayd\n', differences)
        self.assertIn('"web-new2" on "m3": only in Consul\n', differences)
        self.has_keys = True
        self.all_enter("1")
        self.deploy("Consul")
        self.all_enter("off")
        for place in self.places:
            place.member.stop()
        self.deploy("Consul")
        with self.places[3].entered():
            self.assertEqual(LOCAL.get("agent/checks")["service:db"]["Type"], "script")

    def test_no_request_fails_and_no_application_restarts(self):
        began = time.monotonic()
        self.start_consul_alone()
        self.go_forward()
        self.go_back()
        self.clients.stop()
        self.app_errors.seek(0)
        print(f"\n{time.monotonic() - began:.0f} s: {dict(self.clients.counts)}; repeated DNS "
              f"queries: {sum(resolver.repeats for resolver in self.resolvers)}", file=sys.stderr)
        self.assertEqual(self.clients.failures + self.app_errors.readlines(), [])
        self.assertEqual({app.poll() for app in self.apps.values()}, {None})


if __name__ == "__main__":
    lib.main(needs_namespace=True)
