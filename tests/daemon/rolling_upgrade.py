#!/usr/bin/env python3
"""rolling_upgrade.py OLD_HEARSAYD: a fleet with a key is upgraded and downgraded member by member.

`tools/dev previous` runs this with the previous release.
"""
import collections
import contextlib
import itertools
import os
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

import lib
from lib.daemon import HEARSAYD
from lib.fleet_case import CTL, FleetCase, events, join, my_id, states
from lib.systemd import Unit

OLD = sys.argv.pop(1)
SIZE = 8
ZONED_SIZE = 20  # enough for links within zones
SUPPLIED_S = 7  # after which the newest member's neighbours spare it the announcements


def services(node):
    reply = node.call("HEARSAY", "SERVICES")
    return len(reply) if isinstance(reply, list) else None


def losses(node):
    """The test subscribes before a member has joined, which `+missed` reports with n=0."""
    lines = node.call("HEARSAY", "EVENTS", "LAST", 4096).splitlines()
    return [line for line in lines if "+missed" in line.split() and "n=0" not in line.split()]


class Subscriber(threading.Thread):
    """Collects the numbers that one process delivers, by channel."""

    def __init__(self, node, channels=("old", "new")):
        super().__init__(daemon=True)
        self.numbers = collections.defaultdict(list, {channel: [] for channel in channels})
        sock = node.connect(None)
        sock.sendall(lib.resp.encode("PSUBSCRIBE", "[no]*"))
        self.reader = lib.resp.Reader(sock.makefile("rb"))
        sock.close()
        self.reader.read()
        self.start()

    def run(self):
        with self.reader.file:
            while self.reader.file.peek():
                _, _, channel, message = self.reader.read()
                self.numbers[channel].append(int(message))


class Releases(FleetCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        key = os.path.join(folder.name, "key")
        with open(os.open(key, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
            file.write(subprocess.check_output([CTL, "keygen"]))
        self.flags = ("--fleet", "prod", "--cluster-key-file", key, "--service", "web", 80, "none")

    def settle(self, nodes):
        super().settle(nodes)
        self.wait(lambda: all(services(node) == len(nodes) for node in nodes), 30)


class PlannedRestart(Releases):
    def test_planned_restarts_keep_sockets_and_results_on_the_way_up_and_down(self):
        first, = self.cluster(1, *self.flags, program=(OLD,))
        backend = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        node = self.node(*self.flags, *join(first), "--fleet-restart-grace", "2min", "--service",
                         "db", backend.getsockname()[1], "/", "timeout=50s", program=(OLD,))
        unit = self.enterContext(contextlib.closing(Unit(node)))
        node.start()
        with backend.accept()[0] as probe:  # no later probe gets a reply
            probe.recv(4096)
            probe.sendall(b"HTTP/1.0 200 OK\r\n\r\n")
        self.wait(lambda: "passing" in str(first.call("HEARSAY", "SERVICES", "db")))
        for program in HEARSAYD, HEARSAYD, OLD:
            self.wait(unit.is_ready)
            node.stop(signal.SIGUSR2)
            with node.connect() as waiting:
                waiting.sendall(b"HEARSAY SERVICES db\r\n")
                node.program = (program,)
                node.start()
                self.assertIn(b"passing", waiting.recv(4096))
        self.assertFalse({"+left", "+pfail", "+fail"} & set(events(first)))

    def test_the_checkpoint_keeps_the_answers_on_the_way_up_and_down(self):
        """No peer runs, so only the checkpoint has the list."""
        def answers():
            return states(node), node.call("HEARSAY", "SERVICES")

        nodes = node, *peers, lost = self.cluster(
            4, *self.flags, "--fleet-restart-grace", "2min", program=(OLD,))
        lost_id = my_id(lost)
        lost.stop(signal.SIGKILL)
        self.wait(lambda: states(node)[lost_id] == "fail")
        for peer in peers:
            peer.stop(signal.SIGUSR2)
        self.wait(lambda: "member-failed" in str(answers()))
        before = answers()
        self.assertEqual((sorted(before[0].values()), len(before[1])),
                         (["fail", "ok", "ok", "ok"], len(nodes)))
        for program in HEARSAYD, OLD:
            node.stop(signal.SIGUSR2)
            node.program = (program,)
            node.start()
            self.wait(lambda: services(node) is not None)
            self.assertEqual(answers(), before)


class RollingUpgrade(Releases):
    def test_no_member_fails_on_the_way_up_or_down(self):
        nodes = self.cluster(SIZE, *self.flags, program=(OLD,))
        ids = [my_id(node) for node in nodes]
        for program in HEARSAYD, OLD:
            for node in nodes:
                self.assertFalse({"+pfail", "+fail"} & set(events(node)))
                node.stop()
                node.program = (program,)
                node.start()
                self.settle(nodes)
        self.assertEqual([my_id(node) for node in nodes], ids)

    def test_a_mixed_fleet_admits_members_and_detects_failures(self):
        nodes = self.cluster(1, *self.flags, program=(OLD,))
        for k in range(SIZE - 1):  # each version joins through each version
            program = (HEARSAYD, HEARSAYD, OLD, OLD)[k % 4]
            nodes.append(self.node(*self.flags, *join(nodes[-1]), program=(program,)).start())
            self.settle(nodes)
        for victim in nodes[2:4]:
            victim_id, others = my_id(victim), [node for node in nodes if node is not victim]
            for how in signal.SIGSTOP, signal.SIGKILL:
                victim.process.send_signal(how)
                self.wait(lambda i=victim_id, o=others: all(states(n)[i] == "fail" for n in o), 15)
                victim.stop(signal.SIGKILL)
                victim.start()
                self.settle(nodes)
        time.sleep(10)
        self.assertEqual(events(nodes[0]).count("+fail"), 4)
        self.assertEqual(events(nodes[1]).count("+fail"), 4)

    def test_a_mixed_fleet_loses_no_message_or_change_on_the_way_up_or_down(self):
        nodes = []
        for k in range(ZONED_SIZE):
            nodes.append(self.node(*self.flags, "--availability-zone", f"zone{k % 2}",
                                   *(join(nodes[0]) if nodes else ()),
                                   program=(HEARSAYD if k == 1 else OLD,)).start())
        self.settle(nodes)
        subscribers = {node: Subscriber(node) for node in nodes}
        turns, ended, stopped = itertools.count(), threading.Event(), []

        def publish():
            turn = next(turns)
            for node, channel in zip(nodes, ("old", "new")):
                node.call("PUBLISH", channel, turn)
            return turn

        def keep_publishing():
            while not ended.wait(0.02):
                publish()

        publisher = threading.Thread(target=keep_publishing)
        publisher.start()
        self.addCleanup(ended.set)
        for program, node in itertools.product((HEARSAYD, OLD), nodes[2:]):
            self.wait(lambda: all(all(s.numbers.values()) for s in subscribers.values()))
            self.assertEqual(losses(node), [])
            node.stop()
            stopped.append(subscribers[node])
            node.program = (program,)
            subscribers[node] = Subscriber(node.start())
            self.settle(nodes)
            tag = ("turn", str(len(stopped)))
            for origin in nodes[:2]:
                origin.call("HEARSAY", "TAG", "SET", *tag)
            self.wait(lambda t=tag: all(
                len(n.call("HEARSAY", "MEMBERS", "TAG", *t)) == 2 for n in nodes))
        ended.set()
        publisher.join()
        last = publish()
        for node, subscriber in subscribers.items():
            self.wait(lambda s=subscriber: all(v[-1:] == [last] for v in s.numbers.values()))
            self.assertEqual(losses(node), [])
        for subscriber in *stopped, *subscribers.values():
            for numbers in subscriber.numbers.values():
                self.assertEqual(numbers, list(range(numbers[0], numbers[-1] + 1)))


class AllPublish(Releases):
    """Each process publishes on a channel of its own, in turns with all other processes."""

    def setUp(self):
        super().setUp()
        self.lock, self.processes = threading.Lock(), itertools.count()
        self.channels, self.subscribers, self.stopped = {}, {}, []
        self.counts = collections.Counter()

    def member(self, program, nodes):
        return self.node(*self.flags, "--availability-zone", f"zone{len(nodes) % 2}",
                         *(join(nodes[0]) if nodes else ()), program=(program,)).start()

    def take_part(self, node):
        """From now on, the process is owed every message."""
        subscriber = Subscriber(node, ())
        with self.lock:
            subscriber.owed_from = self.counts.copy()
            self.subscribers[node] = subscriber
            self.channels[node] = f"node{next(self.processes)}"

    def keep_publishing(self, ended):
        while not ended.is_set():
            for node in list(self.subscribers):
                with self.lock:
                    if channel := self.channels.get(node):
                        node.call("PUBLISH", channel, self.counts[channel])
                        self.counts[channel] += 1
                ended.wait(0.01)

    def expect_all_messages(self, node):
        subscriber = self.subscribers[node]
        with self.lock:
            owed = self.counts - subscriber.owed_from
        self.wait(lambda: all(
            subscriber.owed_from[channel] in subscriber.numbers[channel] and
            subscriber.owed_from[channel] + n - 1 in subscriber.numbers[channel]
            for channel, n in owed.items()), 20)
        self.assertEqual(losses(node), [])

    def restart(self, node, program, nodes):
        with self.lock:
            del self.channels[node]
        self.expect_all_messages(node)
        node.stop()
        self.stopped.append(self.subscribers[node])
        node.program = (program,)
        node.start()
        self.settle(nodes)
        self.take_part(node)

    def test_no_message_is_lost_or_repeated_on_the_way_up_or_down(self):
        nodes = []
        for _ in range(ZONED_SIZE):
            nodes.append(self.member(OLD, nodes))
        self.settle(nodes)
        for node in nodes:
            self.take_part(node)
        ended = threading.Event()
        publisher = threading.Thread(target=self.keep_publishing, args=(ended,))
        publisher.start()
        self.addCleanup(ended.set)
        for node in nodes:
            self.restart(node, HEARSAYD, nodes)
        time.sleep(SUPPLIED_S)
        nodes.append(self.member(OLD, nodes))
        self.settle(nodes)
        self.take_part(nodes[-1])
        for node in nodes[:-1]:
            self.restart(node, OLD, nodes)
        ended.set()
        publisher.join()
        for node in nodes:
            self.expect_all_messages(node)
        for subscriber in *self.stopped, *self.subscribers.values():
            for numbers in filter(None, subscriber.numbers.values()):
                self.assertEqual(numbers, list(range(numbers[0], numbers[-1] + 1)))


if __name__ == "__main__":
    lib.main()
