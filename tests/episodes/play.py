"""Plays one side of an episode in the network namespace of this process.

runner.py starts this program. It reads the pickled arguments of play() from standard input, and
writes the pickled result to standard output.
"""
import concurrent.futures
import contextlib
import os
import pickle
import sys
import time
import traceback
import typing

import logs
from actions import Actions, Refusal, ask
from episode import KEYS, SHARDS, Episode, Setup
from lag import LagMeter
from record import PACE_S, Entry, Failure, Record, Remains
from schedule import Fault
from stage import KEYS_SLOT, LOG_TAGS, READY_S, Stage, lib, nodes, process
from workload import Writer

WARM_UP_S = 1.5  # a loss of all writes must stand out from a loss of the last second
CALM_S = 1.5  # an episode ends when the cluster has been whole for this long
LOOK_S = 0.4
# A lost election delays the next one by four node timeouts. A cluster that has not recovered
# after this many is taken to stay down.
RECOVERY_TIMEOUTS = 6


class Side:
    def __init__(self, stage: Stage) -> None:
        self.stage, self.events = stage, logs.Events()
        self.notes: typing.List[Entry] = []
        self.actions = Actions(stage, self.note, self.events.fetch)
        routes = [(server, stage.hosts["app"]) for server in stage.servers]
        routes += [(server, server.place) for server in stage.shard(0) if stage.episode.has_agents]
        self.writers = [Writer(server, source, self.is_served) for server, source in routes]
        self.zero = 0.0

    def note(self, node: str, text: str) -> None:
        self.notes.append(Entry(time.time() - self.zero, node, "fault", text))

    def is_served(self, shard: int) -> bool:
        since = time.time() - 1.5 * PACE_S
        return any(w.has_written(since) for w in self.writers
                   if w.server.shard == shard and not w.is_local)

    def play(self, threads: concurrent.futures.Executor, meter: LagMeter) -> Record:
        for writer in self.writers:
            writer.start()
        self.stage.wait(lambda: all(w.writes and w.writes[-1].is_confirmed
                                    for w in self.writers[:SHARDS]),
                        READY_S, "the first masters confirm writes")
        self.zero = time.time() + WARM_UP_S
        faults = [threads.submit(self.play_on_time, f) for f in self.stage.episode.faults]
        meter.worst_s = 0  # starting the cluster was the busiest part
        for fault in faults:
            fault.result()
        self.await_recovery()
        for writer in self.writers:
            writer.is_ended = True
        return self.record(time.time() - self.zero, meter.worst_s)

    def play_on_time(self, fault: Fault) -> None:
        time.sleep(max(0, self.zero + fault.at - time.time()))
        self.actions.play(fault)

    def await_recovery(self) -> None:
        """A cluster that does not recover is a result, so this wait cannot fail."""
        broken_at = time.time()

        def is_calm() -> bool:
            nonlocal broken_at
            if not self.is_whole():
                broken_at = time.time()
            return time.time() >= broken_at + CALM_S
        with contextlib.suppress(lib.TimedOut):
            lib.wait_until(is_calm, RECOVERY_TIMEOUTS * self.stage.setup.node_timeout_ms / 1000,
                           pause_s=LOOK_S)

    def is_whole(self) -> bool:
        since = time.time() - LOOK_S
        masters = [w.server for w in self.writers if not w.is_local and w.has_written(since)]
        return sorted(s.shard for s in masters) == list(range(SHARDS)) and all(
            is_in_sync(s) for s in self.stage.servers if s.alive() and s not in masters)

    def record(self, ended: float, lag_s: float) -> Record:
        stage, zero = self.stage, self.zero
        writes = sorted(w._replace(acked=w.acked - zero, sent=w.sent - zero)
                        for writer in self.writers for w in list(writer.writes))
        shards = [self.remains(shard) for shard in range(SHARDS)]
        keys_lost = self.keys_lost()
        self.events.fetch(stage.guards)
        timeline = [*self.notes, *self.events.entries(zero)]
        for node in stage.nodes:
            timeline += logs.read_log(node, zero)
        for writer in self.writers:
            who = "local writer" if writer.is_local else "writer"
            timeline += [Entry(at - zero, writer.server.name, "client", f"{who}: {why or 'ok'}")
                         for at, why in list(writer.refusals)]
        timeline.sort(key=lambda entry: entry.at)
        exits = [f"{node.name} {node.state()}: {node.log_tail(5)}"
                 for node in (*stage.guards, *stage.agents)
                 if not node.alive() and node.process not in self.actions.ended]
        return Record(writes, timeline, shards, keys_lost,
                      {s.id: s.name for s in stage.servers}, ended, lag_s, exits)

    def owner(self, slot: int) -> typing.Any:
        """The running master that claims the slot with the highest epoch, or None."""
        claims = []
        for server in self.stage.servers:
            with contextlib.suppress(*Refusal):
                me = process.parse_nodes(ask(server, "CLUSTER", "NODES"))[server.id]
                if "master" in me.flags and lib.owns(me, slot):
                    ask(server, "CONFIG", "SET", "cluster-allow-reads-when-down", "yes")
                    claims.append((me.epoch, server))
        return max(claims, key=lambda claim: claim[0], default=(0, None))[1]

    def is_wiped(self, shard: int) -> bool:
        """Whether no server can hold data of the shard, in memory or on disk."""
        with contextlib.suppress(*Refusal):
            return self.stage.episode.settings.persistence == "none" and not any(
                ask(server, "DBSIZE") for server in self.stage.shard(shard) if server.alive())
        return False

    def remains(self, shard: int) -> Remains:
        master = self.owner(lib.slot_of(LOG_TAGS[shard]))
        if not master:
            return Remains(frozenset() if self.is_wiped(shard) else None, 0)
        values = frozenset(ask(master, "LRANGE", f"{LOG_TAGS[shard]}log", 0, -1))
        return Remains(values, 1 + sum(map(is_in_sync, self.stage.shard(shard))))

    def keys_lost(self) -> typing.Optional[int]:
        """Clients reach the keys that have moved only while both ends know of the migration."""
        def keys(server: typing.Any) -> typing.Set[str]:
            return set(ask(server, "CLUSTER", "GETKEYSINSLOT", KEYS_SLOT, 2 * KEYS))

        source, target = self.owner(KEYS_SLOT), self.owner(lib.slot_of(LOG_TAGS[1]))
        is_migrating = source and f"[{KEYS_SLOT}->-" in ask(source, "CLUSTER", "NODES")
        if not source or (is_migrating and not target):
            return KEYS if self.is_wiped(0) else None
        reachable = keys(source)
        if is_migrating and f"[{KEYS_SLOT}-<-" in ask(target, "CLUSTER", "NODES"):
            reachable |= keys(target)
        return KEYS - len(reachable)


def is_in_sync(server: typing.Any) -> bool:
    """Whether the server is a replica that follows its master."""
    try:
        return "connected" in ask(server, "ROLE")
    except Refusal:
        return False


def play(episode: Episode, setup: Setup, with_hearsay: bool) -> typing.Union[Record, Failure]:
    # A process dies with the thread that started it, so the threads outlive the processes.
    with concurrent.futures.ThreadPoolExecutor(len(episode.faults)) as threads, nodes.Run() as run:
        stage = Stage(run, episode, setup, with_hearsay)
        run.addCleanup(lambda: end(stage))
        meter = LagMeter(stage.nodes, stage.masters[-1])
        meter.start()
        try:
            return Side(stage.start()).play(threads, meter)
        except (AssertionError, *Refusal):
            return Failure(traceback.format_exc(), meter.worst_s)


def end(stage: Stage) -> None:
    """A clean shutdown would only cost time."""
    for node in stage.nodes:
        if node.process:
            lib.kill_with_children(node.process)
            node.kill()


if __name__ == "__main__":
    os.environ["TZ"] = "UTC"  # for the times in the logs
    sys.stdout.buffer.write(pickle.dumps(play(*pickle.load(sys.stdin.buffer))))
