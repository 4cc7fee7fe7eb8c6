#!/usr/bin/env python3
# test: group=waiting load=80 jobs=nightly,asan-nightly
"""Members with as many instances as two releases of a full Kubernetes node have."""
import json
import signal

import lib
from lib.consul_case import ConsulCase
from lib.discovery_case import api, ctl

INSTANCES = 256


def pod(i, checks_n=2):
    """As long as a registration of Nomad with the tags of Traefik."""
    name = f"_nomad-task-{i:036}-group-web-web-http"
    return {"Name": "web", "ID": name, "Port": 20000 + i, "Meta": {"external-source": "nomad"},
            "Tags": [f"traefik.http.routers.web-{i}.rule=Host(`{'x' * 300}`)", f"pod{i}"],
            "Checks": [{"CheckID": f"_nomad-check-{i:039}{k}", "Name": 'service: "web" check',
                        "TTL": "1h", "Status": "passing"} for k in range(checks_n)]}


def passing(node):
    return sorted(node.api.health("web", "?passing") or ())


def names(numbers):
    return [pod(i)["ID"] for i in numbers]


class Wide(ConsulCase):
    def test_all_instances_reach_the_fleet_and_outlast_a_crash(self):
        node, near = self.agent(1), self.agent(2)
        self.settle([node, near])
        self.ready(node, near)
        for i in range(INSTANCES):
            node.api.register(**pod(i))
        code, _, text = node.api.call("PUT", "agent/service/register", {"Name": "more"})
        self.assertEqual((code, "256 instances" in text), (400, True), text)
        code, _, text = node.api.call("PUT", "agent/check/register",
                                      {"Name": "more", "ServiceID": pod(0)["ID"], "TTL": "1h"})
        self.assertEqual((code, "512 Checks" in text), (400, True), text)
        self.assertGreater(self.registrations(node).stat().st_size, 160 << 10)
        late = self.agent(3, seed=2)
        node.api.put("check/fail/" + pod(255)["Checks"][1]["CheckID"])
        node.api.put("service/deregister/" + pod(7)["ID"])
        expected = names(i for i in range(255) if i != 7)
        for member in (node, near, late):
            self.becomes(lambda m=member: passing(m), expected)
        node.stop(signal.SIGKILL)
        node.start()
        near.stop(signal.SIGUSR2)
        near.start()
        for member in (node, near, late):
            self.becomes(lambda m=member: passing(m), expected)
        listed = json.loads(ctl(late, "services", "--member", "m1", "--json").stdout)["instances"]
        self.assertEqual([x["port"] for x in listed if x["state"] == "failing"], [20255])
        row, = api(late, "view?q=pod254")["view"]["members"]["rows"]
        self.assertEqual((row["unused"], [x["port"] for x in row["shown"]]), (1, [20254]))

    def test_probes_of_many_configured_instances(self):
        file = self.folder() / "conf"
        file.write_text("".join(f"service web 8080 {'/sick' if i == 200 else '/'} id={i:03} "
                                "interval=5s timeout=30s\n" for i in range(INSTANCES)))
        self.web(1)
        self.member(1, file=[str(file)])
        other = self.agent(2)
        self.becomes(lambda: passing(other), [f"{i:03}" for i in range(INSTANCES) if i != 200])


if __name__ == "__main__":
    lib.main(needs_namespace=True)
