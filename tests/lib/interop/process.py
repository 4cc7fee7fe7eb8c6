"""The nodes of the interoperability and guard tests. Both kinds start from the same redis.conf,
which is a claim in itself."""
import collections
import os
import pathlib
import re
import subprocess

import lib
from lib import HEARSAYD, REDIS, ROOT, free_port, resp  # noqa: F401

READY_S, STOP_S = lib.Server.start_s, lib.Server.stop_s

NodeView = collections.namedtuple("NodeView", "ip port cport flags master epoch slots")


def parse_nodes(text):
    """CLUSTER NODES as {id: NodeView}; `myself`, times and link state left out."""
    view = {}
    for line in text.splitlines():
        f = line.split(" ")
        m = re.fullmatch(r"(.*):(\d+)@(\d+)(,.*)?", f[1])
        flags = frozenset(f[2].split(",")) - {"myself"}
        slots = tuple(s for s in f[8:] if not s.startswith("["))
        view[f[0]] = NodeView(m[1], int(m[2]), int(m[3]), flags, f[3], int(f[6]), slots)
    return view


class InteropNode(lib.Server):
    """Base of both kinds. A node keeps its directory over stop and start."""

    kind = binary = None
    own = {}  # directives that only this kind has
    log_name = "log"
    refused_by_lock = None  # exit status when another process holds nodes.conf

    def __init__(self, name, timeout_ms, conf=None, directory=None, port=None):
        super().__init__(name, directory, port)
        self.popen["cwd"] = self.dir
        self.timeout_ms, self.conf = timeout_ms, dict(conf or {})
        self.move(self.port)
        self.id = self._client = None

    def move(self, port):
        """From the next start on."""
        self.port, self.cport = port, port + 10000

    @property
    def nodes_conf(self):
        return self.dir / "nodes.conf"

    # ---- life ----

    def write_config(self):
        lines = {"port": self.port, "bind": "127.0.0.1", "dir": self.dir,
                 "logfile": self.dir / "log", "loglevel": "verbose", "daemonize": "no",
                 "save": '""', "appendonly": "no", "repl-diskless-sync-delay": 0,
                 "cluster-enabled": "yes", "cluster-config-file": "nodes.conf",
                 "cluster-node-timeout": self.timeout_ms, **self.own, **self.conf}
        path = self.dir / "redis.conf"
        path.write_text("".join(f"{k} {v(self) if callable(v) else v}\n"
                                for k, v in lines.items()))
        return path

    def command(self):
        return [self.binary, str(self.write_config())]

    def is_up(self):
        self.id = self.call("CLUSTER", "MYID")
        return True

    def reap(self):
        self._forget_connection()
        return super().reap()

    # ---- questions ----

    def call(self, *args):
        if self.paused:
            raise ConnectionError(f"{self.name} is paused")
        if self._client is None:
            self._client = self.client()
        try:
            return self._client.call(*args)
        except (OSError, resp.ProtocolError):
            self._forget_connection()
            raise

    def _forget_connection(self):
        if self._client:
            self._client.close()
        self._client = None

    def view(self):
        return parse_nodes(self.call("CLUSTER", "NODES"))

    def me(self):
        return self.view()[self.id]

    def connected(self):
        """True if every node line says connected."""
        return all(line.split(" ")[7] == "connected"
                   for line in self.call("CLUSTER", "NODES").splitlines())

    def info(self):
        return dict(line.split(":", 1) for line in self.call("CLUSTER", "INFO").split())

    def server_info(self):
        return dict(line.split(":", 1) for line in self.call("INFO", "everything").splitlines()
                    if ":" in line)

    def rss_kb(self):
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(status.split("VmRSS:")[1].split()[0])

    def add_slots(self, first, last):
        """ADDSLOTSRANGE, for servers of any age."""
        self.call("CLUSTER", "ADDSLOTS", *range(first, last + 1))

    def del_slots(self, first, last):
        self.call("CLUSTER", "DELSLOTS", *range(first, last + 1))

    # ---- for reports ----

    def peek(self, *args):
        try:
            return self.call(*args)
        except (OSError, resp.Error, resp.ProtocolError) as e:
            return f"({e!r})"


def version_of(binary):
    """What `binary --version` says it is: ("redis", (7, 0, 15)) or ("valkey", (8, 0, 1))."""
    said = subprocess.run([binary, "--version"], check=True, text=True,
                          stdout=subprocess.PIPE).stdout
    number = re.search(r"\bv=(\d+)\.(\d+)\.(\d+)", said)
    return ("valkey" if "alkey" in said else "redis"), tuple(map(int, number.groups()))


def has_tls(binary):
    """Whether it was built with TLS: it then knows the directive, and dislikes the value."""
    said = subprocess.run([binary, "-"], input="port 0\ntls-port x\n", check=False, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
    return "integer" in said


def client_of(binary):
    """The redis-cli or valkey-cli that came with a server."""
    beside = pathlib.Path(binary.replace("-server", "-cli"))
    return str(beside) if beside.is_file() else "redis-cli"


class Redis(InteropNode):
    """The other server: Redis or Valkey, of any version that has the commands asked for."""

    kind, binary = "redis", REDIS
    maker, version = version_of(binary)
    has_tls = has_tls(binary)
    refused_by_lock = 1

    def await_stop(self):
        """A replica ignores SIGTERM while it writes its first AOF, so the signal is repeated."""
        for _ in range(STOP_S - 1):
            try:
                return self.process.wait(1)
            except subprocess.TimeoutExpired:
                self.process.terminate()
        return self.process.wait(1)


CLI = os.environ.get("HS_REDIS_CLI") or client_of(Redis.binary)


class Hearsay(InteropNode):
    kind, binary = "hearsay", HEARSAYD
    refused_by_lock = 2
    own = {"io-backend": os.environ["HS_IO_BACKEND"]} if "HS_IO_BACKEND" in os.environ else {}


def end(nodes):
    """Stops them all. Returns what was not as it should be, or an empty string:
    a node that ended by itself, or a hearsayd that did not stop with status 0."""
    odd, running = [], []
    for n in nodes:
        if n.process is not None and not n.alive():
            odd.append(f"{n.name}: {n.state()}\n{n.log_tail(40)}")
        elif n.process is not None:
            n.resume()
            n.process.terminate()
            running.append(n)
    for n in running:
        try:
            status = n.await_stop()
        except subprocess.TimeoutExpired:
            n.process.kill()
            n.process.wait()
            status = f"none: SIGTERM did not end it within {STOP_S} s"
        if isinstance(n, Hearsay) and status != 0:
            odd.append(f"{n.name}: SIGTERM, exit status {status}\n{n.log_tail(40)}")
    for n in nodes:
        n._forget_connection()
        n.process = None
        lib.discard(n.dir)
    return "\n".join(odd)
