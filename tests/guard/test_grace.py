#!/usr/bin/env python3
# test: jobs=trials
"""Claims: a master that crashes and restarts within the grace costs no write that WAIT confirmed,
whatever its persistence, and a restored or idle master keeps its role.

Each kind of persistence runs with a current and a lagging replica, and with and without a slot that
has moved. The controls are `trials.py --grace 0`, which must keep the confirmed writes too, and
`trials.py --without-guards`, which must lose them wherever the master's files lack them."""
import itertools
import os
import time
import typing

import lib
from claims import CALM_MS, Claims
from lib.guard import guarded
from lib.guard.guarded import Conf, Guarded, HostedRedis, Run

KEYS = 5000  # so many that the confirmed writes are under 1 % of the keys
WRITES = 20
BURST = 400  # of 50 kB each, which is more than the sockets' buffers hold
SNAPSHOTS: Conf = {"save": "3600 1"}
EVERYSEC: Conf = {"appendonly": "yes"}
HAS_GRACE = guarded.GUARDED and guarded.GRACE_S > 0


class Grace(Claims):
    def started(self, owner: object, conf: Conf, hides_settings: bool = False) -> Guarded:
        if hides_settings:
            conf = {**conf, "user": "default on nopass ~* &* +@all -config"}
        cluster = Guarded(owner, timeout_ms=CALM_MS, conf=conf)
        master = cluster.masters[0]
        master.popen["env"] = {**os.environ, "LD_PRELOAD": str(lib.BUILD / "libslow_sync.so")}
        cluster.start()
        master.conf["repl-diskless-sync-delay"] = 5
        if not hides_settings:
            for server in cluster.servers:
                server.configure("repl-diskless-sync-delay", 5)
        master.fill(cluster.key(0, "old"), KEYS)
        cluster.wait_streaming()
        return cluster

    def rewrite(self, cluster: Guarded, master: HostedRedis) -> None:
        master.call("BGREWRITEAOF")
        cluster.wait(lambda: master.fields("persistence")["aof_rewrite_in_progress"] == "0", 30,
                     "the rewrite has ended")

    def move_slot(self, cluster: Guarded, key: str) -> None:
        source, target, third = cluster.masters
        slot = lib.slot_of(key)
        target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id)
        source.call("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id)
        source.call("MIGRATE", target.host, target.port, key, 0, 5000)
        for server in target, source, third:
            server.call("CLUSTER", "SETSLOT", slot, "NODE", target.id)

    def confirm_writes(self, cluster: Guarded, slow_disk: bool) -> typing.List[str]:
        """With a slow disk, the writes go on until the master holds enough of them back."""
        master, keys, held = cluster.masters[0], [], 0
        if slow_disk:
            (master.dir / "busy").touch()
        while held < WRITES:
            keys.append(cluster.key(0, f"new{len(keys)}"))
            master.call("SET", keys[-1], 1)
            self.assertEqual(master.call("WAIT", 1, 5000), 1)
            is_held = not slow_disk or master.fields("persistence")["aof_buffer_length"] != "0"
            held = held + 1 if is_held else 0
            self.assertLess(len(keys), 100000, "the master holds no write back")
        return keys

    def settled(self, cluster: Guarded) -> HostedRedis:
        cluster.wait(lambda: len({s.fields()["master_replid"] for s in cluster.shard(0)}) == 1
                     and cluster.is_whole(), 60, "the shard is in sync")
        return cluster.master(0)

    def crash(self, cluster: Guarded) -> HostedRedis:
        """Returns the shard's master afterwards."""
        master, replica = cluster.shard(0)
        master.die()
        if replica.paused:
            replica.resume()
        (master.dir / "busy").unlink(missing_ok=True)
        time.sleep(1)  # a grace of 0 promotes the replica meanwhile
        master.start()
        return self.settled(cluster)

    def cell(self, conf: Conf, lags: bool, moves: bool, rewrites: bool = False,
             hides_settings: bool = False) -> None:
        with Run() as run:
            cluster = self.started(run, conf, hides_settings)
            master, replica = cluster.shard(0)
            master.call("SET", "{bar}moved", 1)
            if "save" in conf:
                master.call("SAVE")
            if rewrites:
                self.rewrite(cluster, master)
            if moves:
                self.move_slot(cluster, "{bar}moved")
            cluster.settle(8 if moves else 3)  # guards hold during a resharding
            slow_disk = "appendonly" in conf and "appendfsync" not in conf
            confirmed = self.confirm_writes(cluster, slow_disk)
            burst = [cluster.key(0, f"large{n}") for n in range(BURST if lags else 0)]
            if lags:
                replica.pause()
            for key in burst:
                master.call("SET", key, "x" * 50000)
            owner = self.crash(cluster)
            lost, unconfirmed = (len(keys) - owner.call("EXISTS", cluster.key(0), *keys)
                                 for keys in (confirmed, burst))
        guarded.tell(f"{'lagging' if lags else 'current'} replica, {'a' if moves else 'no'} moved "
                     f"slot: {'the master' if owner is master else 'the replica'} leads, {lost} of "
                     f"{len(confirmed)} confirmed and {unconfirmed} of {len(burst)} other writes "
                     "are lost")
        is_complete = "appendfsync" in conf
        if guarded.GUARDED or is_complete:
            self.assertEqual(lost, 0)
        elif not lags:  # a burst may outlast the slow sync
            self.assertGreater(lost, 0, "the control shows no fault")
        if HAS_GRACE and conf.get("appendfsync") == "always" and not hides_settings:
            self.assertEqual((owner, unconfirmed), (master, 0))

    def matrix(self, conf: Conf, **options: bool) -> None:
        for lags, moves in itertools.product((False, True), repeat=2):
            with self.subTest(lags=lags, moves=moves):
                self.cell(conf, lags, moves, **options)

    def test_no_persistence(self) -> None:
        self.matrix({})

    def test_snapshots(self) -> None:
        self.matrix(SNAPSHOTS)

    def test_appendfsync_always(self) -> None:
        self.matrix(guarded.DURABLE)

    def test_appendfsync_everysec(self) -> None:
        self.matrix(EVERYSEC)

    def test_appendfsync_no(self) -> None:
        self.matrix({**EVERYSEC, "appendfsync": "no"})

    def test_an_aof_with_a_preamble(self) -> None:
        self.matrix(EVERYSEC, rewrites=True)

    def test_config_get_is_denied(self) -> None:
        for lags in False, True:
            self.cell(EVERYSEC, lags, moves=False, hides_settings=True)

    # ---- other writes than new keys ----

    @guarded.harness.redis_is((7,), why="Redis 6.2 hides the age of a snapshot that lacks no keys")
    def test_deletions_since_a_snapshot(self) -> None:
        cluster = self.started(self, SNAPSHOTS)
        master = cluster.masters[0]
        master.call("SAVE")
        cluster.settle(3)
        master.call("DEL", *(cluster.key(0, f"old{n}") for n in range(11, KEYS + 1)))
        self.assertEqual(master.call("WAIT", 1, 5000), 1)
        self.assertEqual(self.crash(cluster).call("DBSIZE"), 10 if guarded.GUARDED else KEYS)

    def test_expiries_do_not_pass_for_the_writes_that_an_aof_lacks(self) -> None:
        cluster = self.started(self, EVERYSEC)
        cluster.masters[0].call(
            "EVAL", "for i = 1, ARGV[1] do redis.call('PEXPIRE', KEYS[1] .. i, 4000 + i) end",
            1, cluster.key(0, "old"), KEYS)
        cluster.settle(3)
        confirmed = self.confirm_writes(cluster, slow_disk=True)
        kept = self.crash(cluster).call("EXISTS", *confirmed)
        self.assertEqual(kept == len(confirmed), guarded.GUARDED)

    # ---- the operator means it ----

    def keeps_its_role(self, cluster: Guarded, keys: int) -> None:
        master = cluster.masters[0]
        time.sleep(1)
        master.start()
        owner = self.settled(cluster)
        self.assertEqual(owner is master, HAS_GRACE or not guarded.GUARDED)
        if owner is master:
            self.assertEqual(master.call("DBSIZE"), keys)

    def test_a_planned_restart_of_an_idle_master(self) -> None:
        cluster = self.started(self, EVERYSEC)
        cluster.settle(3)
        cluster.masters[0].stop()
        self.keeps_its_role(cluster, KEYS)

    def test_a_planned_restart_of_a_busy_master_keeps_its_writes(self) -> None:
        cluster = self.started(self, EVERYSEC)
        cluster.settle(3)
        cluster.masters[0].fill(cluster.key(0, "new"), WRITES)
        cluster.masters[0].stop()
        cluster.masters[0].start()
        self.assertEqual(self.settled(cluster).call("DBSIZE"), KEYS + WRITES)

    def restore(self, is_busy: bool) -> None:
        cluster = self.started(self, EVERYSEC)
        master = cluster.masters[0]
        cluster.wait(lambda: master.fields("persistence")["aof_buffer_length"] == "0", 10,
                     "the AOF has all writes")
        backup = {path: path.read_bytes() for path in master.dir.rglob("appendonly.aof*")}
        master.fill(cluster.key(0, "bad"), 1000)
        cluster.settle(9)  # two samples of the file's size
        if is_busy:
            master.fill(cluster.key(0, "new"), WRITES)
        master.stop()
        for path, content in backup.items():
            path.write_bytes(content)
        self.keeps_its_role(cluster, KEYS)

    def test_a_restore_of_an_idle_masters_aof(self) -> None:
        self.restore(is_busy=False)

    @guarded.harness.redis_is((7,), why="the AOF of Redis 6.2 hides where its last rewrite ended")
    def test_a_restore_of_a_busy_masters_aof(self) -> None:
        self.restore(is_busy=True)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
