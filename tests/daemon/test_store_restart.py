#!/usr/bin/env python3
# test: group=waiting load=15 jobs=quick,asan-nightly
"""A master whose store may have lost data compares offsets before it takes writes.

The tests report the stores' offsets themselves. HS_OTHER_HEARSAYD is the program of the masters
that only vote."""
import os
import subprocess

import lib
from lib.daemon import Node, meet

OTHER = os.environ.get("HS_OTHER_HEARSAYD", lib.HEARSAYD)
HOLD_S = 3  # longer than any wait of a master that has nothing to wait for


def is_ok(node):
    return "cluster_state:ok" in node.call("CLUSTER", "INFO")


def is_master(node):
    return node.call("ROLE")[0] == "master"


def named_port(replica):
    return replica.call("ROLE")[2]


class Restart(lib.Case):
    def shard(self, *offsets):
        """A master and its replicas, whose stores have those offsets, beside two other masters."""
        flags = "--cluster-node-timeout", 15000, "--cluster-restart-timeout", 0, "--reactors", 1
        master, *replicas = shard = [self.keep(Node(*flags)).start() for _ in offsets]
        others = [self.keep(Node(*flags, program=(OTHER,))).start() for _ in range(2)]
        for node, slots in zip((master, *others), ((0, 9), (10, 19), (20, 16383))):
            node.call("CLUSTER", "ADDSLOTSRANGE", *slots)
        meet(shard + others, lambda: all(map(is_ok, shard + others)))
        for replica in replicas:
            self.assertEqual(replica.call("CLUSTER", "REPLICATE", master.call("CLUSTER", "MYID")),
                             "OK")
        self.offsets = dict(zip(shard, offsets))
        self.until(lambda: len({n.call("HEARSAY", "TOPOLOGY", "HASH") for n in shard + others}) == 1
                   and len(master.call("ROLE")[2]) == len(replicas) and is_ok(master))
        master.call("CLUSTER", "SAVECONFIG")
        return shard

    def report(self):
        for node, offset in self.offsets.items():
            self.assertEqual(node.call("HEARSAY", "OFFSET", offset), "OK")

    def until(self, condition):
        lib.wait_until(lambda: self.report() or condition(), 60)

    def holds(self, condition):
        for _ in lib.during(HOLD_S, 0.05):
            self.report()
            self.assertTrue(condition())

    def restart(self, master, offset):
        master.kill()
        master.start()
        self.offsets[master] = offset

    def test_the_replica_that_is_furthest_ahead_takes_over(self):
        master, lagging, best = self.shard(100, 90, 100)
        self.restart(master, 50)

        def has_handed_over():
            self.assertFalse(is_ok(master) and is_master(master))
            self.assertNotIn(master.port, (named_port(lagging), named_port(best)))
            return is_master(best)
        self.until(has_handed_over)
        self.until(lambda: named_port(master) == named_port(lagging) == best.port)

    def test_a_master_that_is_not_behind_keeps_its_role(self):
        master, replica = self.shard(100, 100)
        self.restart(master, 100)
        self.until(lambda: is_ok(master) and named_port(replica) == master.port)
        self.assertTrue(is_master(master))

    def test_a_master_waits_for_its_stores_first_report(self):
        master, replica = self.shard(100, 100)
        self.restart(master, 0)
        del self.offsets[master]
        self.holds(lambda: not is_ok(master) and named_port(replica) == 0)
        self.offsets[master] = 0
        self.until(lambda: is_master(replica))

    def test_an_empty_master_waits_for_a_stalled_replica(self):
        master, replica = self.shard(100, 100)
        replica.pause()
        del self.offsets[replica]
        self.restart(master, 0)
        master.call("CONFIG", "SET", "cluster-node-timeout", 1000)
        self.holds(lambda: not is_ok(master))
        self.assertIn("may have the data has not answered", str(master.call("HEARSAY", "STATUS")))
        master.call("CONFIG", "SET", "cluster-node-timeout", 15000)
        replica.resume()
        self.offsets[replica] = 100
        self.until(lambda: is_master(replica))

    def test_no_reply_says_that_a_store_with_data_is_empty(self):
        node = self.keep(Node()).start()
        calls = ("DBSIZE", "KEYS *", "SCAN 0", "RANDOMKEY", "FLUSHALL", "FLUSHDB",
                 "CLUSTER COUNTKEYSINSLOT 1", "CLUSTER GETKEYSINSLOT 1 1",
                 "CLUSTER SLOT-STATS SLOTSRANGE 0 1")
        for offset in 0, 1, 0:
            node.call("HEARSAY", "OFFSET", offset)
            for words in calls:
                self.assertEqual("keeps no data" in str(node.call(*words.split())), offset > 0)
            backup = subprocess.run(["redis-cli", "-p", str(node.port), "--rdb", "-"],
                                    capture_output=True, timeout=60, check=False)
            self.assertEqual(backup.returncode != 0, offset > 0)

    def test_a_restore_that_is_announced_keeps_the_role(self):
        master, replica = self.shard(100, 100)
        self.assertIn("is a replica", replica.call("HEARSAY", "RESTORE"))
        self.assertEqual(master.call("HEARSAY", "RESTORE"), "OK")
        self.offsets[master] = 40
        self.holds(lambda: is_ok(master) and named_port(replica) == master.port)
        self.offsets[master] = 0  # the command does not cover the next loss
        self.until(lambda: is_master(replica))

    def test_a_master_without_a_successor_refuses_clients_until_a_restore(self):
        master, replica = self.shard(100, 100)
        replica.call("CONFIG", "SET", "cluster-replica-no-failover", "yes")
        self.restart(master, 40)
        self.holds(lambda: not is_ok(master) and named_port(replica) == 0)
        status = subprocess.run([lib.CTL, "-p", str(master.port), "status"], capture_output=True,
                                text=True, check=False)
        self.assertEqual(status.returncode, 1)
        self.assertIn("less data than a replica", " ".join(status.stdout.split()))
        self.assertEqual(master.call("HEARSAY", "RESTORE"), "OK")
        self.until(lambda: is_ok(master) and named_port(replica) == master.port)


if __name__ == "__main__":
    lib.main(side_by_side=3)
