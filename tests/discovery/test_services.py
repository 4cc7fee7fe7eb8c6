#!/usr/bin/env python3
# test: group=waiting load=25 jobs=quick,asan-nightly,tsan
"""Checks, drains and reloads, as other members see them."""
import base64
import os
import pathlib
import resource
import signal
import ssl
import subprocess
import tempfile
import urllib.error

import lib
from lib.discovery_case import HEARSAYD, DiscoveryCase, Web, api, ctl, host, instances, metric


class Services(DiscoveryCase):
    def test_a_bad_reply_fails_only_its_own_check(self):
        self.web(2)
        checks = {"a": "/hang", "b": "/endless", "c": "/sick", "d": "/", "e": "tcp"}
        seed = self.member(1)
        self.member(2, "--service", "f", 1, "--service", "g", 1, "none",
                    *(w for name, how in checks.items() for w in ("--service", name, 8080, how)))
        self.becomes(lambda: instances(seed), {
            "a:8080": "timed out", "b:8080": "passing", "c:8080": "HTTP status 503",
            "d:8080": "passing", "e:8080": "passing", "f:1": "connection refused",
            "g:1": "passing"})
        self.assertIn("the service c has no passing instance", ctl(seed, "status").stdout)
        self.assertEqual(metric(seed, 'hearsay_service_passing_instances{name="c"}'), 0)
        self.assertEqual(metric(seed, 'hearsay_service_passing_instances{name="d"}'), 1)

    def test_checks_have_options_and_a_slow_check_delays_no_other(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj",
                        "/CN=web",
                        "-keyout", "key", "-out", "cert"], cwd=folder, capture_output=True,
                       check=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(f"{folder}/cert", f"{folder}/key")
        self.web(1)
        self.web(3, tls)
        self.addCleanup(Web("127.0.0.1").stop)
        lines = {"hung": ("/hang timeout=1h", "not checked yet"),
                 "slow": ("/slow timeout=30s", "passing"),
                 "late": ("/slow timeout=1s", "timed out"),
                 "tls": (f"https://{host(3)}:8080/ verify=no", "passing"),
                 "untrusted": (f"https://{host(3)}:8080/",
                               "the TLS handshake or the certificate check failed"),
                 "host": ("/named host=web.example", "passing"),
                 "bare": ("/named", "HTTP status 503"),
                 "cut": ("/cut", "passing"),
                 "junk": ("/junk", "the reply is not HTTP"), "chunks": ("/chunks", "passing"),
                 "name": ("tcp://localhost:8080", "passing"),
                 "other": ("tcp://localhost:1", "connection refused"),
                 "url": (f"http://{host(1)}:1/", "connection refused"),
                 "plain": (f"tcp://{host(1)}:1", "connection refused")}
        node = self.member(1, *(f"--service={name} 8080 {how}" for name, (how, _) in lines.items()))
        self.becomes(lambda: instances(node),
                     {f"{name}:8080": end for name, (_, end) in lines.items()})

    def test_a_shortage_of_descriptors_is_reported_and_withdraws_no_instance(self):
        self.web(2)
        seed = self.member(1)
        node = self.member(2, "--service", "a", 8080, "--service", "b", 8080, "/",
                           "--service", "c", 1)
        healthy = {"a:8080": "passing", "b:8080": "passing"}
        self.becomes(lambda: instances(seed), {**healthy, "c:1": "connection refused"})
        had = resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (8, had[1]))
        self.wait(lambda: all(f"Cannot check the service {x}:" in node.read_log() for x in "ab"))
        self.becomes(lambda: instances(seed), {
            **healthy, "c:1": "the node lacks file descriptors or memory for the check"})
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, had)
        self.becomes(lambda: instances(seed), {**healthy, "c:1": "connection refused"})
        self.assertNotRegex(node.read_log(), "service [ab] at .* is failing")

    def follow_a_service(self, cluster):
        seed = self.member(1, cluster=cluster)
        node = self.member(2, "--service", "Web", 8080, "--tag", "a=b", cluster=cluster)
        self.becomes(lambda: instances(seed), {"web:8080": "connection refused"})
        web = self.web(2)
        self.resolves(seed, 2)
        self.assertEqual(ctl(node, "drain").returncode, 0)
        self.resolves(seed)
        node.stop(signal.SIGKILL)
        self.becomes(lambda: instances(seed), {"web:8080": "down"})
        node.start()
        self.becomes(lambda: instances(seed), {"web:8080": "drained"})
        self.assertEqual(ctl(node, "undrain").returncode, 0)
        self.assertNotIn("Drained", node.conf())
        self.resolves(seed, 2)
        web.stop()
        self.resolves(seed)
        self.assertIn("web port=8080 state=drained", ctl(seed, "events", "--last=99").stdout)

    def test_a_fleet_follows_a_service_and_its_drain(self):
        self.follow_a_service("--fleet")

    def test_a_full_mesh_follows_a_service_and_its_drain(self):
        self.follow_a_service("--cluster-name")

    def test_sighup_reloads_the_services_and_survives_a_bad_file(self):
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "node.conf")
        file.write_text("")
        node = self.member(1, file=[os.path.relpath(file)])

        def reload(text):
            file.write_text(text)
            node.process.send_signal(signal.SIGHUP)

        reload("service a 1 none\r\nservice b 2 none\r\n")
        self.becomes(lambda: instances(node), {"a:1": "passing", "b:2": "passing"})
        reload("service a 1 none\nservice b_c 2\n")
        self.wait(lambda: "DNS label" in node.read_log())
        self.assertRegex(node.read_log(), r"node\.conf\W+(line )?2")
        self.assertEqual(list(instances(node)), ["a:1", "b:2"])
        reload("service a 1 none\nservice c 3 none\n")
        self.becomes(lambda: instances(node), {"a:1": "passing", "c:3": "passing"})
        self.assertEqual(node.read_log().count("service a on port 1 is passing"), 1)
        self.assertEqual(node.call("CONFIG", "REWRITE"), "OK")
        self.assertEqual([line for line in file.read_text().splitlines() if "service" in line],
                         ["service a 1 none", "service c 3 none"])

    def test_bad_lines_are_refused_with_their_number(self):
        for lines, why in [
                (["service -a 1"], "DNS label"), (["service a.b 1"], "DNS label"),
                ([f"service {'a' * 64} 1"], "DNS label"), (["service a 0"], "port"),
                (["service a"], "NAME PORT"), (["service a 1 ./script"], "HTTP path"),
                (['service a 1 "/\\r\\nX: y"'], "ASCII"), ([f"service a 1 /{'p' * 127}"], "127"),
                ([f"service a {port}" for port in range(1, 258)], "256 instances"),
                ([f"service a 1 tag={'t' * 4097}"], "4 KiB"),
                ([f"service a {port} tag={'t' * 4096}" for port in range(1, 34)], "128 KiB"),
                (["service a 1 tcp tga=x"], "options"), (["service a 1 host=x"], "HTTP check"),
                (["service a 1 timeout=5"], "unit"), (["service a 1 id=x id=y"], "repeated"),
                (["service a 1 tcp://localhost"], "HOST:PORT"), (["service a 1 https://"], "HOST"),
                (["consul-register yes"], "consul-port"), (["consul-port 6379"], "differ"),
                (["dns-domain a..b"], "labels"), (["dns-bind example"], "numeric"),
                (["dns-port 6379"], "differ")]:
            done = subprocess.run([HEARSAYD, "-", "--check-config"], input="\n".join(["", *lines]),
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 1, lines)
            self.assertRegex(done.stderr, rf"input\W+(line )?{len(lines) + 1}\b.*{why}")

    def test_the_largest_record_reaches_other_members(self):
        seed = self.member(1)
        self.member(2, "--name", "n" * 255, "--cluster-announce-hostname", "h" * 255,
                    "--availability-zone", "z" * 255,
                    *(f"--tag={i:03}=v" for i in range(128)),
                    *(f"--service={i:020} 65535 none" for i in range(16)))
        self.becomes(lambda: list(instances(seed).values()), ["passing"] * 16)
        self.assertEqual(len(api(seed, "services")[0]["tags"]), 128)

    def test_the_http_lists_need_the_login_and_label_failing_instances(self):
        node = self.member(1, "--metrics-user", "u", "--metrics-password", "p", "--tag", "a.b=1",
                           "--tag", 'a_b="2', "--service", "web", 1, "--service", "db", 2, "none")
        login = {"Authorization": "Basic " + base64.b64encode(b"u:p").decode()}
        self.becomes(lambda: instances(node), {"db:2": "passing", "web:1": "connection refused"})
        for path in "services", "prometheus-sd":
            with self.assertRaisesRegex(urllib.error.HTTPError, "401"):
                api(node, path)
            self.assertEqual(len(api(node, path, **login)), 2)
            self.assertEqual(api(node, path + "?service=other", **login), [])
        labels = dict(service="web", state="failing", member="m1", tag_a_b='"2',
                      exact_tag_a_2eb="1", exact_tag_a_5fb='"2',
                      id=node.call("CLUSTER", "MYID"))
        self.assertEqual(api(node, "prometheus-sd?service=WEB", **login), [{
            "targets": [f"{host(1)}:1"],
            "labels": {f"__meta_hearsay_{key}": value for key, value in labels.items()}}])

    def test_a_poll_gets_the_list_only_after_a_change_of_its_service(self):
        node = self.member(1, "--service", "web", 1, "none")
        self.becomes(lambda: instances(node), {"web:1": "passing"})
        digest, listed = node.call("HEARSAY", "SERVICES", "web", "UNLESS", "")
        self.assertEqual(listed, node.call("HEARSAY", "SERVICES", "web"))
        self.member(2, "--service", "db", 2, "none")
        self.becomes(lambda: len(instances(node)), 2)
        self.assertEqual(node.call("HEARSAY", "SERVICES", "web", "UNLESS", digest), [digest])
        node.call("HEARSAY", "DRAIN")
        self.assertIn("drained", node.call("HEARSAY", "SERVICES", "web", "UNLESS", digest)[1][0])


if __name__ == "__main__":
    lib.main(needs_namespace=True)
