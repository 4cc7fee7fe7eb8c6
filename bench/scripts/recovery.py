#!/usr/bin/env python3
"""Measures how long a fleet under a CPU limit needs to recover from one partition.

    recovery.py                                 both key exchange groups, and two limits
    recovery.py --serf serf --times 5 --rounds 1

Each member has a cgroup of its own. Its limit is a multiple of its measured idle use. The
network is cut in half for 20 s. The fleet is right once a sample lists every member as alive, and
calm once it also uses less than twice its idle CPU time. The fleets of a round run side by side.
Needs root, nft and the cpu controller. Exit status 0: hearsay has recovered in every run.
Serf idles at more CPU time, so the same multiple gives Serf more spare time.
"""
import argparse
import base64
import concurrent.futures
import functools
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
import typing

from bench_runs import Failure
from bench_table import table
from crowd import PORT, Crowd, Failed, call, enter_namespaces, host

SEEDS = 3
PARTITION_S = 20
STEP_S = 5
GROUPS = ("X25519", "P-384")
Seconds = typing.Tuple[float, float]  # until right, and until calm


class Limits:
    """One cgroup per member, below a new group at the root of the hierarchy."""

    def __init__(self) -> None:
        root = pathlib.Path("/sys/fs/cgroup")
        self.is_v1 = (root / "cpu/cpu.cfs_quota_us").exists()
        self.top = pathlib.Path(tempfile.mkdtemp(prefix="hearsay-recovery-",
                                                 dir=root / "cpu" if self.is_v1 else root))
        self.groups: typing.List[pathlib.Path] = []
        if not self.is_v1:
            (self.top / "cgroup.subtree_control").write_text("+cpu")

    def add(self, pid: int) -> None:
        self.groups.append(self.top / str(len(self.groups)))
        self.groups[-1].mkdir()
        (self.groups[-1] / "cgroup.procs").write_text(str(pid))

    def set(self, ms_per_s: float) -> None:
        """The period is 100 ms, or longer if the quota would be below the least of 1 ms."""
        period_us = int(max(1e5, 1e6 / ms_per_s))
        quota_us = max(round(ms_per_s * period_us / 1000), 1000)
        for group in self.groups:
            if self.is_v1:
                (group / "cpu.cfs_period_us").write_text(str(period_us))
                (group / "cpu.cfs_quota_us").write_text(str(quota_us))
            else:
                (group / "cpu.max").write_text(f"{quota_us} {period_us}")

    def remove(self) -> None:
        for group in *self.groups, self.top:
            group.rmdir()


class Fleet(Crowd):
    def __init__(self, options: argparse.Namespace, folder: pathlib.Path, first: int) -> None:
        super().__init__(options, folder)
        self.members = range(first, first + self.n)
        self.sample = [first + i for i in self.sample]

    def start(self, i: int) -> None:
        if i == self.members[0]:
            key = subprocess.check_output([f"{self.options.build}/hearsayctl", "keygen"])
            (self.folder / "key").write_bytes(key)
        self.spawn(i, ["env", f"OPENSSL_CONF={self.folder}/openssl.cnf",
                       f"{self.options.build}/hearsayd", "--fleet", "recovery", "--port", str(PORT),
                       "--bind", host(i), "--bind-source-addr", host(i),
                       "--dir", str(self.folder / str(i)),
                       "--cluster-key-file", str(self.folder / "key"),
                       "--join", *(f"{host(seed)}:{PORT}" for seed in self.members[:SEEDS])])

    def alive_n(self, i: int) -> int:
        return len(call(i, "HEARSAY", "MEMBERS", "STATE", "ok"))

    def use(self, work: typing.Callable[[], object]) -> float:
        """The CPU time per member in ms per second, during `work` and the rest of one step."""
        began, cpu_ms = time.monotonic(), self.cpu_ms()
        work()
        time.sleep(max(began + STEP_S - time.monotonic(), 0))
        return (self.cpu_ms() - cpu_ms) / (time.monotonic() - began)

    def is_right(self) -> bool:
        try:
            return all(self.alive_n(i) == self.n for i in self.sample[:3])
        except (OSError, subprocess.SubprocessError):
            return False

    def partition(self) -> None:
        a, b = (", ".join(map(host, self.members[k::2])) for k in (0, 1))
        name = f"cut{self.members[0]}"
        subprocess.run(["nft", "-f", "-"], check=True, text=True, input=f"""table ip {name} {{
            chain input {{ type filter hook input priority 0;
                ip saddr {{ {a} }} ip daddr {{ {b} }} drop;
                ip saddr {{ {b} }} ip daddr {{ {a} }} drop; }}; }}""")
        time.sleep(PARTITION_S)
        subprocess.run(["nft", "delete", "table", "ip", name], check=True)

    def recover(self, idle: float) -> Seconds:
        """Each time is that of the first step of an unbroken series."""
        began, right_s, calm_s = time.monotonic(), float("inf"), float("inf")
        while (at := time.monotonic() - began) < self.options.patience:
            seen: typing.List[bool] = []
            use = self.use(lambda: seen.append(self.is_right()))
            right_s = min(right_s, at) if seen[0] else float("inf")
            calm_s = min(calm_s, at) if seen[0] and use < 2 * idle else float("inf")
            if calm_s < at:
                break
        return right_s, calm_s

    def run(self, limits: Limits, times: float) -> typing.Tuple[float, Seconds]:
        for i in self.members:
            self.start(i)
            limits.add(self.processes[i].pid)
            time.sleep(0.2)
        self.wait(self.is_right, "the fleet forms")
        time.sleep(2 * STEP_S)
        idle = self.use(self.is_right)
        limits.set(max(idle * times, 1))
        self.partition()
        return idle, self.recover(idle)


class Serf(Fleet):
    def start(self, i: int) -> None:
        seeds = [f"-retry-join={host(seed)}:7946" for seed in self.members[:SEEDS] if seed < i]
        self.spawn(i, [self.options.serf, "agent", f"-node=n{i}", f"-bind={host(i)}:7946",
                       f"-rpc-addr={host(i)}:7373", "-log-level=err", "-retry-interval=1s",
                       f"-encrypt={base64.b64encode(bytes(32)).decode()}", *seeds])

    def alive_n(self, i: int) -> int:
        done = subprocess.run([self.options.serf, "members", "-format=json", "-status=alive",
                               f"-rpc-addr={host(i)}:7373"], capture_output=True, check=True,
                              timeout=STEP_S)
        return len(json.loads(done.stdout)["members"] or [])


def measure(options: argparse.Namespace, times: float, k: int,
            name: str) -> typing.Tuple[float, Seconds]:
    """The fleet's number `k` gives it addresses of its own."""
    with tempfile.TemporaryDirectory(prefix="hearsay-recovery-") as scratch:
        folder, limits = pathlib.Path(scratch), Limits()
        if name in GROUPS:
            (folder / "openssl.cnf").write_text(
                f"openssl_conf=a\n[a]\nssl_conf=b\n[b]\nsystem_default=c\n[c]\nGroups={name}\n")
        fleet = (Fleet if name in GROUPS else Serf)(options, folder, k * options.nodes)
        try:
            return fleet.run(limits, times)
        finally:
            limits.set(1000)  # a throttled process takes long to exit
            fleet.end()
            limits.remove()


def show(seconds: typing.Sequence[float]) -> str:
    low, middle, high = ("never" if s == float("inf") else f"{s:.0f}"
                         for s in (min(seconds), statistics.median(seconds), max(seconds)))
    return f"{middle} ({low} to {high})"


def parse_options() -> argparse.Namespace:
    p = argparse.ArgumentParser(description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("--nodes", type=int, default=24, help="at least 6 (24)")
    p.add_argument("--times", type=float, nargs="+", default=[3, 5], metavar="N",
                   help="limits, as multiples of the idle use; at least 1 (3 5)")
    p.add_argument("--groups", nargs="*", choices=GROUPS, default=GROUPS)
    p.add_argument("--serf", metavar="PATH", help="measure Serf too")
    p.add_argument("--rounds", type=int, default=3, help="(3)")
    p.add_argument("--patience", type=float, default=120, metavar="S", help="per recovery (120)")
    p.add_argument("--build", default="build", metavar="DIR")
    p.set_defaults(args="", reserve=1, upgrade_from=None)
    options = p.parse_args()
    if options.nodes < 6 or min(options.times) < 1 or options.rounds < 1:
        p.error("--nodes, --times or --rounds is too low")
    if os.geteuid() != 0:
        p.error("setting CPU limits needs root")
    return options


def main() -> None:
    options = parse_options()
    enter_namespaces()
    names, has_recovered = [*options.groups, *(["Serf"] if options.serf else [])], True
    rows = []
    for times in options.times:
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            run = functools.partial(measure, options, times)
            rounds = [list(pool.map(run, range(len(names)), names)) for _ in range(options.rounds)]
        for name, runs in zip(names, zip(*rounds)):
            right, calm = zip(*(seconds for _, seconds in runs))
            has_recovered &= name not in GROUPS or max(calm) < float("inf")
            spare = (times - 1) * statistics.median(idle for idle, _ in runs)
            rows.append([f"{times:g}", f"hearsay, {name}" if name in GROUPS else name,
                         f"{spare:.1f}", show(right), show(calm)])
    print(table(["Limit, times idle", "Fleet", "Spare, ms/s", "Right after, s", "Calm after, s"],
                rows))
    sys.exit(0 if has_recovered else 1)


if __name__ == "__main__":
    try:
        main()
    except (Failed, Failure, OSError) as error:
        sys.exit(f"recovery.py: {error}")
