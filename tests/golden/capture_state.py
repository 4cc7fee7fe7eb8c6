#!/usr/bin/env python3
"""Captures the state files of a release: HS_HEARSAYD=PROGRAM capture_state.py

Writes state-VERSION beside this file. Each folder there has the files of one node, and
captured.json with the node's flags, the clocks at its stop, and its last answers.
tests/deploy/test_upgrade.py starts today's hearsayd with those files, and compares the answers.
"""
import gzip
import json
import pathlib
import re
import signal
import time

import lib
from lib import daemon, stored
from lib.consul_case import CONSUL_PORT, Api, ConsulCase
from lib.discovery_case import PORT, WEB_PORT, host, instances
from lib.guard import lab
from lib.guard.guarded import InteropCase, formed, slot_of

VERSION = re.search(r"\d+\.\d+\.\d+", daemon.run("--version")[1])[0]
RELEASE = tuple(map(int, VERSION.split(".")))
FOLDER = pathlib.Path(__file__).resolve().parent / f"state-{VERSION}"
PADDED = (".promises", ".witness")
# The first releases whose files hold these things.
REGISTRATIONS, SERVICES_FORMAT_2, RESTARTS = (1, 5), (1, 6), (1, 7)


def save(node, role, flags, answers):
    folder = FOLDER / role
    folder.mkdir(parents=True)
    for file in pathlib.Path(node.dir).glob("nodes.conf*"):
        if file.suffix in PADDED:
            (folder / f"{file.name}.gz").write_bytes(gzip.compress(file.read_bytes(), mtime=0))
        elif file.stat().st_size > 0:
            (folder / file.name).write_bytes(file.read_bytes())
    captured = {"flags": list(map(str, flags)), "clocks": stored.clocks(), "answers": answers}
    (folder / "captured.json").write_text(json.dumps(captured, indent=1, sort_keys=True) + "\n")


class Fleet(ConsulCase):
    def start(self, i):
        flags = ["--fleet", "prod", "--name", f"m{i}", "--protected-mode", "no", "--tag", "rack", i,
                 "--bind-source-addr", host(i), "--service", "web", WEB_PORT, "/"]
        if RELEASE >= REGISTRATIONS:
            flags += ["timeout=50s", "--consul-port", CONSUL_PORT, "--consul-bind", host(i),
                      "--consul-register", "yes"]
        if RELEASE >= RESTARTS:
            flags += ["--fleet-restart-grace", "2min"]
        self.web(i)
        node = self.node(*flags, "--join", f"{host(1)}:{PORT}", address=host(i), port=PORT).start()
        node.flags, node.api = flags, Api(host(i))
        return node

    def register(self, member, drained):
        for node in member, drained:
            node.api.register(
                Name="db", ID="db-1", Port=5432, Tags=["v2", "a b%"], Meta={"owner": "team"},
                Checks=[{"CheckID": name, "Name": name, "TTL": "1h"} for name in ("up", "down")])
            node.api.put("check/pass/up")
            node.api.put("check/fail/down")
        member.api.register(Name="cache", Port=11211)
        member.api.put("service/maintenance/cache?enable=true&reason=moving")
        if RELEASE >= SERVICES_FORMAT_2:
            drained.api.put("check/register", {"Name": "disk", "TTL": "1h"})
            drained.api.put("check/warn/disk")
            drained.api.put("maintenance?enable=true&reason=patching")

    def test_members(self):
        nodes = member, drained, _ = [self.start(i) for i in (1, 2, 3)]
        self.settle(nodes)
        self.wait(lambda: all(instances(node) == {f"web:{WEB_PORT}": "passing"} for node in nodes))
        if RELEASE >= REGISTRATIONS:
            self.register(member, drained)
        self.assertEqual(drained.call("HEARSAY", "DRAIN"), "OK")
        for node in nodes:
            self.assertEqual(node.call("HEARSAY", "TAG", "SET", "role", "a b"), "OK")
            node.call("PUBLISH", "news", "hello")
        time.sleep(8)  # the changes spread, and the results of the probes are saved
        answers = {node: stored.member_answers(node) for node in (member, drained)}
        for node, role in (member, "member"), (drained, "drained"):
            self.assertEqual(node.call("CLUSTER", "SAVECONFIG"), "OK")
            node.stop(signal.SIGUSR2 if RELEASE >= RESTARTS else signal.SIGKILL)
            save(node, role, node.flags, answers[node])


class Guards(InteropCase):
    def diverge(self, cluster, shard):
        first, last = formed.span(shard, lab.SHARDS)
        tag = next(f"{{{n}}}" for n in range(100) if first <= slot_of(str(n)) <= last)
        master, replica = cluster.servers[shard], cluster.servers[lab.SHARDS + shard]
        master.fill(tag, 100)
        cluster.wait(lambda: replica.call("DBSIZE") == 100, "the replica has the keys")
        replica.call("FLUSHALL")
        cluster.wait(lambda: "has diverged" in str(cluster.guards[0].check()), "it has diverged")

    def test_a_guard_and_two_agents_after_a_revocation(self):
        cluster = lab.Lab(self, conf={"replica-read-only": "no"}).start()
        guard, lost, heir = cluster.guards[0], cluster.servers[0], cluster.servers[lab.SHARDS]
        if RELEASE >= REGISTRATIONS:
            self.diverge(cluster, 1)
        cluster.switch.unplug(lost.place)
        cluster.wait(lambda: cluster.is_master(heir), "the replica is promoted")
        time.sleep(2)
        guard.call("HEARSAY", "GUARD", "PAUSE", 3600, "kernel upgrade")
        time.sleep(2)
        answers = stored.guard_answers(guard)
        for role, node in (("guard", guard), ("agent", cluster.agent_of(heir)),
                           ("fenced", cluster.agent_of(lost))):
            flags = [word for name in ("guard", "monitor", "agent-for") if name in node.conf
                     for word in (f"--{name}", *str(node.conf[name]).split())]
            node.kill()
            save(node, role, flags, answers if node is guard else {})


if __name__ == "__main__":
    lib.main(needs_namespace=True)
