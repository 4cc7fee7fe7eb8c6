"""What the measurements of fleets.py share: alternating rounds, and their table."""
import contextlib
import pathlib
import subprocess
import tempfile
import typing

from bench_runs import BUILD, Figures
from bench_table import spread, table

Run = typing.Callable[[], Figures]


def count_of(rounds_n: int) -> str:
    return f"{rounds_n} round{'s' * (rounds_n > 1)}"


def alternate(runs: dict[str, Run], rounds_n: int, has_ratio: bool = True) -> str:
    """A column for each run. With several runs, a ratio divides the first by the second."""
    results: dict[str, list[Figures]] = {name: [] for name in runs}
    for k in range(rounds_n):
        for name, run in runs.items():
            results[name].append(run())
            print(f"Round {k + 1}, {name}: {results[name][-1]}", flush=True)
    first, *others = results.values()
    divisors = others[:1] if has_ratio else []
    return table([count_of(rounds_n), *runs, *["ratio"] * len(divisors)], (
        [title, *(spread([r[title] for r in column]) for column in results.values()),
         *(spread([a[title] / b[title] for a, b in zip(first, second) if b[title] > 0])
           for second in divisors)]
        for title in first[0]))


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
