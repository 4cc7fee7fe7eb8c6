#!/usr/bin/env python3
# test: group=compute jobs=rest
"""The version has one source, and a build says whether it is the release."""
import re
import shutil
import subprocess

import lib

PROJECT = re.compile(r"project\(hearsay VERSION (\S+) ")
RELEASE = PROJECT.search((lib.ROOT / "CMakeLists.txt").read_text())[1]
COPY = re.compile(r"(?:^version: |^appVersion: |^ *tag: |hearsay[:_])\"?(\d+\.\d+\.\d+)", re.M)
NEXT = "99.0.0"


def run(*command, cwd=None):
    return subprocess.run(command, cwd=cwd, check=True, text=True,
                          stdout=subprocess.PIPE).stdout.strip()


def git(tree, *words):
    return run("git", "-C", tree, *words)


def copies(tree):
    """The versions that the deployment files name, and the newest release of the changelog."""
    found = {(path.name, version) for path in (tree / "deploy").rglob("*") if path.is_file()
             for version in COPY.findall(path.read_text())}
    newest = re.search(r"^## (\d\S*)", (tree / "CHANGELOG.md").read_text(), re.M)[1]
    return found | {("CHANGELOG.md", newest)}


def copies_of(version):
    return {(name, version)
            for name in ("Chart.yaml", "hearsay.yaml", "agent-sidecar.yaml", "example-pod.yaml",
                         "CHANGELOG.md")}


class ThisTree(lib.Case):
    def test_every_copy_equals_the_source(self):
        self.assertEqual(copies(lib.ROOT), copies_of(RELEASE))

    def test_the_programs_print_the_build_and_replies_keep_the_plain_version(self):
        node = self.keep(lib.Server())
        node.args = [lib.HEARSAYD, "--port", node.port, "--dir", node.dir]
        info = dict(re.findall(r"(\w+):(.*)\r", node.start().call("INFO", "server")))
        build = (lib.BUILD / "version.txt").read_text().strip()
        self.assertEqual((info["hearsay_version"], info["hearsay_build"]), (RELEASE, build))
        self.wait(lambda: "Ready to accept" in node.read_log())  # the reactors start first
        self.assertIn(f"hearsayd {RELEASE} started", node.read_log())
        self.assertEqual(f"Build {build}\n" in node.read_log(), build != RELEASE)
        for program in lib.HEARSAYD, lib.CTL, lib.BENCH:
            self.assertEqual(run(program, "--version").split()[1], build)


class Releasing(lib.Case):
    """A repository with the release tools, whose newest commit is a release."""

    def setUp(self):
        self.tree = self.directory()
        for name in "deploy/kubernetes", "tools/dev.d", "tools/version":
            shutil.copytree(lib.ROOT / name, self.tree / name)
        for name in "CMakeLists.txt", "tools/dev", ".gitattributes":
            shutil.copy(lib.ROOT / name, self.tree / name)
        (self.tree / "tools/version/archived.txt").write_text("$Format:%H %s$\n")
        (self.tree / "tools/version/candidate.txt").unlink(missing_ok=True)
        (self.tree / "CHANGELOG.md").write_text(f"## Unreleased\n\n## {RELEASE}\n")
        git(self.tree, "init", "--quiet", "--initial-branch=main")
        for key, value in ("user.name", "test"), ("user.email", "test@localhost"):
            git(self.tree, "config", key, value)
        self.commit("start")
        run(self.tree / "tools/dev", "candidate", NEXT)
        run(self.tree / "tools/dev", "release", NEXT)
        self.output = self.directory()

    def commit(self, name):
        (self.tree / name).write_text(name)
        git(self.tree, "add", "--all")
        git(self.tree, "commit", "--quiet", "-m", name)
        return self.head()

    def head(self):
        return git(self.tree, "rev-parse", "HEAD")[:8]

    def version(self, tree=None):
        tree = tree or self.tree
        release = PROJECT.search((tree / "CMakeLists.txt").read_text())[1]
        run("cmake", f"-DSOURCE={tree}", f"-DRELEASE={release}", f"-DOUTPUT={self.output}", "-P",
            tree / "tools/version/describe.cmake")
        return (self.output / "version.txt").read_text().strip()

    def shallow_clone(self):
        clone = self.directory()
        run("git", "clone", "--quiet", "--depth=1", f"file://{self.tree}", clone)
        return clone

    def archive(self):
        """The archive is unpacked inside another repository."""
        unpacked = self.tree / f"archive-{self.head()}"
        run("sh", "-c", f"git archive --prefix={unpacked.name}/ HEAD | tar -x", cwd=self.tree)
        return unpacked

    def test_a_release_sets_every_copy_and_the_date(self):
        self.assertEqual(copies(self.tree), copies_of(NEXT))
        self.assertRegex((self.tree / "CHANGELOG.md").read_text(),
                         rf"\A## {NEXT} \(\d{{4}}-\d\d-\d\d\)\n")
        self.assertEqual(self.version(), NEXT)

    def refused(self, version, message):
        before = git(self.tree, "status", "--porcelain"), self.head()
        done = subprocess.run([self.tree / "tools/dev", "release", version], text=True,
                              capture_output=True, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(message, done.stderr)
        self.assertEqual((git(self.tree, "status", "--porcelain"), self.head()), before)

    def test_a_wrong_release_changes_nothing(self):
        self.refused("v100.0", "X.Y.Z")
        self.refused(NEXT, "not above")
        self.refused("9.0.0", "not above")
        self.refused("100.0.0", "Unreleased")
        (self.tree / "CHANGELOG.md").write_text("## Unreleased\n")
        self.refused("100.0.0", "uncommitted")

    def test_a_release_has_the_code_of_its_last_candidate(self):
        (self.tree / "CHANGELOG.md").write_text("## Unreleased\n")
        self.commit("feature")
        self.refused("100.0.0", "has no candidate")
        run(self.tree / "tools/dev", "candidate", "100.0.0")
        for copy in lambda: self.tree, self.shallow_clone:
            self.assertEqual(self.version(copy()), "100.0.0-rc.1")
        fix = self.commit("fix")
        self.assertEqual(self.version(), f"100.0.0-rc.1+1.g{fix}")
        self.refused("100.0.0", "fix has changed since 100.0.0-rc.1")
        run(self.tree / "tools/dev", "candidate", "100.0.0")
        self.assertEqual(self.version(), "100.0.0-rc.2")
        self.commit("README.md")
        run(self.tree / "tools/dev", "release", "100.0.0")
        self.assertEqual(self.version(), "100.0.0")

    def test_a_later_commit_is_named_unless_its_tree_is_the_release(self):
        later = self.commit("later")
        self.assertEqual(self.version(), f"{NEXT}+1.g{later}")
        git(self.tree, "revert", "--no-edit", "HEAD")
        self.assertEqual(self.version(), NEXT)

    def test_another_change_of_the_project_line_is_no_release(self):
        cmake = self.tree / "CMakeLists.txt"
        cmake.write_text(cmake.read_text().replace("LANGUAGES C", "LANGUAGES C ASM"))
        later = self.commit("later")
        self.assertEqual(self.version(), f"{NEXT}+1.g{later}")

    def test_a_modified_tree_is_no_release(self):
        (self.tree / "nodes.conf").touch()
        self.assertEqual(self.version(), NEXT)
        for name in "src/base/new.c", "start":
            (self.tree / name).parent.mkdir(parents=True, exist_ok=True)
            (self.tree / name).write_text("changed")
            self.assertEqual(self.version(), f"{NEXT}+0.g{self.head()}.dirty")
            git(self.tree, "clean", "--quiet", "--force", "-d")

    def test_without_history_only_the_release_commit_is_the_release(self):
        for copy in self.shallow_clone, self.archive:
            self.assertEqual(self.version(copy()), NEXT)
        later = self.commit("later")
        for copy in self.shallow_clone, self.archive:
            self.assertEqual(self.version(copy()), f"{NEXT}+g{later}")

    def test_a_plain_copy_is_unknown(self):
        shutil.rmtree(self.tree / ".git")
        self.assertEqual(self.version(), f"{NEXT}+unknown")

    def test_an_unchanged_version_compiles_nothing(self):
        self.version()
        written = (self.output / "version.c").stat().st_mtime_ns
        self.version()
        self.assertEqual((self.output / "version.c").stat().st_mtime_ns, written)


if __name__ == "__main__":
    lib.main()
