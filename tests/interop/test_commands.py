#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick,asan
"""Claims: every command on keys that the other server has is known here, with the same
keys at the same places, and leads to the node that has them.

The other server's own COMMAND is the list. What is missing here is printed as the rows
that src/api/commands/tables/table_data.c should have."""
from typing import Any

import lib
from lib import resp
from lib.interop import process
from lib.interop.harness import CALM_MS, Cluster, InteropCase

# MIGRATE finds no key here and says so; PFDEBUG is the server's own test. STRALGO exists only in
# Redis 6, and docs/reference/compatibility.md lists it as unknown.
APART = {"migrate", "pfdebug", "stralgo"}
CONTAINERS = {"memory", "object", "xgroup", "xinfo"}  # Redis 6 does not list their subcommands
COMMANDS_MIN = 100  # Redis 6.2 has about 150
FLAGS = {"write": "WRITE", "readonly": "READ", "denyoom": "OOM", "fast": "FAST",
         "blocking": "BLOCK", "noscript": "NOSCRIPT", "movablekeys": "MOVABLE"}

Command = list[Any]  # as COMMAND has it: name, arity, flags, first, last, step, ...


def commands_on_keys(client: resp.Client) -> dict[str, Command]:
    """By name ("get", "object|freq"), subcommands included."""
    found = {}
    for top in client.call("COMMAND"):
        for c in [top, *(top[9] if len(top) > 9 else [])]:
            if (c[3] > 0 or "movablekeys" in c[2]) and c[0].lower() not in APART | CONTAINERS:
                found[c[0].lower()] = c
    if len(found) < COMMANDS_MIN or "get" not in found:
        raise AssertionError(f"COMMAND lists only these commands on keys: {sorted(found)}")
    return found


def row(name: str, c: Command) -> str:
    flags = " | ".join(FLAGS[f] for f in FLAGS if f in c[2]) or "0"
    return f'K("{name}", {c[1]}, {flags}, {c[3]}, {c[4]}, {c[5]}, 0, "GROUP", "SINCE"),'


def arguments(name: str, c: Command) -> list[str]:
    """A call of the shortest kind, with "k" as every key and most else."""
    words = name.split("|")
    if name in ("xread", "xreadgroup"):
        return [*words, *["group", "g", "c"][:3 if name == "xreadgroup" else 0],
                "streams", "k", "0"]
    args = words + ["k"] * (abs(c[1]) - len(words))
    for spec in c[8] if len(c) > 8 else []:
        keys, begin = dict_of(spec, "find_keys"), dict_of(spec, "begin_search")
        if keys.get("type") == "keynum":
            at = dict_of(begin, "spec")["index"]
            args[at:] = ["1", *(args[at + 1:] or ["k"])]
    while len(args) <= c[3]:  # module commands give no arity
        args.append("k")
    return args


def dict_of(reply: Any, key: str) -> Any:
    """A map's value, in either protocol."""
    pairs = reply if isinstance(reply, dict) else dict(zip(reply[::2], reply[1::2]))
    value = pairs[key]
    return value if isinstance(value, dict) else dict(zip(value[::2], value[1::2]))


class Keys(InteropCase):
    """All slots are the other server's."""

    c: Cluster
    h: process.InteropNode
    r: process.InteropNode

    @classmethod
    def set_up_clusters(cls) -> None:
        cls.c = Cluster(cls, "hr", CALM_MS)
        cls.h, cls.r = cls.c.nodes
        cls.c.form([cls.r])

    def setUp(self) -> None:
        super().setUp()
        self.c.wait_formed()

    def test_keys_stand_where_the_other_server_has_them(self) -> None:
        with resp.Client(self.h.port) as h, resp.Client(self.r.port) as r:
            ours, theirs = commands_on_keys(h), commands_on_keys(r)
        missing = [row(name, c) for name, c in theirs.items() if name not in ours]
        self.assertEqual(missing, [], "rows that src/api/commands/tables/table_data.c lacks")
        for name, c in theirs.items():
            self.assertEqual(ours[name][3:6], c[3:6], f"{name}: first key, last, step")

    def test_each_command_on_keys_leads_to_their_node(self) -> None:
        with resp.Client(self.h.port) as h, resp.Client(self.r.port) as r:
            slot = r.call("CLUSTER", "KEYSLOT", "k")
            ours = commands_on_keys(h)
            for name, c in commands_on_keys(r).items():
                args = arguments(name, c if len(c) > 8 else ours[name])  # Redis 6 has no key specs
                self.assertEqual(h.text(*args), f"-MOVED {slot} 127.0.0.1:{self.r.port}", args)


if __name__ == "__main__":
    lib.main()
