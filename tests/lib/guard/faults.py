"""What stands between two addresses, who answers for a process that is dead, who gets no
core, and what befalls a master and its guards at random.

The rules are nftables' in the network namespace of the test, so they can touch nobody else."""
import contextlib
import random
import re
import socket
import struct
import subprocess
import threading
import time
import types
import typing

import lib
from lib.daemon import Preload
from lib.guard.guarded import Guard, Guarded, HostedRedis

RESET = "reject with tcp reset"
DROP = "drop"


class Wall:
    """Rules for what one address sends to another; all of them end with open(), at the latest
    when the test does."""

    def __init__(self, cluster: Guarded) -> None:
        self._nft("add table ip wall",
                  "add chain ip wall in { type filter hook input priority 0 ; }")
        cluster.case.addCleanup(self.open)

    def close(self, how: str, sources: typing.Sequence[str], targets: typing.Sequence[str]) -> None:
        """All TCP from these to those, of connections old and new."""
        if sources:  # there may be no guards
            self._nft("add rule ip wall in ip saddr { %s } ip daddr { %s } meta l4proto tcp %s"
                      % (", ".join(sources), ", ".join(targets), how))

    def close_port(self, sources: typing.Sequence[str], port: int) -> None:
        """Drops what these addresses send to that port."""
        if sources:
            self._nft("add rule ip wall in ip saddr { %s } tcp dport %d drop"
                      % (", ".join(sources), port))

    def cut(self, some: typing.Sequence[str], others: typing.Sequence[str]) -> None:
        """Nothing goes in either direction."""
        self.close(DROP, some, others)
        self.close(DROP, others, some)

    def open(self) -> None:
        self._nft("flush chain ip wall in")

    @staticmethod
    def _nft(*commands: str) -> None:
        done = subprocess.run(["nft", "-f", "-"], input="\n".join(commands) + "\n", text=True,
                              capture_output=True, check=False)
        if done.returncode != 0:
            raise AssertionError(f"nft refuses: {done.stderr}")


class Proxy:
    """Accepts every connection and forwards it, from the client's own address.

    `dead` says what it does with a new connection when nothing listens behind it: "close" like
    docker-proxy, "reset" like a mesh sidecar, or "late", a close after some retries like a load
    balancer. Data for the server is shown to `before` first."""

    RETRIES_S = 0.3

    def __init__(self, here: typing.Tuple[str, int], there: typing.Tuple[str, int],
                 before: typing.Callable[[bytes], None] = lambda data: None,
                 dead: str = "close") -> None:
        self.there, self.before, self.dead = there, before, dead
        self.listener = socket.create_server(here)
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self.listener.shutdown(socket.SHUT_RDWR)  # ends the accept() in progress
        self.listener.close()

    def _accept(self) -> None:
        while True:
            try:
                near, source = self.listener.accept()
            except OSError:
                return
            try:
                far = socket.create_connection(self.there, 5, (source[0], 0))
            except OSError:
                self._turn_away(near)
                continue
            far.settimeout(None)
            for ends in ((near, far, self.before), (far, near, lambda data: None)):
                ends[1].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=self._pass_on, args=ends, daemon=True).start()

    def _turn_away(self, near: socket.socket) -> None:
        if self.dead == "reset":
            near.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        if self.dead == "late":
            threading.Timer(self.RETRIES_S, near.close).start()
        else:
            near.close()

    @staticmethod
    def _pass_on(source: socket.socket, sink: socket.socket,
                 before: typing.Callable[[bytes], None]) -> None:
        try:
            while data := source.recv(65536):
                before(data)
                sink.sendall(data)
        except OSError:
            pass  # the other direction has ended it
        for end in (source, sink):
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass


def behind_proxy(cluster: Guarded, server: HostedRedis, **how: typing.Any) -> typing.List[Proxy]:
    """Puts a proxy before both ports of a server that has not started yet."""
    host = server.host.replace("127.0.1.", "127.0.3.")
    proxies = [Proxy((host, mapped), (server.host, real), **how)
               for real, mapped in ((server.port, 9000), (server.cport, 9001))]
    for proxy in proxies:
        cluster.case.addCleanup(proxy.close)
    server.announce(host, 9000, 9001)
    return proxies


class Starved:
    """Inside the with block each of these processes gets a core for moments only, and none in
    between for up to a second and a half: now less than it takes for a guard to notice, now
    more. All of them go on afterwards."""

    def __init__(self, nodes: typing.Sequence[Guard]) -> None:
        self._over = threading.Event()
        self._threads = [threading.Thread(target=self._starve, args=(node, random.Random(i)))
                         for i, node in enumerate(nodes)]

    def _starve(self, node: Guard, rng: random.Random) -> None:
        while not self._over.is_set():
            node.pause()
            self._over.wait(rng.choice((0.05, 0.2, 0.45, 1.5)))
            node.resume()
            self._over.wait(rng.uniform(0.001, 0.03))

    def __enter__(self) -> None:
        for thread in self._threads:
            thread.start()

    def __exit__(self, kind: typing.Optional[typing.Type[BaseException]],
                 error: typing.Optional[BaseException],
                 trace: typing.Optional[types.TracebackType]) -> None:
        self._over.set()
        for thread in self._threads:
            thread.join()


class Crowd:
    """Connections that nobody takes: they fill the accept queue of a stopped process."""

    def __init__(self, host: str, port: int, count: int) -> None:
        self.socks = []
        for _ in range(count):
            sock = socket.socket()
            sock.setblocking(False)
            sock.connect_ex((host, port))
            self.socks.append(sock)

    def leave(self) -> None:
        for sock in self.socks:
            sock.close()


def imitate_boot(guard: Guard, offset_s: int) -> Preload:
    """The stopped guard will find another boot ID in its file, and a wall clock with that offset.
    The caller closes the returned clock."""
    for path in guard.dir.glob("*.guard"):
        path.write_text(re.sub(r"(?m)^boot \d+", "boot 1", path.read_text()))
    clock = Preload("clock_jump")
    clock.tell(offset_s)
    if not lib.SANITIZED:  # a sanitizer allows no library before its own
        guard.popen["env"] = clock.env
    return clock


class Troubles:
    """What a master has to live through, and keeps its place. Where there are no guards,
    nothing befalls them."""

    def __init__(self, cluster: Guarded, rng: random.Random) -> None:
        self.cluster, self.rng, self.wall = cluster, rng, Wall(cluster)
        self.harmless = (self.stop_it, self.hide_it, self.restart_a_guard, self.stop_a_guard,
                         self.boot_a_guard_with_a_wrong_clock, self.delete_the_files_of_a_guard)

    def stop_it(self, master: HostedRedis) -> None:
        master.pause()
        time.sleep(self.rng.uniform(0.1, self.cluster.timeout_ms / 2000))
        master.resume()

    def hide_it(self, master: HostedRedis) -> None:
        self.wall.close(RESET, [g.host for g in self.cluster.guards], [master.host])
        time.sleep(self.rng.uniform(0.1, 3))
        self.wall.open()

    def restart_a_guard(self, _: HostedRedis) -> None:
        for guard in self._one_guard():
            guard.kill()
            time.sleep(self.rng.uniform(0, 1))
            guard.start()

    def boot_a_guard_with_a_wrong_clock(self, _: HostedRedis) -> None:
        for guard in self._one_guard():
            guard.kill()
            offset_s = self.rng.choice((7200, -7200, 10**8, 60 - int(time.time())))
            clock = imitate_boot(guard, offset_s)
            self.cluster.case.addCleanup(clock.close)
            guard.start()
            time.sleep(self.rng.uniform(0.1, 3))
            clock.tell(0)

    def delete_the_files_of_a_guard(self, _: HostedRedis) -> None:
        """The guard writes its files again, so a later crash does not cost its ID."""
        for guard in self._one_guard():
            paths = [path for path in guard.dir.glob("nodes.conf*") if ".tmp" not in path.name]
            for path in paths:
                path.unlink()
            self.cluster.wait(lambda: all(path.exists() for path in paths), 30, "the files return")
            guard.kill()
            guard.start()

    def stop_a_guard(self, _: HostedRedis) -> None:
        for guard in self._one_guard():
            guard.pause()
            time.sleep(self.rng.uniform(0.1, 3))
            guard.resume()

    def _one_guard(self) -> typing.Sequence[Guard]:
        return self.rng.sample(self.cluster.guards, min(1, len(self.cluster.guards)))
