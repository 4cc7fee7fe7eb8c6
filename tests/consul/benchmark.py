#!/usr/bin/env python3
"""hearsayd beside Consul, in alternating rounds. Each side has three servers or seeds, and two
further agents: one registers, and the other is queried. Prints one line of JSON per side and
round."""
import http.client
import json
import os
import pathlib
import resource
import signal
import socket
import statistics
import time

import lib
from real_consul import RealCase

ROUNDS = int(os.environ.get("HS_ROUNDS", "3"))
INSTANCES, CHANGES, REPLIES, WAITERS, IDLE_S = 100, 15, 200, 4000, 3
PATH = "health/service/web"


def cpu_s(pid):
    tasks = pathlib.Path(f"/proc/{pid}/task").iterdir()
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9


def cpu_ms_per_s(pid):
    time.sleep(IDLE_S)
    start = cpu_s(pid)
    time.sleep(IDLE_S)
    return round(1000 * (cpu_s(pid) - start) / IDLE_S, 2)


def private_kib(pid):
    return int(pathlib.Path(f"/proc/{pid}/status").read_text().split("RssAnon:")[1].split()[0])


class Benchmark(RealCase):
    def change_ms(self, writer, reader, name):
        """From a deregistration to the return of a blocking query; None after 5 s."""
        index, before = reader.indexed(PATH)

        def watch(index=index):
            while True:
                index, entries = reader.indexed(f"{PATH}?index={index}&wait=5s")
                if len(entries) < len(before):
                    return time.monotonic()
                if time.monotonic() > start + 5:
                    return None
        start = time.monotonic()
        waiting = self.later(watch)
        time.sleep(0.3)
        start = time.monotonic()
        writer.put(f"service/deregister/{name}")
        end = waiting.result()
        return end and round(1000 * (end - start), 1)

    def reply_cpu_us(self, reader, pids, paths):
        connection = http.client.HTTPConnection(reader.address, 8500, timeout=60)
        before = sum(map(cpu_s, pids))
        for path in paths:
            connection.request("GET", f"/v1/{path}")
            connection.getresponse().read()
        connection.close()
        return round((sum(map(cpu_s, pids)) - before) / len(paths) * 1e6)

    def waiting_cost(self, reader, pid):
        """The service must exist, or changes to other services can end Consul's queries."""
        idle = cpu_ms_per_s(pid)
        index, before = reader.indexed("health/service/quiet")[0], private_kib(pid)
        clients = [socket.create_connection((reader.address, 8500), 60) for _ in range(WAITERS)]
        for client in clients:
            client.sendall(b"GET /v1/health/service/quiet?index=%d HTTP/1.1\r\n" % index
                           + b"Host: localhost\r\n\r\n")
        cost = {"idle_cpu_ms_per_s": idle, "waiting_cpu_ms_per_s": cpu_ms_per_s(pid),
                "waiting_kib_each": round((private_kib(pid) - before) / WAITERS, 1)}
        for client in clients:
            client.setblocking(False)
            self.assertRaises(BlockingIOError, client.recv, 1)
            client.close()
        return cost

    def measure(self, name, apis, pids):
        writer, reader = apis[3], apis[4]
        writer.register(Name="quiet", Port=999)
        for i in range(INSTANCES):
            apis[3 - i % 2].register(Name="web", ID=f"i{i}", Port=1000 + i, Tags=["v1", "x" * 170],
                                     Check={"TTL": "1h", "Status": "passing"})
        self.becomes(lambda: len(reader.health("web", "?passing")), INSTANCES)
        # hearsayd renders each spelling of a tag anew, as it does after a change.
        distinct = [f"{PATH}?tag={('X' * i).ljust(170, 'x')}" for i in range(100)]
        figures = {"server": name, **self.waiting_cost(reader, pids[4]),
                   "reply_cpu_us": self.reply_cpu_us(reader, pids, [PATH] * REPLIES),
                   "first_reply_cpu_us": self.reply_cpu_us(reader, pids, distinct)}
        self.assertEqual(len(reader.get(distinct[-1])), INSTANCES)
        times = [self.change_ms(writer, reader, f"i{2 * i}") for i in range(CHANGES)]
        figures.update(change_p50_ms=statistics.median(times), change_max_ms=max(times))
        for pid in pids[:3]:
            os.kill(pid, signal.SIGKILL)
        time.sleep(1)
        try:
            figures["without_servers_ms"] = self.change_ms(writer, reader, f"i{2 * CHANGES}")
        except AssertionError as error:
            figures["without_servers_ms"] = f"status {error.args[0][1]}"
        print(json.dumps(figures), flush=True)

    def test_rounds(self):
        resource.setrlimit(resource.RLIMIT_NOFILE,
                           [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
        for _ in range(ROUNDS):
            nodes = [self.agent(i, "--maxclients", 100) for i in range(1, 6)]
            self.ready(*nodes)
            self.measure("hearsayd", [n.api for n in nodes], [n.process.pid for n in nodes])
            for node in nodes:
                node.stop(signal.SIGKILL)
            self.doCleanups()
            agents = [self.consul(i, [1, 2, 3], performance={"raft_multiplier": 1})
                      for i in range(1, 6)]
            self.wait(lambda agents=agents: all(agent.is_listed() for agent in agents))
            self.measure("consul", [a.api for a in agents], [a.pid for a in agents])
            for agent in agents:
                agent.kill()
            self.doCleanups()


if __name__ == "__main__":
    lib.main(needs_namespace=True)
