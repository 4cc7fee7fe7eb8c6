#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly
"""Claims: guards act with the rights and certificates they are given, say so when these do not
do, leave it to the servers then, and go on when one of them fails in the middle."""
import pathlib
import re
import shutil
import tempfile
import time

import lib
from claims import CALM_MS, Claims
from lib import certs
from lib.guard import guarded  # it knows where certs is
from lib.guard.faults import Wall, behind_proxy
from lib.guard.guarded import Guarded, few
from lib.guard.writers import Writers

RIGHTS = "resetkeys resetchannels -@all +ping +info +cluster|failover +cluster|nodes +config|get"
REFUSED = guarded.SERVER_ADDRESS + r".*WRONGPASS"


class Operation(Claims):
    def killed(self, cluster: Guarded, shard: int = 0) -> float:
        """Seconds until another server of the shard takes writes."""
        master, writers = cluster.masters[shard], Writers(cluster, [shard])
        since = master.die()
        took = writers.wait_taken(shard, master, since, 60)
        guarded.tell(f"{master.name} replaced after {took:.3f} s")
        time.sleep(0.5)
        writers.stop()
        self.assertLessEqual(writers.lost(shard), 1)
        self.assertLess(writers.both(shard), guarded.BOTH_S)
        return took

    # ---- access ----

    @few
    def test_the_rights_that_are_documented_are_enough(self) -> None:
        cluster = Guarded(self, conf={"user": f"watch on >secret {RIGHTS}"},
                          guard_conf={"guard-auth-user": "watch", "guard-auth-pass": "secret"})
        self.assertLess(self.killed(cluster.start()), cluster.at_once_s())

    def test_a_wrong_password_is_told_and_the_servers_do_it(self) -> None:
        cluster = Guarded(self, conf={"requirepass": "secret", "masterauth": "secret"},
                          guard_conf={"guard-auth-pass": "wrong"})
        cluster.start(ready=False)
        cluster.settle(3)
        for guard in cluster.guards:
            self.assertFalse(guard.is_ready())
            self.assertRegex(guard.call("HEARSAY", "GUARD", "CHECK"), REFUSED)
            self.assertTrue(guard.check("BAD"))
            self.assertRegex(guard.read_log(), "WRONGPASS")
        self.assertLess(self.killed(cluster), guarded.SERVERS_S)

    def test_member_guards_without_a_password_use_the_bus(self) -> None:
        cluster = Guarded(self, conf={"requirepass": "secret", "masterauth": "secret"},
                          mode="member", guard_conf=guarded.NO_GRACE)
        cluster.start(ready=False)
        cluster.settle(3)
        self.assertLess(self.killed(cluster), cluster.at_once_s())

    def test_all_of_it_works_over_tls_alone(self) -> None:
        home = pathlib.Path(tempfile.mkdtemp(prefix="hearsay-certs-"))
        self.addCleanup(shutil.rmtree, home, ignore_errors=True)
        authority = certs.Authority(home / "ca")
        pair = authority.sign("node")
        conf = {"port": 0, "tls-port": lambda node: node.port, "tls-cluster": "yes",
                "tls-replication": "yes", **certs.directives(authority, pair)}
        cluster = Guarded(self, conf=conf, guard_conf=conf)
        for node in cluster.nodes:
            node.tls = authority.context(pair)
        self.assertLess(self.killed(cluster.start()), cluster.at_once_s())

    def test_a_check_finds_nothing_until_guards_share_a_zone(self) -> None:
        cluster = Guarded(self).start()
        first, second, third = cluster.guards

        def warns(pattern: str) -> bool:
            return any(re.search(pattern, line) for line in third.check("BAD")
                       + third.check("ok, but"))

        cluster.wait(lambda: not third.check("BAD") and not warns("guard-zone"), 10, "all is well")
        first.call("CONFIG", "SET", "guard-zone", "b")
        cluster.wait(lambda: warns("2 of 3 guards.* zone .?b"), 10, "it is noticed")
        second.call("CONFIG", "SET", "guard-zone", "")
        cluster.wait(lambda: warns("1 of 3 guards.*zone"), 10, "it is missed")

    # ---- guards that fail ----

    def test_any_guard_may_die_while_it_acts(self) -> None:
        """Each of them, at several moments between the master's death and the order."""
        moments = (0.002, 0.005, 0.01, 0.015, 0.02, 0.04)
        cluster = Guarded(self, shards=len(moments)).start()
        writers = Writers(cluster)
        for shard, moment in enumerate(moments):
            master, guard = cluster.masters[shard], cluster.guards[shard % 3]
            since = master.die()
            time.sleep(moment)
            guard.kill()
            took = writers.wait_taken(shard, master, since, 60)
            guarded.tell(f"{guard.name} killed after {moment * 1000:.0f} ms: {took:.3f} s")
            self.assertLess(took, guarded.SERVERS_S)
            master.start()
            guard.start()
            cluster.wait(cluster.guards_ready, guarded.SYNC_S, "the guards are ready")
        writers.stop()
        for shard in writers.shards:
            self.assertLess(writers.both(shard), guarded.BOTH_S)
            self.assertLessEqual(writers.lost(shard), 1)

    def test_two_of_three_guards_are_enough(self) -> None:
        cluster = Guarded(self).start()
        cluster.guards[0].kill()
        self.assertLess(self.killed(cluster), cluster.at_once_s())

    def test_one_of_three_guards_does_nothing(self) -> None:
        cluster = Guarded(self).start()
        for guard in cluster.guards[:2]:
            guard.kill()
        took = self.killed(cluster)
        self.assertGreater(took, cluster.timeout_ms / 1000)
        self.assertLess(took, guarded.SERVERS_S)
        self.assertEqual(cluster.told(), 0)

    def test_a_guard_without_a_network_neither_acts_nor_hinders(self) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS).start()
        wall, lonely = Wall(cluster), cluster.guards[0]
        others = [n.host for n in cluster.nodes if n is not lonely]
        with self.nothing_happens(cluster):
            wall.cut([lonely.host], others)
            time.sleep(5)
        self.still_works(cluster, cluster.masters[0])

    def test_guards_that_were_stopped_do_not_act_on_what_is_over(self) -> None:
        """All connections ended while they stood still, but the master is back."""
        cluster = Guarded(self, timeout_ms=CALM_MS,
                          conf=guarded.DURABLE).start()
        master = cluster.masters[0]
        with self.nothing_happens(cluster, seconds=5):
            for guard in cluster.guards:
                guard.pause()
            master.stop()
            master.start()
            time.sleep(2.5)
            for guard in cluster.guards:
                guard.resume()

    # ---- the operator's word ----

    def test_a_pause_reaches_all_guards_and_ends(self) -> None:
        cluster = Guarded(self).start()
        self.assertRegex(cluster.guards[0].text("HEARSAY", "GUARD", "PAUSE", "soon"), "^-ERR")
        cluster.guards[0].call("HEARSAY", "GUARD", "PAUSE", 60, "new", "kernels")
        cluster.wait(lambda: all("guard_pause_reason:new kernels\r\n" in g.call("HEARSAY", "GUARD")
                                 for g in cluster.guards), 10, "all pause, and say why")
        self.assertGreater(self.killed(cluster), cluster.timeout_ms / 1000)
        self.assertEqual(cluster.told(), 0)
        cluster.guards[1].call("HEARSAY", "GUARD", "RESUME")
        cluster.wait(lambda: all(g.is_ready() for g in cluster.guards), 10, "all go on")
        self.assertLess(self.killed(cluster, 1), cluster.at_once_s())

    @few
    def test_a_master_hands_over_when_an_operator_says_so(self) -> None:
        cluster = Guarded(self).start()
        master, guard = cluster.masters[0], cluster.guards[0]

        def has_handed_over() -> bool:
            """Where some server gets no core for long, it may take a second order."""
            said = guard.text("HEARSAY", "GUARD", "SWITCHOVER", master.endpoint)
            guarded.tell(said)
            return not said.startswith("-") or "slave" in master.me().flags
        writers = Writers(cluster)
        cluster.wait(has_handed_over, 60, "a replica takes over")
        self.assertIs(cluster.master(0), cluster.replicas[0])
        writers.stop()
        for shard in writers.shards:
            self.assertLess(writers.both(shard), guarded.BOTH_S)
            self.assertEqual(writers.lost(shard), 0)
        self.assertEqual(cluster.told(), 0)  # nobody was taken for dead

    def test_a_replica_that_stood_still_does_not_follow_an_old_order(self) -> None:
        """It is stopped just before the order arrives, and goes on when the operator has been
        told that nothing has happened."""
        cluster = Guarded(self, timeout_ms=CALM_MS)
        master, replica = cluster.shard(0)
        stopped = []

        def before(data: bytes) -> None:
            if b"'FAILOVER'" in data or data.endswith(b"FAILOVER\r\n"):
                replica.pause()
                stopped.append(data)
        behind_proxy(cluster, replica, before=before)
        cluster.start()
        with self.nothing_happens(cluster):
            for guard in cluster.guards[:1]:
                said = guard.text("HEARSAY", "GUARD", "SWITCHOVER", master.endpoint)
                guarded.tell(said)
                self.assertRegex(said, "^-ERR")
                self.assertEqual(len(stopped), 1, "it was not told")
                replica.resume()

    def test_who_only_observes_tells_nobody(self) -> None:
        cluster = Guarded(self, guard_conf={"guard": "observe"}).start()
        self.assertGreater(self.killed(cluster), cluster.timeout_ms / 1000)
        self.assertEqual(cluster.told(), 0)
        self.assertEqual({e["how"] for e in cluster.events("+guard-told")}, {"observe"})


if __name__ == "__main__":
    lib.main(needs_namespace=True)
