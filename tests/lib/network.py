"""Hosts as network namespaces, on a switch that can lose power, partition and delete them.

Call these from inside the test's own namespace (`needs_namespace`), which holds the switch.
A host has a stock TCP stack on any kernel: CUBIC, an MTU of 1,500, and Linux 6.1's SYN timing.
"""
import contextlib
import ctypes
import fcntl
import heapq
import ipaddress
import itertools
import multiprocessing
import os
import random
import select
import socket
import struct
import subprocess
import time

from lib.launcher import spawn
from lib.namespaces import STOCK_TCP

CLONE_NEWNET = 0x40000000
TUNSETIFF, IFF_TUN_NO_PI = 0x400454CA, 0x1001
LIBC = ctypes.CDLL(None, use_errno=True)


def ip(*commands, inside=()):
    subprocess.run([*inside, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def add_address(address, device="eth0"):
    return f"address add {address}/{'64 nodad' if ':' in address else '24'} dev {device}"


def bring_up(addresses, device="eth0"):
    """The commands for a device with these addresses. Each subnet's route selects CUBIC."""
    routes = {}
    for address in addresses:
        subnet = ipaddress.ip_interface(f"{address}/{64 if ':' in address else 24}").network
        routes.setdefault(subnet, "metric 256" if ":" in address else f"src {address}")
    return [*(add_address(address, device) for address in addresses),
            f"link set {device} mtu 1500 up",
            *(f"route replace {subnet} dev {device} proto kernel {more} congctl cubic"
              for subnet, more in routes.items())]


def setns(fd):
    if LIBC.setns(fd, CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "setns")


class Host:
    """A namespace with one address. It lasts as long as its holder process."""

    def __init__(self, number, address):
        self.port, self.address = f"host{number}", address
        self.holder = spawn("unshare", "--net", "sh", "-c",
                            STOCK_TCP + " && echo && exec sleep infinity",
                            stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        self.holder.stdout.close()
        path = f"/proc/{self.holder.pid}/ns/net"
        self.inside = ["nsenter", f"--net={path}"]
        self.fd = os.open(path, os.O_RDONLY)

    @contextlib.contextmanager
    def entered(self):
        """Sockets that this thread creates in the block belong to the host."""
        home = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        try:
            setns(self.fd)
            yield
        finally:
            setns(home)
            os.close(home)

    def run(self, *command, text=None):
        return subprocess.run([*self.inside, *command], input=text, check=True, text=True,
                              stdout=subprocess.PIPE).stdout

    def close(self):
        os.close(self.fd)
        self.holder.kill()
        self.holder.wait()


class Switch:
    """Two bridges with no link between them. Hosts start on the bridge "majority"."""

    def __init__(self, ipv6=False):
        self.ipv6, self.hosts = ipv6, []
        ip("link add majority up type bridge", "link add minority up type bridge")
        # Starting `ip` takes longer than some of the faults do.
        self.shell = spawn("ip", "-batch", "-", stdin=subprocess.PIPE, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def attach(self, *addresses):
        """Puts the test's own namespace on the switch too."""
        ip(*bring_up(addresses, "majority"))

    def host(self, *addresses):
        """Without addresses, host N has 10.0.0.N or fd00::N."""
        number = len(self.hosts) + 1
        addresses = addresses or [f"fd00::{number:x}" if self.ipv6 else f"10.0.0.{number}"]
        host = Host(number, addresses[0])
        self.hosts.append(host)
        ip(f"link add {host.port} type veth peer name eth0 netns {host.holder.pid}",
           f"link set {host.port} master majority up")
        ip(*bring_up(addresses), inside=host.inside)
        return host

    def start(self):
        """Call this once all hosts exist."""

    def _set(self, hosts, command):
        self.shell.stdin.write("".join(f"link {command.format(h.port)}\n" for h in hosts))
        self.shell.stdin.flush()

    def unplug(self, *hosts):
        """Drops all their packets. No host sees a link go down."""
        self._set(hosts, "set {} nomaster")

    def partition(self, *hosts):
        self._set(hosts, "set {} master minority")

    def heal(self, *hosts):
        self._set(hosts, "set {} master majority")

    def delete(self, *hosts):
        """Removes their interfaces, as the deletion of a pod does."""
        self._set(hosts, "delete {}")

    def close(self):
        self.shell.communicate()
        for host in self.hosts:
            host.close()
        ip("link delete majority", "link delete minority")
        for name in {h.port for h in self.hosts} & {name for _, name in socket.if_nameindex()}:
            subprocess.run(["ip", "link", "delete", name], check=False, capture_output=True)


class LossySwitch:
    """Delays, reorders and drops IPv4 packets in a process, because not every kernel has netem."""

    def __init__(self, delay_s, jitter_s, loss):
        self.delay_s, self.jitter_s, self.loss = delay_s, jitter_s, loss
        self.hosts, self.devices, self.relay = [], {}, None

    def host(self):
        number = len(self.hosts) + 1
        host = Host(number, f"10.0.0.{number}")
        self.hosts.append(host)
        with host.entered():
            device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", b"eth0", IFF_TUN_NO_PI))
        self.devices[socket.inet_aton(host.address)] = device
        ip(*bring_up([host.address]), inside=host.inside)
        return host

    def start(self):
        self.relay = multiprocessing.Process(target=self._forward, daemon=True)
        self.relay.start()

    def travel_s(self, packet):
        """The packet's delay, or None if it is lost. Runs in the relay's process."""
        if random.random() < self.loss:
            return None
        return self.delay_s + random.uniform(-self.jitter_s, self.jitter_s)

    def _forward(self):
        with contextlib.suppress(PermissionError):  # busy hosts do not slow a real network down
            os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
        queue, order = [], itertools.count()
        while True:
            wait_s = max(0, queue[0][0] - time.monotonic()) if queue else None
            for device in select.select(self.devices.values(), [], [], wait_s)[0]:
                packet = os.read(device, 65536)
                if packet[16:20] in self.devices and (delay_s := self.travel_s(packet)) is not None:
                    heapq.heappush(queue, (time.monotonic() + delay_s, next(order), packet))
            while queue and queue[0][0] <= time.monotonic():
                packet = heapq.heappop(queue)[2]
                os.write(self.devices[packet[16:20]], packet)

    def close(self):
        if self.relay:
            self.relay.kill()
            self.relay.join()
        for device in self.devices.values():
            os.close(device)
        for host in self.hosts:
            host.close()
