/* table.c - the rows of problems.def. */
#include "hearsay/problems.h"

#include "hearsay/base.h"

#include <string.h>

static const struct {
    const char *name;
    enum hs_health_severity severity;
    const char *title, *remedy;
} problems[HS_HEALTH_CODES] = {
#define PROBLEM(constant, code, severity, title, when, remedy) \
    {code, HS_HEALTH_##severity, title, remedy},
#include "hearsay/problems.def"
};

static const char *const own_summaries[HS_HEALTH_CODES] = {
#define OWN(problem, summary) [HS_HEALTH_##problem] = (summary),
#include "hearsay/problems.def"
};

static const struct hs_condition_row conditions[HS_CONDITIONS] = {
#define CONDITION(problem, event, counter, keys, traits, begin, end, evidence) \
    {HS_HEALTH_##problem, traits, evidence},
#include "hearsay/problems.def"
};

static const struct hs_cause_row causes[HS_CAUSES] = {
    {.name = ""},
#define CAUSE(constant, name, evidence, remedy) {name, evidence, remedy},
#include "hearsay/problems.def"
};

const char *hs_health_code_name(enum hs_health_code c)
{
    HS_ASSERT(c < HS_HEALTH_CODES);
    return problems[c].name;
}

enum hs_health_code hs_health_code_named(const char *name)
{
    enum hs_health_code code = 0;
    while (code < HS_HEALTH_CODES && strcmp(hs_health_code_name(code), name) != 0)
        code++;
    return code;
}

const char *hs_health_title(enum hs_health_code c)
{
    HS_ASSERT(c < HS_HEALTH_CODES);
    return problems[c].title;
}

const char *hs_health_remedy(enum hs_health_code c)
{
    HS_ASSERT(c < HS_HEALTH_CODES);
    return problems[c].remedy;
}

const char *hs_health_own_summary(enum hs_health_code c)
{
    HS_ASSERT(c < HS_HEALTH_CODES);
    return own_summaries[c];
}

enum hs_health_severity hs_health_severity(enum hs_health_code c)
{
    HS_ASSERT(c < HS_HEALTH_CODES);
    return problems[c].severity;
}

const char *hs_health_severity_name(enum hs_health_severity s)
{
    static const char *const names[] = {"outage", "impaired", "unprotected", "advice"};
    HS_ASSERT(s <= HS_HEALTH_ADVICE);
    return names[s];
}

const struct hs_condition_row *hs_condition_row(enum hs_condition_kind kind)
{
    HS_ASSERT(kind < HS_CONDITIONS);
    return &conditions[kind];
}

const struct hs_cause_row *hs_cause_row(enum hs_cause cause)
{
    HS_ASSERT(cause < HS_CAUSES);
    return &causes[cause];
}
