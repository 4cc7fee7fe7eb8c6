#!/usr/bin/env python3
# test: group=waiting load=25 jobs=nightly,asan
"""Claims: HEARSAY GUARD CHECK names what would prevent or delay a failover, and guards work with
the minimal ACL without filling the servers' ACL LOG."""
import lib
from lib.guard import guarded
from lib.guard.faults import Wall
from lib.guard.guarded import Guarded, few


class Check(guarded.InteropCase):
    @few
    def test_settings_and_conditions_are_reported_while_they_last(self):
        cluster = Guarded(self, mode="monitor").start()
        guard, master = cluster.guards[0], cluster.masters[0]
        cluster.wait(lambda: not guard.check("BAD"), 10, "a healthy cluster has no BAD line")
        cluster.wait_check(r"on 6 servers \(.*, \.\.\.\) crash-memcheck-enabled", "ok, but")
        for directive, value in (("repl-diskless-sync", "no"), ("min-replicas-to-write", 1),
                                 ("cluster-replica-validity-factor", 1)):
            master.call("CONFIG", "SET", directive, value)
        for name in ("repl-diskless-sync", "min-replicas-to-write", "validity-factor"):
            cluster.wait_check(f"{master.endpoint}.*{name}", "ok, but")
        for server in cluster.servers:
            server.call("CONFIG", "SET", "crash-memcheck-enabled", "no")
        cluster.wait(lambda: "memcheck" not in str(guard.check()), 10, "the advice ends")
        guard.call("HEARSAY", "GUARD", "PAUSE", 60)
        cluster.wait_check("paused", "BAD")
        guard.call("CONFIG", "SET", "guard", "observe")
        cluster.wait(lambda: "only observes" in str(guard.check("BAD")), 10, "observe is BAD")
        for line in guard.check()[1:]:
            self.assertRegex(line, "^(ok   |ok, but |BAD  )")

    def test_the_minimal_acl_works_and_is_refused_only_once(self):
        cluster = Guarded(self, conf={"user": "guard on >pw +ping +info +cluster|failover"},
                          guard_conf={**guarded.NO_GRACE,
                                      "guard-auth-user": "guard", "guard-auth-pass": "pw"},
                          mode="member").start()
        cluster.wait_check(r"\+config\|get", "ok, but")

        def refusals(servers):
            return [int(s.fields("errorstats")["errorstat_NOPERM"].removeprefix("count="))
                    for s in servers]

        # The masters also got a CLUSTER NODES with each attempt to join.
        after_join = refusals(cluster.masters)
        cluster.settle(5)
        self.assertEqual(refusals(cluster.masters), after_join)
        self.assertLessEqual(max(refusals(cluster.replicas)), 2 * len(cluster.guards))
        cluster.masters[0].die()
        cluster.wait(lambda: cluster.replicas[0].fields()["role"] == "master" and cluster.told(),
                     cluster.at_once_s(), "a guard promotes the replica")

    def test_a_bus_port_that_is_closed_to_the_guards_is_reported(self) -> None:
        cluster = guarded.Guarded(self)
        wall = Wall(cluster)
        wall.close_port([g.host for g in cluster.guards], cluster.masters[0].cport)
        cluster.start(ready=False).wait_check(f"{cluster.masters[0].endpoint}.*bus port", "BAD")
        wall.open()
        cluster.wait(lambda: not any(g.check("BAD") for g in cluster.guards), 30, "all is well")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
