/* life_calls.h - the functions of a fleet member's life cycle, for fleet_calls.h. */
#ifndef HEARSAY_CORE_LIFE_CALLS_H
#define HEARSAY_CORE_LIFE_CALLS_H

#include "fleet/life/lifecycle.h"
#include "overlay/overlay.h"

/* attempts.c */
bool fleet_has_departed(const struct hs_core *c, const struct hs_seed *target);
bool fleet_attempt_start(struct hs_core *c, const struct hs_seed *target, enum target_kind kind);
void fleet_start_meets(struct hs_core *c);
void fleet_attempt_removed(struct hs_core *c, uint16_t ix);
void core_fleet_attempt_found_self(struct hs_core *c, uint16_t ix);
void core_fleet_attempt_failed(struct hs_core *c, uint16_t ix, enum hs_dial_outcome outcome);
void fleet_attempt_connected(struct hs_core *c, struct hs_link l, uint16_t ix);
void core_fleet_attempt_admitted(struct hs_core *c, uint16_t placeholder, uint16_t ix);
void fleet_attempt_answered(struct hs_core *c, struct hs_link l, uint16_t sender,
                            const struct message *m);
void fleet_review_attempts(struct hs_core *c);

/* clones.c */
void core_fleet_own_record(struct hs_core *c, const struct hs_item *item,
                           const struct hs_item *status);
void fleet_stir_randomness(struct hs_core *c);
void fleet_renew_process(struct hs_core *c);

/* gaps.c */
void fleet_gaps_state(struct hs_core *c, uint16_t ix, enum member_state old);
void fleet_gaps_record(struct hs_core *c, uint16_t ix, const struct hs_life_ext *life);

/* join.c */
void core_fleet_set_seeds(struct hs_core *c, const struct hs_cmd *cmd);
void fleet_review_join(struct hs_core *c);

/* list.c */
uint32_t fleet_awaited_n(const struct hs_core *c);
void core_fleet_list_reset(struct hs_core *c);
void core_fleet_list_compare(struct hs_core *c, struct neighbour *n, uint64_t hash);
void fleet_review_list(struct hs_core *c);

/* own_life.c */
void core_life_event(struct hs_core *c, enum life_event event);

/* own_standing.c */
void fleet_set_standing(struct hs_core *c, enum hs_own_standing standing);
void fleet_follow_leave(struct hs_core *c); /* after own.life may have changed */
void fleet_review_standing(struct hs_core *c);
bool fleet_knows_audience(const struct hs_core *c);
bool fleet_expects_audience(const struct hs_core *c);

/* reaper.c */
void core_reap(struct hs_core *c);
void fleet_reap_outlasted(struct hs_core *c, int64_t absence_ms);

/* restarts.c */
void fleet_review_graces(struct hs_core *c);
void core_fleet_resume(struct hs_core *c, int64_t grace_ms);
void fleet_end_catching_up(struct hs_core *c);
void fleet_review_restart(struct hs_core *c);
void fleet_restart_table_arrived(struct hs_core *c, uint16_t sender);
void fleet_restart_beat(struct hs_core *c);
bool fleet_is_rejoining(const struct hs_core *c);

/* saved_contacts.c */
void fleet_contacts_beat(struct hs_core *c);
void core_contacts_show(const struct hs_core *c, struct hs_topo *t);

#endif
