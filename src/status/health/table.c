/* table.c - the rows of problems.def. */
#include "hearsay/problems.h"

#include "hearsay/topo.h"

#include <string.h>

enum { TIMEOUT_MS_MIN = 1000 };

struct delay {
    int32_t ms, recents_n, timeouts_n;
};

/* clang-format off */
#define MS(n) {.ms = (n)}
#define RECENT(n) {.recents_n = (n)}
#define NODE_TIMEOUT {.timeouts_n = 1}
/* clang-format on */
#define BY(problem) (HS_HEALTH_##problem + 1)

static const struct {
    const char *name;
    enum hs_health_severity severity;
    const char *title, *remedy;
    struct delay shows_after, clears_after;
    int hidden_by; /* a code plus one; 0 for none */
    bool needs_survey;
} problems[HS_HEALTH_CODES] = {
#define PROBLEM(constant, code, level, heading, when, ...) \
    {.name = code, .severity = HS_HEALTH_##level, .title = heading, .remedy = __VA_ARGS__},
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

enum hs_health_code hs_health_hidden_by(enum hs_health_code c)
{
    HS_ASSERT(c < HS_HEALTH_CODES);
    return problems[c].hidden_by != 0 ? (enum hs_health_code)(problems[c].hidden_by - 1)
                                      : HS_HEALTH_CODES;
}

bool hs_health_needs_survey(enum hs_health_code c)
{
    HS_ASSERT(c < HS_HEALTH_CODES);
    return problems[c].needs_survey;
}

bool hs_health_is_condition(enum hs_health_code c)
{
    for (enum hs_condition_kind kind = 0; kind < HS_CONDITIONS; kind++)
        if (conditions[kind].code == c)
            return true;
    return false;
}

static int64_t ms_of(struct delay d, int64_t node_timeout_ms)
{
    return d.ms + d.recents_n * hs_topo_recent_ms(node_timeout_ms) +
           d.timeouts_n * hs_max(node_timeout_ms, TIMEOUT_MS_MIN);
}

struct hs_problem_delays hs_problem_delays(enum hs_health_code c, int64_t node_timeout_ms)
{
    HS_ASSERT(c < HS_HEALTH_CODES);
    return (struct hs_problem_delays){ms_of(problems[c].shows_after, node_timeout_ms),
                                      ms_of(problems[c].clears_after, node_timeout_ms)};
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
