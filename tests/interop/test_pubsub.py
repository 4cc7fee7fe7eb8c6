#!/usr/bin/env python3
# test: group=waiting load=25 jobs=nightly,asan
"""Claims: a message published on any node reaches the subscribers of every
other, whatever kind the nodes are, once and in order; sharded ones stay in
their shard; and who does not read is cut while the others go on."""
import select
import socket

import lib
from lib import resp
from lib.interop import harness
from lib.interop.harness import CALM_MS, Cluster, InteropCase

BURST = 8000  # as many as a link may have waiting, should its peer not get to read
# With a node timeout shorter than CALM_MS links are reset when a process was stopped, and
# what is published meanwhile is lost, as with stock servers.


class Subscriber:
    """A connection that listens. Everything it reads is a message."""

    def __init__(self, case, node, *words, proto=2):
        self.client = node.client()
        case.addCleanup(self.client.close)
        if proto == 3:
            self.client.call("HELLO", 3)
        self.client.send(resp.encode(*words))
        self.confirmed = [self.client.read() for _ in words[1:]]

    def read(self):
        return list(self.client.read())

    def is_silent(self, seconds=0.3):
        self.client.sock.settimeout(seconds)
        try:
            return self.client.sock.recv(1) == b""
        except TimeoutError:
            return True


def publish_many(client, word, channel, n, size=1, window=500):
    """In windows, since neither side reads while it writes."""
    counts = set()
    for first in range(0, n, window):
        some = range(first, min(first + window, n))
        client.send(b"".join(resp.encode(word, channel, str(i).zfill(size)) for i in some))
        counts |= {client.read() for _ in some}
    return counts


def wait_heard(cluster, nodes=None):
    """Until each node hears the publishes of every other. A Valkey node closes a new connection
    on which a light message comes before it knows whose it is, and the message is lost; stock
    nodes do that to each other too."""
    for ear in nodes or cluster.nodes:
        with ear.client() as client:
            client.call("SUBSCRIBE", "probe")
            for n in nodes or cluster.nodes:
                def heard(n=n, client=client):
                    n.call("PUBLISH", "probe", n.name)
                    return (select.select([client.sock], [], [], 0.5)[0]
                            and client.read()[2] == n.name)
                cluster.wait(heard, 30, f"{ear.name} hears {n.name}")


class Mixed(InteropCase):
    @classmethod
    def set_up_clusters(cls):
        cls.cluster = Cluster(cls, "hhrr", CALM_MS, own={"reactors": 2}).form().wait_formed()
        wait_heard(cls.cluster)

    @lib.every_version
    def test_a_message_reaches_the_subscribers_of_every_node(self):
        c = self.cluster
        subs = [Subscriber(self, n, "SUBSCRIBE", "news", proto=p)
                for n in c.nodes for p in (2, 3)]
        for n in c.nodes:
            self.assertEqual(n.call("PUBLISH", "news", f"of {n.name}"), 2)
            for s in subs:
                self.assertEqual(s.read(), ["message", "news", f"of {n.name}"])

    def test_patterns_match_as_on_a_stock_node(self):
        c = self.cluster
        patterns = ["h?llo", "h[a-c]llo", "h[^e]llo", "h\\?llo", "*", "h*o", "H*"]
        for channel in ("hello", "hallo", "h?llo", "heeeello"):
            counts = {n.name: self.matching(n, patterns, channel) for n in c.nodes}
            self.assertEqual(set(counts.values()), {counts["r0"]}, f"{channel}: {counts}")

    def matching(self, node, patterns, channel):
        """Which patterns took a message of this node's own. Another node's may
        still be on its way when the subscriber comes: it is not counted."""
        s, own = Subscriber(self, node, "PSUBSCRIBE", *patterns), f"{channel} of {node.name}"
        n, got = node.call("PUBLISH", channel, own), []
        while len(got) < n:
            _, pattern, _, text = s.read()
            got += [pattern] if text == own else []
        s.client.close()
        self.cluster.wait(lambda: node.call("PUBSUB", "NUMPAT") == 0, 5, "nobody counts it again")
        return tuple(sorted(got))

    @lib.every_version
    def test_a_burst_arrives_whole_and_in_order_in_both_directions(self):
        c = self.cluster
        for source, word in ((c.h[0], "from hearsay"), (c.r[0], "from redis")):
            subs = [Subscriber(self, n, "SUBSCRIBE", word) for n in c.nodes]
            with source.client() as publisher:
                self.assertEqual(publish_many(publisher, "PUBLISH", word, BURST), {1})
            for s in subs:
                for i in range(BURST):
                    self.assertEqual(s.read()[2], str(i))

    def test_clients_that_do_not_wait_for_replies_each_keep_their_order(self):
        c, n, clients = self.cluster, 1500, 4
        subs = [Subscriber(self, node, "PSUBSCRIBE", "eager:*") for node in c.nodes]
        publishers = [c.h[0].client() for _ in range(clients)]
        for first in range(0, n, 500):
            some = range(first, first + 500)
            for k, p in enumerate(publishers):
                p.send(b"".join(resp.encode("PUBLISH", f"eager:{k}", i) for i in some))
            for p in publishers:
                self.assertEqual({p.read() for _ in some}, {1})
        for s in subs:
            seen = [[] for _ in publishers]
            for _ in range(n * clients):
                _, _, channel, text = s.read()
                seen[int(channel[-1])].append(int(text))
            self.assertEqual(seen, [list(range(n))] * clients)
        for p in publishers:
            p.close()

    def test_what_stands_between_publishes_is_answered_in_its_place(self):
        words = ["PUBLISH C 1", "PING", "PUBLISH C 2", "PUBLISH C 3", "PUBLISH C", "MULTI",
                 "PUBLISH C 4", "PUBLISH C 5", "EXEC", "PUBLISH C 6", "CLIENT REPLY SKIP",
                 "PUBLISH C 7", "PUBLISH C 8", "ECHO end", "PUBLISH C 9", "QUIT"]
        replies = []
        for source in (self.cluster.h[0], self.cluster.r[0]):
            channel = f"between:{source.name}"
            subs = [Subscriber(self, n, "SUBSCRIBE", channel) for n in self.cluster.nodes]
            with source.client() as p:
                p.send(b"".join(resp.encode(*(channel if x == "C" else x for x in w.split()))
                                for w in words))
                replies.append([str(p.read()) for _ in range(14)])
                self.assertTrue(p.at_eof())
            for s in subs:
                self.assertEqual([s.read()[2] for _ in range(9)], list("123456789"))
        self.assertEqual(replies[0], replies[1])
        self.assertEqual(replies[0][8:10], ["[1, 1]", "1"])

    def test_a_transaction_publishes_too(self):
        c = self.cluster
        for n in (c.h[0], c.r[0]):
            s = Subscriber(self, c.h[1], "SUBSCRIBE", "multi")
            for words in (("MULTI",), ("PUBLISH", "multi", "1"), ("PUBLISH", "multi", "2")):
                n.call(*words)
            self.assertEqual(n.call("EXEC"), [0, 0])
            self.assertEqual([s.read()[2] for _ in range(2)], ["1", "2"])
            s.client.close()

    def test_a_transaction_goes_on_after_its_subscription(self):
        words = ["MULTI", "SUBSCRIBE own", "PUBLISH other x", "PUBSUB NUMSUB own", "EXEC",
                 "PUBLISH other x"]
        for node in (self.cluster.h[0], self.cluster.r[0]):
            with node.client() as client:
                client.send(b"".join(resp.encode(*w.split()) for w in words))
                *_, executed, after = [client.read() for _ in words]
            self.assertEqual(executed, [["subscribe", "own", 1], 0, ["own", 1]])
            self.assertIn("Can't execute", str(after))

    def test_subscribers_on_both_reactors_are_counted_once_each(self):
        node = self.cluster.h[0]
        subs = [Subscriber(self, node, "SUBSCRIBE", "many") for _ in range(16)]
        self.assertEqual(node.call("PUBLISH", "many", "x"), 16)
        self.assertEqual(node.call("PUBSUB", "NUMSUB", "many"), ["many", 16])
        self.assertIn("many", node.call("PUBSUB", "CHANNELS", "man?"))
        for s in subs:
            self.assertEqual(s.read(), ["message", "many", "x"])
            s.client.close()
        self.cluster.wait(lambda: node.call("PUBSUB", "NUMSUB", "many") == ["many", 0], 5,
                          "subscriptions end with their connections")

    @harness.hearsay_only("the bound of a message is ours")
    def test_a_message_longer_than_a_frame_is_refused_and_one_as_long_goes_through(self):
        c, most = self.cluster, 1024 * 1024 - 2256 - 8
        s = Subscriber(self, c.r[0], "SUBSCRIBE", "long")
        self.assertIn("longer than", c.h[0].text("PUBLISH", "long", "x" * (most - 3)))
        c.h[0].call("PUBLISH", "long", "x" * (most - 4))
        self.assertEqual(len(s.read()[2]), most - 4)
        back = Subscriber(self, c.h[1], "SUBSCRIBE", "long")
        c.r[0].call("PUBLISH", "long", "y" * (most - 4))
        self.assertEqual(len(back.read()[2]), most - 4)
        self.assertTrue(all(n.connected() for n in c.nodes))

    def test_headers_are_light_among_those_that_take_them_and_full_to_others(self):
        """Told by bytes: a full header has 2,256, beside which what else passes is little."""
        c, n, full = self.cluster, 300, 2256
        valkey = c.r[0].maker == "valkey"

        def headers(of, node, way):
            """How many full headers per message this node sent or received."""
            before = int(node.server_info()[f"net_bytes_{way}"])
            s = Subscriber(self, c.h[1], "SUBSCRIBE", "light")
            publisher = of.client()
            self.addCleanup(publisher.close)
            publish_many(publisher, "PUBLISH", "light", n)
            for _ in range(n):
                s.read()
            return (int(node.server_info()[f"net_bytes_{way}"]) - before) // (n * full)
        # Full ones go to a new link too, until the next PING on it.
        c.wait(lambda: headers(c.h[0], c.h[0], "out") == (0 if valkey else 2), 20,
               "full headers of ours go to Redis")
        c.wait(lambda: headers(c.r[0], c.h[1], "in") == (0 if valkey else 1), 20,
               "full headers of theirs come from Redis")


class Counters(InteropCase):
    def test_messages_are_counted_by_type(self):
        c = Cluster(self, "hr", CALM_MS).form().wait_formed()
        for n in c.nodes:
            n.call("PUBLISH", "counted", "x")
            n.call("PUBLISH", "counted", "y")

        def count(n, word):
            return n.info().get(f"cluster_stats_messages_publish_{word}")
        h, r = c.nodes
        c.wait(lambda: count(h, "sent") == count(h, "received") == count(r, "received") == "2",
               5, "each has received two")
        # Valkey 8.0 does not count the light ones it sends, and to us they are light.
        uncounted = r.kind == "redis" and r.maker == "valkey" and r.version < (8, 1)
        self.assertEqual(count(r, "sent"), None if uncounted else "2")


@harness.redis_is(since=(7, 0), why="6.2 has no sharded channels")
class Sharded(InteropCase):
    @classmethod
    def set_up_clusters(cls):
        c = cls.cluster = Cluster(cls, "hhrr", CALM_MS)
        c.form([c.h[0], c.r[0]]).wait_formed()
        c.replicate(c.r[1], c.h[0])
        c.replicate(c.h[1], c.r[0])

    def channel_of(self, node):
        first = int(node.me().slots[0].partition("-")[0])
        last = int(node.me().slots[0].partition("-")[2])
        return next(f"c{i}" for i in range(1000)
                    if first <= node.call("CLUSTER", "KEYSLOT", f"c{i}") <= last)

    @lib.every_version
    def test_a_sharded_message_reaches_master_and_replica_and_nobody_else(self):
        c = self.cluster
        for master, replica in ((c.h[0], c.r[1]), (c.r[0], c.h[1])):
            channel = self.channel_of(master)
            subs = [Subscriber(self, n, "SSUBSCRIBE", channel) for n in (master, replica)]
            for source in (master, replica):
                self.assertEqual(source.call("SPUBLISH", channel, source.name), 1)
                for s in subs:
                    self.assertEqual(s.read(), ["smessage", channel, source.name])

    def test_elsewhere_it_is_redirected_as_a_key_is(self):
        c = self.cluster
        channel = self.channel_of(c.h[0])
        slot = c.h[0].call("CLUSTER", "KEYSLOT", channel)
        moved = f"-MOVED {slot} 127.0.0.1:{c.h[0].port}"
        for n in (c.r[0], c.h[1]):
            self.assertEqual(n.text("SSUBSCRIBE", channel), moved)
            self.assertEqual(n.text("SPUBLISH", channel, "x"), moved)
            confirms = n.kind == "redis" and n.maker == "redis" and n.version >= (8, 8)
            self.assertEqual(n.text("SUNSUBSCRIBE", channel),
                             ["sunsubscribe", channel, 0] if confirms else moved)


class SlotMoves(InteropCase):
    @harness.redis_is(since=(7, 0), why="6.2 has no sharded channels")
    def test_subscribers_are_told_when_the_slot_goes(self):
        c = Cluster(self, "hhr").form().wait_formed()
        slot = c.h[0].call("CLUSTER", "KEYSLOT", "here")
        owner = next(n for n in c.nodes if slot_in(n, slot))
        taker = next(n for n in c.h if n is not owner)
        s = Subscriber(self, owner, "SSUBSCRIBE", "here", "{here}2")
        for n in (taker, owner):
            n.call("CLUSTER", "SETSLOT", slot, "NODE", taker.id)
        self.assertEqual(sorted(s.read()[:2] for _ in range(2)),
                         [["sunsubscribe", "here"], ["sunsubscribe", "{here}2"]])
        self.assertEqual(owner.call("PUBSUB", "SHARDCHANNELS"), [])


def slot_in(node, slot):
    for words in node.me().slots:
        first, _, last = words.partition("-")
        if int(first) <= slot <= int(last or first):
            return True
    return False


@harness.hearsay_only("the counters are ours")
class Slow(InteropCase):
    def test_who_does_not_read_is_cut_and_the_others_go_on(self):
        c = Cluster(self, "hh", CALM_MS, own={"reactors": 2}).form().wait_formed()
        node = c.h[0]
        slow = Subscriber(self, node, "SUBSCRIBE", "flood")
        good = Subscriber(self, node, "SUBSCRIBE", "flood")
        sent = 0
        with node.client() as publisher:
            while node.call("PUBSUB", "NUMSUB", "flood")[1] == 2:
                self.assertLess(sent * 200000, 64 << 20, "the slow one was never cut")
                publisher.call("PUBLISH", "flood", str(sent).zfill(200000))
                self.assertEqual(good.read()[2][-8:], str(sent).zfill(8))
                sent += 1
        info = node.call("INFO", "hearsay")
        self.assertIn("net_clients_slow:1\r\n", info.replace("\n", "\r\n").replace("\r\r", "\r"))
        self.assertTrue(all(n.connected() for n in c.nodes))
        slow.client.close()

    def test_peers_that_stand_still_hold_up_publishers_for_a_moment_only(self):
        c = Cluster(self, "hhh", CALM_MS).form().wait_formed()
        good = Subscriber(self, c.h[0], "SUBSCRIBE", "still")
        late = Subscriber(self, c.h[1], "SUBSCRIBE", "still")
        c.h[1].pause()
        c.h[2].pause()
        with c.h[0].client() as publisher:
            for first in range(0, 80, 20):  # 8 MB: more than sockets take
                publisher.send(resp.encode("PUBLISH", "still", "x" * 100000) * 20)
                self.assertEqual({publisher.read() for _ in range(20)}, {1})
                self.assertEqual({len(good.read()[2]) for _ in range(20)}, {100000})
        for name in ("net_pubsub_stuck", "owner_publishes_held"):
            c.wait(lambda n=name: int(c.h[0].server_info()[n]) > 0, 10, f"{name} is counted")
        c.h[1].resume()
        c.h[2].resume()
        self.assertEqual({len(late.read()[2]) for _ in range(80)}, {100000})

    def test_the_limit_can_be_lowered_while_it_runs(self):
        node = Cluster(self, "h").nodes[0]
        self.assertEqual(node.call("CONFIG", "SET", "client-output-buffer-limit",
                                   "pubsub 300kb 0 0"), "OK")
        slow = Subscriber(self, node, "SUBSCRIBE", "flood")
        sent = 0
        with node.client() as publisher:
            while node.call("PUBSUB", "NUMSUB", "flood")[1] == 1:
                publisher.call("PUBLISH", "flood", "x" * 200000)
                sent += 200000
                self.assertLess(sent, 24 << 20, "more than sockets and the limit can hold")
        slow.client.close()

    def test_who_asks_and_does_not_read_is_cut_too(self):
        node = Cluster(self, "h").nodes[0]
        node.call("CONFIG", "SET", "client-output-buffer-limit", "normal 300kb 0 0")
        with socket.create_connection(("127.0.0.1", node.port), timeout=20) as s:
            with self.assertRaises((ConnectionError, BrokenPipeError)):
                for _ in range(400):
                    s.sendall(b"ECHO " + b"x" * 60000 + b"\r\n")
        self.assertIn("net_clients_slow:1", node.call("INFO", "hearsay"))


if __name__ == "__main__":
    lib.main()
