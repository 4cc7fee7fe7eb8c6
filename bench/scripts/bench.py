#!/usr/bin/env python3
"""Measures hearsayd beside Redis and Valkey with hearsay-bench.

    report             measures and rewrites the table `servers` of docs/reference/measurements.md
    compare [CASE...]  prints a longer table, with the owner thread and an echo server as baseline
    grow [PEERS...]    prints cost against the number of peers

Every round of a case runs each server once, so the servers alternate. The table is rewritten only
if hearsayd has completed each of its cases, so all its rows come from one build and one machine.
"""
import argparse
import pathlib
import resource
import signal
import sys
import time
from typing import Callable, NamedTuple, Sequence

import bench_runs
import published
from bench_runs import BUILD, BUSY_CORES, ECHO, HEARSAYD, ROOT, VALKEY, Failure, Load, Server
from bench_table import Measure, Rounds, caveats, row, short, table

PEER_PROGRAMS = ("redis-server", f"{ROOT}/peers/redis-8.8/redis-server", VALKEY)
TABLE = "servers"
LARGEST = 9950  # peers whose two links fit under 20,000 descriptors, the usual hard limit


def reported(name: str, divisor: float = 1) -> Callable[[bench_runs.Figures], float]:
    return lambda figures: figures[name] / divisor


CPU = Measure("CPU per PING, µs", reported("cpu_us_each"))
RATE = Measure("PINGs per second", reported("rate_per_s"), is_rate=True)
OWNER = Measure("owner thread's share of the CPU", reported("owner_share"), baseline="none",
                is_on_page=False)
CEILING = Measure("owner's ceiling, PINGs per second (computed)", bench_runs.owner_ceiling,
                  baseline="none", is_on_page=False)
CORE = Measure("CPU, % of a core", lambda f: 100 * f["target_cpu_s"] / f["measured_s"])
TAIL = Measure("p99.9 heartbeat latency, ms", reported("latency_p999_us", 1000))
PEAK = Measure("peak memory, MB", reported("target_peak_kb", 1024))
JOINED = Measure("time to connect to all peers, s", reported("joined_s"))


class Broadcast(NamedTuple):
    """A flood of PUBLISH in one cluster of real nodes."""
    nodes: int
    messages: int
    settle_s: float


class Case(NamedTuple):
    name: str
    title: str
    load: Load | Broadcast | None  # None: idle members of real clusters
    measures: tuple[Measure, ...]


class Sizes(NamedTuple):
    """How large and how long the cases are."""
    divisor: int = 1
    brief: tuple[str, ...] = ("--warmup", "500ms", "--duration", "1500ms")
    heartbeats: tuple[str, ...] = ("--duration", "7500ms")  # one PING of every peer
    publish: tuple[str, ...] = ("--warmup", "2500ms", "--duration", "5s")  # 1,000 heartbeats
    timeout_ms: int = 15000
    suspect_timeout_ms: int = 5000  # a run waits this long for the suspicion
    members: int = 60
    settle_s: float = 25  # longer than a node timeout
    watch_s: float = 15
    broadcast: Broadcast = Broadcast(100, 12000, 10)


MOMENT = ("--warmup", "100ms", "--duration", "200ms")
TINY = Sizes(50, MOMENT, MOMENT, MOMENT, 2000, 1000, 3, 0, 0.5, Broadcast(5, 400, 0))


def detail(measure: Measure, baseline: str = "peers") -> Measure:
    return measure._replace(baseline=baseline, is_on_page=False)


def all_cases(s: Sizes) -> list[Case]:
    small, large, fanout, shards = (n // s.divisor for n in (1000, 5000, 200, 2000))
    cases = []
    for name, peers, rate in (("1000", small, RATE), ("5000", large, detail(RATE))):
        cases += [
            Case(f"flood-{name}", f"PING flood, {peers:,} peers",
                 Load("flood", peers, s.brief, s.timeout_ms),
                 (CPU, detail(CPU, "echo"), rate, OWNER, CEILING)),
            Case(f"suspect-{name}", f"PING flood, {peers:,} peers, a tenth suspected",
                 Load("flood", peers, (*s.brief, "--suspect", "10"), s.suspect_timeout_ms),
                 (detail(CPU, "none"), OWNER))]
    return [
        *cases,
        Case("heartbeats", f"Normal heartbeat rate, {large:,} peers",
             Load("steady", large, ("--full-rate", *s.heartbeats), s.timeout_ms),
             (CORE, detail(CORE, "echo"), TAIL, detail(TAIL, "echo"), PEAK, JOINED)),
        Case("mesh", f"Normal heartbeat rate, {large:,} hearsayd peers",
             Load("steady", large, ("--peer-type", "hearsayd", *s.heartbeats), s.timeout_ms),
             (CORE._replace(baseline="none"), detail(PEAK, "none"),
              detail(JOINED._replace(title="time to learn all peers, s"), "none"))),
        Case("publish", f"PUBLISH flood, {fanout:,} peers",
             Load("publish", fanout, ("--full-rate", *s.publish), 2000),
             (TAIL, CPU._replace(title="CPU per delivery, µs"))),
        Case("broadcast", f"PUBLISH among {s.broadcast.nodes:,} real nodes, all encrypted",
             s.broadcast,
             (Measure("CPU per message and node at 1,000 B, µs", reported("cpu_us_1000")),
              Measure("CPU per message and node at 100 B, µs", reported("cpu_us_100")),
              Measure("copies on the wire at 1,000 B", reported("copies_1000")),
              Measure("copies that the publisher sends", reported("sent")),
              Measure("p50 time to reach all nodes, ms", reported("median_ms")),
              Measure("p99 time to reach all nodes, ms", reported("slowest_ms")))),
        Case("idle", f"Idle member among {s.members} real nodes", None,
             (Measure("private memory, MB", reported("private_mb")),
              detail(Measure("wake-ups per second", reported("wakes_per_s"))),
              Measure("CPU, ms per second", reported("cpu_ms_per_s")))),
        *(Case(word.lower(), f"`CLUSTER {word}`, {shards:,} peers",
               Load("topology", shards, ("--command", word, *s.brief), s.timeout_ms),
               (CPU._replace(title="CPU per reply, µs", is_on_page=word == "SLOTS"),))
          for word in ("SLOTS", "SHARDS", "NODES"))]


def page_cases(s: Sizes) -> list[Case]:
    cases = [case._replace(measures=tuple(m for m in case.measures if m.is_on_page))
             for case in all_cases(s) if not isinstance(case.load, Broadcast)]
    return [case for case in cases if case.measures]


class Results:
    """The rounds of all cases so far."""

    def __init__(self, peers: Sequence[Server], sizes: Sizes, log: pathlib.Path) -> None:
        self.peers, self.sizes, self.log = peers, sizes, log
        self.names = [peer.name for peer in peers]
        self.rounds: dict[str, Rounds] = {}
        self.failures: dict[str, dict[str, str]] = {}
        self.foreign_cores: dict[str, list[float]] = {}  # per case and round

    def servers(self, case: Case) -> list[Server]:
        """Who runs in the next round of the case."""
        failed = self.failures.get(case.name, {})
        baselines = {measure.baseline for measure in case.measures}
        peers = self.peers if "peers" in baselines else []
        servers = [HEARSAYD, *peers, *([ECHO] if "echo" in baselines else [])]
        return [server for server in servers if server.name not in failed]

    def measure(self, case: Case, group: list[Server]) -> list[bench_runs.Figures]:
        s = self.sizes
        if case.load is None:
            return bench_runs.measure_idle(group, s.members, s.settle_s, s.watch_s)
        if isinstance(case.load, Broadcast):
            return [bench_runs.measure_broadcast(group[0], *case.load, self.log)]
        return [bench_runs.measure(group[0], case.load, self.log)]

    def run_round(self, case: Case) -> None:
        servers = self.servers(case)
        began, foreign_s = time.monotonic(), bench_runs.foreign_cpu_s()
        for group in [servers] if case.load is None else [[server] for server in servers]:
            try:
                runs = self.measure(case, group)
            except (Failure, OSError) as e:
                self.failures.setdefault(case.name, {}).update({g.name: str(e) for g in group})
                continue
            for server, figures in zip(group, runs):
                self.rounds.setdefault(case.name, {}).setdefault(server.name, []).append(figures)
        self.foreign_cores.setdefault(case.name, []).append(
            (bench_runs.foreign_cpu_s() - foreign_s) / (time.monotonic() - began))

    def is_complete(self, case: Case) -> bool:
        return (HEARSAYD.name in self.rounds.get(case.name, {})
                and HEARSAYD.name not in self.failures.get(case.name, {}))

    def notes(self, case: Case) -> list[str]:
        found = [f"{server} failed: {why.rstrip('.')}"
                 for server, why in self.failures.get(case.name, {}).items()]
        foreign = self.foreign_cores.get(case.name, [0])
        if max(foreign) >= BUSY_CORES:
            found.append(f"other processes used up to {short(max(foreign))} cores in a round")
        return found + caveats(self.rounds.get(case.name, {}))

    def text(self, cases: Sequence[Case]) -> str:
        rows, notes = [], []
        for case in cases:
            rounds = self.rounds.get(case.name, {})
            runs_n = len(rounds.get(HEARSAYD.name, []))
            title = f"{case.title} ({runs_n} round{'' if runs_n == 1 else 's'})"
            rows += [["" if i else title, *row(measure, rounds, self.names)]
                     for i, measure in enumerate(case.measures)]
            notes += [f"- {case.title}: {note}." for note in self.notes(case)]
        head = ["case", "measure", "hearsayd", *self.names, "ratio"]
        return "\n\n".join(filter(None, [table(head, rows), "\n".join(notes)]))


def run_cases(cases: Sequence[Case], rounds_n: int, results: Results) -> None:
    """Prints the table, also after an interruption."""
    began = time.monotonic()
    try:
        for case in cases:
            for _ in range(rounds_n):
                results.run_round(case)
                print(f"{time.monotonic() - began:5.0f} s  {case.name}", flush=True)
    finally:
        print(f"{published.machine()}.\n\n{results.text(cases)}")


def require_known(names: Sequence[str], known: Sequence[str]) -> None:
    if set(names) - set(known):
        sys.exit(f"bench.py: the names are {', '.join(dict.fromkeys(known))}")


def compare(args: argparse.Namespace, results: Results) -> None:
    cases = all_cases(results.sizes)
    require_known(args.names, [case.name for case in cases])
    run_cases([case for case in cases if case.name in args.names or not args.names], args.rounds,
              results)


def report(args: argparse.Namespace, results: Results) -> None:
    cases = page_cases(results.sizes)
    require_known(args.names, [TABLE])
    published.split(args.page, TABLE)
    run_cases(cases, args.rounds, results)
    if not all(map(results.is_complete, cases)):
        raise Failure(f"a case of hearsayd is missing, so the table '{TABLE}' is unchanged")
    published.write_table(args.page, TABLE, results.text(cases))


def grow(sizes: Sequence[int], results: Results) -> None:
    s = results.sizes
    cases = [case for n in sizes for case in (
        Case(f"flood-{n}", f"PING flood, {n:,} peers", Load("flood", n, s.brief), (CPU,)),
        Case(f"heartbeats-{n}", f"Normal heartbeat rate, {n:,} peers",
             Load("steady", n, ("--full-rate", *s.heartbeats)), (CORE, PEAK, JOINED)))]
    for case in cases:
        results.run_round(case)
        print(f"{case.name} is done", flush=True)
    print(f"{published.machine()}.\n\n{results.text(cases)}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("verb", choices=("report", "compare", "grow"))
    parser.add_argument("names", nargs="*", metavar="CASE|PEERS")
    parser.add_argument("--peer", action="append", metavar="PROGRAM", help="a server to compare "
                        "with (default: redis-server, and Redis 8.8 and Valkey 9.1 in peers/)")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--members", type=int, default=Sizes().members,
                        help="size of the idle clusters (default %(default)s)")
    parser.add_argument("--nodes", type=int, default=Sizes().broadcast.nodes,
                        help="size of the broadcast case's cluster (default %(default)s)")
    parser.add_argument("--alone", action="store_true", help="run no other server than hearsayd")
    parser.add_argument("--page", type=pathlib.Path, default=published.MEASUREMENTS)
    parser.add_argument("--log", type=pathlib.Path, default=BUILD / "bench-all.log")
    parser.add_argument("--tiny", action="store_true", help="use tiny sizes, to test this program")
    args = parser.parse_intermixed_args()
    if args.verb == "grow" and not all(name.isdigit() for name in args.names):
        parser.error(f"{args.verb} takes numbers of peers")
    if args.rounds < 1:
        parser.error("--rounds must be at least 1")
    if not 5 <= args.nodes <= 1500:
        parser.error("--nodes must be between 5 and 1500")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    args.log.write_text("")
    programs = [] if args.alone else args.peer or PEER_PROGRAMS
    sizes = Sizes(members=args.members, broadcast=Sizes().broadcast._replace(nodes=args.nodes))
    results = Results([bench_runs.peer_server(program) for program in programs],
                      TINY if args.tiny else sizes, args.log)
    if args.verb == "grow":
        grow(list(map(int, args.names)) or (100, 1000, 3000, 5000, LARGEST), results)
    elif args.verb == "compare":
        compare(args, results)
    else:
        report(args, results)
    print(f"\nThe output of every run is in {args.log}")


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError) as error:
        sys.exit(f"bench.py: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
