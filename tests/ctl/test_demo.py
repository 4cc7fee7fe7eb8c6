#!/usr/bin/env python3
# test: group=waiting load=100 jobs=rest,asan-nightly
"""`tools/dev demo cluster` reports its steps, skips busy ports, and leaves nothing behind."""
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile

import lib

DEMO = pathlib.Path(__file__).resolve().parents[2] / "tools/demo/demo_cluster.py"
PORT = lib.free_port(30)


class Demo(lib.Case):
    def start(self, **env):
        self.scratch = self.enterContext(tempfile.TemporaryDirectory())
        return self.spawn("prlimit", "--nofile=1024", sys.executable, DEMO, 20, "--port", PORT,
                          env={**os.environ, "TMPDIR": self.scratch, **env}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def assert_nothing_is_left(self):
        self.assertEqual(os.listdir(self.scratch), [])
        self.assertNotIn(self.scratch.encode(), subprocess.check_output(["ps", "-ewwo", "args"]))

    def test_a_run_beside_busy_ports(self):
        for port in PORT, PORT + 10001:
            self.enterContext(socket.create_server(("127.0.0.1", port)))
        demo = self.start()
        output = demo.stdout.read()
        self.assertEqual(demo.wait(), 0, output)
        self.assertRegex(output, f"(?s)ports {PORT + 2}-.*all 20 members.*all 20 nodes.*"
                         "20 of 20 members confirmed.* PASS\n.*18 of 20 members confirmed, and "
                         f"demo-{PORT + 2} and demo-{PORT + 3} are missing.*"
                         "all 18 survivors.*all 18 nodes.* 2 nodes were ever marked FAIL, 0 of")
        self.assert_nothing_is_left()

    def test_an_interrupt_stops_the_nodes(self):
        demo = self.start()
        next(line for line in demo.stdout if line.startswith("join"))
        demo.send_signal(signal.SIGINT)
        self.assertEqual(demo.wait(), 130)
        self.assert_nothing_is_left()

    def test_a_node_that_exits_fails_the_demo(self):
        demo = self.start(HS_HEARSAYD="false")
        self.assertRegex(demo.stdout.read(), r"the node on port \d+ exited.*\nThe logs are in")
        self.assertEqual(demo.wait(), 1)


if __name__ == "__main__":
    lib.main()
