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

/* Consecutive members with the same report, which is then read only once. */
struct run {
    uint32_t n;
    uint16_t first[HS_CENSUS_EXAMPLES];
};

static void count(struct hs_census *c, const char word[HS_RELEASE_SIZE], const struct run *run)
{
    struct hs_census_group *g = c->groups;

    while (g < c->groups + c->n && strcmp(g->word, word) != 0)
        g++;
    if (g == c->groups + HS_CENSUS_GROUPS_MAX) {
        c->others_n += run->n;
        return;
    }
    if (g == c->groups + c->n) {
        c->n++;
        memcpy(g->word, word, strlen(word) + 1);
    }
    for (uint32_t i = 0; i < run->n && g->members_n + i < HS_CENSUS_EXAMPLES; i++)
        g->examples[g->members_n + i] = run->first[i];
    g->members_n += run->n;
}

static void count_run(const struct hs_topo *t, const struct run *run, struct hs_fleet_census *out)
{
    char release[HS_RELEASE_SIZE], timeout[HS_RELEASE_SIZE], code[HS_PROBLEM_CODE_SIZE];
    const char *rest = read_head(&t->nodes[run->first[0]], release, timeout);

    count(&out->releases, release, run);
    if (timeout[0] != '\0')
        count(&out->timeouts, timeout, run);
    while (hs_self_report_next(&rest, code))
        count(&out->problems, code, run);
}

void hs_self_report_census(const struct hs_topo *t, struct hs_fleet_census *out)
{
    struct run run = {0};

    memset(out, 0, sizeof(*out));
    for (uint32_t ix = 0; t->is_fleet && ix < t->nodes_n; ix++) {
        const struct hs_topo_node *n = &t->nodes[ix];
        if (!hs_self_report_counts(n))
            continue;
        if (run.n > 0 &&
            strcmp(hs_topo_self_report(n), hs_topo_self_report(&t->nodes[run.first[0]])) != 0) {
            count_run(t, &run, out);
            run.n = 0;
        }
        if (run.n < HS_CENSUS_EXAMPLES)
            run.first[run.n] = (uint16_t)ix;
        run.n++;
        out->drained_n += n->is_drained;
    }
    if (run.n > 0)
        count_run(t, &run, out);
}
