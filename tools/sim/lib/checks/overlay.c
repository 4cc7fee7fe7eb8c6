/* overlay.c - the checker of the sparse mesh (docs/internals/mesh.md).
 *
 * It reads the mesh frames that nodes send. A node's own record and its own votes bind the node as
 * an ordinary header does. What a node relays is compared with what the member itself has written,
 * and with what the node has relayed before.
 */
#include "sim_int.h"

/* ---- what a node says of itself ---- */

static void own_record(struct hs_sim *s, uint32_t i, const struct hs_item *item)
{
    uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX];
    struct hs_record record;
    struct hs_view v;
    uint32_t len =
        hs_wire_record_unpack(pong, &s->nodes[i].id, item->data, item->data_len, &record);

    HS_ASSERT(hs_wire_check(pong, len, &v) == HS_WIRE_OK);
    if (record.ask_epoch != 0)
        promises_request(s, i, record.ask_epoch);
    promises_config_epoch(s, i, pong, true);
    checks_claim(s, i, &v);
}

static void own_entry(struct hs_sim *s, uint32_t i, const struct hs_item *item)
{
    struct promise *p = &s->checks.promises[i];

    if (item->type == HS_ITEM_MEMBER && item->data_len > 0 && item->number != p->checked_version) {
        p->checked_version = item->number;
        p->version = item->number > p->version ? item->number : p->version;
        own_record(s, i, item);
    }
}

/* ---- what a node relays ---- */

/* Records have even versions. Any node may write a stub, which has an odd version. */
static void check_author(struct hs_sim *s, uint32_t i, uint32_t about, uint64_t version)
{
    if (version % 2 == 0 && version > s->checks.promises[about].version)
        violation(s, i, "relays a version that node %u never wrote", about);
}

static void check_forward(struct hs_sim *s, uint32_t i, uint32_t about, const struct hs_item *item)
{
    struct observer *o = checks_observer(s, i);

    if (o == NULL)
        return;
    struct relayed *r = &o->relayed[about];
    if (item->number < r->version)
        violation(s, i, "relays an entry of node %u after a newer one", about);
    if (item->number > r->version)
        r->is_fail = false;
    r->version = item->number;
    r->is_fail = r->is_fail || (item->type == HS_ITEM_STATUS && item->small == HS_MESH_FAIL);
}

/* The place of node i among its members, whose hash is in its frame. */
static uint32_t own_rank(struct hs_sim *s, uint32_t i, const struct hs_view *v)
{
    struct promise *p = &s->checks.promises[i];
    uint64_t members = hs_get64(v->frame + HS_OFF_MESH_FLAGS) | HS_MESH_FLAGS;

    if (p->members != members) {
        const struct hs_topo *t = view_of(s, i);
        p->members = members;
        p->rank = 0;
        for (uint32_t k = 1; k < t->nodes_n; k++)
            p->rank += (t->nodes[k].flags & HS_NODE_HANDSHAKE) == 0 &&
                       memcmp(&t->nodes[k].id, &t->nodes[0].id, HS_ID_LEN) < 0;
    }
    return p->rank;
}

static bool has_own_vote(struct hs_sim *s, uint32_t i, const struct hs_view *v,
                         const struct hs_item *item)
{
    if (item->small == HS_TALLY_BITMAP)
        return hs_slot_test(item->data, own_rank(s, i, v));
    return memmem(item->data, item->data_len, &s->nodes[i].id, HS_ID_LEN) != NULL;
}

static void sent_item(struct hs_sim *s, uint32_t i, const struct hs_view *v,
                      const struct hs_item *item)
{
    if (item->type == HS_ITEM_VOTES && has_own_vote(s, i, v, item))
        promises_relayed_vote(s, i, item->number, ids_find(s, item->id));
    if (item->type != HS_ITEM_MEMBER && item->type != HS_ITEM_STATUS)
        return;
    uint32_t about = ids_find(s, item->id);
    if (about == i) {
        own_entry(s, i, item);
    } else if (about != HS_NIL) {
        check_author(s, i, about, item->number);
        check_forward(s, i, about, item);
    }
}

/* Node i sends a well-formed light frame. `to` is HS_NIL if the peer's end is gone. */
void overlay_sent(struct hs_sim *s, uint32_t i, const struct hs_view *v, uint32_t to)
{
    uint32_t off = HS_MESH_HDR_LEN;
    struct hs_item item;

    if (!hs_wire_is_overlay(v->type))
        return;
    if (to != HS_NIL && s->nodes[to].software != SOFTWARE_AUTO &&
        (v->type == HS_MSG_MESH || s->nodes[to].software == SOFTWARE_REDIS))
        violation(s, i, "sends a mesh frame to node %u, which cannot read it", to);
    if (v->type != HS_MSG_MESH)
        return;
    s->checks.promises[i].is_sparse = true;
    promises_current_epoch(s, i, hs_get64(v->frame + HS_OFF_MESH_EPOCH));
    while (hs_wire_item_next(v, &off, &item))
        sent_item(s, i, v, &item);
}

/* ---- what a node concludes ---- */

/* The node has relayed the status fail for the last record of a process that is still dead. Only a
 * late message from that process itself can end FAIL now. */
static void check_revival(struct hs_sim *s, uint32_t i, const struct relayed *r, uint32_t about)
{
    bool is_final =
        !s->nodes[about].running && r->is_fail && r->version >= s->checks.promises[about].version;

    if (is_final && s->checks.step_from != about &&
        (view_flags(s, view_of(s, i), about) & HS_NODE_PFAIL) == 0)
        violation(s, i, "ends FAIL of node %u, which is dead", about);
}

void overlay_note(struct hs_sim *s, uint32_t i, const struct hs_action *a)
{
    /* A relayed ban is rounded down to seconds, and clocks may run fast. */
    const int64_t ban_us = (int64_t)s->conf.blacklist_ttl_s * SECOND * 9 / 10;
    struct observer *o = checks_observer(s, i);
    bool matters = a->note.what == HS_NOTE_FORGOTTEN || a->note.what == HS_NOTE_NODE_ADDED ||
                   a->note.what == HS_NOTE_FAIL_CLEARED;
    uint32_t about = matters ? ids_find(s, &a->note.id) : HS_NIL;

    if (about == HS_NIL)
        return;
    struct promise *p = &s->checks.promises[about];
    if (a->note.what == HS_NOTE_FORGOTTEN && p->banned_until == 0)
        p->banned_until = s->now + ban_us;
    if (o == NULL)
        return;
    struct relayed *r = &o->relayed[about];
    if (a->note.what == HS_NOTE_FORGOTTEN)
        *r = (struct relayed){.is_forgotten = true};
    else if (a->note.what == HS_NOTE_FAIL_CLEARED)
        check_revival(s, i, r, about);
    else if (r->is_forgotten && s->now < p->banned_until)
        violation(s, i, "adds node %u again during its ban", about);
}
