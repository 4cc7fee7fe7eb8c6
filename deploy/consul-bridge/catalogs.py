"""Names the differences between the catalogs of Consul and hearsayd."""
import json
import time
import typing

from agents import CONSUL, HEARSAYD, Agent, Json, quote, require_consul

SETTLE_S = 2  # a change reaches both catalogs within this time
OWN_META = ("consul-", "hearsay-")
Instance = dict[str, Json]
Catalog = dict[tuple[str, str], Instance]  # by node and ID


def describe(entry: Json) -> Instance:
    node, service = entry["Node"], entry["Service"]
    return {"name": service["Service"], "address": service["Address"] or node["Address"],
            "port": service["Port"], "tags": sorted(service["Tags"] or []),
            "metadata": service.get("Meta") or {}, "weights": service.get("Weights"),
            "node metadata": {key: value for key, value in (node.get("Meta") or {}).items()
                              if not key.startswith(OWN_META)},
            **{f"check {check['CheckID']}": check["Status"] for check in entry["Checks"]}}


def read(agent: Agent) -> Catalog:
    """Each side supplies the service `consul` by itself."""
    return {(entry["Node"]["Node"], entry["Service"]["ID"]): describe(entry)
            for name in agent.get("catalog/services") if name != "consul"
            for entry in agent.get(f"health/service/{quote(name)}")}


def without_host(instance: Instance) -> Instance:
    checks = {value for key, value in instance.items() if key.startswith("check ")}
    status = next((word for word in ("critical", "warning") if word in checks), "passing")
    return {"status": status, **{key: value for key, value in instance.items()
                                 if not key.startswith(("check ", "node "))}}


def match_agentless(old: Catalog, new: Catalog) -> None:
    """An instance without an agent has a node of its own in Consul. In a fleet, any members
    announce it, so it is matched by its name, address and port."""
    def place(instance: Instance) -> Json:
        return instance["name"], instance["address"], instance["port"]

    for key, instance in list(old.items()):
        if "check serfHealth" in instance:
            continue
        old[key] = without_host(instance)
        copies = [without_host(new.pop(other)) for other in list(new)
                  if other not in old and place(new[other]) == place(instance)]
        if copies:
            new[key] = next((copy for copy in copies if copy != old[key]), copies[0])


def differences(old: Catalog, new: Catalog) -> typing.Iterator[str]:
    def shown(instance: Instance, field: str) -> str:
        return json.dumps(instance[field], sort_keys=True) if field in instance else "nothing"

    for key in sorted(old.keys() | new.keys()):
        subject = f"{json.dumps(key[1])} on {json.dumps(key[0])}"
        if key not in old or key not in new:
            yield f"{subject}: only in {'Consul' if key in old else 'hearsayd'}"
            continue
        for field in sorted(old[key].keys() | new[key].keys()):
            if old[key].get(field) != new[key].get(field):
                yield (f"{subject}: {json.dumps(field)[1:-1]}: Consul has "
                       f"{shown(old[key], field)}, hearsayd has {shown(new[key], field)}")


def look() -> tuple[int, list[str]]:
    names = [about["Config"]["Datacenter"]
             for about in (require_consul(), HEARSAYD.get("agent/self"))]
    old, new = read(CONSUL), read(HEARSAYD)
    match_agentless(old, new)
    found = list(differences(old, new))
    if names[0].lower() != names[1].lower():
        found.append(f"datacenter: Consul has {names[0]}, hearsayd has {names[1]}")
    return len(old), found


def compare() -> bool:
    """The two reads are not simultaneous, so a difference gets a second look."""
    count, found = look()
    if found:
        time.sleep(SETTLE_S)
        count, found = look()
    print("\n".join(found) or f"The catalogs are equal. Instances: {count}.")
    return not found
