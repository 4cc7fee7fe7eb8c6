/* read_pause.c - lets a busy member read its broadcasts once per period (linger.h).
 *
 * A wake-up costs many times more than a message. During a period, the links that carry runs
 * therefore have a low-water mark, below which the kernel wakes nobody. The runs of one period then
 * share a read, the owner's turn, and a send on each link. Clients, other links and all sends are
 * served as usual. A flood or a close passes the mark, and is read at once.
 *
 * No send is held back, because a pause of the sends alone would leave a wake-up for each link. A
 * sleep of the whole reactor would delay clients. The runs that are read together leave in one TLS
 * record and one packet per link.
 *
 * A frame cannot overtake the runs in its socket, so a heartbeat on a paused link stays unread too.
 * A pause therefore ends after 5 ms at the latest. A reactor pauses at most 32 links, reads further
 * links at once, and counts their runs in net_runs_unpaused. A paused link gets a receive window of
 * up to 1 MiB.
 */
#include "bus/bus.h"

#include "hearsay/linger.h"

enum { QUIET_MS = 100 }; /* a link without a run for this long is read at once again */

/* The end of this period, or 0 if the member is idle. */
static int64_t period_end_ms(const struct hs_reactor *r)
{
    int64_t until_ms = atomic_load_explicit(&r->flow.busy_until_ms, memory_order_relaxed);
    uint32_t period_ms = NET_TUNE(r, read_pause_ms);

    if (r->now_ms >= until_ms || period_ms == 0 || r->phase > PHASE_RUNNING)
        return 0;
    return hs_period_end_ms(r->now_ms, until_ms, period_ms);
}

/* Lowering the mark makes the kernel report the data that has arrived meanwhile. */
static void set_mark(const struct conn *c, int bytes)
{
    setsockopt(c->fd, SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof(bytes));
}

void read_pause_add(struct hs_reactor *r, struct conn *c)
{
    struct read_pause *p = &r->read_pause;
    struct hs_conn_id id = conn_id(r, c);

    for (struct paused_link *l = p->v; l < p->v + p->n; l++) {
        if (l->conn.ix == id.ix && l->conn.gen == id.gen) {
            l->run_ms = r->now_ms;
            return;
        }
    }
    if (period_end_ms(r) == 0)
        return;
    if (p->n == PAUSED_LINKS_MAX) {
        count_add(r->counts, COUNT_runs_unpaused, 1);
        return;
    }
    window_widen(c); /* or the kernel may clamp the window to the mark */
    p->v[p->n++] = (struct paused_link){.conn = id, .run_ms = r->now_ms};
    if (p->state == READS_PAUSED)
        set_mark(c, HS_READ_PAUSE_BYTES);
    else
        p->state = READS_DUE;
}

/* Sets the marks of the links, and forgets those that have closed or are quiet. */
static void set_marks(struct hs_reactor *r, int bytes)
{
    struct read_pause *p = &r->read_pause;
    uint32_t kept_n = 0;

    for (const struct paused_link *l = p->v; l < p->v + p->n; l++) {
        const struct conn *c = conn_find(r, l->conn);
        if (c == NULL || c->life == LIFE_CLOSING || (bytes > 1 && r->now_ms - l->run_ms > QUIET_MS))
            continue;
        set_mark(c, bytes);
        p->v[kept_n++] = *l;
    }
    p->n = kept_n;
}

static void begin_pause(struct hs_reactor *r)
{
    struct read_pause *p = &r->read_pause;

    p->end_ms = period_end_ms(r);
    if (p->end_ms == 0)
        p->n = 0;
    set_marks(r, HS_READ_PAUSE_BYTES);
    p->state = p->n > 0 ? READS_PAUSED : READS_FREE;
    count_add(r->counts, COUNT_read_pauses, p->n > 0);
}

void read_pause_review(struct hs_reactor *r)
{
    struct read_pause *p = &r->read_pause;

    if (p->state == READS_DUE) {
        begin_pause(r);
    } else if (p->state == READS_PAUSED && r->now_ms >= p->end_ms) {
        set_marks(r, 1);
        p->state = READS_DUE;
    }
}

int64_t read_pause_idle_ms(const struct hs_reactor *r)
{
    const struct read_pause *p = &r->read_pause;

    if (p->state == READS_FREE)
        return INT64_MAX;
    return p->state == READS_DUE ? 0 : p->end_ms - r->now_ms;
}
