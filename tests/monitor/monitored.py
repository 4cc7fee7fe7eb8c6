"""Real servers and a monitoring hearsayd on loopback, for the tests of monitor mode."""
import json
import pathlib
import shutil
import subprocess
import tempfile
import time
import unittest
import urllib.request
from typing import Any, Callable

from lib import HEARSAYD, REDIS, free_port

NODE_TIMEOUT_MS = 1500


def until(condition: Callable[[], Any], seconds: float = 30) -> Any:
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"not true within {seconds} s")
        time.sleep(0.03)
    return result


class Process:
    """A server or a hearsayd. `client` holds the options that redis-cli needs for it."""

    def __init__(self, directory: pathlib.Path, port: int, command: list[Any],
                 client: list[Any]) -> None:
        self.dir, self.port, self.client = directory, port, client
        self.command = [*command, "--dir", directory, "--logfile", directory / "log"]
        self.start()

    def start(self) -> None:
        self.dir.mkdir(exist_ok=True)
        self.process = subprocess.Popen([str(word) for word in self.command])
        until(lambda: self.call("ping") == "PONG")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def move(self, port: int) -> None:
        """Restarts the server on another port, with its files."""
        self.kill()
        self.port = self.command[self.command.index("--port") + 1] = port
        self.start()

    def wipe(self) -> None:
        self.kill()
        shutil.rmtree(self.dir)

    def call(self, *words: Any) -> str:
        command = ["redis-cli", "-p", self.port, *self.client, *words]
        return subprocess.run([str(word) for word in command], capture_output=True, text=True,
                              timeout=20, check=False).stdout.strip()

    def id(self) -> str:
        return self.call("cluster", "myid")

    def log(self) -> str:
        return (self.dir / "log").read_text()


class Monitor(Process):
    http_port = 0

    def cluster(self) -> Any:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{self.http_port}/api/cluster", timeout=20) as reply:
            return json.load(reply)

    def nodes(self) -> dict[str, Any]:
        return {node["id"]: node for node in self.cluster()["nodes"]}

    def events(self) -> str:
        return self.call("hearsay", "events", "last", 1000)

    def stop(self) -> None:
        self.process.terminate()
        assert self.process.wait(20) == 0, self.log()


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.dir = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.dir)

    def server(self, *options: Any, client: tuple[Any, ...] = (), port: int = 0,
               tls: bool = False) -> Process:
        port = port or free_port()
        ports = ["--port", 0, "--tls-port", port] if tls else ["--port", port]
        server = Process(self.dir / str(port), port, [
            REDIS, *ports, "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--save", "",
            "--cluster-node-timeout", NODE_TIMEOUT_MS, "--repl-diskless-sync-delay", 0, *options
        ], list(client))
        self.addCleanup(server.kill)
        return server

    def cluster(self, n: int, *options: Any, ip: str = "127.0.0.1", **how: Any) -> list[Process]:
        servers = [self.server(*options, **how) for _ in range(n)]
        form(servers, ip)
        return servers

    def monitor(self, seeds: list[Process], *options: Any, host: str = "127.0.0.1") -> Monitor:
        port, http_port = free_port(), free_port()
        monitor = Monitor(self.dir / str(port), port, [
            HEARSAYD, "--port", port, "--bind", "127.0.0.1", "--metrics-port",
            http_port, "--monitor", *(f"{host}:{seed.port}" for seed in seeds), *options], [])
        monitor.http_port = http_port
        self.addCleanup(monitor.kill)
        self.addCleanup(monitor.stop)
        return monitor

    def follows(self, monitor: Monitor, servers: list[Process]) -> None:
        self.shows(monitor, {server.id() for server in servers})

    def shows(self, monitor: Monitor, ids: set[str]) -> None:
        try:
            until(lambda: set(monitor.nodes()) == ids, 20)
        except AssertionError:
            self.fail(f"{monitor.nodes()} are not {ids}\n{monitor.log()}")
        until((monitor.dir / "nodes.conf.monitor").exists)


def form(servers: list[Process], ip: str = "127.0.0.1") -> None:
    """Up to three masters; the other servers replicate the first."""
    masters = servers[:3]
    for i, server in enumerate(servers):
        server.call("cluster", "set-config-epoch", i + 1)
    for i, server in enumerate(masters):
        server.call("cluster", "addslots",
                    *range(16384 * i // len(masters), 16384 * (i + 1) // len(masters)))
    for i, server in enumerate(servers):
        for other in servers[:i]:
            server.call("cluster", "meet", ip, other.port)
    ids = [server.id() for server in servers]
    until(lambda: all(id in s.call("cluster", "nodes") for s in servers for id in ids))
    until(lambda: all("slots_assigned:16384" in s.call("cluster", "info") for s in servers))
    for replica in servers[3:]:
        assert replica.call("cluster", "replicate", ids[0]) == "OK"
        until(lambda: "link_status:up" in replica.call("info", "replication"))
    until(lambda: all(s.call("cluster", "nodes").count("slave") == len(servers[3:])
                      for s in servers))
