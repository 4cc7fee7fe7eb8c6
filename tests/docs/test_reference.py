#!/usr/bin/env python3
# test: group=compute jobs=quick
"""The reference pages match the programs. --write updates the generated pages."""
import pathlib
import re
import subprocess
import sys
import unittest

import generated
import lib
from lib.daemon import Node

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = lib.BUILD
CONFIGURATION = ROOT / "docs/reference/configuration.md"
COMMANDS = ROOT / "docs/reference/commands.md"
HEARSAYCTL = ROOT / "docs/reference/hearsayctl.md"
METRICS = ROOT / "docs/reference/metrics.md"


def with_generated_end(path, end):
    prose, mark, _ = path.read_text().partition("--write`. -->\n")
    return prose + mark + end


def current_pages():
    directives = subprocess.check_output([BUILD / "config-page"], text=True)
    return {METRICS: generated.metrics(ROOT),
            CONFIGURATION: with_generated_end(CONFIGURATION, directives),
            HEARSAYCTL: with_generated_end(HEARSAYCTL, generated.hearsayctl(lib.CTL)),
            ROOT / "docs/reference/problems.md": generated.problems(ROOT)}


def write_pages():
    for path, text in current_pages().items():
        path.write_text(text)


class Reference(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node("--guard", "observe")
        cls.addClassCleanup(cls.node.close)
        cls.node.start()
        cls.page = COMMANDS.read_text()

    def fields(self, *command):
        names = re.findall(r"^(\w+):", str(self.node.call(*command)), re.MULTILINE)
        self.assertGreater(len(names), 10)
        return names

    def test_the_generated_pages_are_current(self):
        stale = [path.name for path, text in current_pages().items()
                 if path.read_text() != text]
        self.assertEqual(stale, [], "run tests/docs/test_reference.py --write")

    def test_every_subcommand_of_hearsay_is_in_the_page(self):
        docs = self.node.call("COMMAND", "DOCS", "hearsay")[1]
        subcommands = docs[docs.index("subcommands") + 1][::2]
        names = {name.upper().partition("|")[2] for name in subcommands} - {"HELP"}
        self.assertGreater(len(names), 15)
        self.assertEqual([name for name in names
                          if not re.search(rf"`HEARSAY {name}[` ]", self.page)], [])

    def test_every_field_of_hearsay_guard_is_in_the_page_or_has_a_metric(self):
        fields = self.fields("HEARSAY", "GUARD")
        pages = self.page + METRICS.read_text()
        self.assertEqual([name for name in fields if f"`{name}`" not in pages], [])

    def test_every_field_of_info_hearsay_is_in_the_page_by_name_or_prefix(self):
        self.assertEqual([name for name in self.fields("INFO", "hearsay")
                          if f"`{name}`" not in self.page
                          and f"`{name.split('_')[0]}_*`" not in self.page], [])


if __name__ == "__main__":
    if sys.argv[1:] == ["--write"]:
        write_pages()
    else:
        lib.main()
