#!/usr/bin/env python3
"""Summarises runs of the interoperability tests: interop.py [--page] REPORT...

Each REPORT is ctest's JUnit file for one server version, named interop-VERSION.xml. The program
prints the number of passed tests for each test file and version, and then the failed tests.
Tests that apply only to other versions are not counted.

--page also rewrites the support matrix in docs/reference/compatibility.md.
"""
# The servers' own cluster suites can also run against hearsayd: `runtest-cluster` of Redis, and
# `runtest --single unit/cluster/NAME` of Valkey. In the server's source tree:
#
# 1. Replace the server binary in src/ with a script that ends in
#    `exec hearsayd "$@" --reactors 1 --cluster-nodes-max 64`.
# 2. Change cluster_write_test to expect "ERR hearsay keeps no data".
# 3. For Valkey, make the script print "PID: N" and "Server initialized" first, and add
#    `--pidfile ""`.
import pathlib
import re
import sys
import xml.etree.ElementTree as tree
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/reference/compatibility.md"
BEGIN, END = "<!-- interop -->", "<!-- end interop -->"

# The rows of the support matrix, with the test files behind each. OTHER covers all other files.
FEATURES = {
    "Membership and gossip": ("calm", "digests", "form", "frames", "membership", "names"),
    "Failure detection and elections": ("chaos", "failover", "failure", "migration", "votes"),
    "Slots and `redis-cli --cluster`": ("repair", "slots"),
    "Pub/sub": ("pubsub",),
    "TLS and access control": ("hostile", "intruder", "tls"),
    "Restarts and `nodes.conf`": ("config", "restart"),
}
OTHER = "Commands, events and other behaviour"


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


def order(version: str) -> tuple[str, list[int]]:
    maker, _, number = version.partition("-")
    return maker, [int(n) for n in re.findall(r"\d+", number)]


def support(results: list[Result]) -> str:
    """One cell of the support matrix."""
    if any(result.failed for result in results):
        return "**fails**"
    return "yes" if any(result.passed for result in results) else "not tested"


def matrix(results: dict[str, dict[str, Result]]) -> list[str]:
    """The support matrix: a row for each feature and a column for each version."""
    versions = sorted(results, key=order)
    feature_of = {name: feature for feature, names in FEATURES.items() for name in names}
    titles = [version.replace("-", " ").title() for version in versions]
    lines = ["| Feature | " + " | ".join(titles) + " |", "|---|" + "---|" * len(versions)]
    for feature in (*FEATURES, OTHER):
        cells = [support([result for name, result in results[version].items()
                          if feature_of.get(name, OTHER) == feature]) for version in versions]
        lines.append("| " + " | ".join([feature, *cells]) + " |")
    return lines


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
        lines.append("| " + " | ".join([name, *cells]) + " |")
    failed = [f"- {v}, {name}: `{test}`" for v in versions for name in names
              for test in (results[v][name].failed if name in results[v] else [])]
    if failed:
        lines += ["", "Failed:", "", *failed]
    print("\n".join(lines))
    passed = sum(r.passed for found in results.values() for r in found.values())
    print(f"\n{passed} passed, {len(failed)} failed")
    if "--page" in sys.argv:
        before, rest = PAGE.read_text().split(BEGIN)
        PAGE.write_text("\n".join([before + BEGIN, *matrix(results), END]) + rest.split(END)[1])


if __name__ == "__main__":
    main()
