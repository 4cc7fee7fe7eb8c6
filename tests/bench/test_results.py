# test: group=waiting load=20 jobs=rest
"""The help of each mode, and results that can be kept and compared."""
import json
import os
import re
import subprocess
import xml.etree.ElementTree as tree

import lib
from lib.daemon import Node

MODES = ("steady", "flood", "storm", "publish", "topology", "join", "echo", "broadcast", "fleet",
         "subscribers", "check")
BRIEF = ("--mode", "fleet", "--nodes", 30, "--warmup", 0, "--duration", "600ms", "--no-lost-hosts")


def bench(*words, **more):
    return subprocess.run([lib.BENCH, *map(str, words)], capture_output=True, text=True,
                          timeout=120, check=False, **more)


def options_of(*topic):
    return set(re.findall(r"^  (?:-a, )?--([a-z-]+)", bench("--help", *topic).stdout, re.M))


class Help(lib.Case):
    def test_the_overview_is_short_and_names_every_mode(self):
        text = bench("--help").stdout
        self.assertLess(len(text.splitlines()), 35)
        for mode in MODES:
            self.assertRegex(text, rf"  {mode}  ")

    def test_a_topic_has_its_options_an_example_and_the_lines_of_its_report(self):
        for topic in *MODES, "tune", "compare":
            text = bench("--help", topic).stdout
            self.assertRegex(text, rf"(?s)\nExample:\n.*-{{0,2}}{topic} ?.*\nOptions:\n  --.*"
                                   r"\nLines of the report.*\n  \w.*\nExit status: 0")
            self.assertLessEqual(max(map(len, text.splitlines())), 100, topic)
        self.assertLess({"churn", "watchers", "ramp"}, options_of("fleet") - options_of("flood"))
        self.assertEqual(bench("--mode", "storm", "--help").stdout, bench("-h", "storm").stdout)
        unknown = bench("--help", "fleat")
        self.assertEqual((unknown.returncode, unknown.stdout), (2, ""))
        self.assertIn("no topic 'fleat'", unknown.stderr)

    def test_every_option_has_its_help(self):
        source = (lib.ROOT / "bench/cli/options.c").read_text()
        accepted = set(re.findall(r'^    \{"([a-z-]+)", [A-Z_]+, ', source, re.M))
        self.assertEqual(options_of("all"), accepted)
        topics = set().union(*map(options_of, (*MODES, "tune", "compare")))
        self.assertEqual(accepted - topics, {"mode", "help", "version"})


class Results(lib.Case):
    def saved(self, **fields):
        path = self.directory() / "result.json"
        path.write_text(json.dumps({"mode": "flood", "unit": "PINGs answered", "measured_s": 2,
                                    **fields}, indent=1))
        return path

    def test_a_result_has_its_origin_and_a_plot_of_what_it_names(self):
        node = self.keep(Node("--fleet", "test", "--dns-port", str(lib.free_port()),
                              "--requirepass", "hunter2", "--broadcast-linger", "1",
                              "--availability-zone", "az-0"))
        node.password = "hunter2"
        node.start()
        plot = self.directory() / "plot.svg"
        done = bench(*BRIEF, "--target", f"127.0.0.1:{node.port}", "--pass", "hunter2", "--rate",
                     300, "--churn", 20, "--zones", 3, "--publishers", 10, "--subscribers", 3,
                     "--plot", plot, "--json", "-")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("hunter2", done.stdout)
        run = json.loads(done.stdout)
        self.assertIn("--subscribers 3", " ".join(run["command_line"]))
        self.assertEqual(run["target_flags"]["broadcast-linger"], "1")
        self.assertIn("cores", run["machine"])
        self.assertEqual((run["latency_name"], run["latency_p99_us"], run["lost"]),
                         ("relayed", run["relay_p99_us"], 0))
        self.assertGreaterEqual(sum(n for _, n in run["subscriber_histogram"]),
                                3 * run["published"])
        picture = tree.parse(plot)
        texts = [element.text for element in picture.findall("{*}text")]
        p99 = re.search(r"\nrelayed .* (p99 \S+ \w+)", done.stderr)[1]
        self.assertTrue(texts[0].endswith(f"messages/s, {p99} (relayed)"), texts[0])
        self.assertLess({"target CPU, % of a core", "target memory, MiB"}, set(texts))
        curves = [bool(curve.get("points")) for curve in picture.findall("{*}polyline")]
        self.assertEqual(curves, [True] * 5)

    def test_a_comparison_writes_its_runs_and_their_true_medians(self):
        scratch = self.directory()
        server = f"{lib.HEARSAYD} --port {{port}} --bind 127.0.0.1 --metrics-port {{port+1}}"
        done = bench("--mode", "flood", "--nodes", 10, "--warmup", 0, "--duration", "200ms",
                     "--rounds", 2, "--json", "-", "--compare", server,
                     f"{server} --tcp-backlog 77", env={**os.environ, "TMPDIR": str(scratch)})
        self.assertEqual(done.returncode, 0, done.stderr)
        result = json.loads(done.stdout)
        a, b = ([run["rate_per_s"] for run in result[side]["runs"]] for side in "ab")
        rate = result["figures"]["rate_per_s"]
        self.assertAlmostEqual(rate["a"]["median"], sum(a) / 2, delta=0.01)
        self.assertAlmostEqual(rate["ratio"]["median"], (a[0] / b[0] + a[1] / b[1]) / 2, places=5)
        self.assertEqual(result["b"]["target_flags"]["tcp-backlog"], "77")
        self.assertIn("\nPING to PONG p99 us ", done.stderr)
        self.assertEqual(list(scratch.iterdir()), [])

    def test_two_saved_results_are_compared(self):
        before = self.saved(rate_per_s=300, target_cpu_s=1,
                            target_flags={"reactors": "1", "hz": "9"})
        after = self.saved(rate_per_s=200, target_rss_kb=1024,
                           target_flags={"reactors": "2", "hz": "9"})
        done = bench("--compare", before, after)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertEqual(re.findall("^flag +(.*)", done.stdout, re.M), ["reactors 1", "reactors 2"])
        self.assertRegex(done.stdout, r"\nrate/s +300 +200 +1.500 .*\nCPU % of core +50.0 +-\n"
                                      r"memory MiB +- +1.00\n")
        failed = bench("--compare", before, self.saved(wrong_answers=1))
        self.assertEqual(failed.returncode, 1)
        self.assertIn("not valid", failed.stdout)

    def test_a_file_that_is_no_such_result_is_refused(self):
        good, cut, other = self.saved(), self.saved(), self.saved()
        cut.write_text(good.read_text()[:-3])
        other.write_text("[1]")
        for path, words in ((cut, "not valid JSON"), (other, "not the result of a single run"),
                            (self.saved(mode="storm"), "cannot be compared"),
                            ("missing.json", "No such file"), ("/dev/zero", "too large")):
            done = bench("--compare", good, path)
            self.assertEqual(done.returncode, 2, words)
            self.assertIn(words, done.stderr)


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=2)
