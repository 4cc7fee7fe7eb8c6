#!/usr/bin/env python3
"""Watchers of a changing catalog, on hearsayd and on Consul, in alternating rounds.

Each side has three servers or seeds, one agent that is watched, and HS_HOSTS agents with an
instance of every service. The same changes run first without watchers and then with them, so the
difference is the watchers' cost. Prints one line of JSON per side and round.
"""
import concurrent.futures
import http.client
import json
import os
import signal
import statistics
import threading
import time

import lib
from benchmark import ROUNDS, cpu_s
from real_consul import Api, RealCase

HOSTS = int(os.environ.get("HS_HOSTS", "50"))  # at most 250, for their addresses
SERVICES, CHANGES_PER_S, CHANGES, CALM_S = 50, 20, 200, 3
# A proxy follows the list of services and each service. An alerting script follows the failures.
PATHS = ["catalog/services?", "health/state/critical?",
         *(f"health/service/app-{k}?passing&" for k in range(SERVICES))]
PATIENCE_S = 180


def register(api: Api, service: int, name: str, port: int) -> None:
    api.register(Name=f"app-{service}", ID=name, Port=port,
                 Tags=[f"route-{i}-of-service-{service}" for i in range(3)],
                 Check={"TTL": "1h", "Status": "passing"})


def change(hosts: list[Api], n: int) -> tuple[str, float]:
    """Makes change number n, and returns its instance and its start. No instance changes twice."""
    service = n % SERVICES
    host = (service + n // SERVICES) % HOSTS
    name, began = f"app-{service}-on-{host}", time.monotonic()
    if n % 3 == 0:
        hosts[host].put(f"check/fail/service:{name}")
    elif n % 3 == 1:
        hosts[host].put(f"service/deregister/{name}")
    else:
        name += "-new"
        register(hosts[host], service, name, 2000 + service)
    return name, began


class Watchers:
    """Repeats each query without a pause. `shown` has the time at which an instance came or went.

    With `stale`, any Consul server may answer, as any member of a fleet does."""

    def __init__(self, api: Api, pool: concurrent.futures.Executor) -> None:
        self.shown: dict[str, float] = {}
        self.started = threading.Semaphore(0)
        self.ends = False
        self.loops = [pool.submit(self.follow, api, path) for path in PATHS]

    def follow(self, api: Api, path: str) -> None:
        connection = http.client.HTTPConnection(api.address, 8500, timeout=PATIENCE_S)
        index, listed = None, set()
        while not self.ends:
            connection.request("GET", f"/v1/{path}stale&index={index or 0}&wait=5m")
            reply = connection.getresponse()
            body, now = reply.read(), time.monotonic()
            assert reply.status == 200, (path, reply.status, body)
            before = listed
            if path.startswith("health/service/"):
                listed = {entry["Service"]["ID"] for entry in json.loads(body)}
            if index is None:
                self.started.release()
            else:
                self.shown.update(dict.fromkeys(before ^ listed, now))
            index = reply.headers["X-Consul-Index"]


class Benchmark(RealCase):
    patience_s = PATIENCE_S

    def fill(self, reader: Api, hosts: list[Api]) -> None:
        for i, api in enumerate(hosts):
            for service in range(SERVICES):
                register(api, service, f"app-{service}-on-{i}", 1000 + service)
        for service in range(SERVICES):
            self.wait(lambda k=service: len(reader.health(f"app-{k}", "?passing") or ()) == HOSTS)
        time.sleep(CALM_S)

    def play(self, hosts: list[Api], pids: list[int], first: int,
             watchers: Watchers | None = None) -> tuple[dict[str, float], float]:
        """Returns the start of each change, and the CPU time in ms per second of changes. A slow
        write delays no later change, and the CPU time includes the work that is left at the end."""
        before_s, began, changes = sum(map(cpu_s, pids)), time.monotonic(), []
        with concurrent.futures.ThreadPoolExecutor(CHANGES) as pool:
            for k in range(CHANGES):
                time.sleep(max(began + k / CHANGES_PER_S - time.monotonic(), 0))
                changes.append(pool.submit(change, hosts, first + k))
        time.sleep(1)
        if watchers is not None:
            self.wait(lambda: len(watchers.shown) >= CHANGES
                      or any(loop.done() for loop in watchers.loops), what="all changes show")
        return (dict(c.result() for c in changes),
                1000 * (sum(map(cpu_s, pids)) - before_s) * CHANGES_PER_S / CHANGES)

    def measure(self, name: str, apis: list[Api], pids: list[int]) -> None:
        reader, hosts = apis[3], apis[4:]
        self.fill(reader, hosts)
        _, unwatched = self.play(hosts, pids, 0)
        pool = concurrent.futures.ThreadPoolExecutor(len(PATHS))
        self.addCleanup(pool.shutdown, wait=False)
        watchers = Watchers(reader, pool)
        for _ in PATHS:
            self.assertTrue(watchers.started.acquire(timeout=PATIENCE_S))
        time.sleep(CALM_S)
        began, watched = self.play(hosts, pids, CHANGES, watchers)
        self.assertEqual([loop.exception() for loop in watchers.loops if loop.done()], [])
        self.assertEqual(set(watchers.shown), set(began))
        watchers.ends = True
        lags = sorted(1000 * (watchers.shown[key] - at) for key, at in began.items())
        print(json.dumps({"server": name, "lag_p50_ms": statistics.median(lags),
                          "lag_p99_ms": lags[len(lags) * 99 // 100 - 1],
                          "unwatched_cpu_ms_per_s": unwatched, "watched_cpu_ms_per_s": watched,
                          "watchers_cpu_ms_per_s": watched - unwatched}), flush=True)

    def test_rounds(self) -> None:
        self.assertTrue(2 * CHANGES // SERVICES <= HOSTS <= 250, "HS_HOSTS must be 8 to 250")
        numbers = range(1, HOSTS + 5)
        for _ in range(ROUNDS):
            nodes = [self.agent(i, "--maxclients", 100, "--cluster-nodes-max", 300)
                     for i in numbers]
            self.ready(*nodes)
            self.measure("hearsayd", [n.api for n in nodes], [n.process.pid for n in nodes])
            for node in nodes:
                node.process.send_signal(signal.SIGSTOP)  # so that none reacts to the others' end
            for node in nodes:
                node.stop(signal.SIGKILL)
            self.doCleanups()
            agents = [self.consul(i, [1, 2, 3], performance={"raft_multiplier": 1})
                      for i in numbers]
            self.wait(lambda agents=agents: all(agent.is_listed() for agent in agents))
            self.measure("consul", [a.api for a in agents], [a.pid for a in agents])
            for agent in agents:
                agent.kill()
            self.doCleanups()


if __name__ == "__main__":
    lib.main(needs_namespace=True)
