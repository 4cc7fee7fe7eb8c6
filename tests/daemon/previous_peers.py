#!/usr/bin/env python3
"""Fields that this release no longer reads, but that a peer of the previous release needs.

HS_OTHER_HEARSAYD names the previous release's program. `tools/dev previous` runs this file.
Once a test passes without its field, the field can go.
"""
import contextlib
import os
import re
import signal
import socket
import struct
import subprocess
import threading

import lib
from lib.consul_case import ConsulCase
from lib.discovery_case import ctl, instances
from lib.fleet_case import FleetCase, events, join, members, my_id

OLD = (os.environ["HS_OTHER_HEARSAYD"],)
BUS_OFFSET, HEADER_LEN, MARKS = 10000, 2256, slice(2216, 2224)
TREE_TYPE, TREE_FLAGS_OFF = b"\xe8\x76", 20
KEY_SUMS, READS_PATHS, PATHS = 8, 16, 32
# The ExecStop of the previous release's systemd unit.
EXEC_STOP = ('if [ -n "$MAINPID" ] && ! grep -qs "^SigCgt:.*[89a-f]..$" /proc/$MAINPID/status; '
             'then kill $MAINPID; exit 1; fi')


def fields(reply):
    return dict(zip(reply[::2], reply[1::2]))


class Tap:
    """Stands before a node's bus port, and collects the flags of the tree frames that pass."""

    def __init__(self, case, node):
        self.listener = case.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.node, self.flags_to_node, self.flags_from_node = node, set(), set()
        node.args += ["--cluster-announce-bus-port", self.listener.getsockname()[1]]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near = self.listener.accept()[0]
                far = socket.create_connection(("127.0.0.1", self.node.port + BUS_OFFSET))
                for ends in (near, far, self.flags_to_node), (far, near, self.flags_from_node):
                    threading.Thread(target=self.forward, args=ends, daemon=True).start()

    @staticmethod
    def forward(source, sink, flags):
        with contextlib.suppress(OSError), source, source.makefile("rb") as file:
            while len(head := file.read(8)) == 8:
                frame = head + file.read(struct.unpack(">4xI", head)[0] - 8)
                if frame[12:14] == TREE_TYPE:
                    flags.add(frame[TREE_FLAGS_OFF])
                sink.sendall(frame)


class Peers(FleetCase):
    patience_s = 20

    def pair(self, *args, taps=False):
        """Returns a node of the previous release, and a node of this release."""
        old, new = self.node(*args, program=OLD), self.node(*args)
        for node in (old, new) if taps else ():
            node.tap = Tap(self, node)
        old.start()
        new.start()
        old.call("CLUSTER", "MEET", "127.0.0.1", new.port)
        self.settle([old, new])
        return old, new

    def subscriber(self, node):
        client = self.enterContext(node.client())
        client.call("SUBSCRIBE", "news")
        return client

    def assert_gets(self, subscriber, *messages):
        self.assertEqual([lib.resp.read_plain(subscriber.file)[2] for _ in messages],
                         list(messages))

    def assert_confirms_an_ask(self, old):
        """A new fleet gets its list after 5 s, which would use up the ask's timeout."""
        self.wait(lambda: fields(old.call("HEARSAY", "STATUS", "MYSELF"))["has-list"])
        result = fields(old.call("HEARSAY", "ASK", "news", "x"))
        self.assertEqual((result["confirmed"], result["missing"]), (2, []))

    def test_a_server_at_this_nodes_address_would_get_no_marks(self):
        """HS_OFF_READS_FOLDED. A server may refuse a header with marks."""
        old, new = self.pair()
        for kind in "ping", "pong":  # the first header on a link is folded
            self.wait(lambda k=kind: re.search(rf"_{k}_received:([3-9]|\d\d)",
                                               old.call("CLUSTER", "INFO")))
        new.stop()
        with socket.create_server(("127.0.0.1", new.port + BUS_OFFSET)) as server:
            server.settimeout(self.patience_s)
            with server.accept()[0] as link:
                self.assertEqual(link.recv(HEADER_LEN, socket.MSG_WAITALL)[MARKS], bytes(8))

    def test_a_message_that_precedes_the_peers_first_reply_arrives_once(self):
        """HS_MESH_SPARSE in a numbered PUBLISH."""
        old, new = self.pair()
        subscriber = self.subscriber(old)
        new.stop()
        old.process.send_signal(signal.SIGSTOP)
        new.start()
        self.wait(lambda: " connected" in next(
            line for line in new.call("CLUSTER", "NODES").splitlines() if "myself" not in line))
        new.call("PUBLISH", "news", "early")
        self.wait(lambda: "messages_publish_sent:1" in new.call("CLUSTER", "INFO"))
        old.process.send_signal(signal.SIGCONT)
        self.assert_gets(subscriber, "early")
        self.wait(lambda: fields(new.call("HEARSAY", "ASK", "other", "x"))["confirmed"] == 2)
        new.call("PUBLISH", "news", "late")
        self.assert_gets(subscriber, "late")

    def test_a_full_mesh_delivers_messages_and_confirms_asks(self):
        """RUN_SOLE_COPY, HS_ABLE_STREAMS and HS_OFF_READS_ASKS."""
        old, new = self.pair("--cluster-mesh", "full")
        for publisher, node in (old, new), (new, old):
            self.assert_confirms_an_ask(publisher)
            subscriber = self.subscriber(node)
            subscriber.sock.settimeout(self.patience_s)
            for message in "first", "second":
                publisher.call("PUBLISH", "news", message)
            self.assert_gets(subscriber, "first", "second")
            subscriber.close()

    def test_both_sides_announce_with_paths_and_key_sums(self):
        """HS_TREE_READS_PATHS and HS_TREE_KEY_SUMS."""
        old, new = self.pair(taps=True)
        for node in old, new, old, new:
            self.assert_confirms_an_ask(node)
        for flags in (old.tap.flags_from_node | new.tap.flags_to_node,
                      new.tap.flags_from_node | old.tap.flags_to_node):
            self.assertIn(KEY_SUMS | READS_PATHS | PATHS,
                          {value & (KEY_SUMS | READS_PATHS | PATHS) for value in flags})

    def test_a_member_joins_without_a_meet_and_gets_confirmations(self):
        """HS_FLEET_MEMBER, and the flag for asks in a record."""
        fleet = ("--fleet", "prod")
        new, = self.cluster(1, *fleet)
        old = self.node(*fleet, *join(new), program=OLD).start()
        self.settle([old, new])
        self.assertNotIn("meet_sent", old.call("CLUSTER", "INFO"))
        self.assert_confirms_an_ask(old)

    def test_a_members_report_about_itself_is_relayed_unharmed(self):
        """HS_EXT_SELF_REPORT. The late member can get the dead member's record only from `old`."""
        fleet = ("--fleet", "prod")
        old = self.node(*fleet, program=OLD).start()
        dead = self.node(*fleet, *join(old)).start()
        self.settle([old, dead])
        dead_id = my_id(dead)
        dead.kill()
        late = self.node(*fleet, *join(old)).start()
        self.wait(lambda: len(late.call("HEARSAY", "MEMBERS")) == 3)
        releases = {m["id"]: m["release"] for m in map(fields, late.call("HEARSAY", "MEMBERS"))}
        self.assertEqual(releases[my_id(old)], "1.10.0 or older")
        self.assertEqual(releases[dead_id], releases[my_id(late)])
        self.assertNotEqual(releases[dead_id], releases[my_id(old)])

    def test_the_previous_unit_lets_a_restart_be_planned(self):
        """The handler for SIGUSR2."""
        node = self.node().start()
        subprocess.run(["sh", "-c", EXEC_STOP], check=True,
                       env={**os.environ, "MAINPID": str(node.process.pid)})


class Services(ConsulCase):
    patience_s = 20

    def setUp(self):
        super().setUp()
        self.new = self.agent(1, "--fleet-restart-grace", "2min")
        self.old = self.node("--fleet", "prod", "--join", f"{self.new.address}:{self.new.port}",
                             program=OLD).start()
        self.new.api.register(Name="web", Port=80, Tags=["v2"])
        self.wait(lambda: instances(self.old) == {"web:80": "passing"})

    def test_a_planned_restart_is_no_leave(self):
        """The grace in the final record."""
        self.new.stop(signal.SIGUSR2)
        self.wait(lambda: any("restarting" in m for m in members(self.old))
                  or "+left" in events(self.old))
        self.assertNotIn("+left", events(self.old))
        self.assertEqual(instances(self.old), {"web:80": "passing"})

    def test_hearsayctl_reads_an_old_member_and_names_its_release(self):
        """The repeated call of server_try_part()."""
        self.assertIn("Nodes:    2", ctl(self.old, "status").stdout)
        self.assertIn("Name:            m1", ctl(self.old, "why", "m1").stdout)
        self.assertIn("has no cluster-key-file", ctl(self.old, "keys").stderr)
        for words in "drain disk", "members --release 1", "services --member m1":
            done = ctl(self.old, *words.split())
            self.assertEqual(done.returncode, 2, words)
            self.assertRegex(done.stderr, r"runs hearsay 1\.10\.0.*, which lacks")

    def test_a_members_check_withdraws_its_instances(self):
        """The copy of the member's checks in each instance."""
        self.new.api.put("check/register", {"Name": "disk", "TTL": "1h", "Status": "critical"})
        self.wait(lambda: instances(self.old).get("web:80", "passing") != "passing")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
