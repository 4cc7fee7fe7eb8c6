"""Runs the commands of the manual's pages.

The `sh` blocks of a page run in order in one shell, in a private network namespace. Every command
must succeed. A `text` block shows output of the `sh` block before it: each of its lines must appear
in the real output, apart from numbers, IDs and column widths. "..." stands for omitted text.
The README's blocks that begin with "# On each host" also run on two other hosts.
"""
import contextlib
import ctypes
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import typing
import unittest

import lib

PROGRAMS = ("hearsayd", "hearsayctl", "hearsay-bench")
PAGE_TIMEOUT_S, EXIT_TIMEOUT_S = 120, 10
PR_SET_CHILD_SUBREAPER = 36
SEPARATOR = "=== next block ==="
COLOUR = re.compile(r"\x1b\[[\d;]*m")
EACH_HOST = "# On each host"
ON_PATH = '```sh\nexport PATH="$PWD/build:$PATH"\n```\n'


class Block(typing.NamedTuple):
    commands: str
    shown: list[str]


def blocks_of(text):
    blocks = []
    for language, body in re.findall(r"^```(\w*)\n(.*?)^```", text, re.M | re.S):
        if language == "sh":
            blocks.append(Block(body, []))
        elif language == "text":
            blocks[-1].shown.extend(line for line in body.splitlines() if line.strip())
    return blocks


def section(text, title):
    return re.search(rf"^## {title}\n(.*?)(?=^## |\Z)", text, re.M | re.S)[1]


def guide(name):
    return (lib.ROOT / f"docs/guides/{name}.md").read_text()


def configuration(text):
    return re.search(r"^```conf\n(.*?)^```", text, re.M | re.S)[1]


def shell(commands):
    """A block of a page, for commands that a test adds."""
    return f"```sh\n{commands}\n```\n"


def shape(line):
    """A line without the parts that differ between runs. A time's unit depends on its value."""
    text = " ".join(re.sub(r"\b[0-9a-f]{8,40}\b|\d+(?:[.,]\d+)*", "#", line).split())
    return re.sub(r"# [um]s\b", "# s", text)


def is_shown_in(line, output):
    pattern = ".*".join(re.escape(shape(part)) for part in line.split("..."))
    return any(re.fullmatch(pattern, shape(real)) for real in output.splitlines())


def running_children():
    """This process is a subreaper, so daemons that a page started are its children."""
    try:
        while os.waitpid(-1, os.WNOHANG)[0] != 0:
            pass
    except ChildProcessError:
        return []
    pids = []
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        try:
            if int(stat.read_text().rpartition(")")[2].split()[1]) == os.getpid():
                pids.append(int(stat.parent.name))
        except OSError:
            continue  # the process has exited
    return pids


def kill_children():
    while pids := running_children():
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)


class PageCase(unittest.TestCase):
    not_run = ()  # the first words of blocks to leave out

    def setUp(self):
        """Makes a stand-in for a built checkout, so that nothing is written to the real one."""
        if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
            raise OSError("prctl(PR_SET_CHILD_SUBREAPER) failed")
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="hearsay-")).resolve()
        self.addCleanup(shutil.rmtree, self.home)
        self.addCleanup(kill_children)
        for name in "tools", "docs":
            (self.home / name).symlink_to(lib.ROOT / name)
        (self.home / "build").mkdir()
        for program in PROGRAMS:
            shutil.copy(lib.BUILD / program, self.home / "build")

    def run_blocks(self, blocks):
        """Returns the output of each block."""
        script = f"echo; echo {SEPARATOR}\n".join(block.commands for block in blocks)
        env = dict(os.environ, HS_BUILD=str(self.home / "build"), TMPDIR=str(self.home))
        log = self.home / "output"
        with log.open("w") as out:  # not a pipe, which daemons would keep open
            try:
                status = subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=self.home,
                                        env=env, stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                                        timeout=PAGE_TIMEOUT_S, check=False).returncode
            except subprocess.TimeoutExpired:
                status = "timeout"
        outputs = COLOUR.sub("", log.read_text()).split(SEPARATOR)
        self.assertEqual(status, 0, f"in:\n{blocks[len(outputs) - 1].commands}{outputs[-1]}")
        return outputs

    def across_hosts(self, block, others):
        """Each other host has its own directory, with the first host's key and configuration."""
        if not block.commands.startswith(EACH_HOST):
            return block
        return block._replace(commands=block.commands + "".join(
            f"[ -d {host} ] || {{ mkdir {host}; cp -p fleet.key fleet.conf {host}; }}\n"
            f"ln -sfn ../build {host}/build\n"
            f"{shlex.join(inside)} env -C {host} HOST={host[-1]} "
            f"bash -ec {shlex.quote(block.commands)}\n" for host, inside in others.items()))

    def check(self, text):
        """Runs a page, and returns all its output."""
        blocks = [b for b in blocks_of(text) if not b.commands.startswith(self.not_run)]
        with contextlib.ExitStack() as stack:
            if EACH_HOST in text:
                switch = stack.enter_context(lib.network.Switch())
                others = {host: switch.host(host).inside for host in ("10.0.0.2", "10.0.0.3")}
                switch.attach("10.0.0.1")
                blocks = [self.across_hosts(block, others) for block in blocks]
            outputs = self.run_blocks(blocks)
        for block, output in zip(blocks, outputs):
            for line in block.shown:
                self.assertTrue(is_shown_in(line, output), f"no line {line!r} in:\n{output}")
        lib.wait_until(lambda: not running_children(), EXIT_TIMEOUT_S,
                       lambda: f"the page's processes {running_children()} have ended")
        return "".join(outputs)
