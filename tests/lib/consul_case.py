"""A client of Consul's HTTP API, and members that serve it."""
import concurrent.futures
import http.client
import json
import pathlib
import tempfile

from lib.discovery_case import DiscoveryCase, host

CONSUL_PORT = 8500


class Api:
    def __init__(self, address):
        self.address = address

    def call(self, method, path, body=None, headers=None):
        """Returns the status, the headers and the text. `path` follows /v1/."""
        connection = http.client.HTTPConnection(self.address, CONSUL_PORT, timeout=90)
        try:
            text = body if body is None or isinstance(body, str) else json.dumps(body)
            connection.request(method, "/v1/" + path, text, headers or {})
            reply = connection.getresponse()
            return reply.status, reply.headers, reply.read().decode()
        finally:
            connection.close()

    def indexed(self, path):
        status, headers, text = self.call("GET", path)
        assert status == 200, (path, status, text)
        return int(headers.get("X-Consul-Index", 0)), json.loads(text)

    def get(self, path):
        return self.indexed(path)[1]

    def put(self, path, body=None):
        status, _, text = self.call("PUT", "agent/" + path, body)
        assert status == 200, (path, status, text)

    def register(self, **service):
        self.put("service/register", service)

    def health(self, name, query=""):
        """{ID: the statuses of its checks}, or None while the member has no list."""
        status, _, text = self.call("GET", f"health/service/{name}{query}")
        return None if status != 200 else {
            entry["Service"]["ID"]: [check["Status"] for check in entry["Checks"]]
            for entry in json.loads(text)}


class ConsulCase(DiscoveryCase):
    def agent(self, i, *args, **more):
        """A member whose attribute `api` is a client."""
        node = self.member(i, "--consul-port", CONSUL_PORT, "--consul-bind", host(i),
                           "--consul-register", "yes", *args, **more)
        node.api = Api(host(i))
        return node

    def folder(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def registrations(self, node):
        return pathlib.Path(node.dir, "nodes.conf.services")

    def ready(self, *nodes):
        for node in nodes:
            self.becomes(lambda n=node: n.api.health("none"), {})

    def later(self, function, *args):
        pool = concurrent.futures.ThreadPoolExecutor()
        self.addCleanup(pool.shutdown, wait=False)
        return pool.submit(function, *args)
