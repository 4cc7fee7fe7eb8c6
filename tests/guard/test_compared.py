#!/usr/bin/env python3
# test: group=waiting load=45 jobs=rest,asan-nightly
"""The differential test: with guards, no step loses more acknowledged writes or has a longer
outage than without them.

Two clusters, each in its own network namespace, play the same steps in lockstep (player.py).
Only one has guards.

HS_SEED: the first seed (1). HS_SEEDS: how many seeds to play (1).
"""
import json
import os
import random
import subprocess
import sys
import typing

import lib
import player
from lib.guard import guarded  # it knows where harness is
from lib.guard.guarded import InteropCase, few
from lib.interop import harness
from player import Seen

FIRST_SEED = int(os.environ.get("HS_SEED", "1"))
SEEDS = int(os.environ.get("HS_SEEDS", "1"))
STEPS = 8
SEED_S = 400  # the most that one seed may take
# Servers reconnect, start a sync and count their replicas in a job that runs once a second.
NOISE_S = 1.25
# Where the servers elect in both clusters, the phase of their pings and their random election
# delay decide.
ELECTION_NOISE_S = guarded.TIMEOUT_MS / 2000 + 2


class Settings(typing.NamedTuple):
    persistence: str = "aof"
    replicas: int = 1
    min_replicas: int = 0


class Compared(InteropCase):
    def start_side(self, guards: int, settings: Settings) -> "subprocess.Popen[str]":
        return lib.spawn(sys.executable, player.__file__, guards, *settings,
                         inside=lib.own_network(), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                         text=True, bufsize=1)

    def answer(self, side: "subprocess.Popen[str]") -> str:
        line = side.stdout.readline()
        self.assertTrue(line, "a cluster did not finish the step (see above)")
        return line

    def compare(self, actions: typing.Sequence[str], settings: Settings = Settings(),
                seed: int = FIRST_SEED, faster: bool = False) -> typing.List[Seen]:
        """Returns the steps with guards. faster: whether they must also halve every outage."""
        steps = []
        guarded.tell(f"seed {seed}, {settings}")
        with self.start_side(3, settings) as first, self.start_side(0, settings) as second:
            for side in (first, second):
                self.answer(side)
            for number, action in enumerate(actions):
                for side in (first, second):
                    side.stdin.write(f"{action} {seed}.{number}\n")
                beside, without = (Seen(*json.loads(self.answer(s))) for s in (first, second))
                guarded.tell(f"{action}: with guards {describe(beside)};"
                             f" without {describe(without)}")
                steps.append(beside)
                with self.subTest(seed=seed, step=number, action=action):
                    self.no_worse(beside, without)
                    if faster:
                        self.assertLess(max(beside.outages_s), max(without.outages_s) / 2)
        self.assertEqual((first.returncode, second.returncode), (0, 0))
        return steps

    def no_worse(self, beside: Seen, without: Seen) -> None:
        # Replication lag: a master may acknowledge an application's last write and die before it
        # has sent that write to its replica. At most two applications share a master.
        # If a restarted master wipes its shard on both sides, the counts only show how long each
        # side had been writing.
        if beside.orders or without.lost <= 2 * without.crashes:
            self.assertLessEqual(beside.lost, without.lost + 2 * beside.crashes,
                                 "more writes are lost")
        elected = not beside.orders and max(without.outages_s) > guarded.TIMEOUT_MS / 1000
        noise_s = ELECTION_NOISE_S if elected else NOISE_S
        for with_s, without_s in zip(beside.outages_s, without.outages_s):
            self.assertLess(with_s, without_s + noise_s, "the outage is longer")

    @few
    def test_a_crash_during_a_save_and_a_resharding(self) -> None:
        crash, _ = self.compare(["crash_while_saving", "reshard"], Settings("none"))
        self.assertLessEqual(crash.lost, 2, "the empty master has wiped its replica")

    def test_crashes(self) -> None:
        """A grace outlasts these servers' node timeout, so persistence then gains nothing."""
        self.compare(["crash", "crash_with_a_guard"], Settings("none"), faster=True)
        self.compare(["crash", "crash_with_a_guard"], faster=not guarded.GRACE_S)

    def test_crashes_among_other_faults(self) -> None:
        self.compare(["crash_while_another_stalls", "crash_while_another_is_hidden",
                      "crash_with_starved_guards"])

    def test_fast_restarts(self) -> None:
        for persistence in player.PERSISTENCE:
            self.compare(["crash_and_restart", "restart", "crash_while_saving"],
                         Settings(persistence))

    def test_min_replicas_to_write(self) -> None:
        for settings in (Settings("rdb", 1, 1), Settings("aof", 1, 1), Settings("rdb", 2, 1)):
            self.compare(["restart", "crash_and_restart", "crash"], settings)

    def test_scaling_out_and_in(self) -> None:
        self.compare(["scale_out", "scale_in", "reshard_and_crash"])

    def test_a_restart_during_a_migration(self) -> None:
        self.compare(["restart_during_a_migration"])

    def test_seeds(self) -> None:
        for seed in range(FIRST_SEED, FIRST_SEED + SEEDS):
            rng = random.Random(seed)
            settings = Settings(rng.choice(list(player.PERSISTENCE)), rng.choice((1, 1, 2)),
                                rng.choice((0, 0, 1)))
            self.compare(rng.choices(player.ACTIONS, k=STEPS), settings, seed)


def describe(seen: Seen) -> str:
    return f"{max(seen.outages_s):.2f} s, {seen.failed} failed, {seen.lost} lost"


if __name__ == "__main__":
    harness.WATCHDOG_S += SEED_S * SEEDS
    lib.main(needs_namespace=True)
