#!/usr/bin/python3
"""Runs the commands of deploy/compose/compose.yaml on the hosts of one bridge, with the addresses
of that file. Only paths are replaced. No container engine takes part."""
import ipaddress
import pathlib
import subprocess
import tempfile

import yaml

import lib
from lib.discovery_case import HEARSAYD, DiscoveryCase, dig

ROOT = pathlib.Path(__file__).resolve().parents[2]

EXAMPLE = ROOT / "deploy/compose"


class Compose(DiscoveryCase):
    def test_containers_register_with_the_token_and_leave(self):
        compose = yaml.safe_load((EXAMPLE / "compose.yaml").read_text())
        member, web = compose["services"]["hearsay"], compose["services"]["web"]
        address = member["networks"]["default"]["ipv4_address"]
        pool = ipaddress.ip_network(compose["networks"]["default"]["ipam"]["config"][0]["ip_range"])
        containers = [str(pool[i + 1]) for i in range(web["deploy"]["replicas"])]
        switch = self.enterContext(lib.network.Switch())
        hosts = {container: switch.host(container) for container in containers}
        switch.attach(address)
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (home / "consul-token").write_text("right\n")

        def placed(word):
            return (word.replace("/run/secrets", str(home)).replace("/var/lib/hearsay", str(home))
                    .replace("/app", str(EXAMPLE)))

        def web_command(container):
            variables = (f"{key}={placed(value)}" for key, value in web["environment"].items())
            return [*hosts[container].inside, "env", *variables, *map(placed, web["command"])]

        def listed():
            return sorted(dig(address, "+short", "web.service.consul").split())

        self.spawn(HEARSAYD, *map(placed, member["command"]), stdout=subprocess.DEVNULL)
        self.wait(lambda: "NXDOMAIN" in dig(address, "web.service.consul"), 60)
        servers = [self.spawn(*web_command(container)) for container in containers]
        self.becomes(listed, containers)
        for port, is_open in (8500, True), (6379, False), (16379, False):
            attempt = subprocess.run([*hosts[containers[0]].inside, "bash", "-c",
                                      f": <>/dev/tcp/{address}/{port}"], capture_output=True,
                                     check=False)
            self.assertEqual(attempt.returncode == 0, is_open, port)
        servers[0].terminate()
        self.assertEqual(servers[0].wait(60), 0)
        self.assertEqual(listed(), containers[1:])
        servers[1].kill()
        self.becomes(listed, [])
        (home / "consul-token").write_text("wrong\n")
        refused = subprocess.run(web_command(containers[0]), capture_output=True, text=True,
                                 timeout=60, check=False)
        self.assertIn("403", refused.stderr)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
