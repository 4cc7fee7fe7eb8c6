"""One side of the differential test: a cluster, and the faults and operator actions played on it.

    player.py GUARDS PERSISTENCE REPLICAS MIN_REPLICAS

Prints "ready", then reads one line for each step, "ACTION SEED", and answers with what the
applications saw, as JSON. An action draws only from its seed, so both sides play the same step.
"""
import json
import random
import sys
import time
import typing

import operations
from applications import Application
from lib.guard import guarded
from lib.guard.faults import RESET, Starved, Troubles, Wall
from lib.guard.guarded import Conf, Guarded, HostedRedis, Run

PERSISTENCE: typing.Dict[str, Conf] = {"none": {}, "rdb": {"save": "3600 1"},
                                       "aof": guarded.DURABLE}
SYNC_DELAY_S = 5  # the default of repl-diskless-sync-delay
RESTART_DELAYS_S = (0.02, 0.1, 0.5, 1.5)
MOVING_KEY = "{moving}"  # in the slot that resharding and scaling move
ACTIONS = ("crash", "crash_and_restart", "crash_while_saving", "restart", "crash_replica",
           "stall", "manual_failover", "reshard", "reshard_and_crash", "scale_out", "scale_in",
           "crash_while_another_stalls", "crash_while_another_is_hidden",
           "crash_with_starved_guards", "crash_with_a_guard", "disturb")


class Seen(typing.NamedTuple):
    """What the applications saw during one step."""

    outages_s: typing.List[float]  # one for each application
    failed: int
    lost: int
    crashes: int  # of masters
    orders: int  # failovers that guards ordered


class Player:
    def __init__(self, cluster: Guarded) -> None:
        self.cluster, self.rng = cluster, random.Random()
        self.crashes = self.steps = 0
        self.added: typing.List[HostedRedis] = []

    def play(self, action: str, seed: str) -> Seen:
        cluster, self.crashes = self.cluster, 0
        self.steps += 1
        self.rng.seed(seed)
        prefixes = [*map(cluster.key, range(len(cluster.masters))), MOVING_KEY]
        applications = [Application(cluster, f"{prefix}step{self.steps}") for prefix in prefixes]
        orders = len(cluster.events("+guard-told"))
        self.await_writes(applications)
        cluster.wait_streaming()
        time.sleep(0.3)
        getattr(self, action)()
        cluster.wait(cluster.is_whole, 120, f"the cluster has recovered from {action}")
        self.await_writes(applications)
        for application in applications:
            application.end()
        return Seen([a.outage_s() for a in applications], sum(a.failed for a in applications),
                    sum(a.lost() for a in applications), self.crashes,
                    max(0, len(cluster.events("+guard-told")) - orders))

    def await_writes(self, applications: typing.Sequence[Application]) -> None:
        now = time.monotonic()
        self.cluster.wait(lambda: all(a.has_written_since(now) for a in applications), 120,
                          "all applications write")

    def any_master(self) -> HostedRedis:
        return self.cluster.master(self.rng.randrange(len(self.cluster.masters)))

    def two_masters(self) -> typing.List[HostedRedis]:
        shards = self.rng.sample(range(len(self.cluster.masters)), 2)
        return [self.cluster.master(shard) for shard in shards]

    def kill(self, master: HostedRedis) -> typing.List[HostedRedis]:
        """Returns its replicas."""
        replicas = [s for s in self.cluster.servers
                    if not s.paused and s.me().master == master.id]
        self.crashes += 1
        master.die()
        return replicas

    def start_when_replaced(self, master: HostedRedis,
                            replicas: typing.Sequence[HostedRedis]) -> None:
        self.cluster.wait(lambda: any("master" in r.me().flags for r in replicas), 90,
                          f"{master.name} is replaced")
        time.sleep(0.5)
        master.start()

    def start_soon(self, server: HostedRedis) -> None:
        """As a supervisor does."""
        time.sleep(self.rng.choice(RESTART_DELAYS_S))
        server.start()

    # ---- faults of servers ----

    def crash(self, master: typing.Optional[HostedRedis] = None) -> None:
        master = master or self.any_master()
        self.start_when_replaced(master, self.kill(master))

    def crash_and_restart(self) -> None:
        master = self.any_master()
        self.kill(master)
        self.start_soon(master)

    def crash_while_saving(self) -> None:
        shard = self.rng.randrange(len(self.cluster.masters))
        master = self.cluster.master(shard)
        master.fill(self.cluster.key(shard, "fill"))
        self.cluster.wait(lambda: "1" not in (master.fields("persistence")[f"{job}_in_progress"]
                                              for job in ("rdb_bgsave", "aof_rewrite")),
                          30, "no other child is running")
        master.fork("BGREWRITEAOF" if "appendfsync" in master.conf else "BGSAVE")
        time.sleep(0.2)
        self.kill(master)
        self.start_soon(master)

    def crash_replica(self) -> None:
        replica = self.cluster.replicas_of(self.any_master())[0]
        replica.die()
        self.start_soon(replica)

    def stall(self) -> None:
        Troubles(self.cluster, self.rng).stop_it(self.any_master())

    def crash_while_another_stalls(self) -> None:
        """The stalled master's vote is needed, so the failover has to wait for it."""
        stalled, master = self.two_masters()
        stalled.pause()
        replicas = self.kill(master)
        time.sleep(self.rng.uniform(0.5, 2))
        stalled.resume()
        self.start_when_replaced(master, replicas)

    # ---- operator actions ----

    def restart(self) -> None:
        master = self.any_master()
        master.stop()
        self.start_soon(master)

    def manual_failover(self) -> None:
        master = self.any_master()
        replica = self.cluster.replicas_of(master)[0]
        self.cluster.wait(lambda: all(s.view()[replica.id].master == master.id
                                      for s in self.cluster.servers), 30, "voters know the replica")
        replica.call("CLUSTER", "FAILOVER")
        self.cluster.wait(lambda: "slave" in master.me().flags, 30, f"{master.name} is a replica")

    def reshard(self) -> None:
        if self.added:
            self.scale_in()
            return
        source = self.cluster.owner(MOVING_KEY)
        target = next(m for m in self.two_masters() if m is not source)
        operations.move_slot(self.cluster, MOVING_KEY, target)

    def reshard_and_crash(self) -> None:
        self.reshard()
        self.crash(self.cluster.owner(MOVING_KEY))

    def restart_during_a_migration(self) -> None:
        """The source crashes with the slot open. The guards are paused, as the manual advises."""
        self.scale_in()
        source = self.cluster.owner(MOVING_KEY)
        target = next(m for m in self.two_masters() if m is not source)
        for guard in self.cluster.guards[:1]:
            guard.call("HEARSAY", "GUARD", "PAUSE", 600, "resharding")
        operations.move_keys(self.cluster, MOVING_KEY, target)
        self.kill(source)
        self.start_soon(source)
        self.cluster.wait_whole()
        operations.move_slot(self.cluster, MOVING_KEY, target)
        for guard in self.cluster.guards[:1]:
            guard.call("HEARSAY", "GUARD", "RESUME")

    def scale_out(self) -> None:
        """Adds a shard for the moving slot, unless there is one, and crashes its master."""
        if not self.added:
            master = operations.add_server(self.cluster)
            self.added = [master, operations.add_server(self.cluster, master)]
            operations.move_slot(self.cluster, MOVING_KEY, master)
            self.cluster.wait_streaming()
            time.sleep(self.rng.uniform(0, 4))  # the voters may or may not know the new replica
        self.crash(self.cluster.owner(MOVING_KEY))

    def scale_in(self) -> None:
        """Removes the added shard, if there is one. Its servers stop, which is no crash."""
        if self.added:
            master = self.cluster.owner(MOVING_KEY)
            operations.move_slot(self.cluster, MOVING_KEY, self.any_master())
            for server in sorted(self.added, key=lambda s: s is master):
                operations.remove_server(self.cluster, server)
            self.added = []

    # ---- faults of guards ----

    def crash_while_another_is_hidden(self) -> None:
        hidden, master = self.two_masters()
        wall = Wall(self.cluster)
        wall.close(RESET, [g.host for g in self.cluster.guards], [hidden.host])
        time.sleep(1)
        replicas = self.kill(master)
        time.sleep(1)
        wall.open()
        self.start_when_replaced(master, replicas)

    def crash_with_starved_guards(self) -> None:
        master = self.any_master()
        with Starved(self.cluster.guards):
            time.sleep(1)
            replicas = self.kill(master)
            time.sleep(2)
        self.start_when_replaced(master, replicas)

    def crash_with_a_guard(self) -> None:
        index = self.rng.randrange(3)
        guards = self.cluster.guards[index:index + 1]
        for guard in guards:
            guard.kill()
        self.crash()
        for guard in guards:
            guard.start()

    def disturb(self) -> None:
        """No master dies, so none may be replaced."""
        master = self.any_master()
        self.rng.choice(Troubles(self.cluster, self.rng).harmless)(master)
        assert "master" in master.me().flags, f"{master.name} was replaced while it was alive"


def main() -> None:
    guards, persistence, replicas, min_replicas = sys.argv[1:]
    with Run() as run:
        cluster = Guarded(run, guards=int(guards), replicas=int(replicas),
                          conf={**PERSISTENCE[persistence], "min-replicas-to-write": min_replicas,
                                "cluster-allow-replica-migration": "no"}).start()
        for server in cluster.servers:
            server.configure("repl-diskless-sync-delay", SYNC_DELAY_S)
        player = Player(cluster)
        print("ready", flush=True)
        for line in sys.stdin:
            print(json.dumps(player.play(*line.split())), flush=True)


if __name__ == "__main__":
    main()
