/* guard_source.c - turns the guards' addresses and source ports into exemptions. */
#include "guard_source.h"

bool guard_source_note(struct guard_source *s, uint32_t server, const struct hs_lease_reply *r)
{
    bool is_news = s->ports[server] != r->source_port;
    s->ports[server] = r->source_port;
    return is_news;
}

static bool replace(struct hs_agent *a, void *shared, const void *value, size_t n)
{
    hs_lock_take(a->lock);
    bool is_news = memcmp(shared, value, n) != 0;
    memcpy(shared, value, n);
    hs_lock_release(a->lock);
    return is_news;
}

void guard_sources_publish(struct hs_agent *a, const struct guard_source *const *guards, uint32_t n)
{
    bool is_news = false;
    for (struct server *s = a->servers; s < a->servers + a->servers_n; s++) {
        struct connections named = {0};
        for (uint32_t i = 0; i < n; i++)
            if (guards[i]->ports[s->ix] != 0)
                connections_add(&named, &(struct connection){.peer = guards[i]->address,
                                                             .peer_port = guards[i]->ports[s->ix]});
        is_news |= replace(a, &s->guards, &named, sizeof(named));
    }
    if (is_news)
        hs_wake_force(&a->keeper.wake);
}
