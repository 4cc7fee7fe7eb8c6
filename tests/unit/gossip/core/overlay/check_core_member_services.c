/* Services and the drain travel behind the tags, and malformed lists count as empty. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

#define TAGS "a=1\n"
#define PASSING "web 80 0\n"
#define FAILING "web 80 2\n"
#define SUMMARY "#00000000000000ab00"

static void services_arrive(const char *list, uint8_t flags)
{
    static uint64_t version = VERSION;
    char data[128] = TAGS;

    data[sizeof(TAGS)] = (char)flags;
    int n = snprintf(data + sizeof(TAGS) + 1, 64, "%s", list);
    extend(hs_wire_put_ext_tags(next_extension(), data, (uint32_t)sizeof(TAGS) + 2 + (uint32_t)n));
    relays_record(header_of(2), version += 2);
}

static struct member_texts own_record_texts(void)
{
    struct hs_record_fields fields;

    solo_saved(&s);
    pass_ms(500);
    hs_wire_record_read(s.core->mesh.own, s.core->mesh.own_len, &fields);
    return core_texts_of_record(&fields, core_texts_check(&fields));
}

TEST(a_members_drain_and_services_follow_its_records)
{
    start_sparse(solo_topo(3));
    services_arrive(PASSING, SERVICES_DRAINED);
    ck_assert(shown(2)->is_drained);
    ck_assert_str_eq(hs_topo_services(shown(2)), PASSING);
    services_arrive("", 0);
    ck_assert(!shown(2)->is_drained);
    ck_assert_str_eq(hs_topo_services(shown(2)), "");
}

TEST(a_malformed_list_counts_as_empty_and_keeps_the_tags)
{
    start_sparse(solo_topo(3));
    services_arrive(PASSING, 0);
    services_arrive("web 0 0\n", SERVICES_DRAINED);
    ck_assert_str_eq(hs_topo_services(shown(2)), "");
    ck_assert(!shown(2)->is_drained);
    ck_assert_str_eq(hs_topo_tags(shown(2)), TAGS);
    ck_assert_uint_eq(s.core->counters[COUNT_tags_refused], 1);
}

static const struct {
    const char *before, *after;
    uint8_t flags;
    bool is_urgent;
} changes[] = {{PASSING, FAILING, 0, true},
               {PASSING, PASSING, SERVICES_DRAINED, true},
               {FAILING, PASSING, 0, false}};

TEST(only_the_end_of_a_passing_instance_is_relayed_at_once, .loops = 3)
{
    start_sparse(solo_topo(3));
    services_arrive(changes[_i].before, 0);
    pass_ms(500);
    ck_assert(!s.core->mesh.urgent.is_due);
    services_arrive(changes[_i].after, changes[_i].flags);
    ck_assert_int_eq(s.core->mesh.urgent.is_due, changes[_i].is_urgent);
}

TEST(a_drain_reaches_the_record_before_the_save_ends)
{
    struct hs_record_fields fields;

    start_sparse(solo_topo(3));
    command((struct hs_cmd){.type = HS_CMD_DRAIN, .is_drained = true});
    ck_assert_uint_eq(solo_count(&s, HS_ACT_REPLY), 0);
    pass_ms(500);
    hs_wire_record_read(s.core->mesh.own, s.core->mesh.own_len, &fields);
    ck_assert(core_texts_of_record(&fields, core_texts_check(&fields)).is_drained);
    command((struct hs_cmd){.type = HS_CMD_DRAIN});
    ck_assert(!own_record_texts().is_drained);
}

/* Release 1.10.0 fills the list. */
TEST(a_summary_replaces_the_plain_list_before_it)
{
    static const char data[] = "\0" PASSING "\0" SUMMARY;

    start_sparse(solo_topo(3));
    core_services_read(s.core, PEER, data, sizeof(data));
    ck_assert_str_eq(core_services_of(s.core, PEER)->text, SUMMARY);
}

TEST(a_direct_member_gets_the_drain_with_the_tags_that_it_asks_for)
{
    struct hs_hdr h = header_of(PEER);
    struct hs_record_fields fields = {0};
    struct hs_ext ext;

    start_cluster(solo_topo(2));
    command((struct hs_cmd){.type = HS_CMD_DRAIN, .is_drained = true});
    peers[PEER].tags_stamp = HS_STAMP_ASKS;
    pings(h);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).ext_n, 0); /* the PING showed no extensions */
    h.mflags = HS_MFLAG_EXT_DATA;
    pings(h);
    struct hs_view pong = solo_msg(&s, HS_MSG_PONG, 0);
    for (uint32_t off = pong.ext_off; hs_wire_ext_next(&pong, &off, &ext);)
        if (ext.type == HS_EXT_TAGS)
            fields = (struct hs_record_fields){.tags = (const char *)ext.data, .tags_len = ext.len};
    ck_assert(core_texts_of_record(&fields, core_texts_check(&fields)).is_drained);
}

#define DATA(text) text, sizeof(text)

static const struct {
    const char *data;
    uint32_t len;
    const char *tags;
    bool is_malformed;
} records[] = {
    {DATA(TAGS), TAGS, false},
    {DATA("no tag\0\1" PASSING), "", true},
    {DATA(TAGS "\0\1web\n"), TAGS, true},
};

TEST(a_record_without_a_valid_list_has_no_services_and_no_drain, .loops = 3)
{
    struct hs_record_fields f = {.tags = records[_i].data, .tags_len = records[_i].len};
    struct member_texts texts = core_texts_of_record(&f, core_texts_check(&f));

    ck_assert_str_eq(texts.tags, records[_i].tags);
    ck_assert_str_eq(texts.services, "");
    ck_assert(!texts.is_drained);
    ck_assert_int_eq(core_texts_check(&f) != TEXTS_ARE_VALID, records[_i].is_malformed);
}

FIXTURE(.setup = prepare_masters, .teardown = stop);
