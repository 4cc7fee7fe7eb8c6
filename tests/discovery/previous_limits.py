#!/usr/bin/env python3
"""The limits of a member in a fleet with release 2.0.0, whose program is HS_OTHER_HEARSAYD."""
import os
import signal

import lib
from lib.consul_case import ConsulCase
from lib.discovery_case import HEARSAYD, ctl
from test_wide_members import names, passing, pod


class Mixed(ConsulCase):
    def switch(self, node, program):
        node.stop(signal.SIGUSR2)
        node.program = (program,)
        node.start()
        self.ready(node)

    def register(self, node, i):
        code, _, text = node.api.call("PUT", "agent/service/register", pod(i))
        return code, "members of release 2.0.0" in text

    def test_the_old_limit_holds_until_the_last_upgrade_and_a_rollback_is_possible(self):
        previous = os.environ["HS_OTHER_HEARSAYD"]
        node, other = self.agent(1), self.agent(2)
        for member in (node, other):
            self.switch(member, previous)
        self.settle([node, other])
        for i in range(64):
            node.api.register(**pod(i))
        self.switch(node, HEARSAYD)
        self.becomes(lambda: passing(node), names(range(64)))
        self.assertEqual(self.register(node, 64), (400, True))
        self.assertEqual(self.register(node, 63), (200, False))
        self.becomes(lambda: passing(other), names(range(64)))

        self.switch(other, HEARSAYD)
        self.becomes(lambda: self.register(node, 64), (200, False))
        self.becomes(lambda: passing(other), names(range(65)))

        self.switch(other, previous)
        self.wait(lambda: "such as m2, do not get" in ctl(node, "status").stdout)
        self.switch(node, HEARSAYD)
        self.becomes(lambda: passing(node), names(range(65)))
        self.assertEqual(self.register(node, 65), (400, True))
        self.settle([node, other])

        node.api.put("service/deregister/" + pod(0)["ID"])
        self.becomes(lambda: passing(other), names(range(1, 65)))
        self.switch(node, previous)
        self.becomes(lambda: passing(node), names(range(1, 65)))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
