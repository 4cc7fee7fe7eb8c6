#!/usr/bin/env python3
"""picture.py FILE.png - the page as the README shows it: a small cluster whose master has just
died and been replaced. HEARSAYD names the program, build/hearsayd if it is not set."""

import sys
import time

from cluster import Browser, Cluster

NAMES = [f"cache-{shard}{zone}" for zone in "abc" for shard in (1, 2, 3)]


def main() -> int:
    """The exit status."""
    if len(sys.argv) != 2:
        print(__doc__, file=sys.stderr)
        return 2
    cluster = Cluster(NAMES, 3)
    browser = Browser(width=1280, height=720)
    try:
        browser.open(cluster.url())
        browser.until("document.querySelectorAll('.tile').length === 3")
        cluster.nodes[1].process.kill()
        browser.until("!byId('last').hidden && page.present.state === 'ok'")
        time.sleep(1)  # what follows a failover has settled
        browser.screenshot(sys.argv[1])
    finally:
        browser.close()
        cluster.close()
    return 0


if __name__ == "__main__":
    sys.exit(main())
