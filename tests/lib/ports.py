"""Free ports, also for test files that run at the same time without network namespaces.

The ports and their bus ports are below those that the kernel gives to connections. A free port
therefore stays free until its node listens.
"""
import random
import socket
import typing

PORTS = range(10200, 20200)
BUS_OFFSET = 10000
_locks: typing.List[socket.socket] = []


def free_port(count: int = 1) -> int:
    """The first of `count` consecutive ports that are free, as are their bus ports. No test gets
    one of these ports again until this process ends."""
    start = random.SystemRandom().randrange(len(PORTS))  # a test may have seeded `random`
    for first in (*PORTS[start:], *PORTS[:start]):
        if all(port in PORTS and _reserve(port) for port in range(first, first + count)):
            return first
    raise AssertionError(f"no free port in {PORTS}")


def _reserve(port: int) -> bool:
    """The lock is an abstract socket, whose name belongs to the network namespace as ports do."""
    lock = socket.socket(socket.AF_UNIX)
    try:
        lock.bind(f"\0hearsay-test-port-{port}")
        for number in port, port + BUS_OFFSET:
            with socket.socket() as probe:
                probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                probe.bind(("0.0.0.0", number))
    except OSError:
        lock.close()
        return False
    _locks.append(lock)
    return True
