/* budget.c - decides when this node announces a change of its tags, its drain or its instances.
 *
 * Every member pays for each such change, so fleet-change-rate limits them. The node's own answers
 * show a change at once. Its record has the announced state, which lags while the node is over its
 * budget. A refutation or a leave repeats the announced state, and neither waits nor costs.
 */
#include "overlay/overlay.h"

enum {
    BURST_MS = 60000,   /* the node may spend this much time's budget at once */
    WAIT_MS_MAX = 8000, /* unless one record takes longer; answers are complete within 10 s */
    CALM_MS = 5000,     /* within the budget, after which the node is no longer throttled */
    RECORD_COPIES = 3,  /* a member receives a record from half of its neighbours */
    FRAME_BYTES = 2048, /* the frames around those copies, and the request for definitions */
};

bool hs_core_is_over_budget(const struct hs_core *c, hs_mono now)
{
    return c->mesh.budget.paid_at - now.ms > BURST_MS;
}

const char *hs_core_announced(const struct hs_core *c)
{
    return c->mesh.announced.instances.services;
}

static void note_announced(struct hs_core *c)
{
    c->mesh.budget.is_unpaid = true;
    core_tags_restamp(c);
}

static void announce_all(struct hs_core *c)
{
    struct announced *a = &c->mesh.announced;

    a->tags_size = core_tags_size(c, SELF);
    memcpy(a->tags, core_tags_of(c, SELF), a->tags_size);
    a->is_drained = core_services_of(c, SELF)->is_drained;
    a->instances = c->mesh.instances;
    c->mesh.budget.waits_since = NEVER;
    note_announced(c);
}

static void set_throttled(struct hs_core *c, bool is_throttled)
{
    if (c->own.is_throttled == is_throttled)
        return;
    c->own.is_throttled = is_throttled;
    c->mesh.is_own_due = true;
    core_node_changed(c, SELF);
    core_note(c, is_throttled ? HS_NOTE_THROTTLED : HS_NOTE_UNTHROTTLED, SELF, HS_NIL,
              c->conf.change_rate);
}

/* Announces this node's current state, or only its withdrawals: a drain, and the loss of whatever
 * `remaining` lacks. `remaining` may be NULL. A series of additions ends by itself, so it starts no
 * throttling. */
void core_budget_change(struct hs_core *c, bool only_adds, const struct own_instances *remaining)
{
    struct announced *a = &c->mesh.announced;
    bool drains = core_services_of(c, SELF)->is_drained && !a->is_drained;

    if (!hs_core_is_over_budget(c, c->now.mono) || (only_adds && !c->own.is_throttled)) {
        announce_all(c);
        return;
    }
    COUNT(c, changes_delayed);
    set_throttled(c, true);
    c->mesh.budget.waits_since = sooner(c->mesh.budget.waits_since, c->now.mono.ms);
    a->is_drained = a->is_drained || drains;
    if (remaining != NULL)
        a->instances = *remaining;
    if (drains || remaining != NULL)
        note_announced(c);
}

/* Call after each new record. The debt is limited, because withdrawals cannot be refused. */
void core_budget_charge(struct hs_core *c)
{
    struct budget *b = &c->mesh.budget;
    const struct own_instances *in = &c->mesh.announced.instances;
    int64_t now = c->now.mono.ms;

    if (!b->is_unpaid || c->conf.change_rate == 0)
        return;
    int64_t bytes = FRAME_BYTES + RECORD_COPIES * (int64_t)c->mesh.own_len +
                    (in->hash != b->paid_hash ? in->definitions_bytes : 0);
    int64_t cost_ms = bytes * 1000 / c->conf.change_rate;

    b->is_unpaid = false;
    b->paid_hash = in->hash;
    b->wait_max_ms = later(cost_ms, WAIT_MS_MAX);
    b->paid_at = sooner(later(b->paid_at, now) + cost_ms, now + BURST_MS + b->wait_max_ms);
}

/* A new rate starts with a whole burst. */
void core_budget_reset(struct hs_core *c)
{
    c->mesh.budget.paid_at = c->now.mono.ms;
}

int64_t core_budget_tick_at(const struct hs_core *c)
{
    const struct budget *b = &c->mesh.budget;

    if (b->waits_since != NEVER)
        return sooner(b->paid_at - BURST_MS, b->waits_since + b->wait_max_ms);
    return c->own.is_throttled ? b->paid_at - BURST_MS + CALM_MS : NEVER;
}

void core_budget_tick(struct hs_core *c)
{
    if (c->now.mono.ms < core_budget_tick_at(c))
        return;
    if (c->mesh.budget.waits_since != NEVER)
        announce_all(c);
    else
        set_throttled(c, false);
}
