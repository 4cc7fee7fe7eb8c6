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
    """A row of the README's table, and its source. A lower figure is better."""
    load: str
    table: str
    title: str  # ends with the unit
    case: str = ""


ROWS = (
    Row("Peak memory: heartbeats, 5,000 emulated Redis peers",
        "servers", "peak memory, MB", "Normal heartbeat rate, 5,000 peers"),
    Row("CPU per broadcast and node: flood, 1,000 B, 30 encrypted nodes",
        "nats", "CPU per message and node, µs"),
    Row("CPU per broadcast and node: 20 per second, 100 B, 30 encrypted nodes",
        "hop", "CPU per message and node, µs"),
    Row("Detecting a lost host: default timeouts, 100 encrypted nodes",
        "serf", "A lost host is detected, s"),
    Row("A deregistration reaches another node: 5 nodes", "consul",
        "From a deregistration to another member's blocking query, median of 15, ms"))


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
    best = min(others, key=lambda head: value(found[head]))

    def figure(median: str, rival: str) -> str:
        text = f"{median} {row.title.rpartition(', ')[2]}"
        return f"**{text}**" if value(median) < value(rival) else text

    return [row.load, figure(ours, found[best]), f"{best}: {figure(found[best], ours)}",
            f"`{row.table}`"]


def comparison() -> str:
    return table(["Measure and load", "hearsay", "Best measured competitor", "`TABLE`"],
                 map(cells, ROWS))


def results() -> str:
    """The three results of the README's first screen."""
    def beside(found: dict[str, str], server: str, best: typing.Callable[..., str]) -> str:
        head = best((head for head in found if head.startswith(server)),
                    key=lambda head: value(found[head]))
        return f"{head}: {found[head]}"

    def thousand(title: str) -> str:
        return published.medians("thousand", title)["1,000 members"]

    pings = published.medians("servers", "PINGs per second", "PING flood, 1,000 peers")
    sent = published.medians("subscribers", "Deliveries per second, 9,000 subscribers")
    return "\n".join(textwrap.fill(text, 110, subsequent_indent="  ") for text in (
        f"- **{pings['hearsayd']} heartbeats per second** ({beside(pings, 'Redis', max)}). "
        "One core answers a `PING` flood of 1,000 emulated Redis peers, unencrypted.",
        f"- **{sent['hearsayd']} deliveries per second** ({beside(sent, 'Valkey', max)}). "
        "One core sends a flood of 100-byte messages to 9,000 subscribers, unencrypted.",
        "- **1,000 real nodes confirm a broadcast in "
        f"{thousand('All members have confirmed a broadcast, median of 12, s')} s,** encrypted, "
        f"with {thousand('Private memory per member, MiB')} MiB of private memory each. "
        "All survivors detect 20 lost hosts within "
        f"{thousand('Every survivor has marked the lost hosts (20) FAIL, s')} s. The nodes "
        "share both cores, with a node timeout of 5 s and a gossip interval of 1 s."))


def rewrite() -> None:
    published.replace(published.MEASUREMENTS, "origin", f"{origin('machine')}\n{origin('version')}")
    published.replace(README, "results", results())
    published.replace(README, "comparison", comparison())
