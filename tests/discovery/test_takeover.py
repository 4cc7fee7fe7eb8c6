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
    def start(self, *args):
        self.node = self.agent(1, *args)
        self.ready(self.node)

    def register(self, name, **more):
        self.node.api.register(Name=name, Port=PORT,
                               Check={"TCP": f"{host(1)}:{PORT}", "Interval": "1s", **more})

    def web_becomes(self, status):
        self.becomes(lambda: self.node.api.health("web"), {"web": ["passing", status]})

    def listen(self, port=PORT):
        listener = self.enterContext(socket.create_server((host(1), port), backlog=512))
        self.web_becomes("passing")
        return listener

    def fail_web(self):
        self.register("web")
        self.listen().close()
        self.web_becomes("critical")

    def registered(self):
        return set(self.node.api.get("agent/services"))

    def status(self):
        """A new registration is critical until its first probe, which is a problem of its own."""
        for name in self.registered():
            self.becomes(lambda name=name: self.node.api.health(name),
                         {name: ["passing", "passing"]})
        result = ctl(self.node, "status")
        self.assertEqual(result.returncode, 0, result.stdout)
        return " ".join(result.stdout.split())

    def test_the_directive_replaces_a_failing_registration(self):
        self.start("--service-replace-on-reuse", "yes")
        self.fail_web()
        self.register("shop")
        self.assertEqual(self.registered(), {"shop"})
        self.assertIn("Deregistered the instance web", self.node.read_log())

    def test_a_program_that_registers_at_its_start_keeps_the_other_name_of_its_port(self):
        """The program returns before it listens, as Vault does, and then after it listens."""
        self.start()
        self.register("web", DeregisterCriticalServiceAfter="30m")
        self.register("own")
        listener = self.listen()
        for listens_first in False, True:
            self.node.api.put("service/deregister/own")
            listener.close()
            self.web_becomes("critical")
            if not listens_first:
                self.register("own")
            listener = self.listen()
            self.register("own")
            self.assertEqual(self.registered(), {"web", "own"})
            self.assertNotIn("instance own", self.status())

    def test_a_new_site_of_a_proxy_keeps_a_failing_site(self):
        self.start()
        self.enterContext(socket.create_server((host(1), PORT), backlog=512))
        self.register("blog")
        self.becomes(lambda: self.node.api.health("blog"), {"blog": ["passing", "passing"]})
        self.register("web", TCP=f"{host(1)}:{PORT + 1}")
        self.listen(PORT + 1).close()
        self.web_becomes("critical")
        self.register("wiki")
        self.listen(PORT + 1)
        self.assertEqual(self.registered(), {"blog", "web", "wiki"})
        self.assertNotIn("instance wiki", self.status())

    def test_a_restarted_server_keeps_its_services_when_it_gains_another(self):
        self.start()
        self.fail_web()
        self.listen()
        self.register("shop")
        self.node.stop(signal.SIGKILL)
        self.node.start()
        self.ready(self.node)
        self.assertEqual(self.registered(), {"web", "shop"})
        self.becomes(lambda: answers(self.node, "web.service.hearsay"), [host(1)])

    def test_status_names_the_doubt_until_the_registration_is_repeated(self):
        self.start()
        self.fail_web()
        self.listen()
        self.register("shop")
        self.assertRegex(self.status(), "instance web .* instance shop ")
        self.assertIn("Kept the instance web", self.node.read_log())
        self.register("web")
        self.assertNotIn("instance shop", self.status())


if __name__ == "__main__":
    lib.main(needs_namespace=True)
