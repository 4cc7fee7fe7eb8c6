#!/usr/bin/env python3
# test: group=waiting load=25 jobs=quick,asan,tsan-nightly
"""status, why and keys ask for a part of a fleet, and print the same as from the whole list."""
import pathlib
import re
import select
import signal
import socket
import socketserver
import subprocess
import tempfile
import threading
import types

import lib
from lib import CTL
from lib.discovery_case import PORT, DiscoveryCase, ctl, host
from lib.fleet_case import my_id

MEMBERS = 24
ROW_BYTES = 150


class Relay(socketserver.BaseRequestHandler):
    """Counts the bytes of the replies. It can remove each selection, so that all is listed."""

    def handle(self):
        with socket.create_connection((self.server.target, PORT)) as node:
            while True:
                source = select.select([self.request, node], [], [])[0][0]
                data = source.recv(1 << 16)
                if not data:
                    return
                if source is node:
                    self.server.bytes_n += len(data)
                    self.request.sendall(data)
                elif self.server.wants_all and re.search(b"BRIEF|OTHERKEYS", data):
                    node.sendall(b"\r\n".join([b"*2", *data.split(b"\r\n")[1:5], b""]))
                else:
                    node.sendall(data)


class BriefReplies(DiscoveryCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.keys = {name: subprocess.check_output([CTL, "keygen"], text=True) for name in "ab"}
        self.relay = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay))
        threading.Thread(target=self.relay.serve_forever, daemon=True).start()
        self.addCleanup(self.relay.shutdown)

    def key_file(self, names):
        path = self.home / names
        path.touch(0o600)
        path.write_text("".join(self.keys[name] for name in names))
        return path

    def keyed(self, i, names="a"):
        return self.member(i, "--cluster-key-file", self.key_file(names))

    def outcome(self, words, wants_all):
        self.relay.wants_all, self.relay.bytes_n = wants_all, 0
        done = ctl(types.SimpleNamespace(address="127.0.0.1", port=self.relay.server_address[1]),
                   *words.split())
        return done.returncode, re.sub(r"[\d.]+ (ms|s)\b *", "", done.stdout), done.stderr

    def compare(self, words, shown, is_shorter=True):
        """The fleet may change between two calls, so they have to agree only once."""
        def agree():
            whole, whole_n = self.outcome(words, True), self.relay.bytes_n
            part = self.outcome(words, False)
            return (part == whole and re.search(shown, part[1] + part[2])
                    and (not is_shorter or self.relay.bytes_n < whole_n - 2 * ROW_BYTES))

        self.wait(agree, 30, lambda: f"{words}: {self.outcome(words, False)} equals "
                                     f"{self.outcome(words, True)}")

    def test_the_output_is_that_of_the_whole_list(self):
        nodes = {i: self.keyed(i) for i in (1, *range(MEMBERS, 1, -1))}
        node, plain = nodes[1], nodes[2]
        self.settle(list(nodes.values()))
        self.assertEqual(ctl(nodes[3], "leave").returncode, 0)
        nodes[4].stop(signal.SIGKILL)
        self.wait(lambda: node.call("HEARSAY", "MEMBERS", "STATE", "fail"))
        # Only some members get the reports that lead to a verdict.
        self.relay.target = self.wait(lambda: next(
            (n.address for i, n in nodes.items()
             if i not in (3, 4) and "REPORTED BY" in ctl(n, "why", "m4").stdout), None))
        self.compare("why m4", r"REPORTED BY.*(\n\w+ +127\S+ .*)+\n$")
        self.relay.target = node.address
        self.compare("status", rf"(?s)Nodes:    {MEMBERS}, 1 left, 1 fail.*and 8 more nodes")
        for name in "m2", my_id(plain)[:8].upper(), f"{host(2)}:{PORT}":
            self.compare(f"why {name}", "Name: +m2")
        self.compare("why m99", "no node matches")
        self.compare("keys", rf"(?s){MEMBERS - 1} of {MEMBERS - 1}.*m3 .* is not checked")
        self.compare(f"keys --expect {self.key_file('a')} --json", '"differing": ?\\[\\]')
        self.compare(f"keys --expect {self.key_file('b')}", "has other keys", is_shorter=False)
        self.keyed(MEMBERS + 1, "ab")
        self.compare("keys --json", rf'"lacking": ?\[[^\]]*{host(2)}', is_shorter=False)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
