/* recv_tally.c - the verdicts, failure reports and votes in a mesh frame. */
#include "cluster/calls.h"

/* A fresh FAIL takes effect at once. An old one may have crossed a partition that has just healed,
 * and so may any FAIL at a node that was cut off. The member then gets time to refute the FAIL: see
 * core_mesh_judge(). */
void core_mesh_take_fail(struct hs_core *c, uint16_t sender, uint16_t ix,
                         const struct hs_item *item)
{
    struct entry *e = &c->mesh.entries[ix];
    uint16_t judge = item->other == NULL ? NIL16 : core_index_find(c, item->other);
    bool was_cut_off =
        c->mesh.majority_suspect_at != 0 ||
        (c->mesh.reports_at != 0 && c->now.mono.ms < c->mesh.reports_at + core_lag_margin_ms(c));

    judge = judge == NIL16 || judge == SELF ? sender : judge;
    e->is_old_fail = item->age_ms > core_mesh_timeout_ms(c);
    if (has_flag(c, ix, HS_NODE_FAIL))
        return;
    if ((e->is_old_fail || was_cut_off) &&
        !(is_slotless(c) && cold_of(c, ix)->standing == STANDING_UNHEARD)) {
        e->is_fail_due = true;
        edit_past(c, ix)->failed_by = (uint16_t)(judge + 1);
        edit_past(c, judge)->is_referenced = true;
    } else {
        core_mark_fail(c, ix, judge, 0);
    }
}

void core_mesh_read_reports(struct hs_core *c, struct neighbour *from, const struct hs_item *item,
                            uint64_t members)
{
    struct tally *t = core_tally_for_reports(c, item);

    if (t != NULL && core_tally_read(c, t, from, item, members) > 0)
        core_fail_if_majority(c, t->node);
}

void core_mesh_read_votes(struct hs_core *c, struct neighbour *from, const struct hs_item *item,
                          uint64_t members)
{
    uint16_t ix = core_index_find(c, item->id);
    struct tally *t = ix == NIL16 ? NULL : core_tally_of(c, ix, TALLY_VOTES);

    c->counters[COUNT_mesh_votes_dropped] += ix == NIL16;
    if (t == NULL || t->round != item->number)
        return;
    uint32_t added_n = core_tally_read(c, t, from, item, members);

    if (ix != SELF || added_n == 0 || t->round != c->election.epoch)
        return;
    c->received[HS_MSG_AUTH_ACK] += added_n;
    for (uint32_t k = 0; k < c->members.n; k++)
        if (core_tally_has(c, t, k))
            core_recv_auth_ack(c, c->members.nodes[k],
                               &(struct message){.current_epoch = t->round});
}
