/* leases.c - the guard's side of the lease protocol: requests in, requests out, and its promises.
 *
 * Requests from agents and guards are answered on the thread that holds their connection. The
 * probe's thread wakes only if a request gives it work, so routine renewals cost it nothing.
 */
#include "guard_io_int.h"

#include <stdio.h>
#include <sys/random.h>

enum {
    PENDING_MAX = 16, /* requests on one connection; the guard repeats a request that is dropped */
    COVER_MS = 1000,  /* between two looks at which masters are leased */
};

/* ---- incoming requests, on any thread ---- */

bool hs_guard_io_lease(struct hs_guard_io *p, const struct hs_lease_request *q,
                       struct hs_lease_reply *out)
{
    struct hs_guard_event e = {.type = HS_GUARD_EV_REQUEST, .request = q, .reply = out};
    if (p->ledger == NULL || atomic_load_explicit(&p->off, memory_order_relaxed))
        return false;
    *out = (struct hs_lease_reply){0};
    hs_lock_take(p->lock);
    int64_t due = hs_guard_due(p->guard).ms;
    hs_guard_step(p->guard, &e, hs_clock().mono, &p->others);
    bool has_work = hs_guard_due(p->guard).ms < due ||
                    hs_lease_grantor_unsaved(hs_guard_grantor(p->guard)) != 0;
    hs_ix server = hs_guard_find(p->guard, &q->server);
    out->source_port = server != HS_NIL ? p->servers[server].source_port : 0;
    hs_lock_release(p->lock);
    GUARD_IO_COUNT(p, LEASE_REQUESTS);
    if (has_work)
        hs_wake_force(&p->wake);
    return true;
}

/* ---- outgoing requests ---- */

static void ask_own_agent(struct hs_guard_io *p, hs_ix self, const struct hs_lease_request *q)
{
    struct event e = {.e = {.type = HS_GUARD_EV_REPLY, .node = self}};
    if (p->conf.witness != NULL && p->conf.witness(p->conf.witness_ctx, q, &e.reply))
        guard_io_tell(p, &e);
}

void guard_io_lease_send(struct hs_guard_io *p, const struct hs_guard_action *a)
{
    char text[HS_CHANNEL_TEXT_LEN];
    struct hs_lease_request q = {0};
    struct conn *c = guard_io_command_conn(p, a->node);
    hs_guard_lease_request(hs_guard_io_begin(p), a, &q);
    hs_guard_io_end(p);
    if (hs_guard_node(p->guard, a->node)->kind == HS_GUARD_SELF) {
        ask_own_agent(p, a->node, &q);
        return;
    }
    if (c == NULL || c->session.pending_n >= PENDING_MAX)
        return;
    if (guard_io_open_channel(p, c))
        guard_io_send_request(p, c, &(struct hs_session_request){.kind = ASKED_LEASE},
                              hs_channel_put_request(&q, text));
    guard_io_push(p, c);
}

void guard_io_lease_reply(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r)
{
    struct event e = {.e = {.type = HS_GUARD_EV_REPLY, .node = c->node}};
    struct hs_arg text;
    if (hs_channel_reply(&c->channel, p->settings.requirepass, r, &text) == HS_CHANNEL_OK &&
        hs_channel_get_reply(text, &e.reply) &&
        memcmp(&e.reply.from, &hs_guard_node(p->guard, c->node)->id, HS_ID_LEN) == 0)
        guard_io_tell(p, &e);
}

/* ---- promises ---- */

/* Agents belong to the guards' own cluster, so a member guard grants no lease. */
bool guard_io_leases_open(struct hs_guard_io *p)
{
    char path[HS_PATH_MAX + 32];
    uint64_t seed;
    if (getrandom(&seed, sizeof(seed), GRND_NONBLOCK) != (ssize_t)sizeof(seed))
        seed = (uint64_t)hs_clock().wall.ms; /* it need not be secret, only new */
    hs_guard_seed(p->guard, seed);
    if (p->conf.monitored == NULL)
        return true;
    snprintf(path, sizeof(path), "%s.promises", p->conf.state_file);
    p->ledger = hs_ledger_open(path, hs_guard_grantor(p->guard), p->wake.fd, hs_clock().mono);
    return p->ledger != NULL;
}

bool guard_io_leases_save(struct hs_guard_io *p)
{
    if (p->ledger == NULL)
        return false;
    hs_lock_take(p->lock);
    bool is_confirmed = hs_ledger_step(p->ledger, hs_clock().mono);
    hs_lock_release(p->lock);
    return is_confirmed;
}

int hs_guard_io_promises_error(struct hs_guard_io *p)
{
    hs_lock_take(p->lock);
    int err = p->ledger != NULL ? hs_ledger_error(p->ledger) : 0;
    hs_lock_release(p->lock);
    return err;
}

/* ---- which connections the fences should exempt, and which masters are leased ---- */

static void publish_source_port(struct hs_guard_io *p, hs_ix node)
{
    struct lane *l = &p->lanes[node];
    const struct conn *c = guard_io_command_conn(p, node);
    int64_t since = c != NULL ? c->since : 0;
    if (since == l->named_since)
        return;
    l->named_since = since;
    l->status.source_port = c != NULL ? hs_transport_source_port(&c->session.transport) : 0;
    guard_io_publish(p, node);
}

void guard_io_leases_watch(struct hs_guard_io *p)
{
    if (p->ledger == NULL)
        return;
    for (hs_ix ix = 0; ix < hs_guard_nodes(p->guard); ix++)
        publish_source_port(p, ix);
    if (p->now < p->cover_at)
        return;
    p->cover_at = p->now + COVER_MS;
    for (hs_ix ix = 0; ix < hs_guard_nodes(p->guard); ix++) {
        struct lane *l = &p->lanes[ix];
        struct hs_guard_cover c;
        if (hs_guard_node(p->guard, ix)->kind != HS_GUARD_MASTER) {
            l->is_leased = false;
            continue;
        }
        hs_guard_cover(hs_guard_io_begin(p), ix, &c);
        hs_guard_io_end(p);
        if (l->is_leased != (c.cover == HS_LEASE_COVER_LEASED))
            guard_io_note_cover(p, ix, &c);
        l->is_leased = c.cover == HS_LEASE_COVER_LEASED;
    }
}
