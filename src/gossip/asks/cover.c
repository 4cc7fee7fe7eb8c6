/* cover.c - compares the answers to a count's ask with the present member list (counts.h). */
#include "asks_int.h"

/* A member in a planned restart is `ok`, but its subscribers have ended with its process. */
static bool may_have_subscribers(const struct hs_ask_member *m)
{
    return m->presence == HS_PRESENCE_UP && !m->is_doubted && !m->is_restarting;
}

static void add_member(struct hs_count_cover *cover, const struct tally *t,
                       const struct hs_ask_member *m)
{
    uint32_t place = audience_find(t, hs_wire_id_hash(0, m->id.hex));
    bool is_listed =
        place != HS_NIL && audience_at(t->audience, place)->member.process == m->process;

    if (is_listed && (t->outcomes.p[place] & OUTCOME_CONFIRMED) != 0)
        cover->subscribers_n += tally_progress(t, place)->subscribers_n;
    else if (m->lacks_asks)
        cover->foreign_n++;
    else if (is_listed && (t->outcomes.p[place] & OUTCOME_REASON) != HS_MISSING_FAILED)
        cover->silent_n++;
    else
        cover->new_n++;
}

struct hs_count_cover cover_of(const struct hs_asks *a, const struct tally *t)
{
    struct hs_count_cover cover = {0};
    const char *name;

    for (hs_ix ix = 0, end = hs_core_members_end(a->conf.core); ix < end; ix++) {
        struct hs_ask_member m = hs_core_member_at(a->conf.core, ix, &name);
        if (may_have_subscribers(&m))
            add_member(&cover, t, &m);
    }
    return cover;
}
