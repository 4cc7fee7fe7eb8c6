#!/usr/bin/env python3
"""Guards and agents of this release work with those of the previous release.

HS_OTHER_HEARSAYD names the previous release's program. `tools/dev previous` runs this file.
"""
import os
import time

import lib
from lib.guard import lab
from traffic import Traffic
from watched import Watched

OLD = os.environ["HS_OTHER_HEARSAYD"]


class Mixed(Watched):
    def begin_with_old(self, role):
        self.cluster = lab.Lab(self)
        for node in getattr(self.cluster, role):
            node.binary = OLD
        self.traffic = Traffic(self, self.cluster.start())
        self.master = self.traffic.old
        self.agent = self.cluster.agent_of(self.master)

    def exempt(self, name):
        return self.master.place.run("nft", "list", "set", "inet", "hearsay_6379", name)

    def test_a_previous_agent_exempts_only_the_guards_connections(self):
        """NAMES_PORT in a lease's reply."""
        self.begin_with_old("agents")
        self.cluster.wait(lambda: all(f"{guard.host} . " in self.exempt("links4")
                                      for guard in self.cluster.guards), "the guards are exempt")
        self.assertNotIn("elements", self.exempt("exempt4"))

    def test_previous_guards_hand_over_for_a_master_without_agents(self):
        """REFUSES_GUARDS in a lease's request."""
        self.begin_with_old("guards")
        agents = self.agent, self.cluster.agents[lab.SHARDS]
        for agent in agents:
            agent.process.kill()
        for agent in agents:
            agent.kill()
        self.cluster.wait(lambda: self.cluster.is_master(self.cluster.servers[lab.SHARDS]),
                          "the replica takes over", 20)
        self.traffic.wait_promoted()
        self.assertEqual((self.traffic.outcome().lost, self.cluster.promotions()), (0, 0))

    def test_an_agent_inherits_the_other_releases_table_and_still_fences(self):
        """The table of this release lacks two sets."""
        self.begin_with_old("agents")
        for binary in lib.HEARSAYD, OLD, lib.HEARSAYD:
            if binary == OLD:  # a stop removes the table, so the next start makes its own
                self.agent.stop()
                self.agent.start()
                self.cluster.wait_leased(lab.SHARDS)
                self.assertNotIn("exempt4", self.rules())
            self.agent.kill()
            self.agent.binary = binary
            self.agent.start()
            self.traffic.wait_writes(time.monotonic() + 2 * lab.LEASE_S)
            self.cluster.wait_leased(lab.SHARDS)
            self.assertEqual("@exempt4" in self.rules(), binary == OLD)
        self.assertEqual(self.cluster.promotions(), 0)
        self.cluster.switch.partition(self.master.place, self.cluster.near)
        self.traffic.wait_promoted()
        time.sleep(lab.LEASE_S)
        self.assertLess(self.traffic.outcome().overlap_s, 0)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
