#!/usr/bin/env python3
# test: group=waiting load=55 jobs=nightly
"""The page of a cluster of 5,000 nodes, which the load tool plays."""

import signal
import subprocess

import lib
from lib.page_case import Node, PageTest, free_port, until

PEERS = 5000
HEAP_MB = 60


class Many(PageTest):
    def test_five_thousand_nodes_are_drawn_and_followed(self) -> None:
        http = free_port()
        node = Node("--metrics-port", http, "--cluster-node-timeout", "30000")
        self.addCleanup(node.close)
        node.start()
        self.spawn(lib.BENCH, "--target", f"127.0.0.1:{node.port}", "--peers", PEERS,
                   "--node-timeout", 30000, "--duration", "250s", end=signal.SIGKILL,
                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        known = f"cluster_known_nodes:{PEERS + 1}"
        until(lambda: known in node.call("CLUSTER", "INFO"), 120)
        browser = self.browse(f"http://127.0.0.1:{http}/")
        browser.until(f"document.querySelectorAll('.tile').length === {PEERS + 1}")
        # What has changed since the first picture is followed.
        browser.until("byId('verdict-text').textContent === 'All slots are served'")
        # Down from square to square, in one column.
        places = browser.run("""(() => {
          const tiles = [document.querySelector('.square .tile')];
          while (tiles.length < 25)
            tiles.push(neighbour(tiles.at(-1), 'ArrowDown'));
          return tiles.map((tile) => tile.getBoundingClientRect())
            .map(({left, top}) => [left, top]);
        })()""")
        self.assertEqual({left for left, _ in places}, {places[0][0]})
        self.assertEqual(places, sorted(places))
        self.assertTrue(node.call("CLUSTER", "BUMPEPOCH").startswith("BUMPED"))
        browser.until("""[...page.present.nodes.values()].find(
            (node) => node.flags.includes('myself')).epoch > 0""")
        # In a storm, troubled shards get a row of their own and leave no gap in the squares.
        self.assertEqual(browser.run("""(() => {
          [...page.present.nodes.values()].filter((node) => node.slots > 0).slice(0, 28)
            .forEach((node) => { node.state = 'failed'; });
          drawAll();
          const front = document.querySelector('.front'), square = front.nextElementSibling;
          return [front.children.length, square.children.length,
                  square.offsetLeft - front.offsetLeft];
        })()"""), [28, 100, 0])
        self.assertLess(browser.heap() / 2 ** 20, HEAP_MB)
        self.assertEqual(browser.errors, [])


if __name__ == "__main__":
    lib.main()
