#!/usr/bin/env python3
# test: group=waiting load=35 jobs=quick,asan-nightly,tsan-nightly
# may skip: a sanitizer's memory is not the program's
"""What --explain predicts is what a node uses."""

import json
import pathlib
import re
import subprocess
import unittest

import lib
from lib.daemon import HEARSAYD, Node, limit_files

PEERS = 1000


def number(pattern, text):
    return float(re.search(pattern + r" +(?:about )?([\d.]+)", text)[1])


def explain(*options):
    return subprocess.check_output([HEARSAYD, "--explain", *options], text=True)


class Explain(lib.Case):
    def test_the_sparse_mesh_is_predicted_as_simulated(self):
        predicted = explain("--nodes", "64", "--cluster-node-timeout", "2000")
        simulated = subprocess.check_output(
            [lib.BUILD / "hearsay-sim", "--story",
             "nodes 64; masters 21; timeout 2s; for 40s; at 35s unplug 1 masters"], text=True)
        for ours, theirs in (("heartbeats per second", "per node and second"),
                             ("links to other nodes", "links per node"),
                             ("a silent node is FAIL after", "FAIL everywhere after")):
            expected = number(theirs, simulated)
            self.assertAlmostEqual(number(ours, predicted), expected, delta=expected / 4, msg=ours)

    def test_the_share_of_gossip_sets_the_length_of_a_message(self):
        for percent, entries in ((1, 3), (10, 20), (50, 100), (100, 198)):
            predicted = explain("--nodes", "200", "--cluster-message-gossip-perc", str(percent))
            self.assertEqual(number("gossip entries per message", predicted), entries)
            self.assertEqual(number("bytes per ping or pong", predicted), 2304 + 104 * entries)

    def test_a_fleet_is_predicted_as_simulated(self):
        predicted = number("a silent node is FAIL after",
                           explain("--nodes", "30", "--fleet", "prod"))
        early, late = (20 + factor * predicted for factor in (0.75, 1.3))
        subprocess.run(
            [lib.BUILD / "hearsay-sim", "--quiet", "--story",
             f"nodes 30; fleet 1h; timeout 3s; at 20s blame 9; unplug 9; "
             f"at {early * 1000:.0f}ms expect changes below 1; "
             f"at {late * 1000:.0f}ms expect listed"],
            check=True)

    def test_a_fleets_links_and_crashes_are_predicted_as_simulated(self):
        predicted = explain("--fleet", "test", "--nodes", "60")
        simulated = subprocess.check_output(
            [lib.BUILD / "hearsay-sim", "--story",
             "nodes 60; fleet 1h; timeout 3s; for 200s; at 190s kill 7"], text=True)
        for ours, theirs in (("heartbeats per second", "per node and second"),
                             ("links to other nodes", "links per node"),
                             ("a crash is FAIL after", "first FAIL after")):
            expected = number(theirs, simulated)
            self.assertAlmostEqual(number(ours, predicted), expected, delta=expected / 4, msg=ours)

    @unittest.skipIf(lib.SANITIZED, "a sanitizer's memory is not the program's")
    def test_a_fleets_memory_and_traffic_are_within_a_quarter_of_the_load_tools(self):
        for peers, services in (500, 1), (4000, 8):
            load = ("--services", str(services), "--churn", "50")
            predicted = explain("--fleet", "test", "--nodes", str(peers), *load)
            node = self.keep(Node("--fleet", "test"))
            node.start()
            run = json.loads(subprocess.check_output(
                [lib.BENCH, "--mode", "fleet",
                 "--target", f"127.0.0.1:{node.port}", "--peers", str(peers), *load,
                 "--warmup", "2s", "--duration", "4s", "--json", "-"], timeout=200))
            for ours, measured in (("memory", run["target_rss_kb"] / 1024),
                                   ("bytes sent per second", run["bus_bytes_from_target_per_s"])):
                self.assertAlmostEqual(number(ours, predicted), measured, delta=measured / 4,
                                       msg=f"{ours}, {peers} members")

    def test_the_load_tools_flags_apply_or_are_named_as_ignored(self):
        fleet = ("--fleet", "test", "--nodes", "16000", "--services", "16")
        self.assertEqual(explain("--peers", "50"), explain("--nodes", "50"))
        self.assertIn("Changes per second: 0.1.", explain(*fleet, "--churn", "0.1"))
        self.assertIn("ignores --queries", explain(*fleet, "--queries", "5"))
        self.assertIn("apply only with --fleet", explain("--nodes", "50", "--churn", "5"))
        self.assertNotIn("ignores", explain(*fleet, "--queries", "5", "--dns-port", "8600"))
        self.assertIn("ignores --watchers", explain(*fleet, "--watchers", "5"))
        self.assertIn("--host-services 1 --churn 10 --watchers 5\n",
                      explain(*fleet, "--watchers", "5", "--consul-port", "8500"))
        plain, tagged = explain(*fleet), explain(*fleet, "--instance-tags", "8")
        for part in "memory", "instances and definitions", "worst case":
            self.assertGreater(number(part, tagged), number(part, plain), part)
        self.assertGreater(number("long listings", explain(*fleet, "--metrics-port", "9379")), 512)

    def test_the_instances_come_from_the_configuration_unless_a_flag_counts_them(self):
        fleet = ("--fleet", "test", "--nodes", "5000")
        directory = self.directory()
        (directory / "db.json").write_text('{"service": {"name": "db", "tags": ["a", "b", "c"]}}')
        lines = ("--service", "web", "80", "none", "tag=a", "--consul-service-dir", str(directory))
        configured = explain(*fleet, *lines)
        self.assertIn("Instances per member: 2.", configured)
        self.assertEqual(number("memory", configured), number(
            "memory", explain(*fleet, "--services", "2", "--instance-tags", "2")))
        self.assertIn("Instances per member: 9.", explain(*fleet, *lines, "--services", "9"))
        self.assertIn("Instances per member: 3.", explain(*fleet))
        (directory / "db.json").write_text("{")
        damaged = explain(*fleet, *lines)
        self.assertIn("Instances per member: 1.", damaged)
        self.assertRegex(damaged, "Warning: This estimate omits .*db.json")

    def test_long_metadata_count_with_their_size(self):
        def configured(length, *options):
            lines = [word for i in range(1, 17)
                     for word in ("--service", f"s{i}", str(i), "none", "meta.k=" + "x" * length)]
            return explain("--fleet", "test", "--nodes", "5000", *lines, *options)

        metadata_mib = 5000 * 16 * 1800 / 2**20
        for options in (), ("--instance-tags", "3"):
            short, long = configured(1, *options), configured(1800, *options)
            self.assertAlmostEqual(number("memory", long) - number("memory", short), metadata_mib,
                                   delta=metadata_mib / 5)
            for line in "memory to provision", "worst case":
                self.assertGreater(number(line, long), number(line, short) + metadata_mib, line)

    def test_the_warnings_are_the_last_paragraphs(self):
        directory = self.directory()
        (directory / "db.json").write_text("{")
        text = explain("--fleet", "test", "--nodes", "5000", "--rate", "10000000", "--queries", "5",
                       "--cluster-nodes-max", "100", "--consul-service-dir", str(directory))
        self.assertIn("ignores --queries", text)
        last = text[text.index("Warning:"):].split("\n\n")
        self.assertEqual([paragraph.split()[0] for paragraph in last], ["Warning:"] * 3, text)

    def test_an_excessive_load_or_size_gets_a_warning(self):
        fleet = ("--fleet", "test", "--dns-port", "8600", "--nodes", "5000")
        self.assertNotIn("Warning", explain(*fleet, "--churn", "500", "--queries", "2000"))
        self.assertNotIn("Warning", explain(*fleet, "--cluster-nodes-max", "5081"))
        for options, words in (
                (("--rate", "10000000"), "more than 1 Gbit/s"),
                (("--rate", "1", "--subscribers", "10000"), "no room for another client"),
                (("--cluster-nodes-max", "4999"), "cannot hold that many nodes"),
                (("--cluster-nodes-max", "5080"), "the member table is nearly full"),
                (("--nodes", "16000", "--services", "64", "--instance-tags", "8"),
                 "cannot hold that many instances")):
            self.assertRegex(explain(*fleet, *options), f"Warning: .*{words}")

    def test_the_memory_to_provision_lies_between_the_use_and_the_worst_case(self):
        for options in (("--nodes", "2"), ("--nodes", "5000"), ("--nodes", "3", "--fleet", "test"),
                        ("--nodes", "16000", "--fleet", "test", "--services", "16")):
            text = explain(*options)
            self.assertGreater(number("memory to provision", text), 2 * number("memory", text))
            self.assertLess(number("memory to provision", text), number("worst case", text))
        text = explain("--nodes", "5000", "--fleet", "test", "--services", "64", "--instance-tags",
                       "16", "--metrics-port", "9379")
        self.assertLessEqual(number("memory to provision", text), number("worst case", text))

    def test_the_open_files_are_the_lowest_limit_that_refuses_no_client(self):
        options = ("--fleet", "test", "--dns-port", str(lib.free_port()), "--maxclients", "100",
                   "--cluster-nodes-max", "100")
        files = int(number(r"\(ulimit -n\)", explain("--nodes", "50", *options)))
        for limit, is_short in (files, False), (files - 1, True):
            node = self.keep(Node(*options, preexec_fn=limit_files(limit)))
            self.assertEqual("limit of open files" in node.start().read_log(), is_short)
            node.stop()

    def zone_bytes_per_s(self, steps):
        path = self.directory() / "json"
        story = f"nodes 60; fleet 1h; timeout 3s; zones 3; at 20s measure; {steps} for 30s"
        subprocess.run([lib.BUILD / "hearsay-sim", "--quiet", "--json", path, "--story", story],
                       check=True)
        return json.loads(path.read_text())["zone_bytes"] / 10

    def test_the_traffic_between_zones_is_predicted_as_simulated(self):
        simulated = self.zone_bytes_per_s(
            "".join(f"at {20000 + 500 * i}ms command {i} tag a b; " for i in range(10)))
        predicted = explain("--fleet", "test", "--nodes", "60", "--zones", "3", "--churn", "1")
        self.assertNotIn("ignores", predicted)
        self.assertAlmostEqual(number("traffic between zones", predicted), simulated,
                               delta=simulated / 4)

    def test_a_restart_costs_the_stated_number_of_changes_between_zones(self):
        simulated = self.zone_bytes_per_s(
            "".join(f"at {20000 + 500 * i}ms upgrade {10 + i} for 300ms; " for i in range(10)))
        fleet = ("--fleet", "test", "--nodes", "60", "--zones", "3", "--services", "0")
        changes = number("restart of a member makes", explain(*fleet))
        predicted = explain(*fleet, "--churn", str(changes))
        self.assertAlmostEqual(number("traffic between zones", predicted), simulated,
                               delta=simulated / 2)

    def test_large_numbers_are_repeated_with_units(self):
        text = explain("--fleet", "test", "--nodes", "5000", "--zones", "3", "--services", "16",
                       "--churn", "100", "--rate", "100", "--payload", "1000")
        self.assertRegex(text, r"about 1192000 bytes.*\n +\(1.2 MB/s, or 3.1 TB per month\)\n")
        self.assertIn("about 531325 bytes per second (531 kB/s)\n", text)

    def test_what_to_provision_comes_first_and_no_cpu_time_is_guessed(self):
        options = ("--fleet", "test", "--nodes", "5000", "--rate", "500")
        text = explain(*options)
        self.assertRegex(text, r"\AProvision this for each node:\n\n  memory to provision")
        self.assertIn("put all directives into FILE", text)
        self.assertNotIn("of a core", text)
        self.assertEqual(explain(*options), text)

    def test_the_json_has_the_figures_and_the_warnings_of_the_text(self):
        for options in (("--fleet", "test", "--zones", "3", "--rate", "1000000", "--queries", "1"),
                        ("--rate", "5")):
            text = explain("--nodes", "500", *options)
            sheet = json.loads(explain("--nodes", "500", "--json", *options))
            for line, section, key in (("memory to provision", "provision", "memory_mib"),
                                       (r"\(ulimit -n\)", "provision", "open_files"),
                                       ("memory", "node", "memory_mib"),
                                       ("deepest member", "broadcast", "hops_max"),
                                       ("busiest relay sends", "broadcast", "relay_bytes_per_s"),
                                       ("worst case", "worst_case", "total_mib")):
                self.assertAlmostEqual(sheet[section][key], number(line, text), delta=0.5, msg=line)
            self.assertEqual(sheet["warnings"], re.findall("(?:Warning:|This estimate).*", text))
        unlimited = json.loads(explain("--nodes", "5", "--json", "--maxmemory-clients", "0"))
        self.assertIsNone(unlimited["worst_case"]["total_mib"])
        refused = subprocess.run([HEARSAYD, "--json", "--check-config"], capture_output=True,
                                 text=True, timeout=30, check=False)
        self.assertIn("--json goes with --explain", refused.stderr)

    def test_a_full_mesh_has_no_sparse_prediction(self):
        self.assertNotIn("sparse", explain("--nodes", "63"))
        self.assertNotIn("sparse", explain("--nodes", "64", "--cluster-mesh", "full"))

    def test_the_worst_case_fits_into_the_limit_of_the_helm_chart(self):
        chart = ("--nodes", "1000", "--cluster-nodes-max", "1000", "--maxclients", "1000",
                 "--reactors", "1", "--metrics-port", "9121")
        values = pathlib.Path(__file__).parents[2] / "deploy/kubernetes/chart/values.yaml"
        limit = int(re.search(r"memoryLimit: (\d+)Mi", values.read_text())[1])
        self.assertLess(number("worst case", explain(*chart)), limit)
        self.assertGreater(number("worst case", explain(*chart, "--maxmemory-clients", "1g")),
                           limit)
        self.assertIn("unlimited", explain(*chart, "--maxmemory-clients", "0"))

    @unittest.skipIf(lib.SANITIZED, "a sanitizer's memory is not the program's")
    def test_the_estimate_is_within_a_third_of_the_resident_memory(self):
        options = ("--reactors", "1", "--cluster-node-timeout", "15s")
        estimate = number("memory", explain("--nodes", str(PEERS), *options))
        node = self.keep(Node(*options))
        node.start()
        text = subprocess.check_output([lib.BENCH, "--target", f"127.0.0.1:{node.port}", "--peers",
                                        str(PEERS), "--mode", "steady", "--duration", "2s"],
                                       text=True, timeout=200)
        with open(f"/proc/{node.process.pid}/status", encoding="ascii") as f:
            peak = int(re.search(r"VmHWM:\s+(\d+)", f.read())[1]) / 1024
        self.assertAlmostEqual(estimate, peak, delta=peak / 3, msg=text)


if __name__ == "__main__":
    lib.main(side_by_side=3)
