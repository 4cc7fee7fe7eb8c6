#!/usr/bin/python3
# test: group=waiting load=20 jobs=quick
"""A build has a plug-in's directives, commands, metrics and libraries, or none of them."""
import os
import subprocess
import urllib.request

import lib
from lib.daemon import Node, run

OMITTED = os.environ.get("HS_OMITTED", "").split(",")
DIRECTIVES = {
    "HS_FAILOVER": ["guard yes", "guard-zone a", "monitor 127.0.0.1:1", "agent-lease 600"],
    "HS_DISCOVERY": ["service web 80", "service-check-interval 2s", "dns-port 5300",
                     "consul-port 8500"]}
LIBRARIES = {"HS_FAILOVER": ["libnftnl"], "HS_DISCOVERY": ["libcurl", "libldns", "libjansson"]}


class Plugins(lib.Case):
    def check(self, line):
        path = self.directory() / "a.conf"
        path.write_text(f"dir {path.parent}\n{line}\nbind 127.0.0.1\n")
        code, _, errors = run(path, "--check-config")
        return code, errors

    def test_a_directive_of_an_omitted_plugin_names_the_option(self):
        for option, lines in DIRECTIVES.items():
            for line in lines:
                code, errors = self.check(line)
                self.assertEqual(code, int(option in OMITTED), errors)
                if option in OMITTED:
                    self.assertRegex(errors, f"a.conf:2: '{line.split()[0]}'.*-D{option}=OFF")

    def test_every_build_can_log_in_to_a_seed(self):
        self.assertEqual(self.check("guard-auth-pass secret"), (0, ""))

    def test_only_a_plugin_loads_its_libraries(self):
        loaded = subprocess.check_output(["readelf", "-d", lib.HEARSAYD], text=True)
        for option, names in LIBRARIES.items():
            for name in names:
                self.assertEqual(name in loaded, option not in OMITTED, name)

    def test_commands_and_metrics_come_with_their_plugin(self):
        port = lib.free_port()
        node = self.keep(Node("--metrics-port", port, "--metrics-bind", "127.0.0.1"))
        node.start()
        has_failover = "HS_FAILOVER" not in OMITTED
        self.assertIn("not a guard" if has_failover else "unknown subcommand",
                      node.call("HEARSAY", "GUARD"))
        self.assertIn("OK" if has_failover else "-DHS_FAILOVER=OFF",
                      node.call("CONFIG", "SET", "guard-zone", "a"))
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as page:
            self.assertEqual(b"hearsay_dns_" in page.read(), "HS_DISCOVERY" not in OMITTED)


if __name__ == "__main__":
    lib.main()
