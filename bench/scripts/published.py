"""Reads and writes the manual's measured tables, which lie between markers.

A file beside the page records the version and the machine of each table.
"""
import contextlib
import fcntl
import json
import os
import pathlib
import re
import subprocess
import typing

from bench_runs import CORES, HEARSAYD, ROOT, Failure

MEASUREMENTS = ROOT / "docs/reference/measurements.md"
Origins = dict[str, dict[str, str]]  # by table: its version and, unless simulated, its machine


def machine() -> str:
    congestion = pathlib.Path("/proc/sys/net/ipv4/tcp_congestion_control").read_text().strip()
    cpu = re.search(r"^model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text(), re.M)
    return (f"{len(CORES)} cores of {cpu[1] if cpu else os.uname().machine}, "
            f"Linux {os.uname().release.split('-')[0]}, TCP congestion control {congestion}")


def version() -> str:
    """The version of the commit. The rewritten pages make the build of a resumed run dirty."""
    text = subprocess.check_output([HEARSAYD.program, "--version"], text=True)
    return re.sub(r"(\+0\.g\w+)?\.dirty", "", re.findall(r"\d+\.\d+\.\d+\S*", text)[0])


def is_simulated(name: str) -> bool:
    return name.startswith("simulated-")


@contextlib.contextmanager
def locked(page: pathlib.Path) -> typing.Iterator[None]:
    """Simulations run side by side, and write to the same files."""
    with page.open() as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        yield


def split(page: pathlib.Path, name: str) -> tuple[str, str, str]:
    """The page's text up to the table, the table, and the rest."""
    head, begin, rest = page.read_text().partition(f"<!-- {name} -->")
    body, end, tail = rest.partition(f"<!-- end {name} -->")
    if not end:
        raise Failure(f"{page} has no place for the table '{name}'")
    return head + begin, body, end + tail


def replace(page: pathlib.Path, name: str, text: str) -> None:
    with locked(page):
        head, _, tail = split(page, name)
        page.write_text(f"{head}\n\n{text}\n\n{tail}")


def origins(page: pathlib.Path) -> Origins:
    found: Origins = json.loads(page.with_name("origins.json").read_text() or "{}")
    return found


def record(page: pathlib.Path, name: str) -> None:
    """Notes that the table comes from this build and this machine."""
    origin = {"version": version(), **({} if is_simulated(name) else {"machine": machine()})}
    path = page.with_name("origins.json")
    path.touch()
    with locked(path):
        path.write_text(json.dumps(origins(page) | {name: origin}, indent=2, sort_keys=True) + "\n")


def write_table(page: pathlib.Path, name: str, text: str) -> None:
    replace(page, name, text)
    record(page, name)


def rows_of(page: pathlib.Path, name: str) -> list[list[str]]:
    """The cells of a published table, beginning with its heads."""
    return [[cell.strip(" *") for cell in line.split("|")[1:-1]]
            for line in split(page, name)[1].splitlines() if line.startswith("| ")]


def medians(name: str, title: str, case: str = "") -> dict[str, str]:
    """One row of a published table, by column. It is empty if the table is not measured yet.

    In a table of cases, `case` is the start of the case's title.
    """
    rows = rows_of(MEASUREMENTS, name)
    if not rows:
        return {}
    current = ""
    for row in rows[1:]:
        current = row[0] or current
        if title in row[:2] and current.startswith(case):
            return {head: cell.partition(" (")[0] for head, cell in zip(rows[0], row)}
    raise Failure(f"the table '{name}' has no row '{title}'")
