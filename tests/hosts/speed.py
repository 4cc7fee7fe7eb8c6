"""Compares the median failover times with those of the servers alone.

Other tests allow seconds for one failover on a loaded machine. A median permits a tight limit.
"""
import statistics

import failures
import lib
from lib.guard.lab import SHARDS, Lab, guarded
from traffic import Traffic

# The control takes about 20 s, a crash about 0.1 s, and a lost host about 0.6 s.
RATIOS_MAX = {"crash": 0.02, "lost host": 0.06}


class Speed(guarded.InteropCase):
    def outages_s(self, failure, shards=SHARDS, has_guards=True, **options):
        with guarded.Run() as run:
            cluster = Lab(run, **options).start()
            for guard in [] if has_guards else cluster.guards:
                guard.stop()
            times = []
            for shard in range(shards):
                cluster.wait_leased(SHARDS - shard if cluster.agents else 0)
                times.append(failure(cluster, Traffic(run, cluster, shard)).outage_s)
            return times

    def test_the_median_failover_takes_a_fraction_of_the_servers_own(self):
        control_s, = self.outages_s(failures.kill, shards=1, has_guards=False, agents=False)
        crashes_s = [s for _ in range(2) for s in self.outages_s(failures.kill, agents=False)]
        times = {"crash": crashes_s, "lost host": self.outages_s(failures.power)}
        for name, all_s in times.items():
            median_s = statistics.median(all_s)
            print(f"{name}: median {median_s:.2f} s, worst {max(all_s):.2f} s, "
                  f"{median_s / control_s:.3f} of the servers' {control_s:.1f} s", flush=True)
            with self.subTest(name):
                self.assertLessEqual(median_s / control_s, RATIOS_MAX[name], all_s)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
