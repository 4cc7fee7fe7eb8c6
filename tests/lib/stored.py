"""The answers that a node must keep through its state files, and the clocks that date the files."""
import pathlib
import time

from lib.fleet_case import members, my_id

BOOT_ID = "/proc/sys/kernel/random/boot_id"


def clocks():
    return {"boot_id": pathlib.Path(BOOT_ID).read_text(encoding="ascii"),
            "seconds": [int(time.clock_gettime(clock)) + 1 for clock in (
                time.CLOCK_REALTIME, time.CLOCK_MONOTONIC, time.CLOCK_BOOTTIME)]}


def pick(fields, *names):
    return {name: fields.get(name) for name in names}


def member_answers(node):
    services = node.call("HEARSAY", "SERVICES")
    rows = [dict(zip(row[::2], row[1::2])) for row in services if isinstance(row, list)]
    answers = {
        "id": my_id(node),
        "members": {m["id"]: pick(m, "ip", "state", "tags") for m in members(node)},
        "instances": sorted("{address} {port} {service} {state}".format(**row) for row in rows)}
    if "--consul-port" in node.args and node.api.call("GET", "agent/checks")[0] == 200:
        answers["services"] = {key: pick(service, "Service", "Port", "Tags", "Meta")
                               for key, service in node.api.get("agent/services").items()}
        answers["checks"] = {key: pick(check, "Status", "Notes")
                             for key, check in node.api.get("agent/checks").items()}
    return answers


def guard_answers(node):
    lines = node.call("HEARSAY", "GUARD").splitlines()
    return pick(dict(line.split(":", 1) for line in lines if ":" in line), "guard_pause_reason")
