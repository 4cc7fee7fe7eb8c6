"""What the tests of the program share: a hearsayd in a directory of its own."""

import ctypes
import errno
import os
import resource
import struct
import subprocess
import tempfile
import unittest

import lib
from lib import HEARSAYD, free_port, resp  # noqa: F401

# What every node is told, so that all tests can run with either.
IO_BACKEND = ["--io-backend", os.environ["HS_IO_BACKEND"]] if "HS_IO_BACKEND" in os.environ else []
INLINE = os.environ.get("HS_INLINE_REACTOR") == "yes"
REACTORS = ["--reactors", os.environ["HS_REACTORS"]] if "HS_REACTORS" in os.environ else []
START_S, STOP_S = lib.Server.start_s, lib.Server.stop_s
MEET_S, MEET_AGAIN_S = 60, 10

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
WALL = 0x40000000
SYS_IO_URING_SETUP, SYS_IO_URING_ENTER = 425, 426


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

    def tell(self, *numbers):
        self.file.seek(0)
        self.file.write(struct.pack(f"{len(numbers)}q", *numbers))
        self.file.flush()


def run(*args, timeout=START_S, **popen):
    """Runs to the end. (exit code, standard output, standard error)"""
    done = subprocess.run([HEARSAYD, *map(str, args)], stdin=subprocess.DEVNULL,
                          capture_output=True, timeout=timeout, text=True, check=False, **popen)
    return done.returncode, done.stdout, done.stderr


def has_io_uring():
    """Containers refuse io_uring, also to tests. Before Linux 6.1, it lacks what hearsayd needs."""
    params = (ctypes.c_uint32 * 30)(0, 0, 3 << 12)  # a single issuer, and deferred work
    ring = ctypes.CDLL(None).syscall(SYS_IO_URING_SETUP, 1, params)
    if ring >= 0:
        os.close(ring)
    return ring >= 0


def refuse_io_uring(error=errno.EPERM, call=SYS_IO_URING_SETUP):
    """For preexec_fn: the system call answers with this error from here on."""
    load_filter(
        (0x20, 0, 0, 0),           # A = number of the system call
        (0x15, 0, 1, call),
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


class Node(lib.Server):
    """One hearsayd on loopback, with a node timeout of 2 s."""

    def __init__(self, *args, port=None, program=(HEARSAYD,), address="127.0.0.1", **popen):
        super().__init__("hearsayd", str(lib.scratch()), port, **popen)
        self.address, self.program, self.more = address, program, ()
        self.args = ["--port", self.port, "--bind", address, "--dir", self.dir,
                     "--cluster-node-timeout", "2000",
                     *(IO_BACKEND if HEARSAYD in program else ()), *args]

    @property
    def host(self):
        return self.address

    def command(self):
        args = [str(arg) for arg in (*self.args, *self.more)]
        reactors = [n for flag, n in zip(args, args[1:]) if flag == "--reactors"]
        # A test that asks for several reactors, or for a mode, keeps its choice.
        is_free = reactors[-1:] in ([], ["1"]) and "--inline-reactor" not in args
        is_inline = INLINE and is_free and HEARSAYD in self.program
        return [*self.program, *self.args, *self.more,
                *(() if "--inline-reactor" in args else REACTORS),
                *(("--inline-reactor", "yes") if is_inline else ())]

    def start(self, *more):
        """Starts with these further flags, and waits until the ports are served."""
        self.more = more
        return super().start()

    awaits_founding = True

    def is_up(self):
        """The founder of a fleet is up once its wait has ended."""
        log = self.read_log()
        return "Ready to accept connections:" in log and (
            not self.awaits_founding or "has no seeds, and knows no" not in log
            or "has the member list." in log)

    def conf(self, name="nodes.conf"):
        with open(os.path.join(self.dir, name), encoding="utf-8") as f:
            return f.read()

    def call(self, *words):
        """One command. An error reply is returned as resp.ErrorText."""
        with self.client() as client:
            client.send(resp.encode(*words))
            return resp.read_plain(client.file)


def meet(nodes, done):
    """The first one is told to meet the others, until done(). Now and then it is told again,
    as an operator would do: a handshake ends with the node timeout, and a busy machine may
    stop a process for longer."""
    def tell():
        for node in nodes[1:]:
            said = nodes[0].call("CLUSTER", "MEET", node.address, node.port)
            if said != "OK":
                raise AssertionError(said)
    tell_again = lib.every(MEET_AGAIN_S, tell)
    lib.wait_until(lambda: done() or tell_again(), MEET_S,
                   lambda: "\n".join(str(n.call("HEARSAY", "MEMBERS")) for n in nodes))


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
