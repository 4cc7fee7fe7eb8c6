# test: group=waiting load=20 jobs=quick,asan-nightly,tsan
"""A monitor follows real servers through changes, and never mixes two clusters."""
import re

import lib
from monitored import NODE_TIMEOUT_MS, MonitorCase, form, free_port, until


class Follow(MonitorCase):
    def test_a_cluster_is_followed_unseen_through_its_changes(self):
        servers = a, b, c, replica = self.cluster(4)
        a_id, b_id, c_id, replica_id = ids = [s.id() for s in servers]
        monitor = self.monitor([a])
        self.follows(monitor, servers)
        self.assertEqual(monitor.cluster()["node_timeout_ms"], NODE_TIMEOUT_MS)
        for server in servers:
            self.assertEqual(set(re.findall("[0-9a-f]{40}", server.call("cluster", "nodes"))),
                             set(ids))
            shards = str(server.text("cluster", "shards"))  # Redis 6.2 lacks it
            self.assertEqual(shards.count("'endpoint'"), 0 if "ERR" in shards else 4)
            self.assertIn("cluster_known_nodes:4", server.call("cluster", "info"))

        slots = monitor.nodes()[b_id]["slots"]
        b.call("cluster", "setslot", 16383, "importing", c_id)
        c.call("cluster", "setslot", 16383, "migrating", b_id)
        until(lambda: monitor.cluster()["migrating"])
        for server in (b, c):
            server.call("cluster", "setslot", 16383, "node", b_id)
        until(lambda: monitor.nodes()[b_id]["slots"] == slots + 1)

        added = self.server()
        for server in servers:
            added.call("cluster", "meet", "127.0.0.1", server.port)
        self.follows(monitor, [*servers, added])
        for server in servers:
            until(lambda: server.text("cluster", "forget", added.id()) == "OK" or
                  added.id() not in server.call("cluster", "nodes"))
        self.follows(monitor, servers)

        a.kill()  # the only seed
        until(lambda: monitor.nodes()[replica_id]["slots"] > 0)
        until(lambda: "fail" in monitor.nodes()[a_id]["flags"])
        until(lambda: "+switch-master" in monitor.events())
        self.assertNotRegex(monitor.events(), r"\+(one-way|twin|split|monitor-)")

        monitor.stop()
        monitor.start()
        self.shows(monitor, set(ids))

    def test_servers_are_followed_to_new_addresses(self):
        servers = self.cluster(3)
        monitor = self.monitor(servers[:1])
        self.follows(monitor, servers)
        for server in servers:  # one by one, until no address of the start is left
            id = server.id()
            server.move(free_port())
            until(lambda: f":{server.port}" in monitor.nodes()[id]["address"])
            until(lambda: all(f":{server.port}@" in s.call("cluster", "nodes") for s in servers))
        until(lambda: monitor.events().count("+address") >= len(servers))  # events follow replies
        self.assertEqual(monitor.events().count("+address"), len(servers))
        self.assertNotRegex(monitor.events(), r"\+monitor-")
        state = monitor.dir / "nodes.conf.monitor"
        until(lambda: all(f":{s.port}@" in state.read_text() for s in servers))
        monitor.stop()
        monitor.start()
        self.follows(monitor, servers)

    def test_a_recreated_cluster_is_followed(self):
        servers = self.cluster(3)
        monitor = self.monitor(servers[:1])
        self.follows(monitor, servers)
        for server in servers:
            server.wipe()
        until(lambda: "+monitor-lost" in monitor.events())
        for server in servers:
            server.start()
        form(servers)
        self.follows(monitor, servers)
        self.assertIn("+monitor-recreated", monitor.events())

    def test_a_seed_that_joins_another_cluster_is_reported_and_ignored(self):
        servers = self.cluster(3)
        ids = {s.id() for s in servers}
        monitor = self.monitor(servers[:1])
        self.follows(monitor, servers)
        servers[0].wipe()
        servers[0].start()
        form([servers[0], self.server()])
        until(lambda: "+monitor-foreign" in monitor.events())
        until(lambda: "belongs to another cluster" in monitor.read_log())
        self.assertEqual(set(monitor.nodes()), ids)
        monitor.stop()
        monitor.start()
        self.shows(monitor, ids)

    def test_seeds_that_disagree_are_not_followed(self):
        monitor = self.monitor(self.cluster(1) + self.cluster(1))
        until(lambda: "belong to different clusters" in monitor.read_log())
        self.assertEqual(monitor.nodes(), {})

    def test_wrong_seeds_are_explained_until_one_becomes_a_cluster(self):
        empty, alone = self.server(), self.server("--cluster-enabled", "no")
        monitor = self.monitor([empty, alone, self.monitor([empty])])
        for reason in ("with slots yet", "not in cluster mode", "is a hearsayd node"):
            until(lambda: reason in monitor.read_log())
        form([empty])
        self.follows(monitor, [empty])

    def test_the_state_file_is_ignored_if_damaged_or_for_other_seeds(self):
        one, other = self.cluster(1), self.cluster(1)
        monitor = self.monitor(one)
        self.follows(monitor, one)
        monitor.stop()
        monitor.args[monitor.args.index("--monitor") + 1] = f"127.0.0.1:{other[0].port}"
        monitor.start()
        self.follows(monitor, other)
        monitor.stop()
        file = monitor.dir / "nodes.conf.monitor"
        file.write_text(file.read_text()[:-40])
        monitor.start()
        self.follows(monitor, other)
        self.assertRegex(monitor.read_log(), r"(?s)ignoring .*other seeds.*ignoring .*line 1")


if __name__ == "__main__":
    lib.main()
