"""A cluster in which every kind of node has a part: servers with data and their replicas, one
of another version, hearsayds with slots and as replicas, a watcher, and guards.

Only servers of one version have keys, since an older one cannot read a newer one's. What holds
no key may go to anybody.
"""
import random
import re
import shutil
import time
import typing

from lib import own_network, resp
from lib.interop import harness
from lib.interop import process

TIMEOUT_MS = 2000
SLOTS = harness.SLOTS
DATA_SLOTS = SLOTS * 3 // 4  # keys are below; what is above moves between all kinds
REST_S = 45
STEADY_S = 1.0
PEERS = process.ROOT / "peers"
OLDEST = (7, 0)  # Redis 6.2 lacks bind-source-addr and host names
Conf = typing.Dict[str, object]
# What a server logs when a peer's message is not as it should be, or when it ends itself.
BAD_MESSAGE = re.compile(
    r"bad message|invalid (packet|message|node|length)|unknown packet|gossip count|"
    r"received .* (packet|extension|message) (of|with) .*(invalid|unknown|exceed)|"
    r"unaligned|does not match|BUG REPORT|ASSERTION|assertion|stack trace|sanitizer", re.I)

REFUSED = ("core_gossip_refused", "core_epochs_refused", *(f"net_wire_{what}" for what in (
    "signature", "short", "too_long", "version", "light_type", "length", "count", "payload")))

ALARMS = [f"watch_{what}_now" for what in (
    "split", "equal_epochs", "sub_replica", "twin", "one_way")]


def stock(binary: str) -> typing.Type[process.Redis]:
    """The class of one server."""
    maker, version = process.version_of(binary)
    return type("Stock", (process.Redis,), {"binary": binary, "maker": maker, "version": version})


def stock_servers() -> typing.List[str]:
    """The one the tests run with, first, and those that `tools/dev peers` has brought."""
    peers = map(str, sorted(PEERS.glob("*/*-server")))
    return [process.Redis.binary, *(p for p in peers if process.version_of(p)[1] >= OLDEST)]


def may_mix(one: str, other: str) -> bool:
    """Redis 8.0 tells a secret where Valkey tells its address, and so each ruins the other's
    views, whatever else is in the cluster."""
    new_redis = [process.version_of(s) >= ("redis", (8,)) and process.version_of(s)[0] == "redis"
                 for s in (one, other)]
    makers = {process.version_of(s)[0] for s in (one, other)}
    return not (any(new_redis) and "valkey" in makers)


def slots_of(view: process.NodeView) -> typing.Iterator[int]:
    for words in view.slots:
        first, _, last = words.partition("-")
        yield from range(int(first), int(last or first) + 1)


def masters_in(view: typing.Dict[str, process.NodeView]) -> typing.Dict[str, str]:
    return {i: seen.master for i, seen in view.items()}


class Mixed(harness.Cluster):
    """data: the server that holds keys; other: one that holds none. With stock_only a stock
    server plays each hearsayd: what fails then too is no fault of ours."""

    def __init__(self, case: typing.Any, data: str, other: str, guards: int = 3,
                 stock_only: bool = False, conf: typing.Optional[Conf] = None) -> None:
        self.case, self.timeout_ms, self.first = case, TIMEOUT_MS, None
        self.conf: Conf = {"appendonly": "yes", "appendfsync": "always",
                           "auto-aof-rewrite-percentage": 0, **(conf or {})}
        self.stock_only = stock_only
        self.without_shards = {s for s in (data, other)
                               if process.version_of(s) < ("redis", (7, 2))}
        kinds = {"s": stock(data), "o": stock(other), "h": process.Hearsay, "w": process.Hearsay,
                 "g": process.Hearsay}
        if stock_only:
            kinds.update({"h": kinds["s"], "w": kinds["s"], "g": kinds["s"]})
        own: typing.Dict[str, Conf] = {"w": {"cluster-watch-only": "yes"}, "g": {"guard": "yes"}}
        self.hosts: typing.Dict[str, str] = {}
        self.hosts_n = 0
        self.kinds, self.own = kinds, {} if stock_only else own
        self.masters = [self.make(name) for name in ("s0", "s1", "s2", "h0", "h1", "o0")]
        self.replicas = [self.make(name) for name in ("s3", "s4", "s5", "h2", "h3")]
        others = [self.make(name) for name in ("w0", *(f"g{i}" for i in range(guards)))]
        self.nodes = [*self.masters, *self.replicas, *others]
        self.outside = [self.make(name) for name in ("s6", "h4")]  # not members, not even started
        self.log_read: typing.Dict[str, int] = {}

    def make(self, name: str) -> process.InteropNode:
        """Its peers know it by an address of its own; clients come from 127.0.0.1 to there."""
        node = self.kinds[name[0]](name, self.timeout_ms, {
            **self.conf, "protected-mode": "no", "enable-debug-command": "yes",
            "unixsocket": lambda n: n.dir / "sock", **self.own.get(name[0], {})})
        self.settle(node, self.new_host())
        self.case.owned_nodes.append(node)
        return node

    def new_host(self) -> str:
        self.hosts_n += 1
        return f"127.0.1.{self.hosts_n}"

    def settle(self, node: process.InteropNode, host: str) -> None:
        """From its next start on it is there."""
        self.hosts[node.name] = host
        node.conf.update({"bind": f"{host} 127.0.0.1", "bind-source-addr": host,
                          "cluster-announce-ip": host})

    @property
    def guards(self) -> typing.List[process.InteropNode]:
        return [] if self.stock_only else [n for n in self.nodes if n.name[0] == "g"]

    def all(self) -> typing.List[process.InteropNode]:
        return [*self.nodes, *self.outside]

    def spreads_host_name(self, node: process.InteropNode) -> bool:
        """A later stock server sends no host name to a Redis 7.0 that has none of its own. A
        hearsayd with slots may continue as a stock server."""
        kind = self.kinds["s" if node.name[0] == "h" else node.name[0]]
        return (not self.without_shards or kind.binary in self.without_shards
                or kind is process.Hearsay)

    # ---- beginning ----

    def start(self, rng: random.Random) -> str:
        """Forms it; in words how. Epochs may be equal and claims overlap, as they do when
        clusters meet that were others before; nobody loses a slot that is to have keys."""
        for n in self.nodes:
            n.start(wait=False)
        for n in self.nodes:
            n.wait_ready()
        epochs = rng.choice(("their own", "the same", "no"))
        if epochs != "no":
            for i, n in enumerate(self.masters):
                n.call("CLUSTER", "SET-CONFIG-EPOCH", i + 1 if epochs == "their own" else 7)
        data, rest = self.masters[:3], self.masters[3:]
        more = rng.choice((0, 0, 500, SLOTS))
        for group, begin, end in ((data, 0, DATA_SLOTS), (rest, DATA_SLOTS, SLOTS)):
            for i, n in enumerate(group):
                last = begin + (i + 1) * (end - begin) // len(group) - 1
                n.add_slots(begin + i * (end - begin) // len(group),
                            last if group is data else min(last + more, SLOTS - 1))
        for n in self.nodes[1:]:
            one, other = rng.sample((self.nodes[0], n), 2)
            self.meet_one(one, other)
        self.rest("they met")
        for replica, master in zip(self.replicas, ("s0", "s1", "s2", "h0", "s0")):
            replica.text("CLUSTER", "REPLICATE", self.node(master).id)
        self.rest("it was formed")
        return f"{epochs} epochs, {more} slots claimed twice"

    def meet_one(self, one: process.InteropNode, other: process.InteropNode) -> str:
        return str(one.text("CLUSTER", "MEET", self.hosts[other.name], other.port, other.cport))

    # ---- rest ----

    def rest(self, after: str) -> None:
        """Waits until nothing is left to be done, and for a while stays so."""
        last, since = [""], [time.monotonic()]

        def reached() -> bool:
            try:
                last[0] = self.unrest()
            except (OSError, resp.Error, KeyError) as e:
                last[0] = f"a node does not answer: {e!r}"
            if last[0]:
                since[0] = time.monotonic()
            return time.monotonic() - since[0] > STEADY_S
        try:
            self.wait(reached, REST_S, f"the cluster is at rest after {after}")
        except AssertionError as e:
            raise AssertionError(f"no rest after {after}: {last[0]}\n{e}\n--- differences\n"
                                 f"{harness.differences(self.nodes)}") from None

    def unrest(self) -> str:
        """What is not yet as it must be in the end, in words, or an empty string. Watchers and
        guards call themselves what keeps redis-cli away from them; and stock servers do not
        lower the epoch that a node without slots had from its master."""
        views = {n.name: n.view() for n in self.nodes}
        ids = {n.id: n.name for n in self.nodes}
        for name, view in views.items():
            if view.keys() != ids.keys():
                missing = [ids[i] for i in ids.keys() - view.keys()]
                return f"{name} misses {missing} and knows {list(view.keys() - ids.keys())} besides"
        first = views[self.nodes[0].name]
        for name, view in views.items():
            for i, seen in view.items():
                same = seen._replace(epoch=first[i].epoch) if not seen.slots else seen
                if same != first[i] and not (name[0] in "wg" and ids[i] == name):
                    return f"{name} and {self.nodes[0].name} differ about {ids[i]}"
        return (self._disorder(first, ids) or self._strangeness(ids)
                or next(filter(None, map(self._busy, self.nodes)), ""))

    def _strangeness(self, ids: typing.Dict[str, str]) -> str:
        """Who has another name for a host or for a shard than others. Redis 7.0 has none for
        shards, so everybody makes up one for each master of that version."""
        told: typing.Dict[typing.Tuple[str, str], typing.Tuple[str, str]] = {}
        shards: typing.Dict[str, str] = {}
        older = {n.id for n in self.nodes if n.binary in self.without_shards}
        for n in self.nodes:
            n.call("CLUSTER", "SAVECONFIG")
            for line in n.nodes_conf.read_text().splitlines():
                words = line.split(" ")
                if words[0] not in ids or ids[words[0]] == n.name and n.name[0] in "wg":
                    continue
                nameless = {words[0], words[3]} & older
                _, host, *more = [*words[1].split(","), ""]
                found = {"host": host, "shard": next(
                    (m[9:] for m in more if m.startswith("shard-id=")), "")}
                for what, name in found.items():
                    if what == "shard" and (not name or nameless):
                        continue
                    known = told.setdefault((words[0], what), (name, n.name))
                    if known[0] != name:
                        return (f"{ids[words[0]]}'s {what} is {name!r} for {n.name}, {known[0]!r}"
                                f" for {known[1]}")
                if found["shard"] and words[3] != "-" and not nameless:
                    shards[words[0]] = words[3]
        for replica, master in shards.items():
            if told[replica, "shard"][0] != told[master, "shard"][0]:
                return f"{ids[replica]} is not of the shard of {ids[master]}"
        return ""

    @staticmethod
    def _disorder(view: typing.Dict[str, process.NodeView], ids: typing.Dict[str, str]) -> str:
        """What is wrong with what all agree on."""
        owner: typing.Dict[int, str] = {}
        epochs: typing.Dict[int, str] = {}
        for i, seen in view.items():
            if seen.flags - {"nofailover"} not in ({"master"}, {"slave"}):
                return f"{ids[i]} is {set(seen.flags)}"
            if seen.master != "-" and "master" not in view[seen.master].flags:
                return f"{ids[i]} is the replica of a replica"
            if "master" in seen.flags and seen.slots:
                if seen.epoch in epochs:
                    return f"{ids[i]} and {epochs[seen.epoch]} share an epoch"
                epochs[seen.epoch] = ids[i]
            for slot in slots_of(seen):
                if slot in owner:
                    return f"slot {slot} is of {ids[i]} and {owner[slot]}"
                owner[slot] = ids[i]
        return "" if len(owner) == SLOTS else f"{SLOTS - len(owner)} slots have no owner"

    def _busy(self, node: process.InteropNode) -> str:
        lines = node.call("CLUSTER", "NODES").splitlines()
        if any(line.split(" ")[7] != "connected" for line in lines):
            return f"{node.name} has a link that is down"
        if any("[" in line for line in lines):
            return f"{node.name} has open slots"
        if node.info()["cluster_state"] != "ok":
            return f"{node.name} says the cluster is not ok"
        if node.binary == process.Hearsay.binary:
            alarms = [k for k, v in node.server_info().items() if k in ALARMS and v != "0"]
            if alarms:
                return f"{node.name} still warns of {alarms}"
        if node.name[0] == "s" and node.me().master != "-":
            master = next(n for n in self.nodes if n.id == node.me().master)
            if master.name[0] == "s" and node.server_info()["master_link_status"] != "up":
                return f"{node.name} is not in sync"
        return ""

    # ---- what is left behind ----

    def complaints(self) -> typing.List[str]:
        """What logs say since the last time of peers' messages and of crashes, and what hearsayds
        refused to read."""
        found = []
        for n in self.nodes:
            if n.binary == process.Hearsay.binary:
                found += [f"{n.name}: {name} is {count}" for name, count in n.server_info().items()
                          if name in REFUSED and count != "0"]
        for n in self.all():
            path = n.dir / "log"
            if not path.exists():
                continue
            text = path.read_text(errors="replace")
            since, self.log_read[n.name] = self.log_read.get(n.name, 0), len(text)
            found += [f"{n.name}: {line}" for line in text[since:].splitlines()
                      if BAD_MESSAGE.search(line)]
        return found

    def reread(self, node: process.InteropNode, kind: typing.Type[process.InteropNode]) -> str:
        """Whether a server of that kind makes the same of a node's file: it is started on a copy,
        in a network where it reaches nobody. What differs from what all say, or an empty string."""
        reader = kind(f"{node.name}-read", self.timeout_ms,
                      {"unixsocket": lambda n: n.dir / "sock"}, port=node.port)
        reader.inside = own_network() or ()
        wanted = None
        # A replica may move at any time, and the two nodes hear of that at different times.
        while wanted != self.nodes[0].view() or masters_in(wanted) != masters_in(node.view()):
            wanted = self.nodes[0].view()
            node.call("CLUSTER", "SAVECONFIG")
            shutil.copy(node.nodes_conf, reader.nodes_conf)
        text = reader.nodes_conf.read_text()
        reader.client = lambda: resp.Client.unix(reader.dir / "sock", reader.start_s)
        try:
            found = reader.start().view()
        finally:
            said = reader.log_tail(8)
            reader.close()
        if found.keys() != wanted.keys():
            return f"{reader.binary} reads {len(found)} nodes of {len(wanted)}\n{text}\n{said}"
        for i, seen in found.items():
            if (seen.flags - {"fail?", "fail"}, seen.master, seen.slots) != (
                    wanted[i].flags, wanted[i].master, wanted[i].slots) or (
                        seen.slots and seen.epoch != wanted[i].epoch):
                return f"{reader.binary} reads {seen}\nof {wanted[i]}\n{text}\n{said}"
        return ""
