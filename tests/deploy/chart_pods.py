#!/usr/bin/python3
"""Real processes run what `helm template` renders, and the plain manifests. Needs Helm and root."""
import json
import secrets
import subprocess
import urllib.error
import urllib.request

import yaml

import lib
from pods import Pod, PodCase

KUBERNETES = lib.ROOT / "deploy/kubernetes"
TOKEN = secrets.token_urlsafe(900)  # as long as a service account's token


def http(pod, port, path, body=None, token=None):
    """The status and the body of the reply."""
    request = urllib.request.Request(
        f"http://{pod.host.address}:{pod.port(port)}{path}",
        method="GET" if body is None else "PUT", data=json.dumps(body).encode() if body else None,
        headers={"X-Consul-Token": token} if token else {})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as reply:
            return reply.status, reply.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()


def passes(pod, probe):
    get = pod.main[probe]["httpGet"]
    return http(pod, get["port"], get["path"])[0] == 200


def members(pod):
    listed = json.loads(pod.exec("hearsayctl", "--json", "status").stdout).get("nodes", [])
    return [node for node in listed if node["state"] == "ok"]


class Rendered(PodCase):
    def load(self, text):
        self.manifests = [one for one in yaml.safe_load_all(text) if one]
        self.secrets["hearsay-admin"] = {"token": TOKEN}

    def render(self, *options):
        self.load(subprocess.check_output(["helm", "template", "hearsay", "chart", "--namespace",
                                           "default", *options], cwd=KUBERNETES))

    def test_the_plain_manifests_give_a_closed_cluster_that_hands_its_slots_over(self):
        self.load((KUBERNETES / "hearsay.yaml").read_text())
        pods = self.stateful_pods(4)
        created = pods[0].exec("hearsayctl", "create", "--nodes", "4", "--replicas", "1", "--yes")
        self.assertEqual(created.returncode, 0, created.stdout)
        for pod in pods:
            self.assert_closed(pod)
            self.assertEqual(len(pod.call("CLUSTER", "SLOTS")), 2)
            self.assertTrue(passes(pod, "readinessProbe") and passes(pod, "livenessProbe"))
        master = next(pod for pod in pods if pod.call("ROLE")[0] == "master")
        self.assertRegex(master.call("GET", "a") + master.call("GET", "b"), "-MOVED")
        master.stop()
        self.assertEqual(master.start().call("ROLE")[0], "slave")
        self.assertEqual(master.call("CLUSTER", "SAVECONFIG", login=("admin", TOKEN)), "OK")

    def test_guards_without_a_secret_are_closed_and_find_each_other(self):
        server = self.keep(lib.Server("redis", port=6379))
        server.args = [lib.REDIS, "--dir", server.dir, "--cluster-enabled", "yes",
                       "--protected-mode", "no", "--cluster-announce-ip", "10.0.0.200"]
        server.start().call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        self.render("-f", "values-guard.yaml", "--set",
                    "authSecret=,guard.monitor=10.0.0.200:6379,busPort=17000")
        pods = self.stateful_pods(3)
        for pod in pods:
            self.wait(lambda p=pod: "3 of 3 guards" in p.exec("hearsayctl", "check").stdout,
                      what=lambda p=pod: p.exec("hearsayctl", "check").stdout)
            self.assert_closed(pod)
            self.assertTrue(passes(pod, "readinessProbe"))

    def test_a_password_of_the_user_covers_every_command(self):
        self.secrets["mine"] = {"auth.conf": "requirepass chosen\n", "password": "chosen"}
        for option in "authSecret=mine", "extraConfig=requirepass chosen":
            self.render("-f", "values-fleet.yaml", "--set", option)
            pod, = self.stateful_pods(1)
            self.assert_closed(pod)
            self.assertRegex(pod.call("HEARSAY", "MEMBERS"), "^-NOAUTH")
            self.assertEqual(pod.call("HEARSAY", "DRAIN", login=("chosen",)), "OK")

    def every_node(self, count):
        self.render("-f", "values-every-node.yaml")
        seeds = self.stateful_pods(2)
        nodes = [Pod(self, "DaemonSet", f"node-{k}", self.switch.host(), "abc"[k % 3]).start()
                 for k in range(count)]
        for pod in nodes:
            self.wait(lambda p=pod: len(members(p)) == count + 2 and passes(p, "readinessProbe"))
        return seeds, nodes

    def test_a_member_on_every_node_serves_its_pods_and_keeps_its_state(self):
        seeds, nodes = self.every_node(6)
        first, last = nodes[0], nodes[-1]
        zones = {member["name"]: member["zone"] for member in members(first)}
        self.assertEqual([zones[pod.name] for pod in nodes], list("abcabc"))
        for pod in seeds[0], first:
            self.assert_closed(pod)
            self.assertEqual(pod.call("PUBLISH", "news", "text"), 0)
            self.assertEqual(http(pod, "consul", "/v1/agent/maintenance?enable=true", {})[0], 403)
            self.assertEqual(http(pod, "metrics", "/metrics")[0], 200)
        # Other pods with the host's network come from loopback.
        self.assertIn("NOPERM", first.host.run("redis-cli", "-p", "7380", "CLUSTER", "RESET"))
        self.assertEqual(first.exec("hearsayctl", "tag", "set", "a=b").returncode, 0)

        web = {"Name": "web", "Address": "10.0.0.200", "Port": 80}
        self.assertEqual(http(first, "consul", "/v1/agent/service/register", web, "writer")[0], 200)

        def answer():
            return subprocess.check_output(
                ["dig", f"@{last.host.address}", "-p", str(last.port("dns")), "+short",
                 "web.service.hearsay"], text=True).split()

        self.wait(lambda: answer() == ["10.0.0.200"])
        identity = first.call("CLUSTER", "MYID")
        first.stop()
        self.wait(lambda: "restarting" in last.exec("hearsayctl", "members").stdout)
        self.assertEqual(answer(), ["10.0.0.200"])
        self.assertEqual(first.start().call("CLUSTER", "MYID"), identity)
        self.wait(lambda: "restarting" not in last.exec("hearsayctl", "members").stdout)
        self.assertEqual(answer(), ["10.0.0.200"])

    def test_a_member_that_cannot_join_stops_a_rolling_update(self):
        _, (node,) = self.every_node(1)
        node.stop()
        self.secrets["fleet-key"]["keys"] = subprocess.check_output([lib.CTL, "keygen"], text=True)
        node.start()
        period_s = node.main["readinessProbe"]["periodSeconds"]
        self.wait(lambda: not passes(node, "readinessProbe"),
                  self.manifest("DaemonSet")["spec"]["minReadySeconds"] - period_s)
        self.assertTrue(passes(node, "livenessProbe"))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
