#!/usr/bin/env python3
# test: group=compute jobs=quick
"""Every link in the manual, and every page named in the source, leads somewhere.

Packages install docs/ without the contributors' pages, so an installed page may link only to
installed files. The contributors' pages are read in a checkout, and may link to the source.
"""
import collections
import os
import pathlib
import re
import tempfile
import unittest

import lib

ROOT = pathlib.Path(__file__).resolve().parents[2]
SOURCES = ("bench", "deploy", "docs", "include", "src", "tests", "tools", ".ci")
# Captured data, and tests that name pages which deliberately do not exist.
SKIPPED = ("tests/docs/", "tests/fuzz/corpus/", "tests/golden/", "tests/lint/")
# The parts of docs/ that deploy/install.cmake leaves out.
FOR_CONTRIBUTORS = ("internals", "CONTRIBUTING.md")

FENCED = re.compile(r"^ *```.*?^ *```", re.M | re.S)
CODE = re.compile(r"`[^`\n]*`")
LINK = re.compile(r"\]\(([^)\s]+)\)")
HEADING = re.compile(r"^#+ +(.*)$", re.M)
DOCS_PATH = re.compile(r"(?<![\w/])docs/[\w/.-]*\w(?:#[\w-]+)?")
PAGE_NAME = re.compile(r"(?<![\w/.*-])[\w-]+\.md\b")


def blank(pattern, text):
    """Removes the matches but keeps the line numbers."""
    return pattern.sub(lambda match: "\n" * match[0].count("\n"), text)


def anchors(page):
    """The anchors that GitHub generates for the headings of a page, and those of table rows."""
    yield from re.findall(r'<a id="([\w-]+)">', page.read_text())
    seen = collections.Counter()
    for heading in HEADING.findall(blank(FENCED, page.read_text())):
        slug = re.sub(r"[^\w -]", "", LINK.sub("", heading).lower()).replace(" ", "-")
        yield f"{slug}-{seen[slug]}" if seen[slug] else slug
        seen[slug] += 1


def why_broken(path, anchor):
    if not path.exists():
        return "no such file"
    if anchor and (path.suffix != ".md" or anchor not in anchors(path)):
        return "no such heading"
    return None


def text_files(root):
    found = [path for name in SOURCES for path in (root / name).rglob("*")]
    for path in sorted([*root.glob("*.md"), *root.glob("CMakeLists.txt"), *found]):
        if path.is_file() and not path.relative_to(root).as_posix().startswith(SKIPPED):
            try:
                yield path, path.read_text(encoding="utf-8")
            except UnicodeDecodeError:
                continue


def links(page, text):
    """The relative links of a page: (line, link, target file, anchor)."""
    for n, line in enumerate(blank(CODE, blank(FENCED, text)).splitlines(), 1):
        for link in LINK.findall(line):
            if not re.match(r"[a-z]+:", link):
                name, _, anchor = link.partition("#")
                target = os.path.normpath(page.parent / name) if name else page
                yield n, link, pathlib.Path(target), anchor


def is_installed(root, path):
    docs = root / "docs"
    return path.is_relative_to(docs) and not any(path.is_relative_to(docs / name)
                                                 for name in FOR_CONTRIBUTORS)


def broken_links(root):
    for page, text in text_files(root):
        for n, link, target, anchor in links(page, text) if page.suffix == ".md" else ():
            why = why_broken(target, anchor)
            if why is None and is_installed(root, page) and not is_installed(root, target):
                why = "packages install this page, but not the target"
            if why:
                yield f"{page.relative_to(root)}:{n}: {link}: {why}"


def broken_mentions(root):
    """Paths below docs/, and bare page names, in files other than Markdown."""
    files = list(text_files(root))
    pages = {path.name for path, _ in files if path.suffix == ".md"}
    for path, text in files:
        for n, line in enumerate(text.splitlines() if path.suffix != ".md" else (), 1):
            place = f"{path.relative_to(root)}:{n}"
            for mention in DOCS_PATH.findall(line):
                name, _, anchor = mention.partition("#")
                if why := why_broken(root / name, anchor):
                    yield f"{place}: {mention}: {why}"
            for name in PAGE_NAME.findall(line):
                if name not in pages:
                    yield f"{place}: {name}: no such page"


def unlisted_pages(root):
    for page in sorted((root / "docs").rglob("*.md")):
        name = "docs/README.md" if is_installed(root, page) else "docs/CONTRIBUTING.md"
        index = root / name
        if page not in {index, *(target for _, _, target, _ in links(index, index.read_text()))}:
            yield f"{page.relative_to(root)}: not listed in {name}"


class Manual(unittest.TestCase):
    def assert_none(self, problems):
        report = "\n".join(problems)
        self.assertFalse(bool(report), "\n" + report)

    def test_every_link_has_a_target(self):
        self.assert_none(broken_links(ROOT))

    def test_every_page_named_in_the_source_exists(self):
        self.assert_none(broken_mentions(ROOT))

    def test_the_index_lists_every_page(self):
        self.assert_none(unlisted_pages(ROOT))

    def test_packages_leave_out_exactly_the_contributors_pages(self):
        excluded = re.findall(r'PATTERN "(\S+)" EXCLUDE',
                              (ROOT / "deploy/install.cmake").read_text())
        self.assertCountEqual(excluded, FOR_CONTRIBUTORS)


class Checker(unittest.TestCase):
    """The checks above fail on a tree that has the fault."""

    def tree(self, files):
        directory = tempfile.TemporaryDirectory(prefix="hearsay-")
        self.addCleanup(directory.cleanup)
        root = pathlib.Path(directory.name)
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        return root

    def test_valid_links_and_links_in_code_are_accepted(self):
        root = self.tree({
            "README.md": "[a](docs/a.md#21-the-join-flag) [b](docs/a.md#same-1) [c](https://x/y)",
            "docs/a.md": "# 2.1 The `join` flag\n## Same\n## Same\n[a](#same) `[x](no)`\n"
                         "```\n[x](no)\n```\n"})
        self.assertEqual(list(broken_links(root)), [])

    def test_broken_links_are_reported_with_file_and_line(self):
        root = self.tree({
            "README.md": "![a](gone.png)\n[`b`](docs/a.md#comment)\n",
            "docs/a.md": "```sh\n# comment\n```\n[wrapped\ntext](#gone) [out](../README.md)\n"})
        self.assertEqual(list(broken_links(root)), [
            "README.md:1: gone.png: no such file",
            "README.md:2: docs/a.md#comment: no such heading",
            "docs/a.md:5: #gone: no such heading",
            "docs/a.md:5: ../README.md: packages install this page, but not the target"])

    def test_an_installed_page_may_not_link_to_a_contributors_page(self):
        root = self.tree({"docs/a.md": "[b](internals/b.md)\n[c](CONTRIBUTING.md)\n",
                          "docs/internals/b.md": "", "docs/CONTRIBUTING.md": "",
                          "README.md": "[b](docs/internals/b.md)"})
        self.assertEqual(list(broken_links(root)), [
            "docs/a.md:1: internals/b.md: packages install this page, but not the target",
            "docs/a.md:2: CONTRIBUTING.md: packages install this page, but not the target"])

    def test_a_contributors_page_may_link_to_source_that_exists(self):
        root = self.tree({"src/x.c": "", "docs/CONTRIBUTING.md": "[x](../src/x.c) [src](../src)",
                          "docs/internals/b.md": "[x](../../src/x.c) [y](../../src/y.c)"})
        self.assertEqual(list(broken_links(root)),
                         ["docs/internals/b.md:1: ../../src/y.c: no such file"])

    def test_stale_page_names_in_the_source_are_reported(self):
        root = self.tree({
            "docs/a.md": "# A\n",
            "deploy/x.yml": "see docs/a.md#a, a.md and docs/a.md#b.\n",
            "src/x.c": "\n/* docs/old.md, older.md */\n"})
        self.assertEqual(list(broken_mentions(root)), [
            "deploy/x.yml:1: docs/a.md#b: no such heading",
            "src/x.c:2: docs/old.md: no such file",
            "src/x.c:2: older.md: no such page"])

    def test_a_page_missing_from_the_index_is_reported(self):
        root = self.tree({"docs/README.md": "[a](a.md)", "docs/a.md": "", "docs/x/b.md": ""})
        self.assertEqual(list(unlisted_pages(root)), ["docs/x/b.md: not listed in docs/README.md"])

    def test_the_contributors_pages_have_their_own_index(self):
        root = self.tree({"docs/README.md": "", "docs/CONTRIBUTING.md": "[a](internals/a.md)",
                          "docs/internals/a.md": "", "docs/internals/b.md": ""})
        self.assertEqual(list(unlisted_pages(root)),
                         ["docs/internals/b.md: not listed in docs/CONTRIBUTING.md"])


if __name__ == "__main__":
    lib.main()
