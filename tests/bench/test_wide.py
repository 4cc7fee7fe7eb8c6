# test: group=waiting load=25 jobs=quick
"""`tools/dev bench wide` has a row for every command and route, and its verdict ignores noise."""
import random
import re
import subprocess

import lib
import wide
from lib.daemon import Node
from wide_rows import ROWS, UNTIMED


def as_map(reply: list) -> dict:
    return dict(zip(reply[::2], reply[1::2]))


def in_source(pattern: str, *folders: str) -> set[str]:
    return {found for folder in folders for path in (lib.ROOT / folder).glob("*.c")
            for found in re.findall(pattern, path.read_text())}


def requests() -> list[str]:
    """The timed requests. A row with several commands gives one request for each."""
    return [re.sub("^(GET|PUT) ", "HTTP ", request) for row in ROWS
            for request in (row.replace("; ", "\nRESP ") if row.startswith("RESP") else row)
            .splitlines()]


def is_for(request: str, feature: str) -> bool:
    if feature.startswith("DNS"):
        return request.startswith("DNS") and request.endswith("." + feature.split()[1])
    takes_name = re.search(r"\w/$", feature)
    return bool(re.match(re.escape(feature) + ("" if takes_name else "($|[ ?])"), request))


class Rows(lib.Case):
    def features(self) -> set[str]:
        """Commands come from the programs. No program lists its routes, so the source does."""
        commands = set()
        for name, reply in as_map(self.keep(Node()).start().call("COMMAND", "DOCS")).items():
            docs = as_map(reply)
            if "subcommands" in docs:
                commands |= {sub for sub in docs["subcommands"][::2] if not sub.endswith("|help")}
            elif not docs["summary"].startswith("A command on keys"):
                commands.add(name)
        usage = subprocess.check_output([lib.CTL, "--help"], text=True)
        verbs = re.findall(r"^  (\w+)", usage.split("Commands:")[1].split("Options:")[0], re.M)
        paths = in_source(r'"(/\w[\w/.-]*|/)"', "src/api/http", "src/discovery/consul")
        names = in_source(r'strip\(name, &n, "(\w+)"\)', "src/discovery/dns")
        return {*("RESP " + name.replace("|", " ").upper() for name in commands),
                *(f"hearsayctl {verb}" for verb in verbs), *(f"DNS {name}" for name in names),
                *(f"HTTP {path}" for path in paths - {"/v1/", "/v1/agent/"})}

    def test_every_feature_is_timed_or_has_a_reason(self) -> None:
        features, timed = self.features(), requests()
        excused = {f"{start} {word}" for group in UNTIMED.values()
                   for start, words in group.items() for word in words.split()}
        untimed = {f for f in features if not any(is_for(request, f) for request in timed)}
        self.assertEqual(untimed - excused, set(), "add a row to bench/scripts/wide_rows.py")
        self.assertEqual(excused - untimed, set(), "these reasons are out of date")
        self.assertEqual([r for r in timed if not any(is_for(r, f) for f in features)], [])


def run(ms: float, size: int = 100, client_ms: float = 0) -> list[wide.Sample]:
    return [wide.Sample(ms, ms, client_ms, size)] * 7


class Verdict(lib.Case):
    def test_a_cost_may_grow_with_its_reply(self) -> None:
        self.assertFalse(wide.is_steep(run(5), run(5)))
        self.assertFalse(wide.is_steep(run(5, 10**5), run(100, 10**6)))
        self.assertFalse(wide.is_steep(run(5, 10**6), run(6, 10**5)))

    def test_a_scan_for_a_short_reply_is_steep(self) -> None:
        self.assertTrue(wide.is_steep(run(0.5), run(4)))
        self.assertTrue(wide.is_steep(run(0.5, 20), run(4, 2000)))

    def test_a_quadratic_listing_is_steep(self) -> None:
        self.assertTrue(wide.is_steep(run(5, 10**5), run(500, 10**6)))

    def test_the_member_and_hearsayctl_do_not_hide_each_other(self) -> None:
        self.assertTrue(wide.is_steep(run(0.5, client_ms=9), run(4, client_ms=9)))
        self.assertTrue(wide.is_steep(run(9, client_ms=2), run(9, client_ms=15)))

    def test_noise_is_not_steep(self) -> None:
        """In the large fleet alone, every sample takes up to 2.5 times as long, a change falls
        into each, and five of seven are disturbed without limit."""
        prng = random.Random(1)
        for _ in range(1000):
            ms = 10 ** prng.uniform(-2, 2)
            large = [wide.Sample(1e6, ms * prng.uniform(1, 2.5) + prng.uniform(0, 1)
                                 + prng.uniform(0, 1000) * (k < 5), 0, 100) for k in range(7)]
            self.assertFalse(wide.is_steep(run(ms), large), large)

    def test_one_odd_sample_hides_no_scan(self) -> None:
        self.assertTrue(wide.is_steep(run(0.5)[1:] + run(50)[:1], run(4)[1:] + run(0.1)[:1]))


if __name__ == "__main__":
    lib.main()
