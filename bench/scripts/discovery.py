#!/usr/bin/env python3
"""Measures service discovery in a fleet of real processes with default settings.

Prints how fast another member's DNS follows each change, an idle member's cost, and the CPU time
per DNS answer beside dnsmasq. Needs Debian's dnsperf and dnsmasq-base.
"""
import argparse
import pathlib
import re
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import typing

from churn import SEEDS, Fleet
from crowd import Failed, call, enter_namespaces, host, number, report

DNS_PORT, CONTROL_PORT, WEB_PORT = 8600, 5353, 8080
OBSERVER, WEBS = SEEDS, range(SEEDS + 1, SEEDS + 4)
NAME = "web.service.hearsay"
QUERY = b"\0\1\0\0\0\1\0\0\0\0\0\0\3web\7service\7hearsay\0\0\1\0\1"
ROUNDS, CALM_S = 3, 2


def listed() -> list[int]:
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.settimeout(5)
        udp.sendto(QUERY, (host(OBSERVER), DNS_PORT))
        reply = udp.recv(512)
    return [i for i in WEBS if socket.inet_aton(host(i)) in reply]


def spread(values: list[float]) -> str:
    return f"{statistics.median(values):.2f} ({min(values):.2f} to {max(values):.2f})"


def cpu_ns(pid: int) -> int:
    tasks = pathlib.Path(f"/proc/{pid}").glob("task/*/schedstat")
    return sum(number(str(task), r"(\d+)") for task in tasks)


def listen(i: int) -> socket.socket:
    return socket.create_server((host(i), WEB_PORT), backlog=4096)


class Discovery(Fleet):
    """Three members have a checked web server. The others announce a service without a check."""

    def spawn(self, i: int, command: list[str]) -> None:
        service = f"web {WEB_PORT}" if i in WEBS else f"other-{i % 50} 80 none"
        port = DNS_PORT if i == OBSERVER or i in WEBS or not self.options.dns_only else 0
        super().spawn(i, [*command, f"--service={service}", f"--dns-port={port}",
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

    def flood(self, pid: int, port: int) -> float:
        """CPU time per answer, in microseconds."""
        before = cpu_ns(pid)
        output = subprocess.check_output(["dnsperf", "-s", host(OBSERVER), "-p", str(port), "-l2",
                                          "-d", self.folder / "queries"], text=True)
        answered = re.search(r"NOERROR (\d+) \(100", output)
        if answered is None:
            raise Failed(f"dnsperf got errors from port {port}:\n{output}")
        return (cpu_ns(pid) - before) / 1000 / int(answered[1])

    def compare_with_dnsmasq(self) -> None:
        (self.folder / "queries").write_text(f"{NAME} A\n" * 1000)
        with subprocess.Popen(["/usr/sbin/dnsmasq", "--no-daemon", "--conf-file=/dev/null",
                               "--no-resolv", f"--port={CONTROL_PORT}",
                               *(f"--host-record={NAME},{host(i)}" for i in WEBS)],
                              stderr=subprocess.DEVNULL) as control:
            try:
                rounds = [(self.flood(self.processes[OBSERVER].pid, DNS_PORT),
                           self.flood(control.pid, CONTROL_PORT)) for _ in range(ROUNDS)]
            finally:
                control.kill()
        report("CPU per answer, us", spread([ours for ours, _ in rounds]))
        report("relative to dnsmasq", spread([ours / theirs for ours, theirs in rounds]))

    def suspicions(self) -> int:
        return sum(int(call(i, "INFO hearsay").partition("core_mesh_suspicions:")[2].split()[0])
                   for i in self.processes)

    def run(self) -> None:
        webs = {i: listen(i) for i in WEBS}
        for i in range(self.n):
            self.start(i)
        self.settle()
        self.await_all()
        time.sleep(self.options.calm)
        seconds, (cpu_ms, *_) = self.measure(lambda: time.sleep(10))
        self.report_sizes(f"idle, {cpu_ms / seconds:.2f} ms of CPU a second")
        before = self.suspicions()
        self.compare_with_dnsmasq()
        report("suspicions during the floods", str(self.suspicions() - before))
        if self.options.dns_only:
            return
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
    p.add_argument("--dns-only", action="store_true",
                   help="do not time the changes, and run only four DNS servers")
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
