#!/usr/bin/env python3
# test: group=waiting load=25 jobs=quick,asan-nightly,tsan-nightly
"""io-backend: where io_uring is refused a node runs on epoll, says so, and is a member like any
other; where only something runs out, the start says what."""
import errno
import functools
import unittest
import urllib.request

import lib
from lib.daemon import MEET_S, Node, free_port, has_io_uring, meet, refuse_io_uring, run


def refusing(error):
    return functools.partial(refuse_io_uring, error)


class Backend(lib.Case):
    def node(self, *args, **popen):
        return self.keep(Node(*args, **popen))

    def backend(self, node):
        fields = dict(line.split(":", 1) for line in node.call("info", "everything").split("\r\n")
                      if ":" in line)
        self.assertEqual(fields["multiplexing_api"], fields["io_backend"])
        return fields["io_backend"]

    @unittest.skipUnless(has_io_uring(), "needs io_uring")
    def test_where_io_uring_is_refused_a_node_runs_on_epoll_among_others(self):
        port = free_port()
        usual = self.node("--io-backend", "io_uring")
        refused = self.node("--io-backend", "auto", "--metrics-port", port,
                            preexec_fn=refuse_io_uring)
        nodes = [usual.start(), refused.start()]
        self.assertIn("epoll (no io_uring: Operation not permitted)", refused.read_log())
        self.assertEqual([self.backend(n) for n in nodes], ["io_uring", "epoll"])
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as r:
            self.assertIn("\nhearsay_io_epoll 1\n", r.read().decode())
        self.assertEqual(refused.call("cluster", "addslotsrange", 0, 16383), "OK")
        meet(nodes, lambda: all("cluster_state:ok" in n.call("cluster", "info") for n in nodes))
        for node in nodes:
            self.assertEqual(node.stop(), 0, node.read_log())

    def test_the_readmes_commands_work_where_io_uring_is_refused(self):
        """A store's node, a guard, and one that only watches."""
        auto = ["--io-backend", "auto"]
        store = self.node("--cluster-announce-port", 6390, *auto, preexec_fn=refuse_io_uring)
        join, port = ["--join", f"127.0.0.1:{store.port}", *auto], free_port()
        guard = self.node("--guard", "yes", "--guard-zone", "a", *join, preexec_fn=refuse_io_uring)
        watcher = self.node("--cluster-watch-only", "yes", "--metrics-port", port, *join,
                            preexec_fn=refuse_io_uring)
        nodes = [n.start() for n in (store, guard, watcher)]
        self.assertEqual([self.backend(n) for n in nodes], ["epoll"] * 3)
        self.assertEqual(store.call("cluster", "addslotsrange", 0, 16383), "OK")
        self.assertEqual(store.call("hearsay", "offset", 1234), "OK")
        self.wait(lambda: all("cluster_state:ok" in info and "cluster_known_nodes:3" in info
                              for info in (n.call("cluster", "info") for n in nodes)), MEET_S)
        self.assertIn("BAD", guard.call("hearsay", "guard", "check"))  # one guard is not enough
        for path, said in (("", "<title>"), ("api/cluster", '"nodes"'),
                           ("metrics", "\nhearsay_io_epoll 1\n")):
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/{path}", timeout=30) as r:
                self.assertIn(said, r.read(100000).decode(), path)

    def test_every_way_to_refuse_it_counts(self):
        for error in (errno.EACCES, errno.ENOSYS, errno.EINVAL, errno.EOPNOTSUPP):
            node = self.node("--io-backend", "auto", preexec_fn=refusing(error)).start()
            self.assertEqual(self.backend(node), "epoll", error)
            self.assertEqual(node.stop(), 0, node.read_log())

    @unittest.skipUnless(has_io_uring(), "needs io_uring")
    def test_a_fallback_names_the_step_that_failed(self):
        for call, name in (425, "setup"), (426, "enter"), (427, "register"):
            refuse = functools.partial(refuse_io_uring, errno.EINVAL, call)
            log = self.node("--io-backend", "auto", preexec_fn=refuse).start().read_log()
            self.assertIn(f"(no io_uring: Invalid argument), because io_uring_{name} ", log)
            code, _, err = run(*self.node("--io-backend", "io_uring").args, preexec_fn=refuse)
            self.assertEqual((code, "Linux 6.1" in err), (2, name == "setup"), err)

    def test_what_runs_out_is_told_and_not_hidden(self):
        for error, word in ((errno.ENOMEM, "memory"), (errno.EMFILE, "open files")):
            node = self.node("--io-backend", "io_uring" if error == errno.ENOMEM else "auto")
            code, _, err = run(*node.args, preexec_fn=refusing(error))
            self.assertEqual(code, 2, err)
            self.assertIn(word, err)

    def test_epoll_can_be_asked_for(self):
        node = self.node("--io-backend", "epoll").start()
        self.assertEqual(self.backend(node), "epoll")
        self.assertEqual(node.call("config", "get", "io-backend"), ["io-backend", "epoll"])


if __name__ == "__main__":
    lib.main()
