"""HEARSAY ASK beside `serf query`, among real members with a key."""
import argparse
import statistics
import subprocess
import time
import typing

from bench_runs import Figures
from crowd import Failed, call, host
from fleet_serf import Agents, Members
from rounds import alternate, scratch


class Asked(Members):
    def ask(self) -> tuple[float, int]:
        """The seconds until the last acknowledgement, and the members that acknowledged."""
        began = time.monotonic()
        reply = call(self.sample[0], "HEARSAY", "ASK", "flush", "users")
        return time.monotonic() - began, reply[reply.index("confirmed") + 1]

    def compare(self) -> Figures:
        for i in range(self.n):
            self.start(i)
        self.settle()
        self.wait(self.is_calm, "the traffic of the start has ended", 300)
        seconds, acknowledged = zip(*(self.ask() for _ in range(self.options.asks)))
        return {"First ask, ms": 1000 * seconds[0],
                "Median ask, ms": 1000 * statistics.median(seconds),
                "Fewest acknowledgements": min(acknowledged)}


class Queried(Asked, Agents):
    def ask(self) -> tuple[float, int]:
        """The time starts at the command's first line, which follows the start of its process."""
        with subprocess.Popen([self.options.serf, "query", "-timeout=3s",
                               f"-rpc-addr={host(self.sample[0])}:7373", "flush", "users"],
                              stdout=subprocess.PIPE, text=True) as query:
            lines = [(time.monotonic(), line) for line in query.stdout or ()]
        times = [at for at, line in lines if line.startswith("Ack from")]
        if not times:
            raise Failed("no Serf agent has acknowledged a query")
        return times[-1] - lines[0][0], len(times)


def measure(options: argparse.Namespace) -> str:
    def run(kind: typing.Type[Asked]) -> Figures:
        with scratch() as folder, kind(options, folder) as fleet:
            return fleet.compare()

    options.asks, options.calm = (1, 1) if options.tiny else (7, 6)
    return alternate({f"hearsay, {options.nodes:,} members": lambda: run(Asked),
                      "Serf": lambda: run(Queried)}, options.rounds)
