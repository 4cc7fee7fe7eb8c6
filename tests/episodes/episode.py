"""An episode: everything that a seed decides, and the options that both of its sides share."""
import random
import typing

import schedule
import settings
from schedule import Fault
from settings import Conf, Settings

SHARDS = 3
KEYS = 500  # that s0 holds before the faults
# The guards' suite shortens the timeout, which makes the servers alone a stronger control. The
# fence's price depends on how a fault's length compares with the timeout, so it keeps the default.
NODE_TIMEOUT_MS = {"guards": 5000, "fence": 15000}
GRACE, GRACE_MS = "guard-restart-grace", 8000  # the guards' default


class Episode(typing.NamedTuple):
    suite: str
    seed: int
    settings: Settings
    faults: typing.Tuple[Fault, ...]

    def __str__(self) -> str:
        return f"{'; '.join(map(str, self.faults))} | {self.settings}"

    @property
    def has_agents(self) -> bool:
        return self.suite == "fence"

    def is_plain_crash(self) -> bool:
        """Whether the only fault is a crash of a healthy shard's master, which stays down."""
        return not self.settings.handicap and [fault[:3] for fault in self.faults] == [
            ("crash", "s0", schedule.AWAY)]


class Setup(typing.NamedTuple):
    """The programs and their options."""

    server: str
    other_server: str  # another version, for clusters in the middle of an upgrade
    hearsayd: str
    node_timeout_ms: int
    guard_conf: Conf = {}
    agent_conf: Conf = {}

    def guard_directives(self, episode: Episode) -> Conf:
        """Odd seeds have no grace, because the default leaves most crashes to a short timeout."""
        return {**({GRACE: 0} if episode.seed % 2 else {}), **self.guard_conf}

    def grace_ms(self, episode: Episode) -> int:
        """How long the guards await s0 after its crash."""
        if episode.settings.persistence == "none":
            return 0
        return int(str(self.guard_directives(episode).get(GRACE, GRACE_MS)))


def draw(suite: str, seed: int, longest_s: float = 5) -> Episode:
    rng = random.Random(f"{suite} {seed}")
    replicas = rng.choice((1, 2))
    faults = schedule.SUITES[suite](rng, replicas, longest_s).draw()
    # Most handicaps prevent a lease, so the fence would have nothing to do.
    return Episode(suite, seed, settings.draw(rng, replicas, faults, suite == "guards"), faults)


def shard_of(server: str) -> int:
    return int(server[1:]) % SHARDS
