# test: group=waiting load=10 jobs=nightly
"""Latencies count from the planned time, so a stalled server cannot hide its own delay.

The server stops for 3 s of 10. The slowest 30 % of the requests then wait evenly between 0 and 3 s,
so p90 is 2 s. Load on the machine can only add to that.
"""
import json
import signal
import time

import lib
from hosts import HEARSAYD, BenchCase, until

RUN = ("--warmup", 0, "--duration", "10s")


class Planned(BenchCase):
    def begin(self, node, *options):
        path = self.directory() / "json"
        return self.start(node.target, *RUN, *options, "--json", path), path

    def figures(self, bench, path, *outcome):
        self.finish(bench, *outcome)
        return json.loads(path.read_text())

    def test_a_stall_of_three_seconds_in_ten_shows_in_every_paced_mode(self):
        nodes = [self.node(HEARSAYD, *options, is_local=True) for options in
                 ((), (), ("--fleet", "test", "--dns-port", 8600))]
        fleet = self.begin(nodes[2], "--mode", "fleet", "--peers", 500, "--churn", 50,
                           "--queries", 2500)
        until(lambda: nodes[2].info("known_nodes") > 500 and
              nodes[2].call("HEARSAY", "MEMBERS", "STATE", "left"))
        broadcast = self.begin(nodes[0], "--mode", "broadcast", "--window", 10, "--publishers", 1)
        steady = self.begin(nodes[1], "--node-timeout", 1000)
        until(lambda: nodes[1].info("known_nodes") > 30 and nodes[0].call("PUBSUB", "CHANNELS"))
        time.sleep(2)
        for node in nodes:
            node.process.send_signal(signal.SIGSTOP)
        time.sleep(3)
        for node in nodes:
            node.process.send_signal(signal.SIGCONT)
        for name, *run in (("broadcast", *broadcast, 0), ("steady", *steady, 0),
                           ("fleet", *fleet, 1, "more than 1 %")):
            with self.subTest(name):
                self.assertGreater(self.figures(*run)["latency_p90_us"], 1.3e6)
        run = json.loads(fleet[1].read_text())
        self.assertGreater(run["unanswered"], 1000)  # the kernel queues at most 5,000 queries
        self.assertGreater(run["reply_p99_us"], 2e6)
        self.assertGreater(run["heartbeat_max_ms"], 2500)
        self.assertLess(run["own_lateness_max_us"], 2.5e6)

    def test_a_stall_of_the_tool_is_reported_as_its_own_lateness(self):
        node = self.node(HEARSAYD, is_local=True)
        bench, path = self.begin(node, "--mode", "publish", "--clients", 1, "--window", 1,
                                 "--node-timeout", 1000, "--duration", "3s")
        until(lambda: "publish_sent" in node.call("CLUSTER", "INFO"))
        time.sleep(0.2)
        bench.send_signal(signal.SIGSTOP)
        time.sleep(1)
        bench.send_signal(signal.SIGCONT)
        self.assertGreater(self.figures(bench, path, 0)["own_lateness_max_us"], 0.9e6)

    def test_messages_that_were_due_and_not_sent_are_reported(self):
        node = self.node(HEARSAYD, is_local=True)
        bench, path = self.begin(node, "--mode", "broadcast", "--window", 1, "--publishers", 1,
                                 "--rate", 1000000, "--duration", "1s")
        self.finish(bench, 0, "not sent")
        run = json.loads(path.read_text())
        self.assertGreater(run["unsent"], 0)
        self.assertEqual(run["published"] + run["unsent"], 1000000)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
