"""An application that writes through a client library: it knows one server for its key, follows
redirects, and tries the next server when a write fails. Unlike Writers, it sees an outage as a
user would."""
import threading
import time
import typing

from lib import resp
from lib.guard.guarded import Guarded, HostedRedis

PACE_S = 0.01
PATIENCE_S = 0.5  # a write that is not answered within this time has failed


class Application(threading.Thread):
    """Appends 1, 2, 3 ... to one list, so an acknowledged write that is lost leaves a hole."""

    def __init__(self, cluster: Guarded, key: str) -> None:
        super().__init__(daemon=True)
        self.cluster, self.key = cluster, key
        self.server = cluster.owner(key)
        self.failed = 0
        self.acks: typing.List[typing.Tuple[float, int]] = []
        self._ended = False
        self.start()

    def run(self) -> None:
        number = 0
        while not self._ended:
            try:
                with self.server.connect(PATIENCE_S) as sock, sock.makefile("rb") as replies:
                    while not self._ended:
                        number += 1
                        sock.sendall(resp.encode("RPUSH", self.key, number))
                        if not self._stays(number, replies.readline().decode()):
                            break
                        time.sleep(PACE_S)
            except OSError:
                self._fail()

    def _stays(self, number: int, reply: str) -> bool:
        """Handles a reply. Returns whether the next write uses the same connection."""
        if reply.startswith("-ASK"):
            reply = self._ask(self._named_in(reply), number)
        if reply.startswith(":"):
            self.acks.append((time.monotonic(), number))
        elif reply.startswith("-MOVED"):
            self.server = self._named_in(reply)
        else:
            self._fail()
        return reply.startswith(":")

    def _ask(self, server: HostedRedis, number: int) -> str:
        with server.connect(PATIENCE_S) as sock, sock.makefile("rb") as replies:
            sock.sendall(resp.encode("ASKING") + resp.encode("RPUSH", self.key, number))
            replies.readline()
            return replies.readline().decode()

    def _named_in(self, redirect: str) -> HostedRedis:
        return next((s for s in self.cluster.servers if s.endpoint == redirect.split()[2]),
                    self.cluster.servers[0])

    def _fail(self) -> None:
        self.failed += 1
        servers = self.cluster.servers[:]
        self.server = next((s for s in servers if s.port > self.server.port), servers[0])
        time.sleep(PACE_S)

    def has_written_since(self, moment: float) -> bool:
        return bool(self.acks) and self.acks[-1][0] > moment

    def end(self) -> None:
        self._ended = True
        self.join(10 * PATIENCE_S)

    def outage_s(self) -> float:
        """The longest time between two acknowledged writes."""
        return max(b[0] - a[0] for a, b in zip(self.acks, self.acks[1:]))

    def lost(self) -> int:
        """How many acknowledged writes the key's master does not have."""
        held = set(map(int, self.cluster.owner(self.key).call("LRANGE", self.key, 0, -1)))
        return sum(number not in held for _, number in self.acks)
