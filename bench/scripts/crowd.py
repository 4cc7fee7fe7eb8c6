#!/usr/bin/env python3
"""Measures a cluster of real processes on this machine.

    crowd.py 1000                     form, rest, kill a tenth
    crowd.py 300 --tls                the same with tls-cluster and a 2,048-bit RSA key
    crowd.py 100 --serf serf          the same work with Serf agents; --redis runs Redis or Valkey
    crowd.py 300 --upgrade-from OLD   a rolling upgrade from that hearsayd, and back

A third of the nodes are masters, and the others are their replicas. Everything runs in network and
PID namespaces of its own, so no process outlives the run. Exit status 0: the cluster formed, every
failure was handled, and no living node was marked FAIL. See docs/reference/measurements.md.
"""
import argparse
import json
import os
import pathlib
import random
import re
import shlex
import signal
import socket
import subprocess
import sys
import tempfile
import time
import typing

PORT = 10000
SLOTS = 16384
SAMPLE = 8  # nodes that are polled; polling all would be most of the load
WINDOW_S = 10
PATIENCE_S = 120
Reply = typing.Any
Self = typing.TypeVar("Self")


class Failed(Exception):
    pass


def host(i: int) -> str:
    return f"127.2.{i // 250}.{i % 250 + 1}"


def read_reply(stream: typing.BinaryIO) -> Reply:
    line = stream.readline().decode().rstrip("\r\n")
    if line[:1] in ("", "-"):
        raise OSError(line or "the connection was closed")
    if line in ("$-1", "*-1"):
        return None
    if line[0] == "$":
        return stream.read(int(line[1:]) + 2)[:-2].decode()
    if line[0] == "*":
        return [read_reply(stream) for _ in range(int(line[1:]))]
    return int(line[1:]) if line[0] == ":" else line[1:]


def call(i: int, *words: object) -> Reply:
    with socket.create_connection((host(i), PORT), 60) as s, s.makefile("rb") as stream:
        s.sendall(" ".join(map(str, words)).encode() + b"\r\n")
        return read_reply(stream)


def number(path: str, pattern: str) -> int:
    found = re.search(pattern, pathlib.Path(path).read_text())
    return int(found[1]) if found else 0


def epoch_in(info: str) -> int:
    return int(re.findall(r"cluster_current_epoch:(\d+)", info)[0])


def memory_mb(key: str) -> float:
    return number("/proc/meminfo", key + r":\s*(\d+)") / 1024


def sent_bytes() -> int:
    return number("/proc/net/dev", r"lo:\s*(\d+)")


def report(name: str, value: str) -> None:
    print(f"{name + ':':<34}{value}", flush=True)


class Crowd:
    """The processes, and what the kernel knows about them."""

    def __init__(self, options: argparse.Namespace, folder: pathlib.Path) -> None:
        self.options, self.folder, self.n = options, folder, int(options.nodes)
        self.processes: typing.Dict[int, "subprocess.Popen[bytes]"] = {}
        self.masters = self.n // 3
        self.dead = range(1, 1 + self.n // 10)
        replicas = range(self.masters, self.n)
        self.sample = random.Random(1).sample(replicas, min(SAMPLE, len(replicas)))
        self.slab_mb = memory_mb("Slab")

    def spawn(self, i: int, command: typing.List[str]) -> None:
        (self.folder / str(i)).mkdir(exist_ok=True)
        with open(self.folder / str(i) / "log", "ab") as log:
            self.processes[i] = subprocess.Popen(
                command + shlex.split(self.options.args), stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, process_group=self.group_of(i))

    def group_of(self, i: int) -> typing.Optional[int]:
        """One signal kills the tenth. A loop would be starved by the survivors' reaction."""
        if i not in self.dead or self.options.upgrade_from:
            return None
        return 0 if i == self.dead[0] else self.processes[self.dead[0]].pid

    def wait(self, holds: typing.Callable[[], object], what: str,
             seconds: float = PATIENCE_S, pause: float = 0.1) -> None:
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            if memory_mb("MemAvailable") < self.options.reserve * 1024:
                raise Failed(f"less than {self.options.reserve} GB of memory is left: {what}")
            try:
                if holds():
                    return
            except (OSError, subprocess.SubprocessError):
                pass
            time.sleep(pause)
        raise Failed(f"not within {seconds:.0f} s: {what}")

    def wait_each(self, nodes: typing.Iterable[int], holds: typing.Callable[[int], object],
                  what: str, seconds: float = PATIENCE_S) -> None:
        deadline = time.monotonic() + seconds
        for i in nodes:
            self.wait(lambda: holds(i), f"{what} (node {i})", deadline - time.monotonic())

    def cpu_ms(self, without: range = range(0)) -> float:
        """The mean of the running processes, since their start."""
        pids = [p.pid for i, p in self.processes.items() if i not in without]
        tasks = (t for pid in pids for t in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat"))
        return sum(int(t.read_text().split()[0]) for t in tasks) / 1e6 / len(pids)

    def measure_rest(self) -> None:
        time.sleep(self.options.calm)
        began, cpu_ms, sent = time.monotonic(), self.cpu_ms(), sent_bytes()
        time.sleep(WINDOW_S)
        seconds = time.monotonic() - began
        report("CPU per member", f"{(self.cpu_ms() - cpu_ms) / seconds:.2f} ms/s")
        report("traffic per member", f"{(sent_bytes() - sent) / seconds / self.n / 1000:.2f} kB/s")
        sockets = number("/proc/net/sockstat", r"TCP: inuse (\d+)")
        report("TCP sockets per member", f"{sockets / self.n:.1f}")
        own = [number(f"/proc/{p.pid}/status", r"RssAnon:\s*(\d+)") / 1024
               for p in self.processes.values()]
        report("memory per member", f"{sum(own) / self.n:.1f} MB (at most {max(own):.1f}) + "
               f"{(memory_mb('Slab') - self.slab_mb) / self.n:.1f} MB in the kernel")

    def kill_a_tenth(self) -> float:
        """Returns the moment of the first kill."""
        began = time.monotonic()
        os.killpg(self.processes[self.dead[0]].pid, signal.SIGKILL)
        for i in self.dead:
            self.processes.pop(i).wait()
        return began

    def __enter__(self: Self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.end()

    def end(self) -> None:
        """Stopped first, so that the survivors do not react to each exit."""
        for sig in signal.SIGSTOP, signal.SIGKILL:
            for p in self.processes.values():
                p.send_signal(sig)
        for p in self.processes.values():
            p.wait()


class Hearsay(Crowd):
    flags = ["--reactors", "1"]

    def start(self, i: int, binary: str) -> None:
        self.spawn(i, [binary, "--port", str(PORT), "--bind", host(i), "--bind-source-addr",
                       host(i), "--protected-mode", "no", "--dir", str(self.folder / str(i)),
                       "--cluster-node-timeout", str(self.options.timeout), *self.flags,
                       *self.tls_options()])

    def tls_options(self) -> typing.List[str]:
        if not self.options.tls:
            return []
        cert, key = str(self.folder / "cert.pem"), str(self.folder / "key.pem")
        if not os.path.exists(cert):
            subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj",
                            "/CN=crowd", "-out", cert, "-keyout", key], check=True,
                           capture_output=True)
        return ["--tls-cluster", "yes", "--tls-port", str(PORT + 1), "--cluster-port",
                str(PORT + 10000), "--tls-cert-file", cert, "--tls-key-file", key,
                "--tls-ca-cert-file", cert]

    def is_formed(self, i: int) -> bool:
        wanted = {"cluster_state:ok", f"cluster_known_nodes:{self.n}"}
        return wanted <= set(call(i, "CLUSTER", "INFO").split())

    def form(self, binary: str) -> None:
        for i in range(self.n):
            self.start(i, binary)
        self.wait_each(range(self.n), lambda i: call(i, "PING"), "the nodes start")
        self.ids = [call(i, "CLUSTER", "MYID") for i in range(self.n)]
        began = time.monotonic()
        for i in range(self.n):
            call(i, "CLUSTER", "SET-CONFIG-EPOCH", i + 1)
            if i < self.masters:
                call(i, "CLUSTER", "ADDSLOTSRANGE", SLOTS * i // self.masters,
                     SLOTS * (i + 1) // self.masters - 1)
        for i in range(1, self.n):
            call(i, "CLUSTER", "MEET", host(0), PORT)
        self.wait_each([*self.sample, *range(self.n)], self.is_formed, "the cluster forms",
                       self.options.form)
        self.agree()
        report("formed, on every node", f"{time.monotonic() - began:.1f} s")
        report("CPU per member until then", f"{self.cpu_ms():.0f} ms")
        began = time.monotonic()
        for i in range(self.masters, self.n):
            call(i, "CLUSTER", "REPLICATE", self.ids[i % self.masters])
        self.wait_each(self.sample, lambda i: call(i, "CLUSTER", "NODES").count("slave")
                       == self.n - self.masters, "the replicas are known")
        self.agree()
        report("replicas known, on every node", f"{time.monotonic() - began:.1f} s")

    def view(self, i: int) -> Reply:
        return call(i, "HEARSAY", "TOPOLOGY", "HASH")

    def agree(self) -> None:
        wanted = [self.view(0)]

        def agrees(i: int) -> bool:
            if self.view(i) == wanted[0]:
                return True
            wanted[0] = self.view(0)
            return False
        self.wait_each(self.processes, agrees, "all views are equal")

    def failed_at(self, i: int, node: int) -> float:
        """When node i marked that node FAIL, by its own clock."""
        why = call(i, "HEARSAY", "WHY", self.ids[node])
        since_ms = dict(zip(why[::2], why[1::2]))["fail-since-ms"]
        if since_ms is None:
            raise Failed(f"node {i} does not hold node {node} for failed")
        return time.monotonic() - int(since_ms) / 1000

    def is_repaired(self, i: int) -> bool:
        info = call(i, "CLUSTER", "INFO")
        return (epoch_in(info) > self.epoch and f"cluster_slots_ok:{SLOTS}" in info
                and call(i, "CLUSTER", "NODES").count("master,fail ") == len(self.dead))

    def measure_failure(self) -> None:
        self.epoch = epoch_in(call(0, "CLUSTER", "INFO"))
        cpu_ms = self.cpu_ms(without=self.dead)
        began = self.kill_a_tenth()
        self.wait_each(self.sample, self.is_repaired, "every shard has a master again")
        repaired, cpu_ms = time.monotonic(), self.cpu_ms() - cpu_ms
        self.agree()
        latest = sorted(self.dead, key=lambda node: self.failed_at(self.sample[0], node))[-3:]
        failed = max(self.failed_at(i, node) for i in self.processes for node in latest)
        report(f"{len(self.dead)} masters killed, FAIL after", f"{failed - began:.1f} s")
        report("every shard has a master after", f"{repaired - began:.1f} s")
        report("CPU per member until then", f"{cpu_ms:.0f} ms")

    def logged(self, pattern: str) -> typing.List[str]:
        return [found for i in range(self.n) for found in
                re.findall(pattern, (self.folder / str(i) / "log").read_text(errors="replace"))]

    def require_no_false_failure(self) -> None:
        failed = set(self.logged(r"(?:Marking node|FAIL message received .* about) (\w{40})"))
        wrong = failed & {self.ids[i] for i in self.processes}
        report("living nodes marked FAIL", str(len(wrong)))
        if wrong:
            raise Failed(f"living nodes were marked FAIL, such as {min(wrong)}")

    def roll(self, binary: str, name: str) -> None:
        """Restarts one node at a time, as the manual describes."""
        began = time.monotonic()
        for i in range(self.n):
            self.processes[i].terminate()
            self.processes[i].wait()
            self.start(i, binary)
            self.wait(lambda: " disconnected" not in call(i, "CLUSTER", "NODES"),
                      f"node {i} is connected again", pause=0.02)
        self.wait_each(range(self.n), self.is_formed, "the cluster is whole again")
        self.agree()
        report(name, f"{time.monotonic() - began:.1f} s")
        self.measure_rest()

    def run(self) -> None:
        old = self.options.upgrade_from
        self.form(old or self.options.redis or self.options.hearsayd)
        if old is None:
            self.measure_rest()
            self.measure_failure()
            self.require_no_false_failure()
            return
        self.roll(self.options.hearsayd, "upgraded in")
        self.roll(old, "downgraded in")
        self.require_no_false_failure()
        elections = len(self.logged("Starting a failover election"))
        report("elections", str(elections))
        if elections > 0:
            raise Failed("the restarts caused an election")


class Redis(Hearsay):
    """A server has no hash of its view, and does not say when it marked a node FAIL."""
    flags = ["--cluster-enabled", "yes", "--save", "", "--repl-diskless-sync-delay", "0"]

    def view(self, i: int) -> Reply:
        lines = map(str.split, call(i, "CLUSTER", "NODES").replace("myself,", "").splitlines())
        return sorted((*f[:4], *f[8:]) for f in lines)

    def measure_failure(self) -> None:
        self.wait_each(range(self.masters, self.n),
                       lambda i: "link_status:up" in call(i, "INFO"), "the replicas are in sync")
        self.epoch = epoch_in(call(0, "CLUSTER", "INFO"))
        began = self.kill_a_tenth()
        self.wait_each(self.sample, self.is_repaired, "every shard has a master again")
        report("every shard has a master after", f"{time.monotonic() - began:.1f} s")


class Serf(Crowd):
    def count(self, i: int, status: str) -> int:
        done = subprocess.run([self.options.serf, "members", "-format=json", f"-status={status}",
                               f"-rpc-addr={host(i)}:7373"], capture_output=True, check=True,
                              timeout=60)
        return len(json.loads(done.stdout)["members"] or [])

    def run(self) -> None:
        began = time.monotonic()
        for i in range(self.n):
            join = [f"-retry-join={host(0)}:7946", "-retry-interval=1s"] if i > 0 else []
            self.spawn(i, [self.options.serf, "agent", f"-node=n{i}", f"-bind={host(i)}:7946",
                           f"-rpc-addr={host(i)}:7373", "-log-level=err", *join])
        self.wait_each(self.sample, lambda i: self.count(i, "alive") == self.n,
                       "the cluster forms", self.options.form)
        report("formed, start-up included", f"{time.monotonic() - began:.1f} s")
        self.measure_rest()
        began = self.kill_a_tenth()
        self.wait_each(self.sample, lambda i: self.count(i, "failed") >= len(self.dead),
                       "the killed agents are failed")
        report(f"{len(self.dead)} agents killed, failed after", f"{time.monotonic() - began:.1f} s")
        wrong = max(self.count(i, "failed") for i in self.sample) - len(self.dead)
        report("living agents failed", str(wrong))


def parse_options() -> argparse.Namespace:
    p = argparse.ArgumentParser(description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("nodes", type=int, help="at least 12")
    p.add_argument("--hearsayd", default="build/hearsayd", metavar="PATH")
    kind = p.add_mutually_exclusive_group()
    kind.add_argument("--serf", metavar="PATH", help="measure Serf instead")
    kind.add_argument("--redis", metavar="PATH", help="measure Redis or Valkey instead")
    kind.add_argument("--upgrade-from", metavar="PATH", help="an older hearsayd")
    kind.add_argument("--tls", action="store_true", help="use TLS on the cluster bus")
    p.add_argument("--args", default="", help="more options for every process")
    p.add_argument("--timeout", type=int, default=15000, metavar="MS", help="node timeout (15000)")
    p.add_argument("--form", type=float, default=300, metavar="S", help="limit for forming (300)")
    p.add_argument("--calm", type=float, default=20, metavar="S",
                   help="pause before the steady state is measured (20)")
    p.add_argument("--reserve", type=float, default=2, metavar="GB",
                   help="give up when less memory is available (2)")
    p.add_argument("--keep", metavar="DIR", help="keep logs and nodes.conf in this new directory")
    options = p.parse_args()
    if not 12 <= options.nodes <= SLOTS:
        p.error(f"the number of nodes must be from 12 to {SLOTS}")
    if options.keep and os.path.exists(options.keep):
        p.error(f"{options.keep} exists already")
    return options


def enter_namespaces() -> None:
    if os.environ.get("HS_CROWD_INSIDE") != "1":
        user = [] if os.geteuid() == 0 else ["--map-root-user"]
        os.execvpe("unshare", ["unshare", *user, "--net", "--pid", "--kill-child", "--mount-proc",
                               "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable,
                               *sys.argv], {**os.environ, "HS_CROWD_INSIDE": "1"})
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("crowd.py: terminated"))


def main() -> None:
    options = parse_options()
    enter_namespaces()
    with tempfile.TemporaryDirectory(prefix="hearsay-crowd-") as scratch:
        folder = pathlib.Path(options.keep or scratch).resolve()
        folder.mkdir(exist_ok=True)
        crowd: typing.Union[Serf, Hearsay]
        kind = Redis if options.redis else Hearsay
        crowd = Serf(options, folder) if options.serf else kind(options, folder)
        try:
            crowd.run()
        except (Failed, OSError) as e:
            sys.exit(f"crowd.py: {e}")
        finally:
            crowd.end()


if __name__ == "__main__":
    main()
