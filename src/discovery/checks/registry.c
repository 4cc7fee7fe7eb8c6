/* registry.c - the configured and the registered instances, and the changes to them.
 *
 * A change builds the next state in a scratch buffer, and takes effect only if that state is valid
 * as a whole. The result of a TTL check is one of its fields, so the result is saved with the rest.
 */
#include "checks_int.h"

#define IN_CONFIGURATION \
    "a 'service' line of the configuration defines this ID; edit that line, or drain the node"

static struct hs_checks_change refusal(const char *why, bool is_unknown)
{
    return (struct hs_checks_change){.why = why, .is_unknown = is_unknown};
}

static struct hs_checks_change no_change(const struct registry *r)
{
    return (struct hs_checks_change){.number = r->changes_n};
}

static struct hs_checks_change changed(struct hs_checks *k, bool must_save)
{
    struct registry *r = &k->registry;
    r->changes_n++;
    r->last_to_save = must_save ? r->changes_n : r->last_to_save;
    hs_wake_force(&k->wake);
    return no_change(r);
}

static bool find_instance(const struct hs_field_buffer *b, const char *id, struct hs_fields *f)
{
    return hs_fields_find(hs_fields_of(b), "service=", "id=", id, f);
}

static bool find_check(struct hs_fields all, const char *id, struct hs_fields *check)
{
    for (struct hs_fields instance; hs_fields_shift(&all, "service=", &instance);)
        if (hs_fields_find(instance, "check=", "check=", id, check))
            return true;
    return false;
}

static struct beat *find_beat(struct registry *r, const char *check_id)
{
    uint64_t hash = hs_hash(check_id, strlen(check_id));
    for (struct beat *b = r->beats; b < r->beats + r->beats_n; b++)
        if (b->check == hash)
            return b;
    return NULL;
}

/* Gives every registered check a beat. The TTL of a new check starts now. */
static void renew_beats(struct registry *r)
{
    struct beat beats[HS_CHECKS_MAX];
    struct hs_fields f = hs_fields_of(&r->registered);
    uint32_t n = 0;
    for (const char *id; (id = hs_fields_next(&f, "check=")) != NULL;) {
        const struct beat *old = find_beat(r, id);
        beats[n++] =
            old != NULL ? *old : (struct beat){hs_hash(id, strlen(id)), hs_clock().mono.ms, 0};
    }
    memcpy(r->beats, beats, n * sizeof(beats[0]));
    r->beats_n = n;
}

static bool assign(struct hs_field_buffer *b, const char *p, size_t n)
{
    bool differs = b->n != n || memcmp(b->p, p, n) != 0;
    hs_fields_clear(b);
    hs_fields_append(b, (struct hs_fields){p, p + n});
    return differs;
}

/* The scratch buffer has configured_n bytes of configured instances, and then the registered. */
static struct hs_checks_change commit(struct hs_checks *k, uint32_t configured_n, bool is_forced)
{
    struct registry *r = &k->registry;
    const char *why = hs_definitions_check_buffer(&r->scratch);
    if (why != NULL)
        return refusal(why, false);
    bool must_save =
        assign(&r->registered, r->scratch.p + configured_n, r->scratch.n - configured_n);
    assign(&r->configured, r->scratch.p, configured_n);
    renew_beats(r);
    return must_save || is_forced ? changed(k, must_save) : no_change(r);
}

/* Fills the scratch buffer up to the registered instance `old`. */
static void begin_replacing(struct registry *r, struct hs_fields old)
{
    hs_fields_clear(&r->scratch);
    hs_fields_append(&r->scratch, hs_fields_of(&r->configured));
    hs_fields_append(&r->scratch, (struct hs_fields){r->registered.p, old.p});
}

static struct hs_checks_change end_replacing(struct hs_checks *k, struct hs_fields old)
{
    struct registry *r = &k->registry;
    hs_fields_append(&r->scratch, (struct hs_fields){old.end, hs_fields_of(&r->registered).end});
    return commit(k, r->configured.n, false);
}

/* Copies an instance with another maintenance, which comes before the checks. A check that has a
 * result keeps its result in `old`. */
static void put_instance(struct hs_field_buffer *b, struct hs_fields f, struct hs_fields old,
                         const char *maintenance)
{
    struct hs_fields same = {old.p, old.p};
    while (f.p < f.end) {
        const char *field = hs_fields_next(&f, "");
        bool is_check = strncmp(field, "check=", strlen("check=")) == 0;
        if (is_check && !find_check(old, field + strlen("check="), &same))
            same = (struct hs_fields){old.p, old.p};
        if (strncmp(field, "result=", strlen("result=")) == 0)
            hs_fields_put(b, "result=%s", hs_fields_get(same, "result=", strchr(field, '=') + 1));
        else if (strncmp(field, "maintenance=", strlen("maintenance=")) != 0)
            hs_fields_put(b, "%s", field);
        if (maintenance != NULL && strncmp(field, "id=", strlen("id=")) == 0)
            hs_fields_put(b, "maintenance=%s", maintenance);
    }
}

/* The configuration wins over a registration with the same ID. */
struct hs_checks_change hs_checks_configure(struct hs_checks *k,
                                            const struct hs_conf_services *services)
{
    struct registry *r = &k->registry;
    hs_lock_take(r->lock);
    struct hs_fields rest = hs_fields_of(&r->registered), f, same;
    hs_fields_clear(&r->scratch);
    hs_fields_append(&r->scratch, hs_fields_of(&services->fields));
    while (hs_fields_shift(&rest, "service=", &f))
        if (!find_instance(&services->fields, hs_fields_get(f, "id=", ""), &same))
            hs_fields_append(&r->scratch, f);
    struct hs_checks_change change = commit(k, services->fields.n, true);
    r->interval_ms = change.why == NULL ? services->interval_ms : r->interval_ms;
    hs_lock_release(r->lock);
    return change;
}

const char *registry_restore(struct hs_checks *k, struct hs_fields registered)
{
    struct registry *r = &k->registry;
    const char *why = hs_definitions_check(registered);
    if (why != NULL)
        return why;
    hs_lock_take(r->lock);
    assign(&r->registered, registered.p, (size_t)(registered.end - registered.p));
    renew_beats(r);
    hs_lock_release(r->lock);
    return NULL;
}

struct hs_checks_change hs_checks_register(struct hs_checks *k, struct hs_fields fields)
{
    struct registry *r = &k->registry;
    const char *id = hs_fields_get(fields, "id=", "");
    struct hs_checks_change change = refusal(IN_CONFIGURATION, false);
    struct hs_fields old;
    hs_lock_take(r->lock);
    if (!find_instance(&r->configured, id, &old)) {
        if (!find_instance(&r->registered, id, &old))
            old.p = old.end = hs_fields_of(&r->registered).end;
        begin_replacing(r, old);
        put_instance(&r->scratch, fields, old, hs_fields_get(old, "maintenance=", NULL));
        change = end_replacing(k, old);
    }
    while (change.why == NULL && (id = hs_fields_next(&fields, "check=")) != NULL) {
        struct beat *b = find_beat(r, id);
        HS_ASSERT(b != NULL);
        b->at = b->registered_at = hs_clock().mono.ms;
    }
    hs_lock_release(r->lock);
    return change;
}

/* Removes a registered instance, or else sets its maintenance. */
static struct hs_checks_change edit(struct hs_checks *k, const char *id, bool removes,
                                    const char *maintenance)
{
    struct registry *r = &k->registry;
    struct hs_checks_change change = refusal("this node has no instance with that ID", true);
    struct hs_fields old;
    hs_lock_take(r->lock);
    if (find_instance(&r->registered, id, &old)) {
        begin_replacing(r, old);
        if (!removes)
            put_instance(&r->scratch, old, old, maintenance);
        change = end_replacing(k, old);
    } else if (find_instance(&r->configured, id, &old)) {
        change = refusal(IN_CONFIGURATION, false);
    }
    hs_lock_release(r->lock);
    return change;
}

struct hs_checks_change hs_checks_deregister(struct hs_checks *k, const char *id)
{
    return edit(k, id, true, NULL);
}

struct hs_checks_change hs_checks_maintain(struct hs_checks *k, const char *id, const char *reason)
{
    return edit(k, id, false, reason);
}

bool registry_reap(struct hs_checks *k, const char *id, const char *check_id, int64_t *failing_at)
{
    struct registry *r = &k->registry;
    struct hs_fields old;
    hs_lock_take(r->lock);
    const struct beat *b = find_beat(r, check_id);
    *failing_at = b != NULL && b->registered_at > *failing_at ? b->registered_at : 0;
    bool removes = b != NULL && *failing_at == 0 && find_instance(&r->registered, id, &old);
    if (removes) {
        begin_replacing(r, old);
        end_replacing(k, old);
    }
    hs_lock_release(r->lock);
    return removes;
}

/* A result has a fixed width, so it changes in place. */
static struct hs_checks_change set_result(struct hs_checks *k, struct hs_fields check,
                                          uint16_t result)
{
    struct hs_field_buffer *b = &k->registry.registered;
    HS_ASSERT(result <= HS_CHECK_STATUS_MAX);
    if (hs_fields_number(check, "result=", -1) == result)
        return no_change(&k->registry);
    snprintf(b->p + (hs_fields_get(check, "result=", NULL) - b->p), HS_RESULT_DIGITS + 1, "%03u",
             result % (HS_CHECK_STATUS_MAX + 1U));
    return changed(k, true);
}

struct hs_checks_change hs_checks_report(struct hs_checks *k, const char *check_id, uint16_t result)
{
    struct registry *r = &k->registry;
    struct hs_checks_change change = refusal("this node has no check with that ID", true);
    struct hs_fields check;
    hs_lock_take(r->lock);
    if (find_check(hs_fields_of(&r->registered), check_id, &check) ||
        find_check(hs_fields_of(&r->configured), check_id, &check))
        change = refusal("this check has no TTL", false);
    if (!change.is_unknown && hs_fields_get(check, "ttl=", NULL) != NULL) {
        find_beat(r, check_id)->at = hs_clock().mono.ms;
        change = set_result(k, check, result);
    }
    hs_lock_release(r->lock);
    return change;
}

int64_t registry_expire(struct hs_checks *k, const char *check_id, int64_t ttl_ms, int64_t now)
{
    struct registry *r = &k->registry;
    struct hs_fields check;
    int64_t at = now + ttl_ms;
    hs_lock_take(r->lock);
    if (find_check(hs_fields_of(&r->registered), check_id, &check) &&
        hs_fields_number(check, "ttl=", 0) == ttl_ms) {
        int64_t expires_at = find_beat(r, check_id)->at + ttl_ms;
        if (now >= expires_at)
            set_result(k, check, HS_CHECK_EXPIRED);
        else
            at = expires_at;
    }
    hs_lock_release(r->lock);
    return at;
}

enum hs_checks_progress hs_checks_progress(struct hs_checks *k, uint64_t number)
{
    hs_lock_take(k->registry.lock);
    uint64_t to_save = number < k->registry.last_to_save ? number : k->registry.last_to_save;
    hs_lock_release(k->registry.lock);
    if (atomic_load(&k->shown) < number)
        return HS_CHANGE_PENDING;
    if (atomic_load(&k->file.saved) >= to_save)
        return HS_CHANGE_DONE;
    return atomic_load(&k->file.lost) >= to_save ? HS_CHANGE_UNSAVED : HS_CHANGE_PENDING;
}
