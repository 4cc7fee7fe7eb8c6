"""Turns the measurements of bench.py into the rows of a Markdown table."""
import statistics
from typing import Callable, Iterable, NamedTuple, Sequence

from bench_runs import ECHO, HEARSAYD, Figures

Rounds = dict[str, list[Figures]]  # by server name; equal positions belong to the same round


class Measure(NamedTuple):
    """One row. Lower values are better unless is_rate is set."""
    title: str
    of: Callable[[Figures], float]
    most: float | None = None  # the target for hearsayd's value
    ratio_most: float | None = None  # the target for the ratio
    is_rate: bool = False
    baseline: str = "peers"  # or "echo" or "none"


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    return "\n".join(["| " + " | ".join(head) + " |", "|" + "---|" * len(head),
                      *("| " + " | ".join(row) + " |" for row in rows)])


def short(value: float) -> str:
    return f"{float(f'{value:.3g}'):,.0f}" if value >= 1000 else f"{value:.3g}"


def spread(values: Sequence[float], form: Callable[[float], str] = short) -> str:
    """The median, and the range if there are several values."""
    if not values:
        return "-"
    middle = form(statistics.median(values))
    return middle if len(values) == 1 else f"{middle} ({form(min(values))} to {form(max(values))})"


def values(measure: Measure, rounds: Rounds, server: str) -> list[float]:
    return [measure.of(figures) for figures in rounds.get(server, [])]


def best_peer(measure: Measure, rounds: Rounds, peers: Sequence[str]) -> str | None:
    sign = -1 if measure.is_rate else 1
    ranks = [(sign * statistics.median(values(measure, rounds, peer)), peer)
             for peer in peers if rounds.get(peer)]
    return min(ranks)[1] if ranks else None


def verdict(measure: Measure, ours: Sequence[float], ratios: Sequence[float]) -> str:
    limit, seen, what = ((measure.most, ours, "") if measure.most is not None
                         else (measure.ratio_most, ratios, "ratio "))
    if limit is None:
        return ""
    if not seen:
        return f"{what}≤ {limit:g}: not measured"
    return f"{what}≤ {limit:g}: {'met' if statistics.median(seen) <= limit else 'missed'}"


def row(measure: Measure, rounds: Rounds, peers: Sequence[str]) -> list[str]:
    """The measure, hearsayd, each peer, the ratio to the baseline, and the target."""
    ours = values(measure, rounds, HEARSAYD.name)
    other = {"peers": best_peer(measure, rounds, peers), "echo": ECHO.name,
             "none": None}[measure.baseline]
    theirs = values(measure, rounds, other) if other else []
    # A peer that is best in this row, but not in the case's first row, ran only in the first round.
    divisors = theirs * len(ours) if len(theirs) == 1 else theirs
    ratios = [a / b for a, b in zip(ours, divisors) if b > 0]
    cells = [spread(values(measure, rounds, peer)) if measure.baseline == "peers" else ""
             for peer in peers]
    if other in peers and len(peers) > 1:
        cells[peers.index(other)] = f"**{cells[peers.index(other)]}**"
    title = measure.title
    if measure.baseline == "echo":
        title += f", beside an echo server's {spread(theirs)}"
    ratio = spread(ratios, lambda v: f"{v:.2f}" if v >= 0.2 else f"{v:.3f}")
    return [title, spread(ours), *cells, "" if measure.baseline == "none" else ratio,
            verdict(measure, ours, ratios)]


def caveats(rounds: Rounds) -> list[str]:
    """Whatever makes the figures of a case less than like for like."""
    found = []
    for server, runs in rounds.items():
        wrong = sum(figures.get("wrong_answers", 0) for figures in runs)
        if wrong > 0:
            found.append(f"{server} sent {wrong:,.0f} wrong replies")
    # The server's counter also covers the join and the warm-up, so it is at least this large.
    if any(f["entries_examined"] < f["entries_to_target_per_s"] * f["measured_s"]
           for f in rounds.get(HEARSAYD.name, []) if "entries_examined" in f):
        found.append("hearsayd did not examine every gossip entry")
    return found
