/* What differs between two views is told once, with old and new. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "events_views.h"

#include "hearsay/catalog.h"

TEST(equal_views_tell_nothing)
{
    look();
    pass(60000);
    look();
    ck_no_more();
}

TEST(suspicion_and_verdict_are_told_with_their_slots_and_quorum)
{
    new->nodes[1].flags |= HS_NODE_PFAIL;
    new->nodes[1].ping_sent_ms = new->taken_ms - 2100;
    look();
    ck_told(HS_EVENTS_PFAIL, ABOUT_B " slots=4096 silent_ms=2100 accusers=-");
    old->nodes[1].flags |= HS_NODE_PFAIL;
    new->nodes[1].flags = HS_NODE_MASTER | HS_NODE_FAIL;
    new->nodes[1].reports_n = 2;
    new->nodes[1].accusers_n = 2;
    new->nodes[1].accusers[0].node = 2;
    new->nodes[1].accusers[1].node = 3;
    look();
    ck_told(HS_EVENTS_FAIL,
            ABOUT_B " slots=4096 reports=3 quorum=3 accusers=" C "," D " reports_seen=2");
    old->nodes[1].flags = HS_NODE_MASTER | HS_NODE_FAIL;
    old->nodes[1].fail_ms = new->taken_ms - 5000;
    new->nodes[1].flags = HS_NODE_MASTER;
    look();
    ck_told(HS_EVENTS_FAIL_OVER, ABOUT_B " slots=4096 after_ms=5000");
    old->nodes[1].flags = HS_NODE_MASTER | HS_NODE_PFAIL;
    old->nodes[1].pfail_ms = 0;
    look();
    ck_told(HS_EVENTS_PFAIL_OVER, ABOUT_B " slots=4096 after_ms=0");
    ck_no_more();
}

TEST(a_hold_is_told_with_its_earliest_end)
{
    old->nodes[1].is_doubted = new->nodes[1].is_doubted = new->nodes[1].is_unstable = true;
    new->nodes[1].steady_ms = new->taken_ms + 29500;
    look();
    ck_told(HS_EVENTS_UNSTABLE, ABOUT_B " left_s=30");
    old->nodes[1].is_unstable = true;
    new->nodes[1].is_unstable = false;
    look();
    ck_told(HS_EVENTS_UNSTABLE_OVER, ABOUT_B " state=pfail");
    ck_no_more();
}

TEST(a_failover_is_told_as_role_slots_and_switch)
{
    old->nodes[5].flags = HS_NODE_SLAVE;
    old->nodes[5].master = 1;
    new->nodes[5].config_epoch = 9;
    for (uint32_t s = 4096; s < 8192; s++)
        new->owner[s] = 5;
    look();
    ck_told(HS_EVENTS_ROLE, ABOUT_F "master old=replica new=master old_master=" B " new_master=-");
    ck_told(HS_EVENTS_EPOCH, ABOUT_F "master old=6 new=9");
    ck_told(HS_EVENTS_SLOTS, "old=" B " old_name=- new=" F " new_name=- slots=4096-8191 n=4096");
    ck_told(HS_EVENTS_SWITCH_MASTER, ABOUT_F
            "master old=" B " old_address=10.0.0.1:7001@17001 new=" F
            " new_address=10.0.0.5:7005@17005 slots=4096 epoch=9 no_master_ms=0 silent_ms=0");
    ck_no_more();
}

static void fail_over(void)
{
    old->nodes[5].flags = HS_NODE_SLAVE;
    old->nodes[5].master = 1;
    for (uint32_t s = 4096; s < 8192; s++)
        new->owner[s] = 5;
    look();
}

/* It counts from the last sign of the old master; the end of its connection is one, if nobody had
 * suspected it before. */
TEST(a_switch_tells_how_long_there_was_no_master, .loops = 5)
{
    static const struct {
        uint16_t flags; /* when the connection ends; 0: before */
        bool ends, at_once;
        int64_t heard_ms, ended_ms;
        const char *told;
    } rows[] = {
        {0, true, false, 900, 60, " no_master_ms=60 silent_ms=900"},
        {0, true, true, 900, 0,
         " no_master_ms=900 silent_ms=900"}, /* who knows when, between two looks */
        {HS_NODE_PFAIL, true, false, 20000, 60,
         " no_master_ms=20000 silent_ms=20000"}, /* by our own kernel */
        {HS_NODE_FAIL, false, false, 17000, 0, " no_master_ms=17000 silent_ms=17000"},
        {0, false, false, 3000, 0, " no_master_ms=0 silent_ms=3000"}, /* it hands over */
    };
    struct hs_events_switch got;
    struct hs_events_entry last;
    struct hs_node_id id = id_of(1), other = id_of(2);
    uint64_t lost = 0;
    int64_t died = now.wall.ms + 100000;
    pass(died - now.wall.ms - rows[_i].ended_ms);
    new->nodes[1].heard_to_ms = new->nodes[1].heard_from_ms = died - rows[_i].heard_ms;
    new->nodes[1].flags |= rows[_i].flags;
    new->nodes[1].link_from_ms = rows[_i].ends ? 0 : 1;
    if (!rows[_i].at_once) {
        look();
        old->nodes[1].link_from_ms = new->nodes[1].link_from_ms;
        new->taken_ms = died;
    }
    fail_over();
    uint64_t seq = hs_events_newest(w) - 1;
    ck_assert(hs_events_next(w, &seq, &last, &lost));
    ck_assert_int_eq(last.kind, HS_EVENTS_SWITCH_MASTER);
    ck_assert_msg(strstr(last.text, rows[_i].told) != NULL, "%s", last.text);
    ck_assert(hs_events_last_switch(w, &id, &got));
    ck_assert_int_eq(got.no_master_ms, atoi(rows[_i].told + strlen(" no_master_ms=")));
    ck_assert_uint_eq(w->counters[EVENTS_no_master_ms], (uint64_t)got.no_master_ms);
    ck_assert(!hs_events_last_switch(w, &other, &got));
}

TEST(slots_that_move_between_masters_are_no_switch)
{
    new->owner[0] = new->owner[2] = new->owner[3] = 1;
    new->owner[7] = HS_TOPO_NONE;
    look();
    ck_told(HS_EVENTS_SLOTS, "old=" A " old_name=- new=" B " new_name=- slots=0,2-3 n=3");
    ck_told(HS_EVENTS_SLOTS, "old=" A " old_name=- new=- new_name=- slots=7 n=1");
    ck_no_more();
}

/* Servers have a master without slots follow whoever got its last one. */
TEST(a_master_that_was_emptied_and_follows_is_no_switch)
{
    for (uint32_t s = 0; s < 4096; s++)
        new->owner[s] = 1;
    new->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    new->nodes[0].master = 1;
    look();
    ck_told(HS_EVENTS_ROLE, "node=" A " name=- address=10.0.0.0:7000@17000 role=replica old=master "
                            "new=replica old_master=- new_master=" B);
    ck_told(HS_EVENTS_SLOTS, "old=" A " old_name=- new=" B " new_name=- slots=0-4095 n=4096");
    ck_no_more();
}

/* Every second slot: 2048 ranges, of which 16 are told. */
TEST(many_ranges_are_cut_and_still_counted)
{
    for (uint32_t s = 0; s < 4096; s += 2)
        new->owner[s] = 1;
    look();
    struct hs_events_entry t;
    uint64_t lost = 0;
    uint64_t seq = w->journal.first - 1;
    ck_assert(hs_events_next(w, &seq, &t, &lost));
    ck_assert_ptr_nonnull(
        strstr(t.text, "slots=0,2,4,6,8,10,12,14,16,18,20,22,24,26,28,30,+ n=2048"));
}

TEST(places_of_nodes_do_not_matter)
{
    struct hs_topo_node n = new->nodes[1];
    new->nodes[1] = new->nodes[2];
    new->nodes[2] = n;
    for (uint32_t s = 0; s < HS_SLOTS; s++)
        if (new->owner[s] == 1 || new->owner[s] == 2)
            new->owner[s] = (uint16_t)(3 - new->owner[s]);
    look();
    ck_no_more();
}

TEST(who_comes_and_who_goes_is_told_and_handshakes_are_not)
{
    new->nodes[5].id = id_of(7);
    new->nodes[4].flags |= HS_NODE_HANDSHAKE;
    old->nodes[4].flags |= HS_NODE_HANDSHAKE;
    look();
    ck_told(HS_EVENTS_NODE, NULL);
    ck_told(HS_EVENTS_NODE_GONE, ABOUT_F "master master=- slots=0");
    ck_no_more();
}

TEST(addresses_names_links_votes_and_state_are_told_with_old_and_new)
{
    strcpy(new->nodes[1].ip, "10.1.1.1");
    old->nodes[1].nodename = "x";
    new->nodes[1].nodename = "rack 7=\"a\"\n%";
    new->nodes[1].link_to_ms = 0;
    new->last_vote_epoch = 8;
    new->ok = false;
    look();
#define NAMED "node=" B " name=rack%207%3D%22a%22%0A%25 address=10.1.1.1:7001@17001 role=master"
    ck_told(HS_EVENTS_ADDRESS, NAMED " old=10.0.0.1:7001@17001 new=10.1.1.1:7001@17001");
    ck_told(HS_EVENTS_NAME,
            NAMED " old=x new=rack%207%3D%22a%22%0A%25 old_hostname=- new_hostname=-");
    ck_told(HS_EVENTS_LINK_OVER, NULL);
    ck_told(HS_EVENTS_VOTE, "old=0 new=8");
    ck_told(HS_EVENTS_STATE, "old=ok new=fail slots_ok=0 slots_pfail=0 slots_fail=0 size=4");
    ck_no_more();
}

/* ---- the journal ---- */

TEST(who_connects_to_us_is_told_without_a_new_version)
{
    new->nodes[1].link_from_ms = 0;
    look_again();
    ck_told(HS_EVENTS_LINK_OVER, ABOUT_B " direction=from after_ms=1699999999999");
    old->nodes[1].link_from_ms = 0;
    new->nodes[1].link_from_ms = 5;
    look_again();
    ck_told(HS_EVENTS_LINK, ABOUT_B " direction=from");
    ck_no_more();
}

TEST(links_that_open_on_demand_are_no_events)
{
    new->nodes[1].link_to_ms = new->nodes[1].link_from_ms = 0;
    new->nodes[1].mesh = HS_TOPO_INDIRECT;
    look_again();
    ck_no_more();
}

TEST(a_late_reader_is_told_how_much_it_missed)
{
    uint64_t seq = hs_events_newest(w), first = seq, lost = 0;
    struct hs_events_entry t;
    char text[16];
    for (int i = 0; i < HS_JOURNAL_MAX + 3; i++) {
        snprintf(text, sizeof(text), "new=%d", i);
        hs_events_tell(w, HS_EVENTS_VOTE, text);
    }
    ck_assert_uint_eq(hs_events_oldest(w), first + 3);
    ck_assert(hs_events_next(w, &seq, &t, &lost));
    ck_assert_uint_eq(lost, 3);
    ck_assert_str_eq(t.text, "new=3");
    ck_assert_uint_eq(t.seq, first + 4);
    for (int i = 0; i < HS_JOURNAL_MAX - 1; i++)
        ck_assert(hs_events_next(w, &seq, &t, &lost));
    ck_assert_uint_eq(lost, 3);
    ck_assert(!hs_events_next(w, &seq, &t, &lost));
}

TEST(an_event_lists_all_tags_of_a_node)
{
    new->nodes[1].tags = "a=\nb=-\nc=x y=\n";
    look();
    ck_told(HS_EVENTS_TAGS, ABOUT_B " tag.a= tag.b=%2D tag.c=x%20y%3D");
    old->nodes[1].tags = new->nodes[1].tags;
    look();
    ck_no_more();
    new->nodes[1].tags = "";
    look();
    ck_told(HS_EVENTS_TAGS, ABOUT_B);
}

TEST(a_line_never_outgrows_its_event)
{
    char huge[600];
    memset(huge, '"', sizeof(huge) - 1);
    huge[sizeof(huge) - 1] = '\0';
    struct line l;
    line_begin(&l, HS_EVENTS_NAME);
    for (int i = 0; i < HS_EVENTS_TEXT_MAX / 600; i++)
        line_text(&l, "old", huge);
    line_text(&l, "role", "master");
    ck_assert_uint_lt(l.n, HS_EVENTS_TEXT_MAX);
    ck_assert_uint_eq(strlen(l.text), l.n);
    ck_assert_ptr_nonnull(strstr(l.text, "role=master"));
}

TEST(an_outage_in_a_sparse_mesh_starts_when_any_node_found_the_master_down, .loops = 2)
{
    struct hs_events_switch got;
    struct hs_node_id id = id_of(1);

    pass(100000);
    new->nodes[1].mesh = HS_TOPO_INDIRECT;
    new->nodes[1].flags |= HS_NODE_FAIL;
    new->nodes[1].heard_to_ms = new->nodes[1].heard_from_ms = new->taken_ms - 62000;
    new->nodes[1].down_ms = _i == 0 ? new->taken_ms - 2100 : 0;
    fail_over();
    ck_assert(hs_events_last_switch(w, &id, &got));
    ck_assert_int_eq(got.no_master_ms, _i == 0 ? 2100 : -1);
}

/* The last node takes the place of a removed node. Node 2 differs too, but the patch omits it. */
TEST(a_patch_is_compared_only_where_it_has_changed)
{
    old->serial = new->base_serial = 7;
    new->is_patch = true;
    new->nodes[2].nodename = "unlisted";
    new->nodes[4] = new->nodes[--new->nodes_n];
    new->changed[new->changed_n++] = 4;
    new->changed[new->changed_n++] = 5;
    look();
    ck_told(HS_EVENTS_NODE_GONE, NULL);
    ck_no_more();
    old->serial = 6; /* the thread has missed a snapshot */
    look();
    ck_told(HS_EVENTS_NAME, NULL);
    ck_told(HS_EVENTS_NODE_GONE, NULL);
    ck_no_more();
}

TEST(a_held_down_instance_that_becomes_the_last_one_is_told)
{
    old->serial = new->base_serial = 7;
    for (struct hs_topo *t = old; t != NULL; t = t == old ? new : NULL) {
        t->has_services = t->nodes[4].is_doubted = t->nodes[4].is_unstable = true;
        t->nodes[4].services = "web 80 0\n";
        t->nodes[5].services = t == old ? "web 80 0\n" : "web 80 2\n";
    }
    new->is_patch = true;
    new->changed[new->changed_n++] = 5;
    hs_catalog_attach(old);
    hs_catalog_attach(new);
    ck_assert(hs_catalog_update(&old->catalog, NULL, old, false));
    new->catalog = hs_catalog_clone(old->catalog);
    ck_assert(hs_catalog_update(&new->catalog, old, new, false));
    look();
    ck_told(HS_EVENTS_SERVICE,
            "node=eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee name=- address=10.0.0.4:7004@17004 "
            "role=master service=web port=80 state=passing error=- instance=web "
            "instance_address=10.0.0.4");
    ck_told(HS_EVENTS_SERVICE, NULL);
    ck_no_more();
}

static void prepare(void)
{
    hs_log_set_level(HS_LOG_NOTHING);
}

FIXTURE(.prepare = prepare, .setup = setup, .teardown = teardown);
