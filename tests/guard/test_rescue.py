#!/usr/bin/env python3
# test: jobs=trials
"""Claims: a rescue promotes the best copy that can win its election."""
import lib
from claims import CALM_MS, Claims
from lib.guard.guarded import Guarded


class Rescue(Claims):
    def start(self):
        cluster = Guarded(self, replicas=2, timeout_ms=CALM_MS,
                          conf={"save": "3600 1", "stop-writes-on-bgsave-error": "no"},
                          guard_conf={"guard-restart-grace": 20000}).start()
        master, better, stale = cluster.shard(0)
        master.fill(cluster.key(0), 100)
        cluster.wait(lambda: stale.call("DBSIZE") == 100, 10, "the second replica has the keys")
        master.configure("repl-diskless-sync-delay", 10)
        cluster.settle(5)  # two samples of the master's offset
        return cluster, master, better, stale

    def lose_data(self, cluster, master, better, stale):
        """Leaves the first replica with 200 keys, and the second with 100."""
        stale.pause()
        master.call("CLIENT", "KILL", "TYPE", "replica")
        master.fill(cluster.key(0, "late"), 100)
        cluster.wait(lambda: better.call("DBSIZE") == 200, 10, "the first replica has all keys")
        master.empty()
        stale.resume()

    def fail_save(self, cluster, replica):
        (replica.dir / "dump.rdb").unlink(missing_ok=True)
        (replica.dir / "dump.rdb").mkdir()
        replica.call("BGSAVE")
        cluster.wait_check(f"{replica.endpoint}.* the last save failed")

    def rescued(self, cluster, master, winner, keys):
        master.start()
        cluster.wait(lambda: winner.me().slots, 15, "the replica is promoted")
        self.assertEqual((winner.call("DBSIZE"), cluster.told()), (keys, 1))

    def test_a_failed_save_costs_no_write_if_the_disk_works(self):
        cluster, master, better, stale = self.start()
        self.fail_save(cluster, better)
        self.lose_data(cluster, master, better, stale)
        self.rescued(cluster, master, better, 200)

    def test_a_replica_that_cannot_save_its_epoch_is_passed_over(self):
        cluster, master, better, stale = self.start()
        self.fail_save(cluster, better)
        self.lose_data(cluster, master, better, stale)
        (better.dir / "nodes.conf").unlink()
        (better.dir / "nodes.conf").mkdir()
        self.rescued(cluster, master, stale, 100)
        better.die()

    def test_a_replica_that_has_restarted_keeps_its_lead(self):
        cluster, master, better, stale = self.start()
        self.lose_data(cluster, master, better, stale)
        better.stop()
        better.start()
        self.rescued(cluster, master, better, 200)

    def restart_from_a_snapshot_whose_keys_expire(self, conf):
        """The guards are stalled until the new process has expired keys."""
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={"save": "3600 1000000", **conf},
                          guard_conf={"guard-restart-grace": 20000}).start()
        master, replica = cluster.shard(0)
        master.conf["repl-diskless-sync-delay"] = 20
        master.configure("repl-diskless-sync-delay", 20)
        cluster.settle(5)
        for i in range(400):
            master.call("SET", cluster.key(0, f"session{i}"), 1, "PX", 1000 + 50 * i)
        master.call("SAVE")
        master.fill(cluster.key(0), 1000)
        cluster.wait(lambda: replica.call("DBSIZE") > 1000, 10, "the replica has the keys")
        for guard in cluster.guards:
            guard.pause()
        master.die()
        master.start()
        cluster.wait(lambda: "expired_keys:0" not in master.text("INFO", "stats"), 10, "an expiry")
        return cluster, master, replica

    def test_an_expiry_that_counts_as_a_change_cancels_no_rescue(self):
        cluster, _, replica = self.restart_from_a_snapshot_whose_keys_expire(
            {"loadmodule": lib.BUILD / "libcounts_expiry.so"})
        for guard in cluster.guards:
            guard.resume()
        cluster.wait(lambda: replica.me().slots, 15, "the replica is promoted")
        self.assertGreaterEqual(replica.call("DBSIZE"), 1000)

    def load_slowly_without_a_sync_delay(self, cluster, master):
        cluster.settle(5)
        master.die()
        master.conf.update({"repl-diskless-sync-delay": 0, "key-load-delay": 4000,
                            "loading-process-events-interval-bytes": 1024})
        master.start(wait=False)

    def test_a_load_is_not_awaited_if_the_restart_has_lost_the_sync_delay(self):
        cluster, master, better, stale = self.start()
        master.fill(cluster.key(0, "early"), 3000)
        master.call("SAVE")
        master.fill(cluster.key(0, "late"), 10000)
        self.load_slowly_without_a_sync_delay(cluster, master)
        cluster.wait(lambda: better.me().slots or stale.me().slots, 25, "a replica is promoted")
        self.assertIn("loading:1", master.text("INFO", "persistence"))
        self.assertEqual((better.call("DBSIZE"), stale.call("DBSIZE")), (13100, 13100))

    def test_a_backup_with_more_keys_is_kept_although_the_sync_delay_is_lost(self):
        cluster, master, better, stale = self.start()
        master.fill(cluster.key(0, "deleted"), 1500)
        master.call("SAVE")
        master.call("DEL", *master.call("KEYS", "*deleted*"))
        self.load_slowly_without_a_sync_delay(cluster, master)
        cluster.wait(lambda: cluster.told() or all(
            "keys=1600," in replica.text("INFO", "keyspace") for replica in (better, stale)),
            25, "the replicas have copied the backup")
        self.assertEqual((cluster.told(), master.call("DBSIZE")), (0, 1600))

    def test_expiries_hide_no_write_of_a_client(self):
        cluster, master, _ = self.restart_from_a_snapshot_whose_keys_expire({})
        cluster.wait(lambda: master.text("SET", cluster.key(0, "new"), 1).endswith("OK"), 10,
                     "the master takes a write")
        for guard in cluster.guards:
            guard.resume()
        cluster.settle(5)
        self.assertEqual((bool(master.me().slots), cluster.told()), (True, 0))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
