/* check_core_tree_losses.c - the reports of lost messages, when many streams have a loss. */
/* test: group=compute jobs=quick,asan-nightly */
#include "tree_steps.h"

enum { NAMED_MAX = 64, MERGED_MS = 1000, STREAMS = NAMED_MAX + 10 };

struct warnings {
    int64_t n, messages_n;
};

static void add_reports(struct warnings *r)
{
    for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++) {
        if (a->type == HS_ACT_NOTE && a->note.what == HS_NOTE_MISSED) {
            r->n++;
            r->messages_n += a->note.number;
        }
    }
}

static struct warnings reports_within(int64_t ms)
{
    struct warnings r = {0};

    for (; ms > 0; ms -= 10) {
        solo_tick(&s, 10);
        add_reports(&r);
    }
    return r;
}

static void lose_two(uint64_t key)
{
    struct stream *lossy = tree_stream_find(tree(), key);

    tree_stream_skip(s.core, lossy, lossy->next + 2);
}

static void lose_in_all_streams(void)
{
    setup();
    for (uint64_t key = 1; key <= STREAMS; key++)
        announces(0, (struct hs_announcement){.key = key}, 0);
    for (uint64_t key = 1; key <= STREAMS; key++)
        lose_two(key);
    struct warnings r = reports_within(200);

    ck_assert_int_eq(r.n, NAMED_MAX + 1);
    ck_assert_int_eq(r.messages_n, 2 * STREAMS);
}

TEST(further_losses_share_one_report_per_second)
{
    lose_two(1);
    lose_two(2);
    ck_assert_int_eq(reports_within(MERGED_MS - 200).n, 0);
    struct warnings r = reports_within(400);

    ck_assert(r.n == 1 && r.messages_n == 4);
}

TEST(a_shared_report_precedes_the_next_message_of_its_streams)
{
    struct warnings r = {0};

    lose_two(1);
    ck_assert(is_run_delivered(from_peer(0), (struct hs_run){.key = 2, .first = 2}, zeros, 1));
    add_reports(&r);
    ck_assert_int_eq(r.n, 0);
    ck_assert(is_run_delivered(from_peer(0), (struct hs_run){.key = 1, .first = 4}, zeros, 1));
    ck_assert(s.acts.v[0].type == HS_ACT_NOTE && s.acts.v[0].note.number == 2);
}

TEST(a_later_loss_has_its_own_report_again)
{
    pass_calm_ms(RETENTION_MS);
    lose_two(1);
    lose_two(2);
    ck_assert_int_eq(reports_within(200).n, 2);
}

FIXTURE(.setup = lose_in_all_streams, .teardown = teardown);
