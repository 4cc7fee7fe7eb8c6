"""The wait loop of all tests."""
import resource
import time
import typing

T = typing.TypeVar("T")
Text = typing.Union[str, typing.Callable[[], object]]
Errors = typing.Tuple[typing.Type[Exception], ...]
FIRST_PAUSE_S = 0.005
# A costly condition is asked less often, so that it takes only a fifth of a core.
PAUSE_PER_CPU, COSTLY_PAUSE_MAX_S = 4, 0.2


class TimedOut(AssertionError):
    pass


def wait_until(condition: typing.Callable[[], T], seconds: float, what: Text = "", *,
               pause_s: float = 0.05, tolerated: Errors = ()) -> T:
    """Returns the first true value of condition(), or raises TimedOut after `seconds`.

    `what` goes into the failure; a function is called only then. An exception in `tolerated` means
    "not yet". The pause between two attempts doubles until it is `pause_s`.
    """
    deadline = time.monotonic() + seconds
    next_pause_s = min(FIRST_PAUSE_S, pause_s)
    while True:
        last, cpu_s = "", _cpu_s()
        try:
            if value := condition():
                return value
        except tolerated as error:
            last = f" (last: {error!r})"
        if time.monotonic() > deadline:
            text = what() if callable(what) else what or "the condition is true"
            raise TimedOut(f"not within {seconds:.1f} s{last}: {text}")
        costly_s = min(PAUSE_PER_CPU * (_cpu_s() - cpu_s), COSTLY_PAUSE_MAX_S)
        time.sleep(min(max(next_pause_s, costly_s), max(deadline - time.monotonic(), 0)))
        next_pause_s = min(2 * next_pause_s, pause_s)


def during(seconds: float, pause_s: float = 0) -> typing.Iterator[None]:
    """For a loop that acts or asserts again and again for that long."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        yield
        if pause_s:
            time.sleep(pause_s)


def every(seconds: float, action: typing.Callable[[], object],
          first_s: float = 0) -> typing.Callable[[], None]:
    """For a condition that repeats an order: a function that does `action` when that is due."""
    due = time.monotonic() + first_s

    def if_due() -> None:
        nonlocal due
        if time.monotonic() >= due:
            due = time.monotonic() + seconds
            action()
    return if_due


def _cpu_s() -> float:
    """Of this thread, and of the children that have ended."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.thread_time() + used.ru_utime + used.ru_stime
