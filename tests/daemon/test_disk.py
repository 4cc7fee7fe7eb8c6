#!/usr/bin/env python3
# test: group=waiting load=15 jobs=quick,asan-nightly,tsan-nightly
"""A disk without room: a running node goes on, says so once, and saves when there is room."""

import contextlib
import os
import pathlib
import resource

import lib
from lib.daemon import WALL, Node, StoppedThread, with_mounts
from lib.fleet_case import FleetCase, join, my_id, states
from lib.resp import Error

MOUNT = 'mount -t tmpfs -o size=64k none "$1"'


def causes(status):
    return [code for code in ("disk-full", "dir-unwritable", "no-descriptors")
            if code in str(status)]


class FullDisk(lib.Case):
    def node(self):
        node = self.keep(Node())
        node.program = with_mounts(MOUNT, node.dir)
        if node.program is None:
            self.skipTest("needs a mount namespace")
        return node

    def info(self, node):
        return dict(line.split(":", 1) for line in node.call("INFO", "persistence").splitlines()
                    if ":" in line)

    def test_a_running_node_goes_on_says_so_once_and_recovers(self):
        node = self.node().start()
        node.call("CLUSTER", "SAVECONFIG")  # a save in progress would free space
        inside = f"/proc/{node.process.pid}/root{node.dir}"
        # The node closes the replaced file after its reply, which frees a block too.
        self.wait(lambda: (disk := os.statvfs(inside)).f_blocks - disk.f_bfree == 1)
        with open(os.path.join(inside, "ballast"), "wb", buffering=0) as ballast:
            try:
                while ballast.write(b"x" * 4096):
                    pass
            except OSError:
                pass
        self.assertEqual(self.info(node)["hearsay_save_error"], "")
        self.assertEqual(node.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383), "OK")
        self.wait(lambda: int(self.info(node)["hearsay_save_failures"]) >= 3)
        self.assertEqual(self.info(node)["hearsay_save_error"], "write: No space left on device")
        self.assertEqual(self.info(node)["rdb_last_bgsave_status"], "ok")
        self.assertEqual(node.read_log().count("Cannot save"), 1, node.read_log())
        self.assertIn("error saving the cluster node config",
                      str(node.call("CLUSTER", "SAVECONFIG")))
        with open(os.path.join(inside, "nodes.conf"), encoding="utf-8") as f:
            self.assertNotIn("0-16383", f.read())

        os.unlink(os.path.join(inside, "ballast"))
        self.wait(lambda: self.info(node)["hearsay_save_error"] == "")
        self.wait(lambda: "again." in node.read_log())  # said a moment later
        with open(os.path.join(inside, "nodes.conf"), encoding="utf-8") as f:
            self.assertIn("0-16383", f.read())
        self.assertEqual(node.read_log().count("again."), 1, node.read_log())
        self.assertEqual(node.stop(), 0)

    def test_lines_that_a_full_log_disk_drops_are_counted_and_reported(self):
        disk = self.directory()
        node = self.keep(Node("--logfile", disk / "log", "--enable-debug-command", "yes"))
        node.program = with_mounts(MOUNT, disk)
        if node.program is None:
            self.skipTest("needs a mount namespace")
        node.is_up = lambda: node.call("PING") == "PONG"
        inside = pathlib.Path(f"/proc/{node.start().process.pid}/root{disk}")
        self.wait(lambda: "Ready to accept" in (inside / "log").read_text())  # a thread writes it
        with contextlib.suppress(OSError), open(inside / "ballast", "wb", buffering=0) as ballast:
            while ballast.write(b"x" * 4096):
                pass
        for _ in range(100):
            node.call("DEBUG", "LOG", "x" * 100)
        self.wait(lambda: "log-fails" in str(node.call("HEARSAY", "STATUS")))
        (inside / "ballast").unlink()
        self.wait(lambda: "log lines were dropped" in (inside / "log").read_text(), 30)
        self.assertRegex((inside / "log").read_text(), r"# [1-9]\d log lines were dropped")
        self.wait(lambda: "log-fails" not in str(node.call("HEARSAY", "STATUS")))

    def test_a_log_that_nobody_reads_is_a_problem(self):
        pipe = self.directory() / "log"
        os.mkfifo(pipe)
        reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, reader)
        node = self.keep(Node("--logfile", pipe, "--enable-debug-command", "yes"))
        node.is_up = lambda: node.call("PING") == "PONG"
        node.start()
        for _ in range(500):
            node.call("DEBUG", "LOG", "x" * 150)
        self.wait(lambda: "A write is blocked" in str(node.call("HEARSAY", "STATUS")))
        os.read(reader, 1 << 20)
        self.wait(lambda: "log-fails" not in str(node.call("HEARSAY", "STATUS")))

    def test_a_new_node_that_cannot_save_its_id_does_not_start(self):
        node = self.node()
        node.program = with_mounts(MOUNT + '; cat /dev/zero >"$1/ballast" || true', node.dir)
        with self.assertRaisesRegex(RuntimeError,
                                    "(?s)ended with 2: .*Cannot save the new node's id"):
            node.start()


class FleetDisk(FleetCase):
    """In a fleet, the state file is only a cache."""

    def pair(self):
        seed = self.node("--fleet", "one").start()
        return seed, self.node("--fleet", "one", *join(seed))

    def test_a_damaged_file_is_set_aside_only_in_a_fleet(self):
        seed, node = self.pair()
        node.start().stop()
        whole, file = node.conf(), pathlib.Path(node.dir, "nodes.conf")
        for damaged in whole[:60], "\0" * len(whole):
            file.write_text(damaged)
            self.assertIn("nodes.conf.damaged", node.start().read_log())
            self.assertEqual(node.conf("nodes.conf.damaged"), damaged)
            self.settle([seed, node])
            self.assertEqual(node.stop(), 0)
        other = self.node()
        pathlib.Path(other.dir, "nodes.conf").write_text(whole[:60])
        with self.assertRaisesRegex(RuntimeError, "ended with 1"):
            other.start()

    def start_on(self, script, node):
        node.program = with_mounts(script, node.dir)
        if node.program is None:
            self.skipTest("needs a mount namespace")
        self.assertIn("Cannot save", node.start().read_log())

    def test_a_new_member_joins_with_a_full_or_read_only_disk(self):
        for cause, script in (("disk-full", '; cat /dev/zero >"$1/ballast" || true'),
                              ("dir-unwritable", '; mount -o remount,ro "$1"')):
            seed, node = self.pair()
            self.start_on(MOUNT + script, node)
            self.settle([seed, node])
            self.wait(lambda n=node, c=cause: causes(n.call("HEARSAY", "STATUS")) == [c])
            self.assertEqual(node.stop(), 0)

    def test_the_fleet_learns_that_saves_fail_for_lack_of_descriptors(self):
        seed, node = self.pair()
        self.settle([seed, node.start()])
        pid = node.process.pid
        had = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        with node.client() as client:
            client.call("PING")
            resource.prlimit(pid, resource.RLIMIT_NOFILE, (3, had[1]))
            with self.assertRaisesRegex(Error, "cannot be saved"):
                client.call("HEARSAY", "DRAIN")
            self.wait(lambda: causes(seed.call("HEARSAY", "STATUS")) == ["no-descriptors"], 60)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, had)

    def test_a_member_keeps_its_id_and_its_lock_on_a_read_only_disk(self):
        node = self.node("--fleet", "one").start()
        before = my_id(node)
        node.stop()
        self.start_on('mount --bind -o ro "$1" "$1"', node)
        self.assertEqual(my_id(node), before)
        with self.assertRaisesRegex(RuntimeError, "already used by a different node"):
            self.node("--fleet", "one", "--dir", node.dir).start()

    def test_a_hanging_disk_blocks_neither_a_drain_nor_a_leave(self):
        seed, node = self.pair()
        self.settle([seed, node.start()])
        node_id = my_id(node)
        with StoppedThread(node, "store"):
            self.assertIn("The change is in effect", node.call("HEARSAY", "DRAIN"))
            self.assertIn("the disk does not respond", node.call("INFO", "persistence"))
            self.assertEqual(node.call("HEARSAY", "UNDRAIN")[:3], "ERR")
        self.wait(lambda: node.call("HEARSAY", "DRAIN") == "OK")
        hold = StoppedThread(node, "store")
        hold.__enter__()
        node.process.terminate()
        self.assertEqual(os.waitpid(hold.tid, WALL)[1], 0)  # the exit ends the held thread
        self.assertEqual(node.stop(), 0)
        self.wait(lambda: states(seed)[node_id] == "left")


if __name__ == "__main__":
    lib.main(side_by_side=2)
