/* tag_lists.c - the body of catalog/services: each service's name with the tags of its instances.
 *
 * The text is far shorter than the definitions behind it, and a change touches few services. So the
 * text of every other service is copied from the last reply, where its digest finds it.
 */
#include "bodies.h"

#include <jansson.h>

struct tag_piece {
    uint64_t digest; /* odd, or 0 in a free place */
    uint32_t off, n;
};

/* Only the whole digest covers the tags of members. */
static uint64_t digest_of(const struct hs_catalog_service *s, const struct filter *f)
{
    return hs_wire_mix(s->definitions_digest, f->has_node_meta ? s->digest : 0) | 1;
}

/* The piece with that digest, or the free place for it. */
static struct tag_piece *place_of(const struct tag_memo *m, uint64_t digest)
{
    uint32_t at = (uint32_t)(digest >> 32) & m->mask;
    while (m->pieces[at].digest != 0 && m->pieces[at].digest != digest)
        at = (at + 1) & m->mask;
    return &m->pieces[at];
}

static const struct tag_piece *find(const struct tag_memo *m, uint64_t digest)
{
    const struct tag_piece *piece = m != NULL && m->pieces != NULL ? place_of(m, digest) : NULL;
    return piece != NULL && piece->digest != 0 ? piece : NULL;
}

void tag_memo_free(struct tag_memo *memo)
{
    hs_buffer_free(&memo->text);
    hs_free(memo->pieces);
    *memo = (struct tag_memo){0};
}

size_t tag_lists_work(const struct tag_memo *memo, const struct filter *f, size_t enough)
{
    uint32_t n;
    size_t work = 0;
    const struct hs_catalog_service *const *all = hs_catalog_select(f->topo, NULL, &n);
    for (uint32_t i = 0; i < n && work <= enough; i++)
        work += find(memo, digest_of(all[i], f)) == NULL ? all[i]->instances.n : 0;
    return work;
}

/* Jansson's objects serve as ordered sets: `sets` has one for each spelling of the service's name.
 * False if out of memory. */
static bool add_tags(json_t *sets, const struct hs_definition *d)
{
    struct hs_fields f = d->fields;
    json_t *set = json_object_get(sets, d->name);
    if (set == NULL && json_object_set_new_nocheck(sets, d->name, set = json_object()) != 0)
        return false;
    for (const char *tag; (tag = hs_fields_next(&f, "tag=")) != NULL;)
        if (json_object_set_new_nocheck(set, tag, json_null()) != 0)
            return false;
    return true;
}

static void put_service(struct hs_buffer *out, const struct hs_instances *list,
                        const struct filter *f)
{
    json_t *sets = json_object();
    struct hs_description about;
    for (uint32_t i = 0; i < list->n && !out->failed; i++) {
        const struct hs_instance *in = &list->v[i];
        hs_catalog_read_ahead(f->topo, list->v, list->n, i);
        if (filter_takes_node(f, in->node) &&
            hs_catalog_describe(f->topo, in->node, in->index, &about))
            out->failed = !add_tags(sets, &about.definition);
    }
    for (void *it = json_object_iter(sets); it != NULL; it = json_object_iter_next(sets, it)) {
        json_t *set = json_object_iter_value(it);
        hs_json_open(out, json_object_iter_key(it), '[');
        for (void *tag = json_object_iter(set); tag != NULL; tag = json_object_iter_next(set, tag))
            object_put_text(out, NULL, json_object_iter_key(tag));
        hs_json_close(out, ']');
    }
    json_decref(sets);
}

/* Takes the pieces of `next`. The memo keeps the memory of its text, because new pages are slow. */
static void remember(struct tag_memo *memo, struct tag_memo *next, const struct hs_buffer *text)
{
    hs_free(memo->pieces);
    memo->pieces = next->pieces;
    memo->mask = next->mask;
    next->pieces = NULL;
    memo->text.n = 0;
    hs_buffer_put(&memo->text, text->p, text->n);
    if (memo->text.failed)
        tag_memo_free(memo);
}

void tag_lists_put(struct hs_buffer *out, const struct source *from, const struct filter *f)
{
    uint32_t n;
    const struct hs_catalog_service *const *all = hs_catalog_select(f->topo, NULL, &n);
    struct tag_memo next = {.mask = 1};
    while (next.mask < 2 * n)
        next.mask = 2 * next.mask + 1;
    next.pieces = hs_alloc((next.mask + 1) * sizeof(next.pieces[0]));
    out->failed = out->failed || next.pieces == NULL;
    if (from->memo != NULL) /* growth would copy the text, and touch twice as many new pages */
        hs_buffer_reserve(out, from->memo->text.n);
    hs_json_open(out, NULL, '{');
    for (uint32_t i = 0; i < n && !out->failed; i++) {
        uint64_t digest = digest_of(all[i], f);
        const struct tag_piece *known = find(from->memo, digest);
        size_t off = out->n;
        if (known == NULL) {
            put_service(out, &all[i]->instances, f);
        } else if (known->n > 0) {
            hs_json_key(out, NULL);
            hs_buffer_put(out, from->memo->text.p + known->off, known->n);
        }
        off += off < out->n && out->p[off] == ',';
        *place_of(&next, digest) =
            (struct tag_piece){digest, (uint32_t)off, (uint32_t)(out->n - off)};
    }
    hs_json_close(out, '}');
    if (from->memo != NULL && !out->failed)
        remember(from->memo, &next, out);
    tag_memo_free(&next);
}
