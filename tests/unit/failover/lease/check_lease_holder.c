/* check_lease_holder.c - the holder's actions, and their order. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"
#include "lease_fixture.h"

#define SET(a, b) (1u << (a) | 1u << (b))

static struct hs_lease_holder *h;
static struct hs_lease_actions out;
static struct hs_lease_request sent; /* the last message to a grantor */
static hs_mono now = {100000};
static char done[200]; /* one letter for each action but REPORT and NOTE */

static void step(struct hs_lease_event e)
{
    hs_lease_holder_step(h, &e, now, &out);
    for (uint32_t i = 0; i < out.n; i++) {
        if (out.v[i].type == HS_LEASE_ACT_SEND)
            hs_lease_holder_request(h, &out.v[i], &sent);
        if (out.v[i].type != HS_LEASE_ACT_REPORT && out.v[i].type != HS_LEASE_ACT_NOTE)
            done[strlen(done) % (sizeof(done) - 1)] = "?sWTOEL"[out.v[i].type];
    }
}

static void expect(enum hs_lease_state state, const char *actions)
{
    ck_assert_str_eq(hs_lease_state_name(hs_lease_holder_state(h)), hs_lease_state_name(state));
    if (actions != NULL)
        ck_assert_str_eq(done, actions);
    memset(done, 0, sizeof(done));
}

static void wait_ms(int64_t ms)
{
    int64_t until = now.ms + ms;
    while (hs_lease_holder_due(h).ms <= until) {
        now = hs_lease_holder_due(h);
        step((struct hs_lease_event){.type = HS_LEASE_EV_TICK});
    }
    now.ms = until;
}

static void see(int server, enum hs_lease_role role)
{
    struct hs_node_id node = id(server);
    struct hs_lease_server s = {.role = role, .fence = HS_LEASE_FENCE_READY};
    step((struct hs_lease_event){.type = HS_LEASE_EV_SERVER, .id = &node, .server = &s});
}

static void report(struct hs_lease_server s)
{
    struct hs_node_id node = id(SERVER);
    step((struct hs_lease_event){.type = HS_LEASE_EV_SERVER, .id = &node, .server = &s});
}

static void advise(int guard)
{
    struct hs_lease_reply r = {
        .verb = HS_LEASE_REPORT, .from = id(guard), .server = id(SERVER), .terms = terms()};
    step((struct hs_lease_event){.type = HS_LEASE_EV_REPLY, .reply = &r});
}

static void answer(struct hs_lease_request q, uint32_t grantors, enum hs_lease_word word)
{
    for (int i = 0; i <= STRANGER; i++) {
        struct hs_lease_reply r = {.verb = q.verb,
                                   .is_from_witness = i >= W0,
                                   .from = id(i),
                                   .server = q.server,
                                   .term = q.term,
                                   .number = q.number,
                                   .word = word};
        if ((grantors & 1u << i) != 0)
            step((struct hs_lease_event){.type = HS_LEASE_EV_REPLY, .reply = &r});
    }
}

static void start(void)
{
    struct hs_lease_holder_conf conf = {id(HOLDER), LEASE_MS, TERM};
    hs_free(h); /* some tests restart the holder */
    h = hs_lease_holder_init(hs_alloc(hs_lease_holder_size()), &conf, now);
}

static void offer(void)
{
    start();
    see(SERVER, HS_LEASE_MASTER);
    for (int i = STRANGER; i < STRANGER + 2 * HS_LEASE_GUARDS_MAX; i++)
        advise(i);
    now.ms++;
    advise(G0);
    expect(HS_LEASE_IDLE, "");
    advise(G1);
    expect(HS_LEASE_OFFERING, "WTsssss");
}

static void arm(void)
{
    offer();
    answer(sent, SET(G0, G1) | SET(W0, STRANGER), HS_LEASE_YES);
    expect(HS_LEASE_OFFERING, "");
    answer(sent, SET(W1, W1), HS_LEASE_YES);
    expect(HS_LEASE_HELD, "OETsssss");
    ck_assert_uint_eq(sent.fenced_ms, REOPEN_MS + 2 * LEASE_MS);
}

TEST(most_guards_or_all_witnesses_grant, .loops = 4)
{
    static const uint32_t sets[] = {SET(G0, G2), SET(W0, W1), SET(G0, W0), SET(G1, STRANGER)};
    arm();
    answer(sent, sets[_i], HS_LEASE_YES);
    expect(HS_LEASE_HELD, _i < 2 ? "O" : "");
}

TEST(a_closed_master_is_closed_again_after_another_node_has_had_its_port, .loops = 2)
{
    arm();
    wait_ms(_i == 0 ? LEASE_MS : 1);
    see(STRANGER, HS_LEASE_MASTER);
    expect(HS_LEASE_IDLE, NULL);
    see(SERVER, HS_LEASE_MASTER);
    expect(_i == 0 ? HS_LEASE_DISARMING : HS_LEASE_IDLE, _i == 0 ? "Esssss" : "");
    ck_assert(_i != 0 || (sent.verb == HS_LEASE_DISARM && sent.term == TERM));
}

TEST(an_orphan_is_fenced_if_its_process_is_new_or_its_lease_has_not_ended, .loops = 3)
{
    struct hs_lease_saved saved = {id(SERVER), TERM - 1, terms(), true, .is_fenced = _i == 1};
    start();
    step((struct hs_lease_event){.type = HS_LEASE_EV_ORPHAN, .saved = &saved});
    step((struct hs_lease_event){.type = HS_LEASE_EV_PROCESS, .age_ms = _i > 0 ? REOPEN_MS : 0});
    wait_ms(250);
    ck_assert_int_eq(strchr(done, 'E') != NULL, _i < 2);
    ck_assert_int_eq(hs_lease_holder_is_in_doubt(h), _i == 2);
}

TEST(a_doubt_ends_only_while_the_server_runs)
{
    arm();
    report((struct hs_lease_server){.process = HS_LEASE_EXITED, .fence = HS_LEASE_FENCE_BROKEN});
    answer(sent, SET(G0, G1), HS_LEASE_YES);
    wait_ms(3600000);
    ck_assert(hs_lease_holder_is_in_doubt(h));
    see(SERVER, HS_LEASE_MASTER);
    wait_ms(601000);
    ck_assert(!hs_lease_holder_is_in_doubt(h));
}

/* The agent may not see the exit or the hang for which the master was replaced. */
TEST(withdrawn_advice_leaves_a_doubt_and_a_clean_stop_does_not, .loops = 2)
{
    arm();
    struct hs_lease_reply no = {
        .verb = HS_LEASE_REPORT, .word = HS_LEASE_NO, .from = id(G0), .server = id(SERVER)};
    step((struct hs_lease_event){.type = _i == 0 ? HS_LEASE_EV_REPLY : HS_LEASE_EV_STOP,
                                 .reply = &no});
    answer(sent, SET(G0, G1), HS_LEASE_YES);
    answer(sent, SET(G0, G1), HS_LEASE_YES);
    expect(HS_LEASE_IDLE, NULL);
    ck_assert_int_eq(hs_lease_holder_is_in_doubt(h), _i == 0);
    see(SERVER, HS_LEASE_REPLICA);
    ck_assert(!hs_lease_holder_is_in_doubt(h));
}

TEST(a_grant_counts_until_its_ticket_expires)
{
    arm();
    struct hs_lease_request first = sent;
    wait_ms(LEASE_MS - 1);
    struct hs_lease_request last = sent;
    expect(HS_LEASE_HELD, NULL);
    wait_ms(1);
    expect(HS_LEASE_LAPSED, "ETsssss");
    answer(first, SET(W0, W1), HS_LEASE_YES);
    expect(HS_LEASE_LAPSED, "");
    answer(last, SET(W0, W1), HS_LEASE_YES);
    expect(HS_LEASE_HELD, "OE");
}

TEST(a_lapsed_holder_repeats_a_renewal_once_with_the_new_stamp)
{
    arm();
    wait_ms((int64_t)3 * LEASE_MS);
    expect(HS_LEASE_LAPSED, NULL);
    answer(sent, SET(G0, G1), HS_LEASE_WAIT);
    expect(HS_LEASE_LAPSED, "ss");
    answer(sent, SET(G0, G1), HS_LEASE_WAIT);
    expect(HS_LEASE_LAPSED, "");
    answer(sent, SET(G0, G1), HS_LEASE_YES);
    expect(HS_LEASE_HELD, "OE");
}

TEST(slow_grants_do_not_arm)
{
    offer();
    struct hs_lease_request first = sent;
    wait_ms(LEASE_MS / 2);
    answer(first, SET(G0, G1) | SET(W0, W1), HS_LEASE_YES);
    expect(HS_LEASE_OFFERING, NULL);
    wait_ms(2 * LEASE_MS);
    advise(G0);
    expect(HS_LEASE_IDLE, NULL);
}

TEST(a_stop_lifts_the_fence_only_with_a_quorum)
{
    arm();
    struct hs_lease_request renewal = sent;
    step((struct hs_lease_event){.type = HS_LEASE_EV_STOP});
    answer(renewal, SET(G0, G1), HS_LEASE_YES);
    answer(sent, SET(G0, W0), HS_LEASE_YES);
    answer(sent, SET(G1, W1), HS_LEASE_REVOKED);
    expect(HS_LEASE_DISARMING, "sssss");
    answer(sent, SET(G2, G2), HS_LEASE_YES);
    advise(G0);
    expect(HS_LEASE_IDLE, "L");
}

TEST(a_replica_or_another_node_is_not_fenced, .loops = 2)
{
    arm();
    see(SERVER, HS_LEASE_ROLE_UNKNOWN);
    expect(HS_LEASE_HELD, "");
    see(_i == 0 ? SERVER : STRANGER, _i == 0 ? HS_LEASE_REPLICA : HS_LEASE_MASTER);
    advise(G0);
    expect(HS_LEASE_IDLE, "L");
}

TEST(a_grantor_that_has_ended_the_term_makes_the_holder_disarm)
{
    arm();
    answer(sent, SET(G0, G0), HS_LEASE_NO);
    expect(HS_LEASE_DISARMING, "sssss");
}

TEST(an_overdue_fence_ends_only_without_slots_or_with_agent_fence_no, .loops = 3)
{
    start();
    step((struct hs_lease_event){.type = HS_LEASE_EV_RESTORE, .left_ms = 3000});
    report((struct hs_lease_server){.role = HS_LEASE_MASTER,
                                    .fence = _i == 1 ? HS_LEASE_FENCE_NO : HS_LEASE_FENCE_READY,
                                    .has_no_slots = _i == 2});
    wait_ms(2999);
    expect(HS_LEASE_DISARMING, "EEEEE");
    wait_ms(LEASE_MS / 5);
    expect(_i == 0 ? HS_LEASE_DISARMING : HS_LEASE_IDLE, _i == 0 ? "E" : "L");
    ck_assert_uint_eq(hs_lease_holder_saved(h)->term, _i == 0 ? 0 : TERM);
}

TEST(new_rules_are_brought_to_the_holders_state)
{
    start();
    step((struct hs_lease_event){.type = HS_LEASE_EV_RULES});
    expect(HS_LEASE_IDLE, "L");
    arm();
    step((struct hs_lease_event){.type = HS_LEASE_EV_STOP});
    step((struct hs_lease_event){.type = HS_LEASE_EV_RULES});
    wait_ms(LEASE_MS - 1);
    ck_assert_ptr_null(strchr(done, 'E')); /* that would close the port early */
    expect(HS_LEASE_DISARMING, NULL);
    wait_ms(1);
    expect(HS_LEASE_DISARMING, "Esssss");
    step((struct hs_lease_event){.type = HS_LEASE_EV_RULES});
    expect(HS_LEASE_DISARMING, "E");
}

TEST(a_lease_of_missed_renewals_by_one_quorum_ends_the_term, .loops = 3)
{
    static const uint32_t sets[] = {SET(G0, G1) | SET(W0, W0), SET(G0, G0) | SET(W0, W1),
                                    SET(G0, G2) | SET(W0, W1)};
    arm();
    for (int i = 0; i < 6; i++) {
        expect(HS_LEASE_HELD, NULL);
        answer(sent, sets[_i], HS_LEASE_YES);
        wait_ms(LEASE_MS / 5);
    }
    expect(_i < 2 ? HS_LEASE_DISARMING : HS_LEASE_HELD, NULL);
}

TEST(lost_terms_are_taken_only_for_the_term_in_the_kernel)
{
    arm();
    step((struct hs_lease_event){.type = HS_LEASE_EV_STOP});
    uint32_t tag = out.v[0].term_tag;
    start();
    step((struct hs_lease_event){.type = HS_LEASE_EV_RESTORE, .left_ms = 3000, .term_tag = tag});
    see(SERVER, HS_LEASE_MASTER);
    expect(HS_LEASE_DISARMING, NULL);
    for (uint64_t term = TERM - 1; term <= TERM; term++) {
        struct hs_lease_reply r = {.verb = HS_LEASE_REPORT,
                                   .word = HS_LEASE_NO,
                                   .from = id(G0),
                                   .server = id(SERVER),
                                   .term = term,
                                   .terms = terms()};
        step((struct hs_lease_event){.type = HS_LEASE_EV_REPLY, .reply = &r});
        expect(HS_LEASE_DISARMING, term == TERM ? "sssss" : "");
    }
    answer(sent, SET(G0, G1), HS_LEASE_YES);
    expect(HS_LEASE_IDLE, "L");
}

TEST(every_cause_and_cover_has_its_own_words)
{
    for (enum hs_lease_cause a = 0; a < HS_LEASE_CAUSES; a++)
        for (enum hs_lease_cause b = 0; b < a; b++)
            ck_assert_str_ne(hs_lease_cause_text(a), hs_lease_cause_text(b));
    for (enum hs_lease_cover a = 0; a < HS_LEASE_COVERS; a++)
        for (enum hs_lease_cover b = 0; b < a; b++) {
            ck_assert_str_ne(hs_lease_cover_name(a), hs_lease_cover_name(b));
            ck_assert_str_ne(hs_lease_cover_text(a), hs_lease_cover_text(b));
        }
}

/* Agents and guards of different releases must agree on it. */
TEST(a_run_is_named_by_fnv_1a)
{
    ck_assert_uint_eq(hs_hash("a", 1), 0xaf63dc4c8601ec8cu);
}
