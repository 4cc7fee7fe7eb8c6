/* peer_conns.c - opens, renews and closes the connections to each server and guard.
 *
 * The silent connection goes to a master's bus port, where it takes no client slot and no idle
 * timeout applies. It is renewed regularly, because a child process that saves keeps older
 * sockets open after its parent has crashed.
 */
#include "guard_io_int.h"

enum {
    RETRY_MS = 1000,
    OTHERS_RETRY_MS = 3000, /* members without slots that are not known to be guards */
    AGAIN_MS = 10000,       /* between checks of the credentials */
    POLL_MS = 1000,
    RECHECK_MS = 20000,
    SETTINGS_MS = 2000,
    SETTINGS_WEIGHT = 4, /* reading the settings costs about as much as this many polls */
    UNLISTED_MS = 2000,  /* a new server is not contacted anonymously while it may get listed */
    UNANSWERED_MS = 250, /* until a master gets a new command connection */
    STUCK_MS = 50,       /* an unanswered connection to a suspect is replaced after this time, */
    STUCK_AGE_MS = 1000, /* if it is at least this old */
};

/* Prefers TLS. */
static uint16_t client_port(const struct hs_guard_io *p, const struct hs_guard_node *n, bool *tls)
{
    *tls = n->tls_port != 0 && p->conf.tls != NULL;
    return *tls || n->port == 0 ? n->tls_port : n->port;
}

static struct conn *dial(struct hs_guard_io *p, enum use use, hs_ix node)
{
    const struct hs_guard_node *n = hs_guard_node(p->guard, node);
    bool refused, tls = false, bus = use == USE_SILENT || use == USE_TRY_BUS;
    uint16_t port = bus ? n->cport : client_port(p, n, &tls);
    if (p->lanes[node].is_foreign || (p->lanes[node].is_mistaken && use != USE_ASK))
        return NULL;
    struct conn *c = guard_io_dial(p, use, node, port, tls && use == USE_ASK, &refused);
    if (refused)
        guard_io_tried(p, node, bus, HS_GUARD_REFUSED);
    p->lanes[node].was_refused |= refused && use == USE_ASK;
    p->lanes[node].status.refuses_connections |= refused && use == USE_ASK;
    return c;
}

/* The servers drop a node's address when another node answers there. */
static bool is_displaced(const struct lane *l, const struct hs_guard_node *n)
{
    return l->is_foreign || l->is_mistaken || n->ip[0] == '\0';
}

void guard_io_try(struct hs_guard_io *p, hs_ix node)
{
    struct lane *l = &p->lanes[node];
    if (!guard_io_trials_allow(p, node))
        return;
    for (int bus = 0; bus < 2; bus++)
        if (is_displaced(l, hs_guard_node(p->guard, node)))
            guard_io_tried(p, node, bus != 0, HS_GUARD_DISPLACED);
        else if (l->tries[bus] == NULL)
            l->tries[bus] = dial(p, bus == 0 ? USE_TRY_CLIENT : USE_TRY_BUS, node);
}

/* Spreads the nodes' first turns over one period. */
static int64_t first(const struct hs_guard_io *p, hs_ix node, int64_t pace_ms)
{
    return p->now + (int64_t)(node * 2654435761u >> 16) % pace_ms;
}

/* Valkey can announce another address to clients than it has on the bus. Its replicas connect to
 * the bus address. While a master answers and its bus port does not, both addresses take turns. */
static void try_other_bus_ip(struct hs_guard_io *p, struct lane *l, hs_ix node)
{
    bool has_other = l->bus_ip[0] != '\0';
    l->bus_ip[0] = '\0';
    for (hs_ix ix = 0; ix < hs_guard_nodes(p->guard) && !has_other; ix++) {
        const struct hs_guard_node *n = hs_guard_node(p->guard, ix);
        const struct hs_guard_info *i = &p->lanes[ix].info;
        if (n->kind == HS_GUARD_REPLICA && n->master == node && i->link_up &&
            hs_wire_ip_valid(i->master_ip))
            memcpy(l->bus_ip, i->master_ip, sizeof(l->bus_ip));
    }
}

static void care_silent(struct hs_guard_io *p, struct lane *l, hs_ix node)
{
    if (l->fresh != NULL && l->fresh->up && p->now - l->fresh->since >= GUARD_IO_STANDS_MS) {
        if (l->silent == NULL)
            guard_io_emit(p, node, HS_GUARD_EV_STANDS);
        guard_io_trials_classify(p, node, TRIAL_STALLED);
        guard_io_close(p, l->silent);
        l->silent = l->fresh;
        l->fresh = NULL;
    }
    if (l->fresh != NULL || p->now < l->silent_at)
        return;
    int64_t pace_ms = guard_io_pace_ms(p->masters_n, GUARD_IO_RENEW_MS);
    if (l->silent != NULL)
        l->bus_dials_n = 0;
    else if (l->status.is_unwatched && l->info.is_valkey && l->bus_dials_n++ > 0)
        try_other_bus_ip(p, l, node);
    l->silent_at = l->silent == NULL ? first(p, node, pace_ms) : p->now + pace_ms;
    l->fresh = dial(p, USE_SILENT, node);
}

/* Why no command connection may be opened; HS_GUARD_IO_LINK_OK if one may. */
static enum hs_guard_io_link obstacle(const struct hs_guard_io *p, const struct lane *l,
                                      const struct hs_guard_node *n)
{
    if (l->is_foreign)
        return HS_GUARD_IO_LINK_FOREIGN;
    if (n->ip[0] == '\0')
        return HS_GUARD_IO_LINK_NO_ADDRESS;
    if (n->port == 0 && n->tls_port != 0 && p->conf.tls == NULL)
        return HS_GUARD_IO_LINK_NEEDS_TLS; /* plain text would expose the password */
    return HS_GUARD_IO_LINK_OK;
}

/* An anonymous connection shows whether a server is alive. A replica is not contacted at all if
 * its master answers and does not list it. */
static bool is_worth_connecting(const struct hs_guard_io *p, const struct lane *l,
                                const struct hs_guard_node *n)
{
    if (l->status.access != HS_GUARD_IO_ACCESS_UNLISTED)
        return true;
    const struct lane *master =
        n->kind == HS_GUARD_REPLICA && n->master != HS_NIL ? &p->lanes[n->master] : NULL;
    return p->now - l->withheld_at >= UNLISTED_MS &&
           (master == NULL || !master->may_log_in || master->denied);
}

/* Whether a new command connection would differ from the open one, or could log in. */
static bool is_outdated(const struct hs_guard_io *p, const struct lane *l,
                        const struct hs_guard_node *n)
{
    bool tls;
    return guard_io_is_asked(l->kind) != guard_io_is_asked(n->kind) || l->users_n != p->users_n ||
           l->may_log_in != (l->status.access == HS_GUARD_IO_ACCESS_OK) || l->is_foreign ||
           l->port != client_port(p, n, &tls) || strcmp(l->ip, n->ip) != 0 ||
           (l->wrong_user && p->now - l->ask->since >= guard_io_pace_ms(p->servers_n, AGAIN_MS));
}

static void open_ask(struct hs_guard_io *p, struct lane *l, hs_ix node)
{
    const struct hs_guard_node *n = hs_guard_node(p->guard, node);
    bool tls;
    bool is_wanted = guard_io_is_server(n->kind) || p->conf.monitored != NULL ||
                     hs_guard_is_guard(p->guard, node);
    enum hs_guard_io_link link = obstacle(p, l, n);
    if (l->users_n != p->users_n || l->wrong_user)
        l->config = l->listing = l->users = (struct permission){0};
    if (strcmp(l->ip, n->ip) != 0) {
        l->is_mistaken = false;
        l->bus_ip[0] = '\0';
    }
    l->kind = n->kind;
    l->may_log_in = guard_io_access(p, node) == HS_GUARD_IO_ACCESS_OK;
    l->users_n = p->users_n;
    l->port = client_port(p, n, &tls);
    memcpy(l->ip, n->ip, sizeof(l->ip));
    l->ask_at = p->now + (is_wanted ? RETRY_MS : OTHERS_RETRY_MS);
    l->again_at = p->now + guard_io_pace_ms(p->servers_n, AGAIN_MS);
    if (link == HS_GUARD_IO_LINK_OK && is_worth_connecting(p, l, n))
        l->ask = dial(p, USE_ASK, node);
    if (link != HS_GUARD_IO_LINK_OK || l->status.link >= HS_GUARD_IO_LINK_FOREIGN)
        l->status.link = link;
    guard_io_publish(p, node);
}

bool guard_io_reconnect(struct hs_guard_io *p, hs_ix node)
{
    struct lane *l = &p->lanes[node];
    const struct conn *c = l->ask;
    bool is_replica = hs_guard_node(p->guard, node)->kind == HS_GUARD_REPLICA;
    if (c != NULL && !is_replica &&
        (!c->up || c->session.pending_n == 0 || p->now - c->heard < STUCK_MS ||
         p->now - c->since < STUCK_AGE_MS))
        return false;
    guard_io_close(p, l->ask);
    open_ask(p, l, node);
    return true;
}

void hs_guard_io_recheck(struct hs_guard_io *p)
{
    atomic_fetch_add_explicit(&p->rechecks_n, 1, memory_order_relaxed);
}

static void poll_server(struct hs_guard_io *p, struct lane *l, hs_ix node)
{
    uint32_t rechecks_n = atomic_load_explicit(&p->rechecks_n, memory_order_relaxed);
    if (l->rechecks_n != rechecks_n && p->now >= l->recheck_at && l->may_log_in &&
        hs_guard_node(p->guard, node)->kind == HS_GUARD_REPLICA) {
        l->rechecks_n = rechecks_n;
        l->recheck_at = p->now + RECHECK_MS;
        guard_io_ask_once(p, node, ASKED_RIGHT);
    }
    if (l->may_log_in && p->now >= l->settings_at) {
        int64_t pace_ms = guard_io_pace_ms(p->servers_n * SETTINGS_WEIGHT, SETTINGS_MS);
        bool is_settled = l->status.has_settings || l->config.state == HS_GUARD_IO_REFUSED;
        l->settings_at = is_settled ? p->now + pace_ms : first(p, node, pace_ms) + POLL_MS;
        guard_io_inquire(p, &(struct hs_guard_action){
                                .type = HS_GUARD_ACT_INFO, .node = node, .with_settings = true});
    }
    if (p->now >= l->poll_at) {
        int64_t pace_ms = guard_io_pace_ms(p->servers_n, POLL_MS);
        l->poll_at = l->poll_at == 0 ? first(p, node, pace_ms) : p->now + pace_ms;
        guard_io_inquire(p, &(struct hs_guard_action){.type = HS_GUARD_ACT_INFO, .node = node});
        if (l->no_right)
            guard_io_ask_once(p, node, ASKED_RIGHT);
        if (l->status.health.has_disk_error)
            guard_io_ask_once(p, node, ASKED_ERROR);
    }
    if (l->may_log_in && p->now >= l->again_at) {
        l->again_at = p->now + guard_io_pace_ms(p->servers_n, AGAIN_MS);
        guard_io_ask_again(p, node);
    }
    guard_io_admission_care(p, node);
}

/* The child of a master that was killed while saving holds the master's sockets open. Its kernel
 * acknowledges our commands, and nobody answers them. Only a new connection reaches a restarted
 * master, and that must happen within the two seconds before the master accepts writes. A master
 * that is merely busy gets one new connection per stall. */
static bool may_end_at_child(const struct hs_guard_io *p, const struct conn *c)
{
    const struct lane *l = &p->lanes[c->node];
    bool lists_users =
        hs_session_is_pending(&c->session, ASKED_USERS) && p->now < l->users.retry_at; /* slowly */
    return c->has_replied && c->session.pending_n > 0 &&
           p->now - c->heard >= (lists_users ? GUARD_IO_QUIET_MS : UNANSWERED_MS) &&
           hs_transport_is_acknowledged(&c->session.transport);
}

static void care_ask(struct hs_guard_io *p, struct lane *l, hs_ix node, uint32_t *dials)
{
    const struct hs_guard_node *n = hs_guard_node(p->guard, node);
    if (l->ask != NULL && is_outdated(p, l, n)) {
        guard_io_close(p, l->ask);
        l->ask_at = p->now;
        bool tls, has_moved = l->port != client_port(p, n, &tls) || strcmp(l->ip, n->ip) != 0;
        bool is_lost = n->kind == HS_GUARD_REPLICA && (has_moved || !is_worth_connecting(p, l, n));
        if (obstacle(p, l, n) != HS_GUARD_IO_LINK_OK || is_lost) /* it no longer "answers" */
            guard_io_emit(p, node, HS_GUARD_EV_QUIET);
    }
    if (l->ask == NULL && p->now >= l->ask_at && *dials < GUARD_IO_DIALS_MAX) {
        (*dials)++;
        open_ask(p, l, node);
    }
    struct conn *c = l->ask;
    if (c == NULL || !c->up)
        return;
    if (n->kind == HS_GUARD_MASTER && may_end_at_child(p, c) && guard_io_reconnect(p, node))
        return;
    if (c->session.pending_n > 0 && p->now - c->heard >= GUARD_IO_QUIET_MS) {
        c->heard = p->now;
        guard_io_emit(p, node, HS_GUARD_EV_QUIET);
    }
    if (guard_io_is_asked(n->kind))
        poll_server(p, l, node);
}

static void publish_watch(struct hs_guard_io *p, struct lane *l, hs_ix node)
{
    bool is_unwatched = hs_guard_node(p->guard, node)->kind == HS_GUARD_MASTER &&
                        l->silent == NULL && l->ask != NULL && l->ask->has_replied;
    if (l->status.is_unwatched == is_unwatched)
        return;
    l->status.is_unwatched = is_unwatched;
    guard_io_publish(p, node);
}

void guard_io_reset_lanes(struct hs_guard_io *p)
{
    for (hs_ix ix = 0; ix < hs_guard_nodes(p->guard); ix++) {
        const struct hs_guard_node *n = hs_guard_node(p->guard, ix);
        struct lane *l = &p->lanes[ix];
        if (l->is_used && l->life == n->life)
            continue;
        guard_io_close_all(p, l);
        hs_lock_take(p->lock);
        *l = (struct lane){.is_used = true,
                           .life = n->life,
                           .ooms_n = -1,
                           .info = {.up_s = -1, .keys = -1, .changes = -1, .downs = -1}};
        hs_lock_release(p->lock);
        guard_io_publish(p, ix);
    }
}

void guard_io_care(struct hs_guard_io *p)
{
    uint32_t dials = 0, servers = 0, masters = 0, denied = 0, nodes_n = hs_guard_nodes(p->guard);
    guard_io_trust_update(p);
    guard_io_trials_count(p);
    for (hs_ix ix = 0; ix < nodes_n; ix++) {
        const struct hs_guard_node *n = hs_guard_node(p->guard, ix);
        struct lane *l = &p->lanes[ix];
        bool is_gone = n->kind == HS_GUARD_SPARE && l->is_failed; /* such as a replaced master */
        if (is_gone && l->ask != NULL)
            guard_io_emit(p, ix, HS_GUARD_EV_LOST);
        if (is_gone || (!guard_io_is_asked(n->kind) && n->kind != HS_GUARD_OTHER)) {
            guard_io_close_all(p, l);
            continue;
        }
        servers += guard_io_is_server(n->kind);
        bool is_watched = n->kind == HS_GUARD_MASTER ||
                          (n->kind == HS_GUARD_SPARE && l->may_log_in && !l->info.is_hearsayd);
        masters += is_watched;
        denied += guard_io_is_server(n->kind) && (l->denied || l->no_right || l->old_user);
        care_ask(p, l, ix, &dials);
        if (is_watched && !l->is_foreign)
            care_silent(p, l, ix);
        else if (l->silent != NULL || l->fresh != NULL) {
            guard_io_close(p, l->silent);
            guard_io_close(p, l->fresh);
        }
        publish_watch(p, l, ix);
    }
    p->servers_n = servers;
    p->masters_n = masters;
    guard_io_note_denied(p, denied);
}

void guard_io_rest(struct hs_guard_io *p)
{
    for (hs_ix ix = 0; ix < hs_guard_nodes(p->guard); ix++)
        guard_io_close_all(p, &p->lanes[ix]);
}
