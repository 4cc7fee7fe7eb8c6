#!/usr/bin/env python3
# test: group=waiting load=100 jobs=quick,asan,tsan
"""A subscription gets every message between its two confirmations, and none afterwards.

During a flood, readers replace their subscriptions at random: in pipelines, in transactions, and by
new connections. HS_SEED is the first seed, and HS_SEEDS their number.
"""
import os
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import lib
from lib.fleet_case import FleetCase
from lib.resp import encode

FIRST_SEED, SEEDS = int(os.environ.get("HS_SEED", 1)), int(os.environ.get("HS_SEEDS", 3))
TOPICS = ("c", "c*", "[c]")
CHANGES = 25


def command(verb, topic):
    return ("" if topic == "c" else "p") + verb, topic


class Reader:
    """Always has a subscription to the numbered messages of the channel c."""

    def __init__(self, node, draw):
        self.node, self.draw, self.seen = node, draw, set()
        self.open = {}  # by client and topic: the last message, or None
        self.newest = -1  # of the messages that this reader had before its latest subscription
        self.client, self.topic = self.connect(), "c"
        self.change(self.client, command("subscribe", "c"))

    def connect(self):
        client = self.node.client()
        client.protocol = self.draw.choice((2, 3))
        client.call("HELLO", client.protocol)
        return client

    def take(self, client):
        item = client.read()
        assert not isinstance(item, Exception), item
        kind = item[0]
        if kind in ("message", "pmessage"):
            last, number = self.open[client, item[1]], int(item[-1])
            assert number == last + 1 if last is not None else number > self.newest, (last, number)
            self.open[client, item[1]] = number
            self.seen.add(number)
        elif kind in ("subscribe", "psubscribe"):
            self.open[client, item[1]] = None
        elif kind in ("unsubscribe", "punsubscribe") or item == "RESET":
            del self.open[client, self.topic]
        return item

    def change(self, client, *commands):
        """The final PING reveals a message that follows the end of its subscription."""
        if client.protocol == 3 and self.draw.random() < 0.5:
            inside = self.draw.choices((("PUBLISH", "d", "x"), ("PING",)), k=3)
            commands = ("MULTI",), *inside, ("EXEC",), *commands
        client.send(b"".join(encode(*words) for words in (*commands, ("PING", "end"))))
        while self.take(client) not in ("end", ["pong", "end"]):
            pass

    def replace(self):
        topic = self.draw.choice([each for each in TOPICS if each != self.topic])
        begin, end = command("subscribe", topic), command("unsubscribe", self.topic)
        how = self.draw.choice(("pipeline", "wait", "hand over", "reset", "quit"))
        old, self.newest = self.client, max(self.seen, default=-1)
        if how == "pipeline":
            self.change(old, begin, end)
        elif how == "wait":
            self.change(old, begin)
            self.change(old, end)
        else:
            self.client = self.connect()
            self.change(self.client, begin)
            if how == "quit":
                old.send(encode("QUIT"))
                while self.take(old) != "OK":
                    pass
            else:
                self.change(old, ("RESET",) if how == "reset" else end)
            old.close()
        self.topic = topic

    def run(self):
        for _ in range(CHANGES):
            self.take(self.client)
            self.replace()


class Order(FleetCase):
    def slow_down(self, node, patterns_n):
        """One reactor tests all these patterns for each series, and falls behind the others."""
        client = self.enterContext(node.client())
        client.send(encode("PSUBSCRIBE", *(f"none{i}" for i in range(patterns_n))))
        for _ in range(patterns_n):
            client.read()

    def flood(self, node, draw, done):
        """Returns the number of messages on the channel c."""
        n = 0
        with node.client() as client:
            while not done.is_set():
                channels, pipeline = draw.choices("cccd", k=draw.choice((1, 5, 40))), b""
                for channel in channels:
                    pipeline += encode("PUBLISH", channel, n)
                    n += channel == "c"
                client.send(pipeline)
                for _ in channels:
                    self.assertIsInstance(client.read(), int)
        return n

    def run_seed(self, seed):
        draw, done = random.Random(seed), threading.Event()
        node = self.node("--reactors", (8, 1, 2)[seed % 3],
                         "--io-backend", draw.choice(("auto", "epoll"))).start()
        self.slow_down(node, 2000 if lib.SANITIZED else 30_000)
        readers = [Reader(node, random.Random(draw.random())) for _ in range(6)]
        with ThreadPoolExecutor(len(readers) + 1) as pool:
            published = pool.submit(self.flood, node, draw, done)
            try:
                list(pool.map(Reader.run, readers))
            finally:
                done.set()
        for reader in readers:
            reader.change(reader.client)
            reader.client.close()
            self.assertEqual(sorted(set(range(published.result())) ^ reader.seen), [])
        self.assertEqual(node.stop(), 0)

    def test_a_transactions_message_precedes_a_later_unsubscription(self):
        client = self.enterContext(self.node().start().client())
        client.call("HELLO", 3)
        client.call("SUBSCRIBE", "c")
        client.send(b"MULTI\r\nPUBLISH c x\r\nPING\r\nEXEC\r\nUNSUBSCRIBE\r\n")
        self.assertEqual([client.read() for _ in range(6)][3:],
                         [[1, "PONG"], ["message", "c", "x"], ["unsubscribe", "c", 0]])

    def test_the_notice_of_a_loss_stands_at_its_gap(self):
        publisher, node = self.cluster(2, "--fleet", "order", "--cluster-node-timeout", 60000)
        self.slow_down(node, 2000 if lib.SANITIZED else 30_000)
        inbox, out = self.enterContext(node.client()), self.enterContext(publisher.client())
        inbox.call("SUBSCRIBE", "c")
        inbox.call("SUBSCRIBE", "__hearsay__:+missed")
        out.call("PUBLISH", "c", 0)
        got = [int(inbox.read()[2])]
        node.pause()
        for number in range(1, 500):
            out.call("PUBLISH", "d", "x" * (500_000 if number > 400 else 1))
            out.call("PUBLISH", "c", number)
        node.resume()
        while got[-1] != 499:
            _, channel, text = inbox.read()
            got.append(int(text) if channel == "c" else None)
        self.assertIn(None, got)
        self.assertEqual([(a, b) for a, b in zip(got, got[1:])
                          if None not in (a, b) and b != a + 1], [])


for each in range(FIRST_SEED, FIRST_SEED + SEEDS):
    setattr(Order, f"test_seed_{each}", lambda self, seed=each: self.run_seed(seed))

if __name__ == "__main__":
    lib.main()
