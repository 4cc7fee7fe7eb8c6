#!/usr/bin/env python3
# test: group=waiting load=55 jobs=rest,asan-nightly
"""Claim: across hosts, the first command that an operator is told to run replaces a dead
master. Loopback would hide what only strangers are refused, and addresses that are only
right where they were found.

Each host is a network namespace of its own, on a bridge of the test's."""
import subprocess
import typing

import lib
from lib.guard import guarded
from lib.guard.guarded import HostedRedis, InteropCase, few, formed, harness, process
from lib.network import Host, Switch

SHARDS = 3
PORT = 6379
# As docs/guides/failover-guards.md has it, but for the zone.
COMMAND = {"monitor": "--monitor 10.0.0.1:6379 --join 10.0.0.101 10.0.0.102 10.0.0.103 "
                      "--cluster-key-file guards.key",
           "member": "--join 10.0.0.1:6379"}[guarded.MODE] + " --guard yes --guard-zone"


class FarServer(HostedRedis):
    """With the port and the node timeout that servers have by default."""

    def __init__(self, index: int, host: Host) -> None:
        super().__init__(index, 15000, {"bind": host.address})
        self.conf.pop("bind-source-addr", None)
        self.host, self.inside = host.address, host.inside
        self.move(PORT)
        self.shard = index % SHARDS
        self.address = f"{self.host}:{self.port}@{self.cport}"


class FarGuard(process.Hearsay):
    """Started by the command alone, and asked where it runs: it is in protected mode."""

    def __init__(self, index: int, host: Host, key: bytes) -> None:
        super().__init__(f"g{index}", 15000, port=PORT)
        (self.dir / "guards.key").touch(0o600)
        (self.dir / "guards.key").write_bytes(key)
        self.place, self.inside = host, host.inside
        self.zone = "abc"[index]

    def command(self) -> typing.List[str]:
        return [self.binary, *COMMAND.split(), self.zone]

    def says(self) -> typing.Dict[str, str]:
        with self.place.entered():
            text = self.call("HEARSAY", "GUARD")
        return dict(line.split(":", 1) for line in text.splitlines() if ":" in line)

    def is_ready(self) -> bool:
        says = self.says()
        return (says["guard_ready"] == "yes" and int(says["guard_guards_up"]) == 3
                and int(says["guard_shards"]) == int(says["guard_voters_up"]) == SHARDS
                and says["guard_shards_without_candidate"] == "0")


class Hosts(InteropCase):
    @few
    def test_guards_on_hosts_of_their_own_replace_a_dead_master(self) -> None:
        switch = self.enterContext(Switch())
        servers = [FarServer(i, switch.host()) for i in range(2 * SHARDS)]
        key = subprocess.check_output([lib.CTL, "keygen"])
        guards = [FarGuard(i, switch.host(f"10.0.0.{i + 101}"), key) for i in range(3)]
        switch.attach("10.0.0.254")
        self.owned_nodes += [*servers, *guards]
        members = [formed.Member(s.address, s.shard) for s in servers]
        for server, member in zip(servers, members):
            server.nodes_conf.write_text(formed.nodes_conf(members, member))
            server.start(wait=False)
        for server in servers:
            server.wait_ready()
        for guard in guards:
            guard.start(wait=False)
        self.wait(lambda: all(g.is_ready() for g in guards), "the guards are ready")
        servers[0].die()
        replica = servers[SHARDS]
        self.wait(lambda: "master" in replica.me().flags, "its replica is master")
        self.wait(lambda: sum(int(g.says()["guard_replaced"]) for g in guards) == 1,
                  "a guard has done that")

    def wait(self, predicate: typing.Callable[[], object], what: str) -> None:
        harness.wait_until(predicate, guarded.SYNC_S, what, self.owned_nodes)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
