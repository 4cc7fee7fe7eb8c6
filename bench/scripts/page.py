#!/usr/bin/env python3
"""Measures the live page in Chromium, with a cluster that hearsay-bench plays.

    page.py first [LOADS]    how soon 5,000 nodes are drawn, a change is seen, a scroll answered
    page.py pings [ROUNDS]   PING answers with ten pages open and with none, in turn
    page.py fleet [ROUNDS]   what the page of 16,000 changing members costs; 3 rounds take 3 minutes
"""

import contextlib
import itertools
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any, Dict, Iterator, List, Optional

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("HS_BUILD", ROOT / "build"))
sys.path.append(str(ROOT / "tests"))
# After the path that they are found on.
from lib.page_case import Browser, Node, free_port, until  # type: ignore  # noqa: E402
from page_fleet import fleet  # noqa: E402

PEERS, SMALL, PAGES = 5000, 1000, 10
WARMUP_S, MEASURED_S = 8, 6
SCROLL_FRAMES = 120

# When all tiles are there, and when the browser has shown the frame that has them: it tells that of
# a text that is marked before the frame is drawn.
WATCH = """new MutationObserver((_, observer) => {
  if (document.querySelectorAll('.tile').length < %d)
    return;
  observer.disconnect();
  window.tilesAt = performance.now();
  document.querySelector('#grid h3').setAttribute('elementtiming', 'grid');
  new PerformanceObserver((list) => { window.drawnAt = list.getEntries()[0].renderTime; })
    .observe({type: 'element', buffered: true});
}).observe(document, {subtree: true, childList: true})"""

SCROLL = """new Promise((done) => {
  const frames = [];
  let last = performance.now();
  const next = () => {
    const now = performance.now();
    frames.push(now - last);
    last = now;
    scrollBy(0, frames.length <= %d / 2 ? 25 : -25);
    if (frames.length < %d)
      requestAnimationFrame(next);
    else
      done(frames);
  };
  requestAnimationFrame(next);
})""" % (SCROLL_FRAMES, SCROLL_FRAMES)


@contextlib.contextmanager
def played(peers: int, timeout_ms: int, *how: object) -> Iterator[Any]:
    """A node with a page (node.http), in a cluster whose other members are played."""
    http = free_port()
    node = Node("--metrics-port", http, "--cluster-node-timeout", timeout_ms)
    node.http = http
    player = None
    try:
        node.start()
        node.player = player = subprocess.Popen(
            [BUILD / "hearsay-bench", "--target", f"127.0.0.1:{node.port}", "--peers", str(peers),
             "--node-timeout", str(timeout_ms), *map(str, how)],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        known = f"cluster_known_nodes:{peers + 1}"
        until(lambda: known in node.call("CLUSTER", "INFO"), 120)
        yield node
    finally:
        if player is not None:
            player.kill()
            player.wait()
        node.close()


def spread(values: List[float], digits: int = 0) -> str:
    """The median, and from where to where."""
    low, middle, high = (f"{v:.{digits}f}" for v in (min(values), statistics.median(values),
                                                     max(values)))
    return f"{middle} ({low} to {high})"


# ---- the first picture ----

def load(node: Any) -> Dict[str, Any]:
    """One load by a browser that has never been here."""
    browser = Browser()
    try:
        time.sleep(3)  # it has its own start to do
        browser.call("Page.addScriptToEvaluateOnNewDocument", source=WATCH % PEERS)
        browser.open(f"http://127.0.0.1:{node.http}/")
        browser.until("window.drawnAt")
        found: Dict[str, Any] = browser.run("({tiles: tilesAt, drawn: drawnAt})")
        time.sleep(1)
        began = time.monotonic()
        epoch = int(node.call("CLUSTER", "BUMPEPOCH").split()[1])
        browser.until(f"""[...page.present.nodes.values()].some(
            (node) => node.flags.includes('myself') && node.epoch === {epoch})""")
        found["change"] = (time.monotonic() - began) * 1000
        found["frames"] = browser.run(SCROLL)
        found["heap"] = browser.heap() / 2 ** 20
        return found
    finally:
        browser.close()


def first(loads: int) -> None:
    """Prints how soon 5,000 nodes are seen."""
    with played(PEERS, 30000, "--duration", "10m") as node:
        time.sleep(3)  # the joining is told
        found = [load(node) for _ in range(loads)]
    print(f"{PEERS:,} nodes, {loads} loads: the median (and all)")
    for key, what in (("tiles", "all tiles are there, ms after the request"),
                      ("drawn", "they are drawn, ms after the request"),
                      ("change", "a change is on the page after, ms"), ("heap", "heap, MB")):
        print(f"  {spread([one[key] for one in found]):24} {what}")
    frames = sorted(frame for one in found for frame in one["frames"])
    print(f"  {statistics.median(frames):.0f}, {frames[-1 - len(frames) // 100]:.0f}, "
          f"{frames[-1]:.0f}{'':14} frames of a scroll, ms: median, p99, worst")


# ---- the daemon's answers ----

def open_pages(node: Any, pages: int) -> Browser:
    """So many tabs that follow the cluster. Where people look is another machine, so this browser
    has what CPU is left."""
    browser = Browser()
    autogroup = pathlib.Path(f"/proc/{browser.process.pid}/autogroup")
    if autogroup.exists():
        autogroup.write_text("19")
    os.setpriority(os.PRIO_PGRP, browser.process.pid, 19)
    browser.open(f"http://127.0.0.1:{node.http}/")
    browser.until("typeof page === 'object' && page.present")
    first_page, browser.session = browser.session, None
    for _ in range(pages - 1):
        browser.call("Target.createTarget", url=f"http://127.0.0.1:{node.http}/")
    browser.session = first_page
    return browser


def answers(pages: int) -> Dict[str, float]:
    """What hearsay-bench measures while something changes every second."""
    browser: Optional[Browser] = None
    with tempfile.NamedTemporaryFile() as out, \
            played(SMALL, 4000, "--warmup", f"{WARMUP_S}s", "--duration", f"{MEASURED_S}s",
                   "--json", out.name) as node:
        try:
            if pages:
                browser = open_pages(node, pages)
            for second in itertools.count():
                if node.player.poll() is not None:
                    break
                node.call("CONFIG", "SET", "cluster-announce-human-nodename", f"name-{second}")
                time.sleep(1)
            told: Dict[str, float] = json.load(out)
            return told
        finally:
            if browser is not None:
                browser.close()


def pings(rounds: int) -> None:
    """Prints ratios of answers with pages to those without, round by round."""
    ratios: Dict[str, List[float]] = {}
    for _ in range(rounds):
        without, with_pages = answers(0), answers(PAGES)
        for key in ("latency_p50_us", "latency_p99_us", "cpu_us_each"):
            ratios.setdefault(key, []).append(with_pages[key] / without[key])
            print(f"  {key:16} {without[key]:6.0f} without, {with_pages[key]:6.0f} with "
                  f"{PAGES} pages", flush=True)
    print(f"{SMALL:,} nodes, {rounds} rounds: with {PAGES} pages, of what it is without")
    for key, values in ratios.items():
        print(f"  {spread(values, 2):24} {key}")


def main() -> int:
    """The exit status."""
    verbs = {"first": first, "pings": pings, "fleet": fleet}
    verb, times = (sys.argv[1:] + ["3" if "fleet" in sys.argv else "5"])[:2] \
        if len(sys.argv) > 1 else ("", "")
    if verb not in verbs or not times.isdigit() or times == "0" or len(sys.argv) > 3:
        print(__doc__, file=sys.stderr)
        return 2
    verbs[verb](int(times))
    return 0


if __name__ == "__main__":
    sys.exit(main())
