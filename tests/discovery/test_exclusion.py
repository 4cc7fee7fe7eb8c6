#!/usr/bin/env python3
# test: group=waiting load=25 jobs=rest,asan-nightly,tsan-nightly
"""What a member tells its clients while it is outside its fleet, or may have lost messages."""
import signal
import subprocess

import lib
from lib.discovery_case import PORT, WEB, DiscoveryCase, answers, ctl, host, hosts, metric, status
from lib.fleet_case import events, my_id

MISSED, CUT_OFF, CUT_OFF_OVER = (f"__hearsay__:{e}" for e in ("+missed", "+cut-off", "-cut-off"))


class Exclusion(DiscoveryCase):
    def subscriber(self, node, channel):
        client = self.enterContext(node.client())
        client.call("SUBSCRIBE", channel)
        return client

    def test_a_leave_ends_publishing_and_subscribing(self):
        first, second = self.member(1), self.member(2)
        self.settle([first, second])
        subscriber, listener = self.subscriber(second, "news"), self.subscriber(second, MISSED)
        self.assertEqual(ctl(second, "leave").returncode, 0)
        self.assertTrue(subscriber.at_eof())
        with second.client() as client:
            client.send(b"PUBLISH news 1\r\nPUBLISH news 2\r\nSUBSCRIBE news\r\n")
            for _ in range(3):
                self.assertIn("has left its fleet", str(client.read()))
        self.assertIn("pong", str(listener.call("PING")))
        second.call("CLUSTER", "MEET", first.address, first.port)
        self.settle([first, second])
        self.assertEqual(second.call("PUBLISH", "news", "back"), 0)

    def test_a_reset_ends_publishing_only_on_a_member_with_seeds(self):
        nodes = [self.member(1), self.member(2)]
        self.settle(nodes)
        for node in nodes:
            self.assertEqual(node.call("CLUSTER", "RESET", "HARD"), "OK")
        self.assertEqual(nodes[0].call("PUBLISH", "news", "x"), 0)
        self.assertIn("has left its fleet", ctl(nodes[1], "publish", "news", "x").stderr)

    def test_a_rejected_member_answers_only_for_its_own_services(self):
        self.member(1, "--service", "web", 80, "none")
        stranger = self.member(2, "--fleet", "other", "--service", "db", 80, "none",
                               "--service-hold-time", "1s")
        self.wait(lambda: "seeds reject it" in ctl(stranger, "publish", "news", "x").stderr)
        self.becomes(lambda: answers(stranger, "db.service.hearsay"), hosts(2))
        self.assertEqual(status(stranger, WEB), "SERVFAIL")
        with stranger.client() as client:
            self.assertEqual(len(client.call("HEARSAY", "SERVICES", "db")), 1)
            for name in "web", "*":
                self.assertIn("member list", client.text("HEARSAY", "SERVICES", name))
        self.assertEqual(ctl(stranger, "services", "web").returncode, 1)

    def test_one_stale_seed_does_not_reject_a_member_whose_peer_restarts(self):
        stale = self.member(3, "--fleet", "other", seed=3)
        seeds = [f"{host(i)}:{stale.port}" for i in (1, 2, 3)]
        first, second = (self.member(i, "--join", *seeds, seed=i) for i in (1, 2))
        self.settle([first, second])
        second.stop(signal.SIGUSR2)
        for _ in lib.during(7):
            self.assertEqual(first.call("PUBLISH", "news", "x"), 0)

    def test_the_only_seed_rejects_a_member_only_after_the_grace_of_its_peer(self):
        seed, first = self.member(1), self.member(2)
        second = self.member(3, "--fleet-restart-grace", "10s")
        self.settle([seed, first, second])
        seed.stop()
        self.member(1, "--fleet", "other")
        second.stop(signal.SIGUSR2)
        for _ in lib.during(5):
            self.assertEqual(first.call("PUBLISH", "news", "x"), 0)
        self.wait(lambda: "seeds reject it" in str(first.call("PUBLISH", "news", "x")), 60)

    def key(self):
        path = self.directory() / "key"
        path.touch(0o600)
        path.write_bytes(subprocess.check_output([lib.CTL, "keygen"]))
        return "--cluster-key-file", path

    def test_a_seed_of_another_name_does_not_reject_a_member_before_its_peer_answers(self):
        self.restart_beside_a_stale_seed((), ("--fleet", "other"))

    def test_a_seed_with_another_key_does_not_reject_a_member_before_its_peer_answers(self):
        self.restart_beside_a_stale_seed(self.key(), self.key())

    def test_a_stale_seed_does_not_reject_a_crashed_member_before_its_peer_answers(self):
        self.restart_beside_a_stale_seed(self.key(), self.key(), signal.SIGKILL)

    def test_a_stale_seed_does_not_reject_a_stopped_member_before_another_seed_answers(self):
        seeds = "--join", *(f"{host(i)}:{PORT}" for i in (1, 3))
        self.restart_beside_a_stale_seed(seeds, ("--fleet", "other"), signal.SIGTERM)

    def test_a_stranger_at_a_former_members_address_does_not_reject_the_last_member(self):
        key = self.key()
        first, second = self.member(1, *key), self.member(2, *key)
        self.settle([first, second])
        second.stop()
        self.member(2, *self.key(), seed=2)
        first.stop(signal.SIGUSR2)
        first.start()
        for _ in lib.during(4):
            self.assertEqual(first.call("PUBLISH", "news", "x"), 0)

    def test_the_only_seed_stays_rejected_while_its_members_refuse_its_key(self):
        key = _, path = self.key()
        seed = self.member(1, *key, "--join", f"{host(1)}:{PORT}", "--service-hold-time", "1s")
        self.settle([seed, self.member(2, *key), self.member(3, *key)])
        seed.stop(signal.SIGUSR2)
        path.write_bytes(subprocess.check_output([lib.CTL, "keygen"]))
        seed.start()
        self.wait(lambda: "seeds reject it" in str(seed.call("PUBLISH", "news", "x")))
        for _ in lib.during(8):
            self.assertIn("seeds reject it", str(seed.call("PUBLISH", "news", "x")))
        seed.stop()
        seed.start()
        self.wait(lambda: "seeds reject it" in str(seed.call("PUBLISH", "news", "x")))

    def test_a_rejected_member_is_rejected_again_after_a_planned_restart(self):
        self.member(1)
        stranger = self.member(2, "--fleet", "other", "--cluster-node-timeout", "600s")
        for _ in range(2):
            self.wait(lambda: "seeds reject it" in str(stranger.call("PUBLISH", "news", "x")))
            stranger.stop(signal.SIGUSR2)
            stranger.start()

    def restart_beside_a_stale_seed(self, ours, theirs, stop=signal.SIGUSR2):
        seed, first, second = (self.member(i, "--cluster-node-timeout", "20s", *ours)
                               for i in (1, 2, 3))
        self.settle([seed, first, second])
        seed.stop()
        self.member(1, *theirs)
        if stop == signal.SIGKILL:  # contacts are saved at most every 20 s
            self.wait(lambda: my_id(second) in first.conf(), 60)
        first.stop(stop)
        second.pause()
        first.start()
        for _ in lib.during(5):
            self.assertEqual(first.call("PUBLISH", "news", "x"), 0)
        second.resume()
        self.assertNotIn("+cut-off", events(first))

    def test_answer_awaits_the_restart_of_a_member_that_has_left(self):
        first, second = self.member(1), self.member(2)
        self.settle([first, second])
        answer = self.spawn(lib.CTL, "-h", second.address, "-p", second.port, "answer", "q", "--",
                            "true", stderr=subprocess.PIPE, text=True)
        self.assertIn("subscribed", answer.stderr.readline())
        self.assertEqual(ctl(second, "leave").returncode, 0)
        self.assertIn("waiting", answer.stderr.readline())
        self.wait(lambda: "errorstat_ERR" in second.call("INFO", "errorstats"))
        second.stop()
        second.start()
        self.assertIn("subscribed", answer.stderr.readline())

    def test_a_crashed_publisher_is_a_possible_loss_and_fires_no_alert(self):
        nodes = first, _, publisher = [self.member(i) for i in (1, 2, 3)]
        self.settle(nodes)
        listener = self.subscriber(first, MISSED)
        expected = ["message", MISSED, f"node={my_id(publisher)} n=0"]
        self.assertEqual(ctl(publisher, "ask", "news", "x").returncode, 0)
        publisher.stop(signal.SIGKILL)
        self.assertEqual(listener.read(), expected)
        publisher.start()
        self.assertEqual(listener.read(), expected)
        self.settle(nodes)
        self.assertEqual(metric(first, "hearsay_core_mesh_relays_dropped_total"), 0)
        self.wait(lambda: ctl(first, "status").returncode == 0)

    def test_a_member_that_is_cut_off_says_so_and_still_publishes(self):
        nodes = first, *others = [self.member(i) for i in (1, 2, 3)]
        self.settle(nodes)
        early, end = self.subscriber(first, CUT_OFF), self.subscriber(first, CUT_OFF_OVER)
        expected = ["message", CUT_OFF, f"node={my_id(first)}"]
        for node in others:
            node.pause()
        self.assertEqual(early.read(), expected)
        self.assertEqual(self.subscriber(first, CUT_OFF).read(), expected)
        self.assertEqual(first.call("PUBLISH", "news", "x"), 0)
        for node in others:
            node.resume()
        self.assertEqual(end.read()[1], CUT_OFF_OVER)
        self.assertIn("+missed", events(first))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
