"""The members on which a program runs, and the program's results."""
import pathlib
import re
import socket

import judge
import lib
from lib import resp
from lib.consul_case import CONSUL_PORT, Api
from lib.discovery_case import DNS_PORT, Member
from lib.fleet_case import FleetCase
from lib.network import LossySwitch

PROGRAMS = {}


def program(function):
    PROGRAMS[function.__name__] = function
    return function


def quantile(values, share):
    return sorted(values)[min(int(len(values) * share), len(values) - 1)]


def cpu_ms(node):
    return sum(int(path.read_text().split()[0])
               for path in pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/schedstat")) / 1e6


def peak_mib(node):
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.search(r"VmHWM:\s+(\d+)", status)[1]) / 1024


class Stage(FleetCase):
    """Members get their addresses and ports, and no other flag."""

    def __init__(self):
        super().__init__()
        self.results = {}

    def answer(self, measure, value):
        self.results[measure] = judge.ANSWER, 0, str(value)

    def fault(self, measure, count):
        self.results[measure] = judge.FAULT, 0, int(count)

    def figure(self, measure, value, resolution):
        """Lower is better. A difference below the resolution matters to nobody."""
        self.results[measure] = judge.FIGURE, resolution, value

    def delays(self, seconds):
        self.figure("p50, ms", 1000 * quantile(seconds, 0.5), 1)
        self.figure("p99, ms", 1000 * quantile(seconds, 0.99), 20)

    def costs(self):
        running = [node for node in self.kept if node.alive()]
        self.figure("CPU, ms", sum(map(cpu_ms, running)), 50)
        self.figure("peak memory, MiB", max(map(peak_mib, running)), 4)

    def fleet(self, n, *args):
        """Members on loopback."""
        nodes = [self.keep(lib.Server("hearsayd")) for _ in range(n)]
        for node in nodes:
            node.args = [lib.HEARSAYD, "--fleet", "ordinary", "--bind", "127.0.0.1", "--port",
                         node.port, "--dir", node.dir, "--join", f"127.0.0.1:{nodes[0].port}",
                         *(args if node is nodes[0] else ())]
            node.start()
        self.settle(nodes)
        return nodes

    def agent(self):
        """A lone member with DNS and the Consul API, once it answers."""
        node, = self.fleet(1, "--consul-port", CONSUL_PORT, "--consul-register", "yes",
                           "--dns-port", DNS_PORT)
        node.api, node.address = Api("127.0.0.1"), "127.0.0.1"
        self.wait(lambda: node.api.health("none") == {})
        return node

    def sites(self, round_trip_ms):
        """Two hosts, with that round trip between them."""
        switch = LossySwitch(round_trip_ms / 2000, 0, 0)
        self.addCleanup(switch.close)
        hosts = switch.host(), switch.host()
        switch.start()
        return hosts

    def member(self, host, *args):
        return self.keep(Member(host, "--fleet", "ordinary", "--protected-mode", "no",
                                "--bus-allow", "private", *args)).start()

    def client(self, node, host=None):
        if host is None:
            return self.enterContext(node.client())
        with host.entered():
            sock = socket.create_connection((node.place.address, node.port), 60)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return self.enterContext(resp.Client.over(sock))

    def subscriber(self, node, channel, host=None):
        client = self.client(node, host)
        client.call("SUBSCRIBE", channel)
        return client
