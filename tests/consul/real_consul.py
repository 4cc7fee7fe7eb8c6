"""Consul's own agents, beside the members of tests/discovery."""
import json
import re
import subprocess

from lib import ROOT
from lib.consul_case import Api, ConsulCase
from lib.discovery_case import answers, get, host, hosts

__all__ = ["ROOT", "Api", "RealCase", "answers", "blocks", "get", "host", "hosts"]


def blocks(language):
    """The guide's recipes in this language."""
    guide = (ROOT / "docs/guides/consul.md").read_text()
    return re.findall(rf"^```{language}\n(.*?)^```", guide, re.M | re.S)


class RealCase(ConsulCase):
    def consul(self, i, servers, **more):
        """The process of an agent, whose attribute `api` is a client."""
        folder = self.folder()
        conf = dict(node_name=f"m{i}", datacenter="prod", bind_addr=host(i), client_addr=host(i),
                    data_dir=str(folder / "data"), disable_update_check=True, retry_interval="1s",
                    retry_join=hosts(*servers), server=i in servers,
                    bootstrap_expect=len(servers) if i in servers else 0,
                    limits={"http_max_conns_per_client": 8192})
        (folder / "conf.json").write_text(json.dumps({**conf, **more}))
        process = self.spawn("consul", "agent", "-config-file", folder / "conf.json",
                             stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        process.api = Api(host(i))

        def is_listed():
            try:
                return process.api.get(f"catalog/node/m{i}") is not None
            except (OSError, AssertionError):
                return False
        process.is_listed = is_listed
        return process
