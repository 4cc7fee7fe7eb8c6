#!/usr/bin/env python3
# test: group=waiting load=50 jobs=nightly,asan-nightly,tsan-nightly
"""The output of checks, script checks through `hearsayctl probe`, and client certificates."""
import http.server
import json
import pathlib
import shlex
import signal
import ssl
import subprocess
import threading

import lib
from lib.consul_case import Api, ConsulCase
from lib.daemon import run
from lib.discovery_case import ctl, ctl_command, get, host

SECRET = "password=hunter2"


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.hosts.add(self.headers["Host"])
        self.send_response(self.server.status)
        self.end_headers()
        self.wfile.write(self.server.body)

    def log_message(self, *_):
        pass


class OutputCase(ConsulCase):
    def serve(self, status=200, body=b"", tls=None):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 8443), Page))
        server.status, server.body, server.hosts = status, body, set()
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(server.shutdown)
        return server

    def check(self, api, name="service:web"):
        found = api.get("agent/checks")[name]
        return found["Status"], found["Output"]

    def with_ttl(self):
        node = self.agent(1)
        self.ready(node)
        node.api.register(Name="web", Check={"TTL": "1h"})
        return node


class Output(OutputCase):
    def test_the_end_of_a_failing_reply_stays_on_its_member_until_the_check_passes(self):
        node, other = self.agent(1), self.agent(2)
        self.ready(node, other)
        server = self.serve(503, b"x" * 70000 + f"\r\n<b>\x1b[2J\0 é {SECRET}".encode() + b"\xff")
        node.api.register(Name="web", Check={"HTTP": "http://127.0.0.1:8443", "Interval": "100ms"})
        end = f"\n<b>?[2J? é {SECRET}?"
        output = "x" * (1023 - len(end.encode())) + end
        self.becomes(lambda: self.check(node.api), ("critical", "HTTP status 503: " + output))
        self.assertIn(SECRET, node.api.call("GET", "agent/health/service/id/web")[2])
        self.assertEqual(json.loads(ctl(node, "checks", "--json").stdout)["checks"], [
            {"check": "service:web", "instance": "web", "status": "critical",
             "error": "HTTP status 503", "output": output}])
        self.assertIn(f"<b>?[2J? é {SECRET}?\n", ctl(node, "checks").stdout)
        path = "health/service/web"
        self.becomes(lambda: other.api.get(path), node.api.get(path))
        for member in (node, other):
            texts = [file.read_text(errors="replace") for file in pathlib.Path(member.dir).iterdir()
                     ] + [member.read_log(), get(f"http://{member.address}:9379/api/cluster")]
            self.assertNotIn("hunter2", str([member.api.get("health/state/any"), texts]))
        server.status = 200
        self.becomes(lambda: self.check(node.api), ("passing", ""))

    def test_a_reader_on_another_host_gets_no_output(self):
        subprocess.run(["ip", "address", "replace", "192.0.2.1", "dev", "lo"], check=True)
        node = self.agent(1, "--consul-bind", host(1), "192.0.2.1")
        self.ready(node)
        node.api.register(Name="web", Check={"TTL": "1h"})
        node.api.put("check/fail/service:web?note=" + SECRET)
        self.assertEqual(self.check(node.api), ("critical", SECRET))
        self.assertEqual(self.check(Api("192.0.2.1")),
                         ("critical", "the application reports a failure"))
        self.assertNotIn(SECRET, Api("192.0.2.1").call("GET", "agent/health/service/name/web")[2])

    def test_a_container_gets_the_output_only_with_the_token(self):
        subprocess.run(["ip", "address", "replace", "192.0.2.1", "dev", "lo"], check=True)
        (file := self.folder() / "token").write_text("0123456789abcdef")
        node = self.agent(1, "--consul-bind", host(1), "192.0.2.1", "--consul-register-from",
                          "192.0.2.0/24", "--consul-token-file", file)
        self.ready(node)
        token = "?token=0123456789abcdef"
        node.api.put("service/register" + token, {"Name": "web", "Check": {"TTL": "1h"}})
        node.api.put(f"check/fail/service:web{token}&note={SECRET}")
        self.assertEqual(self.check(node.api), ("critical", SECRET))
        self.assertEqual([SECRET in Api("192.0.2.1").call("GET", "agent/checks" + query)[2]
                          for query in ("", token)], [False, True])

    def test_each_report_replaces_the_output(self):
        node = self.with_ttl()
        long = "a" * (1 << 20) + '\n"é\\😀\t'
        for body, expected in (({"output": long, "Status": "warning"},
                                long.encode()[-1024:].decode()),
                               ({"Status": "warning", "Notes": "Output"},
                                "the application reports a warning")):
            node.api.put("check/update/service:web", body)
            self.assertEqual(self.check(node.api), ("warning", expected))
        node.api.put("check/pass/service:web?note=fine")
        self.assertEqual(self.check(node.api), ("passing", "fine"))
        node.api.put("service/deregister/web")
        node.api.register(Name="web", Check={"TTL": "1h"})
        self.assertEqual(self.check(node.api), ("critical", "not checked yet"))


class Probe(OutputCase):
    def probe(self, node, *command, flags=("--interval", "100ms")):
        return self.spawn(*ctl_command(node, "probe", "service:web", *flags, "--", *command),
                          stderr=subprocess.DEVNULL)

    def test_reports_the_status_and_the_output_also_after_a_crash_of_the_member(self):
        node, script = self.with_ttl(), self.folder() / "script"
        script.write_text("")
        probe = self.probe(node, "sh", script)
        for text, expected in (("echo out; echo err >&2", ("passing", "out\nerr\n")),
                               ("printf low; exit 1", ("warning", "low")),
                               ("exit 2", ("critical", "the command has ended with status 2")),
                               ("kill -9 $$",
                                ("critical", "the command has ended with status 137")),
                               ("sleep 2 & printf left", ("passing", "left"))):
            script.write_text(text)
            self.becomes(lambda: self.check(node.api), expected)
        node.stop(signal.SIGKILL)
        script.write_text("printf new; exit 1")
        node.start()
        self.ready(node)
        self.becomes(lambda: self.check(node.api), ("warning", "new"))
        node.api.put("service/deregister/web")
        for _ in lib.during(0.5, 0.1):
            self.assertIsNone(probe.poll())
        node.api.register(Name="web", Check={"TTL": "1h"})
        self.becomes(lambda: self.check(node.api), ("warning", "new"))

    def test_a_timeout_and_a_stop_kill_the_children(self):
        def is_gone():
            stat = pathlib.Path(f"/proc/{file.read_text().strip()}/stat")
            return not stat.exists() or ") Z " in stat.read_text()

        node, file = self.with_ttl(), self.folder() / "pid"
        command = "sh", "-c", f"sleep 100 & echo $! >{file}; printf waits; wait"
        self.probe(node, *command, flags=("--interval", "1h", "--timeout", "500ms"))
        self.becomes(lambda: self.check(node.api),
                     ("critical", "waits\nthe command has timed out after 500 ms"))
        self.wait(is_gone)
        file.write_text("")
        probe = self.probe(node, *command, flags=("--interval", "1h"))
        self.wait(file.read_text)
        probe.terminate()
        self.assertEqual(probe.wait(10), -signal.SIGTERM)
        self.wait(is_gone)

    def test_mistakes_end_the_command(self):
        node = self.with_ttl()
        node.api.register(Name="tcp", Check={"TCP": "127.0.0.1:1", "Interval": "1h"})
        for words, code, text in (("service:web -- true", 2, "--interval"),
                                  ("service:web --interval 1s true", 2, "usage"),
                                  ("service:web --interval soon -- true", 2, "a duration"),
                                  ("web --interval 1s -- true", 1, "no check with that ID"),
                                  ("service:tcp --interval 1s -- true", 1, "has no TTL"),
                                  ("service:web --interval 1s -- /none", 2, "cannot run '/none'")):
            done = ctl(node, "probe", *words.split())
            self.assertEqual((done.returncode, text in done.stderr), (code, True), done.stderr)
        self.assertIn("must be passing", node.call("HEARSAY", "REPORT", "service:web", "up"))

    def test_the_refusal_of_a_script_check_has_a_command_that_works(self):
        node, folder = self.with_ttl(), self.folder()
        service = {"Name": "web", "Check": {"Args": ["printf", f"it's {SECRET}"], "Interval": "2s"}}
        code, _, text = node.api.call("PUT", "agent/service/register", service)
        self.assertEqual((code, "a TTL of 34s" in text), (400, True), text)
        command = text.partition("run: hearsayctl ")[2]
        self.spawn(*ctl_command(node, *shlex.split(command)))
        self.becomes(lambda: self.check(node.api), ("passing", f"it's {SECRET}"))
        self.assertNotIn(SECRET, node.read_log() + ctl(node, "status").stdout)
        (folder / "web.json").write_text(json.dumps({"service": service}))
        code, _, error = run("--consul-service-dir", folder, "--check-config")
        self.assertEqual((code, command in error), (1, True), error)


class Certificates(OutputCase):
    def setUp(self):
        self.authority = lib.certs.Authority(self.folder() / "ca")
        self.pair, self.dir = self.authority.sign("agent.example"), self.folder()
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=self.authority.crt)
        tls.verify_mode = ssl.CERT_REQUIRED
        tls.load_cert_chain(*self.pair)
        self.server = self.serve(tls=tls)
        self.files = dict(zip(("ca_file", "cert_file", "key_file"),
                              map(str, (self.authority.crt, *self.pair))))

    def test_a_service_line_presents_its_certificate(self):
        line = "8443 https://127.0.0.1:8443/ verify=no"
        node = self.agent(1, "--service", f"web {line} cert={self.pair[0]} key={self.pair[1]}",
                          "--service", f"bare {line}", "--service", f"lost {line} cert=/none")
        self.ready(node)
        self.becomes(lambda: self.check(node.api), ("passing", ""))
        self.wait(lambda: "/none" in self.check(node.api, "service:lost")[1])
        self.assertEqual(self.check(node.api, "service:bare")[0], "critical")

    def test_the_settings_of_the_agent_apply_to_registrations_after_a_reload(self):
        (self.dir / "tls.json").write_text(json.dumps({"tls": {"defaults": self.files}}))
        node = self.agent(1, "--consul-service-dir", self.dir)
        self.ready(node)
        node.api.register(Name="web", Check={"HTTP": "https://127.0.0.1:8443", "Interval": "100ms"})
        self.wait(lambda: "certificate problem" in self.check(node.api)[1])
        self.assertIn("the setting 'tls' is ignored", node.read_log())
        (self.dir / "agent.json").write_text(json.dumps(
            {"enable_agent_tls_for_checks": True, "node_name": "agent.example"}))
        node.process.send_signal(signal.SIGHUP)
        self.becomes(lambda: self.check(node.api), ("passing", ""))
        self.assertEqual(self.server.hosts, {"127.0.0.1:8443"})
        self.assertNotIn(str(self.pair[0]), self.registrations(node).read_text())

    def test_a_setting_that_cannot_be_applied_fails_the_check_of_the_configuration(self):
        enabled = {"enable_agent_tls_for_checks": True, **self.files}
        for settings, hcl, fault in ((enabled, "", None),
                                     ({"ca_path": "/x"}, 'cert_file = "x"', None),
                                     ({}, "enable_agent_tls_for_checks = true", "not loaded"),
                                     (enabled, "tls { defaults {} }", "'tls' in"),
                                     ({**enabled, "ca_path": "/x"}, "", "'ca_path' in"),
                                     ({**enabled, "auto_encrypt": {"tls": True}}, "", "auto_enc"),
                                     ({**enabled, "key_file": 7}, "", "must be a string"),
                                     ({**enabled, "key_file": "/none"}, "", "No such file")):
            (self.dir / "agent.json").write_text(json.dumps(settings))
            (self.dir / "consul.hcl").write_text(hcl)
            code, _, error = run("--consul-service-dir", self.dir, "--check-config")
            self.assertEqual((code, (fault or "") in error), (int(bool(fault)), True), error)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
