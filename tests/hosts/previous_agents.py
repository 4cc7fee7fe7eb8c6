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

    def test_previous_guards_hand_over_for_a_master_without_agents(self):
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
        self.begin_with_old("agents")
        for binary in lib.HEARSAYD, OLD, lib.HEARSAYD:
            if binary == OLD:  # a stop removes the table, so the next start makes its own
                self.agent.stop()
                self.agent.start()
                self.cluster.wait_leased(lab.SHARDS)
            self.agent.kill()
            self.agent.binary = binary
            self.agent.start()
            self.traffic.wait_writes(time.monotonic() + 2 * lab.LEASE_S)
            self.cluster.wait_leased(lab.SHARDS)
        self.assertEqual(self.cluster.promotions(), 0)
        self.cluster.switch.partition(self.master.place, self.cluster.near)
        self.traffic.wait_promoted()
        time.sleep(lab.LEASE_S)
        self.assertLess(self.traffic.outcome().overlap_s, 0)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
