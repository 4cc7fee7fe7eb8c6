#!/usr/bin/env python3
"""cover.py FILE DIRECTORY... - branch coverage by room, from `llvm-cov export -skip-expansions`.

Both sides of a condition count. What is inside a macro does not, which here is an
assertion: the side on which the process ends is none that a test has missed. Prints the
sides that nobody took, and fails if a room has less than 95 % of its own.
"""
import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "lint"))
import layout

ROOT = Path(__file__).resolve().parents[2]
ENOUGH = 95


def is_reached(segments, place):
    """Segments are stretches with one count, in order."""
    return next((s[2] > 0 for s in reversed(segments) if (s[0], s[1]) <= place), False)


def sides(file):
    """{(line, column, which side): was it taken}; of a function in a header by anybody."""
    found = {}
    for line, column, _, _, *counts in file["branches"]:
        at = (line, column)
        if not any(counts[:2]) and is_reached(file["segments"], at):
            continue  # there is nothing to decide: the compiler has
        for side, count in zip(("true", "false"), counts):
            found[*at, side] = found.get((*at, side), False) or count > 0
    return found


def main(exported, covered):
    rooms = {}
    modules = layout.read(ROOT)
    for file in json.loads(Path(exported).read_text())["data"][0]["files"]:
        # llvm-cov's own filter misses a path with "..", as a compiler cache may record it.
        path = Path(file["filename"]).resolve()
        if not any(path.is_relative_to(ROOT / directory) for directory in covered):
            continue
        path = path.relative_to(ROOT)
        room = rooms.setdefault(layout.module_of(modules, path).name, [])
        for (line, column, side), taken in sorted(sides(file).items()):
            room.append(taken)
            if not taken:
                print(f"{path}:{line}:{column}: never {side}")
    low = 0
    for name, room in sorted(rooms.items()):
        percent = 100 * sum(room) / len(room)
        low += percent < ENOUGH
        print(f"{name}: {percent:.1f} % of {len(room)} sides of branches"
              f"{'' if percent >= ENOUGH else f', less than {ENOUGH} %'}")
    print(f"{len(rooms) - low} passed, {low} failed")
    return low != 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:]))
