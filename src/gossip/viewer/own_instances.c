/* own_instances.c - hands this node's instances to the core, which announces them.
 *
 * The core cannot read definitions. While the node is over its budget, the viewer therefore tells
 * the core what kind of change it has, and which part of the change must not wait. The viewer also
 * holds back young instances then, because each would soon cost a withdrawal that cannot wait.
 *
 * A withdrawal takes the other changes along. Otherwise a deployment could withdraw an instance
 * while its replacement waits. New metadata replaces nothing, and still waits. In a series of
 * withdrawals, only a steady instance takes changes along, or a loop would never wait.
 */
#include "viewer_int.h"

#include <string.h>

enum {
    YOUNG_MS = 2000,
    SERIES_MS = 2000, /* withdrawals that are closer together form a series */
    STEADY_MS = 5000, /* replacing all definitions once in this time costs about the default rate */
};

/* NULL: no memory. */
static struct hs_listing *listing_of(const struct hs_viewer *v, const char *services)
{
    struct hs_services_summary summary;
    if (!hs_services_read_summary(services, &summary))
        return listings_of_plain(services);
    struct hs_definitions *d = definitions_find(&v->store, summary.hash);
    return d != NULL ? hs_listing_create(d, summary.results) : NULL;
}

struct losses {
    uint32_t short_lived_n;
    bool takes_others; /* a withdrawal takes the other changes along */
};

static struct losses follow_ages(struct hs_viewer *v, const struct hs_listing *now)
{
    struct own_state *own = &v->own;
    struct age ages[HS_INSTANCES_MAX];
    struct losses losses = {0};
    for (uint32_t i = 0; i < now->definitions->n; i++)
        ages[i] = (struct age){v->now_ms, v->now_ms};
    for (uint32_t i = 0; own->listing != NULL && i < own->listing->definitions->n; i++) {
        const struct hs_definition *old = &own->listing->definitions->v[i];
        const struct hs_definition *d = hs_listing_find(now, old);
        struct age age = own->ages[i];
        if (hs_listing_withdraws(own->listing, old, now)) {
            losses.takes_others |=
                v->now_ms >= own->series_until_ms || v->now_ms - age.withdrawn_ms >= STEADY_MS;
            own->series_until_ms = v->now_ms + SERIES_MS;
            age.withdrawn_ms = v->now_ms;
        }
        if (d != NULL)
            ages[d - now->definitions->v] = age;
        losses.short_lived_n += d == NULL && v->now_ms - age.began_ms < YOUNG_MS;
    }
    memcpy(own->ages, ages, now->definitions->n * sizeof(ages[0]));
    return losses;
}

/* A bit for each young instance that other members do not have. Sets the time to look again. */
static uint64_t find_young(struct hs_viewer *v, const struct hs_listing *announced)
{
    struct own_state *own = &v->own;
    const struct hs_definitions *all = own->listing->definitions;
    uint64_t bits = 0;
    for (uint32_t i = 0; i < all->n; i++) {
        int64_t old_ms = own->ages[i].began_ms + YOUNG_MS;
        if (v->now_ms >= old_ms || hs_listing_find(announced, &all->v[i]) != NULL)
            continue;
        own->due_ms = bits == 0 ? old_ms : hs_min(own->due_ms, old_ms);
        bits |= UINT64_C(1) << i;
    }
    return bits;
}

static const struct hs_offer *offer_of(struct hs_viewer *v, const struct hs_listing *l,
                                       struct hs_offer *offer)
{
    hs_offer_write(offer, l->definitions, l->results);
    definitions_add_own(v, offer->definitions);
    return offer;
}

static void step(struct hs_viewer *v, const struct hs_cmd *cmd)
{
    v->conf.step(v->conf.ctx, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = cmd});
}

/* No snapshot of this node has the definitions that wait, nor those that other members have. */
static void keep(struct hs_viewer *v, struct hs_definitions **place, const char *services)
{
    struct hs_services_summary summary;
    struct hs_definitions *d = hs_services_read_summary(services, &summary)
                                   ? definitions_find(&v->store, summary.hash)
                                   : NULL;
    hs_definitions_drop(*place); /* the store has a reference too */
    *place = d != NULL ? hs_definitions_keep(d) : NULL;
}

/* Splits a change into withdrawals, which are announced at once, and changes that wait. The whole
 * offer is announced at once if the split fails, for lack of memory or because the remaining
 * instances would exceed a limit. */
static void offer_over_budget(struct hs_viewer *v, struct hs_cmd cmd, bool is_throttled,
                              bool takes_others)
{
    const struct hs_listing *now = v->own.listing;
    struct hs_listing *was = listing_of(v, hs_core_announced(v->conf.core)), *settled = NULL;
    struct hs_listing *rest = was != NULL && now != NULL ? hs_listing_withdraw(was, now) : NULL;
    struct hs_offer offers[2];
    cmd.only_adds = rest != NULL && hs_listing_only_adds(was, now);
    if (rest == NULL) {
        cmd.remaining = cmd.offer;
    } else if (rest != was && takes_others) {
        hs_listing_drop(rest);
        rest = hs_listing_with_old_meta(was, now);
        cmd.remaining = rest != NULL ? offer_of(v, rest, &offers[0]) : cmd.offer;
    } else {
        cmd.remaining = rest != was ? offer_of(v, rest, &offers[0]) : NULL;
        uint64_t young = is_throttled || !cmd.only_adds ? find_young(v, was) : 0;
        settled = young != 0 ? hs_listing_without(now, young) : NULL;
        cmd.settled = settled != NULL ? offer_of(v, settled, &offers[1]) : NULL;
    }
    step(v, &cmd);
    keep(v, &v->own.settled, cmd.settled != NULL ? cmd.settled->services : "");
    hs_listing_drop(settled);
    hs_listing_drop(rest);
    hs_listing_drop(was);
}

static void offer(struct hs_viewer *v, struct losses losses)
{
    struct hs_cmd cmd = {
        .type = HS_CMD_SERVICES, .offer = &v->own.offer, .short_lived_n = losses.short_lived_n};
    enum hs_budget budget = hs_core_budget(v->conf.core, (hs_mono){v->now_ms});
    v->own.due_ms = 0;
    if (budget == HS_BUDGET_LEFT)
        step(v, &cmd);
    else
        offer_over_budget(v, cmd, budget == HS_BUDGET_THROTTLED, losses.takes_others);
    keep(v, &v->own.announced, hs_core_announced(v->conf.core));
}

void hs_viewer_announce(struct hs_viewer *v, hs_mono now, const struct hs_offer *o)
{
    v->now_ms = now.ms;
    definitions_add_own(v, o->definitions);
    struct hs_listing *l = listing_of(v, o->services);
    struct losses losses = l != NULL ? follow_ages(v, l) : (struct losses){0};
    hs_listing_drop(v->own.listing);
    v->own.listing = l;
    v->own.offer = *o;
    if (l != NULL && o->definitions != NULL) /* the caller may free its equal copy */
        v->own.offer.definitions = l->definitions;
    offer(v, losses);
}

void own_instances_advance(struct hs_viewer *v)
{
    if (v->own.due_ms != 0 && v->now_ms >= v->own.due_ms && v->conf.may_step(v->conf.ctx))
        offer(v, (struct losses){0});
}

void own_instances_fini(struct own_state *own)
{
    hs_listing_drop(own->listing);
    hs_definitions_drop(own->settled);
    hs_definitions_drop(own->announced);
}
