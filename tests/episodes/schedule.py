"""Draws the faults of an episode: one to three, each of which starts while the previous one lasts.

A fault names its target by the target's role at the start, so both sides get the same faults
whatever their failovers do. s0, s1 and s2 are the masters, and s3, s4 and s5 their replicas. s6 is
a second replica of s0. g0 to g2 are the guards, and aN is the agent of sN.

Most faults hit the shard of s0, because faults in different shards rarely interact.

The suite `guards` draws replicas that differ or have diverged. Its node timeout of 5 s favours the
control. Even seeds have the default guard-restart-grace, and odd seeds have none. The suite `fence`
adds agents and local writers. In both suites, guards also boot with wrong clocks, and lose their
files. The fault rates say nothing about production.

A new fault needs a weight here and a method in actions.py. New weights change what every seed
draws. To check the generator, pass an older release with --hearsayd, and expect its known losses.
"""
import math
import random
import typing

AWAY = math.inf  # the length of a fault that outlasts the episode
SHORTEST_S = 0.3
# How a stopped server comes back.
RETURNS = {"with-data": 7, "without-data": 2, "loading-slowly": 2}
# The errors of a wall clock after a boot, in seconds. They are far longer than an episode.
CLOCK_OFFSETS_S = {"hours-ahead": 7200, "hours-behind": -7200, "years-ahead": 10**8,
                   "decades-behind": -17 * 10**8}


class Fault(typing.NamedTuple):
    kind: str
    target: str
    seconds: float  # for a crash or restart: how long the process is down
    variant: str = ""
    at: float = 0

    def __str__(self) -> str:
        length = "permanently" if self.seconds == AWAY else f"for {self.seconds:g} s"
        variant = f" ({self.variant})" if self.variant else ""
        return f"at {self.at:g} s {self.kind} {self.target} {length}{variant}"

    def stops(self, *servers: str) -> bool:
        return self.kind in ("crash", "restart", "power-loss") and self.target in servers


def weighted(rng: random.Random, weights: typing.Mapping[str, float]) -> str:
    return rng.choices(list(weights), list(weights.values()))[0]


class Schedule:
    """A suite's faults. EARLY weighs the kinds that create a situation, and LAST the kinds that
    then demand a decision."""

    EARLY: typing.Dict[str, float]
    LAST: typing.Dict[str, float]

    def __init__(self, rng: random.Random, replicas: int, longest_s: float) -> None:
        self.rng, self.longest_s = rng, longest_s
        self.replicas = ["s3", "s6"][:replicas]
        self.faults: typing.List[Fault] = []

    def draw(self) -> typing.Tuple[Fault, ...]:
        count = self.rng.choices((1, 2, 3), (2, 5, 3))[0]
        faults, at = self.faults, 0.0
        for weights in [self.EARLY] * (count - 1) + [self.LAST]:
            kind = weighted(self.rng, weights)
            target, seconds, variant = self.details(kind, weights is self.LAST)
            faults.append(Fault(kind, target, round(seconds, 2), variant, round(at, 2)))
            # A restart goes on after the process is back: it loads, and then syncs.
            has_start = kind in ("crash", "restart", "guard-reboot", "guard-file-loss")
            lasts_s = seconds + 2 if has_start else seconds
            # Most races are in the first moments of a fault.
            at += 0.05 + self.rng.uniform(0.1, 0.95)**2 * min(lasts_s, self.longest_s)
        return tuple(faults)

    def details(self, kind: str, is_last: bool) -> typing.Tuple[str, float, str]:
        """The target, the length and the variant of a fault."""
        rng, seconds = self.rng, self.length()
        server, replica = self.server(is_last), rng.choice(self.replicas)
        guards = weighted(rng, {"g0": 1, "g1": 1, "g2": 1, "g0,g1": 1, "g0,g1,g2": 2})
        agents = weighted(rng, {"a0": 6, "a3": 2, "a0,a3": 1, "a0,a1": 1})
        state = weighted(rng, {"with-state": 3, "without-state": 1})
        one, other = rng.choice([("s0", replica), (replica, "s1"), ("s0", "s1"),
                                 ("s0", guards), (replica, guards), ("s1", guards)])
        return {
            "crash": (server, self.downtime(), weighted(rng, RETURNS)),
            "restart": (server, self.downtime(), weighted(rng, RETURNS)),
            "stall": (server, seconds, ""),
            "lag": (replica, rng.uniform(0.5, 2.5), ""),
            "full-sync": ("s0", rng.uniform(1, 3), ""),
            "save": ("s0", rng.uniform(1, 3), ""),
            "reshard": ("s0", seconds, rng.choice(("completed", "left-open"))),
            "switchover": (replica, 1.0, ""),
            "power-loss": (server, max(1, self.downtime()), ""),
            "isolate": (server, seconds, ""),
            "cut": (one, seconds, other),
            "cut-one-way": (one, seconds, other),
            "packet-loss": (server, seconds, rng.choice(("10%", "30%"))),
            "switch-reboot": ("all", min(seconds, 3), ""),
            "firewall-flush": (server, SHORTEST_S, ""),
            "firewall-reload": (server, SHORTEST_S, ""),
            "agent-crash": (agents, seconds, state),
            "agent-restart": (agents, seconds, ""),
            "agent-stall": (agents, seconds, ""),
            "guard-crash": (guards, seconds, ""),
            "guard-restart": (guards, seconds, ""),
            "guard-reboot": (guards, seconds, rng.choice(list(CLOCK_OFFSETS_S))),
            "guard-file-loss": (guards, seconds, ""),
            "guard-stall": (guards, seconds, ""),
            "guard-pause": ("g0", seconds, ""),
        }[kind]

    def server(self, is_last: bool) -> str:
        """Once s0 has been stopped, its possible successors are the likeliest targets."""
        has_stopped = any(fault.stops("s0") for fault in self.faults)
        share = (30 if has_stopped else 3) / len(self.replicas)
        return weighted(self.rng, {"s0": 16 if is_last else 3, "s1": 1,
                                   **{name: share for name in self.replicas}})

    def length(self) -> float:
        """Every order of magnitude is equally likely."""
        return math.exp(self.rng.uniform(math.log(SHORTEST_S), math.log(self.longest_s)))

    def downtime(self) -> float:
        return self.length()


class GuardSchedule(Schedule):
    """Faults of servers, with some faults of the network and the guards."""

    EARLY = {"crash": 4, "restart": 2, "stall": 2, "lag": 5, "full-sync": 5, "save": 1,
             "reshard": 2, "switchover": 1, "cut": 2, "isolate": 0.5, "guard-crash": 1,
             "guard-reboot": 1.5, "guard-file-loss": 1, "guard-stall": 0.5}
    LAST = {"crash": 15, "restart": 3, "stall": 1, "power-loss": 0.5}

    def downtime(self) -> float:
        """A supervisor restarts a process at once; a scheduler or an operator needs longer."""
        quick, slow = self.rng.uniform(0.05, 1), self.rng.uniform(1, self.longest_s)
        return self.rng.choices((quick, slow, AWAY), (6, 2, 2))[0]


class FenceSchedule(Schedule):
    """Faults of the network, the firewalls, the agents and the guards, and some of servers."""

    EARLY = LAST = {
        "isolate": 5, "power-loss": 3, "cut": 3, "cut-one-way": 1, "packet-loss": 1,
        "switch-reboot": 0.5, "firewall-flush": 1, "firewall-reload": 1, "agent-crash": 2,
        "agent-restart": 1, "agent-stall": 2, "guard-crash": 1.5, "guard-restart": 0.5,
        "guard-stall": 1, "guard-pause": 0.5, "crash": 2, "restart": 0.5, "stall": 1, "lag": 0.5,
        "reshard": 0.5, "switchover": 0.5, "guard-reboot": 1, "guard-file-loss": 0.5}


SUITES = {"guards": GuardSchedule, "fence": FenceSchedule}
KINDS = sorted({kind for suite in SUITES.values() for kind in (*suite.EARLY, *suite.LAST)})
