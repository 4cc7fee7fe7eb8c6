"""Real servers and a monitoring hearsayd on loopback, for the tests of monitor mode."""
import json
import shutil
import ssl
import urllib.request
from typing import Any, Callable

import lib
from lib import HEARSAYD, REDIS, free_port

NODE_TIMEOUT_MS = 1500


def until(condition: Callable[[], Any]) -> Any:
    return lib.wait_until(condition, 30)


class Process(lib.Server):
    """A server or a hearsayd."""

    log_name = "log"
    start_s, stop_s = 30, 20

    def command(self) -> list[Any]:
        return [*self.args, "--dir", self.dir, "--logfile", self.dir / "log"]

    def move(self, port: int) -> None:
        """Restarts the server on another port, with its files."""
        self.kill()
        self.port = self.args[self.args.index("--port") + 1] = port
        self.start()

    def wipe(self) -> None:
        self.kill()
        shutil.rmtree(self.dir)
        self.dir.mkdir()

    def id(self) -> str:
        return self.call("cluster", "myid")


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
        assert super().stop() in (0, None), self.read_log()


class MonitorCase(lib.Case):
    def server(self, *options: Any, host: str = "127.0.0.1", password: str | None = None,
               tls: ssl.SSLContext | None = None) -> Process:
        """The keywords say how the test reaches the server."""
        server = self.keep(Process("server"))
        server.host, server.password, server.tls = host, password, tls
        ports = ["--port", 0, "--tls-port", server.port] if tls else ["--port", server.port]
        server.args = [
            REDIS, *ports, "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--save", "",
            "--cluster-node-timeout", NODE_TIMEOUT_MS, "--repl-diskless-sync-delay", 0, *options]
        return server.start()

    def cluster(self, n: int, *options: Any, **how: Any) -> list[Process]:
        servers = [self.server(*options, **how) for _ in range(n)]
        form(servers)
        return servers

    def monitor(self, seeds: list[Process], *options: Any, host: str = "127.0.0.1") -> Monitor:
        monitor = self.keep(Monitor("monitor"))
        monitor.http_port = free_port()
        monitor.args = [
            HEARSAYD, "--port", monitor.port, "--bind", "127.0.0.1", "--metrics-port",
            monitor.http_port, "--monitor", *(f"{host}:{seed.port}" for seed in seeds), *options]
        self.addCleanup(monitor.stop)
        return monitor.start()

    def follows(self, monitor: Monitor, servers: list[Process]) -> None:
        self.shows(monitor, {server.id() for server in servers})

    def shows(self, monitor: Monitor, ids: set[str]) -> None:
        self.wait(lambda: set(monitor.nodes()) == ids, 20, lambda: f"{monitor.nodes()} are {ids}")
        until((monitor.dir / "nodes.conf.monitor").exists)


def form(servers: list[Process]) -> None:
    """Up to three masters; the other servers replicate the first."""
    masters = servers[:3]
    for i, server in enumerate(servers):
        server.call("cluster", "set-config-epoch", i + 1)
    for i, server in enumerate(masters):
        server.call("cluster", "addslots",
                    *range(16384 * i // len(masters), 16384 * (i + 1) // len(masters)))
    for i, server in enumerate(servers):
        for other in servers[:i]:
            server.call("cluster", "meet", other.host, other.port)
    ids = [server.id() for server in servers]
    until(lambda: all(id in s.call("cluster", "nodes") for s in servers for id in ids))
    until(lambda: all("slots_assigned:16384" in s.call("cluster", "info") for s in servers))
    for replica in servers[3:]:
        assert replica.call("cluster", "replicate", ids[0]) == "OK"
        until(lambda: "link_status:up" in replica.call("info", "replication"))
    until(lambda: all(s.call("cluster", "nodes").count("slave") == len(servers[3:])
                      for s in servers))
