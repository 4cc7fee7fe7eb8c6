#!/usr/bin/env python3
"""Keeps a file with the endpoints of one service, as docs/guides/discovery.md describes it.

    endpoints.py HOST PORT SERVICE FILE

FILE gets a line IP:PORT for each working member that has the tags service=SERVICE and port=PORT.
The program ends when the hearsayd at HOST:PORT does, and FILE then keeps the last list.
"""
import os
import socket
import sys
import time
import typing

# After +lost, any of the other events may have been missed.
EVENTS = ("+tags", "+address", "-node", "+pfail", "-pfail", "+fail", "-fail", "+left", "-left",
          "+lost")


class Connection:
    """As much of a Redis client as this program needs. Any client library would do."""

    def __init__(self, host: str, port: int) -> None:
        self.stream = socket.create_connection((host, port)).makefile("rwb")

    def call(self, *words: str) -> typing.Any:
        self.stream.write(b"*%d\r\n" % len(words))
        for word in map(str.encode, words):
            self.stream.write(b"$%d\r\n%s\r\n" % (len(word), word))
        self.stream.flush()
        return self.read()

    def read(self) -> typing.Any:
        line = self.stream.readline()
        kind, rest = line[:1], line[1:].strip().decode()
        if kind in (b"", b"-"):
            raise ConnectionError(rest or "hearsayd closed the connection")
        if rest == "-1" and kind in b"*$":
            return None
        if kind == b"*":
            return [self.read() for _ in range(int(rest))]
        return self.stream.read(int(rest) + 2)[:-2].decode() if kind == b"$" else rest


def as_dict(pairs: list[typing.Any]) -> dict[str, typing.Any]:
    return dict(zip(pairs[::2], pairs[1::2]))


def endpoints(node: Connection, service: str) -> list[str]:
    found = []
    for pairs in node.call("HEARSAY", "MEMBERS", "TAG", "service", service, "STATE", "ok"):
        member = as_dict(pairs)
        host, port = member["address"].rpartition(":")[0], as_dict(member["tags"]).get("port", "")
        if host and port.isdecimal():  # any member can set any tag
            found.append(f"{host}:{port}\n")
    return sorted(found)


def follow(host: str, port: int, service: str, path: str) -> None:
    node, events = Connection(host, port), Connection(host, port)
    for name in EVENTS:  # before the first list, so that no change falls between the two
        events.call("SUBSCRIBE", f"__hearsay__:{name}")
    written = None
    while True:
        if as_dict(node.call("HEARSAY", "STATUS", "MYSELF"))["has-list"] == "0":
            time.sleep(0.5)  # a short list would remove working endpoints
            continue
        lines = endpoints(node, service)
        if lines != written:
            with open(path + ".new", "w") as new:
                new.writelines(lines)
            os.replace(path + ".new", path)  # a reader never sees half a list
            written = lines
        events.read()


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    try:
        follow(sys.argv[1], int(sys.argv[2]), sys.argv[3], sys.argv[4])
    except OSError as error:
        sys.exit(f"endpoints.py: {error}")
