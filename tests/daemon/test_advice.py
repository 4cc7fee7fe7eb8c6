#!/usr/bin/env python3
# test: group=waiting load=20 jobs=rest,asan-nightly,tsan-nightly
"""`status` remembers recent trouble, and the commands that it advises work as printed."""
import json
import re
import shlex
import signal
import subprocess

import lib
from lib.discovery_case import Member
from lib.fleet_case import CTL, FleetCase, ctl, events, my_id, states
from lib.network import Switch


def status(node):
    done = subprocess.run([*node.inside, CTL, "-p", str(node.port), "--json", "status"],
                          capture_output=True, text=True, timeout=60, check=False)
    return done.returncode, json.loads(done.stdout)


def named(node, code):
    """The IDs that the problems with this code are about."""
    return [p["node"] for p in status(node)[1]["problems"] if p["code"] == code]


def advised(node, command):
    """The words of that command in the text of `status`, or None."""
    found = re.search(rf"'hearsayctl ([^']*\b{command} [^']*)'", ctl(node, "status").stdout)
    return found and shlex.split(found[1])


def follow(words):
    return subprocess.run([CTL, *words], capture_output=True, text=True, timeout=60, check=False)


class RecentTrouble(FleetCase):
    def test_the_third_return_of_a_member_is_advice(self):
        node, other, crashing = self.cluster(3, "--fleet", "advice", "--fleet-hold-down", 0)
        crashing_id = my_id(crashing)
        for returns_n in range(3):
            self.assertEqual(named(node, "member-flapping"), [])
            crashing.stop(signal.SIGKILL)
            self.wait(lambda: events(node).count("+fail") > returns_n)
            self.settle([node, other, crashing.start()])
            self.wait(lambda: events(node).count("-fail") > returns_n)
        self.wait(lambda: status(node)[0] == 0)  # a new fleet needs a few seconds for its list
        self.assertEqual(named(node, "member-flapping"), [crashing_id])

    def test_crashes_that_are_too_short_for_a_verdict_count_too(self):
        node, crashing = self.cluster(2, "--fleet", "advice", "--cluster-node-timeout", 60000)
        for _ in range(3):
            self.assertEqual(named(node, "member-flapping"), [])
            crashing.stop(signal.SIGKILL)
            self.settle([node, crashing.start()])
        self.wait(lambda: named(node, "member-flapping") == [my_id(crashing)])
        self.assertNotIn("+fail", events(node))
        self.assertIn("up: there are no failure reports",
                      node.call("HEARSAY", "WHY", my_id(crashing)))

    def test_planned_restarts_and_leaves_are_no_trouble(self):
        node, other = self.cluster(2, "--fleet", "advice")
        for how in 3 * [signal.SIGUSR2, signal.SIGTERM]:
            self.assertEqual(other.stop(how), 0)
            self.settle([node, other.start()])
        self.wait(lambda: status(node)[0] == 0)
        self.assertEqual(status(node)[1]["problems"], [])

    def test_a_member_behind_a_lossy_link_is_named(self):
        switch = self.enterContext(Switch())
        node, _, lossy = nodes = [self.keep(Member(
            switch.host(), "--fleet", "advice", "--join", "10.0.0.1", "--bus-allow", "private",
            "--cluster-node-timeout", 60000)).start() for _ in range(3)]
        self.settle(nodes)
        lossy_id = my_id(lossy)
        self.assertEqual(named(node, "link-lossy"), [])
        lossy.place.run("nft", "-f", "-", text="table ip loss { chain input { type filter hook "
                        "input priority 0; iifname eth0 numgen inc mod 3 == 0 drop; }; }")
        self.wait(lambda: node.call("PUBLISH", "c", "x" * 1000)
                  or named(node, "link-lossy") == [lossy_id])


class Commands(FleetCase):
    def six_nodes_on(self, hosts):
        nodes = [self.node("--cluster-name", "advice", "--tag", f"kubernetes.io/hostname={host}")
                 for host in hosts]
        for node in nodes:
            node.start("--join", f"127.0.0.1:{nodes[0].port}")
        created = ctl(nodes[0], "create", "--nodes", "6", "--replicas", "1", "--yes")
        self.assertEqual(created.returncode, 0)
        return nodes

    def test_the_advised_switchover_spreads_the_masters(self):
        nodes = self.six_nodes_on("abcabc")
        master = next(node for node in nodes if node.call("ROLE")[0] == "master")
        self.wait(lambda: not status(nodes[0])[1]["problems"])
        self.assertEqual(ctl(nodes[0], "switchover", my_id(master)).returncode, 0)
        self.assertEqual(follow(self.wait(lambda: advised(nodes[0], "switchover"))).returncode, 0)
        self.wait(lambda: "masters share" not in ctl(nodes[0], "status").stdout)

    def test_no_switchover_is_advised_for_two_hosts(self):
        node = self.six_nodes_on("ababab")[0]
        self.wait(lambda: "No switchover helps" in ctl(node, "status").stdout)
        self.assertIsNone(advised(node, "switchover"))

    def test_the_advised_commands_explain_and_remove_a_lost_node(self):
        node, other, lost = self.cluster(3, "--cluster-name", "advice")
        lost_id = my_id(lost)
        lost.stop(signal.SIGKILL)
        self.wait(lambda: states(node)[lost_id] == states(other)[lost_id] == "fail")
        self.assertIn("or another device has that address", follow(advised(node, "why")).stdout)
        done = follow(advised(node, "forget"))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.wait(lambda: lost_id not in states(node))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
