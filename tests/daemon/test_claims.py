#!/usr/bin/env python3
# test: group=waiting load=20 jobs=nightly,asan-nightly,tsan-nightly
"""No exit status, list or count claims more than the member knows."""
import concurrent.futures
import json
import subprocess

import lib
from lib import CTL, resp
from lib.fleet_case import FleetCase, counter, ctl, join, my_id, states


def outcome(node, *words):
    done = ctl(node, "--json", *words)
    reply = json.loads(done.stdout)
    assert reply["ok"] == (done.returncode == 0), done
    return done.returncode, reply


class Claims(FleetCase):
    def fleet(self, n, *args):
        nodes = self.cluster(n, "--fleet", "claims", *args)
        for node in nodes:
            self.wait(lambda n=node: ctl(n, "ask", "ready", "m").returncode == 0)
        return nodes

    def test_an_ask_names_the_failed_members_and_tolerates_only_as_many_as_allowed(self):
        asker, leaver, _, lost = self.fleet(4, "--name", "")
        lost_id = my_id(lost)
        self.assertEqual(outcome(leaver, "leave")[0], 0)
        self.wait(lambda: "left" in states(asker).values())
        self.assertEqual(outcome(asker, "ask", "c", "m")[0], 0)
        lost.kill()
        self.wait(lambda: states(asker)[lost_id] == "fail")
        code, reply = outcome(asker, "ask", "c", "m")
        self.assertEqual((code, reply["confirmed"], reply["unasked"]), (1, 2, [lost_id]))
        asker.call("CONFIG", "SET", "fleet-tolerate-failed", 1)
        done = ctl(asker, "ask", "c", "m")
        self.assertEqual((done.returncode, lost_id in done.stdout), (0, True))
        lost.start()
        self.wait(lambda: outcome(asker, "ask", "c", "m")[1]["unasked"] == [])

    def test_an_ask_for_replies_fails_with_a_program_or_a_silent_subscriber(self):
        node, = self.fleet(1)
        answer = self.spawn(CTL, "-p", node.port, "answer", "run", "--", "sh",
                            stderr=subprocess.PIPE, text=True)
        self.assertIn("subscribed", answer.stderr.readline())
        for script, code, value in (
                ("echo [fine]", 0, "[fine]"),
                ("echo a; exit 3", 1, "a\n[hearsayctl: the program ended with status 3]"),
                ("kill -9 $$", 1, "[hearsayctl: the program ended with status 137]"),
                ("yes", 1, "y\n[hearsayctl has cut this reply]")):
            status, reply = outcome(node, "ask", "run", script, "--replies")
            self.assertEqual((status, reply["failed"]), (code, code))
            text = reply["replies"][0]["value"].replace("\n\n", "\n")
            self.assertEqual(text[-len(value):], value)
        self.enterContext(node.client()).call("SUBSCRIBE", "silent")
        self.assertEqual(outcome(node, "ask", "silent", "m", "--replies", "--timeout", "1s")[0], 1)

    def test_a_change_succeeds_only_when_another_member_has_it(self):
        node, peer = self.fleet(2)
        self.assertEqual(outcome(node, "tag", "set", "a=b")[0], 0)
        self.assertEqual(outcome(node, "drain")[0], 0)
        peer.pause()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            runs = list(pool.map(lambda words: outcome(node, *words),
                                 (["undrain"], ["tag", "set", "a=c"], ["leave"])))
        for code, reply in runs:
            self.assertEqual(code, 1)
            self.assertIn("no other member has confirmed", reply["message"])
        peer.resume()

    def test_the_last_member_needs_no_confirmation(self):
        first, last = self.fleet(2)
        self.assertEqual(outcome(first, "leave")[0], 0)
        for command in "drain", "undrain", "leave", "leave":
            self.assertEqual(outcome(last, command)[0], 0, command)

    def test_a_member_that_has_not_joined_has_no_list(self):
        node = self.node("--fleet", "claims", "--join", f"127.0.0.1:{lib.free_port()}").start()
        code, reply = outcome(node, "members")
        self.assertEqual((code, reply["complete"]), (1, False))

    def test_a_full_table_is_a_problem_and_no_list_is_complete_meanwhile(self):
        timeout = "--cluster-node-timeout", 1000
        nodes = self.fleet(3, *timeout)
        small = self.node("--fleet", "claims", *timeout, "--cluster-nodes-max", 3, *join(nodes[0]))
        self.expect_problem(small.start(), "cluster-nodes-max")
        for _ in lib.during(5, pause_s=0.5):  # outlasts the time of one refusal
            for words in ["members"], ["services"], ["ask", "c", "m", "--timeout", "0.05s"]:
                self.assertEqual(ctl(small, *words).returncode, 1, words)
        gone = my_id(nodes[2])
        nodes[2].kill()
        self.assertEqual(nodes[0].call("CLUSTER", "FORGET", gone), "OK")
        self.settle([small, *nodes[:2]])
        self.wait(lambda: ctl(small, "members").returncode == 0)

    def test_polled_counts_share_asks_and_stay_exact(self):
        nodes = self.fleet(3)
        for node in nodes:
            self.enterContext(node.client()).call("SUBSCRIBE", "room")
        for node in nodes[1:]:  # other members that ask lengthen the pause to 4 ms
            node.call("HEARSAY", "ASK", "c", "m")
        clients = [self.enterContext(nodes[0].client()) for _ in range(10)]
        asks_n = counter(nodes[0], "owner_asks")
        names = ["room", *(f"none{i}" for i in range(399))]
        for client in clients:
            client.send(resp.encode("PUBSUB", "NUMSUB", *names))
        for client in clients:
            self.assertEqual(client.read()[1::2], [3] + [0] * 399)
        self.wait(lambda: counter(nodes[0], "owner_counts_held") > 0)
        self.assertLess(counter(nodes[0], "owner_asks") - asks_n, 2000)
        self.assertEqual(counter(nodes[0], "owner_counts_incomplete"), 0)


if __name__ == "__main__":
    lib.main()
