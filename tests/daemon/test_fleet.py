#!/usr/bin/env python3
# test: group=waiting load=35 jobs=quick,asan,tsan-nightly
"""The life cycle of fleet members, with real processes."""
import os
import shutil
import signal
import socket
import time

import lib
from lib.daemon import HEARSAYD, free_port, run
from lib.fleet_case import FleetCase, counter, ctl, events, join, members, my_id, states

FLEET = ("--fleet", "prod")
HIGH_PORT = 61999  # above the kernel's ports for connections, and without the usual bus port


class Fleet(FleetCase):
    def test_a_lone_member_is_healthy_and_has_the_host_name(self):
        node, = self.cluster(1, *FLEET, "--tag", "role=a=b")
        self.wait(lambda: ctl(node, "status").returncode == 0)
        member, = members(node)
        self.assertEqual((member["name"], member["tags"]), (socket.gethostname(), ["role", "a=b"]))

    def test_the_fields_of_the_status_keep_their_positions(self):
        """Programs read the fields by position."""
        general = ("state monitors watch-only port tls-port bus-port epoch hash open-slots "
                   "events-oldest events-newest problems guard health members failovers")
        rest = "has-list drained known handshakes nodes outdated-members load-state"
        for args, own in ((), ""), (FLEET, "fleet life ip ip-source"):
            node = self.node(*args).start()
            last = "record-version confirmed-version tolerate-failed" if own else ""
            for words in (), ("MYSELF",):
                self.assertEqual(node.call("HEARSAY", "STATUS", *words)[::2],
                                 f"{general} {own} {rest} {last}".split())

    def test_a_member_is_a_standalone_server(self):
        node = self.node(*FLEET).start()
        self.assertRegex(node.call("INFO"), r"(?s)redis_mode:standalone.*cluster_enabled:0")
        self.assertIn("standalone", node.call("HELLO", 2))
        self.assertEqual(node.call("CONFIG", "GET", "cluster-enabled")[1], "no")
        self.assertEqual(node.call("SELECT", 1), "OK")
        for words in "NODES", "SLOTS", "SHARDS", f"SETSLOT 1 NODE {my_id(node)}":
            self.assertIn("ERR This instance has cluster support disabled",
                          str(node.call("CLUSTER", *words.split())))
        self.assertNotIn("script", ctl(node, "status").stdout)
        self.assertIn("UNSUPPORTED", str(node.call("EVAL", "return 1", 0)))
        self.wait(lambda: "scripts-refused" in ctl(node, "--json", "status").stdout)

    def test_a_seed_on_a_high_port_tells_its_bus_port(self):
        seed = self.node(*FLEET, "--cluster-port", free_port(), port=HIGH_PORT).start()
        self.settle([seed, self.node(*FLEET, *join(seed)).start()])

    def test_a_failing_join_names_the_seed(self):
        port = free_port()
        self.expect_problem(self.node(*FLEET, "--join", f"127.0.0.1:1@{port}").start(), str(port))

    def test_members_leave_and_return_without_a_failure(self):
        seed, stopped, told = nodes = self.cluster(3, *FLEET)
        ids = [my_id(stopped), my_id(told)]
        self.assertEqual(stopped.stop(), 0)
        self.assertEqual(ctl(told, "leave").returncode, 0)
        self.wait(lambda: [states(seed)[i] for i in ids] == ["left", "left"])
        self.wait(lambda: isinstance(seed.call("HEARSAY", "SERVICES"), list))  # it has the list
        self.assertEqual(ctl(seed, "status").returncode, 0)
        self.expect_problem(told, "has left")
        why = ctl(seed, "why", ids[0]).stdout
        self.assertIn("has left on purpose", why)
        self.assertNotRegex(why, "FAIL|Suspected|Marked failed|Reports")
        stopped.start()
        told.call("CLUSTER", "MEET", "127.0.0.1", seed.port)
        self.settle(nodes)
        self.assertEqual([my_id(stopped), my_id(told)], ids)
        self.wait(lambda: events(seed).count("-left") == 2)
        self.wait(lambda: seed.read_log().count("has joined the fleet again") == 2)
        self.assertFalse({"+pfail", "+fail"} & set(events(seed)))

    def test_a_leaving_member_delivers_what_it_has_acknowledged(self):
        seed, *others = self.cluster(3, *FLEET)
        message = b"#" * 20000
        command = b"PUBLISH news " + message + b"\r\n"
        with socket.create_connection(("127.0.0.1", seed.port), 30) as subscriber:
            subscriber.sendall(b"SUBSCRIBE news\r\n")
            subscriber.recv(100)
            for node, stop in zip(others, (b"HEARSAY LEAVE\r\n", b"SHUTDOWN\r\n")):
                with socket.create_connection(("127.0.0.1", node.port), 30) as publisher:
                    publisher.sendall(command * 100 + stop)
                    replies = publisher.makefile("rb")
                    self.assertEqual({replies.readline() for _ in range(100)}, {b":0\r\n"})
                received = 0
                while received < 100 * len(message):
                    data = subscriber.recv(1 << 20)
                    self.assertTrue(data)
                    received += data.count(b"#")

    def test_messages_from_before_a_join_are_delivered(self):
        seed, _ = self.cluster(2, *FLEET)
        late = self.node(*FLEET).start()
        with socket.create_connection(("127.0.0.1", seed.port), 30) as subscriber:
            subscriber.sendall(b"SUBSCRIBE news\r\n")
            subscriber.recv(100)
            late.call("PUBLISH", "news", "early")
            late.call("CLUSTER", "MEET", "127.0.0.1", seed.port)
            self.assertIn(b"early", subscriber.recv(100))

    def test_a_lone_member_does_not_block_publishers(self):
        node = self.node(*FLEET).start()
        self.assertEqual({node.call("PUBLISH", "news", "x" * 500000) for _ in range(20)}, {0})

    def test_only_fleet_members_are_admitted(self):
        member = self.node(*FLEET, "--cluster-admit-unnamed", "yes").start()
        for args in (), ("--cluster-name", "prod"):
            other = self.node(*args, *join(member)).start()
            other.call("CLUSTER", "ADDSLOTS", 1)
            for node, peer in (other, member), (member, other):
                before = counter(member, "core_other_cluster")
                node.call("CLUSTER", "MEET", "127.0.0.1", peer.port)
                self.wait(lambda n=before: counter(member, "core_other_cluster") > n)
            self.assertEqual([len(states(member)), len(states(other))], [1, 1])
            other.stop()
        self.assertEqual(ctl(member, "status").returncode, 0)

    def test_the_slots_of_a_stored_file_are_ignored(self):
        node = self.node().start()
        node.call("CLUSTER", "ADDSLOTSRANGE", 0, 100)
        old_id = my_id(node)
        node.stop()
        node.start(*FLEET)
        self.assertIn("A fleet member ignores them", node.read_log())
        self.assertIn("cluster_slots_assigned:0", node.call("CLUSTER", "INFO"))
        self.assertEqual((my_id(node), ctl(node, "status").returncode), (old_id, 0))

    def test_a_stall_that_outlasts_the_reap_time_ends_the_list(self):
        nodes = node, other = self.cluster(2, *FLEET, "--fleet-reap-after", "1s")
        self.wait(lambda: all(ctl(each, "services").returncode == 0 for each in nodes))
        for each in nodes:
            each.process.send_signal(signal.SIGSTOP)
            self.addCleanup(each.process.send_signal, signal.SIGCONT)
        time.sleep(5)
        node.process.send_signal(signal.SIGCONT)
        self.wait(lambda: len(states(node)) == 1)
        self.assertEqual(ctl(node, "services").returncode, 1)
        other.process.send_signal(signal.SIGCONT)
        self.settle(nodes)
        self.wait(lambda: all(ctl(each, "services").returncode == 0 for each in nodes))

    def test_a_full_table_drops_the_oldest_departed_member(self):
        seed, = self.cluster(1, *FLEET, "--cluster-nodes-max", 6)
        ids = []
        for _ in range(7):
            node = self.node(*FLEET, *join(seed)).start()
            self.settle([seed, node])
            ids.append(my_id(node))
            node.stop()
        self.wait(lambda: set(states(seed)) == {my_id(seed), *ids[-3:]})

    def test_clones_of_a_running_seed_become_members(self):
        nodes = self.cluster(2, *FLEET)
        for original in list(nodes):
            nodes.append(self.node(*FLEET, *join(nodes[0])))
            shutil.copy(os.path.join(original.dir, "nodes.conf"), nodes[-1].dir)
            nodes[-1].start()
        self.settle(nodes)
        self.wait(lambda: any("+twin" in events(node) for node in nodes))

    def test_a_forgotten_member_returns_after_its_ban(self):
        nodes = self.cluster(3, *FLEET, "--cluster-blacklist-ttl", 4)
        nodes[0].call("CLUSTER", "FORGET", my_id(nodes[2]))
        self.expect_problem(nodes[2], "this node")
        self.settle(nodes)

    def test_a_membership_cluster_becomes_a_fleet_and_keeps_its_ids(self):
        """HS_OTHER_HEARSAYD may name an earlier release to start from."""
        nodes = self.cluster(4, program=(os.environ.get("HS_OTHER_HEARSAYD", HEARSAYD),))
        nodes[1].call("HEARSAY", "TAG", "SET", "kept", "yes")
        ids = set(map(my_id, nodes))
        for i, node in enumerate(nodes):
            node.stop()
            node.program = (HEARSAYD,)
            node.start(*FLEET)
            self.settle(nodes[:i + 1])
        self.assertEqual(set(states(nodes[0])), ids)
        self.assertIn(["kept", "yes"], [m["tags"] for m in members(nodes[0])])
        nodes[3].stop()
        self.wait(lambda: "left" in states(nodes[0]).values())

    def test_contradictory_settings_are_refused(self):
        for words in (("--guard", "yes"), ("--cluster-mesh", "full"), ("--cluster-name", "")):
            code, _, error = run(*FLEET, *words, "--check-config")
            self.assertEqual(code, 1, words)
            self.assertIn("fleet", error)


if __name__ == "__main__":
    lib.main(side_by_side=3)
