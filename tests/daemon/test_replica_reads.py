#!/usr/bin/env python3
# test: group=waiting load=100 jobs=rest
"""72 copies of docs/guides/sidecar/store.py, whose hearsayds form a sparse mesh. An unmodified
redis-py reads from the replicas while a third of the masters switch over."""
import concurrent.futures
import pathlib
import sys
import threading

from redis.cluster import RedisCluster

import lib
from lib.daemon import Node, free_port, meet

PROGRAM = pathlib.Path(__file__).resolve().parents[2] / "docs/guides/sidecar/store.py"
MASTERS, NODES, SWITCHED = 24, 72, 8
KEYS = [f"key-{i}" for i in range(240)]
PATIENCE_S = 120


def listed_replicas(node):
    return sum(len(entry) - 3 for entry in node.call("CLUSTER", "SLOTS"))


def reads_of(node):
    """The store asks its hearsayd about every GET."""
    stats = dict(line.split(":", 1) for line in node.call("INFO", "commandstats").splitlines()[1:])
    return int(stats.get("cmdstat_get", "calls=0").split(",")[0].split("=")[1])


class ReplicaReads(lib.Case):
    def until(self, condition):
        lib.wait_until(condition, PATIENCE_S, tolerated=(OSError,))  # a store is not there yet

    def form(self):
        """Node i is a master if i < MASTERS, and otherwise a replica of node i % MASTERS."""
        self.ports = [free_port() for _ in range(NODES)]
        self.nodes = nodes = [
            self.keep(Node("--cluster-announce-port", port, "--cluster-node-timeout", 15000,
                           "--reactors", 1, "--cluster-nodes-max", 256)).start()
            for port in self.ports]
        for i, node in enumerate(nodes):
            self.assertEqual(node.call("CLUSTER", "SET-CONFIG-EPOCH", i + 1), "OK")
        for i, node in enumerate(nodes[:MASTERS]):
            slots = i * 16384 // MASTERS, (i + 1) * 16384 // MASTERS - 1
            self.assertEqual(node.call("CLUSTER", "ADDSLOTSRANGE", *slots), "OK")
        meet(nodes, lambda: all("cluster_state:ok" in n.call("CLUSTER", "INFO") for n in nodes))
        for i in range(MASTERS, NODES):
            master = nodes[i % MASTERS].call("CLUSTER", "MYID")
            self.assertEqual(nodes[i].call("CLUSTER", "REPLICATE", master), "OK")
        for node, port in zip(nodes, self.ports):
            self.spawn(sys.executable, PROGRAM, "127.0.0.1", port, node.port)
        for port in self.ports:
            self.until(lambda p=port: lib.resp.Client(p).close() is None)

    def client(self, **options):
        client = RedisCluster(host="127.0.0.1", port=self.ports[0], socket_timeout=PATIENCE_S,
                              decode_responses=True, **options)
        self.addCleanup(client.close)
        return client

    def wait_for_equal_replies(self):
        self.until(lambda: all(listed_replicas(n) == NODES - MASTERS for n in self.nodes)
                   and len({repr(n.call("CLUSTER", "SLOTS")) for n in self.nodes}) == 1)

    def has_caught_up(self, i):
        return self.nodes[i].call("ROLE")[4] == self.nodes[i % MASTERS].call("ROLE")[1] > 0

    def read_all(self, client):
        self.assertEqual([client.get(key) for key in KEYS], [key.upper() for key in KEYS])

    def read_until(self, client, done):
        while not done.is_set():
            self.read_all(client)

    def assert_every_replica_is_read(self):
        replicas = [n for n in self.nodes if n.call("ROLE")[0] == "slave"]
        before = [reads_of(n) for n in replicas]
        client = self.client(read_from_replicas=True)
        self.assertEqual(len(client.get_replicas()), NODES - MASTERS)
        for _ in range(3):  # the client takes turns among the three nodes of a shard
            self.read_all(client)
        self.assertEqual([n.port for n, was in zip(replicas, before) if reads_of(n) == was], [])

    def test_a_client_reads_from_replicas_while_masters_switch_over(self):
        self.form()
        writer = self.client()
        for key in KEYS:
            self.assertTrue(writer.set(key, key.upper()))
        self.until(lambda: all(self.has_caught_up(i) for i in range(MASTERS, NODES)))
        self.wait_for_equal_replies()
        self.assertLess(len(self.nodes[-1].call("CLUSTER", "LINKS")), NODES)  # the mesh is sparse
        self.assert_every_replica_is_read()

        heirs = self.nodes[MASTERS:MASTERS + SWITCHED]
        done = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(SWITCHED + 1) as pool:
            reading = pool.submit(self.read_until, self.client(read_from_replicas=True), done)
            try:
                replies = pool.map(lambda n: n.call("CLUSTER", "FAILOVER"), heirs)
                self.assertEqual(list(replies), ["OK"] * SWITCHED)
                self.until(lambda: all(n.call("ROLE")[0] == "master" for n in heirs)
                           and all(n.call("ROLE")[0] == "slave" for n in self.nodes[:SWITCHED]))
                self.wait_for_equal_replies()
            finally:
                done.set()
            reading.result()
        self.assert_every_replica_is_read()


if __name__ == "__main__":
    lib.main()
