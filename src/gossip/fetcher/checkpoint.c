/* checkpoint.c - saves the definitions, and the listings that are older than their members'
 * records. */
#include "fetcher_int.h"

enum { HASH_LEN = 8, RESULT_LEN = 2 };

static void put(struct hs_checkpoint_writer *w, enum hs_checkpoint_type type,
                const struct hs_node_id *id, const void *data, size_t len)
{
    struct hs_checkpoint_entry e = {
        .type = (uint8_t)type, .id = *id, .data = data, .data_len = (uint32_t)len};
    hs_wire_checkpoint_put(w, &e);
}

static void put_definitions(struct hs_checkpoint_writer *w, const struct hs_node_id *id,
                            const struct hs_definitions *d)
{
    if (d != NULL)
        put(w, HS_CHECKPOINT_DEFINITIONS, id, d->fields.p, (size_t)(d->fields.end - d->fields.p));
}

/* A listing that stands for a plain list has definitions outside the store. */
static void put_listing(struct hs_checkpoint_writer *w, const struct hs_topo *t, uint32_t node)
{
    const struct hs_listing *l = hs_topo_listing(t, node);
    uint8_t data[HASH_LEN + RESULT_LEN * HS_CHECKS_MAX];
    struct hs_services_summary summary;
    if (l == NULL || !hs_services_read_summary(hs_topo_services(&t->nodes[node]), &summary) ||
        summary.hash == l->definitions->hash)
        return;
    size_t n = l->definitions->checks_n;
    hs_put64(data, l->definitions->hash);
    for (size_t i = 0; i < n; i++)
        hs_put16(data + HASH_LEN + RESULT_LEN * i, l->results[i]);
    put_definitions(w, &t->nodes[node].id, l->definitions);
    put(w, HS_CHECKPOINT_LISTING, &t->nodes[node].id, data, HASH_LEN + RESULT_LEN * n);
}

void hs_fetcher_checkpoint(const struct hs_fetcher *v, const struct hs_topo *t,
                           struct hs_checkpoint_writer *w)
{
    for (uint32_t node = 1; node < t->nodes_n; node++)
        put_listing(w, t, node);
    for (uint32_t i = 0; i < BUCKETS; i++)
        for (const struct stored *e = v->store.buckets[i]; e != NULL; e = e->in_bucket)
            put_definitions(w, &t->nodes[0].id, e->definitions);
}

static void restore_definitions(struct hs_fetcher *v, const struct hs_checkpoint_entry *e)
{
    struct hs_fields f = {(const char *)e->data, (const char *)e->data + e->data_len};
    struct hs_definitions *d = hs_definitions_check(f) == NULL ? hs_definitions_create(f) : NULL;
    v->store.refused_n += d == NULL;
    fetching_add(v, d);
    hs_definitions_drop(d);
}

static void restore_listing(struct hs_fetcher *v, const struct hs_checkpoint_entry *e)
{
    if (e->data_len < HASH_LEN || e->data_len > HASH_LEN + RESULT_LEN * HS_CHECKS_MAX)
        return;
    struct hs_services_summary summary = {.hash = hs_get64(e->data),
                                          .n = (e->data_len - HASH_LEN) / RESULT_LEN};
    for (size_t i = 0; i < summary.n; i++)
        summary.results[i] = hs_get16(e->data + HASH_LEN + RESULT_LEN * i);
    listings_restore(v, &e->id, &summary);
}

void hs_fetcher_restore(struct hs_fetcher *v, hs_mono now, struct hs_checkpoint_reader r)
{
    struct hs_checkpoint_entry e;
    v->now_ms = now.ms;
    v->is_restored = true;
    while (hs_wire_checkpoint_next(&r, &e))
        if (e.type == HS_CHECKPOINT_DEFINITIONS)
            restore_definitions(v, &e);
        else if (e.type == HS_CHECKPOINT_LISTING)
            restore_listing(v, &e);
}
