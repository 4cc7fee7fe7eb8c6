#!/usr/bin/env python3
# test: group=waiting load=100 jobs=quick,asan-nightly
"""Claim: what monitoring tools, GUIs and client libraries ask every node of a cluster
is answered as a stock server with nothing to tell answers it."""
import lib
from lib import resp
from lib.interop import harness
from lib.interop.harness import CALM_MS, Cluster, InteropCase

NEVER_US = 60_000_000  # a busy machine makes any command slow
WORDED_SO = "other versions word some of this otherwise"

LATENCY = """LATENCY LATEST; LATENCY HISTORY command; LATENCY RESET; LATENCY RESET a b;
LATENCY GRAPH command; LATENCY HISTOGRAM nosuch; LATENCY; LATENCY HISTORY;
LATENCY DOCTOR x; LATENCY NOSUCH"""
MODULE = "MODULE LIST; MODULE; MODULE LIST x; MODULE LOAD; MODULE UNLOAD; MODULE NOSUCH"
ACL = """ACL WHOAMI; ACL USERS; ACL LIST; ACL CAT; ACL CAT nosuch; ACL CAT a b; ACL GETUSER default;
ACL GETUSER nosuch; ACL DELUSER nosuch; ACL DELUSER default; ACL LOG; ACL LOG 5; ACL LOG RESET;
ACL LOG x; ACL; ACL SETUSER; ACL GETUSER; ACL NOSUCH"""

# What Redis 7.0 shows as later versions do.
USERS = """ACL SETUSER u; ACL LIST; ACL SETUSER u on >pw ~k* %R~r* &c* &d; ACL GETUSER u;
ACL SETUSER u <pw nopass allkeys allchannels +@all; ACL LIST; ACL SETUSER u <pw; ACL SETUSER u bla;
ACL SETUSER u +nosuch; ACL SETUSER u -@nosuch; ACL SETUSER u -select|0; ACL SETUSER u +config|get|x;
ACL SETUSER u #abc; ACL SETUSER u ~x; ACL SETUSER u &x; ACL DRYRUN nosuch GET k;
ACL DRYRUN u nosuch; ACL DRYRUN u GET; ACL DRYRUN u GET k; AUTH u x; ACL WHOAMI; AUTH nosuch x;
AUTH x; CLIENT KILL USER nosuch; ACL DELUSER nosuch; RESET; ACL WHOAMI; ACL DELUSER u; AUTH u x;
ACL USERS"""
RIGHTS = ("+@all -@dangerous -@write -publish +info", "+@read +@connection -client|kill -ping",
          "+@admin -config +config|get -@slow +acl", "+@pubsub +@fast -cluster +cluster|nodes")


def pairs(flat):
    return dict(zip(flat[::2], flat[1::2]))


def keys_of(info, argv):
    """Where the keys are among these arguments, by a command's key specifications."""
    found = set()
    for spec in map(pairs, info[8]):
        begin, find = pairs(spec["begin_search"]), pairs(spec["find_keys"])
        where, which = pairs(begin["spec"]), pairs(find["spec"])
        if begin["type"] == "index":
            first = where["index"]
        elif begin["type"] == "keyword" and where["keyword"] in argv[where["startfrom"]:]:
            first = argv.index(where["keyword"], where["startfrom"]) + 1
        else:
            continue
        if find["type"] == "keynum":
            count = int(argv[first + which["keynumidx"]])
            first += which["firstkey"]
            last = first + (count - 1) * which["keystep"]
        elif which["lastkey"] >= 0:
            last = first + which["lastkey"]
        else:
            last = first + (len(argv) - first) // max(which["limit"], 1) + which["lastkey"]
        found.update(range(first, last + 1, which["keystep"]))
    return found

SLOWLOG = """SLOWLOG LEN; SLOWLOG GET; SLOWLOG GET -2; SLOWLOG GET x; SLOWLOG GET 1 2; SLOWLOG;
SLOWLOG LEN x; SLOWLOG RESET; SLOWLOG NOSUCH; CONFIG GET slowlog-max-len;
CONFIG GET slowlog-log-slower-than; CONFIG SET slowlog-log-slower-than -2"""
SLOW = [line.split() for line in ("ECHO a", "SELECT 1", "GET k", "ECHO", "MULTI", "ECHO b", "EXEC",
                                  "AUTH default x", "HELLO 2 AUTH default x SETNAME me",
                                  "CONFIG SET masterauth x timeout 0", "ACL SETUSER",
                                  "CLIENT LIST ID" + 30 * " 1", "ECHO " + 129 * "x",
                                  "ECHO " + 128 * "x", "CLUSTER SAVECONFIG", "SLOWLOG GET 1")]


@harness.redis_is(since=(7, 0), below=(7, 2), why=WORDED_SO)
class Monitors(InteropCase):
    @classmethod
    def set_up_clusters(cls):
        cls.c = Cluster(cls, "hr", CALM_MS, {"enable-debug-command": "local",
                                             "slowlog-log-slower-than": NEVER_US})

    def same(self, commands, protocol=2):
        """Both kinds give these replies."""
        with self.c.nodes[0].client() as ours, self.c.nodes[1].client() as theirs:
            for client in (ours, theirs):
                client.call("HELLO", protocol)
            for command in commands.split(";"):
                with self.subTest(command.strip(), protocol=protocol):
                    self.assertEqual(ours.text(*command.split()), theirs.text(*command.split()))

    def info(self, name):
        """COMMAND INFO of both kinds, without tips, key specifications, subcommands, and
        what is about loading data."""
        replies = []
        for n in self.c.nodes:
            info = n.call("COMMAND", "INFO", name)[0]
            replies.append(info and [set(x) - {"no_async_loading"} if isinstance(x, list) else x
                                    for x in info[:7]])
        return replies

    def same_table(self, container):
        """Whatever both have of a command's subcommands is described alike."""
        ours = self.c.nodes[0].call("COMMAND", "INFO", container)[0]
        self.assertEqual(*self.info(container))
        self.assertGreater(len(ours[9]), 1)
        for name in (x[0] for x in ours[9]):
            with self.subTest(name):
                self.assertEqual(*self.info(name))
                since = [n.call("COMMAND", "DOCS", name)[1] for n in self.c.nodes]
                self.assertEqual(*(x[x.index("since") + 1] for x in since))
                self.assertEqual(*(x[x.index("group") + 1] for x in since))

    def test_latency(self):
        for protocol in (2, 3):
            self.same(LATENCY, protocol)
        self.same_table("latency")

    @harness.hearsay_only("stock servers advise to watch what does not happen here")
    def test_the_doctor_says_where_else_to_look(self):
        self.assertIn("SLOWLOG GET", self.c.nodes[0].call("LATENCY", "DOCTOR"))

    def test_latency_histograms(self):
        commands = ("ECHO a", "ECHO", "SELECT 1", "CLUSTER INFO", "CLUSTER INFO", "CLUSTER MYID")
        calls = []
        for n in self.c.nodes:
            with n.client() as client:
                client.call("HELLO", 3)
                client.call("CONFIG", "RESETSTAT")
                for words in commands:
                    client.text(*words.split())
                told = client.call("LATENCY", "HISTOGRAM", "echo", "select", "cluster", "ping")
            calls.append({name: x["calls"] for name, x in told.items()})
            for name, x in told.items():
                times = list(x["histogram_usec"].items())
                self.assertEqual(times, sorted(times))
                self.assertEqual(times[-1][1], x["calls"], name)
                # What a time below 1.024 us, 2.048 us and so on is counted under.
                self.assertLessEqual({us for us, _ in times},
                                     {((1032 << i) - 1) // 1000 for i in range(21)})
        self.assertEqual(*calls)

    def test_modules(self):
        for protocol in (2, 3):
            self.same(MODULE, protocol)
        self.same_table("module")

    def test_the_one_user_and_its_password(self):
        for protocol in (2, 3):
            self.same(ACL, protocol)
        self.same_table("acl")
        for password in ("sesame", ""):
            for n in self.c.nodes:
                n.call("CONFIG", "SET", "requirepass", password)
            for words in (("ACL", "LIST"), ("ACL", "GETUSER", "default")):
                self.assertEqual(*(n.call(*words) for n in self.c.nodes), words)

    def test_users_are_made_shown_and_deleted(self):
        self.same(USERS)

    def rights(self, n, commands):
        """Which of these commands a user of each of RIGHTS may run."""
        told = []
        with n.client() as client:
            for rules in RIGHTS:
                client.call("ACL", "SETUSER", "u", "reset", "~*", "&*", *rules.split())
                client.send(b"".join(resp.encode("ACL", "DRYRUN", "u", *x) for x in commands))
                replies = [str(client.read()) for _ in commands]
                told.append({" ".join(words): "denied" if "no permissions" in reply else reply
                             for words, reply in zip(commands, replies)})
            client.call("ACL", "DELUSER", "u")
        return told

    def test_rules_allow_the_same_commands(self):
        """All that both have, with as many arguments as each takes."""
        ours, theirs = ({x[0]: x for top in n.call("COMMAND") for x in (top, *top[9])}
                        for n in self.c.nodes)
        commands = []
        for name in sorted(ours.keys() & theirs.keys()):
            if not ours[name][9] and not theirs[name][9] and ours[name][1] == theirs[name][1]:
                words = name.split("|")
                commands.append(words + ["1"] * (abs(theirs[name][1]) - len(words)))
        self.assertGreater(len(commands), 250)
        for rules, ours, theirs in zip(RIGHTS, *(self.rights(n, commands) for n in self.c.nodes)):
            with self.subTest(rules):
                self.assertEqual({"OK", "denied"}, set(theirs.values()))
                other = {x: (ours[x], theirs[x]) for x in ours if ours[x] != theirs[x]}
                self.assertEqual({}, other)

    def test_the_slow_log(self):
        for protocol in (2, 3):
            self.same(SLOWLOG, protocol)
        self.same_table("slowlog")
        logs = []
        for n in self.c.nodes:
            with n.client() as client, n.client() as other:
                other.call("CONFIG", "SET", "slowlog-log-slower-than", 0)
                other.call("SLOWLOG", "RESET")
                for words in SLOW:
                    client.text(*words)
                entries = other.call("SLOWLOG", "GET", -1)
                self.assertEqual([x[0] for x in entries],
                                 list(range(entries[0][0], entries[-1][0] - 1, -1)))
                where = "%s:%d" % client.sock.getsockname()
                self.assertEqual(entries[0][4:], [where, "me"])
                logs.append([(x[3], x[5]) for x in entries])
                other.call("CONFIG", "SET", "slowlog-log-slower-than", NEVER_US)
        self.assertEqual(*logs)

    def test_the_slow_log_has_what_the_state_did_slowly(self):
        for n in self.c.nodes:
            n.call("CONFIG", "SET", "slowlog-log-slower-than", 20000)
            n.call("DEBUG", "SLEEP", "0.02")
            n.call("CONFIG", "SET", "slowlog-log-slower-than", NEVER_US)
            entries = {tuple(x[3]): x[2] for x in n.call("SLOWLOG", "GET", -1)}
            self.assertGreaterEqual(entries["DEBUG", "SLEEP", "0.02"], 20000)
            n.call("SLOWLOG", "RESET")

    def test_key_specifications_lead_to_the_same_keys(self):
        ours, theirs = ({x[0]: x for x in n.call("COMMAND")} for n in self.c.nodes)
        compared = 0
        for name in ours.keys() & theirs.keys() - {"migrate"}:  # no key is ever found by ours
            if theirs[name][9]:
                continue  # its subcommands have them, and ours has none
            argv = [name, "2", "2", "2", "STREAMS", "2", "2", "2", "2"]
            with self.subTest(name):
                self.assertEqual(*(keys_of(x[name], argv) for x in (ours, theirs)))
            compared += bool(theirs[name][8])
        self.assertGreater(compared, 150)


if __name__ == "__main__":
    lib.main()
