/* What monitoring tools ask every node: ACL, LATENCY, MODULE. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

static const struct {
    const char *line, *reply;
} plain[] = {
    {"acl whoami", "$7\r\ndefault\r\n"},
    {"acl users", "*1\r\n$7\r\ndefault\r\n"},
    {"acl list", "*1\r\n$34\r\nuser default on nopass ~* &* +@all\r\n"},
    {"acl cat hyperloglog", "*3\r\n$5\r\npfadd\r\n$7\r\npfcount\r\n$7\r\npfmerge\r\n"},
    {"acl cat nosuch", "-ERR Unknown category 'nosuch'\r\n"},
    {"acl getuser DEFAULT", "$-1\r\n"},
    {"acl deluser a b", ":0\r\n"},
    {"acl deluser a default", "-ERR The 'default' user cannot be removed\r\n"},
    {"acl log", "*0\r\n"},
    {"acl log -1", "*0\r\n"},
    {"acl log reset", "+OK\r\n"},
    {"latency latest", "*0\r\n"},
    {"latency history command", "*0\r\n"},
    {"latency reset command", ":0\r\n"},
    {"latency graph fork", "-ERR No samples available for event 'fork'\r\n"},
    {"module list", "*0\r\n"},
    {"module load /tmp/x.so", "-ERR hearsay has no modules: it cannot load or unload any\r\n"},
};

TEST(a_server_with_nothing_to_tell_says_so, .loops = ROWS(plain))
{
    ck_reply(plain[_i].line, plain[_i].reply);
}

TEST(a_password_is_shown_as_its_hash)
{
    static const char hash[] = "d0c04f4b1951e4aeaaec8223ed2039e542f3aae805a6fa7f6d794e5afff5d272";
    char expected[256];
    strcpy(fake.view.conf.requirepass, "sesame");
    snprintf(expected, sizeof(expected), "*1\r\n$93\r\nuser default on #%s ~* &* +@all\r\n", hash);
    ck_reply("acl list", expected);
    snprintf(expected, sizeof(expected),
             "*12\r\n$5\r\nflags\r\n*1\r\n$2\r\non\r\n$9\r\npasswords\r\n*1\r\n$64\r\n%s\r\n"
             "$8\r\ncommands\r\n$5\r\n+@all\r\n$4\r\nkeys\r\n$2\r\n~*\r\n"
             "$8\r\nchannels\r\n$2\r\n&*\r\n$9\r\nselectors\r\n*0\r\n",
             hash);
    ck_reply("acl getuser default", expected);
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
