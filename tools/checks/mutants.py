"""The mutants of a C file, and the list of those that change no behaviour."""
import re
import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "lint"))
import csource  # noqa: E402

SWAPS = {"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": "!=", "!=": "==", "&&": "||",
         "||": "&&", "+": "-", "-": "+", "true": "false", "false": "true"}
TOKEN = re.compile(r"(?<= )(<=|>=|==|!=|&&|\|\||<|>|\+|-)(?= )|\b(?:true|false)\b|\b\d+\b")
CALL = re.compile(r"^\s+([a-z]\w*\(.*\));$")
CONDITION = re.compile(r"\bif (\(.*\)) \{$")
# Notes and counters are left alone, because no decision depends on them.
SKIPPED = re.compile(r"^#|^static const|HS_ASSERT|COUNT\(|core_note|_Static_assert|^enum|^struct")
FUNCTION = re.compile(r"^(?:\w.*?)?(\w+)\(")


@dataclass(frozen=True)
class Mutant:
    path: Path  # from the root
    line_n: int
    line: str  # after the change
    name: str  # "FUNCTION: LINE" with the change marked; unique within the file

    def source(self, root: Path) -> str:
        lines = (root / self.path).read_text().split("\n")
        lines[self.line_n - 1] = self.line
        return "\n".join(lines)


def changes(line: str) -> Iterator[tuple[tuple[int, int], str, str]]:
    """Each change of a line: the replaced range, its replacement, and the mark for a reader."""
    for token in TOKEN.finditer(line):
        new = SWAPS.get(token[0]) or str(int(token[0]) + 1)
        yield token.span(), new, f"[[{token[0]} => {new}]]"
    if (call := CALL.match(line)) and not call[1].startswith("return"):
        yield call.span(1), "", f"[[left out]] {call[1]}"
    if condition := CONDITION.search(line):
        yield condition.span(1), f"(!{condition[1]})", f"[[negated]] {condition[1]}"


def of_file(root: Path, path: Path) -> list[Mutant]:
    """Lines with a comment or a string have no mutants."""
    text = (root / path).read_text()
    found = []
    seen: Counter[str] = Counter()
    scope = "file"
    for n, (line, code) in enumerate(zip(text.split("\n"), csource.strip(text).split("\n")), 1):
        if function := FUNCTION.match(code):
            scope = function[1]
        elif code.startswith("}"):
            scope = "file"
        if line != code or SKIPPED.search(line):
            continue
        for (start, end), new, mark in changes(line):
            name = f"{scope}: {(line[:start] + mark + line[end:]).strip()}"
            seen[name] += 1
            name += f" #{seen[name]}" if seen[name] > 1 else ""
            found.append(Mutant(path, n, line[:start] + new + line[end:], name))
    return found


def read_equivalents(listing: Path) -> set[tuple[Path, str]]:
    """The file and the name of each listed mutant. Raises ValueError for a malformed list."""
    entries = set()
    path, has_reason = None, False
    for n, line in enumerate(listing.read_text().split("\n"), 1):
        if line.startswith("#") or not line.strip():
            continue
        if not line.startswith(" "):
            path, has_reason = Path(line.strip()), False
        elif not line.startswith("    "):
            has_reason = True
        elif path is not None and has_reason:
            entries.add((path, line.strip()))
        else:
            raise ValueError(f"{listing}:{n}: a mutant needs a file and a reason above it")
    return entries


def stale(root: Path, entries: set[tuple[Path, str]]) -> list[tuple[Path, str]]:
    """The entries that name no mutant of today's source."""
    paths = {path for path, _ in entries if (root / path).is_file()}
    return sorted(entries - {(p, m.name) for p in paths for m in of_file(root, p)})
