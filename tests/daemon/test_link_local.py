#!/usr/bin/env python3
# test: group=waiting load=75 jobs=quick,asan-nightly,tsan-nightly
"""bind takes an address that only counts on one interface, as stock servers do: fe80::1%eth0."""
import socket
import subprocess

import lib
from lib.daemon import Node, free_port, meet, run

SCOPED = "fe80::1%lo"


def setUpModule():
    subprocess.run(["ip", "addr", "add", "fe80::1/64", "dev", "lo", "nodad"], check=True)


class LinkLocal(lib.Case):
    def node(self, *args):
        return self.keep(Node(*args)).start()

    def test_both_ports_are_served_there_and_others_are_told_another_address(self):
        node = self.node("--bind", "127.0.0.1", SCOPED, "--protected-mode", "no")
        for port in (node.port, node.port + 10000):
            socket.create_connection((SCOPED, port), timeout=30).close()
        self.assertEqual(node.call("config", "get", "bind"), ["bind", f"127.0.0.1 {SCOPED}"])
        other = self.node()
        meet([other, node], lambda: all(f" 127.0.0.1:{node.port}@" in n.call("cluster", "nodes")
                                        for n in (node, other)))
        node.address = SCOPED
        self.assertRegex(node.call("cluster", "nodes"), f" 127.0.0.1:{node.port}@.* myself,")

    def test_an_interface_that_does_not_exist_is_named_or_passed_over(self):
        node = self.node("--bind", "127.0.0.1", "-fe80::1%nosuch", "-fe80::1%77")
        code, _, err = run("--port", free_port(), "--bind", "fe80::1%nosuch", "--dir", node.dir,
                           "--cluster-config-file", "other.conf")
        self.assertEqual(code, 2)
        self.assertIn("Cannot listen on fe80::1%nosuch: this host has no such interface.", err)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
