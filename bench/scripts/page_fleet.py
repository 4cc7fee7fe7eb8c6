"""What the dashboard costs among 16,000 emulated members with 16 instances each, at 100 changes a
second. page.py runs this. HS_SHOTS names a directory for screenshots."""

import contextlib
import os
import pathlib
import statistics
import subprocess
import time
from typing import Any, Dict, Iterator, List

from lib import BENCH  # type: ignore
from lib.page_case import Browser, Node, free_port  # type: ignore

MEMBERS, INSTANCES, TAGS, CHANGES = 16000, 16, 3, 100
PHASE_S, SETTLE_S = 8, 1.5
# What the page shows in each phase. The filter finds every member by its instances.
PHASES = {"overview": "q: '', service: ''", "filter": "q: 'track-is-blue', service: ''",
          "service": "q: '', service: 'app-7'"}
TARGETS = {"main thread, % busy": 30, "slowest filter, ms": 300, "oldest view, s": 2,
           "traffic, kB/s": 100, "member, % of a core": 3}

# Samples the age of the drawn view by the time of its snapshot, and counts the replies' bytes.
WATCH = """window.watched = {oldestMs: 0, bytes: 0};
const drawUnwatched = drawAll;
drawAll = () => { drawUnwatched(); window.drawn = page.present; };
setInterval(() => {
  watched.oldestMs = Math.max(watched.oldestMs, Date.now() - drawn.taken_ms);
}, 50);
new PerformanceObserver((list) => {
  list.getEntries().forEach((entry) => { watched.bytes += entry.transferSize; });
}).observe({type: 'resource'});
drawAll()"""

# From the input of a new word until the frame with its result is painted.
FILTER = """new Promise((done) => {
  const began = performance.now(), input = Object.assign(byId('filter'), {value: %r});
  const poll = () => drawn.asked.q === input.value
    ? setTimeout(() => done(performance.now() - began)) : requestAnimationFrame(poll);
  input.dispatchEvent(new Event('input'));
  poll();
})"""


@contextlib.contextmanager
def played_fleet(http: int) -> Iterator[Any]:
    """A member whose fleet the load tool plays."""
    with contextlib.ExitStack() as stack:
        node = Node("--fleet", "bench", "--metrics-port", http, "--dns-port", free_port(),
                    "--cluster-node-timeout", 15000)
        stack.callback(node.close)
        node.start()
        options = {"mode": "fleet", "target": f"127.0.0.1:{node.port}", "peers": MEMBERS,
                   "services": INSTANCES, "instance-tags": TAGS, "churn": CHANGES, "queries": 0,
                   "warmup": "30min", "duration": "100ms"}
        node.player = subprocess.Popen(
            [BENCH,
             *(f"--{key}={value}" for key, value in options.items())], stdout=subprocess.DEVNULL)
        stack.callback(node.player.wait)
        stack.callback(node.player.kill)
        yield node


def thread_seconds(pid: int) -> Dict[bool, float]:
    """The CPU time of the member's HTTP thread (True), and of its other threads (False)."""
    seconds = {True: 0.0, False: 0.0}
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        is_http = "metrics" in (task / "comm").read_text()
        seconds[is_http] += int((task / "schedstat").read_text().split()[0]) / 1e9
    return seconds


def measure(browser: Any, pid: int) -> Dict[str, float]:
    """One phase. The member's other threads vary more by themselves than a page changes them, so
    their CPU time is a figure of its own."""
    def counters() -> List[float]:
        metrics = {m["name"]: m["value"] for m in browser.call("Performance.getMetrics")["metrics"]}
        member = thread_seconds(pid)
        return [time.monotonic(), metrics["TaskDuration"], member[True], member[False]]

    time.sleep(SETTLE_S)
    browser.run("window.watched = {oldestMs: 0, bytes: 0}")
    before = counters()
    time.sleep(PHASE_S)
    seconds, busy, http, others = (b - a for a, b in zip(before, counters()))
    watched = browser.run("watched")
    return {"main thread, % busy": 100 * busy / seconds,
            "oldest view, s": watched["oldestMs"] / 1e3,
            "traffic, kB/s": watched["bytes"] / 1e3 / seconds,
            "member, % of a core": 100 * http / seconds,
            "its other threads, %": 100 * others / seconds}


def unwatched_percent(browser: Any, pid: int) -> float:
    """The CPU time of the whole member while no page is open."""
    browser.open("about:blank")
    time.sleep(SETTLE_S)
    before = sum(thread_seconds(pid).values())
    time.sleep(PHASE_S)
    return 100 * (sum(thread_seconds(pid).values()) - before) / PHASE_S


def run_round(browser: Any, pid: int, url: str, number: int) -> Dict[str, Dict[str, float]]:
    """The figures of each phase."""
    figures = {}
    browser.open(url)
    browser.until(f"page.present.has_list && page.present.members.all >= {MEMBERS}", 180)
    browser.run(WATCH)
    for i, (phase, address) in enumerate(PHASES.items()):
        browser.run(f"go({{{address}}})")
        figures[phase] = measure(browser, pid)
        if "HS_SHOTS" in os.environ:
            browser.screenshot(f"{os.environ['HS_SHOTS']}/{phase}.png")
        new = 3 * number + i  # no word is in the member's cache
        words = (f"app-{1000 + new}", f"of-service-0{2000 + new}", "deployment-track"[new % 12:])
        figures[phase]["slowest filter, ms"] = max(browser.run(FILTER % word) for word in words)
    if browser.errors:
        raise RuntimeError(f"the page reports errors: {browser.errors}")
    figures["no page"] = {"its other threads, %": unwatched_percent(browser, pid)}
    return figures


def fleet(rounds: int) -> None:
    """Prints the median and the worst round of each figure."""
    http = free_port()
    with played_fleet(http) as node, contextlib.closing(Browser()) as browser:
        browser.call("Performance.enable")
        found = [run_round(browser, node.process.pid, f"http://127.0.0.1:{http}/", number)
                 for number in range(rounds)]
        if node.player.poll() is not None:
            raise RuntimeError("hearsay-bench ended before the measurement did")
    print(f"{MEMBERS:,} members of {INSTANCES} instances, {CHANGES} changes a second, "
          f"{rounds} rounds: the median (and the worst)")
    print(f"{'':22}{'target':>7}" + "".join(f"{phase:>16}" for phase in found[0]))
    for name in [*TARGETS, "its other threads, %"]:
        columns = [[one[phase][name] for one in found if name in one[phase]] for phase in found[0]]
        print(f"{name:22}{TARGETS.get(name, ''):>7}" + "".join(
            f"{statistics.median(v):.1f} ({max(v):.1f})".rjust(16) for v in columns if v))
