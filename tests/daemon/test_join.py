#!/usr/bin/env python3
# test: group=waiting load=25 jobs=quick,asan-nightly,tsan-nightly
"""A node that is told of a cluster's servers becomes a member by itself."""

import contextlib
import datetime
import os
import socket
import threading

import lib
from lib.daemon import Node, free_port, meet

JOIN_S = 60
CALM = ("--cluster-node-timeout", "12000")  # so long may a busy machine hold up a handshake


class Redis(Node):
    """A stock server, whose bus port is not where one would look for it."""

    def __init__(self, clustered: str = "yes") -> None:
        self.bus_port = free_port()
        super().__init__("--cluster-enabled", clustered, "--cluster-port", self.bus_port,
                         "--save", "", *CALM, program=(lib.REDIS,))

    def is_up(self) -> bool:
        """The words after these differ between versions."""
        return "accept connections" in self.read_log()


def members(node: Node) -> set[str]:
    """Ids of those it knows, without handshakes and failures."""
    lines = [line.split() for line in str(node.call("CLUSTER", "NODES")).splitlines()]
    return {f[0] for f in lines if not {"handshake", "fail", "fail?"} & set(f[2].split(","))}


class Join(lib.Case):
    patience_s = JOIN_S

    def wait_for(self, nodes: list[Node]) -> None:
        ids = {str(n.call("CLUSTER", "MYID")) for n in nodes}
        self.wait(lambda: all(members(n) == ids for n in nodes))

    def test_three_nodes_join_a_cluster_of_stock_servers(self) -> None:
        stock = [self.keep(Redis()).start() for _ in range(3)]
        for other in stock[1:]:
            said = stock[0].call("CLUSTER", "MEET", "127.0.0.1", other.port, other.bus_port)
            self.assertEqual(said, "OK")
        seeds = [f"127.0.0.1:{stock[0].port}", f"localhost:{stock[1].port}",
                 f"127.0.0.1:{stock[2].port}"]
        ours = [self.keep(Node("--join", seed, *CALM)).start() for seed in seeds]
        self.wait_for(stock + ours)
        # A member that finds the others has nothing to join.
        ours[0].stop()
        self.assertNotIn("join", ours[0].start().read_log())

    def test_a_node_that_has_moved_as_all_others_have_finds_them_again(self) -> None:
        """As after an outage where addresses are given out anew: the old ones lead nowhere."""
        port = free_port()
        nodes = [self.keep(Node("--cluster-node-timeout", "4000", port=port)) for _ in range(3)]
        first, second, guard = nodes

        def start(node: Node, host: int, *more: str) -> None:
            node.address = f"127.0.0.{host}"
            node.start("--bind", node.address, "--bind-source-addr", node.address, *more)

        def see_each_other() -> bool:
            there = {f"{n.address}:{port}@{port + 10000}" for n in nodes}
            seen = [str(n.call("CLUSTER", "NODES")).replace("myself,", "") for n in nodes]
            return all({line.split()[1] for line in text.splitlines()
                        if line.split()[7] == "connected"} == there for text in seen)

        for host, node in enumerate(nodes, 2):
            start(node, host)
        self.assertEqual(first.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383), "OK")
        meet([second, first, guard], see_each_other)
        for node in nodes:
            node.stop()
        start(first, 12)
        start(second, 13)
        start(guard, 14, "--join", f"{first.address}:{port}")
        self.assertEqual(second.call("CLUSTER", "MEET", first.address, port), "OK")
        self.wait(see_each_other)
        self.assertIn("the cluster in nodes.conf does not answer",
                      guard.read_log())

    def test_a_sparse_node_meets_a_moved_seed_in_its_first_round(self) -> None:
        """It suspects the seed only later, because most members come before it on the rings."""
        port = free_port()
        ids = [f"{k:040x}" for k in range(1, 201)]
        nodes = [self.keep(Node("--cluster-node-timeout", "2000", port=port)) for _ in range(2)]
        for k, node in enumerate(nodes):
            with open(os.path.join(node.dir, "nodes.conf"), "w", encoding="ascii") as conf:
                for name in ids:
                    flags = "myself,master" if name == ids[k] else "master"
                    conf.write(f"{name} 127.0.0.2:{port}@{port + 10000} {flags} "
                               "- 0 0 0 connected\n")
                conf.write("vars currentEpoch 0 lastVoteEpoch 0\n")
            node.address = f"127.0.0.{12 + k}"
            node.start("--bind", node.address, "--bind-source-addr", node.address,
                       *(("--join", f"{nodes[0].address}:{port}") if k else ()))
        self.wait(lambda: "meeting" in nodes[1].read_log())
        began, met = (datetime.datetime.strptime(line.split()[4], "%H:%M:%S.%f")
                      for line in nodes[1].read_log().splitlines()
                      if "old addresses" in line or "meeting" in line)
        self.assertEqual((met - began).seconds, 0)

    def test_a_node_that_was_a_member_does_not_join_another_cluster(self) -> None:
        """Its own does not answer, and somebody else has got the address."""
        nodes = [self.keep(Node("--cluster-node-timeout", "1000")).start() for _ in range(2)]
        meet(nodes, lambda: all(len(members(n)) == 2 for n in nodes))
        for node in nodes:
            node.stop()
        stranger = self.keep(Node("--requirepass", "secret")).start()
        nodes[0].start("--join", f"127.0.0.1:{stranger.port}")
        self.wait(lambda: "is not in a cluster with slots yet" in nodes[0].read_log())
        self.assertNotIn("meeting", nodes[0].read_log())

    def test_nodes_that_name_each_other_form_one_cluster(self) -> None:
        ports = [free_port() for _ in range(3)]
        names = [f"127.0.0.1:{port}" for port in ports]
        nodes = [self.keep(Node("--join", *names, *CALM, port=port)) for port in ports]
        first = nodes[0].start()
        refused = f"join 127.0.0.1: 127.0.0.1: client port {ports[1]}: Connection refused."
        self.wait(lambda: refused in first.read_log())
        for node in nodes[1:]:
            node.start()
        self.wait_for(nodes)

    def test_a_server_that_wants_a_password_is_met_where_its_bus_usually_is(self) -> None:
        other = self.keep(Node("--requirepass", "secret", *CALM)).start()
        node = self.keep(Node("--join", f"127.0.0.1:{other.port}", *CALM)).start()
        self.wait(lambda: len(members(node)) == 2)
        self.assertIn("assumed, because CLUSTER NODES failed with 'NOAUTH", node.read_log())

    def test_a_server_without_a_cluster_is_quoted(self) -> None:
        alone = self.keep(Redis(clustered="no")).start()
        node = self.keep(Node("--join", f"127.0.0.1:{alone.port}")).start()
        self.wait(lambda: "'ERR This instance has cluster support disabled'" in node.read_log())

    def test_a_server_that_wants_tls_is_told_from_a_silent_one(self) -> None:
        """OpenSSL closes a connection that does not begin with TLS, and says nothing."""
        node = self.keep(Node("--join", f"127.0.0.1:{self.scripted()}")).start()
        self.wait(lambda: "closes the connection, as a TLS port does" in node.read_log())

    def test_a_server_that_turns_us_away_is_named(self) -> None:
        """Its client port answers, and its bus port closes whatever comes."""
        said = f"{'a' * 40} 127.0.0.1:1@{self.scripted()} myself,master - 0 0 0 connected\n"
        port = self.scripted(f"${len(said)}\r\n{said}\r\n".encode())
        node = self.keep(Node("--join", f"127.0.0.1:{port}")).start()
        self.wait(lambda: "the seed's 'bus-allow' includes this host" in node.read_log())

    def test_a_guard_that_was_not_told_of_a_cluster_says_what_is_missing(self) -> None:
        guard = self.keep(Node("--guard", "observe")).start()
        check = str(guard.call("HEARSAY", "GUARD", "CHECK"))
        self.assertIn("BAD  this guard knows no master: name a server of the cluster", check)
        self.assertIn("BAD  there are fewer than three masters", check)
        guard.stop()
        self.assertIn("there is no cluster to guard", guard.read_log())

    def test_a_stop_does_not_wait_for_those_who_are_not_there(self) -> None:
        node = self.keep(Node("--join", f"127.0.0.1:{free_port()}", "no-such-host.invalid"))
        self.assertEqual(node.start().stop(), 0)

    def test_a_stop_does_not_wait_for_the_end_of_what_has_none(self) -> None:
        """Whatever listens there sends lines without end."""
        began = threading.Event()
        listener = socket.create_server(("127.0.0.1", free_port()))

        def serve() -> None:
            with contextlib.suppress(OSError), listener.accept()[0] as s:
                while True:
                    s.sendall(b"x\r\n" * 1000)
                    began.set()

        self.addCleanup(listener.close)
        self.addCleanup(listener.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=serve, daemon=True).start()
        node = self.keep(Node("--join", f"127.0.0.1:{listener.getsockname()[1]}")).start()
        self.assertTrue(began.wait(JOIN_S), node.read_log())
        self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    lib.main()
