#!/usr/bin/env python3
# test: group=waiting load=20 jobs=quick,asan-nightly
"""Tags, a cluster without slots, and leaving a cluster, with real hearsayd processes."""
import subprocess

import lib
from lib.interop import harness
from lib.interop import process
from rig import command, ctl, report

WAIT_S = 60


def tags_of(observer, node):
    members = report(observer.port, "members")["members"]
    return next((m["tags"] for m in members if m["id"] == node.id), None)


def event_names(node):
    return [line.split()[1] for line in node.call("HEARSAY", "EVENTS", "LAST", 4096).splitlines()]


class Members(harness.InteropCase):
    def node(self, conf=None):
        node = process.Hearsay(f"n{len(self.owned_nodes)}", harness.CALM_MS, conf)
        self.owned_nodes.append(node)
        return node.start()

    def cluster(self, n):
        nodes = [self.node() for _ in range(n)]
        for node in nodes[1:]:
            node.call("CLUSTER", "MEET", "127.0.0.1", nodes[0].port)
        self.wait(lambda: all(set(x.view()) == {y.id for y in nodes} and x.connected()
                              for x in nodes), "all know each other")
        return nodes

    def wait(self, condition, what):
        return harness.wait_until(condition, WAIT_S, what, self.owned_nodes)

    def expect(self, done, status, text=""):
        self.assertEqual(done.returncode, status, done)
        self.assertIn(text, done.stdout + done.stderr)

    def test_tags_spread_and_select_members(self):
        a, b, c = self.cluster(3)
        note = '<b>"Zürich" = 100%</b>'
        self.expect(ctl(a.port, "tag", "set", "service=web", f"note={note}", "empty="), 0)
        self.expect(ctl(b.port, "tag", "set", "service", "web", "version", "2"), 0)
        self.wait(lambda: tags_of(c, a) == {"service": "web", "note": note, "empty": ""}
                  and tags_of(c, b) == {"service": "web", "version": "2"}, "the tags arrive")
        for filters, nodes in ((("--tag", "service=web"), {a, b}), (("--state", "ok"), {a, b, c}),
                               (("--tag", "service=web", "--tag", "version=2"), {b}),
                               (("--tag", "service=we"), set()), (("--state", "fail"), set())):
            found = report(c.port, "members", *filters)["members"]
            self.assertEqual({m["id"] for m in found}, {n.id for n in nodes}, filters)
        self.expect(ctl(c.port, "members"), 0, "service=web version=2")
        self.expect(ctl(b.port, "tag", "del", "version", "service", "absent"), 0)
        self.wait(lambda: tags_of(c, b) == {}, "the tags are gone")
        self.wait(lambda: "tag.empty= tag.note=%3Cb%3E" in c.call("HEARSAY", "EVENTS", "LAST", 99),
                  "the event")

    def test_the_table_shows_the_longest_tags_whole(self):
        value = "x" * 500 + "end"
        node = self.node({"cluster-announce-tag": "k " + value})
        self.expect(ctl(node.port, "members"), 0, value)

    def test_a_bad_change_is_refused_whole(self):
        a = self.node({"cluster-announce-tag": "k " + "x" * 500})
        for words, text in ((("a=1", "b=" + "x" * 9), "512 bytes"), (("a=1", "b c=1"), "tag key"),
                            (("a=\033[2J",), "control"), (("a=" + "x" * 5000,), "512 bytes")):
            self.expect(ctl(a.port, "tag", "set", *words), 1, text)
        self.assertEqual(tags_of(a, a), {"k": "x" * 500})
        self.expect(ctl(a.port, "tag", "set", "a"), 2, "KEY=VALUE")
        self.expect(ctl(a.port, "tag", "add", "a=1"), 2, "tag set")
        self.expect(ctl(a.port, "members", "--state", "dead"), 1, "ok, pfail, fail or left")
        self.assertIn("wrong number", a.text("HEARSAY", "TAG", "SET", "a", "1", "b"))
        self.assertIn("syntax", a.text("HEARSAY", "MEMBERS", "TAG", "a"))
        self.assertIn("128", a.text("HEARSAY", "MEMBERS", *["TAG", "a", "1"] * 129))

    def test_a_crash_keeps_the_tags_and_a_command_overrides_an_edited_directive(self):
        def lines(*tags):
            return {"cluster-announce-tag": "\ncluster-announce-tag ".join(tags)}

        a = self.node(lines("edited 1", "kept 1", "deleted 1", "removed 1"))
        a.call("HEARSAY", "TAG", "SET", "edited", "mine", "kept", "mine", "own", "a b")
        a.call("HEARSAY", "TAG", "DEL", "deleted")
        a.kill()
        a.conf = lines("edited 2", "kept 1", "deleted 1", "added 2")
        a.start()
        self.assertEqual(tags_of(a, a),
                         {"edited": "mine", "kept": "mine", "own": "a b", "added": "2"})

    def test_a_killed_member_fails_without_slots(self):
        a, b, c = self.cluster(3)
        c.kill()
        self.wait(lambda: all("fail" in x.view()[c.id].flags for x in (a, b)), "FAIL")
        self.assertEqual(a.info()["cluster_state"], "fail")
        c.start()
        self.wait(lambda: len(report(a.port, "members", "--state", "ok")["members"]) == 3, "ok")

    def leave(self, node, others, text):
        self.expect(ctl(node.port, "leave"), 0, text)
        self.assertEqual(len(node.view()), 1)
        node.stop()
        for other in others:
            self.assertNotIn(node.id, other.view())
            self.assertEqual({"+pfail", "+fail"} & set(event_names(other)), set())

    def test_masters_and_replicas_leave_with_every_slot_served(self):
        nodes = self.cluster(5)
        last, *replicas, master, single = nodes
        for node, first, end in ((single, 0, 9), (master, 10, 19), (last, 20, 16383)):
            node.call("CLUSTER", "ADDSLOTSRANGE", first, end)
        for replica in replicas:
            replica.call("CLUSTER", "REPLICATE", master.id)
        self.wait(lambda: all(x.view()[r.id].master == master.id
                              and x.info()["cluster_state"] == "ok"
                              for x in nodes for r in replicas), "the cluster is formed")
        self.leave(nodes.pop(), nodes, "after handing over its slots")
        self.assertEqual({x.info()["cluster_slots_ok"] for x in nodes}, {"16384"})
        nodes.remove(master)
        self.leave(master, nodes, "after handing over its slots")
        self.assertEqual({x.info()["cluster_slots_ok"] for x in nodes}, {"16384"})
        replica, = [r for r in replicas if "slave" in r.me().flags]
        nodes.remove(replica)
        self.leave(replica, nodes, "has left the cluster, and")

    def shard_and_spare(self):
        master, replica, spare = nodes = self.cluster(3)
        master.call("CLUSTER", "ADDSLOTSRANGE", 0, 9)
        spare.call("CLUSTER", "ADDSLOTSRANGE", 10, 16383)
        replica.call("CLUSTER", "REPLICATE", master.id)
        self.wait(lambda: all(x.info()["cluster_state"] == "ok"
                              and x.view()[replica.id].master == master.id for x in nodes), "ok")
        return nodes

    def test_the_only_copy_of_a_stores_keys_leaves_only_by_force(self):
        master, replica, spare = self.shard_and_spare()
        for node in master, spare:
            node.call("HEARSAY", "OFFSET", 100)
            self.expect(ctl(node.port, "leave"), 1, "have no other copy")
        self.assertTrue(lib.owns(master.me(), 0))
        replica.call("HEARSAY", "OFFSET", 100)
        self.wait(lambda: master.call("ROLE")[2][0][2] == "100", "the replica has the keys")
        self.leave(master, [replica, spare], "after handing over its slots")
        self.expect(ctl(replica.port, "leave"), 1, "have no other copy")
        self.expect(ctl(replica.port, "leave", "--force"), 0, "after handing over its slots")
        self.assertTrue(lib.owns(spare.me(), 0))

    def test_the_last_replica_of_a_dead_master_stays(self):
        master, replica, _ = self.shard_and_spare()
        master.kill()
        self.wait(lambda: any(n["state"] != "ok" for n in report(replica.port, "status")["nodes"]),
                  "the replica misses its master")
        self.expect(ctl(replica.port, "leave"), 1, "only working replica")

    def test_a_cluster_with_slots_forgets_only_a_lost_node_without_slots(self):
        master, other, spare = nodes = self.cluster(3)
        master.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        self.wait(lambda: all(x.info()["cluster_state"] == "ok" for x in nodes), "ok")
        for node in nodes:
            node.call("CONFIG", "SET", "cluster-node-timeout", 3000)
        self.expect(ctl(master.port, "forget", spare.id[:8]), 1, "is running")
        spare.kill()
        self.wait(lambda: "fail" in master.view()[spare.id].flags, "the verdict")
        self.expect(ctl(master.port, "forget", spare.id[:8]), 0, "any Redis server before 7.2")
        self.wait(lambda: spare.id not in other.view(), "the removal spreads")
        master.kill()
        self.wait(lambda: "still has slots" in ctl(other.port, "forget", master.id).stderr,
                  "the refusal")

    def test_slots_gained_while_leaving_are_handed_over(self):
        master, replica, spare = self.shard_and_spare()
        spare.pause()  # leave waits for a member after it has read the replica's role
        master.pause()
        with lib.spawn(*command(replica.port, "-t", "5m", "leave"),
                       stdout=subprocess.PIPE, text=True) as leave:
            try:
                self.wait(lambda: "cmdstat_hearsay|status" in replica.server_info(), "the role")
                replica.call("CLUSTER", "FAILOVER", "TAKEOVER")
            finally:
                master.kill()
                spare.resume()
            output = leave.communicate()[0]
        self.assertIn("after handing over its slots", output)
        self.assertTrue(lib.owns(spare.me(), 0))

    def test_a_node_stays_if_nobody_can_take_its_slots(self):
        a, watcher = self.node(), self.node({"cluster-watch-only": "yes"})
        self.expect(ctl(a.port, "leave"), 0, "not in a cluster")
        a.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        a.call("CLUSTER", "MEET", "127.0.0.1", watcher.port)
        self.wait(lambda: watcher.id in a.view() and a.connected(), "they meet")
        self.expect(ctl(a.port, "leave"), 1, "can take the slots")
        self.assertIn(watcher.id, a.view())


if __name__ == "__main__":
    lib.main()
