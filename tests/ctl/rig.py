"""Real hearsayd and Redis processes, scripted servers, and a way to run hearsayctl on them."""
import json
import os
import pathlib
import socket
import socketserver
import subprocess
import tempfile
import threading
import time
import unittest

import redis

from lib import BUILD, ROOT, free_port  # noqa: F401

ENV = {k: v for k, v in os.environ.items()
       if k not in ("HEARSAY_ADDR", "REDISCLI_AUTH", "NO_COLOR")}


def command(port, *words):
    """port None: without -p."""
    return [str(word) for word in (BUILD / "hearsayctl", *(("-p", port) if port else ()), *words)]


def ctl(port, *words, stdin="", **env):
    return subprocess.run(command(port, *words), input=stdin, capture_output=True, text=True,
                          env={**ENV, **env}, timeout=200, check=False)


def report(port, *words):
    done = ctl(port, "--json", *words)
    result = json.loads(done.stdout)
    assert result["ok"] == (done.returncode == 0), done
    return result


def until(condition, seconds=60):
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition did not become true"
        time.sleep(0.05)
    return result


def encode(value):
    if isinstance(value, dict):
        value = [item for pair in value.items() for item in pair]
    if isinstance(value, list):
        return b"*%d\r\n" % len(value) + b"".join(map(encode, value))
    if isinstance(value, int):
        return b":%d\r\n" % value
    data = value.encode() if isinstance(value, str) else value
    return b"$%d\r\n%s\r\n" % (len(data), data)


class Node:
    def __init__(self, program, directory, host, options):
        self.host, self.port, self.dir = host, free_port(), directory
        self.address = f"{host}:{self.port}"
        with open(directory / "log", "wb") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *map(str, [
                    program, "--port", self.port, "--bind", host, "--dir", directory,
                    "--cluster-enabled", "yes", "--cluster-announce-ip", host,
                    "--cluster-node-timeout", 3000, *options])], stdout=log, stderr=log)

    def listens(self):
        assert self.process.poll() is None, (self.dir / "log").read_text()
        with socket.socket() as s:
            return s.connect_ex((self.host, self.port)) == 0

    def call(self, *words):
        connection = redis.Connection(self.host, self.port, decode_responses=True)
        try:
            connection.send_command(*words)
            return connection.read_response()
        finally:
            connection.disconnect()

    def kill(self):
        self.process.kill()
        self.process.wait()


class Case(unittest.TestCase):
    def directory(self):
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        return pathlib.Path(held.name)

    def node(self, *options, host="127.0.0.1", program=BUILD / "hearsayd"):
        node = Node(program, self.directory(), host, options)
        self.addCleanup(node.kill)
        until(node.listens)
        return node

    def redis(self):
        return self.node("--save", "", "--repl-diskless-sync-delay", 0, program="redis-server")

    def joined(self, n):
        first = self.node()
        return [first] + [self.node("--join", first.address) for _ in range(n - 1)]

    def scripted(self, *replies):
        """The port of a server that sends these replies in turn on each connection."""
        class Handler(socketserver.BaseRequestHandler):
            def handle(self):
                for reply in replies:
                    self.request.recv(65536)
                    self.request.sendall(reply)

        server = socketserver.TCPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server.server_address[1]

    def expect(self, done, status, text=""):
        self.assertEqual(done.returncode, status, done)
        self.assertIn(text, done.stdout + done.stderr)
        return done.stdout
