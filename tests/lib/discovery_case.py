"""What the discovery tests share. Each file runs in its own network namespace, where member i has
the address 127.0.1.i and fixed ports."""
import http.server
import json
import socket
import socketserver
import subprocess
import threading
import time
import urllib.request

from lib.daemon import HEARSAYD, Node
from lib.fleet_case import CTL, FleetCase, members

PORT, DNS_PORT, HTTP_PORT, WEB_PORT = 7000, 8600, 9379, 8080
WEB = "web.service.hearsay"
RAW_REPLIES = {"/cut": b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nshort",
               "/junk": b"SSH-2.0-server\r\n",
               "/chunks": b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
                          b"1\r\nx\r\n0\r\n\r\n"}


def host(i):
    return f"127.0.1.{i}"


def hosts(*numbers):
    return sorted(map(host, numbers))


def get(url, **headers):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(urllib.request.Request(url, headers=headers), timeout=30) as reply:
        return reply.read().decode()


def api(node, path, **headers):
    return json.loads(get(f"http://{node.address}:{HTTP_PORT}/api/{path}", **headers))


def metric(node, name):
    lines = get(f"http://{node.address}:{HTTP_PORT}/metrics").splitlines()
    return next((float(line.split()[-1]) for line in lines if line.startswith(name + " ")), None)


def dig(address, *words, port=DNS_PORT):
    return subprocess.run(["dig", f"@{address}", "-p", str(port), "+tries=1", "+time=20", *words],
                          capture_output=True, text=True, check=False).stdout


def answers(node, *words):
    return sorted(dig(node.address, "+short", *words).splitlines())


def status(node, *words):
    return dig(node.address, *words).partition("status: ")[2].partition(",")[0]


def ctl_command(node, *words):
    return [CTL, "-h", node.address, "-p", str(node.port), *words]


def ctl(node, *words):
    return subprocess.run(ctl_command(node, *words), capture_output=True, text=True, timeout=60,
                          check=False)


def instances(node):
    """{"NAME:PORT": the error, or else the state}; empty while the node has no list."""
    reply = node.call("HEARSAY", "SERVICES")
    rows = [dict(zip(row[::2], row[1::2])) for row in reply] if isinstance(reply, list) else []
    return {f"{row['service']}:{row['port']}": row["error"] or row["state"] for row in rows}


class WebPage(http.server.BaseHTTPRequestHandler):
    """Answers with a metric that names the server's address, or misbehaves as the path says."""

    def do_GET(self):
        try:
            if self.path == "/hang":
                self.rfile.read()
                return
            if self.path in RAW_REPLIES:
                self.wfile.write(RAW_REPLIES[self.path])
                return
            if self.path == "/slow":
                time.sleep(2.5)
            is_misnamed = self.path == "/named" and self.headers["Host"] != "web.example"
            self.send_response(503 if self.path == "/sick" or is_misnamed else 200)
            self.end_headers()
            self.wfile.write(f'web{{at="{self.server.server_address[0]}"}} 1\n'.encode())
            while self.path == "/endless":
                self.wfile.write(bytes(1 << 16))
        except OSError:
            pass  # the check has given up

    def do_POST(self):
        """Redirects to a page for GET, if the request has a length and the type in its path."""
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        is_right = ("Content-Length" in self.headers
                    and self.path == "/" + self.headers.get("Content-Type", "untyped"))
        self.send_response(303 if is_right else 400)
        self.send_header("Location", "/")
        self.end_headers()

    def log_message(self, *_):
        pass


class Web(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = socket.SOMAXCONN

    def __init__(self, address, tls=None):
        super().__init__((address, WEB_PORT), WebPage)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def stop(self):
        self.shutdown()
        self.server_close()


class Member(Node):
    """A node on a host. Unlike other test nodes, it has the default `bind`, port and timeouts."""

    def __init__(self, place, *args):
        super().__init__(port=6379)
        self.place, self.inside, self.args = place, place.inside, ["--dir", self.dir, *args]

    def client(self):
        with self.place.entered():
            return super().client()

    def dns(self, kind="A"):
        """The sorted addresses of the web service, or the status of a refusal."""
        reply = self.place.run("dig", "@127.0.0.1", "-p", str(DNS_PORT), "+tries=1", "+time=20",
                               "+noall", "+comments", "+answer", WEB, kind)
        status = reply.partition("status: ")[2].partition(",")[0]
        found = sorted(line.split()[-1] for line in reply.splitlines() if line[:1] not in ";")
        return found if status == "NOERROR" else status

    def addresses(self):
        return sorted(m["ip"] for m in members(self) if m["state"] == "ok")


class DiscoveryCase(FleetCase):
    def member(self, i, *args, seed=1, file=(), cluster="--fleet", **popen):
        # Only a fleet's outgoing connections follow `bind`.
        source = [] if cluster == "--fleet" else ["--bind-source-addr", host(i)]
        return self.node(cluster, "prod", "--name", f"m{i}", *source,
                         "--protected-mode", "no", "--dns-port", DNS_PORT, "--dns-bind", host(i),
                         "--metrics-port", HTTP_PORT, "--metrics-bind", host(i),
                         "--service-check-interval", "200ms",
                         *(["--join", f"{host(seed)}:{PORT}"] if i != seed else []), *args,
                         address=host(i), port=PORT, program=(HEARSAYD, *file), **popen).start()

    def web(self, i, tls=None):
        server = Web(host(i), tls)
        self.addCleanup(server.stop)
        return server

    def becomes(self, read, expected):
        self.wait(lambda: read() == expected, 60, lambda: f"{read()!r} becomes {expected!r}")

    def resolves(self, node, *numbers):
        self.becomes(lambda: answers(node, WEB), hosts(*numbers))
