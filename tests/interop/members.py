#!/usr/bin/env python3
"""What a member of a small cluster costs while there is nothing to do.

    members.py [NODES]

Forms that many processes (60) of hearsayd, and then of redis-server, on loopback, lets them
settle for longer than a node timeout, and prints for a member of each: how often a second one of
its threads woke up, its CPU, and its own memory. The figures are in docs/reference/performance.md.
"""
import pathlib
import re
import resource
import sys
import time
from typing import Any

import process
import scale

SETTLE_S = 25
WATCH_S = 20
TIMEOUT_MS = 15000


def wakes(pid: int) -> int:
    """How often its threads have gone to sleep, and so woken up."""
    tasks = pathlib.Path(f"/proc/{pid}/task").glob("*/status")
    found = (re.search(r"^voluntary_ctxt_switches:\s*(\d+)", t.read_text(), re.M) for t in tasks)
    return sum(int(m[1]) for m in found if m)


def cpu_ms(pid: int) -> float:
    tasks = pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")
    return sum(int(t.read_text().split()[0]) for t in tasks) / 1e6


def own_mb(pid: int) -> float:
    text = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text()
    found = re.search(r"^Private_Dirty:\s*(\d+)", text, re.M)
    return int(found[1]) / 1024 if found else 0.0


def measure(kind: Any, count: int) -> list[float]:
    """Wake-ups, messages sent and CPU in ms, each in a second, and MB: means of all members."""
    nodes = [kind(f"m{i}", TIMEOUT_MS, {"maxclients": 4 * count + 200}) for i in range(count)]
    try:
        for n in nodes:
            n.start(wait=False)
        for n in nodes:
            n.wait_ready()
        scale.form(nodes, count)
        time.sleep(SETTLE_S)
        pids = [n.proc.pid for n in nodes]
        sent, began = scale.sent(nodes), time.monotonic()
        before = [(wakes(p), cpu_ms(p)) for p in pids]
        time.sleep(WATCH_S)
        after = [(wakes(p), cpu_ms(p)) for p in pids]
        per = count * (time.monotonic() - began)
        woke, used = (sum(b[k] - a[k] for a, b in zip(before, after)) / per for k in (0, 1))
        return [woke, (scale.sent(nodes) - sent) / per, used, sum(map(own_mb, pids)) / count]
    finally:
        process.end(nodes)


def main() -> None:
    count = int(sys.argv[1]) if len(sys.argv) > 1 else 60
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 65536), hard))
    process.READY_S = 120
    print(f"| of {count} members, each | wake-ups a second | messages sent a second "
          "| CPU ms a second | own memory, MB |\n|---|---|---|---|---|")
    for name, kind in (("hearsayd", process.Hearsay), ("redis-server", process.Redis)):
        print(f"| {name} |", " | ".join(f"{v:.3g}" for v in measure(kind, count)), "|", flush=True)


if __name__ == "__main__":
    main()
