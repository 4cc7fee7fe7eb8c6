# test: group=waiting load=35 jobs=rest
"""Fleet mode and join mode load one fleet member, check its answers, and leave it fresh."""
import json
import signal
import subprocess
import xml.etree.ElementTree as tree

import lib
from hosts import BUILD, HEARSAYD, THERE4, BenchCase, until

FLEET = ("--fleet", "test", "--bus-allow", "private", "--cluster-node-timeout", 2000)
CHURN = ("--mode", "fleet", "--peers", 200, "--churn", 100, "--warmup", 0, "--duration", "2s")


class Fleet(BenchCase):
    def key(self):
        path = self.directory() / "key"
        path.touch(mode=0o600)
        path.write_text(subprocess.check_output([BUILD / "hearsayctl", "keygen"], text=True))
        return "--cluster-key-file", path

    def test_changes_reach_dns_and_the_target_is_fresh_afterwards(self):
        key, plot = self.key(), self.directory() / "svg"
        node = self.node(HEARSAYD, *FLEET, *key, "--dns-port", "{next}", "--consul-port", 28500,
                         is_local=True)
        run = self.measure(node.target, *CHURN, *key, "--kill", 33, "--plot", plot,
                           "--services", 20, "--instance-tags", 3, "--host-services", 2,
                           "--watchers", 100)
        self.assertGreater(run["watcher_replies"], 20)
        self.assertTrue(0 < run["watcher_lag_p50_ms"] <= run["watcher_lag_p99_ms"], run)
        self.assertGreater(run["definitions_sent"], 20)
        self.assertEqual((run["members"], run["wrong_answers"], run["unsent"]), (201, 0, 0))
        self.assertGreater(run["killed"], 50)
        self.assertGreaterEqual(run["changes"] - run["killed"], 190)
        self.assertGreater(run["visible_changes"], 50)
        self.assertTrue(0 < run["visible_p50_ms"] <= run["visible_p99_ms"], run)
        self.assertTrue(tree.parse(plot).find("{*}polyline").get("points"))
        self.assert_fresh(node)

    def test_a_remote_target_is_asked_by_dns_or_else_on_its_client_port(self):
        for text, *options in (("change to DNS", "--dns-port", "{next}", "--dns-bind", THERE4),
                               ("change to list",)):
            with self.subTest(text):
                run = self.measure(self.node(HEARSAYD, *FLEET, *options).target, *CHURN,
                                   "--instance-tags", 0 if options else 1)
                self.assertIn(text, run["text"])

    def test_a_rush_of_joiners_is_measured_twice_on_one_seed(self):
        key = self.key()
        node = self.node(HEARSAYD, *FLEET, *key, is_local=True)
        for _ in range(2):
            run = self.measure(node.target, "--mode", "join", *key, "--services", 2, "--answer")
            self.assertRegex(run["text"], r"join mode ignores (?!.*--services).*--answer")
            self.assertEqual((run["members"], run["changes"]), (31, 29))
            self.assertGreaterEqual(run["connections"], 29)

    def test_a_member_that_the_target_forgets_is_a_wrong_reply(self):
        node = self.node(HEARSAYD, *FLEET, "--dns-port", "{next}", is_local=True)
        path = self.directory() / "json"
        bench = self.start(node.target, *CHURN, "--duration", "4s", "--loss-timeout", "2s",
                           "--json", path)
        until(lambda: node.info("known_nodes") > 200 and node.call("HEARSAY", "MEMBERS", "STATE",
                                                                   "left"))
        # A forgotten neighbour gets no replies, so the tool would wait for --form-timeout.
        linked = {link[link.index("node") + 1] for link in node.call("CLUSTER", "LINKS")}
        self.assertGreaterEqual(len(linked), 3)
        ids = [member[1] for member in node.call("HEARSAY", "MEMBERS", "STATE", "ok")[1:]]
        for member in [i for i in ids if i not in linked][-10:]:
            node.call("CLUSTER", "FORGET", member)
        self.finish(bench, 1, "wrong reply")
        self.assertGreater(json.loads(path.read_text())["wrong_answers"], 0)

    def test_the_members_confirm_an_ask_and_have_the_targets_release(self):
        node = self.node(HEARSAYD, *FLEET, is_local=True)
        self.start(node.target, *CHURN, "--churn", 0, "--duration", "60s")
        until(lambda: node.info("known_nodes") > 200)
        result = node.call("HEARSAY", "ASK", "news", "x")
        self.assertEqual(result[result.index("confirmed") + 1], 201)
        self.assertNotRegex(str(node.call("HEARSAY", "STATUS")), "clock-differs")

    def test_the_last_comparison_waits_while_members_are_reaped(self):
        node = self.node(HEARSAYD, "--fleet", "test", "--dns-port", "{next}", is_local=True)
        run = self.measure(node.target, *CHURN, "--peers", 1000, "--duration", "5s",
                           "--loss-timeout", "3s")
        self.assertEqual(run["wrong_answers"], 0)

    def test_an_interrupted_run_cleans_up(self):
        node = self.node(HEARSAYD, *FLEET, is_local=True)
        bench = self.start(node.target, *CHURN, "--duration", "100s")
        until(lambda: node.info("known_nodes") > 200)
        bench.send_signal(signal.SIGINT)
        self.finish(bench, -signal.SIGINT)
        self.assert_fresh(node)

    def test_a_run_ends_when_the_target_dies(self):
        node = self.node(HEARSAYD, *FLEET, is_local=True)
        bench = self.start(node.target, *CHURN, "--duration", "1000s")
        until(lambda: node.info("known_nodes") > 200)
        node.kill()
        self.finish(bench, 2, "the target has stopped answering")

    def test_a_run_ends_when_a_real_member_joins(self):
        node, real = (self.node(HEARSAYD, *FLEET, is_local=True) for _ in range(2))
        bench = self.start(node.target, *CHURN, "--duration", "1000s")
        until(lambda: node.info("known_nodes") > 200)
        real.call("CLUSTER", "MEET", "127.0.0.1", node.port)
        self.finish(bench, 2, "is a real member")

    def refused(self, node, text, *options):
        before = node.call("CLUSTER", "MYID")
        self.finish(self.start(node.target, *CHURN, *options), 2, text)
        self.assertEqual(node.call("CLUSTER", "MYID"), before)

    def test_unsuitable_targets_are_refused_by_name(self):
        key = self.key()
        self.refused(self.node(HEARSAYD), "--fleet NAME")
        self.refused(self.node(HEARSAYD, *FLEET), "only --mode fleet", "--mode", "flood")
        self.refused(self.node(HEARSAYD, *FLEET), "omit --cluster-key-file", *key)
        self.refused(self.node(HEARSAYD, *FLEET, "--cluster-nodes-max", 100), "cluster-nodes-max")
        self.refused(self.node(HEARSAYD, *FLEET), "--links 1", "--mode", "join", "--links", 0)
        self.refused(self.node(HEARSAYD, *FLEET), "cannot write", "--json", "/missing/run.json")
        node = self.node(HEARSAYD, *FLEET, *key)
        self.refused(node, "needs --cluster-key-file")
        self.refused(node, "Check --cluster-key-file", *self.key())

    def test_a_member_of_a_real_fleet_is_refused_also_while_it_is_alone(self):
        directory = self.directory()
        node, other = self.node(HEARSAYD, *FLEET, "--dir", directory), self.node(HEARSAYD, *FLEET)
        node.call("CLUSTER", "MEET", THERE4, other.port)
        until(lambda: other.call("CLUSTER", "MYID") in str(node.call("HEARSAY", "MEMBERS")))
        self.refused(node, "already in a cluster")
        third = self.node(HEARSAYD, *FLEET, "--join", f"{THERE4}:{other.port}")
        until(lambda: third.info("known_nodes") == 3)
        other.call("HEARSAY", "LEAVE")
        until(lambda: other.info("known_nodes") == 1)
        self.refused(other, "has left a fleet")
        third.kill()
        node.call("CLUSTER", "SAVECONFIG")
        node.kill()
        other.kill()
        self.refused(self.node(HEARSAYD, *FLEET, "--dir", directory), "Nothing was changed")


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=3)
