"""The nodes.conf of clusters that were formed long ago: servers that start with it are a
cluster at once, without meeting each other first."""
import hashlib
import typing

SLOTS = 16384


class Member(typing.NamedTuple):
    address: str  # HOST:PORT@BUS-PORT
    shard: int


def id_of(address: str) -> str:
    return hashlib.sha1(address.encode()).hexdigest()


def span(shard: int, shards: int) -> typing.Tuple[int, int]:
    """The first and the last slot of a shard."""
    return shard * SLOTS // shards, (shard + 1) * SLOTS // shards - 1


def nodes_conf(members: typing.Sequence[Member], me: Member, with_shard_ids: bool = False) -> str:
    """The first member of a shard is its master, the others are its replicas. Servers store shard
    IDs from version 7.2 on. Without those IDs, some versions omit nodes from CLUSTER SHARDS."""
    lines = []
    shards = 1 + max(m.shard for m in members)
    for member in members:
        master = next(m for m in members if m.shard == member.shard)
        first, last = span(member.shard, shards)
        role = f"slave {id_of(master.address)}" if member != master else "master -"
        slots = f" {first}-{last}" if member == master else ""
        extras = f",,shard-id={id_of(str(member.shard))}" if with_shard_ids else ""
        lines.append(f"{id_of(member.address)} {member.address}{extras} "
                     f"{'myself,' if member == me else ''}"
                     f"{role} 0 0 {member.shard + 1} connected{slots}\n")
    return "".join(lines) + f"vars currentEpoch {shards} lastVoteEpoch 0\n"
