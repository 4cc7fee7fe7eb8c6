#!/usr/bin/env python3
"""Forms a fleet of real processes with a key, broadcasts, asks, checks, and kills a tenth."""
import argparse
import itertools
import os
import pathlib
import re
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import typing

import redis  # type: ignore[import]

from demo import HEARSAYD, HOST, ROOT, Trouble

HEARSAYCTL = pathlib.Path(os.environ.get("HS_BUILD", ROOT / "build"), "hearsayctl")
BENCH = HEARSAYCTL.with_name("hearsay-bench")
BUS_OFFSET = 10000
PORTS_END = 32768 - BUS_OFFSET  # Linux gives the higher ports to outgoing connections
NODES_MIN, NODES_MAX = 20, 300  # two connections per node fit into 1,024 descriptors
MESSAGES = 100
FROZEN, FROZEN_MS = 2, 1500  # the ask ends before the fleet gives up on these members
LOAD = "--rate 100 --payload 1000 --within 5s --warmup 1s --duration 2s"  # all share one machine
WAIT_S = 60


def is_free(port: int) -> bool:
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((HOST, port))
        except OSError:
            return False
    return True


def free_ports(first: int, count: int) -> list[int]:
    """Client ports whose bus ports are free too."""
    free = (p for p in range(first, PORTS_END) if is_free(p) and is_free(p + BUS_OFFSET))
    ports = list(itertools.islice(free, count))
    if len(ports) < count:
        raise Trouble(f"fewer than {count} ports from {first} to {PORTS_END} are free; use --port")
    return ports


class Node:
    """A hearsayd process. The kernel ends the process if the demo is killed."""

    def __init__(self, home: pathlib.Path, port: int, *options: object) -> None:
        self.port, self.log = port, home / str(port) / "log"
        self.log.parent.mkdir()
        self.command = ["setpriv", "--pdeathsig", "KILL", HEARSAYD, "--bind", HOST, "--port", port,
                        "--dir", self.log.parent, "--reactors", 1, *options]
        self.start()
        self.client = redis.Redis(HOST, port, socket_timeout=WAIT_S, decode_responses=True)
        self.inbox = self.client.pubsub()

    def start(self) -> None:
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(list(map(str, self.command)), stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log, process_group=0)

    def members(self, state: str) -> set[str]:
        return {m[1] for m in self.client.execute_command("HEARSAY", "MEMBERS", "STATE", state)}

    def has_list(self) -> bool:
        reply = self.client.execute_command("HEARSAY", "STATUS", "MYSELF")
        return bool(dict(zip(reply[::2], reply[1::2]))["has-list"])

    def id(self) -> str:
        return str(self.client.execute_command("CLUSTER", "MYID"))

    def receive(self, expected: object) -> None:
        message = self.inbox.get_message(timeout=WAIT_S)
        if message is None or message["data"] != expected:
            raise Trouble(f"the subscriber on port {self.port} expected {expected}, got {message}")

    def require_running(self) -> None:
        if self.process.poll() is not None:
            reason = self.log.read_text(errors="replace").strip().rpartition("\n")[2]
            raise Trouble(f"the node on port {self.port} exited: {reason}")


def wait_for_all(nodes: list[Node], holds: typing.Callable[[Node], object], what: str) -> None:
    deadline = time.monotonic() + WAIT_S
    for node in nodes:
        while True:
            try:
                if holds(node):
                    break
            except redis.ConnectionError:
                node.require_running()
            if time.monotonic() > deadline:
                raise Trouble(f"the node on port {node.port} did not {what} within {WAIT_S} s")
            time.sleep(0.02)


def kill(nodes: list[Node]) -> None:
    for node in nodes:
        node.process.kill()
    for node in nodes:
        node.process.wait()


def report(step: str, text: str) -> None:
    print(f"{step:<11}{text}", flush=True)


def broadcast(nodes: list[Node]) -> None:
    """Each message is timed until its last subscriber has read it."""
    times = []
    for number in range(MESSAGES):
        began = time.monotonic()
        nodes[0].client.publish("demo", number)
        for node in nodes:
            node.receive(str(number))
        times.append(time.monotonic() - began)
    report("broadcast", f"{MESSAGES} messages reached all {len(nodes)} nodes in order, "
           f"each in {statistics.median(times) * 1000:.1f} ms (median)")


def ask(asker: Node, timeout_ms: int) -> tuple[int, int, list[str]]:
    """Returns the members, those that confirmed, and the names of the others."""
    reply = asker.client.execute_command("HEARSAY", "ASK", "flush", "users", "TIMEOUT", timeout_ms)
    result = dict(zip(reply[::2], reply[1::2]))
    return result["members"], result["confirmed"], sorted(name for name, _ in result["missing"])


def confirm(nodes: list[Node]) -> None:
    """A new fleet holds asks for about 5 s, in case an older fleet finds the seed."""
    wait_for_all(nodes[:1], Node.has_list, "know that the list is complete")
    began = time.monotonic()
    members, confirmed, missing = ask(nodes[0], WAIT_S * 500)
    report("ask", f"{confirmed} of {members} members confirmed a message "
           f"in {(time.monotonic() - began) * 1000:.1f} ms")
    if missing:
        raise Trouble(f"the living member {missing[0]} did not confirm")


def check_under_load(nodes: list[Node]) -> None:
    words = f"--mode check --target {HOST}:{nodes[0].port} --members {len(nodes)} {LOAD}"
    report("load", f"hearsay-bench {words}")
    done = subprocess.run([BENCH, *words.split()], capture_output=True, text=True, check=False)
    for line in done.stdout.splitlines()[1:]:
        report("", line)
    if done.returncode != 0:
        raise Trouble(f"the fleet did not pass the check\n{done.stderr.strip()}")


def freeze(asker: Node, victims: list[Node]) -> None:
    """The victims stay frozen until they are killed."""
    for node in victims:
        node.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)
    members, confirmed, missing = ask(asker, FROZEN_MS)
    report("freeze", f"{len(victims)} nodes: {confirmed} of {members} members confirmed, and "
           f"{' and '.join(missing)} are missing")
    if missing != sorted(f"demo-{node.port}" for node in victims):
        raise Trouble("the missing members are not the frozen nodes")


def crash(victims: list[Node], survivors: list[Node]) -> None:
    ids = {node.id() for node in victims}
    freeze(survivors[0], victims[-FROZEN:])
    began = time.monotonic()
    kill(victims)
    wait_for_all(survivors, lambda node: ids <= node.members("fail"), "detect the crashes")
    report("kill -9", f"{len(victims)} nodes, including the seed: all {len(survivors)} survivors "
           f"marked them FAIL within {time.monotonic() - began:.1f} s")


def require_no_false_failure(survivors: list[Node]) -> None:
    logs = "".join(node.log.read_text(errors="replace") for node in survivors)
    failed = set(re.findall(r"(?:Marking node|FAIL message received .* about) (\w{40})", logs))
    wrong = failed & {node.id() for node in survivors}
    report("check", f"{len(failed)} nodes were ever marked FAIL, {len(wrong)} of them alive")
    if wrong:
        raise Trouble(f"the living node {min(wrong)} was marked FAIL")


def play(home: pathlib.Path, ports: list[int], nodes: list[Node]) -> None:
    """Adds each process to `nodes`, so that the caller can stop them after a failure."""
    key = home / "fleet.key"
    key.touch(0o600)
    key.write_bytes(subprocess.check_output([HEARSAYCTL, "keygen"]))
    report("start", f"a fleet of {len(ports)} hearsayd processes with a shared key on {HOST}, "
           f"ports {ports[0]}-{ports[-1]}")
    began = time.monotonic()
    for port in ports:
        nodes.append(Node(home, port, "--fleet", "demo", "--cluster-key-file", key,
                          "--name", f"demo-{port}", "--join", f"{HOST}:{ports[0]}"))
        wait_for_all(nodes[:1], Node.id, "start")
    wait_for_all(nodes, Node.id, "start")
    wait_for_all(nodes, lambda node: len(node.members("ok")) == len(nodes), "find all members")
    report("join", f"every node listed all {len(nodes)} members "
           f"after {time.monotonic() - began:.1f} s")
    for node in nodes:
        node.inbox.subscribe("demo")
        node.receive(1)
    broadcast(nodes)
    confirm(nodes)
    check_under_load(nodes)
    victims, survivors = nodes[:len(nodes) // 10], nodes[len(nodes) // 10:]
    crash(victims, survivors)
    broadcast(survivors)
    require_no_false_failure(survivors)


def run(demo: typing.Callable[[pathlib.Path, list[Node]], None]) -> None:
    """Stops the demo's nodes however it ends. Only a failure leaves the logs behind."""
    signals = signal.SIGINT, signal.SIGTERM, signal.SIGHUP
    for sign in signals:
        signal.signal(sign, lambda number, _: sys.exit(128 + number))
    home, keeps_logs = pathlib.Path(tempfile.mkdtemp(prefix="hearsay-demo-")), False
    nodes: list[Node] = []
    try:
        demo(home, nodes)
    except (Trouble, redis.RedisError, OSError) as error:
        keeps_logs = bool(nodes)
        sys.exit(f"tools/dev: {error}" + (f"\nThe logs are in {home}." if keeps_logs else ""))
    finally:
        signal.pthread_sigmask(signal.SIG_BLOCK, signals)
        kill(nodes)
        if not keeps_logs:
            shutil.rmtree(home, ignore_errors=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="tools/dev demo cluster", description=__doc__)
    parser.add_argument("nodes", nargs="?", type=int, default=100, help="how many nodes (100)")
    parser.add_argument("--port", type=int, default=7300,
                        help="the first port to try (7300); ports in use are skipped")
    options = parser.parse_args()
    if not NODES_MIN <= options.nodes <= NODES_MAX:
        parser.error(f"the number of nodes must be from {NODES_MIN} to {NODES_MAX}")
    if options.port < 1:
        parser.error("--port must be positive")
    run(lambda home, nodes: play(home, free_ports(options.port, options.nodes), nodes))


if __name__ == "__main__":
    main()
