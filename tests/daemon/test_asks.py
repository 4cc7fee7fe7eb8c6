#!/usr/bin/env python3
# test: group=waiting load=15 jobs=nightly,asan,tsan-nightly
"""HEARSAY ASK and REPLY, PUBSUB NUMSUB, and hearsayctl ask and answer, among real members."""
import contextlib
import json
import select
import signal
import socket
import subprocess

import lib
from lib import CTL, resp
from lib.daemon import Node
from lib.fleet_case import FleetCase, counter, ctl, join, states

LONG_MS = 30000


def result(reply):
    return dict(zip(reply[::2], reply[1::2]))


class AskCase(FleetCase):
    def subscribe(self, node, *channels):
        client = self.enterContext(node.client())
        for channel in channels:
            client.call("SUBSCRIBE", channel)
        return client

    def begin(self, node, *words):
        client = self.enterContext(node.client())
        client.send(resp.encode("HEARSAY", "ASK", *words))
        return client


class Fleet(AskCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = [Node("--fleet", "asks", "--name", f"n{i}", "--reactors", 1 + i % 2,
                          "--cluster-node-timeout", 60000) for i in range(5)]
        for node in cls.nodes:
            cls.addClassCleanup(node.close)
            node.args += join(cls.nodes[0])
            node.start()

    def setUp(self):
        self.settle(self.nodes)
        for node in self.nodes:  # waits for the member list
            node.call("HEARSAY", "ASK", "ready", "m", "TIMEOUT", LONG_MS)

    def ask(self, *words):
        return result(self.nodes[0].call("HEARSAY", "ASK", *words))

    def asks_n(self):
        """The first member's asks so far. A change makes the member renew its counters."""
        self.nodes[0].call("CONFIG", "SET", "pubsub-count-scope", "fleet")
        return counter(self.nodes[0], "owner_asks")

    def test_an_ask_keeps_its_place_among_published_messages(self):
        inboxes = [self.subscribe(node, "order") for node in self.nodes[:2] * 2]
        with self.nodes[0].client() as client:
            client.send(resp.encode("PUBLISH", "order", "a") +
                        resp.encode("HEARSAY", "ASK", "order", "b", "TIMEOUT", LONG_MS) +
                        resp.encode("PUBLISH", "order", "c"))
            self.assertEqual([client.read() for _ in range(3)],
                             [2, ["members", 5, "confirmed", 5, "subscribers", 4, "missing", [],
                                  "replies", [], "truncated", 0, "unanswered", [], "unasked", []],
                              2])
        for inbox in inboxes:
            self.assertEqual([inbox.read()[2] for _ in range(3)], ["a", "b", "c"])

    def test_each_subscriber_has_one_reply_and_equal_replies_merge(self):
        places = [self.nodes[i] for i in (0, 1, 1, 3)]
        inboxes = [self.subscribe(node, "poll") for node in places]
        asker = self.begin(self.nodes[2], "poll", "two words", "REPLIES", "TIMEOUT", LONG_MS)
        tokens, texts = zip(*(inbox.read()[2].split(" ", 1) for inbox in inboxes))
        self.assertEqual(set(texts), {"two words"})
        said = [places[i].call("HEARSAY", "REPLY", tokens[i], value) for i, value in (
            (1, "x" * 65537), (1, "v2"), (2, "v2"), (1, "more"), (0, "x" * 65536), (3, "v2"))]
        self.assertEqual([text[:17] for text in said],
                         ["ERR a reply may h", "OK", "OK", "ERR no question w", "OK", "OK"])
        common, long = result(asker.read())["replies"]
        self.assertEqual((common[:2], sorted(common[2])), (["v2", 3], ["n1", "n3"]))
        self.assertEqual(long, ["x" * 65536, 1, ["n0"]])

    def test_pipelined_asks_are_open_together_and_answered_in_order(self):
        inbox = self.subscribe(self.nodes[1], "many")
        client = self.enterContext(self.nodes[0].client())
        client.send(b"".join(resp.encode("HEARSAY", "ASK", "many", i, "REPLIES", "TIMEOUT", ms)
                             for i, ms in enumerate([LONG_MS] * 20 + [0])))
        for question in reversed([inbox.read()[2] for _ in range(20)]):
            self.nodes[1].call("HEARSAY", "REPLY", *question.split())
        self.assertEqual([result(client.read())["replies"] for _ in range(20)],
                         [[[str(i), 1, ["n1"]]] for i in range(20)])
        self.assertIn("TIMEOUT must be", resp.read_plain(client.file))

    def test_subscribers_share_a_connection_and_none_replies_twice(self):
        node = self.nodes[1]
        inboxes = [self.subscribe(node, "twice") for _ in range(20)]
        inboxes[0].call("PSUBSCRIBE", "twi*")
        client = self.enterContext(node.client())
        for origin, text in (0, ""), (0, "m" * 100000), (1, "m" * 300):
            asker = self.begin(self.nodes[origin], "twice", text, "REPLIES", "TIMEOUT", LONG_MS)
            for inbox in inboxes + inboxes[:1]:
                token, got = inbox.read()[-1].split(" ")
                self.assertRegex(token, "^ask:[0-9a-f]{12}$")
                self.assertEqual(got, text)
                self.assertEqual(client.call("HEARSAY", "REPLY", token, "done"), "OK")
                self.assertIn("no question", node.call("HEARSAY", "REPLY", token, "again"))
            self.assertEqual(result(asker.read())["replies"], [["done", 21, ["n1"]]])

    def test_a_member_with_a_silent_subscriber_is_named(self):
        self.subscribe(self.nodes[2], "silent")
        words = "ask", "silent", "m", "--replies", "--timeout", "2s"
        self.assertRegex(ctl(self.nodes[0], *words).stdout, r"UNANSWERED +SUBSCRIBERS\nn2 +1\n")
        got = json.loads(ctl(self.nodes[0], "--json", *words).stdout)
        self.assertEqual((got["ok"], got["unanswered"]), (False, [{"name": "n2", "count": 1}]))

    def test_a_client_that_half_closes_gets_its_result(self):
        asker = self.begin(self.nodes[0], "c", "m")
        asker.sock.shutdown(socket.SHUT_WR)
        self.assertEqual(result(asker.read())["members"], 5)

    def test_a_frozen_member_is_named(self):
        self.nodes[4].pause()
        self.addCleanup(self.nodes[4].resume)
        done = ctl(self.nodes[0], "ask", "flush", "users", "--timeout", "3s")
        self.assertEqual((done.returncode, done.stdout.split()),
                         (1, "4 of 5 members confirmed, with 0 subscribers "
                             "MISSING REASON n4 timeout".split()))

    def test_wrong_asks_are_refused(self):
        for words, text in ((("c", "m", "TIMEOUT", 0), "between 1 and 60000 ms"),
                            (("c", "m", "TIMEOUT", 60001), "between 1 and 60000 ms"),
                            (("c", "m", "TIMEOUT"), "syntax"), (("c", "m", "NOW"), "syntax"),
                            (("__hearsay__:count", "m"), "are for events"),
                            (("c", "m" * 1046311, "REPLIES"), "longer than 1046312 bytes")):
            self.assertIn(text, self.nodes[0].call("HEARSAY", "ASK", *words))
        self.assertEqual(self.ask("c", "m" * 1046311, "TIMEOUT", 60000)["confirmed"], 5)

    def test_an_ask_needs_the_permission_for_its_channel(self):
        self.nodes[0].call("ACL", "SETUSER", "app", "on", ">pw", "+@pubsub", "&mine")
        with self.nodes[0].client() as client:
            client.call("AUTH", "app", "pw")
            self.assertIn("NOPERM", client.text("HEARSAY", "ASK", "theirs", "m"))
            self.assertEqual(result(client.call("HEARSAY", "ASK", "mine", "m"))["members"], 5)

    def test_numsub_counts_the_fleet_unless_the_scope_is_local(self):
        for node in self.nodes[:2] * 2:
            self.subscribe(node, "room")
        inbox = self.enterContext(self.nodes[3].client())
        inbox.call("PSUBSCRIBE", "*")
        node, words = self.nodes[0], ("PUBSUB", "NUMSUB", "room", "none")
        self.nodes[1].call("CONFIG", "SET", "pubsub-count-scope", "local")
        self.addCleanup(self.nodes[1].call, "CONFIG", "SET", "pubsub-count-scope", "fleet")
        self.assertEqual(self.nodes[1].call(*words), ["room", 2, "none", 0])
        self.assertEqual(node.call(*words), ["room", 4, "none", 0])
        self.assertEqual(node.call("PUBSUB", "NUMSUB"), [])
        self.assertEqual(node.call("PUBSUB", "NUMSUB", *["room"] * 1100), ["room", 4] * 1100)
        self.assertIn("cannot be counted", node.call("PUBSUB", "NUMSUB", "room", "x" * 2**20))
        self.assertEqual(node.call("PUBSUB", "NUMSUB", "x" * 10**6, "y" * 10**6, "room")[1::2],
                         [0, 0, 4])
        node.call("PUBLISH", "first", "m")
        self.assertEqual(inbox.read()[2], "first")

    def test_pipelined_counts_share_asks_also_between_messages(self):
        for node in self.nodes[1:3]:
            self.subscribe(node, "shared")
        client = self.enterContext(self.nodes[0].client())
        count = resp.encode("PUBSUB", "NUMSUB", "shared")
        other = resp.encode("PUBSUB", "NUMSUB", "none", "shared")
        asks_n = self.asks_n()
        client.send((count + other + resp.encode("PUBLISH", "c", "m")) * 100)
        self.assertEqual([client.read() for _ in range(300)],
                         [["shared", 2], ["none", 0, "shared", 2], 0] * 100)
        self.assertLess(self.asks_n() - asks_n, 10)
        self.subscribe(self.nodes[3], "shared")
        self.assertEqual(client.call("PUBSUB", "NUMSUB", "shared"), ["shared", 3])
        client.call("HELLO", 3)
        client.send(count + resp.encode("SUBSCRIBE", "shared") + count)
        self.assertEqual([client.read()[-1] for _ in range(3)], [3, 1, 4])

    def test_a_count_waits_for_a_stalled_member_and_leaves_asks_their_places(self):
        names = [f"room{i}" for i in range(1500)]
        self.subscribe(self.nodes[4], names[0], names[-1])
        client = self.enterContext(self.nodes[0].client())
        asks_n = self.asks_n()
        self.nodes[4].pause()
        try:
            client.send(resp.encode("PUBSUB", "NUMSUB", *names))
            self.wait(lambda: self.asks_n() >= asks_n + 1024)
            self.assertEqual(self.ask("c", "m", "TIMEOUT", 50)["members"], 5)
            self.wait(lambda: self.asks_n() > asks_n + 1025, 20)
        finally:
            self.nodes[4].resume()
        self.assertEqual(client.read()[1::2], [1] + [0] * 1498 + [1])

    def answer(self, node, channel, *program):
        process = self.spawn(CTL, "-p", node.port, "answer", channel, "--", *program,
                             stderr=subprocess.PIPE, text=True)
        self.assertIn("subscribed", process.stderr.readline())

    def test_a_program_gets_the_question_as_data(self):
        question = "$(touch x); \x1b[2J\n`id`"
        for node in self.nodes[1:3]:
            self.answer(node, "echo", "cat")
        self.answer(self.nodes[3], "echo", "echo", "fine")
        self.answer(self.nodes[4], "echo", "yes")
        words = "ask", "echo", question, "--replies", "--timeout", "30s"
        got = json.loads(ctl(self.nodes[0], "--json", *words).stdout)
        self.assertEqual([got[k] for k in ("failed", "subscribers", "missing")], [1, 4, []])
        same, short, endless = got["replies"]
        self.assertEqual((same["value"], sorted(same["members"])), (question, ["n1", "n2"]))
        self.assertEqual(short, {"value": "fine", "count": 1, "members": ["n3"]})
        self.assertTrue(endless["value"].endswith("[hearsayctl has cut this reply]"))
        self.assertRegex(ctl(self.nodes[0], *words).stdout,
                         r"(?s)4 of 4 subscribers replied.*1 +fine +n3\n.*x\); \?\[2J\n`id`\n")

    def test_a_child_in_the_background_does_not_hold_the_reply(self):
        self.answer(self.nodes[1], "spawn", "sh", "-c", "sleep 6 2>&- & echo started")
        self.assertEqual(self.ask("spawn", "m", "REPLIES")["replies"], [["started", 1, ["n1"]]])

    def test_a_program_gets_whole_messages_and_no_expired_question(self):
        log, gate = self.directory() / "log", self.directory() / "gate"
        self.answer(self.nodes[1], "slow", "sh", "-c",
                    f"cat >>{log}; echo >>{log}; until [ -e {gate} ]; do sleep 0.05; done")
        self.ask("slow", "4bf92f3577b34da6 first")
        token = self.subscribe(self.nodes[1], "slow")
        self.ask("slow", "expired", "REPLIES", "TIMEOUT", 100)
        token = token.read()[2].split()[0]
        self.wait(lambda: self.nodes[1].call("HEARSAY", "REPLY", token) != "OK")
        gate.touch()
        self.ask("slow", "last")
        self.wait(lambda: "last" in log.read_text())
        self.assertEqual(log.read_text().strip().split("\n"), ["4bf92f3577b34da6 first", "last"])


class Changes(AskCase):
    def test_a_member_that_never_joined_is_no_fleet_of_one(self):
        node = self.node("--fleet", "asks", "--join", f"127.0.0.1:{lib.free_port()}",
                         "--service-hold-time", 1).start()
        self.wait(lambda: result(node.call("HEARSAY", "STATUS", "MYSELF"))["has-list"])
        self.assertIn("member list", node.call("HEARSAY", "ASK", "c", "m", "TIMEOUT", 100))

    def test_a_member_without_its_list_waits_and_then_refuses_to_ask(self):
        node = self.node("--fleet", "asks", "--join", f"127.0.0.1:{lib.free_port()}",
                         "--pubsub-count-scope", "fleet").start()
        self.assertIn("does not have the cluster's member list",
                      node.call("HEARSAY", "ASK", "c", "m", "TIMEOUT", 100))
        self.subscribe(node, "c")
        counting = self.enterContext(node.client())
        counting.send(resp.encode("PUBSUB", "NUMSUB", "c"))
        seed = self.node("--fleet", "asks").start()
        self.subscribe(seed, "c")
        asker = self.begin(node, "c", "m", "TIMEOUT", LONG_MS)
        publisher = self.enterContext(node.client())
        publisher.send(resp.encode("PUBLISH", "c", "m"))
        seed.call("CLUSTER", "MEET", "127.0.0.1", node.port)
        self.assertEqual(publisher.read(), 1)
        self.assertEqual(result(asker.read())["confirmed"], 2)
        self.assertEqual(counting.read(), ["c", 2])

    def test_an_ask_does_not_wait_for_a_planned_restart(self):
        nodes = [self.node("--fleet", "asks", "--name", f"n{i}", "--fleet-restart-grace", 120000)
                 for i in range(3)]
        for node in nodes:
            node.args += join(nodes[0])
            node.start()
        self.settle(nodes)
        nodes[2].process.send_signal(signal.SIGUSR2)
        nodes[2].process.wait()
        got = result(nodes[0].call("HEARSAY", "ASK", "c", "m", "TIMEOUT", 60000))
        self.assertEqual((got["confirmed"], got["missing"]), (2, [["n2", "restarted"]]))
        self.assertEqual(nodes[0].call("PUBSUB", "NUMSUB", "c"), ["c", 0])

    def test_a_count_ends_before_an_older_ask_that_awaits_a_suspected_member(self):
        near, far = self.cluster(2, "--fleet", "asks")
        far.kill()
        self.wait(lambda: "pfail" in states(near).values())
        asker = self.begin(near, "c", "m", "TIMEOUT", 2900)
        self.assertEqual(near.call("PUBSUB", "NUMSUB", "c"), ["c", 0])
        self.assertEqual(select.select([asker.sock], [], [], 0)[0], [])

    def test_a_stopping_member_runs_a_publish_or_closes_the_connection(self):
        stopping, other = self.cluster(2, "--fleet", "asks")
        inbox, client = self.subscribe(other, "c"), self.enterContext(stopping.client())
        acknowledged = 0
        with contextlib.suppress(OSError):
            while True:
                self.assertEqual(client.call("PUBLISH", "c", acknowledged), 0)
                acknowledged += 1
                if acknowledged == 100:
                    stopping.process.send_signal(signal.SIGUSR2)
        stopping.process.wait()
        other.call("PUBLISH", "c", "end")
        self.assertEqual([inbox.read()[2] for _ in range(acknowledged + 1)],
                         [*map(str, range(acknowledged)), "end"])

    def test_a_restart_and_a_crash_end_the_wait(self):
        nodes = [self.node("--fleet", "asks", "--name", f"n{i}") for i in range(5)]
        for node in nodes:
            node.args += join(nodes[0])
            node.start()
        self.settle(nodes)
        nodes[0].call("HEARSAY", "ASK", "ready", "m", "TIMEOUT", LONG_MS)
        inbox = self.subscribe(nodes[0], "c")
        for node in nodes[3:]:
            node.pause()
        asker = self.begin(nodes[0], "c", "m", "TIMEOUT", 60000)
        inbox.read()
        nodes[3].kill()
        nodes[3].start()
        nodes[4].kill()
        got = result(asker.read())
        self.assertEqual((got["members"], got["confirmed"]), (5, 3))
        self.assertIn(dict(got["missing"]), [{"n3": reason, "n4": "failed"}
                                             for reason in ("restarted", "failed")])

    def test_open_asks_have_a_limit_and_end_with_their_connection_or_the_process(self):
        node = self.node("--maxclients", 2000, "--pubsub-count-scope", "fleet").start()
        self.assertIn("is set outside a fleet", node.read_log())
        inbox = self.subscribe(node, "c")
        asker = self.begin(node, "c", "m", "REPLIES", "TIMEOUT", 60000)
        inbox.read()
        command = resp.encode("HEARSAY", "ASK", "c", "m", "REPLIES", "TIMEOUT", 60000)
        with contextlib.ExitStack() as clients:
            for _ in range(33):
                clients.enter_context(node.client()).send(command * 31)
                for _ in range(31):
                    inbox.read()
            self.assertIn("too many open asks", node.call("HEARSAY", "ASK", "c", "m"))
            self.assertEqual(node.call("PUBSUB", "NUMSUB", "c"), ["c", 1])
        self.wait(lambda: "connected_clients:3\r" in node.call("INFO", "clients"), 20)
        self.assertEqual(result(node.call("HEARSAY", "ASK", "c", "m"))["confirmed"], 1)
        self.assertEqual(node.stop(), 0)
        self.assertEqual(result(asker.read())["confirmed"], 1)


if __name__ == "__main__":
    lib.main()
