#!/usr/bin/env python3
# test: group=waiting load=30 jobs=rest
"""Dashboard, API, WHY and metrics of a node that monitors real servers, while those fail."""

import json
import re
import signal
import urllib.error
import urllib.request

import lib
from lib.exposition import MetricsPage
from lib.page_case import SLOTS, Node, PageTest, free_port, until

HEADLINE = "byId('verdict').className + ' ' + byId('verdict-text').textContent"
CHAIN = "byId('last').innerText.replaceAll('\\n', ' ')"


class Server(lib.Server):
    """A redis-server in cluster mode."""

    def __init__(self, timeout_ms):
        super().__init__()
        self.address = f"127.0.0.1:{self.port}"
        self.args = [lib.REDIS, "--port", self.port, "--bind", "127.0.0.1", "--dir", self.dir,
                     "--cluster-enabled", "yes", "--cluster-node-timeout", timeout_ms, "--save", "",
                     "--repl-diskless-sync-delay", 0]

    def is_up(self):
        self.id = self.call("CLUSTER", "MYID")
        return True


class Status(PageTest):
    def cluster(self, timeout_ms):
        """Three masters; the first has a replica."""
        servers = self.servers = [self.keep(Server(timeout_ms)).start() for _ in range(4)]
        for i, server in enumerate(servers[:3]):
            server.call("CLUSTER", "ADDSLOTSRANGE", SLOTS * i // 3, SLOTS * (i + 1) // 3 - 1)
            server.call("CLUSTER", "SET-CONFIG-EPOCH", i + 1)
        for i, server in enumerate(servers):
            for other in servers[:i]:
                server.call("CLUSTER", "MEET", "127.0.0.1", other.port)
        until(lambda: servers[3].text("CLUSTER", "REPLICATE", servers[0].id) == "OK")
        until(lambda: all("cluster_state:ok" in s.call("CLUSTER", "INFO") and
                          " slave " in s.call("CLUSTER", "NODES").replace(",", " ")
                          for s in servers))
        until(lambda: "master_link_status:up" in servers[3].call("INFO", "replication"))
        return servers

    def monitor(self, count, *args):
        """That many nodes; the first one's dashboard is returned."""
        self.http = free_port()
        self.nodes = [Node("--monitor", self.servers[1].address, *args) for _ in range(count)]
        self.nodes[0].args += ["--metrics-port", self.http]
        for node in self.nodes:
            self.addCleanup(node.close)
            if count > 1:
                node.args += ["--join", *[f"127.0.0.1:{other.port}" for other in self.nodes]]
            node.start()
        browser = self.browse(f"http://127.0.0.1:{self.http}/")
        tone = "warn" if "--guard" in args else "good"  # guards could not replace two masters
        browser.until(f"{HEADLINE} === '{tone} All slots are served'")
        return browser

    def get(self, path):
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.http}{path}", timeout=30) as r:
                return r.status, r.read()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read()

    def metrics(self):
        return MetricsPage(self.get("/metrics")[1])

    def why(self, server):
        reply = self.nodes[0].call("HEARSAY", "WHY", server.address)
        return dict(zip(reply[::2], reply[1::2]))

    def test_a_monitor_shows_a_switchover_a_lost_majority_and_a_stale_view(self):
        old, second, third, new = self.cluster(2000)
        browser = self.monitor(1)
        view = json.loads(self.get("/api/cluster")[1])
        self.assertEqual({n["id"] for n in view["nodes"]}, {s.id for s in self.servers})
        self.assertEqual((self.get("/readyz")[0], self.why(old)["state"]), (200, "ok"))
        self.assertNotRegex(self.nodes[0].call("HEARSAY", "EVENTS", "LAST"), "state|node |link")
        self.assertRegex(browser.run("document.body.innerText"), r"(?s)hearsay \d.*\d\d:\d\d:\d\d")
        with open(lib.ROOT / "docs/reference/metrics.md", encoding="utf-8") as f:
            documented = set(re.findall(r"^\| `(hearsay_monitor_\w+)`", f.read(), re.MULTILINE))
        page = self.metrics()
        self.assertEqual({n for n in page.types if n.startswith("hearsay_monitor_")}, documented)
        self.assertEqual([page[name] for name in ("hearsay_monitor_up", "redis_cluster_known_nodes",
                                                  "hearsay_slots_unavailable")], [1, 4, 0])

        self.assertEqual(new.call("CLUSTER", "FAILOVER"), "OK")
        browser.until(f"{CHAIN}.startsWith('Last change of master')")
        self.assertEqual(browser.run("document.querySelectorAll('#last .bad').length"), 0)

        for server in (second, third):
            server.process.kill()
        browser.until(f"{HEADLINE} === 'bad The cluster is down: 2 of 3 masters unreachable'")
        self.assertIn("The cluster is down", browser.run("document.title"))
        until(lambda: self.metrics()["hearsay_slots_unavailable"] == SLOTS)
        self.assertEqual(self.why(new)["cluster-state"], "fail")

        for server in (old, new):
            server.process.send_signal(signal.SIGSTOP)
        browser.until(f"{HEADLINE} === 'bad No server answers'")
        until(lambda: self.metrics()["hearsay_monitor_up"] == 0)
        self.assertEqual(self.metrics()["redis_cluster_slots_ok"], 0)
        self.assertEqual(self.why(new)["state"], "unknown")
        self.assertEqual([self.get(path)[0] for path in ("/healthz", "/readyz")], [200, 503])
        self.assertEqual(browser.errors, [])

    def test_a_replaced_master_is_shown_as_crashed_before_the_servers_flag_it(self):
        old, _, _, new = self.cluster(120000)
        browser = self.monitor(3, "--guard", "yes")
        until(lambda: (page := self.metrics())["hearsay_guard_guards_up"] == 3 and
              page["hearsay_guard_ready"] == 1 and
              page["hearsay_guard_shards_without_candidate"] == 2)
        old.process.kill()
        browser.until(f"{CHAIN}.includes('without a master for')")
        browser.until(f"{HEADLINE} === 'warn All slots are served'")
        browser.until("document.title.includes('1 failed')")
        self.assertNotIn("fail", new.call("CLUSTER", "NODES"))
        self.assertIn(f"{old.address} crashed", browser.run(CHAIN))
        self.assertEqual(len(re.findall(r"\d m?s\b", browser.run(CHAIN))), 1)
        self.assertEqual(self.why(old)["state"], "crashed")
        self.assertIn("it was replaced", self.why(old)["why"])
        self.assertEqual(self.metrics().of("hearsay_nodes", state="crashed"), 1)

        browser.resize(390, 844)
        browser.run(f"go({{node: '{old.id}'}}); drawAll()")
        self.assertIn("Its process exited", browser.run("byId('panel').innerText"))
        self.assertLess(browser.run("byId('panel-title').getBoundingClientRect().bottom"), 844)
        self.assertEqual(browser.run("""[...document.querySelectorAll('.member .name')]
            .filter((name) => name.scrollWidth > name.clientWidth).length"""), 0)
        self.assertEqual(browser.errors, [])


if __name__ == "__main__":
    lib.main()
