#!/usr/bin/env python3
"""picture.py FILE.png - the page as the README shows it: three guards beside a Redis cluster, whose
master has just died and been replaced. HS_HEARSAYD names the program.
It needs a network namespace of its own, as the tests of tests/guard do.
"""

import pathlib
import sys
import time

from browser import Browser

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "guard"))
import guarded  # noqa: E402  (after the path it is found on)


def main() -> int:
    """The exit status."""
    if len(sys.argv) != 2:
        print(__doc__, file=sys.stderr)
        return 2
    guarded.alone()
    with guarded.Run() as run:
        cluster = guarded.Guarded(run, replicas=2, timeout_ms=15000)
        for guard, zone in zip(cluster.guards, "abc"):
            guard.conf["cluster-announce-human-nodename"] = f"guard-{zone}"
        cluster.guards[0].conf["metrics-port"] = 9121
        cluster.start()
        browser = Browser(width=1280, height=780)
        run.addCleanup(browser.close)
        browser.open("http://127.0.0.1:9121/")
        browser.until("byId('verdict').className === 'good'")
        cluster.masters[1].die()
        browser.until("byId('last').innerText.includes('ordered the failover')")
        time.sleep(5)  # the other replica has found its new master
        browser.screenshot(sys.argv[1])
    return 0


if __name__ == "__main__":
    sys.exit(main())
