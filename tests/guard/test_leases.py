#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick,asan-nightly
"""Claims: a guard serves lease requests only from a node that proves the key, and shows what
agents report. The test plays the agent; tests/hosts runs real ones."""
import hashlib
import hmac
import socket
import struct

import lib
from claims import CALM_MS, Claims
from lib import resp
from lib.guard.guarded import Guard, Guarded, few

KEY, AGENT, NONCE = "secret", "a" * 40, "0" * 32


def report(server: str, sender: str = AGENT) -> str:
    return f"lease report guard {sender} {server} 1 0 0 0 0 0 0 0 0 master running 0 no 0"


class Channel:
    """The signed requests of hearsay/channel.h, on a connection that has not logged in."""

    def __init__(self, guard: Guard) -> None:
        self.client = lib.resp.Client.over(socket.create_connection((guard.host, guard.port)))
        self.prefix = "hearsay guard 1\0" + AGENT + guard.id + NONCE
        self.prefix += self.client.call("HEARSAY", "GUARD", "HELLO", AGENT, NONCE)
        self.sequence = 0

    def sign(self, text: str, key: str = KEY, direction: str = "Q", sequence: int = -1) -> str:
        number = struct.pack("<Q", self.sequence if sequence < 0 else sequence)
        message = (self.prefix + direction).encode() + number + text.encode()
        return hmac.new(key.encode(), message, hashlib.sha256).hexdigest()

    def send(self, text: str, signature: str) -> str:
        self.sequence += 1
        try:
            return str(self.client.call("HEARSAY", "GUARD", "SIGNED", signature, text))
        except resp.Error as error:
            return str(error)


class Leases(Claims):
    @few
    def test_a_report_counts_only_if_it_is_signed_and_new(self) -> None:
        cluster = Guarded(self, timeout_ms=CALM_MS, mode="monitor",
                          guard_conf={"requirepass": KEY}).start()
        guard, master = cluster.guards[0], cluster.masters[0]
        text, channel = report(master.id), Channel(guard)
        self.addCleanup(channel.client.close)
        self.assertRegex(guard.text("HEARSAY", "GUARD", "LEASE", text), "NOAUTH")
        self.assertRegex(channel.send(text, channel.sign(text, "a guess")), "WRONGPASS")
        foreign = report(master.id, sender="b" * 40)
        self.assertRegex(channel.send(foreign, channel.sign(foreign)), "^-?ERR")
        self.assertEqual(guard.says()["guard_lease_requests"], "0")
        self.assertTrue(guard.check("ok, but no server has an agent"))

        signature = channel.sign(text)
        reply = channel.send(text, signature)
        self.assertEqual(reply[:64], channel.sign(reply[64:], KEY, "A", channel.sequence - 1))
        self.assertRegex(channel.send(text, signature), "WRONGPASS")
        says = guard.says()
        self.assertEqual((says["guard_lease_requests"], says["guard_masters_leased"]), ("1", "0"))
        self.assertIn("lease=no-fence", guard.call("HEARSAY", "GUARD"))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
