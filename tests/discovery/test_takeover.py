#!/usr/bin/env python3
# test: group=waiting load=20 jobs=rest,asan-nightly,tsan-nightly
"""A registration at the address and port of a registration whose check has failed."""
import signal
import socket

import lib
from lib.consul_case import ConsulCase
from lib.discovery_case import answers, ctl, host

PORT = 8080


class Takeover(ConsulCase):
    def setUp(self):
        super().setUp()
        self.node = self.agent(1)
        self.ready(self.node)

    def register(self, name, **more):
        self.node.api.register(Name=name, Port=PORT,
                               Check={"TCP": f"{host(1)}:{PORT}", "Interval": "1s", **more})

    def web_becomes(self, status):
        self.becomes(lambda: self.node.api.health("web"), {"web": ["passing", status]})

    def listen(self):
        listener = self.enterContext(socket.create_server((host(1), PORT), backlog=512))
        self.web_becomes("passing")
        return listener

    def fail_web(self, **more):
        self.register("web", **more)
        self.listen().close()
        self.web_becomes("critical")

    def registered(self):
        return set(self.node.api.get("agent/services"))

    def status(self):
        result = ctl(self.node, "status")
        self.assertEqual(result.returncode, 0, result.stdout)
        return " ".join(result.stdout.split())

    def test_a_failing_registration_is_replaced(self):
        self.fail_web()
        self.register("shop")
        self.assertEqual(self.registered(), {"shop"})

    def test_a_recovered_registration_that_allows_its_removal_is_replaced(self):
        self.fail_web(DeregisterCriticalServiceAfter="1m")
        self.listen()
        self.register("shop")
        self.assertEqual(self.registered(), {"shop"})

    def test_a_restarted_server_keeps_its_services_when_it_gains_another(self):
        self.fail_web()
        self.listen()
        self.register("shop")
        self.node.stop(signal.SIGKILL)
        self.node.start()
        self.assertEqual(self.registered(), {"web", "shop"})
        self.becomes(lambda: answers(self.node, "web.service.hearsay"), [host(1)])

    def test_status_names_the_doubt_until_the_registration_is_repeated(self):
        self.fail_web()
        self.listen()
        self.register("shop")
        self.assertRegex(self.status(), "instance web .* instance shop ")
        self.assertIn("Kept the instance web", self.node.read_log())
        self.register("web")
        self.assertNotIn("instance shop", self.status())


if __name__ == "__main__":
    lib.main(needs_namespace=True)
