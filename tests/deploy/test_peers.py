#!/usr/bin/env python3
# test: group=waiting load=50 jobs=nightly
"""What the pods of the chart run beside hearsayd: they find each other by name, also after all
have moved, and hand over before they stop."""
import os
import pathlib
import random
import subprocess
import tempfile

import lib
from lib.daemon import Node

ROOT = pathlib.Path(__file__).resolve().parents[2]
SCRIPTS = ROOT / "deploy/kubernetes"

NODES, AGREE_S = 3, 40
# The cluster's name service: getent, but from a file that the test writes.
GETENT = '#!/bin/sh\necho >>"$LOOKS"; [ "$*" = "ahosts nodes.test" ] && cat "$NAMES"\n'


class Scripts(lib.Case):
    patience_s = AGREE_S

    def setUp(self):
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        self.dir = pathlib.Path(held.name)
        (self.dir / "getent").write_text(GETENT)
        (self.dir / "getent").chmod(0o755)
        self.names, self.looks = self.dir / "names", self.dir / "looks"
        self.nodes = []

    def env(self, node, **more):
        return dict(os.environ, PATH=f"{self.dir}:{os.environ['PATH']}", NAMES=str(self.names),
                    LOOKS=str(self.looks), HEARSAY_HOST=node.address, HEARSAY_PORT=str(node.port),
                    HEARSAY_PAUSE="0.3", **more)

    def view(self, node):
        return {f[0]: f for f in map(str.split, node.call("cluster", "nodes").splitlines())}

    def hand_over(self, node, seconds=40, status=0, **more):
        done = subprocess.run([SCRIPTS / "hand-over", str(seconds)], env=self.env(node, **more),
                              text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=90, check=False)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout


class Peers(Scripts):
    def setUp(self):
        super().setUp()
        self.net = f"127.{random.randrange(16, 250)}.{random.randrange(250)}."
        self.port, self.nodes, self.helpers = None, [], []
        for i in range(NODES):
            node = Node(port=self.port, address=self.net + str(1 + i))
            self.port = node.port
            self.keep(node)
            self.nodes.append(node)
        self.addCleanup(self.stop_helpers)

    def start(self, first):
        """All nodes, at addresses from first on, and what runs beside each."""
        for i, node in enumerate(self.nodes):
            node.address = self.net + str(first + i)
            node.start("--bind", node.address, "--cluster-announce-ip", node.address)
        self.names.write_text("".join(f"{n.address}  STREAM\n" for n in self.nodes))
        log = self.enterContext((self.dir / "log").open("a"))
        for node in self.nodes:
            self.helpers.append(lib.spawn(SCRIPTS / "meet-peers", "nodes.test", env=self.env(node),
                                          stdout=log))

    def stop_helpers(self):
        for helper in self.helpers:
            helper.terminate()
            helper.wait(30)
        self.helpers.clear()

    def all_see(self, master, slave):
        """Each node sees all at their present addresses, one the master of all slots."""
        at = {n.call("cluster", "myid"): f"{n.address}:{n.port}@" for n in self.nodes}
        for node in self.nodes:
            seen = self.view(node)
            if seen.keys() != at.keys() or "cluster_state:ok" not in node.call("cluster", "info"):
                return False
            for name, f in seen.items():
                if not f[1].startswith(at[name]) or "fail" in f[2] or f[7] != "connected":
                    return False
            if seen[master][8:] != ["0-16383"] or seen[slave][3] != master:
                return False
        return True

    def test_they_meet_by_name_move_all_at_once_and_hand_over(self):
        self.start(1)
        a, b, _ = (n.call("cluster", "myid") for n in self.nodes)
        self.wait(lambda: all(len(self.view(n)) == NODES for n in self.nodes)
                  and a in self.view(self.nodes[1]))
        self.assertEqual(self.nodes[0].call("cluster", "addslotsrange", 0, 16383), "OK")
        self.wait(lambda: self.nodes[1].call("cluster", "replicate", a) == "OK")
        self.wait(lambda: self.all_see(a, b))

        self.stop_helpers()
        for node in self.nodes:
            self.assertEqual(node.stop(), 0)
        self.start(101)
        self.wait(lambda: self.all_see(a, b))

        self.assertIn("nothing to hand over", self.hand_over(self.nodes[1]))
        self.assertIn("is the master now", self.hand_over(self.nodes[0]))
        self.wait(lambda: self.all_see(b, a))

        self.assertEqual(self.nodes[0].stop(), 0)
        self.wait(lambda: "fail" in self.view(self.nodes[1])[a][2])
        self.assertIn("no replica that works", self.hand_over(self.nodes[1], status=1))

    def test_a_node_that_leaves_is_not_met_until_its_next_start(self):
        def sizes():
            return [len(self.view(node)) for node in self.nodes if node.alive()]

        def sizes_after_more_looks():
            looks = self.looks.stat().st_size
            self.wait(lambda: self.looks.stat().st_size >= looks + 12)
            return sizes()

        self.start(1)
        ids = {node.call("cluster", "myid") for node in self.nodes}
        self.wait(lambda: all(self.view(node).keys() == ids for node in self.nodes))
        self.assertEqual(sizes_after_more_looks(), [3, 3, 3])
        leaver = self.nodes[2]
        leaver.call("config", "set", "cluster-watch-only", "yes")  # as in an interrupted leave
        self.nodes[0].call("cluster", "forget", leaver.call("cluster", "myid"))
        self.wait(lambda: sizes()[:2] == [2, 2])
        self.assertEqual(sizes_after_more_looks()[:2], [2, 2])
        subprocess.run([lib.CTL, "-h", leaver.address, "-p", str(leaver.port), "leave"], check=True)
        self.assertEqual(sizes_after_more_looks(), [2, 2, 1])
        self.assertEqual(leaver.stop(), 0)
        sizes_after_more_looks()
        meetings = (self.dir / "log").read_text()
        self.assertEqual(sizes_after_more_looks(), [2, 2])  # although DNS still has the address
        self.assertEqual((self.dir / "log").read_text(), meetings)
        leaver.start("--bind", leaver.address, "--cluster-announce-ip", leaver.address)
        self.wait(lambda: sizes() == [3, 3, 3])


class Watchers(Scripts):
    def test_a_node_that_is_never_to_stand_is_met_no_more_often_than_others(self):
        node = Node("--cluster-replica-no-failover", "yes", "--cluster-announce-ip", "127.0.0.1")
        self.keep(node)
        node.start()
        self.names.write_text("127.0.0.1  STREAM\n")
        with lib.spawn(SCRIPTS / "meet-peers", "nodes.test", env=self.env(node), text=True,
                       stdout=subprocess.PIPE) as helper:
            self.wait(lambda: self.looks.exists() and self.looks.read_text().count("\n") > 2)
            helper.terminate()
            self.assertEqual(helper.communicate(timeout=10)[0], "")


class BesideStores(Scripts):
    """Each node announces the port of a store; the stores are nodes of no cluster, so that
    they would take a command that is not for them."""

    def setUp(self):
        super().setUp()
        self.stores = []
        for _ in range(NODES):
            store = self.keep(Node())
            self.stores.append(store.start())
            node = Node("--cluster-announce-port", store.port, "--cluster-announce-ip", "127.0.0.1")
            self.keep(node)
            self.nodes.append(node.start())

    def meet_peers(self, node, other):
        """Lines that it printed until it has looked ten times more, once they know each other."""
        self.names.write_text("127.0.0.1  STREAM\n")
        out = self.dir / "out"
        with open(out, "w", encoding="utf-8") as f:
            helper = lib.spawn(SCRIPTS / "meet-peers", "nodes.test", other.port + 10000,
                               env=self.env(node), stdout=f)
        try:
            self.wait(lambda: other.call("cluster", "myid") in self.view(node))
            met, looks = out.read_text().count("meeting"), self.looks.stat().st_size
            self.wait(lambda: self.looks.stat().st_size >= looks + 10)
        finally:
            helper.terminate()
            helper.wait(30)
        return met, out.read_text().count("meeting")

    def test_who_is_known_is_not_met_again_and_the_replica_is_asked_at_its_own_port(self):
        a, b, c = self.nodes
        for other in (b, c):
            before, after = self.meet_peers(a, other)
            # One look may fall between the answer and the view that shows it.
            self.assertLessEqual(after, before + 1)
        first, second = a.call("cluster", "myid"), b.call("cluster", "myid")
        self.assertEqual(a.call("cluster", "addslotsrange", 0, 16383), "OK")
        self.wait(lambda: first in self.view(b)
                  and b.call("cluster", "replicate", first) == "OK")
        self.wait(lambda: self.view(a)[second][3] == first)
        self.assertIn(f"127.0.0.1:{self.stores[1].port}@", self.view(a)[second][1])

        wrong = self.hand_over(a, status=2, HEARSAY_PEER_PORT=str(self.stores[1].port))
        self.assertIn(f"at port {self.stores[1].port} its hearsayd does not answer", wrong)
        self.assertIn("HEARSAY_PEER_PORT", wrong)
        self.assertIn("is the master now", self.hand_over(a))
        self.wait(lambda: self.view(b)[second][8:] == ["0-16383"] and
                  self.view(b)[first][3] == second)
        self.assertIn("is the master now", self.hand_over(b, HEARSAY_PEER_PORT=str(a.port)))
        self.wait(lambda: self.view(a)[second][3] == first)  # b tells it once that is on disk
        self.assertEqual(b.call("config", "set", "requirepass", "secret"), "OK")
        self.assertIn("takes no commands from here: 'NOAUTH", self.hand_over(a, status=2))
        self.assertIn(f"{b.port}: 'NOAUTH", self.hand_over(b, status=2))
        b.stop()
        self.assertIn("Connection refused", self.hand_over(b, status=2))


if __name__ == "__main__":
    lib.main()
