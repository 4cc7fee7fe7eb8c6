"""The CPU time that one change costs each real member, beside Consul, Serf and the floor."""
import argparse
import http.client
import json
import socket
import subprocess
import time
import typing

from bench_runs import BUILD, Figures, version_of
from churn import SEEDS
from crowd import host
from fleet_serf import SERF_KEY, Agents, Members
from rounds import alternate, scratch

API_PORT, RPC_PORT = 8500, 7373
RATES = (5, 50)


def title(rate: int) -> str:
    return f"CPU per change and member at {rate} per second, µs"


class Checks(Members):
    """Members whose TTL checks flip in turn, through the Consul API."""

    def spawn(self, i: int, command: list[str]) -> None:
        super().spawn(i, [*command, *self.api_options(i)])

    def api_options(self, i: int) -> list[str]:
        return ["--consul-port", str(API_PORT), "--consul-bind", host(i),
                "--consul-register", "yes"]

    def request(self, i: int, method: str, path: str, body: typing.Optional[str] = None) -> bytes:
        api = http.client.HTTPConnection(host(i), API_PORT, 30, (host(i), 0))
        api.request(method, f"/v1/{path}", body)
        with api.getresponse() as reply:
            text = reply.read()
        api.close()
        if reply.status != 200:
            raise OSError(f"{path}: status {reply.status}")
        return text

    def prepare(self, i: int) -> None:
        self.request(i, "PUT", "agent/service/register", json.dumps(
            {"Name": "web", "Port": 80, "Check": {"TTL": "1h", "Status": "passing"}}))

    def change(self, i: int, is_down: bool) -> None:
        self.request(i, "PUT", f"agent/check/{'fail' if is_down else 'pass'}/service:web")

    def count_up(self, i: int) -> int:
        return len(json.loads(self.request(i, "GET", "health/service/web?passing")))

    def await_changes(self, down: set[int]) -> None:
        self.wait(lambda: self.count_up(self.sample[0]) == self.n - len(down),
                  "the changes have arrived")

    def used_ms(self) -> float:
        """The mean per member. A process's CPU clock includes the threads that have ended."""
        clocks = [~process.pid << 3 | 2 for process in self.processes.values()]
        return 1000 * sum(map(time.clock_gettime, clocks)) / self.n

    def cpu_us_per_change(self, rate: int, down: set[int]) -> float:
        seconds = int(self.options.seconds)
        rested_at, rested_ms = time.monotonic(), self.used_ms()
        time.sleep(seconds / 2)
        began, began_ms = time.monotonic(), self.used_ms()
        for k in range(rate * seconds):
            i = k * 7 % self.n
            down ^= {i}
            self.change(i, i in down)
            time.sleep(max(0, began + (k + 1) / rate - time.monotonic()))
        time.sleep(seconds / 2)  # Serf keeps repeating a change
        ended, ended_ms = time.monotonic(), self.used_ms()
        self.await_changes(down)
        idle_ms = (began_ms - rested_ms) / (began - rested_at) * (ended - began)
        return 1000 * (ended_ms - began_ms - idle_ms) / (rate * seconds)

    def compare(self) -> Figures:
        for i in range(self.n):
            self.start(i)
        self.settle()
        for i in range(self.n):
            self.prepare(i)
        down: set[int] = set()
        self.await_changes(down)
        time.sleep(2 * self.options.seconds)
        return {title(rate): self.cpu_us_per_change(rate, down) for rate in RATES}


class ConsulChecks(Checks):
    def api_options(self, i: int) -> list[str]:
        return [f"-client={host(i)}"]

    def start(self, i: int) -> None:
        role = ["-server", f"-bootstrap-expect={SEEDS}"] if i < SEEDS else []
        self.spawn(i, [self.options.consul, "agent", f"-node=n{i}", f"-bind={host(i)}", *role,
                       f"-data-dir={self.folder}/{i}/data", f"-encrypt={SERF_KEY}",
                       "-hcl=disable_update_check=true", "-retry-interval=1s",
                       *(f"-retry-join={host(seed)}" for seed in range(SEEDS))])

    def settle(self) -> None:
        self.wait_each(self.processes, lambda i: len(json.loads(
            self.request(i, "GET", "catalog/nodes"))) == self.n, "the agents have joined", 300)


def packed(fields: dict[str, typing.Any]) -> bytes:
    """MessagePack, for the short texts, small numbers and maps of Serf's RPC protocol."""
    def pack(value: typing.Any) -> bytes:
        if isinstance(value, dict):
            return packed(value)
        return bytes([value] if isinstance(value, int) else [0xa0 + len(value), *value.encode()])
    return bytes([0x80 + len(fields)]) + b"".join(pack(k) + pack(v) for k, v in fields.items())


class SerfTags(Agents, Checks):
    """Serf has no checks, so a tag flips. A request's reply waits for the gossip, and is unread."""

    clients: dict[int, socket.socket]

    def api_options(self, i: int) -> list[str]:
        return []

    def prepare(self, i: int) -> None:
        self.clients[i] = socket.create_connection((host(i), RPC_PORT), 30)
        self.clients[i].sendall(packed({"Command": "handshake", "Seq": 0}) + packed({"Version": 1}))
        self.change(i, False)

    def change(self, i: int, is_down: bool) -> None:
        self.clients[i].sendall(packed({"Command": "tags", "Seq": 1})
                                + packed({"Tags": {"web": "down" if is_down else "up"}}))

    def count_up(self, i: int) -> int:
        text = subprocess.check_output([self.options.serf, "members", "-format=json", "-tag=web=up",
                                        f"-rpc-addr={host(i)}:{RPC_PORT}"], timeout=60)
        return len(json.loads(text)["members"] or [])

    def compare(self) -> Figures:
        self.clients = {}
        try:
            return Checks.compare(self)
        finally:
            for client in self.clients.values():
                client.close()


def measure(options: argparse.Namespace) -> str:
    def run(kind: typing.Type[Checks]) -> Figures:
        with scratch() as folder, kind(options, folder) as fleet:
            return fleet.compare()

    def floor_us(rate: int) -> float:
        sizes = options.nodes, rate, rate * options.seconds
        text = subprocess.check_output([BUILD / "bench_floor", *map(str, sizes)])
        return int(text.split()[1]) / 1000

    options.seconds = 1 if options.tiny else 5
    return alternate({
        f"hearsay, {options.nodes:,} members": lambda: run(Checks),
        f"Consul {version_of(options.consul)}": lambda: run(ConsulChecks),
        f"Serf {version_of(options.serf)}, tags": lambda: run(SerfTags),
        "Floor": lambda: {title(rate): floor_us(rate) for rate in RATES}},
        options.rounds, has_ratio=False)
