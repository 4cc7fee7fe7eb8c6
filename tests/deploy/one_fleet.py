#!/usr/bin/python3
"""one_fleet.py BUILD DIRECTORY - members from the package, the Ansible role, the chart and the
README form one fleet, with the seeds that docs/guides/deployment.md prescribes. DIRECTORY has the
rendered role and chart, and a key. Only paths and seeds are replaced."""
import contextlib
import pathlib
import re
import subprocess
import sys

import yaml

import lib

ROOT = pathlib.Path(__file__).resolve().parents[2]

lib.alone()
BUILD, WORK = (pathlib.Path(word).resolve() for word in sys.argv[1:])
CHART, ROLE, PACKAGE, README = "192.0.2.11", "192.0.2.12", "192.0.2.13", "192.0.2.14"
chart = next(d for d in yaml.safe_load_all((WORK / "chart.yaml").read_text())
             if d and d["kind"] == "ConfigMap")["data"]["hearsay.conf"]
package = (ROOT / "deploy/fleet.conf").read_text().replace("fleet default", "fleet prod")
FILES = {
    CHART: re.sub(r"join \S+:", f"join {CHART}:", chart) + f"cluster-announce-ip {CHART}\n",
    ROLE: (WORK / "fleet.conf").read_text(),
    PACKAGE: f"{package}join {ROLE}\n",
    README: f"fleet prod\njoin {PACKAGE}:7380\n",
}


def members_ok(host):
    port = "7380" if host.address == PACKAGE else "6379"
    return subprocess.run([*host.inside, BUILD / "hearsayctl", "-p", port, "members"],
                          capture_output=True, text=True, check=False).stdout.count(" ok")


with contextlib.ExitStack() as stack:
    switch = stack.enter_context(lib.network.Switch())
    for address, text in FILES.items():
        node = lib.Server(address)
        stack.callback(node.close)
        (node.dir / "conf").write_text(re.sub(r"(?m)^(dir|pidfile|include) .*", "", text))
        node.inside = switch.host(address).inside
        node.args = [BUILD / "hearsayd", node.dir / "conf", "--dir", node.dir,
                     "--cluster-key-file", WORK / "fleet.key", "--logfile", WORK / f"{address}.log"]
        node.start(wait=False)
    lib.wait_until(lambda: all(members_ok(host) == 4 for host in switch.hosts), 60,
                   lambda: f"the members list {list(map(members_ok, switch.hosts))}; "
                           f"the logs are in {WORK}")
    print("The four deployments form one fleet.")
