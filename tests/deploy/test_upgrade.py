#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick
"""The state files that release 1.2.1 wrote open whole.

A guard and an agent of one installation wrote them, after the guards had revoked a lease and an
operator had paused the guards. check_agent_terms_golden reads the lease file. The files name
addresses in 10.0.0.0/24, so the test needs a network of its own."""
import gzip
import pathlib
import re
import shutil
import time

import lib
from lib.daemon import Node

TESTS = pathlib.Path(__file__).resolve().parents[1]

FILES = TESTS / "golden/state-1.2.1"


def peers(text):
    """ID, address and shard of every line in nodes.conf. A node sets its own address."""
    return {(words[0], words[1].split(",")[0] if "myself" not in words[2] else "myself",
             re.search(r"shard-id=\w+", words[1])[0])
            for words in map(str.split, text.splitlines()) if len(words) >= 8}


class Release121(lib.Case):
    def node(self, role, *args):
        node = self.keep(Node("--join", "10.0.0.11:19010", *args))
        shutil.copytree(FILES / role, node.dir, dirs_exist_ok=True)
        for packed in pathlib.Path(node.dir).glob("*.gz"):
            packed.with_suffix("").write_bytes(gzip.decompress(packed.read_bytes()))
        return node

    def assert_keeps_peers_and_promises(self, node, role, ledger):
        self.assertEqual(node.call("cluster", "saveconfig"), "OK")
        self.assertEqual(peers(node.conf()), peers((FILES / role / "nodes.conf").read_text()))
        old = gzip.decompress((FILES / role / f"{ledger}.gz").read_bytes()).decode()
        lib.wait_until(lambda: node.conf(ledger) != old, 30, f"{ledger} is written again")
        self.assertIn(re.search(r"promise \w+ \d+ ", old)[0], node.conf(ledger))
        self.assertNotRegex(node.read_log(), r" # .*nodes\.conf")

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
        self.assert_keeps_peers_and_promises(node, "guard", "nodes.conf.guard.promises")

    def test_an_agent_keeps_its_peers_and_promises(self):
        node = self.node("agent", "--agent-for", 19003).start()
        self.assert_keeps_peers_and_promises(node, "agent", "nodes.conf.witness")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
