#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick,asan-nightly
"""Claims: guards leave a shard to the servers while a proof for the promotion is missing, and
GUARD CHECK says so in advance."""
import lib
import operations
from claims import CALM_MS, Claims
from lib.guard import guarded
from lib.guard.guarded import Guarded, HostedRedis, few


class Proofs(Claims):
    def held(self, cluster, master, reason, proof):
        master.die()
        cluster.wait_held(reason)
        self.assertIn((reason, proof),
                      [(e["reason"], e["proof"]) for e in cluster.events("+guard-held")])
        self.assertEqual(cluster.told(), 0)

    def foretold(self, cluster, words, outcome="left"):
        cluster.wait_check(f"{cluster.masters[0].endpoint} would be {outcome} .*{words}", "ok, but")

    def test_a_replica_that_dies_with_its_master_may_have_confirmed_writes(self):
        cluster = Guarded(self, replicas=2, timeout_ms=CALM_MS).start()
        master, first, second = cluster.shard(0)
        master.fill(cluster.key(0))
        cluster.wait_whole()
        for guard in cluster.guards:
            guard.pause()
        first.die()
        master.die()
        for guard in cluster.guards:
            guard.resume()
        cluster.wait_held("replica-unaccounted")
        self.assertEqual(second.fields()["role"], "slave")

    def test_a_replica_that_died_earlier_holds_nothing_up(self):
        cluster = Guarded(self, replicas=2, timeout_ms=CALM_MS).start()
        master, first, _ = cluster.shard(0)
        first.die()
        cluster.settle(2)
        cluster.wait_guards()
        self.still_works(cluster, master)

    def test_the_master_must_be_able_to_log_in_to_its_successor(self):
        cluster = Guarded(self, timeout_ms=CALM_MS,
                          conf={"requirepass": "secret", "masterauth": "secret", **guarded.DURABLE},
                          guard_conf={**guarded.NO_GRACE,
                                      "guard-auth-pass": "secret"}).start()
        cluster.masters[0].call("CONFIG", "SET", "masterauth", "")
        self.foretold(cluster, "masterauth", "replaced after a wait")
        self.held(cluster, cluster.masters[0], "replica-login", "stand-in")

    def test_a_voter_that_has_forgotten_the_replica_does_not_count(self):
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        cluster.masters[1].call("CLUSTER", "FORGET", cluster.replicas[0].id)
        cluster.masters[0].die()
        cluster.wait_held("replica-new", "no-replica")  # newer servers spread the FORGET
        self.assertEqual(cluster.told(), 0)

    def test_a_voter_in_a_long_script_does_not_count(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={"lua-time-limit": 10}).start()
        voter = cluster.masters[1]
        with voter.connect() as script:
            script.sendall(b'EVAL "while true do end" 0\r\n')
            cluster.wait(lambda: "BUSY" in voter.text("PING"), 10, "the voter is busy")
            self.held(cluster, cluster.masters[0], "no-voters", "election")
            voter.call("SCRIPT", "KILL")
        cluster.wait(lambda: cluster.events("+guard-replaced"), 10, "the master is replaced")

    @few
    def test_a_migration_that_began_a_moment_ago_holds_on_redis(self):
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        key = "{b}"  # in the first shard; writers of a migrating slot would only get ASK
        self.assertNotEqual(guarded.slot_of(key), guarded.slot_of(cluster.key(0)))
        self.assertIs(operations.move_keys(cluster, key, cluster.masters[1]), cluster.masters[0])
        if HostedRedis.maker == "valkey":
            self.still_works(cluster, cluster.masters[0])
        else:
            self.held(cluster, cluster.masters[0], "migrating", "operation")

    def with_empty_master(self):
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        cluster.masters[0].fill(cluster.key(0))
        spare = operations.add_server(cluster)
        cluster.settle(3)
        return cluster, spare

    def test_an_empty_master_holds_nothing_up(self):
        cluster, _ = self.with_empty_master()
        cluster.masters[0].die()
        cluster.wait(lambda: cluster.events("+guard-replaced"), 10, "the master is replaced")

    def test_a_migration_to_an_empty_master_holds_on_redis(self):
        cluster, spare = self.with_empty_master()
        operations.move_keys(cluster, cluster.key(0), spare)
        if HostedRedis.maker == "valkey":
            cluster.masters[0].die()
            cluster.wait(lambda: cluster.events("+guard-replaced"), 10, "the master is replaced")
        else:
            self.held(cluster, cluster.masters[0], "migrating", "operation")

    def test_a_replica_without_its_masters_persistence_has_to_wait(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=guarded.DURABLE,
                          guard_conf=guarded.NO_GRACE).start()
        cluster.replicas[0].call("CONFIG", "SET", "appendonly", "no")
        self.foretold(cluster, "appendonly", "replaced after a wait")
        self.held(cluster, cluster.masters[0], "replica-persistence", "stand-in")

    def test_a_replica_with_a_lower_maxmemory_has_to_wait(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=guarded.DURABLE,
                          guard_conf=guarded.NO_GRACE).start()
        cluster.replicas[0].call("CONFIG", "SET", "maxmemory", "1gb")
        self.foretold(cluster, "maxmemory", "replaced after a wait")
        self.held(cluster, cluster.masters[0], "replica-differs", "stand-in")

    def test_a_replica_needs_the_users_and_passwords_of_its_master(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=guarded.DURABLE).start()
        master, replica = cluster.shard(0)
        master.call("ACL", "SETUSER", "app", "on", ">new", "+@all")
        replica.call("ACL", "SETUSER", "app", "on", ">old", "+@all")
        self.foretold(cluster, "ACL user")
        self.held(cluster, master, "replica-users", "stand-in")
        replica.call("ACL", "SETUSER", "app", ">new")
        cluster.wait(lambda: cluster.events("+guard-replaced"), 10, "the master is replaced")

    def test_a_master_that_returns_with_a_new_id_ends_the_grace(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=guarded.DURABLE,
                          guard_conf={"guard-restart-grace": 60000}).start()
        master, replica = cluster.shard(0)
        master.configure("repl-diskless-sync-delay", 30)
        master.fill(cluster.key(0))
        cluster.wait_streaming()
        self.held(cluster, master, "restart-grace", "gone")
        master.nodes_conf.unlink()
        master.conf["key-load-delay"] = 2000  # a loading server does not tell its ID
        master.start()
        cluster.wait(lambda: replica.me().slots, 10, "the replica is promoted")

    def test_the_old_master_takes_over_again_if_its_successor_loses_the_data(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={"save": "3600 1"}).start()
        master, replica = cluster.shard(0)
        replica.configure("repl-diskless-sync-delay", 60)
        master.fill(cluster.key(0), 100)
        cluster.wait_streaming()
        master.stop()
        cluster.wait(lambda: cluster.events("+guard-replaced"), 10, "the master is replaced")
        master.start()
        cluster.wait(lambda: all(f"slave {replica.id}" in voter.text("CLUSTER", "NODES")
                                 for voter in cluster.masters[1:]),
                     30, "the voters know the old master as a replica")
        cluster.wait_check("no replica has a complete copy", "BAD")
        replica.die()
        replica.start()
        cluster.wait(lambda: master.me().slots, 10, "the old master is promoted")
        self.assertEqual(master.call("DBSIZE"), 100)

    def test_a_damaged_state_file_is_named(self):
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        guard = cluster.guards[0]
        guard.stop()
        state = guard.dir / "nodes.conf.guard"
        state.write_text(state.read_text().removesuffix("end\n"))
        guard.start()
        cluster.wait(lambda: "nodes.conf.guard' is damaged" in guard.read_log(), 10, "a warning")

    def test_a_master_that_returns_within_the_grace_keeps_its_role(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=guarded.DURABLE,
                          guard_conf={"guard-restart-grace": 30000}).start()
        master = cluster.masters[0]
        master.fill(cluster.key(0))
        self.held(cluster, master, "restart-grace", "gone")
        master.start()
        cluster.wait_whole()
        self.assertIs(cluster.master(0), master)
        self.assertEqual(cluster.told(), 0)

    def test_keys_that_expire_during_a_restart_are_no_lost_data(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={"save": "3600 1"},
                          guard_conf={"guard-restart-grace": 30000}).start()
        master, replica = cluster.shard(0)
        master.fill(cluster.key(0))
        master.call("SET", cluster.key(0, "short"), 1, "PX", 1500)
        cluster.wait_streaming()
        master.stop()
        cluster.wait(lambda: replica.fields()["master_link_status"] == "down", 10, "the link ends")
        cluster.settle(2)
        master.start()
        cluster.wait_whole()
        self.assertEqual(cluster.told(), 0)

    def test_a_survivor_that_nobody_promotes_is_named_with_the_remedy(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=guarded.DURABLE).start()
        master, replica = cluster.shard(0)
        master.fill(cluster.key(0))
        cluster.wait_whole()
        replica.die()
        master.die()
        replica.start()
        cluster.wait_check(f"replica {replica.endpoint}.*CLUSTER FAILOVER FORCE", "BAD")
        cluster.wait(lambda: cluster.events("+guard-stranded"), 10, "+guard-stranded")
        replica.call("CLUSTER", "FAILOVER", "FORCE")
        cluster.wait(lambda: replica.me().slots, 10, "the remedy works")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
