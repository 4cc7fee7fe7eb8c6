#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick,asan,tsan-nightly
"""broadcast-linger between real members."""
import contextlib
import itertools
import re
import signal
import time

import lib
from lib.fleet_case import FleetCase


def lingered(node):
    node.call("CONFIG", "SET", "loglevel", "notice")  # renews the snapshot of the counters
    return int(re.search(r"core_tree_lingered:(\d+)", node.call("INFO", "hearsay"))[1])


class Linger(FleetCase):
    def pair(self, kind="--fleet"):
        """A member, its client, and a subscriber on another member."""
        reader, node = self.cluster(2, kind, "linger")
        inbox, out = self.enterContext(reader.client()), self.enterContext(node.client())
        inbox.call("SUBSCRIBE", "c")
        return node, out, inbox

    def test_by_default_no_invalidation_waits_behind_its_reply(self):
        node, out, inbox = self.pair()
        for i in range(300):
            out.call("PUBLISH", "c", i)
            time.sleep(0.002)
        self.assertEqual([int(inbox.read()[2]) for _ in range(300)], [*range(300)])
        self.assertEqual(lingered(node), 0)

    def test_by_default_no_request_waits_beside_a_stream(self):
        node, out, inbox = self.pair()
        for i in range(300):
            out.call("PUBLISH", "events", "e")
            out.call("PUBLISH", "c", i)
            self.assertEqual(int(inbox.read()[2]), i)
        self.assertEqual(lingered(node), 0)

    def assert_a_stop_sends_what_waits(self, how, *args):
        node, out, inbox = self.pair(*args)
        numbers = itertools.count()
        for _ in lib.during(0.3, 0.001):
            out.call("PUBLISH", "c", next(numbers))
        self.assertEqual(lingered(node), 0)
        self.assertEqual(node.call("CONFIG", "SET", "broadcast-linger", "100ms"), "OK")
        lib.wait_until(lambda: out.call("PUBLISH", "c", next(numbers)) or lingered(node) > 0,
                       self.patience_s, node.log_tail, pause_s=0.001)
        for _ in range(20):
            out.call("PUBLISH", "c", next(numbers))
        self.assertEqual(node.stop(how), 0)
        n = next(numbers)
        received = []
        with contextlib.suppress(TimeoutError):
            while len(received) < n:
                received.append(int(inbox.read()[2]))
        self.assertEqual(received, [*range(n)])

    def test_the_setting_is_live_and_a_stop_sends_what_waits(self):
        for how in signal.SIGTERM, signal.SIGUSR2:
            self.assert_a_stop_sends_what_waits(how)

    def test_a_stop_outside_a_fleet_sends_what_waits(self):
        self.assert_a_stop_sends_what_waits(signal.SIGTERM, "--cluster-name")


if __name__ == "__main__":
    lib.main()
