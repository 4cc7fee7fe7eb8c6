#!/usr/bin/env python3
# test: group=waiting load=60 jobs=quick,asan-nightly,tsan-nightly
"""CONFIG SET reads certificates while a node goes on, also when their disk does not answer. A pipe
is such a disk: who opens it waits for somebody at the other end."""
import os
import socket
import subprocess
import threading

import lib
from lib import resp
from lib.daemon import START_S, Node, free_port


class SlowKeys(lib.Case):
    def setUp(self):
        self.node = Node("--reactors", "1", "--tls-port", free_port(), "--tls-auth-clients", "no")
        self.keep(self.node)
        self.cert, key = (os.path.join(self.node.dir, name) for name in ("own.crt", "own.key"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=own", "-days", "2",
                        "-keyout", key, "-out", self.cert], check=True, capture_output=True)
        self.pipe = os.path.join(self.node.dir, "pipe")
        os.mkfifo(self.pipe)
        self.node.start("--tls-cert-file", self.cert, "--tls-key-file", key,
                        "--tls-ca-cert-file", self.cert)

    def client(self):
        s = socket.create_connection((self.node.address, self.node.port), timeout=START_S)
        self.addCleanup(s.close)
        return s

    def hang(self):
        """A client whose CONFIG SET waits for the pipe, and what it sent behind that."""
        s = self.client()
        s.sendall(f"CONFIG SET tls-cert-file {self.pipe} timeout 77\r\nPING\r\n".encode())
        self.wait(lambda: "still being read" in self.node.call("config", "set", "tls-cert-file",
                                                               self.cert), START_S)
        return s

    def let_go(self):
        with open(self.pipe, "wb"):
            pass

    def test_others_are_answered_and_a_broken_file_changes_nothing(self):
        s = self.hang()
        for _ in range(10):
            self.assertEqual(self.node.call("ping"), "PONG")
        self.assertEqual(self.node.call("config", "set", "timeout", "5"), "OK")
        self.let_go()
        with s.makefile("rb") as f:
            said = resp.read_plain(f)
            self.assertIn("(possibly related to argument 'tls-cert-file') - Unable to update TLS",
                          said)
            self.assertIn(self.pipe, said)
            self.assertEqual(resp.read_plain(f), "PONG")
        self.assertEqual(self.node.call("config", "get", "timeout"), ["timeout", "5"])
        self.assertEqual(self.node.call("config", "set", "tls-cert-file", self.cert), "OK")

    def test_what_stands_behind_it_waits_in_a_transaction_too(self):
        s = self.client()
        s.sendall(f"MULTI\r\nCONFIG SET tls-cert-file {self.cert}\r\nPING\r\n"
                  "CONFIG SET tls-cert-file /none\r\nECHO z\r\nEXEC\r\nECHO last\r\n".encode())
        with s.makefile("rb") as f:
            replies = [resp.read_plain(f) for _ in range(7)]
        self.assertEqual(replies[:5], ["OK"] + 4 * ["QUEUED"])
        ok, pong, failed, echo = replies[5]
        self.assertEqual((ok, pong, echo, replies[6]), ("OK", "PONG", "z", "last"))
        self.assertIn("tls-cert-file '/none': No such file or directory", failed)

    def test_who_leaves_meanwhile_is_forgotten(self):
        self.hang().close()
        threading.Timer(0.3, self.let_go).start()

        def is_accepted():
            said = self.node.call("config", "set", "tls-cert-file", self.cert)
            self.assertRegex(said, "^OK$|still being read")
            return said == "OK"
        self.wait(is_accepted, START_S)

    def test_a_node_stops_while_it_waits(self):
        self.hang()
        self.assertEqual(self.node.stop(), 0)


if __name__ == "__main__":
    lib.main()
