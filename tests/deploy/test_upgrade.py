#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick
"""The state files of every release open whole.

tests/golden/README.txt says what the files are. check_agent_terms_golden reads the lease files.
The files name fixed addresses, so the test needs a network of its own."""
import gzip
import json
import pathlib
import re
import shutil
import signal
import socket
import time

import lib
from lib import stored
from lib.consul_case import Api, ConsulCase
from lib.daemon import Node, Preload, with_mounts
from lib.discovery_case import PORT, WEB_PORT, host
from lib.fleet_case import my_id

GOLDEN = pathlib.Path(__file__).resolve().parents[1] / "golden"
OLDEST = GOLDEN / "state-1.2.1"
RELEASES = sorted(set(GOLDEN.glob("state-*")) - {OLDEST})


def peers(text):
    """ID, address and shard of every line in nodes.conf. A node sets its own address."""
    return {(words[0], words[1].split(",")[0] if "myself" not in words[2] else "myself",
             *re.findall(r"shard-id=\w+", words[1]))
            for words in map(str.split, text.splitlines()) if len(words) >= 8 and "@" in words[1]}


def variables(text):
    """The epochs, tags and drain in nodes.conf, and the position of the node's stream."""
    words = text.splitlines()[-1].split()
    return {name: value.split(",")[:2] for name, value in zip(words[1::2], words[2::2])}


def remembered(text):
    """The lines of a guard's file, without the times that pass."""
    return set(re.findall(r"(?m)^(?:pause \d+|guard .*|election \w+|damage .*)", text))


class Stored(ConsulCase):
    def fill(self, node, folder):
        shutil.copytree(folder, node.dir, dirs_exist_ok=True)
        for packed in pathlib.Path(node.dir).glob("*.gz"):
            packed.with_suffix("").write_bytes(gzip.decompress(packed.read_bytes()))
        node.stored = folder
        return self.keep(node)

    def resume(self, folder, *args, **more):
        """Starts a node with these files, in the boot of their capture, and a second later."""
        captured = json.loads((folder / "captured.json").read_text())
        boot_id, skip = self.folder() / "boot_id", Preload("clock_skip")
        self.addCleanup(skip.close)
        boot_id.write_text(captured["clocks"]["boot_id"])
        wall, mono, boot = (then - now + 1 for then, now in zip(captured["clocks"]["seconds"],
                                                                stored.clocks()["seconds"]))
        skip.tell(mono, wall - mono, boot - mono)
        node = Node(*captured["flags"], "--reactors", 1, "--cluster-nodes-max", 100, *args, **more,
                    program=with_mounts(f'mount --bind "$1" {stored.BOOT_ID}', boot_id),
                    env=skip.env)
        node.answers = captured["answers"]
        return self.fill(node, folder).start()

    def assert_keeps_nodes_conf(self, node):
        old = (node.stored / "nodes.conf").read_text()
        self.assertEqual(node.call("cluster", "saveconfig"), "OK")
        self.assertEqual(node.stop(signal.SIGUSR2), 0)  # only the last save has the stream
        self.assertEqual((peers(node.conf()), variables(node.conf())), (peers(old), variables(old)))
        self.assertNotRegex(node.read_log(), r" # .*nodes\.conf")

    def assert_keeps_promises(self, node, ledger):
        old = gzip.decompress((node.stored / f"{ledger}.gz").read_bytes()).decode()
        lib.wait_until(lambda: node.conf(ledger) != old, 30, f"{ledger} is written again")
        self.assertIn(re.search(r"promise \w+ \d+ ", old)[0], node.conf(ledger))
        self.assert_keeps_nodes_conf(node)


class Oldest(Stored):
    def node(self, role, *args):
        return self.fill(Node("--join", "10.0.0.11:19010", *args), OLDEST / role)

    def test_a_guard_keeps_its_peers_servers_pause_and_promises(self):
        node = self.node("guard", "--guard", "yes", "--monitor", "10.0.0.2:19001")
        state = pathlib.Path(node.dir, "nodes.conf.guard")  # its pause has run out since
        state.write_text(state.read_text().replace("1798320118209",
                                                   str(int(time.time() + 3600) * 1000)))
        node.start()
        self.assertIn("guard_pause_reason:kernel upgrade", node.call("hearsay", "guard"))
        lib.wait_until(lambda: "1 of 3 guards" in node.call("hearsay", "guard", "check"), 30,
                       "the guard counts the two guards that it remembers")
        self.assertIn("remembers 6 nodes", node.read_log())
        self.assert_keeps_promises(node, "nodes.conf.guard.promises")

    def test_an_agent_keeps_its_peers_and_promises(self):
        self.assert_keeps_promises(self.node("agent", "--agent-for", 19003).start(),
                                   "nodes.conf.witness")


class Releases(Stored):
    def each(self, start):
        """Starts a node of each release, so that they wait side by side."""
        self.assertGreaterEqual(len(RELEASES), 7)
        return [(release.name, start(release)) for release in RELEASES]

    def test_a_guard_keeps_its_peers_servers_pause_elections_damage_and_promises(self):
        for name, node in self.each(lambda release: self.resume(release / "guard")):
            with self.subTest(name):
                old = (node.stored / "nodes.conf.guard").read_text()
                self.assertEqual(stored.guard_answers(node), node.answers)
                self.wait(lambda n=node, o=old: n.conf("nodes.conf.guard") != o, 30)
                self.assertEqual(remembered(node.conf("nodes.conf.guard")), remembered(old))
                self.assertIn("remembers 6 nodes", node.read_log())
                self.assert_keeps_promises(node, "nodes.conf.guard.promises")

    def test_a_witness_keeps_its_peers_and_promises(self):
        for name, node in self.each(lambda release: self.resume(
                release / "agent", "--join", "10.0.0.7:7379", "--agent-fence", "no")):
            with self.subTest(name):
                self.assert_keeps_promises(node, "nodes.conf.witness")

    def expect_answers(self, folder, i):
        """No peer runs. No probe gets a reply, unless the release saved no results."""
        backend = (socket.create_server((host(i), WEB_PORT)).close
                   if (folder / "nodes.conf.results").exists() else self.web(i).stop)
        self.addCleanup(backend)
        node = self.resume(folder, address=host(i), port=PORT)
        node.api, wanted = Api(host(i)), node.answers
        if not (folder / "nodes.conf.checkpoint").exists():
            del wanted["instances"]
            wanted["members"] = {wanted["id"]: wanted["members"][wanted["id"]]}
        self.assertEqual(my_id(node), wanted["id"])
        self.assertEqual("hearsayDrained" in node.conf(), folder.name == "drained")
        self.wait(lambda: stored.pick(stored.member_answers(node), *wanted) == wanted, 10,
                  lambda: f"{stored.member_answers(node)} has {wanted}")
        self.assert_keeps_nodes_conf(node)

    def test_a_member_keeps_its_id_tags_drain_registrations_results_and_view(self):
        for release in RELEASES:
            for i, role in enumerate(("member", "drained"), 1):
                with self.subTest(f"{release.name}/{role}"):
                    self.expect_answers(release / role, i)
                self.doCleanups()


if __name__ == "__main__":
    lib.main(needs_namespace=True)
