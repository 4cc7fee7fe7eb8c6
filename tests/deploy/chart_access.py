#!/usr/bin/python3
"""Whom a node of the chart serves. The node has the rendered configuration, and the users that the
init container's script defines. Only paths and seeds are replaced."""
import re
import subprocess

import yaml

import lib
from lib.discovery_case import HEARSAYD

PRIVATE, PUBLIC = "10.0.0.1", "203.0.113.1"
PASSWORDS = {"admin": "first", "pubsub": "second"}
QUERIES = ("ping", "cluster info", "role", "hearsay members", "hearsay services",
           "hearsay events last")
MESSAGES = ("publish a b", "spublish a b", "hearsay ask a b", "hearsay reply ask:0", "subscribe a",
            "psubscribe *", "ssubscribe a", "pubsub channels", "pubsub numsub a")
ADMINISTRATION = "config get port", "hearsay undrain", "acl list", "slowlog get"


class Access(lib.Case):
    def setUp(self):
        super().setUp()
        switch = self.enterContext(lib.network.Switch())
        switch.attach(PRIVATE, PUBLIC)
        self.hosts = {PRIVATE: switch.host("10.0.0.2"), PUBLIC: switch.host("203.0.113.2")}

    def install(self, *options):
        home = self.directory()
        manifests = {d["kind"]: d for d in yaml.safe_load_all(subprocess.check_output(
            ["helm", "template", "fleet", "chart", "-f", "values-fleet.yaml", *options],
            cwd=lib.ROOT / "deploy/kubernetes")) if d}

        def placed(text):
            return re.sub(r"/etc/hearsay-\w+|/var/lib/hearsay", str(home), text)

        users, = manifests["StatefulSet"]["spec"]["template"]["spec"]["initContainers"]
        subprocess.run(list(map(placed, users["command"])), check=True, env={
            v["name"]: PASSWORDS[v["valueFrom"]["secretKeyRef"]["name"].removeprefix("fleet-")]
            for v in users["env"]})
        (home / "keys").touch(0o600)
        (home / "keys").write_bytes(subprocess.check_output([lib.CTL, "keygen"]))
        conf = placed(manifests["ConfigMap"]["data"]["hearsay.conf"])
        (home / "conf").write_text(re.sub(r"(?m)^join .*", "service db 5432 none", conf))
        self.spawn(HEARSAYD, home / "conf", stdout=subprocess.DEVNULL)
        self.wait(lambda: subprocess.run([lib.CTL, "services"], capture_output=True,
                                         check=False).returncode == 0, 60)

    def run_on(self, address, *words, **options):
        return subprocess.run([*self.hosts[address].inside, *words], capture_output=True,
                              text=True, timeout=60, check=False, **options).stdout

    def allowed(self, address, user=None):
        """The commands that get a reply other than a refusal."""
        login = f"auth {user} {PASSWORDS[user]}\r\n" if user else ""
        client = f"exec 3<>/dev/tcp/{address}/6379; cat >&3; cat <&3"
        replies = {command: self.run_on(address, "bash", "-c", client,
                                        input=f"{login}{command}\r\nquit\r\n")
                   for command in QUERIES + MESSAGES + ADMINISTRATION}
        return tuple(command for command, reply in replies.items()
                     if reply and not re.search(r"(?m)^-(NOPERM|DENIED|WRONGPASS)", reply))

    def readable(self, address):
        def get(target):
            return self.run_on(address, "curl", "-fs", "--noproxy", "*", "-w", "%{http_code}",
                               f"http://{address}:{target}").endswith("200")

        return {"dns": "5432" in self.run_on(address, "dig", f"@{address}", "-p", "8600", "+short",
                                             "+tries=1", "db.service.hearsay", "SRV"),
                "consul": get("8500/v1/catalog/service/db"), "metrics": get("9121/api/services"),
                "probes": get("9121/healthz") and get("9121/readyz")}

    def test_by_default_private_networks_may_query_and_only_users_may_do_more(self):
        self.install()
        self.assertEqual(self.allowed(PRIVATE), QUERIES)
        self.assertEqual(self.allowed(PRIVATE, "pubsub"), QUERIES + MESSAGES)
        self.assertEqual(self.allowed(PRIVATE, "admin"), QUERIES + MESSAGES + ADMINISTRATION)
        self.assertTrue(all(self.readable(PRIVATE).values()), self.readable(PRIVATE))
        self.assertEqual(self.allowed(PUBLIC, "admin"), ())
        self.assertEqual(self.readable(PUBLIC),
                         {"dns": False, "consul": False, "metrics": False, "probes": True})

    def test_a_given_network_replaces_the_private_networks(self):
        self.install("--set", "clientAllow={203.0.113.0/24,2001:db8::/32}")
        self.assertEqual((self.allowed(PUBLIC), self.allowed(PRIVATE)), (QUERIES, ()))
        self.assertTrue(all(self.readable(PUBLIC).values()), self.readable(PUBLIC))

    def test_an_open_release_serves_its_old_clients_beside_the_user_pubsub(self):
        self.install("--set", "clientAllow=any,anonymousPubSub=true")
        self.assertEqual(self.allowed(PUBLIC), QUERIES + MESSAGES)
        self.assertEqual(self.allowed(PUBLIC, "pubsub"), QUERIES + MESSAGES)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
