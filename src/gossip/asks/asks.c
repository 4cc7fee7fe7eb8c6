/* asks.c - starts, advances and finishes asks. */
#include "asks_int.h"

struct hs_asks *hs_asks_create(const struct hs_asks_conf *conf)
{
    struct hs_asks *a = hs_reserve(sizeof(*a));

    if (a == NULL)
        return NULL;
    a->conf = *conf;
    a->due_ms = a->sweep_at = INT64_MAX;
    a->own_budget.held_bytes = conf->held_bytes;
    TAILQ_INIT(&a->active);
    for (int is_count = 0; is_count < 2; is_count++) {
        TAILQ_INIT(&a->kept[is_count].all);
        TAILQ_INIT(&a->kept[is_count].finished);
    }
    return a;
}

void hs_asks_destroy(struct hs_asks *a)
{
    if (a == NULL)
        return;
    while (!TAILQ_EMPTY(&a->active))
        table_remove(a, TAILQ_FIRST(&a->active));
    for (int is_count = 0; is_count < 2; is_count++)
        while (a->kept[is_count].n > 0)
            table_remove(a, TAILQ_FIRST(&a->kept[is_count].all));
    audience_drop(a, a->audience);
    HS_ASSERT(a->own_budget.bytes + a->relay_budget.bytes + a->list_budget.bytes == 0);
    hs_free(a);
}

const struct hs_asks_counts *hs_asks_counts(const struct hs_asks *a)
{
    return &a->counts;
}

bool hs_asks_have_room(const struct hs_asks *a)
{
    return a->open_n < HS_ASKS_OPEN_MAX && budget_used(&a->own_budget) <= HS_ASKS_ROOMY_BYTES;
}

struct hs_ask_id hs_asks_start(struct hs_asks *a, hs_mono now, const struct hs_cmd *cmd, void *tag)
{
    bool is_count = cmd->publish.ask.is_count;
    struct hs_ask_id id = hs_core_last_message(a->conf.core, is_count);

    HS_ASSERT(cmd->publish.ask.timeout_ms != 0);
    HS_ASSERT(is_count || a->open_n < HS_ASKS_OPEN_MAX);
    a->now_ms = now.ms;
    a->counts.started++;
    if (id.incarnation == 0)
        id.number = a->local_n++;
    struct tally *t = tally_create(a, cmd->publish.ask, tag);

    if (t == NULL || table_add(a, &id, cmd->publish.ask, cmd->publish.v, t) == NULL) {
        tally_destroy(a, t);
        if (is_count)
            a->conf.finish_count(a->conf.ctx, tag, &(struct hs_count_cover){.silent_n = 1});
        else
            a->conf.finish(a->conf.ctx, tag, NULL);
    }
    return id;
}

static void finish_count(struct hs_asks *a, struct ask *ask)
{
    struct hs_count_cover cover = cover_of(a, ask->tally);
    void *tag = ask->tally->tag;

    table_remove(a, ask);
    a->conf.finish_count(a->conf.ctx, tag, &cover);
}

static void finish(struct hs_asks *a, struct ask *ask)
{
    if (ask->mark.is_count) {
        finish_count(a, ask);
        return;
    }
    struct hs_ask_result *r = result_create(ask->tally);
    void *tag = ask->tally->tag;

    a->counts.incomplete += r == NULL || r->confirmed_n < r->members_n;
    a->counts.truncated += r != NULL && r->is_truncated;
    table_remove(a, ask);
    a->conf.finish(a->conf.ctx, tag, r);
}

/* A full table ends all asks of half-closed clients, and not only the first ask that makes room. */
static bool is_abandoned(struct hs_asks *a, const struct ask *ask)
{
    enum { CROWDED_MS = 3 * HS_ASK_LINGER_MS };

    if (ask->mark.is_count)
        return false;
    if (!hs_asks_have_room(a))
        a->crowded_until = a->now_ms + CROWDED_MS;
    bool must_yield =
        a->now_ms < a->crowded_until && a->now_ms - ask_started_at(ask) >= HS_ASK_LINGER_MS;

    return a->conf.is_abandoned != NULL && a->conf.is_abandoned(ask->tally->tag, must_yield);
}

/* Returns when the ask next has work. */
static int64_t advance(struct hs_asks *a, struct ask *ask)
{
    if (ask->tally != NULL) {
        int64_t due_ms = tally_advance(a, ask);
        if (ask->tally->awaited_n > 0 && a->now_ms < ask->ends_at && !is_abandoned(a, ask))
            return due_ms;
        finish(a, ask);
        return INT64_MAX;
    }
    if (a->now_ms >= ask->ends_at) {
        table_remove(a, ask);
        return INT64_MAX;
    }
    int64_t due_ms = relay_advance(a, ask, own_is_awaited(ask));

    table_activate(a, ask, !ask->relay.has_finished || own_is_awaited(ask));
    return due_ms;
}

void hs_asks_advance(struct hs_asks *a, hs_mono now)
{
    a->now_ms = now.ms;
    a->due_ms = table_sweep(a);
    for (struct ask *ask = TAILQ_FIRST(&a->active), *next; ask != NULL; ask = next) {
        next = TAILQ_NEXT(ask, in_active);
        a->due_ms = hs_min(a->due_ms, advance(a, ask));
    }
}

int64_t hs_asks_due_ms(const struct hs_asks *a)
{
    return a->due_ms;
}

void hs_asks_stop(struct hs_asks *a)
{
    for (struct ask *ask = TAILQ_FIRST(&a->active), *next; ask != NULL; ask = next) {
        next = TAILQ_NEXT(ask, in_active);
        if (ask->tally != NULL)
            finish(a, ask);
    }
}
