"""Reduces the record of one side to the figures that are compared."""
import math
import re
import typing

from episode import SHARDS, shard_of
from record import PACE_S, Entry, Record, Write

GAP_S = 0.35  # a longer time between two acknowledgements is an outage
LOG_TICK_S = 0.001  # the servers round the times in their logs down
REPLY_S = 0.25  # the most that a reply needs over loopback, if the harness does not lag
# The servers' logs show what guards did, whatever the guards themselves report.
ORDERED = re.compile(r"Forced failover user request accepted")
HELD = re.compile(r"\+guard-held .* reason=(\S+)")
TIMED_OUT = re.compile(r"as failing|FAIL message received|Cluster state changed: fail")


class Loss(typing.NamedTuple):
    count: int = 0
    seconds: float = 0  # of one writer's writes


class Shard(typing.NamedTuple):
    outage_s: float = 0
    lost: Loss = Loss()  # acknowledged writes that the final master lacks
    confirmed_lost: Loss = Loss()  # those of them that WAIT 1 had confirmed
    copies: int = 2


class Figures(typing.NamedTuple):
    shards: typing.List[Shard]
    keys_lost: typing.Optional[int] = 0
    late: int = 0  # writes that a protected master acknowledged after its successor's first write
    crashes: int = 0  # of servers that were taking writes
    handled: int = 0  # crashes after which a guard's order ended the outage
    orders: int = 0
    holds: typing.Sequence[str] = ()  # the reasons of +guard-held
    has_rescue: bool = False  # guards found that a master had restarted without its data
    has_timed_out: bool = False  # a node timeout has expired, so the servers' timers took part
    lag_s: float = 0
    exits: typing.Sequence[str] = ()

    @property
    def outage_s(self) -> float:
        """In shard-seconds."""
        return sum(shard.outage_s for shard in self.shards)


def measure(record: Record) -> Figures:
    by_shard = [[w for w in record.writes if shard_of(w.server) == shard]
                for shard in range(SHARDS)]
    shards = []
    for writes, remains in zip(by_shard, record.shards):
        lost = [w for w in writes if remains.values is not None and w.value not in remains.values]
        shards.append(Shard(outage_s(writes, record.ended), loss(lost),
                            loss([w for w in lost if w.is_confirmed]), remains.copies))
    played = [entry for entry in record.timeline if entry.at >= 0]
    orders = [e for e in played if e.source == "log" and ORDERED.search(e.text)]
    crashes = [e for e in played if e.text == "killed" and e.node[0] == "s"
               and was_master(e, by_shard[shard_of(e.node)])]
    return Figures(
        shards, record.keys_lost,
        late=sum(len(late_writes(writes, orders, record)) for writes in by_shard),
        crashes=len(crashes),
        handled=sum(is_handled(crash, by_shard[shard_of(crash.node)], orders, played)
                    for crash in crashes),
        orders=len(orders),
        holds=sorted({held[1] for e in played if (held := HELD.match(e.text))}),
        has_rescue=any(e.text.startswith("+guard-empty") for e in played),
        has_timed_out=any(e.node[0] == "s" and TIMED_OUT.search(e.text) for e in played),
        lag_s=record.lag_s, exits=record.exits)


def outage_s(writes: typing.Sequence[Write], ended: float) -> float:
    """As the application sees it. An outage that has not ended counts until the episode's end."""
    times = [0, *(w.acked for w in writes if not w.is_local and 0 < w.acked < ended), ended]
    return sum(b - a - PACE_S for a, b in zip(times, times[1:]) if b - a > GAP_S)


def loss(lost: typing.Sequence[Write]) -> Loss:
    local = sum(w.is_local for w in lost)
    return Loss(len(lost), PACE_S * max(local, len(lost) - local))


def was_master(crash: Entry, writes: typing.Sequence[Write]) -> bool:
    """Whether the server took its shard's last write. That write's age depends on the load."""
    return [w.server for w in writes if w.acked <= crash.at][-1:] == [crash.node]


def is_handled(crash: Entry, writes: typing.Sequence[Write], orders: typing.Sequence[Entry],
               timeline: typing.Sequence[Entry]) -> bool:
    """A crash is noted before its signal, so the old process may still take a write."""
    back_at = min((e.at for e in timeline if e.at > crash.at
                   and (e.node, e.text) == (crash.node, "started")), default=math.inf)
    first = next((w for w in writes
                  if w.acked > (back_at if w.server == crash.node else crash.at)), None)
    return first is not None and any(
        order.node == first.server and crash.at - LOG_TICK_S < order.at < first.acked
        for order in orders)


def late_writes(writes: typing.Sequence[Write], orders: typing.Sequence[Entry],
                record: Record) -> typing.List[Write]:
    """A server's term starts with a write that does not follow its own previous write. A write is
    late if a later term had already started on another server."""
    terms: typing.Dict[str, float] = {}
    late, reply_s = [], REPLY_S + 2 * record.lag_s
    firsts = [write for write in writes if write.took_over]
    for write in writes:
        # Two writers may read their replies in another order than the server wrote them.
        has_overtaken = any(first.server == write.server and first.position < write.position
                            and first.sent < write.acked < first.acked for first in firsts)
        # A rescued former master has none of its successor's writes.
        is_promoted = any(o.node == write.server and max(terms.values(), default=0) < o.at
                          < write.sent for o in orders)
        if write.took_over or has_overtaken or is_promoted or write.server not in terms:
            terms[write.server] = write.acked
        # Only a local reply is known not to have waited in the network.
        taken_after = max(write.sent, write.acked - reply_s) if write.is_local else write.sent
        for successor, start in terms.items():
            if terms[write.server] < start < taken_after and (
                    any(o.node == successor and terms[write.server] < o.at < start for o in orders)
                    or is_called_protected(write.server, start, record)):
                late.append(write)
                break
    return late


def is_called_protected(server: str, at: float, record: Record) -> bool:
    """Whether the last word of most guards was that a lease protects the server."""
    last = {}
    for entry in record.timeline:
        event = re.match(r"([+-])guard-leased node=(\w+)", entry.text)
        if event and entry.at < at and record.names.get(event[2]) == server:
            last[entry.node] = event[1] == "+"
    return 2 * sum(last.values()) > len(last)
