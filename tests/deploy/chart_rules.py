#!/usr/bin/python3
"""chart_rules.py DIRECTORY HEARSAYD - checks the manifests that chart.sh has rendered: whom the
NetworkPolicy admits to the bus port, that the served ports are open, and that the memory limit
covers the worst case."""
import json
import pathlib
import re
import subprocess
import sys

import yaml

WORK, HEARSAYD = pathlib.Path(sys.argv[1]), sys.argv[2]
RELEASE = {"app.kubernetes.io/name": "hearsay", "app.kubernetes.io/instance": "hearsay"}
PEERS = {"release": RELEASE, "labelled": {"hearsay-fleet": "prod"},
         "other fleet": {"hearsay-fleet": "test"}, "any pod": {}, "host": None}


def manifest(name, kind):
    documents = yaml.safe_load_all((WORK / f"{name}.out").read_text())
    return next(d for d in documents if d and d["kind"] == kind)


def admitted(name):
    def admits(rule, labels):
        return "from" not in rule or labels is not None and any(
            peer["podSelector"]["matchLabels"].items() <= labels.items() for peer in rule["from"])

    rules = [rule for rule in manifest(name, "NetworkPolicy")["spec"]["ingress"]
             if {"port": 16379} in rule["ports"]]
    return {peer for peer, labels in PEERS.items() if any(admits(r, labels) for r in rules)}


def check_ports(name, expected):
    """The pods, both Services and the policy agree on the ports of DNS and the Consul API."""
    documents = [d for d in yaml.safe_load_all((WORK / f"{name}.out").read_text()) if d]
    pod = manifest(name, "StatefulSet")["spec"]["template"]["spec"]
    rules = manifest(name, "NetworkPolicy")["spec"]["ingress"]
    for ports in (pod["containers"][0]["ports"],
                  [port for rule in rules if "from" not in rule for port in rule["ports"]],
                  *(d["spec"]["ports"] for d in documents if d["kind"] == "Service")):
        found = {(p.get("port") or p["containerPort"], p.get("protocol", "TCP")) for p in ports}
        assert {p for p in found if p[0] not in (6379, 16379, 9121)} == expected, (name, ports)


def check_memory(name, load):
    conf = re.sub(r"(?m)^(dir|include) .*", "", manifest(name, "ConfigMap")["data"]["hearsay.conf"])
    explained = subprocess.check_output([HEARSAYD, "-", "--explain", *load.split()], input=conf,
                                        text=True)
    worst = int(re.search(r"worst case +(\d+) MiB", explained)[1])
    pod = manifest(name, "StatefulSet")["spec"]["template"]["spec"]
    limit = int(pod["containers"][0]["resources"]["limits"]["memory"].removesuffix("Mi"))
    print(f"{name}: the worst case is {worst} MiB, and the limit is {limit} MiB")
    assert worst <= limit, name
    requested = int(pod["containers"][0]["resources"]["requests"]["memory"].removesuffix("Mi"))
    assert requested >= int(re.search(r"memory to provision +(\d+) MiB", explained)[1]), name


def check_seeds(name):
    """A Service that selected the DaemonSet's pods would have thousands of addresses."""
    labels = manifest(name, "DaemonSet")["spec"]["template"]["metadata"]["labels"]
    assert not manifest(name, "Service")["spec"]["selector"].items() <= labels.items(), labels


def check_schema(values, schema):
    assert values.keys() == schema["properties"].keys(), values.keys() ^ schema["properties"].keys()
    for name, part in schema["properties"].items():
        if "properties" in part:
            check_schema(values[name], part)


CHART = pathlib.Path("deploy/kubernetes/chart")
check_schema(yaml.safe_load((CHART / "values.yaml").read_text()),
             json.loads((CHART / "values.schema.json").read_text()))
for values, expected in (("defaults", {"release"}), ("observing", {"release"}),
                         ("keyless", {"release", "labelled"}), ("fleet", set(PEERS))):
    assert admitted(values) == expected, f"{values}: the bus port admits {admitted(values)}"
check_memory("defaults", "--nodes 1000")
check_memory("fleet", "--nodes 5000 --services 16 --instance-tags 3")
check_memory("nodes", "--nodes 5000 --services 16 --instance-tags 3")
check_seeds("nodes")
check_ports("defaults", set())
check_ports("fleet", {(8500, "TCP"), (8600, "TCP"), (8600, "UDP")})
