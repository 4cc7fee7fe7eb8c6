"""Real servers, guards and agents, each on a host of its own, with the default node timeout.

The test reaches a server through its Unix socket, so neither a fault nor a fence stops it.
"""

import lib
from lib import certs
from lib import network
from lib.guard import guarded
from lib.guard.guarded import formed, harness, process

TIMEOUT_MS = 15000
LEASE_S = 0.5
SERVER_PORT, HEARSAY_PORT = 6379, 7379
SHARDS = GUARDS = 3


def endpoint(host, port):
    return f"[{host.address}]:{port}" if ":" in host.address else f"{host.address}:{port}"


class LabRedis(guarded.HostedRedis):
    def __init__(self, index, place, port, conf):
        super().__init__(index, TIMEOUT_MS, {"bind": place.address, **conf})
        self.conf.pop("bind-source-addr", None)
        self.conf["unixsocket"] = self.dir / "socket"
        self.place, self.host, self.inside = place, place.address, place.inside
        self.move(port)
        self.shard = index % SHARDS
        self.address = f"{self.host}:{self.port}@{self.cport}"

    def client(self):
        return lib.resp.Client.unix(self.conf["unixsocket"], 120)


class LabHearsayd(guarded.Guard):
    """A guard or an agent."""

    def __init__(self, name, place, conf):
        process.Hearsay.__init__(self, name, TIMEOUT_MS, port=HEARSAY_PORT, conf={
            "bind": place.address, "protected-mode": "no", "loglevel": "notice",
            "bus-allow": "private", **conf})
        self.place, self.host, self.inside = place, place.address, place.inside

    def client(self):
        with self.place.entered():
            return super().client()


class Lab:
    """Three shards. With `packed`, host i runs master i and a replica of the next shard."""

    def __init__(self, case, switch=None, replicas=1, packed=False, tls=False, fence="nftables",
                 agents=True, conf=None, guard_conf=None):
        self.switch = switch or network.Switch()
        self.replicas, self.fence, self.tls = replicas, fence if agents else "no", None
        case.addCleanup(self.switch.close)
        case.addCleanup(self.end)
        common = self._use_tls(case) if tls else {}
        count = SHARDS * (1 + replicas)
        places = [self.switch.host() for _ in range(SHARDS if packed else count)]
        self.servers = [
            LabRedis(i, places[(i - i // SHARDS) % SHARDS if packed else i],
                     SERVER_PORT + (i // SHARDS if packed else 0), {**common, **(conf or {})})
            for i in range(count)]
        guard_places = [self.switch.host() for _ in range(GUARDS)]
        common["join"] = " ".join(endpoint(place, HEARSAY_PORT) for place in guard_places)
        seeds = " ".join(endpoint(s.place, s.port) for s in self.servers[:SHARDS])
        self.guards = [
            LabHearsayd(f"g{i}", place, {"guard": "yes", "guard-zone": "abc"[i], "monitor": seeds,
                                         **common, **(guard_conf or {})})
            for i, place in enumerate(guard_places)]
        self.agents = [
            LabHearsayd(f"a{i}", place, {
                "agent-for": " ".join(str(s.port) for s in self.on(place)), "agent-fence": fence,
                **common})
            for i, place in enumerate(places if agents else [])]
        self.far, self.near = self.switch.host(), self.switch.host()
        self.nodes = [*self.agents, *self.guards, *self.servers]
        for node in self.nodes:
            node.tls = self.tls
        self.switch.start()

    def _use_tls(self, case):
        directory = lib.scratch()
        case.addCleanup(lib.discard, directory)
        authority = certs.Authority(directory / "authority")
        pair = authority.sign("node")
        self.tls = authority.context(pair)
        return {"port": 0, "tls-port": lambda node: node.port, "tls-cluster": "yes",
                "tls-replication": "yes", **certs.directives(authority, pair)}

    def start(self, leased=SHARDS):
        members = [formed.Member(s.address, s.shard) for s in self.servers]
        for server, member in zip(self.servers, members):
            server.nodes_conf.write_text(formed.nodes_conf(members, member))
        for node in reversed(self.nodes):
            node.start(wait=False)
        for node in self.nodes:
            node.wait_ready()
        self.wait(lambda: all(s.info()["cluster_state"] == "ok" and s.in_sync()
                              for s in self.servers), "the cluster is whole")
        self.wait(lambda: all(g.is_ready() and g.knows(SHARDS, self.replicas, GUARDS)
                              and not g.check("BAD") for g in self.guards), "the guards are ready")
        self.wait_leased(leased if self.fence == "nftables" else 0)
        return self

    def end(self):
        """The agents stop first, while their grantors still run."""
        odd = process.end(self.agents) + process.end([*self.guards, *self.servers])
        assert not odd, odd

    def wait(self, predicate, what, seconds=guarded.SYNC_S):
        return harness.wait_until(predicate, seconds, what, self.nodes)

    def wait_leased(self, masters):
        self.wait(lambda: all(g.says()["guard_masters_leased"] == str(masters)
                              for g in self.guards if g.alive()), f"{masters} masters are leased")

    def on(self, place):
        return [s for s in self.servers if s.place is place]

    def agent_of(self, server):
        return next(a for a in self.agents if a.place is server.place)

    def kill_all_on(self, place):
        """Sends SIGKILL to the host's processes, and returns them for reaping."""
        nodes = [n for n in reversed(self.nodes) if n.place is place and n.alive()]
        for node in nodes:
            node.process.kill()
        return nodes

    def is_master(self, server):
        return server.fields()["role"] == "master"

    def master(self, shard):
        """The living master with the highest config epoch."""
        return max((s for s in self.servers if s.shard == shard and s.alive()
                    and self.is_master(s)), key=lambda s: s.me().epoch)

    def promotions(self):
        return sum(g.told() for g in self.guards if g.alive())
