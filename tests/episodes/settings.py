"""Draws the configuration of an episode's servers.

Some settings matter only during one kind of fault. They are drawn more often for the episodes
that have such a fault.
"""
import random
import typing

from schedule import Fault, weighted

Conf = typing.Dict[str, object]
Version = typing.Tuple[str, typing.Tuple[int, ...]]  # ("valkey", (9, 1, 2))

PERSISTENCE: typing.Dict[str, Conf] = {
    "none": {},
    "rdb": {"save": "3600 1"},
    "aof": {"appendonly": "yes"},
    "aof-always": {"appendonly": "yes", "appendfsync": "always"}}
ROOMY_MEMORY = "64mb"  # far more than an episode writes


class Settings(typing.NamedTuple):
    replicas: int = 1  # of s0; the other masters have one
    persistence: str = "aof"
    policy: str = "noeviction"
    has_maxmemory: bool = False
    is_diskless: bool = True
    sync_delay_s: int = 5
    load: str = "disabled"  # repl-diskless-load; "flush" stands for the server's word
    is_dual_channel: bool = False  # ignored by Redis
    needs_full_coverage: bool = True
    # What is wrong in the shard of s0: "no-failover", "small-memory", "newer-version", "setting",
    # "lost-keys" or "rejects-writes" on the replica `unfit`, or "min-replicas" on all its servers.
    handicap: str = ""
    unfit: str = ""

    def __str__(self) -> str:
        return " ".join(f"{name}={value}" for name, value in self._asdict().items()
                        if value != self._field_defaults[name]) or "defaults"


def draw(rng: random.Random, replicas: int, faults: typing.Sequence[Fault],
         has_handicaps: bool) -> Settings:
    syncs = any(fault.kind == "full-sync" for fault in faults)
    lagging = {fault.target for fault in faults if fault.kind == "lag"}
    names = ["s3", "s6"][:replicas]
    others = [name for name in names if name not in lagging]
    handicap = weighted(rng, {"": 3 if lagging and others else 12, "no-failover": 3,
                              "small-memory": 3, "newer-version": 1.5, "min-replicas": 0.5,
                              "setting": 5, "lost-keys": 2, "rejects-writes": 2})
    if not has_handicaps and handicap != "setting":  # a different setting keeps the lease
        handicap = ""
    return Settings(
        replicas=replicas,
        persistence=weighted(rng, {"none": 1.5, "rdb": 2, "aof": 12 if syncs else 4.5,
                                   "aof-always": 2}),
        policy=rng.choice(("noeviction", "allkeys-lru", "allkeys-lru", "volatile-lru")),
        has_maxmemory=rng.random() < 0.4,
        is_diskless=rng.random() < (0.95 if syncs else 0.85),
        sync_delay_s=0 if rng.random() < (0.9 if syncs else 0.4) else 5,
        load=weighted(rng, {"disabled": 3, "on-empty-db": 1, "swapdb": 1,
                            "flush": 15 if syncs else 1}),
        is_dual_channel=rng.random() < 0.2,
        needs_full_coverage=rng.random() < 0.7,
        handicap=handicap,
        unfit=rng.choice(others or names) if handicap not in ("", "min-replicas") else "")


def directives(settings: Settings, version: Version) -> Conf:
    """What every server of that version starts with. The sync delay and the handicap are set
    later, because they would delay or prevent the first sync."""
    maker, number = version
    flush = ("flush-before-load" if maker == "valkey" and number >= (8, 1) else
             "flushdb" if maker == "redis" and number >= (8, 4) else "on-empty-db")
    conf: Conf = {
        **PERSISTENCE[settings.persistence],
        "maxmemory": ROOMY_MEMORY if settings.has_maxmemory else 0,
        "maxmemory-policy": settings.policy,
        "repl-diskless-sync": yes_or_no(settings.is_diskless),
        "repl-diskless-load": flush if settings.load == "flush" else settings.load,
        "cluster-require-full-coverage": yes_or_no(settings.needs_full_coverage),
        "cluster-allow-replica-migration": "no",
        # With so little data, these make a save stream out and a loading server answer.
        "rdbcompression": "no"}
    if number >= (7,):
        conf["loading-process-events-interval-bytes"] = 16384
    if maker == "valkey":
        conf["dual-channel-replication-enabled"] = yes_or_no(settings.is_dual_channel)
    return conf


def yes_or_no(value: bool) -> str:
    return "yes" if value else "no"
