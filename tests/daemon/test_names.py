#!/usr/bin/env python3
# test: group=waiting load=25 jobs=rest,asan-nightly,tsan-nightly
"""Named clusters, shared keys, and the member lists of clusters without slots."""
import json
import os
import pathlib
import re
import signal
import subprocess
import tempfile

import lib
from lib.fleet_case import CTL, FleetCase, ctl, events, join, my_id, states

NAMED = ("--cluster-name", "one")


class Names(FleetCase):
    def test_other_names_and_unnamed_nodes_stay_out(self):
        nodes = self.cluster(2, *NAMED)
        for args in (("--fleet", "two"), ()):
            stranger = self.node(*args, *join(nodes[0])).start()
            stranger.call("CLUSTER", "MEET", "127.0.0.1", nodes[1].port)
            nodes[1].call("CLUSTER", "MEET", "127.0.0.1", stranger.port)
            self.expect_problem(stranger, "another cluster name")
            self.wait(lambda: all("cluster_known_nodes:" + str(len(states(n))) in
                                  n.call("CLUSTER", "INFO") for n in (stranger, nodes[1])))
            self.assertEqual([len(states(n)) for n in (stranger, *nodes)], [1, 2, 2])

    def test_a_wiped_seed_rejoins_a_cluster_with_slots(self):
        seed, master = nodes = self.cluster(2, *NAMED)
        master.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        seed.stop()
        os.remove(os.path.join(seed.dir, "nodes.conf"))
        seed.start()
        self.settle(nodes)

    def test_two_clusters_with_slots_stay_apart(self):
        first, second = (self.node(*NAMED).start() for _ in range(2))
        for node in first, second:
            node.call("CLUSTER", "ADDSLOTSRANGE", 0, 100)
        second.stop()
        second.start(*join(first))
        both = self.node(*NAMED, *join(first, second)).start()
        self.wait(lambda: all("+join-refused" in events(n) for n in (second, both)))
        self.assertEqual([len(states(n)) for n in (first, second, both)], [1, 1, 1])

    def test_connected_empty_seeds_accept_only_one_cluster_with_slots(self):
        seeds = self.cluster(2, *NAMED)
        masters = [self.node(*NAMED).start() for _ in seeds]
        for master, seed in zip(masters, seeds):
            master.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
            master.stop()
            master.args += join(seed)
        for master in masters:
            master.start()
        self.wait(lambda: any("+join-refused" in events(m) for m in masters))
        self.wait(lambda: sorted(len(states(m)) for m in masters) == [1, 3])

    def test_a_stranger_at_a_saved_address_is_not_met(self):
        first, second = self.cluster(2)
        first.stop()
        second.call("CLUSTER", "RESET", "HARD")
        second.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        second.call("CONFIG", "RESETSTAT")
        first.start("--fleet", "prod", "--cluster-admit-unnamed", "yes")
        self.wait(lambda: re.search(r"core_other_cluster:([2-9]|\d\d)",
                                    second.call("INFO", "hearsay")))
        self.assertEqual([len(states(first)), len(states(second))], [1, 1])

    def test_a_member_from_the_file_is_not_ok_until_it_is_heard(self):
        first, second = nodes = self.cluster(2, "--cluster-node-timeout", 60000)
        absent = my_id(second)
        first.stop()
        second.stop()
        self.assertEqual(states(first.start())[absent], "pfail")
        second.start()
        self.settle(nodes)
        self.wait(lambda: "-pfail" in events(first))

    def test_a_forgotten_node_is_not_healthy(self):
        first, second = self.cluster(2)
        self.wait(lambda: "joined a cluster" in second.read_log())
        first.call("CLUSTER", "FORGET", my_id(second))
        self.expect_problem(second, "no member connects")


class Keys(FleetCase):
    def setUp(self):
        self.old, self.new = (subprocess.check_output([CTL, "keygen"], text=True) for _ in "ab")

    def keyed(self, key, *args, **more):
        node = self.node("--cluster-key-file", "keys", *args, **more)
        pathlib.Path(node.dir, "keys").write_text(key, encoding="ascii")
        return node.start()

    def install(self, nodes, text, logged="Loaded "):
        for node in nodes:
            before = node.read_log().count(logged)
            pathlib.Path(node.dir, "keys").write_text(text, encoding="ascii")
            node.process.send_signal(signal.SIGHUP)
            self.wait(lambda n=node, k=before: n.read_log().count(logged) > k)

    def rotate(self, *args):
        nodes = [self.keyed(self.old, *args)]
        nodes += [self.keyed(self.old, *args, *join(nodes[0])) for _ in range(2)]
        self.settle(nodes)
        self.install(nodes[:2], self.old + self.new)
        self.wait(lambda: f":{nodes[2].port} (ok) lacks" in ctl(nodes[0], "keys").stdout)
        self.install(nodes, self.new[:-5], "keys:1: this is not a key")
        for text in self.old + self.new, self.new + self.old, self.new:
            self.install(nodes, text)
            self.wait(lambda: ctl(nodes[0], "keys").returncode == 0)
        strangers = [self.keyed(self.old, *args, *join(nodes[0])),
                     self.node(*args, *join(nodes[0])).start()]
        for stranger in strangers:
            self.expect_problem(stranger, "cluster-key-file")
            self.assertEqual(len(states(stranger)), 1)
        self.settle([*nodes, self.keyed(self.new, *args, *join(nodes[0]))])
        self.assertFalse({"+pfail", "+fail"} & {e for n in nodes for e in events(n)})

    def test_a_fleet_rotates_its_key(self):
        self.rotate("--fleet", "one")

    def test_an_unnamed_full_mesh_rotates_its_key(self):
        self.rotate()

    def test_the_key_check_blames_only_an_excluded_member(self):
        first = self.keyed(self.old, "--fleet", "one")
        second, third = (self.keyed(self.old, "--fleet", "one", "--name", name, *join(first))
                         for name in ("good", "bad"))
        self.settle([first, second, third])
        for text in self.old + self.new, self.new + self.old, self.new:
            self.assertIn("bad still has", ctl(first, "keys", "--except", "bad").stdout)
            self.install([first], text)
            if text == self.new:
                self.wait(lambda: f"{second.port} (ok) has the key"
                          in ctl(first, "keys", "--except", "bad").stdout)
            self.install([second], text)
            self.wait(lambda: ctl(first, "keys", "--except", "bad").returncode == 0)
        self.wait(lambda: states(first)[my_id(third)] == "fail")
        advice = ctl(first, "keys").stdout.splitlines()[3:]
        self.assertEqual({line.split()[0] for line in advice}, {"bad"})
        for wrong in "nobody", my_id(first):
            self.assertEqual(ctl(first, "keys", "--except", wrong).returncode, 2)

    def test_the_key_check_passes_on_a_member_that_has_excluded_its_only_peer(self):
        first = self.keyed(self.old, "--fleet", "one")
        second = self.keyed(self.old, "--fleet", "one", "--name", "bad", *join(first))
        self.settle([first, second])
        self.install([first], self.new)
        self.expect_problem(first, "cannot join")
        self.assertEqual(ctl(first, "keys").returncode, 1)
        self.assertEqual(ctl(first, "keys", "--except", "bad").returncode, 0)

    def test_the_key_check_names_a_stopped_member(self):
        first = self.keyed(self.old, "--fleet", "one")
        second = self.keyed(self.old, "--fleet", "one", "--name", "away", *join(first))
        self.settle([first, second])
        second.stop()
        self.wait(lambda: f"away 127.0.0.1:{second.port} (left)" in ctl(first, "keys").stdout)
        self.assertEqual(json.loads(ctl(first, "--json", "keys").stdout)["unchecked"],
                         [f"127.0.0.1:{second.port}"])

    def test_a_node_that_cannot_join_does_not_pass_its_list_off_as_complete(self):
        seed = self.keyed(self.old, "--fleet", "one")
        node = self.keyed(self.new, "--fleet", "one", *join(seed))
        self.wait(lambda: "does not have the key" in ctl(node, "members").stderr)
        self.assertIn("may be incomplete", ctl(node, "members", "--tag", "a=b").stderr)
        self.assertIs(json.loads(ctl(node, "--json", "members").stdout)["complete"], False)
        self.assertIn("member list", node.call("HEARSAY", "MEMBERS")[0][-1])
        self.assertEqual(ctl(node, "keys").returncode, 1)
        self.wait(lambda: ctl(seed, "members").stderr == "")
        self.assertNotIn("warning", seed.call("HEARSAY", "MEMBERS")[0])

    def test_the_helper_of_the_chart_reloads_a_changed_key_file(self):
        node = self.keyed(self.old, "--fleet", "one", "--pidfile", "pid")
        script = pathlib.Path(__file__).resolve().parents[2] / "deploy/kubernetes/reload-keys"
        self.spawn(script, "keys", "pid", cwd=node.dir, stdout=subprocess.DEVNULL)
        self.wait(lambda: node.read_log().count("Loaded 1 key") == 2)
        pathlib.Path(node.dir, "keys").write_text(self.old + self.new, encoding="ascii")
        self.wait(lambda: "Loaded 2 keys" in node.read_log())

    def with_openssl_line(self, line, *args):
        file = self.enterContext(tempfile.NamedTemporaryFile("w"))
        print("openssl_conf=a\n[a]\nssl_conf=b\n[b]\nsystem_default=c\n[c]", line, sep="\n",
              file=file, flush=True)
        return self.keyed(self.old, "--fleet", "one", *args,
                          env=dict(os.environ, OPENSSL_CONF=file.name))

    def test_the_system_cannot_lower_the_tls_version(self):
        seed = self.with_openssl_line("MaxProtocol = TLSv1.2")
        self.settle([seed, self.with_openssl_line("Protocol = -TLSv1.3", *join(seed))])

    def test_another_failure_of_the_handshake_does_not_blame_the_key(self):
        seed = self.with_openssl_line("Groups = X25519")
        node = self.with_openssl_line("Groups = P-256", *join(seed))
        self.expect_problem(node, "handshake failure")
        self.wait(lambda: "no suitable key share" in seed.read_log())
        self.assertNotRegex(seed.read_log() + node.read_log(), "have the key|offers no key")

    def test_removing_a_key_closes_its_links(self):
        first = self.keyed(self.old, "--fleet", "one")
        second = self.keyed(self.old, "--fleet", "one", *join(first))
        self.settle([first, second])
        self.install([first], self.new)
        self.settle([first])
        first.stop()
        self.expect_problem(first.start(), "refuse its key")


if __name__ == "__main__":
    lib.main(side_by_side=2)
