"""Publishers and subscribers on the machines of a FaultyFleet, which check order and loss.

Each machine publishes one stream of numbers. A crash may lose a stream's last messages, so a new
stream begins after each outage. A stream continues across an upgrade.
"""
import collections
import itertools
import math
import random
import threading
import time

EVENTS = "__hearsay__:+missed"


class Inbox:
    """What one connection has received. No I/O."""

    def __init__(self, unconfirmed):
        self.unconfirmed, self.last, self.excused_n = unconfirmed, {}, 0

    def missed(self, n):
        self.excused_n += n

    def receive(self, stream, number):
        """Returns what is wrong, or None."""
        last, self.last[stream] = self.last.get(stream, number - 1), number
        if number <= last:
            return f"Order: {number} of {stream} follows {last}"
        lost_n = sum((stream, k) not in self.unconfirmed for k in range(last + 1, number))
        if lost_n > self.excused_n:
            return f"Loss: {number} of {stream} follows {last}, without +missed"
        self.excused_n -= lost_n
        return None


class Streams:
    def __init__(self, machines, seed, report):
        """report(i, name, problems) is called from several threads."""
        self.report, self.ended = report, threading.Event()
        self.unconfirmed, self.newest, self.inboxes = set(), {}, {}
        self.numbers = collections.defaultdict(itertools.count)
        self.counts = collections.Counter()
        for machine, role in itertools.product(machines, (self.publish, self.follow, self.visit)):
            rng = random.Random(f"{seed} {machine.number} {role.__name__}")
            threading.Thread(target=self.reconnect, args=(role, machine, rng), daemon=True).start()

    def reconnect(self, role, machine, rng):
        """Only the end of the member's process may end a connection."""
        while not self.ended.wait(0.1):
            process, is_connected = machine.process, False
            try:
                with machine.client() as client:
                    client.sock.settimeout(None)
                    is_connected = True
                    role(machine, client, rng)
            except OSError as error:
                if is_connected and process and not self.sees_end(machine, process):
                    self.report(machine.number, role.__name__, [f"Closed: {error}"])
            except Exception as error:  # a thread's exception would not fail the test
                self.report(machine.number, role.__name__, [f"Error: {error!r}"])

    def sees_end(self, machine, process):
        return any(self.ended.wait(0.1) or machine.process is not process for _ in range(150))

    def publish(self, machine, client, rng):
        """A trickle, with bursts that are dense enough to share frames."""
        stream = f"{machine.number}.{machine.outages_n}"
        while not self.ended.wait(rng.expovariate(4)):
            for _ in range(300 if rng.random() < 0.005 else 1):
                message = stream, next(self.numbers[stream])
                padding = "x" * (20_000 if rng.random() < 0.005 else 100)
                self.unconfirmed.add(message)
                client.call("PUBLISH", "c", f"{stream} {message[1]} {padding}")
                self.unconfirmed.remove(message)
                self.newest[machine.number] = message
                self.counts["published"] += 1
                time.sleep(0.001)

    def read(self, machine, client, inbox, until):
        while time.monotonic() < until and not self.ended.is_set():
            kind, *_, channel, text = client.read()
            if not kind.endswith("message"):
                continue
            words = text.split()
            if channel == EVENTS:
                missed_n = int(words[-1].removeprefix("n="))
                inbox.missed(missed_n)
                self.counts["reported as missed"] += missed_n
            else:
                self.counts["received"] += 1
                if problem := inbox.receive(words[0], int(words[1])):
                    self.report(machine.number, "subscriber", [problem])

    def follow(self, machine, client, _):
        inbox = self.inboxes[machine.number] = Inbox(self.unconfirmed)
        client.call("SUBSCRIBE", EVENTS, "c")
        self.read(machine, client, inbox, math.inf)

    def visit(self, machine, client, rng):
        """Subscribes for a few seconds, and sometimes stalls first."""
        client.call("SUBSCRIBE", EVENTS)
        client.call(rng.choice(["SUBSCRIBE", "PSUBSCRIBE"]), "c")
        self.counts["visits"] += 1
        time.sleep(rng.choice([0, 0, 0, 5]))
        self.read(machine, client, Inbox(self.unconfirmed), time.monotonic() + rng.uniform(0, 2))

    def have_arrived(self, messages):
        return all(inbox.last.get(stream, -1) >= number
                   for inbox in self.inboxes.values() for stream, number in messages)
