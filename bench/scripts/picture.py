"""Draws the picture of a fleet's costs from the published tables, with gnuplot."""
import re
import subprocess
import typing

import published

PICTURE = published.MEASUREMENTS.with_name("fleet-scale.png")
MEMBERS = re.compile(r"(\d[\d,]*) (?:\w+ )?members")  # in the head of a column of hearsay
# Both colour and shape show the kind, so that the picture also works in grey.
COLOURS = {"real": "#d55e00", "emulated": "#0072b2", "simulated": "#555555"}
SHAPES = {"real": (7, 13, 15), "emulated": (5, 9), "simulated": (6, 4, 8)}
KEY_ROWS = 4


class Series(typing.NamedTuple):
    kind: str
    label: str
    table: str
    row: str
    factor: float = 1  # from the row's unit to the panel's

    def points(self) -> list[tuple[int, float]]:
        return [(int(size[1].replace(",", "")), float(median.replace(",", "")) * self.factor)
                for head, median in published.medians(self.table, self.row).items()
                if (size := MEMBERS.search(head))]


PANELS = {
    "Resident memory of a member, MiB": [
        Series("real", "after a flood of broadcasts", "nats", "Resident memory of a node, MiB"),
        Series("emulated", "16 instances per member", "sizes", "Resident memory, MiB")],
    "CPU of a member, % of a core": [
        Series("real", "idle", "serf", "Idle CPU, ms/s", 0.1),
        Series("emulated", "100 changes and 1,000 DNS queries per second", "sizes",
               "CPU, % of a core"),
        Series("emulated", "relaying 1,000 broadcasts per second", "relay",
               "1,000 messages of 1,000 B per second: CPU per message, µs", 0.1)],
    "Time to reach every member, ms": [
        Series("real", "change, p50", "news", "Quiet: median, s", 1000),
        Series("real", "ask and replies, p50", "asks", "Median ask, ms"),
        Series("real", "broadcast, p50", "hop", "p50 time to reach all nodes, ms"),
        Series("simulated", "lost zone", "simulated-fleets", "A zone has failed, s", 1000),
        Series("simulated", "change, p99", "simulated-fleets", "A change under churn (p99), s",
               1000),
        Series("simulated", "broadcast, p50", "simulated-reach",
               "Time to the last member, p50, ms")],
    "Traffic of a member, kB/s": [
        Series("real", "idle, with TCP and IP headers", "serf", "Idle traffic, kB/s"),
        Series("simulated", "a tenth replaced per minute", "simulated-fleets",
               "During replacements, kB/s"),
        Series("simulated", "idle", "simulated-fleets", "At rest, kB/s")]}


def panel(title: str, all_series: list[Series]) -> list[str]:
    shapes = {kind: iter(numbers) for kind, numbers in SHAPES.items()}
    curves, data, values = [], [], []
    for series in all_series:
        if points := series.points():
            style = "points" if len(points) == 1 else "linespoints"
            curves.append(f"'-' with {style} pt {next(shapes[series.kind])} ps 1.5 lw 1.5 "
                          f"lc rgb '{COLOURS[series.kind]}' "
                          f"title '{series.kind.capitalize()}: {series.label}'")
            data += [*(f"{members} {value:g}" for members, value in points), "e"]
            values += [value for _, value in points if value > 0]
    return [f"set title '{title}' font ',12'",
            f"set yrange [{min(values) / 2.5:g}:{max(values) * 2.5:g}]",
            f"plot {', '.join(curves)}", *data]


def draw() -> None:
    lines = ["set terminal pngcairo size 1000,800 font 'sans,10' noenhanced",
             "set multiplot layout 2,2", "set logscale xy", "set grid", "set xrange [20:25000]",
             "set xtics (30, 100, 300, '1,000' 1000, '5,000' 5000, '16,000' 16000)",
             "set xlabel 'Members'", "set lmargin 8", f"set bmargin {KEY_ROWS + 5}",
             f"set key at graph -0.1,-0.27 top left Left reverse samplen 2 maxrows {KEY_ROWS}",
             *(line for title, series in PANELS.items() for line in panel(title, series))]
    PICTURE.write_bytes(subprocess.check_output(["gnuplot"], input="\n".join(lines).encode()))
