#!/usr/bin/env python3
"""unaffected.py BUILD COMMIT: prints the C files whose text and headers are as in that commit.

The headers are those that Ninja has recorded, so a file that has not been compiled is never
printed. After a change of the build's or clang-tidy's settings, no file is printed.
"""
import os
import re
import subprocess
import sys

SETTINGS = re.compile(r"(^|/)(CMakeLists\.txt|\.clang-tidy|c-older\.txt|checks\.sh)$|\.cmake$")


def output(*command: str) -> str:
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def main(build: str, commit: str) -> None:
    changed = set(output("git", "diff", "--name-only", "--no-renames", commit).splitlines())
    changed |= set(output("git", "ls-files", "--others", "--exclude-standard").splitlines())
    if any(map(SETTINGS.search, changed)):
        return
    affected, compiled = set(), set()
    names: dict[str, str] = {}
    for record in output("ninja", "-C", build, "-t", "deps").strip().split("\n\n"):
        head, *paths = record.split("\n    ")
        for path in set(paths) - names.keys():
            names[path] = os.path.relpath(os.path.join(build, path))
        files = [names[path] for path in paths]
        compiled |= set(files[:1])
        if not head.endswith("(VALID)") or not changed.isdisjoint(files):
            affected |= set(files[:1])
    print(*sorted(compiled - affected), sep="\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
