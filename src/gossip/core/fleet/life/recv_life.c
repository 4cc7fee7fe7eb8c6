/* recv_life.c - what headers, records and statuses mean for the life cycle. */
#include "fleet/fleet_calls.h"

/* A leaving node relays for this long after the acknowledgement, because its neighbours may be
 * leaving too. */
enum { LINGER_MS = 100 };

/* A PONG on an outbound link can show that this node is a clone, or that it was removed. */
static void read_own_standing(struct hs_core *c, uint16_t sender, const struct message *m)
{
    const uint8_t *frame = m->view->frame;

    if (memcmp(m->sender, c->hot[SELF].id.hex, HS_ID_LEN) == 0) {
        c->fleet.is_cloned = hs_get32(frame + HS_OFF_PROCESS) != c->own.process;
        return;
    }
    if ((hs_wire_marks(frame).abilities & HS_NAMED_UNLISTED) == 0)
        return;
    /* Peers that forgot this node reject its old record. A joiner is unlisted too, but its
     * record is new. A record that follows a removal may have overtaken the ban, and is then
     * rejected too. */
    if (c->fleet.was_ever_removed || (sender != NIL16 && c->mesh.entries[sender].has_listed_us) ||
        c->now.mono.ms - c->mesh.entries[SELF].since > 4 * (int64_t)c->conf.node_timeout_ms)
        c->mesh.must_refute = true;
    if (sender != NIL16 && c->mesh.entries[sender].has_listed_us && fleet_is_trusted(c, sender) &&
        c->mesh.entries[sender].process == hs_get32(frame + HS_OFF_PROCESS))
        c->fleet.is_unlisted = true;
}

void core_fleet_connected(struct hs_core *c, struct hs_link l, uint16_t ix)
{
    core_outbound_up(c, l, ix);
    fleet_review_soon(c);
    if (is_join_attempt(c, ix))
        fleet_attempt_connected(c, l, ix);
    else
        fleet_send_hello(c, l, HS_MSG_PING, 0, 0);
}

/* Another node answers at the address. If that node has the fleet's name, the host was probably
 * reinstalled, and may reach no seed. An attempt decides about its admission, as for a contact. */
void core_fleet_wrong_id(struct hs_core *c, uint16_t ix, const struct message *m)
{
    struct address address = core_known_address(c, ix);
    struct hs_seed target = {.port = address.port, .cport = address.cport};

    COUNT(c, id_mismatch);
    core_note(c, HS_NOTE_ID_MISMATCH, ix, HS_NIL, 0);
    c->fleet.members[ix].is_displaced = true;
    core_fleet_dial_failed(c, ix, true);
    memcpy(target.ip, address.ip, HS_IP_LEN);
    if (hs_get32(m->view->frame + HS_OFF_CLUSTER_NAME) == c->conf.cluster_name &&
        core_index_find(c, m->sender) == NIL16 && !core_blacklisted(c, m->sender) &&
        !core_is_departing(c))
        fleet_attempt_start(c, &target, TARGET_CONTACT);
}

/* A seed's reply counts before the seed is a member, so that the first record has the right
 * address. */
static void read_addresses(struct hs_core *c, const struct link *link, uint16_t sender,
                           const uint8_t *frame)
{
    char announced[HS_IP_LEN];

    hs_wire_ip(frame + HS_OFF_MYIP, announced);
    fleet_learn_address(c, link);
    if (sender != NIL16 || link->outbound)
        fleet_prove_address(c, link, announced);
}

/* Handles a PING, PONG or MEET that has passed the name check. `sender` may be NIL16. */
void core_fleet_read_hello(struct hs_core *c, struct hs_link l, uint16_t sender,
                           const struct message *m)
{
    struct link *link = &c->links[l.ix];
    const uint8_t *frame = m->view->frame;

    core_tree_read_header(c, link, frame);
    link->has_header = true;
    link->reads_mesh = true;
    read_addresses(c, link, sender, frame);
    if (m->type != HS_MSG_PONG)
        fleet_answer_hello(c, l, sender, m,
                           fleet_test_addresses(c, sender, m->view) ? HS_FLEET_TEST : 0);
    else if ((frame[HS_OFF_FLEET] & HS_FLEET_TEST) != 0)
        c->fleet.address.test.is_agreed = c->fleet.is_port_tested = true;
    if (m->type != HS_MSG_PONG || !link->outbound)
        return;
    if (!core_is_departing(c))
        read_own_standing(c, sender, m);
    if (is_join_attempt(c, link->node)) {
        fleet_attempt_answered(c, l, sender, m);
        return;
    }
    core_fleet_answered(c, sender);
    if (!link->was_greeted)
        fleet_greet(c, sender);
}

/* A record that a member wrote during a partition overtakes the verdict, so the member would never
 * count that failure (rule 11). Its new neighbours therefore repeat the verdict to it. A new
 * process may not know its fleet yet, so each of its requests gets the verdict until it holds
 * itself down. */
static void repeat_verdict(struct hs_core *c, struct hs_link l, uint16_t ix, bool is_request)
{
    const struct entry *e = &c->mesh.entries[ix];
    const struct member *m = &c->fleet.members[ix];
    bool is_recent = c->now.mono.ms - e->since < c->conf.node_timeout_ms;
    bool awaits_hold = is_recent && m->keeps_resetting && m->hold_s == 0;
    struct hs_item verdict = {.type = HS_ITEM_STATUS,
                              .id = (const uint8_t *)c->hot[ix].id.hex,
                              .number = past_of(c, ix)->failed_version,
                              .small = HS_MESH_FAIL,
                              .age_ms = UINT16_MAX,
                              .down_ms = m->keeps_resetting ? DOWN_IN_A_LOOP : 0};
    uint8_t *frame = verdict.number != 0 && verdict.number < e->version ? core_mesh_frame(c) : NULL;

    if (frame == NULL || (awaits_hold && !is_request))
        return;
    if (!awaits_hold)
        edit_past(c, ix)->failed_version = 0;
    if (is_recent)
        core_mesh_send(c, l, 0,
                       HS_MESH_HDR_LEN + hs_wire_put_item(frame + HS_MESH_HDR_LEN, &verdict));
}

/* Call after the items of a member's mesh frame. */
void core_fleet_read_frame(struct hs_core *c, struct hs_link l, uint16_t ix, const uint8_t *frame)
{
    struct neighbour *n = core_neighbour_of(c, ix);
    uint8_t flags = (uint8_t)hs_get64(frame + HS_OFF_MESH_FLAGS);

    fleet_prove_address(c, &c->links[l.ix], core_known_address(c, ix).ip);
    if (n != NULL) {
        uint64_t hash = hs_get64(frame + HS_OFF_MESH_HASH);
        if (n->flags == 0)
            fleet_zone_link_suppress(c, n);
        n->flags = flags;
        core_receipt_read(c, n, (flags & HS_MESH_REPLY) != 0, hash);
        n->owes_summary = n->owes_summary && hash != c->mesh.hash;
        if (fleet_has_table(c, n, hash))
            fleet_restart_table_arrived(c, ix);
        core_fleet_list_compare(c, n, hash);
        fleet_doubts_compare(c, n, hash);
    }
    if (!core_fleet_covers(c, ix))
        return;
    fleet_watch(c, ix);
    repeat_verdict(c, l, ix, (flags & HS_MESH_WANTS_REPLY) != 0);
    if ((flags & HS_MESH_UNHEALTHY) != 0 && core_fleet_awaits_restart(c, ix))
        fleet_last_peer_restarts(c);
    if ((flags & HS_MESH_CLOSING) != 0 && !c->links[l.ix].outbound)
        core_fleet_closing(c, ix);
}

struct hs_life_ext fleet_life_of(const struct hs_item *item)
{
    struct hs_record_fields fields = {0};

    if (is_record_version(item->number))
        hs_wire_record_read(item->data, item->data_len, &fields);
    return fields.life;
}

/* Detects that a neighbour has acknowledged this node's leave, which it does by relaying the
 * resulting FAIL status. */
void core_fleet_own_status(struct hs_core *c, uint16_t sender, const struct hs_item *status)
{
    HS_ASSERT(core_is_departing(c));
    if (status->small == HS_MESH_FAIL && status->number == c->mesh.entries[SELF].version &&
        !c->mesh.must_refute && !past_of(c, sender)->has_left) {
        c->fleet.released_at = sooner(c->fleet.released_at, c->now.mono.ms + LINGER_MS);
        c->mesh.confirmed_version = status->number;
    }
}
