#!/usr/bin/env python3
# test: group=compute jobs=quick
"""The pages that the index lists for a fleet's operator stay short, and cover the whole job."""
import pathlib
import re
import unittest

import lib

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
README_WORDS_MAX = 1250
WORDS_MAX = 7700
# A page cannot leave the path just to make room.
REQUIRED = ("install", "tutorial", "guides/fleets", "guides/discovery", "guides/security",
            "guides/deployment", "guides/large-clusters", "guides/monitoring", "guides/upgrading")
# Neither can a task.
COMMANDS = ("hearsayctl keygen", "--join", "--service", "systemctl enable --now hearsayd@fleet",
            "ansible-playbook", "helm install", "--explain", "--mode check", "hearsayctl status",
            "prometheus-rules.yml", "hearsayctl drain", "hearsayctl keys", "hearsayctl leave",
            "systemctl restart hearsayd@fleet", "requirepass")
FLAGS_OF_A_LARGE_FLEET = ("availability-zone", "cluster-node-timeout", "cluster-nodes-max",
                          "fleet-change-rate", "fleet-hold-down", "fleet-reap-after",
                          "fleet-tolerate-failed", "gossip-interval", "reactors",
                          "service-hold-time", "tcp-backlog")


def pages_on_the_path():
    """The text of each page, up to the heading at which the index lets the reader stop."""
    table = (DOCS / "README.md").read_text().split("\n## ")[1]
    pages = {ROOT / "README.md": (ROOT / "README.md").read_text()}
    for name, stop in re.findall(r"^\| \[.+?\]\((.+?)\)(?:.*Stop at \[(.+?)\])?", table, re.M):
        text = (DOCS / name).read_text()
        pages[DOCS / name] = text[:text.index(f"\n## {stop}\n")] if stop else text
    return pages


class Path(unittest.TestCase):
    def test_the_path_has_a_page_for_each_task(self):
        listed = pages_on_the_path()
        self.assertEqual([name for name in REQUIRED if DOCS / f"{name}.md" not in listed], [])

    def test_the_path_has_a_command_for_each_task(self):
        text = "".join(pages_on_the_path().values())
        self.assertEqual([command for command in COMMANDS if command not in text], [])

    def test_the_readme_is_short(self):
        self.assertLessEqual(len((ROOT / "README.md").read_text().split()), README_WORDS_MAX)

    def test_the_readme_names_five_flags_of_the_tuning_guide(self):
        flags = re.findall(r"^- `--([a-z-]+)`", (ROOT / "README.md").read_text(), re.M)
        self.assertEqual(len(flags), 5)
        for flag in flags:
            self.assertIn(f"\n| `{flag}`", (DOCS / "guides/tuning.md").read_text())

    def test_the_path_is_short(self):
        """Words are counted as by `wc -w`, so code and the bars of tables count too."""
        words = {str(page.relative_to(ROOT)): len(text.split())
                 for page, text in pages_on_the_path().items()}
        self.assertLessEqual(sum(words.values()), WORDS_MAX, words)

    def test_each_flag_of_a_large_fleet_has_a_row_in_the_tuning_guide(self):
        rows = re.findall(r"^\| `([a-z-]+)`", (DOCS / "guides/tuning.md").read_text(), re.M)
        self.assertEqual([flag for flag in FLAGS_OF_A_LARGE_FLEET if flag not in rows], [])


if __name__ == "__main__":
    lib.main()
