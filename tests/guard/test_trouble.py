#!/usr/bin/env python3
# test: jobs=trials
"""Claim: whatever befalls servers and guards, one after the other and at random, a master that
lives keeps its place, one that dies loses it, and no acknowledged write is lost.

HS_TROUBLE_S: for how long (60); HS_SEED: which draws (1)."""
import os
import random
import statistics
import time
import typing

import lib
from claims import Claims
from lib.guard import guarded  # it knows where harness is
from lib.guard.faults import Troubles
from lib.guard.guarded import Guarded, HostedRedis
from lib.guard.writers import Writers
from lib.interop import harness

TROUBLE_S = float(os.environ.get("HS_TROUBLE_S", "60"))
AGAIN_S = 61  # guards leave a node alone for so long after it was replaced


class Trouble(Claims):
    def test_at_random_a_master_keeps_its_place_while_it_lives(self) -> None:
        rng = random.Random(os.environ.get("HS_SEED", "1"))
        self.cluster = Guarded(self, conf=guarded.DURABLE, guard_conf=guarded.NO_GRACE).start()
        self.killed = {s: -float(AGAIN_S) for s in self.cluster.servers}
        troubles = Troubles(self.cluster, rng)
        writers = Writers(self.cluster, pace_s=0.01)
        self.took: typing.List[float] = []
        deaths = [0] * len(self.cluster.masters)
        story: typing.List[str] = []
        for _ in lib.during(TROUBLE_S):
            shard = rng.randrange(len(deaths))
            master = self.cluster.master(shard)
            if rng.random() < 0.4 and time.monotonic() - self.killed[master] > AGAIN_S:
                story.append(f"kill {master.name}")
                deaths[shard] += 1
                self.kill(writers, master)
            else:
                trouble = rng.choice(troubles.harmless)
                story.append(f"{trouble.__name__} {master.name}")
                trouble(master)
                self.assertIs(self.cluster.master(shard), master, f"after {', '.join(story)}")
            self.cluster.wait(self.cluster.is_whole, 60, f"all is well after {story[-1]}")
            self.cluster.wait(self.cluster.guards_ready, 90, f"guards are after {story[-1]}")
        writers.stop()
        guarded.tell(f"{len(story)} troubles, {sum(deaths)} of them deaths; no writes for"
                     f" {max(map(writers.gap, writers.shards)):.2f} s at most")
        if self.took:  # a machine that is busy with others may hold up one of a hundred
            guarded.tell(f"replaced after {statistics.median(self.took):.3f} s (median)")
            self.assertLess(statistics.median(self.took), self.cluster.at_once_s())
        for shard, count in enumerate(deaths):
            self.assertLessEqual(writers.lost(shard), count, ", ".join(story))
            self.assertLess(writers.both(shard), guarded.BOTH_S, ", ".join(story))

    def kill(self, writers: Writers, master: HostedRedis) -> None:
        since = self.killed[master] = master.die()
        self.took.append(writers.wait_taken(master.shard, master, since, guarded.SERVERS_S))
        master.start()


if __name__ == "__main__":
    harness.WATCHDOG_S += int(TROUBLE_S)
    lib.main(needs_namespace=True)
