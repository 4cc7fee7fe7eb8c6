"""Whoever gives orders to a cluster, and the orders about slots."""
import contextlib
import random
import re
import subprocess
import time
import typing

import lib
from lib import resp
from lib.interop import process
from mixed import DATA_SLOTS, Mixed, slots_of
from writes import data_keys, slot_of

Told = typing.Optional[str]
Node = process.InteropNode


def gist(said: str) -> str:
    """What redis-cli complained of, without colours."""
    lines = [re.sub(r"\x1b\[[0-9;]*m", "", line) for line in said.splitlines()]
    return "; ".join([x for x in lines if re.search(r"ERR|\*\*\*|failed", x)][-2:])[:300]


class Nobody(Exception):
    """There is no node with which that could be done just now."""


class Operator:
    """Plays orders, tells what was done and when, and knows who there is."""

    def __init__(self, cluster: Mixed, rng: random.Random,
                 story: typing.Optional[typing.List[str]] = None) -> None:
        self.c, self.rng = cluster, rng
        self.shard: typing.Optional["subprocess.Popen[str]"] = None  # a reshard that still runs
        self.key_slots = {slot_of(key) for key in data_keys()}
        self.story: typing.List[str] = story if story is not None else []
        self.begun = time.monotonic()
        self.walled = False

    def play(self, orders: typing.Sequence[typing.Callable[..., Told]]) -> None:
        """One of these that can be given now."""
        for order in self.rng.sample(orders, len(orders)):
            at = time.monotonic() - self.begun
            try:
                told = order(self)
            except Nobody:
                continue
            except (OSError, resp.Error, KeyError) as e:
                told = f"{order.__name__} was cut short: {e!r}"
            if told:
                self.tell(told, at)
                return

    def tell(self, what: str, at: typing.Optional[float] = None) -> None:
        at = time.monotonic() - self.begun if at is None else at
        self.story.append(f"{at:6.2f} s  {what}")

    # ---- who there is ----

    def up(self) -> typing.List[Node]:
        return [n for n in self.c.nodes if n.alive() and not n.paused]

    def pick(self, nodes: typing.Iterable[Node]) -> Node:
        found = sorted(nodes, key=lambda n: n.name)
        if not found:
            raise Nobody
        return self.rng.choice(found)

    def view(self) -> typing.Dict[str, process.NodeView]:
        return self.up()[0].view()

    def owners(self, view: typing.Dict[str, process.NodeView]) -> typing.List[Node]:
        return [n for n in self.up() if n.id in view and view[n.id].slots]

    def spare(self, view: typing.Dict[str, process.NodeView]) -> typing.List[Node]:
        """Whom nobody would miss: no slots, no replicas, no watcher, no guard."""
        followed = {v.master for v in view.values()} | {n.me().master for n in self.up()}
        return [n for n in self.up() if n.name[0] in "soh" and n.id in view
                and not view[n.id].slots and not n.me().slots and n.id not in followed]

    def has_keys(self, view: process.NodeView) -> bool:
        return not self.key_slots.isdisjoint(slots_of(view))

    def everybody(self, *args: object, but: typing.Sequence[Node] = ()) -> typing.List[str]:
        said = []
        for n in self.up():
            if n not in but:
                try:
                    said.append(f"{n.name}: {n.text(*args)}")
                except OSError as e:
                    said.append(f"{n.name}: {e!r}")
        return [s for s in said if not s.endswith(": OK")]


class Slots(Operator):
    """An order is a method that does one thing from its beginning to its end, as somebody with a
    runbook would, and returns it in words; or None if that cannot be done just now."""

    def free_slots(self) -> typing.Tuple[Node, Node, typing.List[int]]:
        """Some slots without keys, who has them, and who is to."""
        view = self.view()
        source = self.pick(n for n in self.owners(view)
                           if any(s >= DATA_SLOTS for s in slots_of(view[n.id])))
        target = self.pick(n for n in self.masters(view) if n is not source)
        slots = [s for s in slots_of(view[source.id]) if s >= DATA_SLOTS]
        first = self.rng.randrange(len(slots))
        return source, target, slots[first:first + self.rng.choice((1, 5, 200))]

    def masters(self, view: typing.Dict[str, process.NodeView]) -> typing.List[Node]:
        return [n for n in self.up() if n.name[0] in "soh" and n.id in view
                and "master" in view[n.id].flags]

    def has_inherited_epoch(self, node: Node) -> bool:
        """A replica announces its master's epoch, and returns to its own epoch after a reset.
        Stock servers keep the higher epoch, and ADDSLOTS does not raise the node's epoch."""
        own = node.me().epoch
        views = (n.view() for n in self.up())
        return any(view[node.id].epoch > own for view in views if node.id in view)

    def assign(self) -> Told:
        """Slots are taken from one and given to another, without a migration. With all nodes up:
        a Valkey 9.1 that was down while its owner gave a slot away, and then became a replica,
        leaves that slot with the replica for good."""
        if self.busy() or len(self.up()) != len(self.c.nodes):
            return None
        source, target, slots = self.free_slots()
        if self.has_inherited_epoch(target):
            return None
        said = [source.text("CLUSTER", "DELSLOTS", *slots)]
        said += self.everybody("CLUSTER", "DELSLOTS", *slots, but=[source])
        given = target.text("CLUSTER", "ADDSLOTS", *slots)

        def give_again() -> bool:  # it has heard of the old owner in between
            nonlocal given
            target.text("CLUSTER", "DELSLOTS", *slots)
            given = target.text("CLUSTER", "ADDSLOTS", *slots)
            return given == "OK"
        with contextlib.suppress(lib.TimedOut):
            lib.wait_until(lambda: given == "OK" or give_again(), 2)
        return (f"{len(slots)} slots from {slots[0]} are taken from {source.name} and given to"
                f" {target.name}: {said[0]}, {given}")

    def move(self) -> Told:
        """A slot without keys by hand, SETSLOT by SETSLOT; not all are told."""
        if self.busy():
            return None
        source, target, slots = self.free_slots()
        slot = slots[0]
        said = [target.text("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id),
                source.text("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id)]
        told = [target, source]
        if self.rng.random() < 0.5:
            told += [n for n in self.masters(self.view()) if n not in told]
        time.sleep(self.rng.choice((0, 0.3)))
        said += [n.text("CLUSTER", "SETSLOT", slot, "NODE", target.id) for n in told]
        return f"slot {slot} moves from {source.name} to {target.name}: {', '.join(said)}"

    def reshard(self) -> Told:
        """By redis-cli, while other things go on."""
        if self.busy():
            return None
        view = self.view()
        source = self.pick(self.owners(view))
        target = self.pick(n for n in self.masters(view) if n is not source and (
            not self.has_keys(view[source.id]) or n.name[0] == source.name[0] == "s"))
        entry, count = self.pick(self.up()), self.rng.choice((1, 20, 150))
        self.shard = lib.spawn(
            process.CLI, "--cluster", "reshard", f"127.0.0.1:{entry.port}", "--cluster-from",
            source.id, "--cluster-to", target.id, "--cluster-slots", count, "--cluster-yes",
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
        return f"redis-cli moves {count} slots from {source.name} to {target.name}"

    def busy(self) -> bool:
        return self.shard is not None and self.shard.poll() is None

    def finish(self) -> typing.Optional[str]:
        """Waits for redis-cli; what it complained of."""
        if self.shard is None:
            return None
        try:
            out, _ = self.shard.communicate(timeout=60)
        except subprocess.TimeoutExpired:
            self.shard.kill()
            out, _ = self.shard.communicate()
            out += "\n(it did not end within a minute)"
        status, self.shard = self.shard.returncode, None
        return None if status == 0 else gist(out)
