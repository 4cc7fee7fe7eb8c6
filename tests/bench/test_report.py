# test: group=waiting load=100 jobs=nightly
"""bench/scripts/bench.py picks the right baseline, fills every row, and writes whole tables."""
# may skip: needs serf and nft
# may skip: needs nft
# may skip: needs serf and consul
# may skip: needs /usr/sbin/nats-server
# may skip: needs /usr/sbin/gdnsd and dnsperf
import argparse
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

import bench
import bench_table
import lib
import published
from bench_runs import Server

ROOT = pathlib.Path(__file__).resolve().parents[2]


def runs(name, *values):
    return [{name: value} for value in values]


class Rows(unittest.TestCase):
    def test_the_ratio_is_to_the_best_peer_of_each_row_round_by_round(self):
        rounds = {"hearsayd": runs("cpu_us_each", 1, 3, 2), "A": runs("cpu_us_each", 40, 30, 50),
                  "B": runs("cpu_us_each", 10, 20, 10)}
        self.assertEqual(bench_table.row(bench.CPU, rounds, ["A", "B"])[1:],
                         ["2.0 (1.0 to 3.0)", "40 (30 to 50)", "**10 (10 to 20)**",
                          "0.15 (0.10 to 0.20)"])
        rates = {"A": runs("rate_per_s", 40), "B": runs("rate_per_s", 10)}
        self.assertEqual(bench_table.best_peer(bench.RATE, rates, ["A", "B"]), "A")

    def test_values_have_two_significant_digits(self):
        self.assertEqual([bench_table.short(v) for v in (0, 0.0359, 1.04, 9.96, 297, 169000)],
                         ["0", "0.036", "1.0", "10", "300", "170,000"])

    def test_the_page_has_the_rows_that_a_report_writes(self):
        lines = published.split(published.MEASUREMENTS, bench.TABLE)[1].splitlines()
        titles = [line.split("|")[2].strip() for line in lines if line.startswith("| ")]
        self.assertEqual(titles[1:],
                         [m.title for case in bench.page_cases(bench.TINY) for m in case.measures])

    def test_every_round_runs_every_server_that_has_not_failed(self):
        results = bench.Results([Server("A", "a"), Server("B", "b")], bench.TINY, None)
        flood = bench.all_cases(bench.TINY)[0]
        results.rounds[flood.name] = {"A": runs("cpu_us_each", 9), "B": runs("cpu_us_each", 8)}
        self.assertEqual([s.name for s in results.servers(flood)],
                         ["hearsayd", "A", "B", "echo server"])
        results.failures[flood.name] = {"A": "it exited"}
        self.assertEqual([s.name for s in results.servers(flood)], ["hearsayd", "B", "echo server"])

    def test_a_busy_machine_is_noted(self):
        flood, other = bench.page_cases(bench.TINY)[:2]
        results = bench.Results([], bench.TINY, None)
        results.foreign_cores = {flood.name: [0, 0.1], other.name: [0, 1.5]}
        self.assertEqual(results.text([flood, other]).split("\n\n")[1],
                         f"- {other.title}: other processes used up to 1.5 cores in a round.")

    def test_skipped_gossip_and_wrong_replies_are_noted(self):
        run = {"entries_to_target_per_s": 100, "measured_s": 2, "entries_examined": 200}
        self.assertEqual(bench_table.caveats({"hearsayd": [run]}), [])
        self.assertEqual(bench_table.caveats({"hearsayd": [{**run, "entries_examined": 199}],
                                              "A": runs("wrong_answers", 2, 3)}),
                         ["A sent 5 wrong replies", "hearsayd did not examine every gossip entry"])


class Program(unittest.TestCase):
    def setUp(self):
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        self.page = pathlib.Path(held.name, "page")
        self.page.write_text("before\n<!-- servers -->\nold\n<!-- end servers -->\nafter\n")
        self.command = ["env", "--default-signal", sys.executable, ROOT / "bench/scripts/bench.py",
                        "--tiny", "--rounds", "1", "--peer", "redis-server", "--page", self.page,
                        "--log", self.page.with_name("log")]

    def test_a_report_fills_its_table_and_records_the_machine(self):
        subprocess.run([*self.command, "report"], check=True, stdout=subprocess.DEVNULL,
                       timeout=250)
        text = self.page.read_text()
        self.assertRegex(text, r"(?s)\Abefore\n.*\nafter\n\Z")
        for missing in ("| - |", "failed", "\nold\n"):
            self.assertNotIn(missing, text)
        self.assertEqual({name: of["machine"] for name, of in published.origins(self.page).items()},
                         {"servers": published.machine()})

    def test_a_compared_case_has_three_rounds_and_the_table_stays(self):
        command = [word for word in self.command if word not in ("--rounds", "1")]
        text = subprocess.check_output([*command, "compare", "broadcast"], text=True, timeout=120)
        self.assertRegex(text, r"encrypted \(3 rounds\) \|[^|]*(\| \S+ \(\S+ to \S+\) ){3}\|")
        for missing in ("| - |", "failed"):
            self.assertNotIn(missing, text)
        self.assertEqual(published.split(self.page, "servers")[1], "\nold\n")

    def test_the_table_stays_if_a_case_is_missing(self):
        results = bench.Results([], bench.TINY, self.page.with_name("log"))
        with self.assertRaisesRegex(bench.Failure, "a case of hearsayd is missing"):
            bench.report(argparse.Namespace(names=[], page=self.page, rounds=0), results)
        self.assertEqual(published.split(self.page, "servers")[1], "\nold\n")

    def test_a_flood_without_a_reply_is_a_failure_and_not_a_cost_of_zero(self):
        flood = bench.all_cases(bench.TINY)[0]
        results = bench.Results([], bench.TINY, self.page.with_name("log"))
        with unittest.mock.patch("bench_runs.run_tool",
                                 return_value={"rate_per_s": 0, "cpu_us_each": 0}):
            results.run_round(flood)
        self.assertEqual(results.rounds, {})
        self.assertIn("hearsayd failed: no request was completed", results.text([flood]))

    def test_the_echo_server_is_timed_at_the_heartbeat_rate(self):
        case = next(case for case in bench.all_cases(bench.TINY) if case.name == "heartbeats")
        figures = bench.bench_runs.measure(bench.ECHO, case.load, self.page.with_name("log"))
        self.assertLess(0, figures["latency_p50_us"])
        self.assertLessEqual(figures["latency_p50_us"], figures["latency_p999_us"])

    def test_every_measurement_of_fleets_fills_its_table(self):
        for verb, sizes, row, cells_n, *programs in (
                ("sizes", ("100", "200"), "During a listing: slowest heartbeat, ms", 3),
                ("relay", ("20",), "Flood of 100 B: messages per second", 1),
                ("subscribers", ("20", "--valkey", "redis-server"),
                 "Deliveries per second, 20 subscribers", 3),
                ("hop", ("12", "--valkey", "redis-server"), "p50 time to reach all nodes, ms", 3),
                ("restart", ("20",), "From the last answer to the next, s", 1),
                ("serf", ("12",), "A lost host is detected, s", 3, "serf", "nft"),
                ("changes", ("12",), "CPU per change and member at 50 per second, µs", 4, "serf",
                 "consul"),
                ("thousand", ("12",), "Living members marked FAIL", 1, "nft"),
                ("nats", ("12", "--nats", "/usr/sbin/nats-server"), "Messages per second", 3,
                 "/usr/sbin/nats-server"),
                ("dns", (), "CPU per answer at saturation, µs", 3, "/usr/sbin/gdnsd", "dnsperf")):
            with self.subTest(verb):
                if not all(map(shutil.which, programs)):
                    self.skipTest(f"needs {' and '.join(programs)}")
                self.page.write_text(f"before\n<!-- {verb} -->old<!-- end {verb} -->\nafter\n")
                subprocess.run([sys.executable, ROOT / "bench/scripts/fleets.py", verb, *sizes,
                                "--tiny", "--rounds", "1", "--page", self.page, "--log",
                                self.page.with_name("log")], check=True, timeout=200)
                cells = rf"( \| -?[\d.,]+){{{cells_n}}}"  # a difference of short runs
                self.assertRegex(self.page.read_text(),
                                 rf"(?s)\Abefore\n.*\| {row}{cells} \|.*\nafter\n\Z")

    def test_simulated_fleets_have_a_column_for_each_size(self):
        self.page.write_text("<!-- simulated-fleets -->old<!-- end simulated-fleets -->\n")
        subprocess.run([sys.executable, ROOT / "bench/scripts/simulated.py", "30", "60",
                        "--minutes", "1", "--page", self.page], check=True, timeout=200)
        self.assertRegex(self.page.read_text(), r"\| A zone has failed, s( \| [3-9]\.\d){2} \|")
        self.assertRegex(self.page.read_text(),
                         r"\| A change under churn \(p99\), s( \| 0\.0\d+){2} \|")

    def test_simulated_publishers_have_a_row_for_each_load(self):
        self.page.write_text("<!-- simulated-publishers -->old<!-- end simulated-publishers -->\n")
        subprocess.run([sys.executable, ROOT / "bench/scripts/publishers.py", "30",
                        "--page", self.page], check=True, timeout=200)
        self.assertRegex(self.page.read_text(), r"\| 30 \| 15 \| first \| [2-9]\.\d \|")
        self.assertRegex(self.page.read_text(), r"\| 30 \| 30 \| later \| 1\.\d \| 0\.\d+ \|")

    def test_the_simulated_reach_has_a_column_for_each_size(self):
        self.page.write_text("<!-- simulated-reach -->old<!-- end simulated-reach -->\n")
        subprocess.run([sys.executable, ROOT / "bench/scripts/reach.py", "30", "60",
                        "--page", self.page], check=True, timeout=200)
        self.assertRegex(self.page.read_text(),
                         r"\| Time to the last member, p50, ms( \| [2-9]\.\d){2} \|")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
