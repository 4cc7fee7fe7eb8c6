#!/usr/bin/env python3
# test: group=waiting load=45 jobs=rest,asan-nightly
"""Claims: a guard's page says in plain words who agreed that a master is dead, what replaced it
and how long that took; the pages of the other guards tell it as far as they know."""

import lib
from lib.browser import Browser
from lib.guard.guarded import Guarded, InteropCase, few

LAST = "byId('last').checkVisibility() && byId('last-story').innerText.replace(/\\s+/g, ' ')"


class Seen(InteropCase):
    @few
    def test_a_failover_by_guards_is_told_in_plain_words(self) -> None:
        cluster = Guarded(self)
        for i, guard in enumerate(cluster.guards):
            guard.conf["metrics-port"] = 9121 + i
        cluster.start()
        master, replica = cluster.shard(0)
        master.die()
        cluster.wait(lambda: cluster.told() > 0 and cluster.master(0) is replica, 30, "replaced")
        browser = Browser()
        self.addCleanup(browser.close)
        for i, guard in enumerate(cluster.guards):
            browser.open(f"http://127.0.0.1:{9121 + i}/")
            # A guard that was slow to investigate hears of the new master first, and knows no more.
            cause = "crashed .*[23] guards confirmed.*" if guard.told() else ".*"
            browser.until(f"/^{master.endpoint} {cause} {replica.endpoint} "
                          f"took its 5,461 slots /.test(({LAST}) + ' ')")
        self.assertEqual(browser.errors, [])


if __name__ == "__main__":
    lib.main(needs_namespace=True)
