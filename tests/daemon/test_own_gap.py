#!/usr/bin/env python3
# test: group=waiting load=40 jobs=rest,asan-nightly,tsan-nightly
"""A member that was left behind closes the subscribers that would not notice the gap."""
import lib
from lib import resp
from lib.fleet_case import FleetCase, counter, ctl

MISSED = "__hearsay__:+missed"
PLAIN = [[("SUBSCRIBE", "news")],
         [("PSUBSCRIBE", "n*")],
         [("SUBSCRIBE", "__hearsay__:+fail"), ("SUBSCRIBE", "news")],
         [("SUBSCRIBE", "news"), ("PSUBSCRIBE", "*missed")]]  # that pattern matches no event
INFORMED = [[("SUBSCRIBE", "news"), ("SUBSCRIBE", MISSED)],
            [("SUBSCRIBE", "news"), ("PSUBSCRIBE", "__hearsay__:+mis*")],
            [("HELLO", 3), ("HEARSAY", "EVENTS", "ON", "+missed"), ("SUBSCRIBE", "news")]]
WITHOUT_MESSAGES = [[("SUBSCRIBE", "__hearsay__:+left")], [("PSUBSCRIBE", "__hearsay__:+l*")], []]


class OwnGap(FleetCase):
    def connect(self, node, commands):
        client = self.enterContext(node.client())
        for words in commands:
            client.call(*words)
        return client

    def test_only_the_plain_subscribers_of_that_member_are_closed_and_before_a_later_message(self):
        publisher, bystander, slow = self.cluster(3, "--fleet", "gap", "--reactors", 2,
                                                  "--cluster-node-timeout", 60000)
        plain, informed, others = ([self.connect(slow, commands) for commands in group]
                                   for group in (PLAIN, INFORMED, WITHOUT_MESSAGES))
        elsewhere = self.connect(bystander, PLAIN[0])
        publisher.call("PUBLISH", "news", "before")
        for client in *plain, *informed, elsewhere:
            self.assertEqual(client.read()[-1], "before")

        slow.pause()
        flood = self.enterContext(publisher.client())
        for _ in range(100):  # three repair buffers
            flood.call("PUBLISH", "flood", "x" * 10**6)
        publisher.call("PUBLISH", "news", "after")
        slow.resume()

        self.assertEqual(elsewhere.read()[-1], "after")
        for client in informed:
            self.assertRegex(client.read()[-1], " n=[1-9]")
            while client.read()[-1] != "after":
                pass
        for client in plain:
            self.assertEqual(client.sock.recv(1), b"")
        for client in others:
            client.send(resp.encode("PING"))
            self.assertIn("pong", str(client.read()).lower())
        self.wait(lambda: counter(slow, "net_clients_missed") == len(PLAIN))
        self.assertIn("that do not listen for __hearsay__:+missed", slow.read_log())

    def test_a_leave_closes_the_subscribers_of_channels_and_of_patterns(self):
        node = self.cluster(2, "--fleet", "gap")[1]
        plain = [self.connect(node, commands) for commands in PLAIN]
        self.assertEqual(ctl(node, "leave").returncode, 0)
        for client in plain:
            self.assertEqual(client.sock.recv(1), b"")


if __name__ == "__main__":
    lib.main()
