"""Turns the measurements of bench.py into the rows of a Markdown table."""
import decimal
import math
import statistics
from typing import Callable, Iterable, NamedTuple, Sequence

from bench_runs import ECHO, HEARSAYD, Figures

Rounds = dict[str, list[Figures]]  # by server name; equal positions belong to the same round


class Measure(NamedTuple):
    """One row. Lower values are better unless is_rate is set."""
    title: str
    of: Callable[[Figures], float]
    is_rate: bool = False
    baseline: str = "peers"  # or "echo" or "none"
    is_on_page: bool = True  # otherwise only `compare` prints the row


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    return "\n".join(["| " + " | ".join(head) + " |", "|" + "---|" * len(head),
                      *("| " + " | ".join(row) + " |" for row in rows)])


def short(value: float) -> str:
    """Two significant digits, which is all that the noise of a measurement leaves."""
    rounded = float(f"{value:.2g}")
    decimals = 1 - math.floor(math.log10(abs(rounded))) if rounded else 0
    return f"{rounded:,.{max(decimals, 0)}f}"


def median(values: Sequence[float]) -> str:
    return short(statistics.median(values)) if values else "-"


def with_range(middle: str, low: str, high: str) -> str:
    """Adds the range to a printed median, if the range is wider than a tenth of that median."""
    value, least, most = (decimal.Decimal(text.replace(",", "")) for text in (middle, low, high))
    return f"{middle} ({low} to {high})" if most - least > abs(value) / 10 else middle


def spread(values: Sequence[float]) -> str:
    """The median, and the range if the values differ much."""
    if len(values) < 2:
        return median(values)
    return with_range(median(values), short(min(values)), short(max(values)))


def values(measure: Measure, rounds: Rounds, server: str) -> list[float]:
    return [measure.of(figures) for figures in rounds.get(server, [])]


def best_peer(measure: Measure, rounds: Rounds, peers: Sequence[str]) -> str | None:
    sign = -1 if measure.is_rate else 1
    ranks = [(sign * statistics.median(values(measure, rounds, peer)), peer)
             for peer in peers if rounds.get(peer)]
    return min(ranks)[1] if ranks else None


def row(measure: Measure, rounds: Rounds, peers: Sequence[str]) -> list[str]:
    """The measure, hearsayd, each peer, and the ratio to the baseline."""
    ours = values(measure, rounds, HEARSAYD.name)
    other = {"peers": best_peer(measure, rounds, peers), "echo": ECHO.name,
             "none": None}[measure.baseline]
    theirs = values(measure, rounds, other) if other else []
    ratios = [a / b for a, b in zip(ours, theirs) if b > 0]
    cells = [spread(values(measure, rounds, peer)) if measure.baseline == "peers" else ""
             for peer in peers]
    if other in peers and len(peers) > 1:
        cells[peers.index(other)] = f"**{cells[peers.index(other)]}**"
    title = measure.title
    if measure.baseline == "echo":
        title += f", beside an echo server's {median(theirs)}"
    return [title, spread(ours), *cells, "" if measure.baseline == "none" else spread(ratios)]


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
