/* membership.h - member tags, and FAIL in a cluster without slots (docs/internals/mesh.md).
 */
#ifndef HEARSAY_CORE_MEMBERSHIP_H
#define HEARSAY_CORE_MEMBERSHIP_H

#include "cluster/mesh/mesh_calls.h"

/* member_tags.c, tag_commands.c, recv_tags.c, ping.c */
void core_tags_read_record(struct hs_core *c, uint16_t ix, const struct message *m);
void core_tags_read_header(struct hs_core *c, struct hs_link l, uint16_t ix,
                           const struct message *m);
void core_ping_for_tags(struct hs_core *c, uint16_t ix);

void core_list_reset(struct hs_core *c, bool may_stay_alone);
void core_list_no_seed(struct hs_core *c);
void core_list_step_end(struct hs_core *c);
void core_list_compare(struct hs_core *c, const uint8_t *frame);
void core_list_show(const struct hs_core *c, int64_t now, const uint16_t *place, struct hs_topo *t);

/* standing.c, roll_call.c, ping.c */
void core_roll_start(struct hs_core *c);
void core_roll_read(struct hs_core *c, const struct message *m);
int64_t core_roll_at(const struct hs_core *c);
void core_roll_tick(struct hs_core *c);
void core_ping_roll_call(struct hs_core *c, uint16_t ix);

/* slotless.c */
void core_slotless_header(struct hs_core *c, uint16_t ix, const struct message *m);
void core_slotless_survey(struct hs_core *c);
bool core_is_silent(const struct hs_core *c, uint16_t ix);
bool core_slotless_probes(const struct hs_core *c, uint16_t ix, struct review *r);
void core_slotless_show(const struct hs_core *c, struct hs_topo *t);

/* Whether the rule for clusters without slots applies to this member, as a reporter and as a
 * suspect. A member that this process has never heard is included, or a member that stays down
 * after a restart of the whole cluster would be suspected for ever. */
static inline bool core_slotless_covers(const struct hs_core *c, uint32_t ix)
{
    return is_slotless(c) && (!cold_of(c, ix)->needs_voters || is_overlay(c, ix));
}

/* Whether the failure reports of this node count. */
static inline bool is_reporter(const struct hs_core *c, uint32_t ix)
{
    return is_voter(c, ix) || core_slotless_covers(c, ix);
}

/* Whether the local node's failure report about this member would count. */
static inline bool core_reports_on(const struct hs_core *c, uint32_t ix)
{
    return is_voter(c, SELF) || core_slotless_covers(c, ix);
}

static inline int64_t core_cut_off_until(const struct hs_core *c)
{
    return is_slotless(c) ? c->slotless.cut_off_until : 0;
}

/* Whether the node is PFAIL because of refused connections (refused.c) rather than a timeout. */
static inline bool was_refused(const struct hs_core *c, uint16_t ix)
{
    return past_of(c, ix)->ended_at != 0 && c->hot[ix].ping_sent == past_of(c, ix)->ended_at;
}

static inline bool core_is_refused(const struct hs_core *c, uint16_t ix)
{
    return is_overlay(c, ix) ? c->mesh.entries[ix].status == HS_MESH_GONE : was_refused(c, ix);
}

#endif
