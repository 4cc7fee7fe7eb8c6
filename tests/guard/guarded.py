"""A cluster of real servers with guards beside it, each at an address of its own.

Everything runs in a network namespace that the file makes for itself (alone()), so
that ports never collide and rules between two addresses cut what hosts would lose.
Server i is 127.0.1.I+1:700I, guard g is 127.0.2.G+1:710G. Clients come from 127.0.0.1.

The servers start from a nodes.conf in which the cluster is formed already: a shard has
a master and its replicas, masters first in the list.

Environment:
    HS_GUARD_MODE  monitor (default): the guards stay outside the cluster; member: they join it
    HS_GUARDS=0    no guards, which shows what a situation costs with the servers alone
"""
import binascii
import contextlib
import os
import pathlib
import re
import shutil
import socket
import ssl
import sys
import time
import typing
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests" / "interop"), str(ROOT / "tools")]
import formed  # noqa: E402  (after the path it is found on)
import harness  # noqa: E402
import process  # noqa: E402
import resp  # noqa: E402
from alone import alone  # noqa: E402

GUARDED = os.environ.get("HS_GUARDS") != "0"
MODE = os.environ.get("HS_GUARD_MODE", "monitor")
FEW = os.environ.get("HS_FEW") == "1"
TIMEOUT_MS = 5000
# The servers alone, with that timeout: 7 to 11 s. An order that was wasted costs 20 s or more.
SERVERS_S = 17.5
BOTH_S = 0.25  # so long two servers take writes for one slot where servers are left alone
SYNC_S = 60
SLOTS = harness.SLOTS

Conf = typing.Dict[str, object]
Test = typing.TypeVar("Test", bound=typing.Callable[..., None])
Case = harness.Case
# Whatever it acknowledged is there after a SIGKILL; "everysec" may keep writes back for 2 s.
DURABLE: Conf = {"appendonly": "yes", "appendfsync": "always"}
SERVER_ADDRESS = r"127\.0\.1\.\d+:70\d\d"

if MODE not in ("monitor", "member"):
    sys.exit(f"HS_GUARD_MODE must be monitor or member, not '{MODE}'")


def slot_of(key: str) -> int:
    tag = re.search(r"\{([^}]+)\}", key)
    return binascii.crc_hqx((tag[1] if tag else key).encode(), 0) % SLOTS


class Client(resp.Client):
    """A connection that somebody else has opened."""

    def __init__(self, sock: socket.socket) -> None:
        self.sock = sock
        self.file = sock.makefile("rb")


class Hosted:
    """What servers and guards share: an address that is theirs alone."""

    host: str
    port: int
    conf: Conf
    tls: typing.Optional[ssl.SSLContext] = None

    def connect(self, timeout: float = 30.0) -> socket.socket:
        sock = socket.create_connection((self.host, self.port), timeout)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if self.tls:
            sock = self.tls.wrap_socket(sock)
        if "requirepass" in self.conf:
            sock.sendall(resp.encode("AUTH", self.conf["requirepass"]))
            if sock.recv(5) != b"+OK\r\n":
                raise ConnectionError("the password is refused")
        return sock

    @property
    def endpoint(self) -> str:
        return f"{self.host}:{self.port}"

    def client(self) -> resp.Client:
        return Client(self.connect())


class Server(Hosted, process.Redis):
    """A Redis or Valkey."""

    def __init__(self, index: int, timeout_ms: int, conf: Conf) -> None:
        self.host = f"127.0.1.{index + 1}"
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
        self._forget_connection()
        at = time.monotonic()
        self.proc.kill()
        self._reap()
        return at

    def reap(self) -> None:
        """It was told to end."""
        self._forget_connection()
        self._reap()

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


class Guard(Hosted, process.Hearsay):
    """A hearsayd that replaces dead masters."""

    def __init__(self, index: int, timeout_ms: int, conf: Conf) -> None:
        self.host = f"127.0.2.{index + 1}"
        own: Conf = {"bind": self.host, "bind-source-addr": self.host,
                     "protected-mode": "no", "guard": "yes", "guard-zone": "abcdefg"[index]}
        super().__init__(f"g{index}", timeout_ms, {**own, **conf}, port=7100 + index)

    def monitor(self, servers: typing.Sequence[Server], guards: typing.Sequence["Guard"]) -> None:
        """From its next start it monitors the servers, and must ask them for their node timeout."""
        self.timeout_ms = 15000
        self.conf |= {"monitor": endpoints(servers[:3]), "join": endpoints(guards)}

    def join(self, servers: typing.Sequence[Server]) -> None:
        """From its next start it is a member of the servers' cluster."""
        self.conf["join"] = endpoints(servers[:3])

    def check(self, verdict: str = "") -> typing.List[str]:
        """The lines of HEARSAY GUARD CHECK that start with `verdict`, such as "BAD"."""
        lines = self.call("HEARSAY", "GUARD", "CHECK").splitlines()
        return [line for line in lines if line.startswith(verdict)]

    def events(self, name: str) -> typing.List[typing.Dict[str, str]]:
        """The fields of each recent event with that name, oldest first."""
        reply = self.call("HEARSAY", "EVENTS", "LAST", 500)
        lines = reply.splitlines() if isinstance(reply, str) else reply
        return [{key: urllib.parse.unquote(value)
                 for key, _, value in (word.partition("=") for word in words if "=" in word)}
                for words in map(str.split, lines) if name in words]

    def says(self) -> typing.Dict[str, str]:
        """HEARSAY GUARD, by field."""
        text = self.call("HEARSAY", "GUARD")
        return dict(line.split(":", 1) for line in text.splitlines() if ":" in line)

    def is_ready(self) -> bool:
        return self.says()["guard_ready"] == "yes"

    def knows(self, shards: int, replicas: int, guards: int) -> bool:
        """Whether it would act for every shard: all masters vote, which they do not just after
        their start, and no replica is new to it."""
        says = self.says()
        return (int(says["guard_shards"]) == int(says["guard_voters_up"]) == shards
                and int(says["guard_guards_up"]) == guards
                and (not replicas or says["guard_shards_without_candidate"] == "0"))

    def told(self) -> int:
        """How many servers it has told to take over since it started."""
        return int(self.says()["guard_told"])


class Guarded(harness.Cluster):
    """shards masters with so many replicas each, in sync and served, and guards."""

    def __init__(self, case: typing.Any, shards: int = 3, replicas: int = 1, guards: int = 3,
                 timeout_ms: int = TIMEOUT_MS, conf: typing.Optional[Conf] = None,
                 guard_conf: typing.Optional[Conf] = None, mode: str = MODE) -> None:
        self.case, self.timeout_ms, self.mode = case, timeout_ms, mode
        self.servers = [Server(i, timeout_ms, conf or {}) for i in range(shards * (1 + replicas))]
        self.masters, self.replicas = self.servers[:shards], self.servers[shards:]
        self.conf = conf or {}
        self.size = shards  # the masters with slots, which scaling changes
        for i, server in enumerate(self.servers):
            server.shard = i % shards
        self.guards = [Guard(i, timeout_ms, guard_conf or {})
                       for i in range(guards if GUARDED else 0)]
        for guard in self.guards:
            if mode == "monitor":
                guard.monitor(self.servers, self.guards)
            else:
                guard.join(self.servers)
        self.nodes = [*self.servers, *self.guards]
        case.owned_nodes += self.nodes

    # ---- beginning ----

    def start(self, ready: bool = True) -> "Guarded":
        """ready: whether the guards are to be."""
        members = [formed.Member(s.address, s.shard) for s in self.servers]
        for server, member in zip(self.servers, members):
            server.nodes_conf.write_text(formed.nodes_conf(members, member))
            server.start(wait=False)
        for server in self.servers:
            server.wait_ready()
        self.wait_whole()
        for guard in self.guards:
            guard.start(wait=False)
        for guard in self.guards:
            guard.wait_ready()
        if ready:
            self.wait_guards()
        return self

    def is_whole(self) -> bool:
        return all(s.info()["cluster_state"] == "ok" and s.in_sync() and s.can_start_again()
                   for s in self.servers)

    def guards_ready(self) -> bool:
        # A promoted replica needs min-replicas-to-write replicas of its own.
        spare = len(self.replicas) - len(self.masters) * int(
            str(self.conf.get("min-replicas-to-write", 0)))
        return all(g.is_ready() and g.knows(self.size, spare, len(self.guards))
                   for g in self.guards)

    def wait_whole(self) -> None:
        self.wait(self.is_whole, SYNC_S, "all slots are served and all replicas are in sync")

    def wait_streaming(self) -> None:
        """Waits until every replica has what its master has now. After a diskless sync the link is
        up, but the master may send nothing until the replica's next ACK, a second later."""
        offsets = {s.id: s.offset() for s in self.servers}
        self.wait(lambda: all(s.offset() >= offsets.get(s.me().master, 0) for s in self.servers),
                  SYNC_S, "all replicas have caught up")

    def wait_guards(self) -> None:
        self.wait(self.guards_ready, SYNC_S, "the guards are ready")

    def at_once_s(self) -> float:
        """Sooner than that no server even suspects another."""
        return self.timeout_ms / 1000 if GUARDED else SERVERS_S

    # ---- parts ----

    def shard(self, index: int) -> typing.List[Server]:
        return [s for s in self.servers if s.shard == index]

    def span(self, shard: int) -> typing.Tuple[int, int]:
        return formed.span(shard, len(self.masters))

    def key(self, shard: int, word: str = "") -> str:
        """A key of that shard; keys with other words are in the same slot."""
        first, last = self.span(shard)
        tag = next(str(n) for n in range(SLOTS) if first <= slot_of(str(n)) <= last)
        return f"{{{tag}}}{word}"

    def master(self, shard: int) -> Server:
        """Who owns the shard, as soon as all living servers say the same."""
        return self.owner(self.key(shard))

    def owner(self, key: str) -> Server:
        """The master of the key's slot, as soon as all running servers name the same one."""
        slot = slot_of(key)

        def agreed() -> typing.Optional[Server]:
            named = {i for s in self.servers if s.alive() and not s.paused
                     for i, node in s.view().items() if owns(node, slot)}
            return next(s for s in self.servers if s.id in named) if len(named) == 1 else None
        return typing.cast(Server, self.wait(agreed, 10, f"all name one master of slot {slot}"))

    def replicas_of(self, master: Server) -> typing.List[Server]:
        """By the servers' own word."""
        return [s for s in self.servers if s.alive() and s.me().master == master.id]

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
        self.wait(lambda: all(any(re.search(pattern, line) for line in g.check(verdict))
                              for g in self.guards if g.alive()),
                  30, f"GUARD CHECK has a line '{verdict} ... {pattern}'")

    def settle(self, seconds: float) -> None:
        """Lets it be for a while: a guard's mistakes need time to show."""
        time.sleep(seconds)


class Run:
    """Owns the processes of a cluster outside a test case, and ends them."""

    def __init__(self) -> None:
        self.owned_nodes: typing.List[process.Node] = []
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


def owns(view: process.NodeView, slot: int) -> bool:
    for span in view.slots:
        first, _, last = span.partition("-")
        if int(first) <= slot <= int(last or first):
            return True
    return False


def tell(what: str) -> None:
    """A measured line, for whoever reads the run."""
    print(f"\n  = {what}", flush=True)


def few(test: Test) -> Test:
    """Marks what `tools/dev test` runs too (HS_FEW=1)."""
    setattr(test, "few", True)
    return test


def names(module: object) -> typing.List[str]:
    """Class.test of all that the module has, or of the marked ones."""
    found = []
    for case in vars(module).values():
        if isinstance(case, type) and issubclass(case, Case) and case is not Case:
            found += [f"{case.__name__}.{name}" for name in vars(case) if name.startswith("test_")
                      and (not FEW or hasattr(vars(case)[name], "few"))]
    return found


def main() -> None:
    """Runs the file's tests."""
    alone()
    if len(sys.argv) == 1:
        sys.argv += names(sys.modules["__main__"])
    harness.main()
