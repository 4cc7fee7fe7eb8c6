/* parts.c - the pieces of JSON that several lists of a view have. */
#include "view.h"

void view_open_page(struct hs_dashboard_text *out, const char *key, struct view_page page)
{
    json_key(out, key);
    json_open(out, '{');
    json_put_number(out, "from", page.from);
    json_put_number(out, "all", page.all_n);
    json_key(out, "rows");
    json_open(out, '[');
}

void view_close_page(struct hs_dashboard_text *out)
{
    json_close(out, ']');
    json_close(out, '}');
}

void hs_view_put_string(struct hs_dashboard_text *out, const char *text)
{
    json_str(out, text);
}

void view_put_member(struct hs_dashboard_text *out, const struct survey *s, uint32_t node)
{
    const struct hs_topo_node *n = &s->topo->nodes[node];
    enum hs_view_state state = s->members[node].state;
    json_key(out, "id");
    json_id(out, &n->id);
    json_put_text(out, "name", n->nodename);
    json_put_address(out, n);
    json_put_text(out, "status",
                  hs_view_state_name(state == HS_VIEW_STATES ? HS_VIEW_SUSPECTED : state));
    if (n->zone != NULL && n->zone[0] != '\0')
        json_put_text(out, "zone", n->zone);
}
