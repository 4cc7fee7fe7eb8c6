# test: group=alone jobs=nightly
"""What --tune answers for real loads, and on a machine that is busy or has no free port."""
import math
import os
import signal
import socket

import lib
from tuning import BRIEF, TuneCase

STREAM = ("--nodes", 50, "--rate", 5000, "--churn", 0, "--warmup", "300ms", "--duration", "1s")


class Answers(TuneCase):
    def test_a_busy_stream_lingers_if_the_limit_is_generous(self):
        run, text = self.answer("", *STREAM, "--rounds", 3, "--within", "1s")
        self.assertIn("broadcast-linger 5", run["lines"], text)
        self.assertIn("\n    broadcast-linger 5\n", text)
        self.assertIn("stand for the busiest relay", text)
        chosen = next(v for v in run["variants"] if v["lines"] == run["lines"])
        self.assertEqual(chosen["target_flags"]["broadcast-linger"], "5")
        self.assertEqual(run["provision"]["millicores"],
                         None if run["machine_state"] == "starved"
                         else math.ceil(10 * chosen["cpu_percent"]["highest"]))

    def test_it_does_not_linger_within_two_milliseconds(self):
        run, text = self.answer("", *STREAM, "--rounds", 2, "--within", "2ms")
        self.assertNotIn("linger", "".join(run["lines"]), text)

    def test_a_light_load_keeps_the_defaults(self):
        run, text = self.answer("dns-port 8600\n", *BRIEF, "--churn", 1, "--queries", 10,
                                "--within", "5s", "--duration", "2s")
        self.assertEqual((run["answer"], run["lines"]), ("keep", []), text)

    def test_a_starved_machine_is_too_busy_to_tell(self):
        cores = os.sched_getaffinity(0)
        os.sched_setaffinity(0, {min(cores)})
        self.addCleanup(os.sched_setaffinity, 0, cores)
        for _ in range(4):
            self.spawn("timeout", 200, "sh", "-c", "while :; do :; done", end=signal.SIGTERM)
        run, text = self.answer("", *STREAM, "--rounds", 2, "--within", "20ms")
        self.assertEqual((run["answer"], run["lines"], run["provision"]["millicores"]),
                         ("too-busy", [], None), text)
        self.assertIn("Answer: this machine is too busy to tell", text)

    def test_taken_ports_are_avoided_or_named(self):
        taken = [self.enterContext(socket.create_server(("127.0.0.1", port)))
                 for port in range(21002, 22000, 4)]
        self.assertIn("no port is free", self.finish(self.begin("fleet prod\n", *BRIEF), 2))
        taken[100].close()
        run, _ = self.answer("dns-port 8600\n", *BRIEF, "--churn", 0)
        self.assertEqual(run["target_flags"]["dns-port"], "21401")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
