#!/usr/bin/env python3
# test: group=waiting load=75 jobs=rest,asan-nightly,tsan-nightly
# may skip: a sanitizer has a heap of its own
"""Consul's HTTP API with too many, silent, slow and flooding clients."""
import itertools
import os
import resource
import socket
import threading
import time
import unittest

import lib
from lib.consul_case import CONSUL_PORT, ConsulCase
from lib.daemon import limit_files
from lib.discovery_case import WEB, answers, host, hosts, metric

QUERIES_MAX, CONNECTIONS_MAX = 4096, 4128
LONG = {"TTL": "1h", "Status": "passing"}
LARGE_READ = b"GET /v1/health/service/large HTTP/1.1\r\n\r\n"
UPLOAD = b"PUT /v1/agent/service/register HTTP/1.1\r\nContent-Length: 131072\r\n\r\n{"
OVERDUE_S = 10
FLOOD_S = 4  # longer than the node timeout
STEP_MAX_S = 10  # allows for a loaded machine; a stalled client lasts 120 s


class Limits(ConsulCase):
    def setUp(self):
        resource.setrlimit(resource.RLIMIT_NOFILE,
                           [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
        self.server = self.agent(1, "--maxclients", 16, "--cluster-nodes-max", 32)
        self.api = self.server.api
        self.ready(self.server)

    def client(self, request, member=1):
        """The kernel buffers little for this client, so a reply that it leaves unread stalls."""
        client = self.enterContext(socket.socket())
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)
        client.settimeout(60)
        client.connect((host(member), CONSUL_PORT))
        client.sendall(request)
        return client

    def blocking_query(self, name):
        path = f"health/service/{name}"
        return f"GET /v1/{path}?index={self.api.indexed(path)[0]} HTTP/1.1\r\n\r\n".encode()

    def limited(self, limit):
        return metric(self.server, f'hearsay_consul_limited_total{{limit="{limit}"}}')

    def sockets(self):
        return len(os.listdir(f"/proc/{self.server.process.pid}/fd"))

    def register_large(self):
        """Each check repeats the tag, which JSON escapes, so the reply has about 2.4 MB."""
        self.api.register(Name="large", Tags=["\1" * 4000], Checks=[LONG] * 100)

    def test_blocking_queries_leave_room_for_writes_and_a_client_that_leaves_is_freed(self):
        query, before = self.blocking_query("web"), self.sockets()
        first = [self.client(query) for _ in range(100)]
        others = [self.client(query) for _ in range(QUERIES_MAX - 100 + 1)]
        self.becomes(lambda: self.limited("queries"), 1)
        self.assertIn(b" 429 ", self.client(query).recv(999))
        self.assertIn("consul-port has just refused", str(self.server.call("HEARSAY", "STATUS")))
        self.api.register(Name="other")
        self.assertEqual(list(self.api.health("other")), ["other"])
        for client in others:
            client.close()
        self.wait(lambda: self.sockets() < before + 110, 60)
        self.api.register(Name="web")
        for client in first:
            self.assertIn(b"200 OK", client.recv(9999))

    @unittest.skipIf(lib.SANITIZED, "a sanitizer has a heap of its own")
    def test_the_memory_of_closed_connections_returns_to_the_kernel(self):
        def resident():
            with open(f"/proc/{self.server.process.pid}/statm", encoding="utf-8") as f:
                return int(f.read().split()[1])

        query, sockets, before = self.blocking_query("web"), self.sockets(), resident()
        clients = [self.client(query) for _ in range(1500)]
        self.wait(lambda: self.sockets() >= sockets + 1490)
        grown = resident() - before
        for client in clients:
            client.close()
        self.wait(lambda: resident() - before < grown / 2, 30)

    def test_the_oldest_unfinished_body_gives_way(self):
        oldest = self.client(UPLOAD)
        self.api.register(Name="before")
        for _ in range(32):
            self.client(UPLOAD)
        self.becomes(lambda: self.limited("bodies"), 1)
        self.api.register(Name="after")
        oldest.sendall(bytes(131071))
        self.assertIn(b" 429 ", oldest.recv(999))

    def test_the_slowest_readers_of_outdated_replies_give_way(self):
        self.register_large()
        readers = []
        for result in ["fail", "pass"] * 16:
            self.api.put(f"check/{result}/service:large:1")
            readers.append(self.client(LARGE_READ))
            self.assertIn(b"200 OK", readers[-1].recv(99))
        self.assertIn(self.limited("replies"), range(1, 8))
        self.assertLess(sum(map(len, iter(lambda: readers[0].recv(9999), b""))), 2_000_000)

    def test_the_time_to_read_a_cached_list_counts_from_the_request(self):
        """The list has 1,088 instances and about 4 MB, so a dozen variants exhaust the memory."""
        for i in range(2, 19):
            self.member(i, *(f"--service=web {port} none tag=t meta.k={chr(1) * 500}"
                             for port in range(1, 65)))
        self.becomes(lambda: len(self.api.get("catalog/service/web")), 1088)
        self.becomes(lambda: len(self.api.get("health/service/web?passing")), 1088)
        repeats = itertools.count(1)

        def stall(tags_n):
            client = self.client(
                f"GET /v1/health/service/web?passing{'&tag=t' * tags_n} HTTP/1.0\r\n\r\n".encode())
            self.assertIn(b"200 OK", client.recv(99))
            return client

        for _ in range(6):
            stall(next(repeats))
        time.sleep(OVERDUE_S)
        self.assertEqual(self.limited("replies"), 0)
        reader = stall(0)
        self.wait(lambda: stall(next(repeats)) and self.limited("replies") > 0)
        self.assertTrue(b"".join(iter(lambda: reader.recv(1 << 20), b"")).endswith(b"}]}]"))

    def test_a_flood_causes_no_suspicion_and_stops_neither_dns_nor_checks(self):
        peers = [self.member(2), self.member(3)]
        self.settle([self.server, *peers])
        self.register_large()
        waiter = self.client(self.blocking_query("late"))
        self.api.register(Name="churn")
        stalls = itertools.cycle([b"", b"GET /v1/"] * 20 + [UPLOAD, LARGE_READ])
        stalled = [self.client(next(stalls)) for _ in range(CONNECTIONS_MAX + 100)]
        self.assertIn(b" 429 ", stalled[0].recv(999))
        self.assertGreater(self.limited("connections"), 0)
        done = threading.Event()
        self.addCleanup(done.set)

        def flood(request):
            for i in itertools.takewhile(lambda _: not done.is_set(), itertools.count()):
                request(i)
        floods = [self.later(flood, request) for request in (
            lambda i: self.api.get(f"health/state/critical?node-meta=uncached:{i}"),
            lambda _: self.api.get("health/state/critical"),
            lambda i: self.api.register(Name="churn", Tags=[str(i)]),
            lambda _: self.api.call("PUT", "agent/service/register", "[" + "1," * 60000))]

        def all_resolve(*numbers):
            start = time.monotonic()
            for node in self.server, *peers:
                self.resolves(node, *numbers)
            self.assertLess(time.monotonic() - start, STEP_MAX_S)
        for _ in lib.during(FLOOD_S):
            self.api.register(Name="web", Checks=[
                {"HTTP": f"http://{host(9)}:8080/", "Interval": "100ms"}, {"TTL": "1h"}])
            self.api.put("check/update/service:web:2", {"Status": "passing"})
            self.assertEqual(answers(self.server, WEB), hosts())
            web = self.web(9)
            all_resolve(1)
            web.stop()
            all_resolve()
            self.api.put("service/deregister/web")
        done.set()
        for ended in floods:
            ended.result()
        self.api.register(Name="late")
        self.assertIn(b"200 OK", waiter.recv(999))
        self.assertEqual([metric(peer, "hearsay_core_pfail_total") for peer in peers], [0, 0])

    def test_every_size_of_request_gets_a_status(self):
        def status(tags_n=1, tag="t", headers=""):
            query = "&".join([f"tag={tag}"] * tags_n)
            request = f"GET /v1/health/service/web?{query} HTTP/1.1\r\n{headers}\r\n"
            with socket.create_connection((host(1), CONSUL_PORT), STEP_MAX_S) as client:
                try:
                    client.sendall(request.encode())
                    return client.recv(12)[9:].decode()
                except ConnectionError:
                    return ""
        self.assertEqual([status(n) for n in (100, 101, 1000)], ["200", "414", "414"])
        self.assertEqual(status(100, "t" * 74), "200")
        self.assertEqual(status(headers=f"a: {'b' * 30000}\r\n"), "200")
        self.assertEqual(status(headers=f"Cookie: a={'b' * 15000}\r\n"), "200")
        for n in range(0, 40000, 97):
            for request in ((1, "t" * n), (100, "t" * (n // 100)), (100, "t", f"a: {'b' * n}\r\n"),
                            (1, "t", "a: b\r\n" * (n // 50)),
                            (1, "t", f"Cookie: {'a=b; ' * (n // 50)}\r\n")):
                self.assertIn(status(*request), ("200", "414", "431"), n)

    def test_a_low_limit_of_files_leaves_room_for_queries_and_members(self):
        node = self.agent(2, "--cluster-nodes-max", 16384, seed=2, preexec_fn=limit_files(4096))
        self.ready(node)
        self.api = node.api
        request = self.blocking_query("web")
        waiters = [self.client(request, 2) for _ in range(1000)]
        self.api.register(Name="web")
        self.assertEqual({waiter.recv(12) for waiter in waiters}, {b"HTTP/1.1 200"})
        self.assertNotIn("dropped a client", node.read_log())


if __name__ == "__main__":
    lib.main(needs_namespace=True)
