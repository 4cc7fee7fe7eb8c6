"""A cluster of real servers. They start from a nodes.conf in which the cluster is formed
already, which is much faster than letting them meet."""
import typing

from lib import SLOTS, owns, slot_of
from lib.guard import formed
from lib.guard.nodes import Conf, HostedRedis
from lib.interop import harness

SYNC_S = 60  # the longest wait for a sync on a busy machine


class Shards(harness.Cluster):
    """`shards` masters with `replicas` replicas each; `servers` lists the masters first.
    `case` is the Case or Run that ends the processes."""

    def __init__(self, case: typing.Any, shards: int = 3, replicas: int = 1,
                 timeout_ms: int = harness.CALM_MS, conf: typing.Optional[Conf] = None) -> None:
        self.case, self.timeout_ms, self.conf = case, timeout_ms, conf or {}
        self.servers = [HostedRedis(i, timeout_ms, self.conf)
                        for i in range(shards * (1 + replicas))]
        self.masters, self.replicas = self.servers[:shards], self.servers[shards:]
        for i, server in enumerate(self.servers):
            server.shard = i % shards
        self.nodes = list(self.servers)
        case.owned_nodes += self.servers

    def start(self) -> "Shards":
        """Returns when all slots are served and all replicas are in sync."""
        members = [formed.Member(s.address, s.shard) for s in self.servers]
        has_shard_ids = all(s.version >= (7, 2) for s in self.servers)
        for server, member in zip(self.servers, members):
            server.nodes_conf.write_text(formed.nodes_conf(members, member, has_shard_ids))
            server.start(wait=False)
        for server in self.servers:
            server.wait_ready()
        self.wait_whole()
        return self

    def is_whole(self) -> bool:
        return all(s.info()["cluster_state"] == "ok" and s.in_sync() and s.can_start_again()
                   for s in self.servers)

    def wait_whole(self) -> None:
        self.wait(self.is_whole, SYNC_S, "all slots are served and all replicas are in sync")

    def wait_streaming(self) -> None:
        """Waits until every replica has what its master has now. After a diskless sync the link is
        up, but the master may send nothing until the replica's next ACK, a second later."""
        offsets = {s.id: s.offset() for s in self.servers}
        self.wait(lambda: all(s.offset() >= offsets.get(s.me().master, 0) for s in self.servers),
                  SYNC_S, "all replicas have caught up")

    def shard(self, index: int) -> typing.List[HostedRedis]:
        return [s for s in self.servers if s.shard == index]

    def span(self, shard: int) -> typing.Tuple[int, int]:
        return formed.span(shard, len(self.masters))

    def key(self, shard: int, word: str = "") -> str:
        """A key of that shard; keys with other words are in the same slot."""
        first, last = self.span(shard)
        tag = next(str(n) for n in range(SLOTS) if first <= slot_of(str(n)) <= last)
        return f"{{{tag}}}{word}"

    def master(self, shard: int) -> HostedRedis:
        """Who owns the shard, as soon as all living servers say the same."""
        return self.owner(self.key(shard))

    def owner(self, key: str) -> HostedRedis:
        """The master of the key's slot, as soon as all running servers name the same one."""
        slot = slot_of(key)

        def agreed() -> typing.Optional[HostedRedis]:
            named = {i for s in self.servers if s.alive() and not s.paused
                     for i, node in s.view().items() if owns(node, slot)}
            return next(s for s in self.servers if s.id in named) if len(named) == 1 else None
        return typing.cast(HostedRedis,
                           self.wait(agreed, 10, f"all name one master of slot {slot}"))

    def replicas_of(self, master: HostedRedis) -> typing.List[HostedRedis]:
        """By the servers' own word."""
        return [s for s in self.servers if s.alive() and s.me().master == master.id]
