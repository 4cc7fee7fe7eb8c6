#!/usr/bin/env python3
# test: group=compute jobs=quick
"""When the comparison of two builds calls a result worse."""
import unittest

import lib
from judge import ANSWER, BETTER, FAULT, FIGURE, SAME, TRADE_OFFS, WORSE, rows, verdict


class Verdicts(unittest.TestCase):
    def test_each_kind_of_result(self):
        for kind, baseline, build, expected in (
                (ANSWER, "aaa", "aaa", SAME), (ANSWER, "aaa", "aab", WORSE),
                (FAULT, (0, 0, 0), (0, 0, 0), SAME), (FAULT, (0, 0, 0), (0, 0, 1), WORSE),
                (FAULT, (0, 9, 0), (0, 0, 0), BETTER), (FAULT, (9, 9, 9), (9, 10, 9), SAME),
                (FAULT, (2, 2, 2), (9, 9, 9), WORSE),
                (FIGURE, (4, 8, 6), (11, 30, 30), SAME), (FIGURE, (4, 8, 6), (11.1, 12, 12), WORSE),
                (FIGURE, (11.1, 12, 12), (4, 8, 6), BETTER)):
            with self.subTest(kind=kind, baseline=baseline, build=build):
                self.assertEqual(verdict(kind, int(kind == FIGURE), baseline, build), expected)

    def test_a_trade_off_excuses_only_its_own_program_and_measure(self):
        (program, measure), reason = next(iter(TRADE_OFFS.items()))
        baseline, build = ([{name: (FIGURE, 0, value) for name in (measure, "other")}]
                           for value in (1, 9))
        self.assertEqual([row.verdict for row in rows(program, baseline, build)],
                         [f"intended: {reason}", WORSE])
        self.assertEqual([row.verdict for row in rows("other", baseline, build)], [WORSE, WORSE])


if __name__ == "__main__":
    lib.main()
