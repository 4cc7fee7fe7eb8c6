"""Gives each thread of a process a slow core of its own: a CPU quota, with cgroup v1 or v2.

All groups lie directly below the caller's own group, and are removed at the end.
"""
import contextlib
import os
import pathlib
import typing

from bench_runs import Failure

QUOTA_US = 1000  # the kernel's minimum, which keeps a thread's pauses short
ADVICE = "Run as root, or under `systemd-run --user --scope -p Delegate=yes`, or use --cores real"


class Group(typing.NamedTuple):
    path: pathlib.Path
    is_v2: bool


def own_group(proc: pathlib.Path = pathlib.Path("/proc/self")) -> Group:
    """The caller's group in the hierarchy that has the cpu controller."""
    lines = [line.split(":", 2) for line in (proc / "cgroup").read_text().splitlines()]
    paths = {name: path for _, names, path in lines for name in names.split(",")}
    is_v2 = "cpu" not in paths
    own = pathlib.Path(paths.get("" if is_v2 else "cpu", ""))
    for mount in (proc / "mountinfo").read_text().splitlines():
        _, _, _, root, point, *_, kind, _, options = mount.split(" ")
        has_cpu = kind == "cgroup2" if is_v2 else kind == "cgroup" and "cpu" in options.split(",")
        if has_cpu and own.is_relative_to(root):
            return Group(point / own.relative_to(root), is_v2)
    raise Failure("slow cores need a mounted cgroup hierarchy. Use --cores real")


def limit_thread(own: Group, thread: str, share: float, undo: contextlib.ExitStack) -> None:
    group, period_us = own.path / f"hearsay-bench-{thread}", round(QUOTA_US / share)
    members = "cgroup.threads" if own.is_v2 else "tasks"
    settings = ({"cgroup.type": "threaded", "cpu.max": f"{QUOTA_US} {period_us}"} if own.is_v2 else
                {"cpu.cfs_period_us": str(period_us), "cpu.cfs_quota_us": str(QUOTA_US)})

    def remove() -> None:
        for member in (group / members).read_text().split():
            with contextlib.suppress(ProcessLookupError):
                (own.path / members).write_text(member)
        group.rmdir()

    group.mkdir()
    undo.callback(remove)
    for name, value in settings.items():
        (group / name).write_text(value)
    with contextlib.suppress(ProcessLookupError):  # a thread of the start-up has ended
        (group / members).write_text(thread)


@contextlib.contextmanager
def limited(pid: int, share: float, own: Group) -> typing.Iterator[None]:
    """Each present thread of the process gets at most this share of a core."""
    with contextlib.ExitStack() as undo:
        try:
            control = own.path / "cgroup.subtree_control"
            if own.is_v2 and "cpu" not in control.read_text().split():
                control.write_text("+cpu")
                undo.callback(control.write_text, "-cpu")
            for thread in os.listdir(f"/proc/{pid}/task"):
                limit_thread(own, thread, share, undo)
        except OSError as error:
            raise Failure(f"cannot set a CPU quota below {own.path}: {error}. {ADVICE}") from error
        yield
