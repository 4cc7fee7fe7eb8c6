"""Two hosts for the tests of hearsay-bench: this process's network namespace, and one for nodes.

A veth pair joins them. Names resolve only through a hosts file in the test's own mount namespace.
HS_REDIS_SERVER names the Redis or Valkey server to test with.
"""
import functools
import json
import os
import pathlib
import subprocess
import tempfile
import time
import unittest
from typing import Any, Callable

import redis

import lib
from lib import BUILD, HEARSAYD, REDIS, ROOT  # noqa: F401

HERE4, THERE4, HERE6, THERE6 = "10.9.0.1", "10.9.0.2", "fd00:9::1", "fd00:9::2"
NAME4, NAME6 = "node4.test", "node6.test"
ENV = {k: v for k, v in os.environ.items() if k != "REDISCLI_AUTH"}
TIED = ["setpriv", "--pdeathsig", "KILL"]
BRIEF = ("--peers", 30, "--warmup", "100ms", "--duration", "500ms")
there: list[str] = []  # the prefix of a command that runs on the other host


def until(condition: Callable[[], Any], seconds: float = 30) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, "the condition did not become true"
        time.sleep(0.02)


def sh(line: str, prefix: list[str] | None = None) -> None:
    subprocess.run([*(prefix or []), "sh", "-ec", line], check=True)


@functools.cache
def build_hosts() -> None:
    lib.own_mounts()
    etc = unittest.enterModuleContext(tempfile.TemporaryDirectory())
    host = unittest.enterModuleContext(subprocess.Popen(
        [*TIED, "unshare", "--net", "sh", "-c", "echo && exec cat"],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    for name, text in (("hosts", f"127.0.0.1 localhost\n{THERE4} {NAME4}\n{THERE6} {NAME6}\n"),
                       ("nsswitch.conf", "hosts: files\npasswd: files\n")):
        pathlib.Path(etc, name).write_text(text)
        sh(f"mount --bind {etc}/{name} /etc/{name}")
    host.stdout.readline()
    there.extend(["nsenter", f"--net=/proc/{host.pid}/ns/net"])
    sh(f"ip link add wire type veth peer name wire netns {host.pid}")
    for prefix, v4, v6 in (([], HERE4, HERE6), (there, THERE4, THERE6)):
        sh(f"ip link set lo up; ip link set wire up; ip addr add {v4}/24 dev wire;"
           f"ip addr add {v6}/64 dev wire nodad", prefix)


class Node:
    """A fresh node on the other host, or on this host's loopback."""
    next_port = 7000

    def __init__(self, program: str, directory: pathlib.Path, options: tuple[object, ...],
                 is_local: bool) -> None:
        self.port, self.log = Node.next_port, directory / "log"
        Node.next_port += 10
        self.host = "127.0.0.1" if is_local else THERE4
        self.password: str | None = None
        self.target = f"{'localhost' if is_local else NAME4}:{self.port}"
        words = [program, "--port", self.port, "--dir", directory, "--cluster-enabled", "yes",
                 "--protected-mode", "no", "--save", "", "--bind",
                 *(("127.0.0.1", "::1") if is_local else (THERE4, THERE6)),
                 *(str(word).replace("{next}", str(self.port + 1)) for word in options)]
        with self.log.open("wb") as log:
            self.process = subprocess.Popen([*TIED, *([] if is_local else there), *map(str, words)],
                                            stdout=log, stderr=log)

    def call(self, *words: object) -> Any:
        connection = redis.Connection(self.host, self.port, password=self.password,
                                      decode_responses=True)
        try:
            connection.send_command(*words)
            return connection.read_response()
        finally:
            connection.disconnect()

    def is_ready(self) -> bool:
        assert self.process.poll() is None, self.log.read_text()
        try:
            return bool(self.call("PING"))
        except redis.AuthenticationError:
            return True
        except redis.ConnectionError:
            return False

    def info(self, name: str) -> int:
        fields = dict(line.split(":") for line in self.call("CLUSTER", "INFO").split())
        return int(fields[f"cluster_{name}"])

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        build_hosts()

    def directory(self) -> pathlib.Path:
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        return pathlib.Path(held.name)

    def node(self, program: str, *options: object, is_local: bool = False) -> Node:
        node = Node(program, self.directory(), options, is_local)
        self.addCleanup(node.kill)
        until(node.is_ready)
        return node

    def start(self, target: str, *options: object, **env: str) -> "subprocess.Popen[str]":
        words = [*TIED, "env", "--default-signal", BUILD / "hearsay-bench", "--target", target,
                 *BRIEF, *options]
        bench = subprocess.Popen(list(map(str, words)), text=True, env={**ENV, **env},
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(bench.communicate)
        self.addCleanup(bench.kill)
        return bench

    def finish(self, bench: "subprocess.Popen[str]", status: int, text: str = "") -> str:
        output = bench.communicate(timeout=120)[0]
        self.assertEqual(bench.returncode, status, output)
        self.assertIn(text, output)
        return output

    def measure(self, target: str, *options: object, **env: str) -> Any:
        """The figures of a run in which every reply was correct, with its report under "text"."""
        path = self.directory() / "json"
        text = self.finish(self.start(target, "--json", path, *options, **env), 0)
        figures = {**json.loads(path.read_text()), "text": text}
        self.assertGreater(figures["rate_per_s"], 0, text)
        self.assertGreater(figures["target_cpu_s"], 0, text)
        return figures

    def assert_fresh(self, node: Node) -> None:
        self.assertEqual([node.info(name) for name in ("known_nodes", "slots_assigned",
                                                       "current_epoch")], [1, 0, 0])
