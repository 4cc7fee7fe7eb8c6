"""The modules of the source tree, as the hs_module() lines of the CMake files declare them."""
import re
from dataclasses import dataclass
from pathlib import Path, PurePath

MODULE_LINE = re.compile(r"^hs_module\(\s*([a-z_/]+)([^)]*)\)", re.MULTILINE)

# What each folder of src may use besides itself: whole folders, or single modules.
FOLDER_USES = {
    "base": "",
    "sync": "base",
    "format": "base",
    "services": "base sync format",
    "host": "base format",
    "conf": "base format services",
    "tls": "base sync format conf",
    "client": "base format tls",
    "gossip": "base sync format services conf tls",
    "status": "base sync format services conf tls gossip/published gossip/link_facts",
    "api": "base sync format services conf tls gossip status",
    "plugin": "api",
    "discovery": "base sync format services conf gossip/published plugin",
    "failover": "base sync format conf tls client gossip/published status plugin",
    "sim": "base format services gossip",
}


@dataclass(frozen=True)
class Module:
    name: str
    path: PurePath  # below tests/unit, and usually below src
    folder: PurePath  # of its sources
    headers: frozenset[str]
    uses: frozenset[str]

    def may_use(self, other: "Module") -> bool:
        """Whether the folders' order allows the dependency."""
        folder = self.path.parts[0]
        allowed = [folder, *FOLDER_USES.get(folder, "").split()]
        return any(other.path.is_relative_to(path) for path in allowed)

    def sources(self, root: Path) -> list[Path]:
        return sorted((root / self.folder).rglob("*.c"))


def plugins(root: Path) -> list[str]:
    """The folders of src that are plug-ins."""
    return sorted(path.parent.name for path in root.glob("src/*/modules.cmake"))


def include_dirs(root: Path) -> list[str]:
    return ["include", *(f"src/{name}/include" for name in plugins(root))]


def words_after(keyword: str, text: str) -> frozenset[str]:
    found = re.search(rf"\b{keyword}\b([a-z_\s]*)", text)
    return frozenset(found[1].split() if found else ())


def read(root: Path) -> dict[str, Module]:
    """The modules by name, in their order. The daemon comes last and uses all but the plug-ins."""
    modules: dict[str, Module] = {}
    folders = plugins(root)
    files = ["CMakeLists.txt", *(f"src/{name}/modules.cmake" for name in folders)]
    for path, rest in MODULE_LINE.findall("\n".join((root / f).read_text() for f in files)):
        name = PurePath(path.removesuffix("/plugin")).name
        headers = words_after("HEADERS", rest) or frozenset([name])
        folder = re.search(r"\bFOLDER\s+(\S+)", rest)
        home = PurePath(folder[1]) if folder else PurePath("src", path)
        modules[name] = Module(name, PurePath(path), home, headers, words_after("USES", rest))
    server = frozenset(m.name for m in modules.values() if m.path.parts[0] not in folders)
    modules["daemon"] = Module("daemon", PurePath("daemon"), PurePath("src/daemon"),
                               frozenset(), server)
    return modules


def module_of(modules: dict[str, Module], file: PurePath) -> Module | None:
    """The module of a source file, public header, unit test or fuzz target."""
    for module in sorted(modules.values(), key=lambda m: -len(m.name)):
        if (file.is_relative_to(module.folder)
                or file.is_relative_to("tests/unit" / module.path)
                or "include" in file.parts and file.stem in module.headers
                or file.is_relative_to("tests")
                and not file.is_relative_to("tests/unit")
                and re.match(rf"(fuzz_)?{module.name}_", file.name)):
            return module
    return None
