#!/usr/bin/env python3
"""Summarises ctest's JUnit report: results.py REPORT

Prints the numbers of passed, failed and skipped tests. Standard error gets one line for each failed
test with the reason, and one for each test that was skipped as a whole or in part. Every skipped
case inside a test counts as one skipped test. A test that could not be started counts as failed.
"""
import re
import sys
import xml.etree.ElementTree as tree

LINE_MAX = 300
# What tells most comes first: a sanitizer's verdict, an assertion of Check's, the end of a Python
# traceback, which begins in the first column.
TELLING = (r"^SUMMARY: \w+Sanitizer: .*", r"^.*: runtime error: .*", r"^\S+\.[ch]:\d+:[FE]:.*",
           r"^(?!Traceback)[A-Za-z_.]+(?:Error|Exception|Expired|Interrupt)\b.*",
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


def skipped_cases(case: tree.Element) -> tuple[int, str]:
    """How many cases Python's unittest skipped, and the reasons that it printed."""
    said = case.findtext("system-out") or ""
    count = sum(map(int, re.findall(r"^(?:OK|FAILED) \(.*\bskipped=(\d+)", said, re.M)))
    reasons = dict.fromkeys(re.findall(r"\bskipped ['\"](.*)['\"]$", said, re.M))
    return count, "; ".join(reasons)


def tell(case: tree.Element, what: str, reason: str) -> None:
    print(f"{case.get('name')}: {what}: {reason}".removesuffix(": "), file=sys.stderr)


def main() -> None:
    passed = skipped = 0
    failed = []
    for case in tree.parse(sys.argv[1]).getroot().findall("testcase"):
        count, reasons = (1, why(case)) if is_skipped(case) else skipped_cases(case)
        if count > 0:
            skipped += count
            tell(case, "SKIPPED" if is_skipped(case) else f"SKIPPED {count} of its cases", reasons)
        if case.get("status") == "run":
            passed += 1
        elif not is_skipped(case):
            failed.append(case)
    for case in failed:
        tell(case, "FAILED", why(case))
    print(passed, len(failed), skipped)


if __name__ == "__main__":
    main()
