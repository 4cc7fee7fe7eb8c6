/* active.c - adds each active condition to the health report, in the words of problems.def. */
#include "report_int.h"

#include "hearsay/buffer.h"
#include "hearsay/conditions.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { KEY_LEN = 32 };

struct conditions {
    struct hs_health_extension extension;
    uint32_t n;
    struct hs_condition v[];
};

static void put_node(struct hs_buffer *out, const struct hs_topo_node *n)
{
    char address[HS_HEALTH_ADDRESS_LEN];

    if (n->nodename[0] != '\0')
        hs_buffer_printf(out, "%.64s", n->nodename);
    else
        hs_buffer_printf(out, "node %.8s", n->id.hex);
    hs_buffer_printf(out, " at %s", hs_health_address(n, address));
    if (n->zone != NULL && n->zone[0] != '\0')
        hs_buffer_printf(out, " in zone %.48s", n->zone);
}

static void put_link(struct hs_buffer *out, const struct hs_links *links,
                     const struct hs_topo_node *n)
{
    struct hs_link_facts f = n != NULL ? hs_links_read(links, n) : (struct hs_link_facts){0};

    if (f.is_open)
        hs_buffer_printf(
            out,
            ". The link has a round trip of %.1f ms, %.1f %% retransmissions and %" PRIu64
            " unsent bytes, with %s",
            f.rtt_us / 1e3, 100 * hs_link_retransmitted(&f), f.unsent_bytes, f.congestion_control);
}

static void put_evidence(struct hs_buffer *out, const struct hs_health_facts *f,
                         const struct hs_condition_view *c, const char *rest)
{
    char key[KEY_LEN], scratch[HS_CONDITION_VALUE_LEN];

    for (const char *open; (open = strchr(rest, '{')) != NULL; rest = open + strlen(key) + 2) {
        hs_buffer_printf(out, "%.*s", (int)(open - rest), rest);
        snprintf(key, sizeof(key), "%.*s", (int)strcspn(open + 1, "}"), open + 1);
        const struct hs_topo_node *n = hs_condition_node(c, key);
        if (n != NULL)
            put_node(out, n);
        else if (strcmp(key, "link") == 0)
            put_link(out, f->links, c->node);
        else
            hs_buffer_puts(out, hs_condition_value(c, key, scratch));
    }
    hs_buffer_puts(out, rest);
}

/* HEARSAY WHY shows a problem for each node that its event names. */
static bool concerns_focus(const struct hs_health_facts *f, const struct hs_condition_view *c)
{
    const struct hs_topo_node *n = c->node;

    if (f->focus == NULL || n == NULL)
        return false;
    if (f->focus == n || f->focus == c->other)
        return true;
    return (hs_condition_row(c->facts->kind)->traits & HS_TRAIT_ZONAL) != 0 &&
           strcmp(f->focus->zone, n->zone) == 0 && strcmp(n->zone, f->topo->nodes[0].zone) != 0;
}

static const struct hs_topo_node *find(const struct hs_topo *t, const struct hs_node_id *id)
{
    uint16_t ix = id->hex[0] != '\0' ? hs_topo_find(t, id) : HS_TOPO_NONE;

    return ix != HS_TOPO_NONE ? &t->nodes[ix] : NULL;
}

static void add_problem(const struct hs_health_facts *f, struct hs_health_report *r,
                        const struct hs_condition *c)
{
    const struct hs_condition_row *row = hs_condition_row(c->kind);
    const struct hs_cause_row *cause = hs_cause_row(c->cause);
    const char *wording = c->cause != HS_CAUSE_NONE ? cause->evidence : row->evidence;
    struct hs_condition_view view = {c, find(f->topo, &c->node), find(f->topo, &c->other)};
    bool has_subject = (row->traits & HS_TRAIT_SUBJECT) != 0;
    char text[HS_HEALTH_TEXT_LEN];
    struct hs_buffer evidence = hs_buffer_fixed(text, sizeof(text));

    if (wording == NULL || (has_subject && view.node == NULL))
        return;
    const struct hs_topo_node *subject = has_subject ? view.node : NULL;

    bool is_inbound = c->kind == HS_CONDITION_BUS_UNREACHED || c->cause == HS_CAUSE_UNREACHED_SELF;
    const char *remedy =
        is_inbound && f->inbound_remedy != NULL ? f->inbound_remedy : cause->remedy;

    put_evidence(&evidence, f, &view, wording);
    hs_health_add_cause(f, r, row->code, concerns_focus(f, &view) ? f->focus : subject, remedy,
                        "%s", text);
}

static void judge(const struct hs_health_extension *x, const struct hs_health_facts *f,
                  struct hs_health_report *r)
{
    const struct conditions *all = (const struct conditions *)x;

    for (uint32_t i = 0; i < all->n; i++)
        add_problem(f, r, &all->v[i]);
}

bool report_gather_conditions(struct hs_events *w, struct hs_health_facts *f)
{
    uint32_t n = hs_events_conditions(w, NULL, 0);

    if (n == 0)
        return true;
    struct conditions *all = hs_alloc(sizeof(*all) + n * sizeof(all->v[0]));

    if (all == NULL)
        return false;
    all->n = (uint32_t)hs_min(n, hs_events_conditions(w, all->v, n));
    all->extension = (struct hs_health_extension){.judge = judge, .release = hs_free};
    hs_health_extend(f, &all->extension);
    return true;
}
