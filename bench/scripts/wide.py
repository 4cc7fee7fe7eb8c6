#!/usr/bin/env python3
"""Times every command and route of a fleet member at two sizes: `tools/dev bench wide`.

One real member with a key runs among emulated members. Each pass sends every row of wide_rows.py
once, so a row's samples lie far apart, with changes between them. A row is steep if its CPU time
grows more than three times as fast as its reply. Exit status 1: a row is steep, or has failed.
"""
import argparse
import contextlib
import pathlib
import re
import resource
import shlex
import socket
import statistics
import string
import struct
import subprocess
import sys
import time
import typing

import bench_runs
from bench_runs import BUILD, CORES, HEARSAYD, PORTS, TOOL, Failure, until
from bench_table import short, table
from crowd import Reply, enter_namespaces, read_reply
from fleet_sizes import fetch, is_refusal
from rounds import cpu_us, scratch
from wide_rows import ROWS

# The options of hearsay-bench. With --rate and without lost hosts, an ask is confirmed at once.
LOAD = ("--services 16 --instance-tags 3 --churn 10 --queries 0 --rate 1 --no-lost-hosts "
        "--warmup 0 --duration 1h")
# $tenth is a tenth of the members.
SHAPES = {"usual": "", "zones": "--zones $tenth", "tags": "--services 8 --instance-tags 16",
          "everywhere": "--host-services 4", "singles": "--service-size 1", "failed": "--kill 40"}
NODE_TIMEOUT_MS = 300_000  # failed members stay listed for twice as long
GROWTH = 3  # between constant and tenfold, with room for a table that outgrows the caches
FLOOR_MS = 1  # covers a change of the fleet that falls into a sample
PAGE_BYTES = 4096  # smaller replies cost the same
QUIET_S, QUIET_US = 0.002, 100  # a member that uses less CPU time in that period is at rest
BACKGROUND_S = 1
DNS_TYPES = {"A": 1, "SRV": 33}


class Sample(typing.NamedTuple):
    ms: float
    member_ms: float  # CPU time
    client_ms: float  # CPU time of hearsayctl
    size: int


Samples = dict[str, list[Sample]]


def is_steep(small: list[Sample], large: list[Sample]) -> bool:
    """Noise only adds time, so the large fleet's second-best sample counts, against the small
    fleet's second-worst. The member and hearsayctl are judged apart, so neither hides the other."""
    before, after = (max(statistics.median(s.size for s in run), PAGE_BYTES)
                     for run in (small, large))
    factor = GROWTH * max(after / before, 1)
    return any(sorted(getattr(s, cost) for s in large)[1]
               > FLOOR_MS + factor * sorted(getattr(s, cost) for s in small)[-2]
               for cost in ("member_ms", "client_ms"))


def children_ms() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return 1000 * (usage.ru_utime + usage.ru_stime)


class Member(typing.NamedTuple):
    """The real member. Each interface has a method that returns the size of the reply."""
    node: bench_runs.Node
    ports: dict[str, int]

    def stream(self, port: int, request: str) -> int:
        start, size = fetch(port, request.encode())
        is_missing_key = request.startswith("GET /v1/kv/") and b" 404 " in start
        if start.startswith(b"-") or (start.startswith(b"HTTP") and is_refusal(start)
                                      and not is_missing_key):
            raise Failure(f"{request.splitlines()[0]}: {start.decode()}")
        return size

    def resp(self, commands: str) -> int:
        return self.stream(self.node.port, "\r\n".join([*commands.split("; "), "QUIT\r\n"]))

    def http(self, method: str, path: str, body: str = "") -> int:
        port = self.ports["consul" if path.startswith("/v1/") else "metrics"]
        request = (f"{method} {path} HTTP/1.0\r\nHost: localhost\r\n"
                   f"Content-Length: {len(body)}\r\n\r\n{body}")
        if not path.startswith("/api/events"):
            return self.stream(port, request)
        with socket.create_connection(("127.0.0.1", port), 60) as s, s.makefile("rb") as lines:
            s.sendall(request.encode())  # the stream has no end, so its first event counts
            return len(next(line for line in lines if line.startswith(b"data:")))

    def dns(self, kind: str, name: str) -> int:
        labels = b"".join(bytes([len(x)]) + x.encode() for x in f"{name}.hearsay.".split("."))
        with socket.socket(type=socket.SOCK_DGRAM) as udp:
            udp.settimeout(10)
            udp.sendto(struct.pack(">6H", 1, 0, 1, 0, 0, 0) + labels
                       + struct.pack(">2H", DNS_TYPES[kind], 1), ("127.0.0.1", self.ports["dns"]))
            reply = udp.recv(65536)
        if reply[3] & 15 not in (0, 3):  # NOERROR and NXDOMAIN
            raise Failure(f"DNS {kind} {name}: response code {reply[3] & 15}")
        return len(reply)

    def ctl(self, words: str) -> int:
        done = subprocess.run([BUILD / "hearsayctl", "-h", "127.0.0.1", "-p", str(self.node.port),
                               "-t", "60s", *shlex.split(words)], capture_output=True, check=False)
        if done.returncode == 2:  # 1 is the answer about an unhealthy fleet
            raise Failure(f"hearsayctl {words}: {done.stderr.decode().strip()}")
        return len(done.stdout)

    def send(self, row: str) -> int:
        interface, rest = row.split(" ", 1)
        if interface in ("GET", "PUT"):
            return self.http(interface, *rest.split(" ", 1))
        if interface == "DNS":
            return self.dns(*rest.split())
        return self.resp(rest) if interface == "RESP" else self.ctl(rest)

    def is_runnable(self) -> bool:
        """On a busy machine, a thread that still has work can go without CPU time for long."""
        return any(stat.read_text().rpartition(") ")[2][0] in "RD"
                   for stat in pathlib.Path(f"/proc/{self.node.pid}/task").glob("*/stat"))

    def cpu_at_rest_us(self) -> float:
        """A request's work can outlast its reply. A busy member is read after 100 periods."""
        now_us = cpu_us([self.node.pid])
        for _ in range(100):
            time.sleep(QUIET_S)
            is_runnable = self.is_runnable()
            before_us, now_us = now_us, cpu_us([self.node.pid])
            if now_us - before_us < QUIET_US and not is_runnable:
                break
        return now_us

    def background_cores(self) -> float:
        """What the changes of the fleet cost. A request that waits must not pay for them."""
        before_us, began = cpu_us([self.node.pid]), time.monotonic()
        time.sleep(BACKGROUND_S)
        return (cpu_us([self.node.pid]) - before_us) / 1e6 / (time.monotonic() - began)

    def sample(self, row: str, background_cores: float) -> Sample:
        member_us, client_ms, began = cpu_us([self.node.pid]), children_ms(), time.monotonic()
        size = self.send(row)
        ms = 1000 * (time.monotonic() - began)
        member_ms = (self.cpu_at_rest_us() - member_us) / 1000 - background_cores * ms
        return Sample(ms, max(member_ms, 0), children_ms() - client_ms, size)

    def call(self, command: str) -> Reply:
        with socket.create_connection(("127.0.0.1", self.node.port), 60) as s:
            s.sendall(command.encode() + b"\r\n")
            return read_reply(s.makefile("rb"))

    def subject(self, prefix: str) -> dict[str, str]:
        """Finds a passing instance. Call it for each pass, because its member may have left."""
        for k in range(100):
            for entry in self.call(f"HEARSAY SERVICES {prefix}-{k} STATE passing"):
                found = dict(zip(entry[::2], entry[1::2]))
                self.cpu_at_rest_us()
                return {"service": found["service"], "member": found["member"], "id": found["id"],
                        "tag": (found["service_tags"] or ["none"])[0]}
        raise Failure("the fleet has no passing instance")


@contextlib.contextmanager
def fleet(size: int, load: list[str], key: pathlib.Path) -> typing.Iterator[Member]:
    """Yields once the tool has begun to make changes, and its --kill has taken effect."""
    def has_begun() -> bool:
        if tool.poll() is not None:
            raise Failure(f"hearsay-bench has ended: {log.read_text().strip()}")
        if is_refusal(fetch(node.port, b"HEARSAY SERVICES none\r\nQUIT\r\n")[0]):
            return False  # the member does not have its list yet
        left, failed = (len(member.call(f"HEARSAY MEMBERS STATE {s}")) for s in ("left", "fail"))
        return left + failed > 0.8 * size * kill / 100  # the tool spares its relays

    kill = float(dict(zip(load, load[1:])).get("--kill", 0))
    ports = {name: next(PORTS) for name in ("dns", "metrics", "consul")}
    shared, log = ["--cluster-key-file", str(key)], key.with_name("log")
    words = ["--fleet", "bench", "--cluster-nodes-max", "16384", "--consul-register", "yes",
             *(f"--{name}-port={port}" for name, port in ports.items()), *shared]
    with bench_runs.started(HEARSAYD, NODE_TIMEOUT_MS, CORES, words) as node, log.open("w") as out:
        member = Member(node, ports)
        with subprocess.Popen([TOOL, "--mode", "fleet", "--target", f"127.0.0.1:{node.port}",
                               "--peers", str(size), *shared, *load], stdout=out,
                              stderr=out) as tool:
            try:
                until(has_begun, "the fleet to form", pause_s=0.25, patience_s=180)
                yield member
                has_begun()
            finally:
                tool.kill()


def measure(size: int, shape: str, rows: list[str], passes_n: int) -> Samples:
    load = f"{LOAD} {string.Template(shape).substitute(tenth=size // 10)}".split()
    samples: Samples = {row: [] for row in rows}
    with scratch() as folder, fleet(size, load, folder / "key") as member:
        for n in range(passes_n):
            names = member.subject("host" if "--host-services" in load else "app")
            background_cores = member.background_cores()
            for row in rows:
                request = string.Template(row).substitute(names, n=n)
                samples[row].append(member.sample(request, background_cores))
    return samples


def cells(samples: list[Sample]) -> list[str]:
    ms, member_ms, client_ms, size = (float(statistics.median(v)) for v in zip(*samples))
    return [short(ms), short(member_ms) + (f" + {short(client_ms)}" if client_ms else ""),
            f"{size:,.0f}"]


def compare(shape: str, options: argparse.Namespace) -> list[str]:
    """Prints the shape's table, and returns its steep rows."""
    rows = [row for row in ROWS if re.search(options.only, row)]
    small, large = (measure(size, SHAPES.get(shape, shape), rows, options.passes)
                    for size in options.sizes)
    steep = [row for row in rows if is_steep(small[row], large[row])]
    heads = [head for size in options.sizes for head in (f"{size:,}: ms", "CPU, ms", "bytes")]
    print(table([shape, *heads, "verdict"],
                ([row, *cells(small[row]), *cells(large[row]), "STEEP" * (row in steep)]
                 for row in rows)), end="\n\n", flush=True)
    return [f"{shape}: {row}" for row in steep]


def main() -> None:
    p = argparse.ArgumentParser(prog="tools/dev bench wide", description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("shapes", nargs="*", default=["usual"], metavar="SHAPE",
                   help=f"{', '.join(SHAPES)}, or quoted options of hearsay-bench (usual)")
    p.add_argument("--sizes", type=int, nargs=2, default=[1000, 10000], metavar="N",
                   help="the members of the two fleets (1000 10000)")
    p.add_argument("--passes", type=int, default=7, help="samples of each row (7)")
    p.add_argument("--only", default="", metavar="REGEX", help="only the rows that match")
    options = p.parse_args()
    for shape in options.shapes:
        if shape not in SHAPES and not shape.startswith("--"):
            p.error(f"there is no shape '{shape}'; there are {' '.join(SHAPES)}")
    if options.passes < 5 or not 20 <= options.sizes[0] < options.sizes[1]:
        p.error("use at least 5 passes and 20 members, and name the smaller size first")
    if not any(re.search(options.only, row) for row in ROWS):
        p.error("no row matches --only")
    enter_namespaces()
    steep = [row for shape in options.shapes for row in compare(shape, options)]
    print("\n".join([f"Rows whose CPU time grows faster than their reply: {len(steep)}", *steep]))
    sys.exit(1 if steep else 0)


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError, re.error, subprocess.SubprocessError) as error:
        sys.exit(f"wide.py: {error}")
