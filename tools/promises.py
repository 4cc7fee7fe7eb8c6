#!/usr/bin/env python3
"""promises.py ROOT [NAME...] - are the core's promises watched?

Each patch of tests/promises takes away what keeps one of them, and says on its `run:` line
what hearsay-sim is told to do, and on its `says:` line what it says then. That run has to
pass with the core as it is, and to fail with the patch, in these words. And there is no
checker in src/sim that none of them makes speak.

The patches named guard-* seed bugs into the guard. Their `run:` line gives the seed at which the
guard's model test starts to look for the bug. That seed only saves time: if a change has shifted
the random draws, a later seed finds the bug. Those named lease-* seed bugs into the lease, for the
simulation of hosts. tests/models/lease.pml has the same bugs.

The patches named bench-* seed bugs into hearsayd, which hearsay-bench has to find. They need a
current build in ROOT/build.
"""
import argparse
import functools
import re
import shlex
import shutil
import subprocess
import sys
from multiprocessing.pool import ThreadPool
from pathlib import Path

from mutate import FLAGS, HEALTH, LIBS, layout

ROOMS = ("base", "wire", "resp", "topo", "prefilter", "core", "viewer", "sim", "dashboard", "lease")
RUN_S = 300
GUARD_SEEDS = 1000  # the rarest seeded bug of the guard shows in about one scenario of 200
NO_CHECKERS = ("scenario", "command", "faults", "network_rules")  # they report faults of the input


class Simulator:
    """Built once; with a patch only the files that it changes are compiled."""

    module = "core"  # names the directory of the build
    rooms = ROOMS
    drivers = ("tools/sim/hearsay-sim.c", "tools/sim/sim_*.c", *HEALTH)

    def __init__(self, root, work, pool):
        self.root, self.work = root, work
        self.modules = layout.read(root)
        sources = [p for room in self.rooms for p in self.modules[room].sources(root)]
        sources += [p for pattern in self.drivers for p in root.glob(pattern)]
        shutil.rmtree(work, ignore_errors=True)
        work.mkdir(parents=True)
        self.objects = dict(zip(sources, pool.map(lambda p: self.compile(p, work), sources)))
        self.whole = self.link(self.objects, work)

    def compile(self, path, out):
        made = out / f"{path.parent.name}_{path.stem}.o"
        places = ["include", "tools/sim", "tests"]
        places += [f"src/{self.modules[room].path}" for room in self.rooms]
        subprocess.run(["cc", *FLAGS, *(f"-I{self.root / d}" for d in places), "-c", path,
                        "-o", made], check=True)
        return made

    def link(self, objects, out):
        subprocess.run(["cc", *objects.values(), *LIBS, "-o", out / "hearsay-sim"], check=True)
        return out / "hearsay-sim"

    def without(self, patch):
        """The program that a patch makes of it."""
        here = self.work / patch.stem
        changed = re.findall(r"^\+\+\+ b/(\S+)", patch.read_text(), re.MULTILINE)
        for folder in {Path(name).parent for name in changed}:
            shutil.copytree(self.root / folder, here / folder, dirs_exist_ok=True)
        subprocess.run(["patch", "-s", "-f", "-p1", "-d", here, "-i", patch], check=True)
        return self.link(self.objects | {self.root / name: self.compile(here / name, here)
                                         for name in changed}, here)

    def command(self, program, options):
        return [program, "--quiet", *options]

    def hunt(self, program, options, _says):
        """Runs the patched program: (whether it passed, what it said, the options of that run)"""
        return (*run(self.command(program, options), self.root), options)


class Model(Simulator):
    """A unit test that plays random scenarios."""

    rooms = ("base", "wire", "resp", "topo", "lease", "guard")

    def command(self, program, options):
        return ["env", "CK_RUN_CASE=random", "CK_DEFAULT_TIMEOUT=0", *options, program]


class GuardModel(Model):
    """The randomized model test of the guard."""

    module = "guard"
    drivers = ("tests/unit/failover/guard/check_guard_days.c",
               "tests/unit/failover/guard/guard_invariants.c",
               "tests/unit/failover/guard/guard_world*.c")

    def hunt(self, program, options, says):
        """Plays one seed after the other, until the expected checker reports the bug."""
        seed = int(options[0].removeprefix("GUARD_SEED="))
        end = seed + GUARD_SEEDS
        while True:
            days = [f"GUARD_SEED={seed}", f"GUARD_DAYS={end - seed}"]
            passed, said = run(self.command(program, days), self.root)
            found = re.search(r"GUARD_SEED=(\d+) GUARD_DAYS=1", said)
            if not found or says in said or int(found[1]) + 1 == end:
                return passed, said, found[0].split() if found else options
            seed = int(found[1]) + 1


class LeaseModel(Model):
    """The randomized simulation of hosts with leases."""

    module = "lease"
    drivers = ("tests/unit/failover/guard/check_guard_leases_random.c",
               "tests/unit/failover/guard/guard_invariants.c",
               "tests/unit/failover/guard/guard_hosts*.c")

    def hunt(self, program, options, _says):
        """The unpatched program need only pass the seed that shows the bug."""
        passed, said = run(self.command(program, options), self.root)
        found = re.search(r"seed (\d+)", said)
        return passed, said, [f"LEASE_SEED={found[1]}", "LEASE_RUNS=1"] if found else options


class Daemon:
    """hearsayd as it was built. A patched object is linked before the libraries."""

    module = "daemon"

    def __init__(self, root: Path, work: Path, _pool: ThreadPool) -> None:
        self.root, self.work, self.whole = root, work, root / "build/hearsayd"
        shutil.rmtree(work, ignore_errors=True)
        work.mkdir(parents=True)

    def without(self, patch: Path) -> Path:
        name = re.findall(r"^\+\+\+ b/(\S+)", patch.read_text(), re.MULTILINE)[0]
        source, program = self.work / f"{patch.stem}.c", self.work / patch.stem
        subprocess.run(["patch", "-s", "-f", "-o", source, self.root / name, patch], check=True)
        subprocess.run(["cc", *FLAGS, f"-I{self.root}/include", f"-I{(self.root / name).parent}",
                        "-c", source, "-o", f"{program}.o"], check=True)
        link = subprocess.check_output(["ninja", "-t", "commands", "-s", "hearsayd"],
                                       cwd=self.whole.parent, text=True)
        link = link.replace("-o hearsayd", shlex.join([f"{program}.o", "-o", str(program)]))
        subprocess.run(link, shell=True, cwd=self.whole.parent, check=True)
        return program

    def command(self, program: Path, options: list[str]) -> list[str | Path]:
        servers = [f"{p} --port {{port}} --fleet test" for p in (program, self.whole)]
        return [self.root / "build/hearsay-bench", *options, "--rounds", "1", "--compare", *servers]

    def hunt(self, program: Path, options: list[str], _says: str) -> tuple[bool, str, list[str]]:
        return (*run(self.command(program, options), self.root), options)


# By the first word of a patch's name.
MODELS = {"guard": GuardModel, "lease": LeaseModel, "bench": Daemon}


def run(command, root):
    """(whether it passed, what it said)"""
    done = subprocess.run(["timeout", str(RUN_S), *command], cwd=root,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return done.returncode == 0, done.stdout


@functools.cache
def run_unpatched(sim, options):
    """Patches with the same options share one run."""
    return run(sim.command(sim.whole, options), sim.root)


def fault(sim, patch, heard):
    """What is wrong with a promise's proof; None if nothing is. What was said goes to heard."""
    head = dict(re.findall(r"^(run|says): (.*)$", patch.read_text(), re.MULTILINE))
    try:
        program = sim.without(patch)
    except subprocess.CalledProcessError:
        return "the patch does not fit the code any more (above)"
    passed, said, options = sim.hunt(program, shlex.split(head["run"]), head["says"])
    is_kept, said_unpatched = run_unpatched(sim, tuple(options))
    if not is_kept:
        return f"fails with the promise kept: {said_unpatched}"
    heard.append(said)
    if passed:
        return "nothing fails without it"
    return None if head["says"] in said else f"something else is said without it: {said}"


def silent(root, heard):
    """What the checkers could have said, and did not."""
    for path in sorted(root.glob("src/sim/**/*.c")):
        for text in re.findall(r'violation\(s, [^"]*"([^"]+)"', path.read_text()):
            words = ".*".join(map(re.escape, re.split(r"%[.0-9]*[a-z]+", text)))
            if path.stem not in NO_CHECKERS and not any(re.search(words, said) for said in heard):
                yield f"{path.name}: {text}"


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("root", type=Path)
    parser.add_argument("names", nargs="*", help="parts of names in tests/promises; default: all")
    args = parser.parse_args()
    root = args.root.resolve()
    patches = [p for p in sorted(root.glob("tests/promises/*.patch"))
               if not args.names or any(name in p.stem for name in args.names)]
    if not patches:
        parser.error("no patch in tests/promises has a name with " + " or ".join(args.names))
    passed = failed = 0
    heard = []
    with ThreadPool() as pool:
        kinds = {p: MODELS.get(p.stem.split("-")[0], Simulator) for p in patches}
        built = {kind: kind(root, root / "build-promises" / kind.module, pool)
                 for kind in set(kinds.values())}
        faults = pool.imap(lambda p: fault(built[kinds[p]], p, heard), patches)
        for patch, why in zip(patches, faults):
            passed += why is None
            failed += why is not None
            print(f"{patch.stem}: {'seen' if why is None else 'FAILED: ' + why}", flush=True)
    for text in [] if args.names else silent(root, heard):
        failed += 1
        print(f"FAILED: no patch makes a checker speak: {text}")
    print(f"{passed} passed, {failed} failed")
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
