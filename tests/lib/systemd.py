"""Plays systemd's part for one unit: the notification socket and the descriptor store."""
import contextlib
import os
import socket
import sys
import threading

from lib import launcher

# Moves the stored descriptors to 3 and up, and then runs the program with the same process ID.
PASS = """
import fcntl, os, sys
given = [int(fd) for fd in sys.argv[1].split()]
moved = [fcntl.fcntl(fd, fcntl.F_DUPFD_CLOEXEC, 900) for fd in given]
for fd in given:
    os.close(fd)
for place, fd in enumerate(moved):
    os.dup2(fd, 3 + place)
os.environ["LISTEN_PID"] = str(os.getpid())
os.execv(sys.argv[2], sys.argv[2:])
"""


class Unit:
    """From now on, the node starts as a unit with Type=notify. `said` has each notification."""

    def __init__(self, node):
        self.node, self.stored, self.said = node, {}, []
        self.path = os.path.join(node.dir, "notify")
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(self.path)
        self.thread = threading.Thread(target=self.receive)
        self.thread.start()
        node.args += ["--supervised", "systemd"]
        node.spawn = self.spawn

    def receive(self):
        while (message := socket.recv_fds(self.socket, 4096, 1))[0]:
            fields = dict(line.split("=", 1) for line in message[0].decode().splitlines())
            if "FDSTORE" in fields:
                self.stored[fields["FDNAME"]], = message[1]
            if "FDSTOREREMOVE" in fields:
                os.close(self.stored.pop(fields["FDNAME"]))
            self.said.append(fields)

    def is_ready(self):
        return any("READY" in fields for fields in self.said)

    def spawn(self):
        self.said = []
        fds = list(self.stored.values())
        env = dict(os.environ, NOTIFY_SOCKET=self.path, LISTEN_FDS=str(len(fds)),
                   LISTEN_FDNAMES=":".join(self.stored))
        with open(os.path.join(self.node.dir, "out"), "ab") as out:
            return launcher.spawn(sys.executable, "-S", "-c", PASS, " ".join(map(str, fds)),
                                  *self.node.command(), stdout=out, stderr=out, env=env,
                                  pass_fds=fds)

    def close(self):
        with contextlib.closing(self.socket):
            self.socket.shutdown(socket.SHUT_RD)
            self.thread.join()
        for fd in self.stored.values():
            os.close(fd)
