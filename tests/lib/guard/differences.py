"""Generates differences between servers from a real server's CONFIG GET *."""
import random
import re
import typing

import lib

# Another value would disconnect the test or the guards, or move the server's files.
UNTOUCHED = re.compile(r"(.*-)?(port|bind)|bind-source-addr|.*-announce-.*|requirepass|dir|"
                       r"tls-(cluster|replication)|watchdog-period")
# Values for the settings that take neither a number nor yes or no. A server accepts one of them.
WORDS = ("yes", "no", "always", "allkeys-lfu", "swapdb", "warning", "allchannels", "resetchannels",
         "unknown-endpoint", "panic", "nosave", "KEA", "7200 1", "0 300 900", "pubsub 64mb 16mb 60",
         "C", "other")


def read(server: typing.Any, pattern: str = "*") -> typing.Dict[str, str]:
    pairs = server.call("CONFIG", "GET", pattern)
    return dict(zip(pairs[::2], pairs[1::2]))


def names(server: typing.Any) -> typing.List[str]:
    return sorted(name for name in read(server) if not UNTOUCHED.fullmatch(name))


def change(server: typing.Any, name: str) -> bool:
    """Gives the setting another value. False if the server accepts none."""
    old = read(server, name)[name]
    values: typing.List[object] = list(WORDS)
    if re.fullmatch(r"-?\d+", old):
        is_limit = old == "0" and re.search("memory|limit|^timeout", name)
        values = [1 << 30] if is_limit else [int(old) + 1, int(old) - 1, int(old) * 2]
    for value in values:
        try:
            server.call("CONFIG", "SET", name, value)
        except lib.resp.Error as error:
            values += [choice for listed in re.findall("one of the following: (.*)", str(error))
                       for choice in listed.split(", ") if choice not in values]
        if read(server, name)[name] != old:
            return True
    return False


def change_any(server: typing.Any, rng: random.Random) -> str:
    """Changes one setting that does not forbid a failover, and returns its name."""
    candidates = [n for n in names(server) if not n.endswith(("-no-failover", "-to-write"))]
    rng.shuffle(candidates)
    return next(name for name in candidates if change(server, name))
