/* evidence.c - whether a master's process has exited.
 *
 * Three facts together prove it:
 *   1. The idle connection closed. Nothing is ever sent on it, so it survives a firewall that
 *      resets traffic, but not the process.
 *   2. Both ports rejected two connection attempts in a row.
 *   3. No replica that answers still has its link to the master.
 *
 * If the attempts time out, or a proxy accepts and closes them, a replica must confirm that its
 * link is down. A deleted pod may lose its network before the replica's link is closed. If the idle
 * connection got a FIN and the attempts time out, a link on which nothing arrives counts as down.
 *
 * An address at which another node answers counts like a proxy that closes.
 *
 * Silence alone counts only with guard-silent-after or a fence script. A master that
 * keeps a new connection open is busy, not dead.
 */
#include "guard_int.h"

enum {
    ACCEPTING_MS = 100,   /* ports that accept for this long belong to a running process */
    IN_FLIGHT_MS = 500,   /* a reply this soon after a close may predate the exit */
    UNANSWERED_MS = 1500, /* a running master would have answered a poll */
};

/* Says once per outage why the guard leaves a master that does not answer to the servers. */
static void report_outage(struct hs_guard *g, hs_ix ix, enum hs_guard_hold why)
{
    struct node *n = &g->nodes[ix];
    if (n->master.is_outage_reported || n->is_failed || n->contact == CONTACT_UP ||
        g->now - n->answered_at < GUARD_INVESTIGATE_MS)
        return;
    n->master.is_outage_reported = true;
    guard_report_hold(g, ix, why);
}

static void on_sign_of_life(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    n->master.unanswered_at = NEVER;
    if (!is_suspect(n))
        n->crashed_at = NEVER;
    if (!is_suspect(n) || is_restarted(n) || is_proven_by_agent(n))
        return;
    if (n->suspect.state != SUSPECT_UNRESPONSIVE)
        n->returned_at = g->now;
    /* This also covers a proxy that takes too long to close the connections of a dead master. */
    if (!is_proven(n) && n->answered_at != NEVER)
        report_outage(g, ix, n->fails_tls ? HS_GUARD_SILENT : HS_GUARD_BUSY);
    guard_acquit(g, ix);
}

static void on_accepted(struct hs_guard *g, hs_ix ix)
{
    struct suspect *s = &g->nodes[ix].suspect;
    memset(s->ports, 0, sizeof(s->ports));
    if (s->accepting_at == NEVER)
        s->accepting_at = g->now;
    if (g->now - s->accepting_at >= ACCEPTING_MS)
        on_sign_of_life(g, ix);
}

static uint8_t count(uint8_t n)
{
    return (uint8_t)(n + (n < GUARD_ATTEMPTS));
}

/* What passed for a sign of life since the idle connection closed came from the other node, unless
 * the node ID was checked. Even INFO may be unchecked: a loading server refuses CLUSTER NODES. */
static void on_displaced(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    n->suspect.is_displaced = true;
    int64_t seen_at = n->report.listing_at != NEVER ? n->report.listing_at : n->report.info_at;
    if (n->master.closed_at == NEVER || seen_at - n->master.closed_at >= IN_FLIGHT_MS)
        return;
    n->master.is_idle_closed = true;
    const struct master_role *m = &n->master;
    n->alive_at = hs_min(n->alive_at, m->is_restart_pending ? m->exited_at : m->closed_at);
    if (n->suspect.state == SUSPECT_UNRESPONSIVE)
        guard_suspect_enter(g, ix, SUSPECT_DISCONNECTED);
}

static void on_attempt(struct hs_guard *g, hs_ix ix, enum port port, enum hs_guard_tried outcome)
{
    struct node *n = guard_node(g, ix, HS_GUARD_MASTER);
    if (outcome == HS_GUARD_REFUSED)
        g->nodes[ix].replica.refused_at = g->now;
    if (n == NULL)
        return;
    if (outcome == HS_GUARD_ACCEPTED) {
        if (port == PORT_BUS)
            n->master.bus_at = g->now;
        if (is_suspect(n))
            on_accepted(g, ix);
        return;
    }
    guard_suspect(g, ix);
    struct attempts *a = &n->suspect.ports[port];
    n->suspect.accepting_at = NEVER;
    if (outcome == HS_GUARD_UNANSWERED)
        *a = (struct attempts){.unanswered_n = count(a->unanswered_n)};
    else
        *a = (struct attempts){.rejected_n = count(a->rejected_n),
                               .was_closed = outcome != HS_GUARD_REFUSED};
    if (outcome == HS_GUARD_DISPLACED)
        on_displaced(g, ix);
}

/* A reply that is read after a stall has an unknown age. */
static void on_reply(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    n->fails_tls = false;
    if (n->contact == CONTACT_DOWN)
        n->returned_at = g->now;
    n->contact = CONTACT_UP;
    n->answered_at = g->now;
    n->master.is_outage_reported = false;
    if (!is_stalled(g)) {
        n->alive_at = g->now;
        n->master.is_idle_closed &= g->now - n->master.closed_at < IN_FLIGHT_MS;
    }
    if (!n->master.is_idle_closed)
        on_sign_of_life(g, ix);
}

static void on_idle_closed(struct hs_guard *g, hs_ix ix, bool is_orderly)
{
    struct node *n = &g->nodes[ix];
    if (n->is.kind != HS_GUARD_MASTER && n->is.kind != HS_GUARD_SPARE)
        return;
    /* Either the new process died too, or the old one's child has exited. Ask again. */
    if (is_restarted(n))
        guard_dismiss(g, ix);
    n->report.data_at = NEVER;
    n->master.is_idle_closed = true;
    n->master.is_close_orderly = is_orderly;
    n->master.closed_at = g->last_close_at = g->next_ping_at = g->now;
    if (!is_stalled(g)) /* the process ran until now, even if it did not answer */
        n->alive_at = g->now;
    if (is_proven_by_agent(n) || n->is.kind == HS_GUARD_SPARE) /* its first slot may show later */
        return;
    guard_watch_streams(g, n);
    if (!is_disconnected(n))
        guard_suspect_enter(g, ix, is_proven(n) ? SUSPECT_CRASHED : SUSPECT_DISCONNECTED);
    n->suspect.round_at = n->suspect.next_probe_at = g->now;
}

static void on_command_closed(struct hs_guard *g, hs_ix ix)
{
    struct peer *p = guard_peer(g, ix);
    if (p != NULL)
        p->is.up = false;
    if (is_restarted(&g->nodes[ix])) /* it may be too young to have an idle connection */
        on_idle_closed(g, ix, false);
    guard_suspect(g, ix);
    g->nodes[ix].contact = CONTACT_DOWN;
}

void guard_connection_event(struct hs_guard *g, const struct hs_guard_event *e)
{
    HS_ASSERT(e->node < g->nodes_n);
    struct node *n = &g->nodes[e->node];
    switch (e->type) {
    case HS_GUARD_EV_STANDS:
        n->master.is_idle_closed = false;
        on_sign_of_life(g, e->node);
        break;
    case HS_GUARD_EV_ENDED:
        on_idle_closed(g, e->node, e->ok);
        break;
    case HS_GUARD_EV_LOST:
        n->fails_tls = e->fails_tls;
        on_command_closed(g, e->node);
        break;
    case HS_GUARD_EV_TRIED:
        on_attempt(g, e->node, e->bus ? PORT_BUS : PORT_CLIENT, e->tried);
        break;
    case HS_GUARD_EV_INFO:
        if (n->contact == CONTACT_DOWN) /* before the uptime, which may correct returned_at */
            on_reply(g, e->node);
        guard_record_info(g, e->node, e->info);
        guard_suspect_restart(g, e->node);
        on_reply(g, e->node);
        break;
    case HS_GUARD_EV_DENIED:
        n->report.is_denied = true;
        on_reply(g, e->node);
        break;
    case HS_GUARD_EV_QUIET:
        if (n->contact == CONTACT_UP)
            n->contact = CONTACT_QUIET;
        if (!n->is_failed || n->master.awaits_retry) /* otherwise the servers handle it */
            guard_suspect(g, e->node);
        break;
    case HS_GUARD_EV_FENCED:
        n->suspect.fence.is_host_off = e->ok && is_suspect(n);
        break;
    default:
        n->report.is_unfit = e->type == HS_GUARD_EV_UNFIT;
        on_reply(g, e->node);
    }
}

static bool is_refused(const struct attempts *a)
{
    return a->rejected_n == GUARD_ATTEMPTS && !a->was_closed;
}

/* The child of a master that was saving keeps older connections open, and answers none. The exit
 * of a proxy would close the command connection too, and leave the replica's bus link working. */
static bool has_left_child(const struct hs_guard *g, const struct node *n,
                           const struct node *replica)
{
    return is_disconnected(n) && n->master.is_close_orderly &&
           is_refused(&n->suspect.ports[PORT_CLIENT]) && is_refused(&n->suspect.ports[PORT_BUS]) &&
           ((n->contact != CONTACT_DOWN && g->now - n->answered_at >= UNANSWERED_MS) ||
            (guard_doubts(g, replica, n) & HS_GUARD_DOUBT_LINK) != 0);
}

/* What the replicas have reported in this round about their links to the master. */
enum links { LINKS_PENDING, LINKS_UNKNOWN, LINKS_DOWN, LINKS_UP };

static enum links replica_links(const struct hs_guard *g, const struct node *n)
{
    const struct suspect *s = &n->suspect;
    enum links links = LINKS_UNKNOWN;
    for (hs_ix ix = n->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *r = &g->nodes[ix];
        const struct hs_guard_info *i = &r->report.info;
        if (r->report.is_denied || guard_has_moved(g, r))
            continue;
        if (r->report.info_at < s->round_at) {
            if (r->contact != CONTACT_DOWN && g->now - s->round_at < GUARD_REPLY_MS)
                return LINKS_PENDING;
            continue;
        }
        /* The link to a silent host stays up until repl-timeout, so only traffic counts. */
        bool hears = is_disconnected(n) || i->heard_s < 0 ||
                     r->report.info_at - (i->heard_s + 1) * 1000 > s->began_at;
        if (has_vanished(n) || has_left_child(g, n, r))
            hears = !guard_is_steady(r, GUARD_VANISHED_MS);
        if (i->is_replica && i->link_up && hears)
            return LINKS_UP;
        links = LINKS_DOWN;
    }
    return links;
}

static bool has_failed(const struct attempts *a)
{
    return a->rejected_n == GUARD_ATTEMPTS || a->unanswered_n == GUARD_ATTEMPTS;
}

static bool is_evidence_complete(struct hs_guard *g, const struct node *n)
{
    const struct suspect *s = &n->suspect;
    const struct attempts *client = &s->ports[PORT_CLIENT], *bus = &s->ports[PORT_BUS];
    if (!has_failed(client) || !has_failed(bus))
        return false;
    enum links links = replica_links(g, n);
    if (links == LINKS_PENDING || links == LINKS_UP)
        return false;
    if (is_disconnected(n))
        return links == LINKS_DOWN || (is_refused(client) && is_refused(bus));
    /* The servers' verdict permits their own election, and so another attempt at a lost one. */
    if (n->is_failed && n->master.awaits_retry && is_silent(n))
        return true;
    return s->fence.is_host_off || (is_silent(n) && guard_is_silent_too_long(g, n));
}

/* Silence is investigated for as long as a setting or a script could turn it into proof. */
static int64_t patience_ms(const struct hs_guard *g, const struct node *n)
{
    int64_t extra_ms = g->conf.has_fence ? g->node_timeout_ms : g->conf.silent_after_ms;
    return GUARD_INVESTIGATE_MS + (is_silent(n) ? extra_ms : 0);
}

/* Ports that accept again may belong to a new process, which only its run ID can show. The old
 * command connection does not help: the child of a master that was saving keeps it open. */
static void probe(struct hs_guard *g, hs_ix ix)
{
    const struct node *n = &g->nodes[ix];
    bool may_be_new =
        n->suspect.accepting_at != NEVER && (is_disconnected(n) || n->contact == CONTACT_DOWN);
    guard_act(g, HS_GUARD_ACT_TRY, ix);
    if (may_be_new || n->master.is_restart_pending)
        guard_act(g, HS_GUARD_ACT_DATA, ix)->reconnect = may_be_new;
    guard_poll_replicas(g, ix, HS_GUARD_ACT_INFO);
}

void guard_investigate_crash(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    struct suspect *s = &n->suspect;
    if (s->confirmed_at == NEVER && !is_stalled(g) && is_evidence_complete(g, n))
        guard_confirm(g, ix);
    if (s->confirmed_at == NEVER && is_disconnected(n)) {
        if (g->now - s->round_at > GUARD_INVESTIGATE_MS)
            guard_report_hold(g, ix, HS_GUARD_UNSURE);
    } else if (s->confirmed_at == NEVER && g->now - s->round_at > patience_ms(g, n)) {
        report_outage(g, ix, is_silent(n) ? HS_GUARD_SILENT : HS_GUARD_UNSURE);
        guard_dismiss(g, ix);
        return;
    }
    if (is_silent(n) && replica_links(g, n) != LINKS_UP)
        guard_fence(g, ix);
    if (g->now >= s->next_probe_at && has_room(g, 2))
        probe(g, ix);
    wake_at(g, s->next_probe_at);
}
