"""Draws a member's CPU time and the latency against the message rate, from the table `paced`."""
import subprocess

import published
from fleet_paced import CPU, FLOOD, P50, RATES, row

PICTURE = published.MEASUREMENTS.with_name("paced.png")
# The later curves are thinner, so that an earlier curve shows beneath them.
STYLES = ("lw 5 pt 7 ps 1.6 lc rgb '#d55e00'", "lw 2 dt 3 pt 4 ps 2 lc rgb '#0072b2'",
          "lw 2 pt 8 ps 1.3 lc rgb '#555555'", "lw 1.5 dt 2 pt 2 ps 1.3 lc rgb '#009e73'")


def value(rate: int, measure: str, program: str) -> float:
    return float(published.medians("paced", row(rate, measure))[program].replace(",", ""))


def panel(title: str, measure: str, programs: list[str]) -> list[str]:
    names = [program.partition(",")[0].replace("`", "") for program in programs]
    lines = [f"set title '{title}' font ',12'", "plot " + ", ".join(
        f"'-' with linespoints {style} title '{name}'"
        for name, style in zip(names, STYLES))]
    for program in programs:
        lines += [*(f"{rate} {value(rate, measure, program)}" for rate in RATES), "e"]
    return lines


def draw() -> None:
    programs = [*published.medians("paced", row(FLOOD, CPU))][1:1 + len(STYLES)]
    lines = ["set terminal pngcairo size 1000,460 font 'sans,10' noenhanced",
             "set multiplot layout 1,2", "set logscale x", "set rmargin 5",
             "set grid", "set key below Left reverse maxrows 2",
             "set yrange [0:]", "set xlabel 'Messages per second'",
             f"set xtics ({','.join(map(str, RATES))})", "set xrange [15:13000]",
             *panel("CPU per message and node, µs", CPU, programs),
             *panel("Time to the last member, p50, ms", P50, programs)]
    PICTURE.write_bytes(subprocess.check_output(["gnuplot"], input="\n".join(lines).encode()))
