#!/usr/bin/env python3
# test: group=alone jobs=nightly
# may skip: needs a real CPU: an emulated clock charges nothing for cache misses or wake-ups
"""--explain predicts the CPU time that the load tool measures, within 30 %.

None of these loads was used to fit the model. The machine must be idle.
"""
import json
import os
import re
import subprocess
import unittest

import lib
from lib.daemon import HEARSAYD, Node

LOADS = ("--peers 700 --churn 50 --queries 500",
         "--peers 4000 --services 10 --instance-tags 2 --churn 60 --queries 300 --rate 200",
         "--peers 15000 --services 6 --churn 250 --queries 2000 --rate 500 --payload 500")


@unittest.skipIf(os.environ.get("HS_GUEST") == "emulated",
                 "needs a real CPU: an emulated clock charges nothing for cache misses or wake-ups")
class Cpu(lib.Case):
    def ratio(self, *load):
        """The predicted CPU time, divided by the measured CPU time."""
        member = ("--fleet", "test", "--dns-port", str(lib.free_port()))
        key = self.directory() / "key"
        key.touch(0o600)
        key.write_bytes(subprocess.check_output([lib.CTL, "keygen"]))
        secure = ("--cluster-key-file", key)
        load = (*load, *secure)
        text = subprocess.check_output([HEARSAYD, "--explain", *member, *load], text=True)
        node = self.keep(Node(*member, *secure)).start()
        run = json.loads(subprocess.check_output(
            [lib.BENCH, "--mode", "fleet", "--target", f"127.0.0.1:{node.port}", *load,
             "--warmup", "1s", "--duration", "3s", "--json", "-"], stderr=subprocess.DEVNULL,
            timeout=200))
        node.stop()
        total = re.findall(r"  CPU (?:time|total)\D+([\d.]+)", text)[-1]
        return float(total) / 100 / run["cpu_cores"]

    def test_the_cpu_time_follows_the_load(self):
        for load in LOADS:
            with self.subTest(load):
                ratios = sorted(round(self.ratio(*load.split()), 2) for _ in range(3))
                print(f"{load}: {ratios}", flush=True)
                self.assertAlmostEqual(ratios[1], 1, delta=0.3)

    def test_the_cost_of_watchers_lies_in_its_range(self):
        load = ("--peers", "3000", "--churn", "50", "--queries", "0", "--watchers", "300")
        member = ("--fleet", "test", "--consul-port", str(lib.free_port()))
        text = subprocess.check_output([HEARSAYD, "--explain", *member, *load], text=True)
        low, high = map(float, re.search(r"or tags +([\d.]+) to ([\d.]+)", text).groups())
        percents = []
        for watchers in "0", "300":
            node = self.keep(Node(*member)).start()
            percents.append(100 * json.loads(subprocess.check_output(
                [lib.BENCH, "--mode", "fleet", "--target", f"127.0.0.1:{node.port}", *load[:-1],
                 watchers, "--host-services", "1", "--warmup", "1s", "--duration", "5s", "--json",
                 "-"], stderr=subprocess.DEVNULL, timeout=200))["cpu_cores"])
            node.stop()
        print(f"{percents} % of a core; predicted {low} to {high} more", flush=True)
        self.assertTrue(0.7 * low <= percents[1] - percents[0] <= high)


if __name__ == "__main__":
    lib.main()
