#!/usr/bin/env python3
# test: group=waiting load=10 jobs=rest,asan-nightly
"""Claims: a node that only watches (cluster-watch-only yes) harms nobody. What
redis-cli --cluster does to a cluster with data, it does as if the watcher were not there;
no slot and no replica ends up with it, and somebody who follows it all the same is told of."""
import pathlib
import shutil
import tempfile
import typing

import lib
from lib.interop import process
from lib.interop.harness import CALM_MS, SLOTS, Cluster, InteropCase, redis_cli

KEYS = 60


class Watched(InteropCase):
    """Two masters with data, of the other kind, and a watcher."""

    c: Cluster
    h: process.InteropNode
    a: process.InteropNode
    b: process.InteropNode

    def setUp(self) -> None:
        super().setUp()
        self.c = Cluster(self, "rrh", CALM_MS, own={"cluster-watch-only": "yes"})
        self.a, self.b, self.h = self.c.nodes

    def form(self, owners: typing.Sequence[process.InteropNode] = ()) -> None:
        self.c.form(list(owners) or [self.a, self.b])
        for n in self.c.nodes:
            self.c.wait(lambda n=n: len(n.view()) == len(self.c.nodes), 20, f"{n.name} knows all")
        self.c.wait_state("ok", 20, [self.a, self.b])

    def fill(self) -> None:
        for i in range(KEYS):
            owner = self.a if self.a.call("CLUSTER", "KEYSLOT", f"k{i}") < SLOTS // 2 else self.b
            owner.call("SET", f"k{i}", "v")

    def log(self) -> str:
        return self.h.read_log()

    def slots_n(self, node: process.InteropNode) -> int:
        """As the first master sees it."""
        n = 0
        for s in self.a.view()[node.id].slots:
            first, _, last = s.partition("-")
            n += int(last or first) - int(first) + 1
        return n

    def cluster(self, verb: str, *args: object) -> str:
        code, out = redis_cli("--cluster", verb, f"127.0.0.1:{self.a.port}", *args, timeout=120,
                              answers="yes\n")
        self.assertEqual(code, 0, out)
        self.assertNotIn(f":{self.h.port}", out, "redis-cli has to do with the watcher")
        return out


class Tools(Watched):
    def test_rebalance_and_reshard_move_slots_between_masters_with_data(self) -> None:
        self.form([self.a])
        self.a.call("SET", "k", "v")
        self.cluster("rebalance", "--cluster-use-empty-masters", "--cluster-threshold", "1",
                     "--cluster-pipeline", "100", "--cluster-weight", f"{self.a.id}=4000",
                     f"{self.b.id}=1")
        self.assertIn("All 16384 slots covered", self.cluster("check"))
        self.c.wait(lambda: self.slots_n(self.b) > 0, 10, "the empty master has slots")
        before = self.slots_n(self.b)
        self.cluster("reshard", "--cluster-from", "all", "--cluster-to", self.b.id,
                     "--cluster-slots", "3", "--cluster-yes")
        self.c.wait(lambda: self.slots_n(self.b) == before + 3, 10, "three more")
        self.assertEqual(self.slots_n(self.h), 0)
        self.assertRegex(self.cluster("info"), "1 keys in 2 (masters|primaries)")

    def test_fix_gives_lost_slots_to_masters_with_data(self) -> None:
        self.form()
        for slot in range(8):  # the node is drawn by lot, one for each slot
            self.a.call("CLUSTER", "DELSLOTS", slot)
            self.b.call("CLUSTER", "DELSLOTS", slot)
        self.cluster("fix")
        self.c.wait(lambda: self.slots_n(self.a) + self.slots_n(self.b) == SLOTS, 20,
                    "all slots are with masters that have data")

    def test_backup_saves_the_masters_with_data(self) -> None:
        self.form()
        self.fill()
        with tempfile.TemporaryDirectory() as d:
            self.cluster("backup", d)
            names = sorted(p.name for p in pathlib.Path(d).iterdir())
        self.assertEqual(len(names), 3, names)  # two dumps, nodes.json

    def test_new_replicas_follow_masters_with_data(self) -> None:
        self.form()
        for _ in range(3):
            new = process.Redis("new", CALM_MS, {})
            self.owned_nodes.append(new)
            new.start()
            code, out = redis_cli("--cluster", "add-node", f"127.0.0.1:{new.port}",
                                  f"127.0.0.1:{self.a.port}", "--cluster-slave", timeout=120)
            self.assertEqual(code, 0, out)
            self.c.wait(lambda new=new: self.a.view()[new.id].master in (self.a.id, self.b.id), 20,
                        "the new one follows a master with data")

    def test_call_and_del_node_work(self) -> None:
        self.form([self.a])
        self.assertEqual(self.cluster("call", "DBSIZE").count(": 0"), 2)
        gone = self.b.id
        code, out = redis_cli("--cluster", "del-node", f"127.0.0.1:{self.a.port}", gone)
        self.assertEqual(code, 0, out)  # valkey-cli 9.1 also sends FORGET to the watcher
        self.assertNotIn(gone, self.a.view())

    def test_its_own_line_survives_the_filter_of_lettuce(self) -> None:
        """Lettuce drops lines with noaddr or without an address, and then needs myself."""
        self.form()
        own, = [line.split() for line in self.h.text("CLUSTER", "NODES").splitlines()
                if "myself" in line]
        self.assertNotIn("noaddr", own[2].split(","))
        self.assertRegex(own[1], f"^127.0.0.1:{self.h.port}@")

    def test_every_way_to_it_is_closed_and_says_what_to_do(self) -> None:
        self.form()
        for args in (("ADDSLOTS", 1), ("SETSLOT", 1, "IMPORTING", self.a.id),
                     ("SETSLOT", 1, "NODE", self.h.id), ("REPLICATE", self.a.id)):
            reply = self.h.text("CLUSTER", *args)
            self.assertRegex(reply, "^-ERR This node only watches .* data", args)

    def test_who_follows_it_all_the_same_is_told_of(self) -> None:
        self.form([self.a])
        self.b.call("CLUSTER", "REPLICATE", self.h.id)
        self.c.wait(lambda: f"+follower node={self.b.id}" in self.log(), 20,
                    "the alarm")
        self.b.call("CLUSTER", "REPLICATE", self.a.id)
        self.c.wait(lambda: f"-follower node={self.b.id}" in self.log(), 20,
                    "its end")


class Unsaid(InteropCase):
    """A node without slots that might get some: cluster-watch-only is not set."""

    def test_its_backup_is_a_file_without_keys(self) -> None:
        c = Cluster(self, "rh", CALM_MS)
        r, h = c.nodes
        c.form([r]).wait_formed()
        new = process.Redis("new", CALM_MS, {"dbfilename": "dump.rdb"})
        self.owned_nodes.append(new)
        with tempfile.TemporaryDirectory() as d:
            code, out = redis_cli("--cluster", "backup", f"127.0.0.1:{r.port}", d)
            self.assertEqual(code, 0, out)
            saved = [p for p in pathlib.Path(d).iterdir() if f"-{h.port}-" in p.name]
            self.assertEqual(len(saved), 1, out)
            shutil.copy(saved[0], new.dir / "dump.rdb")
        self.assertEqual(new.start().call("DBSIZE"), 0)


if __name__ == "__main__":
    lib.main()
