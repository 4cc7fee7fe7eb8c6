#!/usr/bin/env python3
# test: group=waiting load=20 jobs=rest,asan-nightly,tsan-nightly
"""Healthy services pass, and readers see every change, in cases that are easily judged wrongly."""
import socket
import socketserver
import struct
import subprocess
import threading

import lib
from lib.consul_case import ConsulCase
from lib.discovery_case import HTTP_PORT, WEB, WEB_PORT, answers, ctl, get, host, hosts, instances

OWN = "10.0.0.1"
HEAD = b"HTTP/1.1 200 OK\r\n"


class Script(socketserver.BaseRequestHandler):
    def handle(self):
        request = self.request.recv(9999)
        if b"/reset" in request:
            self.request.sendall(HEAD + b"\r\nup")
            self.request.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.request.close()
        elif b"/stream" in request:
            self.request.sendall(HEAD + b"Transfer-Encoding: chunked\r\n\r\n1\r\nx\r\n")
            self.request.recv(1)
        elif b"/open" in request:
            self.request.sendall(HEAD + b"\r\n")
            if b"Connection: close" not in request:
                self.request.recv(1)


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True


class TrueAnswers(ConsulCase):
    def started(self, *args):
        node = self.agent(1, *args)
        self.ready(node)
        return node

    def test_the_status_line_decides(self):
        server = self.enterContext(Server((host(1), 9000), Script))
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(server.shutdown)
        node = self.member(1, "--service=a 9000 /reset", "--service=b 9000 /stream",
                           "--service=c 9000 /open timeout=1h", "--service=d 9000 /nothing")
        self.becomes(lambda: instances(node), {
            "a:9000": "passing", "b:9000": "passing", "c:9000": "passing",
            "d:9000": "connection closed before the reply ended"})

    def test_a_program_that_listens_late_does_not_wait_for_the_interval(self):
        node = self.started(f"--service=web {WEB_PORT} / interval=1h")
        node.api.register(Name="db", Port=1, Check={"TCP": f"{host(1)}:{WEB_PORT}",
                                                    "Interval": "1h", "Status": "passing"})
        self.becomes(lambda: list(instances(node).values()), ["connection refused"] * 2)
        self.web(1)
        self.becomes(lambda: list(instances(node).values()), ["passing"] * 2)

    def test_a_bare_probe_of_this_host_comes_from_loopback_unless_that_is_dropped(self):
        def ip(words):
            subprocess.run(["ip", *words.split()], check=True)

        for address in OWN, "fd00::1":
            ip(f"address add {address} dev lo")
        for i, (address, loopback) in enumerate([(OWN, "127.0.0.1"), ("fd00::1", "::1")], 1):
            door = self.enterContext(socket.create_server(
                (address, 9000), family=socket.AF_INET6 if ":" in address else socket.AF_INET))
            door.settimeout(60)
            node = self.member(i, f"--service=db 9000 address={address} interval=1h", seed=i)
            connection, peer = door.accept()
            connection.close()
            self.assertEqual(peer[0], loopback)
            self.becomes(lambda n=node: instances(n), {"db:9000": "passing"})
        rules = f"table ip t {{ chain c {{ type filter hook input priority 0; " \
                f"ip saddr 127.0.0.1 ip daddr {OWN} drop; }}; }}"
        subprocess.run(["nft", rules], check=True)
        self.addCleanup(subprocess.run, ["nft", "delete table ip t"], check=True)
        node = self.member(3, f"--service=db 9000 address={OWN} interval=1h", seed=3)
        self.becomes(lambda: instances(node), {"db:9000": "passing"})

    def test_only_restarts_in_rotation_are_flaps_and_the_agent_agrees_with_dns(self):
        node = self.started("--service=web 1 none address=10.0.0.9")
        node.api.register(Name="web", ID="w", Port=WEB_PORT, Check={
            "HTTP": f"http://{host(1)}:{WEB_PORT}/", "Interval": "100ms"})

        def restart(times, is_up):
            for _ in range(times):
                web = self.web(1)
                self.wait(is_up)
                web.stop()
                self.becomes(lambda: node.api.health("web")["w"].count("critical"), down_n)

        def check_passes():
            return node.api.get("agent/checks")["service:w"]["Status"] == "passing"

        down_n = 2
        for path in "service/maintenance/w", "maintenance":
            node.api.put(path + "?enable=true")
            restart(4, check_passes)
            node.api.put(path + "?enable=false")
        self.assertNotIn("flapping", node.read_log())
        down_n = 1
        restart(7, lambda: host(1) in answers(node, WEB))
        self.web(1)
        self.wait(check_passes)
        self.wait(lambda: node.api.call("GET", "agent/health/service/id/w")[0] == 200)
        self.assertIn(host(1), answers(node, WEB))

    def test_instances_with_a_warning_are_the_fallback(self):
        node = self.started("--service=web 80 none")
        other = self.member(2, "--service=web 80 none")
        node.api.put("check/register", {"Name": "disk", "TTL": "1h", "Status": "warning"})
        self.resolves(node, 2)
        self.assertEqual(ctl(other, "drain").returncode, 0)
        self.becomes(lambda: answers(other, WEB), hosts(1))
        self.assertRegex(ctl(other, "services").stdout, r"reports a warning +reserve +disk\n")
        status = ctl(other, "status")
        self.assertEqual(status.returncode, 1)
        self.assertIn("web has no passing instance", status.stdout)
        self.becomes(lambda: node.api.health("web", "?passing"), {})

    def test_a_check_of_a_host_without_instances_is_listed(self):
        node, other = self.started(), self.agent(2)
        self.ready(other)
        node.api.put("check/register", {"Name": "raid", "TTL": "1h", "Status": "passing"})
        index, critical = node.api.indexed("health/state/critical")
        self.assertEqual(critical, [])
        waiter = self.later(node.api.get, f"health/state/critical?index={index}")
        node.api.put("check/fail/raid")
        self.assertEqual([check["CheckID"] for check in waiter.result(60)], ["raid"])
        self.assertIn("the check raid of this host fails", ctl(node, "status").stdout)
        self.becomes(lambda: [(check["Node"], check["CheckID"]) for check in
                              other.api.get("health/state/critical")], [("m1", "_node_checks")])

    def test_an_instance_without_a_check_changes_the_body_of_all_checks(self):
        api = self.started().api
        bodies = {str(api.get("health/state/any"))}
        for port in 1, 2:
            api.register(Name="web", Port=port)
            bodies.add(str(api.get("health/state/any")))
        self.assertEqual(len(bodies), 3)

    def test_an_index_of_another_process_is_a_floor_only_for_its_client(self):
        api = self.started().api
        own = api.indexed("health/service/web")[0]
        ahead = own + (1000 << 21)
        self.assertEqual(api.indexed(f"health/service/web?index={ahead}&wait=10ms"), (ahead, []))
        api.register(Name="web")
        index, entries = api.indexed(f"health/service/web?index={ahead}")
        self.assertEqual((index > ahead, len(entries)), (True, 1))
        self.assertLess(api.indexed("health/service/web")[0], ahead)

    def test_a_second_registration_keeps_the_checks_that_it_omits(self):
        api = self.started().api
        for path, check, expected in (("", "a", ["a"]), ("", "b", ["a", "b"]),
                                      ("?replace-existing-checks", "c", ["c"])):
            api.put("/service/register" + path,  # with a doubled slash
                    {"Name": "web", "Check": {"CheckID": check, "TTL": "1h"}})
            self.assertEqual(sorted(api.get("agent/checks")), expected)

    def test_a_drain_that_another_request_ends_at_once_gets_status_200(self):
        api = self.started().api

        def toggle(word):
            for _ in range(20):
                api.put(f"maintenance?enable={word}")

        for done in [self.later(toggle, word) for word in ("true", "false") * 2]:
            done.result(120)

    def test_every_service_has_a_metric(self):
        for i in range(1, 10):
            self.member(i, *(f"--service=s{i}-{k} 1 none" for k in range(64)))
        self.becomes(lambda: get(f"http://{host(1)}:{HTTP_PORT}/metrics").count(
            "\nhearsay_service_passing_instances{"), 9 * 64)


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=2)
