/* view.c - a view as one JSON object: the totals, the services, and one page of rows. */
#include "view.h"

/* The service with the smallest share of passing instances comes first. Drained instances are no
 * fault, unless no instance passes. */
static uint32_t rank_of(const struct view_service *v)
{
    enum { SHARES = 1 << 20 };
    uint64_t passing = v->by_state[HS_INSTANCE_PASSING];
    uint64_t broken = v->by_state[HS_INSTANCE_FAILING] + v->by_state[HS_INSTANCE_DOWN];
    return passing == 0 ? 0 : (uint32_t)(1 + SHARES * passing / (passing + broken));
}

static void put_services(struct hs_buffer *out, const struct survey *s)
{
    struct view_row *rows = hs_alloc_raw((s->services_n + 1) * sizeof(*rows));
    uint32_t n = 0;
    if (rows == NULL) {
        out->failed = true;
        return;
    }
    for (uint32_t i = 0; i < s->services_n; i++)
        if (s->words_n == 0 || s->services[i].matches_n > 0)
            rows[n++] = (struct view_row){.rank = rank_of(&s->services[i]), .index = i};
    struct view_page page = order_page(rows, n, s->query->services_from, HS_VIEW_CARDS, false);
    view_open_page(out, "services", page);
    for (const struct view_row *row = page.v; row < page.v + page.n; row++) {
        const struct view_service *v = &s->services[row->index];
        hs_json_open(out, NULL, '{');
        hs_json_string(out, "name", v->service->name);
        for (enum hs_instance_state state = 0; state <= HS_INSTANCE_DOWN; state++)
            hs_json_int(out, hs_catalog_state_name(state), v->by_state[state]);
        hs_json_int(out, "matches", v->matches_n);
        hs_json_int(out, "maintenance", v->maintenance_n);
        hs_json_close(out, '}');
    }
    view_close_page(out);
    hs_free(rows);
}

static void put_totals(struct hs_buffer *out, const struct survey *s)
{
    uint32_t services_n, instances_n = 0, failing_n = 0;
    const struct hs_catalog_service *const *all = hs_catalog_select(s->topo, NULL, &services_n);
    for (uint32_t i = 0; i < services_n; i++)
        instances_n += all[i]->instances.n;
    for (uint32_t i = 0; i < s->services_n; i++)
        failing_n += s->services[i].by_state[HS_INSTANCE_FAILING];
    hs_json_open(out, "totals", '{');
    for (enum hs_view_state state = 0; state < HS_VIEW_STATES; state++)
        hs_json_int(out, hs_view_state_name(state), s->by_state[state]);
    hs_json_int(out, "services", services_n);
    hs_json_int(out, "instances", instances_n);
    hs_json_int(out, "failing", failing_n);
    hs_json_close(out, '}');
}

static void put_reasons(struct hs_buffer *out)
{
    hs_json_open(out, "reasons", '{');
    for (enum hs_reason reason = 0; reason < HS_REASONS; reason++) {
        hs_json_open(out, hs_reason_name(reason), '{');
        hs_json_bool(out, "listed", hs_reason_is_listed(reason));
        hs_json_string(out, "text", hs_reason_text(reason));
        hs_json_close(out, '}');
    }
    hs_json_close(out, '}');
}

static void put_mention(struct hs_buffer *out, const struct survey *s, uint32_t node)
{
    hs_json_open(out, NULL, '{');
    view_put_member(out, s, node);
    hs_json_close(out, '}');
}

/* The members to which the health report and the chosen member refer. */
static void put_mentioned(struct hs_buffer *out, const struct survey *s)
{
    const struct hs_health_report *r = s->source->about->report;
    const struct hs_topo_node *nodes = s->topo->nodes;
    hs_json_open(out, "mentioned", '[');
    put_mention(out, s, 0);
    for (const struct hs_health_problem *p = r->problems; p < r->problems + r->problems_n; p++)
        if (p->subject != NULL)
            put_mention(out, s, (uint32_t)(p->subject - nodes));
    if (s->chosen != HS_TOPO_NONE) {
        put_mention(out, s, s->chosen);
        for (uint32_t i = 0; i < nodes[s->chosen].accusers_n; i++)
            put_mention(out, s, nodes[s->chosen].accusers[i].node);
    }
    hs_json_close(out, ']');
}

/* Only while the releases differ. A row shows any other release. */
static void put_usual_release(struct hs_buffer *out, const struct hs_census *releases)
{
    const struct hs_census_group *usual = releases->groups;
    for (uint32_t i = 1; i < releases->n; i++)
        usual = releases->groups[i].members_n > usual->members_n ? &releases->groups[i] : usual;
    if (releases->n > 1)
        hs_json_string(out, "usual_release", usual->word);
}

static void put_view(struct hs_buffer *out, const struct survey *s)
{
    hs_json_open(out, NULL, '{');
    dashboard_put_cluster_keys(out, s->topo, s->source->about);
    hs_json_bool(out, "has_list", s->topo->has_list);
    put_totals(out, s);
    put_usual_release(out, &s->source->about->report->census.releases);
    put_mentioned(out, s);
    if (s->query->service != NULL || s->chosen != HS_TOPO_NONE)
        put_reasons(out);
    if (s->chosen != HS_TOPO_NONE)
        members_put_chosen(out, s);
    if (s->query->service != NULL) {
        instances_put_page(out, s);
    } else {
        put_services(out, s);
        members_put_page(out, s);
    }
    hs_json_close(out, '}');
}

bool hs_view_put(struct hs_buffer *out, const struct hs_view_source *source,
                 const struct hs_view_query *q)
{
    struct survey s;
    HS_ASSERT(!source->topo->is_monitored);
    enum survey_result result = survey_init(&s, source, q);
    if (result == SURVEY_DONE)
        put_view(out, &s);
    else if (result == SURVEY_NO_MEMORY)
        out->failed = true;
    survey_fini(&s);
    return result != SURVEY_SEARCHING;
}
