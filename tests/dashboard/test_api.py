#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest
"""/api/cluster and /api/events, and who gets them."""

import http.client
import json
import os
import signal
import ssl
import subprocess
import tempfile
import unittest
from typing import Any, Dict, List, Optional, Tuple

import lib
from lib.page_case import Node, PageCluster, free_port, until

ODD = b"b\xc3\xbc`/\xe2\x80\x8f-\xf0\x9f\x98\x80"  # as odd as a name may be


class Stream:
    """/api/events, read event by event."""

    def __init__(self, port: int, path: str = "/api/events", **headers: str):
        self.http = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
        self.http.request("GET", path, headers={k.replace("_", "-"): v for k, v in headers.items()})
        self.answer = self.http.getresponse()

    def next(self) -> Tuple[int, Dict[str, Any]]:
        """The next event and its id."""
        number = 0
        while True:
            line = self.answer.readline().decode()
            if not line:
                raise EOFError
            if line.startswith("id: "):
                number = int(line[4:])
            elif line.startswith("data: "):
                return number, json.loads(line[6:])

    def until(self, name: str) -> Tuple[int, Dict[str, Any]]:
        """The next event of that name."""
        while True:
            number, event = self.next()
            if event["event"] == name:
                return number, event

    def close(self) -> None:
        """Closes it; a response that is read holds the socket."""
        self.answer.close()
        self.http.close()


class Api(unittest.TestCase):
    def node(self, *args: Any) -> Node:
        """A node for itself; self.port is its metrics port."""
        self.port = free_port()
        node = Node("--metrics-port", self.port, *args)
        self.addCleanup(node.close)
        return node.start()

    def get(self, path: str, port: Optional[int] = None, context: Optional[ssl.SSLContext] = None,
            **headers: str) -> Tuple[int, bytes, http.client.HTTPResponse]:
        """Status, body and all."""
        kind = http.client.HTTPConnection if context is None else http.client.HTTPSConnection
        more = {} if context is None else {"context": context}
        connection = kind("127.0.0.1", port or self.port, timeout=30, **more)  # type: ignore
        try:
            connection.request("GET", path,
                               headers={k.replace("_", "-"): v for k, v in headers.items()})
            answer = connection.getresponse()
            return answer.status, answer.read(), answer
        finally:
            connection.close()

    def stream(self, path: str = "/api/events", **headers: str) -> Stream:
        """One that is closed in the end."""
        stream = Stream(self.port, path, **headers)
        self.addCleanup(stream.close)
        return stream

    def test_the_view_is_that_of_cluster_nodes(self) -> None:
        cluster = PageCluster(["a", "b", "c"], 2)
        self.addCleanup(cluster.close)
        view = json.loads(self.get("/api/cluster", cluster.http)[1])
        lines = [line.split() for line in cluster.nodes[-1].call("CLUSTER", "NODES").splitlines()]
        told = {n["id"]: (n["address"], n["flags"], n["master"] or "-", n["epoch"])
                for n in view["nodes"]}
        self.assertEqual(told, {w[0]: (w[1].split(",")[0], w[2].split(","), w[3], int(w[6]))
                                for w in lines})
        self.assertEqual({n["name"] for n in view["nodes"]}, {"a", "b", "c"})
        self.assertEqual(view["slots"], [[0, 8191, cluster.ids[0]], [8192, 16383, cluster.ids[1]]])
        self.assertEqual((view["state"], view["voters"], view["quorum"]), ("ok", 2, 2))
        one = json.loads(self.get(f"/api/cluster?node={cluster.ids[2]}", cluster.http)[1])
        self.assertEqual({n["id"] for n in one["nodes"]}, {cluster.ids[0], cluster.ids[2]})
        self.assertEqual(one["slots"], view["slots"][:1])
        self.assertEqual(json.loads(self.get(f"/api/cluster?node={'x' * 40}",
                                             cluster.http)[1])["nodes"], [])
        short = json.loads(self.get("/api/cluster?links=no", cluster.http)[1])
        self.assertEqual([dict(n, offset=0, link=0) for n in short["nodes"]],
                         [dict(n, offset=0, link=0) for n in view["nodes"]])
        self.assertFalse([n for n in short["nodes"] if "link" in n or "offset" in n])
        for wrong in ("node=x", "links=yes"):
            self.assertEqual(self.get(f"/api/cluster?{wrong}", cluster.http)[0], 400)

    def test_names_that_peers_chose_are_text_in_json(self) -> None:
        node = self.node("--cluster-announce-human-nodename", os.fsdecode(ODD))
        body = self.get("/api/cluster")[1]
        self.assertEqual(json.loads(body)["nodes"][0]["name"],
                         ODD.decode())
        node.call("CLUSTER", "ADDSLOTS", 1)
        event = self.stream("/api/events?since=0").until("+slots")[1]
        self.assertEqual(event["new_name"], ODD.decode())
        self.assertEqual((event["old"], event["n"]), ("", "1"))

    def test_a_listener_goes_on_where_it_was(self) -> None:
        node = self.node()
        first = self.stream()
        node.call("CLUSTER", "ADDSLOTS", 1)
        seen, event = first.until("+slots")
        self.assertEqual(event["slots"], "1")
        first.close()
        for slot in (2, 3):
            node.call("CLUSTER", "ADDSLOTS", slot)
            until(lambda slot=slot: json.loads(self.get("/api/cluster")[1])["slots"][0][1] == slot)
        again = self.stream(Last_Event_ID=str(seen))
        slots: List[str] = []
        while sum(map(len, slots)) < 2:
            slots += again.until("+slots")[1]["slots"].replace("-", ",").split(",")
        self.assertEqual(slots, ["2", "3"])

    def test_after_a_restart_a_listener_is_told_that_it_missed_something(self) -> None:
        node = self.node()
        node.call("CLUSTER", "ADDSLOTS", 1)
        seen = self.stream("/api/events?since=0").until("+slots")[0]
        node.stop()
        node.start()
        node.call("CLUSTER", "ADDSLOTS", 2)
        for last in (seen, seen + 10 ** 12):  # the clock may have been put back meanwhile
            event = self.stream(Last_Event_ID=str(last)).next()[1]
            self.assertEqual((event["event"], event["n"]), ("+lost", ""))

    def test_listeners_are_bounded_and_leave_room_for_others(self) -> None:
        node = self.node()
        held = [self.stream() for _ in range(32)]
        self.assertEqual({stream.answer.status for stream in held}, {200})
        self.assertEqual({self.stream().answer.status for _ in range(40)}, {503})
        for path in ("/healthz", "/", "/api/cluster"):
            self.assertEqual(self.get(path)[0], 200, path)
        self.assertIn(b'hearsay_http_refused_total{limit="listeners"} 40\n',
                      self.get("/metrics")[1])
        until(lambda: "from 127.0.0.1: the limit of 32 event streams" in node.read_log())
        # The place of a client that hung up is free at once, not after the next heartbeat.
        held[5].close()
        stream = self.stream()
        self.assertEqual(stream.answer.status, 200)
        node.call("CLUSTER", "ADDSLOTS", 1)
        for listener in (stream, held[0], held[31]):
            self.assertEqual(listener.until("+slots")[1]["slots"], "1")

    def test_other_sites_read_nothing(self) -> None:
        self.node("--cluster-announce-hostname", "node-1.example.com")
        here = f"127.0.0.1:{self.port}"
        refused: List[Dict[str, str]] = [
            {"Host": "attacker.example.com"}, {"Host": f"attacker.example.com:{self.port}"},
            {"Host": "localhost.attacker.example.com"}, {"Host": "127.0.0.1.attacker.example.com"},
            {"Host": f":{self.port}"}, {"Host": "x" * 300 + ".example.com"},
            {"Origin": "http://attacker.example.com"}, {"Origin": "null"},
            {"Origin": f"http://127.0.0.1:{self.port + 1}"},
            {"Sec_Fetch_Site": "cross-site", "Sec_Fetch_Mode": "no-cors"},
            {"Sec_Fetch_Site": "same-site", "Sec_Fetch_Mode": "cors"},
        ]
        for path in ("/api/cluster", "/api/events", "/"):
            for headers in refused:
                status, _, answer = self.get(path, Accept_Language="en", **headers)
                self.assertEqual(status, 403, (path, headers))
                self.assertIsNone(answer.headers["Access-Control-Allow-Origin"])
        welcome: List[Dict[str, str]] = [
            {}, {"Host": "localhost"}, {"Host": "[::1]:80"}, {"Host": "node-1.example.com:80"},
            {"Origin": f"http://{here}"}, {"Sec_Fetch_Site": "same-origin"},
            {"Sec_Fetch_Site": "cross-site", "Sec_Fetch_Mode": "navigate"},
        ]
        for headers in welcome:
            status, _, answer = self.get("/api/cluster", Accept_Language="en", **headers)
            self.assertEqual(status, 200, headers)
            self.assertIsNone(answer.headers["Access-Control-Allow-Origin"])
        self.assertEqual(self.get("/metrics", Host="prometheus.example.com")[0], 200)

    def test_the_password_is_asked_for_but_not_of_probes(self) -> None:
        self.node("--metrics-user", "ops", "--metrics-password", "a:b c")
        right, wrong = "b3BzOmE6YiBj", "b3BzOmE6YiBk"  # ops:a:b c and ops:a:b d
        for path in ("/", "/metrics", "/api/cluster"):
            status, _, answer = self.get(path)
            self.assertEqual(status, 401)
            self.assertIn("Basic", answer.headers["WWW-Authenticate"])
            for given in (f"Basic {wrong}", "Basic !", "Basic", f"Bearer {right}"):
                self.assertEqual(self.get(path, Authorization=given)[0], 401, given)
            self.assertEqual(self.get(path, Authorization=f"Basic {right}")[0], 200)
        self.assertEqual(self.get("/", Authorization=f"Basic {right}", Host="any.name")[0], 200)
        self.assertEqual(self.get("/healthz")[0], 200)

    def test_https_with_the_nodes_certificate_which_is_read_again(self) -> None:
        with tempfile.TemporaryDirectory() as keys:
            cert, key = os.path.join(keys, "cert"), os.path.join(keys, "key")

            def certify(name: str) -> ssl.SSLContext:
                subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                                "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2", "-subj",
                                f"/CN={name}", "-addext", "subjectAltName=IP:127.0.0.1",
                                "-keyout", key, "-out", cert], check=True, capture_output=True)
                return ssl.create_default_context(cafile=cert)

            first = certify("first")
            node = self.node("--metrics-tls", "yes", "--tls-cert-file", cert, "--tls-key-file", key,
                             "--tls-ca-cert-file", cert)
            self.assertEqual(self.get("/api/cluster", context=first)[0], 200)
            with open(key, "rb") as f:
                first_key = f.read()
            second = certify("second")
            os.rename(key, key + ".new")
            with open(key, "wb") as f:
                f.write(first_key)
            for times in (1, 2):  # the new certificate is there, its key is not yet
                node.process.send_signal(signal.SIGHUP)
                until(lambda: node.read_log().count("keeps its old certificate") == times)
            self.assertEqual(self.get("/api/cluster", context=first)[0], 200)
            os.rename(key + ".new", key)
            node.process.send_signal(signal.SIGHUP)

            def is_renewed() -> bool:
                try:
                    return self.get("/api/cluster", context=second)[0] == 200
                except OSError:
                    return False

            until(is_renewed)
            with self.assertRaises(ssl.SSLError):
                self.get("/api/cluster", context=first)
            cert, key = cert + "-3", key + "-3"
            second = certify("third")
            self.assertEqual(node.call("CONFIG", "SET", "tls-cert-file", cert, "tls-key-file", key),
                             "OK")
            until(is_renewed)
            second = certify("fourth")  # SIGHUP reads what CONFIG SET named
            node.process.send_signal(signal.SIGHUP)
            until(is_renewed)


if __name__ == "__main__":
    lib.main()
