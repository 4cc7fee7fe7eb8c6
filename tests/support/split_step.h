/* split_step.h - proves that a frame has the same effect with and without the parsing stage.
 *
 * The step runs twice from the same memory: first on the whole frame, then with the result of
 * hs_prefilter_gossip() against a table of any age. The actions, their bytes and all memory of the
 * core must be equal afterwards, apart from the stage's own bookkeeping.
 */
#ifndef SPLIT_STEP_H
#define SPLIT_STEP_H

#include "hearsay/core.h"
#include "hearsay/prefilter.h"

#include <stdlib.h>
#include <string.h>

/* Replaces *table, which may be NULL, with the core's current one. The caller frees it. */
static inline void split_publish(struct hs_core *c, struct hs_prefilter_table **table)
{
    free(*table);
    *table = malloc(hs_core_table_size(c));
    HS_ASSERT(*table != NULL);
    hs_core_table_write(c, *table);
}

static inline void *split_copy(const void *p, size_t n)
{
    void *copy = malloc(n + 1);

    HS_ASSERT(copy != NULL);
    return memcpy(copy, p, n);
}

static inline void split_same_actions(const struct hs_actions *a, const struct hs_actions *b)
{
    HS_ASSERT(a->n == b->n && a->bytes_n == b->bytes_n);
    HS_ASSERT(memcmp(a->bytes, b->bytes, a->bytes_n) == 0);
    for (uint32_t i = 0; i < a->n; i++) {
        const struct hs_action *x = &a->v[i], *y = &b->v[i];
        HS_ASSERT(x->type == y->type);
        if (x->type == HS_ACT_SEND) /* its outline lies in each step's own buffer */
            HS_ASSERT(memcmp(&x->send, &y->send, offsetof(struct hs_act_send, outline)) == 0 &&
                      x->send.messages_n == y->send.messages_n);
        else
            HS_ASSERT(memcmp(&x->note, &y->note, sizeof(x->note)) == 0); /* the longest kind */
    }
}

/* hs_core_step() for an HS_EV_RECV, whose frame a reactor has parsed against `table`. */
static inline void split_step(struct hs_core *c, const struct hs_core_opts *opts,
                              const struct hs_prefilter_table *table, struct hs_event ev,
                              struct hs_now now, struct hs_actions *out)
{
    size_t size = hs_core_size(opts);
    void *before = split_copy(c, size);
    struct hs_parsed parsed;

    hs_core_step(c, &ev, now, out);
    uint8_t *expected = split_copy(c, size);
    struct hs_actions whole = *out;
    whole.v = split_copy(out->v, out->n * sizeof(out->v[0]));
    whole.bytes = split_copy(out->bytes, out->bytes_n);

    memcpy(c, before, size);
    hs_prefilter_gossip(table, ev.recv.msg, &parsed);
    ev.recv.parsed = &parsed;
    hs_core_step(c, &ev, now, out);
    split_same_actions(&whole, out);
    hs_core_check_same(c, expected);
    free(whole.bytes);
    free(whole.v);
    free(expected);
    free(before);
}

#endif
