#!/usr/bin/env python3
"""Shows a failover on real servers, with and without guards. Run by `tools/dev demo`.

    demo.py [--stay]    starts three masters, three replicas, three guards and a client that writes
                        continuously; kills a master, then stops the guards and kills another
    demo.py stop        stops what --stay or a killed demo left running; exits with 1 if nothing ran

Each process has a directory under build/demo, named after its port, with its log and pid file.
"""
import argparse
import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
import time
import typing

import redis  # type: ignore[import]
import redis.crc  # type: ignore[import]

import formed

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("HS_BUILD", ROOT / "build"))
HEARSAYD = os.environ.get("HS_HEARSAYD", BUILD / "hearsayd")
HOME = ROOT / "build" / "demo"
HOST = "127.0.0.1"
SERVERS, GUARDS = range(7000, 7006), range(7100, 7103)
DASHBOARD = 7200  # the first guard's metrics port
SHARDS = 3
KEYS = 30000
START_S, REPLACE_S, STOP_S = 60, 90, 10
PACE_S = 0.001


class Trouble(Exception):
    """Why the demo cannot continue, as a message for the user."""


# ---- processes ----

def pid_of(home: pathlib.Path) -> typing.Optional[int]:
    """The process that was started there, if it still runs: a pid may be another's by now."""
    try:
        pid = int((home / "pid").read_text())
        return pid if os.path.samefile(f"/proc/{pid}/cwd", home) else None
    except (OSError, ValueError):
        return None


def launch(port: int, *command: object) -> None:
    home = HOME / str(port)
    home.mkdir(parents=True, exist_ok=True)
    with open(home / "log", "ab") as log:
        process = subprocess.Popen([str(word) for word in command], cwd=home, stdout=log,
                                   stderr=log, stdin=subprocess.DEVNULL, start_new_session=True)
    (home / "pid").write_text(str(process.pid))
    threading.Thread(target=process.wait, daemon=True).start()


def plain_bus_options() -> list[str]:
    """Newer Redis versions can refuse a bus without TLS, and older ones refuse this option."""
    options = ["--cluster-bus-port-protected-mode", "no"]
    said = subprocess.run(["redis-server", "--port", "0", *options], capture_output=True,
                          check=False).stdout
    return options if b"not listen" in said else []


def start_server(port: int) -> None:
    launch(port, "redis-server", "--port", port, "--bind", HOST, "--cluster-enabled", "yes",
           "--save", "", "--repl-diskless-sync-delay", 0, *plain_bus_options())


def start_guard(port: int) -> None:
    launch(port, HEARSAYD, "--port", port, "--bind", HOST,
           "--monitor", *(f"{HOST}:{p}" for p in SERVERS[:SHARDS]),
           "--join", *(f"{HOST}:{p}" for p in GUARDS),
           "--guard", "yes", "--guard-zone", "abc"[port - GUARDS[0]],
           "--metrics-port", DASHBOARD + port - GUARDS[0])


def kill(port: int) -> None:
    pid = pid_of(HOME / str(port))
    if pid is None:
        raise Trouble(f"the server on port {port} exited unexpectedly; see {HOME}/{port}/log")
    os.kill(pid, signal.SIGKILL)


def stop(ports: typing.Iterable[int]) -> typing.List[int]:
    """Stops the processes on these ports. Returns the ports that had one."""
    homes = {port: HOME / str(port) for port in ports if pid_of(HOME / str(port))}
    for how, seconds in ((signal.SIGTERM, STOP_S), (signal.SIGKILL, STOP_S)):
        for home in homes.values():
            pid = pid_of(home)
            if pid:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, how)
        end = time.monotonic() + seconds
        while any(map(pid_of, homes.values())) and time.monotonic() < end:
            time.sleep(0.02)
    return list(homes)


# ---- the cluster ----

def ask(port: int, *words: object) -> typing.Any:
    with redis.Redis(host=HOST, port=port, socket_timeout=5, decode_responses=True) as client:
        return client.execute_command(*words)


def until(done: typing.Callable[[], bool], seconds: float, what: str) -> None:
    end = time.monotonic() + seconds
    while True:
        with contextlib.suppress(redis.RedisError):
            if done():
                return
        if time.monotonic() > end:
            raise Trouble(f"waited {seconds:.0f} s until {what}; see {HOME}/*/log")
        time.sleep(0.05)


def is_whole() -> bool:
    """Every slot is served, and every replica has its master's data."""
    return all("cluster_state:ok" in ask(port, "CLUSTER", "INFO")
               and ask(port, "INFO", "replication").get("master_link_status", "up") == "up"
               for port in SERVERS)


def start_cluster() -> None:
    members = [formed.Member(f"{HOST}:{port}@{port + 10000}", i % SHARDS)
               for i, port in enumerate(SERVERS)]
    for port, member in zip(SERVERS, members):
        (HOME / str(port)).mkdir(parents=True)
        (HOME / str(port) / "nodes.conf").write_text(formed.nodes_conf(members, member))
        start_server(port)
    until(is_whole, START_S, "all servers are up")


def would_act(port: int) -> bool:
    """Whether this guard is ready to replace any of the masters."""
    words = ask(port, "HEARSAY", "GUARD").split()
    return {"guard_ready:yes", f"guard_shards:{SHARDS}", "guard_shards_without_candidate:0",
            f"guard_voters_up:{SHARDS}", f"guard_guards_up:{len(GUARDS)}"} <= set(words)


def start_guards() -> None:
    for port in GUARDS:
        start_guard(port)
    until(lambda: all(map(would_act, GUARDS)), START_S, "the guards are ready")


# ---- the client ----

class Client(threading.Thread):
    """Writes to each shard in turn, all the time, and asks another server when one fails, as
    client libraries do. Each write appends a number to a list, so that lost ones are missed."""

    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.ended = False
        self.connections = {port: redis.Redis(host=HOST, port=port, socket_timeout=5)
                            for port in SERVERS}
        self.keys = [next(f"{{{word}}}" for word in itertools.count()
                          if first <= redis.crc.key_slot(str(word).encode()) <= last)
                     for first, last in (formed.span(shard, SHARDS) for shard in range(SHARDS))]
        self.ports = list(SERVERS[:SHARDS])  # where it thinks that a shard's master is
        self.taken: typing.List[typing.List[int]] = [[] for _ in range(SHARDS)]
        self.failed = 0
        self.noticed: typing.List[typing.Tuple[float, int, str]] = []  # when, shard, what
        self.last = [""] * SHARDS

    def run(self) -> None:
        for number in itertools.count():
            for shard in range(SHARDS):
                if self.ended:
                    return
                self.write(shard, number)
                time.sleep(PACE_S)

    def write(self, shard: int, number: int) -> None:
        port = self.ports[shard]
        try:
            self.connections[port].rpush(self.keys[shard], number)
            self.taken[shard].append(number)
            self.notice(shard, f"port {port} accepts writes")
        except redis.ResponseError as e:
            what, *rest = str(e).split()
            if what == "MOVED":
                self.ports[shard] = int(rest[1].rpartition(":")[2])
                return
            self.failed += 1
            self.notice(shard, f"all shards refuse writes ({what})")
        except redis.RedisError:
            self.failed += 1
            self.notice(shard, f"port {port} does not respond")
            self.ports[shard] = SERVERS[(port - SERVERS[0] + 1) % len(SERVERS)]

    def notice(self, shard: int, what: str) -> None:
        if self.last[shard] != what:
            self.last[shard] = what
            self.noticed.append((time.monotonic(), shard, what))

    def lost(self) -> int:
        """How many writes were acknowledged and are not there."""
        return sum(len(set(taken) - set(map(int, self.connections[port].lrange(key, 0, -1))))
                   for port, key, taken in zip(self.ports, self.keys, self.taken))


def fill() -> None:
    """Some data, in all slots."""
    pipes = {port: redis.Redis(host=HOST, port=port).pipeline(transaction=False)
             for port in SERVERS[:SHARDS]}
    for number in range(KEYS):
        key = f"user:{number}"
        shard = redis.crc.key_slot(key.encode()) * SHARDS // formed.SLOTS
        pipes[SERVERS[shard]].set(key, "x" * 100)
    for pipe in pipes.values():
        pipe.execute(raise_on_error=False)  # a slot on the border is the neighbour's


# ---- the demonstration ----

class Gap(typing.NamedTuple):
    seconds: float
    failed: int
    lost: int


def kill_and_watch(client: Client, shard: int) -> Gap:
    """Kills the shard's master, and prints what the client notices until writes go on."""
    port, seen, failed = client.ports[shard], len(client.noticed), client.failed
    print(f"  {'0 s':>9}  kill -9 the master on port {port}", flush=True)
    begun = time.monotonic()
    kill(port)
    while time.monotonic() - begun < REPLACE_S:
        clock(time.monotonic() - begun)
        for at, whose, what in client.noticed[seen:]:
            seen += 1
            if whose == shard:
                print(f"{CLEAR}  {at - begun:7.3f} s  {what}", flush=True)
                if what.endswith("accepts writes"):
                    time.sleep(0.5)  # other shards may still be refusing writes
                    return Gap(at - begun, client.failed - failed, client.lost())
        time.sleep(0.01)
    raise Trouble(f"no replica replaced port {port} within {REPLACE_S} s; see {HOME}/*/log")


CLEAR = "\r\033[K" if sys.stdout.isatty() else ""


def clock(seconds: float) -> None:
    if CLEAR and seconds > 1:
        print(f"{CLEAR}  {seconds:7.1f} s  ...", end="", flush=True)


def compare() -> None:
    client = Client()
    client.start()
    until(lambda: all(client.last), START_S, "every master accepts writes")
    print("With guards")
    with_guards = kill_and_watch(client, 0)
    start_server(SERVERS[0])
    stop(GUARDS)
    until(is_whole, START_S, f"port {SERVERS[0]} has rejoined as a replica")
    print("\nWithout guards (the default cluster-node-timeout of 15 s)")
    without = kill_and_watch(client, 1)
    start_server(SERVERS[1])
    client.ended = True
    client.join()
    print(f"\n{'':16}{'write outage':>15}{'failed writes':>15}{'lost writes':>13}")
    for name, gap in (("with guards", with_guards), ("without guards", without)):
        print(f"{name:16}{gap.seconds:13.2f} s{gap.failed:15,}{gap.lost:13,}")


INTRODUCTION = f"""\
A Redis cluster on ports {SERVERS[0]}-{SERVERS[-1]}: 3 masters, 3 replicas, {KEYS:,} keys.
Three hearsay guards on ports {GUARDS[0]}-{GUARDS[-1]} monitor the cluster without joining it.
The servers have no persistence. Guards give a master with persistence 8 s to restart first.
A client writes to every master continuously and reports what it sees.
"""
STAY = f"""
The cluster and the guards are still running. The dashboard is at http://{HOST}:{DASHBOARD}/.
  build/hearsayctl -p {GUARDS[0]} status         show the cluster's health
  build/hearsayctl -p {GUARDS[0]} check          check that a failover would work
  kill -9 $(cat build/demo/{SERVERS[2]}/pid)      crash another master
  build/hearsayctl -p {GUARDS[0]} events         see what the guards did
  tools/dev down                          stop everything"""


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/dev demo")
    parser.add_argument("--stay", action="store_true", help="leave the cluster running")
    parser.add_argument("what", nargs="?", choices=["stop"], help=argparse.SUPPRESS)
    wanted = parser.parse_args()
    everybody = [*SERVERS, *GUARDS]
    if wanted.what == "stop":
        stopped = stop(everybody)
        if stopped:
            print(f"Stopped the demo on ports {', '.join(map(str, stopped))}.")
        return int(not stopped)
    for sign in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(sign, lambda number, _: sys.exit(128 + number))
    shutil.rmtree(HOME, ignore_errors=True)
    stay = False
    try:
        print(INTRODUCTION, flush=True)
        start_cluster()
        fill()
        start_guards()
        compare()
        if wanted.stay:
            start_guards()
            stay = True
            print(STAY)
    except Trouble as e:
        print(f"{CLEAR}tools/dev: {e}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print(f"{CLEAR}Stopped.", file=sys.stderr)
        return 130
    finally:
        if not stay:
            stop(everybody)
    return 0


if __name__ == "__main__":
    sys.exit(main())
