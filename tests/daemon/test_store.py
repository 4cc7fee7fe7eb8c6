#!/usr/bin/env python3
# test: group=waiting load=70 jobs=quick,asan,tsan-nightly
"""docs/guides/sidecar/store.py, a store behind hearsayds by docs/guides/sidecar.md:
clients are sent to the one that
has the key, a replica takes over with all of it, and redis-cli moves slots and what is in them."""
import binascii
import pathlib
import subprocess
import sys

import lib
from lib.daemon import Node, free_port, meet

PROGRAM = pathlib.Path(__file__).resolve().parents[2] / "docs/guides/sidecar/store.py"
PATIENCE_S = 120
MOVING = 8  # slots of the first master, which all go elsewhere in the end


class Pair:
    """A store and its hearsayd. Who is kept from the CPU for a while is not to be suspected;
    that a process has ended is seen at once all the same."""

    def __init__(self, test):
        self.port = free_port()
        self.node = test.keep(Node("--cluster-announce-port", self.port,
                                   "--cluster-node-timeout", 15000)).start()
        self.test = test
        self.start_store()
        self.id = self.node.call("cluster", "myid")

    def start_store(self):
        self.store = self.test.spawn(sys.executable, PROGRAM, "127.0.0.1", self.port,
                                     self.node.port)

    def kill(self):
        for process in (self.store, self.node.process):
            process.kill()
            process.wait()


def ask(port, *words):
    """A client of the cluster: it goes where it is sent."""
    for _ in range(5):
        with lib.resp.Client(port) as client:
            said = client.text(*words)
        if not str(said).startswith("-MOVED "):
            return said
        port = int(said.rpartition(":")[2])
    raise AssertionError(f"{words}: {said}")


class Store(lib.Case):
    def until(self, condition):
        lib.wait_until(condition, PATIENCE_S, tolerated=(OSError,))  # a store is not there yet

    def agree(self, pairs):
        self.until(lambda: len({p.node.call("hearsay", "topology", "hash") for p in pairs}) == 1
                   and all("cluster_state:ok" in p.node.call("cluster", "info") for p in pairs))

    def test_a_store_of_ones_own_fails_over_and_is_resharded(self):
        pairs = first, second, third, replica = [Pair(self) for _ in range(4)]
        for pair, slots in ((first, (0, MOVING - 1)), (second, (MOVING, 8000)),
                            (third, (8001, 16383))):
            self.assertEqual(pair.node.call("cluster", "addslotsrange", *slots), "OK")
        meet([p.node for p in pairs],
             lambda: all("cluster_state:ok" in p.node.call("cluster", "info") for p in pairs))
        self.assertEqual(replica.node.call("cluster", "replicate", first.id), "OK")
        self.agree(pairs)

        names = (f"key-{i}" for i in range(10 ** 6))
        keys = [n for n in names if binascii.crc_hqx(n.encode(), 0) % 16384 < MOVING][:20]
        self.until(lambda: ask(second.port, "SET", "elsewhere", "x") == "OK")
        for key in keys:
            self.until(lambda k=key: ask(second.port, "SET", k, k.upper()) == "OK")
        self.until(lambda: int(replica.node.call("role")[4]) >= len(keys))

        first.kill()
        self.until(lambda: replica.node.call("role")[0] == "master")
        pairs = [second, third, replica]
        self.agree(pairs)
        self.assertEqual([ask(third.port, "GET", k) for k in keys], [k.upper() for k in keys])

        moved = subprocess.run(
            ["redis-cli", "--cluster", "reshard", f"127.0.0.1:{second.port}", "--cluster-from",
             replica.id, "--cluster-to", second.id, "--cluster-slots", str(MOVING),
             "--cluster-yes"], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(moved.returncode, 0, moved.stdout + moved.stderr)
        self.agree(pairs)
        self.assertEqual([ask(second.port, "GET", k) for k in keys], [k.upper() for k in keys])
        self.assertTrue(str(ask(replica.port, "GET", keys[0])).isupper())
        self.assertEqual(ask(third.port, "GET", "elsewhere"), "x")

    def test_a_master_that_restarts_empty_overwrites_no_replica(self):
        """First the store restarts with its hearsayd, and then the successor's store alone."""
        pairs = first, second = [Pair(self) for _ in range(2)]
        first.node.call("cluster", "addslotsrange", 0, 16383)
        meet([p.node for p in pairs],
             lambda: all("cluster_state:ok" in p.node.call("cluster", "info") for p in pairs))
        self.assertEqual(second.node.call("cluster", "replicate", first.id), "OK")
        keys = [f"key-{i}" for i in range(20)]
        for key in keys:
            self.until(lambda k=key: ask(first.port, "SET", k, k.upper()) == "OK")
        for master, replica in (first, second), (second, first):
            self.until(lambda r=replica: r.node.call("role")[::4] == ["slave", len(keys)])
            if master is first:
                master.kill()
                master.node.start()
            else:
                master.store.kill()
                master.store.wait()
            master.start_store()
            self.until(lambda r=replica: r.node.call("role")[0] == "master")
            self.agree(pairs)
            self.assertEqual([ask(replica.port, "GET", k) for k in keys],
                             [k.upper() for k in keys])


if __name__ == "__main__":
    lib.main()
