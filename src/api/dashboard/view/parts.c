/* parts.c - the pieces of JSON that several lists of a view have. */
#include "view.h"

void view_open_page(struct hs_buffer *out, const char *key, struct view_page page)
{
    hs_json_open(out, key, '{');
    hs_json_int(out, "from", page.from);
    hs_json_int(out, "all", page.all_n);
    hs_json_open(out, "rows", '[');
}

void view_close_page(struct hs_buffer *out)
{
    hs_json_close(out, ']');
    hs_json_close(out, '}');
}

void view_put_member(struct hs_buffer *out, const struct survey *s, uint32_t node)
{
    const struct hs_topo_node *n = &s->topo->nodes[node];
    enum hs_view_state state = s->members[node].state;
    dashboard_put_id(out, "id", &n->id);
    hs_json_string(out, "name", n->nodename);
    dashboard_put_address(out, n);
    hs_json_string(out, "status",
                   hs_view_state_name(state == HS_VIEW_STATES ? HS_VIEW_SUSPECTED : state));
    if (n->zone != NULL && n->zone[0] != '\0')
        hs_json_string(out, "zone", n->zone);
}
