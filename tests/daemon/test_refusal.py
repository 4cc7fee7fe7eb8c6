#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick,asan,tsan
"""A client whose command is too large learns of the refusal while it is still sending."""
import socket
import unittest

import lib
from daemon import ANSWER_S, Node

SIZE = 64 << 20


class Refusal(unittest.TestCase):
    def test_a_refused_upload_does_not_block_its_sender(self):
        node = Node()
        self.addCleanup(node.close)
        node.start()
        command = b"*2\r\n$4\r\nECHO\r\n$%d\r\n" % SIZE + bytes(SIZE)
        for attempt in range(200):
            with socket.create_connection((node.address, node.port), ANSWER_S) as client, \
                    self.assertRaises(ConnectionError, msg=attempt):
                client.sendall(command)


if __name__ == "__main__":
    lib.main()
