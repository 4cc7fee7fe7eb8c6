#!/usr/bin/env python3
# test: group=waiting load=75 jobs=nightly
"""The script that draws the README's picture. Otherwise only a release runs it."""
import pathlib
import subprocess
import sys

import lib


class Picture(lib.Case):
    def test_the_script_writes_a_picture(self):
        file = self.directory() / "page.png"
        subprocess.run([sys.executable, pathlib.Path(__file__).with_name("picture.py"), file],
                       check=True, timeout=240)
        self.assertEqual(file.read_bytes()[:4], b"\x89PNG")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
