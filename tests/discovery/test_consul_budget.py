#!/usr/bin/env python3
# test: group=waiting load=25 jobs=nightly,asan-nightly,tsan
"""What other members see of a member that changes often."""
import itertools

import lib
from lib.consul_case import ConsulCase
from lib.discovery_case import ctl, metric

THROTTLED = "hearsay_fleet_throttled"
DELAYED = "hearsay_core_fleet_changes_delayed_total"
AGES = "hearsay_fleet_change_age_seconds_count"


class Budget(ConsulCase):
    def start_both(self, *args):
        self.busy, self.other = self.agent(1, *args), self.agent(2)
        self.ready(self.busy, self.other)

    def seen(self, name, query=""):
        return sorted(self.other.api.health(name, query))

    def register_large(self, name):
        self.busy.api.register(Name="web", ID=name, Port=80, Meta={"m": name.zfill(500)})

    def test_a_start_a_restart_and_a_deployment_of_63_large_instances_are_not_throttled(self):
        self.start_both()
        old, new = (sorted(f"{age}-{i}" for i in range(63)) for age in ("old", "new"))
        for name in old:
            self.register_large(name)
        self.becomes(lambda: self.seen("web"), old)
        for name in old:
            self.busy.api.put(f"service/deregister/{name}")
        self.becomes(lambda: self.seen("web"), [])
        for name in old:
            self.register_large(name)
        self.becomes(lambda: self.seen("web"), old)
        for i, (stopped, started) in enumerate(zip(old, new)):
            self.register_large(started)
            self.busy.api.put(f"service/deregister/{stopped}")
            if i % 3 == 2:
                self.becomes(lambda: stopped in self.seen("web"), False)
        self.assertEqual(self.seen("web"), new)
        self.assertEqual(metric(self.busy, DELAYED), 0)
        self.assertGreaterEqual(metric(self.other, AGES), 63 // 3)

    def test_a_throttled_member_announces_only_states_that_it_had(self):
        self.start_both("--fleet-change-rate", 1)
        turns = itertools.count(1)
        self.busy.api.register(Name="db", ID="0", Port=81, Meta={"turn": "0"})
        self.becomes(lambda: self.seen("db"), ["0"])

        def replace():
            """The member always has one or two instances, with consecutive IDs."""
            turn = next(turns)
            self.busy.api.register(Name="db", ID=str(turn), Port=81, Meta={"turn": str(turn)})
            self.busy.api.put(f"service/deregister/{turn - 1}")
            self.assertEqual(list(self.busy.api.health("db")), [str(turn)])
            seen = sorted(map(int, self.seen("db")))
            self.assertIn(len(seen), (1, 2))
            self.assertEqual(seen, list(range(seen[0], seen[0] + len(seen))))
            return seen[0]

        for _ in range(2):
            before = replace()
            self.becomes(lambda: replace() > before, True)
        self.assertEqual(metric(self.busy, THROTTLED), 1)
        self.assertGreater(metric(self.busy, DELAYED), 0)
        self.assertIn("member-throttled", ctl(self.other, "status", "--json").stdout)
        self.becomes(lambda: self.seen("db"), list(self.busy.api.health("db")))
        self.busy.call("CONFIG", "SET", "fleet-change-rate", "0")
        self.becomes(lambda: metric(self.busy, THROTTLED), 0)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
