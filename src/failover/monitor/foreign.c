/* foreign.c - addresses that now belong to a server outside the monitored cluster.
 *
 * The monitor finds them by polling. The servers find them too: they drop a member's address when
 * another node ID answers there.
 */
#include "monitor_int.h"

#include "hearsay/events.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static uint32_t find(const struct hs_monitor *m, const char *ip, uint16_t port)
{
    for (uint32_t i = 0; i < m->foreigners_n; i++)
        if (m->foreigners[i].port == port && strcmp(m->foreigners[i].ip, ip) == 0)
            return i;
    return HS_NIL;
}

bool foreign_is(const struct hs_monitor *m, const char *ip, uint16_t port)
{
    return find(m, ip, port) != HS_NIL;
}

static void id_text(const struct hs_node_id *id, char text[HS_ID_LEN + 1])
{
    snprintf(text, HS_ID_LEN + 1, "%.*s", id != NULL ? HS_ID_LEN : 0, id != NULL ? id->hex : "");
}

/* Either ID may be NULL. */
static void add(struct hs_monitor *m, const char ip[HS_IP_LEN], uint16_t port,
                const struct hs_node_id *member, const struct hs_node_id *found)
{
    char address[ADDRESS_LEN], node[HS_ID_LEN + 1], expected[HS_ID_LEN + 1];
    if (foreign_is(m, ip, port) || m->foreigners_n == FOREIGNERS_MAX)
        return;
    struct foreigner *f = &m->foreigners[m->foreigners_n++];
    *f = (struct foreigner){.port = port, .since = m->now.mono};
    memcpy(f->ip, ip, sizeof(f->ip));
    if (member != NULL)
        f->member = *member;
    hs_endpoint_text(ip, port, address);
    id_text(found, node);
    id_text(member, expected);
    const struct hs_log_field fields[] = {
        {"address", address}, {"node", node}, {"expected", expected}};
    hs_events_tell_fields(m->wiring.watch, HS_EVENTS_MONITOR_FOREIGN, fields, 3);
    m->is_stale = true;
}

static void drop(struct hs_monitor *m, uint32_t i)
{
    char address[ADDRESS_LEN], lasted[24];
    struct foreigner *f = &m->foreigners[i];
    hs_endpoint_text(f->ip, f->port, address);
    snprintf(lasted, sizeof(lasted), "%" PRId64, monitor_since(m, f->since));
    const struct hs_log_field fields[] = {{"address", address}, {"lasted_ms", lasted}};
    hs_events_tell_fields(m->wiring.watch, HS_EVENTS_MONITOR_FOREIGN_OVER, fields, 2);
    *f = m->foreigners[--m->foreigners_n];
    m->is_stale = true;
}

static const struct hs_topo_node *member_at(struct hs_monitor *m, const char *ip, uint16_t port)
{
    const struct hs_topo *t = m->known->topo;
    char resolved[HS_IP_LEN];
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        if (t->nodes[i].port != port)
            continue;
        address_resolve(m, &t->nodes[i], resolved);
        if (strcmp(resolved, ip) == 0)
            return &t->nodes[i];
    }
    return NULL;
}

void foreign_seen(struct hs_monitor *m, const struct source *s, const struct hs_node_id *found)
{
    const struct hs_topo_node *member = member_at(m, s->ip, s->port);
    add(m, s->ip, s->port, member != NULL ? &member->id : NULL, found);
}

void foreign_gone(struct hs_monitor *m, const char *ip, uint16_t port)
{
    uint32_t i = find(m, ip, port);
    if (i != HS_NIL)
        drop(m, i);
}

void foreign_clear(struct hs_monitor *m)
{
    while (m->foreigners_n > 0)
        drop(m, 0);
}

/* A seed's entry lasts while that seed answers for another cluster. A member's entry lasts until
 * the member has another address or is removed, or the address joins the cluster. */
static bool is_outdated(struct hs_monitor *m, const struct foreigner *f)
{
    for (const struct source *s = &m->sources[SEATS]; s < &m->sources[m->sources_n]; s++)
        if (s->view != NULL && !s->is_ours && s->port == f->port && strcmp(s->ip, f->ip) == 0)
            return false;
    uint16_t ix = view_find(m->known, &f->member);
    const struct hs_topo_node *there = member_at(m, f->ip, f->port);
    if (ix == HS_TOPO_NONE)
        return true;
    const struct hs_topo_node *member = &m->known->topo->nodes[ix];
    return there != NULL ? there != member : member->ip[0] != '\0';
}

void foreign_review(struct hs_monitor *m, const struct view *before)
{
    const struct hs_topo *t = m->known->topo;
    char ip[HS_IP_LEN];
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        uint16_t ix = t->nodes[i].ip[0] == '\0' ? view_find(before, &t->nodes[i].id) : HS_TOPO_NONE;
        if (ix == HS_TOPO_NONE)
            continue;
        const struct hs_topo_node *was = &before->topo->nodes[ix];
        address_resolve(m, was, ip);
        if (ip[0] != '\0' && member_at(m, ip, was->port) == NULL)
            add(m, ip, was->port, &was->id, NULL);
    }
    for (uint32_t i = m->foreigners_n; i-- > 0;)
        if (is_outdated(m, &m->foreigners[i]))
            drop(m, i);
}
