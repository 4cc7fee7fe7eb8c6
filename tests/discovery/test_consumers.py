#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly,tsan-nightly
"""Debian's HAProxy, nginx, dnsmasq and Prometheus, configured with the lines of the guide."""
import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse

import lib
from lib import ROOT
from lib.discovery_case import WEB, DiscoveryCase, ctl, dig, get, host, hosts

GUIDE = (ROOT / "docs/guides/discovery.md").read_text()
PROXY = "http://127.0.0.1:8000/"
BACKENDS, AT_A_TIME = 20, 5


def block(language, number=0):
    return re.findall(rf"^```{language}\n(.*?)^```", GUIDE, re.M | re.S)[number]


def reached(requests=20):
    try:
        return sorted({get(PROXY).split('"')[1] for _ in range(requests)})
    except OSError as error:
        return error


def series(query, label):
    try:
        reply = get("http://127.0.0.1:9090/api/v1/query?query=" + urllib.parse.quote(query))
    except OSError as error:
        return error
    return {row["metric"][label]: row["value"][1] for row in json.loads(reply)["data"]["result"]}


class Consumers(DiscoveryCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.local = self.member(1, "--dns-bind", "127.0.0.1", host(1),
                                 "--metrics-bind", "127.0.0.1")

    def backend(self, i):
        return self.web(i), self.member(i, "--service", "web", 8080, "--service-check-interval=1s")

    def file(self, text):
        (self.home / "conf").write_text(text)
        return self.home / "conf"

    def test_a_rolling_replacement_behind_haproxy_fails_no_request(self):
        old = {i: self.backend(i) for i in range(10, 10 + BACKENDS)}
        # Without its retries, HAProxy cannot hide a request that goes to a stopped backend.
        lines = block("haproxy").replace("retries 3", "retries 0")
        self.spawn("haproxy", "-db", "-q", "-f", self.file(
            "global\n maxconn 100\ndefaults\n mode http\n timeout connect 20s\n"
            f"frontend in\n bind 127.0.0.1:8000\n default_backend web\n{lines}"))
        self.becomes(lambda: reached(2 * BACKENDS), hosts(*old))
        done, serving = threading.Event(), set(old)

        def client():
            return [get(PROXY) for _ in iter(lambda: done.wait(0.01), True)]

        traffic = self.enterContext(concurrent.futures.ThreadPoolExecutor()).submit(client)
        self.addCleanup(done.set)
        for first in list(old)[::AT_A_TIME]:
            batch = range(first, first + AT_A_TIME)
            for i in batch:
                self.backend(100 + i)
                serving.add(100 + i)
            self.resolves(self.local, *serving)
            for i in batch:
                self.assertEqual(ctl(old[i][1], "drain").returncode, 0)
            serving -= set(batch)
            self.resolves(self.local, *serving)
            time.sleep(float(re.search(r"Wait (\d+) s for the proxies", GUIDE)[1]))
            for i in batch:
                old[i][0].stop()
                old[i][1].stop()
        done.set()
        self.assertGreater(len(set(traffic.result())), BACKENDS)  # raises after a failed request
        self.becomes(lambda: reached(2 * BACKENDS), hosts(*serving))

    def test_nginx_follows_the_instances(self):
        (_, first), _ = self.backend(2), self.backend(3)
        paths = "".join(f"{kind}_temp_path {self.home};"
                        for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        self.spawn("nginx", "-e", self.home / "log", "-c", self.file(
            f"daemon off; master_process off; user root; pid {self.home}/pid; events {{}}\n"
            f"http {{ access_log off; {paths}\n"
            f"server {{ listen 127.0.0.1:8000; {block('nginx')} }} }}"))
        self.becomes(reached, hosts(2, 3))
        ctl(first, "drain")
        self.backend(4)
        self.becomes(reached, hosts(3, 4))

    def test_dnsmasq_forwards_the_domain_and_caches_nothing(self):
        (web, _), _ = self.backend(2), self.backend(3)
        self.spawn("dnsmasq", "--no-daemon", "--no-resolv", "--port=5353", "--stop-dns-rebind",
                   f"--conf-file={self.file(block('dnsmasq'))}", stderr=subprocess.DEVNULL)

        def forwarded():
            return sorted(dig("127.0.0.1", "+short", WEB, port=5353).split())

        self.becomes(forwarded, hosts(2, 3))
        web.stop()
        self.resolves(self.local, 3)
        self.assertEqual(forwarded(), hosts(3))

    def test_dnsmasq_forwards_to_another_region_by_the_name_of_its_fleet(self):
        self.backend(2)
        far = [self.member(i, "--fleet", "us", "--service", "web", 8080, "none", seed=3)
               for i in (3, 4)]
        lines = block("dnsmasq", 1).replace("10.2.0.1", host(3)).replace("10.2.0.2", host(4))
        self.spawn("dnsmasq", "--no-daemon", "--no-resolv", "--port=5353", "--stop-dns-rebind",
                   f"--conf-file={self.file(lines)}", stderr=subprocess.DEVNULL)

        def forwarded(*words):
            return sorted(dig("127.0.0.1", "+short", "+time=1", "+tries=3", *words,
                              port=5353).splitlines())

        self.becomes(lambda: forwarded(WEB), hosts(2))
        self.becomes(lambda: forwarded("web.service.us.hearsay"), hosts(3, 4))
        additional = forwarded("+noshort", "+noall", "+additional", "web.service.us.hearsay", "SRV")
        self.assertEqual(sorted(line.split()[-1] for line in additional), hosts(3, 4))
        far[0].stop()
        self.becomes(lambda: forwarded("web.service.us.hearsay"), hosts(4))

    def test_prometheus_scrapes_all_instances_and_alerts_on_a_service(self):
        (first, _), (second, _) = self.backend(2), self.backend(3)
        self.resolves(self.local, 2, 3)
        first.stop()
        self.spawn("prometheus", "--web.listen-address=127.0.0.1:9090", "--log.level=error",
                   f"--storage.tsdb.path={self.home}/data", "--config.file", self.file(
                       "global: {scrape_interval: 1s, evaluation_interval: 1s}\n"
                       f"rule_files: [{ROOT}/deploy/prometheus-rules.yml]\n{block('yaml')}"
                       "  - {job_name: node, static_configs: [targets: ['127.0.0.1:9379']]}\n"))
        self.becomes(lambda: series('up{job="web"}', "member"), {"m2": "0", "m3": "1"})
        alert = 'ALERTS{alertname="HearsayServiceDown"}'
        self.assertEqual(series(alert, "name"), {})
        second.stop()
        self.becomes(lambda: series(alert, "name"), {"web": "1"})

    def test_the_demo(self):
        output = subprocess.check_output([sys.executable, ROOT / "tools/demo/demo_fleet.py"],
                                         text=True, timeout=200)
        self.assertRegex(output, r"upgrade +8 members .*: 0 answers changed; 0 of [1-9]")
        self.assertRegex(output, r"client +[1-9][\d,]+ requests in total, 0 failed")


if __name__ == "__main__":
    os.environ["PATH"] += ":/usr/sbin"
    lib.main(needs_namespace=True)
