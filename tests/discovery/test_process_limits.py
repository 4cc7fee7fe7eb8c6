#!/usr/bin/env python3
# test: group=waiting load=15 jobs=rest
# may skip: a sanitizer needs its own address space and stack
"""Under a limit of files or memory, a member serves, or says that it cannot."""
import os
import resource
import signal
import socket
import unittest

import lib
from lib import resp
from lib.consul_case import CONSUL_PORT, ConsulCase
from lib.daemon import limit_files, run, with_limit
from lib.discovery_case import answers, host


class Limits(ConsulCase):
    def limited(self, limit, *args):
        node = self.agent(1, "--cluster-nodes-max", 16384, *args)
        node.stop()
        node.popen["preexec_fn"] = limit
        self.ready(node.start())
        return node

    def connect(self, port, request):
        client = self.enterContext(socket.create_connection((host(1), port), 30))
        client.sendall(request)
        return client

    def test_the_files_go_to_whichever_port_needs_them(self):
        node = self.limited(limit_files(512), "--service", "web", 8080, "none")
        self.assertEqual(node.text("CONFIG", "GET", "cluster-nodes-max")[1], "16384")
        index = node.api.indexed("health/service/db")[0]
        query = f"GET /v1/health/service/db?index={index} HTTP/1.1\r\nHost: localhost\r\n\r\n"
        waiters = [self.connect(CONSUL_PORT, query.encode()) for _ in range(300)]
        node.api.register(Name="db")
        self.assertEqual({waiter.recv(12) for waiter in waiters}, {b"HTTP/1.1 200"})
        for waiter in waiters:
            waiter.close()
        self.wait(lambda: len(os.listdir(f"/proc/{node.process.pid}/fd")) < 60)

        operator = self.enterContext(node.client())
        replies = [self.connect(node.port, resp.encode("PING")).recv(5) for _ in range(400)]
        self.assertEqual((set(replies[:300]), replies[-1]), ({b"+PONG"}, b"-ERR "))
        node.api.register(Name="cache")  # needs a connection, and a file for the save
        self.assertEqual(answers(node, "+tcp", "web.service.hearsay"), [host(1)])

        def is_reported():
            self.connect(node.port, b"")  # stays open, in case a lower descriptor has become free
            return "admit further clients" in str(operator.call("HEARSAY", "STATUS"))
        self.wait(is_reported)

    @unittest.skipIf(lib.SANITIZED, "a sanitizer needs its own address space and stack")
    def test_a_limit_of_memory_stops_the_start_or_leaves_the_ports_working(self):
        code, _, error = run("--version", preexec_fn=with_limit(resource.RLIMIT_STACK, 256 << 10))
        self.assertEqual((code, "ulimit -s" in error), (2, True))
        node = self.limited(with_limit(resource.RLIMIT_STACK, 512 << 10),
                            "--consul-service-dir", self.folder(), "--service", "web", 1, "none")
        node.process.send_signal(signal.SIGHUP)
        self.wait(lambda: "Reloaded the services" in node.read_log())
        with open(f"/proc/{node.process.pid}/statm", encoding="ascii") as statm:
            size = int(statm.read().split()[0]) * resource.getpagesize()
        node.stop()
        code, _, error = run(*node.command()[1:], preexec_fn=with_limit(resource.RLIMIT_AS, size))
        self.assertEqual((code, "ulimit -v" in error), (2, True), error)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
