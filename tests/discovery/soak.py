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
import pathlib
import random
import re
import time

import lib
from faulty_fleet import FAR, PERMANENT
from judged_case import JudgedCase, lane
from lib.daemon import Preload
from lib.discovery_case import HEARSAYD
from streams import Streams

SEED, SECONDS = int(os.environ.get("HS_SEED", time.time())), int(os.environ["HS_SECONDS"])
ROUNDS, RECOVERY_S, LASTING = 6, 30, (1, 6)
GROWTH_MIB, LEVEL_MIB = 6, 1  # after the first round; in the second half
WARM_UP_MESSAGES = 70_000  # more than the 65,536 entries of the repair buffer's index
SKIP_S = 3700
MORE_DESCRIPTORS = 6  # visitors and service checks come and go


def usage(machine):
    """The private memory in MiB, and the number of descriptors."""
    proc = pathlib.Path(f"/proc/{machine.process.pid}")
    kib = int(re.search(r"RssAnon:\s+(\d+)", (proc / "status").read_text())[1])
    return round(kib / 1024, 2), len(os.listdir(proc / "fd"))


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

    def warm_up(self):
        """Rings become resident as they fill, which would look like a leak. Without the linger,
        each message takes an entry."""
        with self.fleet.machines[LASTING[0]].client() as client:
            linger = client.call("CONFIG", "GET", "broadcast-linger")[1]
            client.call("CONFIG", "SET", "broadcast-linger", 0)
            for number in range(WARM_UP_MESSAGES):
                client.call("PUBLISH", "c", f"warm-up {number} {'x' * 100}")
                if number % 200 == 0:
                    yield 0.1
            client.call("CONFIG", "SET", "broadcast-linger", linger)

    def skip_an_hour(self):
        """Judges no answer, because no promise covers a stall of the whole fleet."""
        self.skipped_s += SKIP_S
        self.clock.tell(self.skipped_s)
        self.tell(f"all clocks skip {SKIP_S} s")
        for _ in lib.during(RECOVERY_S, pause_s=1):
            for machine in self.fleet.machines.values():
                machine.accept_checks()

    def test_soak(self):
        print(f"seed {SEED}")
        self.rngs = (random.Random(f"{SEED} {k}") for k in itertools.count())
        self.create_fleet(lambda _: os.environ["HS_OTHER_HEARSAYD"])
        f = self.fleet
        self.clock, self.skipped_s = Preload("clock_skip"), 0
        self.addCleanup(self.clock.close)
        for machine in f.machines.values():
            machine.popen["env"] = self.clock.env
        for i in PERMANENT:
            f.machines[i].args += ["--availability-zone", "far" if i in FAR else "near",
                                   "--reactors", 1 if i % 2 else 3]
        self.start_fleet()
        streams = Streams([f.machines[i] for i in PERMANENT], SEED, self.report)
        self.addCleanup(streams.ended.set)
        self.play([lane(next(self.rngs), f.registrations),
                   itertools.chain([5], f.replacements(next(self.rngs), [HEARSAYD]))], 600)
        self.play([self.warm_up()], 1800)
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
        for i in LASTING:
            self.assertLessEqual(rounds[-1][i][0], rounds[0][i][0] + GROWTH_MIB)
            self.assertLessEqual(rounds[-1][i][0], rounds[ROUNDS // 2 - 1][i][0] + LEVEL_MIB)
            self.assertLessEqual(rounds[-1][i][1], rounds[0][i][1] + MORE_DESCRIPTORS)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
