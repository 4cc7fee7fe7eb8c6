#!/usr/bin/env python3
# test: group=waiting load=20 jobs=quick,asan-nightly
"""Claims: a mixed cluster is of one mind soon after MEET, from whichever side it was said, and then
nobody in it suspects anybody."""
import os
import time

import lib
from lib.interop import harness
from lib.interop.harness import Cluster, InteropCase

# How soon, and for how long. HS_CALM_S=60 HS_NODE_TIMEOUT=2000 is what a release is held to, on a
# machine that does nothing else: a process that is kept waiting is suspected, and rightly.
EQUAL_S = 10
CALM_S = int(os.environ.get("HS_CALM_S", "5"))
TIMEOUT_MS = int(os.environ.get("HS_NODE_TIMEOUT", str(harness.CALM_MS)))


class Calm(InteropCase):
    """Both clusters live at the same time."""

    @classmethod
    def set_up_clusters(cls):
        cls.clusters = []
        for first in "h", "r":
            c = Cluster(cls, "hhhrrr", TIMEOUT_MS)
            c.spread([n for n in c.nodes if n.name[1] != "2"])
            c.started = time.monotonic()
            c.meet(c.node(f"{first}0"))
            cls.clusters.append(c)

    def suspicions(self):
        return {f"{n.name} of {c.nodes[0].name}'s cluster says {flag} of {id_}"
                for c in self.clusters for n in c.nodes for id_, v in n.view().items()
                for flag in v.flags & {"fail", "fail?"}}

    @lib.every_version
    def test_views_are_equal_soon_and_nobody_is_suspected(self):
        for c in self.clusters:
            c.wait_equal(EQUAL_S, "MEET")
            print(f"equal {time.monotonic() - c.started:.1f} s after MEET")
        harness.holds(lambda: not self.suspicions(), CALM_S, "nobody is suspected",
                      [n for c in self.clusters for n in c.nodes])
        for c in self.clusters:
            for h in c.h:
                self.assertEqual(h.server_info()["core_pfail"], "0", h.log_tail())


if __name__ == "__main__":
    lib.main()
