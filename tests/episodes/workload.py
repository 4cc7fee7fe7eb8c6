"""The clients. Every server has writers of its own, which follow no redirect. They therefore find
a new master at once, and also an old master that still takes writes.

A writer appends ten values per second, with WAIT 1.
"""
import contextlib
import itertools
import socket
import threading
import time
import typing

from record import PACE_S, Write
from stage import LOG_TAGS, lib

CONNECT_S = 0.2
PATIENCE_S = 0.5
IDLE_S = 0.5
WAIT_MS = 50


class Writer(threading.Thread):
    """Appends unique values to its shard's list. A local writer runs on the server's host, so no
    partition stops it, and it waits for a stalled server."""

    def __init__(self, server: typing.Any, source: typing.Any,
                 is_served: typing.Callable[[int], bool]) -> None:
        super().__init__(daemon=True)
        self.server, self.source, self.is_served = server, source, is_served
        self.is_local = source is server.place
        self.writes: typing.List[Write] = []
        self.refusals: typing.List[typing.Tuple[float, str]] = []  # only the changes
        self.is_ended = False
        self._values = (f"{server.name}{'l' if self.is_local else 'a'}{n}"
                        for n in itertools.count())

    def run(self) -> None:
        while not self.is_ended:
            try:
                with self._connect() as client:
                    while not self.is_ended:
                        due = time.time() + PACE_S
                        self._write(client)
                        self._rest(due)
            except OSError as error:
                self._refused(type(error).__name__)
                self._rest(time.time() + PACE_S)

    def has_written(self, since: float) -> bool:
        return bool(self.writes) and self.writes[-1].acked > since

    def _rest(self, due: float) -> None:
        """A refused writer saves CPU time while another server takes the shard's writes."""
        time.sleep(max(0, due - time.time()))
        with contextlib.suppress(lib.TimedOut):
            lib.wait_until(lambda: not (self.refusals[-1][1] and self.is_served(self.server.shard)),
                           due + IDLE_S - time.time(), pause_s=PACE_S)

    def _connect(self) -> lib.resp.Client:
        host = "127.0.0.1" if self.is_local else self.server.host
        with self.source.entered():
            sock = socket.create_connection((host, self.server.port), CONNECT_S)
        sock.settimeout(None if self.is_local else PATIENCE_S)
        return lib.resp.Client.over(sock)

    def _write(self, client: lib.resp.Client) -> None:
        """SET ... GET tells which server took the previous write that this server knows of."""
        tag, name, value = LOG_TAGS[self.server.shard], self.server.name, next(self._values)
        sent = time.time()
        client.send(lib.resp.encode("RPUSH", f"{tag}log", value)
                    + lib.resp.encode("SET", f"{tag}last", name, "GET")
                    + lib.resp.encode("WAIT", 1, WAIT_MS))
        reply, acked = client.read(), time.time()
        previous, replicas = name, 0
        try:
            previous = client.read()
            replicas = client.read()
        finally:
            if isinstance(reply, int):
                took_over = previous != name and not isinstance(previous, lib.resp.Error)
                self.writes.append(Write(acked, sent, name, value, self.is_local, took_over,
                                         isinstance(replicas, int) and replicas > 0, reply))
        self._refused("" if isinstance(reply, int) else str(reply).split()[0])

    def _refused(self, why: str) -> None:
        if not self.refusals or self.refusals[-1][1] != why:
            self.refusals.append((time.time(), why))
