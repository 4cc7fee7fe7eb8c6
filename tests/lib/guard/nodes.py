"""Servers and hearsayd processes, each at a loopback address of its own.

Their ports are fixed, so a test that uses them needs a network namespace.
"""
import contextlib
import functools
import re
import shutil
import time
import typing
import urllib.parse

from lib.interop import process

Conf = typing.Dict[str, object]

version_of = functools.cache(process.version_of)


class Hosted:
    """What servers and guards share: an address that is theirs alone."""

    host: str
    port: int
    conf: Conf

    @property
    def password(self) -> object:
        return self.conf.get("requirepass")

    @property
    def endpoint(self) -> str:
        return f"{self.host}:{self.port}"


class HostedRedis(Hosted, process.Redis):
    """A Redis or Valkey. Server i listens on 127.0.1.I+1:700I."""

    def __init__(self, index: int, timeout_ms: int, conf: Conf,
                 binary: str = process.Redis.binary) -> None:
        self.host = f"127.0.1.{index + 1}"
        self.binary = binary
        self.maker, self.version = version_of(binary)
        # The sync settings are the defaults since Redis 7.0, except for the delay of 0.
        own: Conf = {"bind": self.host, "loglevel": "notice", "protected-mode": "no",
                     "repl-diskless-sync": "yes"}
        if self.version >= (7,):  # Redis 6.2 connects from its first address and allows DEBUG
            own |= {"bind-source-addr": self.host, "enable-debug-command": "yes"}
        super().__init__(f"s{index}", timeout_ms, {**own, **conf}, port=7000 + index)
        self.shard = 0
        self.address = f"{self.host}:{self.port}@{self.cport}"

    def announce(self, host: str, port: int, cport: int) -> None:
        """Others are to find it there."""
        self.address = f"{host}:{port}@{cport}"
        self.conf.update({"cluster-announce-ip": host, "cluster-announce-port": port,
                          "cluster-announce-bus-port": cport})

    def configure(self, directive: str, value: object) -> None:
        """Sets a directive now and for later starts."""
        self.call("CONFIG", "SET", directive, value)
        self.conf[directive] = value

    def fill(self, key: str, count: int = 2000) -> None:
        """Writes `count` keys with this prefix, which the replicas receive too."""
        self.call("EVAL", "for i = 1, ARGV[1] do redis.call('SET', KEYS[1] .. i, i) end",
                  1, key, count)

    def fork(self, command: str = "BGSAVE", key_us: int = 2000) -> None:
        """Starts a child that saves slowly. It inherits the server's connections, and notices
        the server's death only after every 1,024 keys."""
        self.call("CONFIG", "SET", "rdb-key-save-delay", key_us)
        self.call(command)
        self.call("CONFIG", "SET", "rdb-key-save-delay", 0)

    def die(self) -> float:
        """SIGKILL; the moment of it."""
        at = time.monotonic()
        self.kill()
        return at

    def empty(self) -> None:
        """Stops it and takes its data away; it stays a member."""
        self.stop()
        shutil.rmtree(self.dir / "appendonlydir", ignore_errors=True)
        for name in ("dump.rdb", "appendonly.aof"):
            (self.dir / name).unlink(missing_ok=True)

    def fields(self, section: str = "replication") -> typing.Dict[str, str]:
        text = self.call("INFO", section)
        return dict(line.split(":", 1) for line in text.splitlines() if ":" in line)

    def offset(self) -> int:
        """How much of the stream of writes it has."""
        fields = self.fields()
        return int(fields.get("slave_repl_offset", fields["master_repl_offset"]))

    def in_sync(self) -> bool:
        """A master always is."""
        return self.fields().get("master_link_status", "up") == "up"

    def can_start_again(self) -> bool:
        """Valkey 8.1 crashes at its start on a nodes.conf in which a replica and its master name
        different shards, as they do until these names have spread. Redis 7.0 has none."""
        nodes = [words for words in map(str.split, self.nodes_conf.read_text().splitlines())
                 if len(words) >= 8]
        shards = {words[0]: re.findall(r"shard-id=(\w+)", words[1]) for words in nodes}
        return all(words[3] == "-" or shards[words[0]] == shards[words[3]] for words in nodes)


class Hearsayd(Hosted, process.Hearsay):
    """A hearsayd. Number i listens on 127.0.2.I+1:710I."""

    def __init__(self, index: int, timeout_ms: int, conf: Conf) -> None:
        self.host = f"127.0.2.{index + 1}"
        own: Conf = {"bind": self.host, "bind-source-addr": self.host, "protected-mode": "no"}
        super().__init__(f"g{index}", timeout_ms, {**own, **conf}, port=7100 + index)

    def events(self, name: str) -> typing.List[typing.Dict[str, str]]:
        """The fields of each recent event with that name, oldest first."""
        reply = self.call("HEARSAY", "EVENTS", "LAST", 500)
        lines = reply.splitlines() if isinstance(reply, str) else reply
        return [{key: urllib.parse.unquote(value)
                 for key, _, value in (word.partition("=") for word in words if "=" in word)}
                for words in map(str.split, lines) if name in words]


class Run:
    """Owns the processes of a cluster outside a test case, and ends them."""

    def __init__(self) -> None:
        self.owned_nodes: typing.List[process.InteropNode] = []
        self._cleanups = contextlib.ExitStack()

    def addCleanup(self, cleanup: typing.Callable[[], object]) -> None:
        self._cleanups.callback(cleanup)

    def __enter__(self) -> "Run":
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanups.close()
        odd = process.end(self.owned_nodes)
        if odd:
            raise AssertionError(odd)


def endpoints(nodes: typing.Sequence[Hosted]) -> str:
    return " ".join(node.endpoint for node in nodes)
