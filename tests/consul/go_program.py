"""Reads the fields of structs from the type information in a 64-bit Go program."""
import mmap
import re
import struct

FIELD_SIZE = 24  # the address of the name, the address of the type, and the offset


class GoProgram:
    def __init__(self, path):
        with open(path, "rb") as file:
            self.data = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)
        table, = struct.unpack_from("<Q", self.data, 32)
        size, n = struct.unpack_from("<HH", self.data, 54)
        headers = [struct.unpack_from("<IIQQQQ", self.data, table + i * size) for i in range(n)]
        self.segments = [(off, address, length) for kind, _, off, address, _, length in headers
                         if kind == 1]
        # Before Go 1.17, the length of a name has two bytes.
        self.length_size = 1 if self.data.find(b"\xff Go buildinf:\x08\x02") >= 0 else 2

    def offsets(self, needle):
        at = -1
        while (at := self.data.find(needle, at + 1)) >= 0:
            yield at

    def pointer_to(self, at):
        return next((struct.pack("<Q", address + at - off) for off, address, length in self.segments
                     if 0 <= at - off < length), None)

    def word(self, at):
        return struct.unpack_from("<Q", self.data, at)[0]

    def name(self, pointer):
        at = next(off + pointer - address for off, address, length in self.segments
                  if 0 <= pointer - address < length) + self.length_size
        return self.data[at + 1:at + 1 + self.data[at]].decode()

    def structs_with(self, field):
        """Yields the set of exported fields of each struct that has this field."""
        record = len(field).to_bytes(self.length_size, "big") + field.encode()
        for pointer in filter(None, (self.pointer_to(at - 1) for at in self.offsets(record))):
            for first in self.offsets(pointer):
                while self.word(first + 16) > 1:  # 1: an embedded struct at offset 0, in Go 1.14
                    first -= FIELD_SIZE
                for header in self.offsets(self.pointer_to(first)):
                    n = self.word(header + 8)
                    if 0 < n == self.word(header + 16):
                        names = (self.name(self.word(first + i * FIELD_SIZE)) for i in range(n))
                        yield {name for name in names if name[0].isupper()}

    def texts(self, pattern):
        return {match.decode() for match in re.findall(pattern.encode(), self.data)}
