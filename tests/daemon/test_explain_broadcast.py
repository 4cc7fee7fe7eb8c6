# test: group=waiting load=50 jobs=rest
"""--explain --rate predicts what the simulator and the load tool measure."""
import json
import re
import subprocess

import lib
from lib.daemon import Node

PAYLOAD, RATE, SECONDS = 16384, 5, 10  # the simulator's `flood` has this payload


def explain(*options):
    return subprocess.check_output([lib.HEARSAYD, "--explain", *map(str, options)], text=True)


class Broadcast(lib.Case):
    def assert_predicts(self, text, line, measured):
        predicted = float(re.search(rf"{line} +about ([\d.]+)", text)[1])
        self.assertAlmostEqual(predicted, measured, delta=measured / 4, msg=line)

    def simulate(self, nodes, zones, load):
        path = self.directory() / "json"
        subprocess.run(
            [lib.BUILD / "hearsay-sim", "--quiet", "--json", path, "--story",
             f"nodes {nodes}; fleet 1h; timeout 3s; uplink 125000KB/s; "
             + (f"zones {zones}; distance 20ms; " if zones > 1 else "")
             + f"at 20s publish 1 from 7; at 30s measure; {load} for {30 + SECONDS}s"], check=True)
        run = json.loads(path.read_text())
        sent = sum(sample[2] for sample in run["samples"] if sample[0] > 30000)
        return run | {"member_bytes": sent / nodes}

    def test_hops_time_and_bytes_are_within_a_quarter_of_the_simulators(self):
        load = f"at 30s every {1000 // RATE}ms until 39900ms flood 1 from 7;"
        for nodes, zones in (150, 1), (150, 3):
            with self.subTest(zones=zones):
                text = explain("--fleet", "test", "--nodes", nodes, "--zones", zones,
                               "--rate", RATE, "--payload", PAYLOAD, "--churn", 0)
                run, idle = self.simulate(nodes, zones, load), self.simulate(nodes, zones, "")
                self.assert_predicts(text, "hops to a member", run["hops_mean"])
                self.assert_predicts(text, "hops to the deepest member", run["hops_max"])
                self.assert_predicts(text, "time to the last member",
                                     run["reach_p50_ms"] - (20 if zones > 1 else 0))
                self.assert_predicts(text, "bytes per second and member",
                                     (run["member_bytes"] - idle["member_bytes"]) / SECONDS)
                if zones > 1:
                    self.assert_predicts(text, "between all zones",
                                         (run["zone_bytes"] - idle["zone_bytes"]) / SECONDS)

    def test_traffic_between_zones_is_within_half_for_few_and_many_publishers(self):
        fleet = ("--fleet", "test", "--nodes", 100, "--zones", 3, "--payload", 8)
        start = "linger 0ms; at 20s every {}ms until 39999ms publish 1 from 0-{};"
        idle = self.simulate(100, 3, "")
        for publishers, period_ms in (1, 50), (4, 100), (20, 500), (100, 2000):
            with self.subTest(publishers=publishers):
                run = self.simulate(100, 3, start.format(period_ms, publishers - 1))
                texts = explain(*fleet, "--broadcast-linger", 0, "--publishers", publishers,
                                "--rate", publishers * 1000 / period_ms)
                rest, total = map(float, re.findall(r"between (?:all )?zones +about (\d+)", texts))
                ratio = (total - rest) * SECONDS / (run["zone_bytes"] - idle["zone_bytes"])
                self.assertLess(max(ratio, 1 / ratio), 1.5, ratio)

    def test_the_busiest_relay_is_within_a_quarter_of_the_load_tools(self):
        load = ("--peers", "1000", "--rate", "100", "--payload", "1000")
        node = self.keep(Node("--fleet", "test"))
        node.start()
        run = json.loads(subprocess.check_output(
            [lib.BENCH, "--mode", "fleet", "--target", f"127.0.0.1:{node.port}", *load,
             "--warmup", "0", "--duration", "2s", "--json", "-"], timeout=200))
        # The target's ID may make one member its neighbour on two rings.
        self.assert_predicts(explain("--fleet", "test", *load), "the busiest relay sends",
                             run["bus_bytes_from_target_per_s"] * 5 / run["children"])

    def test_a_busy_stream_shares_frames(self):
        load = ("--fleet", "test", "--nodes", 50, "--rate", 1000, "--payload", 8)
        run = self.simulate(50, 1, "linger 5ms; at 30s every 1ms until 31s publish 1 from 7;")
        text = explain(*load, "--broadcast-linger", 5)
        self.assert_predicts(text, "time to the last member", run["reach_p50_ms"])
        self.assertIn("About 5.0 messages of one publisher share a frame", text)
        self.assertNotIn("share a frame", explain(*load))

    def test_many_streams_pause_the_relays(self):
        load = ("--fleet", "test", "--nodes", 50, "--rate", 1000, "--payload", 8)
        load += ("--publishers", 10)
        run = self.simulate(50, 1, "linger 5ms; at 30s every 10ms until 32s publish 1 from 0-9;")
        texts = explain(*load, "--broadcast-linger", 5), explain(*load)
        self.assert_predicts(texts[0], "time to the last member", run["reach_p50_ms"])
        self.assertEqual(["relay once per 5 ms" in text for text in texts], [True, False])

    def test_publishers_share_the_rate_and_gather_only_their_own_messages(self):
        load = ("--fleet", "test", "--nodes", 5000, "--rate", 5000, "--broadcast-linger", 5)
        texts = [explain(*load, "--publishers", n) for n in (1, 5, 1000)]
        self.assertIn("About 25.0 messages of one publisher share a frame", texts[0])
        self.assertIn("About 5.0 messages of one publisher share a frame", texts[1])
        self.assertIn("Each of the 1000 publishers sends 5 messages per second", texts[2])
        one, _, many = (float(re.search(r"and member +about ([\d.]+)", t)[1]) for t in texts)
        self.assertGreater(many, 1.5 * one)
        self.assertIn("ignores --publishers", explain("--nodes", 50, "--publishers", 2))
        refused = subprocess.run([lib.HEARSAYD, "--explain", "--nodes", "9", "--publishers", "10"],
                                 capture_output=True, text=True, timeout=30, check=False)
        self.assertIn("must not exceed --nodes", refused.stdout + refused.stderr)

    def test_the_send_window_limits_a_distant_publisher(self):
        text = explain("--fleet", "test", "--nodes", 5000, "--rate", 1000, "--payload", 1000,
                       "--zones", 3)
        self.assertRegex(text, r"At 250 ms,\nthat is 39\d\d messages .*\n.* below 9\d\d\.\d ms")

    def test_the_flags_apply_or_are_named(self):
        self.assertNotIn("broadcast", explain("--nodes", 50))
        self.assertIn("no --rate is set", explain("--nodes", 50, "--zones", 3))
        self.assertRegex(explain("--nodes", 9, "--rate", 0.5), r"deepest member +about 1\n")
        self.assertNotIn("ignores", explain("--nodes", 2, "--rate", 1, "--zones", 100))
        self.assertIn("more than 1 Gbit/s", explain("--nodes", 50, "--rate", 1e6))
        refused = subprocess.run([lib.HEARSAYD, "--rate", "1"], capture_output=True, text=True,
                                 timeout=30, check=False)
        self.assertIn("go with --explain", refused.stdout + refused.stderr)


if __name__ == "__main__":
    lib.main()
