#!/usr/bin/python3
# test: group=waiting load=20 jobs=quick
# may skip: this user may not have a mount namespace
"""Which node hearsayctl asks if neither an option nor the environment names one."""
import json
import subprocess

import lib
from lib.daemon import with_mounts
from rig import ENV, CtlCase


class AddressFile(CtlCase):
    def run_with(self, text, *words, **variables):
        """hearsayctl gets an /etc of its own, in which the address file has this text."""
        etc = self.directory()
        (etc / "hearsay").mkdir()
        if text is not None:
            (etc / "hearsay/address").write_bytes(text)
        program = with_mounts(f"mount --bind {etc} /etc")
        if program is None:
            self.skipTest("this user may not have a mount namespace")
        return json.loads(subprocess.run(
            [*program[:-1], lib.CTL, "--json", "config", "get", "port", *map(str, words)],
            env={**ENV, **variables}, capture_output=True, timeout=60, check=False).stdout)

    def test_the_file_names_the_node_however_it_was_saved(self):
        node = self.node()
        for encoding, end in ("utf-8", ""), ("utf-8-sig", " \n"), ("utf-16", "\r\n"):
            text = f"127.0.0.1:{node.port}{end}".encode(encoding)
            self.assertEqual(self.run_with(text)["settings"], {"port": str(node.port)})

    def test_an_option_or_the_environment_overrides_the_file(self):
        node = self.node()
        for got in (self.run_with(b"no:such:host", "-p", node.port),
                    self.run_with(b"no:such:host", HEARSAY_ADDR=node.address)):
            self.assertEqual(got["settings"], {"port": str(node.port)})

    def test_an_error_names_the_only_address_that_was_tried(self):
        self.assertRegex(self.run_with(None)["error"], r"^cannot connect to 127.0.0.1:6379[^;]*$")
        self.assertRegex(self.run_with(b"127.0.0.1:7380")["error"],
                         r"^cannot connect to 127.0.0.1:7380[^;]*$")
        self.assertIn("/etc/hearsay/address", self.run_with(b"127.0.0.1:99999")["error"])


if __name__ == "__main__":
    lib.main(needs_namespace=True)
