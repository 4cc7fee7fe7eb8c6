"""Fleets on hosts with firewalls, for the tests of `status` and `why`."""
import subprocess

from lib.discovery_case import HTTP_PORT, DiscoveryCase, Member, get
from lib.fleet_case import CTL
from lib.network import Switch

PROHIBITED = "reject with icmpx type admin-prohibited"


def as_map(pairs):
    return dict(zip(pairs[::2], pairs[1::2]))


def ctl(node, *words):
    return subprocess.run([*node.inside, CTL, *words], capture_output=True, text=True, timeout=60,
                          check=False)


def problems(node):
    health = as_map(as_map(node.call("HEARSAY", "STATUS"))["health"])
    return {p["code"]: p["evidence"] for p in map(as_map, health["problems"])}


def page(node, path):
    with node.place.entered():
        return get(f"http://127.0.0.1:{HTTP_PORT}/{path}")


def firewall(host, rule, hook="input"):
    host.run("nft", "-f", "-", text="flush ruleset\ntable inet test { chain rules { "
             f"type filter hook {hook} priority 0; {hook[0]}ifname eth0 {rule}; }}; }}")


class Hosts(DiscoveryCase):
    ipv6 = False

    def start(self, host, *args):
        return self.keep(Member(host, "--fleet", "prod", "--metrics-port", HTTP_PORT,
                                "--bus-allow", "private",
                                "--join", "[fd00::1]" if self.ipv6 else "10.0.0.1", *args)).start()

    def fleet(self, zones, switch=None):
        self.switch = switch or Switch(self.ipv6)
        self.addCleanup(self.switch.close)
        hosts = [self.switch.host() for _ in zones]
        self.switch.start()
        nodes = [self.start(h, "--availability-zone", zone) for h, zone in zip(hosts, zones)]
        self.settle(nodes)
        return nodes
