/* fleet.c - what the other members report about themselves.
 *
 * All of it is advice here. The member that has a problem reports it with its own severity.
 */
#include "health_int.h"

#include "hearsay/buffer.h"
#include "hearsay/self_report.h"

void health_group_add(struct hs_census_group *g, uint32_t ix)
{
    if (g->members_n < HS_CENSUS_EXAMPLES)
        g->examples[g->members_n] = (uint16_t)ix;
    g->members_n++;
}

void health_put_examples(struct hs_buffer *out, const struct hs_topo *t,
                         const struct hs_census_group *g)
{
    for (uint32_t i = 0; i < g->members_n && i < HS_CENSUS_EXAMPLES; i++) {
        const struct hs_topo_node *n = &t->nodes[g->examples[i]];
        hs_buffer_printf(out, "%s%.40s%s%s", i > 0 ? ", " : "", n->nodename,
                         n->nodename[0] != '\0' ? " at " : "", ADDRESS(n));
    }
    hs_buffer_puts(out, g->members_n > HS_CENSUS_EXAMPLES ? ", ..." : "");
}

/* A later release may have codes that this release lacks. */
static void add_problem(struct assessment *a, const struct hs_census_group *g,
                        const struct hs_topo_node *subject)
{
    char text[HS_HEALTH_TEXT_LEN], remedy[HS_HEALTH_REMEDY_LEN];
    struct hs_buffer out = hs_buffer_fixed(text, sizeof(text));
    enum hs_health_code code = hs_health_code_named(g->word);
    const char *summary = code < HS_HEALTH_CODES ? hs_health_own_summary(code) : NULL;

    hs_buffer_printf(&out, "%s (%s) on %u member%s: ", summary != NULL ? summary : "a problem",
                     g->word, g->members_n, health_plural(g->members_n));
    health_put_examples(&out, a->topo, g);
    snprintf(remedy, sizeof(remedy), "'hearsayctl status' there has the details%s%s",
             summary != NULL ? ". " : "", summary != NULL ? hs_health_remedy(code) : "");
    health_add_cause(a, HS_HEALTH_MEMBER_PROBLEM, subject, remedy, "%s", text);
}

/* A record keeps a problem for a while after the repair, but this node knows its own state. */
static bool has_problem(const struct assessment *a, const struct hs_topo_node *n, const char *name)
{
    if (!hs_self_report_counts(n) || !hs_self_report_has(n, name))
        return false;
    enum hs_health_code code = hs_health_code_named(name);
    return n != a->topo->nodes || (code < HS_HEALTH_CODES && a->report->counts[code] > 0);
}

/* This node's own problems are in the report already. */
static void judge_problems(struct assessment *a, const struct hs_census *c)
{
    const struct hs_topo_node *focus = a->facts->focus;
    for (const struct hs_census_group *g = c->groups; g < c->groups + c->n; g++)
        if (focus != NULL && has_problem(a, focus, g->word))
            add_problem(a, g, focus);
        else if (g->members_n > 1)
            add_problem(a, g, NULL);
        else if (g->examples[0] != 0)
            add_problem(a, g, &a->topo->nodes[g->examples[0]]);
}

/* Names the members of the smallest group, which are the likely exceptions. */
static void judge_agreement(struct assessment *a, const struct hs_census *c,
                            enum hs_health_code code, const char *what, const char *unit)
{
    char text[HS_HEALTH_TEXT_LEN];
    struct hs_buffer out = hs_buffer_fixed(text, sizeof(text));
    const struct hs_census_group *smallest = c->groups;

    if (c->n < 2)
        return;
    for (const struct hs_census_group *g = c->groups; g < c->groups + c->n; g++) {
        hs_buffer_printf(&out, "%s%s%s on %u", g > c->groups ? ", " : "", g->word, unit,
                         g->members_n);
        smallest = g->members_n <= smallest->members_n ? g : smallest;
    }
    hs_buffer_printf(&out, ". With %s%s: ", smallest->word, unit);
    health_put_examples(&out, a->topo, smallest);
    health_add(a, code, NULL, "the members have different %s: %s", what, text);
}

/* Equal for equal sets, whichever key comes first. 0 if the member is down or states no keys. */
static uint64_t key_set_of(const struct hs_topo_node *n)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < HS_KEYS_MAX && n->keys.v[i] != 0; i++)
        sum += n->keys.v[i];
    return sum != 0 && hs_self_report_counts(n) ? sum : 0;
}

/* The Boyer-Moore vote. Without a majority, the result is the set of some member. */
static uint64_t usual_key_set(const struct hs_topo *t)
{
    uint64_t usual = 0, lead_n = 0;
    for (uint32_t ix = 0; ix < t->nodes_n; ix++) {
        uint64_t set = key_set_of(&t->nodes[ix]);
        if (set == 0)
            continue;
        usual = lead_n == 0 ? set : usual;
        lead_n = set == usual ? lead_n + 1 : lead_n - 1;
    }
    return usual;
}

static void judge_keys(struct assessment *a)
{
    char text[HS_HEALTH_TEXT_LEN];
    struct hs_buffer out = hs_buffer_fixed(text, sizeof(text));
    struct hs_census_group odd = {0};
    uint64_t usual = a->topo->is_fleet ? usual_key_set(a->topo) : 0;

    for (uint32_t ix = 0; usual != 0 && ix < a->topo->nodes_n; ix++) {
        uint64_t set = key_set_of(&a->topo->nodes[ix]);
        if (set != 0 && set != usual)
            health_group_add(&odd, ix);
    }
    if (odd.members_n == 0)
        return;
    health_put_examples(&out, a->topo, &odd);
    health_add(a, HS_HEALTH_KEYS_DIFFER, NULL, "the keys of %u member%s differ from the rest: %s",
               odd.members_n, health_plural(odd.members_n), text);
}

/* Returns the first member with that member's name. Only that first member enters the table, so
 * the chains stay short. */
static const struct hs_topo_node *enter_name(const struct assessment *a, uint32_t ix)
{
    const struct hs_topo_node *nodes = a->topo->nodes;
    const char *name = nodes[ix].nodename;
    struct hs_health_node *table = a->report->nodes;
    uint16_t *link = &table[hs_hash(name, strlen(name)) % a->topo->nodes_n].bucket;

    while (*link != 0 && strcmp(nodes[*link - 1].nodename, name) != 0)
        link = &table[*link - 1].next_in_bucket;
    if (*link == 0)
        *link = (uint16_t)(ix + 1);
    return &nodes[*link - 1];
}

/* The name defaults to the host name, so all containers of one host may share it. */
static void judge_names(struct assessment *a)
{
    const struct hs_topo *t = a->topo;
    const struct hs_topo_node *original = NULL, *copy = NULL;
    uint32_t up_n = 0, copies_n = 0;

    for (uint32_t ix = 0; t->is_fleet && ix < t->nodes_n; ix++) {
        const struct hs_topo_node *n = &t->nodes[ix];
        if (n->nodename[0] == '\0' || !hs_self_report_counts(n) || n->is_restarting)
            continue;
        const struct hs_topo_node *first = enter_name(a, ix);
        up_n++;
        if (first != n && strcmp(first->ip, n->ip) != 0) {
            copies_n++;
            original = first;
            copy = n;
        }
    }
    if (copy != NULL && 4 * copies_n < up_n) /* each copy has at most one original */
        health_add(a, HS_HEALTH_NAME_SHARED, NULL,
                   "%u member%s the name of a member at another address: the members at %s and %s "
                   "are both named %.64s",
                   copies_n, copies_n == 1 ? " has" : "s have", ADDRESS(original), ADDRESS(copy),
                   copy->nodename);
}

/* A drain is deliberate, so it is no problem. It is easily forgotten, so the summary names it. */
void health_put_drains(const struct assessment *a, struct hs_buffer *out)
{
    struct hs_census_group drained = {0};

    HS_EACH_NOTABLE (a->topo, ix)
        if (a->topo->nodes[ix].is_drained && hs_self_report_counts(&a->topo->nodes[ix]))
            health_group_add(&drained, ix);
    if (drained.members_n == 0)
        return;
    bool follows_members = a->report->verdict == HS_HEALTH_HEALTHY ||
                           a->report->problems[0].code == HS_HEALTH_NODE_DOWN;
    hs_buffer_printf(out, "; %u %s%s drained: ", drained.members_n,
                     follows_members          ? ""
                     : drained.members_n == 1 ? "member "
                                              : "members ",
                     drained.members_n == 1 ? "is" : "are");
    health_put_examples(out, a->topo, &drained);
}

void health_judge_fleet(struct assessment *a)
{
    struct hs_fleet_census *c = &a->report->census;

    hs_self_report_census(a->topo, c);
    judge_problems(a, &c->problems);
    judge_agreement(a, &c->releases, HS_HEALTH_RELEASES_DIFFER, "releases", "");
    judge_agreement(a, &c->timeouts, HS_HEALTH_SETTINGS_DIFFER, "values of cluster-node-timeout",
                    " ms");
    judge_keys(a);
    judge_names(a);
}
