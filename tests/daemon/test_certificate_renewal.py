#!/usr/bin/env python3
# test: group=waiting load=25 jobs=quick,asan-nightly
"""Every way of loading a certificate refuses one that peers would refuse, and keeps the old one."""
import contextlib
import shutil
import signal
import socket
import ssl
import subprocess

import lib
from lib import certs
from lib.daemon import run
from lib.fleet_case import FleetCase, ctl


def linked(node):
    """When the link to each neighbour was created."""
    links = (dict(zip(link[::2], link[1::2])) for link in node.call("CLUSTER", "LINKS"))
    return {link["node"]: link["create-time"] for link in links}


class Renewal(FleetCase):
    def setUp(self):
        self.ca = certs.Authority(self.directory() / "ca")
        self.files = self.ca.sign("first", file="live")
        self.port = lib.free_port()
        self.other_type = self.ca.dir / "other.key"
        subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", self.other_type],
                       check=True)

    def start(self, *flags):
        files = certs.directives(self.ca, self.files)
        return self.node(*flags, *(f"--{name}={path}" for name, path in files.items())).start()

    def member(self, seed=None, *flags):
        port = lib.free_port()
        node = self.start("--fleet", "test", "--tls-cluster", "yes", "--tls-port", port,
                          *(("--join", f"127.0.0.1:{seed.tls_port}") if seed else ()), *flags)
        node.tls_port = port
        return node

    def install(self, pair):
        for source, target in zip(pair, self.files):
            shutil.copy(source, f"{target}.new")
            shutil.move(f"{target}.new", target)

    def is_shown(self, certificate):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with socket.create_connection(("127.0.0.1", self.port), 30) as raw:
            with context.wrap_socket(raw) as s:
                return s.getpeercert(True) == ssl.PEM_cert_to_DER_cert(certificate)

    def refuses(self, node, usage):
        first = self.files[0].read_text()
        for pair, words in ((self.ca.sign("narrow", usage=usage), "would be refused by peers"),
                            ((self.ca.sign("next")[0], self.other_type), "of another type")):
            self.install(pair)
            self.assertIn(words, node.call("CONFIG", "SET", "tls-cert-file", self.files[0]))
            node.process.send_signal(signal.SIGHUP)
            self.wait(lambda w=words: w in ctl(node, "status").stdout)
            self.assertTrue(self.is_shown(first))
            for mode in ("--check-config",), ():
                code, out, err = run(*node.args, "--dir", self.directory(), *mode)
                self.assertEqual(code, 1, err)
                self.assertIn(words, out + err)
        self.install(self.ca.sign("good", usage="serverAuth,clientAuth"))
        self.assertEqual(node.call("CONFIG", "SET", "tls-cert-file", self.files[0]), "OK")
        self.wait(lambda: self.is_shown(self.files[0].read_text()))

    def test_the_bus(self):
        self.refuses(self.start("--tls-cluster", "yes", "--cluster-port", self.port), "serverAuth")

    def test_a_restart_with_an_unfit_certificate_reports_it_and_recovers(self):
        seed = self.member()
        node = self.member(seed)
        self.settle([seed, node])
        node.stop()
        self.install(self.ca.sign("narrow", usage="serverAuth"))
        node.start()
        self.expect_problem(node, "peers would refuse")
        self.assertIn("certificate-unfit", str(node.call("HEARSAY", "STATUS")))
        self.assertIn("allow clientAuth", node.read_log())
        self.install(self.ca.sign("good"))
        self.wait(lambda: "certificate-unfit" not in str(node.call("HEARSAY", "STATUS")))
        self.settle([seed, node])

    def test_a_seed_needs_an_expected_name(self):
        seed = self.member()
        self.files = self.ca.sign("second")
        node = self.member(seed, "--tls-expected-peer-name", "second")
        self.wait(lambda: "hostname mismatch" in node.read_log())
        self.assertEqual(len(seed.call("HEARSAY", "MEMBERS")), 1)
        self.assertEqual(node.call("CONFIG", "SET", "tls-expected-peer-name", "first second"), "OK")
        self.settle([seed, node])

    def test_a_removed_authority_ends_the_links_and_clients_that_rested_on_it(self):
        old = certs.Authority(self.directory() / "old", "old")
        both, own = self.ca.crt.read_text() + old.crt.read_text(), self.ca.dir / "own"
        self.ca.crt.write_text(both)
        own.write_text(both)
        seed = self.member()
        node = self.member(seed)
        self.files = old.sign("excluded")
        excluded = self.member(seed)
        self.assertEqual(excluded.call("CONFIG", "SET", "tls-ca-cert-file", own), "OK")
        self.settle([seed, node, excluded])
        clients = []
        for pair in self.files, self.ca.sign("client"):
            raw = socket.create_connection(("127.0.0.1", seed.tls_port), 30)
            clients.append(self.ca.context(pair).wrap_socket(raw))
            self.addCleanup(clients[-1].close)
            clients[-1].sendall(b"PING\r\n")
            self.assertEqual(clients[-1].recv(99), b"+PONG\r\n")
        self.wait(lambda: len(linked(seed)) == 2 and len(linked(node)) == 2)
        kept = linked(seed)[node.call("CLUSTER", "MYID")]

        self.ca.crt.write_text(both.removesuffix(old.crt.read_text()))
        seed.process.send_signal(signal.SIGHUP)
        self.assertEqual(node.call("CONFIG", "SET", "tls-ca-cert-file", self.ca.crt), "OK")
        self.wait(lambda: not linked(excluded) and len(linked(seed)) == 1)
        self.assertIn("no longer trusted", seed.read_log())
        self.assertEqual(list(linked(seed).values()), [kept])
        with contextlib.suppress(ConnectionResetError, ssl.SSLEOFError):
            self.assertEqual(clients[0].recv(99), b"")
        clients[1].sendall(b"PING\r\n")
        self.assertEqual(clients[1].recv(99), b"+PONG\r\n")

    def test_the_metrics_port(self):
        self.refuses(self.start("--metrics-tls", "yes", "--metrics-port", self.port), "clientAuth")

    def test_the_metrics_port_beside_a_client_port(self):
        self.refuses(self.start("--metrics-tls", "yes", "--metrics-port", self.port,
                                "--tls-port", lib.free_port()), "clientAuth")

    def test_a_node_with_an_expired_certificate_outlasts_half_a_renewal(self):
        self.install(self.ca.sign("old", until="20210101000000Z"))
        old, node = self.files[0].read_text(), self.start("--tls-port", self.port)
        shutil.move(self.other_type, self.files[1])
        for _ in lib.during(2.5, pause_s=0.1):  # the node reads the files every 2 s
            self.assertTrue(self.is_shown(old))
        self.install(self.ca.sign("new"))
        self.wait(lambda: "are valid now" in node.read_log())
        self.assertTrue(self.is_shown(self.files[0].read_text()))


if __name__ == "__main__":
    lib.main()
