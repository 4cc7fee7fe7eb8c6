#!/usr/bin/env python3
"""The page of a fleet. HS_SHOTS names a directory for screenshots."""
import os
import signal
import unittest

from cluster import Node, PageTest, free_port

ROWS = "[...byId('member-rows').rows].map((row) => row.cells[0].textContent).join()"
CARDS = "[...byId('service-list').children].map((card) => card.textContent).join()"
# Stops the updates, and multiplies one member.
GROW = """(() => {
  const [node] = page.present.nodes.values();
  page.present.nodes = new Map(Array.from({length: 5000}, (_, i) =>
    [`id${i}`, {...node, id: `id${i}`, name: `m-${i}`, tags: {rack: `r${i % 250}.`}}]));
  const grown = page.present;
  Object.defineProperty(page, 'present', {get: () => grown, set: () => {}});
  drawAll();
})()"""


class Fleet(PageTest):
    def member(self, name, *args):
        node = Node("--fleet", "prod", "--name", name, "--cluster-node-timeout", 10000, *args)
        self.addCleanup(node.close)
        return node.start()

    def open(self, *args):
        http = free_port()
        self.seed = self.member("lb", "--metrics-port", http, *args)
        self.page = self.browse(f"http://127.0.0.1:{http}/")

    def shows(self, script, text):
        self.page.until(f"{script} === {text!r}")

    def cpu_ms(self):
        metrics = self.page.call("Performance.getMetrics")["metrics"]
        return next(m["value"] for m in metrics if m["name"] == "ThreadTime") * 1000

    def look(self, name):
        self.assertNotRegex(self.page.run("document.body.innerText").lower(),
                            "slot|master|epoch|shard")
        self.assertEqual(self.page.errors, [])
        if "HS_SHOTS" in os.environ:
            self.page.screenshot(f"{os.environ['HS_SHOTS']}/{name}.png")

    def test_services_members_and_events(self):
        self.open("--service", "db", free_port(), "--tag", "note=<img src=x> a=b",
                  "--tag", "long=" + "x" * 300)
        webs = [self.member(f"web-{i}", "--join", f"127.0.0.1:{self.seed.port}", "--tag", "zone=a",
                            "--service", "web", 8000 + i, "none") for i in (1, 2, 3, 10)]
        self.shows(CARDS, "db0 of 1 passing1 failing,web4 of 4 passing")
        webs[0].stop()
        webs[1].call("HEARSAY", "DRAIN")
        webs[2].stop(signal.SIGKILL)
        self.shows(CARDS, "db0 of 1 passing1 failing,web1 of 3 passing1 down, 1 drained")
        self.shows(ROWS, "web-3,lb,web-2,web-10,web-1")
        self.page.until("byId('story').textContent.includes('web-3 has failed')")
        self.assertIn("db has no passing instance", self.page.run("byId('verdict').textContent"))
        self.assertEqual(self.page.run("document.images.length"), 0)
        self.shows("byId('cluster-name').textContent", "prod")
        self.assertGreater(self.page.run("byId('member-head').cells[3].offsetWidth"), 200)
        self.page.run("document.querySelectorAll('#member-rows a')[1].click()")
        self.shows("document.querySelector('.pill')?.textContent", "up, but 1 service failing")
        self.look("fleet")
        self.page.run("go({show: 'all'}); drawAll()")
        self.look("events")
        self.page.run("document.querySelector('#member-rows a').click()")
        self.shows("byId('panel-title')?.textContent", "web-3")
        self.page.run("document.querySelector('#member-head a').click()")
        self.shows(ROWS, "lb,web-1,web-2,web-3,web-10")
        self.page.run("document.querySelectorAll('#service-list a')[1].click()")
        self.shows(ROWS, "web-2,web-3,web-10")
        self.look("member")
        self.page.resize(390, 800)
        self.page.run("go({node: null}); drawAll()")
        self.assertLessEqual(self.page.run("document.documentElement.scrollWidth"), 390)
        self.look("phone")

    def test_five_thousand_members_are_paged_searched_and_counted(self):
        self.open("--service", "web", 80, "none")
        self.shows(CARDS, "web1 of 1 passing")
        self.page.run(GROW)
        self.page.call("Performance.enable")
        began_ms = self.cpu_ms()
        self.page.run("for (let i = 0; i < 5; i++) { drawAll(); document.body.offsetHeight; }")
        draw_ms = (self.cpu_ms() - began_ms) / 5
        print(f"5,000 members are drawn in {draw_ms:.0f} ms of CPU time")
        self.assertLess(draw_ms, 500)
        self.shows(ROWS, ",".join(f"m-{i}" for i in range(100)))
        self.page.run("byId('pager').lastChild.click()")
        self.shows(ROWS, ",".join(f"m-{i}" for i in range(100, 200)))
        self.look("many")
        self.page.press("/")
        self.page.call("Input.insertText", text="RACK=r7. ok")
        self.shows(ROWS, ",".join(f"m-{i}" for i in range(7, 5000, 250)))
        self.shows("byId('member-count').firstChild.data", "20 of 5,000 members match. ")


if __name__ == "__main__":
    unittest.main(verbosity=2)
