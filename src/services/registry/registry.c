/* registry.c - the configured and the registered instances, and the changes to them.
 *
 * A change builds the next state in a scratch buffer, and takes effect only if that state is valid
 * as a whole. A check that was added on its own has the field "added=yes".
 */
#include "registry_int.h"

#define IN_CONFIGURATION \
    "a 'service' line of the configuration or a file in consul-service-dir defines this ID; " \
    "edit that definition"
#define NO_INSTANCE "this node has no instance with that ID"

struct hs_registry *hs_registry_create(const struct hs_registry_conf *conf)
{
    struct hs_registry *r = hs_reserve(sizeof(*r));
    if (r == NULL || (r->lock = hs_lock_create()) == NULL) {
        hs_free(r);
        return NULL;
    }
    r->conf = *conf;
    return r;
}

void hs_registry_destroy(struct hs_registry *r)
{
    if (r == NULL)
        return;
    r->beats.n = 0;
    outputs_prune(r);
    hs_listing_drop(r->member);
    hs_lock_destroy(r->lock);
    hs_free(r);
}

struct hs_registry_change registry_refusal(const char *why, bool is_unknown)
{
    return (struct hs_registry_change){.why = why, .is_unknown = is_unknown};
}

struct hs_registry_change registry_changed(struct hs_registry *r, bool saves_services,
                                           bool saves_reports)
{
    r->changes_n++;
    if (saves_services)
        r->last_to_save[FILE_SERVICES] = r->changes_n;
    if (saves_reports)
        r->last_to_save[FILE_REPORTS] = r->changes_n;
    registry_wake(r);
    return (struct hs_registry_change){.number = r->changes_n};
}

static bool has_instance(const struct hs_field_buffer *b, const char *id)
{
    return sections_find_instance(hs_fields_of(b), id, &(struct hs_fields){0});
}

static bool has_check(struct hs_fields all, const char *id)
{
    return sections_find_check(all, id, &(struct hs_fields){0});
}

static bool assign(struct hs_field_buffer *b, const char *p, size_t n)
{
    bool differs = b->n != n || memcmp(b->p, p, n) != 0;
    hs_fields_clear(b);
    hs_fields_append(b, (struct hs_fields){p, p + n});
    return differs;
}

/* The scratch buffer has configured_n bytes of configured sections, and then the registered. */
static struct hs_registry_change commit(struct hs_registry *r, uint32_t configured_n,
                                        bool is_forced)
{
    const char *why = limits_check(r);
    if (why != NULL)
        return registry_refusal(why, false);
    limits_adopt(r);
    bool has_new_ttl = beats_renew(r, hs_fields_of(&r->scratch), r->scratch.p + configured_n);
    outputs_prune(r);
    beats_blank_results(&r->scratch);
    bool must_save =
        assign(&r->registered, r->scratch.p + configured_n, r->scratch.n - configured_n);
    assign(&r->configured, r->scratch.p, configured_n);
    return must_save || is_forced ? registry_changed(r, must_save, has_new_ttl)
                                  : (struct hs_registry_change){.number = r->changes_n};
}

static void begin(struct hs_registry *r)
{
    limits_begin(r);
    hs_fields_clear(&r->scratch);
    hs_fields_append(&r->scratch, hs_fields_of(&r->configured));
}

/* ---- the configuration ---- */

struct hs_registry_change hs_registry_configure(struct hs_registry *r,
                                                const struct hs_field_buffer *sections,
                                                uint32_t interval_ms)
{
    struct hs_registry_change change = {0};
    struct hs_fields f;
    hs_lock_take(r->lock);
    limits_begin(r);
    hs_fields_clear(&r->scratch);
    r->scratch.is_full = sections->is_full;
    for (struct hs_fields rest = hs_fields_of(sections); hs_fields_shift(&rest, "service=", &f);) {
        const char *id = hs_fields_get(f, "id=", "");
        if (id[0] != '\0' && sections_is_attachment(f) && !has_instance(sections, id))
            change.why = "the ServiceID of a check names no instance of the configuration";
        sections_put_head(&r->scratch, f, NULL);
        hs_fields_append(&r->scratch, sections_checks_of(f));
    }
    uint32_t configured_n = r->scratch.n;
    change.why = change.why != NULL ? change.why : limits_check(r);
    if (change.why == NULL) {
        conflicts_put_registered(r);
        change = commit(r, configured_n, true);
        r->interval_ms = interval_ms;
        r->has_started = true;
    }
    hs_lock_release(r->lock);
    return change;
}

void registry_restore(struct hs_registry *r, struct hs_fields registered)
{
    hs_lock_take(r->lock);
    assign(&r->registered, registered.p, (size_t)(registered.end - registered.p));
    beats_renew(r, hs_fields_of(&r->registered), r->registered.p);
    hs_lock_release(r->lock);
}

/* ---- instances ---- */

struct registration {
    struct hs_fields fields;
    const char *id;
    bool keeps_checks;
    uint32_t evicted_n;
    char (*evicted)[HS_INSTANCE_ID_SIZE];
};

static bool is_evicted(const struct registration *g, const char *id)
{
    for (uint32_t i = 0; i < g->evicted_n; i++)
        if (strcmp(g->evicted[i], id) == 0)
            return true;
    return false;
}

/* As in Consul, the checks that a registration omits stay, so that no dead instance passes. */
static void put_registration(struct hs_field_buffer *b, const struct registration *g,
                             struct hs_fields old)
{
    sections_put_head(b, g->fields, hs_fields_get(old, "maintenance=", NULL));
    hs_fields_append(b, sections_checks_of(g->fields));
    for (struct hs_fields check; g->keeps_checks && hs_fields_shift(&old, "check=", &check);)
        if (!has_check(g->fields, hs_fields_get(check, "check=", "")))
            hs_fields_append(b, check);
}

static struct hs_registry_change try_registration(struct hs_registry *r,
                                                  const struct registration *g)
{
    struct hs_fields rest = hs_fields_of(&r->registered), f;
    begin(r);
    while (hs_fields_shift(&rest, "service=", &f))
        if (strcmp(hs_fields_get(f, "id=", ""), g->id) == 0)
            put_registration(&r->scratch, g, f);
        else if (!is_evicted(g, hs_fields_get(f, "id=", "")))
            hs_fields_append(&r->scratch, f);
    if (!has_instance(&r->registered, g->id))
        put_registration(&r->scratch, g, rest);
    return commit(r, r->configured.n, false);
}

/* Chooses the longest-critical other instance of the same service. False if there is none. */
static bool evict_another(struct hs_registry *r, struct registration *g)
{
    const char *name = hs_fields_get(g->fields, "service=", ""), *chosen = NULL;
    int64_t best = INT64_MAX;
    for (struct hs_fields rest = hs_fields_of(&r->registered), f;
         hs_fields_shift(&rest, "service=", &f);) {
        const char *id = hs_fields_get(f, "id=", "");
        if (strcasecmp(hs_fields_get(f, "service=", ""), name) != 0 || strcmp(id, g->id) == 0 ||
            is_evicted(g, id))
            continue;
        int64_t rank = beats_eviction_rank(&r->beats, f);
        chosen = rank < best ? id : chosen;
        best = hs_min(best, rank);
    }
    if (chosen != NULL)
        snprintf(g->evicted[g->evicted_n++], HS_INSTANCE_ID_SIZE, "%s", chosen);
    return chosen != NULL;
}

/* A repeated registration shows no new program. */
static bool is_new_at_endpoint(const struct hs_registry *r, const struct registration *g)
{
    struct hs_fields old;
    return !sections_find_instance(hs_fields_of(&r->registered), g->id, &old) ||
           !takeover_shares_endpoint(old, g->fields);
}

static void evict_failing(struct hs_registry *r, struct registration *g)
{
    for (struct hs_fields rest = hs_fields_of(&r->registered), f;
         hs_fields_shift(&rest, "service=", &f);)
        if (takeover_shares_endpoint(f, g->fields) && takeover_is_failing(&r->beats, f))
            snprintf(g->evicted[g->evicted_n++], HS_INSTANCE_ID_SIZE, "%s",
                     hs_fields_get(f, "id=", ""));
}

static void contest_older(struct hs_registry *r, const struct registration *g)
{
    const char *kept =
        takeover_contest(&r->beats, hs_fields_of(&r->registered), g->fields, hs_clock().mono.ms);
    if (kept != NULL)
        hs_log(HS_LOG_NOTICE,
               "Kept the instance %s, whose check failed before the instance %s registered at its "
               "address and port. Deregister the older instance if its program has gone.",
               kept, g->id);
}

/* The worker probes a failing check again soon, even if the registration has changed nothing. */
static void restart_checks(struct hs_registry *r, const char *instance_id, struct hs_fields checks)
{
    beats_restart(r, instance_id, checks);
    for (const char *id; (id = hs_fields_next(&checks, "check=")) != NULL;) {
        const struct hs_beat *b = hs_beats_find(&r->beats, id);
        if (b->ttl_ms == 0 && b->failing_at != 0)
            registry_changed(r, false, false);
    }
}

static struct hs_registry_change enrol(struct hs_registry *r, struct hs_fields fields,
                                       bool keeps_checks)
{
    char evicted[HS_INSTANCES_MAX][HS_INSTANCE_ID_SIZE];
    struct registration g = {fields, hs_fields_get(fields, "id=", ""), keeps_checks, 0, evicted};
    struct hs_registry_change change = registry_refusal(hs_definitions_check(fields), false);
    hs_lock_take(r->lock);
    if (has_instance(&r->configured, g.id))
        change.why = IN_CONFIGURATION;
    bool is_new = change.why == NULL && is_new_at_endpoint(r, &g);
    if (is_new && r->conf.replaces_on_reuse)
        evict_failing(r, &g);
    uint32_t replaced_n = g.evicted_n;
    if (change.why == NULL)
        do
            change = try_registration(r, &g);
        while (hs_definitions_is_full(change.why) && evict_another(r, &g));
    if (change.why == NULL)
        restart_checks(r, g.id, fields);
    if (change.why == NULL && is_new)
        contest_older(r, &g);
    hs_lock_release(r->lock);
    for (uint32_t i = 0; change.why == NULL && i < replaced_n; i++)
        hs_log(HS_LOG_WARNING,
               "Deregistered the instance %s: its check has failed, and the instance %s has taken "
               "its address and port (service-replace-on-reuse).",
               g.evicted[i], g.id);
    for (uint32_t i = replaced_n; change.why == NULL && i < g.evicted_n; i++)
        hs_log(HS_LOG_WARNING,
               "This node is full, so the instance %s replaces %s, the longest-critical instance "
               "of the service %s.",
               g.id, g.evicted[i], hs_fields_get(fields, "service=", ""));
    return change;
}

struct hs_registry_change hs_registry_register(struct hs_registry *r, struct hs_fields fields)
{
    return enrol(r, fields, true);
}

struct hs_registry_change hs_registry_replace(struct hs_registry *r, struct hs_fields fields)
{
    return enrol(r, fields, false);
}

struct hs_registry_change registry_deregister(struct hs_registry *r, const char *id)
{
    struct hs_fields all = hs_fields_of(&r->registered), old;
    if (has_instance(&r->configured, id))
        return registry_refusal(IN_CONFIGURATION, false);
    if (!sections_find_instance(all, id, &old))
        return registry_refusal(NO_INSTANCE, true);
    takeover_note_departure(&r->beats, all, old);
    begin(r);
    hs_fields_append(&r->scratch, (struct hs_fields){all.p, old.p});
    hs_fields_append(&r->scratch, (struct hs_fields){old.end, all.end});
    return commit(r, r->configured.n, false);
}

struct hs_registry_change hs_registry_deregister(struct hs_registry *r, const char *id)
{
    hs_lock_take(r->lock);
    struct hs_registry_change change = registry_deregister(r, id);
    hs_lock_release(r->lock);
    return change;
}

/* ---- maintenance and single checks ---- */

struct edit {
    const char *id; /* of the instance that changes; "" for the member; or NULL */
    bool sets_maintenance;
    const char *maintenance;
    const char *check_id;   /* the check that leaves its present place, or NULL */
    struct hs_fields check; /* the check that the instance gets; may be empty */
};

static void put_added(struct hs_registry *r, struct hs_fields check)
{
    if (check.p == check.end)
        return;
    hs_fields_append(&r->scratch, check);
    hs_fields_put(&r->scratch, "added=yes");
}

/* Returns whether the section is that of the edit. A replaced check keeps its place. */
static bool put_edited(struct hs_registry *r, struct hs_fields section, const struct edit *e)
{
    bool is_target = e->id != NULL && strcmp(hs_fields_get(section, "id=", ""), e->id) == 0;
    bool is_placed = !is_target;
    uint32_t start = r->scratch.n;
    sections_put_head(&r->scratch, section,
                      is_target && e->sets_maintenance
                          ? e->maintenance
                          : hs_fields_get(section, "maintenance=", NULL));
    for (struct hs_fields check; hs_fields_shift(&section, "check=", &check);) {
        if (e->check_id == NULL || strcmp(hs_fields_get(check, "check=", ""), e->check_id) != 0) {
            hs_fields_append(&r->scratch, check);
        } else if (!is_placed) {
            put_added(r, e->check);
            is_placed = true;
        }
    }
    if (!is_placed)
        put_added(r, e->check);
    sections_end(&r->scratch, start);
    return is_target;
}

static struct hs_registry_change refusal_of(const struct hs_registry *r, const struct edit *e)
{
    bool is_member = e->id != NULL && e->id[0] == '\0' && !e->sets_maintenance;
    if (e->id != NULL && !is_member && !has_instance(&r->registered, e->id) &&
        !has_instance(&r->configured, e->id))
        return registry_refusal(NO_INSTANCE, true);
    if (e->check_id != NULL && has_check(hs_fields_of(&r->configured), e->check_id))
        return registry_refusal(IN_CONFIGURATION, false);
    if (e->id == NULL && !has_check(hs_fields_of(&r->registered), e->check_id))
        return registry_refusal(HS_NO_CHECK, true);
    return registry_refusal(NULL, false);
}

static struct hs_registry_change apply(struct hs_registry *r, const struct edit *e)
{
    hs_lock_take(r->lock);
    struct hs_registry_change change = refusal_of(r, e);
    if (change.why == NULL) {
        bool is_done = e->id == NULL;
        begin(r);
        for (struct hs_fields rest = hs_fields_of(&r->registered), f;
             hs_fields_shift(&rest, "service=", &f);)
            is_done = put_edited(r, f, e) || is_done;
        if (!is_done) {
            uint32_t start = r->scratch.n;
            sections_begin_attachment(&r->scratch, e->id, e->maintenance);
            put_added(r, e->check);
            sections_end(&r->scratch, start);
        }
        change = commit(r, r->configured.n, false);
    }
    if (change.why == NULL)
        restart_checks(r, NULL, e->check);
    hs_lock_release(r->lock);
    return change;
}

struct hs_registry_change hs_registry_maintain(struct hs_registry *r, const char *id,
                                               const char *reason)
{
    return apply(r, &(struct edit){.id = id, .sets_maintenance = true, .maintenance = reason});
}

struct hs_registry_change hs_registry_add(struct hs_registry *r, const char *instance_id,
                                          struct hs_fields check)
{
    return apply(r, &(struct edit){.id = instance_id,
                                   .check_id = hs_fields_get(check, "check=", ""),
                                   .check = check});
}

struct hs_registry_change hs_registry_remove(struct hs_registry *r, const char *check_id)
{
    return apply(r, &(struct edit){.check_id = check_id});
}
