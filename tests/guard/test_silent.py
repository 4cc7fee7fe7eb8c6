#!/usr/bin/env python3
# test: jobs=trials
"""Claims: a master whose host is silent is replaced before its node timeout only where an
operator allows it, by a time or by a script that says that the host is off."""
import pathlib
import tempfile
import time

import lib
from claims import CALM_MS, Claims
from lib.guard import guarded
from lib.guard.faults import Wall
from lib.guard.guarded import Conf, Guarded
from lib.guard.writers import Writers


class Silent(Claims):
    def replaced_after(self, conf: Conf) -> float:
        cluster = Guarded(self, timeout_ms=CALM_MS, guard_conf=conf).start()
        master = cluster.masters[0]
        writers, wall = Writers(cluster, [0]), Wall(cluster)
        since = time.monotonic()
        wall.cut([master.host], [n.host for n in cluster.nodes if n is not master])
        took = writers.wait_taken(0, master, since, CALM_MS / 1000)
        guarded.tell(f"replaced after {took:.1f} s")
        wall.open()
        writers.stop()
        return took

    def test_a_host_that_a_script_knows_to_be_off_is_not_waited_for(self) -> None:
        with tempfile.TemporaryDirectory() as home:
            script, calls = pathlib.Path(home, "fence"), pathlib.Path(home, "calls")
            script.write_text(f"#!/bin/sh\necho \"$@\" >> {calls}\n")
            script.chmod(0o755)
            self.assertLess(self.replaced_after({"guard-fence-script": script}), 15)
            self.assertIn("127.0.1.1 7000", calls.read_text())

    def test_a_guard_that_alone_is_cut_off_has_no_host_turned_off(self) -> None:
        """Nobody writes, so the replica hears its master every ten seconds only."""
        with tempfile.TemporaryDirectory() as home:
            script, calls = pathlib.Path(home, "fence"), pathlib.Path(home, "calls")
            script.write_text(f"#!/bin/sh\necho \"$@\" >> {calls}\n")
            script.chmod(0o755)
            cluster = Guarded(self, timeout_ms=CALM_MS,
                              guard_conf={"guard-fence-script": script}).start()
            Wall(cluster).cut([cluster.masters[0].host], [g.host for g in cluster.guards[:1]])
            cluster.settle(8)
            self.assertFalse(calls.exists(), "the script was called")
            self.assertEqual(cluster.told(), 0)

    def test_silence_counts_after_the_time_that_was_set(self) -> None:
        took = self.replaced_after({"guard-silent-after": 3000})
        self.assertGreater(took, 3)
        self.assertLess(took, 3.8)  # a tenth more, and the election


if __name__ == "__main__":
    lib.main(needs_namespace=True)
