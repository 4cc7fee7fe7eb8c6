"""Prints outcomes and their summary, and writes the timelines that explain an outcome."""
import collections
import pathlib
import re
import typing

from judge import Verdict
from measure import Figures
from runner import Outcome

SIDES = ("hearsay", "control")
BEFORE_S = 1  # a timeline starts this long before the first fault


def describe(outcome: Outcome) -> str:
    episode, judgement = outcome.episode, outcome.judgement
    lines = [f"seed {episode.seed}: {judgement.verdict.value}: {episode}"]
    lines += [f"    {side}: {figures_line(f)}" for side, f in zip(SIDES, outcome.figures)]
    return "\n".join(lines + [f"    - {reason}" for reason in judgement.reasons])


def figures_line(figures: Figures) -> str:
    shards = figures.shards
    held = f", held: {' '.join(figures.holds)}" if figures.holds else ""
    return (f"down {'+'.join(f'{s.outage_s:.1f}' for s in shards)} s,"
            f" lost {sum(s.lost.count for s in shards)} writes"
            f" ({sum(s.confirmed_lost.count for s in shards)} confirmed)"
            f" and {'?' if figures.keys_lost is None else figures.keys_lost} keys,"
            f" copies {'+'.join(str(s.copies) for s in shards)}, {figures.orders} orders,"
            f" lag {figures.lag_s:.2f} s{held}")


def needs_explanation(outcome: Outcome) -> bool:
    return outcome.judgement.verdict != Verdict.OK or any(
        side.orders and shard.confirmed_lost.count
        for side in outcome.figures for shard in side.shards)


def write_timelines(outcome: Outcome, directory: pathlib.Path) -> None:
    """One file for each side, with the faults, replies, events and logs in the order of time."""
    directory.mkdir(parents=True, exist_ok=True)
    for side, record in zip(SIDES, outcome.records):
        text = "".join(f"{e.at:8.3f} {e.node:3} {e.source:6} {e.text}\n"
                       for e in record.timeline if e.at > -BEFORE_S)
        text = re.sub(r"\b[0-9a-f]{40}\b", lambda m: record.names.get(m[0], m[0][:8]), text)
        name = f"{outcome.episode.suite}-{outcome.episode.seed}-{side}.txt"
        (directory / name).write_text(f"{describe(outcome)}\n\n{text}")


class Summary:
    """Totals over the episodes. Inconclusive episodes are counted, and add to no other total."""

    def __init__(self) -> None:
        self.seeds: typing.Dict[Verdict, typing.List[int]] = collections.defaultdict(list)
        self.guarded: typing.List[Figures] = []
        self.control: typing.List[Figures] = []

    def add(self, outcome: Outcome) -> None:
        verdict = outcome.judgement.verdict
        self.seeds[verdict].append(outcome.episode.seed)
        if verdict not in (Verdict.INCONCLUSIVE, Verdict.ERROR):
            self.guarded.append(outcome.figures[0])
            self.control.append(outcome.figures[1])

    def outages_s(self) -> typing.List[float]:
        return [sum(f.outage_s for f in side) for side in (self.guarded, self.control)]

    def __str__(self) -> str:
        def row(name: str, value: typing.Callable[[Figures], float]) -> str:
            totals = (sum(map(value, side)) for side in (self.guarded, self.control))
            return f"{name:32}" + "".join(f"{round(total, 1):>10}" for total in totals)

        crashes = sum(f.crashes for f in self.guarded)
        handled = sum(f.handled for f in self.guarded)
        lines = [f"{'':32}{SIDES[0]:>10}{SIDES[1]:>10}",
                 row("shard-seconds without writes", lambda f: f.outage_s),
                 row("acknowledged writes lost", lambda f: sum(s.lost.count for s in f.shards)),
                 row("confirmed writes lost",
                     lambda f: sum(s.confirmed_lost.count for s in f.shards)),
                 row("keys lost", lambda f: f.keys_lost or 0),
                 row("late writes of protected masters", lambda f: f.late),
                 f"guards handled {handled} of {crashes} crashes of masters"
                 + (f" ({100 * handled / crashes:.0f} %)" if crashes else "")]
        holds = collections.Counter(why for f in self.guarded if f.handled < f.crashes
                                    for why in f.holds)
        if holds:
            lines.append("episodes with other crashes, by hold reason: "
                         + ", ".join(f"{why} {count}" for why, count in holds.most_common()))
        for verdict in Verdict:
            seeds = sorted(self.seeds[verdict])
            named = f" (seeds {' '.join(map(str, seeds))})" * (verdict is not Verdict.OK)
            lines += [f"{verdict.value}: {len(seeds)}{named}"] if seeds else []
        return "\n".join(lines)
