#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly
"""Claims: guards respect every setting by which an operator restricts failover, also when it was
changed a moment before the crash, and they prefer a replica that will accept writes."""
import time

import lib
from claims import CALM_MS, Claims
from lib.guard import guarded  # it knows where harness is
from lib.guard.guarded import Guarded, HostedRedis, few
from lib.guard.writers import Writers
from lib.interop import harness
from lib.interop import process


class Settings(Claims):
    def not_replaced(self, cluster: Guarded, master: HostedRedis, *reasons: str) -> None:
        master.die()
        cluster.wait_held(*reasons)
        cluster.settle(1)
        self.assertEqual([s.name for s in cluster.servers if s.alive() and s.me().slots],
                         [m.name for m in cluster.masters if m is not master])

    def promotes(self, cluster: Guarded, expected: HostedRedis) -> None:
        master = cluster.masters[expected.shard]
        self.still_works(cluster, master)
        self.assertIs(cluster.master(master.shard), expected)

    # ---- cluster-replica-no-failover ----

    @few
    def test_no_failover_counts_from_the_moment_it_is_set(self) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        cluster.replicas[0].call("CONFIG", "SET", "cluster-replica-no-failover", "yes")
        self.not_replaced(cluster, cluster.masters[0], "replica-nofailover")

    def test_of_two_replicas_the_one_that_may_fail_over_is_promoted(self) -> None:
        """Once the first and once the second, so that a fixed order cannot pass."""
        cluster = Guarded(self, replicas=2, timeout_ms=CALM_MS).start()
        for shard in (0, 1):
            replicas = cluster.shard(shard)[1:]
            replicas[shard].call("CONFIG", "SET", "cluster-replica-no-failover", "yes")
            self.promotes(cluster, replicas[1 - shard])

    def test_no_failover_that_was_lifted_does_not_count(self) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        replica = cluster.replicas[0]
        replica.call("CONFIG", "SET", "cluster-replica-no-failover", "yes")
        cluster.wait_check(cluster.masters[0].endpoint, "BAD")
        replica.call("CONFIG", "SET", "cluster-replica-no-failover", "no")
        self.promotes(cluster, replica)

    # ---- the replica changes its master ----

    def test_a_replica_that_was_pointed_elsewhere_a_moment_ago_is_not_promoted(self) -> None:
        """An order would make it take over from its new master, which is alive."""
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        cluster.replicas[0].call("CLUSTER", "REPLICATE", cluster.masters[1].id)
        self.not_replaced(cluster, cluster.masters[0])

    def test_the_remaining_replica_is_promoted(self) -> None:
        cluster = Guarded(self, replicas=2, timeout_ms=CALM_MS).start()
        for shard in (0, 1):
            replicas = cluster.shard(shard)[1:]
            replicas[shard].call("CLUSTER", "REPLICATE", cluster.masters[2].id)
            self.promotes(cluster, replicas[1 - shard])
        self.assertIs(cluster.master(2), cluster.masters[2])

    def test_a_master_that_has_just_handed_over_may_stop(self) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        master, replica = cluster.shard(0)
        writers = Writers(cluster)
        replica.call("CLUSTER", "FAILOVER")
        cluster.wait(lambda: "master" in replica.me().flags, 10, "the replica has taken over")
        master.die()
        cluster.settle(3)
        self.unharmed(writers, [master])
        self.assertEqual(cluster.told(), 0)

    def test_a_master_that_dies_just_after_taking_over_is_replaced(self) -> None:
        """Its predecessor is a new replica that the voters may refuse, so the servers may elect."""
        cluster = Guarded(self).start()
        old, new = cluster.shard(0)
        writers = Writers(cluster, [0])
        new.call("CLUSTER", "FAILOVER")
        cluster.wait(lambda: "slave" in old.me().flags and old.in_sync(), 10, "the roles swapped")
        took = writers.wait_taken(0, new, new.die(), 60)
        guarded.tell(f"replaced after {took:.2f} s")
        self.assertLess(took, guarded.SERVERS_S)
        self.unharmed(writers, [new] + cluster.masters, lost=1)

    # ---- min-replicas-to-write ----

    def test_a_replica_that_would_refuse_writes_is_not_promoted(self) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={"min-replicas-to-write": 1})
        cluster.start().wait_check("min-replicas-to-write")
        self.not_replaced(cluster, cluster.masters[0], "replica-min-replicas")

    def test_of_two_replicas_the_one_that_accepts_writes_is_promoted(self) -> None:
        cluster = Guarded(self, replicas=2, timeout_ms=CALM_MS).start()
        for shard in (0, 1):
            replicas = cluster.shard(shard)[1:]
            replicas[shard].call("CONFIG", "SET", "min-replicas-to-write", 2)
            self.promotes(cluster, replicas[1 - shard])

    def test_a_second_replica_satisfies_min_replicas_to_write(self) -> None:
        cluster = Guarded(self, replicas=2, timeout_ms=CALM_MS, conf={"min-replicas-to-write": 1})
        self.still_works(cluster.start(), cluster.masters[0])

    # ---- MISCONF and OOM ----

    def test_a_replica_above_maxmemory_is_passed_over(self) -> None:
        cluster = Guarded(self, replicas=2, timeout_ms=CALM_MS).start()
        for shard in (0, 1):
            replicas = cluster.shard(shard)[1:]
            replicas[shard].call("CONFIG", "SET", "maxmemory", 1)
            self.promotes(cluster, replicas[1 - shard])
        cluster.wait_check("maxmemory is exceeded", "ok, but")

    def test_a_replica_that_would_evict_keys_is_not_promoted(self) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        cluster.replicas[0].call("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
        cluster.replicas[0].call("CONFIG", "SET", "maxmemory", 1)
        self.not_replaced(cluster, cluster.masters[0], "replica-maxmemory")

    def test_a_replica_whose_save_failed_is_passed_over(self) -> None:
        """By default, such a replica of Redis 7.0 or later aborts at the master's next write."""
        conf = {"replica-ignore-disk-write-errors": "yes"} if HostedRedis.version >= (7,) else {}
        cluster = Guarded(self, replicas=2, timeout_ms=CALM_MS, conf=conf).start()
        for shard in (0, 1):
            replicas = cluster.shard(shard)[1:]
            broken = replicas[shard]
            (broken.dir / "dump.rdb").unlink(missing_ok=True)
            (broken.dir / "dump.rdb").mkdir()  # the save cannot rename its file
            broken.call("CONFIG", "SET", "save", "3600 1")
            broken.call("BGSAVE")
            cluster.wait(lambda s=broken: "bgsave_status:err" in s.call("INFO", "persistence"), 10,
                         "the save has failed")
            self.promotes(cluster, replicas[1 - shard])
            broken.call("CONFIG", "SET", "save", "")  # or it would refuse to shut down

    # ---- permissions ----

    def test_a_revoked_permission_is_reported_and_a_restored_one_is_used(self) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={"user": "guard on >secret ~* +@all"},
                          guard_conf={"guard-auth-user": "guard", "guard-auth-pass": "secret"})
        cluster.start()
        replica = cluster.replicas[0]
        replica.call("ACL", "SETUSER", "guard", "-cluster")
        cluster.wait_check("", "BAD")
        replica.call("ACL", "SETUSER", "guard", "+cluster")
        cluster.wait(lambda: not any(g.check("BAD") for g in cluster.guards), 30, "all is well")
        self.promotes(cluster, replica)

    def test_a_user_that_is_deleted_on_a_master_is_no_crash(self) -> None:
        """ACL DELUSER closes the guards' connections to the client port."""
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={"user": "guard on >secret ~* +@all"},
                          guard_conf={"guard-auth-user": "guard", "guard-auth-pass": "secret"})
        with self.nothing_happens(cluster.start()):
            cluster.masters[0].call("ACL", "DELUSER", "guard")
        cluster.wait_check("WRONGPASS")

    # ---- cluster-manual-failover-timeout ----

    @harness.redis_is(since=(8, 1) if process.Redis.maker == "valkey" else (99,),
                      why="it has no cluster-manual-failover-timeout")
    def test_a_failed_switchover_does_not_hide_that_writers_still_wait(self) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS,
                          conf={"cluster-manual-failover-timeout": 12000}).start()
        master = cluster.masters[0]
        for voter in cluster.masters[1:]:
            voter.call("DEBUG", "DROP-CLUSTER-PACKET-FILTER", 5)  # requests for a vote
        for guard in cluster.guards[:1]:
            said = guard.text("HEARSAY", "GUARD", "SWITCHOVER", master.endpoint)
            since = time.monotonic()
            master.call("SET", cluster.key(0), "x")
            guarded.tell(said)
            self.assertRegex(said, "^-ERR")
            if time.monotonic() - since > 1:
                self.assertIn("cluster-manual-failover-timeout", said)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
