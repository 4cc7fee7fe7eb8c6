#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly
"""Claim: whatever operators order and whatever befalls the processes, a cluster of servers of
several versions, hearsayds with slots, a watcher and guards that is left alone again is of one
mind; orders alone lose no acknowledged write; each kind reads the other's nodes.conf.

usage: test_orders.py [--seed S] [--seeds N] [--rounds N] [--stock]

A seed draws the versions, the orders and their pauses again, not the timing of processes. With
--stock, stock servers play the hearsayds too: what fails then as well is no fault of ours.
"""
import argparse
import faulthandler
import os
import random
import sys
import time

import lib
from lib.guard.faults import Wall
from lib.interop import harness
from lib.interop import process
from mixed import OLDEST, Mixed, may_mix, stock_servers
from orders import GENTLE, ROUGH, Orders, mend
from writes import Writer

OPTIONS = argparse.ArgumentParser()
OPTIONS.add_argument("--seed", type=int, default=70)
OPTIONS.add_argument("--seeds", type=int, default=1, help="so many, one after the other")
OPTIONS.add_argument("--rounds", type=int, default=2)
OPTIONS.add_argument("--stock", action="store_true", default=harness.ALL_REDIS)
WANTED = OPTIONS.parse_args([])


@harness.redis_is(since=OLDEST, why="6.2 has no bind-source-addr and no host names")
class Operated(harness.InteropCase):
    """One test for each seed: a cluster, and rounds of orders."""

    def play_seed(self, seed: int) -> None:
        rng = random.Random(str(seed))
        data = rng.choice(stock_servers())
        other = rng.choice([s for s in stock_servers() if may_mix(data, s)])
        conf = {"cluster-allow-replica-migration": rng.choice(("yes", "no"))}
        self.c = Mixed(self, data, other, rng.choice((0, 3)), WANTED.stock, conf)
        self.c.wall = Wall(self.c)
        self.story = [f"seed {seed}: data in {process.version_of(data)}, beside"
                      f" {process.version_of(other)}, {len(self.c.guards)} guards, {conf}"]
        try:
            self.story.append(f"formed with {self.c.start(rng)}")
            self.writer = Writer([n for n in self.c.nodes if n.name[0] == "s"])
            self.writer.start()
            for i in range(WANTED.rounds):
                faulthandler.dump_traceback_later(harness.WATCHDOG_S, exit=True)
                self.play_round(f"{seed}:{i}", rough=i % 2 == 1)
        except BaseException:
            os.environ["HS_KEEP"] = "1"
            self.story += ["logs and files:", *(f"  {n.name} (port {n.port}): {n.dir}"
                                                for n in self.c.all())]
            raise
        finally:
            print("\n" + "\n".join(self.story), flush=True)
        self.writer.end()
        print(f"{self.writer.total} writes were acknowledged; refused: {self.writer.refused}")

    def play_round(self, seed: str, rough: bool) -> None:
        """Every other one has no failures, so that nothing may be lost in it."""
        rng = random.Random(seed)
        orders = Orders(self.c, rng, self.story)
        self.story.append(f"round {seed}, with{'' if rough else 'out'} failures,"
                          f" {time.strftime('%H:%M:%S')}")
        for _ in range(rng.randint(3, 7)):
            orders.play(ROUGH if rough and rng.random() < 0.5 else GENTLE)
            time.sleep(rng.choice((0, 0.05, 0.3, 1, 2.5)))
        if orders.heal() or rough:
            mend(self.c, orders)
        self.c.rest(f"round {seed}")
        orders.tell("all is at rest")
        lost = self.writer.lost(self.c.nodes)
        if lost:
            self.story.append(f"  lost: {lost}")
        self.assertTrue(rough or not lost, f"acknowledged writes are lost: {lost}")
        self.assertEqual(self.c.complaints(), [])
        self.read_files(rng)

    def read_files(self, rng: random.Random) -> None:
        """Each kind starts with the other's nodes.conf."""
        for letters in ("h", "wg", "s", "o"):
            members = [n for n in self.c.nodes if n.name[0] in letters]
            if not members:  # the last node of that kind has left
                continue
            node = rng.choice(members)
            for kind in {self.c.kinds["s"], self.c.kinds["o"], process.Hearsay}:
                if process.Hearsay.binary in (kind.binary, node.binary):
                    differs = self.c.reread(node, kind)
                    if differs:
                        self.fail(f"nodes.conf of {node.name}: {differs}")


def add_test(seed: int) -> None:
    def test(self: Operated) -> None:
        self.play_seed(seed)
    setattr(Operated, f"test_a_cluster_is_of_one_mind_after_the_orders_of_seed_{seed}", test)


if __name__ == "__main__":
    WANTED, rest = OPTIONS.parse_known_args()
    sys.argv[1:] = rest
    for number in range(WANTED.seed, WANTED.seed + WANTED.seeds):
        add_test(number)
    lib.main(needs_namespace=True)
