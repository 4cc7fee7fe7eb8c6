# test: group=waiting load=50 jobs=quick,asan-nightly
"""hearsayctl status, why and events, and how the tool connects."""
import itertools
import json
import os
import pty
import socket
import subprocess

import lib
from rig import ENV, CtlCase, command, ctl, encode, free_port, report, until
from shards import row


def view(nodes, state="ok", **more):
    return encode({"state": state, "nodes": nodes, **more})


class Status(CtlCase):
    def test_a_crash_shows_in_status_why_and_events(self):
        nodes = self.joined(6)
        port = nodes[0].port
        until(lambda: report(port, "status")["ok"])
        self.assertEqual(report(port, "status")["scope"], "membership")
        self.expect(ctl(self.node().port, "status"), 1, "no slots are assigned")
        plan = report(port, "create", "--nodes", 6, "--replicas", 1, "--yes")["shards"]
        self.expect(ctl(port, "status"), 0, "healthy")
        victim = next(n for n in nodes[1:] if n.address in [s["master"] for s in plan])
        name = victim.call("CLUSTER", "MYID")
        for alias in (name, name[:8], victim.address, f"localhost:{victim.port}"):
            self.assertEqual(report(port, "why", alias)["node"], name)
        self.expect(ctl(port, "why", "127.0.0.1:1"), 1, "no node matches")
        with lib.spawn(*command(port, "--json", "events", "--follow"), env=ENV, text=True,
                       stdout=subprocess.PIPE) as follower:
            try:
                follower.stdout.readline()
                victim.kill()
                until(lambda: report(port, "status")["nodes"][0]["state"] != "ok")
                self.assertEqual(report(port, "status")["nodes"][0]["id"], name)
                switch = next(event for event in map(json.loads, follower.stdout)
                              if event["event"] == "+switch-master")
            finally:
                follower.kill()
        self.assertEqual(switch["old"], name)
        until(lambda: report(port, "status")["slots_served"] == 16384)
        self.expect(ctl(port, "status"), 1, "degraded")
        self.expect(ctl(port, "why", victim.address), 1, "Marked failed")
        self.assertEqual(len(ctl(port, "events", "--last", 3).stdout.splitlines()), 3)
        joins = ctl(port, "events", "+node", "--last", 2).stdout.splitlines()
        self.assertEqual([line.split()[1] for line in joins], ["+node", "+node"])

    def test_a_redis_server_can_be_asked_directly(self):
        server = self.redis()
        server.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        until(lambda: report(server.port, "status")["ok"])
        self.expect(ctl(server.port, "status"), 0, "0-16383")
        self.expect(ctl(server.port, "check"), 2, "not a hearsayd")

    def test_a_down_or_stale_view_is_never_healthy(self):
        for state, health in (("ok", "healthy"), ("fail", "down"), ("unknown", "unknown")):
            port = self.scripted(view([row(1, [0, 16383])], state))
            self.assertEqual(report(port, "status")["health"], health)
        for state in ("unreachable", "pfail", "crashed", "fail"):
            port = self.scripted(view([row(1, [0, 99]), row(2, [100, 199], state=state),
                                       row(3, [200, 16383])]))
            self.expect(ctl(port, "status"), 1, "100 slots have no working master")

    def test_5000_nodes_fit_on_a_screen_within_a_second(self):
        nodes = [row(i, [i * 6, i * 6 + 5 if i < 2499 else 16383]) for i in range(2500)]
        nodes += [row(2500 + i, [], f"{i:040x}", "fail" if i == 2000 else "ok")
                  for i in range(2500)]
        port = self.scripted(view(nodes))
        start = sum(os.times()[2:4])  # CPU time of finished children
        lines = self.expect(ctl(port, "status"), 1, "1 fail").splitlines()
        self.assertLess(sum(os.times()[2:4]) - start, 5 if lib.SANITIZED else 1)
        self.assertLessEqual(len(lines), 25)
        self.assertIn("12000-12005", lines[lines.index("") + 2])
        self.assertEqual(ctl(port, "status", "--all").stdout.count("\n00000000  "), 5000)

    def test_text_from_a_server_cannot_control_the_terminal(self):
        nasty = b"a\x1b[2J\xc2\x9b\xff\r\"b"
        port = self.scripted(view([row(1, [0, 16383], zone=nasty)], problems=[nasty]))
        self.assertEqual(ctl(port, "status").stdout.count('a?[2J????"b'), 2)
        self.assertNotRegex(ctl(port, "--json", "status").stdout, "[\x1b\x9b]")
        self.assertEqual(report(port, "status")["warnings"], [nasty.decode(errors="replace")])
        self.expect(ctl(self.scripted(b"-ERR \x1b[2J\r\n"), "resume"), 1, "refused: ?[2J")
        self.assertIn("\x1b[2J", report(self.scripted(b"-ERR \x1b[2J\r\n"), "resume")["error"])

    def test_colour_needs_a_terminal(self):
        port = self.scripted(view([row(1, [0, 16383])]))
        self.assertNotIn("\x1b", ctl(port, "status").stdout)
        for no_colour in ("", "1"):
            ours, theirs = pty.openpty()
            subprocess.run(command(port, "status"), stdout=theirs, check=True,
                           env={**ENV, "TERM": "xterm", "NO_COLOR": no_colour})
            self.assertEqual(b"\x1b[32m" in os.read(ours, 4096), not no_colour)
            os.close(ours)
            os.close(theirs)


class Connections(CtlCase):
    def test_passwords_users_and_unix_sockets(self):
        path = self.directory() / "socket"
        port = self.node("--requirepass", "secret", "--unixsocket", path).port
        self.expect(ctl(port, "events"), 2, "REDISCLI_AUTH")
        self.expect(ctl(port, "events", REDISCLI_AUTH="wrong"), 2, "rejected the login")
        self.expect(ctl(port, "-h", "localhost", "events", REDISCLI_AUTH="secret"), 0)
        self.expect(ctl(1, "-s", path, "--user", "default", "-a", "secret", "events"), 0)

    def test_addresses_as_people_type_them(self):
        port, closed = self.node("--bind", "127.0.0.1", "-::1").port, free_port()
        for words in (("-h", f"127.0.0.1:{port}"), ("-h", "127.0.0.1", port),
                      ("-h", f"localhost {port}"), ("-h", f"127.0.0.1:{port}@1"),
                      ("-h", f"127.0.0.1:{closed},127.0.0.1:{port}"),
                      ("-h", "[127.0.0.1]", "-p", port), ("-u", f"redis://127.0.0.1:{port}/0")):
            self.expect(ctl(None, *words, "events", HEARSAY_ADDR="not an:address"), 0)
        self.expect(ctl(None, "events", HEARSAY_ADDR=f"127.0.0.1:{port}"), 0)
        self.expect(ctl(port, "events", HEARSAY_ADDR=f"127.0.0.1:{closed}"), 0)
        self.expect(ctl(port, "events", HEARSAY_ADDR="a:b"), 2, "HEARSAY_ADDR 'a:b': the port")
        self.expect(ctl(port, "-h", f"127.0.0.1:{closed}", "events"), 2, "only one port")
        self.expect(ctl(port, "why", "127.0.0.1", port), 0)
        self.expect(ctl(port, "why", "127.0.0.1", closed), 1, "no node matches")

    def test_a_password_comes_from_a_url_or_a_file_and_is_never_printed(self):
        port, path = self.node("--requirepass", "s3cr@t").port, self.directory() / "password"
        url = f"redis://default:s3cr%40t@127.0.0.1:{port}"
        path.write_bytes(b"\xef\xbb\xbfs3cr@t\r\n")
        self.expect(ctl(port, "--pass-file", path, "events", REDISCLI_AUTH="wrong"), 0)
        self.expect(ctl(None, "events", HEARSAY_ADDR=url, REDISCLI_AUTH="wrong"), 0)
        path.write_text("s3cr@t \n")
        self.expect(ctl(port, "--pass-file", path, "events"), 2, "ends with white space")
        self.expect(ctl(port, "--pass-file", path.parent / "none", "events"), 2, "No such file")
        no_auth = self.scripted(b"-ERR unknown command 'AUTH', with args: 's3cr@t'\r\n")
        for words in ((url,), ("-h", url + "x", "events"), ("-p", url, "events"),
                      ("-h", url, "why", url + "x"), ("--password=s3cr@t", "events"),
                      ("-h", url.replace("redis://", ""), "events"),
                      ("-p", no_auth, "-a", "s3cr@t", "events")):
            done = ctl(None, "--json", *words)
            self.assertFalse(json.loads(done.stdout)["ok"])
            self.assertNotIn("s3cr", done.stdout + done.stderr)

    def test_watch_outlives_the_node_and_ends_with_its_reader(self):
        node = self.node()
        with lib.spawn(*command(node.port, "--json", "status", "-w", "--interval", "20ms"),
                       env=ENV, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as watch:
            try:
                rounds = map(json.loads, watch.stdout)
                self.assertEqual(next(rounds)["slots_assigned"], 0)
                node.call("CLUSTER", "ADDSLOTS", 1)
                until(lambda: next(rounds)["slots_assigned"] == 1)
                node.kill()
                until(lambda: "cannot connect" in next(rounds).get("error", ""))
                watch.stdout.close()
                self.assertEqual(watch.wait(30), 0)
            finally:
                watch.kill()

    def test_tls_verifies_the_server(self):
        place, port = self.directory(), free_port()
        cert, key = place / "cert", place / "key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=t",
                        "-out", cert, "-keyout", key], check=True, capture_output=True)
        self.node("--tls-port", port, "--tls-cert-file", cert, "--tls-key-file", key,
                  "--tls-ca-cert-file", cert)
        client = ("--tls", "--cert", cert, "--key", key)
        until(lambda: ctl(port, *client, "--cacert", cert, "events").returncode == 0)
        self.expect(ctl(port, *client, "events"), 2, "is refused: self-signed")
        self.expect(ctl(port, *client, "--insecure", "events"), 0)
        self.expect(ctl(None, "-u", f"rediss://127.0.0.1:{port}", *client[1:], "--insecure",
                        "events"), 0)
        self.expect(ctl(port, "events"), 2, "--tls")
        self.expect(ctl(port, "--tls", "--cacert", place / "none", "events"), 2, "cannot load")

    def test_the_systems_authorities_need_the_hosts_name(self):
        ca, port = lib.certs.Authority(self.directory() / "ca"), free_port()
        cert, key = ca.sign("localhost")
        node = self.node("--tls-port", port, "--tls-cert-file", cert, "--tls-key-file", key,
                         "--tls-auth-clients", "no", "--requirepass", "sample")
        env = {"SSL_CERT_FILE": str(ca.crt), "REDISCLI_AUTH": "sample"}
        for host, sni, more in itertools.product(
                ("localhost", "127.0.0.1"), (None, "localhost", "localhost.", "other"),
                ((), ("--cacert", ca.crt), ("--insecure",))):
            done = ctl(port, "--tls", "-h", host, *(("--sni", sni) if sni else ()), *more, "events",
                       **env)
            if more or (sni or host).startswith("localhost"):
                self.expect(done, 0)
            else:
                self.expect(done, 2, f"/CN=localhost is not for {sni or host}")
        done = subprocess.run([lib.BENCH, "--target", f"{node.host}:{port}", "--tls"], env=env,
                              text=True, capture_output=True, timeout=60, check=False)
        self.expect(done, 2, "is not for 127.0.0.1")

    def test_servers_that_cannot_be_asked(self):
        self.expect(ctl(free_port(), "status"), 2, "Connection refused")
        with socket.create_server(("127.0.0.1", 0)) as silent:
            self.expect(ctl(silent.getsockname()[1], "-t", "100ms", "status"), 2, "timed out")
        for reply, text in ((b"HTTP/1.1 400\r\n", "not valid RESP"), (b"$9\r\nab", "closed"),
                            (b"+OK\r\n", "malformed"), (view([row(1, [5, 16384])]), "malformed")):
            self.expect(ctl(self.scripted(reply), "status"), 2, text)

    def test_usage_errors(self):
        port = free_port()
        for words, text in (((), "no command"), (("state",), "unknown command"),
                            (("why",), "why NODE"), (("status", "--follow"), "does not apply"),
                            (("pause", "5x"), "1s to 7d"), (("pause", "8d"), "1s to 7d"),
                            (("pause", "8", "days", "upgrade"), "not '8 days'"),
                            (("status", "--insecure"), "needs --tls"), (("-h",), "--help")):
            self.expect(ctl(port, *words), 2, text)
            self.assertIn(text, report(port, *words)["error"])


if __name__ == "__main__":
    lib.main()
