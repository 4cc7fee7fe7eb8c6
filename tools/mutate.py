#!/usr/bin/env python3
"""mutate.py ROOT [FILE...] - do the core's tests notice when the core is wrong?

Makes small changes to src/gossip/core, one at a time (another comparison, an off-by-
one, a call left out, a condition turned round), builds the core with it, and
runs the tests check_core_* and, if they see nothing, the simulator's: golden
traces, days that once failed, and some more. A mutant that no test notices is printed: either a
test is missing, or the change makes no difference. tests/mutants.txt has those that were looked
at, with the reason; in a file of which it has any, a survivor that it does not know is a failure.

With --module guard it changes src/failover/guard instead, and runs the tests check_guard_*.

Notes and counters are left alone: nothing depends on them. The sample is drawn
with a fixed seed, so that two runs compare.
"""
import argparse
import os
import random
import re
import resource
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent / "lint"))
import csource  # pylint: disable=wrong-import-position
import layout  # pylint: disable=wrong-import-position

FLAGS = ["-std=gnu11", "-O1", "-w", "-fPIC", "-D_GNU_SOURCE", '-DHS_VERSION="mutant"']
LIBS = ["-lcheck", "-lsubunit", "-lmimalloc", "-lm", "-lrt", "-lpthread"]
# The simulator's recordings include a health report, which needs these files and the lease module.
HEALTH = ("src/health/*.c", "src/failover/guard/actions.c", "src/failover/monitor/names.c")
CPU_S = 20  # a mutant that loops is killed when a test takes this much over twice its usual time
UNMEASURED_S = 300  # stands in for that usual time in a test's first run

SWAPS = {"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": "!=", "!=": "==", "&&": "||",
         "||": "&&", "+": "-", "-": "+", "true": "false", "false": "true"}
TOKEN = re.compile(r"(?<= )(<=|>=|==|!=|&&|\|\||<|>|\+|-)(?= )|\b(?:true|false)\b|\b\d+\b")
CALL = re.compile(r"^\s+[a-z]\w*\(.*\);$")
CONDITION = re.compile(r"\bif \((.*)\) \{$")
SKIPPED = re.compile(r"^#|^static const|HS_ASSERT|COUNT\(|core_note|_Static_assert|^enum|^struct")


def mutants_of_line(line):
    """(what, new line) for every change we know to make."""
    for m in TOKEN.finditer(line):
        old = m.group(0)
        new = SWAPS.get(old) or str(int(old) + 1)
        yield f"{old} -> {new}", line[:m.start()] + new + line[m.end():]
    if CALL.match(line) and not line.strip().startswith("return"):
        yield "call left out", re.match(r"\s*", line).group(0) + ";"
    m = CONDITION.search(line)
    if m:
        yield "negated", f"{line[:m.start(1)]}!({m.group(1)}){line[m.end(1):]}"


def known_to_live(path):
    """{"FILE: WHAT: LINE"}: in the list these are indented, under the reason that they share."""
    return {line.strip() for line in path.read_text().split("\n") if line.startswith(" ")}


def mutants(path):
    """(path, line number, "FILE: WHAT: LINE", whole mutated text) of a file."""
    lines = path.read_text().split("\n")
    code = csource.strip("\n".join(lines)).split("\n")
    for n, line in enumerate(lines):
        if line != code[n] or SKIPPED.search(line):
            continue  # comments and strings are not worth the trouble
        for what, new in mutants_of_line(line):
            name = f"{path.name}: {what}: {line.strip()}"
            yield path, n + 1, name, "\n".join(lines[:n] + [new] + lines[n + 1:])


class Bench:
    """Everything built once, but for the file of the mutant and the library it is in."""

    def __init__(self, root, work, module):
        self.root, self.work = root, work
        work.mkdir(parents=True, exist_ok=True)
        self.modules = layout.read(root)
        tests = root / "tests/unit" / self.modules[module].path
        self.includes = [f"-I{root / d}" for d in ("include", "tools/sim", "tests", tests)]
        self.includes += [f"-I{root}/src/{self.modules[name].path}"
                          for name in (module, "base", "wire", "resp", "sim", "dashboard")]
        self.includes.append(f'-DHS_SOURCE_DIR="{root}"')
        self.core = {p: self.compile(p) for p in self.modules[module].sources(root)}
        self.library = work / "libmutant.so"
        self.link(["-shared"], self.core.values(), self.library)
        rooms = [p for r in ("base", "wire", "resp", "topo", "prefilter", "lease")
                 for p in self.modules[r].sources(root)]
        rooms = [self.compile(p) for p in rooms]
        others = [self.compile(p) for p in sorted(tests.glob(f"{module}_*.c"))]
        self.tests = {}  # name: command
        for p in sorted(tests.rglob(f"check_{module}_*.c")):
            forks = "yes" if "raise_signal" in p.read_text() else "no"  # "no" is faster
            self.tests[p.stem] = ["env", f"CK_FORK={forks}", work / p.stem]
            self.program(work / p.stem, [self.compile(p), *others, *rooms])
        if module == "core":
            self.add_simulator(rooms)
        self.kills = dict.fromkeys(self.tests, 0)
        self.cost_s = {}

    def add_simulator(self, rooms):
        root, sim = self.root, self.work / "hearsay-sim"
        parts = [p for d in ("src/sim/**/*.c", "src/api/dashboard/*.c", "tools/sim/*.c", *HEALTH)
                 for p in sorted(root.glob(d))]
        self.program(sim, [*map(self.compile, parts), *rooms])
        self.tests["sim_golden"] = ["sh", root / "tests/sim/golden.sh", sim]
        self.tests["sim_seeds"] = [sim, "--seeds", root / "tests/sim/seeds.txt", "--whole"]
        self.tests["sim_days"] = [sim, "--many", "20", "--whole", "--jobs", "1"]

    def compile(self, path, out=None):
        """The object of a source file, or None if it does not compile."""
        out = out or self.work / f"{path.parent.name}_{path.stem}.o"
        done = subprocess.run(["cc", *FLAGS, *self.includes, "-c", path, "-o", out],
                              capture_output=True, check=False)
        return out if done.returncode == 0 else None

    def program(self, out, objects):
        self.link(["-rdynamic"], [*objects, self.library], out)

    def link(self, flags, objects, out):
        subprocess.run(["cc", *flags, *objects, *LIBS, "-o", out], check=True)

    def try_out(self):
        """The first test that fails without any mutant, or None; and what each costs."""
        for test in self.tests:
            begin = time.monotonic()
            if not self.passes(test):
                return test
            self.cost_s[test] = time.monotonic() - begin
        return None

    def passes(self, test):
        cpu_s = CPU_S + int(2 * self.cost_s.get(test, UNMEASURED_S))

        def limit():
            resource.setrlimit(resource.RLIMIT_CPU, (cpu_s, cpu_s))
            resource.setrlimit(resource.RLIMIT_CORE, (0, 0))

        done = subprocess.run(self.tests[test], env={**os.environ, "CK_DEFAULT_TIMEOUT": "0"},
                              preexec_fn=limit, capture_output=True, check=False)
        return done.returncode == 0

    def likely(self):
        """The tests, those first that noticed most so far for what they cost."""
        return sorted(self.tests, key=lambda t: -(self.kills[t] + 1) / self.cost_s[t])

    def killer(self, path, text):
        """The test that notices, "compiler" if none can, or None."""
        changed = self.work / f"mutant_{path.name}"
        changed.write_text(text)
        made = self.compile(changed, self.work / "mutant.o")
        if made is None:
            return "compiler"
        self.link(["-shared"], [made if p == path else o for p, o in self.core.items()],
                  self.library)
        for test in self.likely():
            if not self.passes(test):
                self.kills[test] += 1
                return test
        return None


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("root", type=Path)
    parser.add_argument("files", nargs="*", help="names of the module's files; default: all")
    parser.add_argument("--module", choices=("core", "guard"), default="core")
    parser.add_argument("-n", type=int, default=300, help="how many to draw (default 300)")
    parser.add_argument("--seed", type=int, default=1)
    args = parser.parse_args()
    root = args.root.resolve()
    sources = layout.read(root)[args.module].sources(root)
    names = {Path(f).name for f in args.files}
    if unknown := names - {p.name for p in sources}:
        parser.error(f"{args.module} has no file {min(unknown)}")
    paths = [p for p in sources if (p.name in names if names else p.stem != "invariants")]
    found = [m for p in paths for m in mutants(p)]
    drawn = random.Random(args.seed).sample(found, min(args.n, len(found)))
    bench = Bench(root, root / "build-mutate" / args.module, args.module)
    failing = bench.try_out()
    if failing is not None:
        sys.exit(f"{failing} fails without any mutant: repair that first")
    known = known_to_live(root / "tests/mutants.txt") if args.module == "core" else set()
    gone_through = {name.partition(":")[0] for name in known}
    old = {name for name in known if name.partition(":")[0] in {p.name for p in paths}}
    old -= {name for _, _, name, _ in found}
    for name in sorted(old):
        print(f"tests/mutants.txt has {name}, which is no mutant any more", flush=True)
    killed = lived = survived = new = 0
    for path, line, name, text in drawn:
        by = bench.killer(path, text)
        killed += by not in (None, "compiler")
        if by is None and name in known:
            lived += 1
        elif by is None:
            survived += 1
            new += path.name in gone_through
            print(f"line {line} of {name}", flush=True)
    print(f"{len(found)} mutants there are, {len(drawn)} drawn: {killed} killed, {lived} known to "
          f"live, {survived} survived, {new} of them in files gone through")
    return new + len(old) != 0


if __name__ == "__main__":
    sys.exit(main())
