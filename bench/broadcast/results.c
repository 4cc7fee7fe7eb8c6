/* results.c - checks the results of HEARSAY ASK against the tool's own subscribers. */
#include "broadcast.h"

static struct hs_reply field(struct hs_reply map, const char *name)
{
    for (struct hs_reply key, value; hs_reply_shift(&map, &key) && hs_reply_shift(&map, &value);)
        if (hs_reply_equals(&key, name))
            return value;
    return (struct hs_reply){.type = HS_REPLY_NIL, .number = -1};
}

/* A member has at most one subscriber, so a missing member hides at most one. */
bool results_check(struct broadcast *b, const struct session *s, struct hs_reply reply)
{
    int64_t members_n = field(reply, "members").number, missing_n = field(reply, "missing").number;
    int64_t subscribers_n = field(reply, "subscribers").number;
    int64_t hidden_n = missing_n + hs_max(b->members_n - members_n, 0);

    if (field(reply, "missing").type != HS_REPLY_ARRAY)
        return false;
    histogram_record(&b->totals.confirmation, (uint64_t)(b->heard_ns - tally_oldest_ns(&s->tally)));
    b->totals.incomplete += missing_n > 0;
    b->totals.miscounted += field(reply, "confirmed").number + missing_n != members_n ||
                            subscribers_n > b->subscribers_n ||
                            subscribers_n + hidden_n < b->sessions_n[SESSION_SUBSCRIBED];
    return true;
}
