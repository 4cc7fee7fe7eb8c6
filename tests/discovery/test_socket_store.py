#!/usr/bin/env python3
# test: group=waiting load=20 jobs=nightly,asan,tsan-nightly
"""What a member's own clients see of a restart under systemd."""
import contextlib
import json
import signal
import socket
import struct
import time
import urllib.error

import lib
from lib.consul_case import CONSUL_PORT, ConsulCase
from lib.discovery_case import DNS_PORT, HTTP_PORT, PORT, WEB, WEB_PORT, answers, get, host, hosts
from lib.systemd import Unit

QUERY = b"\0\1\0\0\0\1" + bytes(6) + b"\3web\7service\7hearsay\0\0\1\0\1"
SERVFAIL = 2


def result_of(reply):
    """The response code, and the number of answers."""
    return reply[3] & 15, struct.unpack(">H", reply[6:8])[0]


class Store(ConsulCase):
    def setUp(self):
        super().setUp()
        service = "--service", "web", WEB_PORT, "none"
        self.first = self.agent(1, *service)
        self.node = self.agent(2, *service, "--fleet-restart-grace", "2min")
        self.node.stop()
        self.unit = self.enterContext(contextlib.closing(Unit(self.node)))
        self.node.start()
        self.wait(self.unit.is_ready)
        self.assertEqual(answers(self.node, WEB), hosts(1, 2))

    def connect(self, port, kind=socket.SOCK_STREAM):
        connection = self.enterContext(socket.socket(type=kind))
        connection.settimeout(60)
        connection.connect((host(2), port))
        return connection

    def test_every_port_waits_for_the_next_process(self):
        for how in signal.SIGUSR2, signal.SIGKILL:
            self.node.stop(how)
            udp, tcp = self.connect(DNS_PORT, socket.SOCK_DGRAM), self.connect(DNS_PORT)
            client = self.connect(PORT)
            for _ in range(100):
                udp.send(QUERY)
            tcp.sendall(struct.pack(">H", len(QUERY)) + QUERY)
            client.sendall(b"HEARSAY SERVICES web\r\n")
            health = self.later(self.node.api.health, "web")
            listed = self.later(get, f"http://{host(2)}:{HTTP_PORT}/api/services")
            self.node.start()
            self.assertEqual({result_of(udp.recv(512)) for _ in range(100)}, {(0, 2)})
            self.assertEqual(result_of(tcp.recv(512)[2:]), (0, 2))
            self.assertEqual(client.recv(4), b"*2\r\n")
            self.assertEqual((len(health.result()), len(json.loads(listed.result()))), (1, 2))
            # The ports open with the checkpoint's list, but readiness also needs a link.
            self.wait(self.unit.is_ready)
            self.assertEqual(get(f"http://{host(2)}:{HTTP_PORT}/readyz")[:2], "ok")

    def test_a_ttl_waits_for_its_queued_heartbeat_and_then_expires(self):
        self.node.api.register(Name="job", Port=80, Check={"TTL": "3s"})
        self.node.api.put("check/pass/service:job")
        self.becomes(lambda: list(self.first.api.health("job", "?passing")), ["job"])
        self.node.api.put("check/pass/service:job")
        self.node.stop(signal.SIGUSR2)
        heartbeat = self.later(self.node.api.put, "check/pass/service:job")
        time.sleep(3)
        index = self.first.api.indexed("health/service/job")[0]
        self.node.start()
        heartbeat.result()
        self.wait(self.unit.is_ready)
        self.assertEqual(self.first.api.indexed("health/service/job")[0], index)
        self.becomes(lambda: list(self.first.api.health("job", "?passing")), [])

    def test_a_stop_ends_a_blocking_query_with_its_answer(self):
        index, before = self.node.api.indexed("health/service/web")
        connection = self.connect(CONSUL_PORT)
        connection.sendall(f"GET /v1/health/service/web?index={index} HTTP/1.1\r\n"
                           "Host: localhost\r\n\r\n".encode())
        self.node.api.get("agent/self")  # the query has been accepted before this one
        self.node.stop()
        head, _, body = connection.makefile(newline="").read().partition("\r\n\r\n")
        self.assertRegex(head, r"(?s)^HTTP/1.1 200.*Connection: close")
        self.assertEqual(body.count('"Service":{'), len(before))

    def test_a_member_without_a_list_is_not_ready_and_ends_the_wait(self):
        self.first.pause()
        self.node.kill()
        udp = self.connect(DNS_PORT, socket.SOCK_DGRAM)
        udp.send(QUERY)
        self.node.start()
        self.assertEqual(result_of(udp.recv(512)), (SERVFAIL, 0))
        with self.assertRaisesRegex(urllib.error.HTTPError, "503"):
            get(f"http://{host(2)}:{HTTP_PORT}/readyz")
        self.assertFalse(self.unit.is_ready())
        self.assertTrue(any("EXTEND_TIMEOUT_USEC" in fields for fields in self.unit.said))
        self.first.resume()
        self.wait(self.unit.is_ready)

    def test_a_failed_start_refuses_clients_and_leaves_the_checkpoint(self):
        self.node.stop(signal.SIGUSR2)
        with socket.create_server((host(2), PORT + 10000)):
            self.assertEqual(self.unit.spawn().wait(60), 2)
        self.becomes(lambda: self.unit.stored, {})
        self.assertRaises(ConnectionRefusedError, self.connect, PORT)
        self.assertIn("Restored the previous", self.node.start().read_log())

    def test_changed_settings_close_the_old_sockets(self):
        self.node.stop(signal.SIGUSR2)
        changed = "--consul-port", 0, "--consul-register", "no", "--dns-port", DNS_PORT + 1
        self.node.start(*changed)
        self.wait(self.unit.is_ready)
        for port in CONSUL_PORT, DNS_PORT:
            self.assertRaises(ConnectionRefusedError, self.connect, port)
        self.node.stop(signal.SIGUSR2)
        self.node.start(*changed, "--dns-bind", "0.0.0.0")
        self.becomes(lambda: len(self.unit.stored), 4)
        socket.create_connection((host(9), DNS_PORT + 1)).close()


if __name__ == "__main__":
    lib.main(needs_namespace=True)
