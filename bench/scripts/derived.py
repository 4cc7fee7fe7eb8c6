"""Rewrites what follows from the published tables: their origin, and the README's figures."""
import collections

import published
from bench_runs import ROOT, Failure
from bench_table import table

README = ROOT / "README.md"


def origin(field: str) -> str:
    """The most common value. Any other value is named with its tables."""
    tables = collections.defaultdict(list)
    for name, recorded in published.origins(published.MEASUREMENTS).items():
        if field in recorded:
            tables[recorded[field]].append(f"`{name}`")
    usual, *others = sorted(tables, key=lambda value: -len(tables[value]))
    return "\n".join([f"- {field.capitalize()}: {usual}.",
                      *(f"  - Except {', '.join(tables[value])}: {value}." for value in others)])


def cell(name: str, title: str, column: str = "hearsay", case: str = "") -> str:
    """The median in the first column whose head starts with `column`."""
    for head, median in published.medians(name, title, case).items():
        if head.startswith(column):
            return median
    raise Failure(f"the table '{name}' has no column '{column}'")


def fleets() -> str:
    rate, lost = "Messages per second", "A lost host is detected, s"
    quiet, busy = (cell("news", f"{phase}: median, s", "200 ")
                   for phase in ("Quiet", "Beside a busy member"))
    relayed = cell("relay", "Flood of 1,000 B: messages per second", "5,000 ")
    memory, cpu = (cell("sizes", title, "16,000 ")
                   for title in ("Resident memory, MiB", "CPU, % of a core"))
    zone = cell("simulated-fleets", "A zone has failed, s", "2,000 ")
    return table(["Members", "Encrypted", "Result"], [
        ["30 real", "Yes", f"The fleet delivers {cell('nats', rate)} broadcasts per second, of "
         f"1,000 bytes each. NATS delivers {cell('nats', rate, 'NATS')}"],
        ["100 real", "Yes", "With default timeouts, a lost host is detected in "
         f"{cell('serf', lost)} s. Serf needs {cell('serf', lost, 'Serf')} s"],
        ["200 real", "Yes", f"A change reaches every member in {quiet} s, or in {busy} s beside a "
         "busy member (medians)"],
        ["5,000 emulated", "Yes",
         f"One member relays {relayed} broadcasts per second, of 1,000 bytes each"],
        ["16,000 emulated", "Yes", f"One member with a list of 256,000 instances needs {memory} "
         f"MiB. It uses {cpu} % of a core at 100 changes and 1,000 DNS queries per second"],
        ["2,000 simulated", "No", f"Every member knows of a lost zone after {zone} s"]])


def comparison() -> str:
    def row(label: str, name: str, title: str, case: str = "") -> list[str]:
        found = published.medians(name, title, case)
        return [label, cell(name, title, case=case),
                *(found.get(other, "-") for other in others)]

    others, heartbeats = ("Redis 7.0", "Valkey 9.1", "Serf"), "Normal heartbeat rate, 5,000 peers"
    return table(["", "hearsay", *others], [
        row("CPU per `PING` in a flood, 1,000 emulated peers, µs",
            "servers", "CPU per PING, µs", "PING flood, 1,000 peers"),
        row("Peak memory, 5,000 emulated peers, MB", "servers", "peak memory, MB", heartbeats),
        row("Time to connect to 5,000 emulated peers, s",
            "servers", "time to connect to all peers, s", heartbeats),
        row("CPU per node for one 1,000 B broadcast, 100 nodes, µs",
            "broadcast", "CPU per message and node at 1,000 B, µs"),
        *(row(f"{p} time for a broadcast to reach 100 nodes, ms",
              "broadcast", f"{p} time to reach all nodes, ms") for p in ("p50", "p99")),
        row("Idle CPU per member, fleet of 100, ms/s", "serf", "Idle CPU, ms/s"),
        ["Elects masters", "yes", "yes", "yes", "no"],
        ["Stores keys", "no", "yes", "yes", "no"],
        ["Runs outside Linux", "no", "yes", "yes", "yes"]])


def rewrite() -> None:
    published.replace(published.MEASUREMENTS, "origin", f"{origin('machine')}\n{origin('version')}")
    published.replace(README, "fleets", fleets())
    published.replace(README, "comparison", comparison())
