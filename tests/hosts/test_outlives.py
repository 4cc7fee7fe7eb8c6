#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly
"""The cluster outlives hearsay: losing, stopping or upgrading its processes leaves the masters
open to clients."""
import time

import lib
from lib.guard import lab
from lib.guard.lab import guarded
from watched import REOPEN_S, WATCH_S, Watched

FOREIGN = "table inet other {\n\tchain input {\n\t\ttcp dport 9 drop\n\t}\n}\n"
few = guarded.few


class Outlives(Watched):
    @few
    def test_upgrades_and_the_loss_of_all_guards_cost_no_write(self):
        self.begin()
        self.master.place.run("nft", "-f", "-", text=FOREIGN)
        for node in [self.agent, self.cluster.agents[lab.SHARDS], self.cluster.guards[0]]:
            self.assertEqual(node.stop(), 0)
            if node is self.agent:
                self.assertEqual(self.rules(), FOREIGN)
            time.sleep(2 * lab.LEASE_S)
            node.start()
            self.cluster.wait_leased(lab.SHARDS)
        self.assertEqual(self.cluster.promotions(), 0)
        for guard in self.cluster.guards:
            guard.kill()
        self.assert_undisturbed()

    def test_the_loss_of_the_replica_costs_no_write(self):
        self.begin()
        place = self.cluster.servers[lab.SHARDS].place
        self.cluster.switch.unplug(place)
        for node in self.cluster.kill_all_on(place):
            node.kill()
        self.assert_undisturbed()

    def test_a_short_partition_causes_no_failover(self):
        self.begin()
        for _ in range(10):  # TCP alone would retransmit too late in most rounds
            self.cluster.switch.partition(self.master.place)
            time.sleep(0.3)
            self.cluster.switch.heal(self.master.place)
            time.sleep(1.03)
        time.sleep(WATCH_S)
        self.assertIs(self.cluster.master(0), self.master)
        self.traffic.wait_writes(time.monotonic())

    def test_a_stalled_server_keeps_its_lease(self):
        self.begin()
        self.master.call("DEBUG", "SLEEP", 3)
        self.assert_undisturbed()

    def test_a_port_that_config_set_adds_is_fenced(self):
        self.begin(tls=True)
        self.master.call("CONFIG", "SET", "port", 6390)
        self.cluster.wait(lambda: "6390" in self.master.place.run(
            "nft", "list", "set", "inet", "hearsay_6379", "enforced"), "it is enforced", 30)

    def test_a_flushed_ruleset_is_repaired(self):
        self.begin()
        self.master.place.run("nft", "flush", "ruleset")
        self.cluster.wait(lambda: "hearsay" in self.rules(), "the table is back")
        self.cluster.wait_leased(lab.SHARDS)
        self.assert_undisturbed()

    @few
    def test_a_saved_ruleset_does_not_close_a_port_without_a_lease(self):
        self.begin()
        saved = self.rules()
        self.cluster.guards[0].call("HEARSAY", "GUARD", "PAUSE", 600)
        self.cluster.wait_leased(0)
        self.master.place.run("nft", "-f", "-", text="flush ruleset\n" + saved)
        self.traffic.wait_writes(time.monotonic() + WATCH_S, seconds=REOPEN_S / 2)

    def test_a_clean_restart_of_a_host_without_guards_closes_nothing(self):
        self.begin()
        self.agent.stop()
        for node in (*self.cluster.guards, *self.cluster.agents[1:], self.master):
            node.kill()
        self.agent.start()
        self.master.start()
        self.traffic.wait_writes(time.monotonic() + WATCH_S, seconds=REOPEN_S / 2)

    def test_a_subscriber_learns_of_the_fence_without_a_living_agent(self):
        self.begin()
        with self.cluster.far.entered():
            subscriber = self.master.connect(10)
        self.addCleanup(subscriber.close)
        subscriber.sendall(b"SUBSCRIBE news\r\n")
        self.assertIn(b"news", subscriber.recv(100))
        self.agent.kill()
        self.traffic.wait_promoted()
        self.cluster.servers[1].call("PUBLISH", "news", "late")
        with self.assertRaises(ConnectionResetError):
            subscriber.recv(100)

    def test_a_manual_failover_moves_the_lease(self):
        self.begin()
        self.cluster.servers[lab.SHARDS].call("CLUSTER", "FAILOVER")
        self.traffic.wait_promoted()
        time.sleep(WATCH_S)
        self.cluster.wait_leased(lab.SHARDS)
        outcome = self.traffic.outcome()
        self.assertEqual(outcome.lost, 0)
        self.assertLess(outcome.outage_s, 1)

    def test_fences_open_after_every_guard_and_agent_is_killed(self):
        self.begin()
        nodes = [*self.cluster.agents, *self.cluster.guards]
        for node in nodes:
            node.process.kill()
        for node in nodes:
            node.kill()
        self.traffic.wait_writes(time.monotonic() + WATCH_S)
        outcome = self.traffic.outcome()
        self.assertLess(outcome.outage_s, REOPEN_S + 1)
        self.assertEqual(outcome.lost, 0)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
