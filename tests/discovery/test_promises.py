#!/usr/bin/env python3
# test: group=waiting load=20 jobs=rest,asan-nightly,tsan-nightly
"""Every running member keeps the promises of the discovery reference during random faults.

HS_SEED chooses the faults, but not their exact timing. HS_SECONDS is the length of the run.
HS_OTHER_HEARSAYD names another release. Half of the members start with that program. All are then
upgraded, downgraded and upgraded again, one by one, while servers fail and registrations change.
"""
import itertools
import os
import random
import unittest

import lib
from faulty_fleet import HOLD_S
from judged_case import JudgedCase, lane
from lib.discovery_case import HEARSAYD
from promises import Judge
from streams import Inbox

# The default seed pauses the primary twice, while the link flaps and five workers come and go.
SEED, SECONDS = int(os.environ.get("HS_SEED", 2548)), int(os.environ.get("HS_SECONDS", 45))
OTHER = os.environ.get("HS_OTHER_HEARSAYD")


class Promises(JudgedCase):
    def test_the_promises_hold_during_faults(self):
        self.create_fleet(lambda i: OTHER if OTHER and i % 2 else HEARSAYD)
        f = self.fleet
        rngs = (random.Random(f"{SEED} {k}") for k in itertools.count())
        self.start_fleet()
        lanes = [lane(next(rngs), f.failing_server), lane(next(rngs), f.registrations)]
        if OTHER:
            self.play([*lanes, f.replacements(next(rngs), [HEARSAYD, OTHER, HEARSAYD])], 3600)
        else:
            self.play([*lanes, lane(next(rngs), f.flapping_link, f.slow_link, f.slow_link),
                       lane(next(rngs), f.pauses, f.restarts),
                       lane(next(rngs), f.short_lives, f.restarts)], SECONDS)
        print(f"seed {SEED}: {self.answers_n} answers")
        self.assertFalse(bool(self.broken), f"seed {SEED}\n" + "\n".join(self.lines))
        self.assertGreater(self.answers_n, 1000)


class Bounds(unittest.TestCase):
    """The judge accepts an answer up to each bound, and no longer."""
    HOSTS = {1, 2, 3, 4, 5}

    def judged(self, seconds, reached=HOSTS, passes=True, with_list=HOSTS):
        judge = Judge(1, HOLD_S, 0)
        judge.observe(0, self.HOSTS, self.HOSTS, {}, set())
        for now in 0, seconds:
            judge.observe(now, self.HOSTS, reached, {(i, 80): passes for i in self.HOSTS},
                          with_list)
        return judge

    def test_answers(self):
        asked = {(i, 80) for i in self.HOSTS}
        for promise, bound_s, listed, truth in (
                ("Enough", 10, {(1, 80), (2, 80)}, {}),
                ("Enough", 15, {(3, 80), (4, 80)}, {"reached": {1, 2}}),
                ("Nothing dead", 10, {(5, 80)}, {"passes": False}),
                ("Nothing dead", 15, asked, {"reached": {1, 2, 3, 4}}),
                ("Nothing dead", 15 + HOLD_S, asked, {"reached": {1, 2}})):
            self.assertEqual(list(self.judged(bound_s - 0.1, **truth).answer(asked, listed)), [])
            self.assertIn(promise, next(self.judged(bound_s + 0.1, **truth).answer(asked, listed)))

    def test_only_recent_news_across_a_healed_partition_restarts_the_time(self):
        for lost_at, now, is_wrong in (99, 114.9, False), (99, 115.1, True), (84, 100, True):
            judge, other = self.judged(99, {1, 2, 3}), Judge(4, HOLD_S, 0)
            other.observe(lost_at, self.HOSTS, {4, 5}, {}, set())
            other.observe(100, self.HOSTS, {4}, {}, set())
            judge.meet(other)
            for at in 100, now:
                judge.observe(at, self.HOSTS, {1, 2, 3, 4}, {}, set())
            self.assertEqual(any(judge.answer({(5, 80)}, {(5, 80)})), is_wrong)

    def test_refusals(self):
        for bound_s, truth in ((15, {"reached": {1, 2}}),
                               (15, {"reached": {1, 2, 3}, "with_list": set()}),
                               (HOLD_S + 1, {"reached": {1, 2}, "with_list": set()})):
            self.assertEqual(list(self.judged(bound_s - 0.1, **truth).refusal()), [])
            self.assertIn("Available", next(self.judged(bound_s + 0.1, **truth).refusal()))

    def test_broadcasts(self):
        inbox = Inbox({("a", 6)})
        self.assertEqual([inbox.receive("a", number) for number in (4, 5, 7)], [None] * 3)
        self.assertIn("Order", inbox.receive("a", 7))
        inbox.missed(2)
        self.assertIsNone(inbox.receive("a", 10))
        self.assertIn("Loss", inbox.receive("a", 12))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
