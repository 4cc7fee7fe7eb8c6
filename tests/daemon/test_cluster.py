#!/usr/bin/env python3
# test: group=waiting load=15 jobs=nightly,asan,tsan
"""Three nodes find each other, agree, stop, and find each other again."""

import lib
from lib.daemon import Node, meet

AGREE_S = 30


def view(node):
    """id -> (flags without myself, slots), for comparing what nodes know."""
    seen = {}
    for line in node.call("cluster", "nodes").splitlines():
        f = line.split()
        flags = ",".join(x for x in f[2].split(",") if x != "myself")
        seen[f[0]] = (flags, f[7] if f[0] == node.call("cluster", "myid") else "connected",
                      tuple(f[8:]))
    return seen


class Cluster(lib.Case):
    def setUp(self):
        self.nodes = [Node() for _ in range(3)]
        for node in self.nodes:
            self.keep(node)
            node.start()

    def agreed(self):
        """What all of them see, None if it differs or not all is well."""
        views = [view(n) for n in self.nodes]
        equal = views[0] == views[1] == views[2] and len(views[0]) == 3
        well = all("cluster_state:ok" in n.call("cluster", "info") for n in self.nodes)
        return views[0] if equal and well else None

    def wait_for_agreement(self):
        return self.wait(self.agreed, AGREE_S, lambda: [view(n) for n in self.nodes])

    def form(self):
        for node, (first, last) in zip(self.nodes, ((0, 5460), (5461, 10922), (10923, 16383))):
            self.assertEqual(node.call("cluster", "addslotsrange", first, last), "OK")
        meet(self.nodes, self.agreed)
        return self.wait_for_agreement()

    def test_three_nodes_agree_and_again_after_a_restart(self):
        before = self.form()
        self.assertEqual(sorted(s for _, _, slots in before.values() for s in slots),
                         ["0-5460", "10923-16383", "5461-10922"])
        for node in self.nodes:
            self.assertEqual(node.stop(), 0)
        for node in self.nodes:
            node.start()
        self.assertEqual(self.wait_for_agreement(), before)

    def test_a_killed_node_is_failed_and_returns(self):
        self.form()
        a, b, c = self.nodes
        dead = c.call("cluster", "myid")
        c.process.kill()
        c.process.wait()
        # How soon is the simulator's to say.
        self.wait(lambda: all("fail" in view(n)[dead][0].split(",") for n in (a, b)), AGREE_S)
        c.start()
        self.wait_for_agreement()


if __name__ == "__main__":
    lib.main()
