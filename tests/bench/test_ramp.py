# test: group=waiting load=25 jobs=nightly
"""--ramp finds a limit and names its cause, and a backlog is never a wrong reply."""
import json
import os
import signal
import time

import lib
from hosts import HEARSAYD, BenchCase, until

FLEET = ("--fleet", "test", "--cluster-node-timeout", 8000, "--dns-port", "{next}")


class Ramp(BenchCase):
    def begin(self, *options):
        node, path = self.node(HEARSAYD, *FLEET, is_local=True), self.directory() / "json"
        bench = self.start(node.target, "--mode", "fleet", "--json", path, *options)
        until(lambda: node.info("known_nodes") > 30)
        return node, bench, path

    def stalled(self, is_tool_stalled, *options):
        """One process runs for a tenth of the time, so every load misses --within."""
        node, bench, path = self.begin("--duration", "1s", *options)
        process = bench if is_tool_stalled else node.process

        def stall():
            process.send_signal(signal.SIGSTOP)
            time.sleep(0.45)
            process.send_signal(signal.SIGCONT)
            time.sleep(0.05)
            return bench.poll() is not None

        lib.wait_until(stall, 90, pause_s=0)
        text = bench.communicate(timeout=1)[0]
        return {**json.loads(path.read_text()), "text": text, "status": bench.returncode}

    def stalled_ramp(self, is_tool_stalled, *options):
        run = self.stalled(is_tool_stalled, "--within", "200ms", *options)
        self.assertEqual(run["status"], 1, run["text"])
        self.assertIn("no step has held", run["text"])
        return run["highest_rate"], run["limited_by"], run["wrong_answers"]

    def test_a_slow_target_is_the_limit(self):
        self.assertEqual(self.stalled_ramp(False, "--ramp", "rate", "--rate", 20),
                         (0, "target", 0))

    def test_a_slow_tool_is_the_limit(self):
        self.assertEqual(self.stalled_ramp(True, "--ramp", "rate", "--rate", 20), (0, "tool", 0))

    def test_a_starved_target_is_not_the_limit(self):
        core = min(os.sched_getaffinity(0))
        node, bench, path = self.begin("--ramp", "rate", "--rate", 1e8, "--duration", "1s")
        for thread in os.listdir(f"/proc/{node.process.pid}/task"):
            os.sched_setaffinity(int(thread), {core})
            os.setpriority(os.PRIO_PROCESS, int(thread), os.nice(0) + 10)
        self.spawn("taskset", "-c", core, "sh", "-c", "while :; do :; done")
        self.finish(bench, 1, "limited by other processes")
        run = json.loads(path.read_text())
        self.assertEqual((run["limited_by"], run["machine_starved"]), ("tool", 1))

    def test_the_wait_for_a_rare_query_is_the_tools_limit(self):
        _, bench, path = self.begin("--ramp", "churn", "--queries", 1, "--within", "500ms",
                                    "--warmup", 0, "--duration", "1500ms")
        text = bench.communicate(timeout=90)[0]
        run = json.loads(path.read_text())
        self.assertEqual((run["highest_rate"], run["limited_by"], bench.returncode), (0, "tool", 1),
                         text)
        self.assertIn("Raise --queries", text)

    def test_an_overloaded_run_warns_and_fails_if_it_has_a_deadline(self):
        for options, status, words in (((), 0, "Warning: this load is too high"),
                                       (("--within", "200ms"), 1, "The run has failed")):
            run = self.stalled(False, "--churn", 0, *options)
            self.assertEqual((run["status"], run["limited_by"]), (status, "target"), run["text"])
            self.assertIn(words, run["text"])
            self.assertIn("the target is overloaded", run["text"])

    def test_the_flags_of_explain_apply(self):
        node = self.node(HEARSAYD, *FLEET, is_local=True)
        run = self.measure(node.target, "--mode", "fleet", "--nodes", 40, "--churn", 2.5,
                           "--queries", 50.5, "--duration", "2s", "--within", "1min",
                           "--peer-port", 21000)
        self.assertIn("ignores --peer-port", run["text"])
        self.assertEqual((run["members"], run["limited_by"]), (41, "none"))
        self.assertAlmostEqual(run["changes"], 2.5 * run["measured_s"], delta=2)
        self.assertIn(run["links"], range(3, 10))
        self.assertNotIn(" 0 us per", run["text"])

    def test_a_ramp_reports_the_step_that_held(self):
        node = self.node(HEARSAYD, *FLEET, is_local=True)
        run = self.measure(node.target, "--mode", "fleet", "--ramp", "rate", "--rate", 100,
                           "--payload", 100000, "--within", "1s", "--duration", "300ms")
        self.assertIn("step           200 messages/s", run["text"])
        self.assertIn(f"step           {run['highest_rate']} messages/s", run["text"])
        self.assertIn(run["limited_by"], ("target", "tool"))
        self.assertLessEqual(run["relay_p99_us"], 1e6)
        self.assertEqual((run["lost"], run["wrong_answers"]), (0, 0))

    def test_a_backlog_beyond_all_dns_ids_and_the_loss_timeout_is_no_wrong_reply(self):
        node, bench, path = self.begin("--queries", 30000, "--churn", 20, "--duration", "5s",
                                       "--loss-timeout", "2s", "--peers", 200)
        until(lambda: node.call("HEARSAY", "MEMBERS", "STATE", "left"))
        node.pause()
        time.sleep(4)
        node.resume()
        self.finish(bench, 1, "overdue")
        run = json.loads(path.read_text())
        self.assertEqual(run["wrong_answers"], 0)
        self.assertGreater(run["unanswered"], 1000)


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=2)
