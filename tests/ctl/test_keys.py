#!/usr/bin/env python3
# test: group=waiting load=15 jobs=quick,asan
"""hearsayctl keys --expect passes only once every member has loaded the given keys."""
import signal
import subprocess

import lib
from rig import CtlCase, ctl, report, until


class Expect(CtlCase):
    def setUp(self):
        super().setUp()
        self.keys = {name: subprocess.check_output([lib.CTL, "keygen"], text=True)
                     for name in "abc"}
        self.file = self.directory() / "keys"

    def text(self, names):
        return "".join(self.keys[name] for name in names)

    def member(self, names, *options):
        self.file.write_text(self.text(names))
        return self.node("--fleet", "prod", "--cluster-key-file", self.file, *options)

    def test_no_step_of_a_rotation_passes_before_the_last_member_has_it(self):
        first = self.member("a")
        last = self.member("a", "--join", first.address)
        until(lambda: report(first.port, "keys")["keys"][0]["installed"] == 2)

        def outcome():
            found = report(first.port, "keys", "--expect", self.file)
            return found["ok"], found["differing"]

        for step in "ab", "ba", "b":
            self.file.write_text(self.text(step))
            self.assertEqual(outcome(), (False, [first.address, last.address]))
            first.process.send_signal(signal.SIGHUP)
            until(lambda: outcome() == (False, [last.address]))
            self.expect(ctl(last.port, "keys", "--expect", self.file), 1,
                        f"{last.address} (ok) has other keys")
            last.process.send_signal(signal.SIGHUP)
            until(lambda: outcome() == (True, []))

    def test_a_pipe_needs_the_same_keys_and_the_same_first_key(self):
        node = self.member("abc")
        until(lambda: report(node.port, "keys")["ok"])
        for text, status, words in (
                (self.text("abc"), 0, "1 of 1 members"), (self.text("acb"), 0, "1 of 1 members"),
                (self.text("bac"), 1, "0 of 1 members"), (self.text("ab"), 1, "0 of 1 members"),
                ("", 2, "has no key"), (self.text("abc")[:-5], 2, ":3: this is not a key"),
                (self.text("abc") + "\n" * 40000, 2, "16 KiB")):
            self.expect(ctl(node.port, "keys", "--expect", "/dev/stdin", stdin=text), status, words)
        self.expect(ctl(node.port, "keys", "--expect", f"{self.file}.absent"), 2, "No such file")
        self.expect(ctl(node.port, "keys", "--expect", self.file.parent), 2, "Is a directory")


if __name__ == "__main__":
    lib.main()
