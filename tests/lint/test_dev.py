#!/usr/bin/env python3
# test: group=compute jobs=rest
"""tools/dev counts what ctest ran, and touches only processes of its own."""
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

import lib

TOOLS = lib.ROOT / "tools"
CMAKE = ("cmake_minimum_required(VERSION 3.25)\nproject(x NONE)\nenable_testing()\n"
         f"include({lib.ROOT}/tests/declaration.cmake)\n")
TEST = 'hs_test({} x AS "group=compute jobs=quick" COMMAND %s)\n'
PASSES = TEST % "true"
FAILS = TEST % "false"
SKIPS = TEST % 'sh -c "exit 77"'
UNBUILT = TEST % "no-such-program-here"
DECLARED = "# test: group=waiting load=10 jobs=quick\n"
SKIPS_A_CASE = ("import unittest\nclass T(unittest.TestCase):\n"
                "    def test_a(self): print('x' * 5000)\n"
                "    def test_b(self): self.skipTest('needs root')\nunittest.main(verbosity={})\n")


class Dev(unittest.TestCase):
    def setUp(self):
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        self.root = pathlib.Path(held.name).resolve()
        (self.root / "tools").mkdir()
        shutil.copy(TOOLS / "dev", self.root / "tools/dev")
        shutil.copytree(TOOLS / "servers", self.root / "tools/servers")
        shutil.copytree(TOOLS / "dev.d", self.root / "tools/dev.d")
        shutil.copytree(lib.ROOT / ".ci", self.root / ".ci")

    def dev(self, *args):
        return subprocess.run([self.root / "tools/dev", *args], capture_output=True, text=True,
                              check=False, timeout=600, stdin=subprocess.DEVNULL,
                              env={**os.environ, "HS_SKIPS": "", "HS_BUILD": ""})

    def one_file(self, text):
        (self.root / "t.py").write_text(text)
        (self.root / "CMakeLists.txt").write_text(
            CMAKE + PASSES.format("a") + f"hs_test(t x FILE {self.root}/t.py "
            f"COMMAND {sys.executable} -u {self.root}/t.py)\n")

    def replace(self, functions):
        with open(self.root / "tools/dev.d/on.sh", "a", encoding="utf-8") as last:
            last.write(functions + "\n")

    def summary(self, tests, *names):
        (self.root / "CMakeLists.txt").write_text(CMAKE + tests)
        done = self.dev("test", *names)
        return done.returncode, done.stdout.splitlines()[-1]

    def test_passes_and_failures_are_counted(self):
        both = PASSES.format("a") + PASSES.format("b")
        self.assertEqual(self.summary(both), (0, "2 passed, 0 failed"))
        self.assertEqual(self.summary(both + FAILS.format("c")), (1, "2 passed, 1 failed"))

    def test_names_choose_tests(self):
        tests = PASSES.format("wire_a") + PASSES.format("core_b") + FAILS.format("net_c")
        self.assertEqual(self.summary(tests, "wire", "core"), (0, "2 passed, 0 failed"))
        self.assertIn("no test's name matches 'cork'", self.dev("test", "wire", "cork").stderr)

    def test_what_is_left_to_ci_runs_when_asked_for(self):
        tests = "".join(PASSES.format(f"x_{i}").replace("quick", jobs)
                        for i, jobs in enumerate(("quick,asan", "rest", "rest", "nightly")))
        self.assertEqual(self.summary(tests), (0, "1 passed, 0 failed"))
        self.assertEqual(self.summary(tests, "--rest"), (0, "2 passed, 0 failed"))
        self.assertEqual(self.summary(tests, "--nightly"), (0, "1 passed, 0 failed"))
        self.assertEqual(self.summary(tests, "x_"), (0, "4 passed, 0 failed"))

    def test_nothing_ran_is_a_failure(self):
        self.assertEqual(self.summary(""), (1, "0 passed, 0 failed"))
        self.assertEqual(self.summary(PASSES.format("a"), "other"), (1, "0 passed, 0 failed"))

    def test_a_test_that_cannot_run_failed(self):
        tests = PASSES.format("a") + UNBUILT.format("b")
        self.assertEqual(self.summary(tests), (1, "1 passed, 1 failed"))

    def test_a_skipped_test_is_neither(self):
        tests = PASSES.format("a") + SKIPS.format("b")
        self.assertEqual(self.summary(tests), (0, "1 passed, 0 failed, 1 skipped"))

    def test_skipped_cases_inside_a_test_are_counted_and_named(self):
        self.one_file(DECLARED + SKIPS_A_CASE.format(2))
        done = self.dev("test")
        self.assertIn("t: SKIPPED 1 of its cases: needs root", done.stderr)
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]),
                         (0, "2 passed, 0 failed, 1 skipped"))

    def test_ci_accepts_only_declared_skips(self):
        whole = "print('skipped: needs root'); exit(77)\n"
        odd = "can't; read \"[a\\b"
        for allowed, body, status in (("needs root", SKIPS_A_CASE.format(2), 0),
                                      ("needs ro", SKIPS_A_CASE.format(2), 1),
                                      ("needs root", SKIPS_A_CASE.format(1), 1),
                                      ("needs root", whole, 0),
                                      ("needs a disk", whole, 1),
                                      ("needs a disk", "print('skipped: needs root')\n", 1),
                                      ("needs root", "exit(77)\n", 1),
                                      (odd, SKIPS_A_CASE.format(2).replace("'needs root'",
                                                                           repr(odd)), 0),
                                      ("x", "print('x' * 2**20); print('skipped: y')\n", 1)):
            with self.subTest(allowed=allowed, body=body):
                self.one_file(f"{DECLARED}# may skip: {allowed}\n{body}")
                done = self.dev("ci", "test")
                self.assertEqual(done.returncode, status, done.stdout)
                self.assertEqual("t: FAILED: undeclared skip" in done.stdout, status == 1)

    def test_a_crash_of_a_fuzzer_is_no_skip(self):
        crash = 'hs_test(f fuzz AS "group=alone jobs=quick" COMMAND sh -c "exit 77")\n'
        self.assertEqual(self.summary(crash), (1, "0 passed, 1 failed"))

    def test_a_missing_or_wrong_declaration_is_refused(self):
        for line, complaint in (("", "needs one line"), (DECLARED * 2, "needs one line"),
                                ("# test: group=fast jobs=quick\n", "cannot read"),
                                ("# test: jobs=trials\n", "cannot read"),
                                ("# test: group=waiting jobs=quick\n", "cannot read"),
                                ("# test: group=alone jobs=quick,never\n", "no job 'never'")):
            with self.subTest(line):
                self.one_file(line)
                done = self.dev("test")
                self.assertEqual(done.returncode, 1)
                self.assertRegex(" ".join(done.stderr.split()), rf"t\.py.*{complaint}")

    def test_a_test_file_that_would_run_nowhere_is_refused(self):
        (self.root / "tests/sub").mkdir(parents=True)
        (self.root / "CMakeLists.txt").write_text(
            CMAKE + f"hs_test(t x FILE {self.root}/tests/t.py COMMAND true)\n"
            f"refuse_stray_tests({self.root}/tests)\n")
        (self.root / "tests/t.py").write_text(DECLARED)
        for name, text in ("zz.py", DECLARED), ("zz.sh", DECLARED), ("zz.scn", "nodes 3\n"):
            (self.root / "tests/sub" / name).write_text(text)
            self.assertIn(f"{name} would run nowhere", " ".join(self.dev("test").stderr.split()))
            (self.root / "tests/sub" / name).unlink()

    def test_a_c_test_runs_each_case_that_it_defines(self):
        for cases, status in (("TEST(a) {}", 0), ("TEST(a) {} TEST(b) { ck_abort(); }", 1),
                              ("TEST(a, .loops = 3) { ck_assert(_i < 2); }", 1),
                              ("TEST(a, .from = 1, .loops = 2) { ck_assert(_i == 1); }", 0),
                              ("TEST(a, .signal = 6) {}", 1), ("FIXTURE(.setup = NULL);", 1)):
            support = lib.ROOT / "tests/support"
            subprocess.run(["cc", f"-I{support}", support / "hs_test.c", "-xc", "-", "-o",
                            self.root / "t", "-lcheck", "-lsubunit", "-lm"], check=True, text=True,
                           input=f'#include "hs_test.h"\n{cases}')
            self.assertEqual(subprocess.run([self.root / "t"], capture_output=True).returncode,
                             status, cases)

    def test_a_file_is_unaffected_only_if_its_headers_and_the_settings_are(self):
        def run(*command):
            return subprocess.run(command, cwd=self.root, check=True, capture_output=True,
                                  text=True).stdout.split()

        files = {"a.c": '#include "a.h"\n', "a.h": "", "b.c": "", "unbuilt.c": "",
                 ".gitignore": "build\n", "CMakeLists.txt":
                 "cmake_minimum_required(VERSION 3.25)\nproject(x C)\nadd_library(x a.c b.c)\n"}
        for name, text in files.items():
            (self.root / name).write_text(text)
        run("sh", "-ec", "git init; git add .; git -c user.name=t -c user.email=t commit -m t; "
            "cmake -B build -G Ninja; ninja -C build")
        for edited, unaffected in ("unbuilt.c", "a.c b.c"), ("a.h", "b.c"), ("CMakeLists.txt", ""):
            (self.root / edited).write_text(files[edited] + "\n")
            self.assertEqual(run("tools/dev.d/unaffected.py", "build", "HEAD"), unaffected.split())

    def test_no_waiting_test_runs_beside_one_that_runs_alone(self):
        test = 'hs_test({} x AS "group={} jobs=quick" COMMAND flock -n {} lock sleep 0.2)\n'
        tests = "".join(test.format(f"alone{i}", "alone", "-x") +
                        test.format(f"waits{i}", "waiting load=1", "-s") for i in range(3))
        self.assertEqual(self.summary(tests), (0, "6 passed, 0 failed"))

    def test_a_job_is_counted_with_or_without_a_summary(self):
        for body, status, line in (("summary 9 0 0", 0, "9 passed, 0 failed"),
                                   ("summary 8 1 0; false", 1, "8 passed, 1 failed"),
                                   ("summary 8 0 0; false", 1, "8 passed, 1 failed"),
                                   ("false", 1, "0 passed, 1 failed")):
            self.replace(f"verb_asan() {{ {body}; }}")
            for verb in ("ci", "nightly"):
                done = self.dev(verb, "asan")
                self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (status, line))

    def test_ci_runs_and_times_every_job_although_one_fails(self):
        self.replace('[ "$1" = ci ] || { echo "ran $*"; [ "$*" != test ]; exit; }')
        done = self.dev("ci")
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (1, "4 passed, 1 failed"))
        self.assertEqual(re.findall("^ran (.*)", done.stdout, re.M),
                         ["test", "test --rest", "asan --quick", "tsan --quick",
                          "on linux-6.1 test ^(net_old_kernel|daemon_test_idle)$"])
        self.assertEqual(re.findall(r"^(\w+) .* \d+ s$", done.stdout, re.M),
                         [*self.listed("run"), "total"])
        self.assertEqual((self.root / "build/logs/tsan.log").read_text(), "ran tsan --quick\n")
        for job in "asan", "tsan", "kernel":
            self.assertEqual((self.root / f"build/logs/prebuild-{job}.log").read_text(),
                             f"ran deps dev\nran prebuild {job}\n")

    def listed(self, script):
        return subprocess.check_output([self.root / ".ci" / script, "--list"], text=True).split()

    def test_a_job_that_hangs_ends_with_a_summary(self):
        script = self.root / ".ci/nightly"
        script.write_text(re.sub(r"JOB_S=\d+", "JOB_S=1", script.read_text()))
        self.replace("verb_lint() { sleep 900; }")
        done = self.dev("nightly", "lint")
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (1, "0 passed, 1 failed"))
        self.assertIn("lint: timeout: sending signal TERM", done.stdout)

    def test_a_leftover_process_does_not_outlast_the_limit(self):
        script = self.root / ".ci/run"
        script.write_text(script.read_text().replace("test 1800", "test 1"))
        self.replace("verb_test() { echo a: FAILED; sleep 900 & }")
        done = self.dev("ci", "test")
        self.assertEqual(done.returncode, 1)
        self.assertIn("test: timeout: sending signal TERM", done.stdout)

    def test_an_interrupt_ends_the_running_job_and_starts_no_other(self):
        self.replace("verb_test() { echo $$ >>pids; exec sleep 900; }")
        pids = self.root / "pids"
        pids.touch()
        ci = subprocess.Popen(["env", "--default-signal=INT", self.root / ".ci/run"],
                              start_new_session=True)
        lib.wait_until(pids.read_text, 300, "the job starts")
        os.killpg(ci.pid, signal.SIGINT)
        self.assertEqual(ci.wait(300), 130)
        lib.wait_until(lambda: not os.path.exists(f"/proc/{int(pids.read_text())}/exe"), 300,
                       "the job ends")

    def test_the_nightly_job_has_the_steps_that_ci_leaves_out(self):
        with open(self.root / ".ci/steps.sh", "a", encoding="utf-8") as steps:
            steps.write('step() { echo "${*:2}"; }\n')
        nightly = {line.removeprefix("tools/dev ")
                   for line in self.dev("nightly").stdout.splitlines()}
        self.assertLessEqual({"asan", "tsan", "other-builds", "seeded-bugs", "small",
                              "fuzz all 400", "deploy",
                              "observe", "interop chosen", "clients", "previous", "cover",
                              "test --nightly"}, nightly)
        self.assertEqual(sorted(log.stem for log in self.root.glob("build/logs/nightly/*")),
                         sorted(self.listed("nightly")))

    def test_an_unknown_step_is_refused(self):
        for verb in ("ci", "nightly"):
            done = self.dev(verb, "asan", "dance")
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertIn("no job 'dance'", done.stderr)

    def test_what_failed_is_named_at_the_end_with_the_reason(self):
        (self.root / "CMakeLists.txt").write_text(
            CMAKE + PASSES.format("a") + FAILS.format("b") +
            (TEST % 'sh -c "echo x.c:7:F:t:u:0: why && seq 3000 && exit 1"').format("c"))
        lines = sorted(self.dev("test").stderr.splitlines()[-2:])
        self.assertEqual(lines[-2][:10], "b: FAILED:")
        self.assertEqual(lines[-1], "c: FAILED: x.c:7:F:t:u:0: why")

    def test_a_test_that_would_pass_on_a_retry_fails(self):
        flaky = (TEST % 'sh -c "rm b || ! touch b"').format("b")
        self.assertEqual(self.summary(PASSES.format("a") + flaky), (1, "1 passed, 1 failed"))

    def test_interop_fails_when_a_supported_server_is_missing(self):
        (self.root / "CMakeLists.txt").write_text(CMAKE + PASSES.format("interop_x"))
        with open(self.root / "tools/dev.d/peers.sh", "a", encoding="utf-8") as peers:
            peers.write("peers_lists() { :; }\npeer_from_conda() { peer_bring \"$1\"; }\n"
                        "peer_bring() { [ $1 = peers/redis-7.4 ] || "
                        "{ mkdir -p $1; echo 1 >$1/version; }; }\n")
        done = self.dev("interop", "chosen")
        self.assertEqual(done.returncode, 1)
        self.assertIn("missing (above): redis-7.4\n", done.stderr)

    def interop(self, test):
        (self.root / "CMakeLists.txt").write_text(CMAKE + test)
        for version in ("redis-6.2.16", "valkey-8.0.1"):
            server = self.root / "peers" / version / "src" / f"{version.split('-')[0]}-server"
            server.parent.mkdir(parents=True)
            maker, number = version.split("-")
            server.write_text(f"#!/bin/sh\necho {maker.title()} server v={number} sha=0\n")
            server.chmod(0o755)
        done = self.dev("interop", "peers")
        return done.returncode, done.stdout.splitlines()

    def test_interop_runs_against_every_server_and_tells_in_a_table(self):
        code, lines = self.interop(
            "add_test(NAME interop_x COMMAND sh -c \"seq 3000; echo \\\"a ... skipped"
            " 'another version: y'\\\"; echo Ran 3 tests\")\n"
            "set_tests_properties(interop_x PROPERTIES LABELS interop)\n"
            + PASSES.format("another"))
        self.assertEqual(code, 0, lines)
        self.assertEqual(lines[-5:], ["| tests | redis-6.2.16 | valkey-8.0.1 |", "|---|---|---|",
                                      "| x | 2 | 2 |", "", "4 passed, 0 failed"])
        self.assertEqual(lines.count("1 passed, 0 failed, 1 skipped"), 2)

    def test_interop_fails_when_one_version_does(self):
        code, lines = self.interop(
            "add_test(NAME interop_x COMMAND sh -c \"expr $HS_REDIS_SERVER : '.*redis'\")\n"
            "set_tests_properties(interop_x PROPERTIES LABELS interop)\n")
        self.assertEqual(code, 1)
        self.assertIn("| x | 0 | FAILED |", lines)
        self.assertIn("- valkey-8.0.1, x: `it did not end by itself`", lines)
        self.assertEqual(lines[-1], "0 passed, 1 failed")

    def test_interop_without_servers_says_what_it_wants(self):
        for words in (("nowhere",), (".",)):
            done = self.dev("interop", *words)
            self.assertEqual(done.returncode, 1)
            self.assertIn("server", done.stderr)

    def test_a_failed_build_is_no_success(self):
        (self.root / "CMakeLists.txt").write_text(CMAKE + "message(FATAL_ERROR broken)\n")
        done = self.dev("test")
        self.assertEqual(done.returncode, 1)
        self.assertIn("cmake failed", done.stderr)

    def test_unknown_verbs_and_arguments_are_refused(self):
        self.assertEqual(self.dev("dance").returncode, 2)
        for args in (("up", "0"), ("up", "2001"), ("up", "six"), ("build", "Fast"),
                     ("deps", "all"), ("asan", "--slow")):
            with self.subTest(args=args):
                done = self.dev(*args)
                self.assertEqual(done.returncode, 1)
                self.assertIn(f"'{args[1]}'", done.stderr)

    def test_help_names_every_verb(self):
        done = self.dev("help")
        for verb in ("up", "down", "test", "build", "deps", "fmt", "lint", "asan", "tsan", "fuzz",
                     "cover", "seeded-bugs", "mutate", "ci", "nightly"):
            self.assertRegex(done.stdout, rf"\b{verb}\b")

    def test_down_kills_no_process_but_a_node_of_this_tree(self):
        stranger = subprocess.Popen(["sleep", "60"])
        self.addCleanup(stranger.wait)
        self.addCleanup(stranger.kill)
        place = self.root / "build/up/7000"
        place.mkdir(parents=True)
        (place / "hearsayd.pid").write_text(f"{stranger.pid}\n")
        done = self.dev("down")
        self.assertEqual((done.returncode, done.stdout),
                         (0, "No node of this tree is running.\n"))
        self.assertIsNone(stranger.poll())

    def test_down_stops_a_node_of_this_tree(self):
        place = self.root / "build/up/7000"
        place.mkdir(parents=True)
        shutil.copy(shutil.which("sleep"), self.root / "build/hearsayd")
        node = subprocess.Popen([self.root / "build/hearsayd", "60"], cwd=place)
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        (place / "hearsayd.pid").write_text(f"{node.pid}\n")
        # A zombie has no /proc/PID/exe, so it counts as gone before we reap it.
        done = self.dev("down")
        self.assertIn("Stopped the nodes on ports 7000", done.stdout)
        self.assertEqual(node.wait(timeout=30), -15)
        self.assertFalse((place / "hearsayd.pid").exists())


if __name__ == "__main__":
    lib.main()
