"""Clients that write all the time, and what their record shows.

Each server of a shard has a writer of its own, which follows no redirect: so a write
that two servers take at the same time is seen, and the moment at which the next one
takes writes is known to the millisecond. Each write appends its number to a list of that
writer, all lists of a shard in one slot; in the end the shard's master must hold every
number that anybody acknowledged.
"""
import socket
import threading
import time
import typing

from lib import resp
from lib.guard.guarded import Guarded, HostedRedis

PACE_S = 0.002
CONNECT_S = 0.25
# A server that acknowledges nothing for so long has stopped taking writes.
SILENCE_S = 0.25

Span = typing.Tuple[float, float]


class Writer(threading.Thread):
    """Writes to one server, the next when the last is answered."""

    def __init__(self, server: HostedRedis, key: str, pace_s: float) -> None:
        super().__init__(daemon=True)
        self.server, self.key, self.pace_s = server, key, pace_s
        self.acks: typing.List[typing.Tuple[float, int]] = []
        self.refusals: typing.List[typing.Tuple[float, str]] = []
        self._ended = False
        self._sock: typing.Optional[socket.socket] = None

    def run(self) -> None:
        number = 0
        while not self._ended:
            try:
                self._sock = self.server.connect(CONNECT_S)
                self._sock.settimeout(None)
                with self._sock, self._sock.makefile("rb") as replies:
                    while not self._ended:
                        number += 1
                        self._write(number, replies)
                        time.sleep(self.pace_s)
            except OSError as e:
                self.refusals.append((time.monotonic(), type(e).__name__))
                time.sleep(self.pace_s)

    def _write(self, number: int, replies: typing.BinaryIO) -> None:
        assert self._sock
        self._sock.sendall(resp.encode("RPUSH", self.key, number))
        reply = replies.readline()
        if reply.startswith(b":"):
            self.acks.append((time.monotonic(), number))
        elif reply:
            self.refusals.append((time.monotonic(), reply.decode().split(" ")[0]))
        else:
            raise ConnectionError("closed")

    def end(self) -> None:
        self._ended = True
        if self._sock:
            try:
                self._sock.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass  # it is closed already

    def spans(self) -> typing.List[Span]:
        """When it took writes, from the first acknowledgement to the last one."""
        spans: typing.List[Span] = []
        for at, _ in self.acks:
            if spans and at - spans[-1][1] < SILENCE_S:
                spans[-1] = (spans[-1][0], at)
            else:
                spans.append((at, at))
        return spans


class Writers:
    """Writers to every server of some shards, from now on until stop()."""

    def __init__(self, cluster: Guarded, shards: typing.Optional[typing.Iterable[int]] = None,
                 pace_s: float = PACE_S) -> None:
        self.cluster = cluster
        self.shards = {
            shard: [Writer(s, cluster.key(shard, s.name), pace_s) for s in cluster.shard(shard)]
            for shard in (range(len(cluster.masters)) if shards is None else shards)}
        self.started = time.monotonic()
        for writer in self._all():
            writer.start()
        cluster.wait(lambda: all(any(w.acks for w in self.shards[s]) for s in self.shards), 10,
                     "every shard takes writes")

    def _all(self) -> typing.List[Writer]:
        return [w for writers in self.shards.values() for w in writers]

    def leave(self, server: HostedRedis) -> None:
        """Nobody writes to it any more."""
        for writer in self._all():
            if writer.server is server:
                writer.end()

    def stop(self) -> "Writers":
        for writer in self._all():
            writer.end()
        for writer in self._all():
            writer.join(10)
        return self

    # ---- while they write ----

    def acks(self, shard: int) -> typing.List[float]:
        """When anybody acknowledged a write, in order."""
        return sorted(at for w in self.shards[shard] for at, _ in w.acks)

    def takes(self, shard: int, since: float) -> bool:
        return any(w.acks and w.acks[-1][0] > since for w in self.shards[shard])

    def wait_taken(self, shard: int, by_other_than: HostedRedis, since: float,
                   timeout: float) -> float:
        """Waits until another server of the shard takes writes; seconds since `since`."""
        def first() -> typing.Optional[float]:
            return min((at for w in self.shards[shard] if w.server is not by_other_than
                        for at, _ in w.acks[-1000:] if at > since), default=None)
        at = self.cluster.wait(first, timeout, f"a replica of {by_other_than.name} takes writes")
        return float(at) - since

    # ---- afterwards ----

    def gap(self, shard: int, since: float = 0) -> float:
        """The longest time in which the shard took no write."""
        acks = [max(since, self.started), *(at for at in self.acks(shard) if at > since)]
        return max((b - a for a, b in zip(acks, acks[1:])), default=0)

    def both(self, shard: int) -> float:
        """For how long in all two servers took writes for one slot."""
        writers, total = self.shards[shard], 0.0
        for i, one in enumerate(writers):
            for other in writers[i + 1:]:
                total += sum(max(0, min(a[1], b[1]) - max(a[0], b[0]))
                             for a in one.spans() for b in other.spans())
        return total

    def lost(self, shard: int) -> int:
        """How many acknowledged writes the shard's master does not have."""
        master, lost = self.cluster.master(shard), 0
        # Redis 7.0 may read a promoted replica's last PONG as a replica after its first as a
        # master. The server then refuses reads until the next heartbeat.
        self.cluster.wait(lambda: "cluster_state:ok" in master.call("CLUSTER", "INFO"), 10,
                          f"{master.name} serves reads")
        for writer in self.shards[shard]:
            held = set(map(int, master.call("LRANGE", writer.key, 0, -1)))
            lost += sum(number not in held for _, number in writer.acks)
        return lost

    def refused(self, shard: int, word: str) -> int:
        """How many replies began with this word."""
        return sum(what == word for w in self.shards[shard] for _, what in w.refusals)
