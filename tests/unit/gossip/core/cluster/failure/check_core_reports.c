/* Failure reports of more nodes than a square of them holds, beside a model of them. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

/* As many suspects as there are rows: two squares of them, and four of accusers. */
enum { N = 200, SUSPECTS = N / 2 + 1 };

static struct solo s;

static void setup(void)
{
    struct hs_topo *boot = solo_voters(N);

    solo_init(&s);
    s.opts = (struct hs_core_opts){
        .nodes_max = N, .links_max = 2 * N, .connects_max = 20 * N, .seed = 7};
    s.conf.node_timeout_ms = 15000;
    solo_start(&s, boot);
    s.core->out = &s.acts;
}

static void teardown(void)
{
    solo_fini(&s);
}

/* Whom it accuses among the first ones; nobody itself. */
static bool accuses(uint32_t by, uint32_t about)
{
    return by != about && (by * 7 + about * 13) % 5 < 2;
}

static uint32_t accusers_of(uint32_t about, uint32_t from)
{
    uint32_t n = 0;

    for (uint32_t by = from; by < N; by++)
        n += accuses(by, about);
    return n;
}

static void accuse_all(void)
{
    for (uint16_t by = N - 1; by >= 1; by--) {
        for (uint16_t about = 1; about <= SUSPECTS; about++)
            if (accuses(by, about))
                ck_assert(core_report_add(s.core, about, by));
    }
    hs_core_check(s.core);
}

TEST(every_accuser_counts_for_whom_it_accuses)
{
    struct hs_accuser told[N];

    accuse_all();
    for (uint16_t about = 1; about <= SUSPECTS; about++) {
        struct hs_node_id id = s.core->hot[about].id;
        uint32_t n = accusers_of(about, 1);
        ck_assert_uint_eq(core_report_count(s.core, about), n);
        ck_assert_uint_eq(hs_core_accusers(s.core, &id, s.now, told, N), n);
        for (uint32_t k = 0; k < n; k++)
            ck_assert(accuses(core_index_find(s.core, told[k].id.hex), about));
    }
    for (uint16_t by = 1; by < N; by++)
        for (uint16_t about = 1; about <= SUSPECTS; about++)
            ck_assert_int_eq(core_report_drop(s.core, about, by), accuses(by, about));
    hs_core_check(s.core);
}

/* Spans of time are numbered; 149 days after its host's start with a node timeout of 100 ms, and
 * four years with one of 1 s, there are more than 32 bits have. */
TEST(the_numbers_of_spans_may_come_round)
{
    const int64_t span_ms = 15000 / 32;
    const uint64_t spans[] = {UINT64_C(255) * 128 * 131072, UINT64_C(1) << 32};

    for (int k = 0; k < 2; k++) {
        s.core->now.mono.ms = (int64_t)spans[k] * span_ms - 1;
        ck_assert(core_report_add(s.core, 5, 2));
        ck_assert_uint_eq(core_report_count(s.core, 5), 1);
        s.core->now.mono.ms++;
        core_report_drop(s.core, 5, 2);
        ck_assert(core_report_add(s.core, 5, 2));
        ck_assert_uint_eq(core_report_count(s.core, 5), 1);
        hs_core_check(s.core);
        core_report_drop(s.core, 5, 2);
    }
}

TEST(a_view_names_the_first_accusers_and_since_when)
{
    core_report_add(s.core, 5, 2);
    s.core->now.mono.ms += 3000;
    for (uint16_t by = 3; by < 3 + HS_TOPO_ACCUSERS; by++)
        core_report_add(s.core, 5, by == 5 ? 9 : by);
    struct hs_topo *t = solo_view(&s);
    const struct hs_topo_node *n = &t->nodes[5];
    ck_assert_uint_eq(n->reports_n, HS_TOPO_ACCUSERS + 1);
    ck_assert_uint_eq(n->accusers_n, HS_TOPO_ACCUSERS);
    ck_assert_uint_eq(n->accusers[0].node, 2);
    ck_assert_uint_eq(n->accusers[0].for_s, 3);
    ck_assert_uint_eq(n->accusers[1].node, 3);
    ck_assert_uint_eq(n->accusers[1].for_s, 0);
    ck_assert_uint_eq(t->nodes[6].accusers_n, 0);
    hs_topo_destroy(t);
}

TEST(whose_verdict_was_heard_is_named_until_it_leaves)
{
    core_mark_fail(s.core, 5, 3, 0);
    core_mark_fail(s.core, 6, NIL16, 0);
    struct hs_topo *t = solo_view(&s);
    ck_assert_uint_eq(t->nodes[5].accusers_n, 1);
    ck_assert_uint_eq(t->nodes[5].accusers[0].node, 3);
    ck_assert_uint_eq(t->nodes[6].accusers_n, 0);
    hs_topo_destroy(t);
    core_node_remove(s.core, 3);
    t = solo_view(&s);
    ck_assert_uint_eq(t->nodes[4].accusers_n, 0); /* it has moved up */
    hs_topo_destroy(t);
}

/* The suspects leave with their rows, and the next ones get them, with the same accusers. */
TEST(a_row_begins_without_the_reports_of_its_last_suspect)
{
    accuse_all();
    for (uint16_t about = 1; about <= SUSPECTS; about++)
        core_node_remove(s.core, about);
    hs_core_check(s.core);
    for (uint16_t about = SUSPECTS + 1; about < N - 1; about++) {
        ck_assert(core_report_add(s.core, about, N - 1));
        ck_assert_uint_eq(core_report_count(s.core, about), 1);
    }
    hs_core_check(s.core);
}

TEST(an_accuser_that_left_is_not_taken_for_the_next_one)
{
    struct hs_accuser told[N];
    struct hs_node_id about = s.core->hot[4].id, by[2] = {s.core->hot[2].id, s.core->hot[3].id};

    core_report_add(s.core, 5, 1);
    core_report_add(s.core, 4, 1);
    core_report_add(s.core, 4, 2);
    core_node_remove(s.core, 1);
    core_report_add(s.core, 4, 3);
    ck_assert_uint_eq(hs_core_accusers(s.core, &about, s.now, told, N), 2);
    ck_assert_mem_eq(&told[0].id, &by[1], sizeof(about)); /* it has the free number, */
    ck_assert_mem_eq(&told[1].id, &by[0], sizeof(about));
    ck_assert_uint_eq(core_report_count(s.core, 5), 0); /* and not what that one said */
}

/* Whoever speaks of a suspect gives its row back when the reports in it are too old, or
 * those who accuse others for the first time might find none. */
TEST(rows_come_back_from_accusers_that_fell_silent)
{
    for (uint16_t about = 2; about <= N / 2 + 2; about++)
        ck_assert(core_report_add(s.core, about, 1)); /* all rows there are */
    ck_assert(!core_report_add(s.core, N - 1, 2));
    s.core->now.mono.ms += 3 * (int64_t)s.conf.node_timeout_ms;
    for (uint16_t about = 2; about <= N / 2 + 2; about++)
        ck_assert(!core_report_drop(s.core, about, N - 2));
    ck_assert(core_report_add(s.core, N - 1, 2));
}

FIXTURE(.setup = setup, .teardown = teardown);
