/* values.c - lists of replies, in which equal values merge.
 *
 * A value that exceeds a limit is cut: only its hash and its length remain. It still merges with
 * equal values, so the count of a value is exact if one copy arrives whole.
 */
#include "asks_int.h"

enum { SLOTS_MIN = 16 };

/* Gives a cut value its bytes, if the limits allow. */
static void fill(struct budget *budget, struct values *v, struct hs_ask_value *kept,
                 const uint8_t *bytes, uint32_t bytes_max)
{
    if (kept->bytes != NULL || bytes == NULL || v->bytes_n + kept->len > bytes_max ||
        budget_used(budget) + kept->len > HS_ASKS_BYTES_MAX)
        return;
    uint8_t *copy = hs_alloc_raw(kept->len + 1);

    if (copy == NULL)
        return;
    kept->bytes = memcpy(copy, bytes, kept->len);
    v->bytes_n += kept->len;
    budget->bytes += kept->len;
}

static struct hs_ask_value *append_cut(struct budget *budget, struct values *v,
                                       const struct hs_ask_value *value)
{
    struct hs_ask_value *kept = buffer_extend(budget, &v->list, sizeof(*kept));

    if (kept != NULL)
        *kept = (struct hs_ask_value){.hash = value->hash, .len = value->len};
    return kept;
}

/* Adds a value without merging it. False if there is no memory. */
bool values_append(struct budget *budget, struct values *v, const struct hs_ask_value *value)
{
    struct hs_ask_value *kept = append_cut(budget, v, value);

    if (kept != NULL)
        fill(budget, v, kept, value->bytes, HS_ASK_RESULT_BYTES_MAX);
    return kept != NULL;
}

static bool is_equal(const struct hs_ask_value *x, const struct hs_ask_value *y)
{
    return x->hash == y->hash && x->len == y->len &&
           (x->bytes == NULL || y->bytes == NULL || memcmp(x->bytes, y->bytes, x->len) == 0);
}

/* The slot of an equal value, or else a free slot. */
static uint16_t *slot_of(const struct values *v, const struct hs_ask_value *value)
{
    uint16_t *slots = (uint16_t *)(void *)v->index.p;
    uint32_t mask = v->index.n / (uint32_t)sizeof(*slots) - 1;
    uint32_t k = (uint32_t)hs_wire_mix(value->hash, 1) & mask;

    while (slots[k] != 0 && !is_equal(values_at(v, slots[k] - 1U), value))
        k = (k + 1) & mask;
    return &slots[k];
}

/* Keeps the index at most half full. */
static bool grow_index(struct budget *budget, struct values *v)
{
    uint32_t slots_n = v->index.n / (uint32_t)sizeof(uint16_t), n = values_count(v);

    if (2 * n < slots_n)
        return true;
    if (buffer_extend(budget, &v->index, (uint32_t)hs_max(v->index.n, 2 * (int64_t)SLOTS_MIN)) ==
        NULL)
        return false;
    memset(v->index.p, 0, v->index.n);
    for (uint32_t i = 0; i < n; i++)
        *slot_of(v, values_at(v, i)) = (uint16_t)(i + 1);
    return true;
}

/* Returns the place of the value, or NO_VALUE if the list is full. */
uint16_t values_intern(struct budget *budget, struct values *v, const struct hs_ask_value *value,
                       uint32_t bytes_max)
{
    if (!grow_index(budget, v))
        return NO_VALUE;
    uint16_t *slot = slot_of(v, value);

    if (*slot == 0) {
        if (values_count(v) == HS_ASK_RESULT_VALUES_MAX || append_cut(budget, v, value) == NULL)
            return NO_VALUE;
        *slot = (uint16_t)values_count(v);
    }
    fill(budget, v, values_at(v, *slot - 1U), value->bytes, bytes_max);
    return (uint16_t)(*slot - 1);
}

void values_free(struct budget *budget, struct values *v)
{
    for (uint32_t i = 0; i < values_count(v); i++)
        hs_free((void *)(uintptr_t)values_at(v, i)->bytes);
    budget->bytes -= v->bytes_n;
    v->bytes_n = 0;
    buffer_free(budget, &v->list);
    buffer_free(budget, &v->index);
}
