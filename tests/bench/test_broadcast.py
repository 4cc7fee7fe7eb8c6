# test: group=waiting load=25 jobs=nightly,asan
"""Broadcast mode measures running clusters on another host, and reports their faults."""
import json
import signal
import xml.etree.ElementTree as tree

import hosts
import lib
from hosts import HEARSAYD, REDIS, until
from lib import certs

FAULTS = ("lost", "duplicated", "out_of_order", "clients_failed")


class Broadcast(hosts.BenchCase):
    def cluster(self, programs, *options):
        nodes = [self.node(program, *options) for program in programs]
        for i, node in enumerate(nodes):
            node.call("CLUSTER", "SET-CONFIG-EPOCH", i + 1)
            node.call("CLUSTER", "ADDSLOTS", i)
        for i, node in enumerate(nodes):
            port = node.port + ("--tls-cluster" in options)
            for other in nodes[:i]:
                other.call("CLUSTER", "MEET", node.host, port)
        until(lambda: all(node.info("slots_ok") == node.info("known_nodes") == len(nodes)
                          and "disconnected" not in node.call("CLUSTER", "NODES")
                          for node in nodes))
        return nodes

    def begin(self, target, *options):
        self.json = self.directory() / "json"
        return self.start(target, "--mode", "broadcast", "--duration", "100s", "--warmup", 0,
                          "--json", self.json, *options)

    def figures(self, bench, status=0, text=""):
        self.finish(bench, status, text)
        return json.loads(self.json.read_text())

    def test_every_message_arrives_and_the_cluster_is_unchanged(self):
        def state():
            return [(n.call("CLUSTER", "MYID"), n.info("slots_ok"), n.info("known_nodes"),
                     n.info("my_epoch")) for n in nodes]

        for programs in ([HEARSAYD] * 3, [REDIS] * 3, [REDIS, HEARSAYD, HEARSAYD]):
            nodes = self.cluster(programs)
            before = state()
            for messages, payload in ((2001, 16), (5, 500000)):
                run = self.figures(self.begin(nodes[0].target, "--publishers", 2, "--rate", 0,
                                              "--messages", messages, "--payload", payload))
                self.assertEqual([run[k] for k in ("members", "published", "delivered", *FAULTS)],
                                 [3, messages, 3 * messages, 0, 0, 0, 0])
                self.assertTrue(0 < run["latency_p50_us"] <= run["reach_all_p50_us"], run)
            self.assertEqual(state(), before)

    def test_asks_are_checked(self):
        for programs, incomplete in (([HEARSAYD] * 3, 0), ([HEARSAYD, HEARSAYD, REDIS], 200)):
            nodes = self.cluster(programs)
            run = self.figures(self.begin(nodes[0].target, "--asks", 0, "--messages", 200,
                                          "--publishers", 1 if incomplete else 8),
                               1 if incomplete else 0)
            self.assertEqual([run[k] for k in ("published", "delivered", "incomplete", "miscounted",
                                               *FAULTS)], [200, 600, incomplete, 0, 0, 0, 0, 0])
            self.assertGreater(run["confirmed_p50_us"], 0)

    def test_a_paced_run_over_tls_with_a_password_is_plotted(self):
        authority, plot = certs.Authority(self.directory() / "ca"), self.directory() / "svg"
        files = certs.directives(authority, authority.sign("node"))
        nodes = self.cluster([REDIS, HEARSAYD], "--tls-port", "{next}", "--tls-cluster", "yes",
                             *(word for k, v in files.items() for word in (f"--{k}", v)))
        for node in nodes:
            node.call("CONFIG", "SET", "requirepass", "secret")
        run = self.figures(self.begin(
            f"{nodes[0].host}:{nodes[0].port + 1}", "--tls", "--cert", files["tls-cert-file"],
            "--key", files["tls-key-file"], "--cacert", files["tls-ca-cert-file"], "-a", "secret",
            "--warmup", "200ms", "--rate", 100, "--messages", 51, "--payload", 50000,
            "--plot", plot))
        self.assertEqual(run["delivered"], 102)
        self.assertGreaterEqual(run["measured_s"], 0.5)
        self.assertTrue(tree.parse(plot).find("{*}polyline").get("points"))

    def test_a_member_that_gets_nothing_counts_as_losses_and_a_dead_one_is_skipped(self):
        nodes = self.cluster([REDIS] * 3, "--cluster-node-timeout", 60000)
        nodes[1].call("CLUSTER", "FORGET", nodes[0].call("CLUSTER", "MYID"))
        nodes[2].kill()
        run = self.figures(self.begin(nodes[0].target, "--publishers", 1, "--messages", 20,
                                      "--loss-timeout", "3s"), 1, "skipping the member")
        self.assertEqual([run[k] for k in ("delivered", "lost", "members_unreachable")],
                         [20, 20, 1])

    def test_a_frozen_member_is_skipped(self):
        nodes = self.cluster([REDIS] * 3, "--cluster-node-timeout", 60000)
        nodes[2].pause()
        run = self.figures(self.begin(nodes[0].target, "--messages", 20, "--loss-timeout", "5s"),
                           0, "skipping the member")
        self.assertEqual([run[k] for k in ("delivered", "members_unreachable")], [40, 1])

    def test_a_given_deadline_is_a_demand(self):
        nodes = self.cluster([REDIS] * 3, "--cluster-node-timeout", 60000)
        target = nodes[0].target
        run = self.figures(self.begin(target, "--messages", 20, "--within", "1min"))
        self.assertEqual(sum(n for _, n in run["latency_histogram"]), 60)
        self.assertRegex(run["target_version"], r"(redis|valkey) \d")
        for options, within, reason in (
                (("--messages", 20, "--payload", 1000000), "1ms", "FAIL: the p99 latency"),
                (("--rate", 1e7, "--window", 1, "--duration", "1s"), "1min", "stayed unsent")):
            self.finish(self.begin(target, *options), 0)
            self.finish(self.begin(target, *options, "--within", within), 1, reason)
        nodes[2].kill()
        self.finish(self.begin(target, "--messages", 20, "--within", "1min"), 1,
                    "FAIL: 1 member is unreachable")

    def test_an_interrupted_run_reports_a_crashed_and_a_stalled_member(self):
        nodes = self.cluster([REDIS] * 3)
        bench = self.begin(nodes[0].target, "--loss-timeout", "3s")
        until(lambda: "publish_sent" in nodes[0].call("CLUSTER", "INFO"))
        nodes[1].kill()
        nodes[2].pause()
        self.assertTrue(any("PUBLISH got no reply" in line for line in bench.stdout))
        bench.send_signal(signal.SIGINT)
        self.assertEqual(self.figures(bench, -signal.SIGINT)["clients_failed"], 3)

    def test_refusals_are_named(self):
        node = self.node(REDIS)
        self.finish(self.begin(node.target, "--payload", 15), 2, "at least 16 bytes")
        for command in ("publish", "subscribe", "cluster"):
            node.call("ACL", "SETUSER", "default", f"-{command}")
            self.assertIn(f"'{command}", self.finish(self.begin(node.target), 2, "NOPERM"))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
