#!/usr/bin/env python3
"""What runs of the interop tests found: interop.py [--page] REPORT...

Each REPORT is ctest's for one version, interop-VERSION.xml. Prints a table, a column for
each version, and the tests that failed; --page also writes it into docs/reference/compatibility.md.
A cell is the number of tests passed; those about other versions are left out.
"""
import pathlib
import re
import sys
import xml.etree.ElementTree as tree
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parent.parent
PAGE = ROOT / "docs/reference/compatibility.md"
BEGIN, END = "<!-- interop -->", "<!-- end interop -->"


class Result(NamedTuple):
    """What one file of tests said with one version."""
    ran: int
    passed: int
    failed: list[str]

    def cell(self) -> str:
        if not self.failed:
            return str(self.passed)
        return f"{self.passed} of {self.ran}" if self.ran else "FAILED"


def result_of(case: tree.Element) -> Result:
    said = case.findtext("system-out") or ""
    total = re.search(r"^Ran (\d+) test", said, re.M)
    ran = (int(total[1]) if total else 0) - len(re.findall(r"skipped 'another version: ", said))
    # A test that fails in several parts is said once for each.
    failed = list(dict.fromkeys(re.findall(r"^(?:FAIL|ERROR): (\w+)", said, re.M)))
    if case.get("status") != "run" and not failed:
        failed = ["it did not end by itself"]
    return Result(ran, max(ran - len(failed), 0), failed)


def claim(name: str) -> str:
    """What the file's first comment says it claims, a sentence."""
    path = ROOT / "tests" / "interop" / f"test_{name}.py"
    if not path.exists():
        return name
    text = " ".join(path.read_text().split('"""')[1].split())
    text = re.sub(r"^Claims?(:| about)\s*", "", text)
    return f"[{name}](../tests/interop/{path.name}): " + re.split(r"\. |\.$", text)[0]


def order(version: str) -> tuple[str, list[int]]:
    maker, _, number = version.partition("-")
    return maker, [int(n) for n in re.findall(r"\d+", number)]


def main() -> None:
    paths = [pathlib.Path(p) for p in sys.argv[1:] if p != "--page"]
    results: dict[str, dict[str, Result]] = {}
    for path in paths:
        found = results.setdefault(path.stem.removeprefix("interop-"), {})
        for case in tree.parse(path).getroot().findall("testcase"):
            found[str(case.get("name")).removeprefix("interop_")] = result_of(case)
    versions = sorted(results, key=order)
    names = sorted({name for found in results.values() for name in found})
    lines = ["| tests | " + " | ".join(versions) + " |", "|---|" + "---|" * len(versions)]
    for name in names:
        cells = [results[v][name].cell() if name in results[v] else "-" for v in versions]
        lines.append("| " + " | ".join([claim(name), *cells]) + " |")
    failed = [f"- {v}, {name}: `{test}`" for v in versions for name in names
              for test in (results[v][name].failed if name in results[v] else [])]
    if failed:
        lines += ["", "Failed:", "", *failed]
    print("\n".join(lines))
    passed = sum(r.passed for found in results.values() for r in found.values())
    print(f"\n{passed} passed, {len(failed)} failed")
    if "--page" in sys.argv:
        before, rest = PAGE.read_text().split(BEGIN)
        PAGE.write_text("\n".join([before + BEGIN, *lines, END]) + rest.split(END)[1])


if __name__ == "__main__":
    main()
