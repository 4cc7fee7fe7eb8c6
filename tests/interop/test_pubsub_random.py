#!/usr/bin/env python3
# test: group=waiting load=80 jobs=rest,asan
"""Clients send the same random pipelines to hearsayd and to a real server, and get the same output.

Servers differ among themselves in two ways, so the comparison leaves those out: the order of the
patterns that match one message, and the position of a message that a client has published itself.
HS_SEED is the first seed, and HS_SEEDS their number.
"""
import itertools
import os
import random

import lib
from lib.daemon import Node
from lib.interop import harness
from lib.resp import encode

FIRST_SEED, SEEDS = int(os.environ.get("HS_SEED", 1)), int(os.environ.get("HS_SEEDS", 20))
NAMES = {"": ("a", "ab", "b", "a*"), "P": ("*", "a*", "?", "[^a]*", "a\\*"), "S": ("{s}1", "{s}2")}
QUERIES = (("PING",), ("ECHO", "e"), ("PUBSUB", "NUMSUB", "a", "b"), ("PUBSUB", "NUMPAT"),
           ("PUBSUB", "SHARDNUMSUB", "{s}1"), ("PUBLISH", "a"))
CLIENTS_N = 5


def draw_command(draw, subscribes):
    prefix, kind = draw.choice([*NAMES]), draw.random()
    if subscribes and kind < 0.5:
        verb = draw.choice(("SUBSCRIBE", "SUBSCRIBE", "UNSUBSCRIBE"))
        return prefix + verb, *draw.choices(NAMES[prefix], k=draw.randint(1, 3))
    if subscribes and kind < 0.6:
        return draw.choice((("RESET",), ("HELLO", 3), ("HELLO", 3), ("HELLO", 2)))
    if kind < 0.85:
        prefix = prefix.strip("P")
        text = str(draw.random()) + "x" * draw.choice((0, 0, 0, 250, 5000))
        return prefix + "PUBLISH", draw.choice(NAMES[prefix]), text
    return draw.choice(QUERIES)


def draw_pipeline(draw, client):
    """Client 0 runs the transactions, because Redis 7.0 puts a client's messages into its EXEC."""
    commands = [draw_command(draw, client > 0) for _ in range(draw.choice((1, 2, 8)))]
    if client == 0 and draw.random() < 0.6:
        return [("MULTI",), *commands, draw.choice((("EXEC",), ("EXEC",), ("DISCARD",)))]
    return commands


def is_message(item):
    return isinstance(item, list) and item[0] in ("message", "pmessage", "smessage")


def exchange(client, commands):
    """Returns the output, sorted only within each stretch of messages and PUBLISH replies."""
    client.send(b"".join(encode(*words) for words in (*commands, ("PING", "end"))))
    items, output = [], []
    while (item := client.read()) not in ("end", ["pong", "end"]):
        items.append("HELLO" if isinstance(item, (list, dict)) and "server" in item else item)
    for _, group in itertools.groupby(items, lambda i: is_message(i) or isinstance(i, int)):
        stretch = list(group)
        output += itertools.filterfalse(is_message, stretch)
        for _, pushes in itertools.groupby(filter(is_message, stretch), lambda m: m[-1]):
            output += sorted(pushes)
    return [(type(item).__name__, str(item)) for item in output]


@harness.redis_is(since=(7, 0), why="6.2 has no sharded channels")
class RandomCommands(lib.Case):
    @lib.every_version
    def test_each_client_gets_the_same_output(self):
        real = lib.Server()
        real.args = [lib.REDIS, "--port", real.port, "--bind", real.host, "--dir", real.dir,
                     "--cluster-enabled", "yes"]
        servers = [self.keep(Node("--reactors", 3)).start(), self.keep(real).start()]
        for server in servers:
            server.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        self.wait(lambda: all("cluster_state:ok" in s.call("CLUSTER", "INFO") for s in servers))
        pairs = [[self.enterContext(s.client()) for s in servers] for _ in range(CLIENTS_N)]
        for seed in range(FIRST_SEED, FIRST_SEED + SEEDS):
            draw = random.Random(seed)
            for client in sum(pairs, []):
                exchange(client, [("RESET",)])
            for sender in draw.choices(range(CLIENTS_N), k=40):
                pipeline = draw_pipeline(draw, sender)
                for i, commands in (sender, pipeline), *((i, []) for i in range(CLIENTS_N)):
                    self.assertEqual(*(exchange(client, commands) for client in pairs[i]),
                                     f"seed {seed}, client {i}, after {pipeline}")


if __name__ == "__main__":
    lib.main()
