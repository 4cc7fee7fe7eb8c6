/* poll_set.c - which members are polled, and when.
 *
 * A few random shard members have a seat on the panel, and are polled in turn. Seats rotate, so in
 * a large cluster no server carries the cost for long. When one view changes, the others are polled
 * at once, within a budget that is counted in lines because that is what a poll costs.
 *
 * The panel has seven seats. Seeds vote only while fewer than three of those servers answer. A
 * server whose poll takes 2 s is skipped for 2 s. The budget allows a burst of 40 polls, and then
 * 4,000 lines per second.
 */
#include "monitor_int.h"

#include <stdio.h>
#include <string.h>

enum {
    INTERVAL_MS = 300, /* between two regular polls; longer in a large cluster: */
    NODES_PER_MS = 1,
    INTERVAL_MAX_MS = 1000,
    GAP_MS = 10,     /* between two polls of one server */
    QUIET_MS = 50,   /* after a member has failed, so that polls do not slow down its failover */
    FILL_MS = 250,   /* between two attempts to fill the free seats */
    AVOID_MS = 2000, /* a member that failed */
    ROTATE_MS = 10000,
    CREDIT_PER_MS = 4, /* lines */
    CREDIT_POLLS = 40, /* the budget holds this many polls */
    POLL_LINES_MIN = 200,
    REFRESH_SEATS_MAX = 3, /* seats that one batch of refreshes may take over */
};

static uint32_t known_size(const struct hs_monitor *m)
{
    return m->known != NULL ? m->known->topo->nodes_n : 0;
}

int64_t panel_interval_ms(const struct hs_monitor *m)
{
    int64_t ms = known_size(m) / NODES_PER_MS;
    return ms < INTERVAL_MS ? INTERVAL_MS : ms > INTERVAL_MAX_MS ? INTERVAL_MAX_MS : ms;
}

static uint32_t views_on_panel(const struct hs_monitor *m)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < SEATS; i++)
        n += m->sources[i].is_ours;
    return n;
}

bool panel_needs_seeds(const struct hs_monitor *m)
{
    uint32_t n = views_on_panel(m);
    return n == 0 || (n < VIEWS_ENOUGH && n < m->shard_members_n);
}

void panel_confirm(struct hs_monitor *m, const struct source *s)
{
    for (uint32_t i = 0; i < m->sources_n; i++) {
        struct source *other = &m->sources[i];
        if (other != s && other->is_ours && other->asked_at.ms < s->asked_at.ms)
            other->is_wanted = true;
    }
}

void panel_failed(struct hs_monitor *m, struct source *s)
{
    struct panel *p = &m->panel;
    char address[ADDRESS_LEN];
    uint32_t at = p->avoided_n++ % AVOIDED_MAX;
    p->avoided[at].id = s->id;
    p->avoided[at].at = m->now.mono;
    hs_endpoint_text(s->ip, s->port, address);
    hs_log(HS_LOG_VERBOSE, "Monitor: server %s: %s.", address, s->why);
    if (s->is_refusal || monitor_since(m, p->refused_at) > ROTATE_MS)
        snprintf(p->why, sizeof(p->why), "%s: %s", address, s->why);
    if (s->is_refusal)
        p->refused_at = m->now.mono;
    /* The other servers lose their links to a crashed server at the same moment. */
    s->asked_at = m->now.mono;
    if (s->is_ours) {
        panel_confirm(m, s);
        p->failed_at = m->now.mono;
    }
    monitor_count(m, HS_MONITOR_POLL_ERRORS);
    source_close(s);
}

/* ---- seats ---- */

static struct source *seat_of(struct hs_monitor *m, const struct hs_node_id *id)
{
    for (struct source *s = m->sources; s < m->sources + SEATS; s++)
        if (s->state != SOURCE_CLOSED && memcmp(&s->id, id, sizeof(*id)) == 0)
            return s;
    return NULL;
}

/* A free seat, or else the one that has been occupied for longest. */
static struct source *next_seat(struct hs_monitor *m)
{
    struct source *oldest = m->sources;
    for (struct source *s = m->sources; s < m->sources + SEATS; s++) {
        if (s->state == SOURCE_CLOSED)
            return s;
        if (s->opened_at.ms < oldest->opened_at.ms)
            oldest = s;
    }
    return oldest;
}

static bool is_avoided(const struct hs_monitor *m, const struct hs_node_id *id)
{
    for (uint32_t i = 0; i < AVOIDED_MAX; i++)
        if (monitor_since(m, m->panel.avoided[i].at) < AVOID_MS &&
            memcmp(&m->panel.avoided[i].id, id, sizeof(*id)) == 0)
            return true;
    return false;
}

/* Credentials go only to shard members. If no server vouches for the address, a stranger may have
 * it by now: then a certificate, or the node ID on the bus port, has to prove otherwise. */
static void seat(struct hs_monitor *m, const struct hs_topo_node *n)
{
    char ip[HS_IP_LEN];
    if (!view_is_in_shard(m->known->topo, n) || seat_of(m, &n->id) != NULL || is_avoided(m, &n->id))
        return;
    address_resolve(m, n, ip);
    if (ip[0] == '\0' || n->port == 0 || n->cport == 0)
        return;
    struct source *s = next_seat(m);
    source_close(s);
    s->id = n->id;
    memcpy(s->ip, ip, sizeof(s->ip));
    s->port = n->port;
    s->is_tls = m->uses_tls;
    bool is_doubtful = !address_is_vouched(m, n) || foreign_is(m, ip, n->port);
    bool needs_proof = is_doubtful && !s->is_tls && source_sends_password(m, ip);
    if (!source_open(m, s, needs_proof ? n->cport : 0))
        panel_failed(m, s);
}

static void seat_some(struct hs_monitor *m, bool vouched)
{
    const struct hs_topo *t = m->known->topo;
    uint32_t first = hs_prng_below(&m->panel.random, t->nodes_n), failed_n = m->panel.avoided_n;
    /* Neighbors in the table are often on one host, so the walk takes long strides. 16411 is a
     * prime above every cluster size, and so it visits every node. */
    for (uint32_t i = 0; i < t->nodes_n && next_seat(m)->state == SOURCE_CLOSED; i++) {
        const struct hs_topo_node *n = &t->nodes[(first + i * 16411) % t->nodes_n];
        if (address_is_vouched(m, n) == vouched)
            seat(m, n);
        if (m->panel.avoided_n - failed_n >= SEATS)
            return;
    }
}

static bool keeps_seat(struct hs_monitor *m, const struct source *s)
{
    char ip[HS_IP_LEN];
    const struct hs_topo *t = m->known->topo;
    uint16_t ix = view_find(m->known, &s->id);
    if (ix == HS_TOPO_NONE || s->is_tls != m->uses_tls)
        return false;
    /* A master that has just lost its slots is about to report its new role. */
    if (!view_is_in_shard(t, &t->nodes[ix]) && monitor_since(m, m->known->moved_at) > ROTATE_MS)
        return false;
    address_resolve(m, &t->nodes[ix], ip);
    return t->nodes[ix].port == s->port && strcmp(ip, s->ip) == 0;
}

static void arrange_seats(struct hs_monitor *m)
{
    struct panel *p = &m->panel;
    for (struct source *s = m->sources; s < m->sources + SEATS; s++)
        if (s->state != SOURCE_CLOSED && !keeps_seat(m, s))
            source_close(s);
    if (next_seat(m)->state == SOURCE_CLOSED) {
        p->rotated_at = m->now.mono;
    } else if (m->shard_members_n > SEATS && monitor_since(m, p->rotated_at) >= ROTATE_MS) {
        source_close(next_seat(m));
        p->rotated_at = m->now.mono;
    }
    seat_some(m, true);
    if (panel_needs_seeds(m))
        seat_some(m, false);
    p->filled_at = m->now.mono;
}

/* ---- polls ---- */

static int64_t poll_cost(const struct hs_monitor *m)
{
    return known_size(m) > POLL_LINES_MIN ? known_size(m) : POLL_LINES_MIN;
}

static void earn_credit(struct hs_monitor *m)
{
    struct panel *p = &m->panel;
    int64_t max = CREDIT_POLLS * poll_cost(m), ms = monitor_since(m, p->credited_at);
    p->credit = ms < (max - p->credit) / CREDIT_PER_MS ? p->credit + ms * CREDIT_PER_MS : max;
    p->credited_at = m->now.mono;
}

/* Confirmations leave a quarter of the budget to the guard thread's refreshes. */
static bool spend(struct hs_monitor *m, bool is_urgent)
{
    int64_t reserve = is_urgent ? 0 : CREDIT_POLLS / 4 * poll_cost(m);
    if (m->panel.credit - poll_cost(m) < reserve)
        return false;
    m->panel.credit -= poll_cost(m);
    return true;
}

bool panel_poll_wanted(struct hs_monitor *m, struct source *s)
{
    if (!s->is_wanted || s->state != SOURCE_IDLE || monitor_since(m, s->asked_at) < GAP_MS)
        return true;
    if (!s->is_urgent && monitor_since(m, m->panel.failed_at) < QUIET_MS)
        return true;
    bool is_urgent = s->is_urgent;
    s->is_wanted = s->is_urgent = false;
    return !spend(m, is_urgent) || source_poll(m, s);
}

static void refresh(struct hs_monitor *m, const struct refreshes *r)
{
    bool any = r->any;
    uint32_t seated_n = 0;
    for (uint32_t i = 0; i < r->lost_n; i++)
        address_doubt(m, &r->lost[i]);
    for (uint32_t i = 0; i < r->ids_n; i++) {
        uint16_t ix = view_find(m->known, &r->ids[i]);
        struct source *s = seat_of(m, &r->ids[i]);
        if (s != NULL) {
            s->is_wanted = s->is_urgent = true;
            continue;
        }
        if (ix != HS_TOPO_NONE && seated_n++ < REFRESH_SEATS_MAX && spend(m, true))
            seat(m, &m->known->topo->nodes[ix]);
        any = true;
    }
    for (uint32_t i = 0; any && i < m->sources_n; i++)
        m->sources[i].is_wanted = m->sources[i].is_wanted || m->sources[i].is_ours;
}

static void poll_next(struct hs_monitor *m)
{
    struct source *next = NULL;
    for (struct source *s = m->sources; s < m->sources + SEATS; s++)
        if (s->state == SOURCE_IDLE && (next == NULL || s->asked_at.ms < next->asked_at.ms))
            next = s;
    m->panel.polled_at = m->now.mono;
    if (next != NULL && !source_poll(m, next))
        panel_failed(m, next);
}

void panel_step(struct hs_monitor *m, const struct refreshes *refreshes)
{
    earn_credit(m);
    if (m->known == NULL)
        return;
    if (monitor_since(m, m->panel.filled_at) >= FILL_MS)
        arrange_seats(m);
    refresh(m, refreshes);
    for (struct source *s = m->sources; s < m->sources + SEATS; s++)
        if (!panel_poll_wanted(m, s))
            panel_failed(m, s);
    if (monitor_since(m, m->panel.polled_at) >= panel_interval_ms(m))
        poll_next(m);
}
