"""Rewrites what follows from the published tables: their origin, and the README's figures."""
import collections
import re
import textwrap
import typing

import published
from bench_runs import ROOT, Failure
from bench_table import table

README = ROOT / "README.md"
COMPETITOR = re.compile(r"[A-Z]\w+ \d+(\.\d+)+")  # the head of a column: a name and a version


class Row(typing.NamedTuple):
    """A row of the README's table, and its source."""
    load: str
    table: str
    title: str  # ends with the unit
    case: str = ""
    is_rate: bool = False  # a higher figure is better, and the title has no unit


ROWS = (
    Row("Detecting a lost host: 100 encrypted nodes", "serf", "A lost host is detected, s"),
    Row("A deregistration reaches another node: 5 nodes", "consul",
        "From a deregistration to another member's blocking query, median of 15, ms"),
    Row("CPU per changed health check and node: 50 per second, 54 encrypted nodes",
        "changes", "CPU per change and member at 50 per second, µs"),
    Row("Heartbeats per second and core: a load tool imitates 1,000 Redis nodes",
        "servers", "PINGs per second", "PING flood, 1,000 peers", is_rate=True),
    Row("Deliveries per second and core: full speed, 100 B, 9,000 subscribers",
        "subscribers", "Deliveries per second, 9,000 subscribers", is_rate=True),
    Row("CPU per broadcast and node: full speed, 1,000 B, 30 encrypted nodes",
        "nats", "CPU per message and node, µs"),
    Row("CPU per broadcast and node: 20 per second, 100 B, 30 encrypted nodes",
        "hop", "CPU per message and node, µs"))


def origin(field: str) -> str:
    """The most common value. Any other value is named with its tables."""
    tables = collections.defaultdict(list)
    for name, recorded in published.origins(published.MEASUREMENTS).items():
        if field in recorded:
            tables[recorded[field]].append(f"`{name}`")
    usual, *others = sorted(tables, key=lambda value: -len(tables[value]))
    return "\n".join([f"- {field.capitalize()}: {usual}.",
                      *(f"  - Only for {', '.join(tables[value])}: {value}." for value in others)])


def value(median: str) -> float:
    return float(median.replace(",", ""))


def cells(row: Row) -> list[str]:
    """hearsay with its defaults beside the best competitor. The better figure is bold."""
    found = published.medians(row.table, row.title, row.case)
    ours = next((median for head, median in found.items() if head.startswith("hearsay")), None)
    others = [head for head in found if COMPETITOR.fullmatch(head) and found[head][:1].isdigit()]
    if ours is None or not others:
        raise Failure(f"the table '{row.table}' lacks hearsay, or a competitor with its version")
    sign = -1 if row.is_rate else 1
    best = min(others, key=lambda head: sign * value(found[head]))

    def figure(median: str, rival: str) -> str:
        text = median if row.is_rate else f"{median} {row.title.rpartition(', ')[2]}"
        return f"**{text}**" if sign * value(median) < sign * value(rival) else text

    return [row.load, figure(ours, found[best]), f"{best}: {figure(found[best], ours)}",
            f"`{row.table}`"]


def comparison() -> str:
    return table(["Measure and load", "hearsay", "Best measured competitor", "Benchmark"],
                 map(cells, ROWS))


def results() -> str:
    """The README's results that have no competitor."""
    def redis(title: str) -> str:
        found = published.medians("guards", title)
        return next(found[head] for head in found if head.startswith("Redis"))

    confirmed = published.medians("thousand",
                                  "All members have confirmed a broadcast, median of 12, s")
    return textwrap.fill(
        f"1,000 encrypted members confirm a broadcast in {confirmed['1,000 members']} s, with a "
        "node timeout of 5 s and a gossip interval of 1 s. hearsay replaces a crashed Redis "
        f"master without persistence in {redis('Three guards, median of ten, s')} s "
        f"instead of {redis('Without guards, s')} s. A master with persistence first gets time to "
        "restart.", 120)


def rewrite() -> None:
    published.replace(published.MEASUREMENTS, "origin", f"{origin('machine')}\n{origin('version')}")
    published.replace(README, "results", results())
    published.replace(README, "comparison", comparison())
