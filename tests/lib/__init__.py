"""What Python tests share: processes, clusters, a RESP client and bounded waits.

    sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
    import lib

    class Failover(lib.Case):
        def test_a_replica_takes_over(self):
            cluster = lib.Cluster(self, timeout_ms=2000).start()
            cluster.masters[0].kill()
            lib.wait_until(lambda: "master" in cluster.replicas[0].me().flags, 30, "a failover")

    if __name__ == "__main__":
        lib.alone()
        lib.main()

Server, Hearsayd and Cluster use fixed addresses, so they need the network namespace that alone()
creates. process.Redis and process.Hearsay take free ports on 127.0.0.1 instead. The launcher, the
client and the wait loop are in tests/interop; harness.py there lists the environment variables.
"""
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests" / "interop"), str(ROOT / "tools")]
import certs  # noqa: E402  (after the path it is found on)
import formed  # noqa: E402
import harness  # noqa: E402
import process  # noqa: E402
import resp  # noqa: E402
from alone import alone, own_network  # noqa: E402
from harness import Case, holds, main, wait_until  # noqa: E402
from lib.cluster import SYNC_S, Cluster  # noqa: E402
from lib.nodes import Client, Conf, Hearsayd, Hosted, Run, Server, endpoints  # noqa: E402
from lib.slots import SLOTS, owns, slot_of  # noqa: E402
from ports import free_port  # noqa: E402

__all__ = ["ROOT", "SLOTS", "SYNC_S", "Case", "Client", "Cluster", "Conf", "Hearsayd", "Hosted",
           "Run", "Server", "alone", "certs", "endpoints", "formed", "free_port", "harness",
           "holds", "main", "own_network", "owns", "process", "resp", "slot_of", "wait_until"]
