#!/usr/bin/env python3
# test: jobs=trials
"""A second fault meets a lease that has expired."""
import time

import lib
from lib.guard import lab
from watched import REOPEN_S, WATCH_S, Watched

VOTE_REQUEST = 5  # the type of a bus message, at byte 12


class SecondFault(Watched):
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

    def test_a_stalled_master_stays_closed_beyond_the_fence_timeout(self):
        self.begin()
        self.cluster.switch.partition(self.master.place, self.cluster.near)
        self.master.pause()
        self.traffic.wait_promoted()
        time.sleep(REOPEN_S)
        self.master.resume()
        time.sleep(WATCH_S)
        self.assertLess(self.traffic.outcome().overlap_s, 0)
        self.cluster.switch.heal(self.master.place)
        self.cluster.wait(lambda: self.agent.events("-agent-fenced"), "the port opens")

    def test_an_operator_opens_a_master_that_has_lost_all_grantors(self):
        self.begin()
        nodes = [*self.cluster.guards, self.cluster.agents[lab.SHARDS]]
        for node in nodes:
            node.process.kill()
        for node in nodes:
            node.kill()
        self.cluster.wait(lambda: self.agent.events("+agent-fenced"), "the port closes")
        self.agent.stop()
        self.agent.conf["agent-fence"] = "no"
        self.agent.start()
        self.traffic.wait_writes(time.monotonic(), seconds=2 * REOPEN_S)

    def test_a_restarted_agent_for_both_ports_opens_both_after_the_demotion(self):
        self.begin(tls=True, conf={"port": 6390})
        self.agent.stop()
        self.agent.conf["agent-for"] += " 6390"
        self.agent.start()
        self.cluster.wait_leased(lab.SHARDS)
        self.cluster.switch.partition(self.master.place, self.cluster.near)
        self.traffic.wait_promoted()
        self.agent.kill()
        self.agent.start()
        time.sleep(WATCH_S)
        enforced = ("nft", "list", "set", "inet", "hearsay_6379", "enforced")
        self.assertIn("6390", self.master.place.run(*enforced))
        self.assertLess(self.traffic.outcome().overlap_s, 0)
        self.cluster.switch.heal(self.master.place)
        self.cluster.wait(lambda: "elements" not in self.master.place.run(*enforced),
                          "both ports open", REOPEN_S - 2 * WATCH_S)

    def test_a_guard_reopens_a_master_whose_terms_nobody_knows(self):
        self.begin()
        nodes = [*self.cluster.guards, *self.cluster.agents]
        for node in nodes:
            node.process.kill()
        for node in nodes:
            node.kill()
        next(self.agent.dir.glob("*.lease-*")).unlink()
        for node in nodes:
            node.start()
        self.traffic.wait_writes(time.monotonic() + WATCH_S, seconds=2 * REOPEN_S)
        self.assertIn("the master was not replaced", self.agent.read_log())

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

    def test_a_crashed_master_that_returns_cut_off_and_refuses_its_agent_is_closed(self):
        self.begin()
        self.master.kill()
        self.traffic.wait_promoted()
        self.cluster.wait(lambda: "elements" not in self.master.place.run(
            "nft", "list", "set", "inet", "hearsay_6379", "enforced"), "the lease ends")
        self.cluster.switch.partition(self.master.place, self.cluster.near)
        self.agent.stop()
        self.agent.start()
        self.master.conf["user"] = "default on nopass ~* +@all -info"
        self.master.start(wait=False)
        self.cluster.wait(lambda: self.agent.events("+agent-fenced"), "the port closes", 20)
        time.sleep(4)  # a master accepts writes 2 s after its start
        self.assertIn("refuses INFO", self.agent.read_log())
        self.master.kill()  # it would refuse the test's INFO too
        self.assertLess(self.traffic.outcome().overlap_s, 0)

    def test_a_server_with_the_same_port_is_not_taken_for_the_replaced_master(self):
        self.begin()
        self.master.place.run("ip", "address", "add", "10.0.0.200/24", "dev", "eth0")
        other = lab.LabRedis(0, self.master.place, self.master.port, {"bind": "10.0.0.200"})
        self.addCleanup(lab.process.end, [other])
        other.start()
        self.cluster.switch.partition(self.master.place, self.cluster.near)
        self.traffic.wait_promoted()
        self.master.kill()
        self.cluster.wait(lambda: "ignoring the server" in self.agent.read_log(), "the agent looks")
        self.master.start()
        time.sleep(4)  # a master accepts writes 2 s after its start
        self.assertLess(self.traffic.outcome().overlap_s, 0)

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
        self.cluster.agents[lab.SHARDS].process.kill()
        self.agent.kill()
        self.cluster.agents[lab.SHARDS].kill()
        self.traffic.wait_promoted()
        self.assertEqual(self.traffic.outcome().lost, 0)
        self.assertEqual(self.cluster.promotions(), 0)

    def test_a_flush_without_an_agent_causes_no_failover(self):
        self.begin()
        self.agent.process.kill()
        self.master.place.run("nft", "flush", "ruleset")
        self.agent.kill()
        self.assert_undisturbed()

    def test_lost_terms_are_recovered_after_all_guards_have_restarted(self):
        self.begin()
        nodes = [self.agent, *self.cluster.guards]
        for node in nodes:
            node.process.kill()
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
    lib.main(needs_namespace=True)
