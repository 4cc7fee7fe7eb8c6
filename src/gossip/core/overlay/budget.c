/* budget.c - decides how soon this node's next record may announce a change.
 *
 * Every member pays for each record, so a series of changes shares records, and fleet-change-rate
 * limits their bytes. A record always has this node's whole current state. A refutation or a leave
 * does not ask the budget, and takes the waiting changes along.
 *
 * The budget only delays the next record, and knows no kinds of change. A record that let
 * withdrawals pass other changes could remove an instance while its replacement waits.
 *
 * A member can still lose a service up to 2 s before a throttled member gains that service. The
 * default rate therefore exceeds the cost of one ordinary record every 0.3 s. The worst throttled
 * loop replaces 60 KiB every 2 s. hearsay_fleet_change_age_seconds excludes the wait.
 */
#include "overlay/overlay.h"

enum {
    BURST_MS = 20000,   /* the burst equals the budget of this period */
    WAIT_MS_MAX = 2000, /* the longest delay of a change; any further debt is forgiven */
    CALM_MS = 5000,     /* throttling ends after this time within the budget */
    SPACING_MS = 300,   /* between the records of a series */
    /* A series starts with prompt records. A small fleet gets more, as each record costs less. */
    PROMPT_DELIVERIES = 300,
    PROMPT_RECORDS_MIN = 3,
    PROMPT_RECORDS_MAX = 32,
    RECORD_COPIES = 3,  /* a member receives a record from half of its neighbours */
    FRAME_BYTES = 2048, /* the frames around those copies, and the request for definitions */
    LARGE_BYTES = 4096, /* of new instances in one record */
};

static int64_t within_budget_at(const struct hs_core *c)
{
    return c->mesh.budget.paid_at - BURST_MS;
}

/* The time from which a record may announce a change. */
int64_t core_budget_record_at(const struct hs_core *c)
{
    return c->conf.change_rate != 0 ? later(c->mesh.budget.paced_at, within_budget_at(c)) : 0;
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

/* Call for each change of this node's tags, drain, instances or names. */
void core_budget_change(struct hs_core *c)
{
    if (c->conf.change_rate == 0 || c->now.mono.ms >= within_budget_at(c))
        return;
    COUNT(c, changes_delayed);
    set_throttled(c, true);
}

static void spend(struct hs_core *c, int64_t cost_ms)
{
    struct budget *b = &c->mesh.budget;
    int64_t now = c->now.mono.ms;

    b->paid_at = sooner(later(b->paid_at, now) + cost_ms, now + BURST_MS + WAIT_MS_MAX);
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

/* Call for each new record that differs from the last record. */
void core_budget_charge(struct hs_core *c)
{
    struct budget *b = &c->mesh.budget;
    int64_t now = c->now.mono.ms;
    uint32_t new_bytes = pay_definitions(&b->paid, &c->mesh.own_definitions);
    int64_t bytes = FRAME_BYTES + RECORD_COPIES * (int64_t)c->mesh.own_len + new_bytes;
    int64_t prompt_n = later(sooner(PROMPT_DELIVERIES / later(c->members.n, 1), PROMPT_RECORDS_MAX),
                             PROMPT_RECORDS_MIN);

    if (c->conf.change_rate == 0)
        return;
    int64_t cost_ms = bytes * 1000 / c->conf.change_rate;
    bool is_in_series = core_budget_record_at(c) > now - SPACING_MS;
    bool is_large = new_bytes >= LARGE_BYTES && cost_ms > SPACING_MS;

    /* Every member fetches and indexes these instances. Such a series would keep shared hosts busy
     * for the whole burst, and would delay the changes of all other members. */
    spend(c, is_in_series && is_large ? later(cost_ms, WAIT_MS_MAX) : cost_ms);
    /* A refutation ignores the pause, but must not lengthen the next pause. */
    b->paced_at = sooner(later(b->paced_at, now - (prompt_n - 1) * SPACING_MS), now) + SPACING_MS;
}

/* Call before the rate changes. The bytes that are owed stay owed, unless the limit ends. */
void core_budget_convert(struct hs_core *c, uint32_t new_rate)
{
    struct budget *b = &c->mesh.budget;
    int64_t debt = later(b->paid_at - c->now.mono.ms, 0) * c->conf.change_rate;

    b->paid_at = c->now.mono.ms;
    if (new_rate != 0)
        spend(c, (debt + new_rate - 1) / new_rate);
}

int64_t core_budget_tick_at(const struct hs_core *c)
{
    return c->own.is_throttled ? within_budget_at(c) + CALM_MS : NEVER;
}

void core_budget_tick(struct hs_core *c)
{
    if (c->now.mono.ms >= core_budget_tick_at(c))
        set_throttled(c, false);
}
