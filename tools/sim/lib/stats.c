/* stats.c - how long things took, and the curves.
 *
 * The cluster as a whole is looked at in fixed spans of virtual time; when all was well
 * again is known to one span.
 */
#include "sim_int.h"

static void note_replacement(struct hs_sim *s, uint32_t winner)
{
    uint32_t shard = races_shard(s, &view_of(s, winner)->nodes[0]) - 1;

    if (shard < s->n && s->nodes[shard].replaced_at == 0)
        s->nodes[shard].replaced_at = s->now;
}

void stats_note(struct hs_sim *s, uint32_t i, const struct hs_action *a)
{
    struct hs_sim_result *r = &s->r;

    if (a->note.what == HS_NOTE_NODE_ADDED || a->note.what == HS_NOTE_MEMBER_LEFT ||
        a->note.what == HS_NOTE_FAIL)
        r->last_news_ms = s->now / MS;
    switch ((enum hs_note)a->note.what) {
    case HS_NOTE_PFAIL:
        r->suspicions++;
        break;
    case HS_NOTE_FAIL:
        r->verdicts++;
        s->verdict_at = s->now;
        if (r->fault_ms >= 0 && r->first_fail_ms < 0)
            r->first_fail_ms = s->now / MS;
        break;
    case HS_NOTE_STATE_OK:
        s->nodes[i].ok = true;
        break;
    case HS_NOTE_STATE_FAIL:
        s->nodes[i].ok = false;
        break;
    case HS_NOTE_MF_STARTED:
        s->nodes[i].store.paused_until = s->now + a->note.number * MS;
        break;
    case HS_NOTE_ROLE_MASTER:
    case HS_NOTE_ROLE_REPLICA:
        winners_note(s, i, a);
        break;
    case HS_NOTE_EPOCH_COLLISION:
    case HS_NOTE_EPOCH_BUMPED:
        races_epoch_taken(s, i);
        break;
    case HS_NOTE_ELECTION_WON:
        races_election_won(s, i);
        note_replacement(s, i);
        r->elections_won++;
        r->last_won_ms = s->now / MS;
        r->all_ok_ms = -1;
        break;
    default:
        break;
    }
}

void hs_sim_forget_faults(struct hs_sim *s)
{
    struct hs_sim_result *r = &s->r;

    r->fault_ms = r->first_fail_ms = r->all_fail_ms = r->last_won_ms = r->all_ok_ms = -1;
    r->elections_won = r->false_fails = r->links_peak = 0;
}

static bool any_killed(const struct hs_sim *s)
{
    return memchr(s->killed, 1, s->n) != NULL;
}

static void milestones(struct hs_sim *s, const struct hs_sim_sample *p)
{
    struct hs_sim_result *r = &s->r;

    if (r->joined_ms < 0 && s->join == JOIN_DONE && p->agree && p->ok == p->running)
        r->joined_ms = p->at_ms;
    if (r->fault_ms < 0)
        return;
    if (r->all_fail_ms < 0 && any_killed(s) && view_all_fail(s, s->killed)) {
        int64_t last_ms = s->verdict_at / MS;
        r->all_fail_ms = last_ms > r->fault_ms ? last_ms : r->fault_ms;
    }
    if (r->all_ok_ms < 0 && r->all_fail_ms >= 0 && p->ok == p->running && p->agree)
        r->all_ok_ms = p->at_ms;
}

/* The curve is kept whole: when it is full, every second sample goes and the
 * spans double. */
static struct hs_sim_sample *next_sample(struct hs_sim *s)
{
    if (s->r.samples_n == s->samples_max) {
        for (uint32_t k = 0; k < s->samples_max / 2; k++) {
            struct hs_sim_sample a = s->samples[2 * k], b = s->samples[2 * k + 1];
            b.messages += a.messages;
            b.bytes += a.bytes;
            b.suspicions += a.suspicions;
            b.verdicts += a.verdicts;
            s->samples[k] = b;
        }
        s->r.samples_n = s->samples_max / 2;
        s->sample_us *= 2;
    }
    return &s->samples[s->r.samples_n++];
}

void stats_sample(struct hs_sim *s)
{
    struct hs_sim_sample *p = next_sample(s);

    *p = (struct hs_sim_sample){.at_ms = s->now / MS,
                                .messages = s->r.messages - s->seen.messages,
                                .bytes = s->r.bytes - s->seen.bytes,
                                .suspicions = s->r.suspicions - s->seen.suspicions,
                                .verdicts = s->r.verdicts - s->seen.verdicts};
    s->seen = s->r;
    s->r.links_n = s->r.links_max = 0;
    for (uint32_t i = 0; i < s->n; i++) {
        s->r.links_n += s->nodes[i].ends_n;
        if (s->nodes[i].ends_n > s->r.links_max)
            s->r.links_max = s->nodes[i].ends_n;
        p->running += s->nodes[i].running;
        p->ok += s->nodes[i].running && s->nodes[i].ok;
    }
    steadiness_sample(s);
    s->r.changes = spread_of(s, false);
    s->r.joins = spread_of(s, true);
    if (s->opts.reap_after_ms != 0)
        return; /* the milestones are about slots */
    p->agree = view_agree(s);
    milestones(s, p);
}

const struct hs_sim_result *hs_sim_result(const struct hs_sim *s)
{
    return &s->r;
}
