"""A browser without a window, told what to do over its debugging pipe."""

import base64
import fcntl
import json
import os
import select
import shutil
import subprocess
import tempfile
import time
from typing import Any, Dict, List, Optional

import lib

ANSWER_S = 60.0
# It is to ask the node and nobody else.
QUIET = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
         "--disable-background-networking", "--disable-component-update", "--disable-extensions",
         "--disable-default-apps", "--disable-dev-shm-usage", "--hide-scrollbars",
         "--no-proxy-server", "--remote-debugging-pipe"]


def find() -> Optional[str]:
    """Chromium's path: HS_CHROMIUM, or what is on PATH."""
    return os.environ.get("HS_CHROMIUM") or shutil.which("chromium") or shutil.which("chrome")


def above(fd: int) -> int:
    """The same pipe under a number that is not one of the two the browser wants."""
    moved = fcntl.fcntl(fd, fcntl.F_DUPFD_CLOEXEC, 5)
    os.close(fd)
    return moved


class Browser:
    """One page in a browser of its own, with nothing remembered."""

    def __init__(self, width: int = 1280, height: int = 800, dark: bool = False):
        program = find()
        if program is None:
            raise RuntimeError("no chromium on PATH; install it, or name it in HS_CHROMIUM")
        self.profile = tempfile.mkdtemp(prefix="hearsay-browser-")
        to_it, self.write_fd = map(above, os.pipe())
        self.read_fd, from_it = map(above, os.pipe())

        def connect() -> None:
            os.dup2(to_it, 3)
            os.dup2(from_it, 4)

        sandbox = ["--no-sandbox"] if os.geteuid() == 0 else []
        with open(os.path.join(self.profile, "log"), "wb") as log:
            self.process = lib.spawn(
                program, *QUIET, *sandbox, f"--user-data-dir={self.profile}", "about:blank",
                stdout=log, stderr=log, close_fds=False, preexec_fn=connect, start_new_session=True)
        os.close(to_it)
        os.close(from_it)
        self.unread = b""
        self.calls = 0
        self.session: Optional[str] = None
        self.errors: List[str] = []
        pages = [target for target in self.call("Target.getTargets")["targetInfos"]
                 if target["type"] == "page"]
        self.session = self.call("Target.attachToTarget", targetId=pages[0]["targetId"],
                                 flatten=True)["sessionId"]
        for domain in ("Page", "Runtime", "Log", "Network"):
            self.call(f"{domain}.enable")
        self.resize(width, height)
        self.call("Emulation.setEmulatedMedia", features=[
            {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}])

    def close(self) -> None:
        """Ends the browser and all its processes."""
        try:
            self.session = None
            self.call("Browser.close")
            self.process.wait(ANSWER_S)
        except (OSError, RuntimeError, subprocess.TimeoutExpired):
            self.process.kill()
            self.process.wait()
        os.close(self.read_fd)
        os.close(self.write_fd)
        shutil.rmtree(self.profile, ignore_errors=True)

    def message(self, until: float) -> Dict[str, Any]:
        """The next one it sends."""
        while b"\0" not in self.unread:
            left = until - time.monotonic()
            if left <= 0 or not select.select([self.read_fd], [], [], left)[0]:
                raise RuntimeError("the browser does not answer")
            part = os.read(self.read_fd, 1 << 20)
            if not part:
                raise RuntimeError("the browser ended")
            self.unread += part
        text, self.unread = self.unread.split(b"\0", 1)
        answer: Dict[str, Any] = json.loads(text)
        return answer

    def call(self, method: str, **params: Any) -> Dict[str, Any]:
        """One command of the DevTools protocol. What the page complained of is kept."""
        self.calls += 1
        request: Dict[str, Any] = {"id": self.calls, "method": method, "params": params}
        if self.session is not None:
            request["sessionId"] = self.session
        os.write(self.write_fd, json.dumps(request).encode() + b"\0")
        until = time.monotonic() + ANSWER_S
        while True:
            answer = self.message(until)
            if answer.get("method") == "Runtime.exceptionThrown":
                self.errors.append(json.dumps(answer["params"]["exceptionDetails"])[:2000])
            elif answer.get("method") == "Log.entryAdded":
                entry = answer["params"]["entry"]
                if entry["level"] == "error":
                    self.errors.append(f"{entry['text']} {entry.get('url', '')}")
            elif answer.get("id") == self.calls:
                if "error" in answer:
                    raise RuntimeError(f"{method}: {answer['error']}")
                result: Dict[str, Any] = answer["result"]
                return result

    def resize(self, width: int, height: int) -> None:
        """The size of the window; a narrow one is a phone's."""
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=1, mobile=width < 600)

    def open(self, url: str) -> None:
        """Does not wait for what the page loads."""
        self.call("Page.navigate", url=url)

    def run(self, script: str) -> Any:
        """The value of an expression in the page, awaited if it is a promise."""
        answer = self.call("Runtime.evaluate", expression=script, returnByValue=True,
                           awaitPromise=True)
        if "exceptionDetails" in answer:
            raise RuntimeError(f"{script}: {json.dumps(answer['exceptionDetails'])[:1000]}")
        return answer["result"].get("value")

    def until(self, script: str, seconds: float = ANSWER_S) -> Any:
        """Waits until it is true, and returns what it was."""
        return lib.wait_until(
            lambda: self.run(script), seconds,
            lambda: f"{script}; the page says {self.run('document.body.innerText')[:2000]}",
            pause_s=0.03, tolerated=(RuntimeError,))  # the page is not there yet

    def heap(self) -> int:
        """Bytes that the page's scripts hold."""
        self.call("HeapProfiler.collectGarbage")
        return int(self.call("Runtime.getHeapUsage")["usedSize"])

    def press(self, key: str) -> None:
        """A key, by its name."""
        text = {"text": key} if len(key) == 1 else {}
        self.call("Input.dispatchKeyEvent", type="keyDown", key=key, **text)
        self.call("Input.dispatchKeyEvent", type="keyUp", key=key)

    def screenshot(self, path: str) -> None:
        """What the window shows, as PNG."""
        shot = self.call("Page.captureScreenshot", format="png")
        with open(path, "wb") as f:
            f.write(base64.b64decode(shot["data"]))
