#!/usr/bin/env python3
"""Checks that the tests detect small changes to the pure modules.

A mutant is the source with one change: another comparison or operator, a number that is one
higher, a call left out, or a negated condition. The tool draws a sample of the mutants that
compile. It runs the unit tests of the changed module and of the pure modules that use it, and
then the simulator, until a test fails.

The run fails unless 80 % of the sample are detected or listed as equivalent in tests/mutants.txt.
The run also fails if an entry of that list names no mutant, or a mutant that a test detects.
"""
import argparse
import math
import os
import random
import resource
import subprocess
import sys
import tempfile
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

import mutants
from mutants import Mutant

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "lint"))
import layout  # noqa: E402

THRESHOLD_PERCENT = 80
PURE = ("wire", "resp", "topo", "definitions", "catalog", "prefilter", "core", "topo_builder",
        "lease", "guard")
EQUIVALENTS = Path("tests/mutants.txt")

FLAGS = ["-std=gnu11", "-O1", "-w", "-fPIC", "-D_GNU_SOURCE", '-DHS_VERSION="mutant"']
LIBS = ["-lcheck", "-lsubunit", "-lmimalloc", "-lm", "-lrt", "-lpthread"]
SIMULATOR = ("src/api/dashboard/*.c", "tools/sim/**/*.c", "src/status/health/*.c")
# The fleet's random days: churn, gray failures, hosts and answers.
FLEET_DAYS = ((20, 30 * 10**15), (7, 35 * 10**15), (20, 355 * 10**14), (20, 358 * 10**14))

# A test counts as looping once it has used this multiple of its usual CPU time, and a margin.
LOOP_FACTOR, LOOP_MARGIN_S = 4, 1
FIRST_RUN_S = 600
MEMORY_BYTES = 8 << 30  # of address space, for a mutant that allocates without end

# Every program loads libmutant.so before libpure.so. The usual libmutant.so is empty. A mutant's
# has the one changed file, whose functions then replace the originals without another link.
RULES = """\
rule cc
  command = cc $flags -MD -MF $out.d -c $in -o $out
  depfile = $out.d
  deps = gcc
rule library
  command = cc -shared -Wl,-soname,$out $in -o $out
rule empty
  command = cc -shared -Wl,-soname,$out -x c /dev/null -o $out
rule archive
  command = rm -f $out && ar rcs $out $in
rule program
  command = cc -rdynamic $in -L. -Wl,--no-as-needed -lmutant -lpure $libs -o $out
build libmutant.so: empty
"""


class BrokenError(Exception):
    """The source does not build, or a test fails, without any mutant."""


@dataclass(frozen=True)
class Test:
    name: str
    module: str
    directory: Path  # the directory of src that the test's directory mirrors
    program: str  # a target of the build
    command: tuple[str, ...]


class Bench:
    """Builds and times each test when a mutant first needs it. The build stays for later runs."""

    def __init__(self, root: Path) -> None:
        self.root, self.work = root, root / "build-mutate"
        self.modules = layout.read(root)
        self.pure = [self.modules[name] for name in PURE if name in self.modules]
        self.tests: list[Test] = []
        self.cost_s: dict[Test, float] = {}
        self.forking: set[Test] = set()
        self.kills: Counter[tuple[Path, Test]] = Counter()
        self.rules = [RULES, f"libs = {' '.join(LIBS)}"]
        shared = [m for m in self.modules.values() if m in self.pure or m.name == "base"]
        objects = [self.add_object(p) for m in shared for p in m.sources(root)]
        self.rules.append(f"build libpure.so: library {' '.join(objects)}")
        for module in self.pure:
            self.add_unit_tests(module)
        if "sim" in self.modules:
            self.add_simulator()
        self.work.mkdir(exist_ok=True)
        (self.work / "build.ninja").write_text("\n".join(self.rules) + "\n")

    def flags(self, path: Path) -> list[str]:
        module = layout.module_of(self.modules, path)
        places = [*layout.include_dirs(self.root), "tests/support", "tools/sim", str(path.parent)]
        if module is not None:
            places += [f"src/{module.path}", f"tests/unit/{module.path}"]
        return [*FLAGS, f'-DHS_SOURCE_DIR="{self.root}"', *(f"-I{self.root / p}" for p in places)]

    def add_object(self, source: Path, *more_flags: str) -> str:
        path = source.relative_to(self.root)
        flags = " ".join(f"'{flag}'" for flag in (*self.flags(path), *more_flags))
        self.rules.append(f"build {path}.o: cc ../{path}\n  flags = {flags}")
        return f"{path}.o"

    def add_program(self, name: str, parts: list[str]) -> None:
        self.rules.append(f"build {name}: program {' '.join(parts)} || libpure.so libmutant.so")

    def add_unit_tests(self, module: layout.Module) -> None:
        units = self.root / "tests/unit"
        helpers = sorted((units / module.path).glob(f"{module.name}_*.c"))
        archive = f"libtest_{module.name}.a"
        self.rules.append(f"build {archive}: archive {' '.join(map(self.add_object, helpers))}")
        for path in sorted((units / module.path).rglob("check_*.c")):
            self.add_program(path.stem, [self.add_object(path, "-O0"), archive])
            self.tests.append(Test(path.stem, module.name, "src" / path.parent.relative_to(units),
                                   path.stem, (f"./{path.stem}",)))

    def add_simulator(self) -> None:
        guard = self.modules["guard"].sources(self.root)
        sources = [p for pattern in SIMULATOR for p in sorted(self.root.glob(pattern))]
        self.add_program("hearsay-sim", [self.add_object(p) for p in sources if p not in guard])
        sim, cases = "./hearsay-sim", self.root / "tests/sim"
        commands: dict[str, tuple[str, ...]] = {
            "golden": ("sh", str(cases / "golden.sh"), sim),
            "seeds": (sim, "--seeds", str(cases / "seeds.txt"), "--whole")}
        for days_n, first in ((20, 1), *FLEET_DAYS):
            commands[f"days_from_{first}"] = (sim, "--many", str(days_n), "--seed-from", str(first),
                                              "--whole", "--jobs", "1")
        for name, command in commands.items():
            self.tests.append(Test(f"sim_{name}", "sim", Path("tools/sim/lib"), "hearsay-sim",
                                   command))

    def build(self, *targets: str) -> None:
        done = subprocess.run(["ninja", "-C", self.work, *targets], capture_output=True, text=True,
                              check=False)
        if done.returncode != 0:
            raise BrokenError(f"the build fails without any mutant:\n{done.stdout}{done.stderr}")

    def compile(self, mutant: Mutant, directory: Path) -> bool:
        """Writes the mutant's libmutant.so. Returns False if the mutant does not compile."""
        return subprocess.run(["cc", *self.flags(mutant.path), "-shared", "-x", "c", "-", "-o",
                               directory / "libmutant.so"], input=mutant.source(self.root),
                              text=True, capture_output=True, check=False).returncode == 0

    def passes(self, test: Test, directory: Path, cpu_s: int) -> bool:
        """Runs the test with the libmutant.so of the directory."""
        def limit() -> None:
            resource.setrlimit(resource.RLIMIT_CPU, (cpu_s, cpu_s))
            resource.setrlimit(resource.RLIMIT_AS, (MEMORY_BYTES, MEMORY_BYTES))
            resource.setrlimit(resource.RLIMIT_CORE, (0, 0))

        env = {**os.environ, "LD_LIBRARY_PATH": f"{directory}:{self.work}",
               "CK_DEFAULT_TIMEOUT": "0", "CK_FORK": "yes" if test in self.forking else "no"}
        return subprocess.run(test.command, cwd=self.work, env=env, preexec_fn=limit,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                              check=False).returncode == 0

    def measure(self, tests: list[Test]) -> None:
        """Builds the tests that have not run yet, and runs them without a mutant."""
        if new := [test for test in tests if test not in self.cost_s]:
            self.build("libpure.so", *(test.program for test in new))
        for test in new:
            before_s = children_cpu_s()
            if not self.passes(test, self.work, FIRST_RUN_S):
                # Check is faster without forks, but some cases need a process of their own.
                self.forking.add(test)
                if not self.passes(test, self.work, FIRST_RUN_S):
                    raise BrokenError(f"{test.name} fails without any mutant")
            self.cost_s[test] = children_cpu_s() - before_s

    def rounds(self, path: Path) -> list[list[Test]]:
        """The tests for a file, from the nearest to the farthest."""
        module = layout.module_of(self.modules, path)
        assert module is not None
        own = [t for t in self.tests if t.module == module.name]
        near = [t for t in own if t.directory == path.parent]
        named = [t for t in near if f"{t.name}_".startswith(f"check_{module.name}_{path.stem}_")]
        users = [t for t in self.tests if module.name in self.modules[t.module].uses]
        return [named, [t for t in near if t not in named], [t for t in own if t not in near],
                [t for t in users if t.module != "sim"], [t for t in users if t.module == "sim"]]

    def detector(self, path: Path, directory: Path, rounds: list[list[Test]]) -> Test | None:
        """The first test that fails with the directory's mutant."""
        for tests in rounds:
            self.measure(tests)
            for test in sorted(tests, key=lambda t: self.cost_s[t] / (self.kills[path, t] + 1)):
                cpu_s = math.ceil(LOOP_FACTOR * self.cost_s[test] + LOOP_MARGIN_S)
                if not self.passes(test, directory, cpu_s):
                    self.kills[path, test] += 1
                    return test
        return None


def children_cpu_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def choose_files(root: Path, module: str | None, wanted: list[str]) -> list[Path]:
    """Raises ValueError for a name that matches no file. Only tests call an invariants.c."""
    modules = layout.read(root)

    def files_of(*names: str) -> list[Path]:
        return [p.relative_to(root) for name in names if name in modules
                for p in modules[name].sources(root)]

    own, everything = files_of(module or "core"), files_of(*([module] if module else PURE))
    chosen = set() if wanted else {p for p in own if p.stem != "invariants"}
    for word in wanted:
        path = Path(os.path.relpath(root / word, root))
        found = ([p for p in everything if p == path]
                 or [p for p in everything if p.is_relative_to(path) and p.stem != "invariants"]
                 or [p for p in own if p.match(word)] or [p for p in everything if p.match(word)])
        if not found:
            raise ValueError(f"{word} is no C file or directory of {module or 'a pure module'}")
        chosen.update(found)
    return sorted(chosen)


def try_sample(bench: Bench, shuffled: list[Mutant], size: int,
               equivalents: set[tuple[Path, str]]) -> Counter[str]:
    """Counts the outcomes of the first mutants that compile, and prints the bad outcomes."""
    outcomes: Counter[str] = Counter()
    with tempfile.TemporaryDirectory(dir=bench.work) as held:
        for mutant in shuffled:
            if outcomes.total() == size:
                break
            if not bench.compile(mutant, Path(held)):
                continue
            is_listed = (mutant.path, mutant.name) in equivalents
            rounds = bench.rounds(mutant.path)
            # A listed mutant would pass every test, so only its directory's tests check the entry.
            test = bench.detector(mutant.path, Path(held), rounds[:2] if is_listed else rounds)
            place = f"{mutant.path}:{mutant.line_n}: {mutant.name}"
            if is_listed and test is not None:
                outcomes["misjudged"] += 1
                print(f"listed as equivalent, but {test.name} detects it: {place}", flush=True)
            elif is_listed or test is not None:
                outcomes["equivalent" if is_listed else "detected"] += 1
            else:
                outcomes["survived"] += 1
                print(f"survived: {place}", flush=True)
    return outcomes


def judge(outcomes: Counter[str], stale_n: int) -> bool:
    """Prints the results of the two checks: the threshold, and the list."""
    good_n, all_n = outcomes.total() - outcomes["survived"], outcomes.total()
    is_enough = all_n > 0 and 100 * good_n >= THRESHOLD_PERCENT * all_n
    wrong_n = stale_n + outcomes["misjudged"]
    print(f"{all_n} mutants: {good_n - outcomes['equivalent']} detected, "
          f"{outcomes['equivalent']} equivalent, {outcomes['survived']} survived")
    print(f"threshold: {'passed' if is_enough else 'FAILED'} ({100 * good_n // max(all_n, 1)} % "
          f"are detected or equivalent, and {THRESHOLD_PERCENT} % are required)")
    print(f"{EQUIVALENTS}: " + (f"FAILED ({wrong_n} wrong entries)" if wrong_n else "passed"))
    failed_n = (not is_enough) + (wrong_n > 0)
    print(f"{2 - failed_n} passed, {failed_n} failed")
    return failed_n == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("root", type=Path, help="the repository")
    parser.add_argument("files", nargs="*", help="file names, or paths of files or directories")
    parser.add_argument("--module", choices=PURE, help="without files, the default is core")
    parser.add_argument("-n", type=int, default=300, help="the size of the sample (default 300)")
    parser.add_argument("--seed", type=int, default=1, help="the same seed draws the same sample")
    args = parser.parse_intermixed_args()
    root = args.root.resolve()
    if args.n < 1:
        parser.error("-n must be at least 1")
    try:
        paths = choose_files(root, args.module, args.files)
        equivalents = mutants.read_equivalents(root / EQUIVALENTS)
    except (OSError, ValueError) as error:
        parser.error(str(error))
    stale = mutants.stale(root, equivalents)
    for path, name in stale:
        print(f"listed as equivalent, but no longer a mutant: {path}: {name}", flush=True)
    found = [mutant for path in paths for mutant in mutants.of_file(root, path)]
    random.Random(args.seed).shuffle(found)
    print(f"drawing from {len(found)} mutants of {len(paths)} files, seed {args.seed}", flush=True)
    try:
        outcomes = try_sample(Bench(root), found, args.n, equivalents)
    except BrokenError as error:
        print(f"{error}\n0 passed, 1 failed")
        return 1
    return 0 if judge(outcomes, len(stale)) else 1


if __name__ == "__main__":
    sys.exit(main())
