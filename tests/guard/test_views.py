#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly
"""Claims: in each fault, all views on a guard agree with each other and with what clients get."""
import contextlib
import json
import pathlib
import re
import socket
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

import lib
from lib import certs
from lib.browser import Browser
from lib.guard.guarded import Guarded, InteropCase, few, harness

URL = "http://127.0.0.1:9121"
CTL = lib.CTL
TONES = {"outage": "bad", "impaired": "warn", "unprotected": "warn"}
PATIENCE_S = 60
AT_MOST_S = 6  # until the views show a fault; checked only outside CI


def get(path):
    try:
        with urllib.request.urlopen(URL + path, timeout=30) as reply:
            return reply.status, reply.read().decode()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode()


def codes(problems):
    return {(p["code"], p["severity"]) for p in problems if p["severity"] != "advice"}


def first_line(server, *words):
    """What a new client gets."""
    try:
        with socket.create_connection((server.host, server.port), 1) as sock:
            sock.sendall(" ".join(words).encode() + b"\r\n")
            return sock.recv(4096).decode()
    except OSError as error:
        return str(error)


class Views(InteropCase):
    def begin(self, **how):
        self.cluster = Guarded(self, **{"timeout_ms": harness.CALM_MS, **how})
        self.guard = self.cluster.guards[0]
        self.guard.conf["metrics-port"] = 9121
        self.cluster.start()
        self.browser = None
        if not lib.FEW:
            self.browser = Browser()
            self.addCleanup(self.browser.close)
            self.browser.open(URL)
            self.browser.until("page.present !== null")
        self.shows("healthy")
        return self.cluster

    def ctl(self, *words):
        done = subprocess.run([CTL, "-h", self.guard.endpoint, "--json", *words], text=True,
                              capture_output=True, timeout=120, check=False)
        return json.loads(done.stdout)

    def clients_write(self):
        return all(any(first_line(s, "SET", self.cluster.key(shard), "x").startswith("+OK")
                       for s in self.cluster.shard(shard)) for shard in range(3))

    def disagreements(self, verdict, code, node):
        status, check = self.ctl("status"), self.ctl("check")
        api, metrics = json.loads(get("/api/cluster")[1])["health"], get("/metrics")[1]
        problems = codes(status["problems"])
        severities = {severity for _, severity in problems}
        counted = set(re.findall(r'hearsay_problems{code="(.*)",impact="(.*)"} [1-9]', metrics))
        lines = [line["text"] for line in check["checks"]]
        is_listed = all(any(line.startswith(p["evidence"][:30]) for line in lines)
                        for p in status["problems"])
        is_counted = {pair for pair in counted if pair[1] != "advice"} == problems
        claims = {
            "status": status["health"] == verdict and status["ok"] == (verdict == "healthy"),
            "code": code in dict(problems) if code else not problems,
            "api": (api["verdict"], codes(api["problems"])) == (verdict, problems),
            "metrics": f'hearsay_health{{verdict="{verdict}"}} 1' in metrics and is_counted,
            "slots": ("hearsay_slots_unavailable 0\n" in metrics) == ("outage" not in severities),
            "readyz": (get("/readyz")[0] == 200) == (verdict in ("healthy", "degraded")),
            "check": check["ok"] == severities.isdisjoint({"outage", "unprotected"}) and is_listed,
            "clients": self.clients_write() == ("outage" not in severities),
        }
        if node:
            why = self.ctl("why", node.id)
            claims["why"] = not why["ok"] and code in dict(codes(why["problems"]))
        if self.browser:
            tone = TONES[status["problems"][0]["severity"]] if problems else "good"
            claims["dashboard"] = self.browser.run("byId('verdict').className") == tone
        return [name for name, holds in claims.items() if not holds], status

    def shows(self, verdict, code=None, node=None, quoting=""):
        """Waits until every view has that verdict and problem. Returns the status."""
        began = time.monotonic()
        seen_s = wrong = status = None

        def agree():
            nonlocal seen_s, wrong, status
            asked_s = time.monotonic() - began
            wrong, status = self.disagreements(verdict, code, node)
            if seen_s is None and (status["health"] != "healthy" or verdict == "healthy"):
                seen_s = asked_s
            return not wrong and quoting in json.dumps(status["problems"])
        lib.wait_until(agree, PATIENCE_S, lambda: f"{wrong} disagree: {status['problems']}",
                       pause_s=0.1)
        if not lib.FEW:
            self.assertLess(seen_s, AT_MOST_S, code)
        return status

    @contextlib.contextmanager
    def setting(self, server, directive, value, normal):
        server.call("CONFIG", "SET", directive, value)
        yield
        server.call("CONFIG", "SET", directive, normal)
        self.shows("healthy")

    @few
    def test_a_busy_master_a_pause_and_a_crash(self):
        cluster = self.begin(conf={"lua-time-limit": 100})
        master, replica = cluster.shard(0)
        with master.connect() as script:
            script.sendall(b'EVAL "while true do end" 0\r\n')
            self.shows("degraded", "master-refuses", master, "BUSY")
            master.call("SCRIPT", "KILL")
        self.ctl("pause", "10m")
        self.shows("healthy", "guards-paused")
        self.ctl("resume")
        status = self.shows("healthy")
        self.assertEqual({(n["role"], n["replication"]) for n in status["nodes"]},
                         {("master", None), ("replica", "streaming")})
        master.die()
        self.shows("degraded", "node-down", master)
        cluster.wait(lambda: cluster.master(0) is replica, PATIENCE_S, "the election has ended")

    def test_masters_that_refuse_writes(self):
        cluster = self.begin()
        master = cluster.masters[1]
        with self.setting(master, "maxmemory", 1, 0):
            self.shows("degraded", "master-refuses", master, "OOM")
        master.call("CONFIG", "SET", "maxmemory-policy", "volatile-lru")
        with self.setting(master, "maxmemory", 1, 0):
            self.shows("degraded", "master-refuses", master, "no key to evict")
        with self.setting(master, "min-replicas-to-write", 2, 0):
            self.shows("degraded", "master-refuses", master, "NOREPLICAS")
        with self.setting(master, "maxclients", 4, 1000):
            self.shows("degraded", "master-refuses", master, "maxclients")
        dump = master.dir / "dump.rdb"
        dump.unlink(missing_ok=True)
        dump.mkdir()
        with self.setting(master, "save", "3600 1", ""):
            master.call("BGSAVE")
            self.shows("degraded", "master-refuses", master, "MISCONF")

    def test_a_master_that_refuses_new_connections(self):
        master = self.begin().masters[1]
        with self.setting(master, "bind", "127.0.9.9", master.host):
            self.shows("degraded", "master-refuses", master, "refused a new connection")

    def test_a_replica_that_cannot_log_in_and_servers_that_stall(self):
        cluster = self.begin()
        master, replica = cluster.shard(0)
        replica.call("CONFIG", "SET", "masteruser", "nobody")
        with self.setting(replica, "masterauth", "wrong", ""):
            replica.call("CLIENT", "KILL", "TYPE", "master")
            self.shows("degraded", "replication-down", replica, "master_link_status:down")
        for server, code in ((replica, "node-down"), (master, "master-down")):
            server.pause()
            self.shows("degraded", code, server)
            server.resume()
            self.shows("healthy")

    def test_a_lost_majority_and_a_lost_cluster(self):
        cluster = self.begin(timeout_ms=2000)
        for server in cluster.masters[:2]:
            server.pause()
        self.shows("down", "cluster-down")
        for server in cluster.servers:
            server.die()
        self.shows("unknown" if cluster.mode == "monitor" else "down",
                   "view-stale" if cluster.mode == "monitor" else "cluster-down")

    def test_a_certificate_that_new_connections_would_refuse(self):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        authority = certs.Authority(home / "ca")
        pair, expired = authority.sign("node"), authority.sign("old", until="20210101000000Z")
        conf = {"port": 0, "tls-port": lambda node: node.port, "tls-cluster": "yes",
                "tls-replication": "yes", **certs.directives(authority, pair)}
        cluster = Guarded(self, timeout_ms=harness.CALM_MS, conf=conf, guard_conf=conf)
        for node in cluster.nodes:
            node.tls = authority.context(pair)
        master = cluster.start().masters[0]
        files = certs.directives(authority, expired)
        master.call("CONFIG", "SET", *(word for name in ("tls-cert-file", "tls-key-file")
                                       for word in (name, files[name])))
        cluster.wait_check(f"on 1 server .{master.endpoint}. new TLS connections fail", "BAD")
        master.call("CLIENT", "KILL", "TYPE", "normal")
        cluster.wait_held("silent")
        self.assertNotIn("busy", [event["reason"] for event in cluster.events("+guard-held")])

    def test_every_guard_names_the_guard_that_acted(self):
        cluster = self.begin()
        master, replica = cluster.shard(0)
        master.die()
        cluster.wait(lambda: cluster.events("+guard-replaced"), 30, "the guards replace it")
        actor = next(g for g in cluster.guards if g.told())
        for self.guard in cluster.guards:
            last, = cluster.wait(lambda: self.ctl("status")["guards"]["failovers"], 30, "it knows")
            self.assertEqual((last["guard"], last["master"], last["replica"]),
                             (actor.id, master.id, replica.id))

    def test_a_switchover_goes_to_the_chosen_replica(self):
        cluster = self.begin(replicas=2)
        for shard, choose in ((0, min), (1, max)):
            master, *replicas = cluster.shard(shard)
            chosen = choose(replicas, key=lambda server: server.id)
            self.assertIn("not a replica", self.ctl("switchover", master.id, "--to",
                                                    cluster.shard(2)[1].id)["error"])
            self.assertTrue(self.ctl("switchover", master.id, "--to", chosen.endpoint)["ok"])
            self.assertEqual(cluster.master(shard), chosen)
            self.shows("healthy")

    @few
    def test_only_a_lost_guard_is_forgotten(self):
        cluster = Guarded(self, timeout_ms=harness.CALM_MS).start()
        self.guard, other, lost = cluster.guards

        def states():
            return {m["id"]: m["state"] for m in self.ctl("status")["guards"]["members"]}

        self.assertEqual(set(states()), {g.id for g in cluster.guards})
        lost.stop()
        cluster.wait(lambda: self.ctl("forget", lost.endpoint)["ok"], PATIENCE_S, "it is forgotten")
        cluster.wait(lambda: set(states()) == {self.guard.id, other.id}
                     and other.says()["guard_guards_known"] == "2", PATIENCE_S, "two are left")
        self.assertIn("is running", self.ctl("forget", self.guard.id)["error"])


if __name__ == "__main__":
    lib.main(needs_namespace=True)
