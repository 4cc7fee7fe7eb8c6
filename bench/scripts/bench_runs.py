"""Starts servers and measures them, for bench.py. A measurement is a dictionary of numbers."""
import contextlib
import itertools
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile
import time
from typing import Callable, Iterator, NamedTuple, Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("HS_BUILD", ROOT / "build")).resolve()
TOOL = str(BUILD / "hearsay-bench")
VALKEY = str(ROOT / "peers/valkey-9.1/valkey-server")
NATS = str(ROOT / "peers/nats/nats")
CORES = sorted(os.sched_getaffinity(0))
SLOTS = 16384
BUS_OFFSET = 10000  # from a client port to its bus port
BUSY_CORES = 0.2  # less foreign load is within the error of the kernel's accounting
RUN_S = 300  # the limit of one run

Figures = dict[str, float]


class Failure(Exception):
    """A run produced no figures."""


class Server(NamedTuple):
    name: str
    program: str


HEARSAYD = Server("hearsayd", str(BUILD / "hearsayd"))
ECHO = Server("echo server", TOOL)


class Load(NamedTuple):
    """A run of hearsay-bench. The server gets one core, and the tool all others."""
    mode: str
    peers: int
    options: tuple[str, ...]
    timeout_ms: int = 15000


def peer_server(program: str) -> Server:
    text = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout
    found = re.search(r"(\w+) server v=(\d+\.\d+)", text, re.I)
    if found is None:
        raise Failure(f"{program} is neither Redis nor Valkey")
    return Server(f"{found[1]} {found[2]}", os.path.abspath(program) if "/" in program else program)


def version_of(program: str) -> str:
    """A Debian package's version comes first, because Serf 0.9.4 calls itself 0.8.2."""
    query = ["dpkg-query", "--show", "--showformat=${Version}", program]
    is_packaged = shutil.which(program) == f"/usr/bin/{program}" and shutil.which(query[0])
    text = subprocess.check_output(query if is_packaged else [program, "--version"], text=True)
    found = re.search(r"\d+\.\d+\.\d+", text)
    if found is None:
        raise Failure(f"{program} --version prints no version")
    return found[0]


def call(port: int, command: str) -> str:
    """The reply to an inline command, which must be a single string or number."""
    with socket.create_connection(("127.0.0.1", port), 20) as s, s.makefile("rb") as replies:
        s.sendall(command.encode() + b"\r\n")
        line = replies.readline().decode()
        if not line or line[0] == "-":
            raise Failure(f"{command}: {line.strip() or 'no reply'}")
        return replies.read(int(line[1:])).decode() if line[0] == "$" else line[1:].strip()


def field(text: str, name: str) -> float:
    found = re.search(rf"^{name}:\s*([\d.]+)", text, re.M)
    return float(found[1]) if found else 0


def listens(port: int) -> bool:
    with socket.socket() as s:
        return s.connect_ex(("127.0.0.1", port)) == 0


def until(condition: Callable[[], bool], what: str, pause_s: float = 0.02,
          patience_s: float = 60) -> None:
    deadline = time.monotonic() + patience_s
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"timed out waiting for {what}")
        time.sleep(pause_s)


def free_ports() -> Iterator[int]:
    """Client ports whose bus ports are free too, below the ports that the kernel assigns."""
    for port in itertools.cycle(range(21000, 22700)):
        with contextlib.suppress(OSError):
            socket.create_server(("127.0.0.1", port)).close()
            socket.create_server(("127.0.0.1", port + BUS_OFFSET)).close()
            yield port


PORTS = free_ports()


def pinned(cores: Sequence[int]) -> list[str]:
    return ["taskset", "-c", ",".join(map(str, cores))]


class Node(NamedTuple):
    port: int
    pid: int


@contextlib.contextmanager
def started(server: Server, timeout_ms: int, cores: Sequence[int],
            options: Sequence[str] = (), env: dict[str, str] | None = None) -> Iterator[Node]:
    port = next(PORTS)
    words = ["--echo", str(port)] if server == ECHO else [
        "--port", str(port), "--bind", "127.0.0.1", "--cluster-node-timeout", str(timeout_ms)]
    if "--tls-cluster" in options:  # clients keep the plain port
        words += ["--tls-port", str(next(PORTS)), "--cluster-port", str(port + BUS_OFFSET)]
    if server not in (ECHO, HEARSAYD):  # Redis counts bus links as clients
        words += ["--cluster-enabled", "yes", "--save", "", "--maxclients", "19000"]
    with tempfile.TemporaryDirectory(prefix="hearsay-bench-") as directory:
        log = pathlib.Path(directory, "log")
        with log.open("wb") as out:
            process = subprocess.Popen([*pinned(cores), server.program, *words, *options],
                                       cwd=directory, stdout=out, stderr=out,
                                       env=os.environ | (env or {}))
        try:
            until(lambda: process.poll() is not None or listens(port), f"{server.name} to start")
            if process.poll() is not None:
                raise Failure(f"the server exited: {log.read_text()[-200:].strip()}")
            yield Node(port, process.pid)
        finally:
            process.kill()
            process.wait()


def run_tool(server: Server, words: list[str], cores: Sequence[int], log: pathlib.Path) -> Figures:
    """Runs hearsay-bench, and appends its report to the log."""
    try:
        done = subprocess.run([*pinned(cores), TOOL, *words, "--json", "-"],
                              capture_output=True, text=True, timeout=RUN_S, check=False)
    except subprocess.TimeoutExpired as e:
        raise Failure(f"the run took more than {RUN_S} s") from e
    with log.open("a") as out:
        out.write(f"{server.name}: {' '.join(words)}\n{done.stderr}\n")
    if not done.stdout:
        raise Failure((done.stderr.strip().splitlines() or ["no figures"])[0])
    return {k: v for k, v in json.loads(done.stdout).items() if isinstance(v, (int, float))}


def owner_ceiling(figures: Figures) -> float:
    """The rate at which the owner thread would fill one core."""
    return figures["rate_per_s"] * figures["measured_s"] / max(figures["owner_cpu_s"], 1e-9)


def measure(server: Server, load: Load, log: pathlib.Path) -> Figures:
    """Runs hearsay-bench against a fresh process."""
    options = []
    if server == HEARSAYD and load.peers > 7000:  # to stay within 20,000 descriptors
        options = ["--cluster-nodes-max", str(load.peers + 5), "--maxclients", "32"]
    with started(server, load.timeout_ms, CORES[:1], options) as node:
        words = ["--target", f"127.0.0.1:{node.port}", "--target-pid", str(node.pid), "--mode",
                 "echo" if server == ECHO else load.mode, "--peers", str(load.peers),
                 "--node-timeout", str(load.timeout_ms), "--form-timeout", "40s", *load.options]
        figures = run_tool(server, words, CORES[1:] or CORES, log)
        if load.mode != "steady" and figures["rate_per_s"] == 0:  # its cost would read as 0
            raise Failure("no request was completed during the measurement")
        if server == HEARSAYD:
            figures["entries_examined"] = field(call(node.port, "INFO hearsay"),
                                                "core_gossip_entries")
        return figures


def encryption(server: Server, folder: pathlib.Path) -> list[str]:
    """The options that encrypt the bus: a shared key for hearsayd, and TLS for other servers."""
    key, cert = folder / "key", folder / "cert"
    key.touch(mode=0o600)
    if server == HEARSAYD:
        key.write_bytes(subprocess.check_output([BUILD / "hearsayctl", "keygen"]))
        return ["--cluster-key-file", str(key)]
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                    "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=bench", "-keyout", key,
                    "-out", cert], check=True, capture_output=True)
    return ["--tls-cluster", "yes", "--tls-cert-file", str(cert), "--tls-key-file", str(key),
            "--tls-ca-cert-file", str(cert)]


def form(stack: contextlib.ExitStack, server: Server, size: int,
         bus_options: Sequence[str] = ()) -> list[Node]:
    """Starts a cluster of masters with equal shares of the slots."""
    options = (*bus_options, *(("--reactors", "1") if server == HEARSAYD
                               else ("--maxclients", str(4 * size + 200))))
    nodes = [stack.enter_context(started(server, 15000, CORES, options)) for _ in range(size)]
    for i, node in enumerate(nodes):
        call(node.port, f"CLUSTER SET-CONFIG-EPOCH {i + 1}")
        call(node.port, f"CLUSTER ADDSLOTSRANGE {i * SLOTS // len(nodes)} "
                        f"{(i + 1) * SLOTS // len(nodes) - 1}")
    for node in nodes[1:]:
        call(node.port, f"CLUSTER MEET 127.0.0.1 {nodes[0].port} {nodes[0].port + BUS_OFFSET}")
    for node in nodes:
        until(lambda: field(call(node.port, "CLUSTER INFO"), "cluster_slots_ok") == SLOTS
              and " disconnected" not in call(node.port, "CLUSTER NODES"), "the cluster to form",
              pause_s=size / 400, patience_s=RUN_S)
    return nodes


def activity(nodes: list[Node]) -> tuple[float, float, float]:
    """The time, and the nodes' total wake-ups and CPU milliseconds."""
    tasks = [task for node in nodes for task in pathlib.Path(f"/proc/{node.pid}/task").iterdir()]
    return (time.monotonic(),
            sum(field((task / "status").read_text(), "voluntary_ctxt_switches") for task in tasks),
            sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e6)


def foreign_cpu_s() -> float:
    """The machine's CPU time, without that of this process and its finished children."""
    user, nice, system, _, _, irq, softirq = map(
        int, pathlib.Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK") - sum(os.times()[:4])


def loopback_bytes() -> float:
    return field(pathlib.Path("/proc/net/dev").read_text(), r"\s*lo")


def broadcast(server: Server, node: Node, log: pathlib.Path, options: str) -> Figures:
    """Runs broadcast mode on the node's cluster. Every message must arrive once and in order."""
    run = run_tool(server, f"--mode broadcast --target 127.0.0.1:{node.port} --warmup 0 "
                   f"--loss-timeout 30s {options}".split(), CORES, log)
    for fault in ("lost", "duplicated", "out_of_order", "clients_failed"):
        if run[fault] > 0:
            raise Failure(f"{fault}: {run[fault]}")
    return run


def measure_broadcast(server: Server, size: int, messages: int, settle_s: float,
                      log: pathlib.Path) -> Figures:
    """Runs broadcast mode on a new cluster, and adds the costs that only its machine can see."""
    def publish(options: str) -> Figures:
        run = broadcast(server, nodes[0], log, options)
        time.sleep(min(settle_s, 1 + size / 500))  # for the nodes without a subscriber
        return run

    def sent() -> float:
        time.sleep(min(settle_s, 2))  # statistics can be 1.5 s old
        return field(call(nodes[0].port, "CLUSTER INFO"), "cluster_stats_messages_publish_sent")

    figures, receipts = {}, messages * (size - 1)
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        nodes = form(stack, server, size, encryption(server, folder))
        time.sleep(settle_s)
        for length in (1000, 100):
            cpu_ms, wire = activity(nodes)[2], loopback_bytes()
            run = publish(f"--subscribers 3 --rate 0 --messages {messages} --payload {length}")
            wire = loopback_bytes() - wire - run["client_bytes"]
            figures[f"cpu_us_{length}"] = 1000 * (activity(nodes)[2] - cpu_ms) / receipts
            figures[f"copies_{length}"] = wire / receipts / length
        # With several publishers, a node's count would include what it relays for the others.
        timed, before = max(messages // 40, 2), sent()
        run = publish(f"--publishers 1 --subscribers {size} --rate 20 --payload 100 "
                      f"--messages {timed}")
        figures.update(median_ms=run["reach_all_p50_us"] / 1000,
                       slowest_ms=run["reach_all_p99_us"] / 1000, sent=(sent() - before) / timed)
    return figures


def measure_idle(servers: Sequence[Server], size: int, settle_s: float,
                 watch_s: float) -> list[Figures]:
    """Means per member of one real cluster for each server. The clusters run at the same time."""
    results = []
    with contextlib.ExitStack() as stack:
        clusters = [form(stack, server, size) for server in servers]
        time.sleep(settle_s)
        before = [activity(nodes) for nodes in clusters]
        time.sleep(watch_s)
        for nodes, (began, wakes, cpu_ms) in zip(clusters, before):
            ended, wakes_after, cpu_ms_after = activity(nodes)
            private_kb = sum(field(pathlib.Path(f"/proc/{node.pid}/smaps_rollup").read_text(),
                                   "Private_Dirty") for node in nodes)
            results.append({"wakes_per_s": (wakes_after - wakes) / size / (ended - began),
                            "cpu_ms_per_s": (cpu_ms_after - cpu_ms) / size / (ended - began),
                            "private_mb": private_kb / 1024 / size})
    return results
