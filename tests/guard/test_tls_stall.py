#!/usr/bin/env python3
# test: group=waiting load=100 jobs=nightly,asan-nightly
"""A guard waits for a stalled TLS master without using the CPU."""
import pathlib
import tempfile
import time

import lib
from claims import CALM_MS, Claims
from lib import certs
from lib.guard.guarded import Guarded, few


def runnable_s(pid):
    """How long the busiest thread has run or waited for a core. A busy machine hides no spin."""
    tasks = pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")
    return max(sum(map(int, task.read_text().split()[:2])) for task in tasks) / 1e9


class TlsStall(Claims):
    @few
    def test_a_guard_does_not_spin_while_a_handshake_hangs(self):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        authority = certs.Authority(home / "ca")
        pair = authority.sign("node")
        conf = {"port": 0, "tls-port": lambda node: node.port, "tls-cluster": "yes",
                "tls-replication": "yes", **certs.directives(authority, pair)}
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=conf, guard_conf=conf)
        for node in cluster.nodes:
            node.tls = authority.context(pair)
        pid = cluster.start().guards[0].process.pid
        before = runnable_s(pid)
        cluster.masters[0].pause()
        time.sleep(6)  # the measurement: the guard redials within the first 2 s
        used = runnable_s(pid) - before
        cluster.masters[0].resume()
        self.assertLess(used, 2)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
