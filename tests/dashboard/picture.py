#!/usr/bin/env python3
"""picture.py FILE.png - the dashboard as the README shows it: a fleet of 60 members, in which
one host has crashed and one instance fails its check.
It runs in a network namespace of its own.
"""

import contextlib
import signal
import socket
import subprocess
import sys
from typing import Dict, Iterator, List

import lib
from lib.page_case import Browser, Node

URL = "http://127.0.0.1:9379/"
# The role of a host: how many there are, and their services with port and tags.
ROLES = {"web": (20, [("web", 8080, "v2")]),
         "api": (20, [("api", 9000, "v7"), ("search", 9200, "v3")]),
         "db": (10, [("postgres", 5432, "pg16")]),
         "cache": (10, [("cache", 11211, "lru")])}


def service_options(role: str, number: int) -> List[object]:
    return [word for name, port, tag in ROLES[role][1]
            for word in ("--service", name, port, f"id={name}-{number}", f"tag={tag}",
                         *(["tag=canary"] if number == 4 else []))]


@contextlib.contextmanager
def troubled_fleet(browser: Browser) -> Iterator[Dict[str, Node]]:
    """The members by name, once the browser shows both faults."""
    hosts = [(role, i + 1) for role, (n, _) in ROLES.items() for i in range(n)]
    members, servers = {}, {}
    with contextlib.ExitStack() as stack:
        for i, (role, number) in enumerate(hosts):
            name, address = f"{role}-{number}", f"10.20.0.{11 + i}"
            subprocess.run(["ip", "address", "add", address, "dev", "lo"], check=True)
            for service, port, _ in ROLES[role][1]:
                servers[service, number] = stack.enter_context(
                    socket.create_server((address, port), backlog=1024))
            members[name] = Node("--fleet", "prod", "--name", name, "--join", "10.20.0.11:7380",
                                 "--availability-zone", f"zone-{'abc'[i % 3]}", "--tag",
                                 f"role={role}", *service_options(role, number),
                                 *(["--metrics-port", 9379, "--dns-port", 8600] if i == 0 else []),
                                 "--bus-allow", "private", port=7380, address=address)
            stack.callback(members[name].close)
            members[name].start()
        browser.open(URL)
        browser.until("page.present.has_list && page.present.totals.instances === 80 && "
                      "page.present.services.rows.every(({failing}) => !failing)")
        servers["search", 2].close()
        members["web-3"].stop(signal.SIGKILL)
        browser.until("['web-3 has failed', 'refused'].every("
                      "(text) => byId('story').innerText.includes(text))")
        yield members


def main() -> int:
    """The exit status."""
    if len(sys.argv) != 2:
        print(__doc__, file=sys.stderr)
        return 2
    lib.alone()
    with contextlib.closing(Browser(width=1280, height=780)) as browser, troubled_fleet(browser):
        browser.screenshot(sys.argv[1])
    return 0


if __name__ == "__main__":
    sys.exit(main())
