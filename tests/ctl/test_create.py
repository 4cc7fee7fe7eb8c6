# test: group=waiting load=25 jobs=rest,asan-nightly
"""hearsayctl create: placement, resuming, and the clusters that it must leave alone."""
import collections
import os

import lib
from rig import CtlCase, ctl, free_port, report, until


class Create(CtlCase):
    def create(self, nodes, *options):
        return ctl(nodes[0].port, "create", "--nodes", len(nodes), *options)

    def test_a_cluster_is_created_once_with_distinct_epochs(self):
        n = int(os.environ.get("HS_NODES", 12))
        nodes = self.joined(n)
        self.expect(self.create(nodes, "--replicas", 1), 1, "nothing was changed")
        self.assertEqual(report(nodes[0].port, "status")["slots_assigned"], 0)
        self.expect(ctl(nodes[0].port, "create", "--replicas", 1, stdin="yes\n"), 0, "created")
        status = report(nodes[-1].port, "status")
        self.assertEqual((status["masters"], status["replicas"], status["slots_assigned"]),
                         (n // 2, n // 2, 16384))
        self.assertEqual(len({node["epoch"] for node in status["nodes"]}), n // 2)
        self.assertEqual(report(nodes[1].port, "create", "--replicas", 1)["changed"], 0)
        self.expect(self.create(nodes, "--yes"), 1, "already has slots")

    def test_a_collision_of_epochs_is_resolved_before_the_end(self):
        """A starting master that has a replica postpones a collision until a later heartbeat."""
        nodes = [self.node() for _ in range(8)]
        shards = list(zip(nodes[::2], nodes[1::2]))
        for i, (master, replica) in enumerate(shards):
            master.call("CLUSTER", "SET-CONFIG-EPOCH", 5)
            master.call("CLUSTER", "ADDSLOTSRANGE", 4096 * i, 4096 * i + 4095)
            master.call("CLUSTER", "MEET", replica.host, replica.port)
        for master, replica in shards:
            until(lambda: master.call("CLUSTER", "MYID") in replica.call("CLUSTER", "NODES"))
            replica.call("CLUSTER", "REPLICATE", master.call("CLUSTER", "MYID"))
        for master, _ in shards:
            until(lambda: report(master.port, "status")["replicas"] == 1)
        for node in nodes[1:]:
            node.call("CLUSTER", "MEET", nodes[0].host, nodes[0].port)
        self.expect(self.create(nodes, "--replicas", 1), 0, "Nothing to do")
        status = report(nodes[-1].port, "status")
        self.assertEqual(len({node["epoch"] for node in status["nodes"]}), len(shards))

    def test_shards_are_spread_over_hosts_and_zones(self):
        nodes, zones = [], {}
        for host, zone in enumerate("aabbcc", 1):
            for _ in range(2):
                join = ("--join", nodes[0].address) if nodes else ()
                nodes.append(self.node("--availability-zone", zone, *join, host=f"127.0.0.{host}"))
                zones[nodes[-1].address] = zone
        shards = report(nodes[0].port, "create", "--nodes", 12, "--replicas", 1, "--yes")["shards"]
        self.assertEqual(len({s["master"].split(":")[0] for s in shards}), 6)
        self.assertEqual(collections.Counter(zones[s["master"]] for s in shards),
                         {"a": 2, "b": 2, "c": 2})
        for shard in shards:
            self.assertNotEqual(zones[shard["master"]], zones[shard["replicas"][0]])

    def test_pods_of_one_zone_are_spread_over_the_hosts_in_their_tags(self):
        nodes, hosts = [], {}
        for i, host in enumerate(("n1", "n1", "n10", "n2", "n10", "n2"), 1):
            join = ("--join", nodes[0].address) if nodes else ()
            nodes.append(self.node("--availability-zone", "a", *join, "--tag",
                                   f"kubernetes.io/hostname={host}", host=f"127.0.0.{i}"))
            hosts[nodes[-1].address] = host
        shards = report(nodes[0].port, "create", "--nodes", 6, "--replicas", 1, "--yes")["shards"]
        self.assertEqual({hosts[shard["master"]] for shard in shards}, {"n1", "n10", "n2"})
        for shard in shards:
            self.assertNotEqual(hosts[shard["master"]], hosts[shard["replicas"][0]])
        self.assertNotIn("share host", ctl(nodes[0].port, "status").stdout)
        self.expect(ctl(nodes[0].port, "switchover", shards[0]["master"]), 0)
        warning = f"2 of 3 masters share host {hosts[shards[0]['replicas'][0]]}:"
        until(lambda: warning in ctl(nodes[0].port, "status").stdout)

    def test_it_resumes_after_any_number_of_steps(self):
        for done in (1, 2, 3):
            with self.subTest(steps=done):
                nodes = self.joined(4)
                at = {node.address: node for node in nodes}
                plan = report(nodes[0].port, "create", "--nodes", 4, "--replicas", 1)["shards"]
                steps = [(s["master"], "ADDSLOTSRANGE", *s["slots"]) for s in plan]
                steps += [(s["replicas"][0], "REPLICATE", at[s["master"]].call("CLUSTER", "MYID"))
                          for s in plan]
                for address, *words in steps[:done]:
                    at[address].call("CLUSTER", *words)
                result = report(nodes[-1].port, "create", "--replicas", 1, "--yes")
                self.assertEqual((result["changed"], result["shards"]), (4 - done, plan))

    def test_watch_only_nodes_get_no_role(self):
        nodes = self.joined(2)
        nodes.append(self.node("--join", nodes[0].address, "--cluster-watch-only", "yes"))
        self.expect(self.create(nodes, "--yes"), 0, "Skipping 1 watch-only node")
        self.assertEqual(report(nodes[0].port, "status")["masters"], 2)

    def test_a_cluster_with_a_redis_server_is_refused(self):
        server = self.redis()
        self.expect(self.create([server], "--yes"), 1, "not a hearsayd")
        node = self.node("--join", server.address)
        self.expect(self.create([node, server], "--yes"), 1, f"{server.address} is not a hearsayd")
        self.assertEqual(report(node.port, "status")["slots_assigned"], 0)

    def test_incomplete_and_used_clusters_are_refused(self):
        nodes = self.joined(2)
        self.expect(self.create(nodes, "--replicas", 2, "--yes"), 1, "at least 3 nodes")
        self.expect(self.create(nodes * 2, "--wait", "200ms", "--yes"), 1, "2 of 4 nodes")
        nodes[1].call("CLUSTER", "ADDSLOTS", 5)
        self.expect(self.create(nodes, "--yes"), 1, f"{nodes[1].address} already has slots")
        until(lambda: report(nodes[0].port, "status")["slots_assigned"] == 1)
        nodes[1].kill()
        self.expect(self.create(nodes, "--yes"), 2, nodes[1].address)

    def test_sidecars_are_reached_without_their_stores(self):
        nodes = []
        for name in "abcd":
            join = ("--join", nodes[0].address) if nodes else ()
            nodes.append(self.node("--cluster-announce-port", free_port(), *join,
                                   "--cluster-announce-human-nodename", f"store-{name}"))
        plan = report(nodes[0].port, "create", "--nodes", 4, "--replicas", 1, "--yes")["shards"]
        status = report(nodes[0].port, "status")
        master = next(n for n in status["nodes"] if n["address"] == plan[0]["master"])
        self.expect(ctl(nodes[0].port, "status"), 0, master["name"])
        self.assertEqual(report(nodes[0].port, "why", master["name"])["node"], master["id"])
        self.expect(ctl(nodes[0].port, "switchover", master["name"]), 0, plan[0]["replicas"][0])

    def test_a_sidecar_that_cannot_be_found_is_named(self):
        first = self.node("--cluster-announce-port", free_port())
        self.node("--cluster-announce-port", free_port(), "--cluster-port", free_port() + 10000,
                  "--join", first.address)
        self.expect(self.create([first] * 2, "--yes"), 2, "cluster-announce-port")


class Switchover(CtlCase):
    def test_hearsayd_nodes_need_no_guard(self):
        nodes = {n.address: n for n in self.joined(3)}
        port = next(iter(nodes.values())).port
        shard = report(port, "create", "--nodes", 3, "--replicas", 2, "--yes")["shards"][0]
        master, behind, ahead = (nodes[a] for a in (shard["master"], *shard["replicas"]))
        self.expect(ctl(port, "switchover", ahead.address), 1, "is a replica")
        self.expect(ctl(port, "switchover", master.address, "--to", master.address), 1,
                    "is not a replica of")
        for node, offset in ((master, 7), (ahead, 7), (behind, 3)):
            node.call("HEARSAY", "OFFSET", offset)

        def offsets():
            reply = master.call("HEARSAY", "STATUS")
            return sorted(row[13] for row in reply[reply.index("nodes") + 1])

        until(lambda: offsets() == [3, 7, 7])
        self.expect(ctl(master.port, "switchover", master.host, master.port), 0,
                    f"{ahead.address} took over from {master.address}")
        self.assertIn(master.address,
                      str(ahead.call("CLUSTER", "REPLICAS", ahead.call("CLUSTER", "MYID"))))
        self.assertEqual(ahead.call("ROLE")[0], "master")
        until(lambda: ahead.call("CLUSTER", "NODES").count(ahead.call("CLUSTER", "MYID")) == 3)
        self.expect(ctl(ahead.port, "switchover", ahead.address, "--to", behind.address), 1,
                    "did not take over")
        self.assertEqual(ahead.call("ROLE")[0], "master")

    def test_a_node_without_data_never_takes_the_slots_of_a_server(self):
        server = self.redis()
        server.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        node = self.node("--join", server.address)
        until(lambda: report(node.port, "status")["slots_assigned"] == 16384)
        node.call("CLUSTER", "REPLICATE", server.call("CLUSTER", "MYID"))
        until(lambda: report(node.port, "status")["ok"])
        self.expect(ctl(node.port, "switchover", server.address), 1, "only a guard")
        self.assertEqual(server.call("ROLE")[0], "master")


if __name__ == "__main__":
    lib.main()
