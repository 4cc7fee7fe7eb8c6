#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest
"""Every feature works under the seccomp profile, and makes only calls that the systemd units allow.
A call that keeps failing costs no CPU time, and shows in the log and in the status."""
import errno
import functools
import json
import os
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import time
import unittest

import seccomp

import lib
from lib.consul_case import CONSUL_PORT, Api, ConsulCase
from lib.daemon import has_io_uring
from lib.discovery_case import (CTL, DNS_PORT, HEARSAYD, HTTP_PORT, PORT, WEB, WEB_PORT, answers,
                                api, ctl, get, host, hosts, instances)
from test_seccomp import PROFILE, ROOT, under

UNITS = ROOT / "deploy/systemd"


@functools.cache
def expand(name):
    """The calls in one of systemd's groups, or the call itself."""
    if not name.startswith("@"):
        return {name}
    lines = subprocess.check_output(["systemd-analyze", "syscall-filter", name], text=True)
    return set().union(*(expand(line.strip()) for line in lines.splitlines()[1:]
                         if line.strip()[:1] not in ("", "#")))


def allowed(setting, drop_in):
    """What the unit with this drop-in allows. A value that starts with ~ takes names away."""
    text = "".join((UNITS / name).read_text() for name in ("hearsayd.service.in", drop_in))
    names = set()
    for negated, value in re.findall(rf"^{setting}=(~?)(.*)", text, re.MULTILINE):
        listed = set().union(*map(expand, value.split()))
        names = names - listed if negated else names | listed
    return names


def refusing(*calls):
    return {"preexec_fn": under(PROFILE, seccomp.ERRNO(errno.EPERM), calls)}


class Sandboxes(ConsulCase):
    def member_with_everything(self, i, home, *args, program=(HEARSAYD,), **how):
        node = self.node(
            "--fleet", "prod", "--cluster-key-file", home / "key", "--join", f"{host(1)}:{PORT}",
            "--protected-mode", "no", "--dns-port", DNS_PORT, "--dns-bind", host(i),
            "--metrics-port", HTTP_PORT, "--metrics-bind", host(i), "--consul-port", CONSUL_PORT,
            "--consul-bind", host(i), "--consul-register", "yes", "--consul-service-dir",
            home / "services", "--notification-script", home / "script", "--syslog-enabled", "yes",
            "--service-check-interval", "200ms", "--service", "web", WEB_PORT, "/",
            "--service", "tcp", WEB_PORT, "--service", "grpc", 1, f"grpc://localhost:{WEB_PORT}",
            "--service", "tls", 1, f"https://{host(9)}:{WEB_PORT}/", f"ca={home}/ca/ca.crt", *args,
            address=host(i), port=PORT, program=program, **how)
        node.api = Api(host(i))
        self.web(i)
        return node.start()

    def use_a_fleet(self, **how):
        home = self.folder()
        (home / "key").touch(0o600)
        (home / "key").write_bytes(subprocess.check_output([CTL, "keygen"]))
        (home / "services").mkdir()
        (home / "services/filed.json").write_text('{"service": {"name": "filed", "port": 1}}')
        (home / "script").write_text(f'#!/bin/sh\necho "$1" >>{home}/events\n')
        (home / "script").chmod(0o755)
        (home / "events").touch()
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*lib.certs.Authority(home / "ca").sign("web"))
        self.web(9, tls)
        first = self.member_with_everything(1, home, "--io-backend", "epoll", **how)
        second = self.member_with_everything(2, home, "--cpu-pinning", "yes", **how)
        for node in first, second:
            self.resolves(node, 1, 2)
            self.assertEqual(answers(node, "+tcp", WEB), hosts(1, 2))
        self.wait(lambda: (found := instances(second)).get(f"tcp:{WEB_PORT}") == "passing"
                  and "cert" in found["tls:1"].lower() and "onnect" in found["grpc:1"], 60,
                  lambda: f"every check has run: {instances(second)}")
        self.use_the_apis(first, second)
        first.process.send_signal(signal.SIGHUP)
        self.assertEqual(ctl(first, "drain").returncode, 0)
        self.resolves(second, 2)
        self.assertEqual(first.stop(), 0, first.read_log())
        self.wait(lambda: "+left" in (home / "events").read_text())
        self.assertEqual(second.stop(), 0, second.read_log())

    def use_the_apis(self, first, second):
        for node, other in (first, second), (second, first):
            name = f"job{node.address[-1]}"
            node.api.register(Name=name, Port=1, Check={"TTL": "1m"})
            node.api.put(f"check/pass/service:{name}")
            self.wait(lambda n=name, o=other: o.api.health(n, "?passing"))
            index = node.api.indexed("catalog/services")[0]
            self.assertIn("filed", node.api.get(f"catalog/services?index={index}&wait=50ms"))
            self.assertIn("hearsay_problems", get(f"http://{node.address}:{HTTP_PORT}/metrics"))
            self.assertTrue(api(node, "services"))
            self.assertEqual(node.call("HEARSAY", "TAG", "SET", "note", "saved"), "OK")
            self.assertEqual(node.call("PUBLISH", "channel", "message"), 0)

    def use_a_guard_and_an_agent(self, guard_how, agent_how):
        server = self.node().start()
        self.assertEqual(server.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383), "OK")
        guard = self.node("--guard", "yes", "--monitor", f"localhost:{server.port}",
                          **guard_how).start()
        agent = self.node("--agent-for", server.port, "--agent-fence", "nftables",
                          "--join", f"127.0.0.1:{guard.port}", **agent_how).start()
        self.wait(lambda: "agent" in str(guard.call("HEARSAY", "STATUS")).replace("agent-", ""))
        self.assertEqual(guard.call("HEARSAY", "GUARD", "PAUSE", 1), "OK")
        for node in agent, guard:
            self.assertEqual(node.stop(), 0, node.read_log())

    def test_every_feature_runs_under_the_profile(self):
        """A call outside the profile kills the process here."""
        how = {"preexec_fn": under(PROFILE, seccomp.KILL_PROCESS)}
        self.use_a_fleet(**how)
        self.use_a_guard_and_an_agent(how, how)

    def test_the_units_allow_every_traced_call(self):
        traces = self.folder()

        def traced(role):
            return {"program": ("strace", "-DqqAff", "-o", traces / role, HEARSAYD)}
        self.use_a_fleet(**traced("fleet"))
        self.use_a_guard_and_an_agent(traced("guard"), traced("agent"))
        for role in "fleet", "guard", "agent":
            text = "".join(path.read_text() for path in traces.glob(f"{role}.*"))
            calls = set(re.findall(r"^(\w+)\(", text, re.MULTILINE))
            families = set(re.findall(r"^socket\((\w+)", text, re.MULTILINE))
            self.assertIn("recvmmsg" if role == "fleet" else "connect", calls)
            self.assertEqual(calls - allowed("SystemCallFilter", f"{role}.conf"), set(), role)
            self.assertEqual(families - allowed("RestrictAddressFamilies", f"{role}.conf"), set())
        self.assertNotIn("setpriority", allowed("SystemCallFilter", "fleet.conf"))

    def expect_failure(self, node, problems, *tasks):
        def cpu_s():
            fields = pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().split()
            return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")
        used_s, began_at = cpu_s(), time.monotonic()
        for task in tasks:
            self.wait(lambda t=task: f"cannot {t}: Operation not permitted" in problems())
            self.assertEqual(node.read_log().count(f"Cannot {task}: Operation not permitted"), 1)
        self.assertLess(cpu_s() - used_s, 0.1 + (time.monotonic() - began_at) / 10)
        self.assertEqual(node.stop(), 0)

    def test_a_refused_wait_or_receive_is_reported_and_does_not_spin(self):
        for calls, task in ((("recvmmsg",), "receive DNS queries over UDP"),
                            (("poll", "ppoll"), "wait with poll()")):
            node = self.node("--dns-port", DNS_PORT, "--metrics-port", HTTP_PORT,
                             **refusing(*calls)).start()
            self.expect_failure(node, lambda n=node: str(n.call("HEARSAY", "STATUS")), task)

    @unittest.skipUnless(has_io_uring(), "needs io_uring")
    def test_a_refused_accept_is_reported_and_does_not_spin(self):
        """The client port accepts through io_uring."""
        node = self.node("--dns-port", DNS_PORT, "--metrics-port", HTTP_PORT,
                         "--io-backend", "auto", **refusing("accept4")).start()
        for port in DNS_PORT, HTTP_PORT:
            self.enterContext(socket.create_connection(("127.0.0.1", port)))
        self.expect_failure(node, lambda: json.dumps(node.call("HEARSAY", "STATUS")),
                            "accept DNS connections", "accept connections on metrics-port")


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=3)
