#!/usr/bin/env python3
"""How soon a dead master is replaced, with the servers' default node timeout.

    figures.py [SERVER...] [killed] [durable] [restarted] [no-password] [5-of-12] [13-of-40]

SERVER is a redis-server or valkey-server (default: Debian's). Each time runs from the signal to
the first write that another server of the shard acknowledges. `killed` takes about 20 s for each
server. HS_GUARDS=0 measures the servers alone, which takes about 20 s for each run; HS_RUNS sets
the number of runs (10). HS_GUARD_MODE=member measures member guards. Only the masters of `durable`
have persistence, so only they get the grace, which HS_GUARD_GRACE sets in ms.
"""
import datetime
import os
import random
import re
import statistics
import subprocess
import sys
import time
import typing

import lib
from lib.guard import guarded
from lib.guard.guarded import Conf, Guarded, HostedRedis, Run
from lib.guard.writers import Writers
from lib.interop import process

TIMEOUT_MS = 15000
SHARDS = 10
RUNS = min(int(os.environ.get("HS_RUNS", "10")), SHARDS)
PATIENCE_S = 120
RESTART_S = 0.1
SETTLE_S = 5
SECRET: Conf = {"requirepass": "secret", "masterauth": "secret"}
TOLD = re.compile(r"^\S+ (.*?) . Forced failover user request accepted", re.M)


def told_after(replica: HostedRedis, killed_at: float) -> typing.Optional[float]:
    """By the replica's own log; killed_at is wall time."""
    moments = TOLD.findall((replica.dir / "log").read_text(errors="replace"))
    if not moments:
        return None
    return datetime.datetime.strptime(moments[-1], "%d %b %Y %H:%M:%S.%f").timestamp() - killed_at


def show(what: str, seconds: typing.Sequence[float], more: str = "") -> None:
    print(f"{what:44} median {statistics.median(seconds):6.3f} s  worst {max(seconds):6.3f} s"
          f"  {more}", flush=True)


def one_by_one(restart: bool, conf: typing.Optional[Conf] = None
               ) -> typing.Tuple[typing.List[float], typing.List[float], int]:
    """Kills one master after the other. Returns how soon each shard took writes, how soon each
    replica got its order, and the lost writes beyond the last one before each crash."""
    took, told, lost = [], [], 0
    with Run() as run:
        cluster = Guarded(run, shards=SHARDS, timeout_ms=TIMEOUT_MS, conf=conf).start()
        for server, replica in zip(cluster.masters[:RUNS], cluster.replicas):
            writers = Writers(cluster, [server.shard], pace_s=0.001)
            since, wall = server.die(), time.time()
            wall -= time.monotonic() - since
            if restart:
                time.sleep(RESTART_S)
                server.start(wait=False)
            took.append(writers.wait_taken(server.shard, server, since, PATIENCE_S))
            at = told_after(replica, wall)
            told += [] if at is None else [at]
            if restart:
                server.wait_ready()
            else:
                server.start()
            cluster.wait(lambda s=server: s.fields().get("master_link_status") == "up", PATIENCE_S,
                         f"{server.name} is a replica")
            # The servers' timers run ten times a second; the next kill must not keep their phase.
            time.sleep(random.uniform(0.2, 0.3))
            lost += max(0, writers.stop().lost(server.shard) - 1)
    return took, told, lost


def killed() -> None:
    took, told, _ = one_by_one(restart=False)
    show(f"a master is killed, {len(took)} runs", took)
    if told:
        show("    its replica gets the order after", told)


def durable() -> None:
    took, _, _ = one_by_one(restart=False, conf=guarded.DURABLE)
    show(f"a master with persistence is killed, {len(took)} runs", took)


def restarted() -> None:
    took, _, lost = one_by_one(restart=True)
    show(f"... and is back, empty, after {RESTART_S} s, {len(took)} runs", took,
         f"{lost} acknowledged writes lost")


def no_password() -> None:
    """Member guards that cannot send commands report the failure over the bus."""
    took = []
    with Run() as run:
        cluster = Guarded(run, shards=5, timeout_ms=TIMEOUT_MS, conf=SECRET, mode="member",
                          guard_conf=guarded.NO_GRACE)  # they cannot read the persistence
        cluster.start(ready=False)
        for master in cluster.masters:
            cluster.settle(SETTLE_S)
            writers = Writers(cluster, [master.shard], pace_s=0.001)
            took.append(writers.wait_taken(master.shard, master, master.die(), PATIENCE_S))
            writers.stop()
            master.start()
            cluster.wait(cluster.is_whole, PATIENCE_S, f"{master.name} is a replica")
    show(f"... member guards without a password, {len(took)} runs", took)


def together(dead: int, shards: int) -> None:
    with Run() as run:
        cluster = Guarded(run, shards=shards, timeout_ms=TIMEOUT_MS).start()
        masters = cluster.masters[:dead]
        writers = Writers(cluster, range(dead), pace_s=0.01)
        since = time.monotonic()
        for master in masters:
            master.process.kill()
        took = [writers.wait_taken(m.shard, m, since, PATIENCE_S) for m in masters]
        for master in masters:
            master.reap()
        writers.stop()
        show(f"{dead} of {shards} masters are killed at once", took)


FIGURES: typing.Dict[str, typing.Callable[[], None]] = {
    "killed": killed, "durable": durable, "restarted": restarted, "no-password": no_password,
    "5-of-12": lambda: together(5, 12), "13-of-40": lambda: together(13, 40)}


def main() -> None:
    names = [word for word in sys.argv[1:] if "/" not in word]
    servers = [os.path.abspath(word) for word in sys.argv[1:] if "/" in word]
    unknown = [name for name in names if name not in FIGURES]
    if unknown:
        sys.exit(f"there is no figure '{unknown[0]}'; there are {', '.join(FIGURES)}")
    if servers:  # each in a process of its own: it is asked for its version once
        for server in servers:
            subprocess.run([sys.executable, __file__, *names], check=True,
                           env={**os.environ, "HS_REDIS_SERVER": server})
        return
    lib.alone()
    maker, version = process.Redis.maker, ".".join(map(str, process.Redis.version))
    guards = f"{guarded.MODE} mode" if guarded.GUARDED else "no guards"
    print(f"== {maker.capitalize()} {version}, {guards},"
          f" node timeout {TIMEOUT_MS // 1000} s, {os.cpu_count()} cores", flush=True)
    for name in names or FIGURES:
        FIGURES[name]()


if __name__ == "__main__":
    main()
