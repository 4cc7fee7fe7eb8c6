/* problems.c - the bounded list of problems, kept in the order of their codes. */
#include "health_int.h"

#include <stdarg.h>

/* Each of these problems is a different finding, and their number does not grow with the cluster.
 */
static bool is_always_listed(enum hs_health_code code)
{
    return code == HS_HEALTH_SERVER_SETTING || code == HS_HEALTH_GUARD_SETTING;
}

/* Names and addresses can be ambiguous, so a command gets the ID as `status` shows it. */
static void write_remedy(struct hs_health_problem *p, const char *text)
{
    static const char place[] = "{node}";
    size_t n = 0;
    for (const char *at; (at = strstr(text, place)) != NULL; text = at + strlen(place)) {
        HS_ASSERT(p->subject != NULL);
        n += (size_t)snprintf(p->remedy + n, sizeof(p->remedy) - n, "%.*s%.8s", (int)(at - text),
                              text, p->subject->id.hex);
        HS_ASSERT(n < sizeof(p->remedy));
    }
    snprintf(p->remedy + n, sizeof(p->remedy) - n, "%s", text);
}

static bool would_list(const struct hs_health_facts *f, const struct hs_health_report *r,
                       enum hs_health_code code, const struct hs_topo_node *subject)
{
    bool is_focus = subject != NULL && subject == f->focus;
    return r->counts[code] < HS_HEALTH_ALIKE_MAX || is_focus || is_always_listed(code);
}

bool health_would_list(const struct assessment *a, enum hs_health_code code,
                       const struct hs_topo_node *subject)
{
    return would_list(a->facts, a->report, code, subject);
}

static bool is_hidden(const struct hs_health_report *r, enum hs_health_code code)
{
    enum hs_health_code other = hs_health_hidden_by(code);
    return other != HS_HEALTH_CODES && r->counts[other] > 0;
}

void health_hide(struct hs_health_report *r)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < r->problems_n; i++)
        if (is_hidden(r, r->problems[i].code))
            r->counts[r->problems[i].code] = 0;
        else
            memmove(&r->problems[n++], &r->problems[i], sizeof(r->problems[0]));
    r->problems_n = n;
}

void hs_health_add_cause(const struct hs_health_facts *f, struct hs_health_report *r,
                         enum hs_health_code code, const struct hs_topo_node *subject,
                         const char *remedy, const char *fmt, ...)
{
    bool is_listed = would_list(f, r, code, subject);
    r->counts[code]++;
    if (!is_listed)
        return;
    uint32_t at = r->problems_n;
    while (at > 0 && r->problems[at - 1].code > code)
        at--;
    if (at == HS_HEALTH_PROBLEMS_MAX)
        return;
    r->problems_n += r->problems_n < HS_HEALTH_PROBLEMS_MAX;
    struct hs_health_problem *p = &r->problems[at];
    memmove(p + 1, p, (r->problems_n - 1 - at) * sizeof(*p));
    p->code = code;
    p->subject = subject;
    write_remedy(p, remedy != NULL ? remedy : hs_health_remedy(code));
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(p->evidence, sizeof(p->evidence), fmt, ap);
    va_end(ap);
}
