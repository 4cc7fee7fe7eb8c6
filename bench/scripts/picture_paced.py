"""Draws a member's CPU time and the latency against the message rate, from the table `paced`."""
import subprocess

import published
from fleet_paced import CPU, FLOOD, P50, RATES, row

PICTURE = published.MEASUREMENTS.with_name("paced.png")
STYLES = ("pt 7 lc rgb '#d55e00'", "pt 5 lc rgb '#0072b2'", "pt 8 lc rgb '#555555'",
          "pt 6 dt 2 lc rgb '#d55e00'")


def value(rate: int, measure: str, program: str) -> float:
    return float(published.medians("paced", row(rate, measure))[program].replace(",", ""))


def panel(title: str, measure: str, programs: list[str]) -> list[str]:
    names = [program.partition(",")[0].replace("`", "") for program in programs]
    lines = [f"set title '{title}' font ',12'", "plot " + ", ".join(
        f"'-' with linespoints {style} ps 1.3 lw 2 title '{name}'"
        for name, style in zip(names, STYLES))]
    for program in programs:
        for rate in *RATES, FLOOD:
            x = rate or value(FLOOD, "messages per second", program)
            y = value(rate, measure, program) * (x / 1e4 if measure == CPU else 1)
            lines.append(f"{x} {y}")
        lines.append("e")
    return lines


def draw() -> None:
    programs = [*published.medians("paced", row(FLOOD, CPU))][1:1 + len(STYLES)]
    lines = ["set terminal pngcairo size 1000,400 font 'sans,10' noenhanced",
             "set multiplot layout 1,2", "set logscale x", "set rmargin 5",
             "set grid", "set key top left Left reverse",
             "set yrange [0:]", "set xlabel 'Messages per second; the last point is a flood'",
             *panel("CPU of a member, % of a core", CPU, programs),
             *panel("Time to the last member, p50, ms", P50, programs)]
    PICTURE.write_bytes(subprocess.check_output(["gnuplot"], input="\n".join(lines).encode()))
