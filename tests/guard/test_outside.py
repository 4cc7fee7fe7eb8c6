#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly
"""Claims: guards in monitor mode are invisible to the cluster, follow it through every change,
and can replace member guards without a restart of any server."""
import lib
import operations
from claims import CALM_MS, Claims
from lib.guard import guarded
from lib.guard.guarded import Guard, Guarded, HostedRedis, few
from lib.guard.writers import Writers


class Outside(Claims):
    def monitored(self, **settings: object) -> Guarded:
        return Guarded(self, mode="monitor", **settings)

    def only_servers_are_members(self, cluster: Guarded) -> None:
        ids = {s.id for s in cluster.servers}
        for server in filter(HostedRedis.alive, cluster.servers):
            self.assertEqual(server.view().keys(), ids)
            self.assertEqual(int(server.info()["cluster_known_nodes"]), len(ids))
            if server.version >= (7,):
                shards = server.call("CLUSTER", "SHARDS")  # [slots, ..., nodes, [[id, ID, ...]]]
                listed = {node[1] for shard in shards for node in shard[3]}
                self.assertEqual(listed, ids)

    @few
    def test_a_new_shard_is_guarded_and_no_server_sees_a_guard(self) -> None:
        cluster = self.monitored().start()
        master = operations.add_server(cluster)
        replica = operations.add_server(cluster, master)
        operations.move_slot(cluster, "{moving}", master)
        cluster.size += 1
        cluster.wait_guards()
        cluster.settle(0.5)  # a new idle connection is evidence only after 100 ms
        master.die()
        cluster.wait(lambda: [e["replica"] for e in cluster.events("+guard-replaced")]
                     == [replica.id], 10, "a guard has replaced the new master")
        self.only_servers_are_members(cluster)

    def test_a_removed_server_stays_out(self) -> None:
        cluster = self.monitored(replicas=2).start()
        removed = cluster.replicas[0]
        operations.remove_server(cluster, removed)
        operations.add_server(cluster)  # unlike the others, it has no ban on the removed server
        cluster.settle(5)
        self.only_servers_are_members(cluster)
        self.still_works(cluster, cluster.masters[0])

    def test_guards_that_start_before_the_servers_find_them(self) -> None:
        cluster = self.monitored()
        guards, cluster.guards = cluster.guards, []
        for guard in guards:
            guard.start()
        cluster.wait(lambda: all(len(g.view()) == len(guards) and g.check("BAD") for g in guards),
                     30, "the guards have met, and report that they have no cluster")
        cluster.start().guards = guards
        cluster.wait_guards()
        self.still_works(cluster, cluster.masters[0])

    def test_guards_outlive_their_only_seed_also_across_a_restart(self) -> None:
        cluster = self.monitored(replicas=2)
        seed = cluster.replicas[-1]
        for guard in cluster.guards:
            guard.conf["monitor"] = seed.endpoint
        cluster.start()
        operations.remove_server(cluster, seed)
        for guard in cluster.guards:
            guard.stop()
            guard.start()
        cluster.wait_guards()
        self.still_works(cluster, cluster.masters[0])

    def test_a_server_that_returns_at_a_new_address_is_followed(self) -> None:
        cluster = self.monitored().start()
        replica = cluster.replicas[0]
        replica.stop()
        replica.host = "127.0.1.99"
        replica.conf |= {key: replica.host for key in ("bind", "bind-source-addr")
                         if key in replica.conf}
        replica.start()
        cluster.wait_whole()
        cluster.wait(lambda: all(replica.endpoint in g.call("HEARSAY", "GUARD")
                                 for g in cluster.guards), 30, "the guards know the new address")
        cluster.wait_guards()
        self.still_works(cluster, cluster.masters[0])

    def test_servers_that_announce_a_name_are_guarded(self) -> None:
        cluster = self.monitored(conf={"bind": "127.0.0.1", "cluster-announce-ip": "localhost"})
        for server in cluster.servers:
            server.host = "127.0.0.1"
            server.address = f"127.0.0.1:{server.port}@{server.cport}"
            server.conf.pop("bind-source-addr", None)
        for guard in cluster.guards:
            guard.conf["monitor"] = f"localhost:{cluster.masters[0].port}"
        self.still_works(cluster.start(), cluster.masters[0])

    def test_a_recreated_cluster_is_reported_and_guarded(self) -> None:
        cluster = self.monitored().start()
        for server in reversed(cluster.servers):
            server.empty()
            server.nodes_conf.unlink()
        for server in cluster.servers:
            server.start()
        for shard, master in enumerate(cluster.masters):
            master.call("CLUSTER", "SET-CONFIG-EPOCH", shard + 1)
            master.add_slots(*cluster.span(shard))
        for server in cluster.servers[1:]:
            cluster.masters[0].call("CLUSTER", "MEET", server.host, server.port)
        for replica in cluster.replicas:
            cluster.wait(lambda r=replica: r.call("CLUSTER", "REPLICATE",
                                                  cluster.masters[r.shard].id), 30, "it follows")
        cluster.wait_whole()
        cluster.wait(lambda: all(g.events("+monitor-recreated") and
                                 cluster.replicas[0].endpoint in g.call("HEARSAY", "GUARD")
                                 for g in cluster.guards), 30, "all guards report it")
        cluster.wait_guards()
        cluster.wait(lambda: not any(g.check("BAD") for g in cluster.guards), 30, "all is well")
        self.assertEqual(cluster.told(), 0)
        self.still_works(cluster, cluster.masters[0])

    def test_a_stranger_at_the_address_of_a_replica_gets_no_order(self) -> None:
        """A pod's address was reused, here by the replica of another cluster's master."""
        cluster = self.monitored(timeout_ms=CALM_MS).start()
        master, replica = cluster.shard(0)
        replica.empty()
        replica.nodes_conf.unlink()
        replica.start()
        other = HostedRedis(20, CALM_MS, {})
        self.owned_nodes.append(other)
        other.start().add_slots(0, guarded.SLOTS - 1)
        replica.call("CLUSTER", "MEET", other.host, other.port)
        cluster.wait(lambda: replica.call("CLUSTER", "REPLICATE", other.id), 30, "it follows")
        cluster.wait(replica.in_sync, 30, "it is in sync")
        master.die()
        cluster.wait_held()
        self.assertEqual(cluster.told(), 0)
        self.assertEqual(other.view().keys(), {other.id, replica.id})
        self.assertIn("slave", replica.me().flags)

    def test_member_guards_are_moved_to_monitor_mode(self) -> None:
        """As docs/guides/failover-guards.md has it."""
        cluster = Guarded(self, mode="member").start()
        writers = Writers(cluster)
        for guard in cluster.guards:
            guard.stop()
        for guard in cluster.guards:
            for server in cluster.servers:
                server.text("CLUSTER", "FORGET", guard.id)
        for guard in cluster.guards:
            self.start_as_monitor(cluster, guard)
        cluster.wait_guards()
        self.only_servers_are_members(cluster)
        master = cluster.masters[0]
        self.replaced(cluster, writers, master, master.die())
        self.unharmed(writers, [master], lost=1)

    def start_as_monitor(self, cluster: Guarded, guard: Guard) -> None:
        for path in guard.dir.glob("nodes.conf*"):
            path.unlink()
        guard.monitor(cluster.servers, cluster.guards)
        guard.start()


if __name__ == "__main__":
    lib.main(needs_namespace=True)
