/* check_lease_io_lease_text.c - lease messages survive their text form, and bad text is refused. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/channel.h"

#include <string.h>

#define A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

static void fill(struct hs_lease_terms *t)
{
    t->lease_ms = HS_LEASE_MS_MAX;
    t->reopen_ms = UINT32_MAX;
    t->guards_n = HS_LEASE_GUARDS_MAX;
    t->witnesses_n = HS_LEASE_WITNESSES_MAX;
    for (int i = 0; i < HS_LEASE_GRANTORS_MAX; i++)
        memset(t->grantors[i].hex, 'a' + i, HS_ID_LEN);
}

TEST(the_longest_request_keeps_every_field)
{
    char text[HS_CHANNEL_TEXT_LEN];
    struct hs_lease_request got,
        q = {
            .verb = HS_LEASE_RELEASE,
            .is_for_witness = true,
            .from = {A},
            .term = INT64_MAX,
            .number = UINT64_MAX,
            .stamp = UINT64_MAX - 1,
            .fenced_ms = UINT32_MAX,
            .has_restarted = true,
            .is_leaving = true,
            .state = {HS_LEASE_REPLICA, HS_LEASE_EXITING, UINT64_MAX - 2, HS_LEASE_FENCE_BROKEN,
                      true, HS_LEASE_FLAW_REPLICA, false},
        };
    memset(q.server.hex, 'b', HS_ID_LEN);
    fill(&q.terms);
    ck_assert(hs_channel_get_request(hs_channel_put_request(&q, text), &got));
    ck_assert(got.verb == q.verb && got.is_for_witness && got.is_leaving);
    ck_assert(got.term == q.term && got.number == q.number && got.stamp == q.stamp);
    ck_assert(got.has_restarted);
    ck_assert(got.fenced_ms == q.fenced_ms && got.state.run == q.state.run);
    ck_assert(got.state.role == q.state.role && got.state.process == q.state.process);
    ck_assert(got.state.fence == q.state.fence && got.state.has_unix_socket);
    ck_assert(got.state.flaw == q.state.flaw);
    ck_assert_mem_eq(&got.from, &q.from, HS_ID_LEN);
    ck_assert_mem_eq(&got.server, &q.server, HS_ID_LEN);
    ck_assert_mem_eq(&got.terms, &q.terms, sizeof(q.terms));
}

/* The text is the protocol between releases. */
TEST(a_reply_has_a_fixed_text_and_may_gain_fields)
{
    static const char line[] =
        "lease renew witness " A " - 7 8 9 1 500 30000 1 0 " A " revoked 1 40000 1 1";
    static const char longer[] =
        "lease renew witness " A " - 7 8 9 1 500 30000 1 0 " A " revoked 1 40000 1 1 5";
    char text[HS_CHANNEL_TEXT_LEN];
    struct hs_lease_reply r;
    ck_assert(hs_channel_get_reply((struct hs_arg){longer, strlen(longer)}, &r));
    ck_assert(r.verb == HS_LEASE_RENEW && r.is_from_witness && r.word == HS_LEASE_REVOKED);
    ck_assert(r.term == 7 && r.number == 8 && r.stamp == 9 && r.is_leaving);
    ck_assert(r.source_port == 40000 && r.is_cut_off && r.is_unreplaced);
    ck_assert_str_eq(hs_channel_put_reply(&r, text).p, line);
}

/* A stored lease of 1.2.1 has no flaw, and a later release may know more flaws. */
TEST(a_missing_or_unknown_flaw_reads_as_none, .loops = 2)
{
    static const char line[] =
        "lease report guard " A " - 7 0 0 0 0 0 0 0 0 master running 5 broken 1 99";
    struct hs_lease_request q;
    ck_assert(hs_channel_get_request((struct hs_arg){line, strlen(line) - 3 * (size_t)_i}, &q));
    ck_assert(q.state.fence == HS_LEASE_FENCE_BROKEN && q.state.flaw == HS_LEASE_FLAW_NONE);
}

static const char *const invalid[] = {
    "",
    "meet " A " - - 0 0 -",
    "lease renew guard " A " - 7 8 9 0 0 0 0 0",
    "lease renew guard " A " - 7 8 9 0 0 0 0 0 perhaps",
    "lease steal guard " A " - 7 8 9 0 0 0 0 0 yes",
    "lease renew guard abc - 7 8 9 0 0 0 0 0 yes",
    "lease renew guard " A " - -7 8 9 0 0 0 0 0 yes",
    "lease renew guard " A " - 7 18446744073709551616 9 0 0 0 0 0 yes",
    "lease renew guard " A " - 7 8 9 2 0 0 0 0 yes",
    "lease renew guard " A " - 7 8 9 0 10001 0 0 0 yes",
    "lease renew guard " A " - 7 8 9 0 0 0 18 0 - - - - - - - - - - - - - - - - - - yes",
    "lease renew guard " A " - 7 8 9 0 0 0 0 5 - - - - - yes",
};

TEST(invalid_text_is_refused, .loops = ROWS(invalid))
{
    struct hs_lease_reply r;
    ck_assert(!hs_channel_get_reply((struct hs_arg){invalid[_i], strlen(invalid[_i])}, &r));
}
