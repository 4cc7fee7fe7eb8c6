"""core_layers.py - the layers of the gossip core (docs/internals/architecture.md).

A file's layer is its first folder below the core. Files at the core's root may use every layer.
"""
import pathlib
import re
from collections.abc import Callable, Iterator

CORE = pathlib.PurePath("src/gossip/core")
# The layers that each layer may call and include, besides itself.
BELOW: dict[str, set[str]] = {
    "table": set(), "load": {"table"}, "overlay": {"table", "load"},
    "common": {"table", "load", "overlay"},
    "cluster": {"table", "load", "overlay", "common"},
    "fleet": {"table", "load", "overlay", "common"}}
# Words that the code of a layer may not contain, because they name another layer's state.
FOREIGN = {
    "overlay": re.compile(r"\w*(voter|slot|fleet)\w*", re.IGNORECASE),
    "common": re.compile(r"\w*(voter|fleet)\w*", re.IGNORECASE),
    "cluster": re.compile(r"->fleet\b"),
    "fleet": re.compile(r"->(slots|vote|election|reports)\b|\bis_slotless\b"),
}
DEFINITION = re.compile(r"^(?!static\s)\w[\w\s*]*?\b(\w+)\([^;{}]*\)\n\{", re.MULTILINE)
INCLUDE = re.compile(r'#\s*include\s*"(?:(\w+)/[^"]*|core_int\.h)"')


def layer_of(file: pathlib.PurePath) -> str:
    return file.parts[0] if len(file.parts) > 1 else "root"


def check_file(file: pathlib.PurePath, text: str, stripped: str,
               homes: dict[str, str]) -> Iterator[str]:
    layer = layer_of(file)
    allowed = BELOW[layer] | {layer}
    lines = zip(text.splitlines(), stripped.splitlines())
    for n, (line, code) in enumerate(lines, 1):
        where = f"{CORE / file}:{n}: the {layer} layer may not"
        include = INCLUDE.match(line)
        if include and (include.group(1) or "root") not in allowed | {"hearsay"}:
            yield f"{where} include a header of the {include.group(1) or 'root'} layer"
        for word in re.findall(r"\w+", code):
            if homes.get(word, layer) not in allowed:
                yield f"{where} call {word}() of the {homes[word]} layer"
        foreign = FOREIGN[layer].search(code) if layer in FOREIGN and file.suffix == ".c" else None
        if foreign:
            yield f"{where} use {foreign.group(0)}"


def check(root: pathlib.Path, strip: Callable[[str], str]) -> Iterator[str]:
    """Yields one line for each violation. `strip` removes comments and strings from C code."""
    texts = {f.relative_to(root / CORE): f.read_text()
             for f in sorted((root / CORE).rglob("*.[ch]"))}
    homes = {name: layer_of(file) for file, text in texts.items()
             for name in DEFINITION.findall(strip(text))}
    for file, text in texts.items():
        if layer_of(file) in BELOW:
            yield from check_file(file, text, strip(text), homes)
        elif layer_of(file) != "root":
            yield f"{CORE / file}: {layer_of(file)} is not a layer of the core"
