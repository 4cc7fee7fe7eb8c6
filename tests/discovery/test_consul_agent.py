#!/usr/bin/env python3
# test: group=waiting load=80 jobs=nightly,asan,tsan
"""Consul's agent API: checks of their own, local reads, remote writes and definition files."""
import codecs
import json
import signal
import socket
import subprocess
from unittest import mock

import lib
from lib.consul_case import CONSUL_PORT, Api, ConsulCase
from lib.discovery_case import HEARSAYD, answers, ctl, host

UP, DOWN = "passing", "critical"
LONG = {"TTL": "1h", "Status": "passing"}
BRIDGE, ELSEWHERE = "192.0.2.1", "198.51.100.1"


class Checks(ConsulCase):
    def test_a_check_of_an_instance_outlasts_a_restart_and_a_second_registration(self):
        node = self.agent(1)
        self.ready(node)
        check = {"ID": "c", "Name": "Sealed", "ServiceID": "web", "TTL": "1h"}
        self.assertEqual(node.api.call("PUT", "agent/check/register", check)[0], 404)
        node.api.register(Name="web")
        node.api.put("check/register", check)
        node.api.register(Name="web", Tags=["v2"])
        node.stop(signal.SIGKILL)
        node.start()
        self.becomes(lambda: node.api.health("web"), {"web": [UP, DOWN]})
        self.assertEqual(answers(node, "web.service.hearsay"), [])
        node.api.put("check/pass/c")
        self.assertEqual(answers(node, "web.service.hearsay"), [host(1)])
        for path, body in (("check/deregister/c", None),
                           ("service/register?replace-existing-checks=true", {"Name": "web"})):
            node.api.put("check/register", check)
            node.api.put(path, body)
            self.assertEqual(node.api.health("web"), {"web": [UP]})

    def test_a_request_is_checked_less_strictly_than_a_file(self):
        node = self.agent(1)
        self.ready(node)
        probe = {"HTTP": f"https://{host(9)}/", "Interval": "1h"}
        for more in ({"Connect": {"SidecarService": {}}}, {"Weights": {"Passing": 1, "Other": 2}},
                     {"EnableTagOverride": "false", "TaggedAddresses": {"lan": None}},
                     {"Check": {**probe, "TLSSkipVerify": "true"}},
                     {"Check": {**probe, "SuccessBeforePassing": "2", "FailuresBeforeCritical": -1,
                                "FailuresBeforeWarning": 5}}):
            node.api.put("service/register?replace-existing-checks=maybe", {"Name": "web", **more})
        self.assertNotRegex(self.registrations(node).read_text(), "verify=|rise=|fall=|warn-after=")

    def test_a_check_without_a_service_applies_to_every_instance(self):
        node, far = self.agent(1), self.agent(2)
        self.ready(node, far)
        node.api.put("check/register", {"Name": "disk", "TTL": "1h"})
        self.assertEqual(node.api.get("agent/checks")["disk"]["Status"], DOWN)
        node.api.put("check/warn/disk")
        self.assertEqual(node.api.get("agent/checks")["disk"]["Status"], "warning")
        for name in "a", "b":
            node.api.register(Name="web", ID=name)
        self.becomes(lambda: far.api.health("web"), dict.fromkeys("ab", [UP, "warning"]))
        self.assertEqual(far.api.health("web", "?passing"), {})
        self.assertEqual([(c["CheckID"], c["ServiceID"]) for c in far.api.get("health/node/m1")],
                         [("serfHealth", ""), ("disk", "")])
        self.assertEqual(far.api.get("health/checks/web"), [])

    def test_status_shows_a_refused_registration_until_it_is_settled(self):
        node = self.agent(1)
        self.ready(node)
        for i in range(256):
            node.api.register(Name="web", ID=f"blue-{i}")
        for more, words in (({"ID": "green"}, "'green': a node is limited to 256 instances"),
                            ({"ID": "large", "Tags": ["x" * 4097]}, "'large': an instance is")):
            code = node.api.call("PUT", "agent/service/register", {"Name": "web", **more})[0]
            self.assertEqual(code, 400)
            self.assertIn(words, " ".join(ctl(node, "status").stdout.split()))
        node.api.call("PUT", "agent/service/deregister/large")
        node.api.put("service/deregister/blue-0")
        self.assertIn("registration-refused", ctl(node, "status", "--json").stdout)
        node.api.register(Name="web", ID="green")
        self.assertNotIn("registration-refused", ctl(node, "status", "--json").stdout)

    def test_a_client_that_half_closes_gets_the_reply_to_its_write(self):
        self.ready(self.agent(1))
        with socket.create_connection((host(1), CONSUL_PORT), timeout=60) as client:
            client.sendall(b'PUT /v1/agent/service/register HTTP/1.0\r\nContent-Length: 12\r\n\r\n'
                           b'{"Name":"a"}')
            client.shutdown(socket.SHUT_WR)
            self.assertIn(b" 200 ", client.recv(4096))


class Reads(ConsulCase):
    def test_local_reads_and_maintenance_need_no_list(self):
        def verdict(path):
            code, _, text = node.api.call("GET", f"agent/health/service/{path}?format=text")
            return code, text

        node = self.agent(2)
        tagged = {"grpc": {"Address": "grpc://192.0.2.1:1?isSecure=false", "Port": 1}}
        node.api.register(Name="web", ID="a", Check=LONG, TaggedAddresses=tagged)
        node.api.register(Name="web", ID="b", Check=LONG)
        self.assertEqual(node.api.call("GET", "agent/members")[0], 503)
        self.assertEqual(node.api.get("agent/service/a")["TaggedAddresses"], tagged)
        self.assertEqual([(e["Service"]["ID"], e["AggregatedStatus"], len(e["Checks"]))
                          for e in node.api.get("agent/health/service/name/web")],
                         [("a", UP, 1), ("b", UP, 1)])
        for path, expected in (("check/warn/service:b", (429, "warning")),
                               ("check/fail/service:b", (503, DOWN))):
            node.api.put(path)
            self.assertEqual([verdict(path) for path in ("name/web", "id/b", "id/a")],
                             [expected, expected, (200, UP)])
        self.assertEqual([verdict(path)[0] for path in ("name/a", "id/web")], [404, 404])
        node.api.put("maintenance?enable=true&reason=patch")
        node.stop()
        node.start()
        self.becomes(lambda: verdict("id/a"), (503, "maintenance"))
        node.api.put("maintenance?enable=false")
        self.assertEqual(verdict("id/a"), (200, UP))

    def test_the_reason_of_a_drain_lasts_as_long_as_that_drain(self):
        def notes(reader):
            code, _, text = reader.api.call("GET", "health/node/m1")
            return code == 200 and [c["Notes"] for c in json.loads(text)
                                    if c["CheckID"] == "_node_maintenance"]

        node, far = self.agent(1), self.agent(2)
        self.ready(node, far)
        for reason in "caf%C3%A9+7", "second":
            node.api.put(f"maintenance?enable=true&reason={reason}")
            self.assertEqual(node.api.get("agent/checks")["_node_maintenance"]["Notes"], "café 7")
        node.api.register(Name="web")
        self.becomes(lambda: notes(far), ["café 7"])
        node.stop()
        node.start()
        self.becomes(lambda: notes(node), ["café 7"])
        ctl(node, "undrain")
        reports = self.registrations(node).with_suffix(".reports")
        self.wait(lambda: "drain=" not in reports.read_text())
        ctl(node, "drain")
        for reader in node, far:
            self.becomes(lambda r=reader: notes(r), ["The member is drained"])

    def test_a_long_reason_is_cut_and_is_announced_only_if_it_fits(self):
        node, far = self.agent(1, *(f"--service=web {port} none" for port in range(1, 65))), \
            self.agent(2)
        self.ready(node, far)
        node.api.put("maintenance?enable=true&reason=%1B" + "x" * 2000)
        self.assertEqual(node.api.get("agent/checks")["_node_maintenance"]["Notes"],
                         "?" + "x" * 1022)
        self.becomes(lambda: [c["Notes"] for c in far.api.get("health/state/critical")],
                     ["The member is drained"])
        self.assertEqual(len(far.api.health("web")), 64)

    def test_a_member_that_has_left_does_not_deny_its_instances(self):
        seed, node = self.agent(1), self.agent(2)
        self.ready(seed, node)
        node.call("CLUSTER", "RESET", "SOFT")
        node.api.register(Name="web", Check=LONG)
        self.becomes(lambda: node.api.call("GET", "agent/services")[0], 503)
        node.call("CLUSTER", "MEET", host(1), 7000)
        self.becomes(lambda: seed.api.health("web"), {"web": [UP, UP]})
        self.assertEqual(list(node.api.get("agent/services")), ["web"])

    def test_members_and_versions(self):
        node, leaver, victim = self.agent(1), self.agent(2), self.agent(3)
        self.ready(node, leaver, victim)
        leaver.stop()
        victim.stop(signal.SIGKILL)
        self.becomes(lambda: [(m["Name"], m["Status"]) for m in node.api.get("agent/members")],
                     [("m1", 1), ("m2", 3), ("m3", 4)])
        own = node.api.get("agent/self")
        self.assertEqual(node.api.get("agent/members?wan=1"), [])
        self.assertEqual([own["Member"][protocol + bound] for protocol in ("Protocol", "Delegate")
                          for bound in ("Min", "Cur", "Max")], [1, 2, 5, 2, 4, 5])
        self.assertEqual((own["Config"]["Version"], own["Member"]["Tags"]["build"]),
                         ("1.8.0", "1.8.0:hearsay"))
        self.assertEqual(own["Stats"], {"build": {"version": "1.8.0"}})
        self.assertIn(f"hearsayd {own['Hearsay']['Version']} started", node.read_log())


class Access(ConsulCase):
    @classmethod
    def setUpClass(cls):
        for address in BRIDGE, ELSEWHERE:
            subprocess.run(["ip", "address", "add", address, "dev", "lo"], check=True)

    def bridged(self, *args):
        return self.agent(1, "--consul-bind", host(1), BRIDGE, ELSEWHERE,
                          "--consul-register-from", "192.0.2.0/24", *args)

    def write(self, address, query="", **headers):
        return Api(address).call("PUT", "agent/service/register" + query, {"Name": "a"}, headers)[0]

    def test_only_the_named_networks_write_and_refusals_are_logged_once(self):
        node = self.bridged()
        self.assertEqual(self.write(BRIDGE, Host="consul:8500"), 200)
        self.assertEqual({self.write(ELSEWHERE, "?token=secret") for _ in range(20)}, {403})
        self.assertEqual(self.write(BRIDGE, Origin="http://page.example"), 403)
        self.wait(lambda: "web pages" in node.read_log())
        log = node.read_log()
        self.assertEqual(log.count(f"refused a write from {ELSEWHERE}"), 1)
        self.assertIn("without a token", log)
        self.assertNotIn("secret", log)

    def test_every_write_needs_the_token_which_sighup_reloads(self):
        file = self.folder() / "token"
        file.write_bytes(codecs.BOM_UTF8 + b"one \r\n")
        node = self.bridged("--consul-token-file", file)
        self.ready(node)
        for address in BRIDGE, host(1):
            self.assertEqual([self.write(address), self.write(address, "?token=on"),
                              self.write(address, "?token=one"),
                              self.write(address, Authorization="Bearer one"),
                              self.write(address, **{"X-Consul-Token": "one"})],
                             [403, 403, 200, 200, 200])
        self.assertEqual(self.write(ELSEWHERE, "?token=one"), 403)
        file.write_text("")
        node.process.send_signal(signal.SIGHUP)
        self.wait(lambda: f"{file}: the file is empty" in node.read_log())
        self.assertEqual([self.write(BRIDGE, f"?token={t}") for t in ("", "one")], [403, 200])
        file.write_text("two")
        node.process.send_signal(signal.SIGHUP)
        self.becomes(lambda: [self.write(BRIDGE, f"?token={t}") for t in ("one", "two")],
                     [403, 200])
        self.assertNotIn("without a token", node.read_log())

    def test_a_page_cannot_pass_for_a_program(self):
        self.bridged()
        fetch = {"Accept-Language": "*", "Connection": "keep-alive", "User-Agent": "node"}
        for code, headers in ((200, {**fetch, "Sec-Fetch-Mode": "cors"}), (403, fetch),
                              (403, {"Accept-Language": "en"})):
            reply = Api(BRIDGE).call("GET", "agent/self", None, {"Host": "a.example", **headers})
            self.assertEqual(reply[0], code, headers)


class DefinitionFiles(ConsulCase):
    def test_files_load_however_they_were_saved_and_reload_as_a_whole(self):
        folder = self.folder()
        web = {"service": {"name": "web", "enable_tag_override": True,
                           "checks": [{"ttl": "1h"}, {"id": "c", "ttl": "1h", "status": UP}]},
               "datacenter": "other", "encrypt": "secret"}
        db = {"Services": [{"Name": "db", "Tags": ["\u00e9\U0001f600"]}]}
        (folder / "web.json").write_text(json.dumps(web, indent=1), "utf-8-sig", newline="\r\n")
        (folder / "db.json").write_text(json.dumps(db, ensure_ascii=False), "utf-16")
        (folder / "check.json").write_text(
            '{"check": {"name": "d", "service_id": "db", "ttl": "1h"}}')
        for name in "empty.json", "old.hcl", "web.json.bak":
            (folder / name).touch()
        (folder / "._web.json").write_bytes(b"\0\5\x16\7\0\2\0\0Mac OS X")
        node = self.agent(1, "--consul-service-dir", folder, "--service", "line", 1, "none")
        services = {"db": db["Services"][0]["Tags"], "line": [], "web": []}
        self.becomes(lambda: node.api.health("web"), {"web": [UP, DOWN, UP]})
        self.assertEqual(node.api.get("catalog/services"), services)
        self.assertEqual(node.api.health("db"), {"db": [UP, DOWN]})
        node.api.put("check/pass/service:web:1")

        (folder / "new.json").write_text('{"service": {"name": "new"}}')
        (folder / "script.json").write_text('{"service": {"name": "s", "check": {"args": ["a"]}}}')
        node.process.send_signal(signal.SIGHUP)
        self.wait(lambda: "script.json: service 's': 'args' is not supported" in node.read_log())
        self.assertEqual(node.api.get("catalog/services"), services)
        (folder / "script.json").unlink()
        node.process.send_signal(signal.SIGHUP)
        self.becomes(lambda: node.api.get("catalog/services"), {**services, "new": []})
        self.assertEqual(node.api.health("web"), {"web": [UP, UP, UP]})

    def test_the_start_names_every_faulty_file(self):
        folder = self.folder()
        (folder / "a.json").write_text('{"encrypt":\n"secret')
        (folder / "b.json").write_text(" " * 2 ** 20 + "{}")
        (folder / "c.json").write_text('{"service": {"name": "line"}}')
        for name in "d\x1b[2J.json", "e\x1b[2J.hcl":
            (folder / name).write_text("service {")
        for mode in [], ["--check-config"]:
            done = subprocess.run([HEARSAYD, "--dir", self.folder(), "--bind", host(1), *mode,
                                   "--service", "line", "1", "--consul-service-dir", folder],
                                  capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(done.returncode, 1)
            for text in ("a.json: line 2 is not JSON", "b.json: the file exceeds the limit",
                         "c.json: service 'line': two instances", "d?[2J.json", "e?[2J.hcl"):
                self.assertIn(text, done.stdout + done.stderr)
            self.assertNotIn("secret", done.stdout + done.stderr)

    def test_nothing_is_dropped_silently(self):
        folder = self.folder()
        for name in "a.json", "b.json":
            (folder / name).write_text(json.dumps({
                "node_meta": {"env": name, "rack": "r1"}, "watches": [], "encrypt": "secret"}))
        (folder / "agent.hcl").write_text('data_dir = "/opt/consul"\n# service {}\n')

        def check_config():
            return subprocess.run([HEARSAYD, "--check-config", "--consul-service-dir", folder],
                                  cwd=self.folder(), capture_output=True, timeout=60,
                                  check=False).returncode
        self.assertEqual(check_config(), 0)
        node = self.agent(1, "--consul-service-dir", folder, "--tag", "rack=r2")
        own = {"rack": "r2", "hearsay-release": mock.ANY}
        self.assertEqual(node.api.get("agent/self")["Meta"], {"env": "b.json", **own})

        def reload_and_expect(meta, is_skipped):
            node.process.send_signal(signal.SIGHUP)
            self.becomes(lambda: (node.api.get("agent/self")["Meta"],
                                  "definition-skipped" in str(node.call("HEARSAY", "STATUS"))),
                         ({**meta, **own}, is_skipped))
            self.assertEqual(check_config(), int(is_skipped))
        (folder / "api.hcl").write_text('service {\n  name = "api"\n}\n')
        reload_and_expect({"env": "b.json"}, True)
        (folder / "api.hcl").unlink()
        (folder / "b.json").unlink()
        reload_and_expect({"env": "a.json"}, False)
        (folder / "a.json").write_text(json.dumps({"node_meta": {"long": "x" * 512}}))
        reload_and_expect({}, True)
        for key in "watches", "encrypt", "data_dir", "rack":
            self.assertEqual(node.read_log().count(f"'{key}' is ignored"), 1, key)
        self.assertNotIn("secret", node.read_log())

    def test_a_directory_has_at_most_1024_files(self):
        folder = self.folder()
        for n, code in (1024, 0), (1025, 1):
            for i in range(n):
                (folder / f"{i}.json").touch()
            done = subprocess.run([HEARSAYD, "--check-config", "--dir", folder,
                                   "--consul-service-dir", "."],
                                  capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual((done.returncode, "limit of 1024" in done.stderr), (code, code == 1))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
