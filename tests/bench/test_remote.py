# test: group=waiting load=100 jobs=nightly
"""hearsay-bench drives a node on another host, and leaves it ready for the next run."""
import signal
import socket

import lib
from hosts import HEARSAYD, HERE4, NAME4, NAME6, REDIS, BenchCase, sh, there, until
from lib.certs import Authority

FLOOD = ("--mode", "flood")


class Remote(BenchCase):
    def test_one_node_is_measured_over_ipv4_and_then_over_ipv6(self):
        for program in (HEARSAYD, REDIS):
            node = self.node(program)
            for name in (NAME4, NAME6):
                with self.subTest(program=program, name=name):
                    figures = self.measure(f"{name}:{node.port}", *FLOOD, "--threads", 2)
                    self.assertIn("CPU and memory from INFO", figures["text"])
                    self.assertGreater(figures["target_rss_kb"], 1000)
                    self.assert_fresh(node)

    def test_a_local_node_is_measured_through_its_process(self):
        node = self.node(HEARSAYD, is_local=True)
        for target in (node.target, f"[::1]:{node.port}"):
            figures = self.measure(target, *FLOOD, "--threads", 2)
            self.assertNotIn("from INFO", figures["text"])
            self.assertTrue(0 < figures["owner_share"] < 1, figures)
            self.assert_fresh(node)

    def test_suspects_stay_suspected_and_are_reported_in_every_ping(self):
        node = self.node(HEARSAYD, "--cluster-node-timeout", 1500)
        figures = self.measure(node.target, *FLOOD, "--peers", 100, "--links", 8, "--suspect", 10,
                               "--node-timeout", 1500)
        self.assertEqual((figures["suspected"], figures["failed"]), (10, 0))
        pings = figures["rate_per_s"]
        self.assertGreater(figures["entries_to_target_per_s"], 0.95 * pings * (10 + 10))

    def test_among_hearsayd_peers_a_node_keeps_few_links(self):
        node = self.node(HEARSAYD)
        overlay = ("--peer-type", "hearsayd", "--peers", 500)
        figures = self.measure(node.target, *overlay, *FLOOD, "--links", 8)
        self.assertLess(figures["connections_per_100ms_max"], 10)
        self.assertLess(figures["bytes_from_target_per_s"], 100 * figures["rate_per_s"])
        for mode in ("publish", "topology"):
            self.measure(node.target, *overlay, "--mode", mode)
        self.assert_fresh(node)
        for other in (self.node(REDIS), self.node(HEARSAYD, "--cluster-mesh", "full")):
            self.finish(self.start(other.target, *overlay), 2, "cluster-mesh auto")

    def test_tls_and_a_user_on_the_client_port_and_the_bus(self):
        authority = Authority(self.directory() / "ca")
        (crt, key), (our_crt, our_key) = authority.sign("node"), authority.sign("bench")
        tls = ("--tls", "--cacert", authority.crt, "--cert", our_crt, "--key", our_key)
        for program, bus in ((HEARSAYD, "yes"), (REDIS, "yes"), (HEARSAYD, "no")):
            node = self.node(program, "--tls-port", "{next}", "--tls-cluster", bus,
                             "--tls-ca-cert-file", authority.crt, "--tls-cert-file", crt,
                             "--tls-key-file", key, "--requirepass", "admin",
                             "--user", "bench", "on", ">secret", "+@all", "allchannels")
            node.password = "admin"
            target = f"{NAME4}:{node.port + 1}"
            # At 300 peers, the messages in flight on a link fill several TLS records.
            for load in ((*FLOOD, "--peers", 300, "--links", 4, "--window", 64),
                         ("--mode", "topology", "--clients", 2), ("--mode", "publish")):
                with self.subTest(program=program, bus=bus, load=load):
                    figures = self.measure(target, *tls, *load, "--user", "bench",
                                           REDISCLI_AUTH="secret")
                    self.assertIn("port and bus" if bus == "yes" else "port only", figures["text"])
                    self.assert_fresh(node)
            self.finish(self.start(target, "-a", "admin"), 2, "needs --tls")
            self.finish(self.start(target, "--tls", "-a", "admin"), 2, "certificate")
            if bus == "yes":
                self.finish(self.start(node.target, "-a", "admin"), 2, "needs --cert")
                self.assertIn("bus only", self.measure(node.target, *tls[1:], *FLOOD, "-a",
                                                       "admin")["text"])

    def test_a_signal_ends_the_run_and_removes_the_peers(self):
        for program in (HEARSAYD, REDIS):
            node = self.node(program)
            for number, known in ((signal.SIGINT, 31), (signal.SIGTERM, 2)):
                with self.subTest(program=program, number=number):
                    bench = self.start(node.target, "--duration", "2m")
                    until(lambda: node.info("known_nodes") >= known)
                    bench.send_signal(number)
                    self.finish(bench, -number)
                    self.assert_fresh(node)

    def test_after_sigkill_the_next_run_names_the_command_that_cleans_up(self):
        node = self.node(HEARSAYD)
        bench = self.start(node.target, "--duration", "2m")
        until(lambda: node.info("slots_assigned") == 16384)
        bench.kill()
        self.finish(bench, -signal.SIGKILL)
        self.finish(self.start(node.target, "--seed", 2), 2, f"-p {node.port} cluster reset hard")
        node.call("CLUSTER", "RESET", "HARD")
        self.measure(node.target, *FLOOD)

    def test_a_port_in_use_is_skipped(self):
        with socket.create_server((HERE4, 21005)):
            self.measure(self.node(HEARSAYD).target, *FLOOD, "--peer-port", 21000)

    def test_a_firewall_in_front_of_the_peers_is_explained(self):
        node = self.node(HEARSAYD)
        sh("nft 'add table inet bench; add chain inet bench out { type filter hook output "
           "priority 0; }; add rule inet bench out tcp dport 20000-20029 drop'", there)
        self.addCleanup(sh, "nft delete table inet bench", there)
        self.finish(self.start(node.target, "--form-timeout", "500ms"), 2,
                    f"reach {HERE4}, ports 20000 to 20029")
        self.assert_fresh(node)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
