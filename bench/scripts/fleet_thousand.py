"""As many real members with a key as one machine carries: they join, rest, confirm and lose hosts.

The members use the flags for shared hosts, and start in batches.
"""
import argparse
import statistics
import time

from bench_runs import Figures
from churn import SEEDS, VERDICT, Fleet
from crowd import Failed, call, number
from fleet_serf import unplugged
from rounds import alternate, scratch

BATCHES, ASKS = 5, 12
MEMBERS_PER_LOSS = 50
JOIN_S = 600  # the limit for one batch, whose handshakes share a few cores


def fields(i: int, *words: object) -> dict[str, int]:
    reply = call(i, *words)
    return dict(zip(reply[::2], reply[1::2]))


class Members(Fleet):
    def lists_everybody(self, i: int) -> bool:
        status = fields(i, "HEARSAY", "STATUS", "MYSELF")
        return status["has-list"] == 1 and status["known"] == len(self.processes)

    def join(self) -> float:
        began = time.monotonic()
        for end in SEEDS, *(self.n * k // BATCHES for k in range(1, BATCHES + 1)):
            for i in range(len(self.processes), end):
                self.start(i)
            self.wait_each(self.processes, self.lists_everybody, "a batch joins", JOIN_S)
        return time.monotonic() - began

    def ask(self) -> float:
        began = time.monotonic()
        result = fields(self.sample[0], "HEARSAY", "ASK", "news", "hello", "TIMEOUT", 30000)
        if result["confirmed"] != self.n:
            raise Failed(f"{result['confirmed']} of {self.n} members confirmed a broadcast")
        return time.monotonic() - began

    def lose_hosts(self) -> Figures:
        """The times come from the survivors' logs, because polling would be most of the load."""
        lost = range(self.n - max(self.n // MEMBERS_PER_LOSS, 1), self.n)
        survivors, ids = range(lost.start), set(map(self.id_of, lost))
        with unplugged(lost):
            began = time.time()
            self.wait_each(survivors, lambda i: ids <= {
                node for at, node in self.logged(i, VERDICT) if at > began}, "the loss is known")
            verdicts = [found for i in survivors for found in self.logged(i, VERDICT)]
        return {f"Every survivor has marked the lost hosts ({len(lost)}) FAIL, s":
                max(at for at, node in verdicts if node in ids) - began,
                "Living members marked FAIL":
                len({node for at, node in verdicts if node not in ids or at < began})}

    def figures(self) -> Figures:
        joined_s = self.join()
        self.settle()
        time.sleep(self.options.calm)
        idle_s, (idle_ms, _, _) = self.measure(lambda: time.sleep(self.options.calm / 3))
        memory_kb = statistics.mean(number(f"/proc/{p.pid}/status", r"RssAnon:\s*(\d+)")
                                    for p in self.processes.values())
        return {"Every member lists all members, s": joined_s,
                "Idle CPU per member, ms/s": idle_ms / idle_s,
                "Private memory per member, MiB": memory_kb / 1024,
                f"All members have confirmed a broadcast, median of {ASKS}, s":
                statistics.median(self.ask() for _ in range(ASKS)),
                **self.lose_hosts()}


def measure(options: argparse.Namespace) -> str:
    def run() -> Figures:
        with scratch() as folder, Members(options, folder) as fleet:
            return fleet.figures()

    options.args = f"--cluster-node-timeout 5s --gossip-interval {min(options.nodes, 1000)}"
    options.calm = 1 if options.tiny else 45
    return alternate({f"{options.nodes:,} members": run}, options.rounds)
