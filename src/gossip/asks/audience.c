/* audience.c - the members that are up when an ask starts, and the names of the failed members.
 *
 * The list only grows: a member that changes or goes retires its listener, and may get a new one.
 * All open asks can thus share the list during churn, and in a fleet a new ask visits only the
 * changed members. The list has copies of the names, because a member may be removed before an ask
 * ends.
 */
#include "asks_int.h"

enum {
    SLOTS_MIN = 16,
    /* A new list starts when the retired listeners exceed this number plus a part of the members.
     */
    RETIRED_MIN = 64,
    RETIRED_PART = 2,
};

_Static_assert(3 * HS_NODES_MAX + RETIRED_MIN < UINT16_MAX, "a place has 16 bits");

static uint16_t *slot_of(const struct audience *u, uint64_t key)
{
    uint16_t *slots = (uint16_t *)(void *)u->index.p;
    uint32_t mask = u->index.n / (uint32_t)sizeof(*slots) - 1, k = (uint32_t)key & mask;

    while (slots[k] != 0 && audience_at(u, slots[k] - 1U)->key != key)
        k = (k + 1) & mask;
    return &slots[k];
}

/* Returns the place that the member with this key had when the ask started, or HS_NIL. */
uint32_t audience_find(const struct tally *t, uint64_t key)
{
    uint32_t slot = *slot_of(t->audience, key);

    while (slot > t->outcomes.n)
        slot = audience_at(t->audience, slot - 1)->previous;
    return slot == 0 || (t->outcomes.p[slot - 1] & OUTCOME_RETIRED) != 0 ? HS_NIL : slot - 1;
}

/* Keeps the index at most half full. */
static bool grow_index(struct budget *budget, struct audience *u)
{
    if (2 * (size_t)u->n < u->index.n / sizeof(uint16_t))
        return true;
    if (buffer_extend(budget, &u->index, (uint32_t)hs_max(u->index.n, 2 * (int64_t)SLOTS_MIN)) ==
        NULL)
        return false;
    memset(u->index.p, 0, u->index.n);
    for (uint32_t i = 0; i < u->n; i++)
        *slot_of(u, audience_at(u, i)->key) = (uint16_t)(i + 1);
    return true;
}

static bool add(struct budget *budget, struct audience *u, const struct hs_ask_member *m,
                const char *name)
{
    uint32_t name_off = u->names.n, size = (uint32_t)strlen(name) + 1;
    uint64_t key = hs_wire_id_hash(0, m->id.hex);

    if (!grow_index(budget, u) || buffer_extend(budget, &u->names, size) == NULL ||
        buffer_extend(budget, &u->listeners, sizeof(struct listener)) == NULL ||
        buffer_extend(budget, &u->outcomes, 1) == NULL)
        return false;
    uint16_t *slot = slot_of(u, key);

    memcpy(u->names.p + name_off, name, size);
    *audience_at(u, u->n) =
        (struct listener){.member = *m, .key = key, .name_off = name_off, .previous = *slot};
    if (m->presence == HS_PRESENCE_FAILED)
        u->outcomes.p[u->n] = OUTCOME_SETTLED | OUTCOME_RETIRED | OUTCOME_UNASKED;
    else if (m->is_restarting)
        u->outcomes.p[u->n] = OUTCOME_SETTLED | HS_MISSING_RESTARTED;
    else if (m->lacks_asks)
        u->outcomes.p[u->n] = OUTCOME_SETTLED | HS_MISSING_UNSUPPORTED;
    else
        u->awaited_n++;
    ++*(m->presence == HS_PRESENCE_FAILED ? &u->unasked_n : &u->members_n);
    *slot = (uint16_t)++u->n;
    return true;
}

static void retire(struct audience *u, uint32_t place)
{
    --*((u->outcomes.p[place] & OUTCOME_UNASKED) != 0 ? &u->unasked_n : &u->members_n);
    u->awaited_n -= (u->outcomes.p[place] & OUTCOME_SETTLED) == 0;
    u->outcomes.p[place] = OUTCOME_SETTLED | OUTCOME_RETIRED;
}

static bool is_same(const struct hs_ask_member *x, const struct hs_ask_member *y)
{
    return x->presence == y->presence && x->process == y->process &&
           x->lacks_asks == y->lacks_asks && x->is_restarting == y->is_restarting &&
           memcmp(x->id.hex, y->id.hex, HS_ID_LEN) == 0;
}

static bool update(struct hs_asks *a, struct audience *u, hs_ix ix)
{
    uint16_t *slot = (uint16_t *)(void *)u->places.p + ix;
    char id[HS_ID_LEN + 1] = "";
    const char *name;
    struct hs_ask_member m = hs_core_member_at(a->conf.core, ix, &name);

    if (name[0] == '\0')
        name = memcpy(id, m.id.hex, HS_ID_LEN);
    if (*slot != 0) {
        if (is_same(&m, &audience_at(u, *slot - 1U)->member) &&
            strcmp(name, audience_name(u, *slot - 1U)) == 0)
            return true;
        retire(u, *slot - 1U);
        a->members_version++;
    }
    *slot = m.presence != HS_PRESENCE_LEFT ? (uint16_t)(u->n + 1) : 0;
    return *slot == 0 || add(&a->list_budget, u, &m, name);
}

/* Visits only the members in the core's journal, if that journal covers the time since. */
static bool catch_up(struct hs_asks *a, struct audience *u)
{
    const struct hs_core *c = a->conf.core;
    uint32_t len = hs_core_members_end(c) * (uint32_t)sizeof(uint16_t);
    uint64_t entry = u->changes_n - 1;
    bool has_journal = u->changes_n > 0 && hs_core_changed_member(c, entry) != HS_NIL;

    if (len > u->places.n && buffer_extend(&a->list_budget, &u->places, len - u->places.n) == NULL)
        return false;
    hs_ix end = u->places.n / (uint32_t)sizeof(uint16_t);

    u->version = hs_core_version(c);
    u->changes_n = hs_core_changes_n(c);
    for (; has_journal && entry < u->changes_n; entry++) {
        hs_ix ix = hs_core_changed_member(c, entry);
        if (ix < end && !update(a, u, ix))
            return false;
    }
    for (hs_ix ix = 0; !has_journal && ix < end; ix++)
        if (!update(a, u, ix))
            return false;
    return true;
}

static void replace(struct hs_asks *a, struct audience *u)
{
    audience_drop(a, a->audience);
    a->audience = u;
    a->members_version++;
    if (u != NULL)
        u->refs = 1;
}

/* Brings a->audience up to date. Without memory, returns false and sets it to NULL. */
bool audience_refresh(struct hs_asks *a)
{
    const struct audience *u = a->audience;

    if (u != NULL && u->version == hs_core_version(a->conf.core))
        return true;
    uint32_t current_n = u != NULL ? u->members_n + u->unasked_n : 0;

    if (u == NULL || u->n - current_n > RETIRED_MIN + current_n / RETIRED_PART)
        replace(a, hs_alloc(sizeof(*u)));
    if (a->audience != NULL && !catch_up(a, a->audience))
        replace(a, NULL);
    return a->audience != NULL;
}

/* `u` may be NULL. */
void audience_drop(struct hs_asks *a, struct audience *u)
{
    if (u == NULL || --u->refs > 0)
        return;
    buffer_free(&a->list_budget, &u->listeners);
    buffer_free(&a->list_budget, &u->names);
    buffer_free(&a->list_budget, &u->outcomes);
    buffer_free(&a->list_budget, &u->index);
    buffer_free(&a->list_budget, &u->places);
    hs_free(u);
}
