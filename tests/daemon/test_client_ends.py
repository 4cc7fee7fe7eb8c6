#!/usr/bin/env python3
# test: group=waiting load=40 jobs=rest,asan-nightly,tsan-nightly
"""What a client receives for each cause of its end, backlog, late input, transport and back end."""
import contextlib
import itertools
import re
import signal
import socket

import lib
from lib import certs
from lib.fleet_case import FleetCase
from lib.resp import Client, encode

# The kernel holds all of the second backlog, and the node holds most of the third.
BACKLOGS = {"none": 0, "kernel": 5, "node": 50}
MESSAGE = "m" * 20000
WHOLE, RESET, CUT = "whole", "reset", "cut"
TCP_CLOSE = 7


class Peer:
    """A client that reads nothing until its end has begun."""

    def __init__(self, client, backlog, sends_late, has_tls):
        self.client, self.backlog, self.sends_late = client, backlog, sends_late
        self.key = backlog, sends_late, has_tls

    def outcome(self):
        """TLS hides a reset, so the kernel's state of the socket tells a reset from a FIN."""
        sock, received = self.client.sock, bytearray()
        with contextlib.suppress(ConnectionError):
            while part := sock.recv(1 << 20):
                received += part
        if received.count(MESSAGE.encode()) == BACKLOGS[self.backlog]:
            return WHOLE
        state = sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0]
        return RESET if state == TCP_CLOSE else CUT


class Ends(FleetCase):
    backend = "auto"
    maxDiff = None

    def start(self, *args, subscribes=True, publishes=False):
        authority, tls_port = certs.Authority(self.directory() / "ca"), lib.free_port()
        files = certs.directives(authority, authority.sign("node"))
        self.server = self.node(
            "--reactors", 2, "--io-backend", self.backend, "--tls-port", tls_port,
            "--tls-auth-clients", "no", *args,
            *(word for name, path in files.items() for word in (f"--{name}", path))).start()
        self.admin, self.peers = self.enterContext(self.server.client()), []
        for backlog, sends_late, has_tls in itertools.product(BACKLOGS, *[(False, True)] * 2):
            sock = socket.socket()
            sock.settimeout(self.patience_s)
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8192)
            sock.connect(("127.0.0.1", tls_port if has_tls else self.server.port))
            client = Client.over(authority.context().wrap_socket(sock) if has_tls else sock)
            self.peers.append(Peer(self.enterContext(client), backlog, sends_late, has_tls))
            if publishes:
                client.call("PUBLISH", "other", "m")
            if subscribes:
                client.call("SUBSCRIBE", backlog)

    def publish(self):
        for backlog, messages_n in BACKLOGS.items():
            for _ in range(messages_n):
                self.admin.call("PUBLISH", backlog, MESSAGE)
        self.await_stall()

    def await_stall(self):
        """Until each backlog has reached its client's socket."""
        for peer in self.peers:
            if peer.backlog != "none":
                with contextlib.suppress(ConnectionError):
                    socket.socket.recv(peer.client.sock, 1, socket.MSG_PEEK)

    def counter(self, name):
        return int(re.search(rf"{name}:(\d+)", self.server.call("INFO", "everything"))[1])

    def await_clients(self, n):
        """Until the node has only n of the peers left."""
        self.wait(lambda: len(self.admin.call("CLIENT", "LIST").splitlines()) == n + 1)

    def send_late(self):
        for peer in self.peers:
            if peer.sends_late:
                with contextlib.suppress(OSError):
                    peer.client.send(encode("PING"))

    def assert_outcomes(self, kernel, node):
        """Each argument is the outcome of that backlog without and with late input."""
        expected = {"none": (WHOLE, WHOLE), "kernel": kernel, "node": node}
        self.assertEqual({peer.key: peer.outcome() for peer in self.peers},
                         {peer.key: expected[peer.backlog][peer.sends_late] for peer in self.peers})

    def drain_after(self, last_input):
        self.start()
        self.publish()
        for peer in self.peers:
            peer.client.send(last_input)
        self.await_clients(4)
        self.send_late()
        self.assert_outcomes(kernel=(WHOLE, RESET), node=(WHOLE, WHOLE))

    def test_quit(self):
        self.drain_after(encode("QUIT"))

    def test_protocol_error(self):
        self.drain_after(b"*1\r\n?\r\n")

    def test_half_close(self):
        self.start()
        self.publish()
        for peer in self.peers:
            socket.socket.shutdown(peer.client.sock, socket.SHUT_WR)
        self.await_clients(4)
        self.assert_outcomes(kernel=(WHOLE, WHOLE), node=(WHOLE, WHOLE))

    def test_reset(self):
        self.start()
        self.publish()
        for peer in self.peers:
            peer.client.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, bytes([1] + [0] * 7))
            peer.client.close()
        self.await_clients(0)

    def test_kill(self):
        self.start()
        self.publish()
        self.assertEqual(self.admin.call("CLIENT", "KILL", "TYPE", "pubsub"), len(self.peers))
        self.await_clients(0)
        self.send_late()
        self.assert_outcomes(kernel=(RESET, RESET), node=(RESET, RESET))

    def close_the_largest_backlogs(self, counter, *args):
        self.start(*args)
        self.publish()
        self.await_clients(8)
        self.wait(lambda: self.counter(counter) == 4)
        self.send_late()
        for peer in self.peers:
            if peer.backlog != "node":
                peer.client.send(encode("QUIT"))
        self.assert_outcomes(kernel=(WHOLE, WHOLE), node=(RESET, RESET))

    def test_output_limit(self):
        self.close_the_largest_backlogs("net_clients_slow", "--client-output-buffer-limit",
                                        "pubsub", "500kb", 0, 0)

    def test_memory_limit(self):
        self.close_the_largest_backlogs("net_clients_evicted", "--maxmemory-clients", "300kb")

    def test_timeout_on_a_full_node(self):
        self.start(subscribes=False)
        for peer in self.peers:
            peer.client.send(encode("ECHO", MESSAGE * BACKLOGS[peer.backlog]))
        self.await_stall()
        self.admin.call("HELLO", 3)
        self.admin.call("SUBSCRIBE", "exempt from the timeout")
        self.admin.call("CONFIG", "SET", "maxclients", 1, "timeout", 1)
        self.await_clients(0)
        self.assertRegex(self.admin.call("INFO", "everything"), r"net_clients_idle:12\b")
        self.send_late()
        self.assert_outcomes(kernel=(RESET, RESET), node=(RESET, RESET))

    def test_stop(self):
        self.start()
        self.publish()
        self.assertEqual(self.server.stop(), 0)
        self.send_late()
        self.assert_outcomes(kernel=(WHOLE, RESET), node=(WHOLE, RESET))

    def test_dismissal(self):
        seed = self.node("--fleet", "ends", "--cluster-node-timeout", 60000).start()
        self.start("--fleet", "ends", "--cluster-node-timeout", 60000,
                   "--join", f"127.0.0.1:{seed.port}", publishes=True)
        self.settle([seed, self.server])
        self.publish()
        seed.pause()  # the stop waits for this member
        self.server.process.send_signal(signal.SIGTERM)
        for peer in self.peers:
            if peer.backlog == "none":
                self.assertTrue(peer.client.at_eof())
        self.send_late()
        self.assert_outcomes(kernel=(WHOLE, WHOLE), node=(WHOLE, WHOLE))
        self.assertTrue(self.server.alive())
        seed.resume()
        self.assertEqual(self.server.reap(), 0)


class EndsWithEpoll(Ends):
    backend = "epoll"


if __name__ == "__main__":
    lib.main()
