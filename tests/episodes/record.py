"""What one side of an episode has recorded. Times are seconds since the first fault."""
import typing

PACE_S = 0.1  # between two writes of a writer


class Write(typing.NamedTuple):
    """A write that a server has acknowledged."""

    acked: float
    sent: float
    server: str
    value: str
    is_local: bool = False
    took_over: bool = False  # the server's previous write came from another server, or is gone
    is_confirmed: bool = False  # by WAIT 1
    position: int = 0  # in the list, as RPUSH returned it


class Entry(typing.NamedTuple):
    """A line of the timeline: a step of a fault, a guard's event or a line of a log."""

    at: float
    node: str
    source: str  # "fault", "client", "event" or "log"
    text: str


class Remains(typing.NamedTuple):
    """What a shard holds in the end."""

    values: typing.Optional[typing.FrozenSet[str]]  # None if unknown, because no master runs
    copies: int  # the running master and the replicas that are in sync with it


class Record(typing.NamedTuple):
    writes: typing.List[Write]  # in the order of their acknowledgements
    timeline: typing.List[Entry]
    shards: typing.List[Remains]
    keys_lost: typing.Optional[int]  # that no client can reach; None if their master is down
    names: typing.Dict[str, str]  # of the servers, by node ID
    ended: float
    lag_s: float  # the longest time for which the harness waited for a CPU
    exits: typing.List[str]  # of hearsayd processes that no fault has ended


class Failure(typing.NamedTuple):
    """Why a side could not be set up or read."""

    text: str
    lag_s: float = 0
