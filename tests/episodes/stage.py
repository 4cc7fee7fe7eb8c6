"""The cluster of one side. Every server and every guard has a host, which is a network namespace.
The control has the same hosts, and no hearsayd."""
import itertools
import pathlib
import random
import typing

import lib
import settings
from episode import KEYS, SHARDS, Episode, Setup
from lib import network
from lib.guard import differences, lab, nodes, shards
from lib.guard.guarded import formed, process  # noqa: F401

GUARDS = 3
VALUE_BYTES = 2000
# The keys and their copy in the replication backlog need about 2.3 MB.
SMALL_BYTES = 1900000
READY_S = 40
# Small socket buffers let a burst of one megabyte leave a stalled replica behind.
SOCKET_BUFFERS = "4096 32768 65536"


def tag(shard: int, number: int) -> str:
    """The shard's hash tag with that number. Different tags are in different slots."""
    first, last = formed.span(shard, SHARDS)
    tags = (f"{{{n}}}" for n in itertools.count() if first <= lib.slot_of(str(n)) <= last)
    return next(itertools.islice(tags, number, None))


LOG_TAGS = [tag(shard, 0) for shard in range(SHARDS)]  # where the writers write
KEYS_TAG = tag(0, 1)  # where the keys are; resharding moves this slot
KEYS_SLOT = lib.slot_of(KEYS_TAG)


class Stage(shards.Shards):
    def __init__(self, run: nodes.Run, episode: Episode, setup: Setup, with_hearsay: bool) -> None:
        self.episode, self.setup, self.settings = episode, setup, episode.settings
        self.run, self.switch = run, network.Switch()
        self.hosts = {name: self.switch.host() for name in (
            *(f"s{i}" for i in range(2 * SHARDS + self.settings.replicas - 1)),
            *(f"g{i}" for i in range(GUARDS)), "app")}
        self.servers = [self._server(name) for name in self.hosts if name[0] == "s"]
        self.masters = self.servers[:SHARDS]
        self.guards = [self._guard(i) for i in range(GUARDS if with_hearsay else 0)]
        self.agents = [self._agent(s) for s in self.servers if with_hearsay and episode.has_agents]
        self.nodes = [*self.agents, *self.guards, *self.servers]
        run.owned_nodes += self.nodes

    def _server(self, name: str) -> lab.LabRedis:
        binary, place = self.setup.server, self.hosts[name]
        if self.settings.handicap == "newer-version":
            older, newer = sorted((binary, self.setup.other_server), key=nodes.version_of)
            binary = newer if name == self.settings.unfit else older
        version = nodes.version_of(binary)
        server = lab.LabRedis(int(name[1:]), place, lab.SERVER_PORT, {
            "bind": f"{place.address} 127.0.0.1",
            "cluster-node-timeout": self.setup.node_timeout_ms,
            **settings.directives(self.settings, version)})
        server.binary = binary
        if (self.settings.handicap, self.settings.unfit) == ("rejects-writes", name):
            server.conf["rename-command"] = "APPEND UNKNOWN"
        with place.entered():
            for direction in "rw":
                pathlib.Path(f"/proc/sys/net/ipv4/tcp_{direction}mem").write_text(SOCKET_BUFFERS)
        return server

    def _hearsayd(self, name: str, place: network.Host, conf: nodes.Conf) -> lab.LabHearsayd:
        guards = (lab.endpoint(self.hosts[f"g{i}"], lab.HEARSAY_PORT) for i in range(GUARDS))
        node = lab.LabHearsayd(name, place, {"join": " ".join(guards), "reactors": 1, **conf})
        node.binary = self.setup.hearsayd
        return node

    def _guard(self, index: int) -> lab.LabHearsayd:
        return self._hearsayd(f"g{index}", self.hosts[f"g{index}"], {
            "guard": "yes", "guard-zone": "abc"[index], "monitor": nodes.endpoints(self.masters),
            **self.setup.guard_directives(self.episode)})

    def _agent(self, server: lab.LabRedis) -> lab.LabHearsayd:
        return self._hearsayd(f"a{server.name[1:]}", server.place, {
            "agent-for": server.port, "agent-fence": "nftables", **self.setup.agent_conf})

    def named(self, names: str) -> typing.List[typing.Any]:
        """The processes of a fault's target. The control has no guards and no agents."""
        return [node for node in self.nodes if node.name in names.split(",")]

    def start(self) -> "Stage":
        super().start()
        empty_bytes = int(self.masters[0].fields("memory")["used_memory"])
        for number in range(KEYS):
            self.masters[0].call("SET", f"{KEYS_TAG}{number}", "x" * VALUE_BYTES)
        self.wait_streaming()
        for server in self.servers:
            server.configure("repl-diskless-sync-delay", self.settings.sync_delay_s)
        if self.settings.persistence != "none":
            self._save()
        self._apply_handicap(empty_bytes)
        for node in (*self.guards, *self.agents):
            node.start(wait=False)
        for node in (*self.guards, *self.agents):
            node.wait_ready()
        self.wait(lambda: all(map(self._is_ready, self.guards)), READY_S, "the guards are ready")
        if self.settings.handicap == "rejects-writes":
            for number in range(KEYS // 2):
                self.masters[0].call("DEL", f"{KEYS_TAG}{number}")
                self.masters[0].call("APPEND", f"{KEYS_TAG}{number}", "x" * VALUE_BYTES)
        return self

    def _save(self) -> None:
        """A server answers while it loads a snapshot, which is also the base of a rewritten AOF."""
        def is_idle() -> bool:
            return all(s.fields("persistence")["aof_rewrite_in_progress"] == "0"
                       for s in self.shard(0))

        self.wait(is_idle, READY_S, "the replicas have written their first AOF")
        for server in self.shard(0):
            server.call("SAVE" if self.settings.persistence == "rdb" else "BGREWRITEAOF")
        self.wait(is_idle, READY_S, "the AOFs are rewritten")

    def _apply_handicap(self, empty_bytes: int) -> None:
        handicap = self.settings.handicap
        for server in self.shard(0) if handicap == "min-replicas" else []:
            server.configure("min-replicas-to-write", 1)
        for replica in self.named(self.settings.unfit):
            if handicap == "no-failover":
                replica.configure("cluster-replica-no-failover", "yes")
            elif handicap == "small-memory":
                replica.configure("maxmemory", empty_bytes + SMALL_BYTES)
            elif handicap == "setting":
                differences.change_any(replica, random.Random(self.episode.seed))
            elif handicap == "lost-keys":
                replica.call("CONFIG", "SET", "replica-read-only", "no")
                replica.call("FLUSHALL")
                replica.call("CONFIG", "SET", "replica-read-only", "yes")

    def _is_ready(self, guard: lab.LabHearsayd) -> bool:
        says = guard.says()
        is_fenced = any(agent.conf["agent-fence"] != "no" for agent in self.agents)
        return (guard.is_ready() and guard.knows(SHARDS, 0, GUARDS)
                and int(says["guard_shards_without_candidate"]) <= bool(self.settings.handicap)
                and (not is_fenced or int(says["guard_masters_leased"]) == SHARDS))
