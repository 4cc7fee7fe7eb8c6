/* Statuses and failure reports from the mesh: late verdicts, direct members and damaged sets. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

enum { VOTER = 2, MEMBER = 3, JUDGE = 4, NODES = 5 };
enum { OLD_MS = UINT16_MAX, REFUTATION_MS = 4000 }; /* two mesh timeouts, and a margin */

static void start(void)
{
    start_sparse(three_voters_among(NODES));
    relays_record(header_of(MEMBER), VERSION);
}

/* The member runs Redis, and so is outside the mesh. */
static void start_with_direct_member(bool is_linked)
{
    start_sparse(three_voters_among(NODES));
    peers[MEMBER].mesh = HS_MESH_NONE;
    pings(header_of(MEMBER));
    ck_assert(!is_overlay(s.core, MEMBER));
    if (is_linked)
        answers(MEMBER, header_of(MEMBER));
}

static bool is_failed(void)
{
    return has_flag(s.core, MEMBER, HS_NODE_FAIL);
}

static void fail_message_arrives(void)
{
    put_hello(s.frame, PEER, HS_MSG_PING, claim_of(PEER, 2, PEER, PEER));
    solo_frame(&s, peers[PEER].in, hs_wire_build_fail(s.frame, &s.core->hot[MEMBER].id));
}

TEST(an_old_verdict_spares_a_direct_member_with_a_working_link, .loops = 2)
{
    bool is_linked = _i == 1;

    start_with_direct_member(is_linked);
    relays_status(MEMBER, HS_MESH_FAIL, OLD_MS);
    ck_assert(!is_failed());
    pass_ms(REFUTATION_MS);
    ck_assert_int_eq(is_failed(), !is_linked);
}

TEST(an_old_verdict_applies_once_the_linked_direct_member_is_silent)
{
    start_with_direct_member(false);
    is_dialled(MEMBER);
    relays_status(MEMBER, HS_MESH_FAIL, OLD_MS);
    pass_ms(T - 1000);
    ck_assert(!is_failed());
    pass_ms(2000);
    ck_assert(is_failed());
}

TEST(a_fail_message_replaces_a_pending_old_verdict)
{
    start();
    relays_status(MEMBER, HS_MESH_FAIL, OLD_MS);
    fail_message_arrives();
    pass_ms(REFUTATION_MS);
    ck_assert(is_failed());
    ck_assert_uint_eq(s.core->counters[COUNT_fail], 1);
}

TEST(an_old_verdict_outlives_the_removal_of_its_judge)
{
    start();
    relays_item((struct hs_item){.type = HS_ITEM_STATUS,
                                 .id = id_of(MEMBER),
                                 .number = VERSION,
                                 .small = HS_MESH_FAIL,
                                 .age_ms = OLD_MS,
                                 .other = id_of(JUDGE)});
    forget_node(JUDGE);
    pass_ms(REFUTATION_MS);
    ck_assert(is_failed());
}

static void start_with_failed_voter(void)
{
    struct hs_topo *boot = three_voters_among(NODES);

    boot->nodes[VOTER].flags |= HS_NODE_FAIL;
    start_sparse(boot);
    relays_record(claim_of(VOTER, 3, VOTER, VOTER), VERSION);
}

TEST(a_verdict_on_a_node_that_has_the_flag_already_is_no_new_failure)
{
    start_with_failed_voter();
    relays_status(VOTER, HS_MESH_FAIL, 0);
    ck_assert_uint_eq(s.core->mesh.entries[VOTER].status, HS_MESH_FAIL);
    ck_assert_uint_eq(notes_of(HS_NOTE_FAIL), 0);
}

TEST(a_suspect_that_still_has_the_fail_flag_gets_the_verdict_after_the_node_timeout)
{
    start_with_failed_voter();
    relays_status(VOTER, HS_MESH_SUSPECT, 0);
    pass_ms(T - 1000);
    ck_assert_uint_eq(s.core->mesh.entries[VOTER].status, HS_MESH_SUSPECT);
    pass_ms(2000);
    ck_assert_uint_eq(s.core->mesh.entries[VOTER].status, HS_MESH_FAIL);
}

TEST(a_suspicion_about_a_direct_member_causes_no_probe)
{
    start_with_direct_member(true);
    relays_status(MEMBER, HS_MESH_SUSPECT, 0);
    struct review r = {.next_at = NEVER, .probes_max = 1};
    s.core->now.mono.ms += T;
    ck_assert(!core_mesh_judge(s.core, MEMBER, &r));
}

TEST(a_refused_connection_marks_a_member_as_gone_only_with_a_restart_timeout, .loops = 2)
{
    s.conf.restart_timeout_ms = _i == 0 ? 0 : 1000;
    start();
    relays_status(MEMBER, HS_MESH_SUSPECT, 0);
    for (int ms = 0; ms < T && !is_dialling(s.core, MEMBER); ms += TICK_MS)
        solo_tick(&s, TICK_MS);
    solo_step(&s,
              &(struct hs_event){.type = HS_EV_DIAL_FAILED,
                                 .dial_failed.outcome = HS_DIAL_REFUSED,
                                 .dial_failed.dial = {MEMBER, s.core->details[MEMBER].dial_gen}});
    ck_assert_uint_eq(s.core->mesh.entries[MEMBER].status,
                      _i == 0 ? HS_MESH_SUSPECT : HS_MESH_GONE);
}

TEST(without_a_restart_timeout_a_gone_member_gets_the_ordinary_time_to_refute)
{
    struct review r = {.next_at = NEVER, .probes_max = 1};
    uint16_t member = MEMBER;

    start_sparse(three_voters_among(MEMBER + RINGS + 1));
    while (!is_indirect(s.core, member)) /* a ring successor is being probed already */
        member++;
    relays_status(member, HS_MESH_GONE, 0);
    s.core->now.mono.ms += core_mesh_timeout_ms(s.core) - 1;
    ck_assert(!core_mesh_judge(s.core, member, &r));
    s.core->now.mono.ms++;
    ck_assert(core_mesh_judge(s.core, member, &r));
}

static void reports_arrive(uint16_t about, enum hs_tally_form form, const void *set, uint32_t len)
{
    relays_item((struct hs_item){.type = HS_ITEM_TALLY,
                                 .id = (const uint8_t *)s.core->hot[about].id.hex,
                                 .number = 1,
                                 .small = (uint8_t)form,
                                 .data = set,
                                 .data_len = len});
}

static const struct {
    uint8_t bits[2];
    uint32_t len, reports_n;
} bitmaps[] = {{{1 << VOTER}, 1, 1}, {{1 << VOTER}, 2, 0}, {{1 << VOTER | 1 << NODES}, 1, 0}};

TEST(a_bitmap_that_does_not_fit_the_member_list_adds_no_report, .loops = 3)
{
    start();
    reports_arrive(MEMBER, HS_TALLY_BITMAP, bitmaps[_i].bits, bitmaps[_i].len);
    ck_assert_uint_eq(core_tally_size(s.core, MEMBER), bitmaps[_i].reports_n);
}

TEST(strangers_and_handshakes_neither_report_nor_are_reported)
{
    struct hs_accuser accusers[2];

    start();
    uint16_t placeholder = meet_stranger(false);
    struct hs_node_id ids[] = {solo_id(20), s.core->hot[placeholder].id, solo_id(VOTER)};
    reports_arrive(MEMBER, HS_TALLY_IDS, ids, sizeof(ids));
    ck_assert_uint_eq(core_tally_size(s.core, MEMBER), 1);
    ck_assert_uint_eq(hs_core_accusers(s.core, &s.core->hot[MEMBER].id, s.now, accusers, 2), 1);
    ck_assert_mem_eq(accusers[0].id.hex, id_of(VOTER), HS_ID_LEN);
    reports_arrive(placeholder, HS_TALLY_IDS, ids, sizeof(ids));
    ck_assert_uint_eq(core_tally_size(s.core, placeholder), 0);
}

static void gossips_suspect(uint16_t by, uint16_t suspect)
{
    struct hs_gossip entry = {.id = solo_id(suspect),
                              .ip = "127.0.0.1",
                              .port = 7000,
                              .cport = header_of(suspect).cport,
                              .flags = HS_NODE_MASTER | HS_NODE_PFAIL};
    struct hs_hdr h = claim_of(by, by + 1U, by, by);

    solo_ping(&s, connects(by), HS_MSG_PING, &h, &entry);
}

TEST(a_voter_counts_once_whether_it_reports_by_gossip_or_in_the_tally)
{
    const uint8_t both = 1 << PEER | 1 << VOTER;

    start();
    gossips_suspect(VOTER, MEMBER);
    reports_arrive(MEMBER, HS_TALLY_BITMAP, &both, 1);
    ck_assert_uint_eq(core_reports_n(s.core, MEMBER), 2);
    gossips_suspect(PEER, JUDGE); /* a report about another node hides nothing */
    ck_assert_uint_eq(core_reports_n(s.core, MEMBER), 2);
}

TEST(accusers_are_not_listed_long_after_their_reports)
{
    struct hs_accuser accuser;

    start_cluster(three_voters_among(NODES));
    gossips_suspect(VOTER, MEMBER);
    struct hs_now now = s.now;
    ck_assert_uint_eq(hs_core_accusers(s.core, &s.core->hot[MEMBER].id, now, &accuser, 1), 1);
    now.mono.ms += 255 * (int64_t)core_span_ms(s.core); /* the one-byte stamps have wrapped */
    ck_assert_uint_eq(hs_core_accusers(s.core, &s.core->hot[MEMBER].id, now, &accuser, 1), 0);
}

FIXTURE(.setup = prepare_masters, .teardown = stop);
