"""One real member among the emulated members of hearsay-bench."""
import socket
import subprocess

from lib import BENCH
from lib.consul_case import ConsulCase


class LargeFleetCase(ConsulCase):
    def large_fleet(self, peers, services, *load, node_timeout="3s", args=()):
        """Returns the member once it has the list. Its attribute `load` is the load tool."""
        node = self.agent(1, "--cluster-nodes-max", 16384, "--cluster-node-timeout", node_timeout,
                          *args)
        node.load = self.spawn(BENCH, "--mode", "fleet", "--target", f"{node.address}:{node.port}",
                               "--peers", peers, "--services", services, "--instance-tags", 3,
                               "--churn", 100, "--queries", 0, *load,
                               stdout=subprocess.PIPE)
        self.wait(lambda: node.load.poll() is not None
                  or self.instances_n(node) > 0.9 * peers * services, 120)
        self.assertIsNone(node.load.poll(), "the load tool has ended")
        return node

    def instances_n(self, node):
        reply = node.call("HEARSAY", "SERVICES", "*", "SUMMARY")
        return sum(row[3] for row in reply) if isinstance(reply, list) else 0

    def stalled_reader(self, address, port, data):
        """A connection that sends the data, and reads nothing."""
        reader = self.enterContext(socket.socket())
        reader.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        reader.settimeout(60)
        reader.connect((address, port))
        reader.sendall(data)
        return reader
