/* publish.c - the combined view as the snapshot that the guard thread, the event thread and the
 * metrics read.
 *
 * Readers get numeric addresses only, and exactly one of port and tls_port.
 */
#include "monitor_int.h"

#include "hearsay/events.h"

#include <string.h>

void publish_copy(struct hs_published *to, const struct hs_published *from)
{
    size_t off = offsetof(struct hs_published, conf); /* after the reference count and topology */
    memcpy((char *)to + off, (const char *)from + off, sizeof(*to) - off);
}

static void copy_node(struct hs_monitor *m, struct hs_topo *t, const struct hs_topo_node *from)
{
    struct hs_topo_node *n = &t->nodes[t->nodes_n++];
    const struct view *zones = m->settings.zones;
    uint16_t zone_ix = zones != NULL ? view_find(zones, &from->id) : HS_TOPO_NONE;
    *n = *from;
    address_resolve(m, from, n->ip);
    bool is_named = from->hostname[0] == '\0' && strcmp(n->ip, from->ip) != 0;
    n->hostname = hs_topo_string(t, is_named ? from->ip : from->hostname);
    n->zone = hs_topo_string(t, zone_ix != HS_TOPO_NONE ? zones->topo->nodes[zone_ix].zone : "");
    HS_ASSERT(n->hostname != NULL);
    HS_ASSERT(n->zone != NULL);
    n->is_foreign = foreign_is(m, n->ip, from->port);
    n->port = m->uses_tls ? 0 : from->port;
    n->tls_port = m->uses_tls ? from->port : 0;
}

static struct hs_topo *copy_known(struct hs_monitor *m)
{
    const struct hs_topo *from = m->known->topo;
    uint32_t zones_len = m->settings.zones != NULL ? m->settings.zones->topo->strings_n : 0;
    struct hs_topo *t = hs_topo_create(from->nodes_n, from->open_max,
                                       from->strings_n + zones_len + from->nodes_n * HS_IP_LEN);
    if (t == NULL)
        return NULL;
    for (uint32_t i = 0; i < from->nodes_n; i++)
        copy_node(m, t, &from->nodes[i]);
    memcpy(t->owner, from->owner, sizeof(t->owner));
    t->migrating_n = from->migrating_n;
    t->importing_n = from->importing_n;
    memcpy(t->migrating, from->migrating, t->migrating_n * sizeof(t->migrating[0]));
    memcpy(t->importing, from->importing, t->importing_n * sizeof(t->importing[0]));
    t->current_epoch = from->current_epoch;
    t->size = from->size;
    t->slots_assigned = from->slots_assigned;
    t->slots_ok = from->slots_ok;
    t->slots_pfail = from->slots_pfail;
    t->slots_fail = from->slots_fail;
    t->ok = view_is_ok(t, !m->settings.allows_partial_coverage);
    return t;
}

static struct hs_published *build(struct hs_monitor *m)
{
    bool has_cluster = m->state == HS_MONITOR_FOLLOWING || m->state == HS_MONITOR_LOST;
    struct hs_topo *t = has_cluster ? copy_known(m) : hs_topo_create(1, 0, 0);
    struct hs_published *p = t != NULL ? hs_alloc(sizeof(*p)) : NULL;
    if (p == NULL) {
        hs_topo_destroy(t);
        return NULL;
    }
    t->is_monitored = true;
    t->taken_ms = m->now.wall.ms;
    publish_copy(p, &m->own);
    atomic_init(&p->keepers, 1);
    p->topo = t;
    p->conf.node_timeout_ms = monitor_node_timeout_ms(m);
    p->conf.require_full_coverage = !m->settings.allows_partial_coverage;
    p->conf_n += m->settings.changes;
    p->published_ms = m->now.mono.ms;
    p->is_outdated = m->state != HS_MONITOR_FOLLOWING;
    p->version = ++m->publications;
    return p;
}

bool publish_snapshot(struct hs_monitor *m)
{
    m->published_at = m->now.mono;
    hs_snapshot_reclaim(m->wiring.monitored);
    struct hs_published *p = build(m);
    if (p == NULL)
        return false;
    uint64_t digest = view_digest(p->topo);
    bool is_changed = digest != m->topo_digest;
    p->topo->version = m->topo_version + is_changed;
    if (!hs_snapshot_publish(m->wiring.monitored, p))
        return false;
    m->topo_digest = digest;
    m->topo_version += is_changed;
    hs_wake_post(hs_events_wake(m->wiring.watch));
    if (is_changed && m->publications > 1) {
        monitor_count(m, HS_MONITOR_CHANGES);
        if (m->wiring.changed != NULL)
            m->wiring.changed(m->wiring.changed_ctx);
    }
    return true;
}
