#!/usr/bin/env python3
# test: group=waiting load=40 jobs=quick,asan-nightly
"""A secret stays where its owner put it, and a node is not more open than its files say."""
import os
import pathlib
import signal
import subprocess

import lib
from lib import resp
from lib.daemon import run
from lib.fleet_case import FleetCase


def command_line(pid):
    return pathlib.Path(f"/proc/{pid}/cmdline").read_text().replace("\0", " ")


def ask(node, login, *words):
    with node.client() as client:
        client.send(resp.encode("AUTH", *login.split(" ")) + resp.encode(*words))
        resp.read_plain(client.file)
        return resp.read_plain(client.file)


class Secrets(FleetCase):
    def setUp(self):
        self.home = self.directory()
        self.public = self.home / "hearsay.conf"

    def write(self, name, text):
        (self.home / name).write_bytes(text.encode())
        return self.home / name

    def with_file(self, text, *flags):
        node = self.node(*flags)
        node.args.insert(0, self.write("hearsay.conf", text))
        return node

    def test_no_syntax_leaves_a_secret_in_the_process_list(self):
        node = self.with_file(
            "tag a 1\n", "--RequirePass", "SECRET1", "--guard-auth-pass=SECRET2",
            "--metrics-user", "me", "--metrics-password 'SECRET 3'",
            "--tls-key-file-pass", "SECRET",
            "--tls-client-key-file-pass", "SECRET", "--masterauth", "SECRET",
            "--user", "app", "on", ">SECRET4", "+@all", "--user b on >SECRET5",
            "--rename-command", "KEYS", "SECRET", "--gossip-key", "SECRET",
            "--service", "a", 1, "http://me:SECRET@127.0.0.1:1/", "--service=b 1 /up?t=SECRET",
            "--loglevel", "notice").start()
        line = command_line(node.process.pid)
        self.assertNotIn("SECRET", line)
        self.assertIn("--loglevel notice", line)
        self.write("hearsay.conf", "tag a 2\n")
        node.process.send_signal(signal.SIGHUP)
        self.wait(lambda: "Reloaded the tags" in node.read_log())
        self.assertNotIn("needs a restart", node.read_log())
        self.assertEqual(ask(node, "SECRET1", "CONFIG", "GET", "metrics-password")[1], "SECRET 3")
        self.assertEqual(ask(node, "app SECRET4", "PING"), "PONG")

    def test_a_node_in_the_background_hides_its_password(self):
        pidfile = self.home / "pid"
        self.assertEqual(run("--port", lib.free_port(), "--bind", "127.0.0.1", "--dir", self.home,
                             "--reactors", 1, "--daemonize", "yes", "--pidfile", pidfile,
                             "--requirepass", "SECRET")[0], 0)
        pid = int(pidfile.read_text())
        self.addCleanup(self.wait, lambda: not pidfile.exists())
        self.addCleanup(os.kill, pid, signal.SIGTERM)
        self.assertIn("--requirepass ******", command_line(pid))

    def test_the_tools_hide_their_passwords_and_still_log_in(self):
        node = self.node("--requirepass", "SECRET").start()
        address = f"127.0.0.1:{node.port}"
        url, events = f"redis://:SECRET@{address}", ("events", "--follow")
        load = "--mode", "subscribers", "--rate", 10, "--duration", "60s", "--target"
        for i, words in enumerate((
                (lib.CTL, "-h", address, "-aSECRET", *events),
                (lib.CTL, *events, "--pass=SECRET", "-h", address),
                (lib.CTL, "-u", url, *events),
                (lib.BENCH, *load, address, "--pass", "SECRET"),
                (lib.BENCH, *load, url))):
            with self.subTest(i=i):
                before = ask(node, "SECRET", "CLIENT", "ID")
                tool = self.spawn(*words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                self.wait(lambda: any(
                    int(c.split()[0][3:]) > before and "cmd=auth" not in c and "cmd=NULL" not in c
                    and "cmd=client|list" not in c
                    for c in ask(node, "SECRET", "CLIENT", "LIST").splitlines()), 20)
                self.assertRegex(command_line(tool.pid), r"^(?!.*SECRET).*\*{6}")
                tool.terminate()
                tool.wait()
        self.assertEqual(ask(node, "SECRET", "ACL", "LOG"), [])

    def test_keygen_closes_a_file_that_everybody_can_read(self):
        for before, after in (0o644, 0o600), (0o666, 0o600), (0o640, 0o640):
            key = self.write("key", "")
            key.chmod(before)
            with open(key, "w", encoding="utf-8") as out:
                subprocess.run([lib.CTL, "keygen"], stdout=out, check=True)
            self.assertEqual(key.stat().st_mode & 0o777, after)
        check = "--check-config", "--dir", self.home, "--cluster-key-file", key
        self.assertEqual(run(*check)[::2], (0, ""))
        key.chmod(0o644)
        self.assertIn("Every local user can read", run(*check)[2])

    def test_a_rewrite_copies_nothing_from_other_files_even_after_their_edit(self):
        private = self.write("auth.conf", "requirepass old\ntimeout 900\nuser a on >old +ping\n")
        acl = self.write("users.acl", "user b on >old +ping\nuser gone on >old +ping\n")
        text = f"requirepass unused\nuser a off\ninclude {private}\naclfile {acl}\n"
        node = self.with_file(text).start()
        self.assertEqual(ask(node, "old", "CONFIG", "REWRITE"), "OK")
        self.write("auth.conf", "requirepass new\ntimeout 900\nuser a on >new +ping\n")
        self.write("users.acl", "user b on >new +ping\nuser added on >new +ping\n")
        self.assertEqual(ask(node, "old", "CONFIG", "REWRITE"), "OK")
        self.assertEqual(self.public.read_text()[:len(text)], text)
        self.assertNotRegex(self.public.read_text()[len(text):], r"(?m)^(requirepass|user|timeout)")
        node.stop()
        node.start()
        for login in "new", "a new", "b new", "added new":
            self.assertEqual(ask(node, login, "PING"), "PONG")
        for login in "old", "a old", "b old", "gone old":
            self.assertIn("NOAUTH", ask(node, login, "PING"))

    def test_a_rewrite_waits_until_a_changed_secret_is_in_its_own_file(self):
        private = self.write("auth.conf", "requirepass old\n")
        acl = self.write("users.acl", "user b on >old +ping\nuser c on >old +ping\n")
        text = f"include {private}\naclfile {acl}\n"
        node = self.with_file(text).start()
        for words in ("ACL", "DELUSER", "c"), ("ACL", "SETUSER", "b", "+echo"), (
                "CONFIG", "SET", "requirepass", "new"):
            ask(node, "old", *words)
        self.assertIn(f"'requirepass' differs from line 1 of {private}",
                      ask(node, "new", "CONFIG", "REWRITE"))
        self.write("auth.conf", "requirepass new\n")
        self.assertIn(f"'user b' differs from line 1 of {acl}",
                      ask(node, "new", "CONFIG", "REWRITE"))
        self.assertEqual(self.public.read_text(), text)
        self.write("users.acl", "user b on >old +ping +echo\nuser c on >old +ping\n")
        self.assertEqual(ask(node, "new", "CONFIG", "REWRITE"), "OK")
        self.assertRegex(self.public.read_text(), r"^(?![^~]*(requirepass|user b))[^~]*user c off")

    def test_a_rewrite_saves_no_secret_of_a_flag_and_the_file_alone_does_not_start(self):
        node = self.with_file("", "--requirepass", "SECRET", "--guard-auth-pass", "SECRET",
                              "--user", "a", "on", ">SECRET", "--protected-mode", "no").start()
        for _ in range(2):
            self.assertEqual(ask(node, "SECRET", "CONFIG", "REWRITE"), "OK")
        self.assertNotRegex(self.public.read_text(), r"SECRET|#\w{64}|Needs[^~]*Needs")
        code, _, said = run(self.public, "--check-config")
        self.assertEqual(code, 1)
        self.assertIn("Give the password as before", said)
        self.assertEqual(run(self.public, "--check-config", "--requirepass", "x")[0], 0)

    def test_an_acl_file_beside_a_relative_directory_is_in_force_and_reviewed(self):
        (self.home / "data").mkdir()
        self.write("data/users.acl", "user default off\r\nuser app on >it's +@all")
        node = self.with_file("aclfile users.acl\n", "--dir", "data")
        node.popen["cwd"] = self.home
        node.start()
        self.assertIn("NOAUTH", node.call("PING"))
        self.assertEqual(ask(node, "app it's", "CONFIG", "REWRITE"), "OK")
        self.assertNotRegex(self.public.read_text(), r"(?m)^user|Needs")
        self.write("data/users.acl", "user default off\nuser app on >other +@all\n")
        node.process.send_signal(signal.SIGHUP)
        self.wait(lambda: "Reloaded the users." in node.read_log())
        self.assertIn("never writes it", ask(node, "app other", "ACL", "SAVE"))

    def test_an_acl_file_removes_the_password_neither_at_a_reload_nor_after_a_rewrite(self):
        acl = self.write("users.acl", "user app on >pw +ping\n")
        node = self.with_file(f"requirepass old\naclfile {acl}\n").start()
        self.write("users.acl", "user default on nopass +@all\n")
        node.process.send_signal(signal.SIGHUP)
        self.wait(lambda: "would override requirepass" in node.read_log())
        self.assertIn("NOAUTH", node.call("PING"))
        node.stop()
        node = self.with_file(f"aclfile {acl}\n").start()
        self.assertEqual(node.call("CONFIG", "SET", "requirepass", "new"), "OK")
        self.assertIn("'user default' differs", ask(node, "new", "CONFIG", "REWRITE"))

    def test_a_renamed_command_stops_the_start_while_a_user_may_run_it(self):
        hidden, locked = 'rename-command Config ""\n', "user default on >p +@all -config\n"
        for text, refusal in (
                (hidden, "Add 'user default on nopass ~* &* +@all -config'"),
                (hidden + "requirepass p\n", "Add 'user default on >PASSWORD ~* &* +@all -config'"),
                (hidden + locked, None),
                (hidden + locked + "user a on >p +config|get\n", "user 'a' could run 'config'"),
                (hidden + locked + "user a off +@all\nuser b on >p +@all -@dangerous\n", None),
                ("rename-command DEBUG SECRET\nenable-debug-command local\n", "run 'debug'"),
                ('rename-command DEBUG ""\nrename-command KEYS ""\nrename-command EVAL x\n', None)):
            with self.subTest(text=text):
                code, _, said = run(self.write("hearsay.conf", text), "--check-config",
                                    "--dir", self.home)
                self.assertEqual(code, 1 if refusal else 0, said)
                self.assertIn(refusal or "", said)
                self.assertRegex(said, "^(?!.*SECRET).*hearsay.conf:1: 'rename-command'")

    def test_each_command_of_the_node_counts_as_renamed(self):
        for name in ("acl client cluster hearsay info latency publish psubscribe pubsub role "
                     "shutdown slowlog spublish ssubscribe subscribe").split():
            code, _, said = run("--rename-command", name, "x", "--check-config", "--dir", self.home)
            self.assertEqual(code, 1, name)
            self.assertIn(f"could run '{name}'", said)


if __name__ == "__main__":
    lib.main()
