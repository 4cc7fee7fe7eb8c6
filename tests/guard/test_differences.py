#!/usr/bin/env python3
# test: group=waiting load=20 jobs=rest,asan-nightly
"""Claims: guards notice any difference between a replica and its master, GUARD CHECK names it, and
a healthy replica is never called diverged."""
import re
import time

import lib
from claims import CALM_MS, Claims
from lib.guard import guarded
from lib.guard import differences
from lib.guard.guarded import PROMPTLY, WAITS, Guarded, few

SAVES = {"appendonly": "yes", "appendfsync": "no"}  # guards wait for such a master on any version
LOCAL = re.compile(r"(.*-)?(sys|slow|command|acl)?log(level)?(-(?!factor|max-len).*)?|latency-.*|"
                   r"(slow|acl)log-max-len|.*-priority|tls-.*-(file|pass|dir)|availability-zone|"
                   r"dbfilename|proc-title-template|repl-diskless-sync-delay")
OWN_REASONS = {r"cluster-.*-no-failover": "could not be replaced .*no-failover",
               r"min-.*-to-write": "could not be replaced .*min-replicas-to-write",
               r"appendonly": f"{WAITS}.*less persistence",
               r"protected-mode": f"(left to the servers|{WAITS}).*protected-mode",
               r"(master|primary)(auth|user)": f"{WAITS}.*masterauth"}
MINIMAL = "+ping +info +cluster|nodes +cluster|failover"
CHURN = """for i = 1, 300 do
    local key = KEYS[1] .. ARGV[1] .. ':' .. i
    redis.call('SET', key, string.rep('x', 200), 'PX', i % 2 == 0 and 20 + i or 600000)
end"""


def forecast_for(name):
    for pattern, words in OWN_REASONS.items():
        if re.fullmatch(pattern, name):
            return words
    return PROMPTLY if LOCAL.fullmatch(name) else f"{WAITS}.*settings:.* {name}[,)]"


class Differences(Claims):
    def foretold(self, cluster, words, shard=0):
        cluster.wait_check(f"master {cluster.masters[shard].endpoint} .*{words}")

    def with_user(self, rules, **guard_conf):
        return Guarded(self, timeout_ms=CALM_MS,
                       conf={**SAVES, "user": f"guard on >secret -@all {rules}"},
                       guard_conf={"guard-auth-user": "guard", "guard-auth-pass": "secret",
                                   **guard_conf}).start()

    @few
    def test_each_setting_of_the_server_changes_the_forecast(self):
        cluster = Guarded(self, shards=3 if lib.FEW else 8, timeout_ms=CALM_MS,
                          conf=SAVES).start()
        before = [differences.read(replica) for replica in cluster.replicas]
        names = iter(differences.names(cluster.replicas[0])[::20 if lib.FEW else 1])
        count = 0
        while changed := {shard: name for shard, replica in enumerate(cluster.replicas)
                          if (name := next((n for n in names if differences.change(replica, n)),
                                           None))}:
            if any(map(LOCAL.fullmatch, changed.values())):
                cluster.settle(2.5)  # one poll, after which the forecast must be unchanged
            for shard, name in changed.items():
                self.foretold(cluster, forecast_for(name), shard)
            for shard, name in changed.items():
                cluster.replicas[shard].call("CONFIG", "SET", name, before[shard][name])
            count += len(changed)
        guarded.tell(f"{count} of {len(before[0])} settings were changed")
        self.assertGreater(count, 3 if lib.FEW else 100)

    def test_a_different_replica_is_promoted_after_the_wait(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=SAVES, guard_conf=guarded.NO_GRACE).start()
        cluster.replicas[0].call("ACL", "SETUSER", "default", "-hset")
        self.foretold(cluster, "wait of 5 s.*permissions")
        cluster.masters[0].die()
        cluster.wait(lambda: cluster.events("+guard-replaced"), 15, "the master is replaced")
        self.assertGreaterEqual(int(cluster.events("+guard-replaced")[0]["told_ms"]), 5000)
        self.assertIn(("replica-differs", "wait"),
                      [(e["reason"], e["outcome"]) for e in cluster.events("+guard-held")])

    def test_no_wait_risks_writes_that_no_rescue_could_save(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={"save": "3600 1"},
                          guard_conf=guarded.NO_GRACE).start()
        master, replica = cluster.shard(0)
        replica.call("CONFIG", "SET", "timeout", 999)
        master.call("CONFIG", "SET", "repl-diskless-sync-delay", 5)
        if master.version >= (7,):
            self.foretold(cluster, "wait of 5 s")
            master.call("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        self.foretold(cluster, "at once")
        master.die()
        cluster.wait(lambda: cluster.events("+guard-replaced"), 15, "the master is replaced")
        self.assertLess(int(cluster.events("+guard-replaced")[0]["told_ms"]), 5000)

    def test_minimal_permissions_keep_the_fast_failover(self):
        cluster = self.with_user(MINIMAL, **guarded.NO_GRACE)
        cluster.wait_check("cannot compare the settings and users", "ok, but")
        self.foretold(cluster, "at once")
        cluster.masters[0].die()
        cluster.wait(lambda: cluster.events("+guard-replaced"), 15, "the master is replaced")
        self.assertLess(int(cluster.events("+guard-replaced")[0]["told_ms"]), 5000)

    def test_a_guard_with_its_own_user_reads_everything_but_passwords(self):
        cluster = self.with_user(f"{MINIMAL} +config|get +acl|list")
        for name in ("masterauth", "list-compress-depth", "notify-keyspace-events", "hz"):
            self.assertTrue(differences.change(cluster.replicas[0], name))
        self.foretold(cluster, r"settings:( (hz|list-compress-depth|notify-[a-z-]*),?){3}\)")
        self.foretold(cluster, PROMPTLY, 1)

    @few
    def test_a_diverged_replica_is_reported_and_not_promoted(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={"replica-read-only": "no"}).start()
        master, replica = cluster.shard(0)
        master.fill(cluster.key(0), 100)
        cluster.wait(lambda: replica.call("DBSIZE") >= 100, 10, "the replica has the keys")
        replica.call("FLUSHALL")
        cluster.wait_check(f"replica {replica.endpoint} has diverged")
        master.die()
        cluster.wait_held("replica-diverged")
        self.assertEqual(cluster.told(), 0)

    def test_a_replica_that_turns_clients_away_is_reported_and_not_promoted(self):
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        master, replica = cluster.shard(0)
        clients = int(replica.fields("clients")["connected_clients"])
        replica.call("CONFIG", "SET", "maxclients", clients + 5)
        cluster.wait_check(f"replica {replica.endpoint} refuses clients.*max number")
        master.die()
        cluster.wait_held("replica-limits")
        self.assertEqual(cluster.told(), 0)

    def test_writes_expiry_eviction_and_flushes_are_no_divergence(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={
            **SAVES, "maxmemory": "24mb", "maxmemory-policy": "allkeys-random"}).start()
        master, until, rounds = cluster.masters[0], time.monotonic() + 30, 0
        while time.monotonic() < until or rounds < 1500:
            rounds += 1
            master.call("EVAL", CHURN, 1, cluster.key(0), rounds)
            if rounds % 1000 == 0:
                master.call("FLUSHALL", "ASYNC")
                # Until then the server is full with nothing to evict, and answers OOM.
                cluster.wait(lambda: master.fields("memory")["lazyfree_pending_objects"] == "0",
                             10, "the keys are freed")
            if rounds % 10 == 0:
                self.assertNotIn("diverged", " ".join(cluster.guards[rounds % 3].check()))
        stats = master.fields("stats")
        guarded.tell(f"{300 * rounds} writes, {stats['expired_keys']} expired, "
                     f"{stats['evicted_keys']} evicted")
        self.assertGreater(min(int(stats["expired_keys"]), int(stats["evicted_keys"])), 0)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
