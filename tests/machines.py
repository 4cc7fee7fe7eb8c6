"""Hosts for a test that has called alone(): network namespaces on one bridge."""
import os
import subprocess
import time


class Machines:
    """The test's own namespace has the first address. Each other address gets a namespace."""

    def __init__(self, first, *others):
        self.holders = {}
        self.ip(f"link add lan type bridge\naddress add {first}/24 dev lan\nlink set lan up")
        for i, address in enumerate(others):
            holder = subprocess.Popen(["unshare", "--net", "cat"], stdin=subprocess.PIPE)
            self.holders[address] = holder
            while os.readlink(f"/proc/{holder.pid}/ns/net") == os.readlink("/proc/self/ns/net"):
                time.sleep(0.01)
            self.ip(f"link add lan{i} type veth peer name eth0 netns {holder.pid}\n"
                    f"link set lan{i} master lan up")
            self.ip(f"link set lo up\naddress add {address}/24 dev eth0\nlink set eth0 up", address)

    def on(self, address):
        """What to put before a command."""
        holder = self.holders.get(address)
        return ["nsenter", "--target", str(holder.pid), "--net"] if holder else []

    def ip(self, commands, address=None):
        subprocess.run([*self.on(address), "ip", "-batch", "-"], input=commands, text=True,
                       check=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for holder in self.holders.values():
            holder.communicate()
        self.ip("link delete lan")
