/* repeats.c - skips repeated failure reports.
 *
 * A sender lists all its suspects in every heartbeat. Report timestamps have a resolution of one
 * span (reports.c), so applying the same list twice within a span usually changes nothing. The core
 * keeps a hash of each sender's last list, and skips an identical list for at most one span.
 */
#include "cluster/calls.h"

void core_repeats_refresh(struct hs_core *c)
{
    struct quorum_terms *t = &c->parsing.terms;

    if (t->size == c->state.size && t->node_timeout_ms == c->conf.node_timeout_ms &&
        t->self_votes == is_voter(c, SELF))
        return;
    /* A compound literal would leave the padding undefined for hs_core_check_same(). */
    t->size = c->state.size;
    t->node_timeout_ms = c->conf.node_timeout_ms;
    t->self_votes = is_voter(c, SELF);
    core_repeats_void(c);
}

/* Includes whether the sender's reports count: if not, the same list withdraws its reports. */
static uint64_t list_hash(const struct hs_core *c, uint16_t sender, const struct hs_parsed *p)
{
    return p->suspects_hash + is_reporter(c, sender);
}

bool core_is_repeat(const struct hs_core *c, uint16_t sender, const struct hs_parsed *p)
{
    const struct repeat *r = &c->parsing.repeats[sender];

    return c->now.mono.ms < r->until && r->context == c->parsing.context &&
           r->suspects_hash == list_hash(c, sender, p);
}

struct repeat core_repeat_begin(const struct hs_core *c, uint16_t sender, const struct hs_parsed *p)
{
    int64_t until = (c->now.mono.ms / core_span_ms(c) + 1) * core_span_ms(c);

    if (c->now.mono.ms < c->pause.pfail_after) /* the quorum check resumes at that time */
        until = sooner(until, c->pause.pfail_after);
    return (struct repeat){
        .suspects_hash = list_hash(c, sender, p), .until = until, .context = c->parsing.context};
}

/* Expires the record when core_is_long_failed() becomes true, so that FAIL is then resent. */
void core_repeat_limit(const struct hs_core *c, struct repeat *r, uint16_t suspect)
{
    const struct past *past = past_of(c, suspect);

    if (has_flag(c, suspect, HS_NODE_FAIL) && c->hot[suspect].pong_received <= past->fail_at) {
        int64_t since = later(past->fail_at, past->reported_healthy_at);
        r->until = sooner(r->until, since + c->conf.node_timeout_ms);
    }
}
