#!/usr/bin/env python3
# test: jobs=trials
"""Claims: what operators do to servers and guards that work costs no writes and leaves no master
without its guards; nor does a guard's disk that is full. What is to be mended is told."""
import pathlib
import time

import lib
from claims import CALM_MS, Claims
from lib.guard import guarded
from lib.guard.guarded import Guard, Guarded
from lib.guard.writers import Writers

PEERS = guarded.ROOT / "peers"
NEWER = {("redis", 6): pathlib.Path("/usr/bin/redis-server"),
         ("redis", 7): PEERS / "redis-8.0" / "redis-server",
         ("redis", 8): PEERS / "redis-8.8" / "redis-server",
         ("valkey", 8): PEERS / "valkey-9.1" / "valkey-server"}


def newer() -> str:
    """The next version of the same server, if it is here, or the same."""
    found = NEWER.get((guarded.HostedRedis.maker, guarded.HostedRedis.version[0]))
    return str(found) if found and found.exists() else guarded.HostedRedis.binary


def disk(guard: Guard) -> pathlib.Path:
    """Of its own, and small."""
    home = guard.dir / "disk"
    home.mkdir()
    guard.conf["dir"] = home
    guard.inside = ("unshare", "--mount", "sh", "-c",
                    f'mount -t tmpfs -o size=64k none {home} && exec "$@"', "sh")
    return home


def fill(guard: Guard, home: pathlib.Path) -> None:
    with open(f"/proc/{guard.process.pid}/root{home}/ballast", "wb", buffering=0) as ballast:
        try:
            while ballast.write(b"x" * 4096):
                pass
        except OSError:
            pass  # it is full


class Upkeep(Claims):
    def test_servers_are_upgraded_one_by_one_and_no_write_fails_for_long(self) -> None:
        """As in docs/guides/failover-guards.md: replicas first, and a switchover for a master."""
        cluster = Guarded(self, timeout_ms=CALM_MS, conf=guarded.DURABLE).start()
        writers = Writers(cluster)
        for server in [*cluster.replicas, *cluster.masters]:
            if server in cluster.masters:
                for guard in cluster.guards[:1]:
                    guarded.tell(guard.call("HEARSAY", "GUARD", "SWITCHOVER", server.endpoint))
            server.stop()
            server.binary = newer()
            server.start()
            cluster.wait(lambda s=server: s.fields().get("master_link_status") == "up" and
                         s.can_start_again(), 60, f"{server.name} is in sync")
        self.unharmed(writers, cluster.masters)  # who has just been started refuses its clients
        gap = max(writers.gap(shard) for shard in writers.shards)
        guarded.tell(f"no writes for {gap:.2f} s at most; all are {newer()}")
        self.assertEqual(cluster.told(), 0, "nobody was taken for dead")
        self.assertLess(gap, cluster.at_once_s())

    def test_a_changed_password_is_told_before_it_matters(self) -> None:
        """The servers go on with guards that are connected, until one is restarted."""
        cluster = Guarded(self, conf={"requirepass": "old", "masterauth": "old"},
                          guard_conf={"guard-auth-pass": "old"}).start()
        for server in cluster.servers:
            for directive in ("masterauth", "requirepass"):
                server.configure(directive, "new")
        cluster.wait_check("WRONGPASS")
        writers, (first, second) = Writers(cluster), cluster.masters[:2]
        self.replaced(cluster, writers, first, first.die())
        for guard in cluster.guards:
            guard.call("CONFIG", "SET", "guard-auth-pass", "new")
        cluster.wait(lambda: all(g.is_ready() for g in cluster.guards), 20, "they are let in")
        first.start()
        cluster.wait(first.in_sync, 30, f"{first.name} is back")
        self.replaced(cluster, writers, second, second.die())
        time.sleep(0.5)
        self.unharmed(writers, [first, second], lost=1)

    def test_a_master_that_refuses_clients_after_a_failover_is_named(self) -> None:
        """A slot was on its way to it when the other end died. Redis then refuses all clients
        there, Valkey 9.1 none. The documented command ends it."""
        cluster = Guarded(self, conf=guarded.DURABLE).start()
        (source, target), heir = cluster.masters[:2], cluster.replicas[0]
        slot = cluster.span(0)[0]
        target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id)
        source.call("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id)
        writers = Writers(cluster, [0, 1], pace_s=0.05)
        # Guards leave a migration on Redis to the servers.
        writers.wait_taken(source.shard, source, source.die(), guarded.SERVERS_S)
        cluster.wait(lambda: target.info()["cluster_state"] == "fail" or
                     heir.view()[source.id].flags >= {"fail"}, 30, "the dead one is marked so")
        time.sleep(1)
        if target.info()["cluster_state"] == "fail":
            cluster.wait_check(f"{target.endpoint}.*SETSLOT", "BAD")
            target.call("CLUSTER", "SETSLOT", slot, "NODE", heir.id)
        since = time.monotonic()
        cluster.wait(lambda: writers.takes(1, since), 5, "it takes writes")
        writers.stop()

    def test_guards_whose_disk_is_full_replace_a_dead_master(self) -> None:
        cluster = Guarded(self)
        homes = [disk(guard) for guard in cluster.guards]
        cluster.start()
        for guard, home in zip(cluster.guards, homes):
            fill(guard, home)
        writers, master = Writers(cluster), cluster.masters[0]
        self.replaced(cluster, writers, master, master.die())
        time.sleep(1)
        self.unharmed(writers, [master], lost=1)
        cluster.wait_check("No space left")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
