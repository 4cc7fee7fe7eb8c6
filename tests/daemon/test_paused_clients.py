#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly,tsan-nightly
"""With the defaults, clients on the node's host that stop reading for a moment lose nothing."""
import time

import lib
from lib.fleet_case import FleetCase
from lib.resp import encode

PAUSE_S = 1.5  # longer than a client may lag once the memory is short


class Paused(FleetCase):
    def clients(self, n):
        self.server = self.node().start()
        return [self.enterContext(self.server.client()) for _ in range(n)]

    def assert_none_was_closed(self):
        self.assertIn("net_clients_evicted:0", self.server.call("INFO", "everything"))

    def test_a_burst_of_75_mb_for_50_subscribers_arrives_whole(self):
        job, *subscribers = self.clients(51)
        for i, subscriber in enumerate(subscribers):
            subscriber.call("SUBSCRIBE", i)
        message = "x" * 50_000
        for _ in range(30):
            job.send(b"".join(encode("PUBLISH", i, message) for i in range(50)))
            self.assertEqual([job.read() for _ in subscribers], [1] * 50)
        time.sleep(PAUSE_S)
        for subscriber in subscribers:
            self.assertTrue(all(subscriber.read()[2] == message for _ in range(30)))
        self.assert_none_was_closed()

    def test_60_replies_of_1500_kb_wait_for_their_readers(self):
        clients, text = self.clients(60), "x" * 1_500_000
        for client in clients:
            client.send(encode("ECHO", text))
        time.sleep(PAUSE_S)
        self.assertTrue(all(client.read() == text for client in clients))
        self.assert_none_was_closed()


if __name__ == "__main__":
    lib.main()
