#!/usr/bin/env python3
# test: jobs=consul
"""Unmodified clients of Consul, with the recipes of the guide."""
import json
import subprocess
import sys

import consul
import lib
from real_consul import ROOT, RealCase, blocks, get, host

QUIET = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}


def fetched(url):
    try:
        return get(url)
    except OSError as error:
        return str(error)


class Clients(RealCase):
    def setUp(self):
        self.local = self.agent(1, "--consul-bind", "127.0.0.1", host(1))
        self.ready(self.local)

    def file(self, text):
        path = self.folder() / "conf.yaml"
        path.write_text(text)
        return path

    def backend(self):
        node, web = self.agent(2), self.web(2)
        node.api.put("service/register", blocks("json")[0].replace("localhost", host(2)))
        return web

    def test_traefik_follows_an_instance(self):
        web = self.backend()
        self.spawn("traefik", "--configfile", self.file(
            blocks("yaml")[0] + "entryPoints: {web: {address: '127.0.0.1:8000'}}\n"
            "global: {checkNewVersion: false, sendAnonymousUsage: false}\n"), **QUIET)
        self.becomes(lambda: fetched("http://127.0.0.1:8000/"), f'web{{at="{host(2)}"}} 1\n')
        web.stop()
        self.becomes(lambda: fetched("http://127.0.0.1:8000/"), "HTTP Error 404: Not Found")

    def test_prometheus_finds_an_instance(self):
        self.backend()
        self.spawn("prometheus", "--config.file", self.file(blocks("yaml")[1]),
                   "--storage.tsdb.path",
                   self.folder(), "--web.listen-address=127.0.0.1:9090", **QUIET)
        url = "http://127.0.0.1:9090/api/v1/targets"
        self.wait(lambda: "web-1" in fetched(url))
        target, = json.loads(get(url))["data"]["activeTargets"]
        self.assertEqual(target["labels"],
                         {"id": "web-1", "instance": f"{host(2)}:8080", "job": "services"})

    def test_the_configuration_line_becomes_an_instance(self):
        self.member(2, file=[str(self.file(blocks("conf")[0]))])
        self.becomes(lambda: list(self.local.api.health("api", "?tag=v2")), ["api-1"])

    def test_python_consul2(self):
        subprocess.run([sys.executable, "-c", blocks("python")[0]], check=True, timeout=60)
        client = consul.Consul(host="127.0.0.1")
        index, entries = client.health.service("worker", passing=True, tag="v2")
        self.assertEqual([entry["Service"]["Port"] for entry in entries], [9000])
        waiting = self.later(lambda: consul.Consul(host="127.0.0.1").health.service(
            "worker", passing=True, index=index, wait="60s"))
        self.assertTrue(client.agent.check.ttl_fail("service:worker", notes="x"))
        self.assertEqual(waiting.result(30)[1], [])
        self.assertEqual(client.catalog.services()[1], {"worker": ["v2"]})
        self.assertEqual(list(client.catalog.node("m1")[1]["Services"]), ["worker"])
        self.assertTrue(client.agent.service.register(
            "worker", check=consul.Check.tcp(host(1), 7000, "1s", deregister="5m")))
        self.assertTrue(client.agent.service.maintenance("worker", "true", "test"))
        self.assertTrue(client.agent.service.deregister("worker"))
        self.assertEqual(client.agent.services(), {})

    def test_npm_consul(self):
        subprocess.run(["node", ROOT / "tests/consul/npm_client.js"], check=True, timeout=60)

    def test_nodes_fetch_writes_and_reads_by_name_from_another_address(self):
        subprocess.run(["ip", "address", "add", "192.0.2.1", "dev", "lo"], check=True)
        node = self.agent(2, "--consul-bind", host(2), "192.0.2.1", "--consul-register-from",
                          "192.0.2.0/24")
        script = """
            require("dns").lookup = (name, options, done) =>
                options.all ? done(null, [{address: "192.0.2.1", family: 4}])
                            : done(null, "192.0.2.1", 4);
            const url = "http://consul.example:8500/v1/agent/service";
            fetch(url + "/register", {method: "PUT", body: '{"Name": "web"}'})
                .then(() => fetch(url + "s")).then(reply => reply.text()).then(console.log);"""
        text = subprocess.check_output(["node", "-e", script], text=True, timeout=60)
        self.assertEqual(json.loads(text), {"web": node.api.get("agent/service/web")})


if __name__ == "__main__":
    lib.main(needs_namespace=True)
