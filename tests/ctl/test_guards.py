# test: group=waiting load=25 jobs=rest,asan-nightly
"""hearsayctl with three guards beside a real Redis cluster."""
import subprocess

import lib
from rig import CtlCase, ctl, free_port, report, until


class Guards(CtlCase):
    def servers(self):
        servers = [self.redis() for _ in range(6)]
        subprocess.run(["redis-cli", "--cluster", "create", *(s.address for s in servers),
                        "--cluster-replicas", "1", "--cluster-yes"], check=True,
                       capture_output=True, timeout=120)
        return servers

    def operate(self, port, servers):
        until(lambda: report(port, "check")["ok"])
        until(lambda: report(port, "status")["ok"])
        until(lambda: "3 of 3 reachable, ready" in ctl(port, "status").stdout)
        self.expect(ctl(port, "pause", "1h30m", "kernel", "upgrade"), 0, "1 h 30 min")
        until(lambda: 5300 < report(port, "status")["guards"]["paused_s"] <= 5400)
        self.expect(ctl(port, "check"), 1, "BAD")
        self.expect(ctl(port, "resume"), 0)
        until(lambda: report(port, "check")["ok"])
        self.expect(ctl(port, "switchover", servers[5].address), 1, "replica")
        self.expect(ctl(port, "switchover", servers[0].call("CLUSTER", "MYID")[:8]), 0)
        until(lambda: servers[0].call("ROLE")[0] == "slave")
        servers[1].kill()
        until(lambda: [n["id"] for n in report(port, "status")["nodes"] if n["state"] == "crashed"])
        self.expect(ctl(port, "status"), 1, "crashed")

    def test_member_guards(self):
        servers = self.servers()
        guards = [self.node("--guard", "yes", "--guard-zone", zone, "--join", servers[0].address)
                  for zone in "abc"]
        self.operate(guards[0].port, servers)

    def test_guards_that_monitor(self):
        servers, guards = self.servers(), []
        for zone in "abc":
            join = ("--join", guards[0].address) if guards else ()
            guards.append(self.node("--guard", "yes", "--guard-zone", zone,
                                    "--monitor", servers[0].address, *join))
        self.operate(guards[0].port, servers)

    def test_why_finds_a_guard_by_its_name(self):
        guard = self.node("--guard", "yes", "--monitor", f"127.0.0.1:{free_port()}",
                          "--cluster-announce-human-nodename", "guard-1")
        self.assertEqual(report(guard.port, "why", "guard-1").get("node"),
                         guard.call("CLUSTER", "MYID"))

    def test_status_describes_the_monitored_cluster(self):
        servers = self.servers()
        port = self.node("--monitor", servers[0].address).port
        until(lambda: report(port, "status")["ok"])
        # The seed may be healthy before it has learned of the last replica.
        until(lambda: {n["address"] for n in report(port, "status")["nodes"]} ==
              {s.address for s in servers})
        self.expect(ctl(port, "why", servers[1].address), 0, servers[1].call("CLUSTER", "MYID"))
        self.expect(ctl(port, "create", "--yes"), 1, "monitors another cluster")
        for server in servers[:2]:
            server.kill()
        until(lambda: report(port, "status")["health"] == "down")
        for server in servers:
            server.kill()
        until(lambda: report(port, "status")["health"] == "unknown")


if __name__ == "__main__":
    lib.main()
