"""Runs hearsay-bench --tune with a TMPDIR of its own, which shows what the tool leaves behind."""
import contextlib
import json
import os
import pathlib
import signal
import subprocess
from typing import Any

import lib

BRIEF = ("--nodes", 20, "--rounds", 2, "--warmup", 0, "--duration", "300ms")


class TuneCase(lib.Case):
    def setUp(self) -> None:
        super().setUp()
        self.scratch, self.folder = self.directory(), self.directory()

    def begin(self, lines: str, *options: object) -> "subprocess.Popen[str]":
        (self.folder / "prod.conf").write_text(lines)
        return self.spawn("env", "--default-signal", lib.BENCH, "--tune", self.folder / "prod.conf",
                          *options, end=signal.SIGKILL, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, env={**os.environ, "TMPDIR": str(self.scratch)})

    def processes(self) -> list[str]:
        """Those that the tool has started have its TMPDIR."""
        found = []
        for path in pathlib.Path("/proc").glob("[0-9]*/environ"):
            with contextlib.suppress(OSError):
                if f"TMPDIR={self.scratch}\0".encode() in path.read_bytes():
                    found.append(path.parent.name)
        return found

    def finish(self, tool: "subprocess.Popen[str]", status: int) -> str:
        text = tool.communicate(timeout=310)[0]
        self.assertEqual(tool.returncode, status, text)
        self.assertEqual((self.processes(), list(self.scratch.iterdir())), ([], []))
        return text

    def answer(self, lines: str, *options: object) -> tuple[Any, str]:
        """The JSON and the text of a run whose file has these further lines."""
        path = self.folder / "json"
        tool = self.begin(f"fleet prod\n{lines}", *options, "--json", path)
        text = tool.communicate(timeout=310)[0]
        self.assertTrue(path.exists(), text)
        run = json.loads(path.read_text())
        self.finish(tool, run["answer"] == "too-high")
        return run, text
