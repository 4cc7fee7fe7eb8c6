#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly
"""Claims: a proxy before a master's ports neither hides the master's crash from the guards nor
makes them replace a master that is alive."""
import time

import lib
from claims import CALM_MS, Claims
from lib.guard import guarded
from lib.guard.faults import behind_proxy
from lib.guard.guarded import Guarded, few
from lib.guard.writers import Writers


class Proxies(Claims):
    def crash_behind(self, *kinds: str) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS)
        for master, kind in zip(cluster.masters, kinds):
            behind_proxy(cluster, master, dead=kind)
        cluster.start()
        writers, masters = Writers(cluster), cluster.masters[:len(kinds)]
        for master in masters:
            self.replaced(cluster, writers, master, master.die())
        self.unharmed(writers, masters, lost=1)

    @few
    def test_a_crash_is_seen_through_proxies_that_close_or_reset(self) -> None:
        self.crash_behind("close", "reset")

    def test_a_proxy_that_retries_before_it_closes_makes_nothing_worse(self) -> None:
        """It may hide the crash. The guards then report that they hold, and the servers elect."""
        cluster = Guarded(self)
        master = cluster.masters[0]
        behind_proxy(cluster, master, dead="late")
        writers = Writers(cluster.start(), [0])
        took = writers.wait_taken(0, master, master.die(), 60)
        guarded.tell(f"replaced after {took:.2f} s")
        self.assertLess(took, guarded.SERVERS_S)
        self.assertTrue(not cluster.guards or cluster.told() or cluster.events("+guard-held"))
        self.assertLess(writers.stop().both(0), guarded.BOTH_S)

    def test_a_replica_behind_a_proxy_is_promoted(self) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS)
        for server in cluster.shard(0):
            behind_proxy(cluster, server)
        self.still_works(cluster.start(), cluster.masters[0])

    def test_a_stalled_master_behind_a_proxy_stays(self) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS)
        master = cluster.masters[0]
        behind_proxy(cluster, master)
        with self.nothing_happens(cluster.start()):
            master.pause()
            time.sleep(5)
            master.resume()

    def test_a_master_at_maxclients_that_drops_its_clients_stays(self) -> None:
        """Like a proxy without a server, it ends connections, then accepts and closes new ones."""
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        master = cluster.masters[0]
        with self.nothing_happens(cluster):
            master.call("CONFIG", "SET", "maxclients", 1)
            for kind in ("normal", "replica"):
                master.call("CLIENT", "KILL", "TYPE", kind)
            time.sleep(4)
            master.call("CONFIG", "SET", "maxclients", 1000)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
