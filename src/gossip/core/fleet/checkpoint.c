/* checkpoint.c - hands a fleet member's table and its detector's findings to the next process.
 *
 * A record is restored as if it had just arrived. The member's saved state then replaces the state
 * that the arrival has produced. Both processes read one monotonic clock, so deadlines keep
 * running.
 */
#include "fleet/fleet_calls.h"

#include <hearsay/core_checkpoint.h>

/* The numbers of each type of entry. New numbers go last. */
enum {
    SELF_SAVED_AT,
    SELF_GRACE_MS,
    SELF_CLUSTER_NAME,
    SELF_HAS_TLS,    /* which decides the order of a member's two ports */
    SELF_CURRENT_AT, /* when the list was last complete and current, or 0 */
    SELF_WAS_LINKED,
    SELF_SCORE,
    SELF_IS_UNHEALTHY,
    SELF_FAILED_AT,
    SELF_STEADY_AT,
    SELF_WAITS_UNTIL, /* the end of a running wait for a witness, or 0 */
    SELF_IS_MEMBER,   /* by its standing; 2.0.0 does not say */
};
enum {
    PEER_STATE,
    PEER_HAS_LISTED_US,
    PEER_STATUS,
    PEER_STATUS_AT,
    PEER_DOWN_AT,
    PEER_ABSENT_AT,
    PEER_PFAIL_AT,
    PEER_FAIL_AT,
    PEER_RETURNS_BY,
    PEER_SUSPECT_AT,
    PEER_LOST_AT,
    PEER_SPLIT_AT,
    PEER_KEEPS_UNTIL,
    PEER_IS_GONE,
    PEER_IS_WITNESS,
};
enum { BAN_UNTIL, BAN_LIFTED_UNTIL, BAN_VERSION };
enum { CONTACT_PORT, CONTACT_CPORT, CONTACT_ADDED_AT };

/* ---- writing ---- */

static void put_self(const struct hs_core *c, struct hs_checkpoint_writer *w)
{
    const struct fleet *f = &c->fleet;
    struct hs_checkpoint_entry e = {.type = HS_CHECKPOINT_SELF, .id = c->hot[SELF].id};
    int64_t *v = e.numbers;

    v[SELF_SAVED_AT] = c->now.mono.ms;
    v[SELF_GRACE_MS] = c->own.grace_ms;
    v[SELF_CLUSTER_NAME] = c->conf.cluster_name;
    v[SELF_HAS_TLS] = c->conf.tls_cluster;
    v[SELF_CURRENT_AT] = core_list_is_complete(c) ? c->now.mono.ms : f->list.current_at;
    v[SELF_WAS_LINKED] = f->restart.was_linked;
    v[SELF_SCORE] = f->health.score;
    v[SELF_IS_UNHEALTHY] = f->health.is_unhealthy;
    v[SELF_FAILED_AT] = f->health.failed_at;
    v[SELF_STEADY_AT] = f->health.steady_at;
    v[SELF_WAITS_UNTIL] = f->restart.awaits_witness ? f->restart.excuses_until : 0;
    v[SELF_IS_MEMBER] = f->standing == HS_OWN_MEMBER || f->standing == HS_OWN_CUT_OFF;
    hs_wire_checkpoint_put(w, &e);
}

static bool is_witness(const struct hs_core *c, uint16_t ix)
{
    const struct member *m = &c->fleet.members[ix];

    if (c->fleet.restart.awaits_witness)
        return m->is_witness && (!m->is_gone || fleet_may_be_restarting(c, ix));
    return fleet_is_trusted(c, ix) || fleet_may_refute(c, ix);
}

static void put_member(const struct hs_core *c, uint16_t ix, struct hs_checkpoint_writer *w)
{
    const struct entry *entry = &c->mesh.entries[ix];
    const struct past *p = past_of(c, ix);
    uint8_t frame[HS_MESH_HDR_LEN + HS_ITEM_MAX];
    uint32_t len = HS_MESH_HDR_LEN + core_mesh_put_member(c, ix, frame + HS_MESH_HDR_LEN);
    struct hs_checkpoint_entry e = {
        .type = HS_CHECKPOINT_MEMBER, .id = c->hot[ix].id, .data = frame, .data_len = len};
    int64_t *v = e.numbers;

    hs_wire_finish_mesh(frame, &(struct hs_mesh_hdr){0}, len);
    v[PEER_STATE] = c->fleet.members[ix].state;
    v[PEER_HAS_LISTED_US] = entry->has_listed_us;
    v[PEER_IS_WITNESS] = is_witness(c, ix);
    if (!fleet_is_trusted(c, ix)) {
        v[PEER_STATUS] = entry->status;
        v[PEER_STATUS_AT] = entry->since;
        v[PEER_DOWN_AT] = p->down_at;
        v[PEER_ABSENT_AT] = p->absent_at;
        v[PEER_PFAIL_AT] = p->pfail_at;
        v[PEER_FAIL_AT] = p->fail_at;
        v[PEER_RETURNS_BY] = p->returns_by;
        v[PEER_SUSPECT_AT] = p->suspect_at;
        v[PEER_LOST_AT] = p->lost_at;
        v[PEER_SPLIT_AT] = p->split_at;
        v[PEER_KEEPS_UNTIL] = p->keeps_until;
        v[PEER_IS_GONE] = c->fleet.members[ix].is_gone;
    }
    hs_wire_checkpoint_put(w, &e);
}

static void put_ban(const struct blacklisted *b, struct hs_checkpoint_writer *w)
{
    struct hs_checkpoint_entry e = {.type = HS_CHECKPOINT_BAN, .id = b->id};

    e.numbers[BAN_UNTIL] = b->until;
    e.numbers[BAN_LIFTED_UNTIL] = b->lifted_until;
    e.numbers[BAN_VERSION] = (int64_t)b->version;
    hs_wire_checkpoint_put(w, &e);
}

static void put_contact(const struct contact *contact, struct hs_checkpoint_writer *w)
{
    struct hs_checkpoint_entry e = {.type = HS_CHECKPOINT_CONTACT,
                                    .id = contact->id,
                                    .data = (const uint8_t *)contact->ip,
                                    .data_len = HS_IP_LEN};

    e.numbers[CONTACT_PORT] = contact->port;
    e.numbers[CONTACT_CPORT] = contact->cport;
    e.numbers[CONTACT_ADDED_AT] = contact->added_at;
    hs_wire_checkpoint_put(w, &e);
}

/* Members and suspects are each written in the order of their list, so restoring mostly appends. */
bool hs_core_checkpoint(const struct hs_core *c, struct hs_checkpoint_writer *w)
{
    const struct fleet *f = &c->fleet;

    if (c->own.grace_ms == 0 || has_direct_members(c))
        return false;
    put_self(c, w);
    for (uint32_t i = 0; i < c->members.n; i++) {
        uint16_t ix = c->members.nodes[i];
        if (core_fleet_covers(c, ix) && !f->members[ix].is_suspected)
            put_member(c, ix, w);
    }
    for (uint32_t i = 0; i < f->suspects_n; i++)
        put_member(c, f->suspects[i], w);
    for (uint32_t i = 0; i < c->blacklist.n; i++)
        put_ban(&c->blacklist.v[i], w);
    for (uint32_t i = 0; i < c->contacts.n; i++)
        put_contact(&c->contacts.v[i], w);
    return w->omitted_n == 0;
}

/* ---- validation ---- */

static bool read_record(const struct hs_checkpoint_entry *e, struct hs_item *item)
{
    struct hs_view view;
    uint32_t off = HS_MESH_HDR_LEN;

    return hs_wire_check(e->data, e->data_len, &view) == HS_WIRE_OK && view.type == HS_MSG_MESH &&
           (view.marks & HS_VIEW_LIGHT) != 0 && hs_wire_item_next(&view, &off, item) &&
           item->type == HS_ITEM_MEMBER && is_record_version(item->number);
}

/* The conditions are those of core_fleet_check(). */
static bool is_valid_state(const struct hs_core *c, const int64_t *v)
{
    if (v[PEER_STATE] <= MEMBER_UNKNOWN || v[PEER_STATE] >= MEMBER_STATES ||
        v[PEER_STATUS] < HS_MESH_ALIVE || v[PEER_STATUS] > HS_MESH_FAIL ||
        later(v[PEER_SUSPECT_AT], v[PEER_ABSENT_AT]) > c->now.mono.ms)
        return false;
    enum member_state state = (enum member_state)v[PEER_STATE];

    if ((state == MEMBER_RESTARTING) != (v[PEER_RETURNS_BY] != 0))
        return false;
    if (v[PEER_SUSPECT_AT] != 0)
        return state != MEMBER_ALIVE && !member_is_settled(state);
    if (member_is_settled(state))
        return v[PEER_STATUS] == HS_MESH_FAIL;
    return v[PEER_STATUS] == HS_MESH_ALIVE && (state == MEMBER_ALIVE || state == MEMBER_UNSTABLE);
}

static bool is_valid(const struct hs_core *c, struct hs_checkpoint_reader r)
{
    struct hs_checkpoint_entry e;
    struct hs_item item;

    while (hs_wire_checkpoint_next(&r, &e))
        if (e.type == HS_CHECKPOINT_MEMBER &&
            !(read_record(&e, &item) && is_valid_state(c, e.numbers)))
            return false;
    return r.left == 0;
}

static bool is_predecessor(const struct hs_core *c, const struct hs_checkpoint_entry *e)
{
    const int64_t *v = e->numbers;
    int64_t age_ms = c->now.mono.ms - v[SELF_SAVED_AT];

    return e->type == HS_CHECKPOINT_SELF && memcmp(&e->id, &c->hot[SELF].id, HS_ID_LEN) == 0 &&
           v[SELF_CLUSTER_NAME] == c->conf.cluster_name && v[SELF_HAS_TLS] == c->conf.tls_cluster &&
           age_ms >= 0 && age_ms <= v[SELF_GRACE_MS];
}

/* ---- restoring ---- */

static void restore_state(struct hs_core *c, uint16_t ix, const int64_t *v, int64_t saved_at)
{
    struct member *m = &c->fleet.members[ix];
    struct past *p = edit_past(c, ix);

    fleet_member_restore(c, ix, (enum member_state)v[PEER_STATE],
                         (enum hs_mesh_status)v[PEER_STATUS]);
    if (v[PEER_SUSPECT_AT] != 0) {
        fleet_suspect(c, ix, v[PEER_LOST_AT]);
        m->is_gone = v[PEER_IS_GONE] != 0;
        m->is_shared = v[PEER_STATUS] != HS_MESH_ALIVE;
    }
    c->mesh.entries[ix].since = v[PEER_STATUS_AT];
    p->down_at = v[PEER_DOWN_AT];
    p->absent_at = v[PEER_ABSENT_AT];
    p->pfail_at = v[PEER_PFAIL_AT];
    p->fail_at = v[PEER_FAIL_AT];
    p->returns_by = v[PEER_RETURNS_BY];
    p->suspect_at = v[PEER_SUSPECT_AT];
    p->split_at = v[PEER_SPLIT_AT];
    /* A running process would have renewed this time in each census. */
    p->keeps_until =
        v[PEER_KEEPS_UNTIL] + (v[PEER_KEEPS_UNTIL] > saved_at ? c->now.mono.ms - saved_at : 0);
}

/* Returns false if the list now lacks the member. */
static bool restore_member(struct hs_core *c, const struct hs_checkpoint_entry *e, int64_t saved_at)
{
    const int64_t *v = e->numbers;
    struct hs_item item;

    if (!read_record(e, &item) || core_index_find(c, item.id) != NIL16)
        return false;
    fleet_read_saved_record(c, &item);
    uint16_t ix = core_index_find(c, item.id);

    if (ix == NIL16 || !core_fleet_covers(c, ix) || v[PEER_STATUS] < c->mesh.entries[ix].status)
        return false;
    c->fleet.members[ix].is_inherited = true;
    c->fleet.members[ix].is_witness = v[PEER_IS_WITNESS] != 0;
    c->mesh.entries[ix].has_listed_us = v[PEER_HAS_LISTED_US] != 0;
    if (v[PEER_STATUS] != HS_MESH_ALIVE || v[PEER_SUSPECT_AT] != 0)
        restore_state(c, ix, v, saved_at);
    return true;
}

static void restore_ban(struct hs_core *c, const struct hs_checkpoint_entry *e)
{
    struct blacklisted *b = core_tombstone_add(c, e->id.hex, (uint64_t)e->numbers[BAN_VERSION]);

    b->until = e->numbers[BAN_UNTIL];
    b->lifted_until = e->numbers[BAN_LIFTED_UNTIL];
    c->blacklist.until = later(c->blacklist.until, b->until);
}

/* The contacts of nodes.conf are the better ones, and keep their places. */
static void restore_contact(struct hs_core *c, const struct hs_checkpoint_entry *e)
{
    struct contact contact = {.id = e->id,
                              .port = (uint16_t)e->numbers[CONTACT_PORT],
                              .cport = (uint16_t)e->numbers[CONTACT_CPORT],
                              .added_at = e->numbers[CONTACT_ADDED_AT]};

    if (e->data_len != HS_IP_LEN || c->contacts.n == HS_CONTACTS_MAX ||
        core_is_contact(c, (const uint8_t *)e->id.hex))
        return;
    hs_wire_ip(e->data, contact.ip);
    if (contact.cport != 0 && hs_wire_ip_valid(contact.ip))
        c->contacts.v[c->contacts.n++] = contact;
}

static void restore_self(struct hs_core *c, const int64_t *v, bool has_all_members)
{
    struct fleet *f = &c->fleet;

    f->health.score = (uint32_t)later(sooner(v[SELF_SCORE], SCORE_MAX), 0);
    f->health.is_unhealthy = v[SELF_IS_UNHEALTHY] != 0;
    f->health.failed_at = v[SELF_FAILED_AT];
    f->health.steady_at = v[SELF_STEADY_AT];
    f->list.current_at = has_all_members ? v[SELF_CURRENT_AT] : 0;
    f->restart.was_linked = v[SELF_WAS_LINKED] != 0;
    f->restart.stopped_at = v[SELF_SAVED_AT];
    if (v[SELF_IS_MEMBER] != 0 || c->members.n > 1)
        fleet_set_standing(c, HS_OWN_MEMBER);
    int64_t absent_at = v[SELF_CURRENT_AT] != 0 ? v[SELF_CURRENT_AT] : v[SELF_SAVED_AT];

    fleet_reap_outlasted(c, c->now.mono.ms - absent_at);
    core_fleet_resume(c, v[SELF_GRACE_MS]);
    if (v[SELF_WAITS_UNTIL] > 0)
        f->restart.excuses_until = sooner(f->restart.excuses_until, v[SELF_WAITS_UNTIL]);
}

/* The predecessor has logged and counted these members' changes, so this process does neither. */
bool fleet_restore(struct hs_core *c, struct hs_checkpoint_reader r, struct hs_actions *scratch)
{
    struct hs_checkpoint_entry self, e;
    bool has_all_members = true;

    HS_ASSERT(c->counters[COUNT_steps] == 0);
    if (!hs_wire_checkpoint_next(&r, &self) || !is_predecessor(c, &self) || !is_valid(c, r))
        return false;
    c->out = scratch;
    c->notes_n = NOTES_MAX;
    while (hs_wire_checkpoint_next(&r, &e)) {
        scratch->n = scratch->bytes_n = 0;
        if (e.type == HS_CHECKPOINT_MEMBER)
            has_all_members &= restore_member(c, &e, self.numbers[SELF_SAVED_AT]);
        else if (e.type == HS_CHECKPOINT_BAN)
            restore_ban(c, &e);
        else if (e.type == HS_CHECKPOINT_CONTACT)
            restore_contact(c, &e);
    }
    restore_self(c, self.numbers, has_all_members);
    memset(c->counters, 0, sizeof(c->counters));
    c->out = NULL;
    c->pause.next_tick_at = NEVER; /* the time for loading is no stall */
    return true;
}
