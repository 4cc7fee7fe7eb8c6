#!/usr/bin/env python3
"""Measures a fleet of real processes while its members are replaced.

    churn.py 100                                   the cost of rest and of one replacement
    churn.py 300 --key --changes 1200 --pause 1 --args="--fleet-reap-after 30s"

Members are killed in turn, the seeds first. Each successor has an empty directory, and a new
address unless it is a seed. Eight members stay and are measured. Exit status 0: the lists were true
at the end, and no living member was marked FAIL. See docs/reference/measurements.md.
"""
import argparse
import collections
import datetime
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import typing

from crowd import PORT, Crowd, Failed, call, enter_namespaces, host, number, report, sent_bytes

SEEDS = 3
COSTS = ("ms of CPU", "kB sent", "kB written")
VERDICT = r"(?:Marking node|FAIL message received .* about) (\w{40})"  # in a member's log


class Fleet(Crowd):
    def __init__(self, options: argparse.Namespace, folder: pathlib.Path) -> None:
        super().__init__(options, folder)
        self.dead = range(0)
        self.killed_at: typing.Dict[str, float] = {}

    def start(self, i: int) -> None:
        key = ["--cluster-key-file", str(self.folder / "key")] if self.options.key else []
        self.spawn(i, [f"{self.options.build}/hearsayd", "--fleet", "churn", "--port", str(PORT),
                       "--bind", host(i), "--bind-source-addr", host(i), "--tag", "service=web",
                       "--dir", str(self.folder / str(i)), *key,
                       "--join", *(f"{host(seed)}:{PORT}" for seed in range(SEEDS))])

    def id_of(self, i: int) -> str:
        return str(call(i, "CLUSTER", "MYID"))

    def settle(self) -> None:
        self.wait_each(self.processes, lambda i: call(i, "PING"), "the members start")
        ids = {self.id_of(i) for i in self.processes}
        self.wait_each(self.sample, lambda i: ids == {
            m[1] for m in call(i, "HEARSAY", "MEMBERS", "STATE", "ok")}, "the lists are true", 300)

    def costs(self) -> typing.List[float]:
        """Means per member, in the order of COSTS."""
        homes = [pathlib.Path(f"/proc/{self.processes[i].pid}") for i in self.sample]
        cpu_ns = sum(number(str(t), r"(\d+)") for h in homes for t in h.glob("task/*/schedstat"))
        written = sum(number(f"{h}/io", r"write_bytes: (\d+)") for h in homes)
        return [cpu_ns / 1e6 / len(homes), sent_bytes() / 1e3 / self.n, written / 1e3 / len(homes)]

    def measure(self, work: typing.Callable[[], None]) -> typing.Tuple[float, typing.List[float]]:
        began, before = time.monotonic(), self.costs()
        work()
        return time.monotonic() - began, [b - a for a, b in zip(before, self.costs())]

    def report_sizes(self, name: str) -> None:
        memory = statistics.mean(number(f"/proc/{self.processes[i].pid}/status",
                                        r"VmRSS:\s*(\d+)") for i in self.sample)
        listed = max(len(call(i, "HEARSAY", "MEMBERS")) for i in self.sample)
        saved = max((self.folder / f"{i}/nodes.conf").stat().st_size for i in self.sample)
        report(name, f"{memory / 1024:.1f} MiB, {listed} members, nodes.conf of {saved} bytes")

    def replace_members(self) -> None:
        queue = collections.deque(i for i in self.processes if i not in self.sample)
        began = time.monotonic()
        for k in range(1, self.options.changes + 1):
            i = queue.popleft()
            self.killed_at[self.id_of(i)] = time.time()
            self.processes[i].kill()
            self.processes.pop(i).wait()
            shutil.rmtree(self.folder / str(i))
            queue.append(i if i < SEEDS else self.n + k)
            self.start(queue[-1])
            time.sleep(max(0, began + k * self.options.pause - time.monotonic()))
            if k % 120 == 0:
                self.report_sizes(f"after {k} replacements")
        time.sleep(self.options.calm)

    def logged(self, i: int, pattern: str) -> typing.List[typing.Tuple[float, str]]:
        """The time and the pattern's group, for each matching line of the member's log."""
        text = (self.folder / f"{i}/log").read_text(errors="replace")
        return [(datetime.datetime.strptime(at, "%d %b %Y %H:%M:%S.%f").timestamp(), group)
                for at, group in re.findall(r":M (\d+ \w+ \d+ \S+) . " + pattern, text)]

    def measure_leave(self) -> None:
        i = max(set(self.processes) - set(self.sample))
        pattern, began = f".*({call(i, 'CLUSTER', 'MYID')}).* has left", time.time()
        self.processes[i].terminate()
        self.processes.pop(i).wait()
        time.sleep(2)
        self.wait_each(self.processes, lambda k: self.logged(k, pattern), "the leave is known")
        last = max(self.logged(k, pattern)[0][0] for k in self.processes)
        report("a leave is known to all after", f"{last - began:.2f} s")

    def require_no_false_failure(self) -> None:
        verdicts = [found for i in self.sample for found in self.logged(i, VERDICT)]
        wrong = {node for at, node in verdicts if at < self.killed_at.get(node, time.time())}
        report("members marked FAIL", f"{len({node for _, node in verdicts})}, {len(wrong)} alive")
        if wrong:
            raise Failed(f"living members were marked FAIL, such as {min(wrong)}")

    def run(self) -> None:
        (self.folder / "key").write_bytes(
            subprocess.check_output([f"{self.options.build}/hearsayctl", "keygen"]))
        began = time.monotonic()
        for i in range(self.n):
            self.start(i)
        self.settle()
        report("formed, start-up included", f"{time.monotonic() - began:.1f} s")
        if self.options.changes > 0:
            time.sleep(self.options.calm)
            idle_s, idle = self.measure(lambda: time.sleep(20))
            busy_s, busy = self.measure(self.replace_members)
            for name, rest, total in zip(COSTS, idle, busy):
                each = (total - rest / idle_s * busy_s) / self.options.changes
                report(name, f"{rest / idle_s:.2f} per idle second, {each:.1f} per replacement")
            self.settle()
            self.report_sizes("at the end")
            self.measure_leave()
        self.require_no_false_failure()


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("nodes", type=int, help="at least 12")
    p.add_argument("--build", default="build", metavar="DIR", help="has the programs (build)")
    p.add_argument("--key", action="store_true", help="use a shared key")
    p.add_argument("--changes", type=int, default=10, help="members to replace (10)")
    p.add_argument("--pause", type=float, default=4, metavar="S", help="between replacements (4)")
    p.add_argument("--args", default="", help="more options for every process")
    p.set_defaults(calm=25, reserve=1)
    options = p.parse_args()
    if options.nodes < 12 or options.nodes + options.changes > 60000:
        p.error("use at least 12 nodes, and at most 60000 nodes and changes together")
    enter_namespaces()
    with tempfile.TemporaryDirectory(prefix="hearsay-churn-") as scratch:
        fleet = Fleet(options, pathlib.Path(scratch))
        try:
            fleet.run()
        except (Failed, OSError) as e:
            sys.exit(f"churn.py: {e}")
        finally:
            fleet.end()


if __name__ == "__main__":
    main()
