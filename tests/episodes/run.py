#!/usr/bin/env python3
"""Plays seeded episodes of faults on real servers, with hearsay and without, and compares them.

The exit status is 0 if hearsay made no episode worse, 1 if it did or if the run proves too little,
and 2 after a usage error. judge.py explains the verdicts.

The program needs nftables, network namespaces and `tools/dev peers`. An episode takes about 20 s;
use three jobs per idle core. A seed does not fix the timing, so a race may need several replays.
"""
import argparse
import contextlib
import os
import pathlib
import re
import shutil
import signal
import sys
import typing

import episode
import judge
import report
import runner
import schedule
from episode import Episode, Setup
from judge import Verdict
from stage import lib, nodes, process

PEERS = lib.ROOT / "peers"
INCONCLUSIVE_SHARE = 0.25  # a run with more inconclusive episodes fails
TOTAL_EPISODES = 50  # the fence's total is judged from this many episodes on


def seeds(text: str) -> range:
    found = re.fullmatch(r"(\d+)(?:-(\d+))?", text)
    if not found or int(found[2] or found[1]) < int(found[1]):
        raise argparse.ArgumentTypeError(f"'{text}' is neither a seed nor a range FIRST-LAST")
    return range(int(found[1]), int(found[2] or found[1]) + 1)


def directive(text: str) -> typing.Tuple[str, str]:
    name, equals, value = text.partition("=")
    if not equals:
        raise argparse.ArgumentTypeError(f"'{text}' is not DIRECTIVE=VALUE")
    return name, value


def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser(description=__doc__)
    add = made.add_argument
    add("seeds", nargs="+", type=seeds, metavar="SEEDS", help="a seed, or a range such as 1-100")
    add("--suite", choices=schedule.SUITES, default="guards",
        help="guards: three guards, and mostly faults of servers (default). fence: agents too, and "
        "mostly faults of the network, the firewalls and hearsay itself")
    add("--server", default=process.Redis.binary, help="a program, or a version from "
        "`tools/dev peers` such as valkey-9.1 (default: $HS_REDIS_SERVER or redis-server)")
    add("--other-server", metavar="SERVER", help="the second version in mixed clusters (default: "
        "one from `tools/dev peers` with the same maker)")
    add("--hearsayd", default=process.Hearsay.binary, metavar="PATH",
        help="default: $HS_HEARSAYD or build/hearsayd")
    for role, example in (("guard", "guard-restart-grace=10000"), ("agent", "agent-lease=1000")):
        add(f"--{role}", type=directive, action="append", default=[], metavar="DIRECTIVE=VALUE",
            help=f"a directive for every {role}, such as {example}; can be repeated")
    add("-j", "--jobs", type=int, default=4, help="episodes at a time (default: 4)")
    add("--longest-fault", type=float, default=5, metavar="SECONDS", help="default: 5")
    add("--node-timeout", type=int, metavar="MS",
        help="the servers' cluster-node-timeout (default: 5000 for guards, 15000 for fence)")
    add("--only", choices=schedule.KINDS, metavar="KIND",
        help=f"skip the seeds that lack this fault: {', '.join(schedule.KINDS)}")
    add("--timelines", type=pathlib.Path, metavar="DIRECTORY",
        help="write there the timelines of a single seed, or of the episodes that are not ok or "
        "lost confirmed writes despite an order")
    add("--list", action="store_true", help="print the episodes and play none")
    return made


def program(name: str) -> str:
    found = next(PEERS.glob(f"{pathlib.Path(name).name}/*-server"), None) or shutil.which(name)
    if not found:
        parser().error(f"cannot find the program '{name}'; `tools/dev peers` fetches the servers")
    return os.path.abspath(found)


def other_version(server: str) -> str:
    """The newest supported version of that maker, or an older one if `server` is the newest."""
    maker, number = nodes.version_of(server)
    if maker == "valkey":
        return "valkey-8.1" if number >= (9,) else "valkey-9.1"
    return "redis-7.4" if number >= (8, 8) else "redis-8.8"


def setup_of(args: argparse.Namespace, episodes: typing.Sequence[Episode]) -> Setup:
    server = other = program(args.server)
    if any(e.settings.handicap == "newer-version" for e in episodes):
        other = program(args.other_server or other_version(server))
    return Setup(server, other, program(args.hearsayd),
                 args.node_timeout or episode.NODE_TIMEOUT_MS[args.suite],
                 dict(args.guard), dict(args.agent))


def complaints(args: argparse.Namespace, summary: report.Summary, count: int) -> typing.List[str]:
    found = []
    if len(summary.seeds[Verdict.INCONCLUSIVE]) > INCONCLUSIVE_SHARE * count:
        found.append("too many episodes are inconclusive; lower --jobs")
    if args.suite == "fence" and count >= TOTAL_EPISODES:
        found += filter(None, [judge.judge_total(args.longest_fault, *summary.outages_s())])
    return found


def main() -> int:
    args = parser().parse_args()
    if args.jobs < 1 or args.longest_fault < 1:
        parser().error("--jobs and --longest-fault must be at least 1")
    drawn = (episode.draw(args.suite, s, args.longest_fault) for span in args.seeds for s in span)
    episodes = [e for e in drawn if not args.only or args.only in (f.kind for f in e.faults)]
    if not episodes:
        parser().error(f"none of these seeds has the fault {args.only}")
    if args.list:
        print("\n".join(f"seed {e.seed}: {e}" for e in episodes))
        return 0
    setup, summary = setup_of(args, episodes), report.Summary()
    if lib.own_network() is None:
        parser().error("this user may not create network namespaces")
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    with contextlib.closing(runner.Runner(setup).play_all(episodes, args.jobs)) as outcomes:
        for outcome in outcomes:
            print(report.describe(outcome), flush=True)
            summary.add(outcome)
            if args.timelines and (report.needs_explanation(outcome) or len(episodes) == 1):
                report.write_timelines(outcome, args.timelines)
    failures = complaints(args, summary, len(episodes))
    failed = len(summary.seeds[Verdict.WORSE] + summary.seeds[Verdict.ERROR] + failures)
    passed = len(summary.seeds[Verdict.OK] + summary.seeds[Verdict.EXCEPTION])
    print("", summary, *(f"FAILED: {text}" for text in failures), sep="\n")
    print(f"{passed} passed, {failed} failed")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
