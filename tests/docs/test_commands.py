#!/usr/bin/env python3
# test: group=waiting load=75 jobs=rest
"""The commands of the README, the tutorial and several guides work as printed."""
import json
import re
import shlex

import lib
from lib import ROOT
from pages import (
    ON_PATH,
    Block,
    PageCase,
    blocks_of,
    configuration,
    guide,
    section,
    shell,
)

SMALLER_FLOOD = "--peers 1000 --duration 2s", "--peers 100 --warmup 100ms --duration 300ms"
SMALLER_TUNE = ("--nodes 3000 --churn 20 --queries 200 --rate 5000",
                "--nodes 20 --churn 0 --queries 20 --rounds 2 --warmup 0 --duration 200ms "
                "--within 5s")
SMALLER_REMOTE_LOAD = ("5000 --churn 25 --queries 200 --warmup 2s --duration 5s",
                       "20 --churn 5 --queries 20 --warmup 200ms --duration 1s")
# What the README's text promises: three instances, a dashboard and a log.
FLEET_WORKS = """
until [ "$(dig @127.0.0.1 -p 8600 +short web.service.hearsay | sort | xargs)" = \\
    "10.0.0.1 10.0.0.2 10.0.0.3" ]; do sleep 0.2; done
python3 -c 'import http.client as h; c = h.HTTPConnection("127.0.0.1:9379"); c.request("GET", "/")
assert c.getresponse().status == 200'
grep -q Ready hearsayd.log
"""
# The README's hosts have their own names and web servers, and its subscriber has a terminal.
README_HOST = """# On each host:
echo "name host-${HOST:-1}" >> fleet.conf
python3 -m http.server --directory "$(mktemp -d)" 8080 &>/dev/null & echo $! > web"""
SUBSCRIBE = "redis-cli -p 7380 subscribe news"
IN_A_TERMINAL = f"""timeout 3 {SUBSCRIBE.replace("-p", "--no-raw -p")} > received &
until grep -q subscribe received; do sleep 0.1; done"""
# The trial that joins Redis runs in the foreground, and needs a cluster.
JOIN_REDIS = "hearsayd --port 7390"
AMONG_REDIS = """```sh
for port in 7000 7001 7002; do
  mkdir $port
  redis-server --port $port --dir $port --cluster-enabled yes --save "" >/dev/null &
  until redis-cli -p $port ping; do sleep 0.1; done
done
redis-cli --cluster create 127.0.0.1:{7000..7002} --cluster-yes
JOIN &
until [[ $(redis-cli -p 7002 cluster nodes) = *:7390@17390*master* &&
         $(redis-cli -p 7390 cluster info) = *cluster_slots_ok:16384* ]]; do sleep 0.1; done
kill $(jobs -p)
```
"""

# Blocks that are not run, by their first words, with the reason.
NOT_RUN = {
    "tools/dev demo cluster": "it rebuilds the tree and starts this test; tests/ctl runs the demo",
    "echo 'cluster-node-timeout 5000'": "it needs systemd; on_hosts.py runs it",
}

# The guide to sizing, at a size that one machine runs in seconds.
SMALLER = {
    "prod.conf 200": "prod.conf 12",
    "fleet-tolerate-failed 1%": "fleet-tolerate-failed 10%",
    "fleet.key --nodes 5000": "fleet.key --nodes 100 --warmup 100ms --duration 200ms",
}
SIX_NODES_WITH_SLOTS = """```sh
for port in $(seq 7001 7006); do
  mkdir $port
  hearsayd slots.conf --port $port --dir $port --join 127.0.0.1:7001 --pidfile pid --daemonize yes
done
export HEARSAY_ADDR=127.0.0.1:7001
```
"""


def on_the_tutorials_fleet(text, stop="kill $(cat [123]/pid [12]/web)"):
    start, _ = (ROOT / "docs/tutorial.md").read_text().split("## 3. Kill a member")
    return start + text + shell(stop)


def on_one_member(lines, text):
    """The page's commands run beside a member with the port 7380 and these directives."""
    return ON_PATH + shell(
        f"export HEARSAY_ADDR=127.0.0.1:7380\ncat > fleet.conf <<EOF\n{lines}EOF\n"
        "hearsayd fleet.conf --fleet prod --port 7380 --bind 127.0.0.1 --pidfile pid"
        " --daemonize yes --logfile log\n"
        "until grep -q 'has the member list' log; do sleep 0.1; done") + text + shell(
        "kill $(cat pid) $(jobs -p)")


def sizing(*titles):
    """The flags of the guide to sizing, and these sections, made small."""
    text = guide("sizing")
    for large, small in SMALLER.items():
        assert large in text, large
        text = text.replace(large, small)
    sections = (section(text, title) for title in ("Choose the flags", *titles))
    return ON_PATH + "".join(sections)


def thousands_with_slots():
    text = section((ROOT / "docs/guides/slots.md").read_text(), "Thousands of nodes")
    return ON_PATH + text.replace("create --nodes 5000", "create --nodes 6")


class Pages(PageCase):
    not_run = tuple(NOT_RUN)

    def test_the_readme(self):
        text = (ROOT / "README.md").read_text()
        self.assertIn(SMALLER_TUNE[0], text)
        (self.home / "fleet.conf").write_text(configuration(text))
        received = re.search(r"The subscriber prints:\n\n```\n(.*?)```", text, re.S)
        leave = re.search("`(.*)` leaves the fleet", text)[1]
        for old, new in (
                ("Copy the key", shell(README_HOST)), ("After about ten", shell(FLEET_WORKS)),
                (SUBSCRIBE, IN_A_TERMINAL), SMALLER_FLOOD, SMALLER_TUNE,
                (received[0], shell("wait $! || cat received")
                 + shell(f"# On each host:\n{leave}; kill $(cat web)"))):
            text = text.replace(old, new)
        output = self.check(text)
        self.assertRegex(output, r"rate/s +\d")
        self.assertRegex(output, r"(?s)Answer: .*Provision this for each member:")
        self.assertIn(received[1], output)
        self.assertRegex(output, r"host-3 +10.0.0.3:7380")

    def test_the_tuning_guide_has_the_command_of_the_readme(self):
        readme = blocks_of(section((ROOT / "README.md").read_text(), "Tune and benchmark"))[0]
        self.assertIn(readme.commands.replace("build/", "").strip(),
                      blocks_of(guide("tuning"))[0].commands)

    def test_the_benchmarking_guide_compares_two_saved_results(self):
        start = blocks_of(guide("benchmarking"))[0].commands.partition("hearsay-bench")[0]
        text = section(guide("benchmarking"), "Keep and compare results")
        self.check(ON_PATH + shell(start.replace("--nodes 5000", "--nodes 20 --no-lost-hosts"))
                   + text.replace("--warmup 1s --duration 3s", "--warmup 0 --duration 200ms")
                   + shell("redis-cli -p 7100 shutdown"))

    def test_the_trial_joins_real_redis_servers(self):
        command = re.search(rf"{JOIN_REDIS}.*", section(guide("join"), "Try it"))[0]
        self.check(ON_PATH + AMONG_REDIS.replace("JOIN", command))

    def test_the_trial_without_redis_serves_all_slots(self):
        commands = re.findall("`(tools/dev .*?)`", section(guide("join"), "Try it"))
        output = self.check("```sh\n" + "\n".join(commands) + "\n```\n")
        self.assertIn("all 16384 slots are served", output)

    def test_the_tutorial(self):
        self.check((ROOT / "docs/tutorial.md").read_text())

    def test_the_guide_to_guards_tries_them_on_one_machine(self):
        guide = (ROOT / "docs/guides/failover-guards.md").read_text()
        self.check(section(guide, "Try it on one machine"))

    def test_the_fleet_guide_changes_settings_and_tags_and_removes_a_dead_host(self):
        titles = "Changing a setting", "Running a script .*?", "Tags", "Removing a dead host"
        text = "".join(section(guide("fleets"), title) for title in titles)
        self.check(on_the_tutorials_fleet(text + shell(
            "until grep -x '+fail host-3' changes; do sleep 0.1; done; kill $handler")))

    def test_the_fleet_guide_rotates_the_key_and_excludes_a_host(self):
        output = self.check(on_the_tutorials_fleet(section(guide("fleets"), "Keys")))
        self.assertRegex(output, r"3 of 3 +3 of 3")

    def test_a_fleet_recovers_from_the_loss_of_all_hosts_and_of_its_seed(self):
        text = guide("recovery")
        self.check(on_the_tutorials_fleet(text, re.search("`(.*)` ends the example", text)[1]))

    def test_the_guide_for_users_of_serf_handles_members_and_queries(self):
        events = re.search("`hearsayctl (events .*?) -- SCRIPT`", guide("serf"))[1]
        self.check(on_the_tutorials_fleet(
            shell(f"hearsayctl -p 7101 {events} -- printenv HEARSAY_EVENT > seen & events=$!\n"
                  "until grep -x +tags seen; do hearsayctl -p 7103 tag set n=$RANDOM; done")
            + guide("serf") + shell("kill $events")))

    def test_a_container_resolves_a_service_through_its_bridge(self):
        text = section(guide("discovery"), "DNS for containers")
        (self.home / "dnsmasq.conf").write_text(re.search(r"```dnsmasq\n(.*?)```", text, re.S)[1])
        server, name = re.search(r"--dns (\S+) debian getent hosts (\S+)", text).groups()
        with lib.network.Switch() as switch:
            container = shlex.join(switch.host("172.17.0.2").inside)
            switch.attach(server)
            self.run_blocks(blocks_of(on_one_member(
                "dns-port 8600\nservice web 80 none address=10.0.0.7\n", shell(
                    "dnsmasq --no-daemon --no-resolv --stop-dns-rebind --conf-file=dnsmasq.conf &\n"
                    f"until {container} dig @{server} +short {name} | grep -x 10.0.0.7\n"
                    "do sleep 0.1; done"))))

    def test_the_security_guide_encrypts_a_client_port_beside_the_key(self):
        self.check(on_the_tutorials_fleet(section(guide("security"), "Encrypt the client port")))

    def test_an_applications_user_has_only_its_channel_and_the_events(self):
        text = section(guide("security"), "Give an application a user")
        output = self.check(on_one_member(configuration(text), text + shell(
            "app() { REDISCLI_AUTH=APP_PASSWORD timeout 1 redis-cli -p 7380 --user app $1 || :; }\n"
            "app 'subscribe news __hearsay__:+missed'; app 'publish other x'; app shutdown\n"
            "app 'client pause 1'; redis-cli -p 7380 shutdown")))
        self.assertRegex(output, r"\+missed\n2\nNOPERM.*other.*\s+NOPERM.*shutdown.*"
                                 r"\s+NOPERM.*pause.*\s+NOAUTH")

    def test_the_discovery_guide_lists_an_instance_and_takes_it_out(self):
        lines = configuration(guide("discovery")) + "consul-port 8500\nconsul-register yes\n"
        passing = "until hearsayctl -p 7380 services web | grep passing; do sleep 0.1; done"
        titles = "Other programs", "Take one instance out for maintenance"
        self.check(on_one_member(lines, (
            shell(f"touch health; python3 -m http.server 8080 &>/dev/null &\n{passing}")
            + "".join(section(guide("discovery"), title) for title in titles) + shell(passing))))

    def test_a_second_machine_loads_a_member(self):
        text = section(guide("benchmarking"), "From a second machine")
        large, small = SMALLER_REMOTE_LOAD
        tool = blocks_of(text)[1].commands
        self.assertIn(large, tool)
        stop = re.search("Stop the target with `(.*?)`", text)[1]
        with lib.network.Switch() as switch:
            second = shlex.join([*switch.host("10.0.0.2").inside, "bash", "-ec"])
            switch.attach("10.0.0.1")
            text = text.replace(tool, f"{second} {shlex.quote(tool.replace(large, small))}\n")
            outputs = self.run_blocks(blocks_of(
                ON_PATH + shell("hearsayctl keygen > test.key") + text + shell(stop)))
        self.assertRegex(outputs[-2], r"(?s)change to DNS +p50 .*\nwrong replies +0\n")

    def test_the_monitoring_guide_checks_a_member(self):
        start = ("```sh\nhearsayd --fleet prod --bind 127.0.0.1 --metrics-port 9379 --pidfile pid"
                 " --daemonize yes\n"
                 "until hearsayctl status; do sleep 0.1; done\n```\n")
        self.check(ON_PATH + start + guide("monitoring") + "```sh\nkill $(cat pid)\n```\n")

    def test_the_alert_below_n_instances_fires_for_too_few_and_for_none(self):
        (self.home / "rules.yml").write_text(
            re.search(r"### Alert below N.*?```yaml\n(.*?)```", guide("monitoring"), re.S)[1])
        series = {"series": 'hearsay_service_passing_instances{name="web"}',
                  "values": "3x4 2x4 3x4 stale"}
        checks = [{"alertname": "WebLow", "eval_time": at, "exp_alerts": [{}] * alerts}
                  for at, alerts in (("4m", 0), ("8m", 1), ("13m", 0), ("18m", 1))]
        (self.home / "test.json").write_text(json.dumps({"rule_files": ["rules.yml"], "tests": [
            {"interval": "1m", "input_series": [series], "alert_rule_test": checks}]}))
        self.check(shell("promtool test rules test.json"))

    def test_the_broadcast_guide_asks_the_tutorials_fleet(self):
        self.check(on_the_tutorials_fleet(guide("broadcast")))

    def test_the_guides_show_what_explain_prints(self):
        blocks = blocks_of(sizing("Your own load") + thousands_with_slots())[:-1]
        for block, output in zip(blocks, self.run_blocks(blocks)):
            for line in block.shown:
                self.assertIn(line, output.splitlines())
            self.assertNotIn("Warning:", output)

    def test_the_sizing_table_is_what_explain_prints(self):
        *flags, explain = blocks_of(sizing("Your own load"))
        rows = re.findall(r"^\| ([\d,]+) \| (.*MiB) \|$", guide("sizing"), re.M)
        self.assertEqual([nodes for nodes, _ in rows], ["100", "1,000", "3,000", "5,000"])
        commands = [explain.commands.replace("--nodes 5000", f"--nodes {n.replace(',', '')}{more}")
                    for n, _ in rows for more in ("", " --maxclients 10000")]
        outputs = self.run_blocks([*flags, *(Block(text, []) for text in commands)])[len(flags):]
        for (_, cells), output, by_default in zip(rows, outputs[::2], outputs[1::2]):
            figures = [re.search(rf"^  {title}  +(?:about )?(\S+ MiB)", text, re.M)[1]
                       for title, text in (("memory", output), ("memory to provision", output),
                                           ("worst case", output), ("worst case", by_default))]
            self.assertEqual(cells.split(" | "), figures)

    def test_sizing_finds_the_limits_of_a_member(self):
        self.check(sizing("Check") + "```text\n"
                   "highest rate ... changes/s within 250 ms, ...\n"
                   "highest rate ... messages/s within 250 ms, ...\nwrong replies 0\n```\n")

    def test_the_rehearsal_starts_watches_and_restarts_a_fleet(self):
        self.assertRegex(self.check(sizing("Rehearse on one machine")),
                         r"(?s)web +12 +12 .*\nPASS\n.*healthy \(1 member is down.*"
                         r"Notice: +node host-9 .*healthy \(all members of the fleet are up\)")

    def test_the_guide_to_slots_creates_a_cluster(self):
        before, mark, create = thousands_with_slots().rpartition("```sh\n")
        stop = "```sh\nkill $(cat */pid)\n```\n"
        self.check(before + SIX_NODES_WITH_SLOTS + mark + create + stop)

    def test_the_tls_reference_makes_a_valid_certificate(self):
        self.run_blocks([*blocks_of((ROOT / "docs/reference/access.md").read_text()), Block(
            "openssl verify -CAfile ca.crt -purpose sslserver node.crt\n"
            "openssl verify -CAfile ca.crt -purpose sslclient node.crt\n", [])])

    def test_every_block_listed_as_not_run_exists(self):
        blocks = blocks_of((ROOT / "README.md").read_text() + guide("fleets"))
        for start in NOT_RUN:
            self.assertEqual(sum(b.commands.startswith(start) for b in blocks), 1, start)

    def test_a_failing_command_fails_the_page(self):
        with self.assertRaisesRegex(AssertionError, "no-such-flag"):
            self.check("```sh\nbuild/hearsayctl --no-such-flag\ntrue\n```\n")

    def test_output_may_differ_in_numbers_but_not_in_words(self):
        page = "```sh\necho took 12 ms in all\n```\n```text\n{}\n```\n"
        self.check(page.format("took   7 ms ..."))
        self.check(page.format("took 900 us ..."))
        with self.assertRaisesRegex(AssertionError, "no line"):
            self.check(page.format("needed 12 ms in all"))


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=2)
