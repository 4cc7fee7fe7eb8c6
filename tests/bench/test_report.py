# test: group=waiting load=100 jobs=nightly
"""bench/scripts/bench.py picks the right baseline, fills every row, and keeps partial results."""
# may skip: needs serf and nft
# may skip: needs /usr/sbin/nats-server
# may skip: needs /usr/sbin/gdnsd and dnsperf
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

import bench
import bench_table
import lib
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
        page = (ROOT / "docs/reference/measurements.md").read_text()
        lines = page.split(bench.BEGIN)[1].split(bench.END)[0].splitlines()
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

    def test_a_remeasured_case_replaces_only_its_own_rows_and_notes(self):
        flood, other = (case._replace(measures=(bench.CPU,))
                        for case in bench.page_cases(bench.TINY)[:2])

        def report(cost, foreign_cores, *measured):
            results = bench.Results([], bench.TINY, None)
            for case in measured:
                results.rounds[case.name] = {"hearsayd": runs("cpu_us_each", cost)}
                results.foreign_cores[case.name] = [0, foreign_cores]
            return results.text([flood, other])

        old, new = report(11, 1.5, flood, other), report(22, 0.1, flood)
        lines = bench_table.keep_unmeasured(new, old).splitlines()
        self.assertEqual([line.split(" | ")[2] for line in lines[4:6]], ["22", "11"])
        self.assertEqual(lines[6:],
                         ["", f"- {other.title}: other processes used up to 1.5 cores in a round."])
        moved = bench_table.keep_unmeasured(new, old.replace(bench.machine(), "Another machine."))
        self.assertEqual(moved.splitlines(),
                         [*lines, f"- {other.title}: measured on Another machine."])
        self.assertEqual(bench_table.keep_unmeasured(new, moved), moved)

    def test_skipped_gossip_and_wrong_replies_are_noted(self):
        run = {"entries_to_target_per_s": 100, "measured_s": 2, "entries_examined": 200}
        self.assertEqual(bench_table.caveats({"hearsayd": [run]}), [])
        self.assertEqual(bench_table.caveats({"hearsayd": [{**run, "entries_examined": 199}],
                                              "A": runs("wrong_answers", 2, 3)}),
                         ["A sent 5 wrong replies", "hearsayd did not examine every gossip entry"])

    def test_scaling_separates_the_server_from_the_generator_if_cores_allow(self):
        load = bench.scaling_load(3, 1000, range(8), bench.TINY)
        self.assertEqual((load.server_cores, load.tool_cores), (range(4), range(4, 8)))
        load = bench.scaling_load(3, 1000, range(6), bench.TINY)
        self.assertEqual((load.server_cores, load.tool_cores), (range(6), range(6)))


class Program(unittest.TestCase):
    def setUp(self):
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        self.page = pathlib.Path(held.name, "page")
        self.page.write_text(f"before\n{bench.BEGIN}\nold\n{bench.END}\nafter\n")
        self.command = ["env", "--default-signal", sys.executable, ROOT / "bench/scripts/bench.py",
                        "--tiny", "--rounds", "1", "--peer", "redis-server", "--page", self.page,
                        "--log", self.page.with_name("log")]

    def ours(self):
        """The cells of hearsayd's column."""
        lines = [line for line in self.page.read_text().splitlines() if line.startswith("| ")]
        return [line.split("|")[3].strip() for line in lines[1:]]

    def test_an_interrupted_report_is_completed_by_naming_the_other_cases(self):
        first, *others = bench.page_cases(bench.TINY)
        with lib.spawn(*self.command, "report", stdout=subprocess.PIPE, text=True) as p:
            self.assertIn(first.name, p.stdout.readline())
            p.send_signal(signal.SIGINT)
            p.communicate(timeout=60)
        self.assertEqual(p.returncode, 130)
        kept = self.ours()[:len(first.measures)]
        self.assertNotIn("-", kept)
        self.assertEqual(self.ours()[-1], "-")

        subprocess.run([*self.command, "report", *(case.name for case in others)], check=True,
                       stdout=subprocess.DEVNULL, timeout=250)
        text = self.page.read_text()
        self.assertEqual(self.ours()[:len(kept)], kept)
        self.assertRegex(text, r"(?s)\Abefore\n.*\nafter\n\Z")
        for missing in ("| - |", "failed"):
            self.assertNotIn(missing, text)

    def test_a_case_has_three_rounds_and_needs_a_table_of_the_same_servers(self):
        command = [word for word in self.command if word not in ("--rounds", "1")]
        done = subprocess.run([*command, "report", "slots"], capture_output=True, text=True,
                              timeout=60, check=False)
        self.assertIn("has other servers", done.stderr)
        self.assertIn("\nold\n", self.page.read_text())

        empty = bench.Results([bench.bench_runs.peer_server("redis-server")], bench.TINY, None)
        bench.write_page(self.page, empty.text(bench.page_cases(bench.TINY)))
        subprocess.run([*command, "report", "slots"], check=True, stdout=subprocess.DEVNULL,
                       timeout=120)
        self.assertRegex(self.page.read_text(),
                         r"SLOTS.*\(3 rounds\) \|[^|]*(\| \S+ \(\S+ to \S+\) ){3}\|")

    def test_no_round_starts_after_the_time_limit(self):
        said = subprocess.check_output([*self.command, "--seconds", "0", "report"], text=True,
                                       timeout=60)
        self.assertEqual(said.count("No time for a round"), len(bench.page_cases(bench.TINY)))
        self.assertIn("\nold\n", self.page.read_text())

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
                ("news", ("12",), "Five joins a second: slowest, s", 1),
                ("relay", ("20",), "Flood of 100 B: messages per second", 1),
                ("publisher", ("70", "--valkey", "redis-server"),
                 "Messages of 1,000 B per second, 70 emulated peers", 3),
                ("restart", ("20",), "From the last answer to the next, s", 1),
                ("serf", ("12",), "A lost host is detected, s", 3, "serf", "nft"),
                ("asks", ("12",), "Median ask, ms", 3, "serf", "nft"),
                ("nats", ("12",), "Messages per second", 3, "/usr/sbin/nats-server"),
                ("dns", (), "CPU per answer at saturation, µs", 3, "/usr/sbin/gdnsd", "dnsperf")):
            with self.subTest(verb):
                if not all(map(shutil.which, programs)):
                    self.skipTest(f"needs {' and '.join(programs)}")
                self.page.write_text(f"before\n<!-- {verb} -->old<!-- end {verb} -->\nafter\n")
                subprocess.run([sys.executable, ROOT / "bench/scripts/fleets.py", verb, *sizes,
                                "--tiny", "--rounds", "1", "--page", self.page, "--log",
                                self.page.with_name("log")], check=True, timeout=200)
                cells = rf"( \| [\d.,]+){{{cells_n}}}"
                self.assertRegex(self.page.read_text(),
                                 rf"(?s)\Abefore\n.*\| {row}{cells} \|.*\nafter\n\Z")

    def test_simulated_fleets_have_a_column_for_each_size(self):
        self.page.write_text("<!-- simulated fleets -->old<!-- end simulated fleets -->\n")
        subprocess.run([sys.executable, ROOT / "bench/scripts/simulated.py", "30", "60",
                        "--minutes", "1", "--page", self.page], check=True, timeout=200)
        self.assertRegex(self.page.read_text(), r"\| A zone has failed, s( \| [3-9]\.\d){2} \|")
        self.assertRegex(self.page.read_text(),
                         r"\| A change under churn \(p99\), s( \| 0\.0\d+){2} \|")

    def test_the_simulated_reach_has_a_column_for_each_size(self):
        self.page.write_text("<!-- reach -->old<!-- end reach -->\n")
        subprocess.run([sys.executable, ROOT / "bench/scripts/reach.py", "30", "60",
                        "--page", self.page], check=True, timeout=200)
        self.assertRegex(self.page.read_text(),
                         r"\| Time to the last member, p50, ms( \| [2-9]\.\d){2} \|")

    def test_scaling_has_a_row_for_each_number_of_reactors(self):
        text = subprocess.check_output([*self.command, "scaling", "20"], text=True, timeout=120)
        for reactors in (1, 2, 3):
            self.assertRegex(text, rf"\n\| {reactors} \| (shared|dedicated) \| [1-9]")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
