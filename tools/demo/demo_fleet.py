#!/usr/bin/env python3
"""Runs a fleet behind HAProxy, adds, upgrades and kills members under traffic, and prints what the
client saw. HAProxy uses the configuration of the discovery guide."""
import argparse
import contextlib
import http.client
import http.server
import pathlib
import signal
import socketserver
import subprocess
import threading
import time
import typing

from demo import HOST, Trouble
from demo_cluster import WAIT_S, Node, free_ports, kill, report, run, wait_for_all

GUIDE = pathlib.Path(__file__).resolve().parents[2] / "docs/guides/discovery.md"
BACKENDS, WINDOW, PAUSE_S = 8, 40, 0.005


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(str(self.connection.getsockname()[1]).encode())

    def log_message(self, format: str, *args: typing.Any) -> None:
        pass


class Web(socketserver.ThreadingTCPServer):
    """A backend that answers with its own port."""

    def __init__(self) -> None:
        super().__init__((HOST, 0), Page)
        self.port = self.server_address[1]
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def stop(self) -> None:
        self.shutdown()
        self.server_close()


class Client:
    """Sends requests through the proxy. `replies` has each one's backend, or 0 for a failure."""

    def __init__(self, port: int, node: Node) -> None:
        self.port, self.node = port, node
        self.replies: list[int] = []

    def request(self) -> int:
        try:
            with contextlib.closing(http.client.HTTPConnection(HOST, self.port, WAIT_S)) as proxy:
                proxy.request("GET", "/")
                reply = proxy.getresponse()
                return int(reply.read()) if reply.status == 200 else 0
        except (OSError, http.client.HTTPException):
            return 0

    def passing(self) -> set[int]:
        rows = self.node.client.execute_command("HEARSAY", "SERVICES", "web")
        instances = (dict(zip(row[::2], row[1::2])) for row in rows)
        return {instance["port"] for instance in instances if instance["state"] == "passing"}

    def upgrade(self, batches: list[list[Node]]) -> str:
        """Restarts the batches in turn, as `systemctl restart` does, and keeps sending requests."""
        first, ports = len(self.replies), self.passing()
        changes = 0

        def has_returned(node: Node) -> bool:
            nonlocal changes
            self.replies.append(self.request())
            changes += self.passing() != ports
            status = node.client.execute_command("HEARSAY", "STATUS")
            return bool(status[status.index("has-list") + 1])

        for batch in batches:
            for node in batch:
                node.process.send_signal(signal.SIGUSR2)
            while any(node.process.poll() is None for node in batch):
                has_returned(self.node)
            for node in batch:
                node.start()
            wait_for_all(batch, has_returned, "return")
        return (f"{changes} answers changed; "
                f"{self.replies[first:].count(0)} of {len(self.replies) - first} requests failed")

    def follow(self, webs: list[Web]) -> str:
        """Sends requests until hearsay lists exactly these backends, and the proxy uses them."""
        ports, first, began = {web.port for web in webs}, len(self.replies), time.monotonic()
        listed_s = None
        while listed_s is None or len(self.replies) < first + WINDOW or \
                set(self.replies[-WINDOW:]) != ports:
            self.replies.append(self.request())
            if listed_s is None and self.replies[-1] != 0 and self.passing() == ports:
                listed_s = time.monotonic() - began
            if time.monotonic() > began + WAIT_S:
                raise Trouble(f"HAProxy did not use {len(webs)} backends within {WAIT_S} s")
            time.sleep(PAUSE_S)
        return (f"{len(webs)} backends listed after {listed_s:.1f} s; "
                f"{self.replies[first:].count(0)} of {len(self.replies) - first} requests failed")


@contextlib.contextmanager
def haproxy(home: pathlib.Path, port: int, dns_port: int) -> typing.Iterator[None]:
    lines = GUIDE.read_text().partition("```haproxy\n")[2].partition("```")[0]
    (home / "haproxy.cfg").write_text(
        "global\n maxconn 100\ndefaults\n mode http\n timeout connect 5s\n timeout client 1m\n"
        f" timeout server 1m\nfrontend in\n bind {HOST}:{port}\n default_backend web\n"
        + lines.replace(":8600", f":{dns_port}"))
    command = ["setpriv", "--pdeathsig", "KILL", "/usr/sbin/haproxy", "-db", "-f", "haproxy.cfg"]
    with open(home / "haproxy.log", "wb") as log, \
            subprocess.Popen(command, cwd=home, stdout=log, stderr=log) as process:
        try:
            yield
        finally:
            process.kill()


def play(home: pathlib.Path, nodes: list[Node]) -> None:
    proxy_port, dns_port, own_port, *ports = free_ports(7300, 3 + BACKENDS)
    fleet = ["--fleet", home.name, "--join", f"{HOST}:{ports[0]}"]
    webs: list[Web] = []

    def add(count: int) -> None:
        for _ in range(count):
            webs.append(Web())
            nodes.append(Node(home, ports.pop(0), *fleet, "--service", "web", webs[-1].port, "/"))

    nodes.append(Node(home, own_port, *fleet, "--dns-port", dns_port))
    add(BACKENDS // 2)
    client = Client(proxy_port, nodes[0])
    with haproxy(home, proxy_port, dns_port):
        client.follow(webs)
        client.replies.clear()
        report("start", f"HAProxy on port {proxy_port} found {len(webs)} web servers through DNS")
        add(BACKENDS // 2)
        report("add", f"{BACKENDS // 2} new members: {client.follow(webs)}")
        half = 1 + BACKENDS // 2
        report("upgrade", f"{BACKENDS} members in two batches: "
               f"{client.upgrade([nodes[1:half], nodes[half:]])}")
        nodes[-1].client.execute_command("HEARSAY", "DRAIN")
        webs.pop()
        report("drain", f"1 member: {client.follow(webs)}")
        webs.pop().stop()
        report("stop", f"1 web server, whose node keeps running: {client.follow(webs)}")
        kill(nodes[1:3])
        for _ in range(2):
            webs.pop(0).stop()
        report("kill -9", f"2 members, including the seed: {client.follow(webs)}")
    report("client", f"{len(client.replies):,} requests in total, {client.replies.count(0)} failed "
           "(HAProxy retries a refused connection)")


if __name__ == "__main__":
    argparse.ArgumentParser(prog="tools/dev demo fleet", description=__doc__).parse_args()
    run(play)
