"""Measures the memory of a member, so that a leak shows and a peak of load does not.

hearsayd maps its pools, rings and tables at the start. Their pages become resident at each new peak
of use, so the resident size grows for hours without any leak. A mapped block therefore counts with
its whole writable size. A second figure has only the bytes in use, and shows far smaller leaks.

The soak takes the lowest of 20 samples of both figures after each round. Neither figure shows a
leaked entry of a table with a fixed size, or a leaked receive buffer.

A node's resident size also rises by about 1 KiB for each of its first joins, with or without an
overlay. The history of events takes most of that growth, until it has 4,096 events and about 600
KiB. The rest is in rings and receive buffers.
"""
import os
import pathlib
import re
import struct
import tempfile
import typing

import lib

BLOCK_FLAGS = {"wr", "nr", "nh"}  # in smaps: writable, MAP_NORESERVE and MADV_NOHUGEPAGE


class Usage(typing.NamedTuple):
    live_kib: int  # the heap's blocks and the received frames that are in use
    total_kib: int  # the private memory, as if the mapped blocks were resident
    descriptors: int


class MemoryMeter:
    def __init__(self, machine):
        """Call before the member starts, and after its environment has LD_PRELOAD."""
        self.machine = machine
        self.count = tempfile.NamedTemporaryFile(prefix="hearsay-heap-", buffering=0)
        self.count.write(bytes(8))
        env = machine.popen["env"]
        machine.popen["env"] = dict(env, HS_HEAP_COUNT=self.count.name,
                                    LD_PRELOAD=f"{env['LD_PRELOAD']} {lib.BUILD}/libheap_count.so")

    def close(self):
        self.count.close()

    def sample(self):
        proc = pathlib.Path(f"/proc/{self.machine.process.pid}")
        blocks_kib = resident_kib = 0
        for size, anonymous, flags in re.findall(
                r"(?ms)^Size: +(\d+).*?^Anonymous: +(\d+).*?^VmFlags:(.*?)$",
                (proc / "smaps").read_text()):
            if BLOCK_FLAGS <= set(flags.split()):
                blocks_kib += int(size)
            else:
                resident_kib += int(anonymous)
        heap_bytes, = struct.unpack("q", os.pread(self.count.fileno(), 8, 0))
        assert heap_bytes > 0 and blocks_kib > 0, "the heap or the mapped blocks are not counted"
        with self.machine.client() as client:
            info = client.call("INFO", "everything")
        frame_bytes = int(re.search(r"net_frame_bytes_now:(\d+)", info)[1])
        return Usage((heap_bytes + frame_bytes) // 1024, blocks_kib + resident_kib,
                     len(os.listdir(proc / "fd")))


def least(samples):
    """Clients and messages come and go, but a leak is in every sample."""
    return Usage(*map(min, zip(*samples)))
