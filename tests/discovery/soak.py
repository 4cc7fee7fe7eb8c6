#!/usr/bin/env python3
"""The soak before a release: `tools/dev soak [MINUTES]`.

Six encrypted members in two zones are upgraded from HS_OTHER_HEARSAYD, and then suffer three rounds
of faults. DNS answers and broadcasts are judged throughout. After each round, the fleet must
recover. One member of each zone never restarts after the upgrade, so that a leak would show.
HS_SEED chooses the faults.
"""
import itertools
import os
import pathlib
import random
import re
import time

import lib
from faulty_fleet import FAR, PERMANENT
from judged_case import JudgedCase, lane
from lib.discovery_case import HEARSAYD
from streams import Streams

SEED, SECONDS = int(os.environ.get("HS_SEED", time.time())), int(os.environ["HS_SECONDS"])
ROUNDS, RECOVERY_S, LASTING = 3, 30, (1, 6)
GROWTH_MIB = 6  # after the first round; the repair buffer's index of 2 MiB is still filling
MORE_DESCRIPTORS = 6  # visitors and service checks come and go


def usage(machine):
    """The private memory in MiB, and the number of descriptors."""
    proc = pathlib.Path(f"/proc/{machine.process.pid}")
    kib = int(re.search(r"RssAnon:\s+(\d+)", (proc / "status").read_text())[1])
    return round(kib / 1024, 1), len(os.listdir(proc / "fd"))


class Soak(JudgedCase):
    def tell(self, text):
        super().tell(text)
        print(self.lines[-1], flush=True)

    def play_round(self, groups, seconds):
        """Each group plays one fault after another. A fault that has begun is completed."""
        until, active = time.monotonic() + seconds, set(groups)

        def faults_of(group):
            rng = next(self.rngs)
            while time.monotonic() < until:
                yield from rng.choice(group)(rng)
            active.remove(group)
            while active:
                yield 1
            yield RECOVERY_S

        self.play(list(map(faults_of, groups)), seconds + 600)

    def check_recovery(self, streams):
        newest = list(streams.newest.values())
        self.play([iter([10])], 60)
        self.assertTrue(streams.have_arrived(newest), f"not every member has {newest}")
        self.assertFalse(set(newest) & set(streams.newest.values()), "a publisher is blocked")
        self.tell(self.fleet.machines[1].place.run(
            lib.BENCH, "--mode", "check", "--target", "127.0.0.1:6379",
            "--members", str(len(PERMANENT))))
        used = {i: usage(self.fleet.machines[i]) for i in LASTING}
        self.tell(f"{self.answers_n} answers, {dict(streams.counts)}; MiB and descriptors: {used}")
        return used

    def test_soak(self):
        print(f"seed {SEED}")
        self.rngs = (random.Random(f"{SEED} {k}") for k in itertools.count())
        self.create_fleet(lambda _: os.environ["HS_OTHER_HEARSAYD"])
        f = self.fleet
        for i in PERMANENT:
            f.machines[i].args += ["--availability-zone", "far" if i in FAR else "near",
                                   "--reactors", 1 if i % 2 else 3]
        self.start_fleet()
        streams = Streams([f.machines[i] for i in PERMANENT], SEED, self.report)
        self.addCleanup(streams.ended.set)
        self.play([lane(next(self.rngs), f.registrations),
                   itertools.chain([5], f.replacements(next(self.rngs), [HEARSAYD]))], 600)
        self.check_recovery(streams)
        f.busy.update(LASTING)
        groups = [(f.failing_server,), (f.registrations,), (f.pauses, f.restarts, f.restarts),
                  (f.flapping_link, f.slow_link, f.lossy_link, f.lossy_link)]
        rounds = []
        for _ in range(ROUNDS):
            self.play_round(groups, SECONDS / ROUNDS)
            rounds.append(self.check_recovery(streams))
        self.assertEqual([line for line in self.lines if "BROKEN" in line], [])
        for i in LASTING:
            self.assertLessEqual(rounds[-1][i][0], rounds[0][i][0] + GROWTH_MIB)
            self.assertLessEqual(rounds[-1][i][1], rounds[0][i][1] + MORE_DESCRIPTORS)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
