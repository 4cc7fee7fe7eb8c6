#!/usr/bin/env python3
# test: group=waiting load=75 jobs=quick,asan,tsan
"""What probes send and accept, and what their results do to an instance."""
import http.server
import pathlib
import socket
import socketserver
import ssl
import struct
import subprocess
import tempfile
import threading
import time
import unittest.mock
import urllib.parse

import lib
from lib.consul_case import ConsulCase
from lib.discovery_case import HEARSAYD, WebPage, host, instances

UNTRUSTED = "the TLS handshake or the certificate check failed"
NOT_SERVING = "the gRPC server does not report SERVING"


class Grpc(socketserver.StreamRequestHandler):
    """Just enough HTTP/2 for one health request. It knows the services "", up... and down."""
    status = b"\x88"  # the header ":status: 200"

    def send(self, kind, flags, stream, payload=b""):
        self.wfile.write(struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload)

    def handle(self):
        data, headers, settings, end_stream, end_headers = 0, 1, 4, 1, 4
        self.rfile.read(24)
        self.send(settings, 0, 0)
        body = b""
        while len(head := self.rfile.read(9)) == 9:
            word, flags, stream = struct.unpack(">IBI", head)
            payload = self.rfile.read(word >> 8)
            if word & 255 != data:
                continue
            body += payload
            if not flags & end_stream:
                continue
            status = {b"\0\0\0\0\0": 1, b"\0\0\0\0\x06\x0a\x04down": 2,
                      b"\0\0\0\0\xcb\x0a\xc8\x01" + b"up" * 100: 1}.get(body)
            self.send(headers, end_headers, stream, self.status)
            if status:
                self.send(data, 0, stream, bytes([0, 0, 0, 0, 2, 8, status]))
            self.send(headers, end_headers | end_stream, stream,
                      b"\0\x0bgrpc-status\x01" + (b"0" if status else b"5"))


class Redirects(http.server.BaseHTTPRequestHandler):
    """/STATUS/URL redirects. /want/TEXT passes if TEXT is the method, body and credentials."""

    def do_PUT(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        _, step, rest = self.path.split("/", 2)
        got = f"{self.command},{body},{self.headers.get('Authorization', '')}"
        got += ",empty" if self.headers.get("X-E") == "" else ""
        self.send_response(int(step) if step != "want" else 200 if got == rest else 400)
        self.send_header("Location", urllib.parse.unquote(rest) or self.path)
        self.end_headers()

    do_GET = do_PUT

    def log_message(self, *_):
        pass


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = socket.SOMAXCONN

    def handle_error(self, *_):
        pass  # a check has refused the certificate, or has closed early


class Checks(ConsulCase):
    def setUp(self):
        super().setUp()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def serve(self, port, handler, tls=None):
        server = self.enterContext(Server(("", port), handler))
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(server.shutdown)

    def certified(self, name, protocol="http/1.1"):
        """A server's context. Its certificate is its own authority, in the file `name`."""
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj",
                        f"/CN={name}", "-addext", f"subjectAltName=DNS:localhost,DNS:{name}",
                        "-keyout", "key", "-out", name], cwd=self.folder, capture_output=True,
                       check=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.folder / name, self.folder / "key")
        tls.set_alpn_protocols([protocol])
        return tls

    def expect_lines(self, lines):
        node = self.member(1, *(f"--service={name} 1 {how}" for name, (how, _) in lines.items()))
        self.becomes(lambda: instances(node), {f"{n}:1": end for n, (_, end) in lines.items()})

    def restored(self, fields, *args, **more):
        """A member that starts with these registrations."""
        node = self.agent(1, *args, **more)
        node.stop()
        node.file = pathlib.Path(node.dir, "nodes.conf.services")
        node.file.write_text("\n".join(["hearsay-services 2", *fields.split(), "end\n"]))
        node.file.chmod(0o644)
        return node.start()

    def test_grpc(self):
        self.serve(9000, Grpc)
        self.serve(9001, Grpc, self.certified("rpc", "h2"))
        self.expect_lines({
            "all": ("grpc://127.0.0.1:9000", "passing"),
            "long": ("grpc://:9000/" + "up" * 100, "passing"),
            "down": ("grpc://localhost:9000/down", NOT_SERVING),
            "unknown": ("grpc://localhost:9000/other", NOT_SERVING),
            "closed": ("grpc://localhost:1", "connection refused"),
            "tls": (f"grpcs://localhost:9001 ca={self.folder}/rpc", "passing"),
            "any": ("grpcs://localhost:9001 verify=no", "passing"),
            "untrusted": ("grpcs://localhost:9001", UNTRUSTED)})

    def test_status_429_is_no_warning_in_grpc(self):
        class Busy(Grpc):
            status = b"\x08\x03429"

        self.serve(9000, Busy)
        node = self.agent(1, "--service", "api", 1, "grpc://:9000")
        self.becomes(lambda: instances(node),
                     {"api:1": "HTTP status 429 in place of a gRPC health status"})
        self.assertEqual(node.api.health("api"), {"api": ["passing", "critical"]})

    def test_https_trusts_the_bundle_and_the_directory_or_only_its_own_file(self):
        for port, name in enumerate(["bundled", "hashed.pem", "own"], 9001):
            self.serve(port, WebPage, self.certified(name))
        subprocess.run(["openssl", "rehash", self.folder], capture_output=True, check=True)
        self.enterContext(unittest.mock.patch.dict(
            "os.environ", SSL_CERT_FILE=f"{self.folder}/bundled", SSL_CERT_DIR=str(self.folder)))
        own = f" ca={self.folder}/own"
        self.expect_lines({
            "bundled": ("https://localhost:9001/", "passing"),
            "hashed": ("https://localhost:9002/", "passing"),
            "own": ("https://localhost:9003/" + own, "passing"),
            "untrusted": ("https://localhost:9003/", UNTRUSTED),
            "not-bundled": ("https://localhost:9001/" + own, UNTRUSTED),
            "not-hashed": ("https://localhost:9002/" + own, UNTRUSTED),
            "misnamed": ("https://127.0.0.1:9003/" + own, UNTRUSTED),
            "cut": ("https://localhost:9003/cut" + own, "passing")})

    def test_consuls_forms_of_targets_and_redirects(self):
        self.serve(9000, Redirects)
        self.serve(9001, Redirects, self.certified("web.example"))
        base = "method=PUT body=x header=Authorization:s redirects=yes http=http://127.0.0.1:9000"
        named = f"ca={self.folder}/web.example server-name="
        checks = {
            "bare": ("tcp=:9000", "passing"),
            "any": ("tcp=[::]:9000", "passing"),
            "any-http": ("http=http://[::]:9000/want/GET,,", "passing"),
            "header": ("header=X-E:%20 http=http://:9000/want/GET,,,empty", "passing"),
            "empty": ("http=http://:9000/want/GET,,", "passing"),
            "brackets": ("http=http://[127.0.0.1]:9000/want/GET,,", "passing"),
            "see-other": (base + "/303//want/GET,,s", "passing"),
            "repeat": (base + "/307//want/PUT,x,s", "passing"),
            "foreign": (base + "/308/http://localhost:9000/want/PUT,x,", "passing"),
            "closed": (base + "/302/http://127.0.0.1:1/", "connection refused"),
            "endless": (base + "/302/", "HTTP status 302"),
            "named": ("http=https://127.0.0.1:9001/302//want/GET,, redirects=yes "
                      f"{named}web.example", "passing"),
            "handshake": (f"tcp=:9001 tls=yes {named}web.example", "passing"),
            "misnamed": (f"tcp=:9001 tls=yes {named}other.example", UNTRUSTED)}
        node = self.restored(" ".join(f"service={name} id={name} port=1 check={name} {how}"
                                      for name, (how, _) in checks.items()))
        self.becomes(lambda: instances(node), {f"{n}:1": end for n, (_, end) in checks.items()})

    def test_only_failed_probes_deregister_and_they_need_no_member_list(self):
        probes = []

        class Flapping(WebPage):
            def do_GET(self):
                probes.append(self.path)
                self.path = "/sick" if len(probes) in (2, 4, 6, 9, 14, 23, 40) else "/"
                super().do_GET()

        self.serve(9000, Flapping)
        every = "interval=50 timeout=60000 deregister-after=1000"
        node = self.restored(
            f"service=a id=flaps port=1 check=a http=http://127.0.0.1:9000/ {every} "
            f"service=a id=waits port=1 check=b tcp= {every} "
            "service=a id=dead port=1 check=c tcp=:1 interval=3600000 deregister-after=200",
            "--bind", "*", "--bus-allow", "private", "--service-hold-time", "1h",
            "--join", "192.0.2.1:1")
        self.wait(lambda: len(probes) > 75 and "id=dead" not in node.file.read_text(), 60)
        self.assertEqual(node.read_log().count("Deregistered"), 1)
        self.assertIn("has been flapping", node.read_log())

    def test_a_check_of_the_member_withdraws_all_its_instances_on_other_members(self):
        node = self.restored("service= id= check=disk ttl=3600000 result=000 added=yes",
                             "--service", "db", 1, "none")
        self.assertEqual(node.file.stat().st_mode & 0o777, 0o600)
        other = self.member(2)
        self.ready(node)
        node.api.register(Name="web", Port=2)
        self.becomes(lambda: instances(other), {"db:1": "passing", "web:2": "passing"})
        node.api.put("check/fail/disk")
        self.assertEqual(node.file.stat().st_mode & 0o777, 0o600)
        failed = "the application reports a failure"
        self.becomes(lambda: instances(other), {"db:1": failed, "web:2": failed})

    def test_a_silent_name_server_costs_one_thread_for_each_name(self):
        silent = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        silent.bind(("127.0.0.53", 53))
        self.serve(9000, WebPage)
        for name, text in {"resolv.conf": "nameserver 127.0.0.53\noptions timeout:30 attempts:5\n",
                           "hosts": "127.0.0.1 own.test\n",
                           "nsswitch.conf": "hosts: files dns\n"}.items():
            (self.folder / name).write_text(text)
        mounts = f'for f in {self.folder}/*; do mount --bind $f /etc/${{f##*/}}; done; exec "$@"'
        node = self.node(
            "--fleet", "prod", "--service=own 1 http://own.test:9000/ interval=50ms",
            *(f"--service=s{i} 1 http://s{i % 2}.test/ interval=50ms timeout=50ms"
              for i in range(4)),
            address=host(1), port=7000,
            program=("unshare", "-m", "sh", "-ec", mounts, "sh", HEARSAYD)).start()
        expected = {"own:1": "passing",
                    **{f"s{i}:1": "the host name does not resolve" for i in range(4)}}
        self.becomes(lambda: instances(node), expected)
        time.sleep(1)  # twenty further probes of each check
        self.assertEqual(instances(node), expected)
        names = subprocess.run(f"cat /proc/{node.process.pid}/task/*/comm", shell=True, text=True,
                               capture_output=True, check=False).stdout
        self.assertIn(names.count("hs-check-name"), (2, 3))
        node.process.terminate()
        self.assertEqual(node.process.wait(20), 0)

    def test_lines_that_differ_in_their_address_are_different_instances(self):
        lines = ["1 none address=a", "1 none address=b", "2 none address=a", "2 none address=b",
                 "1 none", "1 none address=b tag=last"]
        node = self.agent(1, *(f"--service=db {line}" for line in lines))
        self.ready(node)
        self.assertEqual({key: s["Tags"] for key, s in node.api.get("agent/services").items()},
                         {"db": [], "db:b:1": ["last"], "db:2": [], "db:b:2": [], "db::1": []})

    def test_bad_options_are_named(self):
        for options, why in [("fall=0", "from 1"), ("rise=x", "from 1"), ("ca=x", "https://"),
                             ("https://a/ ca=/missing", "/missing: No such file"),
                             ("https://a/ ca=/", "directory"), ("grpc://a", "HOST:PORT"),
                             ("grpc://a:1 verify=no", "grpcs://")]:
            done = subprocess.run([HEARSAYD, "-", "--check-config"], input=f"service a 1 {options}",
                                  capture_output=True, text=True, check=False)
            self.assertEqual((done.returncode, why in done.stderr), (1, True), done.stderr)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
