#!/usr/bin/env python3
# test: group=waiting load=40 jobs=quick
"""Under the seccomp profile, guards resolve names through DNS and use TLS, as in the chart.

The test has its own network and mounts, and is its own name server."""
import pathlib
import signal
import socketserver
import subprocess
import tempfile
import threading

import seccomp
import lib
from test_seccomp import PROFILE, Node, under


class NameServer(socketserver.BaseRequestHandler):
    """Every name has the address 127.0.0.1, and no IPv6 address."""

    def handle(self):
        query, sock = self.request
        end = query.index(0, 12) + 5
        wants_ipv4 = query[end - 4:end - 2] == b"\0\1"
        header = query[:2] + b"\x81\x80\0\1\0" + bytes([wants_ipv4]) + bytes(4)
        answer = b"\xc0\x0c\0\1\0\1\0\0\0\5\0\4\x7f\0\0\1" if wants_ipv4 else b""
        sock.sendto(header + query[12:end] + answer, self.client_address)


class Network(lib.Case):
    def setUp(self):
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        self.dir = pathlib.Path(held.name)
        lib.own_mounts()
        for name, text in (("resolv.conf", "nameserver 127.0.0.1"),
                           ("nsswitch.conf", "hosts: dns")):
            (self.dir / name).write_text(text + "\n")
            subprocess.run(["mount", "--bind", self.dir / name, "/etc/" + name], check=True)
            self.addCleanup(subprocess.run, ["umount", "/etc/" + name], check=True)
        names = socketserver.UDPServer(("127.0.0.1", 53), NameServer)
        threading.Thread(target=names.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(names.server_close)
        self.addCleanup(names.shutdown)

    def node(self, *args, **how):
        return self.keep(Node(*args, **how))

    def test_guards_find_their_servers_and_each_other_by_name_over_tls(self):
        authority = lib.certs.Authority(self.dir / "authority")
        crt, key = authority.sign("node")
        tls = ("--tls-cluster", "yes", "--tls-ca-cert-file", authority.crt, "--tls-cert-file", crt,
               "--tls-key-file", key)
        server_port, *ports = (lib.free_port() for _ in range(3))
        server = self.node("--tls-port", server_port, *tls).start()
        self.assertEqual(server.call("cluster", "addslotsrange", 0, 16383), "OK")
        confined = {"preexec_fn": under(PROFILE, seccomp.KILL_PROCESS)}
        guards = [self.node("--tls-port", port, *tls, "--guard", "yes", "--monitor",
                            f"servers.test:{server_port}", "--join", f"guards.test:{ports[0]}",
                            **confined).start() for port in ports]

        def ctl(*words):
            return subprocess.run([lib.CTL, "-u", f"rediss://guards.test:{ports[1]}", "--cacert",
                                   authority.crt, "--cert", crt, "--key", key, *words], text=True,
                                  capture_output=True, timeout=60, check=False, **confined)

        lib.wait_until(lambda: "2 of 2 guards answer" in ctl("check").stdout and
                       ctl("status").returncode == 0, 60, "both guards follow the server")
        self.assertEqual(ctl("pause", "1m").returncode, 0)
        self.assertEqual(guards[0].call("config", "set", "tls-cert-file", crt), "OK")
        guards[1].process.send_signal(signal.SIGHUP)
        self.assertEqual(ctl("resume").returncode, 0)
        for guard in guards:
            self.assertIn("over TLS", guard.read_log())
            self.assertEqual(guard.stop(), 0, guard.read_log())

    def test_the_resolver_runs_under_the_filter(self):
        done = subprocess.run([lib.CTL, "-h", "guards.test", "status"], timeout=60, check=False,
                              preexec_fn=under(PROFILE, seccomp.KILL_PROCESS, ("sendmmsg",)))
        self.assertEqual(done.returncode, -signal.SIGSYS)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
