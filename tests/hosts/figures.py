#!/usr/bin/env python3
"""Measures the figures of docs/reference/measurements.md with real servers in network namespaces.

    figures.py [SERVER...] [NAME...]

The names are the failures below, `cost` and `soak`. The default is the first five failures.
HS_RUNS sets the runs of each failure (10), HS_GB the size of a large master (4), and HS_SOAK_S
the length of the soak (10800). The exit status is 1 if two masters took writes together, or if the
soak saw a failover.
"""
import os
import pathlib
import random
import re
import statistics
import subprocess
import sys
import time

import failures
import lib
from lib import network
from lib.guard import lab
from lib.guard.lab import Lab, guarded, process
from traffic import Traffic, tag_of

RUNS = int(os.environ.get("HS_RUNS", "10"))
GB = float(os.environ.get("HS_GB", "4"))
SOAK_S = float(os.environ.get("HS_SOAK_S", "10800"))
FAILURES = {
    "power": failures.power, "pod-killed-first": failures.pod_killed_first,
    "pod-network-first": failures.pod_network_first, "partition": failures.partition,
    "partition-agent-stopped": failures.partition_agent_stopped,
    "large": failures.kill, "large-saving": failures.kill_saving}
BUSY_SCRIPT = "local t = redis.call('TIME')[1] while redis.call('TIME')[1] - t < 3 do end"


class Run(guarded.Run):
    def addCleanup(self, cleanup, *args):
        super().addCleanup(lambda: cleanup(*args))


def play(name):
    """Each cluster loses one master after the other, while a majority of them still vote."""
    outcomes = []
    while len(outcomes) < RUNS:
        with Run() as run:
            cluster = Lab(run).start()
            for shard in range(min(lab.SHARDS, RUNS - len(outcomes))):
                cluster.wait(lambda s=shard: all(
                    g.is_ready() and g.says()["guard_voters_up"] == str(lab.SHARDS)
                    and int(g.says()["guard_masters_leased"]) >= lab.SHARDS - s
                    for g in cluster.guards), "the guards are ready again")
                if name.startswith("large"):
                    failures.fill(cluster.servers[shard], tag_of(shard), GB)
                assert cluster.master(shard) is cluster.servers[shard], "a failover came too early"
                traffic = Traffic(run, cluster, shard)
                time.sleep(random.uniform(1, 1.5))  # out of step with the servers' timers
                outcomes.append(FAILURES[name](cluster, traffic))
    outages = [o.outage_s for o in outcomes]
    overlaps = sum(o.overlap_s >= 0 for o in outcomes)
    print(f"{name:24} {len(outcomes)} runs: median {statistics.median(outages):.2f} s,"
          f" worst {max(outages):.2f} s; lost at most {max(o.lost for o in outcomes)} writes,"
          f" from {max(o.lost_s for o in outcomes):.2f} s; two masters in {overlaps}", flush=True)
    return overlaps == 0


def cpu_s(node):
    tasks = pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9


def own_mb(node):
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.search(r"RssAnon:\s*(\d+)", status)[1]) / 1024


def throughput(cluster, master):
    """Unpipelined commands, which have the most packets for the fence to inspect."""
    text = cluster.far.run("redis-benchmark", "-h", master.host, "-t", "ping_mbulk", "-n", "200000",
                           "--csv")
    return float(text.splitlines()[-1].split(",")[1].strip('"'))


def cost():
    with Run() as run:
        cluster = Lab(run).start()
        master = cluster.servers[0]
        agent = cluster.agent_of(master)
        since, before = time.monotonic(), cpu_s(agent)
        time.sleep(20)
        print(f"a master's agent: {100 * (cpu_s(agent) - before) / (time.monotonic() - since):.2f}"
              f" % of a core, {own_mb(agent):.1f} MB of its own", flush=True)
        ratios = []
        for _ in range(RUNS):
            fenced = throughput(cluster, master)
            agent.stop()
            ratios.append(fenced / throughput(cluster, master))
            agent.start()
            cluster.wait_leased(lab.SHARDS)
        print(f"throughput with the fence: {statistics.median(ratios):.3f} of that without"
              f" ({min(ratios):.3f} to {max(ratios):.3f}, {RUNS} rounds)", flush=True)
    return True


def soak():
    """Busy cores, 20 ms of delay with 10 ms of jitter, 1 % packet loss, long scripts and forks."""
    with Run() as run:
        cluster = Lab(run, switch=network.LossySwitch(0.02, 0.01, 0.01)).start()
        masters = cluster.servers[:lab.SHARDS]
        for shard, master in enumerate(masters):
            failures.fill(master, tag_of(shard), 0.1)
        for _ in range(int(os.environ.get("HS_BURNERS", os.cpu_count()))):
            burner = lib.spawn("sh", "-c", "while :; do :; done")
            run.addCleanup(burner.wait)
            run.addCleanup(burner.kill)
        traffic = [Traffic(run, cluster, shard, pace_s=0.1) for shard in range(lab.SHARDS)]
        end = time.monotonic() + SOAK_S
        for _ in lib.during(SOAK_S, pause_s=10):
            if not all(map(cluster.is_master, masters)):
                break
            random.choice(masters).text(*random.choice([("BGSAVE",), ("EVAL", BUSY_SCRIPT, 0)]))
        replaced = sum(not cluster.is_master(master) for master in masters)
        lost = sum(t.outcome().lost for t in traffic)
        print(f"soak of {SOAK_S - max(0, end - time.monotonic()):.0f} s: {replaced} failovers,"
              f" {lost} writes lost, {sum(len(t.refusals()) for t in traffic)} refused", flush=True)
    return replaced == 0


def main():
    others = {"cost": cost, "soak": soak}
    names = [word for word in sys.argv[1:] if "/" not in word] or list(FAILURES)[:5]
    servers = [os.path.abspath(word) for word in sys.argv[1:] if "/" in word]
    for name in set(names) - {*FAILURES, *others}:
        sys.exit(f"there is no figure '{name}'; there are {', '.join([*FAILURES, *others])}")
    if servers:  # the harness reads the server's version once per process
        sys.exit(max(subprocess.run([sys.executable, __file__, *names], check=False,
                                    env={**os.environ, "HS_REDIS_SERVER": server}).returncode
                     for server in servers))
    lib.alone()
    print("==", process.Redis.maker.capitalize(), ".".join(map(str, process.Redis.version)),
          flush=True)
    sys.exit(not all([others[name]() if name in others else play(name) for name in names]))


if __name__ == "__main__":
    main()
