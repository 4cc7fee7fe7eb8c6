#!/usr/bin/env python3
"""Clients poll PUBSUB NUMSUB without a pause, on one real member among emulated members.

Usage: polled_count.py PORT SECONDS CLIENTS

Run it beside `hearsay-bench --mode fleet --rate 1`, whose members confirm each count at once.
"""
import concurrent.futures
import socket
import sys
import time


def info(port: int) -> dict[str, str]:
    with socket.create_connection(("127.0.0.1", port)) as s, s.makefile("rb") as replies:
        s.sendall(b"INFO everything\r\n")
        lines = replies.read(int(replies.readline()[1:])).decode().splitlines()
    return dict(line.split(":", 1) for line in lines if ":" in line)


def poll(port: int, until: float) -> list[float]:
    """Returns the duration of each count."""
    counts = []
    with socket.create_connection(("127.0.0.1", port)) as s, s.makefile("rb") as replies:
        while (began := time.monotonic()) < until:
            s.sendall(b"PUBSUB NUMSUB polled\r\n")
            for _ in range(4):
                replies.readline()
            counts.append(time.monotonic() - began)
    return counts


def main() -> None:
    port, seconds, clients_n = map(int, sys.argv[1:])
    before, began = info(port), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(clients_n) as pool:
        runs = [pool.submit(poll, port, began + seconds) for _ in range(clients_n)]
    counts = [count for run in runs for count in run.result()]
    after, took = info(port), time.monotonic() - began

    def rate(*keys: str) -> float:
        return sum(float(after[key]) - float(before[key]) for key in keys) / took

    times = sorted(counts)
    print(f"counts per second: {len(counts) / took:.1f}\n"
          f"asks per second: {rate('owner_asks'):.1f}\n"
          f"incomplete counts per second: {rate('owner_counts_incomplete'):.1f}\n"
          f"median count, ms: {times[len(times) // 2] * 1e3:.1f}\n"
          f"longest count, ms: {times[-1] * 1e3:.1f}\n"
          f"CPU of the member, % of a core: {rate('used_cpu_sys', 'used_cpu_user') * 100:.1f}")


if __name__ == "__main__":
    main()
