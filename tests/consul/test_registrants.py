#!/usr/bin/env python3
# test: jobs=consul
"""Unmodified Vault, Nomad and the consul command, with the recipes of the guide.

The network namespace has no route to any other host. Update checks and cloud probes are off too.
"""
import json
import os
import re
import subprocess
import urllib.request

import lib
from real_consul import RealCase, answers, blocks, host

NOBODY = 65534  # Nomad changes the host's cgroups if it sees itself as root
JOB = """job "web" {
  update { min_healthy_time = "1s" }
  group "web" {
    network {
      port "http" {}
    }
    service {
      name = "web"
      port = "http"
      tags = ["VERSION"]
      tagged_addresses { public = "192.0.2.1" }
      check {
        type     = "http"
        path     = "/"
        interval = "1s"
        timeout  = "5s"
        failures_before_critical = 2
      }
    }
    task "web" {
      driver = "raw_exec"
      env { RELEASE = "VERSION" }
      config {
        command = "/usr/bin/python3"
        args    = ["-m", "http.server", "-b", "127.0.0.1", "${NOMAD_PORT_http}"]
      }
    }
  }
}
"""


def call(url, body=None, **headers):
    """The JSON of the reply, or None if there is none."""
    request = urllib.request.Request(url, body and json.dumps(body).encode(), headers)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as reply:
            return json.loads(reply.read() or "null")
    except OSError:
        return None


class Registrants(RealCase):
    def setUp(self):
        self.local = self.agent(1, "--consul-bind", "127.0.0.1", host(1))
        self.far = self.agent(2)
        self.ready(self.local, self.far)
        self.home = self.folder()
        self.env = {"HOME": str(self.home), "PATH": os.environ["PATH"], "CHECKPOINT_DISABLE": "1",
                    "AWS_EC2_METADATA_DISABLED": "true",
                    "SNOWFLAKE_DISABLE_PLATFORM_DETECTION": "true"}

    def serve(self, command, recipe, settings, **popen):
        (self.home / "recipe.hcl").write_text(recipe)
        (self.home / "settings.json").write_text(json.dumps(settings))
        with (self.home / "log").open("w") as log:
            return self.spawn(*command, "-config", self.home / "recipe.hcl", "-config",
                              self.home / "settings.json", env=self.env, cwd=self.home, stdout=log,
                              stderr=subprocess.STDOUT, **popen)

    def command(self, *words, stdin=""):
        done = subprocess.run(words, input=stdin, env=self.env, capture_output=True, text=True,
                              timeout=180, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def assert_no_complaint(self):
        # Vault warns when its own state changes faster than its registration loop runs.
        self.assertEqual(re.findall(r"(?i)^.*\[(?:ERROR|WARN)\](?!.*notify dropped).*consul.*",
                                    (self.home / "log").read_text(), re.M), [])
        self.assertNotIn("refused a write", self.local.read_log())

    def test_vault_is_listed_only_while_it_is_unsealed(self):
        def seen():
            return (list(self.far.api.health("vault").values()),
                    answers(self.far, "vault.service.hearsay"))

        def unseal():
            call(url + "/v1/sys/unseal", {"key": secrets["keys"][0]})
            self.becomes(seen, ([["passing", "passing"]], [host(1)]))
            self.becomes(lambda: answers(self.far, "active.vault.service.hearsay"), [host(1)])

        url, unlisted = f"http://{host(1)}:8200", ([["passing", "critical"]], [])
        (self.home / "raft").mkdir()
        vault = self.serve(["vault", "server"], blocks("hcl")[0], dict(
            disable_mlock=True, api_addr=url, cluster_addr=f"https://{host(1)}:8201",
            storage={"raft": {"path": "raft", "performance_multiplier": "1"}},
            listener={"tcp": {"address": f"{host(1)}:8200", "tls_disable": True}}))
        self.becomes(seen, unlisted)
        secrets = call(url + "/v1/sys/init", {"secret_shares": 1, "secret_threshold": 1})
        unseal()
        call(url + "/v1/sys/seal", {"": ""}, **{"X-Vault-Token": secrets["root_token"]})
        self.becomes(seen, unlisted)
        unseal()
        self.assert_no_complaint()
        vault.kill()
        self.becomes(seen, unlisted)

    def test_a_nomad_job_is_placed_becomes_healthy_is_updated_and_stops(self):
        def instances():
            return [(e["Service"]["Tags"], e["Service"]["TaggedAddresses"]["public"]["Address"],
                     [check["Status"] for check in e["Checks"]])
                    for e in self.far.api.get("health/service/web")]

        self.serve(["unshare", f"--map-user={NOBODY}", f"--map-group={NOBODY}", "nomad", "agent"],
                   blocks("hcl")[1], dict(
            data_dir=str(self.home / "data"), disable_update_check=True, bind_addr="127.0.0.1",
            advertise=dict.fromkeys(("http", "rpc", "serf"), "127.0.0.1"),
            server={"enabled": True, "bootstrap_expect": 1},
            plugin=[{"raw_exec": [{"config": [{"enabled": True}]}]}],
            client={"enabled": True, "network_interface": "lo", "cpu_total_compute": 2000,
                    "options": {"driver.allowlist": "raw_exec", "fingerprint.denylist":
                                "env_aws,env_gce,env_azure,env_digitalocean"}}))
        self.becomes(lambda: [n["Status"] for n in call("http://127.0.0.1:4646/v1/nodes") or []],
                     ["ready"])
        for version in "v1", "v2":
            # The command succeeds only if the deployment becomes healthy.
            self.command("nomad", "job", "run", "-", stdin=JOB.replace("VERSION", version))
            self.becomes(instances, [([version], "192.0.2.1", ["passing", "passing"])])
        self.command("nomad", "job", "stop", "-detach", "web")
        self.becomes(instances, [])
        for name, n in ("nomad", 3), ("nomad-client", 1):
            self.becomes(lambda name=name: list(self.far.api.health(name).values()),
                         [["passing", "passing"]] * n)
        self.assert_no_complaint()

    def test_the_consul_command(self):
        self.assertRegex(self.command("consul", "members"),
                         rf"\nm1 +{host(1)}:17000 +alive +client +1.8.0 .* prod .*\nm2 ")
        self.command("consul", "services", "register", "-name", "web", "-tagged-address",
                     "grpc=192.0.2.1:9000")
        self.assertEqual(self.command("consul", "catalog", "services"), "web\n")
        self.becomes(lambda: [e["ServiceTaggedAddresses"]
                              for e in self.far.api.get("catalog/service/web")],
                     [{"grpc": {"Address": "192.0.2.1", "Port": 9000}}])
        for flag, passing in ("-enable", []), ("-disable", ["web"]):
            self.command("consul", "maint", flag)
            self.assertEqual("Name:   m1" in self.command("consul", "maint"), not passing)
            self.becomes(lambda: list(self.far.api.health("web", "?passing")), passing)
        self.command("consul", "services", "deregister", "-id", "web")
        self.becomes(lambda: self.far.api.health("web"), {})


if __name__ == "__main__":
    lib.main(needs_namespace=True)
