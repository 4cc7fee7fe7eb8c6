#!/usr/bin/env python3
# test: group=compute jobs=quick
"""The manual is sorted by the reader's job, and a job's page is complete."""
import re
import unittest

import lib
from lib import ROOT

DOCS = ROOT / "docs"
PARTS = ["Fleets", "Redis and Valkey", "Look up"]
# By page, the headings of its steps, its check, its undoing, and any limits of that job alone.
JOBS = {
    "install": ("Binary archive", "Check", "Undo"),
    "guides/first-hosts": ("Steps", "Check", "Undo"),
    "guides/upgrading": ("Steps", "Check", "Roll back"),
    "guides/join": ("Steps", "Check", "Undo", "Limits"),
    "guides/deployment": ("Ansible", "Check", "Undo", "Limits"),
    "guides/kubernetes": ("Steps", "Check", "Undo", "Limits"),
    "guides/security": ("Steps", "Check", "Undo", "Limits"),
    "guides/monitoring": ("Steps", "Check", "Undo", "Limits"),
    "guides/failover-guards": ("Steps", "Check", "Undo"),
    "guides/host-agents": ("Steps", "Check", "Undo", "Limits"),
    "guides/sidecar": ("Steps", "Check", "Undo"),
    # The steps of these jobs include their check and their way back.
    "guides/discovery": ("Replace a backend without failed requests", "A canary"),
    "guides/serf": ("Steps", "Check"),
    "guides/recovery": ("All hosts were down", "All seeds are lost"),
    "guides/consul": ("Move a running system", "What is not there"),
    # These jobs change nothing, so they need no way back.
    "guides/sizing": ("Choose the flags", "Your own load", "Check", "Thousands of hosts"),
    "guides/broadcast": ("A subscriber that reconnects", "Push with confirmation", "Limits"),
}
# The index leads to each of these commands in one step.
COMMANDS = ("hearsayctl keygen", "--join", "--service", "systemctl enable --now hearsayd@fleet",
            "ansible-playbook", "helm install", "--explain", "--mode check", "hearsayctl status",
            "prometheus-rules.yml", "hearsayctl drain", "hearsayctl keys", "hearsayctl leave",
            "systemctl restart hearsayd@fleet", "requirepass")
FLAGS_OF_A_LARGE_FLEET = ("availability-zone", "cluster-node-timeout", "cluster-nodes-max",
                          "broadcast-linger",
                          "fleet-change-rate", "fleet-hold-down", "fleet-reap-after",
                          "fleet-tolerate-failed", "gossip-interval", "reactors",
                          "service-hold-time", "tcp-backlog")


def headings(text):
    return re.findall(r"^## (.*)", text, re.M)


def fleets_path():
    """The guides that the index lists for a fleet."""
    index = (DOCS / "README.md").read_text().partition("## Redis and Valkey")[0]
    return sorted(set(re.findall(r"]\((guides/[^)#]+)", index)))


class Outline(unittest.TestCase):
    def test_the_index_has_two_paths_and_then_the_reference(self):
        self.assertEqual(headings((DOCS / "README.md").read_text()), PARTS)

    def test_a_jobs_page_has_the_outcome_and_then_its_parts_in_order(self):
        for name, parts in JOBS.items():
            text = (DOCS / f"{name}.md").read_text()
            self.assertRegex(text, r"\A# .*\n\n\w", name)
            self.assertEqual([title for title in headings(text) if title in parts], list(parts))

    def test_the_readme_links_to_each_job(self):
        readme = (ROOT / "README.md").read_text()
        pages = (*JOBS, "choosing", "safety", "guides/troubleshooting", "reference/promises")
        self.assertEqual([name for name in pages if f"](docs/{name}.md)" not in readme], [])

    def test_a_fleets_operator_finds_a_command_for_each_task(self):
        text = "".join((DOCS / name).read_text() for name in fleets_path())
        self.assertEqual([command for command in COMMANDS if command not in text], [])

    def test_a_fleets_operator_meets_no_slots_or_guards(self):
        self.assertEqual([name for name in fleets_path()
                          if re.search(r"(?i)\b(slot|guard)s?\b", (DOCS / name).read_text())], [])

    def test_the_losses_of_messages_are_ordered_by_their_signal(self):
        self.assertEqual(re.findall(r"^#### (.*)", (DOCS / "safety.md").read_text(), re.M),
                         ["An error", "A close", "`+missed`", "No signal"])

    def test_troubleshooting_starts_from_the_symptom(self):
        for name in "troubleshooting", "slots", "failover-guards":
            self.assertNotIn("\n| Cause |", (DOCS / f"guides/{name}.md").read_text())

    def test_each_flag_of_a_large_fleet_has_a_row_in_the_tuning_guide(self):
        rows = re.findall(r"^\| `([a-z-]+)`", (DOCS / "guides/tuning.md").read_text(), re.M)
        self.assertEqual([flag for flag in FLAGS_OF_A_LARGE_FLEET if flag not in rows], [])


if __name__ == "__main__":
    lib.main()
