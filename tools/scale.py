#!/usr/bin/env python3
"""Large clusters as evidence: runs them, and writes docs/reference/scale.md from what came of it.

    scale.py sim [NODES[:STEADY_S[:NODE_TIMEOUT_S]]...]   in virtual time
    scale.py full [NODES[:STEADY_S[:NODE_TIMEOUT_S]]...]  the same with cluster-mesh full
    scale.py real KIND [NODES[:NODE_TIMEOUT_S]]   real processes (hearsay or redis) on loopback
    scale.py take FILE                         what tests/interop/scale.py wrote elsewhere
    scale.py page                              the page and its plots again, from what is there

Every run's figures are a line of docs/reference/scale/runs.jsonl; a run replaces the line of an
earlier one of its kind, size and node timeout. The page and its plots are made from these
lines alone.
"""
import json
import math
import os
import pathlib
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
SIM = pathlib.Path(os.environ.get("HS_SIM", ROOT / "build" / "hearsay-sim"))
OUT = ROOT / "build" / "scale"
DATA = ROOT / "docs/reference/scale" / "runs.jsonl"
PAGE = ROOT / "docs/reference/scale.md"
PLOTS = ROOT / "docs/reference/scale"
SIZES = tuple(f"{nodes}:60:{timeout_s}" for nodes in (100, 300, 1000, 2000, 5000)
              for timeout_s in (15, 1))
FORM_S = 60  # by then a cluster has formed and settled
CRASH_S = 8  # of virtual time after a kill; vanished hosts get two node timeouts more
# Of so many nodes there is no room for a copy: they see one fault after the other, and
# have so long to be whole again in between.
ONCE_FROM = 5000
HEAL_S = 20
TIMEOUT_S = 15
FAULTS = ("one", "10 %", "33 %", "50 % less one")
SILENT = "33 %, hosts vanish"
REAL_FAULTS = (*FAULTS[:3], SILENT)  # more of them would leave no master that has all its replicas


def masters_of(nodes):
    return max(3, nodes // 3)


def victims(masters):
    """How many masters each of FAULTS kills. The last leaves the smallest majority."""
    return (1, max(1, round(masters * 0.1)), round(masters * 0.33), masters - masters // 2 - 1)


def faults_to_play(masters, timeout_s):
    """(name, what happens, to how many masters); a third of them where time-outs are short."""
    killed = list(zip(FAULTS, ["kill"] * len(FAULTS), victims(masters)))
    third = killed[FAULTS.index("33 %")]
    return [*(killed if timeout_s == TIMEOUT_S else [third]), (SILENT, "unplug", third[2])]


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


def thinned(points, n=200):
    """A curve of n points at most, each the mean of its span."""
    step = max(1, math.ceil(len(points) / n))
    cut = [points[i:i + step] for i in range(0, len(points), step)]
    return [[round(sum(p[0] for p in c) / len(c), 1), round(sum(p[1] for p in c) / len(c), 2)]
            for c in cut]


def curve(out, nodes, until_s):
    points, before = [], 0
    for s in out["samples"]:
        if s[0] <= until_s * 1000 and s[0] > before:
            points.append([s[0] / 1000, s[1] / nodes / (s[0] - before) * 1000])
        before = s[0]
    return thinned(points)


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
    masters = masters_of(nodes)
    end_s = FORM_S + steady_s
    faults = faults_to_play(masters, timeout_s)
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
            "faults": faults, "curve": curve(out, nodes, FORM_S),
            "date": time.strftime("%Y-%m-%d"), **cost}


def run_real(kind, nodes, timeout_s=TIMEOUT_S):
    path = OUT / f"{kind}-{nodes}-{timeout_s}.json"
    OUT.mkdir(parents=True, exist_ok=True)
    env = dict(os.environ)
    env.setdefault("HS_PORTS", "12000-14000")  # bus ports stay below the ephemeral ones
    faults = [f"stop:{n}" if name == SILENT else str(n)
              for name, _, n in faults_to_play(masters_of(nodes), timeout_s) if name in REAL_FAULTS]
    subprocess.run([sys.executable, str(ROOT / "tests" / "interop" / "scale.py"), kind, str(nodes),
                    str(timeout_s), str(path), *faults], check=True, env=env)
    take_real(path)


def take_real(path):
    run = json.loads(pathlib.Path(path).read_text())
    names = [name for name, _, _ in faults_to_play(masters_of(run["nodes"]), key_of(run)[2])
             if name in REAL_FAULTS]
    for fault, name in zip(run["faults"], names):
        fault["fault"] = name
        fault.setdefault("all_fail_s")  # it was not seen
    keep({**run, "date": time.strftime("%Y-%m-%d")})


# ---- the page ----

def number(value, form="{:.1f}"):
    return "-" if value is None else form.format(value)


def table(head, rows):
    lines = ["| " + " | ".join(head) + " |", "|" + "---|" * len(head)]
    return "\n".join(lines + ["| " + " | ".join(row) + " |" for row in rows])


def full_mesh_of(runs, size):
    """The run of this (nodes, node timeout) with cluster-mesh full; {} if there is none."""
    return next((r for r in runs if key_of(r) == ("full", *size)), {})


def steady_table(runs):
    """A row for every size that either mesh was measured at."""
    rows = []
    sims = {key_of(r)[1:]: r for r in runs if r["kind"] == "sim"}
    for size in sorted({key_of(r)[1:] for r in runs if r["kind"] in ("sim", "full")}):
        r, full = sims.get(size), full_mesh_of(runs, size)
        sparse = ["-"] * 5 if r is None else [
            number(r["joined_s"]), f"{r['links_per_node']:.0f} ({r['links_max']})",
            number(r["messages_node_s"]), number(r["bytes_node_s"] / 1000, "{:.2f}"),
            str(r["false_fails"])]
        rows.append([f"{size[0]:,}", str(size[1]), *sparse, number(full.get("joined_s")),
                     number(full["bytes_node_s"] / 1000 if full else None)])
    return table(["nodes", "node timeout, s", "formed after, s", "links per node (most)",
                  "messages/s per node", "kB/s per node", "false FAILs",
                  "full mesh: formed after, s", "full mesh: kB/s per node"], rows)


def fault_table(runs, sims):
    rows = []
    for r in sims:
        full = {f["fault"]: f for f in full_mesh_of(runs, key_of(r)[1:]).get("faults", [])}
        for row, f in zip(fault_rows(r, ""), r["faults"]):
            if key_of(r)[2] != TIMEOUT_S or f["fault"] not in ("33 %", SILENT):
                continue
            other = full.get(f["fault"], {})
            rows.append([*row[1:], number(other.get("all_fail_s")), number(other.get("all_ok_s"))])
    return table([*FAULT_HEAD[1:], "full mesh: FAIL on all nodes", "full mesh: converged"], rows)


def fault_rows(r, who):
    return [[who, f"{r['nodes']:,}", str(key_of(r)[2]), f"{f['fault']} ({f['killed']})",
             number(f["first_fail_s"]),
             number(f["all_fail_s"]), number(f.get("last_won_s")), number(f["all_ok_s"]),
             str(f["false_fails"])] for f in r["faults"]]


FAULT_HEAD = ["", "nodes", "node timeout, s", "masters killed", "first FAIL",
              "FAIL on all nodes", "last election won", "converged", "false FAILs"]


def apart(kind, run, sim, key):
    """How far a hearsayd's figure is from the simulated one."""
    if kind != "hearsay" or run.get(key) is None or sim.get(key) is None:
        return "-"
    return f"{100 * (run[key] / sim[key] - 1):+.0f} %"


def real_table(runs):
    """Real processes in a full mesh, beside the simulated full mesh."""
    runs = [r for r in runs if r["kind"] != "sim"]
    sims = {key_of(r)[1:]: r for r in runs if r["kind"] == "full"}
    shown = {key_of(r)[1:] for r in runs if r["kind"] != "full"} & set(sims)
    rows, faults = [], []
    for r in sorted(runs, key=lambda r: (key_of(r)[1:], r["kind"])):
        if key_of(r)[1:] not in shown:
            continue
        sim = sims[key_of(r)[1:]]
        bytes_s = r.get("wire_bytes_node_s", r.get("bytes_node_s"))
        rows.append([r["kind"], f"{r['nodes']:,}", str(key_of(r)[2]), number(r["joined_s"]),
                     number(r.get("agree_after_replicate_s")), number(r["messages_node_s"]),
                     apart(r["kind"], r, sim, "messages_node_s"),
                     number(bytes_s and bytes_s / 1000), number(r.get("load"), "{:.0f}")])
        simulated = {f["fault"]: f for f in sim["faults"]}
        faults += [[*x, apart(r["kind"], f, simulated[f["fault"]], "all_fail_s"),
                    number(f.get("load"), "{:.0f}")]
                   for x, f in zip(fault_rows(r, r["kind"]), r["faults"])
                   if f["fault"] in simulated and r["kind"] != "full"]
    return (table(["", "nodes", "node timeout, s", "formed after, s",
                   "part after REPLICATE, s", "messages/s per node", "difference from simulation",
                   "kB/s per node", "load average"], rows) + "\n\n"
            + table([*FAULT_HEAD, "FAIL on all nodes, difference from simulation", "load average"],
                    faults))


def plot(path, title, unit, series, marks=False):
    """Lines over a common axis, as an SVG that needs nothing else. series: {name: points}."""
    width, height, left, top = 720, 300, 60, 30
    colours = ("#0b62a4", "#c2410c", "#15803d", "#7c3aed", "#a16207")
    xs = [p[0] for points in series.values() for p in points]
    ys = [p[1] for points in series.values() for p in points]
    x_max, y_max = max(xs), max(ys) * 1.1

    def at(p):
        return (left + (width - left - 10) * p[0] / x_max,
                height - 30 - (height - 30 - top) * p[1] / y_max)

    svg = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" '
           'font-family="sans-serif" font-size="11">',
           f'<rect width="{width}" height="{height}" fill="#fff"/>',
           f'<text x="{left}" y="16" font-size="13">{title}</text>',
           f'<path d="M{left} {top}V{height - 30}H{width - 10}" fill="none" stroke="#888"/>']
    for k in range(1, 5):
        y, x = at([0, y_max * k / 4])[1], at([x_max * k / 4, 0])[0]
        svg.append(f'<text x="{left - 6}" y="{y + 4:.0f}" text-anchor="end">'
                   f'{y_max * k / 4:.3g}</text>')
        svg.append(f'<text x="{x:.0f}" y="{height - 14}" text-anchor="end">'
                   f'{x_max * k / 4:.4g} {unit}</text>')
    for k, (name, points) in enumerate(series.items()):
        colour = colours[k % len(colours)]
        line = " ".join("{:.1f},{:.1f}".format(*at(p)) for p in points)
        svg.append(f'<polyline points="{line}" fill="none" stroke="{colour}"/>')
        if marks:
            svg += ['<circle cx="{:.1f}" cy="{:.1f}" r="3" fill="{}"/>'.format(*at(p), colour)
                    for p in points]
        svg.append(f'<text x="{width - 12}" y="{top + 14 * k}" text-anchor="end" '
                   f'fill="{colour}">{name}</text>')
    path.write_text("\n".join(svg) + "\n</svg>\n")


def plots(sims):
    plot(PLOTS / "messages.svg", "messages per node and second while a cluster forms", "s",
         {f"{r['nodes']:,} nodes": r["curve"] for r in sims})
    well = {}
    for name in FAULTS:
        points = [[r["nodes"], f["all_ok_s"]] for r in sims for f in r["faults"]
                  if f["fault"] == name and f["all_ok_s"] is not None]
        if points:
            well[f"{name} dead"] = points
    plot(PLOTS / "well.svg", "seconds until the cluster has converged", "nodes", well, marks=True)


def page():
    runs = load()
    sims = [r for r in runs if r["kind"] == "sim"]
    if not sims:
        sys.exit("scale.py: no simulated run yet; `tools/dev sim --scale` makes them")
    plots([r for r in sims if key_of(r)[2] == TIMEOUT_S])
    text = PAGE.read_text()
    for name, body in (("steady", steady_table(runs)),
                       ("faults", fault_table(runs, sims)),
                       ("real", real_table(runs))):
        begin, end = f"<!-- {name} -->", f"<!-- end {name} -->"
        head, rest = text.split(begin)
        text = head + begin + "\n\n" + body + "\n\n" + end + rest.split(end)[1]
    PAGE.write_text(text)
    print(f"{PAGE.relative_to(ROOT)} and its plots are renewed from {len(runs)} runs")


def main():
    args = sys.argv[1:]
    if args[:1] in (["sim"], ["full"]):
        for size in args[1:] or SIZES:
            nodes, *given = map(int, size.split(":"))
            run_sim(args[0], nodes, *given, *(60, TIMEOUT_S)[len(given):])
    elif args[:1] == ["real"] and len(args) in (2, 3) and args[1] in ("hearsay", "redis"):
        run_real(args[1], *map(int, args[2].split(":") if len(args) == 3 else [100]))
    elif args[:1] == ["take"] and len(args) == 2:
        take_real(args[1])
    elif args != ["page"]:
        sys.exit(__doc__)
    page()


if __name__ == "__main__":
    main()
