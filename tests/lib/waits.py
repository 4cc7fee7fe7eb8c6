"""The wait loop of all tests."""
import time
import typing

T = typing.TypeVar("T")
Text = typing.Union[str, typing.Callable[[], object]]
Errors = typing.Tuple[typing.Type[Exception], ...]
FIRST_PAUSE_S = 0.005


def wait_until(condition: typing.Callable[[], T], seconds: float, what: Text = "", *,
               pause_s: float = 0.05, tolerated: Errors = ()) -> T:
    """Returns the first true value of condition(), or fails after `seconds`.

    `what` goes into the failure; a function is called only then. An exception in `tolerated` means
    "not yet". The pause between two attempts doubles until it is `pause_s`.
    """
    deadline = time.monotonic() + seconds
    next_pause_s = FIRST_PAUSE_S
    while True:
        last = ""
        try:
            if value := condition():
                return value
        except tolerated as error:
            last = f" (last: {error!r})"
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {seconds:.1f} s{last}: {_text(what, condition)}")
        time.sleep(min(next_pause_s, pause_s))
        next_pause_s = min(2 * next_pause_s, pause_s)


def during(seconds: float, pause_s: float) -> typing.Iterator[None]:
    """For a loop that asserts something again and again for that long."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        yield
        time.sleep(pause_s)


def _text(what: Text, condition: typing.Callable[[], object]) -> str:
    if callable(what):
        return str(what())
    return what or getattr(condition, "__qualname__", "the condition")
