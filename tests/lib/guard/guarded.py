"""A cluster of real servers with guards beside it, each at an address of its own.

Everything runs in a network namespace that the file makes for itself, so
that ports never collide and rules between two addresses cut what hosts would lose.
Server i is 127.0.1.I+1:700I, guard g is 127.0.2.G+1:710G. Clients come from 127.0.0.1.

The servers start from a nodes.conf in which the cluster is formed already: a shard has
a master and its replicas, masters first in the list.

Environment:
    HS_GUARD_MODE  monitor (default): the guards stay outside the cluster; member: they join it
    HS_GUARD_GRACE guard-restart-grace in ms, unless a test sets it (default: the guards' own)
    HS_GUARDS=0    no guards, which shows what a situation costs with the servers alone
"""
import os
import re
import sys
import time
import typing

from lib import ROOT, SLOTS, few, owns, resp, slot_of  # noqa: F401
from lib.guard import formed  # noqa: F401
from lib.guard.nodes import Conf, Hearsayd, Hosted, HostedRedis, Run, endpoints  # noqa: F401
from lib.guard.shards import SYNC_S, Shards
from lib.interop import harness  # noqa: F401
from lib.interop import process  # noqa: F401
from lib.interop.harness import InteropCase  # noqa: F401

GUARDED = os.environ.get("HS_GUARDS") != "0"
MODE = os.environ.get("HS_GUARD_MODE", "monitor")
GRACE: Conf = ({"guard-restart-grace": os.environ["HS_GUARD_GRACE"]}
               if "HS_GUARD_GRACE" in os.environ else {})
GRACE_S = int(os.environ.get("HS_GUARD_GRACE", 8000)) / 1000
# For a test of a check or a wait that the grace would hide, or of an immediate promotion.
NO_GRACE: Conf = {"guard-restart-grace": 0}
# GUARD CHECK's words for a master with persistence, whose replica is identical or differs.
PROMPTLY = "after guard-restart-grace" if GRACE_S else "at once"
WAITS = f"wait of {max(5, GRACE_S):g} s"
TIMEOUT_MS = 5000
# The servers alone, with that timeout: 7 to 11 s. An order that was wasted costs 20 s or more.
SERVERS_S = 17.5
BOTH_S = 0.25  # so long two servers take writes for one slot where servers are left alone

# Whatever it acknowledged is there after a SIGKILL; "everysec" may keep writes back for 2 s.
DURABLE: Conf = {"appendonly": "yes", "appendfsync": "always"}
UNWATCHED = "this guard has no connection to the bus port"
SERVER_ADDRESS = r"127\.0\.1\.\d+:70\d\d"

if MODE not in ("monitor", "member"):
    sys.exit(f"HS_GUARD_MODE must be monitor or member, not '{MODE}'")


class Guard(Hearsayd):
    """A hearsayd that replaces dead masters."""

    def __init__(self, index: int, timeout_ms: int, conf: Conf) -> None:
        super().__init__(index, timeout_ms,
                         {"guard": "yes", "guard-zone": "abcdefg"[index], **GRACE, **conf})

    def monitor(self, servers: typing.Sequence[HostedRedis],
                guards: typing.Sequence["Guard"]) -> None:
        """From its next start it monitors the servers, and must ask them for their node timeout."""
        self.timeout_ms = 15000
        self.conf |= {"monitor": endpoints(servers[:3]), "join": endpoints(guards)}

    def join(self, servers: typing.Sequence[HostedRedis]) -> None:
        """From its next start it is a member of the servers' cluster."""
        self.conf["join"] = endpoints(servers[:3])

    def check(self, verdict: str = "") -> typing.List[str]:
        """The lines of HEARSAY GUARD CHECK that start with `verdict`, such as "BAD"."""
        lines = self.call("HEARSAY", "GUARD", "CHECK").splitlines()
        return [line for line in lines if line.startswith(verdict)]

    def says(self) -> typing.Dict[str, str]:
        """HEARSAY GUARD, by field."""
        text = self.call("HEARSAY", "GUARD")
        return dict(line.split(":", 1) for line in text.splitlines() if ":" in line)

    def is_ready(self) -> bool:
        return self.says()["guard_ready"] == "yes"

    def knows(self, shards: int, replicas: int, guards: int) -> bool:
        """Whether it would act for every shard: all masters vote, which they do not just after
        their start, no replica is new to it, and its idle connections count as evidence."""
        says = self.says()
        return (int(says["guard_shards"]) == int(says["guard_voters_up"]) == shards
                and int(says["guard_guards_up"]) == guards
                and (not replicas or says["guard_shards_without_candidate"] == "0")
                and not any(UNWATCHED in line for line in self.check()))

    def told(self) -> int:
        """How many servers it has told to take over since it started."""
        return int(self.says()["guard_told"])


class Guarded(Shards):
    """shards masters with so many replicas each, in sync and served, and guards."""

    def __init__(self, case: typing.Any, shards: int = 3, replicas: int = 1, guards: int = 3,
                 timeout_ms: int = TIMEOUT_MS, conf: typing.Optional[Conf] = None,
                 guard_conf: typing.Optional[Conf] = None, mode: str = MODE) -> None:
        super().__init__(case, shards, replicas, timeout_ms, conf)
        self.mode = mode
        self.size = shards  # the masters with slots, which scaling changes
        self.guards = [Guard(i, timeout_ms, guard_conf or {})
                       for i in range(guards if GUARDED else 0)]
        for guard in self.guards:
            if mode == "monitor":
                guard.monitor(self.servers, self.guards)
            else:
                guard.join(self.servers)
        self.nodes += self.guards
        case.owned_nodes += self.guards

    # ---- beginning ----

    def start(self, ready: bool = True) -> "Guarded":
        """ready: whether the guards are to be."""
        super().start()
        for guard in self.guards:
            guard.start(wait=False)
        for guard in self.guards:
            guard.wait_ready()
        if ready:
            self.wait_guards()
        return self

    def guards_ready(self) -> bool:
        # A promoted replica needs min-replicas-to-write replicas of its own.
        spare = len(self.replicas) - len(self.masters) * int(
            str(self.conf.get("min-replicas-to-write", 0)))
        return all(g.is_ready() and g.knows(self.size, spare, len(self.guards))
                   for g in self.guards)

    def wait_guards(self) -> None:
        self.wait(self.guards_ready, SYNC_S, "the guards are ready")

    def at_once_s(self) -> float:
        """Sooner than that no server even suspects another."""
        return self.timeout_ms / 1000 if GUARDED else SERVERS_S

    # ---- parts ----

    def told(self) -> int:
        """How often a guard told a server to take over."""
        return sum(g.told() for g in self.guards if g.alive() and not g.paused)

    def events(self, name: str) -> typing.List[typing.Dict[str, str]]:
        """The events with that name, from all running guards."""
        return [e for g in self.guards if g.alive() and not g.paused for e in g.events(name)]

    def wait_held(self, *reasons: str) -> None:
        """Waits until a guard reports that it does not act, for one of these reasons or any."""
        self.wait(lambda: not self.guards or any(not reasons or e["reason"] in reasons
                                                 for e in self.events("+guard-held")),
                  10, f"+guard-held {' or '.join(reasons)}")

    def wait_check(self, pattern: str, verdict: str = "") -> None:
        """Waits until each guard's check has a line with that verdict that matches."""
        try:
            self.wait(lambda: all(any(re.search(pattern, line) for line in g.check(verdict))
                                  for g in self.guards if g.alive()),
                      30, f"GUARD CHECK has a line '{verdict} ... {pattern}'")
        except AssertionError as error:
            for guard in self.guards:
                error.add_note(f"--- {guard.name}: {guard.peek('HEARSAY', 'GUARD', 'CHECK')}")
            raise

    def settle(self, seconds: float) -> None:
        """Lets it be for a while: a guard's mistakes need time to show."""
        time.sleep(seconds)


def tell(what: str) -> None:
    """A measured line, for whoever reads the run."""
    print(f"\n  = {what}", flush=True)
