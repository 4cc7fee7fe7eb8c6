"""Clients on both sides of a partition that write to every server of one shard."""
import itertools
import time
import typing

from lib.guard import lab
from lib.guard import writers
from lib.guard.guarded import formed, slot_of

PACE_S = 0.005


def tag_of(shard):
    """A hash tag for keys of that shard."""
    first, last = formed.span(shard, lab.SHARDS)
    return next(f"{{{n}}}" for n in itertools.count() if first <= slot_of(str(n)) <= last)


class Route:
    """The way from a client's host to a server."""

    def __init__(self, source, server):
        self.source, self.server = source, server

    def connect(self, timeout):
        with self.source.entered():
            return self.server.connect(timeout)


class Outcome(typing.NamedTuple):
    outage_s: float  # the longest time without a write on the majority side
    overlap_s: float  # from the new master's first write to the old master's last; < 0: none
    lost: int  # acknowledged writes that the shard's master does not have
    lost_s: float  # from the first of them to the last


class Traffic:
    def __init__(self, case, cluster, shard=0, pace_s=PACE_S):
        self.ended = None
        self.cluster, self.shard, self.old = cluster, shard, cluster.master(shard)
        self.tag = tag_of(shard)
        routes = [Route(cluster.far, s) for s in cluster.servers if s.shard == shard]
        self.writers = [writers.Writer(route, f"{self.tag}{i}", pace_s)
                        for i, route in enumerate([*routes, Route(cluster.near, self.old)])]
        self.far = self.writers[:-1]
        case.addCleanup(self.stop)
        for writer in self.writers:
            writer.start()
        self.wait_writes(0)
        self.wait_replicated()
        self.started = time.monotonic()

    def wait_replicated(self):
        """After a diskless sync, the master may send nothing until the replica's next ACK."""
        offset = self.old.offset()
        self.cluster.wait(lambda: all(w.server.server.offset() >= offset for w in self.far),
                          "the replicas follow the writes")

    def wait_writes(self, since, seconds=lab.guarded.SYNC_S):
        self.cluster.wait(lambda: any(w.acks and w.acks[-1][0] > since for w in self.far),
                          "the shard takes writes", seconds)

    def wait_promoted(self):
        self.cluster.wait(lambda: self._acks(by_old=False), "a replica takes writes")

    def stop(self):
        for writer in self.writers:
            writer.end()
        for writer in self.writers:
            writer.join(10)

    def _acks(self, by_old):
        return [at for w in self.writers if (w.server.server is self.old) == by_old
                for at, _ in w.acks]

    def refusals(self):
        """What the old master's clients got instead of an acknowledgement."""
        return [what for w in self.writers if w.server.server is self.old
                for at, what in w.refusals if self.started < at < self.ended]

    def outcome(self):
        """Stops the clients."""
        self.ended = time.monotonic()
        self.stop()
        times = sorted(at for w in self.far for at, _ in w.acks if at > self.started)
        times = [self.started, *times, self.ended]
        master, lost = self.cluster.master(self.shard), []
        for writer in self.writers:
            held = set(map(int, master.call("LRANGE", writer.key, 0, -1)))
            lost += [at for at, number in writer.acks if number not in held]
        return Outcome(
            outage_s=max(b - a for a, b in zip(times, times[1:])),
            overlap_s=max(self._acks(True)) - min(self._acks(False), default=float("inf")),
            lost=len(lost), lost_s=max(lost, default=0) - min(lost, default=0))
