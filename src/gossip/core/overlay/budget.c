/* budget.c - decides when this node announces a change of its tags, its drain or its instances.
 *
 * Every member pays for each such change, so fleet-change-rate limits them. The node's own answers
 * show a change at once. Its record has the announced state, which lags while the node is over its
 * budget. A refutation or a leave repeats the announced state, and neither waits nor costs. A
 * new name or zone costs, but goes with the next record.
 */
#include "overlay/overlay.h"

enum {
    BURST_MS = 60000,          /* the burst equals the budget of this period */
    WAIT_MS_MAX = 6000,        /* longest delay of a change, unless one record costs more time */
    CALM_MS = 5000,            /* throttling ends after this time within the budget */
    PROMPT_RECORDS = 3,        /* that a node may write without a pause */
    SPACING_MS = 300,          /* between its further records, which a series of changes shares */
    SPACING_MS_PER_MEMBER = 2, /* within the burst; a record costs a small fleet little */
    CHARGE_SPACING_MS = 40,    /* changes that are closer together count as one change */
    RECORD_COPIES = 3,         /* a member receives a record from half of its neighbours */
    FRAME_BYTES = 2048,        /* the frames around those copies, and the request for definitions */
    SHORT_LIFE_BYTES = 8192,   /* charge per short-lived instance; throttles a busy loop early */
};

enum hs_budget hs_core_budget(const struct hs_core *c, hs_mono now)
{
    if (c->mesh.budget.paid_at - now.ms <= BURST_MS)
        return HS_BUDGET_LEFT;
    return c->own.is_throttled ? HS_BUDGET_THROTTLED : HS_BUDGET_USED_UP;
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
    c->mesh.budget.paced_at = 0; /* a new spacing starts a new series */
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
    enum hs_budget budget = hs_core_budget(c, c->now.mono);
    bool drains = core_services_of(c, SELF)->is_drained && !a->is_drained;

    if (budget == HS_BUDGET_LEFT || (budget == HS_BUDGET_USED_UP && only_adds)) {
        /* A change that shares its record pays too, or a loop would be throttled much later. */
        if (c->now.mono.ms >= c->mesh.budget.charged_at + CHARGE_SPACING_MS)
            core_budget_charge(c);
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

static int64_t wait_max_ms(const struct budget *b)
{
    return later(b->record_ms, WAIT_MS_MAX);
}

/* The debt is limited, because withdrawals cannot be refused. */
static void spend(struct hs_core *c, int64_t cost_ms)
{
    struct budget *b = &c->mesh.budget;
    int64_t now = c->now.mono.ms;

    b->paid_at = sooner(later(b->paid_at, now) + cost_ms, now + BURST_MS + wait_max_ms(b));
}

void core_budget_charge_short_lives(struct hs_core *c, uint32_t n)
{
    if (n > 0 && c->conf.change_rate != 0)
        spend(c, (int64_t)n * SHORT_LIFE_BYTES * 1000 / c->conf.change_rate);
}

/* Returns the bytes to pay. Other members fetch only the instances that they lack. */
static uint32_t pay_definitions(struct outline *paid, const struct outline *now)
{
    uint32_t bytes = 0;

    for (uint32_t i = 0; i < now->n; i++) {
        bool is_paid = false;
        for (uint32_t k = 0; k < paid->n && !is_paid; k++)
            is_paid = paid->instances[k].hash == now->instances[i].hash;
        bytes += is_paid ? 0 : now->instances[i].bytes;
    }
    *paid = *now;
    return bytes;
}

/* Pays for the last announced change, once. Call after each new record. */
void core_budget_charge(struct hs_core *c)
{
    struct budget *b = &c->mesh.budget;
    const struct own_instances *in = &c->mesh.announced.instances;

    if (!b->is_unpaid || c->conf.change_rate == 0)
        return;
    int64_t bytes = FRAME_BYTES + RECORD_COPIES * (int64_t)c->mesh.own_len +
                    pay_definitions(&b->paid, &in->definitions);

    b->is_unpaid = false;
    b->charged_at = c->now.mono.ms;
    b->record_ms = bytes * 1000 / c->conf.change_rate;
    spend(c, b->record_ms);
}

/* Call for each new record. Returns the pause in ms after that record. Without this pause,
 * one burst could keep a whole fleet busy for seconds. */
int64_t core_budget_pace(struct hs_core *c)
{
    struct budget *b = &c->mesh.budget;
    int64_t now = c->now.mono.ms, spacing_ms = SPACING_MS;

    if (c->conf.change_rate == 0)
        return 0;
    if (!c->own.is_throttled)
        spacing_ms = sooner(spacing_ms, (int64_t)c->members.n * SPACING_MS_PER_MEMBER);
    /* A refutation ignores the pause, but must not lengthen the next pause. */
    b->paced_at =
        sooner(later(b->paced_at, now - (PROMPT_RECORDS - 1) * spacing_ms), now) + spacing_ms;
    return b->paced_at - now;
}

/* Call after the change that offers an instance which was held back. The time for which it was held
 * back counts towards its wait. */
void core_budget_release(struct hs_core *c)
{
    struct budget *b = &c->mesh.budget;

    if (b->waits_since != NEVER)
        b->waits_since = sooner(b->waits_since, b->changed_at);
}

/* Call before the rate changes. The bytes that are owed stay owed, unless the limit ends. */
void core_budget_convert(struct hs_core *c, uint32_t new_rate)
{
    struct budget *b = &c->mesh.budget;
    int64_t debt = later(b->paid_at - c->now.mono.ms, 0) * c->conf.change_rate;

    b->paid_at = c->now.mono.ms;
    b->record_ms = new_rate != 0 ? b->record_ms * c->conf.change_rate / new_rate : 0;
    if (new_rate != 0)
        spend(c, (debt + new_rate - 1) / new_rate);
}

int64_t core_budget_tick_at(const struct hs_core *c)
{
    const struct budget *b = &c->mesh.budget;

    if (b->waits_since != NEVER)
        return sooner(b->paid_at - BURST_MS, b->waits_since + wait_max_ms(b));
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
