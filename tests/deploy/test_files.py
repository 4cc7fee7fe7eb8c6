#!/usr/bin/env python3
# test: group=compute jobs=quick
"""The deployment files agree with each other, and suit a large fleet."""
import re

import lib

DEPLOY = lib.ROOT / "deploy"
ROLE = "ansible/roles/hearsay"


def values(name, pattern):
    """What follows the pattern in each line that is not a comment."""
    return re.findall(rf"(?m)^ *{pattern} +(.*)", (DEPLOY / name).read_text())


class Files(lib.Case):
    def test_the_listen_backlog_equals_the_kernel_limit(self):
        limit, = values("60-hearsay.conf", r"net\.core\.somaxconn =")
        for name in ("hearsay.conf", "fleet.conf", f"{ROLE}/templates/hearsay.conf.j2",
                     "kubernetes/chart/templates/configmap.yaml", "kubernetes/hearsay.yaml"):
            self.assertEqual(values(name, "tcp-backlog"), [limit], name)

    def test_no_file_limits_the_size_of_a_fleet(self):
        self.assertEqual(values("fleet.conf", "cluster-nodes-max"), [])
        self.assertEqual(values(f"{ROLE}/defaults/main.yml", "hearsay_nodes_max:"), ["0"])
        self.assertEqual(values("kubernetes/chart/values.yaml", "nodesMax:"), ['""'])
        for name in "values-fleet.yaml", "values-every-node.yaml":
            self.assertEqual(values(f"kubernetes/{name}", "nodesMax:"), [], name)

    def test_the_files_for_fleets_tolerate_the_same_share_of_failed_members(self):
        share, = values("fleet.conf", "fleet-tolerate-failed")
        for name in "values-fleet.yaml", "values-every-node.yaml":
            self.assertEqual(values(f"kubernetes/{name}", "tolerateFailed:"), [share], name)
        self.assertIn(f"hearsay_tolerate_failed={share}\n",
                      (DEPLOY / "ansible/hosts.example").read_text())


if __name__ == "__main__":
    lib.main()
