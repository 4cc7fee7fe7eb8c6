#!/usr/bin/env python3
# test: group=waiting load=100 jobs=quick,asan,tsan-nightly
"""A client whose command is too large learns of the refusal while it is still sending."""
import socket

import lib
from lib.daemon import Node

SIZE = 64 << 20


class Refusal(lib.Case):
    def test_a_refused_upload_does_not_block_its_sender(self):
        node = self.keep(Node())
        node.start()
        command = b"*2\r\n$4\r\nECHO\r\n$%d\r\n" % SIZE + bytes(SIZE)
        for attempt in range(200):
            with socket.create_connection((node.address, node.port), lib.resp.ANSWER_S) as client, \
                    self.assertRaises(ConnectionError, msg=attempt):
                client.sendall(command)


if __name__ == "__main__":
    lib.main()
