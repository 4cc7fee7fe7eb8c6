#!/usr/bin/env python3
# test: group=waiting load=25 jobs=rest,asan-nightly,tsan-nightly
# may skip: a sanitizer allows no library before its own
"""A wrong clock, deleted files and a full or hanging disk need no operator."""
import os
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import time
import unittest

import lib
from lib import certs
from lib.consul_case import CONSUL_PORT, ConsulCase
from lib.daemon import Preload
from lib.discovery_case import DNS_PORT, host, instances
from lib.fleet_case import join, my_id

YEAR_S = 365 * 86400
TTL = {"TTL": "10m", "Status": "passing"}

# By default, ThreadSanitizer sleeps for a second at the exit, which a stop's deadline cuts short.
os.environ["TSAN_OPTIONS"] = os.environ.get("TSAN_OPTIONS", "") + ":atexit_sleep_ms=0"


def status(node):
    return str(node.call("HEARSAY", "STATUS"))


def state_files(node):
    """Omits the temporary files, which exist only during a save."""
    return {path.name: path.stat().st_mode for path in pathlib.Path(node.dir).glob("nodes.conf*")
            if ".tmp" not in path.name}


def delete_under(node, folder):
    """A running node could create a file in a directory that is about to be removed."""
    node.pause()
    shutil.rmtree(folder)
    node.resume()


@unittest.skipIf(lib.SANITIZED, "a sanitizer allows no library before its own")
class Clocks(ConsulCase):
    def setUp(self):
        self.clock = Preload("clock_jump")
        self.addCleanup(self.clock.close)

    def tls_node(self, **dates):
        self.authority = certs.Authority(self.folder() / "ca")
        self.pair = self.authority.sign("node", **dates)
        self.tls_port = lib.free_port()
        return self.node("--fleet", "one", "--tls-port", self.tls_port, "--tls-auth-clients", "no",
                         "--tls-cert-file", self.pair[0], "--tls-key-file", self.pair[1],
                         env=self.clock.env).start()

    def presents_the_file(self):
        presented = ssl.get_server_certificate(("127.0.0.1", self.tls_port))
        return presented.split() == self.pair[0].read_text().split()

    def test_a_node_starts_before_its_certificate_is_valid(self):
        self.clock.tell(60 - int(time.time()))
        node = self.tls_node()
        self.assertIn("certificate-not-yet-valid", status(node))
        self.clock.tell(0)
        self.assertNotIn("certificate-", status(node))
        self.assertLess(int(node.call("INFO", "server").split("uptime_in_seconds:")[1].split()[0]),
                        600)

    def test_an_expired_certificate_is_replaced_without_a_signal(self):
        node = self.tls_node(until="20210101000000Z")
        self.assertIn("certificate-expired", status(node))
        self.authority.sign("node")
        self.wait(self.presents_the_file)
        self.assertNotIn("certificate-", status(node))

    def test_a_reloaded_certificate_waits_for_its_start(self):
        node = self.tls_node(until="20990101000000Z")
        start = time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + YEAR_S))
        self.authority.sign("node", since=start, until="20990101000000Z")
        node.process.send_signal(signal.SIGHUP)
        self.wait(lambda: "certificate-waits" in status(node))
        self.assertFalse(self.presents_the_file())
        self.clock.tell(2 * YEAR_S)
        self.wait(self.presents_the_file)
        self.assertNotIn("certificate-", status(node))

    def test_a_step_during_the_downtime_expires_no_report(self):
        node = self.agent(1)
        node.api.register(Name="web", Check=TTL)
        node.popen["env"] = self.clock.env
        for offset_s in 7200, -7200, 60 - int(time.time()):
            node.stop()
            self.clock.tell(offset_s)
            node.start()
            self.ready(node)
            self.assertEqual(list(node.api.health("web", "?passing")), ["web"], offset_s)

    def test_status_names_the_member_whose_clock_differs(self):
        nodes = self.cluster(2, "--fleet", "one")
        self.clock.tell(-7200)
        odd = self.node("--fleet", "one", "--name", "odd", *join(nodes[0]), env=self.clock.env)
        nodes.append(odd.start())
        self.wait(lambda: all("the clock of odd at" in status(node) for node in nodes))
        self.assertRegex(status(odd), r"\(this node\) is (7199|720\d) s behind that of 2 other")
        self.clock.tell(0)
        self.wait(lambda: not any("clock-differs" in status(node) for node in nodes))


class Files(ConsulCase):
    def registered(self, *args):
        node = self.agent(1, *args)
        node.api.register(Name="web", Check=TTL)
        self.identity = my_id(node)
        return node

    def has_lost_nothing(self, node):
        node.start()
        self.ready(node)
        self.assertEqual((my_id(node), list(node.api.health("web", "?passing"))),
                         (self.identity, ["web"]))

    def test_deleted_files_are_written_again(self):
        node = self.registered()
        node.stop()
        node.start()  # this process has only read the registrations
        files = state_files(node)
        for name in files:
            os.unlink(os.path.join(node.dir, name))
        self.becomes(lambda: state_files(node), files)
        node.stop(signal.SIGKILL)
        self.has_lost_nothing(node)

    def test_a_stop_writes_the_files_into_a_new_directory(self):
        home = self.folder() / "state"
        home.mkdir()
        node = self.registered("--sandbox", "no", "--dir", home)
        delete_under(node, home)
        node.stop()
        self.has_lost_nothing(node)

    def test_a_moved_directory_stays_in_use(self):
        home = self.folder() / "state"
        home.mkdir()
        node = self.registered("--sandbox", "no", "--dir", home)
        moved = home.rename(home.with_name("moved"))
        self.wait(lambda: "was moved" in status(node))
        node.stop()
        moved.rename(home)
        self.has_lost_nothing(node)

    def test_a_restored_directory_is_reported_and_left_alone(self):
        parent = self.folder()
        home = parent / "state"
        home.mkdir()
        node = self.registered("--sandbox", "no", "--dir", home)
        backup = parent / "backup"
        backup.mkdir()
        files = {"nodes.conf": "the old members\n", "nodes.conf.services": "the old services\n"}
        for name, text in files.items():
            (backup / name).write_text(text)
        node.process.send_signal(signal.SIGSTOP)  # a review in between would make the directory
        shutil.rmtree(home)
        backup.rename(home)
        node.process.send_signal(signal.SIGCONT)
        self.wait(lambda: "files-lost" in status(node))
        node.stop()
        self.assertEqual({path.name: path.read_text() for path in home.iterdir()}, files)

    def test_a_directory_that_cannot_be_made_again_is_reported(self):
        home = self.folder() / "parent" / "state"
        home.mkdir(parents=True)
        node = self.registered("--dir", home)
        delete_under(node, home.parent)
        self.wait(lambda: "files-lost" in status(node))

    def test_a_start_finishes_interrupted_renames(self):
        node = self.registered()
        node.stop()
        home = pathlib.Path(node.dir)
        (home / "nodes.conf.tmp-2").write_text(node.conf()[:-5])
        (home / "nodes.conf").rename(home / "nodes.conf.tmp-1")
        (home / "nodes.conf.services").rename(home / "nodes.conf.services.tmp")
        self.has_lost_nothing(node)

    def test_an_old_temporary_file_never_replaces_a_deleted_file(self):
        node = self.registered()
        node.stop()
        home, old = pathlib.Path(node.dir), node.conf()
        (home / "nodes.conf.tmp-1").write_text(old)  # its process number is in use again
        (home / "nodes.conf.tmp-4711-1700000000000").write_text(old)  # of Redis 7.2
        node.start().stop()
        (home / "nodes.conf").unlink()
        self.assertNotIn(node.start().text("CLUSTER", "MYID"), old)

    def test_a_damaged_file_revives_no_drained_instance(self):
        node = self.agent(1, "--service", "web", 8080, "none")
        file = pathlib.Path(node.dir, "nodes.conf")
        for damage in (lambda text: text[:-9], lambda text: "", lambda text: "\0" * len(text)):
            self.assertEqual(node.text("HEARSAY", "DRAIN"), "OK")
            node.stop()
            file.write_text(damage(node.conf()))
            self.assertIn("It starts drained", node.start().read_log())
            self.wait(lambda: "drained" in str(node.text("HEARSAY", "SERVICES", "web")))
            node.stop()
            self.assertIn("'drained', 1", status(node.start()))
            self.assertEqual(node.text("HEARSAY", "UNDRAIN"), "OK")
            self.wait(lambda: "passing" in str(node.text("HEARSAY", "SERVICES", "web")))

    def test_a_drain_outlasts_the_deletion_of_the_file(self):
        for services in ("--service", "web", 8080, "none"), ():
            node = self.agent(1, *services)
            file, mark = (pathlib.Path(node.dir, "nodes.conf" + end) for end in ("", ".drained"))
            for is_drained, is_deleted in (1, True), (0, True), (0, False), (1, False):
                self.assertEqual(node.text("HEARSAY", "DRAIN" if is_drained else "UNDRAIN"), "OK")
                node.kill()
                if is_deleted:
                    file.unlink()
                elif is_drained:  # 2.0.0 changes only nodes.conf
                    mark.unlink()
                else:
                    mark.touch()
                self.assertIn(f"'drained', {is_drained}", status(node.start()))
                self.assertEqual(mark.exists(), is_drained)
            node.stop()

    def test_maintenance_is_acknowledged_only_when_it_is_saved(self):
        disk = self.directory()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=256k", "none", disk], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        node = self.agent(1, "--dir", disk)
        for enables in True, False:
            path = f"agent/maintenance?enable={str(enables).lower()}"
            with self.assertRaises(OSError):
                (disk / "filler").write_bytes(bytes(1 << 20))
            for _ in range(2):
                self.assertEqual(node.api.call("PUT", path)[0], 500)
                self.assertIn(f"'drained', {enables:d}", status(node))
            (disk / "filler").unlink()
            self.wait(lambda p=path: node.api.call("PUT", p)[0] == 200)
            node.kill()
            self.assertIn(f"'drained', {enables:d}", status(node.start()))

    def test_a_new_id_beside_old_files_is_logged(self):
        node = self.registered()
        node.stop()
        os.unlink(os.path.join(node.dir, "nodes.conf"))
        self.assertIn("exists. This node starts with a new ID", node.start().read_log())

    def test_unchanged_results_are_not_written_again(self):
        self.web(1)
        node = self.agent(1, "--service", "web", 8080)
        path = pathlib.Path(node.dir, "nodes.conf.results")
        self.wait(path.exists)
        saved = path.read_text()
        for _ in lib.during(6, pause_s=0.5):
            self.assertEqual(path.read_text(), saved)

    def crash_and_hang(self, age_s, *options):
        """Returns the restarted member, whose service now accepts probes and never answers."""
        web = self.web(1)
        node = self.agent(1, "--service", "web", 8080, "/", "interval=10m", *options)
        self.resolves(node, 1)
        path = pathlib.Path(node.dir, "nodes.conf.results")
        self.wait(path.exists)
        node.stop(signal.SIGKILL)
        web.stop()
        server = self.enterContext(socket.create_server((host(1), 8080)))
        words = path.read_text().split(" ")
        words[3:5] = (str(int(clock_ms) - age_s * 1000) for clock_ms in words[3:5])
        path.write_text(" ".join(words))
        self.ready(node.start())
        return node, server

    def test_after_a_crash_a_result_holds_until_the_first_probe_has_ended(self):
        node, server = self.crash_and_hang(30, "timeout=10m", "fall=5")
        for _ in lib.during(1, pause_s=0.1):
            self.assertEqual(instances(node), {"web:8080": "passing"})
        server.close()
        self.becomes(lambda: node.api.health("web"), {"web": ["passing", "critical"]})

    def test_after_a_crash_a_result_is_dropped_once_its_renewal_is_overdue(self):
        node, _ = self.crash_and_hang(400, "timeout=10m")
        self.assertEqual(self.wait(lambda: instances(node)), {"web:8080": "not checked yet"})

    def test_the_ports_close_while_a_save_hangs(self):
        node = self.registered()
        os.mkfifo(os.path.join(node.dir, "nodes.conf.reports.tmp"))  # opening it blocks the save
        node.process.terminate()

        def is_open(port):
            with socket.socket() as s:
                return s.connect_ex((host(1), port)) == 0
        self.wait(lambda: not is_open(DNS_PORT) and not is_open(CONSUL_PORT))
        self.assertNotIn("ready to exit", node.read_log())

    def test_a_silent_peer_slow_clients_and_hung_saves_leave_time_for_the_checkpoint(self):
        settings = ("--cluster-node-timeout", 60000, "--fleet-restart-grace", 5000)
        node = self.registered(*settings, "--service", f"own {CONSUL_PORT} tcp")
        peer = self.member(2, *settings, *join(node))
        self.settle([node, peer])
        self.becomes(lambda: list(node.api.health("own", "?passing")), ["own"])
        self.wait(pathlib.Path(node.dir, "nodes.conf.results").exists)
        for suffix in "results", "reports":  # opening a pipe blocks the save
            os.mkfifo(os.path.join(node.dir, f"nodes.conf.{suffix}.tmp"))
        peer.pause()
        self.addCleanup(peer.resume)
        for port in CONSUL_PORT, DNS_PORT:
            self.enterContext(socket.create_connection((host(1), port))).sendall(b"G")
        self.assertEqual(node.stop(signal.SIGUSR2), 0)
        self.assertNotIn("has reached its deadline", node.read_log())
        self.assertGreater(pathlib.Path(node.dir, "nodes.conf.checkpoint").stat().st_size, 0)


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=3)
