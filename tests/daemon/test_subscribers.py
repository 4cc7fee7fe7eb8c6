#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick,asan,tsan-nightly
"""Subscribers beside waiting commands, full memory and a stalled peer."""
import re
import socket
import struct
import time
from concurrent.futures import ThreadPoolExecutor

import lib
from lib.daemon import Node, meet
from lib.resp import Client, encode

LARGE = "x" * 500_000


def counter(node, name):
    return int(re.search(rf"\b{name}:(\d+)", node.call("INFO", "hearsay"))[1])


class Subscribers(lib.Case):
    def node(self, *args):
        return self.keep(Node("--reactors", 8, "--cluster-node-timeout", 60000, *args)).start()

    def subscriber(self, node, *command, protocol=2):
        """Its socket has small buffers, as on a real network."""
        sock = socket.socket()
        sock.settimeout(30)
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)
        sock.connect(("127.0.0.1", node.port))
        client = self.enterContext(Client.over(sock))
        client.call("HELLO", protocol)
        client.call(*command)
        return client

    def test_all_reactors_protocols_and_patterns_share_one_copy(self):
        node = self.node()
        clients = [self.subscriber(node, *command, protocol=protocol) for protocol in (2, 3)
                   for i in range(8) for command in (("SUBSCRIBE", "c"), ("PSUBSCRIBE", f"[c{i}]"))]
        self.assertEqual([node.call("PUBLISH", "c", LARGE) for _ in range(4)], [32] * 4)
        self.wait(lambda: 3 * len(LARGE) < counter(node, "net_client_bytes_now") < 5 * len(LARGE))
        for client in clients:
            self.assertEqual([client.read()[-1] == LARGE for _ in range(4)], [True] * 4)
        self.wait(lambda: counter(node, "net_client_bytes_now") == 0)

    def test_a_stuck_reader_is_closed_before_a_later_reader_with_more_output(self):
        node = self.node("--maxmemory-clients", "8mb")
        self.subscriber(node, "SUBSCRIBE", "stuck")
        reader = self.subscriber(node, "SUBSCRIBE", "c")
        for _ in range(7):
            node.call("PUBLISH", "stuck", LARGE)
        for _ in lib.during(2, 0.1):
            self.assertEqual(counter(node, "net_clients_evicted"), 0)
        self.assertEqual([node.call("PUBLISH", "c", LARGE) for _ in range(13)], [1] * 13)
        self.assertEqual([reader.read()[-1] == LARGE for _ in range(13)], [True] * 13)
        self.assertEqual(counter(node, "net_clients_evicted"), 1)
        self.assertIn("maxmemory-clients", node.read_log())

    def test_a_burst_beyond_the_limit_makes_the_publisher_wait(self):
        node = self.node("--maxmemory-clients", "2mb")
        clients = [self.subscriber(node, "SUBSCRIBE", i) for i in range(30)]
        with ThreadPoolExecutor(len(clients)) as pool, node.client() as publisher:
            messages = pool.map(Client.read, clients)
            publisher.send(b"".join(encode("PUBLISH", i, LARGE) for i in range(30)))
            self.assertEqual([message[-1] == LARGE for message in messages], [True] * 30)

    def test_an_asker_gets_its_own_question_while_it_waits(self):
        node = self.node()
        client = self.subscriber(node, "SUBSCRIBE", "c", protocol=3)
        question = client.call("HEARSAY", "ASK", "c", "m", "REPLIES", "TIMEOUT", 60000)
        self.assertEqual(node.call("HEARSAY", "REPLY", question[2].split()[0], "done"), "OK")
        self.assertEqual(client.read()["replies"][0][:2], ["done", 1])

    def test_askers_may_be_reset_just_as_their_results_arrive(self):
        node = self.node("--reactors", 1)
        self.subscriber(node, "SUBSCRIBE", "c")
        socks = [self.enterContext(node.connect()) for _ in range(400)]
        for sock in socks:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            sock.sendall(encode("HEARSAY", "ASK", "c", "m", "REPLIES", "TIMEOUT", 1000))
        node.call("PUBLISH", "c", "behind the asks")
        node.pause()
        for sock in socks:
            sock.close()
        time.sleep(1)  # the asks end as soon as the node resumes
        node.resume()
        self.wait(lambda: counter(node, "net_clients_now") == 2)
        self.assertEqual(node.stop(), 0)

    def test_no_message_enters_the_reply_of_a_transaction(self):
        client = self.subscriber(self.node(), "SUBSCRIBE", "c", protocol=3)
        for command in ("MULTI",), ("PUBLISH", "c", LARGE), ("PUBLISH", "c", LARGE):
            client.call(*command)
        self.assertEqual(client.call("EXEC"), [1, 1])
        self.assertEqual([client.read()[-1] == LARGE for _ in range(2)], [True] * 2)

    def test_running_transactions_count_as_input(self):
        node = self.node()
        self.subscriber(node, "SUBSCRIBE", "c")
        client = self.enterContext(node.client())
        client.send(b"MULTI\r\nHEARSAY ASK c m REPLIES TIMEOUT 60000\r\n"
                    + encode("PUBLISH", "c", LARGE) + b"EXEC\r\n")
        self.wait(lambda: counter(node, "owner_asks") == 1)
        self.assertGreater(counter(node, "net_client_bytes_now"), len(LARGE))

    def test_a_short_command_passes_stalled_uploads(self):
        node = self.node("--reactors", 1, "--maxmemory-clients", "1mb")
        for _ in range(100):
            self.enterContext(node.connect()).sendall(encode("PUBLISH", "c", LARGE)[:50_000])
        self.assertEqual(node.call("PUBLISH", "c", "x" * 20_000), 0)

    def test_a_reset_connection_ends_a_deep_pipeline_of_asks(self):
        node = self.node()
        inbox = self.subscriber(node, "SUBSCRIBE", "c")
        with node.connect() as sock:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            sock.sendall(encode("HEARSAY", "ASK", "c", "m", "REPLIES", "TIMEOUT", 60000) * 8000)
            inbox.read()
        self.wait(lambda: counter(node, "net_clients_now") == 2, 30)

    def test_a_stalled_client_gains_no_long_pause_by_reconnecting(self):
        node, pauses = self.node("--maxmemory-clients", "2mb"), []
        for _ in range(5):
            self.subscriber(node, "SUBSCRIBE", "c")
            began = time.monotonic()
            self.wait(lambda: [node.call("PUBLISH", "c", LARGE) for _ in range(8)][-1] == 0)
            pauses.append(time.monotonic() - began)
        self.assertEqual(counter(node, "net_clients_evicted"), 5)
        self.assertLess(min(pauses), 1, "each client got the whole lag of 1 s")

    def test_a_frozen_replica_does_not_keep_the_chunks_of_publishers(self):
        """A large message takes a chunk of twice its size, so the pool fills before the link."""
        master, replica = nodes = [self.node("--cluster-nodes-max", 10) for _ in range(2)]
        master.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        meet(nodes, lambda: all("cluster_state:ok" in n.call("CLUSTER", "INFO") for n in nodes))
        self.assertEqual(replica.call("CLUSTER", "REPLICATE", master.call("CLUSTER", "MYID")), "OK")
        self.wait(lambda: re.search("slave.* connected", master.call("CLUSTER", "NODES")))
        replica.pause()
        client = self.subscriber(master, "SSUBSCRIBE", "c")
        for _ in range(90):
            self.assertEqual(master.call("SPUBLISH", "c", LARGE), 1)
            self.assertTrue(client.read()[-1] == LARGE)
        self.assertGreater(counter(master, "net_pubsub_dropped"), 0)
        self.assertEqual(counter(master, "net_links_stalled"), 0)


if __name__ == "__main__":
    lib.main()
