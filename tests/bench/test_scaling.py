# test: group=waiting load=35 jobs=nightly
# may skip: this user cannot set a CPU quota
"""`tools/dev bench scaling` chooses its cores, keeps to its own cgroup, and rewrites the manual."""
import os
import pathlib
import subprocess
import sys
import time
import unittest.mock

import lib
import rounds
import scaling
import slow_cores

MOUNTS = ("1 0 0:1 / /v2 rw shared:1 - cgroup2 cgroup2 rw\n"
          "2 0 0:2 / /set rw - cgroup cgroup rw,cpuset\n"
          "3 0 0:3 /box /v1 rw - cgroup cgroup rw,cpu,cpuacct\n")


class Scaling(lib.Case):
    def test_cores_are_real_only_if_the_tool_gets_its_own(self):
        self.assertEqual(scaling.layout_for(3, range(7), "auto")[:3], (range(4), range(4, 7), None))
        self.assertEqual(scaling.layout_for(3, range(6), "auto")[:3], (range(3), range(3, 6), 0.1))
        self.assertAlmostEqual(scaling.layout_for(17, range(2), "auto").share, 0.05)

    def test_the_own_group_is_found_in_both_versions(self):
        proc = self.directory()
        (proc / "mountinfo").write_text(MOUNTS)
        for groups, path in ("0::/a/b\n", "/v2/a/b"), ("1:cpu,cpuacct:/box/c\n0::/\n", "/v1/c"):
            (proc / "cgroup").write_text(groups)
            self.assertEqual(slow_cores.own_group(proc), (pathlib.Path(path), "v2" in path))

    def test_version_2_gets_threaded_groups(self):
        """Plain files take the place of the kernel's, so a group cannot be removed."""
        own, pid = self.directory(), os.getpid()
        (own / "cgroup.subtree_control").touch()
        with unittest.mock.patch.object(pathlib.Path, "rmdir"), \
                slow_cores.limited(pid, 0.1, slow_cores.Group(own, True)):
            self.assertEqual({f.name: f.read_text() for f in own.glob(f"*-{pid}/*")}, {
                "cgroup.type": "threaded", "cpu.max": "1000 10000", "cgroup.threads": str(pid)})
        self.assertEqual((own / "cgroup.subtree_control").read_text(), "-cpu")

    def test_a_slow_core_is_slow_and_leaves_no_group(self):
        pid = self.spawn("sh", "-c", "while :; do :; done").pid
        try:
            own = slow_cores.own_group()
            with slow_cores.limited(pid, 0.05, own):
                began, used_us = time.monotonic(), rounds.cpu_us([pid])
                self.wait(lambda: rounds.cpu_us([pid]) - used_us > 80000)
                self.assertGreater(time.monotonic() - began, 1)
        except slow_cores.Failure:
            self.skipTest("this user cannot set a CPU quota")
        self.assertEqual(list(own.path.glob(f"hearsay-bench-{pid}")), [])

    def test_all_loads_reach_the_table_and_the_picture(self):
        """`cat` takes the place of gnuplot."""
        home = self.directory()
        (home / "page").write_text("<!-- scaling -->\n<!-- end scaling -->\n")
        (home / "gnuplot").symlink_to("/bin/cat")
        subprocess.run([sys.executable, scaling.__file__, "20", "--reactors", "2", "--rounds", "1",
                        "--seconds", "1", "--cores", "real", "--page", home / "page", "--log",
                        home / "log"], env=os.environ | {"PATH": f"{home}:{os.environ['PATH']}"},
                       check=True, timeout=200)
        self.assertRegex((home / "page").read_text(), r"(second \| [1-9].* 1.0 \| [1-9].*\n.*){5}")
        picture = (home / "scaling.png").read_text()
        self.assertEqual((picture.count("\nplot "), picture.count("\n2 1\ne")), (1, 5))


if __name__ == "__main__":
    lib.main()
