#!/usr/bin/env python3
# test: group=waiting load=15 jobs=quick,asan-nightly
"""Claim: commands are answered as the stock server of our compatibility level
answers them. Replies recorded from 7.2 (tests/golden/command-replies.json) are
replayed here, wherever the situation they were recorded in can be made again."""
import binascii
import json
import re

import lib
from lib.interop import harness
from lib.interop import process
from lib.interop.harness import Cluster, InteropCase

GOLDEN = json.loads((process.ROOT / "tests/golden/command-replies.json").read_text())
REPLIES = GOLDEN["redis-7.0" if harness.ALL_REDIS else "redis-7.2"]
NOBODY = "f" * 40

ALONE = [  # (name of the recorded reply, the command), in this order, on a fresh node
    ("CLUSTER BADSUB", "CLUSTER badsub"),
    ("CLUSTER MEET (arity)", "CLUSTER MEET"),
    ("CLUSTER INFO x", "CLUSTER INFO x"),
    ("MEET bad port", "CLUSTER MEET 127.0.0.1 abc"),
    ("MEET bad bus port", "CLUSTER MEET 127.0.0.1 7000 abc"),
    ("MEET host name", "CLUSTER MEET localhost 7000"),
    ("MEET port 0", "CLUSTER MEET 127.0.0.1 0"),
    ("MEET port 60000", "CLUSTER MEET 127.0.0.1 60000"),
    ("FORGET unknown", f"CLUSTER FORGET {NOBODY}"),
    ("FORGET short", "CLUSTER FORGET abc"),
    ("FORGET self", "CLUSTER FORGET @me"),
    ("REPLICATE unknown", f"CLUSTER REPLICATE {NOBODY}"),
    ("REPLICATE self", "CLUSTER REPLICATE @me"),
    ("FAILOVER master", "CLUSTER FAILOVER"),
    ("FAILOVER bad", "CLUSTER FAILOVER bad"),
    ("RESET bad", "CLUSTER RESET bad"),
    ("ADDSLOTS bad", "CLUSTER ADDSLOTS 16384"),
    ("ADDSLOTS neg", "CLUSTER ADDSLOTS -1"),
    ("ADDSLOTS twice", "CLUSTER ADDSLOTS 1 1"),
    ("ADDSLOTS ok", "CLUSTER ADDSLOTS 1"),
    ("ADDSLOTS busy", "CLUSTER ADDSLOTS 1"),
    ("ADDSLOTS text", "CLUSTER ADDSLOTS abc"),
    ("DELSLOTS unassigned", "CLUSTER DELSLOTS 2"),
    ("ADDSLOTSRANGE odd", "CLUSTER ADDSLOTSRANGE 1 2 3"),
    ("ADDSLOTSRANGE rev", "CLUSTER ADDSLOTSRANGE 5 2"),
    ("ADDSLOTSRANGE overlap", "CLUSTER ADDSLOTSRANGE 10 12 12 14"),
    ("ADDSLOTSRANGE ok", "CLUSTER ADDSLOTSRANGE 10 20"),
    ("DELSLOTSRANGE ok", "CLUSTER DELSLOTSRANGE 10 20"),
    ("SETSLOT bad slot", "CLUSTER SETSLOT 16384 STABLE"),
    ("SETSLOT bad action", "CLUSTER SETSLOT 1 FOO"),
    ("SETSLOT migrating not owner", f"CLUSTER SETSLOT 5 MIGRATING {NOBODY}"),
    ("SETSLOT migrating unknown", f"CLUSTER SETSLOT 1 MIGRATING {NOBODY}"),
    ("SETSLOT importing owned", f"CLUSTER SETSLOT 1 IMPORTING {NOBODY}"),
    ("SETSLOT importing unknown", f"CLUSTER SETSLOT 5 IMPORTING {NOBODY}"),
    ("SETSLOT node unknown", f"CLUSTER SETSLOT 1 NODE {NOBODY}"),
    ("SETSLOT stable", "CLUSTER SETSLOT 1 STABLE"),
    ("SETSLOT stable extra", "CLUSTER SETSLOT 1 STABLE x"),
    ("SETSLOT timeout missing", "CLUSTER SETSLOT 1 STABLE TIMEOUT"),
    ("SETSLOT timeout bad", "CLUSTER SETSLOT 1 STABLE TIMEOUT abc"),
    ("SET-CONFIG-EPOCH neg", "CLUSTER SET-CONFIG-EPOCH -1"),
    ("SET-CONFIG-EPOCH bad", "CLUSTER SET-CONFIG-EPOCH abc"),
    ("SET-CONFIG-EPOCH ok", "CLUSTER SET-CONFIG-EPOCH 5"),
    ("SET-CONFIG-EPOCH again", "CLUSTER SET-CONFIG-EPOCH 6"),
    ("BUMPEPOCH still", "CLUSTER BUMPEPOCH"),
    ("COUNTKEYSINSLOT bad", "CLUSTER COUNTKEYSINSLOT 16384"),
    ("COUNTKEYSINSLOT text", "CLUSTER COUNTKEYSINSLOT abc"),
    ("COUNTKEYSINSLOT", "CLUSTER COUNTKEYSINSLOT 1"),
    ("GETKEYSINSLOT bad", "CLUSTER GETKEYSINSLOT 16384 1"),
    ("GETKEYSINSLOT text", "CLUSTER GETKEYSINSLOT abc 1"),
    ("GETKEYSINSLOT", "CLUSTER GETKEYSINSLOT 1 10"),
    ("REPLICAS unknown", f"CLUSTER REPLICAS {NOBODY}"),
    ("COUNT-FAILURE-REPORTS unknown", f"CLUSTER COUNT-FAILURE-REPORTS {NOBODY}"),
    ("SET key (down, unbound)", "SET foo bar"),
    ("SLAVEOF", "SLAVEOF 127.0.0.1 1"),
    ("REPLICAOF", "REPLICAOF 127.0.0.1 1"),
    ("SELECT 1", "SELECT 1"),
    ("FAILOVER cmd", "FAILOVER"),
    ("SAVECONFIG", "CLUSTER SAVECONFIG"),
    ("COPY DB", "COPY {a}1 {a}2 DB 1"),
    ("MOVE", "MOVE foo 1"),
    ("SWAPDB", "SWAPDB 0 1"),
    ("READONLY", "READONLY"),
    ("ASKING", "ASKING"),
    ("DEBUG help", "DEBUG HELP"),
]


def key_in(slot):
    """A key of that slot; the CRC is the one Python has for binhex."""
    return next(f"k{i}" for i in range(10**6)
                if binascii.crc_hqx(b"k%d" % i, 0) % 16384 == slot)


TOGETHER = [  # beside a master (@r0, slots 100-199) and its replica (@r1), owning slot 1
    ("MEET ok dup", "CLUSTER MEET 127.0.0.1 @port"),
    ("SET-CONFIG-EPOCH known", "CLUSTER SET-CONFIG-EPOCH 9"),
    ("REPLICATE replica", "CLUSTER REPLICATE @r1"),
    ("REPLICATE with slots", "CLUSTER REPLICATE @r0"),
    ("SETSLOT node replica", "CLUSTER SETSLOT 1 NODE @r1"),
    ("SETSLOT migrating replica", "CLUSTER SETSLOT 1 MIGRATING @r1"),
    ("SETSLOT importing replica", "CLUSTER SETSLOT 150 IMPORTING @r1"),
    ("SETSLOT importing ok", "CLUSTER SETSLOT 150 IMPORTING @r0"),
    ("SETSLOT migrating ok", "CLUSTER SETSLOT 1 MIGRATING @r0"),
    ("REPLICAS of replica", "CLUSTER REPLICAS @r1"),
    ("REPLICAS ok", "CLUSTER REPLICAS @r0"),
    ("SLAVES ok", "CLUSTER SLAVES @r0"),
    ("COUNT-FAILURE-REPORTS", "CLUSTER COUNT-FAILURE-REPORTS @r0"),
    ("ADDSLOTS importing clears", "CLUSTER ADDSLOTS 300"),
    ("SLOTS", "CLUSTER SLOTS"),
    ("SHARDS", "CLUSTER SHARDS"),
    ("GET moved slot 100-199", f"GET {key_in(195)}"),
    ("GET migrating missing (ASK)", f"GET {key_in(1)}"),
    ("SET migrating missing", f"SET {key_in(1)} v"),
    ("GET importing without ASKING", f"GET {key_in(150)}"),
    ("GET unbound", f"GET {key_in(5000)}"),
    ("MGET crossslot", f"MGET {key_in(1)} {key_in(150)}"),
    (None, "CONFIG SET cluster-preferred-endpoint-type hostname"),
    ("SLOTS hostname", "CLUSTER SLOTS"),
    ("MOVED hostname", f"GET {key_in(195)}"),
    (None, "CONFIG SET cluster-preferred-endpoint-type unknown-endpoint"),
    ("SLOTS unknown-endpoint", "CLUSTER SLOTS"),
    ("MOVED unknown-endpoint", f"GET {key_in(195)}"),
    (None, "CONFIG SET cluster-preferred-endpoint-type ip"),
    (None, "CONFIG SET cluster-announce-hostname h.example"),
    ("SLOTS ip+hostname", "CLUSTER SLOTS"),
    ("NODES hostname", "CLUSTER NODES"),
    (None, "CONFIG SET cluster-announce-hostname \"\""),
    (None, "CLUSTER DELSLOTS 1 300"),
    (None, "CLUSTER SETSLOT 1 STABLE"),
    (None, "CLUSTER SETSLOT 150 STABLE"),
    ("REPLICATE ok", "CLUSTER REPLICATE @r0"),
    ("REPLICATE same again", "CLUSTER REPLICATE @r0"),
    ("FORGET my master", "CLUSTER FORGET @r0"),
    ("SETSLOT on replica", "CLUSTER SETSLOT 1 STABLE"),
    ("RESET soft", "CLUSTER RESET SOFT"),
    ("NODES after reset", "CLUSTER NODES"),
    ("RESET hard", "CLUSTER RESET HARD"),
    ("FORGET again after reset", "CLUSTER FORGET @r0"),
]


def names_of(nodes_text):
    """{id: name, port: name} out of CLUSTER NODES: me, the other master, its replica."""
    names = {}
    for line in nodes_text.splitlines():
        f = line.split(" ")
        name = ("me" if "myself" in f[2] else "r1" if "slave" in f[2] else
                None if "handshake" in f[2] else "r0")
        if name:
            port, cport = re.search(r":(\d+)@(\d+)", f[1]).groups()
            names.update({f[0]: f"<{name}>", port: f"<{name}>", cport: f"<{name} bus>"})
    return names


def canonical(reply, names):
    """A reply without what differs from run to run: ids, ports, times, epochs, link states,
    offsets, handshakes, and the order of lines and shards."""
    if isinstance(reply, list):
        if reply and reply[0] == "slots":  # one shard
            return {"slots": reply[1], "nodes": sorted(
                json.dumps(canonical(n, names)) for n in reply[3])}
        out, skip = [], False
        for x in reply:
            out.append("N" if skip else canonical(x, names))
            skip = x == "replication-offset"
        if out and isinstance(out[0], dict):
            out.sort(key=json.dumps)
        return out
    if isinstance(reply, int):
        return names.get(str(reply), reply)
    if not isinstance(reply, str):
        return reply
    for word, name in names.items():
        reply = re.sub(rf"(?<![0-9a-z]){word}(?![0-9a-z])", name, reply)
    reply = re.sub(r" \d+ \d+ \d+ (connected|disconnected)", r" T T E L", reply)
    lines = [x for x in reply.split("\n") if " handshake " not in x]
    return "\n".join(sorted(lines))


class Replies(InteropCase):
    def command(self, node, text, words):
        args = [words.get(w, w).replace('""', "") for w in text.split(" ")]
        return node.text(*args)

    def test_a_node_alone_answers_as_recorded(self):
        c = Cluster(self, "h")
        n = c.nodes[0]
        for name, text in ALONE:
            with self.subTest(name, command=text):
                self.assertEqual(self.command(n, text, {"@me": n.id}), REPLIES[name])

    def test_a_node_in_a_cluster_answers_as_recorded(self):
        c = Cluster(self, "hrr", harness.CALM_MS, {"cluster-require-full-coverage": "no",
                                                   "cluster-allow-replica-migration": "no"})
        n, r0, r1 = c.nodes
        n.call("CLUSTER", "ADDSLOTS", 1)
        n.call("CLUSTER", "SET-CONFIG-EPOCH", 5)
        r0.add_slots(100, 199)
        c.meet()
        c.wait_formed()
        c.replicate(r1, r0)
        c.wait(lambda: "replica" in str(n.call("CLUSTER", "SHARDS"))
               and "loading" not in str(n.call("CLUSTER", "SHARDS"))
               and str(r1.port) in str(n.call("CLUSTER", "SLOTS")), 15,
               "the replica's offset is known")
        ours = names_of(n.call("CLUSTER", "NODES"))
        theirs = names_of(REPLIES["NODES"])
        for id_name in REPLIES["FORGET again after reset"].split()[-1:]:
            self.assertEqual(theirs[id_name], "<r0>")
        words = {"@r0": r0.id, "@r1": r1.id, "@port": str(r0.port)}
        for name, text in TOGETHER:
            with self.subTest(name or "between", command=text):
                reply = self.command(n, text, words)
                self.assertEqual(canonical(reply, ours),
                                 canonical(self.recorded(name), theirs) if name else "OK")

    @staticmethod
    def recorded(name):
        reply = REPLIES[name]  # the recorded node still had a host name after its reset
        return reply.replace(",h.example", "") if name == "NODES after reset" else reply

    def test_info_has_the_stock_lines_in_the_stock_order(self):
        c = Cluster(self, "h")
        lines = [x.split(":")[0] for x in c.nodes[0].call("CLUSTER", "INFO").split("\r\n")]
        recorded = [x.split(":")[0] for x in REPLIES["INFO"].split("\r\n")]
        self.assertEqual(lines[:9], recorded[:9])
        self.assertEqual([x for x in lines if x in recorded],
                         [x for x in recorded if x in lines])
        self.assertEqual(lines[-1], "")

    def test_keyslot_is_the_stock_hash_with_hash_tags(self):
        c = Cluster(self, "hr")
        for key in ("", "a", "foo", "foo{bar}", "{}x", "x{}y{z}", "{{a}}", "{a", "a}b{c}", "\xe9"):
            self.assertEqual(*(n.call("CLUSTER", "KEYSLOT", key) for n in c.nodes), key)
        self.assertEqual(c.nodes[0].call("CLUSTER", "KEYSLOT", "123456789"), 12739)


if __name__ == "__main__":
    lib.main()
