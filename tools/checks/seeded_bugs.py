#!/usr/bin/env python3
"""seeded_bugs.py ROOT [NAME...] - checks that the simulations detect seeded bugs.

Each patch in tests/seeded-bugs breaks one promise. Its `run:` line has the options of hearsay-sim,
and its `says:` line has the expected complaint. That run must pass without the patch, and fail with
the patch in these words. Every checker in tools/sim/lib must report at least one patch. CI tries
the patches that have the line `quick: yes`.

The patches named guard-* seed bugs into the guard. Their `run:` line gives the seed at which the
guard's model test starts to look for the bug. That seed only saves time: if a change has shifted
the random draws, a later seed finds the bug. Those named lease-* seed bugs into the lease, for the
simulation of hosts. tests/models/lease.pml has the same bugs. The patches named bench-* seed bugs
into hearsayd, which hearsay-bench has to find. Those named reactor-*, owner-* and daemon-* seed
bugs into hearsayd too, and their `run:` line names a Python test and its cases.

The programs come from a current Ninja build. A patched file is compiled like its original, and
linked before the libraries.
"""
import argparse
import functools
import json
import re
import shlex
import shutil
import subprocess
import sys
from multiprocessing.pool import ThreadPool
from pathlib import Path
from typing import Iterator, NamedTuple, Optional

RUN_S = 900
GUARD_SEEDS = 1000  # the rarest seeded bug of the guard shows in about one scenario of 200
NO_CHECKERS = ("scenario", "command", "faults", "network_rules")  # they report faults of the input


class Outcome(NamedTuple):
    passed: bool
    said: str
    options: tuple[str, ...]  # repeat the run


class Simulator:
    """A program of the build, and how it looks for a bug."""

    target = "hearsay-sim"

    def __init__(self, root: Path, build: Path) -> None:
        self.root, self.build, self.whole = root, build, build / self.target
        self.compiles = {Path(entry["file"]): entry["command"] for entry in
                         json.loads((build / "compile_commands.json").read_text())}
        self.link = subprocess.check_output(["ninja", "-t", "commands", "-s", self.target],
                                            cwd=build, text=True)

    def patched(self, patch: Path) -> Path:
        here = self.build / "seeded" / patch.stem
        shutil.rmtree(here, ignore_errors=True)
        names = re.findall(r"^\+\+\+ b/(\S+)", patch.read_text(), re.MULTILINE)
        for name in names:
            (here / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(self.root / name, here / name)
        subprocess.run(["patch", "-s", "-f", "-p1", "-d", here, "-i", patch], check=True)
        for name in names:
            compiler = self.compiles[self.root / name].partition(" -o ")[0]
            self.make(compiler, "-w", "-g0", "-fno-lto", f"-I{(self.root / name).parent}",
                      "-c", f"{here / name}", "-o", f"{here / name}.o")
        program = here / self.target
        output = shlex.join([*(f"{here / name}.o" for name in names), "-s", "-o", str(program)])
        link = self.link.replace(f"-o {self.target}", output).replace("-flto=auto", "-fno-lto")
        for name in names:  # the program's own files are in no library
            link = link.replace(f"CMakeFiles/{self.target}.dir/{name}.o", "")
        self.make(link)
        return program

    def make(self, command: str, *words: str) -> None:
        subprocess.run(f"{command.strip()} {shlex.join(words)}", shell=True, cwd=self.build,
                       check=True)

    def command(self, program: Path, options: tuple[str, ...]) -> list[str]:
        return [str(program), "--quiet", *options]

    def run(self, program: Path, options: tuple[str, ...]) -> Outcome:
        done = subprocess.run(["timeout", str(RUN_S), *self.command(program, options)],
                              cwd=self.root, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, check=False)
        return Outcome(done.returncode == 0, done.stdout, options)

    def hunt(self, program: Path, options: tuple[str, ...], _says: str) -> Outcome:
        return self.run(program, options)


class Model(Simulator):
    """A unit test that plays random scenarios."""

    def command(self, program: Path, options: tuple[str, ...]) -> list[str]:
        return ["env", "CK_INCLUDE_TAGS=random", "CK_DEFAULT_TIMEOUT=0", *options, str(program)]


class GuardModel(Model):
    """The randomized model test of the guard."""

    target = "check_guard_days"

    def hunt(self, program: Path, options: tuple[str, ...], says: str) -> Outcome:
        """Plays one seed after the other, until the expected checker reports the bug."""
        seed = int(options[0].removeprefix("GUARD_SEED="))
        end = seed + GUARD_SEEDS
        while True:
            outcome = self.run(program, (f"GUARD_SEED={seed}", f"GUARD_DAYS={end - seed}"))
            found = re.search(r"GUARD_SEED=(\d+) GUARD_DAYS=1", outcome.said)
            if not found or says in outcome.said or int(found[1]) + 1 == end:
                return outcome._replace(options=tuple(found[0].split()) if found else options)
            seed = int(found[1]) + 1


class LeaseModel(Model):
    """The randomized simulation of hosts with leases."""

    target = "check_guard_leases_random"

    def hunt(self, program: Path, options: tuple[str, ...], _says: str) -> Outcome:
        """The unpatched program need only pass the seed that shows the bug."""
        outcome = self.run(program, options)
        if found := re.search(r"seed (\d+)", outcome.said):
            return outcome._replace(options=(f"LEASE_SEED={found[1]}", "LEASE_RUNS=1"))
        return outcome


class Daemon(Simulator):
    """hearsayd under the load tool."""

    target = "hearsayd"

    def command(self, program: Path, options: tuple[str, ...]) -> list[str]:
        servers = [f"{p} --port {{port}} --fleet test --bind 127.0.0.1"
                   for p in (program, self.whole)]
        return [f"{self.build}/hearsay-bench", *options, "--rounds", "1", "--compare", *servers]


class TestedDaemon(Simulator):
    """hearsayd under a test on real sockets."""

    target = "hearsayd"

    def command(self, program: Path, options: tuple[str, ...]) -> list[str]:
        return ["env", f"HS_BUILD={self.build}", f"HS_HEARSAYD={program}", *options]


# By the first word of a patch's name.
MODELS = {"guard": GuardModel, "lease": LeaseModel, "bench": Daemon,
          "reactor": TestedDaemon, "owner": TestedDaemon, "daemon": TestedDaemon}


@functools.cache
def run_unpatched(sim: Simulator, options: tuple[str, ...]) -> Outcome:
    """Patches with the same options share one run."""
    return sim.run(sim.whole, options)


def header(patch: Path) -> dict[str, str]:
    return dict(re.findall(r"^(run|says|quick): (.*)$", patch.read_text(), re.MULTILINE))


def fault(sim: Simulator, patch: Path, heard: list[str]) -> Optional[str]:
    """Why the seeded bug proves nothing, or None. The patched program's output goes to heard."""
    head = header(patch)
    try:
        program = sim.patched(patch)
    except subprocess.CalledProcessError:
        return "the patch does not fit the code any more (above)"
    seeded = sim.hunt(program, tuple(shlex.split(head["run"])), head["says"])
    control = run_unpatched(sim, seeded.options)
    if not control.passed:
        return f"fails with the promise kept: {control.said}"
    heard.append(seeded.said)
    if seeded.passed:
        return "nothing fails without it"
    if head["says"] not in seeded.said:
        return f"something else is said without it: {seeded.said}"
    return None


def silent(root: Path, heard: list[str]) -> Iterator[str]:
    """The complaints of checkers that no patch has caused."""
    for path in sorted(root.glob("tools/sim/lib/**/*.c")):
        for text in re.findall(r'violation\(s, [^"]*"([^"\\]+)', path.read_text()):
            words = ".*".join(map(re.escape, re.split(r"%[.0-9]*[a-z]+", text)))
            if path.stem not in NO_CHECKERS and not any(re.search(words, said) for said in heard):
                yield f"{path.name}: {text}"


def main() -> int:
    parser = argparse.ArgumentParser(description=str(__doc__).split("\n", maxsplit=1)[0])
    parser.add_argument("root", type=Path)
    parser.add_argument("names", nargs="*", help="parts of file names; default: all")
    parser.add_argument("--build", type=Path, help="the build directory; default: ROOT/build")
    parser.add_argument("--quick", action="store_true", help="only the patches that CI tries")
    args = parser.parse_intermixed_args()
    root = args.root.resolve()
    build = (args.build or root / "build").resolve()
    patches = [p for p in sorted(root.glob("tests/seeded-bugs/*.patch"))
               if (not args.names or any(name in p.stem for name in args.names))
               and (not args.quick or header(p).get("quick") == "yes")]
    if not patches:
        parser.error("no patch in tests/seeded-bugs matches")
    kinds = {p: MODELS.get(p.stem.split("-")[0], Simulator) for p in patches}
    programs = {kind: kind(root, build) for kind in set(kinds.values())}
    passed = failed = 0
    heard: list[str] = []
    with ThreadPool() as pool:
        faults = pool.imap(lambda p: fault(programs[kinds[p]], p, heard), patches)
        for patch, why in zip(patches, faults):
            passed += why is None
            failed += why is not None
            print(f"{patch.stem}: {'seen' if why is None else 'FAILED: ' + why}", flush=True)
    for text in [] if args.names or args.quick else silent(root, heard):
        failed += 1
        print(f"FAILED: no patch makes a checker speak: {text}")
    print(f"{passed} passed, {failed} failed")
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
