#!/usr/bin/env python3
# test: group=waiting load=95 jobs=quick,asan-nightly,tsan-nightly
"""The diagnostics script in docs/reference/files.md removes every password and keeps
everything else."""
import os
import re
import socket
import subprocess
import tempfile

import lib
from lib import resp
from lib.daemon import Node

DOCS = os.path.join(os.path.dirname(__file__), "../../docs/reference/files.md")

# SECRET is what may not be left, whatever stands around it.
CONFIGURATION = b"""\
\xef\xbb\xbfrequirepass SECRET
# requirepass SECRET
\trequirepass\tSECRET
RequirePass "SECRET SECRET" # SECRET
"requirepass" 'SECRET SECRET'
masterauth SECRET
primaryauth SECRET
guard-auth-pass SECRET
metrics-password SECRET
tls-key-file-pass p\xe4SECRET
#tls-client-key-file-pass SECRET
rename-command CONFIG SECRET
user a on >SECRET >SECRET #5ECRET <SECRET !5ECRET ~* &* +@all # and why
\tUSER\tb\ton\t>SECRET\t~*
# user c on >SECRET +@all
user d off +@all ">SECRET SECRET"
user e off +@all >"SECRET SECRET"
"user" "f" on '>SECRET SECRET'
encrypt SECRET
encrypt = "SECRET"
  "encrypt_key": "SECRET",
rpc-auth SECRET
acl_token=SECRET
requirepass=SECRET
service a 1 https://me:SECRET@a.test/up?token=SECRET&b=SECRET tag=x
service b 2 "/up?token=SECRET" fall=2
# monitor redis://:SECRET@SECRET@a.test:7000 a.test:7001,password=SECRET
cluster-key-file hearsay-0123abcd-0123456789abcdef0123456789abcdef
""".replace(b"5ECRET", b"SECRET" * 10)

WITHOUT = b"""\
\xef\xbb\xbfrequirepass (left out)
# requirepass (left out)
\trequirepass (left out)
RequirePass (left out)
"requirepass (left out)
masterauth (left out)
primaryauth (left out)
guard-auth-pass (left out)
metrics-password (left out)
tls-key-file-pass (left out)
#tls-client-key-file-pass (left out)
rename-command (left out)
user a on (left out) (left out) (left out) (left out) (left out) ~* &* +@all # and why
\tUSER\tb\ton (left out)\t~*
# user c on (left out) +@all
user d off +@all (left out)
user e off +@all (left out)
"user" (left out)
encrypt (left out)
encrypt (left out)
  "encrypt_key (left out)
rpc-auth (left out)
acl_token (left out)
requirepass (left out)
service a 1 https://***@a.test/up?*** tag=x
service b 2 "/up?*** fall=2
# monitor redis://***@a.test:7000 a.test:7001,password=***
cluster-key-file ***
"""

KEPT = b"""\
# passwords and users: a user has rights, nopass says that none is needed
port 7000\r
bind 127.0.0.1 ::1
masteruser bob
metrics-user bob
guard-auth-user bob
tls-auth-clients optional
tls-key-file /etc/hearsay/node.key
acllog-max-len 128
aclfile users.acl
cluster-key-file /etc/hearsay/fleet.key
consul-token-file token
service web 80 https://a.test/up tag=x
user viewer on nopass resetchannels &news +@all -@dangerous
userless x
"""


def block():
    """The commands of the page, for a shell."""
    with open(DOCS, encoding="utf-8") as f:
        found = re.search(r"## The diagnostics file\n.*?```sh\n(.*?)```", f.read(), re.S)
    return found.group(1)


def without_secrets(path):
    """What the page's sed leaves of a file, in whatever locale."""
    command = re.search(r"(?:LC_ALL=C )?sed .*?/etc/hearsay/\*\.conf", block(), re.S).group(0)
    done = subprocess.run(["sh", "-c", command.replace("/etc/hearsay/*.conf", '"$1"'), "sh", path],
                          env=dict(os.environ, LC_ALL="C.UTF-8"), capture_output=True, check=True)
    return done.stdout


class Help(lib.Case):
    def without(self, text):
        with tempfile.NamedTemporaryFile(prefix="hearsay-", suffix=".conf") as f:
            f.write(text)
            f.flush()
            return without_secrets(f.name)

    def test_no_password_of_a_configuration_is_left_and_all_else_is(self):
        self.assertEqual(self.without(CONFIGURATION), WITHOUT)
        self.assertEqual(self.without(KEPT), KEPT)

    def test_nothing_else_that_is_sent_has_one(self):
        node = Node("--requirepass", "SECRET", "--guard", "observe", "--guard-auth-pass", "SECRET",
                    "--metrics-user", "me", "--metrics-password", "SECRET",
                    "--user", "me", "on", ">SECRET", "+@all")
        self.keep(node)
        node.start()
        asked = re.findall(r'"(.*?)"', re.search(r"for what in (.*?); do", block()).group(1))
        self.assertIn("info everything", asked)
        with socket.create_connection((node.address, node.port), timeout=30) as s:
            with s.makefile("rwb") as f:
                for what in ["auth SECRET", "config set guard-auth-pass SECRET", "auth me SECRE",
                             "slowlog get", "acl log", *asked]:
                    f.write(what.encode() + b"\n")
                    f.flush()
                    self.assertNotIn("SECRET", str(resp.read_plain(f)), what)
        self.assertNotIn("SECRET", node.read_log())
        for name in ("out", "nodes.conf"):
            with open(os.path.join(node.dir, name), "rb") as f:
                text = f.read()
            self.assertNotIn(b"SECRET", text)
            self.assertEqual(self.without(text), text)


if __name__ == "__main__":
    lib.main()
