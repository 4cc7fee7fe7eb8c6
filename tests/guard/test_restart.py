#!/usr/bin/env python3
# test: group=waiting load=50 jobs=nightly,asan
"""Claims: a master that a supervisor restarts at once never takes its replica's data with it,
whatever it was doing when it died and whatever it loads. A restored backup is kept."""
import shutil
import time
import typing

import lib
from claims import CALM_MS, Claims
from lib.guard import guarded
from lib.guard.guarded import Guarded, HostedRedis, few, harness
from lib.guard.writers import Writers

SYNC_DELAY_S = 5  # the default of repl-diskless-sync-delay
KEYS = 3000
# The guards' default, also in a run that gives the other tests no grace.
GRACE = {} if guarded.GRACE_S else {"guard-restart-grace": 8000}


class Restart(Claims):
    def filled(self, **settings: object) -> Guarded:
        cluster = Guarded(self, timeout_ms=CALM_MS, **settings).start()
        for server in cluster.servers:
            server.configure("repl-diskless-sync-delay", SYNC_DELAY_S)
        self.fill(cluster, "first", KEYS)
        return cluster

    def fill(self, cluster: Guarded, word: str, count: int) -> None:
        master = cluster.masters[0]
        master.fill(cluster.key(0, word), count)
        cluster.wait(lambda: all(s.call("DBSIZE") == master.call("DBSIZE")
                                 for s in cluster.shard(0)), 30, "the replicas have the keys")

    def restart(self, master: HostedRedis, delay_s: float = 0.1) -> None:
        master.die()
        time.sleep(delay_s)
        master.start()

    def keeps(self, cluster: Guarded, keys: int) -> None:
        """When the shard is in sync again, all its servers have that many keys."""
        cluster.wait(lambda: len({s.fields()["master_replid"] for s in cluster.shard(0)}) == 1
                     and cluster.is_whole(), 60, "the shard is in sync")
        self.assertEqual({s.name: s.call("DBSIZE") for s in cluster.shard(0)},
                         {s.name: keys for s in cluster.shard(0)})

    def test_a_grace_that_the_node_timeout_cuts_short_is_reported(self) -> None:
        cluster = Guarded(self, guard_conf={"guard-restart-grace": 60000}).start()
        cluster.wait_check("guard-restart-grace is longer than cluster-node-timeout", "ok, but")

    # ---- a child holds the old connections open ----

    @few
    def test_killed_during_a_save_and_back_empty(self) -> None:
        cluster = self.filled()
        cluster.masters[0].fork()
        self.restart(cluster.masters[0])
        self.keeps(cluster, KEYS)

    def test_killed_during_a_save_and_back_with_an_old_snapshot(self) -> None:
        cluster = self.filled()
        master = cluster.masters[0]
        master.call("SAVE")
        self.fill(cluster, "second", KEYS)
        master.fork()
        self.restart(master)
        self.keeps(cluster, 2 * KEYS)

    @harness.redis_is((7,), why="Redis 6.2 hides the age of a snapshot that lacks no keys")
    def test_killed_during_a_save_and_back_with_older_values_of_the_same_keys(self) -> None:
        cluster = self.filled()
        master, key = cluster.masters[0], cluster.key(0, "first1")
        master.call("SAVE")
        master.call("SET", key, "newer")
        master.call("WAIT", 1, 5000)
        master.fork()
        self.restart(master)
        self.keeps(cluster, KEYS)
        self.assertEqual(cluster.master(0).call("GET", key), "newer")

    def test_killed_during_an_aof_rewrite(self) -> None:
        cluster = self.filled(conf=guarded.DURABLE)
        cluster.masters[0].fork("BGREWRITEAOF")
        self.restart(cluster.masters[0])
        self.keeps(cluster, KEYS)

    def test_killed_during_the_full_sync_of_another_replica(self) -> None:
        cluster = self.filled(replicas=2)
        master, syncing, complete = cluster.shard(0)
        syncing.empty()
        master.call("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        master.call("CONFIG", "SET", "rdb-key-save-delay", 2000)
        syncing.start()
        cluster.wait(lambda: master.fields("persistence")["rdb_bgsave_in_progress"] == "1", 30,
                     "the full sync has begun")
        self.restart(master)
        self.keeps(cluster, KEYS)
        self.assertIs(cluster.master(0), complete)

    # ---- back before the guards have acted ----

    def test_back_with_an_old_snapshot_while_the_guards_were_stalled(self) -> None:
        cluster = self.filled()
        cluster.masters[0].call("SAVE")
        self.fill(cluster, "second", 10)
        cluster.settle(1.5)  # a guard reads INFO once a second
        for guard in cluster.guards:
            guard.pause()
        self.restart(cluster.masters[0], 0)
        for guard in cluster.guards:
            guard.resume()
        self.keeps(cluster, KEYS + 10)

    def test_back_empty_at_once(self) -> None:
        cluster = self.filled()
        self.restart(cluster.masters[0], 0)
        self.keeps(cluster, KEYS)

    def test_in_a_crash_loop(self) -> None:
        cluster = self.filled()
        for _ in range(4):
            self.restart(cluster.masters[0], 0.02)
        self.keeps(cluster, KEYS)

    def test_a_sync_without_a_delay_is_advised_against(self) -> None:
        """The replica copies an empty master at once, so late guards could not save its data."""
        cluster = Guarded(self, conf={"repl-diskless-sync": "no"}).start()
        cluster.wait_check("repl-diskless-sync", "ok, but")

    # ---- the operator means it ----

    def test_a_master_that_is_flushed_stays(self) -> None:
        cluster = self.filled()
        cluster.masters[0].call("FLUSHALL")
        cluster.settle(3)
        self.keeps(cluster, 0)
        self.assertEqual(cluster.told(), 0)

    def test_a_backup_that_is_restored_under_a_pause_is_kept(self) -> None:
        """As docs/guides/failover-guards.md has it."""
        cluster = self.filled()
        master = cluster.masters[0]
        master.call("SAVE")
        shutil.copy(master.dir / "dump.rdb", master.dir / "backup.rdb")
        self.fill(cluster, "second", KEYS)
        for guard in cluster.guards[:1]:
            self.assertEqual(guard.call("HEARSAY", "GUARD", "PAUSE", 600, "restore"), "OK")
        master.stop()
        shutil.copy(master.dir / "backup.rdb", master.dir / "dump.rdb")
        time.sleep(1)
        master.start()
        self.keeps(cluster, KEYS)
        cluster.wait_held("paused")
        for guard in cluster.guards[:1]:
            guard.call("HEARSAY", "GUARD", "RESUME")
        cluster.settle(3)
        self.keeps(cluster, KEYS)
        self.assertIs(cluster.master(0), master)
        self.still_works(cluster, master)

    def backed_up(self) -> typing.Tuple[Guarded, HostedRedis]:
        """backup.rdb has "good" as every value, and the shard has "bad"."""
        cluster = self.filled(conf={"save": "3600 1"}, guard_conf=GRACE)
        master = cluster.masters[0]
        for value in "good", "bad":
            master.call("MSET", *(w for n in range(KEYS)
                                  for w in (cluster.key(0, f"value{n}"), value)))
            if value == "good":
                master.call("SAVE")
                shutil.copy(master.dir / "dump.rdb", master.dir / "backup.rdb")
        master.call("WAIT", 1, 5000)
        return cluster, master

    def restore(self, cluster: Guarded, master: HostedRedis) -> typing.Set[str]:
        """Returns the values that the shard's servers end with."""
        cluster.settle(3)  # the guards poll
        master.stop()
        shutil.copy(master.dir / "backup.rdb", master.dir / "dump.rdb")
        master.start()
        self.keeps(cluster, 2 * KEYS)
        cluster.wait_whole()
        return set(cluster.master(0).call(
            "MGET", *(cluster.key(0, f"value{n}") for n in range(KEYS))))

    @few
    @harness.redis_is((7,), why="Redis 6.2 hides the age of a snapshot that lacks no keys")
    def test_a_backup_older_than_the_last_save_is_kept_without_a_pause(self) -> None:
        cluster, master = self.backed_up()
        master.call("SAVE")
        self.assertEqual(self.restore(cluster, master), {"good"})
        self.assertEqual(cluster.told(), 0)
        cluster.wait_held("restored")

    @harness.redis_is((7,), why="Redis 6.2 hides the age of a snapshot that lacks no keys")
    def test_a_restore_of_the_last_snapshot_is_rescued_like_a_crash(self) -> None:
        self.assertEqual(self.restore(*self.backed_up()), {"bad"})

    @few
    def test_a_quick_restart_keeps_the_writes_that_a_stalled_replica_lacks(self) -> None:
        cluster = self.filled(conf=guarded.DURABLE, guard_conf=GRACE)
        master, replica = cluster.shard(0)
        replica.pause()
        for n in range(400):  # more than the sockets' buffers hold
            master.call("SETRANGE", cluster.key(0, f"large{n}"), 0, "x" * 50000)
        master.die()
        replica.resume()
        time.sleep(1)
        master.start()
        self.keeps(cluster, KEYS + 400)
        self.assertEqual(cluster.told(), 0)

    def test_a_full_stop_within_the_grace_changes_no_role(self) -> None:
        cluster = self.filled(conf=guarded.DURABLE, guard_conf=GRACE)
        for server in cluster.servers:
            server.stop()
            time.sleep(0.5)
        cluster.settle(9)  # the servers may stay down for longer than the grace
        for server in cluster.servers:
            server.start()
        self.keeps(cluster, KEYS)
        self.assertEqual([cluster.master(shard) for shard in range(3)], cluster.masters)
        self.assertEqual(cluster.told(), 0)

    def test_a_restart_of_the_whole_cluster_keeps_all_data(self) -> None:
        cluster = self.filled(conf=guarded.DURABLE)
        for server in cluster.servers:
            server.process.terminate()
        for server in cluster.servers:
            server.reap()
        for server in reversed(cluster.servers):
            server.start()
        self.keeps(cluster, KEYS)
        cluster.wait_guards()
        Writers(cluster).stop()


if __name__ == "__main__":
    lib.main(needs_namespace=True)
