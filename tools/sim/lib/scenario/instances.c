/* instances.c - the service instances that a scenario gives to the hosts of a fleet.
 *
 * A host with only the service `web` announces a plain list. A database or a job makes the host
 * announce definitions, as a registration does.
 */
#include "sim_int.h"

const char *instances_service(uint32_t slot)
{
    return slot == SLOT_WEB ? "web" : slot == SLOT_DB ? "db" : "job";
}

static uint32_t job_slot(uint32_t number)
{
    return SLOT_JOBS + number % (INSTANCE_SLOTS - SLOT_JOBS);
}

uint32_t instances_slots(const struct answers_host *h, uint32_t slots[SLOT_JOBS + JOBS_MAX])
{
    uint32_t n = 0;

    slots[n++] = SLOT_WEB;
    slots[n++] = SLOT_DB;
    for (uint32_t k = h->jobs_n > JOBS_MAX ? h->jobs_n - JOBS_MAX : 0; k < h->jobs_n; k++)
        slots[n++] = job_slot(k);
    return n;
}

static uint16_t result_of(const struct instance *in)
{
    return in->state == INSTANCE_PASSES   ? HS_CHECK_PASSED
           : in->state == INSTANCE_DAMPED ? HS_CHECK_FLAPS
                                          : HS_CHECK_REFUSED;
}

static void put_fields(struct hs_field_buffer *fields, const struct instance *in, uint32_t slot)
{
    char id[HS_SERVICE_NAME_SIZE] = "web"; /* as in a plain list */

    if (slot != SLOT_WEB)
        snprintf(id, sizeof(id), "%s-%u", instances_service(slot), slot);
    hs_fields_put(fields, "service=%s", instances_service(slot));
    hs_fields_put(fields, "id=%s", id);
    hs_fields_put(fields, "port=%u", FIRST_PORT + slot);
    if (in->tag != NULL)
        hs_fields_put(fields, "tag=%s", in->tag);
    hs_fields_put(fields, "check=service:%s", id);
}

void instances_announce(struct hs_sim *s, uint32_t i)
{
    struct hs_field_buffer fields;
    struct hs_offer offer;
    uint16_t results[SLOT_JOBS + JOBS_MAX], results_n = 0;
    uint32_t slots[SLOT_JOBS + JOBS_MAX];

    if (s->answers.hosts == NULL || !s->nodes[i].running)
        return;
    struct answers_host *h = &s->answers.hosts[i];

    hs_fields_clear(&fields);
    for (uint32_t k = 0, n = instances_slots(h, slots); k < n; k++) {
        const struct instance *in = &h->instances[slots[k]];
        if (in->state == INSTANCE_ABSENT)
            continue;
        put_fields(&fields, in, slots[k]);
        results[results_n++] = result_of(in);
    }
    HS_ASSERT(hs_definitions_check_buffer(&fields) == NULL);
    struct hs_definitions *d = hs_definitions_create(hs_fields_of(&fields));

    HS_ASSERT(d != NULL);
    hs_offer_write(&offer, d, results);
    announced_offer(h, offer.services);
    hs_fetcher_announce(snapshots_fetcher(s, i), clocks_now(s, i).mono, &offer);
    hs_definitions_drop(d);
}

static void set_state(struct hs_sim *s, struct instance *in, enum instance_state state,
                      const char *tag)
{
    if (in->state == state && in->tag == tag)
        return;
    if ((in->state >= INSTANCE_DAMPED) != (state >= INSTANCE_DAMPED) || in->tag != tag)
        in->works_at = s->now;
    in->changed_at = s->now;
    in->state = state;
    in->tag = tag;
}

static void apply_to(struct hs_sim *s, const struct words *w, struct answers_host *h)
{
    static const char primary[] = "primary", replica[] = "replica";
    const char *verb = w->w[0];

    if (is(verb, "register")) {
        set_state(s, &h->instances[SLOT_DB], INSTANCE_PASSES,
                  is(w->w[w->n - 1], primary) ? primary : replica);
    } else if (is(verb, "deregister")) {
        set_state(s, &h->instances[SLOT_DB], INSTANCE_ABSENT, NULL);
    } else if (is(verb, "job")) {
        if (h->jobs_n >= JOBS_MAX)
            set_state(s, &h->instances[job_slot(h->jobs_n - JOBS_MAX)], INSTANCE_ABSENT, NULL);
        set_state(s, &h->instances[job_slot(h->jobs_n++)], INSTANCE_PASSES, NULL);
    } else {
        set_state(s, &h->instances[SLOT_WEB],
                  is(verb, "pass")   ? INSTANCE_PASSES
                  : is(verb, "damp") ? INSTANCE_DAMPED
                                     : INSTANCE_FAILS,
                  NULL);
    }
}

bool instances_is_statement(const char *verb)
{
    return is(verb, "pass") || is(verb, "flunk") || is(verb, "damp") || is(verb, "register") ||
           is(verb, "deregister") || is(verb, "job");
}

/* "VERB SET", or "register SET as TAG". A paused member announces the change when it resumes. */
bool instances_apply(struct hs_sim *s, const struct words *w, uint8_t *set)
{
    if (s->opts.reap_after_ms == 0 ||
        !sets_read(s, w->w + 1, w->n - (is(w->w[0], "register") ? 3 : 1), set))
        return false;
    s->answers.version++;
    for (uint32_t i = 0; i < s->n; i++) {
        struct node *n = &s->nodes[i];
        if (set[i] == 0)
            continue;
        apply_to(s, w, &s->answers.hosts[i]);
        n->fleet.owes_instances = s->now < n->paused_until;
        if (!n->fleet.owes_instances)
            instances_announce(s, i);
    }
    return true;
}
