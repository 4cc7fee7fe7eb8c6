"""A web server that registers its container's address, and deregisters when it is stopped."""
import http.client
import http.server
import json
import os
import pathlib
import signal
import sys

PORT = 8080
AGENT = os.environ["CONSUL_HTTP_ADDR"]
TOKEN = pathlib.Path(os.environ["CONSUL_HTTP_TOKEN_FILE"]).read_text(encoding="utf-8").strip()


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"ok\n")

    def log_message(self, *_):
        pass


def own_address():
    agent = http.client.HTTPConnection(AGENT, timeout=15)
    agent.connect()
    with agent.sock:
        return agent.sock.getsockname()[0]


def put(path, body=None):
    agent = http.client.HTTPConnection(AGENT, timeout=15)
    agent.request("PUT", "/v1/agent/service/" + path, body, {"X-Consul-Token": TOKEN})
    reply = agent.getresponse()
    if reply.status != 200:
        sys.exit(f"{path}: {reply.status} {reply.read().decode()}")


def main():
    address = own_address()
    server = http.server.ThreadingHTTPServer((address, PORT), Page)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    try:
        # Without an Address, the instance would have the member's address.
        put("register", json.dumps({
            "Name": "web", "ID": f"web-{address}", "Address": address, "Port": PORT,
            "Check": {"HTTP": f"http://{address}:{PORT}/", "Interval": "2s",
                      "DeregisterCriticalServiceAfter": "10m"}}))
        server.serve_forever()
    finally:
        put(f"deregister/web-{address}")


if __name__ == "__main__":
    main()
