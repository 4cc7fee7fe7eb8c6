#!/usr/bin/env python3
"""The cluster outlives hearsay: losing, stopping or upgrading its processes leaves the masters
open to clients."""
import time

import lab
from lab import Lab, guarded
from traffic import Traffic

WATCH_S = 4 * lab.LEASE_S
REOPEN_S = 34  # the bound in docs/guides/host-agents.md
VOTE_REQUEST = 5  # the type of a bus message, at byte 12
FOREIGN = "table inet other {\n\tchain input {\n\t\ttcp dport 9 drop\n\t}\n}\n"
Case, few = guarded.Case, guarded.few


class Outlives(Case):
    def begin(self, **options):
        self.cluster = Lab(self, **options).start()
        self.traffic = Traffic(self, self.cluster)
        self.master = self.traffic.old
        self.agent = self.cluster.agent_of(self.master)

    def assert_undisturbed(self):
        time.sleep(WATCH_S)
        outcome = self.traffic.outcome()
        self.assertEqual(self.traffic.refusals(), [])
        self.assertEqual(outcome.lost, 0)
        self.assertIs(self.cluster.master(0), self.master)
        self.assertEqual(self.cluster.promotions(), 0)

    def rules(self):
        return self.master.place.run("nft", "list", "ruleset")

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

    def test_a_flush_does_not_reopen_a_replaced_master(self):
        self.begin()
        self.cluster.switch.partition(self.master.place, self.cluster.near)
        self.traffic.wait_promoted()
        self.cluster.wait(lambda: "_pin" in self.rules(), "the table is pinned")
        for _ in range(3):
            self.master.place.run("nft", "flush", "ruleset")
            time.sleep(1)
        self.agent.kill()  # the pin ends with its agent, and the restored table takes over
        time.sleep(lab.LEASE_S)
        self.assertLess(self.traffic.outcome().overlap_s, 0)

    def test_a_replaced_master_that_reboots_into_the_partition_is_closed(self):
        self.begin()
        self.cluster.switch.partition(self.master.place, self.cluster.near)
        self.agent.kill()
        self.master.kill()
        self.master.place.run("nft", "flush", "ruleset")
        self.traffic.wait_promoted()
        self.agent.start()
        self.master.start()
        time.sleep(4)  # a master accepts writes 2 s after its start
        self.assertLess(self.traffic.outcome().overlap_s, 0)
        self.cluster.switch.heal(self.master.place)
        self.cluster.wait(lambda: self.agent.events("-agent-fenced"), "the port opens")

    def test_a_server_with_the_same_port_is_not_taken_for_the_replaced_master(self):
        self.begin()
        self.master.place.run("ip", "address", "add", "10.0.0.200/24", "dev", "eth0")
        other = lab.Server(0, self.master.place, self.master.port, {"bind": "10.0.0.200"})
        self.addCleanup(lab.process.end, [other])
        other.start()
        self.cluster.switch.partition(self.master.place, self.cluster.near)
        self.traffic.wait_promoted()
        self.master.kill()
        self.cluster.wait(lambda: "ignoring the server" in self.agent.log_text(), "the agent looks")
        self.master.start()
        time.sleep(4)  # a master accepts writes 2 s after its start
        self.assertLess(self.traffic.outcome().overlap_s, 0)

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
            node.proc.kill()
        for node in nodes:
            node.kill()
        self.traffic.wait_writes(time.monotonic() + WATCH_S)
        outcome = self.traffic.outcome()
        self.assertLess(outcome.outage_s, REOPEN_S + 1)
        self.assertEqual(outcome.lost, 0)

    def test_a_master_that_cannot_be_replaced_is_not_left_fenced(self):
        """The other masters cannot vote, so the master reopens when the partition heals."""
        self.begin()
        for voter in self.cluster.servers[1:lab.SHARDS]:
            voter.pause()
        self.cluster.switch.partition(self.master.place)
        time.sleep(1.5)
        self.cluster.switch.heal(self.master.place)
        healed = time.monotonic()
        self.traffic.wait_writes(healed)
        self.assertLess(time.monotonic() - healed, 10)
        self.assertFalse(self.cluster.is_master(self.cluster.servers[lab.SHARDS]))

    def test_a_replica_that_does_not_reach_the_voters_keeps_its_election(self):
        self.begin()
        replica = self.cluster.servers[lab.SHARDS]
        replica.place.run("ip", "route", "add", "blackhole", self.cluster.servers[1].place.address)
        self.cluster.switch.partition(self.master.place)
        self.cluster.wait(lambda: any(
            event["reason"] == "replica-cut-off" for guard in self.cluster.guards
            for event in guard.events("+guard-held")), "a guard holds back")
        self.assertEqual(self.cluster.promotions(), 0)

    def test_a_master_hands_over_when_all_agents_of_its_shard_are_killed(self):
        self.begin()
        self.cluster.agents[lab.SHARDS].proc.kill()
        self.agent.kill()
        self.cluster.agents[lab.SHARDS].kill()
        self.traffic.wait_promoted()
        self.assertEqual(self.traffic.outcome().lost, 0)
        self.assertEqual(self.cluster.promotions(), 0)

    def test_a_flush_without_an_agent_causes_no_failover(self):
        self.begin()
        self.agent.proc.kill()
        self.master.place.run("nft", "flush", "ruleset")
        self.agent.kill()
        self.assert_undisturbed()

    def test_lost_terms_are_recovered_after_all_guards_have_restarted(self):
        self.begin()
        nodes = [self.agent, *self.cluster.guards]
        for node in nodes:
            node.proc.kill()
        for node in nodes:
            node.kill()
        next(self.agent.dir.glob("*.lease-*")).unlink()
        for node in nodes:
            node.start()
        self.traffic.wait_writes(time.monotonic() + WATCH_S, seconds=REOPEN_S / 2)

    def test_a_lost_election_reopens_the_old_master(self):
        """The replica's host connects to the other masters, but the vote request is dropped."""
        self.begin()
        replica = self.cluster.servers[lab.SHARDS]
        replica.place.run("nft", "-f", "-", text=f"""table ip votes {{ chain out {{
            type filter hook output priority 0
            tcp dport {replica.cport} @ih,96,16 {VOTE_REQUEST} drop; }}; }}""")
        self.cluster.switch.partition(self.master.place)
        self.cluster.wait(self.cluster.promotions, "a guard sends the order")
        ordered = time.monotonic()
        self.cluster.switch.heal(self.master.place)
        self.traffic.wait_writes(ordered + lab.LEASE_S)
        self.assertGreater(time.monotonic() - ordered, 5)  # so long the replica could win
        self.assertLess(time.monotonic() - ordered, 10)
        self.assertFalse(self.cluster.is_master(replica))


if __name__ == "__main__":
    guarded.main()
