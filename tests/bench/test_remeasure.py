# test: group=compute jobs=quick
"""`tools/dev bench all` survives a failed table, and the README and the picture follow the tables.

The driver runs in a copy of the tree, where a short program takes the place of the measurements,
and `cat` takes that of gnuplot.
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import lib

FLEETS = """import sys, published
name = sys.argv[1]
if name == "dns":
    sys.exit("no gdnsd")
old = published.split(published.MEASUREMENTS, name)[1].strip()
head, rule, *rows = old.splitlines()
rows = [f"|{row.split('|')[1]}| 4,200 (1 to 9,000) | 77 | 55 |" for row in rows]
published.write_table(published.MEASUREMENTS, name, "\\n".join([head, rule, *rows]))
"""
PAGE = "docs/reference/measurements.md"
ORIGINS = "docs/reference/origins.json"


class Driver(unittest.TestCase):
    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in "bench/scripts", "docs/reference":
            shutil.copytree(lib.ROOT / folder, self.root / folder)
        shutil.copy(lib.ROOT / "README.md", self.root)
        (self.root / "bench/scripts/fleets.py").write_text(FLEETS)
        self.build = self.root / "build"
        self.build.mkdir()
        (self.build / "hearsayd").symlink_to(lib.HEARSAYD)
        (self.build / "gnuplot").write_text("#!/bin/sh\nexec cat\n")
        (self.build / "gnuplot").chmod(0o755)

    def drive(self, *words: str) -> "subprocess.CompletedProcess[str]":
        env = {"HS_BUILD": str(self.build), "PATH": f"{self.build}:{os.environ['PATH']}"}
        return subprocess.run([sys.executable, self.root / "bench/scripts/remeasure.py", *words],
                              env=os.environ | env, capture_output=True, text=True, timeout=120,
                              check=False)

    def read(self, name: str) -> str:
        return (self.root / name).read_text()

    def test_the_tables_after_a_failure_are_measured_and_published(self) -> None:
        before = json.loads(self.read(ORIGINS))
        done = self.drive("dns", "nats")
        self.assertEqual((done.returncode, done.stdout.splitlines()[-2:]),
                         (1, ["1 rewritten, 1 failed", "To resume: tools/dev bench all dns"]))
        self.assertIn("no gdnsd", self.read("build/bench-all/dns.log"))
        self.assertRegex(self.read("README.md"), r"\| 4,200 µs \| NATS [\d.]+: \*\*77 µs\*\* \|")
        self.assertIn("\nplot ", self.read("docs/reference/scaling.png"))
        after = json.loads(self.read(ORIGINS))
        self.assertEqual(after["dns"], before["dns"])
        self.assertIn(after["nats"]["version"],
                      subprocess.check_output([lib.HEARSAYD, "--version"], text=True))
        self.assertIn(f": {after['nats']['machine']}.\n", self.read(PAGE))
        self.assertEqual(self.drive("nats").returncode, 0)

    def publish(self, name: str, table: str) -> None:
        (self.root / PAGE).write_text(re.sub(
            rf"(?s)(?<=<!-- {name} -->).*(?=<!-- end {name} -->)", f"\n{table}\n", self.read(PAGE)))

    def publish_hop(self, heads: str, figures: str) -> None:
        self.publish("hop", f"| | hearsay | {heads} |\n"
                            f"| CPU per message and node, µs | {figures} |")

    def test_the_picture_of_scaling_is_one_panel_of_speed_up(self) -> None:
        self.publish("scaling", "| | 2 reactors | 8 reactors | Gain |\n"
                     + "| A load: PINGs per second | 2,000 | 7,000 | 9 |\n" * 5 + "- Slow cores.")
        self.assertEqual(self.drive("--derived").stderr, "")
        picture = self.read("docs/reference/scaling.png")
        self.assertEqual((picture.count("\nplot "), picture.count("\n2 1\n8 3.5\ne")), (1, 5))
        self.assertIn("set title 'Slow cores'", picture)

    def test_the_readme_names_the_best_competitor_and_marks_the_winner(self) -> None:
        for figures, shown in (("5 | 1 | 1,000 | 900", "**5 µs** | Valkey 9.1: 900 µs"),
                               ("5 | 1 | 4 (3 to 9) | 6", "5 µs | Redis 8.8: **4 µs**"),
                               ("5 | 1 | - | 5", "5 µs | Valkey 9.1: 5 µs")):
            self.publish_hop("With `inline-reactor` | Redis 8.8 | Valkey 9.1", figures)
            self.assertEqual(self.drive("--derived").stderr, "")
            self.assertIn(f"| {shown} | `hop` |", self.read("README.md"))

    def test_the_first_screen_follows_the_tables(self) -> None:
        self.assertEqual(self.drive("thousand").returncode, 0)
        self.assertIn("confirm a broadcast in 4,200 s", self.read("README.md"))

    def test_a_competitor_without_a_version_is_refused(self) -> None:
        self.publish_hop("Valkey", "5 | 6")
        self.assertIn("a competitor with its version", self.drive("--derived").stderr)

    def test_the_page_names_exceptions_only_while_the_machines_differ(self) -> None:
        for machines, said in (("AAA", ""), ("BAA", "  - Only for `t0`: B.\n")):
            (self.root / ORIGINS).write_text(json.dumps(
                {f"t{i}": {"machine": m, "version": "1.0.0"} for i, m in enumerate(machines)}))
            self.assertEqual(self.drive("--derived").returncode, 0)
            self.assertIn(f"\n\n- Machine: A.\n{said}- Version: 1.0.0.\n\n", self.read(PAGE))

    def test_the_committed_text_agrees_with_the_tables(self) -> None:
        done = self.drive("--derived")
        self.assertEqual(done.returncode, 0, done.stderr)
        for name in "README.md", PAGE:
            self.assertEqual(self.read(name), (lib.ROOT / name).read_text(),
                             "run `tools/dev bench all --derived`")

    def test_every_table_is_listed_and_states_its_kind_and_its_encryption(self) -> None:
        text = self.read(PAGE)
        listed = re.findall(r"(?m)^(\S+) +\d+ min$", self.drive("--list").stdout)
        self.assertCountEqual([*listed, "origin"], re.findall(r"<!-- end (\S+) -->", text))
        for name in listed:
            self.assertRegex(text, rf"\*\*(?=[^*]*(real|emulated|simulated))`{name}`[^*]*encrypted")

    def test_an_unknown_table_is_refused_before_any_measurement(self) -> None:
        done = self.drive("nats", "gnats")
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("there is no table 'gnats'", done.stderr)


if __name__ == "__main__":
    lib.main()
