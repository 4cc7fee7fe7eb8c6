"""Carries out faults. Each kind of fault is the method of that name, and runs in its own thread
until the fault is over. Faults overlap, so any step may find its target stopped or stalled."""
import contextlib
import itertools
import shutil
import signal
import subprocess
import threading
import time
import typing

from episode import KEYS
from lib.guard.faults import imitate_boot
from schedule import AWAY, CLOCK_OFFSETS_S, Fault
from stage import KEYS_SLOT, KEYS_TAG, Stage, lib

ANSWER_S = 3  # an operator's command fails if it takes longer
EXIT_S = 12  # a server waits for up to 10 s for its replicas before it exits
BURST_BYTES = 1 << 20
SLOW_LOAD_S = 3
Nodes = typing.Sequence[typing.Any]
Refusal = (OSError, lib.resp.Error)


def ask(node: typing.Any, *command: object) -> typing.Any:
    """Uses a new connection, because the node's own one belongs to the main thread."""
    if node.paused:
        raise ConnectionError(f"{node.name} is stalled")
    with node.client() as client:
        client.sock.settimeout(ANSWER_S)
        return client.call(*command)


class Actions:
    def __init__(self, stage: Stage, note: typing.Callable[[str, str], None],
                 before_exit: typing.Callable[[Nodes], None]) -> None:
        """`note` records what has happened to a node. `before_exit` gets the guards whose memory
        is about to be lost."""
        self.stage, self.note, self.before_exit = stage, note, before_exit
        self.ended: typing.Set[subprocess.Popen[bytes]] = set()  # on purpose
        self._starting = threading.Lock()
        self._outages: typing.List[typing.Any] = []  # a host for each power loss that lasts
        self._tables = itertools.count()
        self._rulesets = {f.target: stage.hosts[f.target].run("nft", "list", "ruleset")
                          for f in stage.episode.faults if f.kind == "firewall-reload"}

    def play(self, fault: Fault) -> None:
        try:
            getattr(self, fault.kind.replace("-", "_"))(fault, self.stage.named(fault.target))
        except Refusal as error:
            self.note(fault.target, f"{fault.kind} was abandoned: {error}")

    # ---- processes ----

    def _end(self, nodes: Nodes, number: int) -> None:
        """SIGKILL also ends a server's children, as the kill of a container does."""
        running = [(node, node.process) for node in nodes if node.alive()]
        self.before_exit([node for node, _ in running if node in self.stage.guards])
        for node, proc in running:
            self.ended.add(proc)
            # A note after the signal could be later than the signal's effects.
            self.note(node.name, "killed" if number == signal.SIGKILL else "stopped")
            if number == signal.SIGKILL:
                lib.kill_with_children(proc)
            else:
                proc.send_signal(number)
        for _, proc in running:
            try:
                proc.wait(EXIT_S)
            except subprocess.TimeoutExpired:
                proc.kill()
                proc.wait()

    def _down(self, fault: Fault, nodes: Nodes, number: int) -> None:
        self._end(nodes, number)
        if fault.seconds == AWAY:
            return
        time.sleep(fault.seconds)
        with self._starting:
            if fault.kind == "power-loss":
                self._outages.remove(self.stage.hosts[fault.target])
            for node in (n for n in nodes if not n.alive()):
                self._prepare(node, fault.variant)
                if node.place not in self._outages:  # otherwise it starts with its host
                    node.start(wait=False)
                    self.note(node.name, "started")

    @staticmethod
    def _prepare(node: typing.Any, variant: str) -> None:
        if variant == "loading-slowly":
            node.conf["key-load-delay"] = SLOW_LOAD_S * 10**6 // KEYS
        if variant == "without-data":
            shutil.rmtree(node.dir / "appendonlydir", ignore_errors=True)
        patterns = {"without-data": ("*.rdb", "*.aof"), "without-state": ("nodes.conf*",)}
        for pattern in patterns.get(variant, ()):
            for path in node.dir.glob(pattern):
                path.unlink()

    def crash(self, fault: Fault, nodes: Nodes) -> None:
        self._down(fault, nodes, signal.SIGKILL)

    def restart(self, fault: Fault, nodes: Nodes) -> None:
        self._down(fault, nodes, signal.SIGTERM)

    def guard_reboot(self, fault: Fault, nodes: Nodes) -> None:
        """The wall clock stays wrong for the rest of the episode."""
        self._end(nodes, signal.SIGKILL)
        for node in nodes:
            self.stage.run.addCleanup(imitate_boot(node, CLOCK_OFFSETS_S[fault.variant]).close)
        self._down(fault, nodes, signal.SIGKILL)

    def guard_file_loss(self, fault: Fault, nodes: Nodes) -> None:
        """A cleaner deletes the state files, and a planned restart follows."""
        for node in nodes:
            for path in node.dir.glob("nodes.conf*"):
                path.unlink(missing_ok=True)
            self.note(node.name, "lost its files")
        time.sleep(fault.seconds)
        self.restart(fault._replace(seconds=0), nodes)

    @contextlib.contextmanager
    def _stalled(self, nodes: Nodes) -> typing.Iterator[None]:
        for node in nodes:
            node.pause()
            self.note(node.name, "stalled")
        try:
            yield
        finally:
            for node in nodes:
                node.resume()
                self.note(node.name, "resumed")

    def stall(self, fault: Fault, nodes: Nodes) -> None:
        with self._stalled(nodes):
            time.sleep(fault.seconds)

    agent_crash = guard_crash = crash
    agent_restart = guard_restart = restart
    agent_stall = guard_stall = stall

    # ---- replication ----

    def _master(self) -> typing.Any:
        """The server of the first shard that takes writes now, or else s0."""
        for server in self.stage.shard(0)[1:]:
            with contextlib.suppress(*Refusal):
                if ask(server, "ROLE")[0] == "master":
                    return server
        return self.stage.masters[0]

    @staticmethod
    def _burst(master: typing.Any) -> None:
        ask(master, "EVAL", "for i = 1, 16 do redis.call('SET', KEYS[1], string.rep('y', ARGV[1]))"
            " end redis.call('DEL', KEYS[1])", 1, f"{KEYS_TAG}burst", BURST_BYTES // 16)

    def lag(self, fault: Fault, nodes: Nodes) -> None:
        """A replica stalls during a burst, so later writes stay in the master's memory."""
        with self._stalled(nodes):
            with contextlib.suppress(*Refusal):
                self._burst(self._master())
            time.sleep(fault.seconds)

    @staticmethod
    @contextlib.contextmanager
    def _configured(server: typing.Any, directive: str, value: object) -> typing.Iterator[None]:
        before = ask(server, "CONFIG", "GET", directive)[1]
        ask(server, "CONFIG", "SET", directive, value)
        try:
            yield
        finally:
            with contextlib.suppress(*Refusal):
                ask(server, "CONFIG", "SET", directive, before)

    def _saving_slowly(self, server: typing.Any, seconds: float) -> typing.ContextManager[None]:
        return self._configured(server, "rdb-key-save-delay", int(seconds * 10**6 / KEYS))

    def full_sync(self, fault: Fault, _: Nodes) -> None:
        """A burst overflows the replicas' output buffers and the backlog."""
        master = self._master()
        with self._saving_slowly(master, fault.seconds):
            with self._configured(master, "repl-backlog-size", 16384):
                with self._configured(master, "client-output-buffer-limit", "replica 128kb 0 0"):
                    self._burst(master)
                self.note(master.name, "dropped its replicas")
                time.sleep(fault.seconds)

    def save(self, fault: Fault, _: Nodes) -> None:
        master = self._master()
        with self._saving_slowly(master, fault.seconds):
            ask(master, "BGREWRITEAOF" if "appendonly" in master.conf else "BGSAVE")
        self.note(master.name, "forked")
        time.sleep(fault.seconds)

    # ---- operators ----

    def reshard(self, fault: Fault, _: Nodes) -> None:
        """Moves half of the keys, and later the rest. Like redis-cli, it stops at an error."""
        source, target = self._master(), self.stage.masters[1]

        def move(count: int) -> None:
            keys = ask(source, "CLUSTER", "GETKEYSINSLOT", KEYS_SLOT, count)
            ask(source, "MIGRATE", target.host, target.port, "", 0, 1000, "REPLACE", "KEYS", *keys)
            self.note(source.name, f"moved {len(keys)} keys to {target.name}")

        ask(target, "CLUSTER", "SETSLOT", KEYS_SLOT, "IMPORTING", source.id)
        ask(source, "CLUSTER", "SETSLOT", KEYS_SLOT, "MIGRATING", target.id)
        move(KEYS // 2)
        time.sleep(fault.seconds)
        if fault.variant == "completed":
            move(KEYS)
            for master in (target, source):
                ask(master, "CLUSTER", "SETSLOT", KEYS_SLOT, "NODE", target.id)

    def switchover(self, _: Fault, nodes: Nodes) -> None:
        ask(nodes[0], "CLUSTER", "FAILOVER")
        self.note(nodes[0].name, "was told to take over")

    def guard_pause(self, fault: Fault, nodes: Nodes) -> None:
        for guard in nodes:
            ask(guard, "HEARSAY", "GUARD", "PAUSE", max(1, round(fault.seconds)))
        time.sleep(fault.seconds)

    # ---- the network ----

    def _drop(self, ones: str, others: str, seconds: float, is_mutual: bool = True,
              percent: int = 100) -> None:
        """Drops packets on the switch. The kernel ends the fault, so its length is exact."""
        def addresses(names: str) -> typing.List[str]:
            return [host.address for name, host in self.stage.hosts.items()
                    if names == "all" or name in names.split(",")]

        pairs = set(itertools.product(addresses(ones), addresses(others)))
        pairs |= {(b, a) for a, b in pairs if is_mutual}
        timeout = "" if seconds == AWAY else f" timeout {round(seconds * 1000)}ms"
        elements = ", ".join(f"{a} . {b}{timeout}" for a, b in pairs)
        chance = f"numgen random mod 100 < {percent}" if percent < 100 else ""
        subprocess.run(["nft", "-f", "-"], check=True, text=True, input=f"""
            table bridge fault{next(self._tables)} {{
                set pairs {{ type ipv4_addr . ipv4_addr; flags timeout; elements = {{ {elements} }}
                }}
                chain forward {{
                    type filter hook forward priority 0
                    ip saddr . ip daddr @pairs {chance} drop
                }}
            }}
            """)
        self.note(ones, f"loses {percent} % of its packets to {others} for {seconds:g} s")

    def isolate(self, fault: Fault, _: Nodes) -> None:
        self._drop(fault.target, "all", fault.seconds)
        time.sleep(fault.seconds)

    switch_reboot = isolate

    def cut(self, fault: Fault, _: Nodes) -> None:
        self._drop(fault.target, fault.variant, fault.seconds, is_mutual=fault.kind == "cut")
        time.sleep(fault.seconds)

    cut_one_way = cut

    def packet_loss(self, fault: Fault, _: Nodes) -> None:
        self._drop(fault.target, "all", fault.seconds, percent=int(fault.variant.rstrip("%")))
        time.sleep(fault.seconds)

    def power_loss(self, fault: Fault, _: Nodes) -> None:
        """The host falls silent before its sockets close, and boots without firewall rules."""
        host = self.stage.hosts[fault.target]
        nodes = [node for node in self.stage.nodes if node.place is host]
        self._outages.append(host)
        self._drop(fault.target, "all", fault.seconds)
        self._end(nodes, signal.SIGKILL)
        host.run("nft", "flush", "ruleset")
        self._down(fault, nodes, signal.SIGKILL)

    def firewall_flush(self, fault: Fault, _: Nodes) -> None:
        """A reload also restores the rules that were saved before the first fault."""
        saved = self._rulesets[fault.target] if fault.kind == "firewall-reload" else ""
        self.stage.hosts[fault.target].run("nft", "-f", "-", text=f"flush ruleset\n{saved}")
        self.note(fault.target, "had its firewall reloaded")

    firewall_reload = firewall_flush
