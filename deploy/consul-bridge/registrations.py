"""Copies this host's registrations from one agent to the other.

Neither API shows how a check is run, so the checks come from the files in which each agent keeps
its registrations. Instances that a configuration file defines are in none of those files.
"""
import json
import pathlib
import shlex
import typing
import urllib.parse

from agents import CONSUL, HEARSAYD, Agent, Failure, Json, Refusal, quote, require_consul

NS_PER_S = 10**9
SCRIPT_TIMEOUT_NS = 30 * NS_PER_S
SERVICE_KEYS = ("ID", "Tags", "Address", "Port", "Meta", "Weights", "EnableTagOverride", "Kind",
                "Proxy", "Connect", "SocketPath")
# The fields of nodes.conf.services.
TEXTS = {"check": "CheckID", "check-name": "Name", "check-notes": "Notes", "http": "HTTP",
         "tcp": "TCP", "grpc": "GRPC", "method": "Method", "body": "Body",
         "server-name": "TLSServerName"}
DURATIONS = {"ttl": "TTL", "interval": "Interval", "timeout": "Timeout",
             "deregister-after": "DeregisterCriticalServiceAfter"}
NUMBERS = {"rise": "SuccessBeforePassing", "fall": "FailuresBeforeCritical",
           "warn-after": "FailuresBeforeWarning"}


class Side(typing.NamedTuple):
    agent: Agent
    services: dict[str, Json]  # of agent/services and agent/checks
    results: dict[str, Json]
    registered: set[str]  # the instances in the files
    checks: dict[str, Json]  # the checks in the files, as agent/check/register takes them


def is_set(value: Json) -> bool:
    return any(map(is_set, value.values())) if isinstance(value, dict) else bool(value)


def read_consul(directory: typing.Optional[pathlib.Path]) -> Side:
    name = directory or require_consul().get("DebugConfig", {}).get("DataDir")
    if not name or not pathlib.Path(name, "node-id").exists():
        raise Failure("cannot find Consul's data_dir. Run as root, or name it with --consul-data")

    def load(folder: str) -> list[Json]:
        return [json.loads(path.read_text()) for path in pathlib.Path(name, folder).glob("*")
                if path.is_file() and not path.suffix]

    services, results = CONSUL.get("agent/services"), CONSUL.get("agent/checks")
    checks = {}
    for saved in load("checks"):
        if saved.get("ChkType"):  # a maintenance has none
            check = {**saved["ChkType"],
                     **{key: saved["Check"][key] for key in ("CheckID", "Name", "ServiceID")}}
            checks[check["CheckID"]] = {key: value for key, value in check.items() if value}
    return Side(CONSUL, services, results, {saved["Service"]["ID"] for saved in load("services")},
                checks)


def add_field(check: Json, key: str, value: str) -> None:
    if key in TEXTS:
        check[TEXTS[key]] = value
    elif key in DURATIONS:
        check[DURATIONS[key]] = value + "ms"
    elif key in NUMBERS:
        check[NUMBERS[key]] = int(value)
    elif key == "header":
        name, _, text = value.partition(": ")
        check.setdefault("Header", {}).setdefault(name, []).append(text)
    elif key == "tls":
        check["GRPCUseTLS" if "GRPC" in check else "TCPUseTLS"] = True
    elif key == "verify":
        check["TLSSkipVerify"] = True
    elif key == "redirects":
        check.pop("DisableRedirects", None)
    if key == "http":
        check["DisableRedirects"] = True


def read_hearsayd(path: pathlib.Path) -> Side:
    services, results = HEARSAYD.get("agent/services"), HEARSAYD.get("agent/checks")
    if not path.with_suffix("").exists():
        raise Failure(f"cannot find {path.with_suffix('')}. Run as root, or name hearsayd's "
                      "nodes.conf.services with --registrations")
    registered, checks = set(), {}
    fields: dict[str, str] = {}
    for line in path.read_text(encoding="utf-8").split("\n") if path.exists() else []:
        key, _, value = urllib.parse.unquote(line).partition("=")
        if key == "service":
            fields, check = {}, {}
        elif key == "check":
            check = checks[value] = {"ServiceID": fields["id"]}
        elif not fields:
            continue
        fields.setdefault(key, value)
        if key == "id" and fields["service"]:
            registered.add(value)
        add_field(check, key, value)
    return Side(HEARSAYD, services, results, registered, checks)


def is_script(check: Json) -> bool:
    return "ScriptArgs" in check and "DockerContainerID" not in check


def as_ttl(check: Json) -> Json:
    interval, timeout = check["Interval"], check.get("Timeout", SCRIPT_TIMEOUT_NS)
    print(f"The script check {check['CheckID']} is a TTL check in hearsayd. Keep this running:",
          "   " + shlex.join(["hearsayctl", "probe", check["CheckID"], "--interval",
                              f"{interval / NS_PER_S:g}s", "--timeout", f"{timeout / NS_PER_S:g}s",
                              "--", *check["ScriptArgs"]]), sep="\n ")
    kept = ("CheckID", "Name", "Notes", "ServiceID", "DeregisterCriticalServiceAfter")
    return {"TTL": 2 * interval + timeout, **{key: check[key] for key in kept if key in check}}


def checks_to_copy(source: Side, target: Side) -> typing.Iterator[Json]:
    """Each has its present status, so that the copy does not begin as critical. A script check
    stays in Consul as it is."""
    for name, check in source.checks.items():
        if name in source.results and not is_script(target.checks.get(name, {})):
            yield {**(as_ttl(check) if is_script(check) else check),
                   "Name": source.results[name]["Name"], "Status": source.results[name]["Status"]}


def registration_of(service: Json, checks: list[Json]) -> Json:
    """Both agents add the instance's own address to its tagged addresses."""
    own = {"Address": service["Address"], "Port": service["Port"]}
    tagged = {name: to for name, to in (service.get("TaggedAddresses") or {}).items()
              if to != own or not name.endswith(("_ipv4", "_ipv6"))}
    body = {"Name": service["Service"], "TaggedAddresses": tagged,
            "Checks": [{key: value for key, value in check.items() if key != "ServiceID"}
                       for check in checks if check.get("ServiceID") == service["ID"]],
            **{key: service.get(key) for key in SERVICE_KEYS}}
    return {key: value for key, value in body.items() if is_set(value)}


def maintenance(source: Side, target: Side, check: str, path: str) -> list[tuple[str, Json]]:
    if (check in source.results) == (check in target.results):
        return []
    reason = source.results.get(check, {}).get("Notes", "")
    return [(f"{path}?enable={str(check in source.results).lower()}&reason={quote(reason)}", None)]


def writes(source: Side, target: Side) -> typing.Iterator[tuple[str, Json]]:
    """An instance comes together with its checks, or it would pass without them."""
    checks = list(checks_to_copy(source, target))
    copied = sorted(source.registered & source.services.keys())
    for name in copied:
        yield "service/register", registration_of(source.services[name], checks)
    for check in checks:
        name = check["CheckID"]
        if check.get("ServiceID") not in copied:
            yield "check/register", {"ID" if key == "CheckID" else key: value
                                     for key, value in check.items()}
        if "TTL" in check and target.results.get(name, check)["Status"] != check["Status"]:
            yield f"check/update/{quote(name)}", {"Status": check["Status"]}
    for name in sorted(source.services.keys() & (target.services.keys() | set(copied))):
        yield from maintenance(source, target, f"_service_maintenance:{name}",
                               f"service/maintenance/{quote(name)}")
    yield from maintenance(source, target, "_node_maintenance", "maintenance")
    gone = (target.registered & target.services.keys()) - source.services.keys()
    for name in sorted(gone):
        yield f"service/deregister/{quote(name)}", None
    for name in sorted((target.checks.keys() & target.results.keys()) - source.results.keys()):
        if target.checks[name].get("ServiceID") not in gone:
            yield f"check/deregister/{quote(name)}", None


def copy(source: Side, target: Side) -> bool:
    """Read the target first: an instance that registers in between is then not taken for gone."""
    is_whole = True
    for path, body in writes(source, target):
        subject = f"{path} {body['ID']}" if body and "ID" in body else path
        try:
            target.agent.put(path, body)
            print(f"{target.agent.name}: {subject}")
        except Refusal as refusal:
            print(f"Not copied: {subject}: {refusal}")
            is_whole = False
    for name in sorted(source.services.keys() - source.registered - target.services.keys()
                       - {"consul"}):
        print(f"Not copied: {name}: a configuration file of {source.agent.name} defines it. Give "
              f"that definition to {target.agent.name}")
        is_whole = False
    return is_whole
