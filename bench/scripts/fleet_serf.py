"""Real members beside Serf agents, both with a key: the cost of rest and of one replacement."""
import argparse
import base64
import contextlib
import json
import secrets
import subprocess
import time
import typing

from bench_runs import Figures, version_of
from churn import SEEDS, Fleet
from crowd import call, host
from rounds import alternate, scratch

SERF_KEY = base64.b64encode(secrets.token_bytes(16)).decode()  # AES-128, as in hearsay
CALM_KB_PER_S = 0.6  # twice what a member of either program sends at rest


@contextlib.contextmanager
def unplugged(members: typing.Iterable[int]) -> typing.Iterator[None]:
    """Drops all packets from and to these members."""
    hosts = ", ".join(map(host, members))
    subprocess.run(["nft", "table ip lost { chain in { type filter hook input priority 0; "
                    f"ip saddr {{ {hosts} }} drop; ip daddr {{ {hosts} }} drop; }}; }}"],
                   check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", "delete table ip lost"], check=True)


class Members(Fleet):
    """What the comparison needs beyond churn.py."""

    def count_living(self, i: int) -> int:
        return len(call(i, "HEARSAY", "MEMBERS", "STATE", "ok"))

    def lose_a_host(self) -> float:
        """Seconds until a member no longer lists a host whose packets vanish."""
        i = max(set(self.processes) - set(self.sample))
        with unplugged([i]):
            began = time.monotonic()
            self.wait(lambda: self.count_living(self.sample[0]) < self.n, "the loss is noticed")
            return time.monotonic() - began

    def is_calm(self) -> bool:
        seconds, (_, sent_kb, _) = self.measure(lambda: time.sleep(self.options.calm / 3))
        return sent_kb / seconds < CALM_KB_PER_S

    def compare(self) -> Figures:
        for i in range(self.n):
            self.start(i)
        self.settle()
        self.wait(self.is_calm, "the traffic of the start has ended", 300)
        idle_s, idle = self.measure(lambda: time.sleep(self.options.calm))
        busy_s, busy = self.measure(self.replace_members)
        self.settle()
        each = [(total - rest / idle_s * busy_s) / self.options.changes
                for rest, total in zip(idle, busy)]
        return {"Idle CPU, ms/s": idle[0] / idle_s, "Idle traffic, kB/s": idle[1] / idle_s,
                "CPU per replacement, ms": each[0], "Traffic per replacement, kB": each[1],
                "A lost host is detected, s": self.lose_a_host()}


class Agents(Members):
    def start(self, i: int) -> None:
        seeds = [f"-retry-join={host(seed)}:7946" for seed in range(SEEDS) if seed != i]
        self.spawn(i, [self.options.serf, "agent", f"-node=n{i}-{time.monotonic_ns()}",
                       f"-bind={host(i)}:7946", f"-rpc-addr={host(i)}:7373", "-tag=service=web",
                       f"-snapshot={self.folder}/{i}/snapshot", "-retry-interval=1s",
                       f"-encrypt={SERF_KEY}", *seeds])

    def id_of(self, i: int) -> str:
        return str(i)

    def count_living(self, i: int) -> int:
        text = subprocess.check_output([self.options.serf, "members", "-format=json",
                                        "-status=alive", f"-rpc-addr={host(i)}:7373"],
                                       stderr=subprocess.DEVNULL, timeout=60)
        return len(json.loads(text)["members"] or [])

    def settle(self) -> None:
        self.wait_each(self.sample, lambda i: self.count_living(i) == self.n,
                       "the lists are true", 300)


def measure(options: argparse.Namespace) -> str:
    def run(kind: typing.Type[Members]) -> Figures:
        with scratch() as folder, kind(options, folder) as fleet:
            return fleet.compare()

    # The calm after the last replacement outlasts the time that Serf needs to notice a crash.
    options.changes, options.pause, options.calm = (1, 1, 1) if options.tiny else (5, 2, 13)
    return alternate({f"hearsay, {options.nodes:,} members": lambda: run(Members),
                      f"Serf {version_of(options.serf)}": lambda: run(Agents)}, options.rounds)
