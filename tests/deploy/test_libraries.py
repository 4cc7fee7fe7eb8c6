#!/usr/bin/env python3
# test: group=compute jobs=quick
"""CMake names every library that is too old or missing."""
import re
import subprocess

import lib

# The package, its last refused version, and its first accepted version.
VERSIONS = [("liburing", "2.2", "2.3"), ("ck", "0.7.0", "0.7.1"), ("libssl", "1.1.1w", "3.0.0"),
            ("libcrypto", "1.1.1w", "3.0.0"), ("libmicrohttpd", "0.9.74", "0.9.75"),
            ("ldns", "1.7.1", "1.8.0"), ("libcurl", "7.86.0", "7.87.0"),
            ("jansson", "2.13.1", "2.14"), ("libnftnl", "1.2.3", "1.2.4"),
            ("libmnl", "1.0.3", "1.0.4"), ("mimalloc", "1.9.4", "2.0.0")]
OLD = {name: version for name, version, _ in VERSIONS}
NEW = {name: version for name, _, version in VERSIONS}


class Libraries(lib.Case):
    def setUp(self):
        self.project = self.directory()
        (self.project / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 3.25)\nproject(libraries C)\n"
            f'include("{lib.ROOT}/tools/cmake/libraries.cmake")\n')

    def prefix(self, versions):
        """Returns the option that makes CMake find libraries of these versions."""
        prefix = self.directory()
        (prefix / "lib/pkgconfig").mkdir(parents=True)
        for name, version in versions.items():
            (prefix / f"lib/lib{name.removeprefix('lib')}.so").touch()
            (prefix / f"lib/pkgconfig/{name}.pc").write_text(
                f"Name: {name}\nDescription: -\nVersion: {version}\n")
        (prefix / "mimalloc.h").write_text(
            f"#define MI_MALLOC_VERSION {versions['mimalloc'].replace('.', '')} // a comment\n")
        return f"-DCMAKE_PREFIX_PATH={prefix}"

    def configure(self, status, *options):
        done = subprocess.run(["cmake", "-B", "build", *options], cwd=self.project, text=True,
                              capture_output=True, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout + done.stderr

    def test_old_libraries_are_named_until_newer_libraries_are_installed(self):
        output = self.configure(1, self.prefix(OLD))
        self.assertEqual(dict(re.findall(r"(\S+) (\S+) is too old", output)), OLD)
        self.assertIn("libcurl 7.86.0 is too old: hearsay needs 7.87 or later", output)
        self.assertNotIn("hearsay needs", self.configure(0, self.prefix(NEW)))
        self.assertIn("The version of libcurl is unknown",
                      self.configure(0, "-DPKG_CONFIG_EXECUTABLE=/bin/false"))

    def test_missing_libraries_are_named_together(self):
        output = self.configure(1, f"-DCMAKE_FIND_ROOT_PATH={self.project}",
                                "-DCMAKE_FIND_ROOT_PATH_MODE_LIBRARY=ONLY")
        self.assertEqual(re.findall(r"(\S+) was not found", output), list(OLD))


if __name__ == "__main__":
    lib.main()
