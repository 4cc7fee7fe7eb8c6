"""What operators tell a cluster, and what befalls its processes, drawn from a seed.

GENTLE orders may cost no acknowledged write. ROUGH ones are failures, and orders that skip the
vote.
"""
import contextlib
import re
import time
import typing

import lib
from lib.interop import harness
from lib.interop import process
from mixed import Mixed
from slot_orders import Node, Slots, Told, gist


def may_lower_its_epoch(node: Node) -> bool:
    """Redis 7.4 and later can fall back to the epoch of a takeover after they have resolved its
    collision. Stock servers alone then disagree for good (docs/internals/redis-behaviour.md)."""
    if node.binary == process.Hearsay.binary:
        return False
    kind, number = process.version_of(node.binary)
    return kind == "redis" and number >= (7, 4)


class Orders(Slots):
    """All of them."""

    # ---- members ----

    def meet(self) -> Told:
        """Somebody from outside becomes a member: new, or with the id it had."""
        node = self.pick(self.c.outside)
        said = ""
        if not node.alive():
            node.start()
        if node.info()["cluster_known_nodes"] == "1" and self.rng.random() < 0.5:
            epoch = self.rng.randint(1, 40)
            said = f" with epoch {epoch}: {node.text('CLUSTER', 'SET-CONFIG-EPOCH', epoch)}"
        self.c.outside.remove(node)
        one, other = node, self.pick(self.up())
        if self.rng.random() < 0.5:
            one, other = other, one
        said = f"{one.name} meets {other.name}{said}"
        self.c.nodes.append(node)
        self.c.meet_one(one, other)
        return said

    def leave(self) -> Told:
        """As redis-cli's del-node does it; or it is reset first; or nobody resets it."""
        if len(self.up()) != len(self.c.nodes):
            return None  # who is down would know it later, and tell the others
        node = self.pick(self.spare(self.view()))
        if not all(node.id in n.view() and not n.view()[node.id].flags & {"handshake"}
                   for n in self.c.nodes):
            return None
        how = self.rng.choice(("forgotten, then reset", "reset, then forgotten", "stopped"))
        old = node.id
        said = []
        if how == "stopped":
            node.stop()
        elif how.startswith("reset"):
            said.append(node.text("CLUSTER", "RESET", "HARD"))
        self.c.nodes.remove(node)
        said += self.everybody("CLUSTER", "FORGET", old)
        if how.endswith("reset"):  # with its old id nobody would know it for a minute
            said.append(node.text("CLUSTER", "RESET", "HARD"))
        if node.alive():
            node.text("FLUSHALL")  # RESET has emptied it, but not its append-only file
            node.id = node.call("CLUSTER", "MYID")
        else:  # its file still has all members: who starts it again wants it to be new
            node.nodes_conf.unlink()
        self.c.outside.append(node)
        return f"{node.name} leaves: {how} ({', '.join(said)})"

    def reset(self) -> Told:
        """A member forgets all, and is met again."""
        view = self.view()
        if len(self.up()) != len(self.c.nodes):
            return None
        node, old = self.pick(self.spare(view)), ""
        how = self.rng.choice(("SOFT", "HARD"))
        old = node.id
        said = [node.text("CLUSTER", "RESET", how)]
        node.text("FLUSHALL")
        node.id = node.call("CLUSTER", "MYID")
        if node.id != old:
            said += self.everybody("CLUSTER", "FORGET", old, but=[node])
        friend = self.pick(n for n in self.up() if n is not node)
        said.append(self.c.meet_one(friend, node))
        return f"{node.name} is reset {how} and met by {friend.name} ({', '.join(said)})"

    def replicate(self) -> Told:
        view = self.view()
        node = self.pick(self.spare(view))
        master = self.pick(m for m in self.owners(view) if self.may_follow(node, m, view))
        return f"{node.name} follows {master.name}: " + node.text(
            "CLUSTER", "REPLICATE", master.id)

    def may_follow(self, node: Node, master: Node,
                   view: typing.Dict[str, process.NodeView]) -> bool:
        """An older server cannot read what a newer one sends."""
        return master is not node and (
            node.name[0] == "h" or node.name[0] == master.name[0]
            or master.name[0] == "h" and not self.has_keys(view[master.id]))

    # ---- roles ----

    def failover(self, *how: str) -> Told:
        """A replica that has what its master has is told to take over."""
        view = self.view()
        if self.busy() and not how:
            return None  # a replica does not know of slots that are on the move
        node = self.pick(n for n in self.up() if n.id in view and view[n.id].master in view
                         and self.may_lead(n, view))
        return " ".join((node.name, "takes over", *how, node.text("CLUSTER", "FAILOVER", *how)))

    def may_lead(self, node: Node, view: typing.Dict[str, process.NodeView]) -> bool:
        """Keys stay with one kind of server. A master without slots may just have lost them to
        the node's next master."""
        followed = node.me().master
        master = next((n for n in self.c.nodes if n.id == followed), None)
        if master is None or master.id not in view:
            return False
        seen = view[master.id]
        return node.name[0] == master.name[0] or bool(seen.slots) and not self.has_keys(seen)

    def force(self) -> Told:
        return self.failover(self.rng.choice(("FORCE", "TAKEOVER")))

    def switchover(self) -> Told:
        view = self.view()
        guard = self.pick(n for n in self.up() if n in self.c.guards)
        if self.busy():
            return None
        master = self.pick(n for n in self.owners(view) if n.name[0] == "s")
        return f"{guard.name}: " + guard.text(
            "HEARSAY", "GUARD", "SWITCHOVER", master.id)

    def both(self) -> Told:
        """Two replicas of one master, or of two, take over without asking anybody: in one epoch,
        if they are quick."""
        view = self.view()
        able = [n for n in self.up() if n.id in view and view[n.id].master in view
                and self.may_lead(n, view)]
        if len(able) < 2:
            return None
        one, other = self.rng.sample(sorted(able, key=lambda n: n.name), 2)
        if may_lower_its_epoch(min(one, other, key=lambda n: n.id)):
            return None
        said = [n.text("CLUSTER", "FAILOVER", "TAKEOVER") for n in (one, other)]
        return f"{one.name} and {other.name} take over TAKEOVER {said}"

    def housekeeping(self) -> Told:
        node = self.pick(self.up())
        word = self.rng.choice(("BUMPEPOCH", "SAVECONFIG", "FLUSHSLOTS", "INFO"))
        if word == "FLUSHSLOTS" and self.view()[node.id].slots:
            return None
        return f"{node.name} {word}: {str(node.text('CLUSTER', word)).split()[0]}"

    # ---- processes ----

    def restart(self) -> Told:
        """SIGTERM, on which a server waits for its replicas, and a start."""
        if self.busy():
            return None
        node = self.pick(self.up())
        node.stop()
        time.sleep(self.rng.choice((0, 0.2, 1)))
        node.start(wait=False)
        return f"{node.name} is restarted"

    def move_away(self) -> Told:
        """It is started again at another address, as pods are."""
        if self.busy():
            return None
        node = self.pick(self.up())
        node.stop()
        self.c.settle(node, self.c.new_host())
        node.start(wait=False)
        return f"{node.name} is started again at {self.c.hosts[node.name]}"

    def configure(self) -> Told:
        node = self.pick(self.up())
        name, value = self.rng.choice((
            ("cluster-announce-hostname", f"{node.name}.example"),
            ("cluster-announce-hostname", '""'), ("cluster-replica-no-failover", "no"),
            ("cluster-allow-replica-migration", self.rng.choice(("yes", "no")))))
        if name == "cluster-announce-hostname" and not self.c.spreads_host_name(node):
            return None
        node.conf[name] = value
        return f"{node.name} has {name} {value}: " + node.text(
            "CONFIG", "SET", name, value.strip('"'))

    def hold(self) -> Told:
        """SIGSTOP for less than a node timeout."""
        node, seconds = self.pick(self.up()), self.rng.uniform(0.05, 0.5)
        node.pause()
        time.sleep(seconds)
        node.resume()
        return f"{node.name} is stopped for {seconds:.2f} s"

    def kill(self) -> Told:
        node = self.pick(self.up())
        node.kill()
        return f"{node.name} is killed"

    def freeze(self) -> Told:
        node = self.pick(self.up())
        node.pause()
        return f"{node.name} is stopped"

    def cut(self) -> Told:
        """A few nodes and the others do not reach each other, until all is healed."""
        if self.walled:
            return None
        names = sorted(self.c.hosts)
        some = set(self.rng.sample(names, self.rng.randint(1, len(names) // 2)))
        self.walled = True
        self.c.wall.cut([self.c.hosts[n] for n in some],
                        [self.c.hosts[n] for n in names if n not in some])
        return f"{' '.join(sorted(some))} are cut off"

    def join(self) -> Told:
        if not self.walled:
            return None
        self.walled = False
        self.c.wall.open()
        return "nobody is cut off any more"

    def swap(self) -> Told:
        """A node that has no keys goes on as a process of the other kind, with the same file."""
        node = self.pick(n for n in self.up() if n.name[0] == "h" and not self.has_keys(n.me()))
        node.stop()
        kind = process.Hearsay if node.binary == self.c.kinds["s"].binary else self.c.kinds["s"]
        node.binary = kind.binary
        node.start(wait=False)
        return f"{node.name} goes on as {kind.binary}"

    def revive(self) -> Told:
        """Whoever is down or stopped goes on."""
        node = self.pick(n for n in self.c.nodes if n.paused or not n.alive())
        return self.wake(node)

    def wake(self, node: Node) -> str:
        if node.paused and node.alive():
            node.resume()
            return f"{node.name} goes on"
        node.process = None
        node.start(wait=False)
        return f"{node.name} is started"

    def heal(self) -> bool:
        """All processes run again and reach each other, and what was begun is over. Whether
        redis-cli has left something half done."""
        told = self.join()
        if told:
            self.tell(told)
        for n in self.c.nodes:
            if n.paused or not n.alive():
                self.tell(self.wake(n))
        for n in self.c.nodes:
            n.wait_ready()
        complaint = self.finish()
        if complaint:
            self.tell(f"redis-cli said: {complaint}")
        self.meet_again()
        return bool(complaint)

    def meet_again(self) -> None:
        """A handshake that was cut off is over after a node timeout, and nobody says it again."""
        first = self.c.nodes[0]

        def strangers() -> typing.List[process.InteropNode]:
            return [n for n in self.c.nodes if n.id not in first.view() or first.id not in n.view()]
        with contextlib.suppress(lib.TimedOut):
            lib.wait_until(lambda: not strangers(), 2 * self.c.timeout_ms / 1000, pause_s=0.1)
        for n in strangers():
            self.tell(f"{first.name} meets {n.name} again: {self.c.meet_one(first, n)}")


GENTLE: typing.Tuple[typing.Callable[[Orders], Told], ...] = (
    Orders.meet, Orders.leave, Orders.reset, Orders.replicate, Orders.assign, Orders.move,
    Orders.reshard, Orders.failover, Orders.switchover, Orders.housekeeping, Orders.restart,
    Orders.hold, Orders.swap, Orders.move_away, Orders.configure)
ROUGH: typing.Tuple[typing.Callable[[Orders], Told], ...] = (
    Orders.kill, Orders.kill, Orders.freeze, Orders.revive, Orders.force, Orders.both,
    Orders.cut, Orders.join)


def close_slots_of_replicas(cluster: Mixed, orders: Orders) -> None:
    """Valkey replicates SETSLOT, so a failed move can leave a slot open on a replica alone.
    redis-cli cannot fix that, and only the replica's master accepts the command."""
    servers = {n.id: n for n in cluster.nodes if n.name[0] == "s"}
    for node in servers.values():
        master = servers.get(node.me().master)
        if master is None or "[" in master.call("CLUSTER", "NODES"):
            continue
        for slot in re.findall(r"\[(\d+)-", node.call("CLUSTER", "NODES")):
            said = master.text("CLUSTER", "SETSLOT", slot, "STABLE")
            orders.tell(f"{master.name} closes slot {slot} for {node.name}: {said}")


def mend(cluster: Mixed, orders: Orders) -> None:
    """What an operator does after trouble: has redis-cli look, and put open slots in order."""
    entry = next(n for n in cluster.nodes if n.name[0] == "s")
    for _ in range(3):
        status, said = harness.redis_cli("--cluster", "fix", f"127.0.0.1:{entry.port}",
                                         answers="yes\n" * 20, timeout=120)
        orders.tell(f"redis-cli --cluster fix: {status}" + (
            "" if status == 0 else f", {gist(said)}"))
        if status == 0:
            return
        close_slots_of_replicas(cluster, orders)
        time.sleep(1)
