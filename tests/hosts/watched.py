"""A test case with a cluster whose first shard is written to."""
import time
import typing

from lib.guard import lab
from lib.guard.lab import Lab, guarded
from traffic import Traffic

WATCH_S = 4 * lab.LEASE_S
REOPEN_S = 34  # the bound in docs/guides/host-agents.md


class Watched(guarded.InteropCase):
    def begin(self, **options: typing.Any) -> None:
        self.cluster = Lab(self, **options).start()
        self.traffic = Traffic(self, self.cluster)
        self.master = self.traffic.old
        self.agent = self.cluster.agent_of(self.master)

    def assert_undisturbed(self) -> None:
        time.sleep(WATCH_S)
        outcome = self.traffic.outcome()
        self.assertEqual(self.traffic.refusals(), [])
        self.assertEqual(outcome.lost, 0)
        self.assertIs(self.cluster.master(0), self.master)
        self.assertEqual(self.cluster.promotions(), 0)

    def rules(self) -> typing.Any:
        return self.master.place.run("nft", "list", "ruleset")
