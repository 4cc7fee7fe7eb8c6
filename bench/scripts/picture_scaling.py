"""Draws each load's speed-up against the number of reactors, from the table `scaling`."""
import pathlib
import re
import subprocess

import published

REACTORS = re.compile(r"(\d+) reactors?")  # the head of a column
# Both colour and shape show the load, so that the picture also works in grey.
STYLES = ("pt 7 lc rgb '#d55e00'", "pt 5 lc rgb '#0072b2'", "pt 9 lc rgb '#009e73'",
          "pt 13 lc rgb '#cc79a7'", "pt 11 lc rgb '#e69f00'")


def draw(page: pathlib.Path) -> None:
    heads, *rows = published.rows_of(page, "scaling")
    columns = {int(found[1]): i for i, head in enumerate(heads)
               if (found := REACTORS.fullmatch(head))}
    fewest = min(columns)
    cores = re.findall(r"(?m)^- (.*)\.$", published.split(page, "scaling")[1])[0]
    curves, data = [f"x / {fewest} dt 2 lc rgb '#555555' title 'Linear'"], []
    for row, style in zip(rows, STYLES, strict=True):
        rates = {n: float(row[i].replace(",", "")) for n, i in columns.items()}
        curves.append(f"'-' with linespoints {style} ps 1.3 lw 2 "
                      f"title '{row[0].rpartition(':')[0]}'")
        data += [*(f"{n} {rate / rates[fewest]:g}" for n, rate in rates.items()), "e"]
    lines = ["set terminal pngcairo size 760,440 font 'sans,11' noenhanced",
             f"set title '{cores}'", "set grid", "set key top left Left reverse",
             "set xlabel 'Reactors'", f"set ylabel 'Speed-up over {heads[columns[fewest]]}'",
             f"set xrange [{fewest - 0.3}:{max(columns) + 0.3}]", "set yrange [0:*]",
             f"set xtics ({','.join(map(str, columns))})", f"plot {', '.join(curves)}", *data]
    page.with_name("scaling.png").write_bytes(
        subprocess.check_output(["gnuplot"], input="\n".join(lines).encode()))
