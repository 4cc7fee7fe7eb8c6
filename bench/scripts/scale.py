#!/usr/bin/env python3
"""Large clusters as evidence: runs them, and writes a table of docs/reference/measurements.md.

    scale.py sim [NODES[:STEADY_S[:NODE_TIMEOUT_S]]...]   in virtual time
    scale.py full [NODES[:STEADY_S[:NODE_TIMEOUT_S]]...]  the same with cluster-mesh full
    scale.py pairs [NODES[:STEADY_S[:NODE_TIMEOUT_S]]...] the same with one replica per master
    scale.py page                              the table again, from what is there

Every run's figures are a line of docs/reference/scale/runs.jsonl; a run replaces the line of an
earlier one of its kind, size and node timeout. The table is made from these lines alone.
"""
import json
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
import published

SIM = pathlib.Path(os.environ.get("HS_SIM", ROOT / "build" / "hearsay-sim"))
OUT = ROOT / "build" / "scale"
DATA = ROOT / "docs/reference/scale" / "runs.jsonl"
PAGE = ROOT / "docs/reference/measurements.md"
SIZES = tuple(f"{nodes}:60:{timeout_s}" for nodes in (100, 300, 1000, 2000, 5000)
              for timeout_s in (15, 1))
FORM_S = 60  # by then a cluster has formed and settled
CRASH_S = 8  # of virtual time after a kill; vanished hosts get two node timeouts more
# Of so many nodes there is no room for a copy: they see one fault after the other, and
# have so long to be whole again in between.
ONCE_FROM = 3000
HEAL_S = 20
TIMEOUT_S = 15
FAULTS = ("one", "10 %", "33 %", "50 % less one")
SILENT = "33 %, hosts vanish"
TABLE = "simulated-clusters"
PAIRS_SIZES = ("2000",)  # the size for which Valkey publishes its recovery times


def masters_of(nodes):
    return max(3, nodes // 3)


def victims(masters):
    """How many masters each of FAULTS kills. The last leaves the smallest majority."""
    return (1, max(1, round(masters * 0.1)), round(masters * 0.33), masters - masters // 2 - 1)


def faults_to_play(kind: str, nodes: int, masters: int,
                   timeout_s: int) -> list[tuple[str, str, int]]:
    """(name, what happens, to how many masters). Costly runs lose only a third of the masters."""
    one, _, third, most = killed = list(zip(FAULTS, ["kill"] * len(FAULTS), victims(masters)))
    if kind == "pairs":
        return [one, third, most, (f"{most[0]}, hosts vanish", "unplug", most[2])]
    is_costly = timeout_s != TIMEOUT_S or nodes >= ONCE_FROM
    return [*([third] if is_costly else killed), (SILENT, "unplug", third[2])]


def key_of(run):
    return run["kind"], run["nodes"], run.get("timeout_s", TIMEOUT_S)


# ---- runs ----

def keep(run):
    """Puts a run in the place of the one it repeats."""
    runs = [r for r in load() if key_of(r) != key_of(run)]
    runs.append(run)
    runs.sort(key=key_of)
    DATA.parent.mkdir(exist_ok=True)
    DATA.write_text("".join(json.dumps(r, sort_keys=True) + "\n" for r in runs))


def load():
    return [json.loads(x) for x in DATA.read_text().splitlines()] if DATA.exists() else []


def rate(samples, key, begin_ms, end_ms, nodes):
    total = sum(s[key] for s in samples if begin_ms < s[0] <= end_ms)
    return total / nodes / (end_ms - begin_ms) * 1000


def since(out, key):
    return None if out[key] < 0 else (out[key] - out["fault_ms"]) / 1000


def fault_of(path, name, killed):
    out = json.loads(path.read_text())
    return {"fault": name, "killed": killed, "first_fail_s": since(out, "first_fail_ms"),
            "all_fail_s": since(out, "all_fail_ms"), "last_won_s": since(out, "last_won_ms"),
            "all_ok_s": since(out, "all_ok_ms"), "elections": out["elections_won"],
            "false_fails": out["false_fails"], "links_peak": out["links_peak"]}


def stories(faults, at, timeout_s, in_turn):
    """One continuation per fault. In turn, each starts by restarting the previous victims."""
    for k, (_, verb, n) in enumerate(faults):
        heal = ""
        if in_turn and k > 0:
            heal = f"at {at + 1}s heal; "
            at += HEAL_S
        end = at + CRASH_S + (2 * timeout_s if verb == "unplug" else 0)
        # A continuation ends one second after its last expectation.
        yield f"{heal}at {at}s {verb} {n} masters; at {end}s expect no false failures"
        at = end if in_turn else at


def run_sim(kind, nodes, steady_s, timeout_s):
    """One process: it forms the cluster and lets it be. The last fault goes on from there
    in it, those before each in a copy of it; a very large cluster has them in turn."""
    masters = nodes // 2 if kind == "pairs" else masters_of(nodes)
    end_s = FORM_S + steady_s
    faults = faults_to_play(kind, nodes, masters, timeout_s)
    path = OUT / f"{kind}-{nodes}-{timeout_s}.json"
    command = [str(SIM), "--nodes", str(nodes), "--masters", str(masters), "--for",
               f"{end_s}s", "--node-timeout", str(timeout_s * 1000), "--json", str(path)]
    if kind == "full":
        command += ["--story", "full 100%"]
    if nodes >= ONCE_FROM:
        command.append("--in-turn")
    for story in stories(faults, end_s, timeout_s, nodes >= ONCE_FROM):
        command += ["--then", story]
    OUT.mkdir(parents=True, exist_ok=True)
    print(" ".join(command[:8]), flush=True)
    run = subprocess.Popen(command)
    _, status, used = os.wait4(run.pid, 0)  # of this run alone, with its copies
    run.returncode = os.waitstatus_to_exitcode(status)
    if run.returncode != 0:
        raise subprocess.CalledProcessError(run.returncode, command)
    out = json.loads(path.read_text())
    seen = [fault_of(pathlib.Path(f"{path}.{k + 1}"), name, n)
            for k, (name, _, n) in enumerate(faults)]
    keep(summary(nodes, masters, steady_s, out, seen,
                 {"kind": kind, "timeout_s": timeout_s, "cpu_s": used.ru_utime,
                  "rss_mb": used.ru_maxrss / 1024}))


def summary(nodes, masters, steady_s, out, faults, cost):
    """What is kept of a run."""
    end_s = FORM_S + steady_s
    return {"nodes": nodes, "masters": masters, "hash": out["hash"],
            "joined_s": None if out["joined_ms"] < 0 else out["joined_ms"] / 1000,
            "steady_s": steady_s, "false_fails": out["false_fails"],
            "messages_node_s": rate(out["samples"], 1, FORM_S * 1000, end_s * 1000, nodes),
            "bytes_node_s": rate(out["samples"], 2, FORM_S * 1000, end_s * 1000, nodes),
            "links_per_node": out["links_per_node"], "links_max": out["links_max"],
            "first_wall_s": out["wall_s"], "virtual_s": end_s, "messages": out["messages"],
            "faults": faults,
            **cost}


# ---- the page ----

def number(value, form="{:.1f}"):
    return "-" if value is None else form.format(value)


def table(head, rows):
    lines = ["| " + " | ".join(head) + " |", "|" + "---|" * len(head)]
    return "\n".join(lines + ["| " + " | ".join(row) + " |" for row in rows])


def row_of(run):
    recovered = {f["fault"]: f["all_ok_s"] for f in run["faults"]}
    bytes_s = run["bytes_node_s"]
    false_fails = run.get("false_fails", 0) + sum(f["false_fails"] for f in run["faults"])
    return [f"{run['nodes']:,}", str(key_of(run)[2]), number(run["joined_s"]),
            number(bytes_s and bytes_s / 1000, "{:.2f}"), number(recovered.get("33 %")),
            number(recovered.get(SILENT)), str(false_fails)]


def pairs_table(runs: list[dict]) -> str:
    head = ["Masters and replicas", "Masters lost", "Fault", "First FAIL, s", "Recovery, s",
            "Living nodes marked FAIL"]
    return table(head, [[f"{run['masters']:,} each", str(f["killed"]),
                         "lost hosts" if "vanish" in f["fault"] else "crashes",
                         number(f["first_fail_s"]), number(f["all_ok_s"]), str(f["false_fails"])]
                        for run in runs if run["kind"] == "pairs" for f in run["faults"]])


def page():
    """Prints every run, and writes the simulated runs of the default mesh to the page."""
    runs = load()
    head = ["Nodes", "Node timeout, s", "Formed, s", "Idle kB/s per node",
            "Recovery from crashes, s", "Recovery from lost hosts, s", "Living nodes marked FAIL"]
    print(table(["Kind", *head], [[r["kind"], *row_of(r)] for r in runs]))
    if any(r["kind"] == "pairs" for r in runs):
        print(pairs_table(runs))
    rows = [row_of(r) for r in runs if r["kind"] == "sim"]
    if not rows:
        sys.exit("scale.py: no simulated run yet; `tools/dev sim --scale` makes them")
    published.replace(PAGE, TABLE, table(head, rows))
    print(f"Wrote {len(rows)} rows to {PAGE.relative_to(ROOT)}")


def main():
    args = sys.argv[1:]
    if args[:1] in (["sim"], ["full"], ["pairs"]):
        for size in args[1:] or (PAIRS_SIZES if args[0] == "pairs" else SIZES):
            nodes, *given = map(int, size.split(":"))
            run_sim(args[0], nodes, *given, *(60, TIMEOUT_S)[len(given):])
    elif args != ["page"]:
        sys.exit(__doc__)
    page()
    if args[0] == "sim":
        published.record(PAGE, TABLE)


if __name__ == "__main__":
    main()
