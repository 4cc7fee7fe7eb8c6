#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly
"""Claims: who cannot be replaced at once is not made worse by the attempt: the servers do what
they would have done, and no later."""
import contextlib
import os
import re
import signal
import time

import lib
from claims import CALM_MS, Claims
from lib.guard import guarded
from lib.guard.guarded import Guarded, few
from lib.guard.writers import Writers


class Limits(Claims):
    def served_again(self, cluster: Guarded, writers: Writers, shard: int, since: float) -> float:
        """No later than by the servers alone."""
        begun = time.monotonic()
        cluster.wait(lambda: writers.takes(shard, since), 60, f"shard {shard} takes writes again")
        took = time.monotonic() - begun
        guarded.tell(f"shard {shard} takes writes after {took:.2f} s")
        self.assertLess(took, guarded.SERVERS_S)
        return took

    # ---- the replica ----

    def test_a_master_without_a_replica_is_waited_for(self) -> None:
        cluster = Guarded(self, replicas=0, conf=guarded.DURABLE).start()
        master, writers = cluster.masters[0], Writers(cluster)
        master.die()
        time.sleep(2)
        self.assertEqual(cluster.told(), 0)
        master.start()
        self.served_again(cluster, writers, 0, time.monotonic())
        writers.stop()
        self.assertLessEqual(writers.lost(0), 1)

    @few
    def test_a_replica_that_never_had_the_data_is_not_told(self) -> None:
        """Its first copy is under way when the master dies."""
        cluster = Guarded(self, conf=guarded.DURABLE, guard_conf=guarded.NO_GRACE).start()
        master, replica = cluster.shard(0)
        master.call("DEBUG", "POPULATE", 3000, cluster.key(0, "fill"))
        master.call("CONFIG", "SET", "rdb-key-save-delay", 3000)
        writers = Writers(cluster, [0])
        replica.empty()
        replica.start()
        cluster.wait(lambda: replica.fields()["master_sync_in_progress"] == "1", 30, "it copies")
        cluster.settle(0.5)
        child = int(re.findall(r"started by pid (\d+)", master.read_log())[-1])
        master.die()
        time.sleep(2)
        self.assertEqual(cluster.told(), 0, "an empty replica was told to take over")
        with contextlib.suppress(ProcessLookupError):
            os.kill(child, signal.SIGKILL)  # with Redis 6.2 it keeps the clients' sockets open
        master.start()
        self.served_again(cluster, writers, 0, time.monotonic())
        writers.stop()
        self.assertLessEqual(writers.lost(0), 1)

    def test_a_replica_with_the_data_of_another_shard_is_not_told(self) -> None:
        """It was given to this master a second before, and has copied nothing yet."""
        cluster = Guarded(self, timeout_ms=3000, conf=guarded.DURABLE,
                          guard_conf=guarded.NO_GRACE).start()
        master, replica = cluster.shard(0)
        moved, writers = cluster.replicas[1], Writers(cluster, [0])
        replica.stop()
        master.call("CONFIG", "SET", "repl-diskless-sync-delay", 60)
        moved.call("CLUSTER", "REPLICATE", master.id)
        cluster.wait(lambda: all(s.view()[moved.id].master == master.id for s in cluster.masters),
                     30, "the masters have seen it")
        master.die()
        time.sleep(1)
        self.assertEqual(cluster.told(), 0, "it was told to take over")
        master.start()
        self.served_again(cluster, writers, 0, time.monotonic())
        writers.stop()
        self.assertLessEqual(writers.lost(0), 1)

    def test_a_replica_that_lacks_seconds_is_not_told(self) -> None:
        """Its master has on disk what it lacks, and is back soon."""
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=guarded.DURABLE,
                          guard_conf=guarded.NO_GRACE).start()
        master, replica = cluster.shard(0)
        writers = Writers(cluster, [0])
        replica.pause()
        block = "x" * 1000000
        with master.client() as client:
            for _ in range(30):
                client.call("SET", cluster.key(0, "block"), block)
        cluster.settle(5)
        master.die()
        replica.resume()
        time.sleep(2)
        self.assertEqual(cluster.told(), 0, "it was told to take over")
        master.start()
        self.served_again(cluster, writers, 0, time.monotonic())
        writers.stop()
        self.assertLessEqual(writers.lost(0), 1)

    def test_a_replica_that_copies_anew_is_not_told(self) -> None:
        """It was cut off for a moment, and the master had written too much for it to go on. What
        it has is whole and old; what its master has is on disk, and back soon."""
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=guarded.DURABLE,
                          guard_conf=guarded.NO_GRACE).start()
        master, replica = cluster.shard(0)
        master.call("DEBUG", "POPULATE", 5000, cluster.key(0, "fill"))
        master.call("CONFIG", "SET", "rdb-key-save-delay", 1000)
        master.call("CONFIG", "SET", "repl-backlog-size", 16384)
        writers = Writers(cluster, [0])
        replica.pause()
        master.call("CLIENT", "KILL", "TYPE", "replica")
        for _ in range(5):
            master.call("SET", cluster.key(0, "block"), "x" * 500000)
        replica.resume()
        cluster.wait(lambda: replica.fields()["master_sync_in_progress"] == "1", 30, "it copies")
        cluster.settle(0.5)
        master.die()
        time.sleep(3)
        self.assertEqual(cluster.told(), 0, "it was told to take over")
        master.start()
        self.served_again(cluster, writers, 0, time.monotonic())
        writers.stop()
        self.assertLessEqual(writers.lost(0), 1)

    def test_of_two_replicas_the_one_with_all_data_is_told(self) -> None:
        cluster = Guarded(self, replicas=2).start()
        master, behind, best = cluster.shard(0)
        writers = Writers(cluster, [0])
        behind.pause()
        block = "x" * 1000000
        with master.client() as client:
            for _ in range(30):
                client.call("SET", cluster.key(0, "block"), block)
        cluster.wait(lambda: best.offset() >= master.offset(), 30, f"{best.name} has it all")
        since = master.die()
        behind.resume()
        took = writers.wait_taken(0, master, since, guarded.SERVERS_S)
        guarded.tell(f"replaced after {took:.3f} s")
        writers.stop()
        self.assertIs(cluster.master(0), best)
        self.assertLessEqual(writers.lost(0), 1)

    # ---- the voters ----

    @few
    def test_without_voters_nobody_is_told_and_nothing_is_delayed(self) -> None:
        """Of three masters one is gone, with its replica, when the second dies: the vote of the
        third is no majority. Then the first comes back."""
        cluster = Guarded(self, conf=guarded.DURABLE, guard_conf=guarded.NO_GRACE).start()
        writers = Writers(cluster)
        first, second = cluster.masters[:2]
        cluster.replicas[0].stop()
        first.die()
        second.die()
        time.sleep(3)
        self.assertEqual(cluster.told(), 0, "a replica was told that cannot win")
        first.start()
        since = time.monotonic()
        self.served_again(cluster, writers, 0, since)
        self.served_again(cluster, writers, 1, since)
        writers.stop()
        for shard in (0, 1):
            self.assertLessEqual(writers.lost(shard), 1)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
