#!/usr/bin/env python3
"""What each listing costs a member of a large, changing fleet. Prints one line of JSON per listing,
and then the slowest heartbeat of the whole run. HS_PEERS sets the size (default 16000)."""
import collections
import http.client
import json
import os
import pathlib
import re
import socket
import subprocess
import threading
import time

import lib
from large_fleet import LargeFleetCase
from lib.consul_case import CONSUL_PORT
from lib.discovery_case import HTTP_PORT, ctl_command
from lib.resp import encode

PEERS = int(os.environ.get("HS_PEERS", "16000"))
DURATION_S = int(os.environ.get("HS_DURATION_S", "60"))
COMMANDS = ("HEARSAY SERVICES", "HEARSAY SERVICES * SUMMARY", "HEARSAY MEMBERS", "HEARSAY STATUS",
            "HEARSAY LINKS", "CLUSTER LINKS")
PAGES = ("/api/prometheus-sd", "/api/services", "/api/cluster", "/metrics")
CONSUL = ("health/state/any", "catalog/services", "catalog/nodes", "agent/members")


def fetch(node, port, path):
    connection = http.client.HTTPConnection(node.address, port, timeout=120)
    connection.request("GET", path)
    reply = connection.getresponse()
    assert reply.status == 200, (path, reply.status, reply.read())
    size = sum(map(len, iter(lambda: reply.read(1 << 20), b"")))
    connection.close()
    return size


def call(node, command):
    with socket.create_connection((node.address, node.port), timeout=120) as s:
        s.sendall(encode(*command.split()) + encode("QUIT"))
        assert s.recv(1) != b"-", s.recv(1000)
        return sum(map(len, iter(lambda: s.recv(1 << 20), b"")))


def listing_of_ctl(node):
    subprocess.run(ctl_command(node, "services"), stdout=subprocess.DEVNULL, check=True)
    return None


def memory_mib(node, field):
    text = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.search(field + r":\s+(\d+)", text)[1]) / 1024


def cpu_ms(node):
    """By the name of the thread."""
    return collections.Counter({
        (task / "comm").read_text().strip(): int((task / "schedstat").read_text().split()[0]) / 1e6
        for task in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()})


class Listings(LargeFleetCase):
    def measure(self, node, name, read):
        is_done, probes = threading.Event(), []

        def probe():
            while not is_done.wait(0.02):
                start = time.monotonic()
                fetch(node, HTTP_PORT, "/healthz")
                probes.append(time.monotonic() - start)

        time.sleep(0.2)  # the member frees the last reply
        cpu = cpu_ms(node)
        pathlib.Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")
        before, start = memory_mib(node, "VmRSS"), time.monotonic()
        prober = self.later(probe)
        try:
            size = read()
        finally:
            is_done.set()
        prober.result()
        print(json.dumps({"listing": name, "seconds": round(time.monotonic() - start, 2),
                          "reply_mib": size and round(size / 2**20, 1),
                          "extra_mib": round(memory_mib(node, "VmHWM") - before, 1),
                          "healthz_max_ms": round(1000 * max(probes, default=0)),
                          "cpu_ms": {name: round(ms - cpu[name])
                                     for name, ms in cpu_ms(node).items()
                                     if ms - cpu[name] >= 5}}), flush=True)

    def test_listings(self):
        node = self.large_fleet(PEERS, 16, "--warmup", "1s", "--duration", f"{DURATION_S}s",
                                "--json", "-")
        time.sleep(DURATION_S / 2 + 4)  # the load tool measures an idle fleet first
        for command in COMMANDS:
            self.measure(node, command, lambda c=command: call(node, c))
        for path in PAGES:
            self.measure(node, path, lambda p=path: fetch(node, HTTP_PORT, p))
        for path in CONSUL:
            self.measure(node, "/v1/" + path, lambda p=path: fetch(node, CONSUL_PORT, "/v1/" + p))
        self.measure(node, "hearsayctl services", lambda: listing_of_ctl(node))
        self.assertIsNone(node.load.poll(), "the load has ended early; raise HS_DURATION_S")
        output = node.load.stdout.read()
        print(json.dumps({"heartbeat_max_ms": json.loads(output)["heartbeat_max_ms"]}))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
