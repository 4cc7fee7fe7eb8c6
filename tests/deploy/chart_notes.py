#!/usr/bin/python3
"""The commands in Helm's notes work as printed, in an empty directory.

A stand-in for kubectl has the release's Secrets, and runs a pod's command on a real member."""
import base64
import os
import subprocess

import lib
from lib.daemon import Node

KUBECTL = """#!/bin/sh
case "$*" in
"get secret -n apps fleet-key -o jsonpath={{.data.keys}}") printf %s {keys} ;;
"get secret -n apps prod-admin -o jsonpath={{.data.token}}") printf %s {token} ;;
"get secret -n apps prod-pubsub -o jsonpath={{.data.token}}") printf %s {pubsub} ;;
"exec -i -n apps prod-0 -- hearsayctl "*) shift 7 && exec {ctl} -p {port} "$@" ;;
*) echo "kubectl: unexpected: $*" >&2 && exit 1 ;;
esac
"""


class Notes(lib.Case):
    def test_each_command_succeeds(self):
        tools = self.directory()
        key = tools / "key"
        key.touch(0o600)
        key.write_bytes(subprocess.check_output([lib.CTL, "keygen"]))
        node = self.keep(Node("--fleet", "prod", "--cluster-key-file", key)).start()
        (tools / "kubectl").write_text(KUBECTL.format(
            keys=base64.b64encode(key.read_bytes()).decode(), ctl=lib.CTL, port=node.port,
            token=base64.b64encode(b"the-token").decode(),
            pubsub=base64.b64encode(b"another").decode()))
        (tools / "kubectl").chmod(0o755)
        notes = subprocess.check_output(
            ["helm", "install", "prod", "chart", "--dry-run=client", "--namespace", "apps",
             "-f", "values-fleet.yaml", "--set", "fleet.keySecret=fleet-key"],
            cwd=lib.ROOT / "deploy/kubernetes", text=True).split("\nNOTES:\n")[1]
        admin, pubsub, keys = (
            subprocess.check_output(["sh", "-ec", line], cwd=self.directory(), text=True,
                                    env={"PATH": f"{tools}:{os.environ['PATH']}"}, timeout=60)
            for line in notes.splitlines() if line.startswith("  "))
        self.assertEqual((admin, pubsub), ("the-token", "another"))
        self.assertIn("1 of 1 members have loaded the expected keys", keys)


if __name__ == "__main__":
    lib.main()
