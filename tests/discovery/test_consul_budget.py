#!/usr/bin/env python3
# test: group=waiting load=25 jobs=rest,asan,tsan
"""What other members see of a member that exceeds fleet-change-rate."""
import itertools
import time

import lib
from consul_case import ConsulCase
from discovery_case import ctl, metric

THROTTLED = "hearsay_fleet_throttled"
STEADY_S = 5  # after which a withdrawal takes the other changes along
SHORT_LIFE_S = 2
AGES = "hearsay_fleet_change_age_seconds_count"


class Budget(ConsulCase):
    def start_both(self, *args):
        self.busy, self.other = self.agent(1, *args), self.agent(2)
        self.ready(self.busy, self.other)

    def seen(self, name, query=""):
        return sorted(self.other.api.health(name, query))

    def register_64(self):
        for i in range(64):
            self.busy.api.register(Name="web", ID=f"web-{i}", Port=80, Meta={"m": f"{i:0500}"})
            self.becomes(lambda: len(self.seen("web")), i + 1)
        self.assertEqual(metric(self.busy, "hearsay_core_fleet_changes_delayed_total"), 0)

    def test_64_large_instances_at_once_are_not_throttled(self):
        self.start_both()
        self.register_64()
        self.assertGreaterEqual(metric(self.other, AGES), 64)

    def test_a_restart_of_64_instances_is_not_throttled(self):
        self.start_both("--fleet-change-rate", 0)
        for i in range(64):
            self.busy.api.register(Name="web", ID=f"web-{i}", Port=80, Meta={"m": f"{i:0500}"})
        time.sleep(SHORT_LIFE_S)
        self.busy.call("CONFIG", "SET", "fleet-change-rate", "7000")
        for i in range(64):
            self.busy.api.put(f"service/deregister/web-{i}")
            self.becomes(lambda: len(self.seen("web")), 63 - i)
        self.register_64()

    def test_replacing_each_of_40_large_instances_in_turn_is_not_throttled(self):
        def register(name):
            self.busy.api.register(Name="web", ID=name, Port=80, Meta={"m": name.zfill(500)})

        self.start_both()
        for i in range(40):
            register(f"old-{i}")
        time.sleep(SHORT_LIFE_S)
        for i in range(40):
            register(f"new-{i}")
            self.busy.api.put(f"service/deregister/old-{i}")
            self.becomes(lambda: f"old-{i}" in self.seen("web"), False)
        self.assertEqual(metric(self.busy, "hearsay_core_fleet_changes_delayed_total"), 0)

    def test_changes_wait_until_a_withdrawal_takes_them_along(self):
        # At this rate, a single record costs more time than the test has.
        self.start_both("--fleet-change-rate", 0)
        self.busy.api.register(Name="db", Port=81, Tags=["primary", "sql"])
        self.busy.api.register(Name="old", Port=82)
        self.becomes(lambda: self.seen("old"), ["old"])
        self.busy.call("CONFIG", "SET", "fleet-change-rate", "1")
        turns = itertools.count()

        def change():
            self.busy.api.register(Name="old", Port=82, Meta={"turn": str(next(turns))})
            return metric(self.busy, THROTTLED)

        self.becomes(change, 1)
        self.becomes(lambda: "member-throttled" in ctl(self.other, "status", "--json").stdout,
                     True)
        self.busy.api.register(Name="new", Port=83)
        self.assertEqual(list(self.busy.api.health("new")), ["new"])

        self.busy.api.register(Name="db", Port=81, Tags=["primary", "sql"], Meta={"load": "9"})
        time.sleep(STEADY_S)
        self.assertEqual(self.seen("new"), [])
        self.busy.api.put("service/deregister/old")
        self.becomes(lambda: self.seen("old") + self.seen("new"), ["new"])
        self.assertFalse(self.other.api.get("catalog/service/db")[0]["ServiceMeta"])

        self.busy.api.register(Name="db", Port=81, Tags=["replica", "sql"])
        self.becomes(lambda: self.seen("db", "?tag=primary"), [])
        self.assertEqual(self.seen("db", "?tag=replica"), ["db"])

        self.busy.api.register(Name="last", Port=84)
        self.busy.call("CONFIG", "SET", "fleet-change-rate", "0")
        self.becomes(lambda: self.seen("last"), ["last"])
        self.becomes(lambda: metric(self.busy, THROTTLED), 0)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
