"""The time until a change is in every real member's answers, also while the fleet is disturbed.

Each member has a blocking query on its Consul port. A time ends with the last member's reply.
"""
import argparse
import asyncio
import itertools
import json
import statistics
import time
import typing

from bench_runs import Figures, field
from churn import SEEDS, Fleet
from crowd import Failed, call, host
from rounds import alternate, scratch

CONSUL_PORT = 8500
BUSY = SEEDS  # the member that changes as fast as it can
INSTANCES = 63  # and one more during a replacement, which is the limit of a member
ROLLING_S = 5  # a quick deployment without end
# Each write waits for the disk, and a slow disk keeps the busy member within the default budget.
TINY_CHANGE_RATE = 3000
JOINS_PER_S = 5
PATIENCE_S = 60
Work = typing.Coroutine[typing.Any, typing.Any, typing.Any]


class Consul:
    """A persistent connection to one member's Consul API."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer, self.index = reader, writer, 0

    async def ask(self, method: str, path: str, value: object = None) -> bytes:
        body = "" if value is None else json.dumps(value)
        self.writer.write(f"{method} /v1/{path} HTTP/1.1\r\nHost: localhost\r\n"
                          f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        status, *lines = (await self.reader.readuntil(b"\r\n\r\n")).decode().lower().splitlines()
        headers = dict(line.split(": ", 1) for line in lines if line)
        reply = await self.reader.readexactly(int(headers["content-length"]))
        if status.split()[1] != "200":
            raise Failed(f"{method} {path}: {status}: {reply.decode()}")
        self.index = int(headers.get("x-consul-index", self.index))
        return reply

    async def watch(self, path: str, mark: str, is_wanted: bool) -> None:
        """Returns once the reply has, or lacks, the mark. Starts from the index of the last GET."""
        while (mark.encode() in await self.ask("GET", f"{path}?index={self.index}")) != is_wanted:
            pass


async def connect(i: int) -> Consul:
    return Consul(*await asyncio.open_connection(host(i), CONSUL_PORT,
                                                 local_addr=("127.0.0.1", 0)))


class News(Fleet):
    serials = itertools.count(1)
    last_busy_id = ""

    def spawn(self, i: int, command: list[str]) -> None:
        super().spawn(i, [*command, f"--consul-port={CONSUL_PORT}", f"--consul-bind={host(i)}",
                          "--consul-register=yes", f"--cluster-announce-human-nodename=n{i}"])

    async def spread(self, watchers: list[Consul], path: str, mark: str, is_wanted: bool,
                     change: Work) -> float:
        await asyncio.gather(*(w.ask("GET", path) for w in watchers))
        replies = asyncio.gather(*(w.watch(path, mark, is_wanted) for w in watchers))
        await asyncio.sleep(0.1)  # for the members to accept the queries
        began = time.monotonic()
        await change
        await asyncio.wait_for(replies, PATIENCE_S)
        return time.monotonic() - began

    async def time_changes(self, phase: str) -> Figures:
        """Registers an instance, deregisters it and sets a tag, on one member after another."""
        watchers = [await connect(i) for i in range(self.n)]
        times: list[float] = []
        end = time.monotonic() + self.options.phase_s
        while not times or time.monotonic() < end:
            serial = next(self.serials)
            i, mark = BUSY + 1 + serial * 61 % (self.n - BUSY - 1), f"probe-{serial}-end"
            origin, path = await connect(i), "health/service/probe"
            times.append(await self.spread(watchers, path, mark, True, origin.ask(
                "PUT", "agent/service/register",
                {"Name": "probe", "ID": mark, "Port": 80, "Tags": ["blue"]})))
            times.append(await self.spread(watchers, path, mark, False, origin.ask(
                "PUT", f"agent/service/deregister/{mark}")))
            times.append(await self.spread(watchers, f"catalog/node/n{i}", mark, True,
                                           asyncio.to_thread(call, i, "HEARSAY TAG SET at", mark)))
            origin.writer.close()
        for watcher in watchers:
            watcher.writer.close()
        return {f"{phase}: median, s": statistics.median(times), f"{phase}: slowest, s": max(times)}

    async def grow(self) -> None:
        while True:
            self.start(self.n + next(self.serials))
            await asyncio.sleep(1 / JOINS_PER_S)

    async def keep_busy(self, lifetime_s: float = 0) -> None:
        """Keeps replacing the oldest instance. Each has 500 bytes of metadata."""
        agent = await connect(BUSY)
        ids = list(json.loads(await agent.ask("GET", "agent/services")))
        try:
            while True:
                while len(ids) > INSTANCES:
                    await agent.ask("PUT", f"agent/service/deregister/{ids.pop(0)}")
                pause = asyncio.create_task(asyncio.sleep(lifetime_s / INSTANCES))
                ids.append(f"busy-{next(self.serials)}-end")
                await agent.ask("PUT", "agent/service/register", {
                    "Name": "busy", "ID": ids[-1], "Port": 80, "Meta": {"a": ids[-1].zfill(500)}})
                self.last_busy_id = ids[-1]
                await pause
        finally:
            agent.writer.close()

    def costs(self) -> list[float]:
        """Traffic comes from the members' counters, as `lo` also carries the busy client."""
        received = (field(call(i, "INFO hearsay"), "net_bytes_in") for i in self.sample)
        return [super().costs()[0], statistics.mean(received) / 1000]

    async def rates(self, seconds: float) -> list[float]:
        """The CPU time and the traffic of a member, per second."""
        seconds, costs = await asyncio.to_thread(self.measure, lambda: time.sleep(seconds))
        return [cost / seconds for cost in costs]

    async def beside(self, disturbance: Work, work: Work) -> Figures:
        task = asyncio.create_task(disturbance)
        await asyncio.sleep(self.options.phase_s / 3)
        figures: Figures = await work
        if task.done():
            task.result()
        task.cancel()
        return figures

    async def time_busy(self, idle: list[float]) -> Figures:
        """The times include the member's burst. The costs are those after the burst."""
        def count_delayed() -> float:
            return field(call(BUSY, "INFO hearsay"), "core_changes_delayed")

        times, before = await self.time_changes("Beside a busy member"), count_delayed()
        await asyncio.to_thread(self.wait, lambda: count_delayed() > before,
                                "the busy member is throttled, which needs a fast disk")
        return times | await self.time_costs("busy", idle)

    async def time_costs(self, kind: str, idle: list[float]) -> Figures:
        busy = await self.rates(self.options.phase_s * 4 / 3)
        return {f"The {kind} member costs each other member, ms/s": busy[0] - idle[0],
                f"The {kind} member costs each other member, kB/s received": busy[1] - idle[1]}

    async def time_rolling(self, idle: list[float]) -> Figures:
        times = await self.time_changes("Beside a rolling member")
        return times | await self.time_costs("rolling", idle)

    async def time_final_state(self) -> Figures:
        began, watchers = time.monotonic(), [await connect(i) for i in range(self.n)]
        await asyncio.wait_for(asyncio.gather(*(
            w.watch("health/service/busy", self.last_busy_id, True) for w in watchers)), PATIENCE_S)
        for watcher in watchers:
            watcher.writer.close()
        return {"The busy member's final state is everywhere, s": time.monotonic() - began}

    async def run_round(self) -> Figures:
        await asyncio.sleep(self.options.phase_s)
        idle = await self.rates(self.options.phase_s / 2)
        figures = await self.time_changes("Quiet")
        figures |= await self.beside(self.keep_busy(), self.time_busy(idle))
        figures |= await self.time_final_state()
        figures |= await self.beside(self.keep_busy(ROLLING_S), self.time_rolling(idle))
        figures |= await self.beside(self.grow(), self.time_changes("Five joins a second"))
        for joiner in [self.processes.pop(i) for i in list(self.processes) if i >= self.n]:
            joiner.terminate()
            joiner.wait()
        return figures


def measure(options: argparse.Namespace) -> str:
    options.phase_s = 1 if options.tiny else 6
    with scratch() as folder, News(options, folder) as fleet:
        for i in range(fleet.n):
            fleet.start(i)
        fleet.settle()
        fleet.wait_each(fleet.processes, lambda i: call(i, "HEARSAY SERVICES none") == [],
                        "the member answers")
        if options.tiny:
            call(BUSY, "CONFIG SET fleet-change-rate", TINY_CHANGE_RATE)
        time.sleep(options.phase_s)
        return alternate({f"{fleet.n:,} members": lambda: asyncio.run(fleet.run_round())},
                         options.rounds)
