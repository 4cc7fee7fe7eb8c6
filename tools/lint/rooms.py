#!/usr/bin/env python3
"""rooms.py [ROOT] - who may include whom, and where system headers belong.

The modules are read from the hs_module() lines of CMakeLists.txt, so that what links and what
includes are one decision. A module includes its own public headers and those of the modules that
it names there. Private headers are visible only to their module and its unit tests. The files of a
module or a program have an order, too: none calls a file that leads back to it.
"""
import pathlib
import re
import sys
from graphlib import CycleError, TopologicalSorter

import core_layers
import csource
import layout
import reactor_layers

# The system headers that mark a job, and the only rooms that have that job.
SYSTEM_ONLY_IN = [
    (r"liburing(/|\.h$)", {"reactor"}),
    (r"ck_", {"sync"}),
    (r"mimalloc", {"base"}),
    (r"microhttpd\.h$", {"http", "consul"}),
    (r"jansson\.h$", {"consul"}),
    (r"curl/", {"checks"}),
    (r"ldns/", {"dns"}),
    (r"libnftnl/", {"agent"}),
    (r"libmnl/", {"agent", "host"}),
    (r"pthread\.h$|threads\.h$", {"agent", "base", "sync", "store", "daemon", "plugin"}),
    (r"sys/socket\.h$|netinet/tcp\.h$|netdb\.h$|sys/un\.h$",
     {"reactor", "daemon", "base", "http", "guard_io", "monitor", "client", "agent", "checks", "dns",
      "consul", "link_facts"}),
    (r"sys/time\.h$|time\.h$", {"agent", "base", "store", "owner", "daemon", "plugin", "failover"}),
]

LINK_LINE = re.compile(r"target_link_libraries\(\s*([\w-]+)\s([^)]*)\)")
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]')
FUNCTION = re.compile(r"^(static\s)?\w[\w\s*]*?\b(\w+)\([^;{}]*\)\n\{(.*?)^\}",
                      re.MULTILINE | re.DOTALL)
WORD = re.compile(r"[A-Za-z_]\w*")


def check_table(table):
    above = {}
    for name, module in table.items():
        for used in sorted(module.uses):
            if used not in above:
                yield f"CMakeLists.txt: {name} uses {used}, which is not a module above it"
            elif name != "daemon" and not module.may_use(above[used]):
                yield (f"CMakeLists.txt: {module.path} uses {above[used].path}, which the order "
                       "of the folders forbids (tools/lint/layout.py)")
        above[name] = module
    if len(table) == 1:
        yield "CMakeLists.txt: no hs_module() line found"


def floors(table, room):
    """The room and everything below it."""
    seen, todo = set(), [room]
    while todo:
        r = todo.pop()
        if r not in seen:
            seen.add(r)
            todo.extend(table[r].uses if r in table else ())
    return seen


def linked_rooms(cmake, target):
    words = [w for t, w in LINK_LINE.findall(cmake) if t == target]
    return {w[3:] for w in " ".join(words).split() if w.startswith("hs_")}


def micro_room(cmake, table, name):
    """bench/micro/bench_ROOM.c measures that room; its helpers know only frames."""
    what = name.removeprefix("bench_")
    part = re.search(rf"^set\(micro_module_{what} (\w+)\)", cmake, re.MULTILINE)
    room = part.group(1) if part else what
    return room if room in table else "wire"


def place(rel, table, cmake):
    """(room or None, doors it may open, directory of its private headers)."""
    top, name = rel.parts[0], rel.stem
    module = layout.module_of(table, rel)
    if top in ("include", "src") or module and rel.is_relative_to(module.folder):
        is_private = "include" not in rel.parts
        return module.name, module.uses | {module.name}, is_private and module.folder
    if rel.is_relative_to("tests/unit/bench") or name.startswith("fuzz_bench_"):
        return None, floors(table, "daemon"), pathlib.PurePath("bench")
    if top == "bench" and rel.parts[1] == "micro":
        module = table[micro_room(cmake, table, name)]
    if top == "tests" or module:
        module = module or table["daemon"]
        plugins = {m.name for m in table.values() if m.path.parts[1:] == ("plugin",)}
        return None, floors(table, module.name) | plugins, module.folder
    doors = set()
    folder = rel.parts[1]
    for program in ["hearsay-bench"] if top == "bench" else [name, folder, f"hearsay-{folder}"]:
        for room in linked_rooms(cmake, program):
            doors |= floors(table, room)
    return None, doors, top == "bench" and pathlib.PurePath("bench")


def check_include(root, rel, table, where, kind, what, bad):
    room, doors, private = where
    if what.startswith("hearsay/"):
        target = layout.module_of(table, pathlib.PurePath("include", what))
        if target and room and target.path.parts[0] in set(layout.plugins(root)) - {rel.parts[1]}:
            bad.append(f"{room} may not include {what}, which belongs to the plug-in "
                       f"{target.path.parts[0]}; add a hook to hearsay/plugin.h")
        elif target is None or target.name not in doors:
            bad.append(f"{room or rel.name} may not include {what}: it does not use that module")
    elif kind == '"':
        places = [rel.parent] if "/" not in what else []
        places += [private] if private else []
        if rel.parts[0] == "tests":
            shared = [*rel.parents, pathlib.PurePath("tests/support")]
            places += [p for p in shared if p.parts and "/" not in what]
        if ".." in what or not any((root / p / what).exists() for p in places):
            bad.append(f"{what} is another module's private header")
    elif room is not None:
        for pattern, rooms in SYSTEM_ONLY_IN:
            if re.match(pattern, what) and room not in rooms:
                bad.append(f"<{what}> belongs in {', '.join(sorted(rooms))}, not in {room}")


def check_file(root, rel, table, cmake):
    bad = []
    if rel.parts[0] in ("include", "src") or rel.is_relative_to("tests/unit"):
        if not layout.module_of(table, rel) and not rel.is_relative_to("tests/unit/bench"):
            return [f"{rel}: belongs to no module (CMakeLists.txt has no hs_module() line for it)"]
    where = place(rel, table, cmake)
    for n, line in enumerate((root / rel).read_text().splitlines(), 1):
        m = INCLUDE.match(line)
        found = []
        if m:
            check_include(root, rel, table, where, m.group(1), m.group(2), found)
        bad += [f"{rel}:{n}: {text}" for text in found]
    return bad


def arrows(files):
    """Of each file, the others it calls, and by which function."""
    functions = {f.name: FUNCTION.findall(csource.strip(f.read_text())) for f in files}
    home = {name: f for f, found in functions.items() for static, name, _ in found if not static}
    calls = {f: {} for f in functions}
    for f, found in functions.items():
        own = {name for _, name, _ in found}
        for _, _, body in found:
            for word in WORD.findall(body):
                if word in home and word not in own:
                    calls[f][home[word]] = word
    return calls


def circle(files):
    """One of them, in words, or None."""
    calls = arrows(files)
    try:
        TopologicalSorter(calls).prepare()
    except CycleError as e:
        way = e.args[1][::-1]  # each is called by the one before it
        steps = [f"{a} calls {calls[a][b]}() of {b}" for a, b in zip(way, way[1:])]
        return ", ".join(steps)
    return None


def main(root):
    cmake = (root / "CMakeLists.txt").read_text()
    table = layout.read(root)
    bad = [*check_table(table), *core_layers.check(root, csource.strip),
           *reactor_layers.check(root, csource.strip)]
    for top in ("include", "src", "tests", "tools", "bench"):
        for path in sorted((root / top).rglob("*.[ch]")):
            bad += check_file(root, path.relative_to(root), table, cmake)
    groups = {str(module.folder): module.sources(root) for module in table.values()}
    groups["bench"] = sorted(f for f in root.glob("bench/**/*.c") if f.parent.name != "micro")
    for folder in [root / "bench/micro", *sorted(root.glob("tools/*/"))]:
        groups[folder.relative_to(root)] = sorted(folder.glob("*.c"))
    for folder, files in groups.items():
        names = [f.name for f in files]
        bad += [f"{folder}: two files are named {n}" for n in set(names) if names.count(n) > 1]
        found = circle(files)
        bad += [f"{folder}: files call each other in a circle: {found}"] if found else []
    for line in bad:
        print(line)
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ".")))
