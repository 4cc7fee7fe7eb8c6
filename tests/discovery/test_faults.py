#!/usr/bin/env python3
# test: group=waiting load=20 jobs=rest,asan-nightly,tsan-nightly
"""A node must not give a short list while it starts or is cut off."""
import signal
import subprocess
import urllib.error

import lib
from lib.daemon import StoppedThread
from lib.discovery_case import WEB, DiscoveryCase, answers, api, ctl, dig, hosts, status

SERVES = ("--service", "web", 80, "none")


def nft(rules):
    subprocess.run(["nft", "-f", "-"], input=rules, text=True, check=True)


class Faults(DiscoveryCase):
    def cut(self, *numbers):
        inside = "{" + ",".join(["127.0.0.1", *hosts(*numbers)]) + "}"  # the source of `join`
        rules = "".join(f"ip saddr {a} {inside} ip daddr {b} {inside} tcp {port} 17000 drop;"
                        for a, b in (("", "!="), ("!=", "")) for port in ("sport", "dport"))
        nft(f"table ip cut {{ chain c {{ type filter hook input priority 0; {rules} }}; }}\n")
        self.addCleanup(nft, "flush ruleset")

    def test_a_node_without_the_list_answers_with_errors(self):
        others = [self.member(i, *SERVES) for i in (1, 2)]
        self.resolves(others[0], 1, 2)
        self.cut(3)
        node = self.member(3)
        self.assertEqual(status(node, WEB), "SERVFAIL")
        self.assertEqual(ctl(node, "services").returncode, 1)
        with self.assertRaisesRegex(urllib.error.HTTPError, "503"):
            api(node, "prometheus-sd")
        nft("flush ruleset")
        self.wait(lambda: status(node, WEB) != "SERVFAIL")
        self.assertEqual(answers(node, WEB), hosts(1, 2))
        self.assertEqual(ctl(node, "leave").returncode, 0)
        self.becomes(lambda: status(node, WEB), "SERVFAIL")

    def test_a_cut_off_node_holds_silent_members_and_the_majority_does_not(self):
        others = [self.member(i, *SERVES, "--service", "mixed", 1, "none") for i in range(1, 5)]
        node = self.member(5, *SERVES, "--service", "mixed", 1, "none", "address=near.example")
        self.resolves(node, 1, 2, 3, 4, 5)
        self.cut(5)

        def has_suspects(n):
            self.assertEqual(answers(node, WEB), hosts(1, 2, 3, 4, 5))
            return len(node.call("HEARSAY", "MEMBERS", "STATE", "pfail")) == n

        self.wait(lambda: has_suspects(4))
        for _ in range(8):  # a client that uses only the first address gets the reachable member
            self.assertEqual(dig(node.address, "+short", WEB).split()[0], node.address)
        self.assertEqual(answers(node, "mixed.service.hearsay"), ["near.example."])
        self.assertIn("keeps 4 silent members", ctl(node, "status").stdout)
        self.resolves(others[0], 1, 2, 3, 4)
        node.call("CONFIG", "SET", "service-hold-time", "1s")
        self.resolves(node, 5)
        nft("flush ruleset")
        self.resolves(node, 1, 2, 3, 4, 5)

    def test_a_minority_that_restarts_behind_a_partition_gives_no_list(self):
        nodes = [self.member(i, *SERVES) for i in range(1, 8)]
        self.settle(nodes)
        for node in nodes[:2]:
            node.call("CLUSTER", "SAVECONFIG")
        self.cut(1, 2, 8)
        for node in nodes[:2]:
            node.stop(signal.SIGKILL)
        minority = [nodes[0].start(), nodes[1].start(), self.member(8)]  # with a new host
        self.settle(minority)
        self.wait(lambda: "DNS answers SERVFAIL" in ctl(minority[2], "status").stdout)  # in 10 s
        self.assertEqual([status(node, WEB) for node in minority], ["SERVFAIL"] * 3)
        nft("flush ruleset")
        self.resolves(minority[2], *range(1, 8))

    def test_a_full_mesh_needs_no_heartbeat_for_a_change_and_a_reset_ends_the_list(self):
        web = self.web(2)
        seed = self.member(1, cluster="--cluster-name")
        node = self.member(2, "--service", "web", 8080, cluster="--cluster-name")
        self.resolves(seed, 2)
        self.resolves(node, 2)
        for n in seed, node:
            n.call("CONFIG", "SET", "cluster-node-timeout", "1h", "cluster-ping-interval", "9m")
        web.stop()
        self.resolves(seed)
        node.call("CLUSTER", "RESET", "HARD")
        self.assertEqual(status(node, WEB), "SERVFAIL")

    def test_dns_and_http_give_no_list_while_the_owner_hangs(self):
        node = self.member(1, *SERVES)
        self.resolves(node, 1)
        with StoppedThread(node, "owner"):
            self.becomes(lambda: status(node, WEB), "SERVFAIL")
            for path in "services", "prometheus-sd":
                with self.assertRaisesRegex(urllib.error.HTTPError, "503"):
                    api(node, path)
        self.resolves(node, 1)
        self.assertEqual(len(api(node, "services")), 1)

    def test_the_last_third_answers_and_spreads_changes_without_the_seed(self):
        *victims, node, other = [self.member(i, *SERVES) for i in range(1, 7)]
        for survivor in node, other:
            self.resolves(survivor, *range(1, 7))
        for victim in victims:
            victim.stop(signal.SIGKILL)
        self.resolves(node, 5, 6)
        ctl(other, "drain")
        self.resolves(node, 5)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
