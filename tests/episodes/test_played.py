#!/usr/bin/env python3
# test: group=alone jobs=nightly
"""A few episodes on real servers, played at once. tests/episodes/run.py plays any others."""
import concurrent.futures
import unittest

import episode
import report
import runner
from episode import Episode, Setup
from judge import Verdict
from schedule import Fault
from settings import Settings
from stage import lib, process

# These are short, and have one server version. Seed 84 boots all guards with a wrong clock.
SEEDS = (("guards", 5), ("guards", 84), ("guards", 760), ("fence", 28))
PARTITION = Episode("fence", 0, Settings(sync_delay_s=0), (Fault("isolate", "s0", 8),))
# The guards replace a partitioned master that no fence stops.
UNSAFE = {"guard_conf": {"guard-silent-after": 1000}, "agent_conf": {"agent-fence": "no"}}


def play(played, conf):
    server = process.Redis.binary
    setup = Setup(server, server, process.Hearsay.binary,
                  episode.NODE_TIMEOUT_MS[played.suite], **conf)
    outcome = runner.Runner(setup).play(played)
    print(report.describe(outcome), flush=True)
    return outcome


class Played(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        plays = [(PARTITION, UNSAFE), *((episode.draw(*seed), {}) for seed in SEEDS)]
        with concurrent.futures.ThreadPoolExecutor(len(plays)) as threads:
            cls.unsafe, *cls.seeded = threads.map(play, *zip(*plays))

    def test_hearsay_makes_no_seed_worse(self):
        for outcome in self.seeded:
            with self.subTest(outcome.episode.suite, seed=outcome.episode.seed):
                self.assertNotIn(outcome.judgement.verdict, (Verdict.WORSE, Verdict.ERROR))

    def test_two_masters_are_detected(self):
        self.assertEqual(self.unsafe.judgement.verdict, Verdict.WORSE)
        guarded, control = self.unsafe.figures
        self.assertGreater(guarded.late, 0)
        self.assertGreaterEqual(guarded.shards[0].lost.count, guarded.late)
        self.assertEqual((control.late, control.shards[0].lost.count), (0, 0))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
