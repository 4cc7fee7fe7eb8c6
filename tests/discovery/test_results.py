#!/usr/bin/env python3
# test: group=waiting load=35 jobs=nightly,asan,tsan-nightly
"""A result belongs to one target and has an age, through changes, restarts and upgrades."""
import json
import os
import queue
import re
import signal
import time

import lib
from lib.consul_case import ConsulCase
from lib.discovery_case import WebPage, host

UP, DOWN = "passing", "critical"
PENDING = DOWN, "not checked yet"
LONG = {"TTL": "1h", "Status": UP}

# A file of format 1 with results, and what format 2 adds.
FORMAT_1 = """service=web
id=web-1
maintenance=why
port=8080
address=10.0.0.9
tag=a%0Ab
meta.k=v
weight-passing=3
check=service:web-1:1
ttl=3600000
result=000
check=service:web-1:2
ttl=3600000
result=014
check=service:web-1:3
http=http://127.0.1.9:8080/hang
interval=10000
timeout=600000
redirects=yes
result=000
"""
FORMAT_2 = """service=
id=db
check=added
check-name=added
ttl=3600000
result=013
added=yes
service=
id=
check=disk
check-name=disk
ttl=3600000
result=000
added=yes
""" + FORMAT_1


def results(node):
    """{check ID: (status, output)}; empty while the member is starting."""
    code, _, text = node.api.call("GET", "agent/checks")
    checks = json.loads(text) if code == 200 else {}
    return {key: (check["Status"], check["Output"]) for key, check in checks.items()}


def statuses(node):
    return {key: status for key, (status, _) in results(node).items()}


def probe(i, path="/", **more):
    return {"HTTP": f"http://{host(i)}:8080{path}", "Interval": "1h", "Timeout": "10m", **more}


class Targets(ConsulCase):
    def scripted(self, i):
        """Each probe of that host gets the next path in the first queue, and adds to the second."""
        paths, probes = queue.Queue(), queue.Queue()

        class Scripted(WebPage):
            def do_GET(self):
                probes.put(self.path)
                self.path = paths.get()
                super().do_GET()

        self.web(i).RequestHandlerClass = Scripted
        return paths, probes

    def test_only_another_target_ends_a_result(self):
        self.web(8)
        self.web(9)
        node = self.agent(1)
        self.ready(node)
        for more, result in (({"Check": probe(9, "/hang"), "Tags": ["a"]}, (UP, "")),
                             ({"Check": probe(8, "/hang")}, PENDING),
                             ({"Check": probe(9, "/hang"), "Address": host(9)}, PENDING),
                             ({"Check": {"TTL": "1h"}}, PENDING), ({"Check": LONG}, (UP, ""))):
            node.api.register(Name="web", Check=probe(9))
            self.becomes(lambda: statuses(node), {"service:web": UP})
            node.api.register(Name="web", **more)
            self.assertEqual(results(node), {"service:web": result}, more)
        node.api.register(Name="web", Check=probe(9, "/hang"))
        self.assertEqual(results(node), {"service:web": PENDING})

    def test_an_initial_status_ends_with_the_first_probe_or_a_restart(self):
        self.web(9)
        node = self.agent(1)
        self.ready(node)
        for name in "hang", "sick":
            node.api.register(Name=name,
                              Check=probe(9, "/" + name, Status=UP, FailuresBeforeCritical=3))
        self.becomes(lambda: statuses(node), {"service:hang": UP, "service:sick": DOWN})
        node.stop()
        node.start()
        self.wait(lambda: results(node))
        self.assertEqual(results(node)["service:hang"], PENDING)

    def test_changes_of_a_check_hasten_no_threshold(self):
        paths, probes = self.scripted(9)
        node = self.agent(1)
        for path in "/", *["/sick"] * 4:
            paths.put(path)
        for minutes in range(1, 6):
            node.api.register(Name="web",
                              Check=probe(9, FailuresBeforeCritical=3, FailuresBeforeWarning=1,
                                          Timeout=f"{minutes}m"))
            self.becomes(lambda: statuses(node), {"service:web": UP if minutes == 1 else "warning"})
        self.assertEqual(probes.qsize(), 2)

    def test_damping_changes_the_selection_but_no_checks_status(self):
        paths, _ = self.scripted(9)
        node = self.agent(1, "--service", "web", 1, "none", "id=steady")
        self.ready(node)
        for path in *["/", "/sick"] * 3, "/":
            paths.put(path)
        node.api.register(Name="web", Check=probe(9, Interval="50ms"))
        self.becomes(lambda: results(node)["service:web"],
                     (UP, "the check succeeds, but has been flapping"))
        self.assertEqual(node.api.call("GET", "agent/health/service/id/web")[0], 429)
        self.assertEqual(node.api.get("health/state/critical"), [])
        self.assertEqual(node.api.health("web"), {"steady": [UP, UP], "web": [UP, UP]})
        self.assertEqual(list(node.api.health("web", "?passing")), ["steady"])
        self.assertIn("instance-fails", str(node.call("HEARSAY", "STATUS")))
        paths.put("/")


class Reports(ConsulCase):
    def reports(self, node):
        return self.registrations(node).with_suffix(".reports")

    def age(self, node, minutes):
        """Moves the saved times back, as a stop of that length would."""
        first, *lines = self.reports(node).read_text().splitlines()
        rows = [line.rsplit(" ", 1) for line in lines]
        self.reports(node).write_text(
            first + "\n" + "".join(f"{head} {int(ms) - minutes * 60000}\n" for head, ms in rows))

    def test_a_report_lasts_for_the_rest_of_its_ttl_after_any_stop(self):
        folder = self.folder()
        (folder / "db.json").write_text(json.dumps({"service": {"name": "db", "checks": [
            {"id": "file", "ttl": "1h"}, {"id": "short", "ttl": "10m", "status": UP}]}}))
        node = self.agent(1, "--consul-service-dir", folder)
        node.api.register(Name="web", Check={"CheckID": "registered", "TTL": "1h"})
        for name in "file", "registered":
            node.api.put(f"check/pass/{name}")
        node.stop()
        self.age(node, 40)
        node.start()
        self.wait(lambda: results(node))
        self.assertEqual(statuses(node), {"file": UP, "short": DOWN, "registered": UP})

        node.api.put("check/pass/file")  # changes only the time
        self.wait(lambda: max(int(line.split()[2]) for line in
                              self.reports(node).read_text().splitlines()[1:])
                  > (time.time() - 600) * 1000)
        node.stop(signal.SIGKILL)
        self.age(node, 40)
        node.start()
        self.wait(lambda: results(node))
        self.assertEqual(statuses(node), {"file": UP, "short": DOWN, "registered": DOWN})

    def test_a_damaged_file_of_reports_lets_no_registration_pass(self):
        node = self.agent(1)
        node.api.register(Name="web", Check=LONG)
        node.stop()
        self.reports(node).write_bytes(bytes(100))
        node.start()
        self.becomes(lambda: results(node), {"service:web": (DOWN, "TTL expired")})
        self.assertIn("nodes.conf.reports': the file is damaged", node.read_log())

    def test_a_report_that_cannot_be_saved_revives_no_older_result(self):
        folder = self.folder()
        (folder / "db.json").write_text(json.dumps({"service": {"name": "db", "check": {
            "ttl": "1h", "status": UP}}}))
        node = self.agent(1, "--consul-service-dir", folder)
        node.api.register(Name="web", Check=LONG)
        node.stop()
        for file in self.registrations(node), self.reports(node):
            os.mkdir(f"{file}.tmp")  # every save fails
        node.start()
        self.becomes(lambda: statuses(node), {"service:db": UP, "service:web": UP})
        for name in "db", "web":
            node.api.put(f"check/fail/service:{name}")
        node.stop()
        node.start()
        self.wait(lambda: results(node))
        self.assertEqual(statuses(node), {"service:db": DOWN, "service:web": DOWN})

    def test_a_report_does_not_wait_for_a_hanging_disk(self):
        node = self.agent(1)
        node.api.register(Name="web", Check=LONG)
        node.stop()
        for file in self.registrations(node), self.reports(node):
            os.mkfifo(f"{file}.tmp")  # opening it blocks the save
        node.start()
        other = self.later(node.api.call, "PUT", "agent/service/register", {"Name": "other"})
        self.becomes(lambda: list(node.api.health("other") or []), ["other"])
        for word, status in ("pass", UP), ("fail", DOWN), ("pass", UP):
            node.api.put(f"check/{word}/service:web")
            self.assertEqual(statuses(node), {"service:web": status})
        self.assertFalse(other.done())


class Formats(ConsulCase):
    def test_both_formats_open_whole_and_their_results_move_to_the_file_of_reports(self):
        self.web(9)
        first = {"service:web-1:1": UP, "service:web-1:2": DOWN, "service:web-1:3": DOWN,
                 "_service_maintenance:web-1": DOWN, "service:db": UP}
        for i, body, expected in ((1, FORMAT_1, first),
                                  (2, FORMAT_2, {**first, "added": "warning", "disk": UP})):
            node = self.agent(i, "--service", "db", 1, "none", seed=i)
            node.stop()
            self.registrations(node).write_text(f"hearsay-services {i}\n{body}end\n")
            for _ in "upgrade", "restart":
                node.start()
                self.becomes(lambda n=node: statuses(n), expected)
                node.stop()
            self.assertEqual(self.registrations(node).read_text(),
                             re.sub(r"result=\d+", "result=001",
                                    f"hearsay-services 2\n{body}end\n"))

    def test_a_report_leaves_the_file_of_registrations_alone(self):
        node = self.agent(1)
        node.api.register(Name="web", Check=LONG)
        saved = self.registrations(node).stat()
        node.api.put("check/fail/service:web")
        node.stop()
        self.assertEqual(self.registrations(node).stat().st_mtime_ns, saved.st_mtime_ns)
        node.start()
        self.becomes(lambda: statuses(node), {"service:web": DOWN})


if __name__ == "__main__":
    lib.main(needs_namespace=True)
