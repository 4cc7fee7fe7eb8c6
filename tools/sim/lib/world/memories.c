/* memories.c - a virtual machine is saved, and later reverted or cloned.
 *
 * A snapshot has the core's memory, its monotonic clock and its ends of the connections. The peers
 * have forgotten those connections when the snapshot resumes, and its dials fail.
 */
#include "sim_int.h"

enum { DIALS_MAX = 256 }; /* above a member's limit of watches and attempts */

struct memory {
    uintptr_t *words;
    uintptr_t base; /* where the core was */
    struct end *ends;
    uint32_t ends_hi, free_end, ends_n, addr;
    struct hs_dial dials[DIALS_MAX];
    uint32_t dials_n;
    int64_t mono_us;
    struct hs_node_id id;
};

/* Copies a core, whose pointers to its own parts move from one base to another. The target is
 * mostly untouched pages of zeros, and they stay so. */
static void copy_core(const struct hs_sim *s, uintptr_t *to, uintptr_t to_base,
                      const uintptr_t *from, uintptr_t from_base)
{
    size_t size = hs_core_size(&s->core_opts);

    for (size_t k = 0; k < size / sizeof(*to); k++) {
        uintptr_t word = from[k] - from_base <= size ? from[k] - from_base + to_base : from[k];
        if (to[k] != word)
            to[k] = word;
    }
}

static void note_dial(struct hs_sim *s, uint32_t i, struct memory *m, uint32_t ev)
{
    const struct event *e = event_at(s, ev);

    if (e->node != i || e->life != s->nodes[i].life ||
        (e->type != EV_SYN && e->type != EV_DIAL_FAILED && !(e->type == EV_UP && e->outbound)))
        return;
    HS_ASSERT(m->dials_n < DIALS_MAX);
    m->dials[m->dials_n++] = e->dial;
}

void memories_take(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];

    if (!n->running || !n->fleet.is_configured || n->fleet.is_leaving)
        return;
    struct memory *m = must(hs_alloc(sizeof(*m)));

    *m = (struct memory){.words = must(hs_reserve(hs_core_size(&s->core_opts))),
                         .base = (uintptr_t)n->mem,
                         .ends = must(hs_alloc((n->ends_hi + 1) * sizeof(*n->ends))),
                         .ends_hi = n->ends_hi,
                         .free_end = n->free_end,
                         .ends_n = n->ends_n,
                         .addr = n->addr,
                         .mono_us = clocks_now(s, i).mono.ms * MS,
                         .id = n->id};
    copy_core(s, m->words, m->base, n->mem, m->base);
    memcpy(m->ends, n->ends, n->ends_hi * sizeof(*n->ends));
    for (uint32_t k = 0; k < s->heap.soon_n; k++)
        note_dial(s, i, m, s->heap.soon[k].ev);
    for (uint32_t k = 0; k < s->heap.n; k++)
        note_dial(s, i, m, s->heap.v[k].ev);
    memories_destroy(n->memory);
    n->memory = m;
}

static void resume_connections(struct hs_sim *s, uint32_t i, const struct memory *m)
{
    struct node *n = &s->nodes[i];

    memcpy(n->ends, m->ends, m->ends_hi * sizeof(*n->ends));
    n->ends_hi = m->ends_hi;
    n->free_end = m->free_end;
    n->ends_n = m->ends_n;
    for (struct end *e = n->ends; e < n->ends + n->ends_hi; e++) {
        e->far_gone = true;
        e->reset = false;
        e->stalled_n = 0;
    }
    for (uint32_t k = 0; k < m->dials_n; k++) {
        uint32_t ev = event_take(s, EV_DIAL_FAILED, i);
        event_at(s, ev)->outcome = HS_DIAL_ERROR;
        event_at(s, ev)->dial = m->dials[k];
        event_push(s, ev, s->now);
    }
}

/* A fresh process lends its place in the world to the snapshot. */
void memories_resume(struct hs_sim *s, uint32_t i, const struct memory *m)
{
    struct node *n = &s->nodes[i];
    struct hs_topo *unused = world_fresh_topo(s);

    world_stop(s, i, true);
    disk_fini(&n->disk);
    n->clock_mono_us = m->mono_us;
    n->clock_at = s->now;
    unused->nodes[0].id = m->id;
    world_start(s, i, unused);
    hs_topo_destroy(unused);
    copy_core(s, n->mem, (uintptr_t)n->mem, m->words, m->base);
    disk_save_first(s, i);
    resume_connections(s, i, m);
    n->fleet.has_met = true;                     /* perhaps, before the snapshot */
    n->fleet.is_configured = n->addr == m->addr; /* a clone soon notices its new address */
    world_schedule_tick(s, i);
    checks_sick(s, i, -1);
}

void memories_destroy(struct memory *m)
{
    if (m == NULL)
        return;
    hs_free(m->words);
    hs_free(m->ends);
    hs_free(m);
}
