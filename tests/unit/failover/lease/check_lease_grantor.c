/* check_lease_grantor.c - the grantor's rules, at their boundaries. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"
#include "lease_fixture.h"

enum { MASTERS = HS_LEASE_PROMISES_MAX + 1 };

static struct hs_lease_grantor *g;
static struct hs_lease_reply reply;
static hs_mono now = {100000};
static int server = SERVER;

static void start(uint64_t seed)
{
    hs_free(g);
    g = hs_lease_grantor_init(hs_alloc(hs_lease_grantor_size(MASTERS)), MASTERS, seed, now);
}

static enum hs_lease_word ask(struct hs_lease_request q)
{
    struct hs_node_id self = id(W0);
    q.server = id(server);
    hs_lease_grantor_ask(g, &self, &q, now, &reply);
    return reply.word;
}

static enum hs_lease_word holder(enum hs_lease_verb verb, uint64_t term, uint64_t stamp)
{
    return ask((struct hs_lease_request){.verb = verb,
                                         .from = id(HOLDER),
                                         .term = term,
                                         .stamp = stamp,
                                         .fenced_ms = REOPEN_MS,
                                         .terms = terms()});
}

static enum hs_lease_word renew(void)
{
    holder(HS_LEASE_REPORT, TERM, 0);
    return holder(HS_LEASE_RENEW, TERM, reply.stamp);
}

static enum hs_lease_word guard(enum hs_lease_verb verb, int from, uint64_t run, uint64_t attempt)
{
    return ask((struct hs_lease_request){
        .verb = verb, .from = id(from), .term = TERM, .stamp = run, .number = attempt});
}

static enum hs_lease_word revoke(int from, uint64_t run, uint64_t attempt)
{
    guard(HS_LEASE_REVOKE, from, run, attempt);
    if (hs_lease_grantor_unsaved(g) != 0)
        hs_lease_grantor_saved(g, hs_lease_grantor_unsaved(g));
    return guard(HS_LEASE_REVOKE, from, run, attempt);
}

static void expire(void)
{
    start(1);
    ck_assert_int_eq(renew(), HS_LEASE_YES);
    now.ms += EXPIRY_MS;
}

TEST(a_promise_waits_for_the_expiry_and_then_for_the_disk)
{
    start(1);
    renew();
    now.ms += LEASE_MS / 2 - 1;
    ck_assert_int_eq(revoke(G0, 1, 1), HS_LEASE_NO);
    now.ms += EXPIRY_MS - LEASE_MS / 2;
    ck_assert_int_eq(revoke(G0, 1, 1), HS_LEASE_WAIT);
    ck_assert(hs_lease_grantor_is_needed(g, now));
    now.ms++;
    ck_assert(!hs_lease_grantor_is_needed(g, now));
    ck_assert_int_eq(guard(HS_LEASE_REVOKE, G0, 1, 1), HS_LEASE_WAIT);
    ck_assert_int_eq(revoke(G0, 1, 1), HS_LEASE_YES);
    ck_assert_int_eq(revoke(STRANGER, 1, 1), HS_LEASE_NO);
    ck_assert_int_eq(renew(), HS_LEASE_REVOKED);
    ck_assert_int_eq(holder(HS_LEASE_DISARM, TERM, 0), HS_LEASE_REVOKED);
}

TEST(a_renewal_needs_a_recent_stamp_of_this_process)
{
    start(1);
    holder(HS_LEASE_OFFER, TERM, 0);
    uint64_t stamp = reply.stamp;
    ck_assert_int_eq(holder(HS_LEASE_RENEW, TERM, stamp + 1), HS_LEASE_WAIT);
    ck_assert_int_eq(holder(HS_LEASE_RENEW, TERM, stamp - 1), HS_LEASE_WAIT);
    now.ms += 2 * LEASE_MS;
    ck_assert_int_eq(holder(HS_LEASE_RENEW, TERM, stamp), HS_LEASE_YES);
    struct hs_lease_armed lease;
    ck_assert(hs_lease_grantor_armed(g, 0, &lease));
    ck_assert_int_eq(lease.fenced_until, now.ms - 2 * LEASE_MS + REOPEN_MS);
    now.ms++;
    ck_assert_int_eq(holder(HS_LEASE_RENEW, TERM, stamp), HS_LEASE_WAIT);
    start(2);
    ck_assert_int_eq(holder(HS_LEASE_RENEW, TERM, reply.stamp), HS_LEASE_WAIT);
}

TEST(a_late_renewal_does_not_undo_a_disarm)
{
    expire();
    ck_assert_int_eq(holder(HS_LEASE_DISARM, TERM, 0), HS_LEASE_YES);
    ck_assert_int_eq(renew(), HS_LEASE_NO);
    ck_assert_int_eq(holder(HS_LEASE_OFFER, TERM, 0), HS_LEASE_WAIT);
    now.ms += EXPIRY_MS;
    ck_assert_int_eq(revoke(G0, 1, 1), HS_LEASE_NO);
}

TEST(a_higher_term_ends_the_promise, .loops = 2)
{
    struct hs_node_id master = id(SERVER);
    struct hs_lease_promise promises[HS_LEASE_PROMISES_MAX];
    expire();
    revoke(G0, 1, 1);
    if (_i == 0)
        hs_lease_grantor_report(g, &master, TERM + 1);
    else
        ck_assert_int_eq(holder(HS_LEASE_OFFER, TERM + 1, 0), HS_LEASE_YES);
    ck_assert_uint_eq(hs_lease_grantor_promises(g, promises), 0);
    ck_assert_uint_ne(hs_lease_grantor_unsaved(g), 0);
    ck_assert_int_eq(renew(), HS_LEASE_NO);
    ck_assert_int_eq(revoke(G0, 1, 1), HS_LEASE_NO);
    ck_assert_int_eq(holder(HS_LEASE_DISARM, TERM, 0), HS_LEASE_YES);
    ck_assert_int_eq(holder(HS_LEASE_OFFER, TERM, 0), HS_LEASE_NO);
    ck_assert_uint_eq(reply.term, TERM + 1);
}

TEST(a_promise_lasts_until_every_claim_is_released_in_order)
{
    expire();
    revoke(G0, 1, 2);
    revoke(G1, 1, 1);
    guard(HS_LEASE_RELEASE, G1, 1, 1);
    guard(HS_LEASE_RELEASE, G0, 1, 1); /* of an earlier attempt */
    guard(HS_LEASE_RELEASE, G0, 2, 9); /* of another process */
    guard(HS_LEASE_RELEASE, STRANGER, 1, 2);
    ck_assert_int_eq(renew(), HS_LEASE_REVOKED);
    guard(HS_LEASE_RELEASE, G0, 1, 2);
    now.ms += EXPIRY_MS;
    ck_assert_int_eq(revoke(G0, 1, 2), HS_LEASE_NO); /* it was overtaken by its release */
    ck_assert_int_eq(renew(), HS_LEASE_YES);
}

/* The guard's earlier process may have sent an order, or the grantor has forgotten the claims. */
TEST(a_promise_that_outlived_a_restart_ends_only_with_its_term, .loops = 2)
{
    struct hs_lease_promise promises[HS_LEASE_PROMISES_MAX];
    expire();
    revoke(G0, 1, 1);
    if (_i == 1) {
        ck_assert_uint_eq(hs_lease_grantor_promises(g, promises), 1);
        start(2);
        hs_lease_grantor_restore(g, &promises[0], now);
        hs_lease_grantor_restore(g, &promises[0], now);
        ck_assert_uint_eq(hs_lease_grantor_unsaved(g), 0);
        ck_assert_int_eq(holder(HS_LEASE_OFFER, TERM, 0), HS_LEASE_WAIT);
        ck_assert_int_eq(renew(), HS_LEASE_REVOKED);
        now.ms += EXPIRY_MS;
    }
    ck_assert_int_eq(revoke(G0, 2, 1), HS_LEASE_YES);
    guard(HS_LEASE_RELEASE, G0, 2, 1);
    now.ms += INT64_C(365) * 86400 * 1000;
    ck_assert_int_eq(renew(), HS_LEASE_REVOKED);
    ck_assert_int_eq(holder(HS_LEASE_OFFER, TERM + 1, 0), HS_LEASE_YES);
}

TEST(full_tables_refuse_until_records_time_out)
{
    start(1);
    for (server = 0; server <= MASTERS; server++)
        ck_assert_int_eq(renew(), server < MASTERS ? HS_LEASE_YES : HS_LEASE_NO);
    hs_lease_grantor_restore(g, &(struct hs_lease_promise){id(MASTERS), TERM, 1}, now);
    now.ms += EXPIRY_MS;
    for (server = 0; server < MASTERS; server++)
        ck_assert_int_eq(revoke(G0, 1, 1),
                         server < HS_LEASE_PROMISES_MAX ? HS_LEASE_YES : HS_LEASE_NO);
    hs_lease_grantor_restore(g, &(struct hs_lease_promise){id(MASTERS), TERM, 1}, now);
    now.ms += REOPEN_MS;
    ck_assert_int_eq(renew(), HS_LEASE_YES);
    ck_assert_uint_eq(hs_lease_grantor_n(g), MASTERS);
    struct hs_lease_promise kept[HS_LEASE_PROMISES_MAX];
    for (int i = 0; i < HS_LEASE_PROMISES_MAX; i++, now.ms += 1000)
        renew();
    ck_assert_uint_eq(hs_lease_grantor_promises(g, kept), HS_LEASE_PROMISES_MAX / 2);
}
