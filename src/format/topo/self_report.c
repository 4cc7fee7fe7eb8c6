/* self_report.c - reads the members' reports about themselves, which any peer may have written. */
#include "hearsay/self_report.h"

#include <stdlib.h>
#include <string.h>

_Static_assert(HS_PROBLEM_CODE_SIZE == HS_RELEASE_SIZE, "a word has one size");

bool hs_self_report_next(const char **problems, char code[HS_PROBLEM_CODE_SIZE])
{
    const char *p = *problems;
    size_t n = 0;

    while (hs_is_made_of(p + n, 1, ".+-~"))
        n++;
    if (n == 0 || n >= HS_PROBLEM_CODE_SIZE || (p[n] != ' ' && p[n] != '\0')) {
        *problems = "";
        return false;
    }
    memcpy(code, p, n);
    code[n] = '\0';
    *problems = p + n + (p[n] == ' ');
    return true;
}

/* Returns the text after the two leading words. `timeout` is "" if unstated. */
static const char *read_head(const struct hs_topo_node *n, char release[HS_RELEASE_SIZE],
                             char timeout[HS_RELEASE_SIZE])
{
    const char *rest = hs_topo_self_report(n);

    if (!hs_self_report_next(&rest, release))
        memcpy(release, HS_RELEASE_UNSTATED, sizeof(HS_RELEASE_UNSTATED));
    if (!hs_self_report_next(&rest, timeout))
        timeout[0] = '\0';
    return rest;
}

struct hs_self_report hs_self_report_of(const struct hs_topo_node *n)
{
    struct hs_self_report r;
    char timeout[HS_RELEASE_SIZE];

    r.problems = read_head(n, r.release, timeout);
    r.node_timeout_ms = (uint32_t)strtoul(timeout, NULL, 10);
    return r;
}

bool hs_self_report_has(const struct hs_topo_node *n, const char *code)
{
    char next[HS_PROBLEM_CODE_SIZE];

    for (const char *rest = hs_self_report_of(n).problems; hs_self_report_next(&rest, next);)
        if (strcmp(next, code) == 0)
            return true;
    return false;
}

static void count(struct hs_census *c, const char word[HS_RELEASE_SIZE], uint32_t ix)
{
    struct hs_census_group *g = c->groups;

    while (g < c->groups + c->n && strcmp(g->word, word) != 0)
        g++;
    if (g == c->groups + HS_CENSUS_GROUPS_MAX) {
        c->others_n++;
        return;
    }
    if (g == c->groups + c->n) {
        c->n++;
        memcpy(g->word, word, strlen(word) + 1);
    }
    if (g->members_n < HS_CENSUS_EXAMPLES)
        g->examples[g->members_n] = (uint16_t)ix;
    g->members_n++;
}

void hs_self_report_census(const struct hs_topo *t, struct hs_fleet_census *out)
{
    char release[HS_RELEASE_SIZE], timeout[HS_RELEASE_SIZE], code[HS_PROBLEM_CODE_SIZE];

    memset(out, 0, sizeof(*out));
    for (uint32_t ix = 0; t->is_fleet && ix < t->nodes_n; ix++) {
        if (!hs_self_report_counts(&t->nodes[ix]))
            continue;
        const char *rest = read_head(&t->nodes[ix], release, timeout);
        count(&out->releases, release, ix);
        if (timeout[0] != '\0')
            count(&out->timeouts, timeout, ix);
        while (hs_self_report_next(&rest, code))
            count(&out->problems, code, ix);
        out->drained_n += t->nodes[ix].is_drained;
    }
}
