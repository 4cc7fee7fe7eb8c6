/* events.c - what connections show, on its way into the guard; and the lock of its state. */
#include "guard_io_int.h"

#include "hearsay/monitor.h"

#include <stdio.h>

/* Most failovers are over by then. Earlier polls would compete with the election for the servers'
 * time, and would show nothing new. */
enum { REFRESH_DELAY_MS = 50 };

const struct hs_guard *hs_guard_io_begin(struct hs_guard_io *p)
{
    hs_lock_take(p->lock);
    return p->guard;
}

void hs_guard_io_end(struct hs_guard_io *p)
{
    hs_lock_release(p->lock);
}

bool hs_guard_io_is_no_guard(struct hs_guard_io *p, const struct hs_node_id *id)
{
    const struct hs_guard *g = hs_guard_io_begin(p);
    hs_ix ix = hs_guard_find(g, id);
    bool is_no_guard = ix != HS_NIL && p->servers[ix].is_no_guard &&
                       hs_guard_node(g, ix)->kind == HS_GUARD_OTHER && !hs_guard_is_guard(g, ix);
    hs_guard_io_end(p);
    return is_no_guard;
}

bool hs_guard_io_lacks_access(const struct hs_guard_io *p)
{
    return atomic_load_explicit(&p->denied, memory_order_relaxed) > 0 ||
           atomic_load_explicit(&p->outside, memory_order_relaxed) > 0;
}

void hs_guard_io_refusal(struct hs_guard_io *p, char *buf, size_t n)
{
    hs_lock_take(p->lock);
    snprintf(buf, n, "%s", p->refusal);
    hs_lock_release(p->lock);
}

const struct hs_guard_io_server *hs_guard_io_server(const struct hs_guard_io *p, hs_ix node)
{
    HS_ASSERT(node < hs_guard_nodes(p->guard));
    return &p->servers[node];
}

void guard_io_publish(struct hs_guard_io *p, hs_ix node)
{
    struct lane *l = &p->lanes[node];
    l->status.is_mistaken = l->is_mistaken;
    l->status.config = l->config.state;
    l->status.listing = l->listing.state;
    l->status.users = l->users.state;
    hs_lock_take(p->lock);
    p->servers[node] = l->status;
    hs_lock_release(p->lock);
}

void guard_io_refresh(struct hs_guard_io *p, hs_ix node)
{
    if (p->conf.monitor != NULL)
        hs_monitor_refresh(p->conf.monitor,
                           node != HS_NIL ? &hs_guard_node(p->guard, node)->id : NULL);
}

void guard_io_relocate(struct hs_guard_io *p, hs_ix node)
{
    const struct hs_guard_node *n = hs_guard_node(p->guard, node);
    if (p->conf.monitor != NULL && guard_io_is_server(n->kind))
        hs_monitor_relocate(p->conf.monitor, &n->id);
}

void guard_io_tell(struct hs_guard_io *p, const struct event *e)
{
    if (p->events_n == GUARD_IO_EVENTS_MAX) {
        GUARD_IO_COUNT(p, FULL);
        return;
    }
    p->events[(p->events_first + p->events_n++) % GUARD_IO_EVENTS_MAX] = *e;
}

void guard_io_emit(struct hs_guard_io *p, hs_ix node, enum hs_guard_event_type type)
{
    guard_io_tell(p, &(struct event){.e = {.type = type, .node = node}});
}

void guard_io_tried(struct hs_guard_io *p, hs_ix node, bool bus, enum hs_guard_tried how)
{
    struct event e = {.e = {.type = HS_GUARD_EV_TRIED, .node = node, .bus = bus, .tried = how}};
    guard_io_tell(p, &e);
}

/* A silent connection is renewed all the time. One that could not be is probed from its other end
 * after two node timeouts, in whole seconds, and reset by what kept us from renewing it. */
static bool is_leftover(const struct hs_guard_io *p, const struct conn *c)
{
    int64_t renewed_ms = 2 * guard_io_pace_ms(p->masters_n, GUARD_IO_RENEW_MS); /* at the latest */
    return p->now - c->since >= hs_max(p->settings.node_timeout_ms, renewed_ms);
}

/* A command connection may get other errors, which answer its first command. */
void guard_io_admission(struct hs_guard_io *p, struct conn *c, const struct hs_reply *first,
                        bool is_refused)
{
    struct lane *l = &p->lanes[c->node];
    struct hs_guard_io_server *s = &l->status;
    bool is_test = c->use == USE_ADMISSION;
    bool is_denied = first != NULL && first->type == HS_REPLY_ERROR &&
                     (hs_reply_starts(first, "ERR max number") || hs_reply_starts(first, "DENIED"));
    if (first != NULL || !c->up)
        snprintf(s->admission_error, sizeof(s->admission_error), "%.*s",
                 is_denied ? (int)first->n : 0, is_denied ? first->text : "");
    s->refuses_connections = is_refused;
    s->refuses_new_tls =
        is_test && c->up && c->session.transport.tls != NULL && first == NULL && l->ask != NULL;
    s->failed_dials_n =
        is_test && first == NULL && !is_refused && !s->refuses_new_tls ? s->failed_dials_n + 1 : 0;
    if (s->failed_dials_n > 0) /* only a retry tells a lost packet from a fault */
        l->admission_at = c->since + GUARD_IO_DIAL_MS;
    if (is_test)
        guard_io_close(p, c);
    guard_io_publish(p, c->node);
}

void guard_io_ended(struct hs_guard_io *p, struct conn *c, bool refused)
{
    if (c->use == USE_ADMISSION) {
        guard_io_admission(p, c, NULL, refused);
        return;
    }
    hs_ix node = c->node;
    bool known = hs_guard_node(p->guard, node)->life == c->life;
    p->lanes[node].was_refused |= refused && c->use == USE_ASK;
    bool bus = c->use == USE_SILENT || c->use == USE_TRY_BUS;
    guard_io_close(p, c);
    if (!known || c->use == USE_TELL)
        return;
    if (!c->up && c->use == USE_ASK) {
        p->lanes[node].status.link = HS_GUARD_IO_LINK_OK;
        guard_io_relocate(p, node);
        guard_io_admission(p, c, NULL, refused);
    }
    if (c->up && c->use == USE_ASK) {
        if (!c->has_replied)
            p->lanes[node].status.link = c->session.transport.tls != NULL
                                             ? HS_GUARD_IO_LINK_TLS_FAILED
                                             : HS_GUARD_IO_LINK_HANGS_UP;
        bool has_failed_tls = p->lanes[node].status.link == HS_GUARD_IO_LINK_TLS_FAILED;
        struct event e = {
            .e = {.type = HS_GUARD_EV_LOST, .node = node, .fails_tls = has_failed_tls}};
        p->lanes[node].status.refuses_new_tls = false; /* the next connection shows both */
        p->lanes[node].status.refuses_connections = false;
        guard_io_publish(p, node);
        guard_io_tell(p, &e);
    } else if (c->up && c->use != USE_SILENT)
        guard_io_tried(p, node, bus, HS_GUARD_CLOSED);
    else if (c->up && p->now - c->since >= GUARD_IO_STANDS_MS && !is_leftover(p, c)) {
        struct event e = {
            .e = {.type = HS_GUARD_EV_ENDED, .node = node, .ok = c->session.transport.has_fin}};
        guard_io_tell(p, &e);
        guard_io_trials_classify(p, node, TRIAL_CLOSED);
        if (p->refresh_at == 0)
            p->refresh_at = p->now + REFRESH_DELAY_MS;
    } else if (!c->up && refused)
        guard_io_tried(p, node, bus, HS_GUARD_REFUSED);
    else if (!c->up && c->use == USE_ASK)
        guard_io_emit(p, node, HS_GUARD_EV_QUIET);
    else if (!c->up && c->use != USE_SILENT)
        guard_io_tried(p, node, bus, HS_GUARD_UNANSWERED);
}
