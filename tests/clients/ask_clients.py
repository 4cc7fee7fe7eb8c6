#!/usr/bin/env python3
"""redis-py and ioredis ask and reply in RESP2 and RESP3, and Socket.IO finds all its sockets.
Run by `tools/dev clients`, with a redis-py that has RESP3. HS_NODE_MODULES has the npm packages."""
import concurrent.futures
import json
import os
import subprocess

import redis  # type: ignore[import]

import lib
from lib.fleet_case import FleetCase


class Libraries(FleetCase):
    def setUp(self):
        self.nodes = self.cluster(3, "--fleet", "apps", "--pubsub-count-scope", "fleet")
        for node in self.nodes:  # waits for the member list
            node.call("HEARSAY", "ASK", "ready", "m", "TIMEOUT", 30000)

    def assert_polled(self, reply, protocol):
        self.assertIsInstance(reply, dict if protocol == 3 else list)
        got = reply if protocol == 3 else dict(zip(reply[::2], reply[1::2]))
        (value, count, names), = got.pop("replies")
        self.assertEqual((value, count, len(names)), ("v1", 3, 3))
        self.assertEqual(got, {"members": 3, "confirmed": 3, "subscribers": 3, "missing": [],
                               "truncated": 0, "unanswered": [], "unasked": []})

    def node_js(self, check):
        script = os.path.join(os.environ["HS_NODE_MODULES"], "asks.js")
        return json.loads(subprocess.check_output(
            ["node", script, check, *(str(node.port) for node in self.nodes)], timeout=60))

    def test_redis_py(self):
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        for protocol in 2, 3:
            clients = [self.enterContext(redis.Redis("127.0.0.1", node.port, protocol=protocol,
                                                     decode_responses=True))
                       for node in self.nodes]
            inboxes = [self.enterContext(client.pubsub()) for client in clients]
            for inbox in inboxes:
                inbox.subscribe(f"resp{protocol}")
                inbox.get_message(timeout=30)
            asked = pool.submit(clients[0].execute_command, "HEARSAY", "ASK", f"resp{protocol}",
                                "version", "REPLIES")
            for client, inbox in zip(clients, inboxes):
                token = inbox.get_message(timeout=30)["data"].split(" ")[0]
                client.execute_command("HEARSAY", "REPLY", token, "v1")
            self.assert_polled(asked.result(), protocol)

    def test_ioredis(self):
        for check, protocol in ("ioredis5", 2), ("resp2", 2), ("resp3", 3):
            self.assert_polled(self.node_js(check), protocol)

    def test_socket_io(self):
        self.assertEqual(self.node_js("sockets"), [6, 2, 6])


if __name__ == "__main__":
    lib.main()
