#!/usr/bin/env python3
# test: group=waiting load=35 jobs=nightly
"""No view is wider than its window, with the longest names that a node accepts."""
import os
import time

import lib
from lib.page_case import Node, PageCluster, PageTest, free_port

NAME_MAX, LABEL_MAX, ZONE_MAX, TAG_VALUE_MAX = 255, 63, 255, 256
SERVICE = "W" * LABEL_MAX
LONGEST = ("--availability-zone", "W" * ZONE_MAX, "--cluster-announce-hostname", "w" * NAME_MAX,
           "--cluster-announce-tag", "W" * LABEL_MAX, "W" * TAG_VALUE_MAX)
# A table may scroll inside its frame only in a window of medium width.
TOO_WIDE = """[document.documentElement, byId('panel'),
    ...innerWidth === 920 ? [] : document.querySelectorAll('.scrolls')]
    .filter((e) => e.scrollWidth > e.clientWidth).map((e) => `${e.id} ${e.scrollWidth}`)"""


def name(letter):
    return letter.ljust(NAME_MAX, "W")


class Overflow(PageTest):
    def expect_fit(self, page, *views):
        for view in views:
            page.run(f"go({{...asOpened, ...{view}}})")
            page.until("!hasMoved() && !source.asking && !moment.asking")
            for width in 1280, 920, 390:
                page.resize(width, 800)
                page.run("byId('advice').open = true; drawAll()")
                if folder := os.environ.get("HS_SCREENSHOTS"):
                    page.screenshot(f"{folder}/{self.id()[-5:]}-{views.index(view)}-{width}.png")
                with self.subTest(view=view, width=width):
                    self.assertEqual(page.run(TOO_WIDE), [])
                    self.assertEqual(page.run("innerWidth"), width)
        self.assertEqual(page.errors, [])

    def test_a_fleet(self):
        http, nodes = free_port(), []
        for letter in "abc":
            role = ("--join", f"127.0.0.1:{nodes[0].port}") if nodes else ("--metrics-port", http)
            nodes.append(self.keep(Node(
                "--fleet", "w" * LABEL_MAX, "--name", name(letter), *LONGEST, *role,
                "--service", SERVICE, 80, "none", "id=" + "W" * 128, "tag=" + "W" * 128,
                "--service", "x" + SERVICE[1:], free_port())).start())
        page = self.browse(f"http://127.0.0.1:{http}/")
        page.until("page.present.totals.instances === 6")
        self.watched_moment(page)
        up, down = (node.call("CLUSTER", "MYID") for node in nodes[1:])
        nodes[2].kill()
        page.until("page.present.totals.failed === 1")
        at = int(time.time() * 1000)
        self.expect_fit(page, {}, {"node": up}, {"node": down}, {"q": "W" * 500}, {"q": "www"},
                        {"service": SERVICE}, {"service": SERVICE, "tag": "W" * 128, "node": down},
                        {"at": at, "node": down}, {"group": "zone", "node": down},
                        {"group": "tag:" + "W" * LABEL_MAX, "show": "all"})

    def test_a_cluster_with_slots(self):
        cluster = PageCluster([name(letter) for letter in "abcd"], 3, *LONGEST[2:])
        self.addCleanup(cluster.close)
        page = self.browse(cluster.url())
        self.watched_moment(page)
        cluster.nodes[0].kill()
        page.until("!byId('last').hidden")
        self.expect_fit(page, {}, {"node": cluster.ids[0]}, {"node": cluster.ids[3]},
                        {"group": "host", "show": "all"}, {"at": int(time.time() * 1000)})


if __name__ == "__main__":
    lib.main()
