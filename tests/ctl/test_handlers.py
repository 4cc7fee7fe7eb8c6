#!/usr/bin/env python3
# test: group=waiting load=30 jobs=quick,asan-nightly
"""The commands `events -- COMMAND` and `config`, with real fleet members."""
import json
import pathlib
import signal
import tempfile

import lib
from lib.fleet_case import CTL, FleetCase, ctl, join, members, my_id

SCRIPT = 'cat >> "$0"; echo "$HEARSAY_EVENT $HEARSAY_MEMBER_NAME $HEARSAY_MEMBER_ZONE" >> "$0.env"'


class Handlers(FleetCase):
    def member(self, name, *args):
        return self.node("--fleet", "one", "--name", name, *args).start()

    def handle(self, node, *patterns):
        """Returns the file that the handler fills, once the handler gets events."""
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "events")
        self.spawn(CTL, "-p", node.port, "events", "+tags", *patterns, "--",
                   "sh", "-c", SCRIPT, path)
        values = iter(range(10**6))
        self.wait(lambda: node.call("HEARSAY", "TAG", "SET", "n", next(values)) and path.exists())
        return path

    def taken(self, path):
        lines = [line for line in path.read_text().splitlines(True) if line.endswith("\n")]
        return [e for e in map(json.loads, lines) if e["event"] != "+tags"]

    def test_a_script_gets_each_change_with_the_members_zone_and_tags(self):
        first = self.member("first")
        self.member("observer", *join(first))  # a verdict needs a second member
        self.wait(lambda: len(members(first)) == 2)
        path = self.handle(first, "node", "+fail", "-fail")
        web = self.member("web-1", "--availability-zone", "b", "--tag", "role", "a b", *join(first))
        web_id = my_id(web)
        self.wait(lambda: self.taken(path))
        web.kill()
        self.wait(lambda: len(self.taken(path)) == 2)
        self.assertEqual(first.call("CLUSTER", "FORGET", web_id), "OK")
        self.wait(lambda: "-node web-1 b" in path.with_suffix(".env").read_text())
        self.assertEqual([e["event"] for e in self.taken(path)], ["+node", "+fail", "-node"])
        for event in self.taken(path):
            self.assertEqual(event["member"], {
                "id": web_id, "name": "web-1", "address": f"127.0.0.1:{web.port}",
                "ip": "127.0.0.1", "zone": "b", "tags": {"role": "a b"}})

    def test_a_restart_of_the_member_is_a_gap_and_no_join(self):
        first = self.member("first")
        second = self.member("second", *join(first))
        self.wait(lambda: len(members(second)) == 2)
        path = self.handle(second, "+node")
        second.process.send_signal(signal.SIGUSR2)
        second.process.wait()
        second.start()
        self.wait(lambda: self.taken(path))
        self.member("third", *join(first))
        self.wait(lambda: len(self.taken(path)) == 2)
        self.assertEqual([(e["event"], e.get("name")) for e in self.taken(path)],
                         [("+lost", None), ("+node", "third")])

    def test_a_pattern_filters_the_list_and_a_wrong_pattern_is_refused(self):
        first = self.member("first")
        self.member("second", *join(first))
        self.wait(lambda: "+node" in ctl(first, "events").stdout)
        lines = ctl(first, "--json", "events", "node").stdout.splitlines()
        self.assertEqual([json.loads(line)["event"] for line in lines], ["+node"])
        done = ctl(first, "events", "member-join", "--", "true")
        self.assertEqual(done.returncode, 2)
        self.assertIn("no event matches 'member-join'", done.stderr)

    def test_config_reads_and_changes_a_live_setting(self):
        node = self.member("first")
        self.assertEqual(ctl(node, "config", "set", "fleet-hold-down", "1m").returncode, 0)
        ignored = ctl(node, "config", "set", "fleet-hold-down", "2m", "appendonly", "yes")
        self.assertEqual((ignored.returncode, "ignores 'appendonly'" in ignored.stderr), (1, True))
        self.assertEqual(ctl(node, "config", "get", "fleet-hold-*").stdout, "fleet-hold-down 60\n")
        self.assertEqual(json.loads(ctl(node, "--json", "config", "get", "fleet").stdout),
                         {"ok": True, "settings": {"fleet": "one"}})
        for words, status in (("set", "port", "1"), 1), (("get", "nope"), 1), (("set", "a"), 2):
            self.assertEqual(ctl(node, "config", *words).returncode, status)


if __name__ == "__main__":
    lib.main()
