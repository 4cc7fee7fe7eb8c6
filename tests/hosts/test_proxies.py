#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly
"""A master behind a proxy or address translation is either fenced or has no lease."""
import subprocess
import sys
import time

import lib
from lib import network
from lib.guard import lab
from lib.guard.lab import Lab, guarded
from traffic import Traffic

Case, few = guarded.InteropCase, guarded.few
HIDDEN = ["unshare", "--pid", "--kill-child", "--mount-proc"]
LEAST_RIGHTS = "guard on >secret -@all +ping +info +cluster|nodes +cluster|failover +config|get"
PROXY = """
import contextlib, select, socket, sys, threading
port, source, target = int(sys.argv[1]), sys.argv[2], (sys.argv[3], int(sys.argv[4]))
def relay(near):
    with near, contextlib.suppress(OSError):
        with socket.create_connection(target, source_address=(source, 0)) as far:
            while data := (ready := select.select([near, far], [], [])[0][0]).recv(65536):
                (far if ready is near else near).sendall(data)
listener = socket.create_server(("0.0.0.0", port))
print(flush=True)
while True:
    threading.Thread(target=relay, args=[listener.accept()[0]]).start()
"""


class Proxies(Case):
    def proxy(self, place, *words):
        proxy = lib.spawn(sys.executable, "-c", PROXY, *words, inside=place.inside,
                          stdout=subprocess.PIPE)
        self.addCleanup(proxy.communicate)
        self.addCleanup(proxy.kill)
        proxy.stdout.readline()

    def restricted_lab(self):
        """The guards and agents may run neither CLIENT INFO nor CLIENT LIST."""
        cluster = Lab(self, conf={"user": LEAST_RIGHTS})
        for node in (*cluster.guards, *cluster.agents):
            node.conf |= {"guard-auth-user": "guard", "guard-auth-pass": "secret"}
        return cluster

    def add_sidecar(self, server):
        self.proxy(server.place, 15006, "127.0.0.6", server.host, server.port)
        server.place.run("nft", "-f", "-", text=f"""table ip mesh {{ chain in {{
            type nat hook prerouting priority -100; tcp dport {server.port} redirect to :15006
        }}; }}""")

    def publish(self, server):
        """Moves the server into a container, and publishes its ports as Docker does."""
        host, box = server.place, network.Host(0, "172.17.0.2")
        self.addCleanup(box.close)
        network.ip(f"link add docker0 type veth peer name eth0 netns {box.holder.pid}",
                   "address add 172.17.0.1/24 dev docker0", "link set docker0 up",
                   inside=host.inside)
        network.ip(f"address add {box.address}/24 dev eth0", "link set eth0 up",
                   "route add default via 172.17.0.1", inside=box.inside)
        host.run("sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
        host.run("nft", "-f", "-", text=f"""table ip docker {{
            chain in {{ type nat hook prerouting priority -100
                ip daddr {host.address} tcp dport {{ {server.port}, {server.cport},
                    {lab.HEARSAY_PORT + 1}, {lab.HEARSAY_PORT + 10001} }} dnat to {box.address}; }}
            chain out {{ type nat hook postrouting priority 100
                ip saddr {box.address} masquerade; }}; }}""")
        self.proxy(host, server.port, "0.0.0.0", box.address, server.port)
        server.inside = box.inside
        server.conf |= {"bind": "0.0.0.0", "cluster-announce-ip": host.address}
        return box

    def assert_fenced(self, cluster):
        traffic = Traffic(self, cluster)
        cluster.switch.partition(traffic.old.place, cluster.near)
        traffic.wait_promoted()
        time.sleep(lab.LEASE_S)
        self.assertLess(traffic.outcome().overlap_s, 0)

    def assert_unleased(self, cluster, reason):
        cluster.start(leased=lab.SHARDS - 1)
        cluster.wait(lambda: reason in cluster.agents[0].read_log(), "the agent gives the reason")
        self.assertEqual(cluster.guards[0].says()["guard_masters_leased"], "2")

    @few
    def test_clients_behind_a_sidecar_are_fenced_and_the_replica_is_not(self):
        cluster = Lab(self)
        self.add_sidecar(cluster.servers[0])
        self.assert_fenced(cluster.start())
        links = cluster.servers[0].place.run("nft", "list", "set", "inet", "hearsay_6379", "links4")
        replica = cluster.servers[0].call("CLIENT", "LIST", "TYPE", "replica").split()[1]
        self.assertIn(replica.removeprefix("addr=").replace(":", " . "), links)

    def test_a_closed_port_exempts_a_guard_but_not_a_client_on_its_host(self):
        cluster = Lab(self).start()
        master, guard = cluster.servers[0], cluster.guards[0]
        with guard.place.entered():
            client = master.connect(10)
        self.addCleanup(client.close)
        cluster.wait(lambda: guard.host in master.place.run(
            "nft", "list", "set", "inet", "hearsay_6379", "links4"), "the guard is exempt")
        cluster.agents[0].kill()
        cluster.wait(cluster.promotions, "a guard sends the order")
        with self.assertRaises(ConnectionResetError):
            client.sendall(b"PING\r\n")
            client.recv(100)

    def test_a_sidecar_needs_client_list(self):
        cluster = self.restricted_lab()
        self.add_sidecar(cluster.servers[0])
        self.assert_unleased(cluster, "Grant +client|list")

    @few
    def test_a_hidden_server_gets_a_lease_only_in_the_agents_namespace(self):
        cluster = self.restricted_lab()
        self.publish(cluster.servers[0])
        for agent in cluster.agents[:2]:
            agent.inside = [*agent.inside, *HIDDEN]
            self.addCleanup(agent.kill)  # unshare does not pass SIGTERM on
        self.assert_unleased(cluster, "Grant +client|info")

    def test_published_ports_are_fenced_by_an_agent_in_the_container(self):
        cluster = Lab(self)
        agent, box = cluster.agents[0], self.publish(cluster.servers[0])
        agent.move(lab.HEARSAY_PORT + 1)
        agent.inside, agent.place = box.inside, cluster.far
        agent.conf |= {"bind": "0.0.0.0", "cluster-announce-ip": agent.host}
        self.assert_fenced(cluster.start())


if __name__ == "__main__":
    lib.main(needs_namespace=True)
