"""Renders the reference pages whose whole content comes from the programs and their tables."""
import collections
import re
import subprocess

INTERNAL_METRIC = re.compile(r"hearsay_(core|net|owner|watch|admin)_")


def page(title, source, guide, lines):
    return "\n".join([f"# {title}", "", f"`tools/dev docs` generates this page from {source}.",
                      f"See also {guide}.", "", *lines]).rstrip() + "\n"


def table(head, rows):
    return ["| " + " | ".join(head) + " |", "|---" * len(head) + "|",
            *("| " + " | ".join(row) + " |" for row in rows), ""]


def problems(root):
    source = "include/hearsay/problems.def"
    text = (root / source).read_text()
    string = r'((?:\s*"[^"]*")+)'
    entries = re.findall(rf"^PROBLEM\(\w+,{string}, (\w+),{string},{string},{string}[,)]",
                         text, re.M)
    if len(entries) != text.count("\nPROBLEM("):
        raise ValueError(f"{source}: cannot parse every entry")
    rows = collections.defaultdict(list)
    for entry in entries:
        code, _, _, when, remedy = ("".join(re.findall(r'"([^"]*)"', part)) for part in entry)
        remedy = re.sub(r"(?<!\w)'(.*?)'", r"`\1`", remedy.replace("{node}", "NODE"))
        rows[entry[1]].append((f"`{code}`", when, remedy))
    lines = ["A report gives a narrower remedy if the node knows the cause.", ""]
    for severity, group in rows.items():
        lines += [f"## Severity `{severity.lower()}`", "",
                  *table(("Code", "Condition", "Remedy"), group)]
    return page("Problems", f"`{source}`", "[Health](health.md#problems)", lines)


def metric_families(listing):
    """For each family: its name, type, description, labels and field of INFO."""
    families = collections.defaultdict(list)
    for line in listing.splitlines():
        series, kind, description, source = line[2:-2].split(" | ")
        name, _, label = series.strip("`}").partition("{")
        families[name].append((kind, description, label, source))
    for name, rows in families.items():
        kind, description, label, source = rows[0]
        labels = source.removeprefix("labels: ") if source.startswith("labels: ") else ""
        if label:
            labels = label.partition("=")[0]
            values = ", ".join(row[2].split('"')[1] for row in rows)
            description += f" Values of `{labels}`: {values}."
        yield name, kind, description, labels, source if source[0] == "`" and not label else ""


def named_words(root):
    """The words of the alerts, the dashboards and the users' pages."""
    paths = [root / "deploy/prometheus-rules.yml", root / "deploy/grafana-dashboard.json",
             root / "docs/safety.md", *root.glob("docs/guides/*.md"),
             *root.glob("docs/reference/*.md")]
    return {re.sub(r"_(bucket|sum|count)$", "", word) for path in paths
            if path.name != "metrics.md" for word in re.findall(r"\w+", path.read_text())}


def metrics(root):
    # A metric belongs to the first section whose pattern matches its name.
    sections = {
        "Only guards, agents and monitors": r"hearsay_(guard|agent|monitor)_",
        "Only clusters with slots": r".*_(slots|epoch|shards|masters?|switches)(_|$)",
        "Internal counters": INTERNAL_METRIC,
        "Names of redis_exporter": "redis_",
        "Every node": r"(?!hearsay_(fleet|service|dns|consul)_)",
        "Fleets and service discovery": ""}
    named, rows = named_words(root), collections.defaultdict(list)
    listing = (root / "tests/golden/metrics.txt").read_text()
    for name, kind, description, labels, field in metric_families(listing):
        if INTERNAL_METRIC.match(name) and not {name, field.strip("`")} & named:
            continue
        title = next(title for title, pattern in sections.items() if re.match(pattern, name))
        series = f"{name}{{{labels}}}" if labels else name
        rows[title].append((f"`{series}`", kind, f"{description} Field: {field}." if field
                            else description))
    lines = ["""\
- Braces hold a metric's labels. *Field* names the same value in a command's reply, usually `INFO`.
- Metrics that redis_exporter also has keep its names, so existing dashboards still work.
- Of the internal counters (`hearsay_core_*`, `_net_*`, `_owner_*`, `_watch_*` and `_admin_*`), this
  page lists those that an alert, the Grafana dashboard or another page names. `/metrics` describes
  all of them in its `HELP` lines.
- `hearsay_guard_*` exist only on guards, `hearsay_agent_*` only on agents, and
  `hearsay_monitor_*` only with `monitor`.
- With `monitor`, the cluster's state, slots, nodes, size and current epoch describe the
  monitored cluster. Bus traffic and `redis_cluster_my_epoch` are the node's own.
- `CONFIG RESETSTAT` resets the counters that `CLUSTER INFO` and `INFO` also show.""", ""]
    for title in reversed(sections):
        lines += [f"## {title}", "", *table(("Metric", "Type", "Description"), rows[title])]
    return page("Metrics", "the tables in the source", "[Monitoring](../guides/monitoring.md)",
                lines)


def options_of(help_text):
    """The names and the description of each option."""
    listing = re.search(r"^Options:\n(.*?)\n\n", help_text, re.M | re.S)
    entries = re.split(r"\n(?=  -)", listing[1]) if listing else []
    return [re.split(r"\s{2,}", entry.strip(), maxsplit=1) for entry in entries]


def as_prose(text):
    text = re.sub(r"(?<!\w)'(.*?)'(?!\w)", r"`\1`", " ".join(text.split()))
    return re.sub(r"(?<![\w`-])--[a-z-]+", r"`\g<0>`", text)


def hearsayctl(program):
    """A section for each command, and one table of all options."""
    def help_of(*command):
        return subprocess.check_output([program, "help", *command], text=True)

    overview = help_of()
    terms = re.findall(r"^[A-Z]{4,} .*\n", overview.partition("Commands:")[0], re.M)
    lines = ["", "## Commands", "", as_prose("".join(terms)), ""]
    listing = re.search(r"^Commands:\n(.*?)\n\n", overview, re.M | re.S)[1]
    for name in re.findall(r"^  (?!help )(\w+)", listing, re.M):
        text = help_of(name)
        usage, about = text.split("\n\n")[:2]
        about = "".join(line for line in f"{about}\n".splitlines(True) if line not in terms)
        options = "".join(f" [{names.split(', ')[-1]}]" for names, _ in options_of(text))
        lines += [f"### {name}", "", f"    {usage.partition('[OPTION...] ')[2]}{options}", "",
                  as_prose(about), ""]
    rows = [(f"`{names}`", as_prose(about)) for names, about in options_of(overview)]
    return "\n".join([*lines, "## Options", "", *table(("Option", "Meaning"), rows)])
