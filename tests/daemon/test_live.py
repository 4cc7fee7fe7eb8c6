#!/usr/bin/env python3
# test: group=waiting load=35 jobs=nightly,asan-nightly,tsan
"""What is changed at a running node takes effect at once, on every reactor."""

import os
import socket
import time

import lib
from lib import resp
from lib.daemon import Node

PATIENCE_S = 30


class Client(resp.Client):
    """A connection that stays, for what must survive or end on its own."""

    def call(self, line):
        self.send(line.encode() + b"\r\n")
        return resp.read_plain(self.file)

    def seconds_until_closed(self):
        """None if it is still open after all patience."""
        self.sock.settimeout(PATIENCE_S)
        start = time.monotonic()
        try:
            return time.monotonic() - start if self.sock.recv(1) == b"" else None
        except ConnectionResetError:
            return time.monotonic() - start
        except socket.timeout:
            return None


def keepalive_s(port, client):
    """Seconds until the server's side of the connection probes; None if it never does."""
    pair = [f"0100007F:{p:04X}" for p in (port, client.sock.getsockname()[1])]

    def timer():
        """Another timer than these two runs for a reply that is not acknowledged yet."""
        with open("/proc/net/tcp", encoding="ascii") as f:
            return next((fields[5].split(":") for fields in map(str.split, f)
                         if fields[1:3] == pair and fields[5][:2] in ("00", "02")), None)
    kind, when = lib.wait_until(timer, PATIENCE_S, "the connection is idle")
    return int(when, 16) / os.sysconf("SC_CLK_TCK") if kind == "02" else None


class Live(lib.Case):
    def node(self, *args):
        return self.keep(Node("--reactors", "2", *args)).start()

    def client(self, node):
        client = Client(node.port)
        self.addCleanup(client.close)
        return client

    def test_client_kill_ends_idle_clients_of_every_reactor_at_once(self):
        node = self.node()
        clients = [self.client(node) for _ in range(16)]  # on both, most likely
        ids = [c.call("CLIENT ID") for c in clients]
        time.sleep(0.2)  # all reactors asleep
        killer = clients.pop()
        took = []
        for victim, its_id in zip(clients, ids):
            self.assertEqual(killer.call(f"CLIENT KILL ID {its_id}"), 1)
            took.append(victim.seconds_until_closed())
        self.assertNotIn(None, took)
        # A reactor that nobody wakes takes a second for each of its own; one may be late.
        self.assertLess(sum(took), 3, took)
        # A client sees its end a moment before the node has forgotten it.
        self.wait(lambda: killer.call("CLIENT KILL TYPE normal") == 0)
        self.assertEqual(killer.call("CLIENT KILL TYPE normal SKIPME no"), 1)
        self.assertIsNotNone(killer.seconds_until_closed())

    def test_who_left_without_reading_can_be_killed(self):
        node = self.node("--cluster-node-timeout", "60000",  # so long may a send stand still
                         "--client-query-buffer-limit", "32mb", "--maxmemory-clients", "0")
        gone, killer = self.client(node), self.client(node)
        its_id = gone.call("CLIENT ID")
        much = b"x" * (20 << 20)  # more than sockets hold
        gone.sock.sendall(b"*2\r\n$4\r\nECHO\r\n$%d\r\n%b\r\nQUIT\r\n" % (len(much), much))
        self.wait(lambda: "cmd=quit" in killer.call(f"CLIENT LIST ID {its_id}"))
        self.assertEqual(killer.call(f"CLIENT KILL ID {its_id}"), 1)
        self.wait(lambda: killer.call(f"CLIENT KILL ID {its_id}") == 0)

    def test_who_kills_itself_reads_the_replies_first(self):
        client = self.client(self.node())
        its_id = client.call("CLIENT ID")
        client.sock.sendall(b"MULTI\r\nCLIENT KILL ID %d SKIPME no\r\nECHO last\r\nEXEC\r\n"
                            b"ECHO never\r\n" % its_id)
        self.assertEqual([resp.read_plain(client.file) for _ in range(4)],
                         ["OK", "QUEUED", "QUEUED", [1, "last"]])
        self.assertIsNotNone(client.seconds_until_closed())

    def test_maxclients_can_be_lowered_and_raised_up_to_what_it_was(self):
        node = self.node("--maxclients", "40")
        first = self.client(node)
        others = [self.client(node) for _ in range(4)]
        self.assertEqual([c.call("PING") for c in others], ["PONG"] * 4)
        self.assertEqual(first.call("CONFIG SET maxclients 5"), "OK")
        self.assertEqual(self.client(node).call("PING"), "ERR max number of clients reached")
        self.assertEqual(first.call("CONFIG SET maxclients 40"), "OK")
        self.assertEqual(self.client(node).call("PING"), "PONG")
        self.assertIn("can be at most 40 until a restart", first.call("CONFIG SET maxclients 41"))
        self.assertEqual(first.call("CONFIG GET maxclients"), ["maxclients", "40"])

    def test_timeout_applies_to_clients_that_are_already_idle(self):
        node = self.node()
        idle = [self.client(node) for _ in range(8)]
        self.assertEqual([c.call("PING") for c in idle], ["PONG"] * 8)
        self.assertEqual(node.call("CONFIG", "SET", "timeout", 1), "OK")
        for client in idle:
            self.assertIsNotNone(client.seconds_until_closed())

    def test_a_subscriber_may_be_silent_for_longer_than_the_timeout(self):
        node = self.node("--reactors", "1")
        subscriber, idle = self.client(node), self.client(node)
        self.assertEqual(subscriber.call("SUBSCRIBE news"), ["subscribe", "news", 1])
        self.assertEqual(idle.call("PING"), "PONG")  # after the other, and so closed after it
        self.assertEqual(node.call("CONFIG", "SET", "timeout", 1), "OK")
        self.assertIsNotNone(idle.seconds_until_closed())
        self.assertEqual(subscriber.call("PING"), ["pong", ""])

    def test_tcp_keepalive_applies_to_connections_from_then_on(self):
        node = self.node("--tcp-keepalive", "0")
        before = self.client(node)
        self.assertEqual(before.call("CONFIG SET tcp-keepalive 7"), "OK")
        after = self.client(node)
        self.assertEqual(after.call("PING"), "PONG")
        self.assertIsNone(keepalive_s(node.port, before))
        self.assertLessEqual(keepalive_s(node.port, after), 7)

    def test_bus_connections_are_probed_after_two_node_timeouts(self):
        node = self.node("--tcp-keepalive", "0")
        self.assertEqual(node.call("CONFIG", "SET", "cluster-node-timeout", 4000), "OK")
        bus_port = node.port + 10000
        link = Client(bus_port)
        self.addCleanup(link.close)
        self.wait(lambda: keepalive_s(bus_port, link) is not None, what="the link is accepted")
        self.assertLessEqual(keepalive_s(bus_port, link), 8)

    def test_loglevel_is_live(self):
        node = self.node()
        self.assertEqual(node.call("CONFIG", "SET", "loglevel", "nothing"), "OK")
        self.assertEqual(node.stop(), 0)
        self.assertNotIn("bye", node.read_log())

    def test_what_cannot_change_is_refused_as_immutable(self):
        node = self.node()
        for name in ("logfile", "port", "bind", "dir", "cluster-config-file", "tcp-backlog",
                     "cluster-nodes-max", "reactors", "syslog-enabled", "guard-fence-script"):
            before = node.call("CONFIG", "GET", name)
            self.assertEqual(node.call("CONFIG", "SET", name, "1"),
                             f"ERR CONFIG SET failed (possibly related to argument '{name}') - "
                             "can't set immutable config")
            self.assertEqual(node.call("CONFIG", "GET", name), before)


if __name__ == "__main__":
    lib.main()
