/* audience.c - the members that are up when an ask starts.
 *
 * The list has copies of the names, because a member may be removed before the ask ends.
 */
#include "asks_int.h"

static uint16_t *slot_of(const struct audience *u, uint64_t key)
{
    uint16_t *slots = (uint16_t *)(void *)u->index.p;
    uint32_t k = (uint32_t)key & u->index_mask;

    while (slots[k] != 0 && audience_at(u, slots[k] - 1U)->key != key)
        k = (k + 1) & u->index_mask;
    return &slots[k];
}

/* Returns the place of the member with this key, or HS_NIL. */
uint32_t audience_find(const struct audience *u, uint64_t key)
{
    uint16_t slot = *slot_of(u, key);

    return slot == 0 ? HS_NIL : slot - 1U;
}

static bool add(struct hs_asks *a, struct audience *u, const struct hs_ask_member *m,
                const char *name)
{
    uint32_t name_off = u->names.n, len = name[0] != '\0' ? (uint32_t)strlen(name) : HS_ID_LEN;
    char *copy = buffer_extend(a, &u->names, len + 1);
    struct listener *l = copy == NULL ? NULL : buffer_extend(a, &u->listeners, sizeof(*l));

    if (l == NULL)
        return false;
    memcpy(copy, name[0] != '\0' ? name : m->id.hex, len);
    *l = (struct listener){*m, hs_wire_id_hash(0, m->id.hex), name_off};
    *slot_of(u, l->key) = (uint16_t)++u->n;
    return true;
}

static bool fill(struct hs_asks *a, struct audience *u)
{
    uint32_t members_n = hs_core_members_n(a->conf.core), slots_n = 2;

    while (slots_n < 2 * members_n)
        slots_n *= 2;
    u->index_mask = slots_n - 1;
    if (buffer_extend(a, &u->index, slots_n * (uint32_t)sizeof(uint16_t)) == NULL)
        return false;
    for (uint32_t rank = 0; rank < members_n; rank++) {
        const char *name;
        struct hs_ask_member m = hs_core_member_at(a->conf.core, rank, &name);
        if (m.presence == HS_PRESENCE_UP && !add(a, u, &m, name))
            return false;
    }
    return true;
}

/* Returns a reference to the present audience, or NULL if there is no memory. */
struct audience *audience_take(struct hs_asks *a)
{
    uint64_t version = hs_core_version(a->conf.core);

    if (a->audience == NULL || a->audience->version != version) {
        struct audience *u = hs_alloc(sizeof(*u));
        if (u == NULL)
            return NULL;
        *u = (struct audience){.version = version, .refs = 1};
        if (!fill(a, u)) {
            audience_drop(a, u);
            return NULL;
        }
        audience_drop(a, a->audience);
        a->audience = u;
    }
    a->audience->refs++;
    return a->audience;
}

/* `u` may be NULL. */
void audience_drop(struct hs_asks *a, struct audience *u)
{
    if (u == NULL || --u->refs > 0)
        return;
    buffer_free(a, &u->listeners);
    buffer_free(a, &u->names);
    buffer_free(a, &u->index);
    hs_free(u);
}
