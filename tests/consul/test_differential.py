#!/usr/bin/env python3
# test: jobs=consul
"""The same registrations and queries go to Consul and to hearsayd, and give the same fields."""
import json
import time

import lib
from real_consul import RealCase, host

NODE = "Node Address Datacenter Meta".split()
SERVICE = "ID Service Tags Address Port Meta Weights".split()
CHECK = "Node CheckID Name Status ServiceID ServiceName ServiceTags Notes".split()
MEMBER = ("Name Addr Status ProtocolMin ProtocolMax ProtocolCur DelegateMin DelegateMax "
          "DelegateCur").split()
ENTRY = ("Node Address ServiceID ServiceName ServiceAddress ServicePort ServiceTags "
         "ServiceMeta").split()
PAGE = f"http://{host(9)}:8080"
REGISTRATIONS = [
    dict(Name="web", ID="a", Port=80, Tags=["v1", "a, `b`"], Meta={"k": "v"}, Check={"TTL": "1h"}),
    dict(name="web", id="b", port=81, address="10.0.0.9", tags=["v1", "v2"],
         weights={"passing": 3, "warning": 2}, check={"ttl": "1h", "status": "passing"}),
    dict(Name="My_Db", Address="db.example", Tags=None, Check={}),
    dict(Name="probed", Port=1, Checks=[
        {"HTTP": PAGE + "/named", "Header": {"Host": ["web.example"]}, "Interval": "1s"},
        {"HTTP": PAGE + "/untyped", "Method": "POST", "Interval": "1s"},
        {"HTTP": PAGE + "/sick", "Interval": "1s", "Timeout": "5s"},
        {"TCP": f"{host(9)}:1", "Interval": "1s", "Status": "passing",
         "FailuresBeforeCritical": 1000},
        {"TCP": f"{host(9)}:8080", "Interval": "1s", "CheckID": "port", "Name": "The port"}])]
STEPS = ["check/pass/service:a", "check/warn/service%3Ab?note=x", "check/fail/service:a",
         "service/maintenance/b?enable=true&reason=x", "service/maintenance/b?enable=false",
         "maintenance?enable=true&reason=first", "maintenance?enable=true&reason=second",
         "maintenance?enable=false", "check/pass/disk",
         "check/deregister/disk", "service/deregister/a"]
CHECKS = [dict(ID="sealed", Name="Sealed", ServiceID="a", TTL="1h"), dict(Name="disk", TTL="1h")]


def pick(value, keys):
    """Consul writes an empty list or map as null in some places."""
    picked = {key: value[key] or None for key in keys}
    if "Datacenter" in keys:
        for own in "consul-network-segment", "hearsay-release":
            picked["Meta"].pop(own, None)
    return picked


def ordered(values):
    return sorted(values, key=repr)


def checks(reply):
    return ordered(pick(check, CHECK) for check in reply)


def health(reply):
    return ordered((pick(e["Service"], SERVICE), pick(e["Node"], NODE), len(e["Node"]["ID"]),
                    checks(e["Checks"])) for e in reply)


def services(by_id):
    return {key: pick(value, SERVICE) for key, value in by_id.items() if key != "consul"}


def verdict(reply):
    return reply["AggregatedStatus"], pick(reply["Service"], SERVICE), checks(reply["Checks"] or [])


def seen(api, query, view):
    code, _, text = api.call("GET", query)
    return code, code != 404 and view(json.loads(text))


QUERIES = {
    **{f"health/service/{query}": health for query in (
        "web", "WEB", "web?passing", "web?passing=false", "web?tag=v1&tag=v2", "web?tag=V2",
        "web?node-meta=rack:r1", "web?node-meta=rack:r2", "my_db", "probed", "none")},
    **{f"health/{path}": checks for path in (
        "state/any", "state/passing", "state/warning", "state/critical", "checks/web", "node/m1")},
    **{f"catalog/service/{query}": lambda reply: ordered(pick(e, ENTRY) for e in reply)
       for query in ("web", "web?tag=v2", "My_Db", "none")},
    "catalog/services": lambda reply: {k: sorted(v) for k, v in reply.items() if k != "consul"},
    "catalog/nodes": lambda reply: [pick(node, NODE) for node in reply],
    "catalog/node/m1": lambda reply: (pick(reply["Node"], NODE), services(reply["Services"])),
    "catalog/node/none": lambda reply: reply,
    "catalog/datacenters": lambda reply: reply,
    "agent/services": services,
    "agent/checks": lambda reply: checks(reply.values()),
    "agent/members": lambda reply: [pick(m, MEMBER) for m in reply],
    "agent/health/service/id/b": verdict,
    "agent/health/service/name/web": lambda reply: ordered(map(verdict, reply)),
    "agent/self": lambda reply: (pick(reply["Config"], ["NodeName"]), reply["Config"]["Datacenter"],
                                 {type(value) for value in reply.values()}),
    "status/leader": lambda reply: reply.rpartition(":")[0],
}


class Differential(RealCase):
    def test_every_listed_field_is_equal_after_every_step(self):
        self.web(9)
        theirs = self.consul(1, [1], node_meta={"rack": "r1"}, client_addr=host(2))
        theirs.api.address = host(2)
        ours = self.agent(1, "--tag", "rack=r1")
        self.ready(ours)
        self.wait(theirs.is_listed)
        steps = [*(("service/register", body) for body in REGISTRATIONS),
                 ("check/update/service:a", {"Status": "warning", "Output": "x"}),
                 *(("check/register", body) for body in CHECKS),
                 ("service/register", REGISTRATIONS[0]), *((path, None) for path in STEPS)]
        for path, body in steps:
            ours.api.put(path, body)
            theirs.api.put(path, body)
            for query, view in QUERIES.items():
                with self.subTest(step=path, query=query):
                    def both(query=query, view=view):
                        return seen(ours.api, query, view), seen(theirs.api, query, view)
                    try:  # Consul's agent and both sides' checks take a moment
                        self.wait(lambda both=both: (lambda a, b: a == b)(*both()), 10)
                    except AssertionError:
                        self.assertEqual(*both())

    def test_a_second_registration_postpones_the_removal_of_a_critical_instance(self):
        theirs, ours = self.consul(2, [2]), self.agent(1)
        self.ready(ours)
        self.wait(theirs.is_listed)
        check = {"TCP": f"{host(9)}:1", "Interval": "1s", "DeregisterCriticalServiceAfter": "1m"}
        # Consul looks for such instances only every 30 s.
        for name, pause_s in ("restarted", 0), ("dead", 0), ("restarted", 35):
            time.sleep(pause_s)
            theirs.api.register(Name=name, Check=check)
            ours.api.register(Name=name, Check=check)
        for api, left in (ours.api, ["restarted"]), (theirs.api, ["restarted"]), (ours.api, []):
            self.becomes(lambda api=api: list(api.get("agent/services")), left)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
