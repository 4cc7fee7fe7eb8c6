#!/usr/bin/env python3
# test: group=waiting load=35 jobs=rest
"""Requests as reverse proxies and login proxies send them, over plain sockets."""

import re
import socket
import unittest

import lib
from lib.page_case import Node, free_port

PATHS = ("/", "/page.js", "/api/cluster", "/metrics", "/healthz")
# What nginx adds in its usual configuration.
NGINX = ["Host: status.example.com", "X-Forwarded-For: 192.0.2.7", "X-Forwarded-Proto: https",
         "Connection: close"]
PERSON = "Accept-Language: en"  # browsers send this, and programs do not


class Proxy(unittest.TestCase):
    def setUp(self):
        self.port = free_port()
        self.node = Node("--metrics-port", self.port)
        self.addCleanup(self.node.close)
        self.node.start()

    def send(self, target, headers, method="GET", version="1.1"):
        """The status, the response headers, and the stream at the start of the body."""
        s = socket.create_connection(("127.0.0.1", self.port), timeout=30)
        self.addCleanup(s.close)
        s.sendall("\r\n".join([f"{method} {target} HTTP/{version}", *headers, "", ""]).encode())
        stream = s.makefile("rb")
        self.addCleanup(stream.close)
        status = int(stream.readline().split()[1])
        return status, b"".join(iter(stream.readline, b"\r\n")).decode(), stream

    def status(self, target, headers, **how):
        return self.send(target, headers, **how)[0]

    def test_large_cookies_and_foreign_tokens_are_ignored(self):
        cookies = "Cookie: " + "; ".join(f"session_{i}={'x' * 3900}" for i in range(12))
        many = "Cookie: " + "; ".join(f"c{i}=v" for i in range(180))
        token = "Authorization: Bearer " + "y" * 16000
        for path in PATHS:
            for more in ([cookies, token], [many]):
                self.assertEqual(self.status(path, NGINX + more), 200, path)

    def test_headers_beyond_the_limit_get_431(self):
        self.assertEqual(self.status("/", NGINX + ["Cookie: a=" + "x" * 66000]), 431)
        self.assertEqual(self.status("/", NGINX + ["a: b"] * 252), 200)
        self.assertEqual(self.status("/", NGINX + ["a: b"] * 253), 431)
        self.assertIn(b'hearsay_http_refused_total{limit="headers"} 2\n',
                      self.send("/metrics", NGINX)[2].read())

    def test_a_url_with_too_many_parameters_gets_414(self):
        for n, status in (1000, 200), (1001, 414), (20000, 414):
            self.assertEqual(self.status("/metrics?" + "&".join("a" * n), NGINX), status, n)

    def test_every_form_of_request_target_and_version(self):
        for path in PATHS:
            for target in (f"{path}?rd=%2Fa%3Fb&empty&x=", f"http://status.example.com{path}",
                           f"HTTPS://127.0.0.1:{self.port}{path}?a=b", f"/{path}"):
                for version in ("1.0", "1.1"):
                    self.assertEqual(self.status(target, NGINX, version=version), 200, target)
        self.assertEqual(self.status("http://127.0.0.1", NGINX), 200)
        self.assertEqual(self.status("/api/cluster", [], version="1.0"), 200)
        self.assertEqual(self.status("http://other.example.com/", ["Host: 127.0.0.1", PERSON]), 403)

    def test_head_has_no_body_and_takes_no_listener_place(self):
        for path in PATHS + ("/api/events",) * 40:
            status, _, body = self.send(path, NGINX, method="HEAD")
            self.assertEqual((status, body.read()), (200, b""), path)

    def test_an_event_stream_is_not_buffered(self):
        status, headers, stream = self.send("/api/events", NGINX, version="1.0")
        self.assertEqual(status, 200)
        self.assertIn("X-Accel-Buffering: no", headers)
        self.assertIn("no-transform", headers)
        self.node.call("CLUSTER", "ADDSLOTS", 1)
        self.assertTrue(any(b'"event":"+slots"' in line for line in stream))

    def test_the_page_works_under_a_path_prefix(self):
        page = self.send("/", NGINX)[2].read().decode()
        script = self.send("/page.js", NGINX)[2].read().decode()
        urls = re.findall(r'(?:href|src)="([^"]*)"', page)
        urls += re.findall(r"(?:ask|EventSource)\([`']([^`']*)", script)
        self.assertGreaterEqual(len(urls), 6)
        self.assertEqual([url for url in urls if url.startswith(("/", "http"))], [])

    def test_a_proxy_may_use_its_own_name_but_a_rebound_page_may_not(self):
        name, forwarded = "Host: status.example.com", "X-Forwarded-For: 192.0.2.7"
        browser = "Connection: keep-alive"
        for status, headers in (
                (200, [name + ":4180", forwarded]),
                (200, [name, "Forwarded: for=192.0.2.7"]),
                (200, [name, browser, "Via: 1.1 proxy"]),
                (200, [name, browser, forwarded, "Sec-Fetch-Site: same-origin"]),
                (200, ["Host: 127.0.0.1", "X-Forwarded-Host: status.example.com",
                       "Origin: https://status.example.com"]),
                (200, ["Host: 127.0.0.1", "Sec-Fetch-Site: same-origin",
                       "Origin: https://status.example.com"]),
                (200, ["Host: upstream", "Connection: close"]),  # nginx without settings
                (403, [name]),
                (403, ["Host: page", browser]),
                (403, [f"Host: page:{self.port}"]),
                (403, [name, browser, forwarded]),  # through a mapped port
                (403, [f"{name}:{self.port}", forwarded]),
                (403, [f"{name}:{self.port}", "Via: 1.1 forward-proxy"]),
                (403, NGINX + ["Origin: https://other.example.com"]),
                (403, NGINX + ["Sec-Fetch-Site: cross-site", "Sec-Fetch-Mode: cors"])):
            self.assertEqual(self.status("/api/cluster", [*headers, PERSON]), status, headers)
        self.assertEqual(self.status("/api/cluster", [name, PERSON], version="1.0"), 200)
        self.assertEqual(self.status("/api/cluster", [name, browser, "User-Agent: Gecko"]), 403)
        self.assertEqual(self.status("/api/cluster", [f"{name}:{self.port}", browser]), 200)
        lib.wait_until(lambda: "make the reverse proxy send" in self.node.read_log(), 30)


if __name__ == "__main__":
    lib.main()
