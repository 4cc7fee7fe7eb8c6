#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick,asan,tsan-nightly
"""broadcast-linger between real members."""
import contextlib
import itertools
import pathlib
import re
import signal
import time

import lib
from lib.fleet_case import FleetCase


def counter(node, name):
    node.call("CONFIG", "SET", "loglevel", "notice")  # renews the snapshot of the counters
    return int(re.search(rf"{name}:(\d+)", node.call("INFO", "hearsay"))[1])


def lingered(node):
    return counter(node, "core_tree_lingered")


def sleeps(node):
    return sum(int(re.search(r"\nvoluntary_ctxt_switches:\s+(\d+)", path.read_text())[1])
               for path in pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/status")
               if path.with_name("comm").read_text().startswith(("reactor", "owner")))


class Linger(FleetCase):
    def pair(self, kind="--fleet", *args):
        """A member, its client, and a subscriber on another member."""
        reader, node = self.cluster(2, kind, "linger", *args)
        self.reader = reader
        inbox, out = self.enterContext(reader.client()), self.enterContext(node.client())
        inbox.call("SUBSCRIBE", "c")
        return node, out, inbox

    def test_by_default_no_invalidation_waits_behind_its_reply(self):
        node, out, inbox = self.pair()
        for i in range(300):
            out.call("PUBLISH", "c", i)
            time.sleep(0.002)
        self.assertEqual([int(inbox.read()[2]) for _ in range(300)], [*range(300)])
        self.assertEqual((lingered(node), counter(self.reader, "net_read_pauses")), (0, 0))

    def test_a_busy_member_reads_once_per_period_and_misses_nothing(self):
        for args in (), ("--io-backend", "epoll"), ("--reactors", 3):
            _, out, inbox = self.pair("--fleet", *args)
            self.reader.call("CONFIG", "SET", "broadcast-linger", 5)
            began, before, n = time.monotonic(), sleeps(self.reader), 0
            for _ in lib.during(1, 0.0002):
                out.call("PUBLISH", "c", n)
                n += 1
            self.assertEqual([int(inbox.read()[2]) for _ in range(n)], [*range(n)])
            slept_n, periods_n = sleeps(self.reader) - before, (time.monotonic() - began) / 0.005
            self.assertTrue(0 < slept_n < 8 * periods_n, (args, n, slept_n, periods_n))

    def test_an_idle_member_reads_at_once_again(self):
        _, out, inbox = self.pair()
        self.reader.call("CONFIG", "SET", "broadcast-linger", 5)

        def pauses_after(messages_n):
            for i in range(messages_n):
                out.call("PUBLISH", "c", i)
            self.assertEqual([int(inbox.read()[2]) for _ in range(messages_n)],
                             [*range(messages_n)])
            return counter(self.reader, "net_read_pauses")
        self.wait(lambda: pauses_after(50) > 0)
        time.sleep(0.3)
        pauses_n = pauses_after(0)
        self.assertEqual(pauses_after(3), pauses_n)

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
