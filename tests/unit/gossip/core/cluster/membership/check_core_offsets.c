/* Which replication offsets are news, and which source of a member's offset wins. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

enum { MEMBER = 3 };

/* Returns whether the report has caused a new record. */
static bool is_news(int64_t offset)
{
    uint64_t version = s.core->mesh.entries[SELF].version;

    command_succeeds((struct hs_cmd){.type = HS_CMD_OFFSET, .offset = offset});
    run(100);
    return s.core->mesh.entries[SELF].version != version;
}

static void relays_offset(uint64_t offset, uint64_t version)
{
    struct hs_hdr h = header_of(MEMBER);

    h.offset = offset;
    relays_record(h, version);
}

TEST(only_a_change_between_zero_and_not_zero_writes_a_record)
{
    start_sparse(three_voters_among(4));
    run(200);
    ck_assert(!is_news(0));
    ck_assert(is_news(5));
    ck_assert(!is_news(6));
    ck_assert(is_news(0));
}

TEST(a_record_changes_the_readiness_of_a_linked_member_but_not_its_offset)
{
    start_sparse(three_voters_among(4));
    peers[MEMBER].mesh = HS_MESH_SPARSE;
    relays_offset(0, VERSION);
    relays_status(MEMBER, HS_MESH_SUSPECT, 0); /* causes a probe */
    answers(MEMBER, header_of(MEMBER));
    relays_offset(7, VERSION + 2);
    ck_assert_int_eq(shown(MEMBER)->repl_offset, 7);
    relays_offset(3, VERSION + 4);
    ck_assert_int_eq(shown(MEMBER)->repl_offset, 7);
    relays_offset(0, VERSION + 6);
    ck_assert_int_eq(shown(MEMBER)->repl_offset, 0);
}

TEST(the_record_corrects_a_late_heartbeat_when_the_link_closes)
{
    start_sparse(three_voters_among(4));
    peers[MEMBER].mesh = HS_MESH_SPARSE;
    relays_offset(0, VERSION);
    struct hs_hdr h = header_of(MEMBER);

    h.offset = 9;
    struct hs_link l = pings(h);

    ck_assert_int_eq(shown(MEMBER)->repl_offset, 9);
    closes(l);
    ck_assert_int_eq(shown(MEMBER)->repl_offset, 0);
}

FIXTURE(.setup = prepare_masters, .teardown = stop);
