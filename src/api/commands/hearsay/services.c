/* services.c - HEARSAY SERVICES: the instances of services, or their numbers. */
#include "report.h"

#include <inttypes.h>
#include <stdlib.h>

enum { INSTANCE_PAIRS = 12, STATES = HS_INSTANCE_DOWN + 1 };
enum { FILTERS_MAX = 32 }; /* bounds the work per instance */

struct question {
    const struct hs_topo *topo;
    const struct hs_catalog_service *const *services;
    uint32_t services_n;
    const struct hs_arg *tags[FILTERS_MAX];
    size_t tags_n;
    struct hs_tag_keys tag_keys;
    const struct hs_arg *unless; /* NULL unless the client follows the service */
    int state;                   /* enum hs_instance_state, or STATES for any */
    bool wants_summary;
    const struct hs_arg *member; /* a name, an address or the start of an ID; or NULL */
    const struct hs_arg *zone;   /* or NULL */
    uint32_t node;               /* the only member that matches, if that is known; else HS_NIL */
    const struct hs_catalog_service *of_node[HS_INSTANCES_MAX];
};

/* One service as DNS would answer it, and the same without a preferred zone. */
struct answer {
    struct hs_selection near, all;
};

/* ---- the question ---- */

static int state_named(const struct hs_arg *name)
{
    int state = 0;
    while (state < STATES &&
           !commands_arg_is(name, hs_catalog_state_name((enum hs_instance_state)state)))
        state++;
    return state;
}

enum { ID_PREFIX_MIN = 8 }; /* as hearsayctl shows an ID */

/* An IPv6 address may have brackets. */
static bool is_address(const struct hs_topo_node *n, const struct hs_arg *a)
{
    char text[HS_HEALTH_ADDRESS_LEN + 2];
    size_t ip_n = strlen(n->ip);
    bool has_brackets = a->n > 0 && a->p[0] == '[';

    if (a->n <= ip_n + has_brackets || memcmp(a->p + has_brackets, n->ip, ip_n) != 0)
        return false;
    snprintf(text, sizeof(text), has_brackets ? "[%s]:%u" : "%s:%u", n->ip,
             n->port != 0 ? n->port : n->tls_port);
    return commands_arg_is(a, text);
}

static bool is_member(const struct hs_topo_node *n, const struct hs_arg *a)
{
    return is_address(n, a) || commands_arg_is(a, n->nodename) || commands_arg_is(a, n->ip) ||
           (a->n >= ID_PREFIX_MIN && a->n <= HS_ID_LEN && memcmp(a->p, n->id.hex, a->n) == 0);
}

bool services_know_member(const struct hs_topo *t, const struct hs_arg *a)
{
    for (uint32_t i = 0; i < t->nodes_n; i++)
        if (is_member(&t->nodes[i], a))
            return true;
    return false;
}

static int compare_services(const void *left, const void *right)
{
    return strcmp((*(const struct hs_catalog_service *const *)left)->name,
                  (*(const struct hs_catalog_service *const *)right)->name);
}

/* Keeps only the services of the wanted member, unless several members match. */
static void narrow_to_member(struct question *q)
{
    const struct hs_topo *t = q->topo;
    uint32_t node = HS_NIL, n = 0;
    struct hs_service own;
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        if (!is_member(&t->nodes[i], q->member) || t->nodes[i].has_left)
            continue;
        if (node != HS_NIL)
            return;
        node = i;
    }
    for (uint32_t i = 0; node != HS_NIL && hs_catalog_instance_at(t, node, i, &own); i++) {
        HS_ASSERT(n < HS_INSTANCES_MAX);
        q->of_node[n] = hs_catalog_find(t, own.name);
        n += q->of_node[n] != NULL;
    }
    qsort(q->of_node, n, sizeof(const struct hs_catalog_service *), compare_services);
    q->node = node;
    q->services = q->of_node;
    q->services_n = 0;
    for (uint32_t i = 0; i < n; i++)
        if (i == 0 || q->of_node[i] != q->of_node[i - 1])
            q->of_node[q->services_n++] = q->of_node[i];
}

/* NULL, or the error. */
static const char *read_question(const struct listing *l, struct question *q)
{
    char name[HS_SERVICE_NAME_SIZE] = "";
    bool is_named = l->argc > 2 && !commands_arg_is(&l->argv[2], "*");
    _Static_assert(FILTERS_MAX == 32, "an error names the limit");
    *q = (struct question){.topo = l->view->topo, .state = STATES, .node = HS_NIL};
    if (is_named && l->argv[2].n < sizeof(name))
        memcpy(name, l->argv[2].p, l->argv[2].n);
    for (size_t i = 3; i < l->argc; i++) {
        const struct hs_arg *a = &l->argv[i];
        bool has_value = i + 1 < l->argc;
        if (commands_arg_is(a, "tag") && has_value) {
            if (q->tags_n == FILTERS_MAX)
                return "at most 32 TAG filters are allowed";
            q->tags[q->tags_n++] = &l->argv[++i];
            hs_tag_keys_add(&q->tag_keys, l->argv[i].p, l->argv[i].n);
        } else if (commands_arg_is(a, "state") && has_value && q->state == STATES) {
            if ((q->state = state_named(&l->argv[++i])) == STATES)
                return "the state must be passing, failing, drained or down";
        } else if (commands_arg_is(a, "unless") && has_value && is_named && q->unless == NULL) {
            q->unless = &l->argv[++i];
        } else if (commands_arg_is(a, "member") && has_value && q->member == NULL) {
            q->member = &l->argv[++i];
        } else if (commands_arg_is(a, "zone") && has_value && q->zone == NULL) {
            q->zone = &l->argv[++i];
        } else if (commands_arg_is(a, "summary")) {
            q->wants_summary = true;
        } else {
            return "wrong number of arguments for 'hearsay|services' command";
        }
    }
    q->services = hs_catalog_select(q->topo, is_named ? name : NULL, &q->services_n);
    if (!is_named && q->member != NULL)
        narrow_to_member(q);
    if (!hs_catalog_can_answer(q->topo, is_named ? name : NULL))
        return HS_CATALOG_NO_LIST;
    bool is_known =
        q->member == NULL || q->node != HS_NIL || services_know_member(q->topo, q->member);
    return is_known ? NULL : "no member has that name, address or ID";
}

static bool has_tags(const void *question, const struct hs_instance *in)
{
    const struct question *q = question;
    if (!hs_instance_may_have_tags(in, &q->tag_keys))
        return false;
    for (size_t i = 0; i < q->tags_n; i++)
        if (memchr(q->tags[i]->p, '\0', q->tags[i]->n) != NULL ||
            !hs_instance_has_tag(q->topo, in, q->tags[i]->p, q->tags[i]->n))
            return false;
    return true;
}

/* ---- the answer ---- */

/* Only a client that follows one service has a memory of its zone's shortages. */
static struct answer select_for(const struct listing *l, const struct question *q, uint32_t i,
                                struct hs_zone_memory *scratch)
{
    struct hs_query query = {.topo = q->topo,
                             .service = i < q->services_n ? q->services[i] : NULL,
                             .filter = q->tags_n > 0 ? has_tags : NULL,
                             .ctx = q};
    struct answer a = {.all = hs_select(&query)};
    a.near = a.all;
    if (query.service == NULL || !l->view->conf.service_prefer_zone)
        return a;
    *scratch = (struct hs_zone_memory){0};
    query.zone_memory = q->unless != NULL ? l->zone_memory : scratch;
    query.key = hs_hash(query.service->name, strlen(query.service->name));
    for (size_t k = 0; k < q->tags_n; k++)
        query.key = hs_wire_mix(query.key, hs_hash(q->tags[k]->p, q->tags[k]->n));
    query.now = hs_clock().mono;
    if (query.zone_memory->is_short) /* a follower asks at each change, so that has lasted */
        query.zone_memory->returns_ms = query.now.ms + HS_ZONE_RETURN_MS;
    a.near = hs_select(&query);
    return a;
}

static enum hs_instance_state state_of(const struct answer *a, const struct hs_instance *in)
{
    bool is_near = a->near.zone != NULL && hs_selection_rank(&a->near, in) != HS_RANK_OMITTED;
    return is_near ? HS_INSTANCE_PASSING : hs_selection_state(&a->all, in);
}

static bool is_shown(const struct question *q, const struct answer *a, const struct hs_instance *in)
{
    return (q->node == HS_NIL || q->node == in->node) &&
           (q->state == STATES || q->state == (int)state_of(a, in)) && has_tags(q, in) &&
           report_is_in_zone(&q->topo->nodes[in->node], q->zone) &&
           (q->member == NULL || is_member(&q->topo->nodes[in->node], q->member));
}

static void put_definition(struct hs_resp_sink *out, const struct hs_definition *d)
{
    struct hs_fields tags = d->fields, meta = d->fields;
    report_text(out, "instance", d->id);
    hs_resp_bulk_str(out, "service_tags");
    hs_resp_array(out, hs_fields_count(tags, "tag="));
    for (const char *tag; (tag = hs_fields_next(&tags, "tag=")) != NULL;)
        hs_resp_bulk_str(out, tag);
    hs_resp_bulk_str(out, "meta");
    hs_resp_map(out, hs_fields_count(meta, "meta."));
    for (const char *pair; (pair = hs_fields_next(&meta, "meta.")) != NULL;) {
        hs_resp_bulk(out, pair, strcspn(pair, "="));
        hs_resp_bulk_str(out, pair + strcspn(pair, "=") + 1);
    }
}

/* The ID of the check that has the instance's error. NULL if there is no error, or if that check is
 * the only one and has its default ID. */
static const char *find_culprit(const struct hs_description *about)
{
    const struct hs_definition *d = &about->definition;
    const uint16_t *result = about->results;
    if (about->service.result == HS_CHECK_PASSED ||
        (d->checks_n == 1 && strcmp(hs_fields_get(d->fields, "check=service:", ""), d->id) == 0))
        return NULL;
    for (struct hs_fields rest = d->fields, f; hs_fields_shift(&rest, "check=", &f); result++)
        if (*result == about->service.result)
            return hs_fields_get(f, "member-check=", hs_fields_get(f, "check=", ""));
    return NULL;
}

static void put_instance(struct hs_resp_sink *out, const struct question *q, const struct answer *a,
                         const struct hs_instance *in)
{
    const struct hs_topo_node *n = &q->topo->nodes[in->node];
    char buf[HS_CHECK_ERROR_SIZE];
    struct hs_description about;
    hs_catalog_describe(q->topo, in->node, in->index, &about);
    enum hs_instance_state state = state_of(a, in);
    enum hs_reason reason =
        hs_selection_reason(state == HS_INSTANCE_PASSING ? &a->near : &a->all, in);
    bool is_elsewhere = q->unless != NULL && reason == HS_REASON_OTHER_ZONE;
    const char *culprit = find_culprit(&about);
    bool has_zone = n->zone != NULL && n->zone[0] != '\0';
    int64_t weight = hs_fields_number(about.definition.fields, "weight-passing=", 1);
    hs_resp_map(out, INSTANCE_PAIRS + (size_t)is_elsewhere + (culprit != NULL) + has_zone +
                         (weight != 1));
    report_text(out, "service", a->all.query.service->name);
    report_text(out, "member", n->nodename);
    report_id(out, "id", &n->id);
    report_text(out, "address", hs_instance_address(q->topo, in));
    report_number(out, "port", in->port);
    report_text(out, "state", hs_catalog_state_name(state));
    report_text(out, "error", hs_services_error(in->result, buf));
    report_tags(out, n);
    put_definition(out, &about.definition);
    if (is_elsewhere)
        report_number(out, "other-zone", 1);
    report_text(out, "reason", hs_reason_name(reason));
    if (culprit != NULL)
        report_text(out, "check", culprit);
    if (has_zone)
        report_text(out, "zone", n->zone);
    if (weight != 1)
        report_number(out, "weight", weight);
}

/* Returns the number of a service's instances that are shown, and adds them up by state. */
static uint32_t count(const struct question *q, const struct answer *a, uint32_t by_state[STATES])
{
    uint32_t n = 0;
    for (const struct hs_instance *in = a->all.v; in < a->all.v + a->all.n; in++) {
        if (is_shown(q, a, in)) {
            by_state[state_of(a, in)]++;
            n++;
        }
    }
    return n;
}

static void put_summary(struct hs_resp_sink *out, const struct question *q, const struct answer *a)
{
    uint32_t by_state[STATES] = {0}, n = count(q, a, by_state);
    if (n == 0)
        return;
    hs_resp_map(out, 2 + STATES);
    report_text(out, "service", a->all.query.service->name);
    report_number(out, "instances", n);
    for (int state = 0; state < STATES; state++)
        report_number(out, hs_catalog_state_name((enum hs_instance_state)state), by_state[state]);
}

static size_t count_elements(const struct listing *l, const struct question *q)
{
    struct hs_zone_memory scratch;
    size_t elements_n = 0;
    for (uint32_t i = 0; i < q->services_n; i++) {
        uint32_t n = q->services[i]->instances.n;
        if (!hs_service_may_have_tags(q->services[i], &q->tag_keys))
            continue;
        if (q->tags_n > 0 || q->state != STATES || q->member != NULL || q->zone != NULL) {
            struct answer a = select_for(l, q, i, &scratch);
            n = count(q, &a, (uint32_t[STATES]){0});
        }
        elements_n += q->wants_summary ? n > 0 : n;
    }
    return elements_n;
}

enum { DIGEST_SIZE = 2 * sizeof(uint64_t) + 1 };

/* Whether the client has the list already, so that a poll costs a look-up instead of the list. */
static bool is_known(const struct listing *l, const struct question *q, char digest[DIGEST_SIZE])
{
    struct hs_zone_memory scratch;
    struct hs_selection s = select_for(l, q, 0, &scratch).near;
    uint64_t zone = s.zone != NULL ? hs_hash(s.zone, strlen(s.zone)) : 0;
    snprintf(digest, DIGEST_SIZE, "%016" PRIx64, s.n > 0 ? s.query.service->digest + zone : 0);
    return commands_arg_is(q->unless, digest);
}

static const char *put_services(const struct listing *l)
{
    struct question q;
    struct hs_zone_memory scratch;
    char digest[DIGEST_SIZE];
    const char *error = read_question(l, &q);
    if (error != NULL)
        return error;
    if (q.unless != NULL) {
        bool has_list = is_known(l, &q, digest);
        hs_resp_array(l->out, has_list ? 1 : 2);
        hs_resp_bulk_str(l->out, digest);
        if (has_list)
            return NULL;
    }
    hs_resp_array(l->out, count_elements(l, &q));
    for (uint32_t i = 0; i < q.services_n; i++) {
        if (!hs_service_may_have_tags(q.services[i], &q.tag_keys))
            continue;
        struct answer a = select_for(l, &q, i, &scratch);
        if (q.wants_summary)
            put_summary(l->out, &q, &a);
        for (uint32_t k = 0; !q.wants_summary && k < a.all.n; k++) {
            if (q.state == STATES && q.member == NULL && q.zone == NULL && q.tags_n == 0)
                hs_catalog_read_ahead(q.topo, a.all.v, a.all.n, k);
            if (is_shown(&q, &a, &a.all.v[k]))
                put_instance(l->out, &q, &a, &a.all.v[k]);
        }
    }
    return NULL;
}

/* The renderer starts with a copy of the snapshot, which costs far more than a short reply. So only
 * the instances that may be listed count in full. */
static size_t work_of(const struct question *q)
{
    size_t entries_max = (size_t)HS_CATALOG_SCAN_PART * (HS_RENDER_INLINE_MAX + 1);
    bool reads_only_entries = q->node != HS_NIL || (q->wants_summary && q->tags_n == 0 &&
                                                    q->member == NULL && q->zone == NULL);
    if (!reads_only_entries)
        return hs_catalog_work(q->services, q->services_n, &q->tag_keys, HS_RENDER_INLINE_MAX);
    size_t entries_n =
        hs_catalog_work(q->services, q->services_n, &(struct hs_tag_keys){0}, entries_max);
    return entries_n / HS_CATALOG_SCAN_PART + (q->wants_summary ? q->services_n : HS_INSTANCES_MAX);
}

void commands_hearsay_services(struct call *c)
{
    struct listing l = commands_listing_of(c);
    struct question q;
    char digest[DIGEST_SIZE];
    bool has_work =
        read_question(&l, &q) == NULL && (q.unless == NULL || !is_known(&l, &q, digest));
    commands_list(c, has_work ? work_of(&q) : 0, put_services, FROM_CATALOG);
}
