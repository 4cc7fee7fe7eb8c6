#!/usr/bin/env python3
# test: jobs=trials
"""GUARD CHECK, the metrics and the dashboard show which masters a lease protects."""
import json
import re
import socket
import urllib.request

import failures
import lib
from lib.browser import Browser
from lib.guard.lab import Lab, guarded
from traffic import Traffic

METRICS = {"metrics-port": 9121, "metrics-bind": "0.0.0.0"}
TEXT = "document.body.innerText"


class Status(guarded.InteropCase):
    def get(self, path):
        with urllib.request.urlopen(self.url + path, timeout=30) as reply:
            return reply.read().decode()

    def leases(self):
        nodes = json.loads(self.get("/api/cluster"))["nodes"]
        return {node["id"]: node["lease"] for node in nodes if "lease" in node}

    @guarded.few
    def test_a_master_without_an_agent_is_named(self):
        cluster = Lab(self, guard_conf=METRICS)
        cluster.agents[0].conf |= METRICS
        cluster.start()
        cluster.switch.attach("10.0.0.254")
        self.url = f"http://{cluster.agents[0].host}:9121"
        manual = (guarded.ROOT / "docs/reference/metrics.md").read_text()
        self.assertEqual(set(re.findall(r"(?m)^hearsay_agent_\w+", self.get("/metrics"))),
                         set(re.findall(r"`(hearsay_agent_\w*[a-z])[`{]", manual)))
        guard, masters = cluster.guards[0], cluster.servers[:3]
        self.url = f"http://{guard.host}:9121"
        cluster.wait(lambda: self.leases() == {m.id: "leased" for m in masters}, "all are leased")
        self.assertNotIn("hearsay_guard_master_unleased{", self.get("/metrics"))

        cluster.agent_of(masters[1]).stop()
        series = (f'hearsay_guard_master_unleased{{node="{masters[1].id}",'
                  f'address="{masters[1].endpoint}",reason="no-agent"}} 1\n')
        cluster.wait(lambda: series in self.get("/metrics"), "the metrics name the master")
        self.assertIn("hearsay_guard_masters_leased 2\n", self.get("/metrics"))
        self.assertEqual(self.leases()[masters[1].id], "no-agent")
        self.assertIn(masters[1].endpoint, "".join(guard.check("ok, but")))
        self.assertEqual(guard.check("BAD"), [])

        browser = Browser()
        self.addCleanup(browser.close)
        browser.open(self.url)
        browser.until(f"{TEXT}.includes('{masters[1].endpoint} has no lease')")
        failures.power(cluster, Traffic(self, cluster))
        browser.until(f"{TEXT}.includes('revoked its lease')")
        cluster.wait(lambda: guard.events("+switch-master"), "the guard sees the new master")
        self.assertGreater(int(guard.events("+switch-master")[0]["no_master_ms"]), 400)

    def test_an_agent_reports_a_busy_and_a_stalled_server(self):
        cluster = Lab(self)
        cluster.agents[0].conf |= METRICS
        cluster.start()
        cluster.switch.attach("10.0.0.254")
        self.url = f"http://{cluster.agents[0].host}:9121"
        server = cluster.servers[0]

        def shows(verdict, words=""):
            def holds():
                health = json.loads(self.get("/api/cluster"))["health"]
                return health["verdict"] == verdict and words in json.dumps(health["problems"])
            cluster.wait(holds, f"the agent is {verdict}")

        shows("healthy")
        server.pause()
        shows("degraded", "has not answered")
        server.resume()
        shows("healthy")
        server.call("CONFIG", "SET", "lua-time-limit", 100)
        with socket.create_connection((server.host, server.port), 30) as script:
            script.sendall(b'EVAL "while true do end" 0\r\n')
            shows("degraded", "BUSY")
            server.call("SCRIPT", "KILL")
        shows("healthy")

    def test_a_closed_port_is_bad_in_the_check_and_on_the_dashboard(self):
        cluster = Lab(self, guard_conf=METRICS).start()
        cluster.switch.attach("10.0.0.254")
        guard, master, replica = cluster.guards[0], cluster.servers[0], cluster.servers[3]
        browser = Browser()
        self.addCleanup(browser.close)
        browser.open(f"http://{guard.host}:9121")
        cluster.agent_of(master).process.kill()
        for node in (*cluster.kill_all_on(replica.place), cluster.agent_of(master)):
            node.kill()
        cluster.wait(lambda: any(master.endpoint in line and "has refused all clients" in line
                                 for line in guard.check("BAD")), "the check names the port")
        browser.until(f"{TEXT}.includes('has refused all clients')")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
