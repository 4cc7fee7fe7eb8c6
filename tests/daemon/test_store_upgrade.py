#!/usr/bin/python3
# test: group=waiting load=95 jobs=rest
"""A cluster with the example store is upgraded in the batches of hearsayctl, while redis-py writes.
HS_NODES sets the size, and HS_OTHER_HEARSAYD the program that the nodes run at first."""
import concurrent.futures
import contextlib
import itertools
import json
import logging
import os
import subprocess
import sys
import threading
import time

import redis

import lib
from lib.daemon import Node, free_port

NODES = int(os.environ.get("HS_NODES", 9))
FIRST = os.environ.get("HS_OTHER_HEARSAYD", lib.HEARSAYD)
STORE = lib.ROOT / "docs/guides/sidecar/store.py"
HAND_OVER = lib.ROOT / "deploy/kubernetes/hand-over"
PATIENCE_S = 120
REFUSED_S_MAX = float(os.environ.get("HS_REFUSED_S", 4))  # below the 5 s of a failed switchover


class Pair:
    def __init__(self, test, host, ports):
        self.test, self.host, self.port = test, host, ports[0]
        self.node = test.keep(Node(
            "--cluster-announce-port", self.port, "--cluster-announce-ip", host, "--reactors", 1,
            "--cluster-node-timeout", 15000, "--cluster-nodes-max", 256, "--protected-mode", "no",
            "--join", f"127.0.0.1:{ports[1]}", address=host, port=ports[1], program=(FIRST,)))
        self.node.start()
        self.id = self.node.call("CLUSTER", "MYID")
        self.start_store()

    def start_store(self):
        self.store = self.test.spawn(sys.executable, "-S", STORE, self.host, self.port,
                                     self.node.port, stderr=subprocess.DEVNULL)

    def hand_over(self):
        return subprocess.run([HAND_OVER], capture_output=True, text=True, check=True, env={
            **os.environ, "HEARSAY_HOST": self.host, "HEARSAY_PORT": str(self.node.port)}).stdout

    def has_data(self):
        return "master_repl_offset:0\r" not in self.node.call("INFO", "replication")


class Writer(threading.Thread):
    """Writes new keys to one shard, and measures the longest time without a successful write."""

    def __init__(self, seeds, slot, shards_n):
        super().__init__(daemon=True)
        self.shards_n = shards_n
        self.client = redis.RedisCluster(startup_nodes=seeds)
        self.tag = next(n for n in itertools.count() if self.client.keyslot(str(n)) == slot)
        self.written, self.longest_s, self.ends = 0, 0.0, threading.Event()
        self.has_finished = False

    def run(self):
        while not self.ends.wait(0.02 * self.shards_n):
            began = time.monotonic()
            lib.wait_until(self.tries, PATIENCE_S, pause_s=0.01)
            self.longest_s = max(self.longest_s, time.monotonic() - began)
            self.written += 1
        self.has_finished = True

    def tries(self):
        with contextlib.suppress(redis.RedisError, redis.exceptions.RedisClusterException):
            return self.client.set(f"{{{self.tag}}}{self.written}", self.written)
        return False

    def lost(self):
        return [n for n in range(self.written) if self.client.get(f"{{{self.tag}}}{n}") is None]


class Upgrade(lib.Case):
    def ctl(self, pair, *words):
        done = subprocess.run([lib.CTL, "-h", pair.host, "-p", str(pair.node.port), "--json",
                               *map(str, words)], capture_output=True, text=True, check=False)
        return json.loads(done.stdout)

    def until(self, condition):
        lib.wait_until(condition, PATIENCE_S, tolerated=(OSError,))

    def upgrade(self, batch, are_masters):
        with concurrent.futures.ThreadPoolExecutor(len(batch)) as pool:
            for said in pool.map(Pair.hand_over, batch):
                self.assertIn("is the master now" if are_masters else "nothing to hand over", said)
        for pair in batch:
            pair.node.stop()
            pair.node.program = (lib.HEARSAYD,)
            pair.node.start()
        for pair in batch:
            pair.store.wait(PATIENCE_S)
            pair.start_store()
        self.until(lambda: all(p.has_data() and self.ctl(p, "status")["ok"] for p in batch))

    def test_no_write_is_lost_or_refused_for_long(self):
        ports = free_port(), free_port()
        pairs = [Pair(self, f"127.0.0.{1 + i}", ports) for i in range(NODES)]
        shards = self.ctl(pairs[0], "create", "--nodes", NODES, "--replicas", 2, "--yes")["shards"]
        for pair in pairs:
            self.until(lambda p=pair: lib.resp.Client(p.port, p.host).close() or True)
        writers = [Writer([redis.cluster.ClusterNode(p.host, p.port) for p in pairs],
                          shard["slots"][0], len(shards)) for shard in shards]
        for writer in writers:
            writer.start()
        self.until(lambda: all(pair.has_data() for pair in pairs))
        batches = self.ctl(pairs[0], "batches")["batches"]
        self.assertLessEqual(len(batches), 12)
        for batch in batches:
            ids = [node["id"] for node in batch]
            self.upgrade([pair for pair in pairs if pair.id in ids], batch[0]["role"] == "master")
        for writer in writers:
            writer.ends.set()
            writer.join(PATIENCE_S)
        longest_s = max(writer.longest_s for writer in writers)
        print(f"{len(batches)} batches, {sum(writer.written for writer in writers)} writes, "
              f"the slowest in {longest_s:.2f} s")
        self.assertEqual([w for w in writers if not w.has_finished], [])
        self.assertEqual([writer.lost() for writer in writers], [[]] * len(writers))
        self.assertLess(longest_s, REFUSED_S_MAX)


if __name__ == "__main__":
    logging.disable()  # redis-py logs each redirection
    lib.main()
