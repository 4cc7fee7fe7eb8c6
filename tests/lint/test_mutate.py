#!/usr/bin/env python3
# test: group=compute jobs=rest
"""mutate.py fails below its threshold, and for a wrong entry in the list of equivalent mutants."""
import pathlib
import subprocess
import tempfile
import unittest

import lib
import mutants

ROOT = pathlib.Path(__file__).resolve().parents[2]

LEASE = "src/failover/lease/limits.c"
# Five mutants compile. The sixth, with a second `case 1`, does not.
SOURCE = """\
int lease_min(int a, int b)
{
    return a < b ? a : b;
}

int lease_is_due(int now, int at)
{
    return now >= at;
}

int lease_next(int n)
{
    switch (n) {
    case 0:
    case 1: /* a line with a comment has no mutants */
        return n + 1;
    }
    return n - n / n;
}
"""
WEAK = "lease_next(1) == 2 && lease_next(5) == 4 && lease_is_due(9, 5)"
STRONG = WEAK + " && lease_is_due(5, 5)"
MINIMUM = "lease_min: return a [[< => <=]] b ? a : b;"
DEADLINE = "lease_is_due: return now [[>= => >]] at;"


class Mutate(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.write("CMakeLists.txt", "hs_module(failover/lease)\nhs_module(gossip/core)\n")
        cls.write(LEASE, SOURCE)
        cls.write("src/gossip/core/limits.c", SOURCE.replace("lease_", "core_"))

    @classmethod
    def write(cls, name, text):
        path = cls.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        if not path.exists() or path.read_text() != text:
            path.write_text(text)

    def mutate(self, condition, *words, listed=(), listed_in=LEASE):
        """Returns the exit code and the output."""
        self.write("tests/unit/failover/lease/check_lease.c",
                   f"int main(void) {{ return !({condition}); }}\n")
        self.write("tests/mutants.txt",
                   "".join(f"{listed_in}\n  A reason.\n    {name}\n" for name in listed))
        done = subprocess.run([ROOT / "tools/checks/mutate.py", self.root, *words],
                              capture_output=True, text=True, check=False, timeout=300)
        return done.returncode, done.stdout + done.stderr

    def test_three_of_five_fail_and_a_mutant_that_does_not_compile_is_not_counted(self):
        code, output = self.mutate(WEAK, "--module", "lease")
        self.assertEqual(code, 1)
        self.assertIn(f"survived: {LEASE}:8: {DEADLINE}\n", output)
        self.assertIn("5 mutants: 3 detected, 0 equivalent, 2 survived\n", output)
        self.assertTrue(output.endswith("\n1 passed, 1 failed\n"), output)

    def test_four_of_five_pass(self):
        code, output = self.mutate(STRONG, "src/failover")
        self.assertEqual(code, 0, output)
        self.assertTrue(output.endswith("\n2 passed, 0 failed\n"), output)

    def test_an_equivalent_mutant_counts_like_a_detected_mutant(self):
        code, output = self.mutate(WEAK, "--module", "lease", "limits.c", listed=[MINIMUM])
        self.assertEqual(code, 0, output)
        self.assertIn("3 detected, 1 equivalent, 1 survived", output)

    def test_a_stale_entry_fails_even_in_another_file_of_the_same_name(self):
        code, output = self.mutate(STRONG, LEASE, listed=[MINIMUM],
                                   listed_in="src/gossip/core/limits.c")
        self.assertEqual(code, 1)
        self.assertIn(f"no longer a mutant: src/gossip/core/limits.c: {MINIMUM}\n", output)
        self.assertIn("4 detected, 0 equivalent", output)

    def test_an_entry_that_a_test_detects_fails(self):
        code, output = self.mutate(STRONG, LEASE, listed=[DEADLINE])
        self.assertEqual(code, 1)
        self.assertIn("listed as equivalent, but check_lease detects it", output)

    def test_a_test_that_always_fails_detects_nothing(self):
        code, output = self.mutate("0", LEASE)
        self.assertEqual(code, 1)
        self.assertIn("check_lease fails without any mutant", output)

    def test_an_unknown_file_is_an_error(self):
        code, output = self.mutate(STRONG, "missing.c")
        self.assertEqual(code, 2)
        self.assertIn("missing.c is no C file or directory of a pure module", output)

    def test_equal_lines_have_different_names(self):
        self.write("twice.c", "void f(void)\n{\n    g(0, 0);\n    g(0, 0);\n}\n")
        names = {mutant.name for mutant in mutants.of_file(self.root, pathlib.Path("twice.c"))}
        self.assertEqual(len(names), 6)

    def test_the_repository_has_no_stale_entry(self):
        entries = mutants.read_equivalents(ROOT / "tests/mutants.txt")
        self.assertGreater(len(entries), 0)
        self.assertEqual(mutants.stale(ROOT, entries), [])


if __name__ == "__main__":
    lib.main()
