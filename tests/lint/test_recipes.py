#!/usr/bin/env python3
# test: group=compute jobs=quick
"""The steps of CONTRIBUTING.md's recipes that the compiler cannot check."""
import re
import unittest

import lib


def code(path):
    return re.sub(r"(?s)/\*.*?\*/", "", (lib.ROOT / path).read_text())


def body(path, head):
    """The text of the struct or function whose definition begins with `head`."""
    return re.search(rf"(?ms)^{re.escape(head)}[^;]*?{{(.*?)^}}", code(path))[1]


def fields(path, struct):
    return set(re.findall(r"(\w+)(?:\[[^\]]*\])?[,;]", body(path, f"struct {struct} ")))


def unassigned(names, text):
    return {name for name in names if not re.search(rf"(\.|out->){name}\b(\s*=|,)", text)}


class Directive(unittest.TestCase):
    def test_some_code_reads_each_directive(self):
        table = code("src/conf/table.c")
        names = re.findall(r'(?:YES_NO|NUMBER)\([^"]+"[^"]+",\s+(?:NULL|"[^"]+"),\s+(\w+)', table)
        names += re.findall(r'(?:TEXT|WORD|OTHER)\([A-Z][^"]+"[^"]+",\s+(\w+)', table)
        self.assertGreater(len(names), 130)
        sources = [*lib.ROOT.glob("src/**/*.[ch]"), lib.ROOT / "include/hearsay/conf.h"]
        read = set(re.findall(r"(?:\.|->)(\w+)", "".join(path.read_text() for path in sources)))
        self.assertEqual(set(names) - read, set())

    def test_the_owner_copies_each_setting_of_the_core(self):
        names = fields("include/hearsay/core.h", "hs_core_conf")
        self.assertIn("node_timeout_ms", names)
        self.assertEqual(unassigned(names, body("src/gossip/owner/requests.c",
                                                "void hs_owner_core_conf")), set())

    def test_each_setting_of_the_reactors_reaches_them(self):
        names = fields("include/hearsay/reactor.h", "hs_net_tune")
        self.assertIn("clients_max", names)
        self.assertEqual(unassigned(names, body("src/gossip/owner/requests.c",
                                                "void hs_owner_net_tune")), set())
        copied = re.findall(r"tune->(\w+)", body("src/gossip/reactor/setup.c", "void hs_net_tune"))
        self.assertEqual(names - set(copied), set())


class Message(unittest.TestCase):
    def setUp(self):
        layout = "include/hearsay/wire_layout.h"
        self.types = dict(re.findall(r"(HS_MSG_\w+) = (0x68\w\w)", code(layout)))
        self.range = body(layout, "static inline bool hs_wire_is_overlay")
        self.assertIn("HS_MSG_MESH", self.types)

    def test_the_range_ends_with_the_last_type(self):
        self.assertIn(f"<= {max(self.types, key=self.types.get)};", self.range)

    def test_each_type_is_validated_named_handled_and_described(self):
        names = re.search(r"overlay_names\[\] = {(.*?)}", code("src/format/wire/text.c"), re.S)[1]
        self.assertEqual(names.count('"') // 2, len(self.types))
        for name, number in self.types.items():
            with self.subTest(name):
                self.assertRegex(code("src/format/wire/check.c"), rf"{name}\b")
                self.assertIn(number, (lib.ROOT / "docs/internals/protocol.md").read_text())
                self.assertRegex(code("src/gossip/core/common/frames.c"), rf"{name}\b")


if __name__ == "__main__":
    lib.main()
