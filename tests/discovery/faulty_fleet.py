"""A fleet at two sites, the faults that it can suffer, and what is true in it meanwhile.

A fault is a generator that acts, and yields the seconds until its next action.
"""
import contextlib
import json
import multiprocessing
import os
import random
import signal
import socket
import struct
import urllib.request

from lib.consul_case import CONSUL_PORT
from lib.daemon import Node
from lib.discovery_case import DNS_PORT, WEB_PORT
from lib.network import LossySwitch

PERMANENT, FAR, WORKERS = (1, 2, 3, 4, 5, 6), (5, 6), (7, 8, 9, 10, 11, 12, 13)
DATABASES, DB_PORT, JOB_PORTS = {3: "primary", 4: "replica"}, 5432, range(9000, 9004)
HOLD_S = 45
A, SRV, SERVFAIL = 1, 33, 2


class Sites(LossySwitch):
    """The hosts in FAR are behind one link. Any host can be unplugged."""

    def __init__(self):
        super().__init__(0, 0, 0)
        self.link_s = multiprocessing.RawValue("d", 0)  # the delay, or negative while it is down
        self.link_loss = multiprocessing.RawValue("d", 0)
        self.is_unplugged = multiprocessing.RawArray("b", 256)

    def path_s(self, a, b):
        delay_s = self.link_s.value if (a in FAR) != (b in FAR) else 0
        return None if delay_s < 0 or self.is_unplugged[a] or self.is_unplugged[b] else delay_s

    def travel_s(self, packet):
        a, b = packet[15], packet[19]
        is_lost = (a in FAR) != (b in FAR) and random.random() < self.link_loss.value
        return None if is_lost else self.path_s(a, b)


def read_name(reply, at):
    """The name at that offset, and the offset after it."""
    labels = []
    while 0 < reply[at] < 0xC0:
        labels.append(reply[at + 1:at + 1 + reply[at]].decode())
        at += 1 + reply[at]
    if reply[at] == 0:
        return ".".join(labels), at + 1
    rest, _ = read_name(reply, struct.unpack_from(">H", reply, at)[0] & 0x3FFF)
    return ".".join([*labels, rest]), at + 2


class Machine(Node):
    """A host with its member and its servers. A server is a socket that accepts connections."""

    def __init__(self, number, host, binary, key):
        super().__init__(port=6379)
        self.number, self.place, self.binary = number, host, binary
        self.servers, self.passing, self.is_paused = {}, {}, False
        self.outages_n = 0
        self.args = ["--dir", self.dir, "--fleet", "prod", "--name", f"m{number}",
                     "--cluster-key-file", key, "--join", *(f"10.0.0.{i}" for i in PERMANENT),
                     "--dns-port", DNS_PORT, "--consul-port", CONSUL_PORT,
                     "--consul-register", "yes", "--service-hold-time", f"{HOLD_S}s",
                     "--service", "web", WEB_PORT]
        self.serve(WEB_PORT, True)
        if number in DATABASES:
            self.args += ["--service", "db", DB_PORT, "tcp", f"tag={DATABASES[number]}"]
            self.serve(DB_PORT, True)
        with host.entered():
            self.resolver = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.resolver.settimeout(30)

    def start(self, *more):
        self.inside, self.program = self.place.inside, (self.binary,)
        return super().start(*more)

    def client(self):
        with self.place.entered():
            return super().client()

    def close(self):
        for sock in (self.resolver, *self.servers.values()):
            sock.close()
        super().close()

    def serve(self, port, is_up):
        self.passing[port] = is_up
        if is_up:
            with self.place.entered():
                self.servers[port] = socket.create_server(("", port))
            self.servers[port].setblocking(False)
        else:
            self.servers.pop(port).close()

    def accept_checks(self):
        for server in self.servers.values():
            with contextlib.suppress(BlockingIOError):
                while True:
                    server.accept()[0].close()

    def register(self, port, is_registered):
        path = "register" if is_registered else f"deregister/job{port}"
        body = json.dumps({"Name": "job", "ID": f"job{port}", "Port": port}).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{CONSUL_PORT}/v1/agent/service/{path}",
                                         body if is_registered else b"", method="PUT")
        with self.place.entered():
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).close()
        self.passing[port] = is_registered

    def ask(self, name, kind):
        """Host numbers for A, or (port, target) for SRV. None for SERVFAIL."""
        query = (struct.pack(">6H", 1, 0, 1, 0, 0, 1)
                 + b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
                 + struct.pack(">BHH", 0, kind, 1))
        self.resolver.sendto(query + struct.pack(">BHHIH", 0, 41, 8192, 0, 0),
                             ("127.0.0.1", DNS_PORT))
        reply, at, records = self.resolver.recv(8192), len(query), []
        for _ in range(struct.unpack_from(">H", reply, 6)[0]):
            at = read_name(reply, at)[1] + 10
            if kind == A:
                records.append(reply[at + 3])
            else:
                records.append((*struct.unpack_from(">H", reply, at + 4),
                                read_name(reply, at + 6)[0]))
            at += struct.unpack_from(">H", reply, at - 2)[0]
        return None if reply[3] & 15 == SERVFAIL else records


class FaultyFleet:
    def __init__(self, case, key, binaries, tell):
        """binaries(i) is the program of host i. tell(text) adds a line to the time line."""
        self.tell, self.busy, self.started = tell, set(), set()
        self.sites, self.machines = Sites(), {}
        case.addCleanup(self.sites.close)
        hosts = {i: self.sites.host() for i in PERMANENT + WORKERS}
        self.sites.start()  # first, or the relay's process would keep the servers' sockets open
        for i, host in hosts.items():
            self.machines[i] = case.keep(Machine(i, host, binaries(i), key))

    def start(self, *hosts):
        for i in hosts:
            self.sites.is_unplugged[i] = False
            self.machines[i].start()
            self.started.add(i)

    def running(self):
        return {i for i, m in self.machines.items() if m.process and not m.is_paused}

    def reached_by(self, i):
        return {k for k in self.running() if k == i or self.sites.path_s(i, k) is not None}

    def passing(self):
        return {(i, port): passes for i in self.started
                for port, passes in self.machines[i].passing.items()}

    @contextlib.contextmanager
    def some(self, rng, n, among=PERMANENT):
        """Up to n hosts whose members suffer no other fault."""
        free = [i for i in among if i not in self.busy]
        hosts = rng.sample(free, min(n, len(free)))
        self.busy.update(hosts)
        yield hosts
        self.busy.difference_update(hosts)

    def freeze(self, hosts, is_paused):
        self.tell(f"{hosts} {'pause' if is_paused else 'resume'}")
        for i in hosts:
            self.sites.is_unplugged[i] = self.machines[i].is_paused = is_paused
            os.kill(self.machines[i].process.pid, signal.SIGSTOP if is_paused else signal.SIGCONT)

    def set_link(self, delay_s):
        self.tell("the link is down" if delay_s < 0 else f"the link has a delay of {delay_s} s")
        self.sites.link_s.value = delay_s

    # ---- faults ----

    def flapping_link(self, rng):
        delay_s = self.sites.link_s.value
        flap = rng.choice([6, 10]), rng.choice([4, 8])
        for down_s, up_s in flap, flap, (rng.choice([15, 60]), 12):
            self.set_link(-1)
            yield down_s
            self.set_link(delay_s)
            yield up_s

    def slow_link(self, rng):
        self.set_link(rng.choice([0, 0.05, 0.1]))
        yield rng.choice([5, 20])

    def lossy_link(self, rng):
        self.sites.link_loss.value = loss = rng.choice([0.005, 0.02, 0.05])
        self.tell(f"the link loses {loss:.1%} of its packets")
        yield rng.choice([20, 40])
        self.sites.link_loss.value = 0

    def pauses(self, rng):
        with self.some(rng, rng.choice([1, 1, 2]), rng.choice([PERMANENT, DATABASES])) as hosts:
            for _ in range(rng.choice([1, 2, 3])):
                self.freeze(hosts, True)
                yield rng.choice([2, 7, 7])
                self.freeze(hosts, False)
                yield rng.choice([2, 4])
            yield 12

    def outage(self, rng, hosts, kind):
        self.tell(f"{hosts} {kind}")
        for i in hosts:
            self.sites.is_unplugged[i] = kind == "vanish"
        for i in hosts:
            self.machines[i].stop(signal.SIGTERM if kind == "leave" else signal.SIGKILL)
            self.machines[i].outages_n += 1
        yield rng.choice([1, 8, 20])

    def restarts(self, rng):
        with self.some(rng, rng.choice([1, 1, 2, 4])) as hosts:
            yield from self.outage(rng, hosts, rng.choice(["leave", "crash", "vanish"]))
            self.tell(f"{hosts} start")
            self.start(*hosts)
            yield 5

    def short_lives(self, rng):
        with self.some(rng, rng.choice([2, 5, 7]), WORKERS) as hosts:
            self.tell(f"{hosts} start with empty directories")
            for i in hosts:
                with contextlib.suppress(FileNotFoundError):
                    os.unlink(f"{self.machines[i].dir}/nodes.conf")
            self.start(*hosts)
            yield rng.choice([3, 12])
            yield from self.outage(rng, hosts, rng.choice(["leave", "vanish", "vanish"]))

    def failing_server(self, rng):
        i, port = rng.choice([*((i, WEB_PORT) for i in PERMANENT),
                              *((i, DB_PORT) for i in DATABASES)])
        for down_s in rng.choice([[14], [2, 2, 2, 2]]):
            for is_up, seconds in (False, down_s), (True, 2):
                self.tell(f"the server {(i, port)} {'works' if is_up else 'fails'}")
                self.machines[i].serve(port, is_up)
                yield seconds

    def registrations(self, rng):
        """One member changes its registrations six times a second, and then rests."""
        i = rng.choice(PERMANENT)
        machine = self.machines[i]
        self.tell(f"{i} registers and deregisters")
        for _ in range(rng.choice([3, 90])):
            port = rng.choice(JOB_PORTS)
            if i in self.running():
                machine.register(port, not machine.passing.get(port))
            yield 1 / 6
        yield 3

    def replacements(self, rng, binaries):
        """Restarts one member after another with each of the programs in turn."""
        for binary in binaries:
            for i in PERMANENT:
                self.tell(f"{i} restarts as {binary}")
                self.machines[i].stop()
                yield 0  # the judges must see the outage
                self.machines[i].binary = binary
                self.start(i)
                yield rng.choice([3, 6])
            yield 12
