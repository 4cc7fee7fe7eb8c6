#!/usr/bin/env python3
"""An application that registers itself once, and then reports over one lasting connection.

Usage: moving_app.py ID PORT. SIGTERM deregisters it. It prints each failed request to the agent.
"""
import http.client
import http.server
import json
import select
import signal
import sys
import threading
import time

NAME, PORT = sys.argv[1], int(sys.argv[2])
agent = http.client.HTTPConnection("127.0.0.1", 8500, timeout=20)
stops = threading.Event()


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.path != "/health" or self.headers["X-Key"] == "k" else 403)
        self.end_headers()
        self.wfile.write(f'web{{id="{NAME}"}} 1\n'.encode())

    def log_message(self, *_):
        pass


def put(path, body=None):
    """Like Go's and Node's clients, it drops a connection that the server has closed meanwhile."""
    if agent.sock and select.select([agent.sock], [], [], 0)[0]:
        agent.close()
    try:
        agent.request("PUT", "/v1/agent/" + path, body and json.dumps(body))
        reply = agent.getresponse()
        if (text := reply.read()) or reply.status != 200:
            print(time.time(), NAME, path, reply.status, text, flush=True)
    except (OSError, http.client.HTTPException) as error:
        print(time.time(), NAME, path, repr(error), flush=True)
        agent.close()


signal.signal(signal.SIGTERM, lambda *_: stops.set())
server = http.server.ThreadingHTTPServer(("", PORT), Page)
threading.Thread(target=server.serve_forever, daemon=True).start()
put("service/register", {
    "Name": "web", "ID": NAME, "Port": PORT, "Meta": {"build": "7"},
    "Weights": {"Passing": 3, "Warning": 1},
    "Tags": ["traefik.enable=true", "traefik.http.routers.web.rule=PathPrefix(`/`)"],
    "Checks": [{"CheckID": f"beat:{NAME}", "TTL": "15s", "Status": "passing"},
               {"HTTP": f"http://127.0.0.1:{PORT}/health", "Header": {"X-Key": ["k"]},
                "Interval": "2s"}]})
while not stops.wait(3):
    put(f"check/pass/beat:{NAME}")
put(f"service/deregister/{NAME}")
time.sleep(5)  # for the proxies, as the guide says
