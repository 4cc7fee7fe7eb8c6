"""The time for which a restarting member gives no answer, among emulated members with instances.

The load tool emulates the fleet around one real member.
Under systemd, a query waits for at most this time."""
import argparse
import signal
import socket
import subprocess
import time

from bench_runs import BUILD, HEARSAYD, Figures
from crowd import Crowd, Failed
from rounds import alternate, scratch

PORT, DNS_PORT, BACKEND_PORT, INSTANCES = 7100, 8600, 8080, 16
QUERY = b"\0\1\0\0\0\1" + bytes(6) + b"\3own\7service\7hearsay\0\0\1\0\1"


def is_answered() -> bool:
    with socket.socket(type=socket.SOCK_DGRAM) as s:
        s.settimeout(0.005)
        s.sendto(QUERY, ("127.0.0.1", DNS_PORT))
        try:
            reply = s.recv(512)
        except TimeoutError:
            return False
    time.sleep(0.005)
    return reply[3] & 15 == 0 and reply[7] == 1


def passing_n() -> int:
    rows = subprocess.run([BUILD / "hearsayctl", "-p", str(PORT), "services", "--summary"],
                          capture_output=True, text=True, check=False).stdout.splitlines()
    return sum(int(row.split()[2]) for row in rows[1:])


class Fleet(Crowd):
    """The member's process has the number of its port, and the load tool has the number 0."""

    def start_member(self) -> None:
        self.spawn(PORT, [str(word) for word in (
            HEARSAYD.program, "--fleet", "bench", "--port", PORT, "--dir", self.folder / str(PORT),
            "--cluster-key-file", self.folder / "key", "--dns-port", DNS_PORT,
            "--service", f"own {BACKEND_PORT} tcp")])

    def has_instances(self) -> bool:
        """The load tool keeps some instances failing."""
        return passing_n() >= int(self.options.nodes) * INSTANCES * 9 // 10

    def form(self) -> None:
        self.start_member()
        self.wait(is_answered, "the member answers")
        self.spawn(0, [str(word) for word in (
            BUILD / "hearsay-bench", "--mode", "fleet", "--target", f"127.0.0.1:{PORT}",
            "--cluster-key-file", self.folder / "key", "--peers", self.options.nodes,
            "--services", INSTANCES, "--instance-tags", 3, "--churn", 10, "--queries", 0,
            "--duration", "10min", "--allow-restarts")])
        self.wait(self.has_instances, "the member has the instances")

    def restart(self) -> Figures:
        time.sleep(0.5 if self.options.tiny else 5)
        answered_at = time.monotonic()
        self.processes[PORT].send_signal(signal.SIGUSR2)
        while self.processes[PORT].poll() is None:
            answered_at = time.monotonic() if is_answered() else answered_at
        self.start_member()
        self.wait(is_answered, "the member answers after its restart", pause=0)
        gap_s = time.monotonic() - answered_at
        if not self.has_instances():
            raise Failed("the member has answered without the instances")
        return {"From the last answer to the next, s": gap_s}


def measure(options: argparse.Namespace) -> str:
    """The instance has its own listener, because a stopping member closes its client port."""
    with (socket.create_server(("127.0.0.1", BACKEND_PORT), backlog=1024), scratch() as folder,
          Fleet(options, folder) as fleet):
        fleet.form()
        return alternate({f"{options.nodes:,} members": fleet.restart}, options.rounds)
