"""What the tests of fleets, names and keys share."""
import subprocess

import lib
from lib import CTL
from lib.daemon import Node


def ctl(node, *words):
    return subprocess.run([CTL, "-p", str(node.port), *words], capture_output=True, text=True,
                          timeout=60, check=False)


def members(node):
    return [dict(zip(m[::2], m[1::2])) for m in node.call("HEARSAY", "MEMBERS")]


def states(node):
    return {m["id"]: m["state"] for m in members(node)}


def my_id(node):
    return node.call("CLUSTER", "MYID")


def counter(node, name):
    return int(node.call("INFO", "hearsay").split(f"\n{name}:")[1].split()[0])


def events(node):
    return [line.split()[1] for line in node.call("HEARSAY", "EVENTS", "LAST", 4096).splitlines()]


def join(*seeds):
    return ["--join", *(f"127.0.0.1:{seed.port}" for seed in seeds)]


class FleetCase(lib.Case):
    patience_s = 90

    def node(self, *args, **more):
        node = Node("--reactors", 1, "--cluster-node-timeout", 3000, "--cluster-nodes-max", 100,
                    *args, **more)
        self.keep(node)
        return node

    def cluster(self, n, *args, **more):
        nodes = [self.node(*args, **more) for _ in range(n)]
        for node in nodes:
            node.args += join(nodes[0])
            node.start()
        self.settle(nodes)
        return nodes

    def settle(self, nodes):
        """Until each of the nodes lists exactly these nodes as ok."""
        def agree():
            ids = sorted(map(my_id, nodes))
            return all(sorted(k for k, v in states(n).items() if v == "ok") == ids for n in nodes)
        self.wait(agree)

    def expect_problem(self, node, text):
        self.wait(lambda: (done := ctl(node, "status")).returncode == 1 and text in done.stdout)
