#!/usr/bin/env python3
"""directives.py SERVER... - has src/conf/ignored.c know the directives of these servers.

Each SERVER (a path of redis-server or valkey-server) is started on loopback and asked for
CONFIG GET *. Names that neither the table nor the list has are added to the list; none is
taken away, as older files have them. Run it when a new version is out, and look at what is
new: some of it may be worth a row of its own, or a warning.
"""
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import textwrap
import time

ROOM = pathlib.Path(__file__).resolve().parents[2] / "src/conf"
LIST = re.compile(r"(?<=conf_ignored\[\] = \{\n)(.*?)(?=    NULL,\n\};)", re.DOTALL)
START_S = 10


def free_port() -> int:
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return int(s.getsockname()[1])


def ask(port: int) -> list[str]:
    """Names and values in turn; each reply line that is no length is one of them."""
    with socket.create_connection(("127.0.0.1", port), timeout=START_S) as s:
        s.sendall(b"CONFIG GET *\r\n")
        f = s.makefile("rb")
        count = int(f.readline()[1:])
        words = []
        for _ in range(count):
            length = int(f.readline()[1:])
            words.append(f.read(length + 2)[:-2].decode(errors="replace"))
        return words


def names_of(server: str) -> set[str]:
    port = free_port()
    with tempfile.TemporaryDirectory() as home:
        process = subprocess.Popen([server, "--port", str(port), "--bind", "127.0.0.1", "--dir",
                                    home, "--save", "", "--logfile", home + "/log"])
        try:
            end = time.monotonic() + START_S
            while True:
                try:
                    return set(ask(port)[::2])
                except ConnectionError:
                    if time.monotonic() > end or process.poll() is not None:
                        raise
                    time.sleep(0.05)
        finally:
            process.terminate()
            process.wait()


def main(servers: list[str]) -> int:
    if not servers:
        print(__doc__)
        return 1
    path = ROOM / "ignored.c"
    text = path.read_text()
    found = LIST.search(text)
    assert found is not None, "the list is not where it was"
    old = set(re.findall(r'"([^"]+)"', found[0]))
    rows = set(re.findall(r'"([a-z0-9_-]+)"', (ROOM / "table.c").read_text()))
    new = set().union(*map(names_of, servers)) - rows - old
    words = ", ".join(f'"{name}"' for name in sorted(old | new)) + ","
    body = textwrap.fill(words, 100, initial_indent="    ", subsequent_indent="    ",
                         break_on_hyphens=False, break_long_words=False)
    path.write_text(text[:found.start()] + body + "\n" + text[found.end():])
    print("new: " + (" ".join(sorted(new)) or "none"))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
