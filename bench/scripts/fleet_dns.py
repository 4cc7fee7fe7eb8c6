"""The CPU time of a DNS answer with three A records, beside gdnsd with one UDP thread."""
import argparse
import pathlib
import re
import subprocess
import time

from bench_runs import HEARSAYD, Figures
from crowd import PORT, Crowd, Failed, host
from rounds import alternate, cpu_us, scratch

NAME = "web.service.hearsay"
ADDRESSES = [host(i) for i in range(3)]
LOADS = {"at 1,000 queries per second": ("-Q", "1000"), "at saturation": ()}
OUR_PORT, THEIR_PORT = 8600, 8601


def gdnsd_command(program: str, folder: pathlib.Path) -> list[str]:
    (folder / "zones").mkdir()
    (folder / "zones/hearsay").write_text("\n".join([
        "@ 5 SOA ns hostmaster 1 3600 600 86400 5", "@ 5 NS ns", "ns 5 A 127.0.0.1",
        *(f"web.service 5 A {address}" for address in ADDRESSES), ""]))
    (folder / "config").write_text(f"""options => {{
        listen => 127.0.0.1:{THEIR_PORT}
        udp_threads => 1
        tcp_threads => 1
        run_dir => {folder}/run
        state_dir => {folder}/state
    }}""")
    return [program, "-c", str(folder), "start"]


def hearsayd_command(folder: pathlib.Path) -> list[str]:
    return [HEARSAYD.program, "--fleet", "bench", "--port", str(PORT), "--dir", str(folder),
            "--cluster-key-file", str(folder / "key"), "--dns-port", str(OUR_PORT),
            *(f"--service=web 80 none address={address}" for address in ADDRESSES)]


class Servers(Crowd):
    """A server's number is its port."""

    def is_ready(self, port: int) -> bool:
        answer = subprocess.check_output(["dig", "+short", "@127.0.0.1", "-p", str(port), NAME])
        return sorted(answer.decode().split()) == ADDRESSES

    def load(self, port: int) -> Figures:
        figures, pids = {}, [self.processes[port].pid]
        for title, rate in LOADS.items():
            before_us = cpu_us(pids)
            output = subprocess.run(
                ["dnsperf", "-s", "127.0.0.1", "-p", str(port), "-d", self.folder / "queries",
                 "-l", "1" if self.options.tiny else "3", *rate],
                capture_output=True, text=True, check=True).stdout
            answered = re.search(r"NOERROR (\d+) \(100", output)
            if answered is None:
                raise Failed(f"dnsperf got errors from port {port}:\n{output}")
            figures[f"CPU per answer {title}, µs"] = (cpu_us(pids) - before_us) / int(answered[1])
        return figures


def measure(options: argparse.Namespace) -> str:
    with scratch() as folder, Servers(options, folder) as servers:
        (folder / "queries").write_text(f"{NAME} A\n")
        servers.spawn(OUR_PORT, hearsayd_command(folder))
        servers.spawn(THEIR_PORT, gdnsd_command(options.gdnsd, folder))
        servers.wait_each(servers.processes, servers.is_ready, "the server answers", 20)
        time.sleep(1)
        return alternate({"hearsay": lambda: servers.load(OUR_PORT),
                          "gdnsd": lambda: servers.load(THEIR_PORT)}, options.rounds)
