"""Two hosts for the tests of hearsay-bench: this process's network namespace, and one for nodes.

A switch joins them. Names resolve only through a hosts file in the test's own mount namespace.
"""
import functools
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest
from typing import Any, Callable

import lib
from lib import BUILD, HEARSAYD, REDIS, ROOT  # noqa: F401

HERE4, THERE4, HERE6, THERE6 = "10.9.0.1", "10.9.0.2", "fd00:9::1", "fd00:9::2"
NAME4, NAME6 = "node4.test", "node6.test"
ENV = {k: v for k, v in os.environ.items() if k != "REDISCLI_AUTH"}
BRIEF = ("--peers", 30, "--warmup", "100ms", "--duration", "500ms")
there: list[str] = []  # the prefix of a command that runs on the other host


def until(condition: Callable[[], Any]) -> None:
    lib.wait_until(condition, 30)


def sh(line: str, prefix: list[str] | None = None) -> None:
    subprocess.run([*(prefix or []), "sh", "-ec", line], check=True)


@functools.cache
def build_hosts() -> None:
    lib.own_mounts()
    etc = unittest.enterModuleContext(tempfile.TemporaryDirectory())
    for name, text in (("hosts", f"127.0.0.1 localhost\n{THERE4} {NAME4}\n{THERE6} {NAME6}\n"),
                       ("nsswitch.conf", "hosts: files\npasswd: files\n")):
        pathlib.Path(etc, name).write_text(text)
        sh(f"mount --bind {etc}/{name} /etc/{name}")
    switch = unittest.enterModuleContext(lib.network.Switch())
    there.extend(switch.host(THERE4, THERE6).inside)
    switch.attach(HERE4, HERE6)


class BenchNode(lib.Server):
    """A fresh node on the other host, or on this host's loopback."""
    next_port = 7000
    start_s = 30

    def __init__(self, program: str, options: tuple[object, ...], is_local: bool) -> None:
        super().__init__(os.path.basename(program), port=BenchNode.next_port)
        BenchNode.next_port += 10
        self.host, self.inside = ("127.0.0.1", []) if is_local else (THERE4, there)
        self.target = f"{'localhost' if is_local else NAME4}:{self.port}"
        self.args = [program, "--port", self.port, "--dir", self.dir, "--cluster-enabled", "yes",
                     "--protected-mode", "no", "--save", "", "--bind",
                     *(("127.0.0.1", "::1") if is_local else (THERE4, THERE6)),
                     *(str(word).replace("{next}", str(self.port + 1)) for word in options)]

    def info(self, name: str) -> int:
        fields = dict(line.split(":") for line in self.call("CLUSTER", "INFO").split())
        return int(fields[f"cluster_{name}"])


class BenchCase(lib.Case):
    @classmethod
    def setUpClass(cls) -> None:
        build_hosts()

    def node(self, program: str, *options: object, is_local: bool = False) -> BenchNode:
        return self.keep(BenchNode(program, options, is_local)).start()

    def start(self, target: str, *options: object, **env: str) -> "subprocess.Popen[str]":
        return self.spawn("env", "--default-signal", lib.BENCH, "--target", target, *BRIEF,
                          *options, end=signal.SIGKILL, text=True, env={**ENV, **env},
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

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

    def assert_fresh(self, node: BenchNode) -> None:
        self.assertEqual([node.info(name) for name in ("known_nodes", "slots_assigned",
                                                       "current_epoch")], [1, 0, 0])
