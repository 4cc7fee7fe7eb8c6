# test: group=waiting load=25 jobs=quick
"""hearsay-bench refuses a node that somebody depends on, and leaves that node unchanged."""
import signal

import lib
from hosts import HEARSAYD, REDIS, THERE4, BenchCase, until


class Refusals(BenchCase):
    def refused(self, node, text, *options):
        def state():
            return node.call("CLUSTER", "MYID"), node.info("known_nodes"), node.info("slots_ok")

        before = state()
        self.finish(self.start(node.target, *options), 2, text)
        self.assertEqual(state(), before)

    def test_a_member_of_a_cluster(self):
        for program in (HEARSAYD, REDIS):
            node, other = self.node(program), self.node(program)
            node.call("CLUSTER", "MEET", THERE4, other.port)
            until(lambda: other.call("CLUSTER", "MYID") in node.call("CLUSTER", "NODES"))
            self.refused(node, "already in a cluster")

    def test_a_cluster_of_one_node(self):
        for program in (HEARSAYD, REDIS):
            node = self.node(program)
            node.call("CLUSTER", "ADDSLOTS", 7)
            self.refused(node, "already in a cluster")

    def test_a_node_with_keys_but_no_slots(self):
        node = self.node(REDIS, "--enable-debug-command", "yes")
        node.call("DEBUG", "POPULATE", 3)
        self.refused(node, "holds data")
        self.assertEqual(node.call("DBSIZE"), 3)

    def test_a_guard_a_monitor_and_a_node_that_waits_for_its_seed(self):
        nobody = f"{THERE4}:6999"
        for text, *options in (("is a guard", "--guard", "observe"),
                               ("monitors", "--monitor", nobody),
                               ("host agent", "--agent-for", 6999, "--join", nobody),
                               ("configured to join", "--join", nobody)):
            with self.subTest(text):
                self.refused(self.node(HEARSAYD, *options, "--bus-allow", "private"), text)

    def test_answer_admits_a_member_guard_but_no_monitor(self):
        self.measure(self.node(HEARSAYD, "--guard", "observe").target, "--mode", "flood",
                     "--answer")
        self.refused(self.node(HEARSAYD, "--guard", "observe", "--monitor", f"{THERE4}:6999",
                               "--bus-allow", "private"), "monitors", "--answer")

    def test_the_bus_port_of_another_node(self):
        node, other = self.node(HEARSAYD), self.node(REDIS)
        self.refused(node, "belongs to another node", "--bus-port", other.port + 10000)
        self.assert_fresh(other)

    def test_missing_credentials_and_permissions(self):
        for program in (HEARSAYD, REDIS):
            node = self.node(program, "--requirepass", "admin",
                             "--user", "weak", "on", ">secret", "+@all", "-cluster|reset")
            node.password = "admin"
            self.refused(node, "REDISCLI_AUTH")
            self.refused(node, "WRONGPASS", "--pass", "wrong")
            self.refused(node, "could not clean up", "--user", "weak", "--pass", "secret")

    def test_a_password_for_a_node_without_one_is_ignored(self):
        self.measure(self.node(HEARSAYD).target, "--mode", "flood", REDISCLI_AUTH="for others")

    def test_a_node_that_met_a_real_peer_during_the_run_is_not_reset(self):
        node, other = self.node(HEARSAYD), self.node(HEARSAYD)
        bench = self.start(node.target, "--duration", "2m")
        until(lambda: node.info("known_nodes") == 31)
        node.call("CLUSTER", "MEET", THERE4, other.port)
        real = other.call("CLUSTER", "MYID")
        until(lambda: real in node.call("CLUSTER", "NODES"))
        bench.send_signal(signal.SIGINT)
        self.finish(bench, -signal.SIGINT, "was not reset")
        self.assertIn(real, node.call("CLUSTER", "NODES"))

    def test_tags_without_instances(self):
        self.finish(self.start("nowhere.test:7000", "--mode", "fleet", "--instance-tags", "1",
                               "--services", "0"), 2, "--instance-tags needs --services")

    def test_an_unknown_host_name(self):
        self.finish(self.start("nowhere.test:7000"), 2, "cannot connect to nowhere.test port 7000")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
