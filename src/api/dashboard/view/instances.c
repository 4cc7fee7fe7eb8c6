/* instances.c - one page of a service's instances, each with its place in the service's answer. */
#include "view.h"

#include <string.h>

void instances_put_brief(struct hs_buffer *out, const struct hs_description *d)
{
    char buf[HS_CHECK_ERROR_SIZE];
    hs_json_string(out, "service", d->service.name);
    hs_json_string(out, "instance", d->definition.id);
    hs_json_int(out, "port", d->service.port);
    if (d->definition.address[0] != '\0')
        hs_json_string(out, "address", d->definition.address);
    if (d->service.result != HS_CHECK_PASSED)
        hs_json_string(out, "error", hs_services_error(d->service.result, buf));
}

static void put_values(struct hs_buffer *out, const char *key, struct hs_fields f,
                       const char *prefix)
{
    hs_json_open(out, key, '[');
    for (const char *value; (value = hs_fields_next(&f, prefix)) != NULL;)
        hs_json_string(out, NULL, value);
    hs_json_close(out, ']');
}

void instances_put_labels(struct hs_buffer *out, const struct hs_description *d)
{
    put_values(out, "service_tags", d->definition.fields, "tag=");
    put_values(out, "meta", d->definition.fields, "meta.");
}

static void put_checks(struct hs_buffer *out, const struct hs_description *d)
{
    char buf[HS_CHECK_ERROR_SIZE];
    struct hs_fields all = d->definition.fields, check;
    hs_json_open(out, "checks", '[');
    for (uint32_t i = 0; i < d->definition.checks_n && hs_fields_shift(&all, "check=", &check);
         i++) {
        const char *id = hs_fields_get(check, "member-check=", hs_fields_get(check, "check=", ""));
        const char *name = hs_fields_get(check, "check-name=", "");
        hs_json_open(out, NULL, '[');
        hs_json_string(out, NULL, name[0] != '\0' ? name : id);
        hs_json_string(out, NULL, hs_services_error(d->results[i], buf));
        hs_json_close(out, ']');
    }
    hs_json_close(out, ']');
}

static void put_row(struct hs_buffer *out, const struct survey *s,
                    const struct hs_selection *answer, const struct hs_instance *in)
{
    struct hs_description d;
    bool exists = hs_catalog_describe(s->topo, in->node, in->index, &d);
    HS_ASSERT(exists);
    hs_json_open(out, NULL, '{');
    instances_put_brief(out, &d);
    if (!in->has_address)
        hs_json_string(out, "address", hs_instance_address(s->topo, in));
    instances_put_labels(out, &d);
    put_checks(out, &d);
    if (d.definition.is_in_maintenance)
        hs_json_string(out, "maintenance", hs_fields_get(d.definition.fields, "maintenance=", ""));
    hs_json_string(out, "reason", hs_reason_name(hs_selection_reason(answer, in)));
    hs_json_open(out, "member", '{');
    view_put_member(out, s, in->node);
    hs_json_close(out, '}');
    hs_json_close(out, '}');
}

/* Faults come first, the worst at the top. The listed instances precede those of other zones. */
static uint32_t rank_of(enum hs_reason reason)
{
    return reason == HS_REASON_OTHER_ZONE ? HS_REASONS + 1 : HS_REASONS - (uint32_t)reason;
}

/* The catalog is sorted by address, so the index gives that order. The IDs of plain lists are not
 * stored, and are sorted as the name with which they start. */
static struct view_row row_of(const struct survey *s, const struct hs_instance *in, uint32_t index,
                              enum hs_reason reason)
{
    struct view_row row = {.index = index};
    enum hs_view_column sort = s->query->sort;
    if (sort == HS_VIEW_BY_STATE) {
        row.rank = rank_of(reason);
    } else if (sort == HS_VIEW_BY_NAME) {
        row.text = s->topo->nodes[in->node].nodename;
    } else if (sort == HS_VIEW_BY_ZONE) {
        row.text = s->topo->nodes[in->node].zone;
    } else if (sort == HS_VIEW_BY_ID) {
        const struct hs_listing *l = hs_topo_listing(s->topo, in->node);
        row.text = l != NULL ? l->definitions->v[in->index].id : s->query->service;
    }
    return row;
}

static bool has_tag(const void *survey, const struct hs_instance *in)
{
    const struct survey *s = survey;
    return hs_instance_has_tag(s->topo, in, s->query->tag, strlen(s->query->tag));
}

/* The selection that DNS makes for the service's name, or for the name of its tag. */
static struct hs_selection select_answer(const struct survey *s)
{
    const struct hs_view_query *q = s->query;
    uint64_t tag = q->tag != NULL ? hs_hash(q->tag, strlen(q->tag)) : 0;
    return hs_select(&(struct hs_query){
        .topo = s->topo,
        .service = hs_catalog_find(s->topo, q->service),
        .filter = q->tag != NULL ? has_tag : NULL,
        .ctx = s,
        .zone_memory = s->source->prefers_zone ? &s->source->cache->zone_memory : NULL,
        .key = hs_wire_mix(hs_hash(q->service, strlen(q->service)), tag),
        .now = s->source->now,
    });
}

static bool is_wanted(const struct survey *s, const struct hs_instance *in, enum hs_reason reason)
{
    return (s->words_n == 0 || view_set_has(&s->members[in->node].matches, in->index)) &&
           (s->query->reason == NULL || strcmp(s->query->reason, hs_reason_name(reason)) == 0);
}

void instances_put_page(struct hs_buffer *out, const struct survey *s)
{
    const struct hs_selection answer = select_answer(s);
    struct view_row *rows = hs_alloc_raw((answer.n + 1) * sizeof(*rows));
    uint32_t by_reason[HS_REASONS] = {0}, n = 0;
    if (rows == NULL) {
        out->failed = true;
        return;
    }
    for (uint32_t i = 0; i < answer.n; i++) {
        if (s->query->tag != NULL && !has_tag(s, &answer.v[i]))
            continue;
        enum hs_reason reason = hs_selection_reason(&answer, &answer.v[i]);
        by_reason[reason]++;
        if (is_wanted(s, &answer.v[i], reason))
            rows[n++] = row_of(s, &answer.v[i], i, reason);
    }
    hs_json_open(out, "by_reason", '{');
    for (enum hs_reason reason = 0; reason < HS_REASONS; reason++)
        if (by_reason[reason] > 0)
            hs_json_int(out, hs_reason_name(reason), by_reason[reason]);
    hs_json_close(out, '}');
    struct view_page page =
        order_page(rows, n, s->query->from, HS_VIEW_ROWS, s->query->is_descending);
    view_open_page(out, "instances", page);
    for (const struct view_row *row = page.v; row < page.v + page.n; row++)
        put_row(out, s, &answer, &answer.v[row->index]);
    view_close_page(out);
    hs_free(rows);
}
