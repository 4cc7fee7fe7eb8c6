"""The ways to lose a master. Each function returns the outcome once a replica has taken over."""
import time

AFTER_S = 0.5  # the clients go on, in case the old master takes another write
VALUE_BYTES = 1000
FILL_KEYS = 10000
FILL_SCRIPT = """for i = 1, ARGV[1] do
    redis.set_repl(redis.REPL_ALL)
    redis.call('SET', KEYS[1] .. i, '')
    redis.set_repl(redis.REPL_NONE)
    redis.call('SET', KEYS[1] .. i, ARGV[2])
end"""


def _finish(traffic, killed):
    traffic.wait_promoted()
    for node in killed:
        node.kill()
    time.sleep(AFTER_S)
    return traffic.outcome()


def power(cluster, traffic):
    cluster.switch.unplug(traffic.old.place)
    time.sleep(0.02)  # the host is silent before its sockets close
    return _finish(traffic, cluster.kill_all_on(traffic.old.place))


def pod_killed_first(cluster, traffic, delay_s=0):
    killed = cluster.kill_all_on(traffic.old.place)
    time.sleep(delay_s)
    cluster.switch.delete(traffic.old.place)
    return _finish(traffic, killed)


def pod_network_first(cluster, traffic):
    cluster.switch.delete(traffic.old.place)
    time.sleep(0.05)
    return _finish(traffic, cluster.kill_all_on(traffic.old.place))


def partition(cluster, traffic, stop_agent=False):
    """The master and one client are cut off until a second after the failover."""
    agent, hosts = cluster.agent_of(traffic.old), (traffic.old.place, cluster.near)
    if stop_agent:
        agent.pause()
    cluster.switch.partition(*hosts)
    traffic.wait_promoted()
    time.sleep(1)
    cluster.switch.heal(*hosts)
    cluster.wait(lambda: not cluster.is_master(traffic.old), "the old master is a replica")
    agent.resume()
    return _finish(traffic, [])


def partition_agent_stopped(cluster, traffic):
    return partition(cluster, traffic, stop_agent=True)


def kill(cluster, traffic, saving=False):
    if saving:
        traffic.old.call("BGSAVE")
        time.sleep(0.3)
        assert traffic.old.fields("persistence")["rdb_bgsave_in_progress"] == "1"
        traffic.started = time.monotonic()  # the fork itself stalls a large master
    traffic.old.process.kill()
    return _finish(traffic, [traffic.old])


def kill_saving(cluster, traffic):
    return kill(cluster, traffic, saving=True)


def fill(server, prefix, gigabytes):
    """Only the master grows. Its replica gets the keys without their values, because guards would
    not promote a replica that lacks keys. A single script would stall the master for too long."""
    keys = int(gigabytes * 2**30) // (VALUE_BYTES + 100)
    for first in range(0, keys, FILL_KEYS):
        server.call("EVAL", FILL_SCRIPT, 1, f"{prefix}filler{first}-", min(FILL_KEYS, keys - first),
                    "x" * VALUE_BYTES)
