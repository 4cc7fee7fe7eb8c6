"""The programs of a whole fleet, while its operator restarts, loses, adds and removes members and
rotates the key.

Thirty encrypted members run in three zones. On each member, one program publishes, one subscribes,
and one watches a service through the Consul API. Further programs make calls and resolve names.
No event touches the steady members, so only their programs are judged.
"""
import collections
import contextlib
import http.client
import itertools
import signal
import subprocess
import threading
import time

import lib
from lib import resp
from lib.consul_case import CONSUL_PORT, Api
from lib.discovery_case import DNS_PORT, WEB, answers, host
from stage import program, quantile
from traffic import beside

MEMBERS_N, STEADY_N, ZONES_N = 30, 22, 3
PORT = 7380
WARM_UP_S = 10  # a stream's window fills only after many messages
BURST = resp.encode("PUBLISH", "unread", "m" * 100) * 5  # sent 20 times per second


class Fleet:
    """The members, and what their programs have seen during each event."""

    def __init__(self, stage):
        self.stage, self.event, self.has_ended = stage, None, threading.Event()
        self.waits, self.faults = collections.defaultdict(list), collections.Counter()
        self.key_file, self.threads = stage.directory() / "fleet.key", []
        self.keys = [subprocess.check_output([lib.CTL, "keygen"], text=True) for _ in range(2)]
        self.key_file.touch(0o600)
        self.key_file.write_text(self.keys[0])
        self.members = [self.member(number) for number in range(1, MEMBERS_N + 1)]
        self.steady, self.others = self.members[:STEADY_N], self.members[STEADY_N:]
        self.published = {}  # the time of each registration of the service `beacon`
        self.complete = set()  # the members whose subscribers have seen the end of every stream

    def member(self, number):
        node = self.stage.keep(lib.Server("hearsayd", port=PORT))
        node.host = node.address = host(number)
        node.api = Api(node.host)
        node.args = [
            lib.HEARSAYD, "--fleet", "ordinary", "--bind", node.host, "--port", PORT,
            "--dir", node.dir, "--join", f"{host(1)}:{PORT}", "--cluster-key-file", self.key_file,
            "--availability-zone", f"z{number % ZONES_N}", "--service", "web", 8080, "none",
            "--consul-port", CONSUL_PORT, "--consul-bind", node.host, "--consul-register", "yes",
            "--dns-port", DNS_PORT, "--dns-bind", node.host]
        return node.start()

    def waited(self, node, measure, since):
        if node in self.steady:
            self.waits[self.event, measure].append(time.monotonic() - since)

    def saw(self, node, fault, count):
        self.faults[fault] += count * (node in self.steady)

    def every(self, seconds):
        """Yields 0, 1, 2 and so on, until the last event has ended."""
        return itertools.takewhile(lambda _: not self.has_ended.wait(seconds), itertools.count())

    def run(self, function, node):
        """As real programs do, this one connects again if its member has gone away."""
        def persist():
            for _ in self.every(0.05):
                with contextlib.suppress(OSError, resp.Error, http.client.HTTPException,
                                         AssertionError):
                    function(self, node)
                self.saw(node, "errors and closed connections", not self.has_ended.is_set())
        self.threads.append(beside(persist))

    def lacks_steady_hosts(self, addresses):
        return not {node.host for node in self.steady} <= set(addresses)


def publisher(fleet, node):
    with node.client() as client:
        for turn in fleet.every(0.05):
            began = time.monotonic()
            client.send(BURST)
            for _ in range(5):
                client.read()
            if turn % 10 == 0 and node in fleet.steady:
                client.call("PUBLISH", "news", f"{node.host} {turn // 10} {began}")
            fleet.waited(node, "PUBLISH", began)
        if node in fleet.steady:
            client.call("PUBLISH", "news", node.host)  # the end of this stream


def subscriber(fleet, node):
    newest, open_n = {}, STEADY_N
    with node.client() as client:
        client.call("SUBSCRIBE", "news")
        while open_n > 0 and (node in fleet.steady or not fleet.has_ended.is_set()):
            sender, *words = client.read()[2].split()
            if not words:
                open_n -= 1
                continue
            number, sent = int(words[0]), float(words[1])
            fleet.saw(node, "gaps and duplicates", number != newest.get(sender, number - 1) + 1)
            newest[sender] = number
            fleet.waited(node, "delivery", sent)
    fleet.complete.add(node)


def beacon(fleet, node):
    """The last change ends the watchers."""
    for turn in fleet.every(0.5):
        fleet.published[9000 + turn] = time.monotonic()
        node.api.register(Name="beacon", Port=9000 + turn)
    node.api.register(Name="beacon", Port=1)


def watcher(fleet, node):
    index, seen = 0, None
    while not fleet.has_ended.is_set():
        index, entries = node.api.indexed(f"health/service/beacon?index={index}")
        port = entries[0]["Service"]["Port"] if entries else None
        if port != seen and seen is not None and seen + 1 in fleet.published:
            fleet.waited(node, "watch", fleet.published[seen + 1])
        seen = port


def resolver(fleet, node):
    for _ in fleet.every(0.25):
        listed = [entry["Node"]["Address"] for entry in node.api.get("health/service/web?passing")]
        fleet.saw(node, "answers without a steady host",
                  fleet.lacks_steady_hosts(listed) + fleet.lacks_steady_hosts(
                      answers(node, "+tcp", WEB)))


def server(fleet, node):
    with node.client() as inbox, node.client() as outbox:
        inbox.call("SUBSCRIBE", "request")
        while (message := inbox.read()[2]) != "end":
            outbox.call("PUBLISH", "reply", message)


def caller(fleet, node):
    with node.client() as inbox, node.client() as outbox:
        inbox.call("SUBSCRIBE", "reply")
        for turn in fleet.every(0.02):
            began = time.monotonic()
            outbox.call("PUBLISH", "request", turn)
            fleet.saw(node, "wrong replies", int(inbox.read()[2]) != turn)
            fleet.waited(node, "call", began)
        outbox.call("PUBLISH", "request", "end")


def restart(fleet):
    for node in fleet.others[:6]:
        node.stop(signal.SIGUSR2)
        node.start()
        time.sleep(1.5)


def crash(fleet):
    fleet.others[6].kill()
    time.sleep(5)


def join(fleet):
    node = fleet.member(MEMBERS_N + 1)
    for function in publisher, subscriber, watcher:
        fleet.run(function, node)
    time.sleep(3)


def leave(fleet):
    fleet.others[7].stop()
    time.sleep(2)


def rotation(fleet):
    old, new = fleet.keys
    for text in old + new, new + old, new:
        fleet.key_file.write_text(text)
        for node in filter(lib.Server.alive, fleet.stage.kept):
            node.process.send_signal(signal.SIGHUP)
        time.sleep(1.5)


@program
def a_fleet_during_events(stage):
    fleet = Fleet(stage)
    stage.settle(fleet.members)
    stage.wait(lambda: all(node.api.health("web") for node in fleet.members))
    for function, node in itertools.product((subscriber, publisher, watcher), fleet.members):
        fleet.run(function, node)
    for node, function in zip(fleet.steady[1:], (server, beacon, resolver)):
        fleet.run(function, node)
    time.sleep(WARM_UP_S)
    fleet.run(caller, fleet.steady[5])
    for event in restart, crash, join, leave, rotation:
        fleet.event = event.__name__
        event(fleet)
    fleet.has_ended.set()
    deadline = time.monotonic() + 30
    for thread in fleet.threads:
        thread.join(max(0, deadline - time.monotonic()))
    stage.fault("subscribers without all messages", len({*fleet.steady} - fleet.complete))
    for fault, count in sorted(fleet.faults.items()):
        stage.fault(fault, count)
    for (event, measure), seconds in sorted(item for item in fleet.waits.items() if item[0][0]):
        stage.figure(f"{event}: {measure} p99, ms", 1000 * quantile(seconds, 0.99), 100)
        stage.figure(f"{event}: longest {measure}, ms", 1000 * max(seconds), 500)
