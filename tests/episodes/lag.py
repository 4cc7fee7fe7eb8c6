"""Measures how long the processes of a side had to wait for the machine."""
import contextlib
import pathlib
import threading
import time
import typing

TICK_S = 0.1
TICKS_PER_SAMPLE = 5


class LagMeter(threading.Thread):
    """The lag is the longest of three times: how late this thread wakes up, how long a server that
    no fault touches needs to answer, and how long a process waits for a CPU within one sample."""

    def __init__(self, nodes: typing.Sequence[typing.Any], bystander: typing.Any) -> None:
        super().__init__(daemon=True)
        self.nodes, self.bystander = nodes, bystander
        self.worst_s = 0.0
        self._waited_s: typing.Dict[int, float] = {}

    def run(self) -> None:
        while True:
            with contextlib.suppress(OSError), self.bystander.client() as client:
                while True:
                    self._sample(client)
            self._sample(None)  # the bystander is not running yet

    def _sample(self, client: typing.Any) -> None:
        for _ in range(TICKS_PER_SAMPLE):
            due = time.monotonic() + TICK_S
            time.sleep(TICK_S)
            if client:
                client.text("PING")
            self.worst_s = max(self.worst_s, time.monotonic() - due)
        for proc in filter(None, [node.process for node in self.nodes]):
            with contextlib.suppress(OSError):  # it has ended
                fields = pathlib.Path(f"/proc/{proc.pid}/schedstat").read_text().split()
                total_s = int(fields[1]) / 10**9
                self.worst_s = max(self.worst_s, total_s - self._waited_s.get(proc.pid, 0))
                self._waited_s[proc.pid] = total_s
