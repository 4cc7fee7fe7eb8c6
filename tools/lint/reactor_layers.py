"""reactor_layers.py - bus links and clients do not use each other's code."""
import pathlib
import re
from collections.abc import Callable, Iterator

from core_layers import DEFINITION

REACTOR = pathlib.PurePath("src/gossip/reactor")
FORBIDDEN = {"bus": "clients", "clients": "bus"}


def check(root: pathlib.Path, strip: Callable[[str], str]) -> Iterator[str]:
    """Yields one line for each violation. `strip` removes comments and strings from C code."""
    for folder, other in FORBIDDEN.items():
        foreign = {name for file in (root / REACTOR / other).glob("*.c")
                   for name in DEFINITION.findall(strip(file.read_text()))}
        for file in sorted((root / REACTOR / folder).glob("*.[ch]")):
            text = file.read_text()
            where = f"{file.relative_to(root)}: {folder}/ may not"
            if f'#include "{other}/' in text:
                yield f"{where} include a header of {other}/"
            for name in sorted(foreign.intersection(re.findall(r"\w+", strip(text)))):
                yield f"{where} call {name}() of {other}/"
