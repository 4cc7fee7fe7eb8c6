#!/usr/bin/env python3
"""Summarises the last run of CTest: results.py BUILD_DIRECTORY

Prints the numbers of passed, failed and skipped tests. Standard error gets one line for each failed
test with the reason, and one for each test that was skipped as a whole or in part. Every skipped
case inside a test counts as one skipped test. A test that could not be started counts as failed.

With HS_SKIPS=declared, a test fails if it skips for a reason that it has not declared. A run that
causes a skip on purpose, as with another server version, names the reason's start in HS_ALSO_SKIPS.
"""
import ast
import os
import re
import sys
import xml.etree.ElementTree as tree
from pathlib import Path

LINE_MAX = 300
TRUNCATED = "test output was removed since it exceeds the threshold"  # CTest's words
NO_REASON = "the test gives no reason"
# What tells most comes first: a sanitizer's verdict, an assertion of Check's, the end of a Python
# traceback, which begins in the first column.
TELLING = (r"^SUMMARY: \w+Sanitizer: .*", r"^.*: runtime error: .*", r"^\S+\.[ch]:\d+:[FE]:.*",
           r"^(?!Traceback)[A-Za-z_.]+(?:Error|Exception|Expired|Interrupt|TimedOut|Failed)\b.*",
           r"^.*(?i:assert|failed|error).*")


def is_skipped(case: tree.Element) -> bool:
    skipped = case.find("skipped")
    return skipped is not None and "SKIP_" in (skipped.get("message") or "")


def why(case: tree.Element) -> str:
    """A line that tells why it failed, with the name of the test within it if there is one."""
    said = case.findtext("system-out") or ""
    failure = case.find("failure")
    ended = (failure.get("message") if failure is not None else "") or str(case.get("status"))
    line = next((m[0] for p in TELLING if (m := re.search(p, said, re.M))), "")
    within = re.search(r"^(?:FAIL|ERROR): (\w+)", said, re.M)
    words = [within[1] if within else "", line or (said.strip().splitlines() or [ended])[-1]]
    if "imeout" in ended:
        words.insert(0, "it took too long")
    return ": ".join(w.strip() for w in words if w)[:LINE_MAX]


def skips(case: tree.Element) -> list[str]:
    """One reason for each skip: unittest's verbose report, or a line `skipped: REASON`."""
    said = case.findtext("system-out") or ""
    reasons = [ast.literal_eval(quoted) for quoted, _ in re.findall(
        r"""(?:^|\.\.\. )skipped ((['"])(?:\\.|(?!\2)[^\\\n])*\2)$""", said, re.M)]
    counted = sum(map(int, re.findall(r"^(?:OK|FAILED) \(.*\bskipped=(\d+)", said, re.M)))
    reasons += [NO_REASON] * (counted - len(reasons))
    reasons += re.findall(r"(?:^|\.\.\. )skipped: (.*)$", said, re.M)
    if TRUNCATED in said:
        reasons.append("unknown, because CTest keeps only 1 MB of a test's output")
    return reasons or [NO_REASON] * is_skipped(case)


def is_allowed(build: Path, case: tree.Element, reason: str) -> bool:
    expected = os.environ.get("HS_ALSO_SKIPS")
    if os.environ.get("HS_SKIPS") != "declared" or (expected and reason.startswith(expected)):
        return True
    files = dict(line.split(" ", 1) for line in (build / "test-files.txt").read_text().splitlines())
    path = files.get(case.attrib["name"])
    lines = Path(path).read_text().splitlines() if path else []
    return f"# may skip: {reason}" in lines or f"/* may skip: {reason} */" in lines


def tell(case: tree.Element, what: str, reason: str) -> None:
    print(f"{case.get('name')}: {what}: {reason}".removesuffix(": "), file=sys.stderr)


def main() -> None:
    build = Path(sys.argv[1])
    passed = skipped = 0
    failed = []
    for case in tree.parse(build / "ctest.xml").getroot().findall("testcase"):
        reasons = skips(case)
        distinct = list(dict.fromkeys(reasons))
        undeclared = [reason for reason in distinct if not is_allowed(build, case, reason)]
        skipped += len(reasons)
        if reasons:
            what = "SKIPPED" if is_skipped(case) else f"SKIPPED {len(reasons)} of its cases"
            tell(case, what, "; ".join(distinct))
        if case.get("status") != "run" and not is_skipped(case):
            failed.append((case, why(case)))
        elif undeclared:
            failed.append((case, "undeclared skip: " + "; ".join(undeclared)))
        elif not is_skipped(case):
            passed += 1
    for case, reason in failed:
        tell(case, "FAILED", reason)
    print(passed, len(failed), skipped)


if __name__ == "__main__":
    main()
