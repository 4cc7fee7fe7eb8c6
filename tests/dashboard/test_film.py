#!/usr/bin/env python3
# test: group=waiting load=35 jobs=rest
"""A report of hearsay-sim: the page with a run inside, opened as a file."""

import os
import subprocess
import tempfile

import lib
from lib.page_case import PageTest


class Film(PageTest):
    def test_a_simulated_failover_is_watched_step_by_step(self) -> None:
        sim = lib.BUILD / "hearsay-sim"
        with tempfile.TemporaryDirectory() as directory:
            path = os.path.join(directory, "report.html")
            subprocess.run([sim, "--quiet", "--nodes", "12", "--node-timeout", "2000", "--seed",
                            "7", "--for", "32s", "--story", "at 25s kill 0", "--report", path],
                           check=True)
            browser = self.browse(f"file://{path}")
            browser.until("!byId('last').hidden")
            self.assertRegex(browser.run("byId('last-story').innerText").replace("\n", " "),
                             "^10.0.0.1:7000 failed .* reported .* took its 4,096 slots")
            failed = "document.querySelectorAll('.tile .node.failed').length"
            self.assertEqual(browser.run(failed), 1)
            # Where there are many of them, the grid stays in sight.
            self.assertIn("is down, like 2 more", browser.run("""
                const [down] = page.present.health.problems;
                drawCards({...page.present, health: {problems: [{...down, count: 3}]}}, past.heirs);
                byId('cards').innerText"""))
            # Back, event by event, to when it was well.
            for _ in range(20):
                if not browser.run(failed):
                    break
                browser.run("step(-1); drawAll()")
            self.assertEqual(browser.run(failed), 0)
            self.assertLess(browser.run("page.state.at"), 29000)
            self.assertEqual(browser.errors, [])


if __name__ == "__main__":
    lib.main()
