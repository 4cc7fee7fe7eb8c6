/* fleet_calls.h - the functions of named clusters and fleets, for the whole core. */
#ifndef HEARSAY_CORE_FLEET_CALLS_H
#define HEARSAY_CORE_FLEET_CALLS_H

#include "lifecycle.h"
#include "state.h"

static inline bool is_fleet(const struct hs_core *c)
{
    return c->conf.reap_after_ms != 0;
}

static inline bool core_is_departing(const struct hs_core *c)
{
    return c->fleet.life == HS_LIFE_LEAVING || c->fleet.life == HS_LIFE_LEFT;
}

/* Whether the member's record sets reap_after_ms, which marks a fleet member (rule 6). */
static inline bool is_fleet_member(const struct hs_core *c, uint32_t ix)
{
    return c->conf.cluster_name != 0 && c->past[ix].reap_after_ms != 0;
}

static inline bool core_is_contact_handshake(const struct hs_core *c, uint16_t ix)
{
    return has_flag(c, ix, HS_NODE_HANDSHAKE) && c->past[ix].meet == MEET_CONTACT;
}

/* The earliest time at which the frame that is being read may have been sent. */
static inline int64_t core_fleet_sent_at(const struct hs_core *c)
{
    return c->now.mono.ms < c->fleet.backlog_until ? c->fleet.stalled_at : c->now.mono.ms;
}

/* Records that the member has been down since `at`, or longer. */
static inline void core_fleet_down_since(struct hs_core *c, uint16_t ix, int64_t at)
{
    struct past *p = &c->past[ix];

    p->absent_at = sooner(p->absent_at, at);
    c->fleet.sweep_at = sooner(c->fleet.sweep_at, p->absent_at + p->reap_after_ms);
}

/* Whether down members must be reaped early (rule 8). The spare entries are for handshakes, and
 * for the joins of one step. */
static inline bool core_table_is_crowded(const struct hs_core *c, uint32_t members_n)
{
    return members_n + 2 + c->opts.nodes_max / 64 > c->opts.nodes_max;
}

/* own_life.c */
void core_life_event(struct hs_core *c, enum life_event event);
void core_name_put(const struct hs_core *c, uint8_t *frame, uint16_t type, uint16_t to);
uint32_t core_life_put(const struct hs_core *c, uint8_t *dst);

/* cluster_name.c */
enum admission { ADMITTED, REFUSED_NAME, REFUSED_QUIETLY };
bool core_name_is_safe_to_meet(const struct hs_core *c, const struct message *m);
enum admission core_name_admits(struct hs_core *c, struct link *link, const struct message *m);

/* invitations.c */
bool core_invitation_accept(struct hs_core *c, const struct message *m);
void core_invitation_heard(struct hs_core *c, uint16_t ix);

/* contacts.c */
void core_contact_add(struct hs_core *c, uint16_t ix, bool is_urgent);
void core_contacts_load(struct hs_core *c, const struct hs_topo *boot);
bool core_is_contact(const struct hs_core *c, const uint8_t *id);
void core_contacts_dial(struct hs_core *c);
void core_contacts_show(const struct hs_core *c, struct hs_topo *t);

/* recv_fleet.c. `status` is the status that follows a member's item, or NULL. */
void core_fleet_doubt(struct hs_core *c, uint16_t ix);
void core_fleet_read_header(struct hs_core *c, const struct link *link, uint16_t sender,
                            const struct message *m);
void core_fleet_read_life(struct hs_core *c, uint16_t ix, const struct message *m);
bool core_fleet_is_foreign(const struct hs_core *c, const struct hs_item *item);
bool core_fleet_admits(struct hs_core *c, const struct hs_item *item, const struct hs_item *status);
void core_fleet_own_record(struct hs_core *c, const struct hs_item *item,
                           const struct hs_item *status);
void core_fleet_own_status(struct hs_core *c, uint16_t sender, const struct hs_item *status);

/* reaper.c */
void core_reap(struct hs_core *c);
void core_reap_after_stall(struct hs_core *c, int64_t stall_ms);

/* fleet.c */
void core_fleet_leave(struct hs_core *c, bool is_stopping);
void core_fleet_step_end(struct hs_core *c);
void core_fleet_tick(struct hs_core *c);
int64_t core_fleet_tick_at(const struct hs_core *c);

#endif
