"""This host's Consul agent and hearsayd, each at its own port."""
import http.client
import json
import os
import typing
import urllib.parse

SOURCE = "127.0.0.85"  # redirect.nft leaves this address alone
TIMEOUT_S = 30
Json = typing.Any


class Failure(Exception):
    """Says what has gone wrong, and what to do."""


class Refusal(Failure):
    """The agent has answered with an error."""


def quote(name: str) -> str:
    return urllib.parse.quote(name, safe=":")


class Agent(typing.NamedTuple):
    name: str
    port: int

    def call(self, method: str, path: str, body: Json = None) -> str:
        token = os.environ.get("CONSUL_HTTP_TOKEN")
        connection = http.client.HTTPConnection("127.0.0.1", self.port, TIMEOUT_S, (SOURCE, 0))
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"X-Consul-Token": token} if token else {})
            reply = connection.getresponse()
            text = reply.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            raise Failure(f"{self.name} does not answer at 127.0.0.1:{self.port}: {error}")
        finally:
            connection.close()
        if reply.status != 200:
            raise Refusal(f"{self.name} answers {path} with {reply.status}: {text.strip()}")
        return text

    def get(self, path: str) -> Json:
        text = self.call("GET", "/v1/" + path)
        try:
            return json.loads(text)
        except ValueError:
            raise Failure(f"the program at 127.0.0.1:{self.port} is not {self.name}")

    def put(self, path: str, body: Json = None) -> None:
        self.call("PUT", "/v1/agent/" + path, body)


CONSUL, HEARSAYD, NGINX = Agent("Consul", 8500), Agent("hearsayd", 8520), Agent("nginx", 8510)


def require_consul() -> Json:
    """Returns agent/self."""
    about = CONSUL.get("agent/self")
    if "Hearsay" in about:
        raise Failure("port 8500 belongs to hearsayd, not to Consul. Give hearsayd the port 8520")
    return about
