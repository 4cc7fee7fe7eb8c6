#!/usr/bin/env python3
# test: group=waiting load=60 jobs=rest,asan-nightly,tsan-nightly
# may skip: needs Linux 5.14
"""Large socket buffers go to the distant clients that are busy, and to at most 16 at a time."""
import re
import socket
import time

import lib
from lib import resp
from lib.discovery_case import Member
from lib.network import LossySwitch

FIXED, PLACES, SO_BUF_LOCK = 128 * 1024, 16, 72


class Distant(lib.Case):
    def setUp(self):
        super().setUp()
        with socket.socket() as probe:
            try:
                probe.setsockopt(socket.SOL_SOCKET, SO_BUF_LOCK, 0)
            except OSError:
                self.skipTest("needs Linux 5.14")
        switch = LossySwitch(0.01, 0, 0)
        self.addCleanup(switch.close)
        self.node = self.keep(Member(switch.host(), "--fleet", "one", "--reactors", 2,
                                     "--protected-mode", "no"))
        self.far = switch.host()
        switch.start()
        self.node.start()

    def client(self):
        with self.far.entered():
            return self.enterContext(resp.Client.over(
                socket.create_connection((self.node.place.address, self.node.port), 60)))

    def grown(self, buffer, client=None):
        """The number of clients whose send buffer (tb) or receive buffer (rb) has grown."""
        port = client.sock.getsockname()[1] if client else "*"
        text = self.node.place.run("ss", "-Htnm", "dst", f"{self.far.address}:{port}")
        return sum(int(size) > FIXED for size in re.findall(rf",{buffer}(\d+)", text))

    def grow(self, client):
        self.wait(lambda: client.call("ECHO", "x" * 500_000)
                  and self.grown("tb", client) == self.grown("rb", client) == 1)

    def test_a_quiet_client_returns_its_buffers_only_when_all_places_are_taken(self):
        *others, client = (self.client() for _ in range(PLACES + 1))
        self.grow(client)
        for _ in lib.during(2.5):
            client.call("PING")
        self.assertEqual(self.grown("rb"), 1)
        self.wait(lambda: all(other.call("ECHO", "x" * 20_000) for other in others)
                  and self.grown("rb", client) == 0)
        self.grow(client)

    def test_only_16_busy_clients_get_large_buffers(self):
        clients = [self.client() for _ in range(PLACES + 2)]
        for client in clients:
            client.call("SUBSCRIBE", "c")

        def is_refused():
            self.node.call("PUBLISH", "c", "x" * 400_000)
            for client in clients:
                client.read()
            self.assertLessEqual(self.grown("tb"), PLACES)
            return "net_clients_distant_limited:0" not in self.node.call("INFO", "everything")

        self.wait(lambda: is_refused() and self.grown("tb") > 0)

    def test_a_stop_keeps_the_backlog_of_a_client_that_has_returned_its_buffers(self):
        with socket.socket() as probe:  # net.core.wmem_max limits this buffer
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1_200_000)
            room = probe.getsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF)
        messages = [f"{i:010000}" for i in range(room // 16000)]
        clients = [self.client() for _ in range(PLACES)]
        for client in clients:
            client.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
            client.call("SUBSCRIBE", "c")
        for message in messages:
            self.assertEqual(self.node.call("PUBLISH", "c", message), PLACES)
        time.sleep(3)  # the clients take all places, and then stall
        self.wait(lambda: self.grown("rb") < PLACES)
        returned = [client for client in clients if self.grown("rb", client) == 0]
        self.assertTrue(returned)
        self.assertEqual(self.node.stop(), 0)
        for client in returned:
            self.assertTrue([client.read()[2] for _ in messages] == messages)


if __name__ == "__main__":
    lib.main()
