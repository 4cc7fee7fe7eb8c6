#!/usr/bin/env python3
# test: group=waiting load=65 jobs=quick,asan,tsan-nightly
"""What the operator wrote takes effect, or is named: in flags, at the start and on SIGHUP."""
import json
import os
import pathlib
import select
import signal
import socket
import subprocess
import tempfile

import lib
from lib import free_port
from lib.daemon import HEARSAYD, limit_files, run
from lib.fleet_case import CTL, FleetCase, ctl, join, members, my_id


class Files(FleetCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = self.home / "node.conf"
        self.key = subprocess.check_output([CTL, "keygen"], text=True).strip()

    def member(self, text, *args):
        self.file.write_text(text)
        return self.node("--fleet", "one", *args, program=(HEARSAYD, self.file)).start()

    def reload(self, node, text):
        self.file.write_text(text)
        node.process.send_signal(signal.SIGHUP)

    def problem(self, node, code):
        problems = json.loads(ctl(node, "--json", "status").stdout)["problems"]
        return "".join(p["evidence"] for p in problems if p["code"] == code)

    def check(self, *args):
        code, out, err = run(*args, "--dir", self.home, "--check-config")
        return code, out + err


class Reload(Files):
    def test_a_reload_during_the_start_waits(self):
        os.mkfifo(self.file)
        node = self.node("--fleet", "one", program=(HEARSAYD, self.file))
        node.process = node.spawn()
        with self.file.open("w") as pipe:  # opens when the node reads its configuration
            self.file.unlink()
            self.reload(node, "tag version 2\n")
            pipe.write("tag version 1\n")
        node.wait_ready()
        self.wait(lambda: node.call("HEARSAY", "MEMBERS", "TAG", "version", 2))

    def test_a_reload_of_unchanged_settings_does_not_collide_with_config_set(self):
        node = self.member("", "--enable-debug-command", "yes")
        with node.client() as sleeper:
            sleeper.send(b"DEBUG SLEEP 1\r\n")  # both changes start from the same settings
            self.reload(node, "tag version 2\n")
            self.assertEqual(node.call("CONFIG", "SET", "maxclients", 77), "OK")
            self.assertEqual(sleeper.read(), "OK")
        self.wait(lambda: node.call("HEARSAY", "MEMBERS", "TAG", "version", 2))
        self.assertNotIn("at the same time", node.read_log())

    def test_a_rewrite_during_a_reload_is_not_undone(self):
        included, empty = self.home / "included.conf", self.home / "empty.conf"
        included.touch()
        empty.touch()
        node = self.member(f"timeout 100\nuser app on >old +@all\ninclude {included}\n")
        included.unlink()
        os.mkfifo(included)
        node.process.send_signal(signal.SIGHUP)
        with node.client() as client:
            with included.open("w") as pipe:  # opens when the reload has read the main file
                empty.rename(included)
                self.assertEqual(client.call("CONFIG", "SET", "timeout", 200), "OK")
                self.assertEqual(client.call("ACL", "SETUSER", "app", "resetpass", ">new"), "OK")
                client.send(b"CONFIG REWRITE\r\n")
                select.select([client.sock], [], [], 0.5)  # a rewrite may wait for the reload
                pipe.write("tag reloaded yes\n")
            self.assertEqual(client.read(), "OK")
            self.wait(lambda: node.call("HEARSAY", "MEMBERS", "TAG", "reloaded", "yes"))
            self.assertEqual(client.call("CONFIG", "GET", "timeout"), ["timeout", "200"])
            self.assertEqual(client.call("AUTH", "app", "new"), "OK")

    def test_edited_tags_spread_and_survive_a_rewrite_and_a_restart(self):
        node = self.member("tag version 1\ntag old x\n", "--tag", "flag=1")
        other = self.node("--fleet", "one", *join(node)).start()

        def tags(seen_by):
            found = [m["tags"] for m in members(seen_by) if m["id"] == my_id(node)]
            return found and dict(zip(found[0][::2], found[0][1::2]))

        self.assertEqual(node.call("HEARSAY", "TAG", "SET", "live", "1"), "OK")
        self.reload(node, "tag version 2\n")
        self.wait(lambda: tags(other) == {"version": "2", "flag": "1", "live": "1"})
        self.assertEqual(node.call("CONFIG", "REWRITE"), "OK")
        self.assertNotRegex(self.file.read_text(), "version 1|old")
        self.assertEqual(node.call("HEARSAY", "TAG", "SET", "version", "3"), "OK")
        self.reload(node, "tag version 3\ntag new 1\n")  # the command's tag stays on top
        self.wait(lambda: tags(other).get("new"))
        node.stop()
        self.file.write_text("tag version 4\n")
        self.assertEqual(tags(node.start()), {"version": "3", "flag": "1", "live": "1"})

    def test_changes_that_need_a_restart_are_named_without_their_values(self):
        node = self.member("maxclients 50\n")
        self.reload(node, "fleet-reap-after 5\nguard-auth-pass hush\n")
        self.wait(lambda: self.problem(node, "restart-needed"))
        self.assertEqual(set(self.problem(node, "restart-needed").split(": ")[1].split(", ")),
                         {"maxclients", "fleet-reap-after"})
        self.assertIn("node.conf:1: 'fleet-reap-after' has changed", node.read_log())
        self.assertIn("'maxclients' is no longer set", node.read_log())
        self.assertIn("Reloaded 'guard-auth-pass'", node.read_log())
        self.assertNotIn("hush", node.read_log())
        self.reload(node, "maxclients 50\n")
        self.wait(lambda: not self.problem(node, "restart-needed"))

    def test_edits_of_live_directives_apply_and_other_changes_stay(self):
        node = self.member("timeout 5\ntcp-keepalive 20\ngossip-interval 50\n")

        def values():
            return [node.call("CONFIG", "GET", name)[1] for name in
                    ("timeout", "tcp-keepalive", "gossip-interval", "fleet-hold-down")]

        self.assertEqual(node.call("CONFIG", "SET", "timeout", 6, "tcp-keepalive", 21), "OK")
        self.reload(node, "timeout 5\ntcp-keepalive 22\nfleet-hold-down 5s\n")
        self.wait(lambda: values() == ["6", "22", "20", "5"])
        self.assertEqual(self.problem(node, "restart-needed"), "")
        self.reload(node, "timeout 5\ntcp-keepalive 20\ngossip-interval 50\n")  # as at the start
        self.wait(lambda: values() == ["6", "20", "50", "30"])

    def test_access_opens_only_together_with_the_barrier_that_it_relies_on(self):
        node = self.member("")
        (self.home / "key").write_text(self.key)
        self.reload(node, f"cluster-key-file {self.home}/key\nbus-allow 0.0.0.0/0\ntimeout 7\n")
        self.wait(lambda: "bus-allow" in self.problem(node, "restart-needed"))
        self.assertNotEqual(node.call("CONFIG", "GET", "bus-allow")[1], "0.0.0.0/0")
        self.assertEqual(node.call("CONFIG", "GET", "timeout")[1], "7")
        self.reload(node, "bus-allow 0.0.0.0/0\n")
        self.wait(lambda: node.call("CONFIG", "GET", "bus-allow")[1] == "0.0.0.0/0", 20)

    def test_edited_users_apply_and_a_removed_user_is_disconnected(self):
        node = self.member("user old on >a &* +@all\nuser kept on >k +@all\n")
        self.assertEqual(node.call("ACL", "SETUSER", "live", "on"), "OK")
        client = self.enterContext(socket.create_connection((node.address, node.port), 30))
        client.sendall(b"AUTH old a\r\n")
        self.assertEqual(client.recv(99), b"+OK\r\n")
        self.reload(node, "user new on >b +@all\nuser kept on >k +@all\n")
        self.assertEqual(client.recv(99), b"")
        self.assertEqual(set(node.call("ACL", "USERS")), {"default", "kept", "live", "new"})

    def test_new_node_meta_neither_replaces_nor_displaces_saved_tags(self):
        (self.home / "consul.d").mkdir()
        node = self.member("", "--consul-service-dir", self.home / "consul.d")
        saved = {"role": "canary", "y": "x" * 240, "z": "x" * 240}
        for key, value in saved.items():
            self.assertEqual(node.call("HEARSAY", "TAG", "SET", key, value), "OK")
        node.stop()
        (self.home / "consul.d/m.json").write_text(json.dumps(
            {"node_meta": {"role": "db", "long": "x" * 99, "rack": "r1"}}))
        tags = members(node.start())[0]["tags"]
        self.assertEqual(dict(zip(tags[::2], tags[1::2])), {**saved, "rack": "r1"})

    def test_a_tag_of_a_command_outlasts_node_meta_with_its_key(self):
        def tags():
            pairs = members(node)[0]["tags"]
            return dict(zip(pairs[::2], pairs[1::2]))

        def restart(meta):
            node.stop()
            write(meta)
            node.start()

        def reload(meta):
            write(meta)
            node.process.send_signal(signal.SIGHUP)
            self.wait(lambda: tags().get("meta") == meta.get("meta"))

        def write(meta):
            (self.home / "consul.d/m.json").write_text(json.dumps({"node_meta": meta}))

        (self.home / "consul.d").mkdir()
        for change in restart, reload:
            with self.subTest(change.__name__):
                node = self.member("", "--consul-service-dir", self.home / "consul.d")
                for key, value in ("same", "m"), ("earlier", "own"):
                    self.assertEqual(node.call("HEARSAY", "TAG", "SET", key, value), "OK")
                change(dict.fromkeys(("same", "earlier", "later", "copy", "meta"), "m"))
                for key, value in ("later", "own"), ("copy", "m"):
                    self.assertEqual(node.call("HEARSAY", "TAG", "SET", key, value), "OK")
                own = {"same": "m", "earlier": "own", "later": "own", "copy": "m"}
                self.wait(lambda own=own: tags() == {**own, "meta": "m"})
                change({})  # which is also what 1.10.0 reads
                self.assertEqual(tags(), own)

    def test_a_rewrite_of_a_lowered_limit_is_no_edit(self):
        self.file.write_text("maxclients 9000\n")
        node = self.node(program=(HEARSAYD, self.file), preexec_fn=limit_files(4096)).start()
        self.assertLess(int(node.call("CONFIG", "GET", "maxclients")[1]), 9000)
        self.assertEqual(node.call("CONFIG", "REWRITE"), "OK")
        self.reload(node, self.file.read_text() + "timeout 7\n")
        self.wait(lambda: "Reloaded 'timeout'" in node.read_log())
        self.assertNotIn("needs a restart", node.read_log())

    def test_node_meta_yields_its_room_to_other_tags(self):
        def keys():
            return members(node)[0]["tags"][::2]

        long = "x" * 200
        (self.home / "consul.d").mkdir()
        (self.home / "consul.d/m.json").write_text(json.dumps({"node_meta": {"meta": long}}))
        node = self.member("", "--consul-service-dir", self.home / "consul.d")
        self.assertEqual(node.call("HEARSAY", "TAG", "SET", "command", long), "OK")
        self.assertEqual(keys(), ["command", "meta"])
        self.reload(node, f"tag line {long}\n")
        self.wait(lambda: keys() == ["command", "line"])
        node.stop()
        node.start()
        self.assertEqual(keys(), ["command", "line"])
        self.assertIn("node_meta", self.problem(node, "definition-skipped"))
        self.assertEqual(node.call("HEARSAY", "TAG", "DEL", "command"), "OK")
        self.assertEqual(keys(), ["line", "meta"])
        self.assertEqual(self.problem(node, "definition-skipped"), "")

    def test_deleted_node_meta_returns_with_the_next_reload(self):
        (self.home / "consul.d").mkdir()
        (self.home / "consul.d/m.json").write_text(json.dumps({"node_meta": {"rack": "r1"}}))
        node = self.member("", "--consul-service-dir", self.home / "consul.d")
        self.assertEqual(node.call("HEARSAY", "TAG", "DEL", "rack"), "OK")
        self.assertEqual(members(node)[0]["tags"], [])
        self.reload(node, "")
        self.wait(lambda: members(node)[0]["tags"] == ["rack", "r1"])

    def test_a_peer_sees_each_edit_of_node_meta(self):
        def seen():
            return next((m["tags"] for m in members(peer) if m["id"] == node_id), None)

        def write(meta):
            (self.home / "consul.d/m.json").write_text(json.dumps({"node_meta": meta}))

        (self.home / "consul.d").mkdir()
        write({"rack": "r1"})
        node = self.member("", "--consul-service-dir", self.home / "consul.d")
        node_id, peer = my_id(node), self.node("--fleet", "one", *join(node)).start()
        self.wait(lambda: seen() == ["rack", "r1"])
        write({"rack": "r2"})
        self.reload(node, "")
        self.wait(lambda: seen() == ["rack", "r2"])
        node.stop(signal.SIGUSR2)
        write({"row": "a"})
        node.start()
        self.wait(lambda: seen() == ["row", "a"])
        self.assertNotIn("hearsayTags", pathlib.Path(node.dir, "nodes.conf").read_text())

    def test_a_deleted_tls_restriction_waits_for_a_restart(self):
        lines = {"tls-protocols": "TLSv1.3", "tls-expected-peer-name": "node"}
        node = self.member("".join(f"{name} {value}\n" for name, value in lines.items()))
        self.reload(node, "timeout 1000\n")
        self.wait(lambda: "Reloaded 'timeout'" in node.read_log())
        for name, value in lines.items():
            self.assertEqual(node.call("CONFIG", "GET", name), [name, value])
            self.assertIn(f"'{name}' is no longer set", node.read_log())

    def test_the_users_of_a_new_acl_file_wait_with_its_directive(self):
        users = self.home / "users.acl"
        users.write_text("user app on >secret +ping\n")
        node = self.member("")
        self.reload(node, f"aclfile {users}\n")
        self.wait(lambda: "aclfile" in self.problem(node, "restart-needed"))
        self.assertEqual(node.call("ACL", "USERS"), ["default"])
        self.assertEqual(node.call("CONFIG", "REWRITE"), "OK")
        self.assertNotIn("user app", self.file.read_text())

    def test_a_rewrite_is_no_edit(self):
        node = self.member("timeout 5\n")
        for words in ("CONFIG SET timeout 6", "ACL SETUSER gone on >g +ping", "CONFIG REWRITE",
                      "CONFIG SET timeout 7"):
            self.assertEqual(node.call(*words.split()), "OK")
        self.assertEqual(node.call("ACL", "DELUSER", "gone"), 1)
        self.reload(node, self.file.read_text() + "tcp-keepalive 22\n")
        self.wait(lambda: node.call("CONFIG", "GET", "tcp-keepalive")[1] == "22")
        self.assertEqual((node.call("CONFIG", "GET", "timeout")[1], node.call("ACL", "USERS")),
                         ("7", ["default"]))
        self.reload(node, "timeout 5\n")
        self.wait(lambda: node.call("CONFIG", "GET", "timeout")[1] == "5")

    def test_a_deleted_password_opens_nothing(self):
        for name, value in ("requirepass", "p"), ("user default", "off"):
            node = self.member(f"{name} {value}\n")
            self.reload(node, "timeout 0\n")
            self.wait(lambda n=node, m=name: f"'{m}' is no longer set" in n.read_log())
            self.assertIn("NOAUTH", node.call("PING"))

    def test_an_emptied_file_or_another_fleet_changes_nothing(self):
        self.file.write_text("fleet one\ntag role db\nservice db 1 none\ntimeout 100\n")
        node = self.node(program=(HEARSAYD, self.file)).start()
        for text, evidence in ("", "has no directive"), ("fleet two\n", "'fleet' has changed"):
            self.reload(node, text)
            self.wait(lambda e=evidence: e in self.problem(node, "reload-failed"))
            self.assertIn(evidence, node.call("CONFIG", "REWRITE"))
            self.assertEqual(members(node)[0]["tags"], ["role", "db"])
            self.assertIn("passing", ctl(node, "services", "db").stdout)
            self.assertNotIn("Reloaded", node.read_log())

    def test_a_deleted_line_does_not_uncover_the_open_default_user_of_an_acl_file(self):
        users = self.home / "users.acl"
        users.write_text("user default on nopass &* +@all\n")
        node = self.member("user default on >p &* +@all\n", "--aclfile", users)
        for timeout in 1, 2:  # an edit that waits is still an edit at the next reload
            self.reload(node, f"timeout {timeout}000\n")
            self.wait(lambda t=timeout: node.read_log().count("Reloaded 'timeout'") == t)
            self.assertIn("NOAUTH", node.call("PING"))
            self.assertEqual(node.read_log().count("'user' has changed"), timeout)

    def test_a_restriction_from_a_reload_stays_and_is_reported_when_its_line_goes(self):
        node = self.member("")
        self.reload(node, "bus-allow 127.0.0.0/8\n")
        self.wait(lambda: "Reloaded 'bus-allow'" in node.read_log())
        self.reload(node, "timeout 0\n")
        self.wait(lambda: "bus-allow" in (self.problem(node, "restart-needed") or ""))
        self.assertEqual(node.call("CONFIG", "GET", "bus-allow")[1], "127.0.0.0/8")

    def test_a_failed_reload_is_a_problem_until_a_reload_succeeds(self):
        keys = self.home / "keys"
        keys.write_text(self.key)
        node = self.member("", "--cluster-key-file", keys)
        for key, text, evidence in ((self.key[:30], "", "keys:1: this is not a key"),
                                    (self.key, "service my_db 1\n", "node.conf:1: "),
                                    (self.key, "\ntls-cluster yes\n", "node.conf:|tls-")):
            keys.write_text(key)
            self.reload(node, text)
            self.wait(lambda: self.problem(node, "reload-failed"))
            self.assertRegex(self.problem(node, "reload-failed"), evidence)
            self.assertEqual(ctl(node, "status").returncode, 1)
            keys.write_text(self.key)
            self.reload(node, "")
            self.wait(lambda: not self.problem(node, "reload-failed"))


class Start(Files):
    def test_join_flags_add_up_and_replace_the_seeds_of_the_file(self):
        a, b, c = (f"127.0.0.1:{free_port()}" for _ in "abc")
        node = self.member(f"join {a}\n", "--join", b, "--join", c)
        self.assertEqual(node.call("CONFIG", "GET", "join")[1], f"{b} {c}")
        self.assertNotIn("last --join", node.read_log())

    def test_a_failing_join_says_that_a_seed_may_lack_its_port(self):
        node = self.member("join 127.0.0.254\n")
        self.expect_problem(node, f"write HOST:{node.port}")

    def test_other_repeated_flags_are_named(self):
        self.assertIn("only the last --bind", self.check("--bind", "::1", "--bind", "::2")[1])
        self.assertNotIn("only the last", self.check("--fleet", "a", "--fleet", "a")[1])

    def test_one_flag_takes_several_tags(self):
        node = self.member("", "--tag", "a=1", "b=2", "c=/x.conf")
        self.assertEqual(members(node)[0]["tags"], ["a", "1", "b", "2", "c", "/x.conf"])

    def test_a_fleet_member_cannot_announce_a_wildcard(self):
        for address, expected in ("0.0.0.0", 1), ("::", 1), ("10.0.0.1", 0):
            code, said = self.check("--fleet", "prod", "--cluster-announce-ip", address,
                                    "--bus-allow", "private")
            self.assertEqual((code, "wildcard" in said), (expected, bool(expected)), said)

    def test_an_empty_key_path_fleet_name_or_join_is_refused_unless_a_rewrite_wrote_it(self):
        for name in "cluster-key-file", "fleet", "join":
            self.file.write_text(f'{name} ""\n')
            for args in [f"--{name}", ""], [f"--{name}="], [self.file]:
                code, said = self.check(*args)
                self.assertEqual((code, f"{name} is empty" in said), (1, True), said)
            self.file.write_text(f'{name} ""\n\n# Generated by CONFIG REWRITE\nport 7000\n')
            code, said = self.check(self.file)
            self.assertEqual((code, f"{name} is empty" in said), (0, True), said)

    def test_an_empty_join_beside_a_real_one_is_skipped(self):
        for text, args in (('join ""', ["--join", "127.0.0.1:1"]),
                           ("join 127.0.0.1:1", ["--join", ""]),
                           ('join ""\njoin 127.0.0.1:1', []), ('join 127.0.0.1:1\njoin " "', []),
                           ("", ["--join", "", "--join", "127.0.0.1:1"]),
                           ("", ["--join", "127.0.0.1:1", "--join="])):
            node = self.member(text + "\n", *args)
            self.assertEqual(node.call("CONFIG", "GET", "join"), ["join", "127.0.0.1:1"], args)
            node.kill()
        self.assertEqual(self.check("--join", "", "--join", "")[0], 1)

    def test_no_error_repeats_a_key(self):
        self.file.write_text(f"cluster-key-file {self.key}\n")
        secret, foreign = self.key[-40:], "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="
        for args in ([self.file], [self.key], ["--fleet", self.key], ["--dir", self.key],
                     ["--cluster-key", self.key], ["--cluster-key-file", "keys", self.key],
                     [f"--tls-key-file=-----BEGIN PRIVATE KEY-----\n{secret}"],
                     ["--cluster-key-file", foreign]):
            code, said = self.check(*args)
            self.assertEqual(code, 1, said)
            self.assertNotIn(secret, said)
            self.assertNotIn(foreign, said)
        self.assertEqual(self.check("--requirepass", self.key)[0], 0)

    def test_a_daemon_leaves_a_log(self):
        pid, log = self.home / "pid", self.home / "hearsayd.log"
        code, out, err = run("--port", free_port(), "--bind", "127.0.0.1", "--dir", self.home,
                             "--pidfile", pid, "--daemonize", "yes")
        self.assertEqual(code, 0, err)
        os.kill(int(pid.read_text()), signal.SIGTERM)
        self.assertIn("Ready to accept connections", out)
        self.assertIn(str(log.resolve()), err)
        self.wait(lambda: "bye bye" in log.read_text())


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=3)
