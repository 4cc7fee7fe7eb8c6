#!/usr/bin/env python3
# test: group=compute jobs=rest
"""Every seeded bug still applies. Only the nightly job builds and runs the patched programs."""
import pathlib
import subprocess
import unittest

import lib

ROOT = pathlib.Path(__file__).resolve().parents[2]


class SeededBugs(unittest.TestCase):
    def test_every_patch_applies_with_its_whole_context(self):
        patches = sorted(ROOT.glob("tests/seeded-bugs/*.patch"))
        self.assertTrue(patches)
        for path in patches:
            with self.subTest(path.name):
                done = subprocess.run(["patch", "--dry-run", "-f", "--fuzz=0", "-p1", "-i", path],
                                      cwd=ROOT, capture_output=True, text=True, check=False)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


if __name__ == "__main__":
    lib.main()
