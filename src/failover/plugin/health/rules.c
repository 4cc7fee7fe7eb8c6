/* rules.c - connects the rules of guards and agents to the server's health report. */
#include "rules.h"

static struct assessment assessment_of(const struct hs_health_extension *x,
                                       const struct hs_health_facts *f, struct hs_health_report *r)
{
    const struct failover_facts *own = (const struct failover_facts *)x;
    return (struct assessment){f, f->topo, own->guard, own->agent, r};
}

static void judge_node(const struct hs_health_extension *x, const struct hs_health_facts *f,
                       struct hs_health_report *r, uint32_t ix)
{
    struct assessment a = assessment_of(x, f, r);
    health_judge_server(&a, ix);
}

static bool judge_replica(const struct hs_health_extension *x, const struct hs_health_facts *f,
                          struct hs_health_report *r, uint32_t ix)
{
    struct assessment a = assessment_of(x, f, r);
    return health_judge_replica(&a, ix);
}

static void judge(const struct hs_health_extension *x, const struct hs_health_facts *f,
                  struct hs_health_report *r)
{
    struct assessment a = assessment_of(x, f, r);
    if (a.agent != NULL)
        health_judge_agent(&a);
    if (a.guard == NULL)
        return;
    if (r->scope == HS_HEALTH_SLOTS)
        health_judge_redirects(&a);
    health_judge_guards(&a);
    health_judge_shards(&a);
    health_judge_leases(&a);
    health_judge_settings(&a);
}

void failover_extend(struct hs_health_facts *f, struct failover_facts *own)
{
    own->extension.judge_node = judge_node;
    own->extension.judge_replica = judge_replica;
    own->extension.judge = judge;
    hs_health_extend(f, &own->extension);
    if (own->guard != NULL)
        f->guards = &own->shown;
    if (own->agent != NULL) {
        snprintf(own->host_summary, sizeof(own->host_summary),
                 "this agent watches %u local server%s; ask a guard about the cluster",
                 own->agent->servers_n, own->agent->servers_n == 1 ? "" : "s");
        f->host_summary = own->host_summary;
    }
}

const struct hs_health_guard *failover_guard_of(const struct hs_health_facts *f)
{
    for (const struct hs_health_extension *x = f->extensions; x != NULL; x = x->next)
        if (x->judge == judge)
            return ((const struct failover_facts *)x)->guard;
    return NULL;
}
