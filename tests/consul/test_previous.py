#!/usr/bin/env python3
# test: jobs=consul
"""Members of version 1.4 keep their view of services, and need not relay definitions."""
import os

import lib
from lib.discovery_case import PORT, instances
from real_consul import RealCase, host


class Previous(RealCase):
    def old(self, i):
        return self.node("--fleet", "prod", "--bind-source-addr", host(i), "--protected-mode", "no",
                         "--join", f"{host(1)}:{PORT}", "--service", "old", i, "none",
                         address=host(i),
                         port=PORT, program=(os.environ["HS_OTHER_HEARSAYD"],)).start()

    def test_a_few_new_members_among_many_old_members(self):
        old = [self.old(i) for i in range(1, 21)]
        new = [self.agent(i) for i in range(21, 25)]
        self.ready(*new)
        for i, node in enumerate(new):
            node.api.register(Name="web", ID=f"w{i}", Port=80 + i, Tags=["v1"])
            node.api.register(Name="far", Port=1, Address="10.0.0.9")
        for node in new:
            self.becomes(lambda n=node: sorted(n.api.health("web", "?tag=v1")),
                         ["w0", "w1", "w2", "w3"])
            self.becomes(lambda n=node: len(n.api.get("health/service/old?passing")), 20)
        names = [*(f"old:{i}" for i in range(1, 21)), *(f"web:{port}" for port in range(80, 84))]
        for node in old:
            self.becomes(lambda n=node: instances(n), dict.fromkeys(names, "passing"))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
