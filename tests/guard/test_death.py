#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick,asan-nightly
"""Claims: a master whose process has died is replaced at once, whatever killed it; nothing
is lost that its replica had, and the other shards notice nothing."""
import os
import resource
import signal
import time

import lib
from claims import Claims
from lib.guard import guarded  # it knows where harness is
from lib.guard.guarded import Guarded, few
from lib.guard.writers import Writers
from lib.interop import harness


class Death(Claims):
    @few
    def test_a_killed_master_is_replaced(self) -> None:
        cluster = Guarded(self).start()
        master, writers = cluster.masters[0], Writers(cluster)
        since = master.die()
        self.replaced(cluster, writers, master, since)
        time.sleep(1)
        self.unharmed(writers, [master], lost=1)
        self.assertLessEqual(cluster.told(), 1, "one order is enough")

    @few
    def test_member_guards_replace_a_killed_master(self) -> None:
        cluster = Guarded(self, mode="member").start()
        master, writers = cluster.masters[0], Writers(cluster)
        self.replaced(cluster, writers, master, master.die())
        self.unharmed(writers, [master], lost=1)

    def test_a_master_that_is_shut_down_by_command_is_replaced(self) -> None:
        cluster = Guarded(self).start()
        writers = Writers(cluster)
        for master, how in zip(cluster.masters, ("SAVE", "NOSAVE")):
            since = time.monotonic()
            with self.assertRaises(ConnectionError):
                master.call("SHUTDOWN", how)
            self.replaced(cluster, writers, master, since)
            master.reap()
        self.unharmed(writers, cluster.masters[:2])

    def test_a_master_that_segfaults_is_replaced(self) -> None:
        """The memory test after a crash keeps the sockets open, so the check advises against it."""
        cluster = Guarded(self).start()
        cluster.wait_check("crash-memcheck-enabled", "ok, but")
        master, writers = cluster.masters[0], Writers(cluster)
        master.configure("crash-memcheck-enabled", "no")
        master.call("SETRANGE", cluster.key(0, "large"), 100_000_000, "x")
        cluster.wait_streaming()
        resource.prlimit(master.process.pid, resource.RLIMIT_CORE, (0, 0))
        since = time.monotonic()
        master.process.send_signal(signal.SIGSEGV)
        self.replaced(cluster, writers, master, since)
        master.reap()
        self.unharmed(writers, [master], lost=1)

    def test_a_master_killed_while_it_saves_is_replaced(self) -> None:
        """Its child keeps the old connections open for two seconds."""
        cluster = Guarded(self).start()
        master, writers = cluster.masters[1], Writers(cluster)
        master.fill(cluster.key(1, "fill"))
        master.fork(key_us=20000)  # its sleeps grow under load, so the test ends the child
        with open(f"/proc/{master.process.pid}/task/{master.process.pid}/children") as children:
            child = int(children.read())
        time.sleep(0.2)
        since = master.die()
        time.sleep(2)
        os.kill(child, signal.SIGKILL)
        self.replaced(cluster, writers, master, since)
        time.sleep(1)
        self.unharmed(writers, [master], lost=1)

    @harness.redis_is(since=(7,), why="it does not wait for its replicas at shutdown")
    def test_a_master_that_waits_for_its_replica_loses_nothing(self) -> None:
        """SIGTERM: it takes no writes any more, and ends when its replica has them all."""
        cluster = Guarded(self).start()
        master, replica = cluster.shard(2)
        writers = Writers(cluster)
        replica.pause()
        time.sleep(0.3)
        master.process.terminate()
        time.sleep(1)
        self.assertTrue(master.alive(), "it waits")
        since = time.monotonic()
        replica.resume()
        self.replaced(cluster, writers, master, since)
        master.reap()
        time.sleep(1)
        self.unharmed(writers, [master])

    @few
    def test_a_master_that_comes_back_empty_takes_no_data_with_it(self) -> None:
        """Whether the guards see it dead, or stand still until it is back."""
        rows = ((0.05, False), (0.1, False), (0.5, False), (0.05, True))
        cluster = Guarded(self, shards=len(rows)).start()
        writers = Writers(cluster)
        for master, (delay, too_late) in zip(cluster.masters, rows):
            # The time that servers leave is theirs: five seconds, unless it is set.
            master.conf["repl-diskless-sync-delay"] = 60
            for guard in cluster.guards if too_late else []:
                guard.pause()
            writers.leave(master)
            since = master.die()
            time.sleep(delay)
            master.start()
            for guard in cluster.guards if too_late else []:
                guard.resume()
            took = writers.wait_taken(master.shard, master, since, 30)
            guarded.tell(f"{master.name} back after {delay} s, replaced after {took:.2f} s")
        cluster.wait(cluster.is_whole, 60, "all is well again")
        self.unharmed(writers, cluster.masters, lost=1)

    def test_a_master_that_comes_back_with_its_data_does_no_harm(self) -> None:
        delays = (0.05, 0.1, 0.25, 0.5)
        cluster = Guarded(self, shards=len(delays), conf=guarded.DURABLE).start()
        writers = Writers(cluster)
        for master, delay in zip(cluster.masters, delays):
            master.die()
            time.sleep(delay)
            master.start()
            since = time.monotonic()
            cluster.wait(lambda s=master.shard, t=since: writers.takes(s, t), 30,
                         "writes are taken")
            time.sleep(1)
        cluster.wait(cluster.is_whole, 60, "all is well again")
        self.unharmed(writers, cluster.masters, lost=1)
        guarded.tell("no writes for " + ", ".join(
            f"{writers.gap(shard):.2f} s (back after {delay} s)"
            for shard, delay in enumerate(delays)))

    def together(self, shards: int, dead: int) -> None:
        cluster = Guarded(self, shards=shards).start()
        writers = Writers(cluster, range(dead + 1))
        masters = cluster.masters[:dead]
        since = min([master.die() for master in masters])
        for master in masters:
            self.replaced(cluster, writers, master, since)
        time.sleep(1)
        self.unharmed(writers, masters, lost=1)

    def test_two_of_five_masters_are_replaced_at_once(self) -> None:
        self.together(5, 2)

    def test_three_of_seven_masters_are_replaced_at_once(self) -> None:
        self.together(7, 3)

    def test_a_rolling_restart_loses_nothing(self) -> None:
        """Replicas first, then masters, the next when all is well: as operators do it."""
        cluster = Guarded(self, conf=guarded.DURABLE).start()
        writers = Writers(cluster)
        for server in [*cluster.replicas, *cluster.masters]:
            server.stop()
            server.start()
            cluster.wait(cluster.is_whole, 60, f"all is well after {server.name} was restarted")
            cluster.settle(cluster.timeout_ms / 2000 + 0.5)  # it is known as what it is now
        self.unharmed(writers, cluster.masters)
        gap = max(writers.gap(shard) for shard in writers.shards)
        guarded.tell(f"no writes for {gap:.2f} s at most")
        self.assertLess(gap, cluster.at_once_s())


if __name__ == "__main__":
    lib.main(needs_namespace=True)
