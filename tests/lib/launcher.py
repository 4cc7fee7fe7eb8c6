"""Starts and ends the processes of all tests.

The launcher adds nothing to a command. A suite's fixture states its own flags, so that no shared
default can hide a difference. HS_KEEP=1 keeps the servers' directories.
"""
import contextlib
import ctypes
import glob
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import typing

from lib import resp
from lib.ports import free_port
from lib.waits import wait_until

Words = typing.Sequence[object]
PR_SET_PDEATHSIG = 1
LOG_THREAD_IS_BUSY = re.compile(rb"\(log\) [RD]")  # it sleeps when nothing is left to write
_prctl = ctypes.CDLL(None).prctl


class StartFailed(RuntimeError, AssertionError):
    """A server has ended before it was ready."""


def spawn(*command: object, inside: Words = (), **popen: typing.Any) -> subprocess.Popen:
    """Starts a process, which the kernel kills when the calling thread ends.

    `inside` is a prefix, such as the one that enters a host.
    """
    tie = ["setpriv", "--pdeathsig", "KILL"]
    if prepare := popen.get("preexec_fn"):  # its filters and limits are not meant for setpriv
        tie = []
        popen["preexec_fn"] = lambda: (_prctl(PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0), prepare())
    return subprocess.Popen([str(word) for word in (*inside, *tie, *command)],
                            **{"stdin": subprocess.DEVNULL, **popen})


def kill_with_children(process: subprocess.Popen) -> None:
    """Sends SIGKILL to a server and to the children that it has forked to save."""
    if process.poll() is not None:
        return
    process.send_signal(signal.SIGSTOP)  # it must neither reap a child nor fork one meanwhile
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        children = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children")
        for pid in children.read_text().split():
            os.kill(int(pid), signal.SIGKILL)
    process.kill()


def scratch() -> pathlib.Path:
    return pathlib.Path(tempfile.mkdtemp(prefix="hearsay-"))


def discard(directory: typing.Union[str, os.PathLike]) -> None:
    if os.environ.get("HS_KEEP") != "1":
        shutil.rmtree(directory, ignore_errors=True)


class Server:
    """A hearsayd, Redis or Valkey. Its directory outlives a restart, and goes with close().

    A fixture defines command(), or fills `args` with the whole command line.
    """

    host = "127.0.0.1"
    inside: Words = ()
    log_name = "out"  # "out" has the standard output and error of the latest start
    password: typing.Optional[object] = None
    tls: typing.Optional[ssl.SSLContext] = None
    start_s = stop_s = 60  # generous: the machine may be busy, or a name server absent

    def __init__(self, name: str = "server", directory: typing.Optional[pathlib.Path] = None,
                 port: typing.Optional[int] = None, **popen: typing.Any) -> None:
        self.name, self.popen = name, popen
        self.dir = directory or scratch()
        self.port = port or free_port()
        self.args: typing.List[object] = []
        self.process: typing.Optional[subprocess.Popen] = None
        self.paused = False

    def command(self) -> Words:
        return self.args

    # ---- life ----

    def spawn(self) -> subprocess.Popen:
        """Another process with this server's command. The caller waits for that process."""
        with open(pathlib.Path(self.dir, "out"), "ab") as out:
            return spawn(*self.command(), inside=self.inside, stdout=out, stderr=out, **self.popen)

    def start(self, wait: bool = True) -> typing.Self:
        if self.alive():
            raise AssertionError(f"{self.name} is running already")
        pathlib.Path(self.dir, "out").write_bytes(b"")
        self.process, self.paused = self.spawn(), False
        if wait:
            self.wait_ready()
        return self

    def is_up(self) -> bool:
        """Whether the start is complete. A refused connection or an error reply means "not yet"."""
        return not self.text("PING").startswith("-LOADING")

    def wait_ready(self) -> None:
        def is_up() -> bool:
            if (status := self.process.poll()) is not None:
                self.process = None
                error = StartFailed(f"ended with {status}: {self.log_tail(100)}")
                error.add_note(f"{self.name} did not start")
                raise error
            return self.is_up()
        wait_until(is_up, self.start_s, lambda: f"{self.name} starts\n{self.log_tail()}",
                   pause_s=0.02, tolerated=(OSError, resp.Error))

    def alive(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def stop(self, how: int = signal.SIGTERM) -> typing.Optional[int]:
        """Returns the exit status, or None if the server is stopped already."""
        if self.process is None:
            return None
        self.process.send_signal(how)
        return self.reap()

    def kill(self) -> typing.Optional[int]:
        return Server.stop(self, signal.SIGKILL)

    def await_stop(self) -> int:
        return self.process.wait(self.stop_s)

    def reap(self) -> int:
        """Waits for the exit of a server that was told to end, and returns its status."""
        try:
            status = self.await_stop()
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
            raise
        self.process = None
        self.check_reports()
        return status

    def close(self) -> None:
        try:
            self.kill()
            self.check_reports()  # also those of a start that has failed
        finally:
            discard(self.dir)

    def pause(self) -> None:
        """Returns when all threads have stopped. SIGSTOP alone leaves the other threads running
        until the scheduler runs the thread that takes the signal."""
        self.paused = True
        self.process.send_signal(signal.SIGSTOP)
        if self.process.returncode is None:
            os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def resume(self) -> None:
        self.paused = False
        self.process.send_signal(signal.SIGCONT)

    # ---- commands ----

    def connect(self, timeout: float = resp.ANSWER_S) -> socket.socket:
        sock = resp.connect(self.port, self.host, timeout)
        if self.tls:
            sock = self.tls.wrap_socket(sock)
        if self.password is not None:
            sock.sendall(resp.encode("AUTH", self.password))
            if sock.recv(5) != b"+OK\r\n":
                sock.close()
                raise ConnectionError("the password is refused")
        return sock

    def client(self) -> resp.Client:
        return resp.Client.over(self.connect())

    def call(self, *words: object) -> typing.Any:
        """One command on a new connection. An error reply is raised as resp.Error."""
        with self.client() as client:
            return client.call(*words)

    def text(self, *words: object) -> typing.Any:
        """As call(), but an error reply is returned as '-TEXT'."""
        try:
            return self.call(*words)
        except resp.Error as error:
            return f"-{error}"

    # ---- logs ----

    def read_log(self) -> str:
        """All that the server has logged so far. A thread of its own writes a hearsayd's log, so a
        line may reach the file after the reply to the command that caused the line."""
        if self.process is not None:
            tasks = f"/proc/{self.process.pid}/task/*/stat"
            wait_until(lambda: not any(map(_is_writing_log, glob.glob(tasks))), 30,
                       f"{self.name} has written its log", pause_s=0.001)
        return pathlib.Path(self.dir, self.log_name).read_text(errors="replace")

    def log_tail(self, lines: int = 15) -> str:
        parts = []
        for name in dict.fromkeys((self.log_name, "out")):
            text = self._read(name).splitlines()
            parts += [line for line in text if "WARNING Memory overcommit" not in line][-lines:]
        return "\n".join(parts) or "(no log)"

    def state(self) -> str:
        if self.process is None:
            return "stopped"
        status = self.process.poll()
        return "running" if status is None else f"ended by itself with status {status}"

    def check_reports(self) -> None:
        """A sanitizer's report fails the test, whatever the test looks at."""
        before, said, report = self._read("out").partition("Sanitizer:")
        if said:
            raise AssertionError(before.rpartition("\n")[2] + said + report[:10000])

    def _read(self, name: str) -> str:
        path = pathlib.Path(self.dir, name)
        return path.read_text(errors="replace") if path.exists() else ""


def _is_writing_log(stat: str) -> bool:
    try:
        return LOG_THREAD_IS_BUSY.search(pathlib.Path(stat).read_bytes()) is not None
    except (FileNotFoundError, ProcessLookupError):
        return False
