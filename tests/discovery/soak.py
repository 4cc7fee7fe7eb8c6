#!/usr/bin/env python3
"""The soak before a release: `tools/dev soak [MINUTES]`.

Six encrypted members in two zones are upgraded from HS_OTHER_HEARSAYD, and then suffer six rounds
of faults. DNS answers and broadcasts are judged throughout. After each round, the fleet must
recover, and all clocks then skip the hour for which ended streams stay. One member of each zone
never restarts after the upgrade. Its memory must be level in the second half, so that a leak shows.
HS_SEED chooses the faults.
"""
import itertools
import os
import random
import time

import lib
from faulty_fleet import FAR, PERMANENT
from judged_case import JudgedCase, lane
from lib.daemon import Preload
from lib.discovery_case import HEARSAYD
from memory_meter import MemoryMeter, Usage, least
from streams import Streams

SEED, SECONDS = int(os.environ.get("HS_SEED", time.time())), int(os.environ["HS_SECONDS"])
ROUNDS, RECOVERY_S, LASTING = 6, 30, (1, 6)
# What a member may gain after the first round, and in the second half.
GROWTH = Usage(live_kib=256, total_kib=6144, descriptors=6)
LATE_GROWTH = Usage(live_kib=128, total_kib=1024, descriptors=6)
SKIP_S = 3700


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
        samples = {i: [] for i in LASTING}

        def measurements():
            for _ in range(20):
                for i, meter in self.meters.items():
                    samples[i].append(meter.sample())
                yield 0.5
        self.play([measurements()], 60)
        self.assertTrue(streams.have_arrived(newest), f"not every member has {newest}")
        self.assertFalse(set(newest) & set(streams.newest.values()), "a publisher is blocked")
        self.tell(self.fleet.machines[1].place.run(
            lib.BENCH, "--mode", "check", "--target", "127.0.0.1:6379",
            "--members", str(len(PERMANENT))))
        used = {i: least(samples[i]) for i in LASTING}
        self.tell(f"{self.answers_n} answers, {dict(streams.counts)}; {used}")
        return used

    def skip_an_hour(self):
        """Judges no answer, because no promise covers a stall of the whole fleet."""
        self.skipped_s += SKIP_S
        self.clock.tell(self.skipped_s)
        self.tell(f"all clocks skip {SKIP_S} s")
        for _ in lib.during(RECOVERY_S, pause_s=1):
            for machine in self.fleet.machines.values():
                machine.accept_checks()
        with self.fleet.machines[LASTING[0]].client() as client:
            self.assertGreater(int(client.call("TIME")[0]), time.time() + self.skipped_s - 60)

    def test_soak(self):
        print(f"seed {SEED}")
        self.rngs = (random.Random(f"{SEED} {k}") for k in itertools.count())
        self.create_fleet(lambda _: os.environ["HS_OTHER_HEARSAYD"])
        f = self.fleet
        self.clock, self.skipped_s = Preload("clock_skip"), 0
        self.addCleanup(self.clock.close)
        for machine in f.machines.values():
            machine.popen["env"] = self.clock.env
        self.meters = {i: MemoryMeter(f.machines[i]) for i in LASTING}
        for meter in self.meters.values():
            self.addCleanup(meter.close)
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
            self.check_recovery(streams)
            self.skip_an_hour()
            rounds.append(self.check_recovery(streams))
        self.assertEqual([line for line in self.lines if "BROKEN" in line], [])
        for i, (number, limits) in itertools.product(LASTING,
                                                     ((1, GROWTH), (ROUNDS // 2, LATE_GROWTH))):
            for name, before, after, limit in zip(Usage._fields, rounds[number - 1][i],
                                                  rounds[-1][i], limits):
                with self.subTest(name, member=i, since_round=number):
                    self.assertLessEqual(after - before, limit)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
