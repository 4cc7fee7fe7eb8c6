/* services.c - services that no consumer can reach, and instances that fail. */
#include "health_int.h"

static void write_remedy(const struct hs_catalog_service *s, char remedy[HS_HEALTH_REMEDY_LEN])
{
    snprintf(remedy, HS_HEALTH_REMEDY_LEN, "'hearsayctl services %s%s' shows the causes",
             s->name[0] == '-' ? "-- " : "", s->name);
}

static void add_service_down(struct assessment *a, const struct hs_catalog_service *s)
{
    char remedy[HS_HEALTH_REMEDY_LEN];
    write_remedy(s, remedy);
    health_add_cause(a, HS_HEALTH_SERVICE_DOWN, NULL, remedy,
                     "the service %s has no passing instance (0 of %u)", s->name, s->instances.n);
}

/* A member that is down has its own problem, and a drain or maintenance is deliberate. */
static void judge_instances(struct assessment *a, const struct hs_catalog_service *s)
{
    char text[HS_HEALTH_TEXT_LEN], remedy[HS_HEALTH_REMEDY_LEN];
    struct hs_buffer out = hs_buffer_fixed(text, sizeof(text));
    struct hs_census_group members = {0};

    for (const struct hs_instance *in = s->instances.v; in < s->instances.v + s->instances.n; in++)
        if (in->standing == HS_STANDING_DAMPED ||
            (in->standing == HS_STANDING_FAILING && hs_services_is_critical(in->result)))
            health_group_add(&members, in->node);
    if (members.members_n == 0)
        return;
    health_put_examples(&out, a->topo, &members);
    write_remedy(s, remedy);
    health_add_cause(a, HS_HEALTH_INSTANCE_FAILS, NULL, remedy,
                     "the service %s fails its checks in %u of %u instances, on %s", s->name,
                     members.members_n, s->instances.n, text);
}

/* A brief report stops at the last service that it lists. */
static void judge_catalog(struct assessment *a, const struct hs_catalog *c)
{
    const struct hs_catalog_service *api = hs_catalog_find(a->topo, HS_API_SERVICE);
    uint32_t down_n = c->services_n - c->served_n - (api != NULL && hs_catalog_passing(api) == 0),
             *counted = &a->report->counts[HS_HEALTH_SERVICE_DOWN];

    for (uint32_t i = 0; i < c->services_n; i++) {
        const struct hs_catalog_service *s = c->services[i];
        if (health_is_brief(a) && *counted >= hs_min(down_n, HS_HEALTH_ALIKE_MAX))
            break;
        if (s == api)
            continue;
        if (down_n > 0 && hs_catalog_passing(s) == 0)
            add_service_down(a, s);
        else if (!health_is_brief(a) && s->ready_n < s->instances.n)
            judge_instances(a, s);
    }
    *counted = down_n;
}

void health_judge_services(struct assessment *a)
{
    const struct hs_topo *t = a->topo;
    if (t->is_table_full)
        health_add(a, HS_HEALTH_TABLE_FULL, NULL,
                   "this node knows %u nodes and has no room for further members "
                   "(cluster-nodes-max), so it lists no services, and asks fail",
                   t->nodes_n);
    else if (a->facts->owes_list && (!t->has_list || t->standing == HS_OWN_STARTING))
        health_add(a, HS_HEALTH_NO_LIST, NULL,
                   HS_CATALOG_NO_LIST ", so it lists no services, and DNS answers SERVFAIL");
    if (t->has_list && t->outdated_n > 0)
        health_add(a, HS_HEALTH_OUTDATED_LIST, NULL,
                   "the newest instances of %u member%s have not arrived, so answers may lack "
                   "instances or have old check results",
                   t->outdated_n, health_plural(t->outdated_n));
    if (t->kept_n > 0)
        health_add(
            a, HS_HEALTH_CUT_OFF, NULL,
            "this node is cut off from most members, and keeps %u silent member%s in service "
            "until service-hold-time ends",
            t->kept_n, health_plural(t->kept_n));
    if (t->has_list && t->catalog != NULL)
        judge_catalog(a, t->catalog);
    for (uint32_t i = 0; t->has_list && i < t->outages.n; i++)
        health_add_cause(
            a, HS_HEALTH_SERVICE_DOWN, NULL,
            "Start the service again, or run 'hearsayctl forget' with a member that 'hearsayctl "
            "members --state left' lists",
            "the service %s has no passing instance: its last member has left without a drain",
            t->outages.services[i]);
}
