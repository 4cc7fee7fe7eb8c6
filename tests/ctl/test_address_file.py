#!/usr/bin/python3
# test: group=waiting load=20 jobs=quick
"""Which node hearsayctl asks if neither an option nor the environment names one."""
import json
import socket
import subprocess

import lib
from rig import ENV


def ctl(*words, **variables):
    return subprocess.run([lib.CTL, "--json", *words], env={**ENV, **variables}, text=True,
                          capture_output=True, timeout=60, check=False)


def is_free(port):
    with socket.socket() as sock:
        return sock.connect_ex(("127.0.0.1", port)) != 0


class DefaultPort(lib.Case):
    def setUp(self):
        """The kernel closes the io_uring sockets of a killed server a little later."""
        super().setUp()
        self.wait(lambda: is_free(6379) and is_free(7380))

    def server(self, port, program, *args):
        server = self.keep(lib.Server(port=port))
        server.args = [program, "--port", port, "--bind", "127.0.0.1", "--dir", server.dir, *args]
        server.password = "secret" if "--requirepass" in args else None
        return server.start()

    def assert_asks(self, port, **variables):
        done = ctl("config", "get", "port", **variables)
        self.assertEqual(json.loads(done.stdout)["settings"], {"port": str(port)})

    def test_a_fleet_member_is_found_alone_and_beside_redis(self):
        self.server(7380, lib.HEARSAYD, "--fleet", "prod", "--requirepass", "secret")
        self.assert_asks(7380, REDISCLI_AUTH="secret")
        redis = self.server(6379, "redis-server")
        self.assert_asks(7380, REDISCLI_AUTH="secret")
        self.assertNotIn("cmdstat_auth", redis.call("INFO", "commandstats"))

    def test_a_hearsayd_on_6379_comes_first_even_if_it_refuses_the_login(self):
        self.server(7380, lib.HEARSAYD, "--fleet", "prod")
        self.server(6379, lib.HEARSAYD, "--requirepass", "secret")
        self.assert_asks(6379, REDISCLI_AUTH="secret")
        self.assertIn("6379 requires a password", ctl("status").stdout)

    def test_a_named_node_is_never_replaced(self):
        self.server(7380, lib.HEARSAYD, "--fleet", "prod")
        for done in (ctl("-p", "6379", "status"), ctl("-h", "127.0.0.1", "status"),
                     ctl("status", HEARSAY_ADDR="127.0.0.1")):
            self.assertIn("cannot connect to 127.0.0.1:6379", done.stdout)

    def test_the_error_names_both_ports(self):
        self.assertRegex(ctl("status").stdout, "127.0.0.1:6379.*127.0.0.1:7380")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
