# test: group=waiting load=50 jobs=rest,asan-nightly,tsan-nightly
"""Subscribers mode loads the clients of one server, and notices each kind of fault."""
import subprocess

import hosts
import lib
from hosts import HEARSAYD, REDIS, until
from lib import certs

MODE = ("--mode", "subscribers", "--subscribers", 10)


class Subscribers(hosts.BenchCase):
    def test_each_shape_of_load_arrives_whole(self):
        for program in HEARSAYD, REDIS:
            node = self.node(program)
            before = node.call("CLUSTER", "MYID")
            for options in (("--payload", 16), ("--channels", 3, "--publishers", 5, "--threads", 3),
                            ("--payload", 300000, "--window", 1, "--publishers", 1)):
                run = self.measure(node.target, *MODE, *options)
                self.assertEqual([run["lost"], run["out_of_order"], run["clients_failed"]], [0] * 3)
                self.assertEqual(sum(n for _, n in run["latency_histogram"]), run["delivered"])
                self.assertAlmostEqual(run["delivered"] * run["channels"] / 10, run["published"],
                                       delta=2 * run["publishers"] * run["window"])
            self.assertEqual(node.call("CLUSTER", "MYID"), before)

    def test_a_paced_run_over_tls_with_a_password(self):
        authority = certs.Authority(self.directory() / "ca")
        files = certs.directives(authority, authority.sign("node"))
        for program in HEARSAYD, REDIS:
            node = self.node(program, "--tls-port", "{next}",
                             *(word for k, v in files.items() for word in (f"--{k}", v)))
            node.call("CONFIG", "SET", "requirepass", "secret")
            run = self.measure(
                f"{node.host}:{node.port + 1}", *MODE, "--tls", "--cert", files["tls-cert-file"],
                "--key", files["tls-key-file"], "--cacert", files["tls-ca-cert-file"], "-a",
                "secret", "--rate", 50, "--payload", 50000)
            self.assertLessEqual(run["published"], 50 * (run["measured_s"] + 2))

    def test_a_closed_subscriber_or_a_foreign_message_ends_the_run(self):
        for words in "a subscriber failed", "damaged":
            node = self.node(REDIS)
            bench = self.start(node.target, *MODE, "--rate", 100, "--duration", "1h",
                               "--window", 1, "--publishers", 1)
            until(lambda: "cmdstat_publish:calls=2" in node.call("INFO", "commandstats"))
            if words == "damaged":
                node.call("PUBLISH", node.call("PUBSUB", "CHANNELS")[0], "foreign")
            else:
                node.call("CLIENT", "KILL", "TYPE", "pubsub")
            self.finish(bench, 1, words)

    def test_messages_that_never_arrive_are_lost(self):
        node = self.node(REDIS, "--cluster-enabled", "no", "--rename-command", "PUBLISH", "",
                         "--rename-command", "EXISTS", "PUBLISH")
        self.finish(self.start(node.target, *MODE, "--window", 2, "--loss-timeout", "2s"), 1,
                    "lost           80\n")

    def test_refusals_are_named(self):
        node = self.node(REDIS, "--maxclients", 8)
        for options, words in (((), "max number of clients"), (("--payload", 15), "at least 16"),
                               (("--channels", 11), "must not exceed")):
            self.finish(self.start(node.target, *MODE, *options), 2, words)
        node = self.node(REDIS)
        for command in "publish", "subscribe":
            node.call("ACL", "SETUSER", "default", f"-{command}")
            self.finish(self.start(node.target, *MODE), 2, f"'{command}")

    def test_a_comparison_prints_the_ratio(self):
        text = subprocess.check_output(
            [lib.BENCH, *map(str, MODE), "--warmup", "0", "--duration", "500ms", "--rounds", "1",
             "--compare", f"{HEARSAYD} --port {{port}}", f"{REDIS} --port {{port}}"], text=True)
        self.assertRegex(text, r"\nrate/s +[1-9][\d.]* +[1-9][\d.]* +[\d.]+ ")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
