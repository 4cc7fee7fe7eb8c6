#!/usr/bin/env python3
# test: group=waiting load=25 jobs=quick,asan-nightly
"""The health report has the earliest expiry in the chain that a node uses."""
import re
import subprocess

import lib
from lib.fleet_case import FleetCase, ctl


class Chain(FleetCase):
    def setUp(self):
        self.home = self.directory()

    def certificate(self, name, days, issuer=None):
        """A second certificate with one name is a renewal, with the same key."""
        key = f"{name}.key"
        words = ["-key", key] if (self.home / key).exists() else [
            "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key]
        words += ["-CA", issuer, "-CAkey", f"{issuer}.key"] if issuer else []
        subprocess.run(["openssl", "req", "-x509", "-subj", f"/CN={name}", "-days", str(days),
                        "-out", name, *words], cwd=self.home, check=True, capture_output=True)
        return (self.home / name).read_text()

    def warned_hours(self, authorities, middle_days=100, leaf_days=100):
        (self.home / "bundle").write_text("".join(self.certificate(*a) for a in authorities))
        middle = self.certificate("middle", middle_days, "ca")
        (self.home / "chain").write_text(self.certificate("leaf", leaf_days, "middle") + middle)
        node = self.node("--fleet", "one", "--tls-port", lib.free_port(),
                         "--tls-cert-file", self.home / "chain",
                         "--tls-key-file", self.home / "leaf.key",
                         "--tls-ca-cert-file", self.home / "bundle").start()
        self.last = node
        done = ctl(node, "status")
        self.assertEqual(done.returncode, 0, done.stdout)
        return re.findall(r"expires within (\d+) h", done.stdout)

    def test_each_certificate_of_the_chain_counts(self):
        self.assertEqual(self.warned_hours([("ca", 2)]), ["48"])
        self.assertEqual(self.warned_hours([("ca", 100)], middle_days=3), ["72"])
        self.assertEqual(self.warned_hours([("ca", 100)], leaf_days=7), ["168"])

    def test_an_expired_intermediate_does_not_replace_a_working_chain(self):
        self.warned_hours([("ca", 100)])
        expired = subprocess.check_output(
            "openssl req -new -key middle.key -subj /CN=middle -addext basicConstraints=CA:true | "
            "openssl x509 -req -copy_extensions copy -CA ca -CAkey ca.key -days -1",
            shell=True, cwd=self.home, text=True)
        (self.home / "old").write_text((self.home / "leaf").read_text() + expired)
        words = "CONFIG", "SET", "tls-cert-file", str(self.home / "old")
        self.assertNotEqual(self.last.call(*words), "OK")
        with open(self.home / "bundle", "a") as bundle:
            bundle.write((self.home / "middle").read_text())
        self.assertEqual(self.last.call(*words), "OK")

    def test_an_unrelated_or_renewed_authority_does_not_count(self):
        self.assertEqual(self.warned_hours([("other", 1), ("ca", 8)]), [])
        self.assertEqual(self.warned_hours([("ca", 2), ("ca", 100)]), [])


if __name__ == "__main__":
    lib.main()
