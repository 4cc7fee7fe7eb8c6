# test: group=waiting load=25 jobs=rest
"""--ramp finds a limit and names its cause, and a backlog is never a wrong reply."""
import json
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

    def stalled_ramp(self, is_tool_stalled, *options):
        """One process runs for a tenth of the time, so every step misses --within."""
        node, bench, path = self.begin("--within", "200ms", "--duration", "1s", *options)
        process = bench if is_tool_stalled else node.process

        def stall():
            process.send_signal(signal.SIGSTOP)
            time.sleep(0.45)
            process.send_signal(signal.SIGCONT)
            time.sleep(0.05)
            return bench.poll() is not None

        lib.wait_until(stall, 90, pause_s=0)
        bench.communicate(timeout=1)
        run = json.loads(path.read_text())
        return run["highest_rate"], run["limited_by"], run["wrong_answers"]

    def test_a_slow_target_is_the_limit(self):
        self.assertEqual(self.stalled_ramp(False, "--ramp", "rate", "--rate", 20),
                         (0, "target", 0))

    def test_a_slow_tool_is_the_limit(self):
        self.assertEqual(self.stalled_ramp(True, "--ramp", "rate", "--rate", 20), (0, "tool", 0))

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
