#!/usr/bin/python3
"""The playbook's batches, and where a run ends. HS_ANSIBLE names ansible-playbook.

The plays, their planning and the final check are the shipped ones. The role's other work on a host
is one command. The hosts are this machine, and the ssh of an unreachable host contacts nothing."""
import json
import os
import re
import shutil
import subprocess

import lib
from lib.daemon import Node
from lib.fleet_case import ctl, join

ANSIBLE = os.environ.get("HS_ANSIBLE", "ansible-playbook")
WORK = """
- name: Work
  ansible.builtin.raw: "{{ work | default('true') }}"
"""
UNREACHABLE = "ansible_connection=ssh"


class Playbook(lib.Case):
    def setUp(self):
        super().setUp()
        self.dir = self.directory() / "ansible"
        shutil.copytree(lib.ROOT / "deploy/ansible", self.dir)
        main = self.dir / "roles/hearsay/tasks/main.yml"
        tasks = main.read_text()
        main.write_text(WORK + tasks[tasks.index("- name: Wait for a fleet member"):])
        (self.dir / "ssh").write_text("#!/bin/sh\nexit 255\n")
        (self.dir / "ssh").chmod(0o755)

    def play(self, inventory, *options):
        """Returns whether the run succeeded, and the hosts of each batch that it began."""
        (self.dir / "hosts").write_text("\n".join([
            *inventory, "[all:vars]", "ansible_connection=local", "ansible_become=false",
            "ansible_python_interpreter=/usr/bin/python3", "hearsay_wait_seconds=2",
            f"hearsay_unverified_file={self.dir}/unverified"]))
        options += ("-e", f"hearsay_client_file={self.dir}/client",
                    "-e", f"hearsay_password_file={self.dir}/password")
        done = subprocess.run(
            [ANSIBLE, "-i", "hosts", "hearsay.yml", *options], cwd=self.dir, text=True, check=False,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=600,
            env={**os.environ, "PATH": f"{lib.BUILD}:{os.environ['PATH']}",
                 "ANSIBLE_GATHERING": "explicit", "ANSIBLE_PIPELINING": "yes",
                 "ANSIBLE_SSH_EXECUTABLE": str(self.dir / "ssh"),
                 "ANSIBLE_HOME": str(self.dir / "home")})
        self.log = done.stdout
        return done.returncode == 0, [
            sorted(re.findall(r"(?m)^(?:changed|fatal|skipping): \[(.*?)\]", task))
            for task in self.log.split("\nTASK ") if task.startswith("[hearsay : Work]")]

    def start_member(self, *seeds):
        node = self.keep(Node("--fleet", "prod", *(join(*seeds) if seeds else ()))).start()
        if seeds:
            lib.wait_until(lambda: all(ctl(n, "status").returncode == 0 and ctl(
                n, "services").returncode == 0 for n in (node, *seeds)), 60)
        return node

    def fleet(self, seed, member, **variables):
        """Three seeds and six members. All seeds are one node, and all members another node."""
        def lines(prefix, n, node):
            return [f"{prefix}{i} hearsay_port={node.port} {variables.get(f'{prefix}{i}', '')}"
                    for i in range(n)]
        return ["[hearsay_seeds]", *lines("s", 3, seed), "[hearsay]", *lines("m", 6, member),
                "[hearsay:children]", "hearsay_seeds", "[hearsay:vars]", "hearsay_fleet=prod",
                "hearsay_batches=[2]"]

    def test_a_fleets_run_ends_with_the_batch_of_a_lost_or_failed_host(self):
        seed = self.start_member()
        member = self.start_member(seed)
        for fault, host in (UNREACHABLE, "m3"), ("work=false", "m3"), ("work=false", "s1"):
            with self.subTest(fault=fault, host=host):
                succeeded, batches = self.play(self.fleet(seed, member, **{host: fault}))
                self.assertFalse(succeeded, self.log)
                self.assertIn(host, batches[-1], self.log)
        # No seed restarts while another seed is lost.
        self.assertEqual(self.play(self.fleet(seed, member, s1=UNREACHABLE)), (False, []), self.log)

    def test_the_final_check_passes_over_seeds_that_are_down(self):
        seed = self.start_member()
        down = {"s0": UNREACHABLE, "s1": UNREACHABLE}
        member = self.start_member(seed)
        for node in seed, member:
            subprocess.run(["redis-cli", "-p", str(node.port), "config", "set", "requirepass", "x"],
                           check=True, capture_output=True)
        succeeded, batches = self.play([*self.fleet(seed, member, **down), "hearsay_password=x"],
                                       "--limit", "!s0:!s1")
        self.assertEqual((succeeded, list(map(len, batches))), (True, [1, 2, 2, 2]), self.log)
        self.assertEqual(len(re.findall(r"ok: \[m\d -> s2\]", self.log)), 6, self.log)

        seed, stranger = self.start_member(), self.start_member(self.start_member())
        succeeded, batches = self.play(self.fleet(seed, stranger, **down), "--limit", "!s0:!s1")
        self.assertEqual((succeeded, list(map(len, batches))), (False, [1, 2]), self.log)
        self.assertIn("The seeds do not list", self.log)

    def ctl(self, *words):
        return json.loads(subprocess.run(
            [lib.CTL, "-p", str(self.nodes[0].port), "--json", *words], stdout=subprocess.PIPE,
            check=False).stdout)

    def start_cluster(self):
        """Ten nodes in five shards, and a package that has only hearsayctl."""
        self.nodes = [self.keep(Node("--cluster-node-timeout", 15000)).start()]
        self.nodes += [self.keep(Node("--cluster-node-timeout", 15000, "--join",
                                      f"127.0.0.1:{self.nodes[0].port}")).start() for _ in range(9)]
        self.assertTrue(self.ctl("create", "--nodes", "10", "--replicas", "1", "--yes")["ok"])
        for name in "DEBIAN", "usr/bin":
            (self.dir / "package" / name).mkdir(parents=True)
        (self.dir / "package/usr/bin/hearsayctl").symlink_to(lib.CTL)
        (self.dir / "package/DEBIAN/control").write_text(
            "Package: hearsay\nVersion: 1\nArchitecture: all\nMaintainer: -\nDescription: -\n")
        subprocess.run(["dpkg-deb", "-b", "package", "hearsay.deb"], cwd=self.dir, check=True,
                       capture_output=True)

    def inventory(self, **variables):
        return ["[hearsay]", *(f"n{n.port} hearsay_port={n.port} {variables.get(f'n{n.port}', '')}"
                               for n in self.nodes),
                *(f"guard-{i} hearsay_monitor='[\"192.0.2.1:6379\"]' hearsay_join='[]'"
                  for i in (1, 2)),
                "[hearsay:vars]", f"hearsay_deb={self.dir}/hearsay.deb"]

    def test_a_cluster_with_slots_follows_hearsayctl_until_a_batch_fails(self):
        self.start_cluster()
        plan = [sorted("n" + node["address"].split(":")[1] for node in batch)
                for batch in self.ctl("batches")["batches"]]
        self.assertEqual(list(map(len, plan)), [2, 2, 1, 2, 2, 1])
        guards = [["guard-1"], ["guard-2"]]
        self.assertEqual(self.play(self.inventory()), (True, guards + plan), self.log)
        self.assertEqual(self.play(self.inventory(), "--limit", ",".join(plan[3] + plan[1][:1])),
                         (True, [plan[1][:1], plan[3]]), self.log)

        lost = next(node for node in self.nodes if f"n{node.port}" == plan[1][0])
        work = f"work='kill {lost.process.pid}; sleep 3'"
        self.assertEqual(self.play(self.inventory(**{plan[1][0]: work})),
                         (False, guards + plan[:2]), self.log)

        self.assertEqual(self.play(self.inventory()), (False, []), self.log)
        self.assertIn("the cluster is not healthy", self.log)
        # The role would start the lost node. Another node stands in for it in the final check.
        living = next(node for node in self.nodes if node is not lost)
        repaired = self.inventory(**{plan[1][0]: f"hearsay_port={living.port}"})
        succeeded, batches = self.play(repaired, "-e", "hearsay_one_at_a_time=true")
        self.assertEqual((succeeded, list(map(len, batches))), (True, [1] * 12), self.log)


if __name__ == "__main__":
    lib.main()
