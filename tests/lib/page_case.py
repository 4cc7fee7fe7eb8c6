"""A small cluster of hearsayds whose page is looked at, and the browser that does."""

from typing import Any, Callable, List

import lib
from lib import free_port
from lib.browser import Browser, find  # noqa: F401
from lib.daemon import Node, meet

SLOTS = 16384


def until(what: Callable[[], Any], seconds: float = 60) -> None:
    lib.wait_until(what, seconds)


class PageCluster:
    """Masters share the slots; the others copy them in turn. The last one's page is looked at."""

    def __init__(self, names: List[str], masters: int, *args: Any):
        self.http = free_port()
        self.nodes = [Node("--cluster-announce-human-nodename", name, "--availability-zone",
                           f"zone-{'abc'[i * 3 // len(names)]}", *args)
                      for i, name in enumerate(names)]
        self.nodes[-1].args += ["--metrics-port", self.http]
        try:
            self.form(masters)
        except BaseException:
            self.close()
            raise

    def form(self, masters: int) -> None:
        for node in self.nodes:
            node.start()
        for i, node in enumerate(self.nodes[:masters]):
            node.call("CLUSTER", "ADDSLOTSRANGE", SLOTS * i // masters,
                      SLOTS * (i + 1) // masters - 1)
            node.call("CLUSTER", "SET-CONFIG-EPOCH", i + 1)
        known = f"cluster_known_nodes:{len(self.nodes)}"
        if len(self.nodes) > 1:
            meet(self.nodes, lambda: all(known in n.call("CLUSTER", "INFO") for n in self.nodes))
        self.ids = [node.call("CLUSTER", "MYID") for node in self.nodes]
        for i, node in enumerate(self.nodes[masters:]):
            until(lambda i=i, node=node: node.call(
                "CLUSTER", "REPLICATE", self.ids[i % masters]) == "OK")
        until(lambda: all("cluster_state:ok" in n.call("CLUSTER", "INFO") for n in self.nodes))

    def url(self, path: str = "") -> str:
        return f"http://127.0.0.1:{self.http}/{path}"

    def close(self) -> None:
        for node in self.nodes:
            node.close()


class PageTest(lib.Case):
    """With a browser; a page that complains of anything has failed."""

    def setUp(self) -> None:
        if find() is None:
            self.fail("no chromium on PATH; install it, or name it in HS_CHROMIUM")

    @staticmethod
    def watched_moment(browser: Browser) -> int:
        """Returns the present, as soon as the serving node watches its cluster."""
        return int(browser.until("(async (at) => (await ask(`api/moment?at=${at}`)).totals && at)"
                                 "(Date.now())"))

    def browse(self, url: str, **how: Any) -> Browser:
        browser = Browser(**how)
        self.addCleanup(browser.close)
        browser.open(url)
        return browser
