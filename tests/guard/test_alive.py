#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly
"""Claims: a master that lives is never replaced by a guard, however dead it looks to some;
and where guards cannot tell, the servers decide as if there were none."""
import time

import lib
from claims import CALM_MS, Claims
from lib.guard import guarded
from lib.guard.faults import DROP, RESET, Crowd, Starved, Wall
from lib.guard.guarded import Guarded, few
from lib.guard.writers import Writers


class Alive(Claims):
    # ---- busy ----

    def test_a_master_that_sleeps_for_20_seconds_stays(self) -> None:
        cluster = Guarded(self, timeout_ms=25000).start()
        with self.nothing_happens(cluster):
            with cluster.masters[0].client() as client:
                client.call("DEBUG", "SLEEP", 20)

    @few
    def test_a_stopped_master_stays_also_when_its_accept_queue_is_full(self) -> None:
        """Two of them: one takes new connections, one answers nothing at all."""
        cluster = Guarded(self, timeout_ms=CALM_MS, conf={"tcp-backlog": 4}).start()
        silent, deaf = cluster.masters[:2]
        with self.nothing_happens(cluster):
            silent.pause()
            deaf.pause()
            crowds = [Crowd(deaf.host, port, 20) for port in (deaf.port, deaf.cport)]
            time.sleep(10)
            for crowd in crowds:
                crowd.leave()
            silent.resume()
            deaf.resume()

    def test_a_master_that_takes_no_more_clients_stays(self) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        master = cluster.masters[0]
        with self.nothing_happens(cluster):
            before = master.call("CONFIG", "GET", "maxclients")[1]
            master.call("CONFIG", "SET", "maxclients", 1)
            time.sleep(5)
            master.call("CONFIG", "SET", "maxclients", before)

    def test_guards_without_a_core_take_nobody_for_dead(self) -> None:
        """One master was restarted while all of them stood still, one says nothing, and one
        cannot be reached by guards."""
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=guarded.DURABLE).start()
        wall, (back, silent, hidden) = Wall(cluster), cluster.masters
        with self.nothing_happens(cluster, seconds=5):
            for guard in cluster.guards:
                guard.pause()
            back.stop()
            back.start()
            with Starved(cluster.guards):
                silent.pause()
                wall.close(RESET, [g.host for g in cluster.guards], [hidden.host])
                time.sleep(8)
                silent.resume()
                wall.open()
        cluster.wait(cluster.guards_ready, guarded.SYNC_S, "the guards are ready again")
        self.still_works(cluster, hidden)

    # ---- cut off ----

    @few
    def test_a_master_that_only_guards_cannot_reach_stays(self) -> None:
        """A firewall answers them as the kernel of a dead process's host would."""
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        wall, master = Wall(cluster), cluster.masters[0]
        with self.nothing_happens(cluster):
            wall.close(RESET, [g.host for g in cluster.guards], [master.host])
            time.sleep(5)
            wall.open()
        self.still_works(cluster, master)

    def test_a_master_that_no_node_can_reach_stays_until_the_servers_decide(self) -> None:
        """The same towards its replica and the other servers; its clients still reach it."""
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        wall, master = Wall(cluster), cluster.masters[0]
        with self.nothing_happens(cluster):
            wall.close(RESET, [n.host for n in cluster.nodes if n is not master], [master.host])
            time.sleep(5)
            wall.open()

    def test_a_master_that_guards_and_its_replica_cannot_reach_stays(self) -> None:
        """The others and its clients do. After two node timeouts its kernel looks whether its old
        connections still stand, and the firewall ends those too."""
        cluster = Guarded(self).start()
        wall, (master, replica) = Wall(cluster), cluster.shard(0)
        with self.nothing_happens(cluster):
            wall.close(RESET, [replica.host, *(g.host for g in cluster.guards)], [master.host])
            time.sleep(3.5 * cluster.timeout_ms / 1000)
            wall.open()

    def test_a_master_cut_off_in_one_direction_stays(self) -> None:
        """It hears nobody; another one is not heard."""
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        wall, (deaf, mute) = Wall(cluster), cluster.masters[:2]
        with self.nothing_happens(cluster):
            wall.close(DROP, [n.host for n in cluster.nodes if n is not deaf], [deaf.host])
            wall.close(DROP, [mute.host], [n.host for n in cluster.nodes if n is not mute])
            time.sleep(8)
            wall.open()

    def test_a_zone_that_is_cut_off_is_left_to_the_servers(self) -> None:
        """A master, a replica of another shard and a guard lose the rest; the clients do not.
        The master stops by itself before its replica begins."""
        cluster = Guarded(self).start()
        master, zone = cluster.masters[0], [cluster.masters[0], cluster.replicas[1],
                                            *cluster.guards[:1]]
        writers, wall = Writers(cluster), Wall(cluster)
        since = time.monotonic()
        wall.cut([n.host for n in zone], [n.host for n in cluster.nodes if n not in zone])
        took = writers.wait_taken(0, master, since, guarded.SERVERS_S)
        guarded.tell(f"replaced after {took:.1f} s")
        self.assertGreater(took, cluster.timeout_ms / 1000, "the servers decide")
        self.assertLess(took, guarded.SERVERS_S)
        wall.open()
        cluster.wait(cluster.is_whole, 60, "all is well again")
        writers.stop()
        guarded.tell(f"two took writes for {writers.both(0):.2f} s")
        self.assertLess(writers.both(0), guarded.BOTH_S)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
