#!/usr/bin/env python3
"""Measures service discovery in a fleet of real processes with default settings.

Prints how fast another member's DNS follows each change, and an idle member's cost.
"""
import argparse
import pathlib
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import typing

from churn import SEEDS, Fleet
from crowd import Failed, call, enter_namespaces, host, report

DNS_PORT, WEB_PORT = 8600, 8080
OBSERVER, WEBS = SEEDS, range(SEEDS + 1, SEEDS + 4)
QUERY = b"\0\1\0\0\0\1\0\0\0\0\0\0\3web\7service\7hearsay\0\0\1\0\1"
CALM_S = 2


def listed() -> list[int]:
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.settimeout(5)
        udp.sendto(QUERY, (host(OBSERVER), DNS_PORT))
        reply = udp.recv(512)
    return [i for i in WEBS if socket.inet_aton(host(i)) in reply]


def spread(values: list[float]) -> str:
    return f"{statistics.median(values):.2f} ({min(values):.2f} to {max(values):.2f})"


def listen(i: int) -> socket.socket:
    return socket.create_server((host(i), WEB_PORT), backlog=4096)


class Discovery(Fleet):
    """Three members have a checked web server. The others announce a service without a check."""

    def spawn(self, i: int, command: list[str]) -> None:
        service = f"web {WEB_PORT}" if i in WEBS else f"other-{i % 50} 80 none"
        super().spawn(i, [*command, f"--service={service}", f"--dns-port={DNS_PORT}",
                          f"--dns-bind={host(i)}"])

    def await_all(self) -> None:
        self.wait(lambda: listed() == list(WEBS), "DNS lists all web servers")
        time.sleep(CALM_S)

    def time_removal(self, name: str, remove: typing.Callable[[int], object],
                     restore: typing.Callable[[int], object]) -> None:
        times = []
        for i in WEBS:
            began = time.monotonic()
            remove(i)
            self.wait(lambda: i not in listed(), name, pause=0.005)
            times.append(time.monotonic() - began)
            time.sleep(CALM_S)
            restore(i)
            self.await_all()
        report(f"{name}, s", spread(times))

    def restart(self, i: int) -> None:
        self.processes[i].wait()
        self.start(i)

    def time_drain(self, name: str) -> None:
        self.time_removal(name, lambda i: call(i, "HEARSAY DRAIN"),
                          lambda i: call(i, "HEARSAY UNDRAIN"))

    def run(self) -> None:
        webs = {i: listen(i) for i in WEBS}
        for i in range(self.n):
            self.start(i)
        self.settle()
        self.await_all()
        time.sleep(self.options.calm)
        seconds, (cpu_ms, *_) = self.measure(lambda: time.sleep(10))
        self.report_sizes(f"idle, {cpu_ms / seconds:.2f} ms of CPU a second")
        self.time_removal("a service stops", lambda i: webs[i].close(),
                          lambda i: webs.update({i: listen(i)}))
        self.time_drain("drain")
        self.time_removal("SIGTERM", lambda i: self.processes[i].terminate(), self.restart)
        self.time_removal("SIGKILL", lambda i: self.processes[i].kill(), self.restart)
        for i in [i for i in self.processes if i != OBSERVER and i not in WEBS][:self.n * 2 // 3]:
            self.processes[i].kill()
        self.time_drain("drain after two thirds died")


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("nodes", type=int, help="at least 10")
    p.add_argument("--build", default="build", metavar="DIR", help="has the programs (build)")
    p.set_defaults(calm=15, reserve=1, key=False, args="")
    options = p.parse_args()
    if options.nodes < 10:
        p.error("use at least 10 nodes")
    enter_namespaces()
    with tempfile.TemporaryDirectory(prefix="hearsay-discovery-") as scratch:
        fleet = Discovery(options, pathlib.Path(scratch))
        fleet.sample = list(WEBS)
        try:
            fleet.run()
        except (Failed, OSError, subprocess.CalledProcessError) as e:
            sys.exit(f"discovery.py: {e}")
        finally:
            fleet.end()


if __name__ == "__main__":
    main()
