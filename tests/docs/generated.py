"""Renders the reference pages whose whole content comes from the programs and their tables."""
import collections
import re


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
    entries = re.findall(rf"^PROBLEM\(\w+,{string}, (\w+),{string},{string},{string}\)", text, re.M)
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


def alert_row(rule):
    def field(name):
        return re.search(rf'^ +{name}: "(.*)"$', rule, re.M)[1]

    name = rule.split()[0]
    summary = re.sub(r"\{\{ \$labels\.(\w+) }}", r"*\1*", field("summary"))
    return (f"[`{name}`](../{field('docs').removeprefix('docs/')})",
            re.search(r"severity: (\w+)", rule)[1], re.sub(r"\{\{ \$value.*?}}", "*N*", summary))


def alerts(root):
    rules = "deploy/prometheus-rules.yml"
    titles = {"hearsay": "Nodes, slots and guards", "hearsay-fleet": "Fleets"}
    lines = ["Each name links to the alert's page, and the alert's annotation `runbook` has the "
             "remedy.", "A fleet needs both groups: the first group's alerts about a node's "
             "process, disk, services and", "messages also fire on its members.", ""]
    for group in (root / rules).read_text().split("\n  - name: ")[1:]:
        lines += [f"## {titles[group.split()[0]]}", "", *table(
            ("Alert", "Severity", "Summary"), map(alert_row, group.split("- alert: ")[1:]))]
    return page("Alerts", f"`{rules}`", "[Monitoring](../guides/monitoring.md)", lines)


def ctl_commands(help_text):
    """The table of hearsayctl's commands."""
    listed = re.search(r"^Commands:\n((?:  .*\n)+)", help_text, re.M)[1].replace("|", "\\|")
    rows = (re.split(r"  +", line.strip(), maxsplit=1) for line in listed.splitlines())
    return "\n".join(table(("Command", "Purpose"), ((f"`{use}`", what) for use, what in rows)))


def as_map(reply):
    return dict(zip(reply[::2], reply[1::2]))


def quoted(names):
    return ", ".join(f"`{name.rpartition('|')[2].upper()}`" for name in sorted(names))


def command_list(node):
    answered, redirected = collections.defaultdict(list), collections.defaultdict(list)
    containers = {}
    for name, reply in as_map(node.call("COMMAND", "DOCS")).items():
        docs = as_map(reply)
        if "subcommands" in docs:
            containers[quoted([name])] = as_map(docs["subcommands"])
        else:
            has_keys = docs["summary"].startswith("A command on keys")
            (redirected if has_keys else answered)[docs["group"]].append(name)
    lines = []
    for title, head, groups in (
            ("Commands with subcommands", ("Command", "Subcommands"), containers),
            ("Commands that hearsayd answers", ("Group", "Commands"), answered),
            ("Commands that hearsayd redirects", ("Group", "Commands"), redirected)):
        lines += [f"## {title}", "",
                  *table(head, [(key, quoted(groups[key])) for key in sorted(groups)])]
    return page("Command list", "hearsayd's `COMMAND DOCS`", "[Commands](commands.md)", lines)
