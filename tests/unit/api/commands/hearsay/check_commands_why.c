/* The commands that explain the view: HEARSAY LINKS and HEARSAY WHY. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

#define B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define C "cccccccccccccccccccccccccccccccccccccccc"

TEST(links_are_those_to_members_and_never_is_null)
{
    fake.topo->taken_ms = 10000;
    fake.view.conf.node_timeout_ms = 2000;
    fake.topo->nodes[1].heard_to_ms = 9000;
    fake.topo->nodes[1].has_rtt = true;
    fake.topo->nodes[1].rtt_ms = 7;
    fake.topo->nodes[1].rtt_min_ms = 2;
    fake.topo->nodes[1].rtt_smooth_8 = 36;
    fake_run("HELLO 3");
    const char *reply = fake_run("HEARSAY LINKS");
    const char *expected = "*3\r\n%18\r\n$4\r\nnode\r\n$40\r\n" B "\r\n$4\r\nname\r\n$0\r\n\r\n"
                           "$7\r\naddress\r\n$20\r\n127.0.0.1:7001@17001\r\n"
                           "$8\r\nto-up-ms\r\n:8999\r\n$10\r\nfrom-up-ms\r\n:8000\r\n"
                           "$11\r\nheard-to-ms\r\n:1000\r\n$13\r\nheard-from-ms\r\n_\r\n"
                           "$13\r\nunanswered-ms\r\n_\r\n$6\r\nrtt-ms\r\n,7\r\n"
                           "$10\r\nrtt-min-ms\r\n,2\r\n$15\r\nrtt-smoothed-ms\r\n,4.5\r\n"
                           "$7\r\none-way\r\n$2\r\nno\r\n$10\r\nlast-error\r\n_\r\n";
    ck_assert_msg(strncmp(reply, expected, strlen(expected)) == 0, "%s", reply);
}

/* The owner's part: this many accuse it, and here are those there is room for. */
static const char *why(const char *id, int64_t accusers)
{
    char line[64];
    fake.number = accusers;
    fake.hold = true;
    snprintf(line, sizeof(line), "HEARSAY WHY %s", id);
    fake_run(line);
    ck_assert_int_eq(fake.kind, HS_REQ_ACCUSERS);
    for (uint32_t i = 0; i < fake.held->base.accusers_max && i < accusers; i++)
        fake.held->base.accusers[i] =
            (struct hs_accuser){.id = fake.topo->nodes[2].id, .since_ms = 4000, .last_ms = 9500};
    fake.ops.reply(fake.session, fake.held, &fake.out);
    return fake.out.p;
}

static bool says(const char *reply, const char *part)
{
    return strstr(reply, part) != NULL;
}

TEST(why_names_accusers_and_what_is_missing)
{
    fake.topo->taken_ms = 10000;
    fake.topo->size = 5;
    fake.topo->nodes[1].flags |= HS_NODE_PFAIL;
    fake.topo->nodes[1].pfail_ms = 7000;
    const char *reply = why(B, 1);
    ck_assert(says(reply, "$5\r\nstate\r\n$5\r\npfail\r\n"));
    ck_assert(says(reply, "suspected here, not FAIL: 1 more of the 5 masters"));
    ck_assert(says(reply, "$14\r\npfail-since-ms\r\n:3000\r\n$13\r\nfail-since-ms\r\n$-1\r\n"));
    ck_assert(says(reply, "$6\r\nvoters\r\n:5\r\n$6\r\nquorum\r\n:3\r\n$11\r\naccusations\r\n:2\r\n"
                          "$7\r\nmissing\r\n:1\r\n"));
    ck_assert(says(reply,
                   "$8\r\naccusers\r\n*1\r\n*8\r\n$4\r\nnode\r\n$40\r\n" C "\r\n$4\r\nname\r\n"
                   "$0\r\n\r\n$8\r\nsince-ms\r\n:6000\r\n$7\r\nlast-ms\r\n:500\r\n"));
}

TEST(why_tells_what_keeps_a_verdict)
{
    struct hs_topo_node *n = &fake.topo->nodes[1];
    fake.topo->taken_ms = 100000;
    fake.view.conf.node_timeout_ms = 15000;
    n->flags |= HS_NODE_FAIL;
    n->fail_ms = 95000;
    n->ping_sent_ms = 80000;
    n->link_to_ms = 0;
    ck_assert(says(why(B, 0), "FAIL stays: no connection to the node can be made"));
    n->link_to_ms = 96000;
    ck_assert(says(why(B, 0), "FAIL stays: the node is connected but does not answer"));
    n->ping_sent_ms = 0;
    n->heard_to_ms = 99000;
    ck_assert(says(why(B, 0), "FAIL stays for 25000 ms more although the node answers"));
    n->slots_n = 0;
    ck_assert(says(why(B, 0), "FAIL is cleared with the node's next answer"));
    ck_assert(says(why(B, 0), "$7\r\nmissing\r\n:0\r\n"));
    fake.topo->is_fleet = true;
    fake.topo->size = 0;
    ck_assert(says(why(B, 0), "Its observers could not reach it"));
    n->steady_ms = 110000;
    ck_assert(says(why(B, 0), "has failed again while held down"));
}

TEST(why_of_the_unknown_the_sound_and_oneself)
{
    ck_line("HEARSAY WHY 1234", "-ERR Unknown node 1234");
    ck_assert_uint_eq(fake.requests_n, 0);
    ck_assert(says(why(B, 0), "healthy: there are no failure reports"));
    ck_assert(says(why(B, 1), "not suspected here: the node is reachable"));
    ck_assert(
        says(why("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", 0), "this is the node that you"));
    fake.topo->taken_ms = 100000;
    fake.view.conf.node_timeout_ms = 15000;
    fake.topo->nodes[1].ping_sent_ms = 92000;
    ck_assert(says(why(B, 0),
                   "not suspected yet: the node has not answered for 8000 ms, and is suspected "
                   "after 15000"));
}

TEST(why_names_a_drain_and_a_departure)
{
    ck_assert(!says(why(B, 0), "drained"));
    fake.topo->nodes[1].is_drained = true;
    ck_assert(says(why(B, 0), "no failure reports. The member is drained"));
    fake.topo->nodes[1].has_left = true;
    fake.topo->nodes[1].flags |= HS_NODE_FAIL;
    const char *reply = why(B, 0);
    ck_assert(says(reply, "has left on purpose"));
    ck_assert(!says(reply, "FAIL stays") && !says(reply, "drained"));
}

TEST(why_says_how_long_there_was_no_master)
{
    static const char none[] = "$11\r\nswitched-ms\r\n$-1\r\n$12\r\nno-master-ms\r\n$-1\r\n";
    ck_assert(says(why(B, 0), none));
    hs_events_note_switch(fake.watch, &(struct hs_node_id){B}, &(struct hs_node_id){C}, 63);
    ck_assert(says(why(B, 0), "$12\r\nno-master-ms\r\n:63\r\n"));
    ck_assert(says(why(C, 0), "$12\r\nno-master-ms\r\n:63\r\n"));
    ck_assert(says(why("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", 0), none));
}

TEST(why_takes_an_address_too)
{
    static const char *const unknown[] = {"127.0.0.1:700", "127.0.0.1", "127.0.0.1:7001@1", ""};
    ck_assert(says(why("127.0.0.1:7001", 0), "$4\r\nnode\r\n$40\r\n" B));
    ck_assert(says(why("127.0.0.1:7001@17001", 0), "$4\r\nnode\r\n$40\r\n" B));
    for (int i = 0; i < 4; i++) {
        char line[64];
        snprintf(line, sizeof(line), "HEARSAY WHY \"%s\"", unknown[i]);
        ck_assert(says(fake_run(line), "-ERR Unknown node "));
    }
    fake.topo->nodes[1].flags |= HS_NODE_NOADDR; /* another is there by now */
    ck_line("HEARSAY WHY 127.0.0.1:7001", "-ERR Unknown node 127.0.0.1:7001");
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
