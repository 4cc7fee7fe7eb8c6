#!/usr/bin/python3
# test: group=waiting load=20 jobs=quick
"""No command of hearsayctl changes a Redis server that it reaches by mistake."""
import re

import redis

import lib
from rig import CtlCase, ctl

CALLS = [
    ("status",), ("create", "--yes"), ("why", "SELF"), ("events",), ("events", "--", "true"),
    ("check",), ("switchover", "SELF", "--yes"), ("batches",), ("members",), ("tag", "set", "a=b"),
    ("config", "get", "port"), ("config", "set", "cluster-node-timeout", "5000"), ("services",),
    ("drain",), ("undrain",), ("watch", "web", "--", "true"), ("publish", "news", "hello"),
    ("ask", "news", "hello"), ("answer", "news", "--", "true"), ("leave", "--yes"), ("keys",),
    ("pause", "1m"), ("resume",), ("forget", "SELF"), ("checks",),
    ("probe", "disk", "--interval", "1s", "--", "true"),
]
READS = {"cluster|info", "cluster|nodes", "cluster|myid", "config|resetstat", "info"}


class WrongServer(CtlCase):
    def test_every_command_is_tried(self):
        listed = ctl(None, "no-such-command").stderr.split("The commands are")[1]
        self.assertEqual(set(re.findall(r"\w+", listed)) - {"and", "keygen"},
                         {words[0] for words in CALLS})

    def test_redis_executes_only_reads(self):
        server = self.redis()
        with redis.Redis(port=server.port, decode_responses=True) as client:
            for words in CALLS:
                with self.subTest(words):
                    client.config_resetstat()
                    done = ctl(server.port, *(server.address if w == "SELF" else w for w in words))
                    self.assertNotEqual(done.returncode, 0, done)
                    ran = {name.removeprefix("cmdstat_") for name in client.info("commandstats")}
                    self.assertLessEqual(ran, READS)

    def test_the_check_needs_no_permission(self):
        node = self.node("--user", "sender", "on", ">sample", "&*", "+publish")
        self.expect(ctl(node.port, "--user", "sender", "publish", "news", "hello",
                        REDISCLI_AUTH="sample"), 0)
        with redis.Redis(port=node.port) as client:
            self.assertEqual(client.info("stats")["total_error_replies"], 0)


if __name__ == "__main__":
    lib.main()
