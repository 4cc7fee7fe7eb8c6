/* phases.c - moves a reactor through the phases of the network, from the start to the stop.
 *
 * Any thread can order a later phase. The reactor enters that phase, and each phase before it, at
 * one point of its loop.
 *
 * A phase begins when:
 *
 *   HOLDING      The process has inherited its sockets, and cannot answer yet.
 *   RUNNING      The node can answer, or 8 s have passed.
 *   DISMISSING   The stop has begun. The reactor dismisses idle clients: it drains and closes them.
 *   FLUSHING     The owner has stopped. The reactor enlarges the sockets, so that the kernel takes
 *                the backlogs. The flush gets three quarters of the stop's remaining time at most.
 *   CLOSING      FLUSH_MS has passed and no client waits for the reactor, or the flush has no time
 *                left.
 */
#include "clients/clients.h"
#include "dispatch.h"

#include <errno.h>

enum {
    FLUSH_MS = 1000, /* for clients that take no output */
    BUSY_MS = 8000,  /* while clients wait for this reactor, which fills their sockets */
    CLOSE_MS = 1000, /* for pending I/O */
};

void phase_order(struct hs_reactor *r, enum phase phase)
{
    enum phase ordered = atomic_load(&r->ordered_phase);

    while (ordered < phase && !atomic_compare_exchange_weak(&r->ordered_phase, &ordered, phase))
        ;
    hs_wake_force(&r->wake);
}

void hs_net_hold_clients(struct hs_net *n)
{
    atomic_store(&n->reactors[0].ordered_phase, PHASE_HOLDING);
}

void hs_net_admit_clients(struct hs_net *n)
{
    phase_order(&n->reactors[0], PHASE_RUNNING);
}

void hs_net_dismiss_clients(struct hs_net *n)
{
    phase_order(&n->reactors[0], PHASE_DISMISSING);
}

void hs_net_limit_stop(struct hs_net *n, hs_mono deadline)
{
    atomic_store(&n->deadline_ms, deadline.ms);
}

/* Reactor 0 stops accepting first, because a closed client reconnects at once. */
static void begin_dismissal(struct hs_reactor *r)
{
    if (r->ix == 0) {
        accept_end_clients(r);
        for (uint32_t i = 1; i < r->net->conf.reactors; i++)
            phase_order(&r->net->reactors[i], PHASE_DISMISSING);
    }
    dismissal_begin(r);
}

static void end_when_sent(struct hs_reactor *r, struct conn *c)
{
    if (c->life == LIFE_CLOSING)
        return;
    if (c->kind == CONN_DIALING) {
        conn_close(r, c, ECONNABORTED);
        return;
    }
    if (c->kind == CONN_BUS) {
        conn_drain_link(r, c);
        return;
    }
    if (conn_has_session(c))
        client_socket_hand_over(r, c);
    client_end(r, c, END_STOP);
    conn_want_flush(r, c); /* the socket of a client that was already draining has more room now */
}

/* The flush is the last long step of a stop, so it may take most of the remaining time. */
static void begin_flush(struct hs_reactor *r)
{
    int64_t left_ms = atomic_load(&r->net->deadline_ms) - r->now_ms;

    r->flush_until_ms = r->now_ms + hs_min(BUSY_MS, left_ms / 4 * 3);
    conn_for_each(r, end_when_sent);
}

static bool is_flush_over(const struct hs_reactor *r)
{
    return r->now_ms >= r->flush_until_ms ||
           (conn_queued_clients(r) == 0 && r->now_ms - r->phase_ms >= FLUSH_MS);
}

static void end_now(struct hs_reactor *r, struct conn *c)
{
    if (c->kind == CONN_CLIENT)
        client_end(r, c, END_STOP_OVER);
    else
        conn_close(r, c, ECONNABORTED);
}

static void begin_close(struct hs_reactor *r)
{
    uint32_t behind_n = r->stalled.n + conn_queued_clients(r);

    if (behind_n > 0)
        hs_log(HS_LOG_WARNING,
               "%u client(s) lose output at this stop: the kernel's buffers did not take their "
               "backlog in time.",
               (unsigned)behind_n);
    conn_for_each(r, end_now);
}

static void enter_next(struct hs_reactor *r)
{
    HS_ASSERT(r->phase < PHASE_CLOSING);
    r->phase++;
    r->phase_ms = r->now_ms;
    if (r->phase == PHASE_DISMISSING)
        begin_dismissal(r);
    else if (r->phase == PHASE_FLUSHING)
        begin_flush(r);
    else if (r->phase == PHASE_CLOSING)
        begin_close(r);
}

bool phase_review(struct hs_reactor *r)
{
    if (r->phase == PHASE_FLUSHING && is_flush_over(r))
        enter_next(r);
    while (r->phase < atomic_load_explicit(&r->ordered_phase, memory_order_acquire))
        enter_next(r);
    if (r->phase < PHASE_FLUSHING)
        return true;
    return r->conns_n > 0 && (r->phase < PHASE_CLOSING || r->now_ms - r->phase_ms < CLOSE_MS);
}
