"""What the tests of this folder claim again and again."""
import contextlib
import typing

from lib.guard import guarded
from lib.guard.guarded import Guarded, HostedRedis, InteropCase
from lib.guard.writers import Writers

# The servers themselves replace who is silent for so long; within it, only a guard would.
CALM_MS = 15000


class Claims(InteropCase):
    def replaced(self, cluster: Guarded, writers: Writers, master: HostedRedis,
                 since: float) -> None:
        """A replica takes writes before the servers could have looked for the master at all."""
        took = writers.wait_taken(master.shard, master, since, guarded.SERVERS_S)
        guarded.tell(f"{master.name} replaced after {took:.3f} s")
        self.assertLess(took, cluster.at_once_s())

    def unharmed(self, writers: Writers, dead: typing.Sequence[HostedRedis], lost: int = 0) -> None:
        """lost: what the dead may have answered in their last moment and told nobody."""
        writers.stop()
        for shard in writers.shards:
            mine = any(m.shard == shard for m in dead)
            self.assertLess(writers.both(shard), guarded.BOTH_S, "two servers take writes")
            self.assertLessEqual(writers.lost(shard), lost if mine else 0, "writes are lost")
            if not mine and guarded.GUARDED:
                self.assertEqual(writers.refused(shard, "-CLUSTERDOWN"), 0, "others are refused")

    @contextlib.contextmanager
    def nothing_happens(self, cluster: Guarded, seconds: float = 3) -> typing.Iterator[Writers]:
        """Around a trouble: afterwards, and so many seconds later, every master is the one it
        was, nobody was told to take its place, and no write was lost."""
        writers = Writers(cluster)
        yield writers
        cluster.settle(seconds)
        writers.stop()
        self.assertEqual(cluster.told(), 0, "somebody was told to take over")
        for shard, master in enumerate(cluster.masters):
            self.assertIs(cluster.master(shard), master, f"{master.name} was replaced")
            self.assertEqual(writers.lost(shard), 0, "writes are lost")
            self.assertEqual(writers.both(shard), 0, "two servers take writes")

    def still_works(self, cluster: Guarded, master: HostedRedis) -> None:
        """What the guards went through has not made them blind."""
        writers = Writers(cluster, [master.shard])
        self.replaced(cluster, writers, master, master.die())
        writers.stop()
