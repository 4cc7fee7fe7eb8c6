"""Turns the processes' logs and the guards' events into entries of the timeline."""
import calendar
import contextlib
import datetime
import re
import time
import typing

from actions import Refusal, ask
from record import Entry
from schedule import CLOCK_OFFSETS_S

DATE = "%d %b %Y %H:%M:%S"
LOG_LINE = re.compile(r"\d+:\w (\d+ \w+ \d+ [\d:]+)(\.\d+) . (.*)")


def since(zero: float, stamp: float) -> float:
    """The time in the episode, also for the stamp of a guard that has booted with a wrong clock."""
    return min((stamp - zero - offset_s for offset_s in (0, *CLOCK_OFFSETS_S.values())), key=abs)


def read_log(node: typing.Any, zero: float) -> typing.List[Entry]:
    """`zero` is the wall-clock time of the first fault."""
    lines = (node.dir / "log").read_text(errors="replace").splitlines()
    return [Entry(since(zero, calendar.timegm(time.strptime(m[1], DATE)) + float(m[2])),
                  node.name, "log", m[3]) for m in map(LOG_LINE.match, lines) if m]


class Events:
    """Guards keep their events in memory, so these are fetched before a guard ends."""

    def __init__(self) -> None:
        self._lines: typing.Set[typing.Tuple[str, str]] = set()

    def fetch(self, guards: typing.Sequence[typing.Any]) -> None:
        for guard in guards:
            with contextlib.suppress(*Refusal):
                reply = ask(guard, "HEARSAY", "EVENTS", "LAST", 500)
                lines = reply.splitlines() if isinstance(reply, str) else reply
                self._lines.update((guard.name, line) for line in lines)

    def entries(self, zero: float) -> typing.List[Entry]:
        found = []
        for guard, line in self._lines:
            stamp, text = line.split(" ", 1)
            at = since(zero, datetime.datetime.fromisoformat(stamp).timestamp())
            found.append(Entry(at, guard, "event", text))
        return found
