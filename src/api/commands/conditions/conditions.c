/* conditions.c - words the active conditions, and adds them to the health report. */
#include "conditions.h"

#include "commands_int.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { KEY_LEN = 32, VALUE_LEN = 256 };

struct conditions {
    struct hs_health_extension extension;
    uint32_t n;
    struct hs_condition v[];
};

static const struct hs_topo_node *node_of(const struct hs_topo *t, const struct hs_condition *c,
                                          const char *key)
{
    char value[VALUE_LEN];
    struct hs_node_id id;

    hs_events_value(c->text, key, value, sizeof(value));
    if (strlen(value) != HS_ID_LEN)
        return NULL;
    memcpy(id.hex, value, HS_ID_LEN);
    uint16_t ix = hs_topo_find(t, &id);

    return ix != HS_TOPO_NONE ? &t->nodes[ix] : NULL;
}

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

/* Only printable ASCII is unescaped. */
static void put_value(struct hs_buffer *out, const struct hs_condition *c, const char *key)
{
    char value[VALUE_LEN];

    hs_events_value(c->text, key, value, sizeof(value));
    for (const char *p = value; *p != '\0'; p++) {
        long byte = p[0] == '%' && p[1] != '\0' ? strtol((char[]){p[1], p[2], '\0'}, NULL, 16) : 0;
        bool is_printable = byte >= ' ' && byte <= '~';
        hs_buffer_printf(out, "%c", is_printable ? (int)byte : *p);
        p += is_printable ? 2 : 0;
    }
}

static void put_evidence(struct hs_buffer *out, const struct hs_health_facts *f,
                         const struct hs_condition *c, const char *rest)
{
    char key[KEY_LEN];

    for (const char *open; (open = strchr(rest, '{')) != NULL; rest = open + strlen(key) + 2) {
        hs_buffer_printf(out, "%.*s", (int)(open - rest), rest);
        snprintf(key, sizeof(key), "%.*s", (int)strcspn(open + 1, "}"), open + 1);
        const struct hs_topo_node *n = node_of(f->topo, c, key);
        if (n != NULL)
            put_node(out, n);
        else if (strcmp(key, "link") == 0)
            put_link(out, f->links, node_of(f->topo, c, "node"));
        else
            put_value(out, c, key);
    }
    hs_buffer_printf(out, "%s", rest);
}

static const struct condition_wording *wording_of(const struct hs_condition *c)
{
    const struct condition_wording *all = conditions_problem(c->kind)->wordings;

    for (uint32_t i = 0; i < CONDITION_WORDINGS_MAX && all[i].when != NULL; i++)
        if (strstr(c->text, all[i].when) != NULL)
            return &all[i];
    return NULL;
}

/* HEARSAY WHY shows a problem for each node that its event names. The members of another zone
 * share the links into that zone. */
static bool concerns_focus(const struct hs_health_facts *f, const struct hs_condition *c)
{
    const struct hs_topo_node *n = node_of(f->topo, c, "node");

    if (f->focus == NULL || n == NULL)
        return false;
    if (f->focus == n || f->focus == node_of(f->topo, c, "other"))
        return true;
    return strstr(c->text, " zone=") != NULL && strcmp(f->focus->zone, n->zone) == 0 &&
           strcmp(n->zone, f->topo->nodes[0].zone) != 0;
}

static void add_problem(const struct hs_health_facts *f, struct hs_health_report *r,
                        const struct hs_condition *c)
{
    const struct condition_problem *p = conditions_problem(c->kind);
    const struct condition_wording *w = wording_of(c);
    const struct hs_topo_node *subject = p->has_subject ? node_of(f->topo, c, "node") : NULL;
    struct hs_buffer evidence = {0};

    if (w == NULL || (p->has_subject && subject == NULL))
        return;
    if (concerns_focus(f, c))
        subject = f->focus;
    put_evidence(&evidence, f, c, w->evidence);
    if (evidence.failed)
        hs_health_add(f, r, p->code, subject, w->remedy, "%s", c->text);
    else
        hs_health_add(f, r, p->code, subject, w->remedy, "%.*s", (int)evidence.n, evidence.p);
    hs_buffer_free(&evidence);
}

static void judge(const struct hs_health_extension *x, const struct hs_health_facts *f,
                  struct hs_health_report *r)
{
    const struct conditions *all = (const struct conditions *)x;

    for (uint32_t i = 0; i < all->n; i++)
        add_problem(f, r, &all->v[i]);
}

bool conditions_gather(struct hs_events *w, struct hs_health_facts *f)
{
    uint32_t n = w != NULL ? hs_events_conditions(w, NULL, 0) : 0;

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
