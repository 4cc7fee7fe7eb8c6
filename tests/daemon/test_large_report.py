#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly,tsan-nightly
"""In a large fleet that keeps changing, the brief reports say what the whole report says."""
import subprocess
import urllib.request

import lib
from lib.diagnosis_case import as_map
from lib.fleet_case import FleetCase, join, my_id, states

MEMBERS = 600
FLEET = "--fleet", "prod", "--cluster-nodes-max", 2000


def report(node, *words):
    status = as_map(node.call("HEARSAY", "STATUS", *words))
    health = as_map(status["health"])
    return {**{key: status[key] for key in ("hash", "known", "handshakes")}, **health,
            "problems": [as_map(problem) for problem in health["problems"]]}


class LargeReport(FleetCase):
    patience_s = 30

    def test_brief_reports_agree_with_the_whole_report(self):
        http = lib.free_port()
        node = self.node(*FLEET, "--metrics-port", http).start()
        load = lib.spawn(lib.BUILD / "hearsay-bench", "--mode", "fleet", "--target",
                         f"127.0.0.1:{node.port}", "--nodes", str(MEMBERS), "--services", "2",
                         "--queries", "0", "--churn", "5", "--duration", "120s",
                         stdout=subprocess.DEVNULL)
        self.addCleanup(load.wait)
        self.addCleanup(load.kill)
        # The changes begin once the tool and the node agree, which a further member would prevent.
        failures = set()

        def has_changed():
            failures.update(repr(p) for p in report(node)["problems"]
                            if p["code"] == "instance-fails")
            return len(failures) >= 3

        self.wait(has_changed)
        self.assertGreater(report(node)["known"], 512)
        lost = self.node(*FLEET, *join(node)).start()
        lost_id = my_id(lost)
        self.wait(lambda: states(node).get(lost_id) == "ok")
        lost.kill()
        self.wait(lambda: states(node)[lost_id] != "ok")
        compared = []

        def compare():
            before, *briefs, after = (report(node, *words)
                                      for words in ((), ("MYSELF",), ("BRIEF", 3), ()))
            if before == after:
                self.assertEqual(briefs, [before, before])
                compared.append(before)
            return len(set(map(repr, compared))) >= 5

        self.wait(compare)
        self.assertIn("node-down", {p["code"] for one in compared for p in one["problems"]})
        with urllib.request.urlopen(f"http://127.0.0.1:{http}/readyz") as reply:
            self.assertRegex(reply.read().decode(), "^ok, ")
        why = as_map(node.call("HEARSAY", "WHY", lost_id))
        self.assertEqual([as_map(problem)["code"] for problem in why["problems"]], ["node-down"])


if __name__ == "__main__":
    lib.main()
