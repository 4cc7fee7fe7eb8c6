/* outputs.c - the last output of each check. A check without output takes no memory. */
#include "registry_int.h"

struct output {
    uint64_t target;
    char text[];
};

/* Returns outputs_n if the target has no output. */
static uint32_t find(const struct hs_registry *r, uint64_t target)
{
    uint32_t i = 0;
    while (i < r->outputs_n && r->outputs[i]->target != target)
        i++;
    return i;
}

static void drop(struct hs_registry *r, uint32_t i)
{
    hs_free(r->outputs[i]);
    r->outputs[i] = r->outputs[--r->outputs_n];
}

void outputs_prune(struct hs_registry *r)
{
    for (uint32_t i = r->outputs_n; i-- > 0;)
        if (beats_find_target(&r->beats, r->outputs[i]->target) == NULL)
            drop(r, i);
}

/* Without memory, the check has no output rather than an outdated output. `b` may be NULL. */
static void replace(struct hs_registry *r, const struct hs_beat *b, const struct hs_output *o)
{
    char text[HS_OUTPUT_SIZE];
    if (b == NULL)
        return;
    uint32_t i = find(r, b->target);
    if (i < r->outputs_n)
        drop(r, i);
    size_t size = strlen(hs_output_text(o, text)) + 1;
    struct output *kept = size > 1 ? hs_alloc_raw(sizeof(*kept) + size) : NULL;
    if (kept == NULL)
        return;
    HS_ASSERT(r->outputs_n < HS_CHECKS_MAX);
    kept->target = b->target;
    memcpy(kept->text, text, size);
    r->outputs[r->outputs_n++] = kept;
}

void hs_registry_set_output(struct hs_registry *r, const char *check_id, const struct hs_output *o)
{
    hs_lock_take(r->lock);
    replace(r, hs_beats_find(&r->beats, check_id), o);
    hs_lock_release(r->lock);
}

void hs_registry_note_output(struct hs_registry *r, uint64_t target, const struct hs_output *o)
{
    hs_lock_take(r->lock);
    replace(r, beats_find_target(&r->beats, target), o);
    hs_lock_release(r->lock);
}

const char *hs_registry_output(struct hs_registry *r, const char *check_id,
                               char text[HS_OUTPUT_SIZE])
{
    hs_lock_take(r->lock);
    const struct hs_beat *b = hs_beats_find(&r->beats, check_id);
    uint32_t i = b != NULL ? find(r, b->target) : r->outputs_n;
    snprintf(text, HS_OUTPUT_SIZE, "%s", i < r->outputs_n ? r->outputs[i]->text : "");
    hs_lock_release(r->lock);
    return text;
}
