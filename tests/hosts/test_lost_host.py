#!/usr/bin/env python3
# test: group=waiting load=35 jobs=rest,asan-nightly,tsan
"""With agents, a lost host fails over at once, and two masters never take writes together.

The times here only tell a lease from the node timeout. figures.py measures them.
"""
import contextlib
import time

import failures
import lib
from lib import network
from lib.daemon import StoppedThread
from lib.guard import lab
from lib.guard.lab import Lab, guarded
from traffic import Route, Traffic

PROMPT_S = 5 if lib.SANITIZED else 3
DROP_CONNECTS = """table inet pod {
    chain input { type filter hook input priority 0; tcp flags syn drop; }
}
"""
Case, few = guarded.InteropCase, guarded.few


class LostHost(Case):
    def play(self, failure, **options):
        cluster = Lab(self, **options).start()
        outcome = failure(cluster, Traffic(self, cluster))
        self.assertLess(outcome.outage_s, PROMPT_S, outcome)
        self.assertLess(outcome.overlap_s, 0, outcome)
        self.assertLessEqual(outcome.lost_s, lab.LEASE_S, outcome)
        return outcome

    @few
    def test_power_loss(self):
        # Each client may have one acknowledged write that the replica has not received.
        self.assertLessEqual(self.play(failures.power).lost, 12)

    def test_a_pod_is_killed_and_its_network_removed(self):
        self.play(failures.pod_killed_first)

    def test_a_pod_loses_its_network_and_is_killed(self):
        self.play(failures.pod_network_first)

    def test_a_partition_loses_at_most_one_lease_of_writes(self):
        self.assertGreater(self.play(failures.partition).lost, 0)

    @few
    def test_the_kernel_closes_the_port_while_the_agent_is_stopped(self):
        self.play(failures.partition_agent_stopped)

    def test_a_held_reply_ends_although_the_lease_thread_resumes_last(self):
        """The reply is due after the port has closed, and TCP keeps retransmitting it."""
        lease_s = 4  # the fence holds replies back for this long after the port has closed
        cluster = Lab(self)
        for agent in cluster.agents:
            agent.conf["agent-lease"] = 1000 * lease_s
        traffic = Traffic(self, cluster.start())
        agent = cluster.agent_of(traffic.old)
        client = self.enterContext(Route(cluster.near, traffic.old).connect(lease_s))
        client.sendall(f"BLPOP {traffic.tag}empty {lease_s + 0.1}\r\n".encode())
        with StoppedThread(agent, "agent-lease"):
            cluster.switch.partition(traffic.old.place, cluster.near)
            traffic.wait_promoted()
            cluster.switch.heal(traffic.old.place, cluster.near)
            cluster.wait(lambda: not cluster.is_master(traffic.old), "the old master is a replica")
            time.sleep(1)  # for the agent's other thread to read the new role
        with contextlib.suppress(ConnectionResetError, TimeoutError):
            self.assertEqual(client.recv(99), b"")

    @few
    def test_a_partition_with_ipv6_and_two_servers_per_host(self):
        self.play(failures.partition, switch=network.Switch(ipv6=True), packed=True)

    def test_a_partition_with_tls_and_two_replicas(self):
        self.play(failures.partition, tls=True, replicas=2)

    def test_an_exit_is_reported_without_a_fence(self):
        """The saving child keeps the sockets open for longer than the test allows."""
        cluster = Lab(self, fence="no").start()
        traffic = Traffic(self, cluster)
        traffic.old.fill(traffic.tag + "filler")
        traffic.wait_replicated()
        traffic.old.fork(key_us=20000)
        outcome = failures.kill(cluster, traffic)
        self.assertLess(outcome.outage_s, PROMPT_S, outcome)
        self.assertEqual(outcome.lost, 0, outcome)

    def test_without_agents_a_pod_that_exits_before_its_network_goes_is_replaced(self):
        self.play(lambda cluster, traffic: failures.pod_killed_first(cluster, traffic, 0.02),
                  agents=False)

    def test_without_agents_a_pod_is_replaced_although_its_replica_misses_the_close(self):
        def fail(cluster, traffic):
            replica = cluster.servers[lab.SHARDS]
            traffic.old.pause()
            traffic.old.place.run("ip", "route", "add", "blackhole", replica.place.address)
            traffic.old.place.run("nft", "-f", "-", text=DROP_CONNECTS)
            return failures.pod_killed_first(cluster, traffic, 0.1)
        self.play(fail, agents=False)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
