#!/usr/bin/env python3
# test: group=waiting load=10 jobs=rest,asan-nightly
"""Claims: a stock replica of a hearsay node, which has no data to copy, asks for it
once a second and no more, and takes its place if it may; and a hearsay node without
data never takes the place of a master that has some, unless it is told to."""
import time

import lib
from lib.interop import harness
from lib.interop.harness import TIMEOUT_MS, Cluster, InteropCase, master_of

T = TIMEOUT_MS / 1000
ELECTED = 4 * T + 8


def connections(node):
    return int(node.server_info()["total_connections_received"])


def offset_of(node, seer):
    """The replication offset of one node as another has heard it."""
    for shard in seer.call("CLUSTER", "SHARDS"):
        for fields in dict(zip(shard[::2], shard[1::2]))["nodes"]:
            told = dict(zip(fields[::2], fields[1::2]))
            if told["id"] == node.id:
                return told["replication-offset"]
    return 0


class Replication(InteropCase):
    @harness.hearsay_only("a stock master has data")
    def test_a_stock_replica_of_a_node_without_data(self):
        c = Cluster(self, "hhhr", conf={"cluster-replica-validity-factor": "0"})
        c.form(c.h).wait_formed()
        replica, master = c.r[0], c.h[0]
        c.replicate(replica, master)
        before, began = connections(master), time.monotonic()
        harness.holds(lambda: replica.server_info()["master_link_status"] == "down", 4,
                      "nothing is copied", c.nodes)
        self.assertLessEqual(connections(master) - before, time.monotonic() - began + 3)
        self.assertGreaterEqual(connections(master) - before, 1)
        self.assertEqual(master.text("PSYNC", "?", "-1"),
                         "-NOMASTERLINK There is no data to copy: hearsay keeps none")
        master.call("REPLCONF", "listening-port", "1")  # a tool that says only SYNC gets a file
        self.assertEqual(master.text("SYNC"), master.text("PSYNC", "?", "-1"))
        master.kill()
        c.wait(lambda: master_of(replica, [c.h[1], c.h[2], replica]), ELECTED,
               "it takes the place of its master")

    @harness.hearsay_only("a stock replica has the data")
    def test_a_replica_without_data_leaves_the_place_to_its_master(self):
        c = Cluster(self, "hrrrr")
        c.form(c.r[:3]).wait_formed()
        ours, old, fellow = c.h[0], c.r[0], c.r[3]
        c.replicate(fellow, old)
        c.replicate(ours, old)
        # Who has a replica counts what it has told it.
        c.wait(lambda: offset_of(old, ours) > 0, 25, "our node has heard that there is data")
        fellow.kill()
        old.kill()
        alive = [n for n in c.nodes if n.alive()]
        c.wait_flag(old, "fail", True, ELECTED, alive)
        harness.holds(lambda: "slave" in ours.view()[ours.id].flags, 3, "nobody is elected", alive)
        ours.kill()  # what it heard of that data is gone with it
        ours.start()
        c.wait_flag(old, "fail", True, ELECTED, [ours])
        harness.holds(lambda: "slave" in ours.view()[ours.id].flags, 6, "nor after that", alive)
        old.start()
        c.wait(lambda: master_of(old, [*alive, old]), ELECTED, "it is back, and master as before")

    @harness.hearsay_only("a stock replica has the data")
    def test_a_replica_without_a_store_does_not_replace_a_server_at_offset_0(self):
        c = Cluster(self, "hrrr")
        c.form(c.r).wait_formed()
        ours, old = c.h[0], c.r[0]
        c.replicate(ours, old)
        self.assertEqual(offset_of(old, ours), 0)
        old.kill()
        alive = [n for n in c.nodes if n.alive()]
        c.wait_flag(old, "fail", True, ELECTED, alive)
        harness.holds(lambda: "slave" in ours.view()[ours.id].flags, 3, "nobody is elected", alive)
        ours.call("HEARSAY", "OFFSET", 1)
        c.wait(lambda: master_of(ours, alive), ELECTED, "with a store, it is elected")


if __name__ == "__main__":
    lib.main()
