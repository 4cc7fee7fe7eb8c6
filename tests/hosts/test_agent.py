#!/usr/bin/env python3
# test: group=waiting load=70 jobs=nightly,asan,tsan-nightly
"""The agent on its host: start-up, finding the server, taking over and leaving."""
import os
import pathlib
import re
import signal
import subprocess
import sys
import time

import lib
from lib import network
from lib.guard import lab
from lib.guard.lab import Lab, LabHearsayd, LabRedis, guarded, harness
from traffic import Traffic

Case, few = guarded.InteropCase, guarded.few
CONTAINER = ["unshare", "--pid", "--kill-child", "--mount-proc"]


class OneHost(Case):
    """A server and its agent, without guards."""

    def setUp(self):
        self.switch = network.Switch()
        self.addCleanup(self.switch.close)
        self.place = self.switch.host()

    def own(self, node, *wrapper):
        node.inside = [*node.inside, *wrapper]
        self.addCleanup(lib.discard, node.dir)
        self.addCleanup(lambda: node.alive() and node.kill())
        return node

    def server(self, *wrapper, port=lab.SERVER_PORT, **conf):
        return self.own(LabRedis(0, self.place, port, conf), *wrapper).start()

    def agent(self, *wrapper, **conf):
        conf = {"agent-for": lab.SERVER_PORT, "agent-fence": "nftables", **conf}
        return self.own(LabHearsayd("agent", self.place, conf), *wrapper)

    def wait_log(self, node, pattern, times=1):
        harness.wait_until(lambda: len(re.findall(pattern, node.read_log())) >= times, 30, pattern,
                           [node])

    def refusal(self, node):
        self.assertEqual(node.spawn().wait(30), 2)
        return node.read_log()

    @few
    def test_a_fence_needs_cap_net_admin_and_nothing_else(self):
        self.assertIn("lacks CAP_NET_ADMIN",
                      self.refusal(self.agent("setpriv", "--bounding-set=-net_admin")))
        server = self.server()
        agent = self.agent("setpriv", "--bounding-set=-all,+net_admin").start()
        self.wait_log(agent, f"is node {server.id}, a master")
        self.assertIn("already fences port 6379", self.refusal(self.agent(port=7380)))
        rules = self.place.run("nft", "list", "ruleset")
        self.place.run("nft", "--check", "-f", "-", text=rules)  # a saved ruleset must load
        server.kill()
        self.wait_log(agent, "has exited")
        self.assertEqual(agent.stop(), 0)
        self.assertEqual(self.place.run("nft", "list", "ruleset"), "")

    @few
    def test_a_server_is_told_from_another_with_the_same_pid(self):
        server, other = self.server(*CONTAINER), self.server(*CONTAINER, port=6380)
        self.assertEqual([s.server_info()["process_id"] for s in (server, other)], ["1", "1"])
        agent = self.agent().start()
        self.wait_log(agent, "is node")
        other.kill()
        server.call("DEBUG", "SLEEP", 0.3)
        self.assertNotIn("has exited", agent.read_log())
        for run in (1, 2):
            self.wait_log(agent, "is node", run)
            with open(f"/proc/{server.process.pid}/task/{server.process.pid}/children") as children:
                pid = int(children.read())
            os.kill(pid, signal.SIGKILL)
            self.wait_log(agent, rf"\(pid {pid}\) has exited")
            server.kill()
            server.start()
        harness.wait_until(lambda: len(agent.events("+agent-exit")) >= 2, 30,
                           "the event follows the log line", [agent])
        self.assertEqual(len(agent.events("+agent-exit")), 2)

    @few
    def test_an_agent_says_what_it_cannot_do(self):
        server = self.server()
        server.call("CONFIG", "SET", "requirepass", "secret")
        agent = self.agent(*CONTAINER).start()
        self.wait_log(agent, r"refuses INFO server \(NOAUTH")
        agent.call("CONFIG", "SET", "guard-auth-pass", "secret")
        self.wait_log(agent, "is not visible")
        self.wait_log(agent, "has a Unix socket, whose clients are not fenced")
        server.kill()
        self.wait_log(agent, "is not running")
        self.assertNotIn("has exited", agent.read_log())

    @few
    def test_a_damaged_state_file_is_named(self):
        agent = self.agent().start()
        witness = agent.nodes_conf.with_suffix(".conf.witness")
        harness.wait_until(witness.exists, 30, "the file is written", [agent])
        agent.stop()
        witness.write_text(witness.read_text().replace("\n", "x", 1))
        agent.nodes_conf.with_suffix(".conf.lease-6379").write_text("lease\n")
        agent.start()
        self.wait_log(agent, r"half of '.*nodes.conf.witness' is damaged")
        self.wait_log(agent, r"nodes.conf.lease-6379': the file is damaged")

    def test_a_core_dump_counts_as_an_exit(self):
        if pathlib.Path("/proc/sys/kernel/core_pattern").read_text()[0] in "|/@":
            self.skipTest("core dumps do not go to the server's directory")
        server = self.server("prlimit", "--core=unlimited", **{"crash-memcheck-enabled": "no"})
        agent = self.agent().start()
        self.wait_log(agent, "is node")
        server.call("DEBUG", "POPULATE", 1000, "key", 1000000)
        server.process.send_signal(signal.SIGSEGV)
        self.wait_log(agent, "the kernel is writing its core dump")

    def test_a_server_behind_a_proxy_is_not_taken_for_fenced(self):
        far = self.switch.host()
        self.own(LabRedis(0, far, lab.SERVER_PORT, {})).start()
        proxy = lib.spawn(sys.executable, "-c", f"""if True:
            import select, socket
            near, _ = socket.create_server(("127.0.0.1", 6379)).accept()
            far = socket.create_connection(("{far.address}", 6379))
            while data := (ready := select.select([near, far], [], [])[0][0]).recv(65536):
                (far if ready is near else near).sendall(data)""",
                          inside=self.place.inside, stderr=subprocess.DEVNULL)
        self.addCleanup(proxy.wait)
        self.addCleanup(proxy.kill)
        self.wait_log(self.agent().start(), "is behind a proxy or a published port")


class InACluster(Case):
    def members(self, node):
        return set(re.findall(r"^\w{40}", node.call("CLUSTER", "NODES"), re.MULTILINE))

    def test_the_next_agent_reopens_a_master_that_no_guard_has_replaced(self):
        cluster = Lab(self).start()
        traffic, agent = Traffic(self, cluster), cluster.agents[0]
        for guard in cluster.guards:
            guard.kill()
        agent.kill()
        time.sleep(2 * lab.LEASE_S)
        with cluster.far.entered(), self.assertRaises(ConnectionRefusedError):
            traffic.old.connect()
        agent.start()
        traffic.wait_writes(time.monotonic(), seconds=10)
        self.assertIs(cluster.master(0), traffic.old)

    def reopen_after_restart(self, change):
        """The replica and its agent are stalled, so the guards cannot replace the master."""
        cluster = Lab(self).start()
        traffic, agent = Traffic(self, cluster), cluster.agents[0]
        stalled = cluster.agents[lab.SHARDS], cluster.servers[lab.SHARDS]
        for node in stalled:
            node.pause()
            self.addCleanup(node.resume)
        agent.kill()
        change(agent)
        time.sleep(2 * lab.LEASE_S)
        agent.start()
        traffic.wait_writes(time.monotonic(), seconds=15)
        self.assertEqual(cluster.promotions(), 0)
        self.assertTrue(cluster.is_master(traffic.old))
        return cluster

    def test_an_agent_with_a_damaged_state_file_gets_the_terms_from_the_guards(self):
        cluster = self.reopen_after_restart(
            lambda agent: next(agent.dir.glob("*.lease-6379")).write_text("lease disarm"))
        self.assertRegex(cluster.agents[0].read_log(), r"lease-6379': the file is damaged")

    def test_an_agent_without_a_fence_removes_the_fence_of_its_predecessor(self):
        cluster = self.reopen_after_restart(lambda agent: agent.conf.update({"agent-fence": "no"}))
        cluster.wait(lambda: cluster.agents[0].place.run("nft", "list", "tables") == "",
                     "the table is removed")

    def test_an_agent_that_restarts_within_the_lease_costs_no_write(self):
        cluster = Lab(self).start()
        traffic, agent = Traffic(self, cluster), cluster.agents[0]
        agent.kill()
        agent.start()
        time.sleep(2 * lab.LEASE_S)
        cluster.wait_leased(lab.SHARDS)
        self.assertEqual((traffic.outcome().lost, traffic.refusals()), (0, []))
        self.assertEqual(cluster.promotions(), 0)

    def test_signed_leases_and_guards_that_are_agents_too(self):
        cluster = Lab(self, packed=True)
        joined = " ".join(a.endpoint for a in cluster.agents)
        for agent, guard in zip(cluster.agents, cluster.guards):
            agent.conf |= {key: guard.conf[key] for key in ("guard", "guard-zone", "monitor")}
            agent.conf |= {"join": joined, "requirepass": "secret", "protected-mode": "yes"}
            cluster.nodes.remove(guard)
            lib.discard(guard.dir)
        cluster.guards, cluster.agents = cluster.agents, []
        traffic = Traffic(self, cluster.start())
        cluster.switch.partition(traffic.old.place)
        traffic.wait_promoted()
        self.assertEqual(len(cluster.guards[0].events("+agent-fenced")), 1)
        self.assertLess(traffic.outcome().outage_s, 5)

    def test_both_ports_of_a_server_are_fenced_under_one_lease(self):
        cluster = Lab(self, tls=True)
        master, agent = cluster.servers[0], cluster.agents[0]
        master.conf["port"] = 6378
        agent.conf["agent-for"] = "6378 6379"
        cluster.start()
        cluster.wait(lambda: "port 6378 holds a lease" in agent.read_log(), "the first port holds")
        time.sleep(2 * lab.LEASE_S)
        cluster.wait_leased(lab.SHARDS)
        enforced = master.place.run("nft", "list", "set", "inet", "hearsay_6378", "enforced")
        self.assertEqual(sorted(re.findall(r"(\d+) timeout", enforced)), ["6378", "6379"])
        log = agent.read_log()  # the second port may have answered first
        self.assertEqual(log.count("6379 holds a lease"), log.count("6379 has no lease"))

    def test_agents_that_are_gone_are_forgotten_and_guards_are_not(self):
        cluster = Lab(self)
        for node in (*cluster.guards, *cluster.agents):
            node.conf |= {"cluster-node-timeout": 1000, "cluster-blacklist-ttl": 3}
        cluster.start()
        gone, replaced = cluster.agents[3:5]
        ids = {gone.id, replaced.id}
        for node in (gone, replaced, cluster.guards[2]):
            node.kill()
        replaced.nodes_conf.unlink()
        replaced.start()
        others = [n for n in (*cluster.guards, *cluster.agents) if n.alive()]
        cluster.wait(lambda: not any(ids & self.members(n) for n in others), "both are forgotten")
        self.assertIn(cluster.guards[2].id, self.members(cluster.guards[0]))
        self.assertEqual(cluster.guards[0].says()["guard_guards_known"], "3")
        gone.start()
        cluster.wait_leased(lab.SHARDS)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
