#!/usr/bin/env python3
"""Captures the golden frames of a stock server: capture.py [DIRECTORY]

Starts three masters and a replica of HS_REDIS_SERVER on loopback, each behind a
proxy that keeps a copy of every frame, makes them send one of each kind, and writes
the first of each into DIRECTORY (this one): VERSION-WHAT.hex, and .txt with its
fields as this program reads them. `-` instead of DIRECTORY lists all that was seen
and writes nothing.
"""
import collections
import functools
import pathlib
import re
import socket
import struct
import sys
import threading
from collections.abc import Callable
from typing import Any, NamedTuple

from lib.interop import bus
from lib.interop import process
from lib.interop.harness import wait_until

HERE = pathlib.Path(__file__).resolve().parent

TIMEOUT_MS = 2000
PATIENCE_S = 60
SLOTS = [(0, 5460), (5461, 10922), (10923, 16383)]
LIGHT = 0x8000
TYPES = ["PING", "PONG", "MEET", "FAIL", "PUBLISH", "AUTH_REQUEST", "AUTH_ACK", "UPDATE",
         "MFSTART", "MODULE", "PUBLISHSHARD"]
FLAGS = {1: "master", 2: "slave", 4: "pfail", 8: "fail", 16: "myself", 32: "handshake",
         64: "noaddr", 128: "meet", 256: "migrate_to", 512: "nofailover", 1024: "ext_supported",
         2048: "light_supported", 4096: "multi_meet_supported", 8192: "my_master_failed"}
MFLAGS = {1: "PAUSED", 2: "FORCEACK", 4: "EXT_DATA"}
VALKEY = process.Redis.maker == "valkey"
EXTENSIONS = ["HOSTNAME", "HUMAN_NODENAME", "FORGOTTEN_NODE", "SHARDID",
              *(["CLIENT_IPV4", "CLIENT_IPV6", "CLIENT_PORT", "CLIENT_TLS_PORT",
                 "AVAILABILITY_ZONE"] if VALKEY else ["INTERNALSECRET"])]
TEXTS = {"HOSTNAME", "HUMAN_NODENAME", "CLIENT_IPV4", "CLIENT_IPV6", "AVAILABILITY_ZONE"}


class Seen(NamedTuple):
    """A frame, and where it was copied."""
    node: str
    connection: int
    direction: str
    step: str
    raw: bytes

    @property
    def kind(self) -> int:
        return int(struct.unpack_from(">H", self.raw, 12)[0])

    def head(self) -> Any:
        return bus.Frame.parse(self.raw)

    def extensions(self) -> dict[int, bytes]:
        return dict(self.head().extensions()) if self.kind in (0, 1, 2) else {}


class Proxy:
    """The bus port that a node announces; passes everything on, frame by frame."""

    step = ""  # what the cluster was made to do last

    def __init__(self, name: str, seen: list[Seen]) -> None:
        self.name, self.seen, self.target, self.connections = name, seen, 0, 0
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=64)
        self.port = int(self.listener.getsockname()[1])
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        while True:
            inner, _ = self.listener.accept()
            try:
                outer = socket.create_connection(("127.0.0.1", self.target), 5)
            except OSError:
                inner.close()
                continue
            outer.settimeout(None)
            self.connections += 1
            for source, sink, way in ((inner, outer, "in"), (outer, inner, "out")):
                threading.Thread(target=self._pass, args=(source, sink, way, self.connections),
                                 daemon=True).start()

    def _pass(self, source: socket.socket, sink: socket.socket, way: str, number: int) -> None:
        buffered = b""
        try:
            while more := source.recv(65536):
                buffered += more
                while len(buffered) >= 8:
                    size = struct.unpack_from(">I", buffered, 4)[0]
                    if len(buffered) < size:
                        break
                    self.seen.append(Seen(self.name, number, way, Proxy.step, buffered[:size]))
                    sink.sendall(buffered[:size])
                    buffered = buffered[size:]
        except OSError:
            pass
        for end in (source, sink):
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass


def names(value: int, table: dict[int, str], glue: str, none: str) -> str:
    known = [name for bit, name in table.items() if value & bit]
    rest = value & ~sum(table)
    return glue.join(known + ([f"unknown:{rest}"] if rest else [])) or none


def ranges(bits: bytes) -> str:
    slots = [s for s in range(16384) if bits[s // 8] >> (s % 8) & 1]
    found: list[list[int]] = []
    for s in slots:
        if found and found[-1][1] == s - 1:
            found[-1][1] = s
        else:
            found.append([s, s])
    return ",".join(f"{a}-{b}" if a != b else str(a) for a, b in found) or "(none)"


def quoted(raw: bytes) -> str:
    text, _, rest = raw.partition(b"\0")
    return f"'{text.decode()}' (zero-padded)" + ("" if not rest.strip(b"\0") else " AND MORE")


def extension_data(name: str, data: bytes) -> str:
    if name in TEXTS:
        return quoted(data)
    if name == "SHARDID":
        return f"shard={data.decode()}"
    if name == "FORGOTTEN_NODE":
        return f"id={data[:40].decode()} ttl={struct.unpack_from('>Q', data, 40)[0]}"
    if name in ("CLIENT_PORT", "CLIENT_TLS_PORT"):
        return f"port={struct.unpack_from('>H', data)[0]}"
    return f"raw={data.hex()}"


def body_lines(seen: Seen, f: Any) -> list[str]:
    """What follows the header."""
    name = TYPES[f.kind] if f.kind < len(TYPES) else "?"
    if name in ("PUBLISH", "PUBLISHSHARD"):
        return [publish_line(f.body)]
    if name == "FAIL":
        return [f"fail.about={f.body[:40].decode()}"]
    if name == "UPDATE":
        epoch, node, slots = f.update()
        return [f"update.configEpoch={epoch} node={node} slots={ranges(slots)}"]
    if name not in ("PING", "PONG", "MEET"):
        return [f"body={f.body.hex()}"] if f.body else []
    lines, at = [], bus.HEADER.size
    for i, (node, ping, pong, ip, port, cport, flags, pport, zero) in enumerate(f.gossip()):
        lines.append(f"gossip[{i}] @{at} id={node.decode()} ping_sent={ping} pong_received={pong}"
                     f" ip={quoted(ip)} port={port} cport={cport}"
                     f" flags={flags}({names(flags, FLAGS, ',', '-')}) pport={pport}"
                     f" notused={zero}")
        at += bus.GOSSIP.size
    for i, (kind, data) in enumerate(f.extensions()):
        what = EXTENSIONS[kind] if kind < len(EXTENSIONS) else "?"
        lines.append(f"ext[{i}] @{at} length={len(data) + 8} type={kind}({what}) unused=0"
                     f" data={extension_data(what, data)}")
        at += len(data) + 8
    return lines


def publish_line(body: bytes) -> str:
    channel, message = struct.unpack_from(">II", body)
    text = body[8:]
    return (f"channel_len={channel} message_len={message} channel={text[:channel]!r}"
            f" message={text[channel:channel + message]!r}")


def describe(seen: Seen) -> str:
    """Every field, a line for those that belong together."""
    lines = [f"captured through proxy of node {seen.node}, connection {seen.connection}, direction"
             f" {seen.direction} (in = toward the proxied node, out = written by it on the inbound"
             " link)", f"length: {len(seen.raw)} bytes"]
    version = struct.unpack_from(">H", seen.raw, 8)[0]
    start = f"sig={seen.raw[:4]!r} totlen={len(seen.raw)} ver={version}"
    if seen.kind & LIGHT:
        unused = struct.unpack_from(">HHHH", seen.raw, 8)
        return "\n".join(lines + [
            f"{start} type={seen.kind}({TYPES[seen.kind & ~LIGHT]}) LIGHT",
            f"notused1(10)={unused[1]} notused2(14)={unused[3]}", publish_line(seen.raw[16:])])
    f = seen.head()
    reserved = "zero" if not f.reserved.strip(b"\0") else f.reserved.hex()
    mflags = f.mflags.hex()
    return "\n".join(lines + [
        f"{start} type={f.kind}({TYPES[f.kind] if f.kind < len(TYPES) else '?'})",
        f"port={f.port} count={f.count} currentEpoch={f.current_epoch}"
        f" configEpoch={f.config_epoch} offset={f.offset}",
        f"sender={f.sender}", f"slots={ranges(f.slots)}", f"slaveof={f.slaveof or '(zero)'}",
        f"myip='{f.ip}' (zero-padded)",
        f"extensions={f.ext_n} notused1[30]={reserved} pport={f.pport} cport={f.cport}",
        f"flags={f.flags}({names(f.flags, FLAGS, ',', '-')}) state={f.state}"
        f" mflags={mflags} ({names(f.mflags[0], MFLAGS, '|', '-')})", *body_lines(seen, f)])


def gossips(seen: Seen, flag: int) -> bool:
    return any(entry[6] & flag for entry in seen.head().gossip())


# Each WHAT, and which frame it is; the first that was seen is taken.
KINDS: dict[str, Callable[[Seen], bool]] = {
    "MEET": lambda s: s.kind == 2,
    "PONG-first": lambda s: s.kind == 1,
    "PING": lambda s: s.kind == 0 and s.head().count > 0 and 0 not in s.extensions(),
    "PONG": lambda s: s.kind == 1 and s.head().count > 0 and 0 not in s.extensions(),
    "PING-replica": lambda s: s.kind == 0 and s.head().flags & 2 != 0,
    "PING-ext": lambda s: s.kind == 0 and s.head().count > 0 and 0 in s.extensions(),
    "PONG-ext": lambda s: s.kind == 1 and s.head().count > 0 and 0 in s.extensions(),
    "PING-forget": lambda s: s.kind < 2 and 2 in s.extensions(),
    "PING-pfail": lambda s: s.kind < 2 and gossips(s, 4),
    "PING-paused": lambda s: s.kind == 0 and s.head().mflags[0] & 1 != 0,
    "PUBLISH": lambda s: s.kind == 4,
    "PUBLISH-LIGHT": lambda s: s.kind == 4 | LIGHT,
    "PUBLISHSHARD": lambda s: s.kind == 10,
    "PUBLISHSHARD-LIGHT": lambda s: s.kind == 10 | LIGHT,
    "MFSTART": lambda s: s.kind == 8,
    "AUTH_REQUEST-forced": lambda s: s.kind == 5 and s.step == "failover",
    "AUTH_REQUEST": lambda s: s.kind == 5 and s.step == "election",
    "AUTH_ACK": lambda s: s.kind == 6,
    "FAIL": lambda s: s.kind == 3,
    "UPDATE": lambda s: s.kind == 7,
}


class Capture:
    """The cluster, and what it has said so far."""

    def __init__(self) -> None:
        self.seen: list[Seen] = []
        self.proxies = [Proxy(f"n{i}", self.seen) for i in range(4)]
        self.nodes = [process.Redis(p.name, TIMEOUT_MS, {"cluster-announce-bus-port": p.port})
                      for p in self.proxies]
        for node, proxy in zip(self.nodes, self.proxies):
            proxy.target = node.cport

    def first(self, what: str) -> Seen | None:
        return next((s for s in list(self.seen) if KINDS[what](s)), None)

    def wait(self, why: str, true: Callable[[], Any]) -> None:
        try:
            wait_until(true, PATIENCE_S, why)
        except AssertionError as error:
            summary(self)
            raise SystemExit(f"capture: {error}") from None

    def wait_for(self, *kinds: str) -> None:
        for what in kinds:
            self.wait(what, functools.partial(self.first, what))

    def form(self) -> None:
        first, *others = self.nodes
        for i, node in enumerate(self.nodes):
            node.start()
            if i < 3:
                node.call("CLUSTER", "SET-CONFIG-EPOCH", i + 1)
                node.add_slots(*SLOTS[i])
        for node, proxy in zip(others, self.proxies[1:]):
            first.call("CLUSTER", "MEET", "127.0.0.1", node.port, proxy.port)
        self.wait("the nodes know each other", lambda: all(
            len(n.view()) == 4 and n.connected() for n in self.nodes))
        self.nodes[3].call("CLUSTER", "REPLICATE", first.id)
        self.wait("the replica is in sync", lambda: (
            self.nodes[3].server_info().get("master_link_status") == "up"))
        self.wait("the voters know the replica", lambda: all(
            n.view()[self.nodes[3].id].master == first.id for n in self.nodes))
        self.wait_for("PING", "PONG", "PING-replica")

    def announce(self) -> None:
        """Everything that the version can say about itself."""
        for i, node in enumerate(self.nodes):
            for name, value in {"hostname": f"host-{i}.example.com", "human-nodename": f"nick-{i}",
                                "client-ipv4": f"10.0.0.{i + 1}",
                                "client-ipv6": f"2001:db8::{i + 1}",
                                "client-port": 7000 + i, "client-tls-port": 7100 + i}.items():
                node.text("CONFIG", "SET", f"cluster-announce-{name}", value)
            node.text("CONFIG", "SET", "availability-zone", f"zone-{i}")
        self.wait_for("PING-ext", "PONG-ext")

    def publish(self) -> None:
        self.nodes[0].call("PUBLISH", "news", "hello world")
        self.nodes[0].text("SPUBLISH", "chan1", "shard hello")  # a slot of the first node
        light = "-LIGHT" if VALKEY else ""
        self.wait_for("PUBLISH" + light, "PUBLISHSHARD" + light)

    def fail_over(self) -> None:
        """By hand to the replica, and back since its new master is paused."""
        first, replica = self.nodes[0], self.nodes[3]
        Proxy.step = "failover"
        replica.call("CLUSTER", "FAILOVER")
        self.wait_for("MFSTART", "PING-paused", "AUTH_REQUEST-forced", "AUTH_ACK")
        self.wait("the old master follows", lambda: (
            "slave" in first.me().flags and first.server_info()["master_link_status"] == "up"))
        Proxy.step = "election"
        replica.pause()
        self.wait_for("PING-pfail", "FAIL", "AUTH_REQUEST")
        self.wait("the replica is a master", lambda: "master" in first.me().flags)
        replica.resume()
        self.wait_for("UPDATE")
        self.wait("it follows again", lambda: "slave" in replica.me().flags)

    def forget(self) -> None:
        if process.Redis.version >= (7, 2):
            self.nodes[1].call("CLUSTER", "FORGET", self.nodes[3].id)
            self.wait_for("PING-forget")


def write(capture: Capture, directory: pathlib.Path, version: str) -> None:
    for what in KINDS:
        seen = capture.first(what)
        if seen is None:
            print(f"{version}: no {what}")
            continue
        text = seen.raw.hex()
        path = directory / f"{version}-{what}"
        rows = "".join(text[i:i + 64] + "\n" for i in range(0, len(text), 64))
        path.with_name(path.name + ".hex").write_text(
            re.sub(r"(?m)^(0{64})\n(?=0{64}$)", r"\1", rows))
        path.with_name(path.name + ".txt").write_text(
            f"server version: {version}\n{describe(seen)}\n")


def summary(capture: Capture) -> None:
    """How often each type, flag, mark and extension was seen."""
    count: collections.Counter[str] = collections.Counter()
    for s in capture.seen:
        count[f"type {s.kind}"] += 1
        if s.kind & LIGHT:
            continue
        f = s.head()
        count[f"flags {names(f.flags, FLAGS, ',', '-')}"] += 1
        count[f"type {s.kind}, mflags {f.mflags.hex()}"] += 1
        count[f"reserved {f.reserved.strip(bytes(1)).hex()}"] += 1
        for kind, data in s.extensions().items():
            count[f"extension {kind} of {len(data)} bytes"] += 1
    for what, times in sorted(count.items()):
        print(f"{times:7} {what}")


def main() -> None:
    version = f"{process.Redis.maker}-{'.'.join(map(str, process.Redis.version[:2]))}"
    capture = Capture()
    try:
        capture.form()
        capture.publish()
        capture.announce()
        capture.fail_over()
        files = [n.nodes_conf.read_text() for n in capture.nodes[:2]]
        capture.forget()
        if sys.argv[1:] == ["-"]:
            summary(capture)
            return
        directory = pathlib.Path(sys.argv[1]) if len(sys.argv) > 1 else HERE
        write(capture, directory, version)
        for i, text in enumerate(files):
            (directory / f"{version}-nodes.conf.{i}.txt").write_text(text)
    finally:
        process.end(capture.nodes)


if __name__ == "__main__":
    main()
