#!/usr/bin/python3
"""Three containers with systemd follow the guides that need systemd. Needs root.

HS_DEBIAN is a Debian with systemd, systemd-resolved, Python and the package's dependencies, and
stays unchanged. HS_PACKAGE is this tree's package, and HS_OLD_PACKAGE the previous release's.
"""
import os
import pathlib
import shutil
import subprocess

import lib
from pages import Block, blocks_of, guide, is_shown_in, section

ADDRESSES = "10.0.0.1", "10.0.0.2", "10.0.0.3"
BOOT_S, COMMANDS_S = 120, 120
CGROUPS = "/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified", "/sys/fs/cgroup"
ANSWER = "dig @127.0.0.1 -p 8600 +short web.service.hearsay"
NODE_TIMEOUT = "hearsayctl config get cluster-node-timeout"
RUNNING_VERSION = "/proc/$(systemctl show -P MainPID hearsayd@fleet)/exe --version"


class Container:
    """A booted Debian on a host of the switch. Its working directory is `home`."""

    def __init__(self, case, host):
        self.home = case.directory()
        # No two systemds may share a control group.
        groups = [pathlib.Path(path, self.home.name) for path in CGROUPS
                  if pathlib.Path(path, "cgroup.procs").exists()]
        for group in groups:
            group.mkdir()
            case.addCleanup(subprocess.run, ["find", group, "-depth", "-type", "d", "-delete"])
        enter_groups = "".join(f"echo $$ >{group}/cgroup.procs; " for group in groups)
        self.process = case.spawn(
            "sh", "-c", enter_groups + 'exec "$@"', "sh", *host.inside, "systemd-nspawn", "-q",
            "-D", os.environ["HS_DEBIAN"], "--volatile=overlay", "-M", host.port, "--register=no",
            "--keep-unit", f"--bind={self.home}:/root", "-b", stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL)

    def init(self):
        return subprocess.run(["pgrep", "-x", "-P", str(self.process.pid), "systemd"], text=True,
                              capture_output=True, check=False).stdout.strip()

    def attempt(self, commands):
        return subprocess.run(
            ["nsenter", "--all", "--target", self.init(), "bash", "-eo", "pipefail", "-c",
             f"cd /root\n{commands}"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, timeout=COMMANDS_S, check=False)

    def run(self, commands):
        done = self.attempt(commands)
        assert done.returncode == 0, f"in:\n{commands}\n{done.stdout}"
        return done.stdout

    def follow(self, block):
        output = self.run(block.commands)
        for line in block.shown:
            assert is_shown_in(line, output), f"no line {line!r} in:\n{output}"

    def offer(self, package, folder):
        shutil.rmtree(self.home / folder, ignore_errors=True)
        (self.home / folder).mkdir()
        shutil.copy(package, self.home / folder)

    def answer(self):
        return tuple(sorted(self.attempt(ANSWER).stdout.split()))


def block(page, title):
    only, = blocks_of(section(guide(page), title))
    return only


class Hosts(lib.Case):
    def boot(self):
        switch = self.enterContext(lib.network.Switch())
        hosts = [Container(self, switch.host(address)) for address in ADDRESSES]
        for host in hosts:
            self.wait(lambda h=host: h.attempt(
                "systemctl is-active multi-user.target").returncode == 0, BOOT_S)
            host.offer(os.environ["HS_PACKAGE"], "new")
            host.run("apt-get install -y ./new/hearsay_*.deb")
        return hosts

    def form_the_fleet(self, hosts):
        keygen, web, start = blocks_of(section(guide("first-hosts"), "Steps"))
        hosts[0].follow(keygen)
        for host in hosts[1:]:
            shutil.copy(hosts[0].home / "fleet.key", host.home)
        for host in hosts:
            host.follow(web)
            host.follow(start)
        self.wait(lambda: all(host.answer() == ADDRESSES for host in hosts), BOOT_S)
        hosts[2].follow(block("first-hosts", "Check"))

    def resolve_with_systemd(self, host):
        output = host.run(block("discovery", "systemd-resolved").commands)
        self.assertEqual([address for address in ADDRESSES if address not in output], [], output)

    def change_a_setting(self, hosts):
        edit, _ = blocks_of(section(guide("fleets"), "Changing a setting"))
        for host in hosts:
            host.follow(edit)
            self.wait(lambda h=host: h.run(NODE_TIMEOUT).split()[1] == "5000")

    def change_the_release(self, hosts, title, package):
        version = subprocess.check_output(["dpkg-deb", "-f", package, "Version"], text=True)
        version = version.rpartition("-")[0].replace("~rc.", "-rc.")  # Debian's form of a candidate
        for host in hosts:
            host.follow(block("upgrading", title))
            self.assertEqual(host.run(RUNNING_VERSION).split()[1], version)
            self.assertEqual([other.answer() for other in hosts], [ADDRESSES] * len(hosts))
            for other in hosts:
                self.assertNotRegex(other.run("hearsayctl -p 7380 events --last 4096"),
                                    r"\+(left|pfail|fail)\b|-service")
        hosts[2].follow(block("upgrading", "Check"))

    def test_three_hosts_form_a_fleet_roll_back_upgrade_and_leave(self):
        hosts = self.boot()
        self.form_the_fleet(hosts)
        self.resolve_with_systemd(hosts[0])
        for host in hosts:
            host.offer(os.environ["HS_OLD_PACKAGE"], "old")
        self.change_the_release(hosts, "Roll back", os.environ["HS_OLD_PACKAGE"])
        self.change_the_release(hosts, "Steps", os.environ["HS_PACKAGE"])
        self.change_a_setting(hosts)
        hosts[2].follow(block("first-hosts", "Undo"))
        hosts[0].follow(Block(
            "until hearsayctl members --state left | grep 10.0.0.3; do sleep 0.2; done\n"
            "journalctl -q -u hearsayd@fleet | grep Ready\n"
            "test -s /usr/share/doc/hearsay/examples/fleet.conf\n"
            "apt remove -y hearsay\n! systemctl is-active hearsayd@fleet", []))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
