"""A network namespace for a test: all ports are free, and the test may add any address."""
import ctypes
import functools
import os
import subprocess
import sys
import typing

CLONE_NEWNS = 0x20000
SKIPPED = 77  # CTest's exit code for a test that cannot run here
NEEDS_NETWORK = "needs a network namespace"
# Gives a new namespace the TCP stack of Debian 12: its buffers, CUBIC, and SYNs after 0, 1, 3 and
# 7 s. A namespace may choose CUBIC as its default only if the host allows that, but any route may.
STOCK_TCP = """ip link set lo up && (
    cd /proc/sys/net/ipv4
    echo 4096 131072 6291456 >tcp_rmem
    echo 4096 16384 4194304 >tcp_wmem
    [ ! -e tcp_syn_linear_timeouts ] || echo 0 >tcp_syn_linear_timeouts
    echo cubic >tcp_congestion_control || for to in 127.0.0.0/8 127.0.0.1; do
        ip route replace local $to dev lo proto kernel src 127.0.0.1 congctl cubic
    done
) 2>/dev/null"""


@functools.cache
def own_network(as_root: bool = True) -> typing.Optional[typing.List[str]]:
    """The prefix that runs a command in a new network namespace. None if namespaces are denied.

    Another user than root needs a user namespace too, and is root in that namespace. Without
    `as_root` the command gets the user's own ID back, so that file permissions apply as usual.
    """
    prefix = ["unshare", "--net", "sh", "-c",
              STOCK_TCP + ' && export HS_NAMESPACE=$$ && exec "$@"', "sh"]
    if os.geteuid() != 0:
        prefix.insert(1, "--map-root-user")
        if not as_root:
            prefix += ["unshare", f"--map-user={os.geteuid()}", f"--map-group={os.getegid()}"]
    try:
        subprocess.run([*prefix, "true"], check=True, capture_output=True)
    except (FileNotFoundError, subprocess.CalledProcessError):
        return None
    return prefix


def is_alone() -> bool:
    """Whether this process has got its own namespace. A test file that it starts gets another."""
    return os.environ.get("HS_NAMESPACE") == str(os.getpid())


def try_alone(as_root: bool) -> None:
    """Starts this program again in its own network namespace, unless namespaces are denied."""
    if not is_alone() and (prefix := own_network(as_root)):
        os.execvp(prefix[0], [*prefix, sys.executable, *sys.orig_argv[1:]])


def alone() -> None:
    """Starts this program again as root of its own network namespace, or ends it as skipped."""
    try_alone(as_root=True)
    if not is_alone():
        print(f"skipped: {NEEDS_NETWORK}", file=sys.stderr)
        sys.exit(SKIPPED)


def own_mounts() -> None:
    """From here on, only this thread and its children see its mounts. Needs `needs_namespace`."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "unshare(CLONE_NEWNS)")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
