#!/usr/bin/env python3
# test: group=waiting load=20 jobs=quick,asan-nightly,tsan-nightly
"""One fleet member shows the releases, drains, settings and problems of the others."""
import json
import pathlib
import signal
import tempfile

import lib
from lib.daemon import HEARSAYD
from lib.fleet_case import FleetCase, ctl, join, members, my_id


def report(node, *words):
    return json.loads(ctl(node, "--json", *words).stdout)


def problems(node, code):
    return [p["evidence"] for p in report(node, "status")["problems"] if p["code"] == code]


class FleetView(FleetCase):
    def member(self, name, *args, **more):
        return self.node("--fleet", "one", "--name", name, *args, **more).start()

    def names(self, node, *filters):
        return [m["name"] for m in report(node, "members", *filters)["members"]]

    def test_a_members_own_problem_reaches_the_others_as_advice(self):
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "node.conf")
        file.write_text("")
        first = self.member("first")
        sick = self.member("sick", *join(first), program=(HEARSAYD, file))
        file.write_text("service my_db 1\n")
        sick.process.send_signal(signal.SIGHUP)
        self.wait(lambda: problems(first, "member-problem"))
        self.assertEqual(problems(first, "member-problem"), [
            f"the last reload failed (reload-failed) on 1 member: sick at 127.0.0.1:{sick.port}"])
        self.assertEqual(problems(sick, "member-problem"), [])
        self.assertEqual(ctl(first, "status").returncode, 0)
        self.assertEqual(self.names(first, "--problem", "reload-failed"), ["sick"])
        for node in first, sick:
            self.assertIn("reload-failed", ctl(node, "why", my_id(sick)).stdout)
        file.write_text("")
        sick.process.send_signal(signal.SIGHUP)
        self.wait(lambda: not problems(sick, "reload-failed"))
        self.assertNotIn("reload-failed", ctl(sick, "why", my_id(sick)).stdout)

    def test_releases_settings_drains_and_checks_are_shown(self):
        first = self.member("first", "--service", "db", 1, "none")
        odd = self.member("odd", *join(first), "--cluster-node-timeout", 5000,
                          "--service", "web", 1, "tcp")
        self.wait(lambda: len(members(first)) == 2)
        self.wait(lambda: "web on port 1 (" in ctl(first, "why", my_id(odd)).stdout)
        self.assertRegex(problems(first, "settings-differ")[0], "3000 ms on 1, 5000 ms on 1")
        self.assertEqual(problems(first, "releases-differ"), [])
        release = ctl(first, "--version").stdout.split()[1]
        self.assertEqual(len(self.names(first, "--release", release)), 2)
        self.assertEqual(self.names(first, "--release", "0.1.0"), [])
        self.assertEqual([i["service"] for i in
                          report(first, "services", "--member", "odd")["instances"]], ["web"])
        for slip in "first", "web", f"127.0.0.1:{first.port}":
            self.assertIn("Nothing has changed", ctl(odd, "drain", slip).stderr)
        self.assertEqual(self.names(odd, "--state", "drained"), [])
        self.assertEqual(ctl(odd, "drain", "disk swap").returncode, 0)
        self.wait(lambda: "drained (disk swap)" in ctl(first, "members").stdout)
        self.assertEqual(self.names(first, "--state", "drained"), ["odd"])
        self.assertEqual(ctl(odd, "undrain").returncode, 0)
        self.wait(lambda: not self.names(first, "--state", "drained"))


if __name__ == "__main__":
    lib.main()
