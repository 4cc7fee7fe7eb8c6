#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick,asan-nightly,tsan-nightly
# may skip: this kernel has no Landlock
# may skip: a sanitizer allows no library before its own
"""Once it is up a node writes beside its own files only, whatever it is made to do: the
kernel says no, to root as well. What it has to write it still can."""

import ctypes
import errno
import os
import resource
import signal
import subprocess
import tempfile
import unittest

import lib
from lib import daemon
from lib.daemon import Node
from lib.fleet_case import CTL

LANDLOCK_CREATE_RULESET, VERSION_ONLY = 444, 1


def kernel_has_landlock():
    return ctypes.CDLL(None).syscall(LANDLOCK_CREATE_RULESET, None, 0, VERSION_ONLY) > 0


@unittest.skipUnless(kernel_has_landlock(), "this kernel has no Landlock")
class Sandbox(lib.Case):
    def node(self, *args):
        """A node whose files are all in directories of their own."""
        tmp = tempfile.TemporaryDirectory(prefix="hearsay-")
        self.addCleanup(tmp.cleanup)
        self.at = {}
        for name in ("conf", "log", "pid", "sock", "elsewhere"):
            os.mkdir(os.path.join(tmp.name, name))
            self.at[name] = os.path.join(tmp.name, name, name)
        with open(self.at["conf"], "w", encoding="utf-8") as f:
            f.write("maxclients 100\n")
        node = Node("--logfile", self.at["log"], "--pidfile", self.at["pid"], "--unixsocket",
                    self.at["sock"], *args)
        self.keep(node)
        node.args.insert(0, self.at["conf"])
        node.read_log = lambda: self.text("log")
        return node.start()

    def text(self, name):
        try:
            with open(self.at[name], encoding="utf-8") as f:
                return f.read()
        except FileNotFoundError:
            return ""

    def lead_the_log_elsewhere(self, node):
        """Its name now leads out of its directory."""
        os.rename(self.at["log"], self.at["log"] + ".1")
        os.symlink(self.at["elsewhere"], self.at["log"])
        node.process.send_signal(signal.SIGHUP)

    def refused(self):
        with open(self.at["log"] + ".1", encoding="utf-8") as f:
            return "could not be reopened: Permission denied" in f.read()

    def test_it_writes_its_own_files_and_no_others(self):
        for allowed in (False, True):
            node = self.node("--sandbox", "no" if allowed else "yes")
            self.assertNotIn("No sandbox", self.text("log"))
            old = self.at["log"] + ".1"
            os.rename(self.at["log"], old)
            node.process.send_signal(signal.SIGHUP)
            self.wait(lambda: os.path.exists(self.at["log"]), what="a rotated log is opened anew")
            self.assertEqual(node.call("CLUSTER", "ADDSLOTS", 1), "OK")
            self.wait(lambda n=node: n.conf().count(" 1\n") == 1, what="nodes.conf is saved")
            self.assertEqual(node.call("CONFIG", "SET", "maxclients", 77), "OK")
            self.assertEqual(node.call("CONFIG", "REWRITE"), "OK")
            self.assertIn("maxclients 77", self.text("conf"))
            self.lead_the_log_elsewhere(node)
            if allowed:
                self.wait(lambda: os.path.exists(self.at["elsewhere"]), what="nothing stops it")
            else:
                self.wait(self.refused, what="the kernel refuses")
                self.assertFalse(os.path.exists(self.at["elsewhere"]))
            self.assertEqual(node.stop(), 0)
            for name in ("pid", "sock"):
                self.assertFalse(os.path.exists(self.at[name]), name)

    @unittest.skipIf(lib.SANITIZED, "a sanitizer allows no library before its own")
    def test_it_starts_no_program(self):
        probe = daemon.Preload("exec_probe")
        self.addCleanup(probe.close)
        for sandbox, code in (("yes", errno.EACCES), ("no", 0)):
            node = self.keep(Node("--sandbox", sandbox, env=probe.env))
            node.start()
            node.process.send_signal(signal.SIGWINCH)
            self.wait(lambda n=node: "exec: " in n.read_log(), what="it tried")
            self.assertIn(f"exec: {code}\n", node.read_log())
            self.assertEqual(node.stop(), 0)

    def test_a_path_that_cannot_be_allowed_costs_the_others_nothing(self):
        """A pid file in a directory that is missing, and in one that leads to itself."""
        for name, why in (("none", "No such file or directory"),
                          ("loop", "Too many levels of symbolic links")):
            where = tempfile.TemporaryDirectory(prefix="hearsay-")
            self.addCleanup(where.cleanup)
            os.symlink("loop", os.path.join(where.name, "loop"))
            pidfile = os.path.join(where.name, name, "pid")
            node = self.node("--pidfile", pidfile)
            self.assertIn(f"Cannot write the pid file '{pidfile}': {why}.", self.text("log"))
            self.assertNotIn("No sandbox", self.text("log"))
            warned = f"cannot allow writes in '{os.path.dirname(pidfile)}'" in self.text("log")
            self.assertEqual(warned, name == "loop")
            self.lead_the_log_elsewhere(node)
            self.wait(self.refused, what="the kernel refuses elsewhere")
            self.assertEqual(node.stop(), 0)

    def test_with_a_notification_script_there_is_none_and_the_log_says_so(self):
        self.node("--notification-script", "/bin/true")
        self.assertIn("sandbox would prevent notification-script", self.text("log"))


class Dumps(lib.Case):
    def most(self, *args):
        """How large a core of such a node may be."""
        node = self.keep(Node(*args))
        pid = node.start().process.pid
        with open(f"/proc/{pid}/limits", encoding="utf-8") as f:
            return next(line.split()[5] for line in f if line.startswith("Max core file size"))

    def test_who_holds_a_password_leaves_no_core(self):
        own = resource.getrlimit(resource.RLIMIT_CORE)[1]
        allowed = "unlimited" if own == resource.RLIM_INFINITY else str(own)
        self.assertEqual(self.most(), allowed)
        key = self.enterContext(tempfile.NamedTemporaryFile())
        subprocess.run([CTL, "keygen"], stdout=key, check=True)
        for held in (("--requirepass", "secret"), ("--guard-auth-pass", "secret"),
                     ("--cluster-key-file", key.name),
                     ("--metrics-user", "me", "--metrics-password", "secret")):
            self.assertEqual(self.most(*held), "0", held[0])


if __name__ == "__main__":
    lib.main()
