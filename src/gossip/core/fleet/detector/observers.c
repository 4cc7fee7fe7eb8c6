/* observers.c - turns suspicions into reports and verdicts (rule 8).
 *
 * The observers of a suspect are the trusted members that follow it in the order of IDs.
 */
#include "fleet/fleet_calls.h"

enum {
    OBSERVERS = 5,            /* two of them may be slow or unhealthy */
    DISTANCE_MAX = 20,        /* from a suspect, in alive members; limits a mass start's probes */
    RELAY_PAUSE_MS_MAX = 100, /* several times what a verdict needs to cross a local network */
};

/* A node without `fleet` numbers its own rounds from 1. A fleet's rounds are record versions. */
static const uint64_t COUNTED_ROUNDS_MAX = UINT32_MAX;

static bool is_open(const struct hs_core *c, uint16_t ix)
{
    uint8_t status = c->mesh.entries[ix].status;

    return c->fleet.members[ix].is_suspected &&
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

void fleet_relay_reports(struct hs_core *c)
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

    if (item->number > COUNTED_ROUNDS_MAX && item->number < c->mesh.entries[ix].version)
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
int64_t fleet_probe_at(const struct hs_core *c, uint16_t ix)
{
    if (c->mesh.entries[ix].status == HS_MESH_GONE)
        return c->mesh.entries[ix].since + c->conf.restart_timeout_ms;
    return past_of(c, ix)->suspect_at + core_mesh_beat_ms(c) / 2 + core_fleet_margin_ms(c);
}

/* Probes a suspect, and reports it if the probe is refused or stays unanswered. */
static void observe(struct hs_core *c, uint16_t ix)
{
    const struct member *m = &c->fleet.members[ix];
    bool may_time_out = fleet_is_due(c, fleet_reports_at(c, ix));
    int64_t from = fleet_probe_at(c, ix);

    if (has_reported(m, SELF) || !(may_time_out || m->is_gone) || !fleet_is_due(c, from))
        return;
    c->counters[COUNT_mesh_probes] += m->watch == 0;
    const struct watch *w = fleet_want(c, ix, core_mesh_beat_ms(c) + TICK_MS);

    if (w == NULL)
        return;
    if (fleet_is_due(c, c->hot[ix].pong_received + core_mesh_beat_ms(c)))
        fleet_send_heartbeat(c, ix);
    if (w->refused_at != 0 && w->refused_at < from && cold_of(c, ix)->link_state == LINK_NONE)
        edit_cold(c, ix)->reconnect_at = c->now.mono.ms;
    int64_t requested_at = c->hot[ix].ping_sent;
    int64_t silent_at =
        later(requested_at + c->conf.node_timeout_ms / 2 + core_fleet_margin_ms(c),
              later(fleet_silent_at(c, ix), core_stall_guard_until(c, ix, requested_at)));

    if ((m->is_gone && w->refused_at >= from) ||
        (may_time_out && requested_at != 0 && fleet_is_due(c, silent_at)))
        add_report(c, ix, SELF);
}

/* `between` has the alive members that are nearer to the suspect than this node. A member that
 * joins during the suspicion starts its wait late, so it displaces no observer. */
static bool is_observer(const struct hs_core *c, uint16_t ix, const uint16_t *between, uint32_t n)
{
    uint32_t observers_n = 0;

    for (uint32_t k = 0; k < n; k++)
        observers_n += c->fleet.members[between[k]].joined_at <= past_of(c, ix)->suspect_at;
    return observers_n < OBSERVERS;
}

void fleet_observe_predecessors(struct hs_core *c)
{
    uint32_t rank = core_member_rank(c, SELF), n = c->members.n;
    uint16_t between[DISTANCE_MAX];

    for (uint32_t k = 1, between_n = 0; k < n && between_n < DISTANCE_MAX; k++) {
        uint16_t ix = c->members.nodes[(rank + n - k) % n];
        if (c->fleet.members[ix].state == MEMBER_ALIVE)
            between[between_n++] = ix;
        else if (is_open(c, ix) && is_observer(c, ix, between, between_n))
            observe(c, ix);
    }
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
