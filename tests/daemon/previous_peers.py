#!/usr/bin/env python3
"""A node of this release works with a peer of the previous release.

HS_OTHER_HEARSAYD names the previous release's program. `tools/dev previous` runs this file.
"""
import os
import re
import signal
import socket

import lib
from lib.fleet_case import FleetCase, join

OLD = (os.environ["HS_OTHER_HEARSAYD"],)
BUS_OFFSET, HEADER_LEN, MARKS = 10000, 2256, slice(2216, 2224)


def fields(reply):
    return dict(zip(reply[::2], reply[1::2]))


class Peers(FleetCase):
    patience_s = 20

    def pair(self, *args):
        """Returns a node of the previous release, and a node of this release."""
        old, new = self.node(*args, program=OLD), self.node(*args)
        old.start()
        new.start()
        old.call("CLUSTER", "MEET", "127.0.0.1", new.port)
        self.settle([old, new])
        return old, new

    def subscriber(self, node):
        client = self.enterContext(node.client())
        client.call("SUBSCRIBE", "news")
        return client

    def assert_gets(self, subscriber, *messages):
        self.assertEqual([lib.resp.read_plain(subscriber.file)[2] for _ in messages],
                         list(messages))

    def assert_confirms_an_ask(self, old):
        """A new fleet gets its list after 5 s, which would use up the ask's timeout."""
        self.wait(lambda: fields(old.call("HEARSAY", "STATUS", "MYSELF"))["has-list"])
        result = fields(old.call("HEARSAY", "ASK", "news", "x"))
        self.assertEqual((result["confirmed"], result["missing"]), (2, []))

    def test_a_server_at_this_nodes_address_would_get_no_marks(self):
        """HS_OFF_READS_FOLDED. A server may refuse a header with marks."""
        old, new = self.pair()
        for kind in "ping", "pong":  # the first header on a link is folded
            self.wait(lambda k=kind: re.search(rf"_{k}_received:([3-9]|\d\d)",
                                               old.call("CLUSTER", "INFO")))
        new.stop()
        with socket.create_server(("127.0.0.1", new.port + BUS_OFFSET)) as server:
            server.settimeout(self.patience_s)
            with server.accept()[0] as link:
                self.assertEqual(link.recv(HEADER_LEN, socket.MSG_WAITALL)[MARKS], bytes(8))

    def test_a_message_that_precedes_the_peers_first_reply_arrives_once(self):
        old, new = self.pair()
        subscriber = self.subscriber(old)
        new.stop()
        old.process.send_signal(signal.SIGSTOP)
        new.start()
        self.wait(lambda: " connected" in next(
            line for line in new.call("CLUSTER", "NODES").splitlines() if "myself" not in line))
        new.call("PUBLISH", "news", "early")
        self.wait(lambda: "messages_publish_sent:1" in new.call("CLUSTER", "INFO"))
        old.process.send_signal(signal.SIGCONT)
        self.assert_gets(subscriber, "early")
        self.wait(lambda: fields(new.call("HEARSAY", "ASK", "other", "x"))["confirmed"] == 2)
        new.call("PUBLISH", "news", "late")
        self.assert_gets(subscriber, "late")

    def test_a_full_mesh_delivers_messages_and_confirms_asks(self):
        old, new = self.pair("--cluster-mesh", "full")
        for publisher, node in (old, new), (new, old):
            self.assert_confirms_an_ask(publisher)
            subscriber = self.subscriber(node)
            subscriber.sock.settimeout(self.patience_s)
            for message in "first", "second":
                publisher.call("PUBLISH", "news", message)
            self.assert_gets(subscriber, "first", "second")
            subscriber.close()

    def test_a_member_joins_without_a_meet_and_gets_confirmations(self):
        fleet = ("--fleet", "prod")
        new, = self.cluster(1, *fleet)
        old = self.node(*fleet, *join(new), program=OLD).start()
        self.settle([old, new])
        self.assertNotIn("meet_sent", old.call("CLUSTER", "INFO"))
        self.assert_confirms_an_ask(old)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
