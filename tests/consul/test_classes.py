#!/usr/bin/env python3
# test: jobs=consul
"""Every field and route in Consul's programs has a class in the reference, and behaves that way.

Consul gives the fields of its server. Nomad contains a much newer version of Consul's client.
"""
import re
import shutil

import lib
from go_program import GoProgram
from real_consul import ROOT, RealCase, host

PAGE = (ROOT / "docs/reference/consul.md").read_text()
CLASSES = {(owner, field): kind for owner, kind, fields in
           re.findall(r"^\| (service|check) \| (\w+) \| (.*?) \|", PAGE, re.M)
           for field in re.findall(r"`(\w+)`", fields)}
EMBEDDED = {"EnterpriseMeta", "AgentServiceCheck"}  # their own fields stand in the JSON

HTTP = {"HTTP": f"http://{host(9)}/", "Interval": "1h"}
TLS = {"GRPC": f"{host(9)}:1", "Interval": "1h"}
# A value for each implemented field. A check has the other fields that the field needs.
SERVICE = dict(ID="a", Name="b", Tags=["a"], Address="a", Port=1, Meta={"a": "b"},
               Weights={"Passing": 2}, Check={"TTL": "1h"}, Checks=[{"TTL": "1h"}],
               TaggedAddresses={"a": {"Address": "b"}}, EnableTagOverride=True)
CHECK = {field: ({**HTTP, "FailuresBeforeCritical": 9}, value) for field, value in dict(
    CheckID="a", ID="a", Name="a", Notes="a", ServiceID="web",
    HTTP=f"http://{host(9)}/a", Method="put", Header={"a": ["b"]}, Body="a", DisableRedirects=True,
    TLSSkipVerify=True, TLSServerName="a", Interval="2h", Timeout="1h", SuccessBeforePassing=2,
    FailuresBeforeWarning=2, FailuresBeforeCritical=2, DeregisterCriticalServiceAfter="1h").items()}
CHECK.update(TTL=({"TTL": "1h"}, "2h"), GRPC=(TLS, f"{host(9)}:2"), GRPCUseTLS=(TLS, True),
             TCP=({"TCP": ":1", "Interval": "1h"}, ":2"),
             TCPUseTLS=({"TCP": ":1", "Interval": "1h"}, True),
             Status=({"TTL": "1h"}, "passing"))  # a probe would replace the initial status


def routes(*sections):
    cells = (line.split("|")[1] for title in sections
             for line in PAGE.partition(f"\n## {title}\n")[2].partition("\n## ")[0].splitlines()
             if line.startswith("|"))
    return {re.sub("[A-Z]+$", "", path) for cell in cells
            for path in re.findall(r"`((?:agent|health)/\S+)`", cell)}


class Classes(RealCase):
    def test_every_field_has_a_class(self):
        for name in "consul", "nomad":
            program = GoProgram(shutil.which(name))
            for owner, marks in (("service", ["EnableTagOverride", "Check"]),
                                 ("check", ["AliasService"]), ("check", ["AgentServiceCheck"])):
                structs = [s for s in program.structs_with(marks[0]) if s.issuperset(marks)]
                self.assertTrue(structs, (name, marks))
                self.assertEqual({field for field in set.union(*structs) - EMBEDDED
                                  if (owner, field) not in CLASSES}, set(), (name, owner))

    def test_every_route_has_a_class(self):
        known = routes("Reads", "Writes", "Refused routes")
        # Go stores texts without separators, so other text can follow a path.
        texts = GoProgram(shutil.which("consul")).texts("(?=/v1/((?:agent|health)/[a-z/-]*))")
        self.assertGreater(len(texts), 25)
        for text in texts:
            self.assertTrue(any(text.startswith(path) or path.startswith(text.removesuffix("/v"))
                                for path in known), text)

    def test_routes_behave_as_their_class_says(self):
        node = self.agent(1)
        self.ready(node)
        for section, method, is_refused in (("Reads", "GET", False), ("Writes", "PUT", False),
                                            ("Refused routes", "GET", True),
                                            ("Refused routes", "PUT", True)):
            for path in routes(section):
                code = node.api.call(method, path + "any" * path.endswith("/"))[0]
                self.assertEqual(code in (405, 501), is_refused, (method, path, code))

    def test_fields_behave_as_their_class_says(self):
        def saved(node, owner, body):
            """The file of registrations after this one and the statuses, or else the error."""
            node.api.register(Name="web")
            code, _, text = node.api.call("PUT", f"agent/{owner}/register", body)
            text = self.registrations(node).read_text() if code == 200 else f"{code} {text}"
            text += str([check["Status"] for check in node.api.get("agent/checks").values()])
            for kind, path in ("check", "agent/checks"), ("service", "agent/services"):
                for name in node.api.get(path):
                    node.api.put(f"{kind}/deregister/{name}")
            return text

        node = self.agent(1)
        for (owner, field), kind in CLASSES.items():
            with self.subTest(owner=owner, field=field):
                base, value = ({}, SERVICE.get(field, "a")) if owner == "service" else CHECK.get(
                    field, (HTTP, "a"))
                before, after = (saved(node, owner, {"Name": "web", **base, **more})
                                 for more in ({}, {field: value}))
                self.assertEqual("refused" if after.startswith(f"400 '{field}' is not supported")
                                 else "ignored" if after == before
                                 else "implemented" if "service=web" in after else after, kind)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
