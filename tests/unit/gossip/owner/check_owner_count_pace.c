/* Counts that are polled without a pause stay within one budget, for any number of pollers. */
/* test: group=compute jobs=quick,asan */
#include "hs_test.h"

#include "count_pace.h"

enum { MEMBERS = 5000, STEP_MS = 10, RUN_MS = 120000 };

static const struct {
    uint32_t pollers_n, rate_min, rate_max; /* of the whole fleet, per second */
} fleets[] = {{1, 9, 11}, {10, 90, 110}, {1000, 400, 600}, {MEMBERS, 400, 700}};

/* All pollers see the same asks and have the same state, so one pace stands for them all. */
TEST(polling_keeps_to_the_budget, .loops = ROWS(fleets))
{
    static struct count_pace p;
    uint64_t counts_n = 0;
    for (int64_t ms = 1; ms < 2 * RUN_MS; ms += STEP_MS) {
        if (!count_pace_allows(&p, (hs_mono){ms}))
            continue;
        count_pace_charge(&p, (hs_mono){ms}, MEMBERS);
        for (uint64_t i = 0; i < fleets[_i].pollers_n; i++)
            count_pace_note_asker(&p, (hs_mono){ms}, hs_wire_mix(1, i));
        counts_n += ms >= RUN_MS ? fleets[_i].pollers_n : 0;
    }
    ck_assert_uint_ge(counts_n / (RUN_MS / 1000), fleets[_i].rate_min);
    ck_assert_uint_le(counts_n / (RUN_MS / 1000), fleets[_i].rate_max);
}

TEST(a_few_counts_never_wait)
{
    static struct count_pace p;
    for (int i = 0; i < 10; i++) {
        ck_assert(count_pace_allows(&p, (hs_mono){1}));
        count_pace_charge(&p, (hs_mono){1}, MEMBERS);
    }
}
