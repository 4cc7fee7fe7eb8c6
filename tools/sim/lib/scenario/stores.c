/* stores.c - the replication offsets that the nodes' data stores report.
 *
 * A write advances a master's offset, and its replicas catch up at once.
 */
#include "sim_int.h"

enum { WRITE_BYTES = 1000 };

static void report(struct hs_sim *s, uint32_t i)
{
    const struct node *n = &s->nodes[i];
    struct hs_cmd cmd = {.type = HS_CMD_OFFSET,
                         .offset = s->now < n->store.empty_until ? 0 : n->store.offset};

    if (n->running && s->now >= n->paused_until)
        world_command(s, i, &cmd);
}

static void write_to(struct hs_sim *s, const uint8_t *set)
{
    for (uint32_t i = 0; i < s->n; i++)
        if (set[i] != 0 && s->nodes[i].running && s->now >= s->nodes[i].store.paused_until)
            s->nodes[i].store.offset += WRITE_BYTES;
    for (uint32_t i = 0; i < s->n; i++) {
        if (set[i] == 0 || !s->nodes[i].running)
            continue;
        uint32_t master = view_master_of(s, i);
        if (master != HS_NIL)
            s->nodes[i].store.offset = s->nodes[master].store.offset;
        report(s, i);
    }
}

bool stores_apply(struct hs_sim *s, const struct words *w, uint8_t *set)
{
    bool empties = is(w->w[0], "empty");
    int64_t us = 0;

    if (!sets_read(s, w->w + 1, w->n - (empties ? 3 : 1), set) ||
        (empties && !words_time(w->w[w->n - 1], &us)))
        return false;
    if (!empties)
        write_to(s, set);
    for (uint32_t i = 0; empties && i < s->n; i++) {
        if (set[i] != 0) {
            s->nodes[i].store.empty_until = s->now + us;
            report(s, i);
        }
    }
    return true;
}
