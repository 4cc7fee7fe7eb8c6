/* view.c - passes the newest snapshots and the node's configuration to the guard.
 *
 * A member guard has one snapshot. With `monitor`, the servers come from the monitored snapshot
 * and the guards from the node's own.
 */
#include "guard_io_int.h"

#include "hearsay/published.h"

#include <stdio.h>

static void conf_of(const struct hs_conf *c, struct hs_guard_conf *out)
{
    *out = (struct hs_guard_conf){
        .acts = c->guard == HS_GUARD_YES,
        .quorum = c->guard_quorum,
        .restart_grace_ms = c->guard_restart_grace_ms,
        .silent_after_ms = c->guard_silent_after_ms,
        .block_ms = (uint32_t)hs_min(c->guard_block_period_s * 1000LL, UINT32_MAX), /* 49 days */
        .failovers_max = c->guard_max_failovers,
        .node_timeout_ms = c->node_timeout_ms,
        .has_fence = c->guard_fence_script[0] != '\0',
    };
    snprintf(out->zone, sizeof(out->zone), "%s", c->guard_zone);
}

static bool has_same_credentials(const struct hs_conf *a, const struct hs_conf *b)
{
    return strcmp(a->guard_auth_user, b->guard_auth_user) == 0 &&
           strcmp(a->guard_auth_pass, b->guard_auth_pass) == 0 &&
           strcmp(a->requirepass, b->requirepass) == 0;
}

/* False if nothing has changed. */
static bool take_settings(struct hs_guard_io *p, const struct hs_published *own,
                          const struct hs_published *servers)
{
    if (p->view_version != 0 && p->settings_n == own->conf_n &&
        p->settings.node_timeout_ms == servers->conf.node_timeout_ms)
        return false;
    p->users_n += !has_same_credentials(&p->settings, &own->conf);
    hs_conf_copy(&p->settings, &own->conf);
    p->settings.node_timeout_ms = servers->conf.node_timeout_ms;
    p->settings_n = own->conf_n;
    p->trust.is_stale = true;
    atomic_store_explicit(&p->off, own->conf.guard == HS_GUARD_NO, memory_order_relaxed);
    return true;
}

/* What the guard's node table does not keep. */
static void take_flags(struct hs_guard_io *p, const struct hs_topo *t)
{
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        hs_ix ix = hs_guard_find(p->guard, &t->nodes[i].id);
        if (ix == HS_NIL)
            continue;
        p->lanes[ix].is_foreign = t->nodes[i].is_foreign;
        p->lanes[ix].is_failed = (t->nodes[i].flags & HS_NODE_FAIL) != 0;
    }
}

static void take_topology(struct hs_guard_io *p, const struct hs_published *own,
                          const struct hs_published *servers)
{
    bool is_member = servers == own;
    if (is_member ? own->version == p->view_version
                  : p->view_version != 0 && own->topo->version == p->guards_version &&
                        servers->version == p->servers_version)
        return;
    p->trust.was_member |= p->view_version == 0 && own->topo->slots_assigned > 0;
    p->trust.has_all_slots = servers->topo->slots_assigned == HS_SLOTS;
    p->trust.is_stale = true;
    p->self = own->topo->nodes[0].id;
    p->view_version = own->version;
    p->guards_version = own->topo->version;
    p->servers_version = servers->version;
    guard_io_decide(p, &(struct hs_guard_event){.type = HS_GUARD_EV_VIEW,
                                                .topo = servers->topo,
                                                .guards = is_member ? NULL : own->topo});
    guard_io_reset_lanes(p);
    take_flags(p, servers->topo);
}

/* The snapshots are released before any action, since an action may take time. */
void guard_io_look(struct hs_guard_io *p)
{
    struct hs_guard_conf conf;
    struct hs_snapshot *monitored = p->conf.monitored;
    const struct hs_published *own = hs_snapshot_begin(p->conf.snapshot, p->conf.reader);
    const struct hs_published *servers =
        monitored != NULL ? hs_snapshot_begin(monitored, p->conf.reader) : own;
    bool has_new_settings = false;
    if (own != NULL && servers != NULL) {
        has_new_settings = take_settings(p, own, servers);
        take_topology(p, own, servers);
    }
    if (monitored != NULL)
        hs_snapshot_end(monitored, p->conf.reader);
    hs_snapshot_end(p->conf.snapshot, p->conf.reader);
    guard_io_act_all(p);
    guard_io_crash_prune(p);
    if (!has_new_settings)
        return;
    conf_of(&p->settings, &conf);
    guard_io_decide(p, &(struct hs_guard_event){.type = HS_GUARD_EV_CONF, .conf = &conf});
    guard_io_act_all(p);
}
