#!/usr/bin/env python3
# test: group=waiting load=30 jobs=quick,asan,tsan-nightly
"""The end of a client's connection: by the client, and by a member that stops."""
import select
import signal
import socket
import time
from pathlib import Path

import lib
from lib import certs
from lib.discovery_case import Member
from lib.fleet_case import FleetCase, my_id
from lib.network import Switch
from lib.resp import Client, connect, encode

ASK = encode("HEARSAY", "ASK", "c", "m", "REPLIES", "TIMEOUT", 60000)


def has_input_in_kernel(client):
    """Whether bytes of the client wait in its own socket or in the node's socket."""
    port = f":{client.sock.getsockname()[1]:04X}"
    peer = f":{client.sock.getpeername()[1]:04X}"
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    queues = {(row[1][-5:], row[2][-5:]): row[4].split(":") for row in rows}
    return int(queues[port, peer][0], 16) + int(queues[peer, port][1], 16) > 0


class Closes(FleetCase):
    backend = "auto"

    def node(self, *args, **more):
        return super().node("--reactors", 4, "--io-backend", self.backend, *args, **more)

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

    def backlog(self, node, messages_n, subscribers_n=1):
        messages = [f"{i:020000}" for i in range(messages_n)]
        for message in messages:
            self.assertEqual(node.call("PUBLISH", "c", message), subscribers_n)
        return messages

    def node_with_tls(self, *args):
        """The node, and a function that opens a TLS client."""
        authority, port = certs.Authority(self.directory() / "ca"), lib.free_port()
        files = certs.directives(authority, authority.sign("node"))
        node = self.node("--tls-port", port, "--tls-auth-clients", "no", *args,
                         *(word for name, path in files.items() for word in (f"--{name}", path)))
        return node.start(), lambda: self.enterContext(
            Client.over(authority.context().wrap_socket(connect(port))))

    def test_subscribers_read_their_backlog_after_the_exit(self):
        node, open_tls = self.node_with_tls("--fleet", "closes")
        inboxes = [self.subscriber(node), open_tls()]
        inboxes[1].call("SUBSCRIBE", "c")
        messages = self.backlog(node, 50, 2)
        self.assertEqual(node.stop(signal.SIGUSR2), 0)
        for inbox in inboxes:
            self.assertTrue([inbox.read()[2] for _ in messages] == messages)
            self.assertTrue(inbox.at_eof())

    def dismiss_with_backlog(self, messages_n):
        """A stopping node, its frozen peer, and a lagging client that has sent further commands."""
        node, frozen = self.cluster(2, "--fleet", "closes", "--cluster-node-timeout", 60000)
        idle, inbox = self.enterContext(node.client()), self.enterContext(node.client())
        self.assertEqual(inbox.call("PUBLISH", "other", "m"), 0)  # a publisher is closed early
        inbox.call("SUBSCRIBE", "c")
        inbox.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        messages = self.backlog(node, messages_n)
        self.assertEqual(idle.call("PING"), "PONG")
        frozen.pause()  # the stop waits for this member
        node.process.send_signal(signal.SIGUSR2)
        self.assertTrue(idle.at_eof())
        for count in 1, 20000:  # the second batch needs several receives
            inbox.send(encode("PING") * count)
            self.wait(lambda: not has_input_in_kernel(inbox))
        return node, frozen, inbox, messages

    def test_commands_after_the_start_of_a_stop_do_not_drop_the_backlog(self):
        for messages_n in 9, 50:  # the socket holds the whole of the smaller backlog
            node, frozen, inbox, messages = self.dismiss_with_backlog(messages_n)
            frozen.resume()
            self.assertEqual(node.reap(), 0)
            self.assertTrue([inbox.read()[2] for _ in messages] == messages)

    def test_a_lagging_client_sees_the_close_before_the_stop_ends(self):
        node, frozen, inbox, messages = self.dismiss_with_backlog(9)
        node.pause()
        self.assertTrue([inbox.read()[2] for _ in messages] == messages)
        self.assertTrue(inbox.at_eof())
        frozen.resume()
        node.resume()
        self.assertEqual(node.reap(), 0)

    def test_commands_after_quit_do_not_drop_the_backlog(self):
        node = self.node().start()
        inbox = self.subscriber(node)
        messages = self.backlog(node, 50)
        inbox.send(encode("QUIT") + encode("PING") * 20000)
        self.wait(lambda: not has_input_in_kernel(inbox))
        self.assertEqual(node.stop(), 0)
        self.assertTrue([inbox.read()[2] for _ in messages] == messages)

    def test_a_stop_enlarges_the_fixed_buffer_of_a_subscriber_on_another_host(self):
        switch = self.enterContext(Switch())
        node = self.keep(Member(switch.host(), "--protected-mode", "no",
                                "--io-backend", self.backend)).start()
        with switch.host().entered():
            sock = self.enterContext(socket.socket())
        sock.settimeout(self.patience_s)
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8192)
        sock.connect((node.place.address, node.port))
        inbox = self.enterContext(Client.over(sock))
        inbox.call("SUBSCRIBE", "c")
        messages = self.backlog(node, 13)  # over 192 KiB, and within a stock net.core.wmem_max
        self.assertEqual(node.stop(), 0)
        self.assertTrue([inbox.read()[2] for _ in messages] == messages)

    def test_a_node_that_gets_little_cpu_time_still_moves_the_backlog_into_the_socket(self):
        node, open_tls = self.node_with_tls("--reactors", 1)
        inboxes = [open_tls() for _ in range(40)]
        for inbox in inboxes:
            inbox.call("SUBSCRIBE", "c")
        messages = self.backlog(node, 50, len(inboxes))
        idle = self.subscriber(node)  # its close shows that the reactor's stop has begun
        node.process.terminate()
        self.assertTrue(idle.at_eof())
        node.pause()
        time.sleep(1.2)  # longer than a stalled client may delay the exit
        node.resume()
        self.assertEqual(node.reap(), 0)
        for inbox in inboxes:
            self.assertTrue([inbox.read()[2] for _ in messages] == messages)

    def test_a_large_message_of_a_peer_outlives_a_stop_that_follows_at_once(self):
        peer, node = self.cluster(2, "--fleet", "closes")
        inbox, message = self.subscriber(node), "x" * 900000
        peer.call("PUBLISH", "c", message)
        self.assertEqual(select.select([inbox.sock], [], [], 30)[0], [inbox.sock])
        self.assertEqual(node.stop(), 0)
        self.assertTrue(inbox.read()[2] == message)

    def test_maxclients_limits_the_backlogs_that_a_stop_leaves_to_the_kernel(self):
        node = self.node("--maxclients", 12).start()  # 1.5 MiB hold one backlog
        inboxes = [self.subscriber(node) for _ in range(2)]
        for inbox in inboxes:
            inbox.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        messages, whole_n = self.backlog(node, 65, 2), 0
        for _ in range(9):  # idle clients take nothing from that limit
            self.assertEqual(self.enterContext(node.client()).call("PING"), "PONG")
        self.assertEqual(node.stop(), 0)
        for inbox in inboxes:
            whole_n += messages[-1].encode() in inbox.file.read()
        self.assertEqual(whole_n, 1)
        self.assertIn("lose output at this stop", node.read_log())

    def successor(self, node):
        successor = self.node(port=node.port)
        successor.args = node.args
        return successor

    def test_a_start_waits_for_a_stopping_predecessor_but_not_for_a_running_node(self):
        node, frozen = self.cluster(2, "--fleet", "closes", "--cluster-node-timeout", 60000)
        node_id, idle = my_id(node), self.enterContext(node.client())
        successor = self.successor(node)
        self.assertEqual(successor.spawn().wait(60), 2)
        self.assertNotIn("still stopping", successor.read_log())
        self.assertEqual(idle.call("PING"), "PONG")
        frozen.pause()  # the stop waits for this member
        node.process.send_signal(signal.SIGUSR2)
        self.assertTrue(idle.at_eof())
        node.pause()
        successor.process = successor.spawn()
        self.wait(lambda: "still stopping" in successor.read_log() or not successor.alive())
        frozen.resume()
        node.resume()
        successor.wait_ready()
        self.assertEqual((node.reap(), my_id(successor)), (0, node_id))

    def assert_shutdown_returns_at_the_exit(self, node, client):
        self.subscriber(node)
        self.backlog(node, 400)  # more than the kernel takes, so that the stop lasts
        client.send(encode("SHUTDOWN"))
        self.assertTrue(client.at_eof())
        self.assertIn("ready to exit", node.read_log())
        self.assertEqual(node.process.wait(15), 0)

    def test_shutdown_returns_at_the_exit(self):
        node = self.node("--fleet", "closes").start()
        self.assert_shutdown_returns_at_the_exit(node, self.enterContext(node.client()))

    def test_shutdown_over_tls_returns_at_the_exit(self):
        node, open_tls = self.node_with_tls("--fleet", "closes")
        self.assert_shutdown_returns_at_the_exit(node, open_tls())


class ClosesWithEpoll(Closes):
    backend = "epoll"


if __name__ == "__main__":
    lib.main()
