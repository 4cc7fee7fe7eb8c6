#!/usr/bin/env python3
# test: group=waiting load=30 jobs=nightly,asan,tsan-nightly
"""Consul's HTTP API: reads, blocking queries, registration and refusals."""
import json
import re
import signal
import subprocess
import time

import lib
from lib.consul_case import CONSUL_PORT, Api, ConsulCase
from lib.discovery_case import HEARSAYD, answers, api, ctl, host, metric, status

UP, DOWN = "passing", "critical"
LONG = {"TTL": "1h", "Status": "passing"}


def core(node, name):
    return metric(node, f"hearsay_core_definitions_{name}_total")


class Instances(ConsulCase):
    def test_one_instance_is_the_same_in_every_view(self):
        self.web(9)
        seed = self.agent(1)
        self.member(2, "--service", "web", 8080, "/", "id=a", f"address={host(9)}", "tag=v1",
                    "tag=x, `y`", "meta.build-id=7", "--service", "web", 81, "none", "tag=v2",
                    "--service", "db", 5432, "none", "address=db.example", "--tag", "rack=r1",
                    "--availability-zone", "z1")
        self.becomes(lambda: seed.api.health("WEB"), {"a": [UP, UP], "web": [UP, UP]})
        entry, = seed.api.get("health/service/web?tag=V1&passing&node-meta=rack:r1")
        self.assertGreater(entry["Service"].pop("ModifyIndex"), 0)
        self.assertEqual(entry["Service"], {
            "ID": "a", "Service": "web", "Tags": ["v1", "x, `y`"], "Address": host(9),
            "Meta": {"build-id": "7"}, "Port": 8080, "Weights": {"Passing": 1, "Warning": 1},
            "EnableTagOverride": False, "TaggedAddresses": dict.fromkeys(
                ("lan_ipv4", "wan_ipv4"), {"Address": host(9), "Port": 8080})})
        self.assertRegex(entry["Node"]["Meta"].pop("hearsay-release"), r"^\d+\.\d+\.\S+$")
        self.assertEqual([entry["Node"][key] for key in ("Node", "Address", "Datacenter", "Meta")],
                         ["m2", host(2), "prod", {"rack": "r1", "hearsay-zone": "z1"}])
        self.assertEqual([len(seed.api.health("web", f"?node-meta=hearsay-zone:{zone}"))
                          for zone in ("z1", "z2")], [2, 0])
        self.assertEqual(seed.api.health("web", "?tag=v1&tag=v2"), {})
        self.assertEqual(seed.api.health("web", "?node-meta=rack:r2"), {})
        self.assertEqual(seed.api.get("catalog/services"),
                         {"db": [], "web": ["v2", "v1", "x, `y`"]})

        self.assertEqual(answers(seed, "v1.web.service.hearsay"), [host(9)])
        self.assertEqual(answers(seed, "v2.web.service.prod.hearsay"), [host(2)])
        self.assertEqual(answers(seed, "_web._v1.service.hearsay", "SRV"),
                         ["1 1 8080 7f000109.addr.hearsay."])
        self.assertEqual(answers(seed, "7f000109.addr.hearsay"), [host(9)])
        self.assertEqual(answers(seed, "db.service.hearsay"), ["db.example."])
        self.assertEqual(answers(seed, "db.service.hearsay", "SRV"), ["1 1 5432 db.example."])
        self.assertEqual(status(seed, "v3.web.service.hearsay"), "NXDOMAIN")
        self.assertEqual(status(seed, "web.service.other.hearsay"), "NXDOMAIN")

        listed = api(seed, "services?service=web")
        self.assertEqual([listed[1][key]
                          for key in ("instance", "address", "service_tags", "meta")],
                         ["a", host(9), ["v1", "x, `y`"], {"build-id": "7"}])
        self.assertEqual(json.loads(ctl(seed, "--json", "services", "web").stdout)["instances"],
                         listed)
        self.assertRegex(ctl(seed, "services").stdout, r'INSTANCE +TAGS(.|\n)* a +v1,"x, `y`"')
        labels = api(seed, "prometheus-sd?service=web")[1]["labels"]
        self.assertEqual([labels[f"__meta_hearsay_{key}"]
                          for key in ("service_tags", "meta_build_id")],
                         [",v1,x%2C `y`,", "7"])

    def test_a_modify_index_follows_its_own_object_on_every_member(self):
        def indexes(node):
            entry, = node.api.get("health/service/web")
            return {"service": entry["Service"]["ModifyIndex"],
                    "node": entry["Node"]["ModifyIndex"],
                    "check": entry["Checks"][-1]["ModifyIndex"],
                    "entry": node.api.get("catalog/service/web")[0]["ModifyIndex"]}

        node, far = self.agent(1), self.agent(2)
        self.ready(node, far)
        node.api.register(Name="web", Check=LONG)
        instance = {"service", "check", "entry"}
        for change, changed in (
                (lambda: node.api.register(Name="web", Tags=["a"]), instance),
                (lambda: node.api.register(Name="web", Tags=["a"], Weights={"Passing": 2}),
                 instance),
                (lambda: node.api.register(Name="other"), set()),
                (lambda: node.api.put("check/fail/service:web"), {"check"}),
                (lambda: node.api.put("maintenance?enable=true&reason=x"), set())):
            before = indexes(node)
            change()
            self.assertEqual({key for key, n in indexes(node).items() if n != before[key]}, changed)
        before = indexes(node)
        node.call("HEARSAY", "TAG", "SET", "rack", "r2")
        self.becomes(lambda: {key for key, n in indexes(node).items() if n != before[key]},
                     {"node", "entry"})
        self.becomes(lambda: far.api.health("web") and indexes(far), indexes(node))

    def test_near_agent_starts_with_the_answering_member(self):
        nodes = [self.agent(i, "--service", "web", 1, "none") for i in (1, 2, 3)]
        for i, node in enumerate(nodes, 1):
            self.becomes(lambda n=node: len(n.api.get("health/service/web?passing"))
                         if n.api.health("web") else 0, 3)
            self.assertEqual(node.api.get("health/service/web?near=_agent")[0]["Node"]["Node"],
                             f"m{i}")
            for path in "catalog/service/web", "health/checks/web", "health/state/any", \
                    "catalog/nodes":
                names = [row["Node"] for row in node.api.get(path + "?near=_agent")]
                self.assertEqual(names[0], f"m{i}", path)
                self.assertCountEqual(names, [row["Node"] for row in node.api.get(path)])
        self.assertEqual(len({node.api.indexed("health/service/web?near=_agent")[0] % 2 ** 21
                              for node in nodes}), 3)

    def test_srv_records_have_the_registered_weight(self):
        node = self.agent(1)
        self.ready(node)
        node.api.register(Name="db", Port=1, Address="db.example", Weights={"Passing": 700})
        self.assertEqual(answers(node, "db.service.hearsay", "SRV"), ["1 700 1 db.example."])

    def spread_the_largest_definitions(self, cluster, most):
        reader, owner = self.agent(1, cluster=cluster), self.agent(2, cluster=cluster)
        self.ready(reader, owner)
        for i in range(most):
            owner.api.register(Name="web", ID=f"i{i}", Port=i, Tags=[f"{i:0512}"],
                               Checks=[LONG, LONG])
        all_up = {f"i{i}": [UP] * 3 for i in range(most)}
        self.becomes(lambda: reader.api.health("web"), all_up)
        code, _, text = owner.api.call("PUT", "agent/service/register", {"Name": "more"})
        self.assertEqual((code, f"{most} instances" in text), (400, True))
        code, _, text = owner.api.call("PUT", "agent/service/register",
                                       {"Name": "web", "ID": "i0", "Tags": ["x" * 513]})
        self.assertEqual((code, f"{most // 2} KiB" in text), (400, True))

        time.sleep(1.5)  # the counters are published once a second
        asked = core(reader, "asked")
        self.assertGreater(asked, 0)
        owner.api.put("check/fail/service:i5:2")
        self.becomes(lambda: reader.api.health("web"), {**all_up, "i5": [UP, UP, DOWN]})
        self.assertEqual(core(reader, "asked"), asked)

        reader.stop(signal.SIGKILL)
        reader.start()
        seen = []
        self.wait(lambda: seen.append(reader.api.health("web")) or seen[-1] is not None, 60)
        self.assertEqual(len(seen[-1]), most)

    def test_a_fleet_spreads_the_largest_definitions_once(self):
        self.spread_the_largest_definitions("--fleet", 256)

    def test_a_full_mesh_spreads_the_largest_definitions_once(self):
        self.spread_the_largest_definitions("--cluster-name", 64)

    def test_a_joiner_gets_definitions_from_members_other_than_their_owner(self):
        seed, owner = self.agent(1), self.agent(2, "--service", "web", 1, "none", "tag=v1")
        self.becomes(lambda: seed.api.health("web"), {"web": [UP, UP]})
        owner.stop(signal.SIGKILL)
        joiner = self.agent(3)
        self.becomes(lambda: joiner.api.health("web", "?tag=v1"), {"web": [DOWN, UP]})

    def test_members_with_one_name_get_distinct_node_names(self):
        seed = self.agent(1)
        self.member(2, "--name", "m1")
        self.ready(seed)
        self.becomes(lambda: len({n["Node"] for n in seed.api.get("catalog/nodes")}), 2)


class Blocking(ConsulCase):
    def test_a_query_waits_for_a_change_of_its_own_service_on_any_member(self):
        one, two = self.agent(1), self.agent(2)
        self.ready(one, two)
        path = "health/service/web?passing&wait=%s&index=%d"
        empty, _ = one.api.indexed("health/service/web")
        first = self.later(one.api.indexed, path % ("60s", empty))
        two.api.register(Name="web", Port=80, Check=LONG)
        index, entries = first.result()
        self.assertEqual((index > empty, index < 10 ** 14, len(entries)), (True, True, 1))

        start = time.monotonic()
        self.assertEqual(one.api.indexed(path % ("300ms", index))[0], index)
        self.assertGreaterEqual(time.monotonic() - start, 0.3)

        waiting = [self.later(node.api.indexed, path % ("60s", index)) for node in (one, two)]
        two.api.put("check/pass/service%3Aweb?note=fine")
        two.api.register(Name="other")
        self.becomes(lambda: list(one.api.health("other")), ["other"])
        self.assertEqual([query.done() for query in waiting], [False, False])
        two.api.put("service/maintenance/web?enable=true&reason=test")
        self.assertEqual([query.result(30)[1] for query in waiting], [[], []])
        self.assertEqual(self.later(two.api.get, path % ("60s", index)).result(30), [])
        self.assertEqual([c["CheckID"] for c in one.api.get("health/state/critical")],
                         ["_service_maintenance:web"])
        ctl(two, "drain")
        self.becomes(lambda: [c["CheckID"] for c in one.api.get("health/state/critical")],
                     ["_node_maintenance", "_service_maintenance:web"])

    def test_the_index_of_a_service_rises_whatever_the_filters(self):
        node = self.agent(1)
        self.ready(node)
        indexes = []
        for i in range(10):
            node.api.register(Name="web", Port=i)
            indexes.append(node.api.indexed(f"health/service/web?tag={i}")[0])
        self.assertEqual(indexes, sorted(set(indexes)))
        self.assertEqual(node.api.indexed("catalog/service/WEB")[0] >> 21, indexes[-1] >> 21)

    def test_a_change_wakes_only_the_queries_whose_reply_changes(self):
        node = self.agent(1)
        self.ready(node)
        paths = ["health/service/web?tag=a", "health/service/web?tag=b", "health/state/warning?"]
        a, b, warning = (self.later(node.api.get, f"{path}&index={node.api.indexed(path)[0]}")
                         for path in paths)
        node.api.register(Name="web", ID="a", Tags=["a"], Check=LONG)
        self.assertEqual([entry["Service"]["ID"] for entry in a.result(30)], ["a"])
        node.api.put("check/warn/service:a")
        self.assertEqual([check["CheckID"] for check in warning.result(30)], ["service:a"])
        node.api.register(Name="web", ID="b", Tags=["b"])
        self.assertEqual([entry["Service"]["ID"] for entry in b.result(30)], ["b"])

    def test_the_index_of_all_services_follows_instances_but_not_results(self):
        one, two = self.agent(1), self.agent(2)
        self.ready(one, two)

        def content(node):
            return node.api.indexed("catalog/services")[0] % 2 ** 21
        seen = []
        for name, port in ("a", 1), ("b", 2), ("b", 3):
            one.api.register(Name="web", ID=name, Port=port, Check=LONG)
            self.assertNotIn(content(one), seen)
            seen.append(content(one))
        one.api.put("check/fail/service:a")
        self.assertEqual(content(one), seen[-1])
        self.becomes(lambda: content(two), seen[-1])

    def test_the_current_index_plus_one_waits(self):
        node = self.agent(1)
        self.ready(node)
        index, _ = node.api.indexed("health/service/web")
        start = time.monotonic()
        node.api.get(f"health/service/web?wait=200ms&index={index + 1}")
        self.assertGreaterEqual(time.monotonic() - start, 0.2)

    def test_a_member_without_a_list_answers_503(self):
        node = self.agent(2, "--service", "web", 1, "none", seed=1)
        for path in "health/service/web", "catalog/services", "health/state/any", "status/leader":
            self.assertEqual(node.api.call("GET", path)[0], 503, path)
        self.assertEqual(node.api.get("agent/self")["Config"]["Datacenter"], "prod")


class Registration(ConsulCase):
    def test_instances_survive_a_kill_and_a_reload_and_ttls_expire(self):
        file = self.folder() / "node.conf"
        file.write_text("")
        node = self.agent(1, file=[str(file)])
        self.ready(node)
        tags = ["a\nb", "100%", "", "é"]
        node.api.register(name="My_Web", id="a b", tags=tags, meta=None, check={"ttl": "1h"},
                          enable_tag_override=True, Connect={"Native": False})
        self.assertEqual(node.api.health("my_web"), {"a b": [UP, DOWN]})
        node.api.put("check/update/service:a%20b", {"Status": "warning", "Output": "slow"})
        node.api.register(Name="My_Web", ID="a b", Tags=tags, Check={"TTL": "2h"})
        node.stop(signal.SIGKILL)
        node.start()
        self.becomes(lambda: node.api.health("my_web"), {"a b": [UP, "warning"]})
        file.write_text("service db 1 none\nconsul-service-directory /x\n")
        node.process.send_signal(signal.SIGHUP)
        self.becomes(lambda: node.api.get("catalog/services"), {"db": [], "My_Web": tags})
        self.assertIn("node.conf:2: 'consul-service-directory' is unknown", node.read_log())
        self.assertEqual(node.api.call("PUT", "agent/service/deregister/db")[0], 400)
        node.api.register(Name="My_Web", ID="a b", Check={"TTL": "100ms"})
        self.becomes(lambda: node.api.get("agent/checks")["service:a b"]["Output"], "TTL expired")
        node.api.put("service/deregister/a%20b")
        self.assertEqual(list(node.api.get("agent/services")), ["db"])

    def test_no_output_keeps_a_report_from_counting(self):
        node = self.agent(1)
        self.ready(node)
        node.api.register(Name="a", Check={"TTL": "1h"})
        # The client sends a text as Latin-1.
        for output in r"a\u0000b", r"\udce9", "caf\xe9", r'\"\n\\' * 100000:
            for word in UP, DOWN:
                node.api.put("check/update/service:a",
                             f'{{"Output": "{output}", "Status": "{word}"}}')
                self.assertEqual(node.api.health("a"), {"a": [UP, word]})
        code, _, text = node.api.call("PUT", "agent/check/update/service:a", "",
                                      {"Content-Length": (4 << 20) + 1})
        self.assertEqual((code, "4 MiB" in text), (400, True))

    def test_a_second_registration_restarts_the_ttl(self):
        node = self.agent(1)
        self.ready(node)
        node.api.register(Name="web", Check=LONG)
        time.sleep(0.5)
        start = time.monotonic()
        node.api.register(Name="web", Check={"TTL": "600ms"})
        self.becomes(lambda: node.api.health("web"), {"web": [UP, DOWN]})
        self.assertGreater(time.monotonic() - start, 0.5)

    def test_a_post_check_has_a_length_and_only_its_own_type_and_follows_a_redirect(self):
        self.web(9)
        node = self.agent(1)
        page, post = f"http://{host(9)}:8080/", {"Method": "POST", "Interval": "1s"}
        node.api.register(Name="web", Checks=[
            {"HTTP": page + "untyped", **post}, {"HTTP": page + "untyped", "Body": "{}", **post},
            {"HTTP": page + "a/b", "Body": "{}", "Header": {"Content-Type": ["a/b"]}, **post}])
        self.becomes(lambda: node.api.health("web"), {"web": [UP] * 4})

    def test_planned_restarts_do_not_keep_a_failing_instance_registered(self):
        node = self.agent(1)
        node.stop()
        self.registrations(node).write_text(
            "hearsay-services 1\nservice=web\nid=b\nport=1\ncheck=d\ntcp=\n"
            "deregister-after=2000\nend\n")

        def short_run_deregisters():
            node.start()
            time.sleep(0.5)
            node.stop(signal.SIGUSR2)
            return "Deregistered the instance b" in node.read_log()
        self.wait(short_run_deregisters, 60)

    def test_the_file_of_version_1_opens_and_a_damaged_file_is_named(self):
        node = self.agent(1)
        node.stop()
        file = self.registrations(node)
        text = ("hearsay-services 1\nservice=web\nid=a\nport=80\ntag=x%0Ay\ncheck=c\nttl=3600000\n"
                "result=000\nservice=web\nid=b\nport=1\ncheck=d\ntcp=\nderegister-after=200\nend\n")
        file.write_text(text)
        node.start()
        self.becomes(lambda: node.api.health("web"), {"a": [UP, UP]})
        self.assertIn("Deregistered the instance b", node.read_log())
        self.assertEqual(node.api.get("agent/service/a")["Tags"], ["x\ny"])
        node.stop()
        for damaged, line in [(text.replace("s 1", "s 9"), 1), (text[:-4], 15),
                              (text.replace("port=1", "port=x"), 9)]:
            file.write_text(damaged)
            done = subprocess.run([HEARSAYD, "--dir", node.dir, "--fleet", "prod", "--bind",
                                   host(1),
                                   "--consul-port", "8500", "--consul-register", "yes"],
                                  capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn(f"nodes.conf.services:{line}: ", done.stderr)

    def test_a_failed_save_is_reported_and_retried(self):
        node = self.agent(1)
        self.ready(node)
        file = self.registrations(node)
        file.mkdir()
        self.assertEqual(node.api.call("PUT", "agent/service/register", {"Name": "web"})[0], 500)
        file.rmdir()
        self.wait(lambda: file.exists() and "service=web" in file.read_text(), 60)

    def test_bad_and_unsupported_requests_are_refused_by_name(self):
        node = self.agent(1)
        self.ready(node)
        every = {"Interval": "1s"}
        for more, word in [
                ({"Name": ""}, "Name"), ({"Port": 65536}, "Port"), ({"Port": "80"}, "Port"),
                ({"ID": "i" * 256}, "ID"), ({"Address": "a b"}, "Address"), ({"Tags": [1]}, "Tags"),
                ({"Tags": ["x" * 4097]}, "4 KiB"), ({"Meta": {"a.b": ""}}, "Meta"),
                ({"Address": "0.0.0.0"}, "wildcard"), ({"Address": "::"}, "wildcard"),
                ({"Kind": "connect-proxy"}, "Kind"), ({"Connect": {"Native": True}}, "Connect"),
                ({"Check": {"Args": ["true"], **every}}, "Args"),
                ({"Check": {"UDP": "localhost:1", **every}}, "UDP"),
                ({"Check": {"HTTP": "ftp://localhost/", **every}}, "HTTP"),
                ({"Check": {"HTTP": "http://localhost/", "Header": {"a": ["\n"]}, **every}},
                 "Header"),
                ({"Check": {"TCP": "localhost:1"}}, "Interval"),
                ({"Check": {"TTL": "soon"}}, "TTL"),
                ({"Checks": [{"CheckID": "c", **LONG}] * 2}, "CheckID"),
                ({"Weights": {"Passing": -1}}, "Weights")]:
            code, _, text = node.api.call("PUT", "agent/service/register", {"Name": "web", **more})
            self.assertEqual((code, word in text), (400, True), (more, text))
        for code, method, path, body, headers in [
                (400, "PUT", "agent/service/register", "{", {}),
                (400, "PUT", "agent/service/register", None, {"Content-Length": "999999"}),
                (403, "PUT", "agent/service/register", None, {"Origin": "http://page.example"}),
                *((403, method, path, None, {"Host": "page.example:8500", "Accept-Language": "en"})
                  for method, path in (("PUT", "agent/service/register"), ("GET", "agent/self"))),
                (200, "GET", "catalog/services", None, {"Host": "consul.service.consul:8500"}),
                (200, "GET", "catalog/services", None, {"Host": "pool", "Accept-Language": "en"}),
                (403, "GET", "catalog/services", None, {"Sec-Fetch-Site": "cross-site"}),
                (405, "POST", "agent/service/register", None, {}),
                (405, "GET", "agent/service/deregister/web", None, {}),
                (400, "PUT", "agent/maintenance", None, {}),
                (400, "GET", "agent/members?segment=a", None, {}),
                (404, "PUT", "agent/check/pass/none", None, {}),
                (404, "GET", "kv/fabio/config?index=1&wait=10ms", None, {}),
                *((501, "GET", path, None, {}) for path in ("kv/a", "session/list", "acl/tokens")),
                (501, "PUT", "catalog/register", None, {}),
                *((400, "GET", f"health/service/web?{query}", None, {}) for query in
                  ("filter=x", "dc=other", "ns=a", "peer=a", "index=x", "wait=x", "passing=x"))]:
            self.assertEqual(node.api.call(method, path, body, headers)[0], code, (path, headers))
        self.assertEqual(node.api.get("catalog/services?dc=prod&stale=&token=t"), {})

    def test_a_forbidden_read_is_logged_with_its_remedy(self):
        node = self.agent(1)
        node.api.call("GET", "agent/self", None, {"Host": "page.example", "Accept-Language": "en"})
        self.wait(lambda: re.search("refused a read .* Use localhost", node.read_log()))

    def test_registration_is_off_by_default_and_needs_a_loopback_peer(self):
        outside = "192.0.2.1"
        subprocess.run(["ip", "address", "add", outside, "dev", "lo"], check=True)
        self.member(1, "--consul-port", CONSUL_PORT)
        self.member(2, "--consul-port", CONSUL_PORT, "--consul-bind", outside, "--consul-register",
                    "yes")
        for address, why in ("127.0.0.1", "consul-register yes"), (outside, "loopback"):
            code, _, text = Api(address).call("PUT", "agent/service/register")
            self.assertEqual((code, why in text), (403, True))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
