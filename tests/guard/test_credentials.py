#!/usr/bin/env python3
# test: group=waiting load=25 jobs=rest,asan-nightly
"""Claims: no secret reaches a bus member that only claims a role, the servers' credentials stay
inside guard-auth-networks, and guards that authenticate each other still fail over."""
import socket
import threading

import lib
from lib.guard import guarded
from lib.guard.guarded import Guarded, HostedRedis, few

SERVERS = {"requirepass": "server-secret", "masterauth": "server-secret"}
GUARDS = {"guard-auth-pass": "server-secret", "requirepass": "guard-secret"}


class Recorder:
    """A client port that keeps what it receives, and answers as if it needed a password."""

    def __init__(self, case, host, port):
        self.received = b""
        self.listener = socket.create_server((host, port))
        case.addCleanup(self.listener.close)
        case.addCleanup(self.listener.shutdown, socket.SHUT_RDWR)  # accept() would keep the port
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        try:
            while True:
                threading.Thread(target=self.read, args=self.listener.accept()[:1],
                                 daemon=True).start()
        except OSError:
            pass  # the test is over

    def read(self, sock):
        with sock:
            try:
                while data := sock.recv(4096):
                    self.received += data
                    sock.sendall(b"-NOAUTH Authentication required.\r\n" * data.count(b"*"))
            except OSError:
                pass  # guards close with a reset


class Credentials(guarded.InteropCase):
    def impostor(self, cluster):
        """A member that does not know the password. Its client port is a Recorder."""
        node = HostedRedis(20, cluster.timeout_ms, {})
        self.owned_nodes.append(node)
        recorder = Recorder(self, node.host, 9000)
        node.announce(node.host, 9000, node.cport)
        node.start()
        for member in cluster.nodes:
            node.call("CLUSTER", "MEET", member.host, member.port, member.cport)
        cluster.wait(lambda: cluster.masters[0].id in node.view() and
                     all(node.id in g.view() for g in cluster.guards), 30, "it is a member")
        return node, recorder

    def assert_fails_over(self, cluster):
        cluster.masters[0].die()
        cluster.wait(lambda: cluster.replicas[0].fields()["role"] == "master" and cluster.told(),
                     cluster.at_once_s(), "a guard promotes the replica")

    @few
    def test_a_member_that_only_claims_a_role_receives_no_secret(self):
        # For one poll after a stream's first byte, guards cannot tell which replica acknowledged
        # it. By default an idle master sends that byte after 10 s, just before this test's crash.
        conf = {**SERVERS, "repl-ping-replica-period": 1}
        cluster = Guarded(self, conf=conf, guard_conf=GUARDS, mode="member").start()
        node, recorder = self.impostor(cluster)
        cluster.wait(lambda: recorder.received.count(b"HELLO") >= 3, 20, "guards greet it")
        self.assertEqual([g.says()["guard_guards_known"] for g in cluster.guards], ["3"] * 3)
        node.call("CLUSTER", "REPLICATE", cluster.masters[0].id)
        cluster.wait_check(f"{node.host}:9000.*confirms the replica role", "ok, but")
        cluster.settle(3)
        self.assertNotIn(b"secret", recorder.received)
        self.assertNotIn(b"AUTH", recorder.received)
        self.assert_fails_over(cluster)

    def test_a_new_guard_does_not_trust_a_master_that_meets_it_before_its_seeds_answer(self):
        cluster = Guarded(self, conf=SERVERS, guard_conf=GUARDS, guards=1, mode="member")
        guard, node = cluster.guards[0], HostedRedis(20, cluster.timeout_ms, {})
        self.owned_nodes.append(node)
        recorder = Recorder(self, node.host, 9000)
        node.announce(node.host, 9000, node.cport)
        guard.start()
        node.start()
        node.call("CLUSTER", "ADDSLOTS", *range(100))
        node.call("CLUSTER", "MEET", guard.host, guard.port, guard.cport)
        cluster.wait_check(f"{node.host}:9000.*confirms the claimed slots", "BAD")
        cluster.wait(lambda: recorder.received.count(b"PING") >= 2, 20, "it is polled")
        self.assertNotIn(b"secret", recorder.received)

    def test_guards_without_join_trust_the_cluster_that_meets_them(self):
        cluster = Guarded(self, conf=SERVERS, guard_conf=GUARDS, mode="member")
        for guard in cluster.guards:
            del guard.conf["join"]
        cluster.start(ready=False)
        for guard in cluster.guards:
            for server in cluster.servers:
                server.call("CLUSTER", "MEET", guard.host, guard.port, guard.cport)
        cluster.wait_guards()
        self.assert_fails_over(cluster)

    @few
    def test_credentials_stay_inside_guard_auth_networks(self):
        conf = {**GUARDS, "guard-auth-networks": "127.0.1.0/30"}  # the masters only
        cluster = Guarded(self, conf=SERVERS, guard_conf=conf, mode="monitor").start(ready=False)
        replica = cluster.replicas[0]
        cluster.wait_check("on 3 servers .*outside guard-auth-networks", "BAD")
        before = replica.fields("commandstats")["cmdstat_auth"]
        cluster.wait(lambda: "errorstat_NOAUTH" in replica.fields("errorstats"), 10,
                     "guards poll it without logging in")
        self.assertEqual(replica.fields("commandstats")["cmdstat_auth"], before)
        self.assertTrue(before.startswith("calls=1,"), "only this test has logged in")
        for guard in cluster.guards:
            guard.call("CONFIG", "SET", "guard-auth-networks", "127.0.1.0/24")
        cluster.wait_guards()
        self.assert_fails_over(cluster)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
