"""One member with a key among emulated members: its costs, and what a listing does to it."""
import argparse
import concurrent.futures
import contextlib
import pathlib
import socket
import time
import typing

import bench_runs
from bench_runs import CORES, HEARSAYD, Failure, Figures, Node, field
from rounds import alternate, scratch

DNS_PORT, HTTP_PORT, CONSUL_PORT = 8600, 9100, 8500
LOAD = ("--services", "16", "--instance-tags", "3", "--churn", "100", "--queries", "1000")
ROUTES = ((HTTP_PORT, "/api/prometheus-sd"), (HTTP_PORT, "/api/services"),
          (HTTP_PORT, "/api/cluster"), (HTTP_PORT, "/api/view"), (CONSUL_PORT, "/v1/catalog/nodes"),
          (CONSUL_PORT, "/v1/catalog/services"), (CONSUL_PORT, "/v1/health/state/any"))
COMMANDS = ("HEARSAY MEMBERS", "HEARSAY SERVICES")
PROBE_GAP_S = 0.005


def get(path: str) -> bytes:
    return f"GET {path} HTTP/1.0\r\nHost: localhost\r\n\r\n".encode()


def fetch(port: int, request: bytes) -> tuple[bytes, int]:
    """The start and the size of everything that the server sends before it closes."""
    with socket.create_connection(("127.0.0.1", port), 60) as s:
        s.sendall(request)
        start, rest = s.recv(400), bytearray(1 << 20)
        return start, len(start) + sum(iter(lambda: s.recv_into(rest), 0))


def is_refusal(start: bytes) -> bool:
    return not start.startswith((b"*", b"$")) and b" 200 " not in start[:16]


def slowest_probe(listing: "concurrent.futures.Future[typing.Any]") -> float:
    """The seconds that the slowest /healthz takes until the listing has ended."""
    slowest = 0.0
    while not slowest or not listing.done():
        began = time.monotonic()
        if is_refusal(fetch(HTTP_PORT, get("/healthz"))[0]):
            raise Failure("/healthz failed during a listing")
        slowest = max(slowest, time.monotonic() - began)
        concurrent.futures.wait([listing], PROBE_GAP_S)
    return slowest


def list_all(node: Node, pool: concurrent.futures.Executor) -> Figures:
    """Requests one listing after the other, and returns the worst figures."""
    home, rows = pathlib.Path(f"/proc/{node.pid}"), []
    requests = [*((path, port, get(path)) for port, path in ROUTES),
                *((text, node.port, f"{text}\r\nQUIT\r\n".encode()) for text in COMMANDS)]
    for name, port, request in requests:
        (home / "clear_refs").write_text("5")  # resets the peak
        before_kb, began = field((home / "status").read_text(), "VmRSS"), time.monotonic()
        listing = pool.submit(fetch, port, request)
        probe_ms = 1000 * slowest_probe(listing)
        start, size = listing.result()
        extra = (field((home / "status").read_text(), "VmHWM") - before_kb) / 1024
        print(f"  {name}: {size / 2**20:.1f} MiB in {time.monotonic() - began:.2f} s, "
              f"{extra:.1f} MiB more memory, /healthz {probe_ms:.0f} ms"
              + (f", refused: {start!r}" if is_refusal(start) else ""), flush=True)
        rows.append((probe_ms, max(extra - size / 2**20, 0), size / 2**20, is_refusal(start)))
    probes, extras, sizes, refusals = zip(*rows)
    return {"During a listing: slowest `/healthz`, ms": max(probes),
            "Extra memory for a listing, beyond its reply, MiB": max(extras),
            "Largest reply, MiB": max(sizes),
            f"Listings refused, of {len(rows)}": sum(refusals)}


class Size(typing.NamedTuple):
    peers: int
    options: argparse.Namespace
    key: pathlib.Path

    def member(self, *words: str) -> contextlib.AbstractContextManager[Node]:
        return bench_runs.started(HEARSAYD, 3000, CORES, [
            "--fleet", "bench", "--dns-port", str(DNS_PORT), "--cluster-key-file", str(self.key),
            *words])

    def play(self, node: Node, *words: str) -> Figures:
        figures = bench_runs.run_tool(HEARSAYD, [
            "--mode", "fleet", "--target", f"127.0.0.1:{node.port}", "--peers", str(self.peers),
            "--cluster-key-file", str(self.key), *LOAD, *words], CORES, self.options.log)
        if figures["wrong_answers"] > 0 or 100 * figures["unanswered"] > figures["queries"]:
            raise Failure(f"replies were wrong or missing; see {self.options.log}")
        return figures

    def costs(self) -> Figures:
        with self.member() as node:
            run = self.play(node, *(("--warmup", "0", "--duration", "2s") if self.options.tiny
                                    else ("--duration", "10s")))
        return {"Resident memory, MiB": run["target_rss_kb"] / 1024,
                "CPU per change, µs": run["cpu_per_change_us"],
                "CPU, % of a core": 100 * run["cpu_cores"],
                "From a change to DNS, p99, ms": run["visible_p99_ms"],
                "A new member has the list, s": run["joined_s"]}

    def listings(self) -> Figures:
        """The listings must lie within the period in which the tool times heartbeats."""
        def has_begun() -> bool:
            """The member has its list, and the tool has begun to make members leave."""
            replies = b"".join(fetch(node.port, request + b"\r\nQUIT\r\n")[0][:2] for request in (
                b"HEARSAY SERVICES none", b"HEARSAY MEMBERS STATE left"))
            return tool.done() or (replies.startswith(b"*0*") and replies != b"*0*0")

        seconds = 3 + self.options.listing_seconds * self.peers / 16000
        with concurrent.futures.ThreadPoolExecutor() as pool, self.member(
                "--metrics-port", str(HTTP_PORT), "--consul-port", str(CONSUL_PORT)) as node:
            tool = pool.submit(self.play, node, "--heartbeats", "200", "--warmup", "0",
                               "--duration", f"{seconds:.1f}s")
            bench_runs.until(has_begun, "the first member to leave", pause_s=0.25)
            began = time.monotonic()
            figures = list_all(node, pool)
            if time.monotonic() - began > seconds - 1:
                raise Failure("the listings outlasted the heartbeats. Raise --listing-seconds.")
            return {"During a listing: slowest heartbeat, ms": tool.result()["heartbeat_max_ms"],
                    **figures}

    def run(self) -> Figures:
        return self.costs() | self.listings()


def measure(options: argparse.Namespace) -> str:
    with scratch() as folder:
        return alternate({f"{n:,} members": Size(n, options, folder / "key").run
                          for n in sorted(options.sizes, reverse=True)}, options.rounds)
