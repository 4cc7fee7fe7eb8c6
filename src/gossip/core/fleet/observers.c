/* observers.c - turns suspicions into reports and verdicts (rules 4 and 6 to 8).
 *
 * The observers of a suspect are the trusted members that follow it in the order of IDs. Version
 * 1.4 chooses the same members, and reads the reports as a tally.
 */
#include "fleet/fleet_calls.h"

enum {
    OBSERVERS = 5, /* two of them may be slow or unhealthy */
    /* With one silent member for every two trusted members, further suspicions may yet show that
     * this node is in a minority. Reports then wait until the successors have been tried. */
    MANY_PART = 2,
    MANY_MIN = 3,
    UNCONFIRMED_TIMEOUTS = 6, /* a suspicion without a verdict lasts this long, as in Lifeguard */
    RECOVERY_TIMEOUTS = 2,    /* after a partition, links need this long to return */
    RELAY_PAUSE_MS_MAX = 100, /* several times what a verdict needs to cross a local network */
};

/* Version 1.4 numbers its own rounds from 1, and later rounds are record versions. */
static const uint64_t OLD_ROUNDS_MAX = UINT32_MAX;

/* The members that may still run, including this node. */
struct census {
    uint32_t trusted_n, silent_n;
    uint32_t recent_n; /* silent members within service-hold-time */
};

static struct census take_census(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;
    struct census n = {.trusted_n = 1 + f->counts[MEMBER_ALIVE] + f->counts[MEMBER_UNSTABLE]};

    for (uint32_t i = 0; i < f->suspects_n; i++) {
        const struct member *m = &f->members[f->suspects[i]];
        n.trusted_n -= m->state == MEMBER_UNSTABLE;
        n.silent_n += !m->is_gone;
        n.recent_n += !m->is_gone &&
                      c->now.mono.ms - past_of(c, f->suspects[i])->suspect_at < c->conf.keep_ms;
    }
    return n;
}

/* Two reports are enough only if no third member could report. */
uint32_t fleet_quorum(const struct hs_core *c, uint16_t suspect)
{
    const struct fleet *f = &c->fleet;

    if (f->counts[MEMBER_ALIVE] + 1 >= QUORUM)
        return QUORUM;
    struct census n = take_census(c);
    bool is_silent = suspect != SELF && !f->members[suspect].is_gone;

    return n.trusted_n + n.silent_n - is_silent < QUORUM ? QUORUM - 1 : QUORUM;
}

static bool is_open(const struct hs_core *c, uint16_t ix)
{
    uint8_t status = c->mesh.entries[ix].status;

    return c->fleet.members[ix].suspect != 0 &&
           (status == HS_MESH_SUSPECT || status == HS_MESH_GONE);
}

static bool has_reported(const struct member *m, uint16_t by)
{
    for (uint32_t k = 0; k < m->reporters_n; k++)
        if (m->reporters[k] == by)
            return true;
    return false;
}

static void send_reports(struct hs_core *c, uint16_t ix)
{
    c->fleet.members[ix].owes_reports = false;
    core_owe_all(c, ix, owes_tally(TALLY_REPORTS));
    core_hurry_all(c);
}

/* Reports pause at each hop, and a verdict does not. The reports of three observers meet after a
 * few hops, so the verdict overtakes them before they have reached most members. */
static void add_report(struct hs_core *c, uint16_t ix, uint16_t by)
{
    struct member *m = &c->fleet.members[ix];

    if (by == NIL16 || by == ix || !is_open(c, ix) || has_reported(m, by))
        return;
    m->reporters[m->reporters_n++] = by;
    c->fleet.members[by].is_reporter = true;
    COUNT(c, reports_added);
    if (m->reporters_n >= fleet_quorum(c, ix)) {
        core_mesh_raise(c, ix, HS_MESH_FAIL);
    } else if (by == SELF) {
        send_reports(c, ix);
    } else {
        m->owes_reports = true;
        if (c->fleet.relay_at == 0)
            c->fleet.relay_at = c->now.mono.ms + 1 + hs_prng_below(&c->prng, RELAY_PAUSE_MS_MAX);
        fleet_is_due(c, c->fleet.relay_at);
    }
}

/* Call when a member is removed, or the next node with its index would inherit its reports. */
void fleet_drop_reports_by(struct hs_core *c, uint16_t by)
{
    for (uint16_t i = 1; c->fleet.members[by].is_reporter && i < c->nodes_hi; i++) {
        struct member *m = &c->fleet.members[i];
        for (uint32_t k = 0; k < m->reporters_n; k++)
            if (m->reporters[k] == by)
                m->reporters[k] = m->reporters[--m->reporters_n];
    }
}

static void relay_reports(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    if (f->relay_at == 0 || !fleet_is_due(c, f->relay_at))
        return;
    f->relay_at = 0;
    for (uint32_t i = 0; i < f->suspects_n; i++)
        if (f->members[f->suspects[i]].owes_reports)
            send_reports(c, f->suspects[i]);
}

/* `from` may be NULL. `members` is the hash of the sender's member list. */
void core_fleet_read_reports(struct hs_core *c, uint16_t ix, struct neighbour *from,
                             const struct hs_item *item, uint64_t members)
{
    uint32_t read_n = 0;

    if (item->number > OLD_ROUNDS_MAX && item->number < c->mesh.entries[ix].version)
        return;
    if (item->small == HS_TALLY_IDS) {
        for (; read_n < item->data_len / HS_ID_LEN; read_n++)
            add_report(c, ix, core_index_find(c, item->data + (size_t)read_n * HS_ID_LEN));
    } else if (members == core_mesh_members(c)) {
        for (uint32_t rank = 0; rank < c->members.n && rank / 8 < item->data_len; rank++)
            if ((item->data[rank / 8] >> rank % 8 & 1) != 0)
                add_report(c, ix, c->members.nodes[rank]);
    }
    if (read_n >= c->fleet.members[ix].reporters_n)
        core_owe_no_more(c, from, ix, owes_tally(TALLY_REPORTS));
}

uint32_t core_fleet_put_reports(const struct hs_core *c, uint16_t ix, uint8_t *dst)
{
    const struct member *m = &c->fleet.members[ix];
    uint8_t ids[QUORUM * HS_ID_LEN];
    struct hs_item item = {.type = HS_ITEM_TALLY,
                           .id = (const uint8_t *)c->hot[ix].id.hex,
                           .number = c->mesh.entries[ix].version,
                           .small = HS_TALLY_IDS,
                           .data = ids};

    for (uint32_t k = 0; k < m->reporters_n && is_open(c, ix); k++, item.data_len += HS_ID_LEN)
        memcpy(ids + item.data_len, c->hot[m->reporters[k]].id.hex, HS_ID_LEN);
    return item.data_len == 0 ? 0 : hs_wire_put_item(dst, &item);
}

/* A crashed member gets the restart timeout, and a silent member half a beat to refute. */
static int64_t probe_at(const struct hs_core *c, uint16_t ix)
{
    if (c->mesh.entries[ix].status == HS_MESH_GONE)
        return c->mesh.entries[ix].since + c->conf.restart_timeout_ms;
    return past_of(c, ix)->suspect_at + core_mesh_beat_ms(c) / 2 + core_fleet_margin_ms(c);
}

/* Probes a suspect, and reports it if the probe is refused or stays unanswered. */
static void observe(struct hs_core *c, uint16_t ix)
{
    const struct member *m = &c->fleet.members[ix];
    bool may_time_out = fleet_is_due(c, c->fleet.reports_at);
    int64_t from = probe_at(c, ix);

    if (has_reported(m, SELF) || !(may_time_out || m->is_gone) || !fleet_is_due(c, from))
        return;
    c->counters[COUNT_mesh_probes] += m->watch == 0;
    const struct watch *w = fleet_want(c, ix, core_mesh_beat_ms(c) + TICK_MS);

    if (w == NULL)
        return;
    if (fleet_is_due(c, c->hot[ix].pong_received + core_mesh_beat_ms(c)))
        fleet_ask(c, ix);
    if (w->refused_at != 0 && w->refused_at < from && cold_of(c, ix)->link_state == LINK_NONE)
        edit_cold(c, ix)->reconnect_at = c->now.mono.ms;
    int64_t asked_at = c->hot[ix].ping_sent;
    int64_t silent_at =
        later(asked_at + c->conf.node_timeout_ms / 2 + core_fleet_margin_ms(c),
              later(past_of(c, ix)->report_at, core_stall_guard_until(c, ix, asked_at)));

    if ((m->is_gone && w->refused_at >= from) ||
        (may_time_out && asked_at != 0 && fleet_is_due(c, silent_at)))
        add_report(c, ix, SELF);
}

static void observe_predecessors(struct hs_core *c)
{
    uint32_t rank = core_member_rank(c, SELF), n = c->members.n;

    for (uint32_t k = 1, passed_n = 0; k < n && passed_n < OBSERVERS; k++) {
        uint16_t ix = c->members.nodes[(rank + n - k) % n];
        passed_n += c->fleet.members[ix].state == MEMBER_ALIVE;
        if (is_open(c, ix))
            observe(c, ix);
    }
}

/* When to stop waiting for a verdict. A node that reaches exactly half of the members waits another
 * timeout, because it may yet turn out to be in a minority. */
static int64_t overdue_at(const struct hs_core *c, uint16_t ix, const struct census *n)
{
    const struct member *m = &c->fleet.members[ix];
    int64_t timeout_ms = c->conf.node_timeout_ms;

    if (m->is_gone && (n->trusted_n == 1 || n->silent_n >= n->trusted_n))
        return sooner(past_of(c, ix)->report_at, probe_at(c, ix));
    int64_t lag_ms = fleet_lag_margin_ms(c);

    if (n->silent_n == n->trusted_n && n->trusted_n > 1)
        return past_of(c, ix)->report_at + timeout_ms + lag_ms;
    if (n->silent_n >= n->trusted_n || !is_slotless(c) ||
        (fleet_is_doubted(c, ix) && c->fleet.health.is_unhealthy))
        return past_of(c, ix)->report_at + lag_ms;
    return past_of(c, ix)->suspect_at + UNCONFIRMED_TIMEOUTS * timeout_ms + lag_ms;
}

static void review_suspect(struct hs_core *c, uint16_t ix, const struct census *n)
{
    const struct member *m = &c->fleet.members[ix];

    if (c->mesh.entries[ix].status == HS_MESH_FAIL) {
        if (fleet_is_due(c, fleet_verdict_at(c, ix)))
            fleet_member_event(c, ix, MEMBER_HAS_FAILED);
    } else if (m->reporters_n == QUORUM - 1 && fleet_quorum(c, ix) < QUORUM) {
        core_mesh_raise(c, ix, HS_MESH_FAIL);
    } else if (m->state == MEMBER_KEPT || fleet_is_due(c, overdue_at(c, ix, n))) {
        int64_t kept_until =
            sooner(c->fleet.keeps_until, past_of(c, ix)->suspect_at + c->conf.keep_ms);
        bool is_kept = !m->is_gone && c->now.mono.ms < kept_until;

        fleet_member_event(c, ix, is_kept ? MEMBER_IS_OUT_OF_SIGHT : MEMBER_IS_OVERDUE);
    }
}

/* With slots, only the voters may decide, because a verdict starts a failover. */
void fleet_review_suspects(struct hs_core *c)
{
    struct fleet *f = &c->fleet;
    int64_t now = c->now.mono.ms, timeout_ms = c->conf.node_timeout_ms;

    struct census n = take_census(c);

    f->is_split = n.silent_n >= n.trusted_n;
    if (f->is_split)
        f->reports_at = now + timeout_ms;
    else if (n.silent_n >= MANY_MIN && MANY_PART * n.silent_n >= n.trusted_n)
        f->reports_at = later(f->reports_at, f->many_since + timeout_ms + core_mesh_beat_ms(c) / 2);
    else
        f->many_since = now;
    if (n.recent_n > n.trusted_n || f->health.is_unhealthy)
        f->keeps_until = now + RECOVERY_TIMEOUTS * timeout_ms;
    if (f->suspects_n > 0 && !f->health.is_unhealthy && is_slotless(c))
        observe_predecessors(c);
    for (uint32_t i = f->suspects_n; i-- > 0;)
        review_suspect(c, f->suspects[i], &n);
    relay_reports(c);
}

/* Lists the other members that report the suspect. A report does not record its age. */
void core_fleet_show_reports(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n)
{
    const struct member *m = &c->fleet.members[ix];

    for (uint32_t k = 0; k < m->reporters_n; k++)
        if (m->reporters[k] != SELF)
            n->accusers[n->accusers_n++] = (struct hs_topo_accuser){m->reporters[k], UINT16_MAX};
    n->reports_n = n->accusers_n;
}
