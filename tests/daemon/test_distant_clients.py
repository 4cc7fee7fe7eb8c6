#!/usr/bin/env python3
# test: group=waiting load=60 jobs=rest,asan-nightly,tsan-nightly
"""Distant clients get TCP's own buffers, and a stalled client's socket holds little output."""
import re
import socket
from concurrent.futures import ThreadPoolExecutor

import lib
from lib import resp
from lib.discovery_case import Member
from lib.network import LossySwitch

FIXED, UNSENT_MAX = 128 * 1024, 192 * 1024
HTTP_PORT, CONSUL_PORT = 9379, 8500


class Distant(lib.Case):
    def setUp(self):
        super().setUp()
        switch = LossySwitch(0.01, 0, 0)
        self.addCleanup(switch.close)
        self.node = self.keep(Member(
            switch.host(), "--fleet", "one", "--reactors", 2, "--protected-mode", "no",
            "--bus-allow", "private", "--metrics-port", HTTP_PORT, "--metrics-bind", "0.0.0.0",
            "--consul-port", CONSUL_PORT, "--consul-bind", "0.0.0.0"))
        self.far = switch.host()
        switch.start()
        self.node.start()

    def connect(self, port, place=None):
        with (place or self.far).entered():
            return self.enterContext(socket.create_connection((self.node.place.address, port), 60))

    def client(self, place=None):
        return self.enterContext(resp.Client.over(self.connect(self.node.port, place)))

    def fact(self, sock, name):
        """A number that `ss` prints about the node's end of the connection, or 0."""
        text = self.node.place.run("ss", "-Htnmi", "dst", "%s:%d" % sock.getsockname())
        return int(re.search(rf"\b{name}(\d+)|\Z", text)[1] or 0)

    def repeated_segments(self):
        """The segments that the node's host has received again after acknowledging them."""
        names, values = self.node.place.run("grep", "^TcpExt:", "/proc/net/netstat").splitlines()
        return int(values.split()[names.split().index("DelayedACKLost")])

    def test_light_publishers_take_nothing_from_a_busy_subscriber(self):
        publishers, inbox = [self.client() for _ in range(20)], self.client()
        inbox.call("SUBSCRIBE", "c")

        def has_grown():
            for publisher in publishers:
                publisher.send(resp.encode("PUBLISH", "light", "x" * 20_000))
            self.assertEqual(self.node.call("PUBLISH", "c", "x" * 900_000), 1)
            self.assertEqual(len(inbox.read()[2]), 900_000)
            self.assertEqual([publisher.read() for publisher in publishers], [0] * 20)
            return self.fact(inbox.sock, "tb") > 2 * FIXED

        self.wait(has_grown)

    def test_many_uploaders_get_large_buffers_that_drop_no_packet(self):
        clients = [self.client() for _ in range(20)]

        def upload(client):
            client.call("PUBLISH", "c", "x" * 500_000)
            return self.fact(client.sock, "rb")

        sizes = [0] * len(clients)
        with ThreadPoolExecutor(2) as pool:
            for _ in range(2):
                before, sizes = sizes, list(pool.map(upload, clients))
                self.assertTrue(all(old <= new for old, new in zip(before, sizes)), sizes)
        self.assertGreater(sum(size > FIXED for size in sizes), 16)  # the kernel decides when
        # A late acknowledgement makes TCP repeat a segment. Any socket counts that copy as a drop.
        drops = [self.fact(client.sock, "d") for client in clients]
        self.assertEqual(sum(drops), self.repeated_segments(), drops)

    def test_a_near_client_keeps_a_fixed_receive_buffer(self):
        client = self.client(self.node.place)
        for _ in range(20):
            client.call("PUBLISH", "c", "x" * 500_000)
        self.assertEqual(self.fact(client.sock, "rb"), FIXED)

    def test_the_socket_of_a_stalled_subscriber_holds_few_unsent_bytes(self):
        inboxes = [self.client(), self.client(self.node.place)]
        for inbox in inboxes:
            inbox.call("SUBSCRIBE", "c")
        for _ in range(8):
            self.node.call("PUBLISH", "c", "x" * 900_000)
        for inbox in inboxes:
            self.wait(lambda: self.fact(inbox.sock, "notsent:") > 0)
            for _ in lib.during(0.5):
                self.assertLessEqual(self.fact(inbox.sock, "notsent:"), UNSENT_MAX)

    def test_the_http_ports_let_the_send_buffer_of_a_distant_reader_grow(self):
        for port, path in (HTTP_PORT, "/metrics"), (CONSUL_PORT, "/v1/agent/self"):
            sock = self.connect(port)
            request = f"GET {path} HTTP/1.1\r\nHost: {self.node.place.address}\r\n\r\n".encode()
            sock.sendall(request * 1000)
            self.wait(lambda: sock.recv(1 << 20) and self.fact(sock, "tb") > FIXED)

    def test_a_stop_keeps_the_backlog_of_a_distant_subscriber(self):
        with socket.socket() as probe:  # net.core.wmem_max limits this buffer
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1_200_000)
            room = probe.getsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF)
        messages, inbox = [f"{i:010000}" for i in range(room // 16000)], self.client()
        inbox.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        inbox.call("SUBSCRIBE", "c")
        for message in messages:
            self.assertEqual(self.node.call("PUBLISH", "c", message), 1)
        self.assertEqual(self.node.stop(), 0)
        self.assertTrue([inbox.read()[2] for _ in messages] == messages)


if __name__ == "__main__":
    lib.main()
