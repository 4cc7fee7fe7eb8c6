#!/usr/bin/env python3
# test: group=waiting load=45 jobs=rest,asan-nightly
"""Leases work with a password, in protected mode, and on nodes that are guard and agent at once."""
import socket
import subprocess

import failures
import lib
from lib.guard import lab
from lib.guard.lab import Lab, guarded
from test_lost_host import PROMPT_S
from traffic import Traffic

Case, few = guarded.InteropCase, guarded.few


def local_client(node):
    with node.place.entered():
        return lib.resp.Client.over(socket.create_connection(("127.0.0.1", node.port), 30))


class Access(Case):
    def lose_power(self, cluster):
        outcome = failures.power(cluster, Traffic(self, cluster))
        self.assertLess(outcome.outage_s, PROMPT_S, outcome)
        self.assertLess(outcome.overlap_s, 0, outcome)
        self.assertTrue(any(g.events("+guard-revoked") for g in cluster.guards if g.alive()))

    def test_a_password_signs_the_leases_and_another_password_gets_none(self):
        cluster = Lab(self)
        for node in (*cluster.guards, *cluster.agents):
            node.conf["requirepass"] = "secret"
        cluster.start()
        master, guard = cluster.servers[1], cluster.guards[0]
        self.assertEqual(guard.says()["guard_guards_known"], "3")
        cluster.wait(lambda: len(guard.events("+guard-leased")) >= 3, "the leases are reported")
        agent = cluster.agent_of(master)
        agent.stop()
        agent.conf["requirepass"] = "another"
        agent.start()
        cluster.wait(lambda: guard.check(f"ok, but node {agent.endpoint} does not count"),
                     "the agent is named")
        cluster.wait(lambda: guard.check(f"ok, but master {master.endpoint} has no lease"),
                     "its master is named")
        cluster.wait(lambda: guard.events("-guard-leased"), "the loss of the lease is reported")
        self.lose_power(cluster)

    def test_protected_mode_admits_guards_and_agents(self):
        cluster = Lab(self)
        for node in (*cluster.guards, *cluster.agents):
            node.conf |= {"protected-mode": "yes", "bind": f"{node.host} 127.0.0.1"}
            node.client = lambda n=node: local_client(n)
        self.lose_power(cluster.start())

    @few
    def test_no_lease_counts_on_an_agent_that_is_unreachable_or_locked_out(self):
        cluster = Lab(self).start()
        sources = ", ".join(guard.host for guard in cluster.guards)
        cluster.servers[3].place.run("nft", "-f", "-", text=f"""table ip host {{ chain in {{
            type filter hook input priority 0
            ip saddr {{ {sources} }} tcp dport {lab.HEARSAY_PORT} drop; }}; }}""")
        for server in (cluster.servers[1], cluster.servers[5]):
            server.call("ACL", "SETUSER", "nobody", "on", ">secret", "+ping")
            cluster.agent_of(server).call("CONFIG", "SET", "guard-auth-user", "nobody",
                                          "guard-auth-pass", "secret")
            for line in server.call("CLIENT", "LIST", "TYPE", "normal").splitlines():
                if f" addr={server.host}:" in line:
                    server.call("CLIENT", "KILL", "ID", line.split()[0].removeprefix("id="))
        for master, why in zip(cluster.servers, ("no replica", "the server refuses", "no replica")):
            line = f"ok, but master {master.endpoint} has no lease: {why}"
            cluster.wait(lambda: cluster.guards[0].check(line), line)

    @few
    def test_three_hosts_that_each_run_one_node_as_guard_and_agent(self):
        cluster = Lab(self, packed=True)
        join = " ".join(lab.endpoint(a.place, a.port) for a in cluster.agents)
        key = cluster.agents[0].dir / "guards.key"
        key.touch(0o600)
        key.write_bytes(subprocess.check_output([lib.CTL, "keygen"]))
        for guard, agent in zip(cluster.guards, cluster.agents):
            agent.conf |= {name: guard.conf[name] for name in ("guard", "guard-zone", "monitor")}
            agent.conf |= {"join": join, "requirepass": "secret", "cluster-key-file": key,
                           "bus-allow": "auto"}
            cluster.nodes.remove(guard)
            self.owned_nodes.append(guard)  # it never starts
        cluster.guards = cluster.agents
        self.lose_power(cluster.start())


if __name__ == "__main__":
    lib.main(needs_namespace=True)
