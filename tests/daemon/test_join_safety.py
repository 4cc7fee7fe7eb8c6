#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick,asan,tsan-nightly
"""`join` never merges two clusters, and keeps monitors and cluster members apart."""

import os
import subprocess
import tempfile

import lib
from lib.daemon import HEARSAYD, Node, free_port
from test_join import CALM, JOIN_S, Redis, members

WATCHER = ("--cluster-watch-only", "yes", *CALM)


def at(*nodes):
    return [f"127.0.0.1:{n.port}" for n in nodes]


class Safety(lib.Case):
    patience_s = JOIN_S

    def node(self, *args, **more):
        return self.keep(Node(*args, **more))

    def redis(self):
        return self.keep(Redis()).start()

    def monitor(self, *args, **more):
        return self.node("--monitor", f"127.0.0.1:{free_port()}", *CALM, *args, **more)

    def logs(self, node, text):
        self.wait(lambda: text in node.read_log())

    def formed(self, *nodes):
        self.wait(lambda: all(len(members(n)) == len(nodes) for n in nodes))

    def served(self, node):
        self.assertEqual(node.call("CLUSTER", "ADDSLOTS", *range(16384)), "OK")
        return node

    def test_seeds_of_two_clusters_are_both_refused(self):
        a, b = self.served(self.redis()), self.served(self.redis())
        for options in (WATCHER, CALM):
            node = self.node("--join", *at(a, b), *options).start()
            self.logs(node, "belong to different clusters")
            event = f"+join-refused address=127.0.0.1:{a.port} "
            self.wait(lambda n=node: event in str(n.call("HEARSAY", "EVENTS", "LAST")))
            self.assertNotIn("meeting", node.read_log())
        self.assertEqual((len(members(a)), len(members(b))), (1, 1))

    def test_the_bus_tells_clusters_apart_when_the_client_port_wants_a_password(self):
        seeds = [self.served(self.node(*CALM).start()) for _ in range(2)]
        for seed in seeds:
            seed.call("CONFIG", "SET", "requirepass", "secret")
        node = self.node("--join", *at(*seeds), *WATCHER).start()
        self.logs(node, "belong to different clusters")
        self.assertNotIn("meeting", node.read_log())

    def test_a_member_refuses_a_seed_of_another_cluster(self):
        ours, other = self.served(self.redis()), self.served(self.redis())
        node = self.node(*WATCHER).start()
        node.call("CLUSTER", "MEET", "127.0.0.1", ours.port, ours.bus_port)
        self.wait(lambda: "slots_assigned:16384" in str(node.call("CLUSTER", "INFO")))
        node.stop()
        ours.stop()
        node.start("--cluster-node-timeout", "500", "--join", *at(other))
        self.logs(node, "belongs to a different cluster than this node")
        self.assertEqual(len(members(other)), 1)

    def test_nodes_with_disjoint_slots_still_form_one_cluster(self):
        seeds = [self.node(*CALM).start() for _ in range(2)]
        for slot, seed in enumerate(seeds):
            seed.call("CLUSTER", "ADDSLOTS", slot)
        self.formed(self.node("--join", *at(*seeds), *CALM).start(), *seeds)

    def test_watchers_that_met_each_other_wait_for_the_cluster_and_join_it(self):
        server = self.redis()
        ports = [free_port() for _ in range(2)]
        seeds = [f"127.0.0.1:{port}" for port in (*ports, server.port)]
        watchers = [self.node("--join", *seeds, *WATCHER, port=port).start() for port in ports]
        self.formed(*watchers)
        for watcher in watchers:
            self.logs(watcher, "is not in a cluster with slots yet")
        self.assertEqual(len(members(server)), 1)  # redis-cli --cluster create insists on that
        self.formed(self.served(server), *watchers)

    def test_two_groups_of_monitors_merge(self):
        port = free_port()
        first = self.monitor().start()
        second = self.monitor("--join", *at(first), f"127.0.0.1:{port}").start()
        self.formed(first, second)
        third = self.monitor().start()
        fourth = self.monitor("--join", *at(third), port=port).start()
        self.formed(first, second, third, fourth)

    def test_monitors_and_members_refuse_each_other(self):
        server, member = self.redis(), self.node(*CALM).start()
        monitor = self.monitor("--join", *at(server, member)).start()
        joiner = self.node("--join", *at(monitor), *CALM).start()
        for seed in at(server, member):
            self.logs(monitor, f"refused: {seed} does not run with 'monitor'")
        self.logs(joiner, "runs with 'monitor', and this node does not")
        for node in (server, member, monitor, joiner):
            self.assertEqual(len(members(node)), 1)

    def test_monitor_refuses_the_state_file_of_a_member(self):
        with tempfile.TemporaryDirectory() as home:
            text = (f"{'a' * 40} 127.0.0.1:1@2 myself,master - 0 0 0 connected\n"
                    f"{'b' * 40} 127.0.0.1:3@4 master - 0 0 1 connected 0-16383\n"
                    "vars currentEpoch 1 lastVoteEpoch 0\n")
            with open(os.path.join(home, "nodes.conf"), "w", encoding="ascii") as f:
                f.write(text)
            done = subprocess.run([HEARSAYD, "--dir", home, "--port", str(free_port()), "--monitor",
                                   "127.0.0.1:3", "--bind", "127.0.0.1"], capture_output=True,
                                  text=True, timeout=JOIN_S, check=False)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn(f"CLUSTER FORGET {'a' * 40} on every server", done.stderr)


if __name__ == "__main__":
    lib.main()
