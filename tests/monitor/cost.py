#!/usr/bin/env python3
"""Measures what monitor mode costs in a large cluster: cost.py HEARSAYD [NODES [SECONDS]].

A real guard follows servers that this process emulates. A real server, started from a
nodes.conf of that size, then shows what one CLUSTER NODES costs. Uses loopback ports from 21000.
"""
import asyncio
import collections
import hashlib
import os
import pathlib
import resource
import signal
import socket
import subprocess
import sys
import tempfile
import time
from typing import Callable

BASE, GUARD = 21000, 20990


def node_id(i: int) -> str:
    return hashlib.sha1(b"%d" % i).hexdigest()


def cpu_seconds(pid: int, thread: str = "") -> float:
    tasks = pathlib.Path(f"/proc/{pid}/task").iterdir()
    return sum(int((t / "schedstat").read_text().split()[0]) for t in tasks
               if thread in ("", (t / "comm").read_text().strip())) / 1e9


class Emulator:
    """The first half are masters; each has one replica in the second half."""

    def __init__(self, n: int) -> None:
        self.n, self.masters = n, n // 2
        self.polls: collections.Counter[int] = collections.Counter()
        self.ids = [node_id(i) for i in range(n)]
        self.lines = [self.line(i, "") for i in range(n)]

    def line(self, i: int, myself: str) -> str:
        shard = i % self.masters
        role = "master -" if i == shard else f"slave {self.ids[shard]}"
        slots = f" {16384 * i // self.masters}-{16384 * (i + 1) // self.masters - 1}"
        return (f"{self.ids[i]} 127.0.0.1:{BASE + i}@{BASE + i + 10000} {myself}{role} 0 "
                f"{int(time.time() * 1000)} {shard + 1} connected{slots if i == shard else ''}\n")

    def nodes(self, i: int) -> str:
        return "".join([*self.lines[:i], self.line(i, "myself,"), *self.lines[i + 1:]])

    def info(self, i: int) -> str:
        shard = i % self.masters
        role = "master\r\nconnected_slaves:1" if i == shard else (
            f"slave\r\nmaster_host:127.0.0.1\r\nmaster_port:{BASE + shard}\r\n"
            "master_link_status:up\r\nslave_repl_offset:100")
        return (f"# Server\r\nredis_version:7.0.15\r\nrun_id:{self.ids[i]}\r\n"
                f"uptime_in_seconds:1000\r\nrole:{role}\r\nmaster_replid:{self.ids[shard]}\r\n"
                "master_repl_offset:100\r\ncluster_state:ok\r\n")

    def reply(self, i: int, words: list[bytes]) -> str:
        command = b" ".join(words[:2]).decode().lower()
        if command == "config get":
            return "*2\r\n$20\r\ncluster-node-timeout\r\n$5\r\n15000\r\n"
        if command == "ping":
            return "+PONG\r\n"
        self.polls[i] += command == "cluster nodes"
        text = (self.nodes(i) if command == "cluster nodes" else
                self.ids[i] if command == "cluster myid" else self.info(i))
        return f"${len(text)}\r\n{text}\r\n"

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        i = writer.get_extra_info("sockname")[1] - BASE
        try:
            while (head := await reader.readline()).startswith(b"*"):
                lines = [await reader.readline() for _ in range(2 * int(head[1:]))]
                writer.write(self.reply(i, [word.strip() for word in lines[1::2]]).encode())
        except (ConnectionError, asyncio.CancelledError):
            pass
        writer.close()


async def measure_guard(hearsayd: str, emulator: Emulator, seconds: float, top: str) -> float:
    """Prints the guard's cost. Returns the polls per second of the busiest server."""
    for i in range(emulator.n):
        for port in (BASE + i, BASE + i + 10000):
            await asyncio.start_server(emulator.serve, "127.0.0.1", port)
    guard = subprocess.Popen([
        hearsayd, "--port", str(GUARD), "--bind", "127.0.0.1", "--dir", tempfile.mkdtemp(dir=top),
        "--logfile", "log", "--guard", "yes", "--monitor", f"127.0.0.1:{BASE}"])
    try:
        await asyncio.sleep(10)
        emulator.polls.clear()
        total, monitor = cpu_seconds(guard.pid), cpu_seconds(guard.pid, "monitor")
        await asyncio.sleep(seconds)
        print(f"guard: {(cpu_seconds(guard.pid) - total) / seconds:.2%} of a core, monitor "
              f"thread {(cpu_seconds(guard.pid, 'monitor') - monitor) / seconds:.2%}")
        check = await asyncio.create_subprocess_shell(
            f"redis-cli -p {GUARD} hearsay guard check | head -1")
        await check.wait()
    finally:
        guard.terminate()
        guard.wait()
    return max(emulator.polls.values()) / seconds


def spent(pid: int, work: Callable[[], object]) -> float:
    before = cpu_seconds(pid)
    work()
    return cpu_seconds(pid) - before


def measure_server(emulator: Emulator, top: str) -> float:
    """CPU seconds of one CLUSTER NODES. The other nodes have no address, so none is dialed."""
    text = emulator.nodes(0).replace(" master ", " master,noaddr ")
    pathlib.Path(top, "nodes.conf").write_text(
        text.replace(" slave ", " slave,noaddr ") + "vars currentEpoch 9999 lastVoteEpoch 0\n")
    server = subprocess.Popen([
        os.environ.get("HS_REDIS_SERVER", "redis-server"), "--port", "20980", "--bind",
        "127.0.0.1", "--dir", top, "--logfile", "log", "--cluster-enabled", "yes", "--save", ""])
    try:
        time.sleep(2)
        with socket.create_connection(("127.0.0.1", 20980)) as s, s.makefile("rb") as replies:
            def poll() -> None:
                s.sendall(b"CLUSTER NODES\r\n")
                assert replies.read(int(replies.readline()[1:]) + 2).count(b"\n") > emulator.n
            return sum(spent(server.pid, lambda: (poll(), time.sleep(0.01)))
                       for _ in range(200)) / 200
    finally:
        server.kill()
        server.wait()


def main() -> None:
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    emulator = Emulator(int(sys.argv[2]) if len(sys.argv) > 2 else 1000)
    seconds = float(sys.argv[3]) if len(sys.argv) > 3 else 60
    signal.signal(signal.SIGALRM, lambda *_: sys.exit("the emulator is overloaded"))
    signal.alarm(int(seconds) + 40)
    with tempfile.TemporaryDirectory() as top:
        poll_s = measure_server(emulator, top)
        busiest = asyncio.run(measure_guard(sys.argv[1], emulator, seconds, top))
    mean = sum(emulator.polls.values()) / seconds / emulator.n
    print(f"server: {poll_s * 1000:.2f} ms per CLUSTER NODES; polls take {mean * poll_s:.4%} of a "
          f"core on average, {busiest * poll_s:.3%} on the busiest server")


if __name__ == "__main__":
    main()
