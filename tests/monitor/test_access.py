# test: group=waiting load=25 jobs=nightly,asan,tsan-nightly
"""How a monitor reaches real servers: names, IPv6, TLS, passwords and permissions."""
import socket

import lib
from monitored import NODE_TIMEOUT_MS, MonitorCase, until

PASSWORD = "correct-horse"
PROTECTED = ("--requirepass", PASSWORD)


class Access(MonitorCase):
    def polls_members(self, monitor, servers):
        """Only the members can report that the seed has failed."""
        self.follows(monitor, servers)
        seed = servers[0].id()
        servers[0].kill()
        until(lambda: "fail" in monitor.nodes()[seed]["flags"])

    def test_host_names_as_addresses(self):
        servers = self.cluster(3, "--cluster-announce-ip", "localhost")
        monitor = self.monitor(servers[:1], host="localhost")
        self.polls_members(monitor, servers)
        for node in monitor.nodes().values():
            self.assertEqual(node["hostname"], "localhost")
            self.assertTrue(node["address"].startswith("127.0.0.1:"), node)

    def test_ipv6(self):
        servers = self.cluster(3, "--bind", "::1", host="::1")
        self.polls_members(self.monitor(servers[:1], host="[::1]"), servers)

    def test_certificates_are_enough_for_tls_and_do_not_exclude_plain_servers(self):
        authority = lib.certs.Authority(self.directory() / "authority")
        crt, key = pair = authority.sign("node")
        files = ("--tls-cert-file", crt, "--tls-key-file", key, "--tls-ca-cert-file", authority.crt)
        servers = self.cluster(3, *files, "--tls-cluster", "yes", tls=authority.context(pair))
        plain = self.cluster(1)
        without, unneeded = self.monitor(servers[:1]), self.monitor(plain, *files)
        until(lambda: "set tls-cert-file" in without.read_log())
        self.polls_members(self.monitor(servers[:1], *files), servers)
        self.follows(unneeded, plain)

    def test_each_login_problem_is_named_and_can_be_fixed_live(self):
        [server] = self.cluster(1, *PROTECTED, password=PASSWORD)
        server.call("acl", "setuser", "guard", "on", ">secret", "+ping")
        monitor = self.monitor([server])
        until(lambda: "Set guard-auth-pass" in monitor.read_log())
        monitor.call("config", "set", "guard-auth-user", "guard", "guard-auth-pass", "wrong")
        until(lambda: "WRONGPASS" in monitor.read_log())
        monitor.call("config", "set", "guard-auth-networks", "10.0.0.0/8")
        until(lambda: "guard-auth-networks does not include 127.0.0.1" in monitor.read_log())
        monitor.call("config", "set", "guard-auth-networks", "auto", "guard-auth-pass", "secret")
        until(lambda: "+cluster|nodes" in monitor.read_log())
        server.call("acl", "setuser", "guard", "+cluster|nodes")
        self.follows(monitor, [server])
        until(lambda: "+config|get" in monitor.read_log())
        self.assertNotEqual(monitor.cluster()["node_timeout_ms"], NODE_TIMEOUT_MS)

    def test_a_stranger_at_a_remembered_address_gets_no_password(self):
        servers = self.cluster(3, *PROTECTED, password=PASSWORD)
        ids = {s.id() for s in servers}
        monitor = self.monitor(servers[:1], "--guard-auth-pass", PASSWORD)
        self.follows(monitor, servers)
        monitor.stop()
        servers[0].kill()
        servers[1].kill()
        with socket.create_server(("127.0.0.1", servers[1].port)) as stranger:
            monitor.start()
            self.shows(monitor, ids)
            stranger.settimeout(2.5)  # the monitor retries after two seconds
            self.assertRaises(TimeoutError, stranger.accept)


if __name__ == "__main__":
    lib.main()
