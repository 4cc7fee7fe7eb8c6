#!/usr/bin/env python3
# test: group=compute jobs=quick
"""The Ansible role's client prints what redis-cli prints, and refuses a damaged reply."""
import os
import socket
import subprocess

import lib
from lib.daemon import Node

CLIENT = lib.ROOT / "deploy/ansible/roles/hearsay/files/send-command"
PASSWORD = "two wörds $x \\ \"%s'"


def start(program, port, *words, **env):
    return lib.spawn(program, "-h", "127.0.0.1", "-p", port, *words, env={**os.environ, **env},
                     stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


class SendCommand(lib.Case):
    def test_replies_equal_those_of_redis_cli(self):
        for password in PASSWORD, "", "another":
            node = self.keep(Node("--requirepass", password)).start()
            for words in (["ping"], ["cluster", "nodes"], ["cluster", "shards"], ["echo", PASSWORD],
                          ["unknown"]):
                ours, theirs = (
                    start(program, node.port, *words, REDISCLI_AUTH=PASSWORD).communicate()[0]
                    for program in (CLIENT, "redis-cli"))
                self.assertTrue(ours)
                self.assertEqual(ours.rstrip(), theirs.rstrip(), (password, words))

    def test_an_error_reply_gives_the_status_1(self):
        node = self.keep(Node()).start()
        for word, code in ("ping", 0), ("unknown", 1):
            client = start(CLIENT, node.port, word, REDISCLI_AUTH="unneeded")
            client.communicate()
            self.assertEqual(client.returncode, code, word)

    def test_a_password_file_replaces_the_variable(self):
        node = self.keep(Node("--requirepass", PASSWORD + " ")).start()
        file = self.directory() / "password"
        for end in "", "\n":
            file.write_text(f"{PASSWORD} {end}")
            client = start(CLIENT, node.port, "-f", file, "ping", REDISCLI_AUTH="wrong")
            self.assertEqual(client.communicate(), ("PONG\n", ""))

    def test_a_damaged_reply_is_an_error(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        for reply, error in ((b"", "no reply"), (b"*2\r\n:1\r\n", "no reply"),
                             (b"$5\r\nab", "incomplete"), (b"*1+1\r\n", "not RESP"),
                             (b"$1000000000\r\n", "not RESP"), (b"HTTP/1.1 400\r\n", "not RESP")):
            client = start(CLIENT, server.getsockname()[1], "ping")
            with server.accept()[0] as connection:
                connection.sendall(reply)
                connection.shutdown(socket.SHUT_WR)
                self.assertIn(error, client.communicate()[1], reply)
            self.assertEqual(client.returncode, 1)


if __name__ == "__main__":
    lib.main()
