/* handover.c - gives the worker the registry's state, and reports the progress of changes. */
#include "registry_int.h"

/* Each instance announces the reason of a drain, if all of them have room for it. Overwrites the
 * scratch buffer. */
static struct hs_definitions *create_public(struct hs_registry *r)
{
    struct hs_fields all = hs_fields_of(&r->composition.instances);
    uint32_t size_max = r->limits.is_wide ? HS_DEFINITIONS_PUBLIC_MAX : HS_DEFINITIONS_PART_MAX;
    hs_fields_clear(&r->scratch);
    for (struct hs_fields rest = all, f;
         r->drain_reason[0] != '\0' && hs_fields_shift(&rest, "service=", &f);) {
        struct hs_fields checks = sections_checks_of(f);
        hs_definitions_put_public(&r->scratch, (struct hs_fields){f.p, checks.p});
        hs_fields_put(&r->scratch, HS_DRAIN_FIELD "%s", r->drain_reason);
        hs_definitions_put_public(&r->scratch, checks);
    }
    if (r->scratch.n == 0 || r->scratch.is_full || r->scratch.n > size_max) {
        hs_fields_clear(&r->scratch);
        hs_definitions_put_public(&r->scratch, all);
    }
    return hs_definitions_create(hs_fields_of(&r->scratch));
}

void hs_registry_announce_api(struct hs_registry *r, uint16_t port)
{
    hs_lock_take(r->lock);
    if (r->api_port != port)
        registry_changed(r, false, false);
    r->api_port = port;
    hs_lock_release(r->lock);
}

/* The instance of the API is in no file, so it must not be what makes a node wide. */
static void compose(struct hs_registry *r)
{
    hs_fields_clear(&r->scratch);
    hs_fields_append(&r->scratch, hs_fields_of(&r->configured));
    hs_fields_append(&r->scratch, hs_fields_of(&r->registered));
    struct hs_fields others = hs_fields_of(&r->scratch);
    if (r->api_port != 0) {
        hs_fields_put(&r->scratch, "service=" HS_API_SERVICE);
        hs_fields_put(&r->scratch, "id=" HS_API_SERVICE);
        hs_fields_put(&r->scratch, "port=%u", r->api_port);
        if (sections_check(&r->scratch, &r->composition) == NULL &&
            (r->limits.is_wide || limits_are_narrow(r)))
            return;
    }
    sections_compose(others, &r->composition);
}

bool hs_registry_read(struct hs_registry *r, uint64_t known, struct hs_registry_state *s)
{
    hs_lock_take(r->lock);
    bool has_changed = r->changes_n != known;
    if (has_changed) {
        compose(r);
        s->number = r->changes_n;
        s->interval_ms = r->interval_ms;
        s->all = hs_definitions_create(hs_fields_of(&r->composition.instances));
        s->member = hs_definitions_create(hs_fields_of(&r->composition.member));
        s->public = create_public(r);
        beats_copy(&s->beats, &r->beats);
    }
    hs_lock_release(r->lock);
    return has_changed;
}

static bool is_same(const struct hs_listing *a, const struct hs_listing *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    return a->definitions->hash == b->definitions->hash &&
           memcmp(a->results, b->results, a->definitions->checks_n * sizeof(a->results[0])) == 0;
}

void hs_registry_set_member_checks(struct hs_registry *r, struct hs_listing *l)
{
    hs_lock_take(r->lock);
    bool has_changed = !is_same(r->member, l);
    hs_listing_assign(&r->member, l);
    atomic_fetch_add(&r->member_version, has_changed);
    hs_lock_release(r->lock);
    if (has_changed && r->conf.progress != NULL)
        hs_wake_force(r->conf.progress);
}

uint64_t hs_registry_member_version(const struct hs_registry *r)
{
    return atomic_load(&r->member_version);
}

struct hs_listing *hs_registry_member_checks(struct hs_registry *r)
{
    struct hs_listing *l = NULL;
    hs_lock_take(r->lock);
    hs_listing_assign(&l, r->member);
    hs_lock_release(r->lock);
    return l;
}

void hs_registry_set_shown(struct hs_registry *r, uint64_t number)
{
    atomic_store(&r->shown, number);
    if (r->conf.progress != NULL)
        hs_wake_force(r->conf.progress);
}

bool hs_registry_is_shown(const struct hs_registry *r, uint64_t number)
{
    return atomic_load(&r->shown) >= number;
}

struct hs_registry_ticket hs_registry_ticket(struct hs_registry *r, uint64_t number)
{
    struct hs_registry_ticket ticket = {.number = number};
    _Static_assert(sizeof(ticket.to_save) == sizeof(r->last_to_save), "one number for each file");
    hs_lock_take(r->lock);
    for (enum file_kind kind = 0; kind < FILE_KINDS; kind++)
        ticket.to_save[kind] = number < r->last_to_save[kind] ? number : r->last_to_save[kind];
    hs_lock_release(r->lock);
    return ticket;
}

enum hs_registry_progress hs_registry_progress(const struct hs_registry *r,
                                               struct hs_registry_ticket ticket)
{
    if (!hs_registry_is_shown(r, ticket.number))
        return HS_CHANGE_PENDING;
    for (enum file_kind kind = 0; kind < FILE_KINDS; kind++) {
        const struct registry_file *f = &r->files[kind];
        if (atomic_load(&f->saved) < ticket.to_save[kind])
            return atomic_load(&f->lost) >= ticket.to_save[kind] ? HS_CHANGE_UNSAVED
                                                                 : HS_CHANGE_PENDING;
    }
    return HS_CHANGE_DONE;
}
