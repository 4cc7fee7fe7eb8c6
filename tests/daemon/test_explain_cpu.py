#!/usr/bin/env python3
# test: group=alone jobs=nightly
"""--explain predicts the CPU time that the load tool measures, within a factor of two.

The model is fitted to one kind of machine. A ratio between two loads holds on other machines too,
so each load is compared relative to the load of 1,000 changes per second.
"""
import json
import re
import subprocess

import lib
from lib.daemon import HEARSAYD, Node

REFERENCE = ("--churn", 1000, "--queries", 100)
LOADS = (("--churn", 100, "--queries", 200), ("--churn", 5000, "--queries", 100),
         ("--churn", 0, "--queries", 20000))


class Cpu(lib.Case):
    def ratio(self, *load):
        """The predicted CPU time, divided by the measured CPU time."""
        member = ("--fleet", "test", "--dns-port", str(lib.free_port()))
        load = ("--peers", "5000", *map(str, load))
        text = subprocess.check_output([HEARSAYD, "--explain", *member, *load], text=True)
        node = self.keep(Node(*member)).start()
        run = json.loads(subprocess.check_output(
            [lib.BENCH, "--mode", "fleet", "--target", f"127.0.0.1:{node.port}", *load,
             "--warmup", "1s", "--duration", "3s", "--json", "-"], timeout=200))
        node.stop()
        return float(re.search(r"CPU time +about ([\d.]+)", text)[1]) / 100 / run["cpu_cores"]

    def test_the_cpu_time_follows_the_load(self):
        reference = self.ratio(*REFERENCE)
        for load in LOADS:
            with self.subTest(load):
                self.assertTrue(0.5 <= (ratio := self.ratio(*load) / reference) <= 2, ratio)


if __name__ == "__main__":
    lib.main()
