"""What the tests of the program share: a hearsayd in a directory of its own."""

import ctypes
import errno
import os
import resource
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
import unittest

import lib
from lib import HEARSAYD, ROOT, free_port

sys.path.append(str(ROOT / "tests"))
from written import await_log  # noqa: E402

# What every node is told, so that all tests can run with either.
IO_BACKEND = ["--io-backend", os.environ["HS_IO_BACKEND"]] if "HS_IO_BACKEND" in os.environ else []
# Generous: the machine may be busy, or wait for a name server that is not there.
START_S = 60
STOP_S = 60
ANSWER_S = 30
MEET_S, MEET_AGAIN_S = 60, 10

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
WALL = 0x40000000
SYS_IO_URING_SETUP, SYS_IO_URING_ENTER = 425, 426


def sanitized():
    """Sanitizers want to be the first library that is loaded, and reserve more address space
    than a test could leave them."""
    with open(HEARSAYD, "rb") as f:
        program = f.read()
    return b"__asan_init" in program or b"__tsan_init" in program


class Preload:
    """tests/daemon/NAME.c, built beside the program, for env=. While a node runs with it, it can
    be told a number."""

    def __init__(self, name):
        self.file = tempfile.NamedTemporaryFile(prefix="hearsay-told-")
        library = str(lib.BUILD / f"lib{name}.so")
        self.env = dict(os.environ, LD_PRELOAD=library, HS_TOLD=self.file.name)
        self.tell(0)

    def close(self):
        self.file.close()

    def tell(self, number):
        self.file.seek(0)
        self.file.write(struct.pack("q", number))
        self.file.flush()


def run(*args, timeout=START_S, **popen):
    """Runs to the end. (exit code, standard output, standard error)"""
    done = subprocess.run([HEARSAYD, *map(str, args)], stdin=subprocess.DEVNULL,
                          capture_output=True, timeout=timeout, text=True, check=False, **popen)
    return done.returncode, done.stdout, done.stderr


def has_io_uring():
    """Containers refuse it, also to tests."""
    libc = ctypes.CDLL(None, use_errno=True)
    libc.syscall(SYS_IO_URING_SETUP, 0, None)  # wrong in any case
    return ctypes.get_errno() not in (errno.EPERM, errno.ENOSYS)


def refuse_io_uring(error=errno.EPERM):
    """For preexec_fn: io_uring_setup answers with this error from here on."""
    load_filter(
        (0x20, 0, 0, 0),           # A = number of the system call
        (0x15, 0, 1, SYS_IO_URING_SETUP),
        (0x06, 0, 0, 0x00050000 | error),
        (0x06, 0, 0, 0x7fff0000))  # allowed


def refuse_no_iowait():
    """For preexec_fn: io_uring_enter rejects IORING_ENTER_NO_IOWAIT, as before Linux 6.15."""
    load_filter(
        (0x20, 0, 0, 0),
        (0x15, 0, 3, SYS_IO_URING_ENTER),
        (0x20, 0, 0, 16 + 3 * 8),  # A = the flags
        (0x45, 0, 1, 1 << 7),
        (0x06, 0, 0, 0x00050000 | errno.EINVAL),
        (0x06, 0, 0, 0x7fff0000))


def load_filter(*instructions):
    class Prog(ctypes.Structure):
        _fields_ = [("len", ctypes.c_ushort), ("filter", ctypes.c_void_p)]

    code = b"".join(struct.pack("HBBI", *ins) for ins in instructions)
    memory = ctypes.create_string_buffer(code)
    prog = Prog(len(instructions), ctypes.cast(memory, ctypes.c_void_p))
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.prctl(38, 1, 0, 0, 0) != 0 or libc.prctl(22, 2, ctypes.byref(prog), 0, 0) != 0:
        os._exit(99)


def with_limit(what, n):
    """For preexec_fn: a resource limit that also root cannot raise again."""
    def limit():
        ctypes.CDLL(None).prctl(24, 24, 0, 0, 0)  # never CAP_SYS_RESOURCE again
        resource.setrlimit(what, (n, n))
    return limit


def limit_files(n):
    """For preexec_fn: n open files."""
    return with_limit(resource.RLIMIT_NOFILE, n)


def with_mounts(script, *words):
    """For program=: hearsayd in a mount namespace of its own that script (with words as
    $1...) has prepared. None where this user may not have one."""
    if subprocess.run(["unshare", "-m", "mount", "-t", "tmpfs", "none", "/mnt"], check=False,
                      stdin=subprocess.DEVNULL, capture_output=True).returncode != 0:
        return None
    return ("unshare", "-m", "sh", "-ec", f'{script}\nshift {len(words)}\nexec "$@"', "sh",
            *words, HEARSAYD)


class Node:
    """One hearsayd. Its directory outlives a restart, and goes with close()."""

    def __init__(self, *args, port=None, program=(HEARSAYD,), address="127.0.0.1", **popen):
        self.dir = tempfile.mkdtemp(prefix="hearsay-")
        self.address = address
        self.port = port or free_port()
        self.args = ["--port", self.port, "--bind", address, "--dir", self.dir,
                     "--cluster-node-timeout", "2000",
                     *(IO_BACKEND if HEARSAYD in program else ()), *args]
        self.program = program
        self.popen = popen
        self.process = None
        self.output = ""

    def start(self, *more):
        """Starts, and waits until the ports are served."""
        log = open(os.path.join(self.dir, "out"), "w", encoding="utf-8")
        with log:
            self.process = subprocess.Popen([*self.program, *map(str, self.args), *map(str, more)],
                                            stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=subprocess.STDOUT, **self.popen)
        end = time.monotonic() + START_S
        while time.monotonic() < end:
            if self.process.poll() is not None:
                raise RuntimeError(f"ended with {self.process.returncode}: {self.read_log()}")
            if "Ready to accept connections:" in self.read_log():
                return self
            time.sleep(0.02)
        raise RuntimeError("not ready in time: " + self.read_log())

    def read_log(self):
        """All that it has logged so far."""
        if self.process is not None:
            await_log(self.process.pid)
        with open(os.path.join(self.dir, "out"), encoding="utf-8", errors="replace") as f:
            return f.read()

    def stop(self, how=signal.SIGTERM):
        """Returns the exit code."""
        if self.process is None:
            return None
        if self.process.poll() is None:
            self.process.send_signal(how)
        try:
            code = self.process.wait(STOP_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
            raise
        self.process = None
        self.check_reports()
        return code

    def close(self):
        if self.process is not None:
            if self.process.poll() is None:
                self.process.kill()
            self.process.wait()
        try:
            self.check_reports()
        finally:
            shutil.rmtree(self.dir, ignore_errors=True)

    def check_reports(self):
        """What a sanitizer said in this process is a failure, whatever the test looks at."""
        path = os.path.join(self.dir, "out")
        if not os.path.exists(path):
            return  # it was never started
        with open(path, encoding="utf-8", errors="replace") as f:
            before, said, report = f.read().partition("Sanitizer:")
        if said:
            raise AssertionError(before.rpartition("\n")[2] + said + report[:10000])

    def conf(self, name="nodes.conf"):
        with open(os.path.join(self.dir, name), encoding="utf-8") as f:
            return f.read()

    def call(self, *words):
        """One command; the reply as a string, list, int, None or Error."""
        with socket.create_connection((self.address, self.port), timeout=ANSWER_S) as s:
            parts = [b"*%d\r\n" % len(words)]
            for word in words:
                raw = str(word).encode()
                parts.append(b"$%d\r\n%s\r\n" % (len(raw), raw))
            s.sendall(b"".join(parts))
            with s.makefile("rb") as f:
                return read_reply(f)


def meet(nodes, done):
    """The first one is told to meet the others, until done(). Now and then it is told again,
    as an operator would do: a handshake ends with the node timeout, and a busy machine may
    stop a process for longer."""
    begun = again = time.monotonic()
    while not done():
        now = time.monotonic()
        if now > begun + MEET_S:
            raise AssertionError("\n".join(n.call("CLUSTER", "NODES") for n in nodes))
        if now >= again:
            again = now + MEET_AGAIN_S
            for node in nodes[1:]:
                said = nodes[0].call("CLUSTER", "MEET", node.address, node.port)
                if said != "OK":
                    raise AssertionError(said)
        time.sleep(0.05)


def ptrace(request, tid):
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.ptrace(request, tid, None, None) != 0:
        raise OSError(ctypes.get_errno(), f"ptrace {request:#x}")


class StoppedThread:
    """One thread of a child, held as a debugger holds it; the others run on."""

    def __init__(self, node, name):
        self.tid = thread(node, name)

    def __enter__(self):
        try:
            ptrace(PTRACE_SEIZE, self.tid)
        except PermissionError as error:
            raise unittest.SkipTest("needs permission to trace a process") from error
        ptrace(PTRACE_INTERRUPT, self.tid)
        os.waitpid(self.tid, WALL)

    def __exit__(self, *_):
        ptrace(PTRACE_DETACH, self.tid)


def thread(node, name):
    """The youngest of that name: the kernel lists them by age. A thread of the thread
    sanitizer's own begins just before the program's first one, and inherits its name."""
    tasks, found = f"/proc/{node.process.pid}/task", []
    for tid in os.listdir(tasks):
        with open(f"{tasks}/{tid}/comm", encoding="utf-8") as f:
            if f.read().strip() == name:
                found.append(int(tid))
    return found[-1]


class Error(str):
    """A -ERR reply."""


def read_reply(f):
    line = f.readline()
    if not line.endswith(b"\r\n"):
        raise ConnectionError("closed before a whole reply")
    kind, rest = line[:1], line[1:-2]
    if kind == b"+":
        return rest.decode()
    if kind == b"-":
        return Error(rest.decode())
    if kind == b":":
        return int(rest)
    if kind == b"$":
        n = int(rest)
        return None if n < 0 else f.read(n + 2)[:-2].decode(errors="replace")
    if kind == b"*":
        return [read_reply(f) for _ in range(int(rest))]
    raise ValueError(f"unexpected reply {line!r}")
