# test: group=waiting load=10 jobs=rest
"""The tool reports its own stall, and does not take the target's verdicts for wrong replies."""
import json
import signal

import lib
from hosts import HEARSAYD, BenchCase, until


class Stall(BenchCase):
    def test_members_that_the_target_fails_during_a_stall_are_no_wrong_replies(self):
        node = self.node(HEARSAYD, "--fleet", "test", "--cluster-node-timeout", 1000, "--dns-port",
                         "{next}", is_local=True)
        path = self.directory() / "json"
        bench = self.start(node.target, "--mode", "fleet", "--peers", 200, "--churn", 100, "--rate",
                           100, "--queries", 200, "--duration", "6s", "--json", path)
        until(lambda: node.info("known_nodes") > 200)
        until(lambda: node.call("HEARSAY", "MEMBERS", "STATE", "left"))
        linked = {link[link.index("node") + 1] for link in node.call("CLUSTER", "LINKS")}
        self.assertGreaterEqual(len(linked), 3)
        bench.send_signal(signal.SIGSTOP)
        until(lambda: linked.isdisjoint(
            m[1] for m in node.call("HEARSAY", "MEMBERS", "STATE", "ok")))
        until(lambda: node.info("known_nodes") < 195)
        bench.send_signal(signal.SIGCONT)
        output = bench.communicate(timeout=120)[0]
        self.assertIn("this tool did not run", output)
        run = json.loads(path.read_text())
        self.assertEqual((run["wrong_answers"], run["stalls"] > 0), (0, True), output)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
