# test: group=compute jobs=nightly
"""The simulator upgrades a large cluster in the batches of hearsayctl. HS_NODES sets the size."""
import itertools
import os
import subprocess

import lib
from rig import BUILD, CtlCase, encode, report
from shards import cluster

MASTERS = int(os.environ.get("HS_NODES", 600)) // 2
FORMED_S, SWITCHOVER_S, RESTART_MS, HEALTHY_S = 20, 2, 300, 3


def ranges(numbers):
    runs = [[n for _, n in run] for _, run in
            itertools.groupby(enumerate(sorted(numbers)), lambda pair: pair[1] - pair[0])]
    return ",".join(f"{run[0]}-{run[-1]}" for run in runs)


def story(batches):
    lines = [f"nodes {2 * MASTERS}", f"masters {MASTERS}", f"at {FORMED_S}s expect joined"]
    at = FORMED_S
    for batch in batches:
        nodes = [int(node["id"], 16) for node in batch]
        if successors := ranges(n + MASTERS for n in nodes if n < MASTERS):
            lines += [f"at {at}s command {successors} failover",
                      f"expect master {successors} within {SWITCHOVER_S}s"]
            at += SWITCHOVER_S
        lines += [f"at {at}s stop {ranges(nodes)}",
                  f"at {at * 1000 + RESTART_MS}ms restart {ranges(nodes)}"]
        at += HEALTHY_S
        lines += [f"at {at}s expect ok", "expect agree"]
    return "\n".join([*lines, f"expect elections {MASTERS}", "expect never failed all"])


class Simulated(CtlCase):
    def test_no_batch_causes_an_automatic_failover(self):
        port = self.scripted(encode({"state": "ok", "nodes": cluster(MASTERS, 1)}))
        batches = report(port, "batches")["batches"]
        self.assertLessEqual(len(batches), 30)
        done = subprocess.run([BUILD / "hearsay-sim", "--story", story(batches)], check=False,
                              capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        print(f"{len(batches)} batches\n{done.stdout}")


if __name__ == "__main__":
    lib.main()
