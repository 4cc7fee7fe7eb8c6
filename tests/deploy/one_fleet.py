#!/usr/bin/python3
"""one_fleet.py BUILD DIRECTORY - members from the package, the Ansible role, the chart and the
README form one fleet, with the seeds that docs/guides/deployment.md prescribes. DIRECTORY has the
rendered role and chart, and a key. Only paths and seeds are replaced."""
import contextlib
import pathlib
import re
import subprocess
import sys
import tempfile
import time

import yaml

import lib

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))
from machines import Machines  # noqa: E402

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


def members_ok(machines, address):
    port = "7380" if address == PACKAGE else "6379"
    return subprocess.run([*machines.on(address), BUILD / "hearsayctl", "-p", port, "members"],
                          capture_output=True, text=True, check=False).stdout.count(" ok")


with contextlib.ExitStack() as stack:
    hosts = stack.enter_context(Machines(*FILES))
    for host, text in FILES.items():
        home = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        (home / "conf").write_text(re.sub(r"(?m)^(dir|pidfile) .*", "", text))
        node = subprocess.Popen([*hosts.on(host), BUILD / "hearsayd", home / "conf", "--dir", home,
                                 "--cluster-key-file", WORK / "fleet.key",
                                 "--logfile", WORK / f"{host}.log"])
        stack.callback(node.wait)
        stack.callback(node.terminate)
    deadline = time.monotonic() + 60
    while (counts := {host: members_ok(hosts, host) for host in FILES}) != dict.fromkeys(FILES, 4):
        assert time.monotonic() < deadline, f"the members list {counts}; the logs are in {WORK}"
        time.sleep(0.2)
    print("The four deployments form one fleet.")
