#!/usr/bin/env python3
# test: group=waiting load=100 jobs=nightly,asan-nightly
"""Claims: just above the size at which hearsayd nodes stop linking to everybody, a cluster looks
and behaves as a small one does: alone, with Redis members, and with TLS on the bus."""
import pathlib
import shutil
import subprocess
import tempfile

import lib
from lib import certs, resp
from lib.interop import bus
from lib.interop import harness
from lib.interop import process
from lib.interop.harness import CALM_MS, Cluster, InteropCase, hearsay_only
from test_events import Listener
from test_pubsub import wait_heard
from test_tls import conf as tls_conf

NODES = 66  # the sparse mesh starts at 64, and a test removes one
MASTERS = 6
LINKS_MAX = 24
QUIET = {"loglevel": "notice"}
OWN = {"reactors": 1, "enable-debug-command": "local"}


def pairs(reply):
    return dict(zip(reply[::2], reply[1::2]))


def linked(node):
    return {pairs(link)["node"] for link in node.call("CLUSTER", "LINKS")}


class Sparse(InteropCase):
    c: Cluster

    @classmethod
    def replicate(cls, masters, replicas):
        cls.c.wait_formed(120)
        for replica, master in zip(replicas, masters):
            replica.call("CLUSTER", "REPLICATE", master.id)
        cls.c.wait(lambda: all(r.view()[r.id].master != "-" for r in replicas), 30, "replicas")
        cls.c.wait_equal(30, "REPLICATE")
        cls.c.wait(lambda: all(len(linked(n)) <= LINKS_MAX for n in cls.c.h), 30, "few links")

    def stranger_to(self, node):
        """A hearsayd node without slots or master that has no link to this node."""
        view = node.view()

        def find():
            return next((n for n in reversed(self.c.h) if n is not node and not view[n.id].slots
                         and view[n.id].master == "-" and node.id not in linked(n)), None)
        # CLUSTER LINKS reads a snapshot, which can list a closed link for another second.
        return self.c.wait(find, 30, f"a node without a link to {node.name}")

    def shard(self):
        """A master and its replica, both hearsayd nodes."""
        view, by_id = self.c.h[-1].view(), {n.id: n for n in self.c.h}
        return next((by_id[view[n.id].master], n) for n in self.c.h if view[n.id].master in by_id)

    def wait_promoted(self, replica, nodes):
        self.c.wait(lambda: harness.master_of(replica, nodes), 60, f"{replica.name} is a master")

    def assert_publish_reaches_all_once(self, publishers, count=50):
        clients = [resp.Client(n.port) for n in self.c.nodes]
        for client in clients:
            self.addCleanup(client.close)
            client.call("SUBSCRIBE", "news")
        for i in range(count):
            for p in publishers:
                p.call("PUBLISH", "news", f"{p.name} {i}")
        for client in clients:
            got = [client.read()[2].split() for _ in range(count * len(publishers))]
            for p in publishers:
                self.assertEqual([int(i) for name, i in got if name == p.name], [*range(count)])
        publishers[0].call("PUBLISH", "news", "x" * 300000)
        for client in clients:
            self.assertEqual(len(client.read()[2]), 300000)


@hearsay_only("stock servers link to everybody")
class Alone(Sparse):
    @classmethod
    def set_up_clusters(cls):
        cls.c = Cluster(cls, "h" * NODES, CALM_MS, QUIET, OWN)
        cls.c.form(cls.c.h[:MASTERS])
        cls.replicate(cls.c.h[:MASTERS], cls.c.h[MASTERS:2 * MASTERS])

    def test_a_member_without_a_link_is_healthy(self):
        self.c.wait_equal(60, "other tests")
        node = self.c.h[0]
        far = self.stranger_to(node)
        self.assertEqual(node.call("CLUSTER", "SLOTS"), far.call("CLUSTER", "SLOTS"))
        self.assertEqual(far.info()["cluster_known_nodes"], str(len(self.c.nodes)))
        healths = [pairs(n)["health"] for shard in far.call("CLUSTER", "SHARDS")
                   for n in pairs(shard)["nodes"]]
        self.assertEqual(healths, ["online"] * len(self.c.nodes))
        why = pairs(far.call("HEARSAY", "WHY", node.id))
        self.assertEqual((why["state"], pairs(why["link"])["one-way"]), ("ok", "no"))
        far.call("CLUSTER", "SAVECONFIG")
        self.assertRegex(far.nodes_conf.read_text(), rf"(?m)^{node.id} .* connected")
        ctl = lib.CTL
        done = subprocess.run([ctl, "-p", str(far.port), "status"], capture_output=True, text=True,
                              check=False, timeout=60)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_publish_reaches_every_node_once_and_in_order(self):
        self.assert_publish_reaches_all_once([self.c.h[1], self.c.h[-1]])

    def test_publish_loses_nothing_while_relays_stall_and_lose_their_links(self):
        publisher, count = self.c.h[2], 300
        peers = [n for n in self.c.h if n.id in linked(publisher)]
        clients = [resp.Client(n.port) for n in self.c.nodes]
        for client in clients:
            self.addCleanup(client.close)
            client.call("SUBSCRIBE", "faults")
        self.addCleanup(peers[0].resume)
        for i in range(count):
            if i == count // 3:
                peers[0].pause()
            if i == count // 2:
                for peer in peers[1:]:
                    publisher.call("DEBUG", "CLUSTERLINK", "KILL", "all", peer.id)
            publisher.call("PUBLISH", "faults", i)
        stalled = clients.pop(self.c.nodes.index(peers[0]))
        for client in clients:
            self.assertEqual([int(client.read()[2]) for _ in range(count)], [*range(count)])
        peers[0].resume()
        self.assertEqual([int(stalled.read()[2]) for _ in range(count)], [*range(count)])
        self.c.wait_equal(60, "the stall")

    def test_manual_failover(self):
        master, replica = self.shard()
        replica.call("CLUSTER", "FAILOVER")
        self.wait_promoted(replica, self.c.nodes)
        self.c.wait(lambda: master.me().master == replica.id, 30, "the old master follows")
        self.c.wait_equal(30, "the failover")

    def test_a_crash_is_told_far_away_and_the_master_returns_as_a_replica(self):
        master, replica = self.shard()
        far = self.stranger_to(master)
        voter = next(n for n in self.c.h if n is not master and n.me().slots)
        listener = Listener(self, far, "+fail", "+switch-master")
        master.kill()
        self.wait_promoted(replica, [n for n in self.c.nodes if n is not master])
        self.c.wait(lambda: listener.read() or len(listener.events) == 2, 30, "two events")
        self.assertEqual([(name, e["node"]) for name, e in listener.events],
                         [("+fail", master.id), ("+switch-master", replica.id)])
        self.assertLess(int(listener.events[1][1]["no_master_ms"]), 60000)
        self.assertEqual(pairs(far.call("HEARSAY", "WHY", master.id))["state"], "fail")
        self.c.wait(lambda: voter.nodes_conf.read_text().endswith(
            f"lastVoteEpoch {replica.me().epoch}\n"), 30, "the vote is in nodes.conf")
        master.start()
        self.c.wait(lambda: master.me().master == replica.id, 30, "the old master follows")
        self.c.wait_equal(60, "the restart")

    def test_forget_reaches_every_node(self):
        gone = self.stranger_to(self.c.h[0])
        gone.stop()
        self.c.nodes.remove(gone)
        self.c.h.remove(gone)
        self.c.h[0].call("CLUSTER", "FORGET", gone.id)
        self.c.wait_equal(30, "FORGET")


@hearsay_only("stock servers link to everybody")
class WithRedis(Sparse):
    @classmethod
    def set_up_clusters(cls):
        cls.c = Cluster(cls, "h" * (NODES - 3) + "rrr", CALM_MS, QUIET, OWN)
        h, r = cls.c.h, cls.c.r
        masters = [r[0], r[1], r[2], h[0], h[1]]
        cls.c.form(masters)
        cls.replicate(masters, h[2:6])

    def test_redis_keeps_both_links_to_every_node(self):
        for node in self.c.h:
            self.assertLessEqual({r.id for r in self.c.r}, linked(node))

    def test_publish_reaches_every_node_once_and_in_order(self):
        wait_heard(self.c, self.c.r)  # only the links between servers, which Valkey may close
        self.assert_publish_reaches_all_once([self.c.h[-1], self.c.r[0]])

    def test_redis_cli_moves_slots_and_finds_nothing_wrong(self):
        source, target = self.c.h[1], self.c.r[1]  # h[1] has no replica, so it stays a master
        before = source.me().slots
        status, out = harness.redis_cli(
            "--cluster", "reshard", f"127.0.0.1:{target.port}", "--cluster-from", source.id,
            "--cluster-to", target.id, "--cluster-slots", 3, "--cluster-yes")
        self.assertEqual(status, 0, out[-2000:])
        self.c.wait_equal(60, "resharding")
        self.assertNotEqual(source.me().slots, before)
        status, out = harness.redis_cli("--cluster", "check", f"127.0.0.1:{source.port}")
        self.assertEqual(status, 0, out[-2000:])

    def test_an_election_needs_and_gets_the_votes_of_redis(self):
        _, replica = self.shard()
        replica.call("CLUSTER", "FAILOVER", "FORCE")
        self.wait_promoted(replica, self.c.nodes)
        self.c.wait_equal(60, "the failover")


@hearsay_only("stock servers link to everybody")
class WithTls(Sparse):
    """Only a few of the members in nodes.conf run, which saves thousands of handshakes."""

    def restart_large(self, count, verify=False):
        folder = pathlib.Path(tempfile.mkdtemp(prefix="hearsay-certs-"))
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        authority = certs.Authority(folder / "ca")
        conf = tls_conf(authority, authority.sign("node"), **QUIET, **OWN)
        self.c = Cluster(self, "h" * count, CALM_MS, conf).form()
        self.c.wait_formed()
        closed = process.free_port()
        absent = "".join(f"{bus.new_id()} 127.0.1.{i}:{closed}@{closed} master,fail - 0 0 0 "
                         "disconnected\n" for i in range(1, NODES))
        for n in self.c.nodes:
            n.stop()
            n.nodes_conf.write_text(absent + n.nodes_conf.read_text())
            if verify:
                n.conf |= {"tls-cluster-verify-node-id": "yes",
                           **certs.directives(authority, authority.sign(n.id))}
        for n in self.c.nodes:
            n.start()

    def test_nodes_that_verify_node_ids_relay_nothing(self):
        self.restart_large(3, verify=True)
        self.c.wait(lambda: all(len(n.call("CLUSTER", "LINKS")) == 4 for n in self.c.h), 60,
                    "a full mesh")
        self.assert_publish_reaches_all_once([self.c.h[0]])
        self.assertEqual([n.server_info()["core_mesh_records"] for n in self.c.h], ["0"] * 3)

    def test_news_votes_and_messages_are_relayed(self):
        self.restart_large(8)
        master, replica = self.c.h[:2]
        self.c.wait(lambda: all(int(n.server_info()["core_mesh_records"]) >= 7 for n in self.c.h),
                    60, "all records are known")
        self.assert_publish_reaches_all_once([master])
        replica.call("CLUSTER", "FLUSHSLOTS")
        replica.call("CLUSTER", "REPLICATE", master.id)
        self.c.wait(lambda: all(n.view()[replica.id].master == master.id for n in self.c.h), 30,
                    "the replica is known")
        replica.call("CLUSTER", "FAILOVER")
        self.wait_promoted(replica, self.c.nodes)


if __name__ == "__main__":
    lib.main()
