#!/usr/bin/env python3
# test: group=waiting load=30 jobs=quick,asan,tsan-nightly
"""The end of a client's connection: by the client, and by a member that stops."""
import select
import signal
import socket
import time

import lib
from lib.fleet_case import FleetCase, my_id, states
from lib.resp import encode

ASK = encode("HEARSAY", "ASK", "c", "m", "REPLIES", "TIMEOUT", 60000)


class Closes(FleetCase):
    backend = "auto"

    def node(self, *args):
        return super().node("--reactors", 4, "--io-backend", self.backend, *args)

    def subscriber(self, node):
        client = self.enterContext(node.client())
        client.call("SUBSCRIBE", "c")
        return client

    def test_commands_that_arrived_before_a_close_still_run(self):
        node = self.node().start()
        inbox = self.subscriber(node)
        for pairs_n in 5, 500:
            with node.connect() as sock:
                sock.sendall(b"".join(encode("PUBLISH", "c", i) + encode("PING")
                                      for i in range(pairs_n)))
            self.assertEqual([int(inbox.read()[2]) for _ in range(pairs_n)], [*range(pairs_n)])
        self.wait(lambda: "connected_clients:2" in node.call("INFO", "clients"))

    def test_a_half_close_keeps_the_replies_that_wait_in_the_kernel(self):
        node = self.node().start()
        with node.client() as client:
            client.send(encode("ECHO", "x" * 1000) * 200)
            client.sock.shutdown(socket.SHUT_WR)
            time.sleep(0.5)  # the client reads only after the node's close
            self.assertEqual([client.read() for _ in range(200)], ["x" * 1000] * 200)

    def test_an_ask_outlives_a_half_close_until_the_table_is_full(self):
        node = self.node().start()
        inbox, askers, questions = self.subscriber(node), [], []
        for _ in range(2):
            askers.append(self.enterContext(node.client()))
            askers[-1].send(ASK)
            askers[-1].sock.shutdown(socket.SHUT_WR)
            questions.append(inbox.read()[2].split()[0])
        self.assertEqual(select.select([asker.sock for asker in askers], [], [], 2)[0], [])
        self.assertEqual(node.call("HEARSAY", "REPLY", questions[0], "done"), "OK")
        self.assertIn("done", str(askers[0].read()))
        for _ in range(8):
            self.enterContext(node.connect()).sendall(ASK * 128)
        self.assertIn("unanswered", askers[1].read())

    def test_a_stopping_member_closes_idle_clients_at_once_and_subscribers_last(self):
        node, frozen = self.cluster(2, "--fleet", "closes", "--cluster-node-timeout", 60000)
        inbox, idle = self.subscriber(node), self.enterContext(node.client())
        self.assertEqual(idle.call("PING"), "PONG")
        frozen.pause()  # the stop waits for this member
        node.process.send_signal(signal.SIGUSR2)
        self.assertTrue(idle.at_eof())
        self.assertEqual(inbox.call("PING"), ["pong", ""])
        with self.assertRaises(ConnectionError), node.client() as late:
            late.call("PING")
        frozen.resume()
        self.assertTrue(inbox.at_eof())
        self.assertNotIn("Invalid argument", node.read_log().split("Ready to accept")[1])

    def test_a_member_keeps_serving_while_its_stop_waits_for_subscribers_that_lag(self):
        node = self.node("--fleet", "closes").start()
        paused, stuck = self.subscriber(node), self.subscriber(node)
        messages = [f"{i:020000}" for i in range(100)]
        for message in messages:
            self.assertEqual(node.call("PUBLISH", "c", message), 2)
        node.process.send_signal(signal.SIGUSR2)
        time.sleep(1.5)
        self.assertEqual(node.call("PING"), "PONG")
        self.assertTrue([paused.read()[2] for _ in messages] == messages)
        self.assertTrue(paused.at_eof())
        self.assertEqual(node.process.wait(15), 0)
        with self.assertRaises(ConnectionError):
            for _ in messages:
                stuck.read()
        self.assertIn("Clients still lag", node.read_log())

    def member_with_stuck_subscriber(self):
        peer, node = self.cluster(2, "--fleet", "closes")
        self.subscriber(node)
        for _ in range(100):
            self.assertEqual(node.call("PUBLISH", "c", "x" * 20000), 1)
        return node, peer

    def test_a_second_sigint_or_shutdown_now_ends_the_wait_and_the_member_leaves(self):
        for ends_by_signal in True, False:
            node, peer = self.member_with_stuck_subscriber()
            node_id = my_id(node)
            node.process.send_signal(signal.SIGINT)
            self.wait(lambda: "Waiting up to 4000 ms for clients" in node.read_log())
            if ends_by_signal:
                node.process.send_signal(signal.SIGINT)
            else:
                self.enterContext(node.connect()).sendall(encode("SHUTDOWN", "NOW"))
            self.assertEqual(node.process.wait(15), 0)
            self.assertNotIn("Clients still lag", node.read_log())
            self.wait(lambda: states(peer)[node_id] == "left")

    def test_a_restart_can_follow_the_end_of_shutdown_at_once(self):
        node, _ = self.member_with_stuck_subscriber()
        with node.client() as client:
            client.send(encode("SHUTDOWN", "NOW"))
            self.assertTrue(client.at_eof())
        self.assertIn("ready to exit", node.read_log())
        self.assertEqual(node.process.wait(15), 0)


class ClosesWithEpoll(Closes):
    backend = "epoll"


if __name__ == "__main__":
    lib.main()
