#!/usr/bin/env python3
"""A node must not give a short list while it starts or is cut off."""
import signal
import subprocess
import urllib.error

from discovery_case import (WEB, DiscoveryCase, answers, api, ctl, host, hosts, main, status)

SERVES = ("--service", "web", 80, "none")


def nft(rules):
    subprocess.run(["nft", "-f", "-"], input=rules, text=True, check=True)


class Faults(DiscoveryCase):
    def cut(self, i):
        rules = "".join(f"ip {side} {host(i)} tcp {port} 17000 drop;"
                        for side in ("saddr", "daddr") for port in ("sport", "dport"))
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
        *others, node = [self.member(i, *SERVES) for i in range(1, 6)]
        self.resolves(node, 1, 2, 3, 4, 5)
        self.cut(5)

        def has_suspects(n):
            self.assertEqual(answers(node, WEB), hosts(1, 2, 3, 4, 5))
            return len(node.call("HEARSAY", "MEMBERS", "STATE", "pfail")) == n

        self.wait(lambda: has_suspects(4))
        self.assertIn("keeps 4 silent members", ctl(node, "status").stdout)
        self.resolves(others[0], 1, 2, 3, 4)
        node.call("CONFIG", "SET", "service-hold-time", "1s")
        self.resolves(node, 5)
        nft("flush ruleset")
        self.resolves(node, 1, 2, 3, 4, 5)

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
    main()
