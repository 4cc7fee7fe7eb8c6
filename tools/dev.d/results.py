#!/usr/bin/env python3
"""What ctest's report says: results.py REPORT [AGAIN]

Prints how many tests passed and failed; on standard error those that skipped themselves, and
why others failed, a line each. A test that skipped itself is neither passed nor failed; one that
could not be run failed. AGAIN is the report of a second run of some of them: its results take the
place of theirs in REPORT.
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


def put_in_place(report: tree.Element, again: tree.Element) -> None:
    """The second results; names those that were better."""
    second = {case.get("name"): case for case in again.findall("testcase")}
    for i, case in enumerate(report):
        better = second.get(case.get("name")) if case.tag == "testcase" else None
        if better is not None:
            report[i] = better
            if better.get("status") == "run":
                tell(case, "FLAKY, passed only on retry")


def tell(case: tree.Element, what: str) -> None:
    print(f"{case.get('name')}: {what}: {why(case)}", file=sys.stderr)


def main() -> None:
    report = tree.parse(sys.argv[1])
    if len(sys.argv) > 2:
        put_in_place(report.getroot(), tree.parse(sys.argv[2]).getroot())
        report.write(sys.argv[1], encoding="unicode")
    passed = failed = 0
    for case in report.getroot().findall("testcase"):
        if is_skipped(case):
            print(f"{case.get('name')}: skipped", file=sys.stderr)
        elif case.get("status") == "run":
            passed += 1
        else:
            failed += 1
            tell(case, "FAILED")
    print(passed, failed)


if __name__ == "__main__":
    main()
