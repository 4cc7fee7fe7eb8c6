#!/usr/bin/python3
"""Measures what client libraries see when a master is killed, with and without guards.

Every library writes to the same shard of a real cluster with the default node timeout. The result
is the table of docs/reference/measurements.md: the longest time between two acknowledged writes.

Needs Node.js 20 or later with npm, and Debian's python3-redis and ruby-redis. HS_REDIS_SERVER and
HS_GUARD_MODE choose the server and the mode, as in tests/guard.
"""
import argparse
import contextlib
import json
import math
import pathlib
import shutil
import statistics
import subprocess
import sys
import threading
import time
import typing

import lib
from lib.guard import guarded

HERE = pathlib.Path(__file__).resolve().parent

NODE_DIR = guarded.ROOT / "build" / "clients-failover"
NODE_TIMEOUT_MS = 15000
PATIENCE_S = 45
STEADY_S = 1.0  # a client has recovered when it has written without an error for this long


class Library(typing.NamedTuple):
    name: str
    command: typing.List[str]
    options: typing.Dict[str, object] = {}


class Seen(typing.NamedTuple):
    version: str
    gap_s: float  # infinite if the client did not recover
    errors: int


def libraries(redis_py: typing.Optional[str]) -> typing.List[Library]:
    node = ["node", str(NODE_DIR / "writer.js")]
    python = ["/usr/bin/python3", str(HERE / "writer.py")]
    found = [
        Library("ioredis", [*node, "ioredis"]),
        Library("node-redis", [*node, "redis"]),
        Library("node-redis", [*node, "redis"],
                {"topologyRefreshOnReconnectionAttemptStrategy": 100}),
        Library("valkey-glide", [*node, "@valkey/valkey-glide"]),
        Library("redis-rb", ["ruby", str(HERE / "writer.rb")]),
        Library("redis-py", python),
        Library("redis-py", python, {"dynamic_startup_nodes": False})]
    if redis_py:
        found.append(Library("redis-py", ["env", f"PYTHONPATH={redis_py}", *python]))
    return found


class Writer(threading.Thread):
    """Runs one library in its own process and records when each write ends."""

    def __init__(self, library: Library, seed: guarded.HostedRedis, key: str) -> None:
        super().__init__(daemon=True)
        self.version = ""
        self.acks: typing.List[float] = []
        self.errors: typing.List[float] = []
        self.process = lib.spawn(*library.command, seed.host, seed.port, key,
                                 json.dumps(library.options), stdout=subprocess.PIPE, text=True)
        self.start()

    def run(self) -> None:
        assert self.process.stdout
        with self.process.stdout as lines:
            self.version = lines.readline().strip()
            for line in lines:
                (self.acks if line == "ok\n" else self.errors).append(time.monotonic())

    def has_recovered(self, since: float) -> bool:
        start = max([since, *self.errors[-1:]])
        acks = [at for at in self.acks if at > start + 0.05]
        return bool(acks) and acks[-1] - acks[0] > STEADY_S

    def finish(self, since: float) -> Seen:
        self.process.kill()
        self.process.wait()
        self.join()
        gaps = [b - a for a, b in zip(self.acks, self.acks[1:]) if b > since]
        return Seen(self.version, max(gaps) if self.has_recovered(since) else math.inf,
                    sum(at > since for at in self.errors))


def play(chosen: typing.Sequence[Library], guards: int) -> typing.List[Seen]:
    """Kills one master under all the libraries. Their seed address is another master's."""
    with guarded.Run() as run:
        cluster = guarded.Guarded(run, guards=guards, timeout_ms=NODE_TIMEOUT_MS).start()
        writers = [Writer(library, cluster.masters[1], cluster.key(0, str(i)))
                   for i, library in enumerate(chosen)]
        cluster.wait(lambda: all(w.has_recovered(0) for w in writers), 60, "all libraries write")
        since = cluster.masters[0].die()
        with contextlib.suppress(lib.TimedOut):  # a library that does not recover is a result
            lib.wait_until(lambda: all(w.has_recovered(since) for w in writers), PATIENCE_S)
        return [writer.finish(since) for writer in writers]


def cell(runs: typing.Sequence[Seen]) -> str:
    def seconds(gap_s: float) -> str:
        return f"over {PATIENCE_S} s" if math.isinf(gap_s) else f"{gap_s:.2f} s"
    gaps = [run.gap_s for run in runs]
    return (f"{seconds(statistics.median(gaps))} | {seconds(max(gaps))} |"
            f" {statistics.median_high(run.errors for run in runs)}")


def install() -> None:
    NODE_DIR.mkdir(parents=True, exist_ok=True)
    for name in ("package.json", "writer.js"):
        shutil.copy(HERE / name, NODE_DIR)
    subprocess.run(["npm", "install", "--no-audit", "--no-fund", "--loglevel=error"], cwd=NODE_DIR,
                   check=True, stdout=subprocess.DEVNULL)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--runs", type=int, default=3, help="runs for each column (default: 3)")
    parser.add_argument("--redis-py", metavar="DIR",
                        help="also measure the redis-py that is installed in this directory")
    args = parser.parse_args()
    missing = [program for program in ("node", "npm", "ruby") if not shutil.which(program)]
    if missing:
        sys.exit(f"{', '.join(missing)} not found: install nodejs, npm and ruby-redis")
    if not lib.is_alone():
        install()  # the namespace has no route to the registry
    lib.alone()
    chosen = libraries(args.redis_py)
    beside, alone = (zip(*[play(chosen, guards) for _ in range(args.runs)]) for guards in (3, 0))
    print("| Library | Options | With guards: median | worst | errors"
          " | Without guards: median | worst | errors |")
    print("|---" * 8 + "|")
    for library, guarded_runs, alone_runs in zip(chosen, beside, alone):
        options = ", ".join(f"`{k}: {json.dumps(v)}`" for k, v in library.options.items())
        print(f"| {library.name} {guarded_runs[0].version} | {options or 'default'} |"
              f" {cell(guarded_runs)} | {cell(alone_runs)} |")


if __name__ == "__main__":
    main()
