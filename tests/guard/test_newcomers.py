#!/usr/bin/env python3
# test: group=waiting load=25 jobs=rest,asan-nightly
"""Claims: guards give up no write that a new or an outside replica has confirmed."""
import re

import lib
import operations
from claims import CALM_MS, Claims
from lib.guard import guarded
from lib.guard.guarded import Guarded, HostedRedis, few

PASSWORDS = {"requirepass": "secret", "masterauth": "secret"}


class Newcomers(Claims):
    def confirm_without(self, cluster, replica):
        """Stops the replica, and writes a key that only another replica can confirm."""
        master = cluster.masters[0]
        replica.pause()
        with master.client() as client:
            oldest = min(map(int, re.findall(r"\bid=(\d+)",
                                             client.call("CLIENT", "LIST", "TYPE", "replica"))))
            client.call("CLIENT", "KILL", "ID", oldest)
            client.call("SET", cluster.key(0, "confirmed"), 1)
            self.assertEqual(client.call("WAIT", 1, 10000), 1)

    def keeps_the_write_of_a_new_replica(self, cluster):
        master, replica = cluster.shard(0)
        master.fill(cluster.key(0))
        spare = operations.add_server(cluster)
        cluster.settle(3)
        for server in (master, replica):
            server.call("CONFIG", "SET", "repl-diskless-sync", "no")
        spare.call("CLUSTER", "REPLICATE", master.id)
        cluster.wait(spare.in_sync, 10, "the new replica has synced")
        self.confirm_without(cluster, replica)
        master.die()
        replica.resume()
        cluster.wait(lambda: replica.me().slots or spare.me().slots, 60, "the master is replaced")
        self.assertEqual(replica.fields()["role"], "slave")
        cluster.wait(lambda: spare.text("GET", cluster.key(0, "confirmed")) == "1", 10,
                     "the new replica serves the write")

    def test_a_write_that_a_new_replica_confirmed_is_not_given_up(self):
        self.keeps_the_write_of_a_new_replica(Guarded(self, timeout_ms=CALM_MS).start())

    @few
    def test_member_guards_read_a_new_replica(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, mode="member").start()
        self.keeps_the_write_of_a_new_replica(cluster)

    def test_member_guards_wait_for_a_new_replica_that_needs_a_password(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, mode="member", conf=PASSWORDS,
                          guard_conf={"guard-auth-pass": "secret"}).start()
        self.keeps_the_write_of_a_new_replica(cluster)

    def test_member_guards_announce_the_wait_for_a_server_that_needs_a_password(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, mode="member", conf=PASSWORDS,
                          guard_conf={**guarded.NO_GRACE,
                                      "guard-auth-pass": "secret"}).start()
        spare = operations.add_server(cluster)
        cluster.wait_check("wait of 5 s: a server that guards cannot read", "ok, but")
        self.assertTrue(spare.fields("commandstats")["cmdstat_auth"].startswith("calls=1,"),
                        "only this test has logged in")
        cluster.masters[0].die()
        cluster.wait_held("replica-unread")
        cluster.wait(lambda: cluster.events("+guard-replaced"), 10, "the master is replaced")

    def test_a_write_that_an_outside_replica_confirmed_survives_a_slow_restart(self):
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=guarded.DURABLE).start()
        master, replica = cluster.shard(0)
        master.fill(cluster.key(0))
        outsider = HostedRedis(
            20, cluster.timeout_ms,
            {"cluster-enabled": "no", "replicaof": f"{master.host} {master.port}"})
        self.owned_nodes.append(outsider)
        outsider.start(wait=False)  # it has no node ID to wait for
        cluster.wait_check("outside the shard", "ok, but")
        self.confirm_without(cluster, replica)
        master.die()
        replica.resume()
        cluster.settle(7)  # longer than the guards' wait
        self.assertEqual(cluster.told(), 0)
        master.start()
        cluster.wait(lambda: master.text("GET", cluster.key(0, "confirmed")) == "1", 10,
                     "the master serves the write")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
