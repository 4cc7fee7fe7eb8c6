/* node_line.c - the table of flag words, and the walk over the slots. */
#include "hearsay/node_line.h"

/* A flag is written with its first word. */
static const struct flag_word {
    uint16_t flag;
    const char *word;
} words[] = {
    {HS_NODE_MYSELF, "myself"},
    {HS_NODE_MASTER, "master"},
    {HS_NODE_SLAVE, "slave"},
    {HS_NODE_PFAIL, "fail?"},
    {HS_NODE_FAIL, "fail"},
    {HS_NODE_HANDSHAKE, "handshake"},
    {HS_NODE_NOADDR, "noaddr"},
    {HS_NODE_NOFAILOVER, "nofailover"},
    {HS_NODE_MASTER, "primary"},
    {HS_NODE_SLAVE, "replica"},
    {0, NULL},
};

uint16_t hs_node_flag_parse(const char *word, size_t n)
{
    const struct flag_word *w = words;
    while (w->word != NULL && (strlen(w->word) != n || memcmp(w->word, word, n) != 0))
        w++;
    return w->flag;
}

const char *hs_node_flags_shift(uint16_t *flags)
{
    const struct flag_word *w = words;
    while (w->word != NULL && (*flags & w->flag) == 0)
        w++;
    *flags &= (uint16_t)~w->flag;
    return w->word;
}

void hs_node_flags_put(struct hs_buffer *out, uint16_t flags)
{
    const char *word = hs_node_flags_shift(&flags);
    hs_buffer_puts(out, word != NULL ? word : "noflags");
    while ((word = hs_node_flags_shift(&flags)) != NULL) {
        hs_buffer_puts(out, ",");
        hs_buffer_puts(out, word);
    }
}

static bool begins_range(const struct hs_topo *t, uint32_t slot)
{
    return t->owner[slot] < t->nodes_n && (slot == 0 || t->owner[slot - 1] != t->owner[slot]);
}

bool hs_owned_ranges_init(struct hs_owned_ranges *r, const struct hs_topo *t)
{
    uint32_t n = 0;
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        n += begins_range(t, slot);
    r->v = hs_alloc((n + 1) * sizeof(*r->v) + t->nodes_n * sizeof(struct hs_owned_range *));
    if (r->v == NULL)
        return false;
    r->n = n;
    r->of_node = (const struct hs_owned_range **)(r->v + n);
    /* From the last slot down, so that each node's list ascends. */
    for (uint32_t slot = HS_SLOTS - 1, last = slot; n > 0; slot--) {
        uint16_t node = t->owner[slot];
        last = t->owner[last] == node ? last : slot;
        if (!begins_range(t, slot))
            continue;
        r->v[--n] = (struct hs_owned_range){(uint16_t)slot, (uint16_t)last, node, r->of_node[node]};
        r->of_node[node] = &r->v[n];
    }
    return true;
}

void hs_owned_ranges_fini(struct hs_owned_ranges *r)
{
    hs_free(r->v);
    *r = (struct hs_owned_ranges){0};
}

void hs_owned_ranges_put(struct hs_buffer *out, const struct hs_owned_ranges *r, uint32_t node)
{
    for (const struct hs_owned_range *s = r->of_node[node]; s != NULL; s = s->next) {
        hs_buffer_puts(out, " ");
        hs_buffer_put_uint(out, s->first);
        if (s->first == s->last)
            continue;
        hs_buffer_puts(out, "-");
        hs_buffer_put_uint(out, s->last);
    }
}
