"""A test case that owns its processes and directories."""
import pathlib
import signal
import socketserver
import subprocess
import threading
import typing
import unittest

from lib import launcher
from lib.ports import free_port
from lib.waits import T, Text, wait_until

AnyServer = typing.TypeVar("AnyServer", bound=launcher.Server)


class Case(unittest.TestCase):
    patience_s: float = 30  # the deadline of wait()
    kept: typing.Sequence[launcher.Server] = ()

    def keep(self, server: AnyServer) -> AnyServer:
        """The server ends with the test, and a failure prints the end of its log."""
        self.kept = [*self.kept, server]
        self.addCleanup(server.close)
        return server

    def spawn(self, *command: object, end: int = signal.SIGTERM,
              **popen: typing.Any) -> subprocess.Popen:
        """Starts any other program, which gets the signal `end` after the test."""
        process = self.enterContext(launcher.spawn(*command, **popen))
        self.addCleanup(process.kill)
        self.addCleanup(process.wait, 30)
        self.addCleanup(process.send_signal, end)
        return process

    def directory(self) -> pathlib.Path:
        path = launcher.scratch()
        self.addCleanup(launcher.discard, path)
        return path

    def wait(self, condition: typing.Callable[[], T], seconds: typing.Optional[float] = None,
             what: Text = "") -> T:
        return wait_until(condition, self.patience_s if seconds is None else seconds, what)

    def scripted(self, *replies: bytes) -> int:
        """The port of a fake server. On each connection it answers one request with each reply in
        turn, and then hangs up."""
        class Handler(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                for reply in replies:
                    self.request.recv(65536)
                    self.request.sendall(reply)

        class Scripted(socketserver.TCPServer):
            allow_reuse_address = True

        server = self.enterContext(Scripted(("127.0.0.1", free_port()), Handler))
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return server.server_address[1]

    def describe_nodes(self, _: BaseException) -> str:
        return "\n".join(f"--- {s.name}, port {s.port}: {s.state()}\n{s.log_tail()}"
                         for s in self.kept)
