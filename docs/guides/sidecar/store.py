#!/usr/bin/env python3
"""A small store that has hearsay for its cluster, as docs/guides/sidecar.md describes it.

    hearsayd --port 7200 --cluster-announce-port 6390 ... &
    store.py HOST 6390 7200

It has GET, SET and DEL of one key, in memory. Clients get redirections, failover and resharding
as from Redis, also by `redis-cli --cluster`. A replica copies its master's keys and follows its
writes. A switchover loses no acknowledged write, and a master that restarts empty overwrites no
replica. Left out is what a real store needs besides: a disk, bounds and more commands.
"""
import asyncio
import binascii
import sys
import typing

BEAT_S = 0.5  # how often it asks for its role and tells its offset
PAUSED_S = 0.01  # how often it asks whether a switchover has ended


class Reply(typing.NamedTuple):
    raw: bytes          # to pass on as it is
    value: typing.Any   # bytes, int, None or a list


def command(*words: bytes) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


async def read(stream: asyncio.StreamReader) -> Reply:
    """A command or a reply of RESP2."""
    line = await stream.readuntil(b"\r\n")
    kind, text = line[:1], line[1:-2]
    if kind == b"$" and text != b"-1":
        data = await stream.readexactly(int(text) + 2)
        return Reply(line + data, data[:-2])
    if kind == b"*" and text != b"-1":
        items = [await read(stream) for _ in range(int(text))]
        return Reply(line + b"".join(i.raw for i in items), [i.value for i in items])
    if kind in b"$*":
        return Reply(line, None)
    return Reply(line, int(text) if kind == b":" else text)


class Link(typing.NamedTuple):
    """A connection on which each command has one reply: to our hearsayd, or another store."""
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter

    @staticmethod
    async def to(host: str, port: int) -> "Link":
        return Link(*await asyncio.open_connection(host, port))

    async def ask(self, *words: bytes) -> Reply:
        self.writer.write(command(*words))
        return await read(self.reader)


def slot_of(key: bytes) -> int:
    start = key.find(b"{") + 1
    end = key.find(b"}", start)
    return binascii.crc_hqx(key[start:end] if start > 0 and end > start else key, 0) % 16384


class Store:
    def __init__(self, host: str, port: int, hearsay_port: int) -> None:
        self.host, self.port, self.hearsay_port = host, port, hearsay_port
        self.keys: dict[bytes, bytes] = {}
        self.offset = 0                                # writes so far, the master's and our own
        self.is_whole = False                          # has had all keys of its master
        self.replicas: set[asyncio.StreamWriter] = set()
        self.turn = asyncio.Lock()                     # one command at a time, as in Redis

    def write(self, words: list[bytes]) -> bytes:
        """SET or DEL, here and on the replicas."""
        self.offset += 1
        for replica in self.replicas:
            replica.write(command(*words))
        if words[0].upper() == b"SET":
            self.keys[words[1]] = words[2]
            return b"+OK\r\n"
        return b":%d\r\n" % (self.keys.pop(words[1], None) is not None)

    async def is_still_master(self, hearsay: Link) -> bool:
        """Reports the offset, which a successor must then reach, and waits for any switchover."""
        await hearsay.ask(b"HEARSAY", b"OFFSET", b"%d" % self.offset)
        while b"waiting-for-sync" in (info := await hearsay.ask(b"INFO", b"replication")).value:
            await asyncio.sleep(PAUSED_S)
        return b"role:master" in info.value

    async def may_be_copied(self, hearsay: Link, words: list[bytes]) -> bool:
        """FOLLOW offset. A replica that is ahead keeps its keys until hearsayd has compared."""
        if len(words) > 1 and int(words[1]) <= self.offset:
            return True
        return b"cluster_state:ok" in (await hearsay.ask(b"CLUSTER", b"INFO")).value

    def keys_in(self, slot: int) -> list[bytes]:
        return [key for key in self.keys if slot_of(key) == slot]

    async def migrate(self, words: list[bytes]) -> bytes:
        """MIGRATE host port key db timeout ... [KEYS key ...]: redis-cli sends it for a slot that
        it moves. The other store takes the keys as from any client that was told to ASK there."""
        keys = words[words.index(b"KEYS") + 1:] if b"KEYS" in words else [words[3]]
        other = await Link.to(words[1].decode(), int(words[2]))
        try:
            for key in [k for k in keys if k in self.keys]:
                await other.ask(b"ASKING")
                taken = await other.ask(b"SET", key, self.keys[key])
                if taken.raw != b"+OK\r\n":
                    return taken.raw
                self.write([b"DEL", key])
        finally:
            other.writer.close()
        return b"+OK\r\n"

    async def answer(self, hearsay: Link, words: list[bytes]) -> bytes:
        what = [word.upper() for word in words[:2]]
        if what == [b"CLUSTER", b"COUNTKEYSINSLOT"]:
            return b":%d\r\n" % len(self.keys_in(int(words[2])))
        if what == [b"CLUSTER", b"GETKEYSINSLOT"]:
            return command(*self.keys_in(int(words[2]))[:int(words[3])])
        if what[0] == b"MIGRATE":
            return await self.migrate(words)
        said = (await hearsay.ask(*words)).raw
        moving = said.startswith(b"-ASK ") and words[1] in self.keys
        if not moving and not said.startswith(b"-ERR hearsay keeps no data"):
            return said
        if what[0] == b"GET":
            value = self.keys.get(words[1])
            return b"$-1\r\n" if value is None else b"$%d\r\n%s\r\n" % (len(value), value)
        if (what[0], len(words)) in ((b"SET", 3), (b"DEL", 2)):
            done = self.write(words)
            return done if await self.is_still_master(hearsay) else (await hearsay.ask(*words)).raw
        return b"-ERR this store has GET, SET and DEL of one key\r\n"

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """One client, with a connection of its own to hearsayd: READONLY and ASKING count there."""
        hearsay = await Link.to(self.host, self.hearsay_port)
        try:
            while True:
                words = (await read(reader)).value
                async with self.turn:
                    if words[0] == b"FOLLOW":  # a replica: all keys, and from now on all writes
                        if not await self.may_be_copied(hearsay, words):
                            return
                        pairs = [word for pair in self.keys.items() for word in pair]
                        writer.write(command(b"%d" % self.offset, *pairs))
                        self.replicas.add(writer)
                    else:
                        writer.write(await self.answer(hearsay, words))
                await writer.drain()
        except (asyncio.IncompleteReadError, ConnectionError):
            pass  # the client has gone
        finally:
            self.replicas.discard(writer)
            hearsay.writer.close()
            writer.close()

    async def follow(self, host: str, port: int) -> None:
        """Until the master ends, or is another one."""
        try:
            master = await Link.to(host, port)
        except OSError:
            return
        try:
            offset, *pairs = (await master.ask(b"FOLLOW", b"%d" % self.offset)).value
            self.keys, self.offset = dict(zip(pairs[::2], pairs[1::2])), int(offset)
            self.is_whole = True
            for replica in self.replicas:  # their keys and offsets continue the former history
                replica.close()
            while True:
                self.write((await read(master.reader)).value)
        except (asyncio.IncompleteReadError, ConnectionError):
            pass  # what it has it keeps: it may be elected
        finally:
            master.writer.close()

    async def belong(self, hearsay: Link) -> None:
        """Follows the master that hearsayd names, and tells how far the data has got."""
        master, following = None, None
        while True:
            role = (await hearsay.ask(b"ROLE")).value
            named = (role[1].decode(), role[2]) if role[0] == b"slave" else None
            if following is not None and (named != master or following.done()):
                following.cancel()
                await asyncio.wait([following])
                following = None
            if named is not None and following is None:
                following = asyncio.create_task(self.follow(*named))
            master = named
            if named is None or self.is_whole:
                async with self.turn:  # or this report could overtake that of a write
                    await hearsay.ask(b"HEARSAY", b"OFFSET", b"%d" % self.offset)
            await asyncio.sleep(BEAT_S)

    async def run(self) -> None:
        """Ends with its hearsayd, which learns of an empty store before any client can connect."""
        hearsay = await Link.to(self.host, self.hearsay_port)
        role = (await hearsay.ask(b"ROLE")).value
        if role[0] == b"master" or role[4] != 0:  # a first report would let an empty replica stand
            await hearsay.ask(b"HEARSAY", b"OFFSET", b"0")
        await asyncio.start_server(self.serve, self.host, self.port)
        await self.belong(hearsay)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit("usage: store.py HOST PORT HEARSAY-PORT")
    try:
        asyncio.run(Store(sys.argv[1], int(sys.argv[2]), int(sys.argv[3])).run())
    except (asyncio.IncompleteReadError, OSError) as error:
        sys.exit(f"store.py: hearsayd on port {sys.argv[3]} does not answer: {error}")
