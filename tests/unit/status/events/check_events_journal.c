/* The journal keeps its last events whole, whatever their lengths. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "events_int.h"
#include "hs_test.h"

#include <string.h>

static const struct {
    size_t shortest, longest;
} lengths[] = {
    {0, 0}, {0, HS_EVENTS_TEXT_MAX - 1}, {HS_EVENTS_TEXT_MAX - 1, HS_EVENTS_TEXT_MAX - 1}};

static const char *text_of(uint64_t n, int row)
{
    static char text[HS_EVENTS_TEXT_MAX];
    size_t spread = lengths[row].longest - lengths[row].shortest + 1;
    size_t len = lengths[row].shortest + n * 7919 % spread;
    memset(text, 'a' + (int)(n % 26), len);
    text[len] = '\0';
    return text;
}

TEST(the_oldest_event_is_whole_after_every_new_one, .loops = ROWS(lengths))
{
    struct hs_events *w = hs_events_create(&(struct hs_events_conf){.nodes_max = 1});
    uint64_t first = hs_events_first(w), wrong = 0;
    for (uint64_t n = 1; n <= 5 * (uint64_t)HS_JOURNAL_MAX; n++) {
        struct hs_events_entry e;
        uint64_t seq = first, lost = 0;
        hs_events_tell(w, HS_EVENTS_NODE, text_of(n, _i));
        wrong += !hs_events_next(w, &seq, &e, &lost) || e.seq != first + lost + 1 ||
                 lost != (n > HS_JOURNAL_MAX ? n - HS_JOURNAL_MAX : 0) ||
                 strcmp(e.text, text_of(lost + 1, _i)) != 0;
    }
    ck_assert_uint_eq(wrong, 0);
    hs_events_destroy(w);
}
