"""The programs under test.

    HS_BUILD         the build directory (default: build)
    HS_SANITIZED=1   that build has a sanitizer, so its memory and speed are not the program's own
    HS_HEARSAYD      another hearsayd than the build's
    HS_REDIS_SERVER  another Redis or Valkey than the redis-server on PATH

The tests of upgrades read HS_OTHER_HEARSAYD, which names the hearsayd of an earlier release.
"""
import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Absolute, because some tests start programs in other directories.
BUILD = pathlib.Path(os.environ.get("HS_BUILD", ROOT / "build")).resolve()
HEARSAYD = os.path.abspath(os.environ.get("HS_HEARSAYD", BUILD / "hearsayd"))
CTL = str(BUILD / "hearsayctl")
BENCH = str(BUILD / "hearsay-bench")
REDIS = os.environ.get("HS_REDIS_SERVER", "redis-server")
SANITIZED = os.environ.get("HS_SANITIZED") == "1"
