#!/usr/bin/env python3
# test: group=waiting load=15 jobs=rest,asan-nightly
"""Claims: nodes of ours tell each other of all members at once also beside stock servers,
which see nothing of it; and who dies, fails over or is back is known as without."""
import lib
from lib.interop.harness import TIMEOUT_MS, Cluster, InteropCase

T = TIMEOUT_MS / 1000


def counter(node, name):
    text = node.call("INFO", "hearsay")
    return int(next(line.split(":")[1] for line in text.splitlines()
                    if line.startswith(name + ":")))


def read(node):
    return counter(node, "core_digests")


class Digests(InteropCase):
    def test_a_mixed_cluster_with_digests_is_formed_mourns_and_heals(self):
        c = Cluster(self, "hhhhrr", own={"cluster-digest-nodes": "1"}).form()
        c.wait_formed()
        before = {n: read(n) for n in c.h}
        c.wait(lambda: all(read(n) > before[n] + 2 for n in c.h), 4 * T, "digests are read")
        for dead in (c.r[1], c.h[3]):
            dead.kill()
            c.wait_flag(dead, "fail", True, 2 * T + 2)
            dead.start()
            c.wait_flag(dead, "fail", False, 2 * T + 4)
            c.wait_equal(2 * T + 4, f"{dead.name} is back")
        for n in c.r:  # a Redis has a line for every extension that it does not know
            self.assertNotIn("unknown", n.log_tail(100000).lower())

    def test_nobody_has_digests_for_a_stock_server_alone(self):
        c = Cluster(self, "hrr", own={"cluster-digest-nodes": "1"}).form()
        c.wait_formed()
        c.wait_equal(4 * T, "all know all")
        self.assertEqual(read(c.h[0]), 0)


if __name__ == "__main__":
    lib.main()
