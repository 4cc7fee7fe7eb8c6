#!/usr/bin/env python3
"""The memory that --explain predicts is what a node uses."""

import os
import re
import subprocess
import unittest

from daemon import HEARSAYD, Node, sanitized

PEERS = 1000


class Explain(unittest.TestCase):
    @unittest.skipIf(sanitized(), "a sanitizer's memory is not the program's")
    def test_the_estimate_is_within_a_third_of_the_resident_memory(self):
        options = ("--reactors", "1", "--cluster-node-timeout", "15s")
        text = subprocess.check_output([HEARSAYD, "--explain", "--nodes", str(PEERS), *options],
                                       text=True)
        estimate = float(re.search(r"memory +about ([\d.]+) MiB", text)[1])
        node = Node(*options)
        self.addCleanup(node.close)
        node.start()
        bench = os.path.join(os.path.dirname(HEARSAYD), "hearsay-bench")
        text = subprocess.check_output([bench, "--target", f"127.0.0.1:{node.port}", "--peers",
                                        str(PEERS), "--mode", "steady", "--duration", "2s"],
                                       text=True, timeout=200)
        with open(f"/proc/{node.process.pid}/status", encoding="ascii") as f:
            peak = int(re.search(r"VmHWM:\s+(\d+)", f.read())[1]) / 1024
        self.assertAlmostEqual(estimate, peak, delta=peak / 3, msg=text)


if __name__ == "__main__":
    unittest.main(verbosity=2)
