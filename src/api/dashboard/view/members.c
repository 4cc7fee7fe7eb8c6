/* members.c - one page of the member table, and the member that the user has chosen. */
#include "view.h"

#include "hearsay/self_report.h"

/* A row only counts its further instances. Those that the filter has found come with their tags. */
enum { ROW_INSTANCES_MAX = 3, ROW_FOUND_MAX = 2 };

static uint32_t count_instances(const struct hs_topo *t, uint32_t node)
{
    const struct hs_listing *l = hs_topo_listing(t, node);
    if (l != NULL && !t->nodes[node].has_left)
        return l->definitions->n;
    uint32_t n = 0;
    struct hs_service service;
    for (const char *at = hs_topo_services(&t->nodes[node]); hs_services_next(&at, &service);)
        n++;
    return n;
}

static void open_instance(struct hs_buffer *out, const struct survey *s, uint32_t node,
                          const struct hs_description *d)
{
    const struct hs_topo_node *n = &s->topo->nodes[node];
    enum hs_instance_state state = hs_catalog_state(s->topo, n, &d->service);
    hs_json_open(out, NULL, '{');
    instances_put_brief(out, d);
    hs_json_string(out, "state", hs_catalog_state_name(state));
    if (state == HS_INSTANCE_DRAINED && !n->is_drained)
        hs_json_bool(out, "in_maintenance", true);
}

/* Shows the instances for which the filter has found the member, or else the unused ones first. */
static void put_row_instances(struct hs_buffer *out, const struct survey *s, uint32_t node)
{
    const struct view_member *m = &s->members[node];
    bool is_found_by_instance = m->words != s->all_words;
    uint32_t n = count_instances(s->topo, node), shown_n = 0;
    uint32_t shown_max = is_found_by_instance ? ROW_FOUND_MAX : ROW_INSTANCES_MAX;
    struct hs_description d;
    hs_json_int(out, "instances", n);
    hs_json_int(out, "unused", view_set_count(&m->unused));
    hs_json_open(out, "shown", '[');
    for (int round = 0; round < 2; round++) {
        for (uint32_t i = 0; i < n && shown_n < shown_max; i++) {
            if ((is_found_by_instance && !view_set_has(&m->matches, i)) ||
                view_set_has(&m->unused, i) != (round == 0) ||
                !hs_catalog_describe(s->topo, node, i, &d))
                continue;
            open_instance(out, s, node, &d);
            if (is_found_by_instance)
                instances_put_labels(out, &d);
            hs_json_close(out, '}');
            shown_n++;
        }
    }
    hs_json_close(out, ']');
}

static struct view_row row_of(const struct survey *s, uint32_t node)
{
    const struct hs_topo_node *n = &s->topo->nodes[node];
    const struct view_member *m = &s->members[node];
    struct view_row row = {.name = n->nodename[0] != '\0' ? n->nodename : n->ip, .index = node};
    enum hs_view_column sort = s->query->sort;
    if (sort == HS_VIEW_BY_STATE)
        row.rank = 2U * m->state + (m->state == HS_VIEW_OK && view_set_count(&m->unused) == 0);
    else if (sort == HS_VIEW_BY_ADDRESS)
        row.text = n->ip;
    else if (sort == HS_VIEW_BY_ZONE)
        row.text = n->zone;
    else if (sort == HS_VIEW_BY_SERVICES)
        row.rank = count_instances(s->topo, node);
    else if (sort == HS_VIEW_BY_TAGS)
        row.text = n->tags;
    return row;
}

static void put_notes(struct hs_buffer *out, const struct hs_topo *t, uint32_t node)
{
    const struct hs_topo_node *n = &t->nodes[node];
    struct hs_self_report report = hs_self_report_of(n);
    char code[HS_PROBLEM_CODE_SIZE];
    if (n->is_restarting)
        hs_json_bool(out, "restarting", true);
    if (n->is_drained)
        hs_json_string(out, "drained", hs_catalog_drain_reason(t, node));
    if (!t->is_fleet)
        return;
    hs_json_string(out, "release", report.release);
    hs_json_open(out, "problems", '[');
    while (hs_self_report_next(&report.problems, code))
        hs_json_string(out, NULL, code);
    hs_json_close(out, ']');
}

void members_put_page(struct hs_buffer *out, const struct survey *s)
{
    struct view_row *rows = hs_alloc_raw((s->topo->nodes_n + 1) * sizeof(*rows));
    uint32_t n = 0;
    if (rows == NULL) {
        out->failed = true;
        return;
    }
    for (uint32_t node = 0; node < s->topo->nodes_n; node++) {
        const struct view_member *m = &s->members[node];
        if (m->state != HS_VIEW_STATES &&
            (m->words == s->all_words || view_set_count(&m->matches) > 0))
            rows[n++] = row_of(s, node);
    }
    struct view_page page =
        order_page(rows, n, s->query->from, HS_VIEW_ROWS, s->query->is_descending);
    view_open_page(out, "members", page);
    for (const struct view_row *row = page.v; row < page.v + page.n; row++) {
        hs_json_open(out, NULL, '{');
        view_put_member(out, s, row->index);
        put_notes(out, s->topo, row->index);
        dashboard_put_tags(out, &s->topo->nodes[row->index]);
        put_row_instances(out, s, row->index);
        hs_json_close(out, '}');
    }
    view_close_page(out);
    hs_free(rows);
}

void members_put_chosen(struct hs_buffer *out, const struct survey *s)
{
    const struct hs_topo_node *n = &s->topo->nodes[s->chosen];
    struct hs_description d;
    hs_json_open(out, "chosen", '{');
    dashboard_put_node_keys(out, s->topo, s->source->about, s->chosen);
    put_notes(out, s->topo, s->chosen);
    hs_json_int(out, "hold_left_s", hs_topo_hold_left_s(n, s->topo->taken_ms));
    hs_json_open(out, "services", '[');
    for (uint32_t i = 0; !n->has_left && hs_catalog_describe(s->topo, s->chosen, i, &d); i++) {
        open_instance(out, s, s->chosen, &d);
        instances_put_labels(out, &d);
        hs_json_string(out, "reason", hs_reason_name(s->chosen_reasons[i]));
        hs_json_close(out, '}');
    }
    hs_json_close(out, ']');
    hs_json_close(out, '}');
}
