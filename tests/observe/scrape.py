#!/usr/bin/env python3
"""Debian's Prometheus scrapes a node, and its promtool has nothing against the page or
the rules. Run by `tools/dev observe`."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import urllib.parse
import urllib.request

import lib
from lib.daemon import Node, free_port

ROOT = pathlib.Path(__file__).resolve().parents[2]

RULES = ROOT / "deploy/prometheus-rules.yml"
PATIENCE_S = 60


def members(**counts):
    return {f'hearsay_fleet_members{{state="{state}"}}': n for state, n in counts.items()}


def problem(code, impact="impaired"):
    return {f'hearsay_problems{{code="{code}",impact="{impact}"}}': 1}


def down(state):
    """What the rules for other clusters see of a fleet's lost member."""
    return {**problem("node-down"), f'hearsay_nodes{{state="{state}"}}': 1}


def tolerated(**counts):
    """A member with `fleet-tolerate-failed 3` reports no problem about these members."""
    return {**members(**counts), "hearsay_fleet_tolerate_failed{}": 3,
            'hearsay_problems{code="node-down",impact="impaired"}': 0,
            **problem("member-tolerated", "advice")}


def changes(slow_n):
    """Of 100 changes a minute, so many are slow."""
    return {f'hearsay_fleet_change_age_seconds_bucket{{le="{bound}"}}': f"0+{n}"
            for bound, n in (("0.512", 100 - slow_n), ("4.096", 100 - slow_n), ("+Inf", 100))}

CALM_FLEET = {**members(ok=30, suspected=0, unstable=0, failed=0, left=40), **changes(9),
              "hearsay_build_info{}": 1, "redis_cluster_known_nodes{}": 70}
# The series of all three scraped members, those of only the first, and the alerts.
FLEET_FAULTS = {
    "churn": ({}, {**members(ok=28), "redis_cluster_known_nodes{}": 68}, {}),
    "a quarter failed": ({**members(ok=21, failed=7), **down("fail")}, {}, {"MembersFailed": 1}),
    "the smallest of three zones failed": ({**members(ok=3400, failed=1600), **down("fail")}, {},
                                           {"MembersFailed": 1, "ManyMembersLost": 1}),
    "more failed": (members(ok=19, failed=11), {}, {"MembersFailed": 1, "ManyMembersLost": 1}),
    "more failed, and one is alone": (members(ok=19, failed=11), members(ok=1, failed=0),
                                      {"ManyMembersLost": 1, "MembersFailed": 1, "FleetSplit": 1}),
    "unstable": ({**members(unstable=1), **down("pfail")}, {}, {"MembersUnstable": 1}),
    "tolerated losses": (tolerated(failed=1, suspected=1, unstable=1), {}, {}),
    "one loss too many": ({**tolerated(failed=4), **down("fail")}, {}, {"MembersFailed": 1}),
    "one member tolerates nothing": (tolerated(failed=1), down("fail"), {"MembersFailed": 1}),
    "cut off": ({}, {**members(ok=1, suspected=29), **problem("cut-off")},
                {"MemberCutOff": 1, "MembersSuspected": 1, "FleetSplit": 1}),
    "not joined": ({}, {**problem("not-joined", "outage"), 'hearsay_health{verdict="down"}': 1},
                   {"MemberNotJoined": 1}),
    "no list": ({}, problem("no-member-list"), {"NoMemberList": 1}),
    "incomplete list": ({}, problem("outdated-instances"), {"ListIncomplete": 1}),
    "failed reload": ({}, problem("reload-failed"), {"Degraded": 1}),
    "throttled": ({}, {"hearsay_fleet_throttled{}": 1}, {"MemberThrottled": 1}),
    "slow changes": (changes(11), {}, {"ChangesSlow": 1}),
}


def promtool(*words, stdin=None):
    done = subprocess.run(["promtool", *words], input=stdin, capture_output=True, timeout=60,
                          check=False)
    return done.returncode, (done.stdout + done.stderr).decode()


class Prometheus(lib.Case):
    patience_s = PATIENCE_S

    def setUp(self):
        self.metrics_port = free_port()
        self.node = self.keep(Node("--metrics-port", self.metrics_port))
        self.node.start()

    def test_promtool_has_nothing_against_the_page(self):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.metrics_port}/metrics",
                                    timeout=30) as answer:
            page = answer.read()
        self.assertEqual(promtool("check", "metrics", stdin=page), (0, ""))
        code, words = promtool("check", "metrics", stdin=page.replace(b"_total", b""))
        self.assertNotEqual((code, words), (0, ""), "promtool finds what is wrong")

    def test_the_rules_are_rules(self):
        code, words = promtool("check", "rules", str(RULES))
        self.assertEqual(code, 0, words)

    def test_an_agent_raises_an_alert_only_for_a_closed_port(self):
        values = {"hearsay_build_info": (1, 1), "redis_cluster_state": (0, 1),
                  "redis_cluster_slots_assigned": (0, 16384), "redis_cluster_known_nodes": (9, 6),
                  "hearsay_agent_servers": (1, None), "hearsay_monitor_up": (None, 1)}
        series = [{"series": f'{name}{{job="j",instance="{node}"}}', "values": f"{value}x20"}
                  for name, pair in values.items() for node, value in zip(("agent", "guard"), pair)
                  if value is not None]
        series.append({"series": 'hearsay_problems{job="j",instance="agent",code="port-closed"}',
                       "values": "0x10 1x5"})
        self.assert_alerts(series, {"10m": {}, "11m": {"MasterFenced": 1}})

    def test_each_fault_of_broadcasts_raises_one_alert(self):
        target = 'job="hearsay",instance="a"'
        values = {f'hearsay_condition{{{target},kind="publishers_wait"}}': "1x30",
                  f'hearsay_problems{{{target},code="publishers-wait",impact="impaired"}}': "1x30",
                  f"hearsay_core_mesh_relays_dropped_total{{{target}}}": "0x20 5x10"}
        self.assert_alerts([{"series": k, "values": v} for k, v in values.items()],
                           {"15m": {"BroadcastsSlow": 1},
                            "25m": {"BroadcastsSlow": 1, "MessagesMissed": 1}})

    def test_only_a_second_stall_raises_an_alert(self):
        series = [{"series": 'hearsay_core_resumed_total{job="j",instance="m"}',
                   "values": "0x20 1x5 2x5"}]
        self.assert_alerts(series, {"23m": {}, "29m": {"Paused": 1}})
        series[0]["values"] = "0x20 1 1"  # the window reaches beyond the last sample
        self.assert_alerts(series, {"23m": {}})

    def test_a_rollout_is_no_split(self):
        for before in "20", "_":  # a restarted member, and a new member
            series = [{"series": f'hearsay_fleet_members{{job="j",instance="m{i}",state="ok"}}',
                       "values": " ".join([before] * i + ["1", "20x20"])} for i in range(12)]
            self.assert_alerts(series, {"10m": {}})

    def test_a_fault_of_a_fleet_raises_its_own_alert_and_no_other(self):
        for name, (everywhere, on_one, alerts) in FLEET_FAULTS.items():
            series = [{"series": metric.replace("{", f'{{job="j",instance="m{i}",'),
                       "values": f"{value}x40"} for i in range(3)
                      for metric, value in {**CALM_FLEET, **everywhere,
                                            **(on_one if i == 0 else {})}.items()]
            with self.subTest(name):
                self.assert_alerts(series, {"30m": alerts})

    def test_a_fleet_may_lack_as_many_targets_as_it_tolerates(self):
        # The first case has no series for the setting.
        for allowed, gone_n, alerts in ((None, 1, 1), (0, 1, 1), (2, 2, 0), (2, 3, 3)):
            values = {f'{name}{{job="j",instance="m{i}"}}': f"1x5 {end}" for i in range(gone_n)
                      for name, end in (("up", "0x30"), ("hearsay_build_info", "stale"))}
            if allowed is not None:
                values['hearsay_fleet_tolerate_failed{job="j",instance="a"}'] = f"{allowed}x40"
            values['hearsay_fleet_tolerate_failed{job="other",instance="b"}'] = "9x40"
            with self.subTest(allowed=allowed, gone=gone_n):
                self.assert_alerts([{"series": k, "values": v} for k, v in values.items()],
                                   {"30m": {"NodeGone": alerts} if alerts else {}})

    def test_a_lost_target_raises_an_alert_once_its_fleet_has_too_many_losses(self):
        values = {'up{job="j",instance="gone"}': "1x5 0x30",
                  'hearsay_build_info{job="j",instance="gone"}': "1x5 stale",
                  'hearsay_fleet_members{job="j",instance="a",state="ok"}': "5000x40",
                  'hearsay_fleet_tolerate_failed{job="j",instance="a"}': "50x40",
                  'hearsay_problems{job="j",instance="a",code="node-down"}': "0x20 51x20",
                  'hearsay_problems{job="other",instance="b",code="node-down"}': "1x40"}
        self.assert_alerts([{"series": k, "values": v} for k, v in values.items()],
                           {"15m": {}, "23m": {"NodeGone": 1}})

    def test_a_tolerated_unstable_member_raises_no_alert_after_its_return(self):
        self.assert_alerts([
            {"series": 'hearsay_fleet_members{job="j",instance="m",state="unstable"}',
             "values": "1x20 0x20"},
            {"series": 'hearsay_problems{job="j",instance="m",code="node-down"}', "values": "0x40"},
        ], {"25m": {}})

    def test_a_fleet_member_has_the_series_of_its_alerts(self):
        port = free_port()
        member = self.keep(Node("--fleet", "prod", "--metrics-port", port))
        member.start()
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as answer:
            page = answer.read().decode()
        for everywhere, on_one, _ in FLEET_FAULTS.values():
            for metric in {**CALM_FLEET, **everywhere, **on_one}:
                self.assertIn("\n" + metric.removesuffix("{}"), page)
        self.assertIn('hearsay_fleet_members{state="ok"} 1\n', page)

    def assert_alerts(self, series, wanted):
        """`wanted` has the number of each alert at each time. No alert may be pending then."""
        checks = [{"expr": "count by (alertname, alertstate) (ALERTS)", "eval_time": at,
                   "exp_samples": [{"labels": f'{{alertname="Hearsay{name}",alertstate="firing"}}',
                                    "value": n} for name, n in alerts.items()]}
                  for at, alerts in wanted.items()]
        with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
            json.dump({"rule_files": [str(RULES)], "tests": [
                {"interval": "1m", "input_series": series, "promql_expr_test": checks}]}, file)
            file.flush()
            code, words = promtool("test", "rules", file.name)
        self.assertEqual(code, 0, words)

    def prometheus(self):
        work = tempfile.mkdtemp(prefix="hearsay-prometheus-")
        self.addCleanup(shutil.rmtree, work, ignore_errors=True)
        config = pathlib.Path(work, "prometheus.yml")
        config.write_text("global: {scrape_interval: 1s, evaluation_interval: 1s}\n"
                          f"rule_files: ['{RULES}']\n"
                          "scrape_configs:\n"
                          "  - job_name: any-name\n"
                          f"    static_configs: [{{targets: ['127.0.0.1:{self.metrics_port}']}}]\n",
                          encoding="utf-8")
        self.port = free_port()
        self.spawn("prometheus", f"--config.file={config}", f"--storage.tsdb.path={work}/data",
                   f"--web.listen-address=127.0.0.1:{self.port}", stderr=subprocess.DEVNULL)

    def ask(self, what, **query):
        """The data of an answer of its API, None if there is none yet."""
        url = f"http://127.0.0.1:{self.port}/api/v1/{what}?{urllib.parse.urlencode(query)}"
        try:
            with urllib.request.urlopen(url, timeout=30) as answer:
                return json.load(answer)["data"]
        except OSError:
            return None

    def value(self, expr):
        data = self.ask("query", query=expr)
        return float(data["result"][0]["value"][1]) if data and data["result"] else None

    def test_a_node_is_scraped_and_the_rules_are_loaded_and_fire(self):
        self.prometheus()
        self.wait(lambda: self.value("up") == 1)
        self.wait(lambda: self.value("redis_cluster_state") == 0)
        self.assertGreater(self.value("count({__name__=~'redis_.*|hearsay_.*'})"), 300)
        groups = self.ask("rules")["groups"]
        rules = [rule for group in groups for rule in group["rules"]]
        self.assertEqual(len(rules), RULES.read_text(encoding="utf-8").count("- alert:"))
        self.wait(lambda: all(rule["health"] == "ok" for group in self.ask("rules")["groups"]
                               for rule in group["rules"]))
        # A new node has no slots: the alert for that is on its way.
        self.wait(lambda: "HearsayClusterDown" in
                   [a["labels"]["alertname"] for a in self.ask("alerts")["alerts"]])
        self.assertEqual(self.node.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383), "OK")
        self.wait(lambda: self.value("redis_cluster_state") == 1)
        self.wait(lambda: not self.ask("alerts")["alerts"])
        self.node.stop()
        self.wait(lambda: "HearsayNodeGone" in
                   [a["labels"]["alertname"] for a in self.ask("alerts")["alerts"]])


if __name__ == "__main__":
    lib.main()
