# test: group=waiting load=30 jobs=rest,asan-nightly
"""Check mode judges a fleet through one member, and names the cause of a failure."""
import json
import signal
import socketserver
import subprocess
import threading
import xml.etree.ElementTree as tree

import lib
from lib.fleet_case import FleetCase, join, states


def encode(value):
    if isinstance(value, list):
        return b"*%d\r\n" % len(value) + b"".join(map(encode, value))
    return (f":{value}\r\n" if isinstance(value, int) else f"${len(value)}\r\n{value}\r\n").encode()


class CheckCase(FleetCase):
    def begin(self, port, *options):
        self.json = self.directory() / "json"
        return self.spawn("env", "--default-signal", "-u", "REDISCLI_AUTH", lib.BENCH, "--mode",
                          "check", "--target", f"127.0.0.1:{port}", "--warmup", 0, "--duration",
                          "500ms", "--within", "5s", "--json", self.json, *options, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def finish(self, bench, status, pattern):
        text = bench.communicate(timeout=90)[0]
        self.assertEqual(bench.returncode, status, text)
        self.assertRegex(text, pattern)
        return json.loads(self.json.read_text()) if status != 2 else None

    def endless(self, port, *options):
        bench = self.begin(port, "--duration", "1h", *options)
        self.assertTrue(any(line.startswith("measuring") for line in bench.stdout))
        return bench


class RealFleet(CheckCase):
    def fleet(self, *flags):
        nodes = []
        for zone in "abc":
            nodes.append(self.node("--fleet", "test", "--name", f"n-{zone}", "--availability-zone",
                                   zone, *flags, *(join(nodes[0]) if nodes else ())).start())
        self.settle(nodes)
        return nodes

    def test_a_healthy_fleet_passes_unless_members_or_messages_are_short(self):
        nodes, plot = self.fleet(), self.directory() / "svg"
        port, before = nodes[0].port, states(nodes[0])
        run = self.finish(self.begin(port, "--members", 3, "--plot", plot), 0, r"\nPASS\n\Z")
        self.assertEqual([run[k] for k in ("verdict", "confirmed", "published", "reasons")],
                         ["PASS", 3, 50, []])
        self.assertEqual(sum(n for _, n in run["latency_histogram"]), run["asks"])
        self.assertRegex(run["target_version"], r"hearsay \d")
        self.assertTrue(tree.parse(plot).find("{*}polyline").get("points"))
        run = self.finish(self.begin(port, "--members", 4), 1, "FAIL: only 3 of 4 expected")
        self.assertEqual(run["published"], 0)
        self.finish(self.begin(port, "--rate", 1e6, "--window", 1), 1, "FAIL: .* stayed unsent")
        self.finish(self.begin(port, "--rate", 1e6, "--window", 1, "--within", "1s", "--duration",
                               "1h"), 1, "FAIL: .* stayed unsent")
        run = self.finish(self.begin(port, "--ramp", "rate", "--rate", 200, "--window", 1,
                                     "--duration", "200ms"), 0, r"(?s)held.*missed.*\nPASS\n\Z")
        self.assertGreaterEqual(run["highest_rate"], 50)
        self.assertEqual(states(nodes[0]), before)

    def test_a_target_that_has_not_joined_is_no_fleet_of_one(self):
        node = self.node("--fleet", "test", "--join", f"127.0.0.1:{lib.free_port()}",
                         "--service-hold-time", 1).start()
        self.finish(self.begin(node.port), 2, "not a member of its fleet")

    def test_a_member_that_freezes_ends_the_check_and_is_named(self):
        nodes = self.fleet("--cluster-node-timeout", 60000)
        bench = self.endless(nodes[0].port, "--within", "2s")
        nodes[2].pause()
        run = self.finish(bench, 1, r"FAIL: 1 member in zone c did not confirm \(timeout\): n-c\n")
        self.assertEqual(run["missing"], [{"name": "n-c", "zone": "c", "reason": "timeout"}])
        nodes[2].resume()

    def test_a_failed_member_is_expected_and_a_member_that_left_is_not(self):
        nodes = self.fleet()
        nodes[2].kill()
        self.wait(lambda: "fail" in states(nodes[0]).values())
        nodes[1].call("HEARSAY", "LEAVE")
        self.wait(lambda: sorted(states(nodes[0]).values()) == ["fail", "left", "ok"])
        run = self.finish(self.begin(nodes[0].port), 1, "FAIL")
        self.assertEqual(run["reasons"], ["1 member in zone c did not confirm (failed): n-c"])
        self.finish(self.begin(nodes[0].port, "--members", 1), 0, "PASS")

    def test_a_target_that_is_left_alone_fails(self):
        first, *others = self.fleet()
        bench = self.endless(first.port)
        for node in others:
            node.stop()
        self.finish(bench, 1, "FAIL: only 1 of 2 expected members confirmed")

    def test_neither_an_interrupt_nor_a_lost_target_is_a_pass(self):
        node = self.node("--fleet", "test").start()
        bench = self.endless(node.port, "--members", 1)
        bench.send_signal(signal.SIGINT)
        self.assertGreater(self.finish(bench, -signal.SIGINT, r"INTERRUPTED\n\Z")["published"], 0)
        bench = self.endless(node.port, "--members", 1)
        node.kill()
        self.finish(bench, 1, "FAIL: the target stopped answering")

    def test_a_check_that_cannot_run_says_why(self):
        node = self.node("--fleet", "test", "--user", "reader", "on", ">pw", "+@all").start()
        node.call("CONFIG", "SET", "requirepass", "secret")
        for options, words in (((), "use --pass"), (("-a", "wrong"), "WRONGPASS"),
                               (("--user", "reader", "-a", "pw"), "NOPERM"),
                               (("--rate", 0), "above 0"), (("--ramp", "churn"), "only --ramp"),
                               (("--within", "61s"), "at most 60s")):
            self.finish(self.begin(node.port, *options), 2, words)
        allowed = node.port, "-a", "secret", "--within", "60s"
        self.finish(self.begin(*allowed), 1, "only 1 of 2 expected members")
        self.finish(self.begin(*allowed, "--members", "1"), 0, "PASS")
        self.finish(self.begin(lib.free_port()), 2, "cannot connect")
        node.pause()
        self.finish(self.begin(node.port), 2, "cannot connect")
        node.resume()


class PlayedFleet(CheckCase):
    def serve(self, missing_of):
        """A member among 60. Under load, an ask lacks the members of missing_of(timeout_ms)."""
        nodes = [["id", *[""] * 4, "far", "", "", "ok", 0, [], f"m{i}"] for i in range(60)]
        is_loaded = threading.Event()

        def answer(words):
            if words[0] == b"PUBLISH":
                is_loaded.set()
                return 0
            if b"ASK" not in words:
                return ["nodes", nodes] if b"STATUS" in words else ""
            missing = missing_of(int(words[-1])) if is_loaded.is_set() else []
            return ["confirmed", 60 - len(missing), "missing", missing]

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                for line in self.rfile:
                    words = line.split() if line[:1] != b"*" else [
                        self.rfile.readline().strip() for _ in range(2 * int(line[1:]))][1::2]
                    self.wfile.write(encode(answer(words)))

        port = lib.free_port()
        server = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", port), Handler))
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return port

    def test_a_skipped_message_fails_even_a_ramp_and_a_leave_fails_nothing(self):
        self.finish(self.begin(self.serve(lambda _: [["m7", "skipped"]]), "--ramp", "rate"), 1,
                    r"FAIL: 1 member in zone far did not confirm \(skipped\): m7\n\Z")
        self.finish(self.begin(self.serve(lambda _: [["m7", "left"]])), 0, "PASS")

    def test_a_missed_latency_names_the_slowest_members(self):
        def slow(timeout_ms):
            threading.Event().wait(min(timeout_ms, 300) / 1000)
            return [[f"m{i}", "timeout"] for i in range(51) if timeout_ms < 300]

        run = self.finish(self.begin(self.serve(slow), "--within", "100ms", "--duration", "60s"), 1,
                          "FAIL: the p99 latency(?s:.*)FAIL: 51 members in zone far confirmed last"
                          ", after over 200 ms: m0, m1, m2, .*, m49 and 1 more\n")
        self.assertLess(run["measured_s"], 30)
        self.assertEqual(len(run["missing"]), 51)


if __name__ == "__main__":
    lib.main()
