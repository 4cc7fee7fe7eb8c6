#!/usr/bin/env python3
# test: group=waiting load=25 jobs=quick,asan-nightly
"""Claims: every field of INFO has a class, and guards act on what those fields report."""
import itertools
import os
import re
import shutil
import struct
import unittest

import lib
import operations
from claims import CALM_MS, Claims
from lib.guard import guarded
from lib.guard.guarded import PROMPTLY, ROOT, WAITS, Guarded, HostedRedis, few, harness

SAVES = {"appendonly": "yes", "appendfsync": "no"}
READERS = ("src/failover/guard_io/info.c", "src/client/server_info.c")
ONLY_VALKEY = unittest.skipUnless(HostedRedis.maker == "valkey",
                                  harness.OTHER_VERSION + "it replicates CLUSTER SETSLOT")


def classes():
    """The class of each name in info_fields.txt."""
    found, current = {}, None
    for line in (ROOT / "tests/guard/info_fields.txt").read_text().splitlines():
        if head := re.match(r"(compared|judged|ignored): \w", line):
            current = head[1]
        elif line and not line.startswith("#"):
            for name in line.split():
                if not line.startswith(" ") or name in found:
                    raise ValueError(f"info_fields.txt: '{name}' is misplaced or repeated")
                found[name] = current
    return found


def pattern(name):
    return re.sub(r"(?<![A-Z])N", r"\\d+", re.escape(name)).replace(r"\*", ".+")


class Fields(Claims):
    @few
    def test_every_field_has_a_class(self):
        conf = {**SAVES, "min-replicas-to-write": 1}
        cluster = Guarded(self, guards=0, timeout_ms=CALM_MS, conf=conf).start()
        master, replica = cluster.shard(0)
        cluster.wait(lambda: master.fields()["min_slaves_good_slaves"] == "1", 10, "a good replica")
        master.fill(cluster.key(0))
        master.call("HSET", cluster.key(0), "field", 1)
        master.text("GET", cluster.key(1))
        seen = {*master.fields("all"), *replica.fields("all")}
        master.call("CONFIG", "SET", "rdb-key-save-delay", 2000)
        master.call("DEBUG", "CHANGE-REPL-ID")
        master.call("CLIENT", "KILL", "TYPE", "replica")

        def is_syncing():
            seen.update(fields := replica.fields("all"))
            return fields["master_sync_in_progress"] == "1"
        cluster.wait(is_syncing, 30, "the replica syncs")
        known = re.compile("|".join(map(pattern, classes())))
        guarded.tell(f"{len(seen)} fields")
        self.assertGreater(len(seen), 150)
        self.assertEqual(sorted(name for name in seen if not known.fullmatch(name)), [],
                         "give these fields a class in info_fields.txt")

    @few
    def test_guards_read_every_field_that_is_not_ignored(self):
        source = "".join((ROOT / path).read_text() for path in READERS)
        self.assertEqual([name for name, kind in classes().items() if kind != "ignored"
                          and '"' + re.sub(r"(?<![A-Z])N", "", name) + '"' not in source], [])

    @few
    @harness.redis_is((7, 0), why="INFO takes several sections")
    def test_guards_ask_for_the_sections_that_they_use(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=SAVES).start()
        used = re.compile("|".join(pattern(n) for n, kind in classes().items()
                                   if kind != "ignored"))
        # A master is asked for its commands only until its first write.
        cluster.master(0).call("SET", cluster.key(0), 1)
        cluster.settle(5)
        for server in cluster.shard(0):
            with server.connect() as monitor, monitor.makefile() as lines:
                monitor.sendall(b"MONITOR\r\n")
                words = next(line for line in itertools.islice(lines, 1000) if '"memory"' in line)
            asked = server.call("INFO", *re.findall(r'"(\w+)"', words)[1:])
            self.assertNotRegex(asked, "# (Latencystats|CPU|Cluster)")
            self.assertIn("# Modules", asked)
            self.assertEqual("# Commandstats" in asked, server in cluster.replicas)
            self.assertEqual([name for name in server.fields("all")
                              if used.fullmatch(name) and f"\n{name}:" not in asked], [])


class State(Claims):
    def foretold(self, cluster, words):
        cluster.wait_check(f"master {cluster.masters[0].endpoint} would be .*{words}")

    def held(self, cluster, reason):
        cluster.masters[0].die()
        cluster.wait_held(reason)
        self.assertEqual(cluster.told(), 0)

    def confirm(self, cluster, *command):
        with cluster.master(0).client() as client:
            client.call(*command)
            self.assertGreaterEqual(client.call("WAIT", 1, 10000), 1)

    def test_a_replica_whose_clock_is_ahead_would_expire_keys(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=SAVES)
        replica, told = cluster.replicas[0], cluster.replicas[0].dir / "told"
        told.write_bytes(struct.pack("q", 0))
        library = lib.BUILD / "libclock_jump.so"
        replica.inside = ["env", f"LD_PRELOAD={library}", f"HS_TOLD={told}"]
        cluster.start()
        self.confirm(cluster, "SET", cluster.key(0), 1, "EX", 1800)
        for seconds, words in ((3, rf"{WAITS}.*\(clock\)"), (0, PROMPTLY), (8, "left .*clock")):
            with open(told, "r+b") as file:
                os.write(file.fileno(), struct.pack("q", seconds))
            self.foretold(cluster, words)
        self.held(cluster, "replica-clock")

    def test_a_replica_above_the_limit_of_a_master_that_evicts_nothing(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={
            "save": "3600 1", "maxmemory-policy": "allkeys-lru"}).start()
        master, replica = cluster.shard(0)
        replica.call("CONFIG", "SET", "hash-max-ziplist-entries", 0)  # a larger encoding
        for part in range(100):
            self.confirm(cluster, "EVAL", "for i = 1, 3000 do redis.call('HSET', KEYS[1] .. i % 30,"
                         " i, 1) end", 1, cluster.key(0, f"{part}-"))
        entries = master.call("CONFIG", "GET", "hash-max-ziplist-entries")[1]
        replica.call("CONFIG", "SET", "hash-max-ziplist-entries", entries)
        limit = sum(int(s.fields("memory")["used_memory"]) for s in (master, replica)) // 2
        for server in (master, replica):
            server.call("CONFIG", "SET", "maxmemory", limit)
        self.foretold(cluster, "left .*evict")
        self.assertEqual(master.fields("stats")["evicted_keys"], "0")
        self.held(cluster, "replica-maxmemory")

    def test_a_replica_that_cannot_save_its_epoch_is_not_told(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={
            "save": "3600 1", "stop-writes-on-bgsave-error": "no"}).start()
        replica = cluster.replicas[0]
        (replica.dir / "dump.rdb").unlink(missing_ok=True)
        (replica.dir / "dump.rdb").mkdir()
        replica.call("BGSAVE")
        self.foretold(cluster, "left .*last save failed")
        self.held(cluster, "replica-refuses-writes")
        shutil.rmtree(replica.dir / "dump.rdb")
        replica.call("BGSAVE")
        cluster.wait(lambda: cluster.events("+guard-replaced"), 10, "the master is replaced")

    def test_an_unknown_replica_that_confirms_writes_leaves_the_shard_to_the_servers(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=SAVES).start()
        master = cluster.masters[0]
        with master.connect() as outsider:
            outsider.sendall(b"PSYNC ? -1\r\n")

            def is_foretold():
                outsider.sendall(b"REPLCONF ACK 1\r\n")
                return all(any("outside the shard" in line for line in guard.check("ok, but"))
                           for guard in cluster.guards)
            cluster.wait(is_foretold, 30, "the guards announce the hold")
            self.held(cluster, "replica-unknown")
        cluster.wait(lambda: cluster.replicas[0].me().slots, 60, "the servers replace the master")
        self.assertEqual(cluster.told(), 0)

    def test_acl_rules_are_compared_in_their_order(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=SAVES).start()
        master, replica = cluster.shard(0)
        master.call("ACL", "SETUSER", "app", "on", ">a", "~*", "+@all", "-@dangerous", "+keys")
        replica.call("ACL", "SETUSER", "app", "on", ">a", "~*", "+@all", "+keys", "-@dangerous")
        self.foretold(cluster, f"{WAITS}.*ACL users")
        for server, rules in ((master, "+get +set +del"), (replica, "+del +set +get")):
            server.call("ACL", "SETUSER", "app", "-@all", *rules.split())
        self.foretold(cluster, PROMPTLY)

    @few
    def test_damage_outlasts_restarts_and_ends_with_a_full_sync(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={"save": "3600 1"})
        cluster.replicas[0].conf["rename-command"] = 'HSET ""'
        master, replica = cluster.start().shard(0)
        self.confirm(cluster, "HMSET", cluster.key(0), "field", "old")
        self.confirm(cluster, "HSET", cluster.key(0), "field", "new")
        self.foretold(cluster, "left .*diverged")
        del replica.conf["rename-command"]
        for node in (replica, *cluster.guards):
            node.stop()
        for node in (replica, *cluster.guards):
            node.start()
        cluster.wait_streaming()
        self.assertEqual(master.fields("stats")["sync_full"], "1")
        cluster.settle(3)  # a poll, which must not end the proof
        self.foretold(cluster, "left .*diverged")
        replica.empty()
        replica.start()
        self.foretold(cluster, PROMPTLY)

    @harness.redis_is((7, 0), why="it has functions and counts rejected commands")
    def test_an_old_error_of_a_client_does_not_excuse_a_rejected_write(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=SAVES)
        cluster.replicas[0].conf["rename-command"] = 'HSET ""'
        _, replica = cluster.start().shard(0)
        replica.call("CONFIG", "SET", "replica-read-only", "no")
        self.assertIn("not found", replica.text("FUNCTION", "DELETE", "missing"))
        replica.call("CONFIG", "SET", "replica-read-only", "yes")
        for guard in cluster.guards:
            guard.stop()
            guard.start()
        self.foretold(cluster, PROMPTLY)
        cluster.settle(3)
        self.confirm(cluster, "HMSET", cluster.key(0), "field", "old")
        self.confirm(cluster, "HSET", cluster.key(0), "field", "new")
        self.foretold(cluster, "left .*diverged")

    @ONLY_VALKEY
    def test_a_rejected_setslot_is_no_divergence(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=SAVES).start()
        master, replica = cluster.shard(0)
        spare = HostedRedis(len(cluster.servers), CALM_MS, SAVES)
        self.owned_nodes.append(spare)
        spare.start()
        replica.pause()  # so that it reads the command before it has met the new master
        master.call("CLUSTER", "MEET", spare.host, spare.port)
        cluster.wait(lambda: spare.id in master.view(), 10, "the master knows the new server")
        master.text("CLUSTER", "SETSLOT", 0, "MIGRATING", spare.id, "TIMEOUT", 10)
        replica.resume()
        cluster.wait(lambda: replica.fields("stats")["unexpected_error_replies"] != "0", 10,
                     "the replica rejects the command")
        cluster.settle(3)
        self.foretold(cluster, "at once")

    @ONLY_VALKEY
    def test_a_valkey_replica_that_missed_a_setslot_is_not_told(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=SAVES).start()
        master, replica = cluster.shard(0)
        self.confirm(cluster, "SET", cluster.key(0), 1)
        replica.pause()
        master.call("CLIENT", "KILL", "TYPE", "replica")
        operations.move_keys(cluster, cluster.key(0), cluster.masters[1])
        replica.resume()
        cluster.wait(lambda: replica.call("DBSIZE") == 0, 10, "the replica has caught up")
        master.die()
        cluster.wait_held("migrating", "replica-differs")
        self.assertEqual(cluster.told(), 0)

    @harness.redis_is((8, 4), why="it deletes moved keys gradually", valkey=False)
    def test_the_keys_of_a_slot_that_has_moved_are_no_divergence(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=SAVES).start()
        master, slot = cluster.masters[0], guarded.slot_of(cluster.key(0))
        for part in range(10):
            master.fill(cluster.key(0, f"{part}-"), 100000)
        with master.connect() as tracker:
            tracker.sendall(b"HELLO 3\r\nCLIENT TRACKING on\r\n")
            cluster.masters[1].call("CLUSTER", "MIGRATION", "IMPORT", slot, slot)

            def has_ended():
                self.assertNotIn("diverged", " ".join(cluster.guards[0].check()))
                return master.call("DBSIZE") == 0
            cluster.wait(has_ended, 120, "the master has deleted the keys")
        self.foretold(cluster, "at once")

    def test_a_rescue_saves_the_writes_that_only_a_backup_replica_has(self):
        cluster = Guarded(self, replicas=2, timeout_ms=CALM_MS, conf={"save": "3600 1"}).start()
        master, successor, backup = cluster.shard(0)
        backup.configure("cluster-replica-no-failover", "yes")
        successor.configure("repl-diskless-sync-delay", 60)
        master.fill(cluster.key(0), 100)
        cluster.wait_streaming()
        master.stop()
        cluster.wait(lambda: cluster.events("+guard-replaced"), 10, "the master is replaced")
        master.start()
        cluster.wait(lambda: all(voter.view()[s.id].master == successor.id
                                 for voter in cluster.masters[1:] for s in (master, backup)),
                     30, "the voters know the successor's replicas")
        with successor.client() as client:
            client.call("SET", cluster.key(0, "confirmed"), 1)
            self.assertEqual(client.call("WAIT", 1, 10000), 1)
        successor.die()
        successor.start()
        cluster.wait(lambda: backup.me().slots, 10, "the backup replica is promoted")
        self.assertEqual(backup.call("DBSIZE"), 101)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
