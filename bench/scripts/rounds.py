"""What the measurements of fleets.py share: alternating rounds, and their table on the page."""
import contextlib
import pathlib
import subprocess
import tempfile
import typing

from bench_runs import BUILD, Figures
from bench_table import spread, table

Run = typing.Callable[[], Figures]


def alternate(runs: dict[str, Run], rounds_n: int) -> str:
    """A column for each run. With several runs, the last column divides the first by the second."""
    results: dict[str, list[Figures]] = {name: [] for name in runs}
    for k in range(rounds_n):
        for name, run in runs.items():
            results[name].append(run())
            print(f"Round {k + 1}, {name}: {results[name][-1]}", flush=True)
    first, *others = results.values()
    return table([f"{rounds_n} round{'s' * (rounds_n > 1)}", *runs, *["ratio"][:len(others)]], (
        [title, *(spread([r[title] for r in column]) for column in results.values()),
         *(spread([a[title] / b[title] for a, b in zip(first, second) if b[title] > 0])
           for second in others[:1])]
        for title in first[0]))


def write_page(page: pathlib.Path, name: str, text: str) -> None:
    begin, end = f"<!-- {name} -->", f"<!-- end {name} -->"
    head, _, rest = page.read_text().partition(begin)
    page.write_text(f"{head}{begin}\n\n{text}\n\n{end}{rest.partition(end)[2]}")


@contextlib.contextmanager
def scratch() -> typing.Iterator[pathlib.Path]:
    """A temporary directory with a new shared key in the file `key`."""
    with tempfile.TemporaryDirectory(prefix="hearsay-fleets-") as name:
        key = pathlib.Path(name, "key")
        key.touch(mode=0o600)
        key.write_bytes(subprocess.check_output([BUILD / "hearsayctl", "keygen"]))
        yield key.parent


def cpu_us(pids: typing.Iterable[int]) -> float:
    """The CPU time of the processes' running threads."""
    return sum(int(task.read_text().split()[0]) for pid in pids
               for task in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1000
