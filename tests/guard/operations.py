"""What operators do to a running cluster: the steps of `redis-cli --cluster` reshard, add-node
and del-node, sent only to the servers."""
import typing

from lib.guard.guarded import Guarded, HostedRedis, slot_of


def move_keys(cluster: Guarded, key: str, target: HostedRedis) -> HostedRedis:
    """Migrates all keys of the key's slot, and leaves the slot open. Returns the source."""
    slot, source = slot_of(key), cluster.owner(key)
    target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id)
    source.call("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id)
    while keys := source.call("CLUSTER", "GETKEYSINSLOT", slot, 1000):
        source.call("MIGRATE", target.host, target.port, "", 0, 10000, "REPLACE", "KEYS", *keys)
    return source


def move_slot(cluster: Guarded, key: str, target: HostedRedis) -> None:
    """Migrates the key's slot. It also completes what move_keys() has begun."""
    slot, source = slot_of(key), move_keys(cluster, key, target)
    target.call("CLUSTER", "SETSLOT", slot, "NODE", target.id)
    # A source that has lost its last slot may be a replica already, and refuses the command.
    source.text("CLUSTER", "SETSLOT", slot, "NODE", target.id)
    cluster.wait(lambda: cluster.owner(key) is target, 30, f"{target.name} owns slot {slot}")


def add_server(cluster: Guarded, master: typing.Optional[HostedRedis] = None) -> HostedRedis:
    """Adds an empty master, or a replica of `master`. It uses an address that no server had."""
    index = sum(isinstance(node, HostedRedis) for node in cluster.case.owned_nodes)
    server = HostedRedis(index, cluster.timeout_ms, cluster.conf)
    server.shard = master.shard if master else -1
    cluster.case.owned_nodes.append(server)
    server.start()
    for other in cluster.servers:
        server.call("CLUSTER", "MEET", other.host, other.port)
    cluster.servers.append(server)
    cluster.nodes.append(server)
    ids = {s.id for s in cluster.servers}
    cluster.wait(lambda: all(ids <= s.view().keys() for s in cluster.servers), 30,
                 f"all servers know {server.name}")
    if master:
        server.call("CLUSTER", "REPLICATE", master.id)
        cluster.wait(lambda: all(s.view()[server.id].master == master.id for s in cluster.servers),
                     30, f"all servers see {server.name} as a replica")
    cluster.wait_whole()
    return server


def remove_server(cluster: Guarded, server: HostedRedis) -> None:
    """Removes a replica, or a master without slots and replicas."""
    cluster.servers.remove(server)
    cluster.nodes.remove(server)
    for other in cluster.servers:
        other.text("CLUSTER", "FORGET", server.id)  # newer servers pass the command on
    server.stop()
