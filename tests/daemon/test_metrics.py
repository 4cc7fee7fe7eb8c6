#!/usr/bin/env python3
# test: group=waiting load=10 jobs=nightly,asan,tsan-nightly
"""/metrics, /healthz and /readyz as a scraper and a supervisor see them."""

import http.client
import os
import re
import socket
import time

import lib
from lib import own_network
from lib.daemon import HEARSAYD, Node, StoppedThread, free_port, run
from lib.exposition import MetricsPage

DOCS = os.path.join(os.path.dirname(__file__), "../golden/metrics.txt")


def pages_names():
    with open(DOCS, encoding="utf-8") as f:
        return re.findall(r"^\| `([a-z_]+)(?:\{[^`]*\})?` \| (\w+) \|.*\| ([^|]*) \|$", f.read(),
                          re.MULTILINE)


class Metrics(lib.Case):
    def node(self, *args):
        self.port = free_port()
        node = Node("--metrics-port", self.port, "--enable-debug-command", "yes", *args)
        return self.keep(node).start()

    def get(self, path, method="GET", body=None):
        http_port = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        try:
            http_port.request(method, path, body=body)
            answer = http_port.getresponse()
            return answer.status, answer.read(), answer
        finally:
            http_port.close()  # held ones count against the bound

    def scrape(self):
        status, body, answer = self.get("/metrics")
        self.assertEqual(status, 200)
        self.assertEqual(answer.headers["Content-Type"],
                         "text/plain; version=0.0.4; charset=utf-8")
        return MetricsPage(body)

    def ready(self):
        status, body, _ = self.get("/readyz")
        return status, body.decode()

    def test_the_page_parses_and_is_the_table_of_the_documentation(self):
        # tests/dashboard/test_status.py has a monitor, and tests/hosts has agents.
        documented = {name: kind for name, kind, _ in pages_names()
                      if not name.startswith(("hearsay_monitor_", "hearsay_agent_"))}
        self.node()
        self.assertEqual({name: kind for name, kind in documented.items()
                          if not name.startswith("hearsay_guard_")}, self.scrape().types)
        self.node("--guard", "observe")
        page = self.scrape()
        self.assertEqual(documented, page.types)
        self.assertEqual(set(page.types) - set(page.metric_of.values()),
                         {"hearsay_guard_master_unleased", "hearsay_service_passing_instances",
                          "hearsay_fleet_members", "hearsay_fleet_tolerate_failed",
                          "hearsay_fleet_restarting_members", "hearsay_link_peers",
                          "hearsay_link_failing_peers", "hearsay_link_retransmitted_ratio",
                          "hearsay_link_rtt_seconds", "hearsay_link_unsent_bytes",
                          "hearsay_fleet_drained_members", "hearsay_fleet_members_by_problem",
                          "hearsay_fleet_members_by_release"})
        for name, kind in page.types.items():
            self.assertEqual(name.endswith("_total"), kind == "counter", name)

    def test_counters_only_grow_and_follow_what_happens(self):
        node = self.node()
        before = self.scrape()
        for _ in range(5):
            self.assertEqual(node.call("PING"), "PONG")
        node.call("NO-SUCH-COMMAND")
        self.wait(lambda: self.scrape()["redis_connections_received_total"] -
                   before["redis_connections_received_total"] >= 6)
        after = self.scrape()
        for key, value in before.values.items():
            if before.types[before.metric_of[key]] != "gauge":
                self.assertGreaterEqual(after.values[key], value, key)
        grown = [after[name] - before[name] for name in
                 ("redis_commands_processed_total", "redis_connections_received_total")]
        self.assertGreaterEqual(grown[0], 5)
        self.assertEqual(grown[1], 6)
        self.assertEqual(after.of("hearsay_error_replies_total", code="ERR") -
                         before.of("hearsay_error_replies_total", code="ERR"), 1)

    def test_metrics_and_info_tell_the_same(self):
        started = time.monotonic()
        node = self.node()
        self.assertEqual(node.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383), "OK")
        self.wait(lambda: self.scrape()["redis_cluster_state"] == 1)
        names = pages_names()
        info = dict(line.split(":", 1) for line in
                    (node.call("CLUSTER", "INFO") + node.call("INFO", "everything")).split("\r\n")
                    if ":" in line)
        page = self.scrape()
        shown = {source.strip("`"): name for name, _, source in names if source.startswith("`")}
        for field in ("cluster_slots_ok", "cluster_known_nodes", "cluster_current_epoch",
                      "cluster_connections", "maxclients", "pubsub_channels",
                      "core_nodes_added", "net_links_stalled", "owner_no_memory"):
            self.assertEqual(page[shown[field]], float(info[field]), field)
        self.assertGreaterEqual(page["redis_uptime_in_seconds"], int(info["uptime_in_seconds"]))
        self.assertLess(page["redis_uptime_in_seconds"], time.monotonic() - started + 1)
        counted = [f for f in info if f.startswith(("net_", "owner_", "core_", "admin_", "watch_"))]
        self.assertGreater(len(counted), 80)
        listed = {source.strip("`") for _, _, source in names}
        self.assertEqual([f for f in counted if f not in listed], [],
                         "counters without a row in src/api/http/metrics/rows_*.c")

    def test_a_name_beyond_ascii_is_the_same_on_the_page(self):
        raw = b"b\xc3\xbcro"
        self.node("--cluster-announce-human-nodename", os.fsdecode(raw))
        self.assertEqual(self.scrape().labels("hearsay_node_info")[0]["nodename"],
                         "b\N{LATIN SMALL LETTER U WITH DIAERESIS}ro")

    def test_ready_once_the_cluster_serves(self):
        node = self.node()
        status, why = self.ready()
        self.assertEqual(status, 503)
        self.assertIn("knows no other", why)
        self.assertIn("16384 of 16384 slots", why)
        self.assertEqual(node.call("CLUSTER", "ADDSLOTSRANGE", 0, 16382), "OK")
        self.wait(lambda: "1 of 16384 slots" in self.ready()[1])
        self.assertEqual(node.call("CLUSTER", "ADDSLOTS", 16383), "OK")
        self.wait(lambda: self.ready() == (200, "ok, 1 nodes known\n"))

    def test_an_owner_that_stands_still_is_unhealthy_and_a_silent_connection_is_closed(self):
        node = self.node()
        with socket.create_connection(("127.0.0.1", self.port), timeout=30) as silent:
            self.wait(lambda: self.get("/healthz")[:2] == (200, b"ok\n"))
            with StoppedThread(node, "owner"):
                self.wait(lambda: self.get("/healthz")[0] == 503)
                self.assertRegex(self.get("/healthz")[1].decode(),
                                 r"^the owner thread has published nothing for \d+ ms\n$")
                self.assertEqual(self.get("/readyz")[0], 503)
                self.assertGreater(self.scrape()["hearsay_view_age_seconds"], 5)
            self.wait(lambda: self.get("/healthz")[0] == 200)
            self.assertEqual(silent.recv(1), b"")

    def test_only_what_there_is_is_answered(self):
        self.node()
        self.assertEqual(self.get("/nothing")[0], 404)
        self.assertEqual(self.get("/metrics/")[0], 404)
        for method in ("POST", "PUT", "DELETE"):
            status, _, answer = self.get("/metrics", method, b"x" * 100)
            self.assertEqual(status, 405)
            self.assertEqual(answer.headers["Allow"], "GET, HEAD")
        status, body, answer = self.get("/metrics", "HEAD")
        self.assertEqual((status, body), (200, b""))
        self.assertGreater(int(answer.headers["Content-Length"]), 10000)
        self.assertEqual(self.get("/healthz", "GET", b"x" * 100000)[0], 200)

    def test_a_request_without_end_is_refused(self):
        self.node()
        for request in (b"GET /" + b"x" * 300000 + b" HTTP/1.1\r\n\r\n",
                        b"GET / HTTP/1.1\r\n" + b"a: b\r\n" * 2000 + b"\r\n",
                        b"\x00\xff" * 5000):
            with socket.create_connection(("127.0.0.1", self.port), timeout=30) as s:
                try:
                    s.sendall(request)
                    answer = s.recv(100)
                except ConnectionError:
                    continue
                self.assertRegex(answer, rb"^($|HTTP/1.. 4)")
        self.assertEqual(self.get("/healthz")[0], 200)

    def test_connections_of_one_address_are_bounded(self):
        node = self.node()
        held = []
        self.addCleanup(lambda: [s.close() for s in held])

        def hold(n):
            while len(held) < n:
                held.append(socket.create_connection(("127.0.0.1", self.port), timeout=30))

        hold(63)
        self.assertEqual(self.get("/metrics")[0], 200)
        hold(64)
        status, body, answer = self.get("/metrics")
        self.assertEqual((status, answer.headers["Retry-After"]), (503, "10"))
        self.assertIn(b"64 connections per address", body)
        self.assertEqual(self.get("/healthz")[0], 200)
        hold(97)
        self.assertEqual(held[0].recv(1), b"")
        held[-1].sendall(b"GET /healthz HTTP/1.0\r\n\r\n")
        self.assertRegex(held[-1].recv(100), rb"^HTTP/1.. 200")
        for s in held:
            s.close()
        self.wait(lambda: self.answers())
        self.wait(lambda: self.scrape().of("hearsay_http_refused_total", limit="connections") >= 2)
        self.assertEqual(node.read_log().count("refused a request from 127.0.0.1"), 1)

    def test_unfinished_requests_do_not_keep_a_probe_out(self):
        self.node()
        for i in range(150):
            slow = socket.create_connection(("127.0.0.1", self.port), 30,
                                            (f"127.0.0.{2 + i % 2}", 0))
            self.addCleanup(slow.close)
            slow.sendall(b"GET /metrics HTTP/1.1\r\n")
        with socket.create_connection(("127.0.0.1", self.port), 5) as probe:
            probe.sendall(b"GET /healthz HTTP/1.0\r\n\r\n")
            self.assertRegex(probe.recv(100), rb"^HTTP/1.. 200")

    def answers(self):
        try:
            return self.get("/metrics")[0] == 200
        except OSError:
            return False

    def test_a_connection_stays_and_a_rendering_is_shared(self):
        self.node()
        keep = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        self.addCleanup(keep.close)
        equal = []

        def pair():
            bodies = []
            for _ in range(2):
                keep.request("GET", "/metrics")
                bodies.append(keep.getresponse().read())
            equal.append(bodies[0] == bodies[1])
            return equal[-1]

        keep.connect()
        first = keep.sock
        self.wait(pair)
        self.assertIs(keep.sock, first)
        before = self.get("/metrics")[1]
        self.wait(lambda: self.get("/metrics")[1] != before)

    def test_a_port_in_use_is_named(self):
        port = free_port()
        with socket.socket() as s:
            s.bind(("127.0.0.1", port))
            s.listen()
            code, _, err = run("--port", free_port(), "--bind", "127.0.0.1", "--dir",
                               self.empty_dir(), "--metrics-port", port)
        self.assertEqual(code, 2)
        self.assertIn(f"metrics port {port} is in use on 127.0.0.1", err)
        self.assertIn("'metrics-port'", err)
        self.assertEqual(err.count("\n"), 1)

    def test_an_address_of_another_host_is_refused(self):
        code, _, err = run("--port", free_port(), "--bind", "127.0.0.1", "--dir",
                           self.empty_dir(), "--metrics-port", free_port(),
                           "--metrics-bind", "192.0.2.1")
        self.assertEqual(code, 2)
        self.assertIn("192.0.2.1", err)
        self.assertIn("'metrics-bind'", err)

    def empty_dir(self):
        node = self.keep(Node())
        return node.dir

    def test_a_port_that_others_reach_without_password_or_tls_is_warned_of(self):
        command = own_network()  # where nobody is
        if command is None:
            self.skipTest("needs a network namespace")
        secret = ["--metrics-user", "ops", "--metrics-password", "secret"]
        for bind, more, told in (
                ("0.0.0.0", [], "can read the cluster topology. Set metrics-user, "
                 "metrics-password and 'metrics-tls yes', or 'metrics-bind 127.0.0.1'."),
                ("0.0.0.0", secret, "can intercept the password. Set 'metrics-tls yes', or "),
                ("127.0.0.1", [], None)):
            with self.subTest(bind=bind, more=more):
                port = free_port()
                node = Node("--metrics-port", port, "--metrics-bind", bind, *more,
                            program=[*command, HEARSAYD])
                self.keep(node)
                log = node.start().read_log()
                if told:
                    self.assertIn(f"Anyone who can reach {bind} port {port} {told}", log)
                else:
                    self.assertNotIn("Anyone who can reach", log)

    def test_an_empty_certificate_is_called_empty(self):
        empty = os.path.join(self.empty_dir(), "empty.crt")
        with open(empty, "w", encoding="utf-8"):
            pass
        port = free_port()
        code, out, err = run("--port", port, "--bind", "127.0.0.1", "--dir", self.empty_dir(),
                             "--metrics-port", free_port(), "--metrics-tls", "yes",
                             "--tls-cert-file", empty, "--tls-key-file", empty)
        self.assertNotEqual(code, 0)
        self.assertIn(f"tls-cert-file '{empty}': it is empty.", out + err)

    def test_a_port_of_its_own_is_required(self):
        port = free_port()
        for other in (port, port + 10000):
            code, _, err = run("--port", port, "--metrics-port", other, "--check-config")
            self.assertEqual(code, 1)
            self.assertIn(f"metrics-port {other}", err)


if __name__ == "__main__":
    lib.main()
