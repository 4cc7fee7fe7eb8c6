/* guard_int.h - the functions that the guard's files share.
 */
#ifndef HEARSAY_GUARD_INT_H
#define HEARSAY_GUARD_INT_H

#include "state.h"

/* ---- actions.c ---- */
uint32_t guard_failover_votes(const struct hs_guard *g); /* including this guard's */
/* Appends an action for the caller to complete. There must be room. */
struct hs_guard_action *guard_act(struct hs_guard *g, enum hs_guard_action_type type, hs_ix node);
/* Appends a note if there is room. `master` may be HS_NIL. */
void guard_note(struct hs_guard *g, enum hs_guard_note note, hs_ix master, enum hs_guard_hold hold);

/* ---- nodes.c ---- */
extern const struct master_role guard_new_master_role;
struct node *guard_node(struct hs_guard *g, hs_ix ix, enum hs_guard_kind kind); /* or NULL */
hs_ix guard_node_add(struct hs_guard *g, const struct hs_node_id *id);          /* HS_NIL if full */
void guard_node_remove(struct hs_guard *g, hs_ix ix);

/* ---- view.c ---- */
void guard_view(struct hs_guard *g, const struct hs_topo *servers, const struct hs_topo *guards);

/* ---- server.c ---- */
void guard_record_info(struct hs_guard *g, hs_ix ix, const struct hs_guard_info *info);
void guard_update_node_timeout(struct hs_guard *g);
/* Whether the replica reports a link to its master in the view, or that master's replication ID. */
bool guard_has_synced(const struct hs_guard *g, const struct node *replica);
/* Whether the replica reports another known node as its master, so that the view is stale. */
bool guard_has_moved(const struct hs_guard *g, const struct node *replica);
/* Starts to observe anew whether data still arrives at the master's replicas. */
void guard_watch_streams(struct hs_guard *g, const struct node *master);
/* Whether the replica has since reported for that long that nothing arrives. */
bool guard_is_steady(const struct node *replica, int64_t ms);

/* ---- divergence.c ---- */

/* Call after an INFO with key counts. */
void guard_record_count(struct hs_guard *g, struct node *n);
bool guard_has_diverged(const struct node *master, const struct node *replica);
/* Whether the key counts differ, even if a flush could explain that. */
bool guard_has_other_keys(const struct node *master, const struct node *replica);

/* ---- repair.c ---- */
/* Records the damage with the replica's current link. A more serious kind on record stays. */
void guard_record_damage(struct hs_guard *g, struct node *n, enum hs_guard_damage_kind kind);
/* Call after each INFO. has_synced: a replica had begun a full sync, or a master has served one. */
void guard_review_repair(struct hs_guard *g, struct node *n, bool has_synced);
/* Gives a new node the damage that was on record before the guard's restart. */
void guard_restore_damage(struct hs_guard *g, struct node *n);
hs_ix guard_next_damaged(struct hs_guard *g);
void guard_adopt_damage(struct hs_guard *g, struct node *n);

/* ---- listing.c ---- */
void guard_record_listing(struct hs_guard *g, struct node *n, const struct hs_guard_listing *l);
/* Whether another master lists an open slot to or from this master. */
bool guard_has_migration_peer(const struct hs_guard *g, const struct node *master);
/* The open_slots that the master must have, according to the other masters. */
uint64_t guard_expected_open_slots(const struct hs_guard *g, const struct node *master);
/* Whether the server's listing is newer than the last change of that node. */
bool guard_has_listed(const struct node *server, const struct node *about);
/* HS_GUARD_DOUBT_* flags; 0 unless guard_has_listed(). */
unsigned guard_doubts(const struct hs_guard *g, const struct node *server,
                      const struct node *about);

/* ---- elections.c ---- */
/* Nobody replaces this master for that long. */
void guard_block(struct hs_guard *g, struct node *master, int64_t ms);
/* The node has stood for election. */
void guard_bar(struct hs_guard *g, struct node *candidate);
/* Call after each view. */
void guard_review_elections(struct hs_guard *g);

/* ---- stranded.c ---- */
/* Whether the replica's data is too old for the servers' automatic failover. */
bool guard_is_stale(const struct hs_guard *g, const struct node *replica);
void guard_report_stranded(struct hs_guard *g);

/* ---- proof_election.c ---- */
/* What prevents any replica of this master from being elected by an order. */
enum hs_guard_hold guard_election_hold(const struct hs_guard *g, const struct node *master);

/* ---- voters.c ---- */
/* Whether the master seemed able to vote at its last reply. */
bool guard_is_serving(const struct hs_guard *g, const struct node *n);
/* The same, but during an investigation only a reply since the latest crash counts. */
bool guard_can_vote(const struct hs_guard *g, const struct node *n);
/* The number of masters with slots; `up` receives how many of them can vote. */
uint32_t guard_voters(const struct hs_guard *g, uint32_t *up);
bool guard_has_voters(const struct hs_guard *g);
bool guard_is_polled_bystander(const struct hs_guard *g, const struct node *n);
void guard_ping_voters(struct hs_guard *g);

/* ---- suspect.c ---- */
void guard_suspect_enter(struct hs_guard *g, hs_ix ix, enum suspect_state state);
/* Starts an investigation, unless the node is no master or already a suspect. */
void guard_suspect(struct hs_guard *g, hs_ix ix);
/* Ends the investigation, if there is one. */
void guard_dismiss(struct hs_guard *g, hs_ix ix);
/* Ends the investigation because the master is alive. */
void guard_acquit(struct hs_guard *g, hs_ix ix);
/* Records that this round's evidence is complete. */
void guard_confirm(struct hs_guard *g, hs_ix ix);
/* Whether the evidence is complete and recent. Old evidence starts a new round. */
bool guard_is_confirmed(struct hs_guard *g, hs_ix ix);
void guard_new_round(struct hs_guard *g, struct suspect *s);
/* Emits a HELD note, once for each reason in an investigation. */
void guard_report_hold(struct hs_guard *g, hs_ix ix, enum hs_guard_hold why);
/* Sends INFO or DATA to the master's replicas, and schedules the next probe. */
void guard_poll_replicas(struct hs_guard *g, hs_ix ix, enum hs_guard_action_type type);

/* ---- evidence.c ---- */
void guard_connection_event(struct hs_guard *g, const struct hs_guard_event *e);
void guard_investigate_crash(struct hs_guard *g, hs_ix ix);

/* ---- silence.c ---- */
void guard_watch_silence(struct hs_guard *g);
/* Whether the master has been silent for guard-silent-after. */
bool guard_is_silent_too_long(struct hs_guard *g, const struct node *master);

/* ---- agents.c ---- */
void guard_lease_asked(struct hs_guard *g, const struct hs_guard_event *e);
bool guard_has_exited(const struct hs_guard *g, const struct node *n);
/* After an order, the servers need this long until the old master refuses writes by itself. */
int64_t guard_protect_ms(const struct hs_guard *g, const struct node *master);
int64_t guard_order_lifetime_ms(const struct node *replica);

/* ---- revocation.c ---- */
void guard_revocations_step(struct hs_guard *g);
void guard_revocation_reply(struct hs_guard *g, const struct hs_lease_reply *reply);
/* Whether an order for this master can rely on its fence now. */
bool guard_is_revoked(struct hs_guard *g, hs_ix master);
/* Whether the master's port has yet to refuse a connection since its lease expired. */
bool guard_doubts_fence(const struct hs_guard *g, const struct node *master);
/* The order of the current failover is being sent. */
void guard_revocation_order(struct hs_guard *g);
/* Handles EV_ORDERED, EV_LATE, EV_INFO and EV_TRIED. */
void guard_revocation_event(struct hs_guard *g, const struct hs_guard_event *e);

/* ---- agent_evidence.c ---- */
/* Moves a suspect to SUSPECT_EXITED or SUSPECT_REVOKED if that evidence exists. */
void guard_suspect_by_agent(struct hs_guard *g, hs_ix ix);
void guard_investigate_by_agent(struct hs_guard *g, hs_ix ix);

/* ---- last_save.c ---- */
/* Call for each report that has key counts. */
void guard_watch_saves(struct node *n);
/* The most keys that a loading master can have at the end of its load. An AOF sets no limit. */
int64_t guard_loaded_keys_max(const struct hs_guard_info *m);
/* Whether the restarted master has loaded a snapshot that is older than its last known save. */
bool guard_is_restored(const struct node *master);

/* ---- aof.c ---- */
/* Call for each report that has key counts. */
void guard_watch_aof(const struct hs_guard *g, struct node *n);
bool guard_aof_may_lack_writes(const struct aof_restart *a);
/* The same rule, for a restarted master and the report of a replica. */
bool guard_is_ahead_of_aof(const struct node *master, const struct hs_guard_info *replica);

/* ---- empty_restart.c ---- */
/* The position of the snapshot that a restarted master has loaded; 0 if it has none. */
int64_t guard_loaded_offset(const struct node *master);
/* Enters SUSPECT_RESTARTED if the master has a new process that has not been judged. */
void guard_suspect_restart(struct hs_guard *g, hs_ix ix);
/* The position of the replica's data in the stream, or a lower bound if it has restarted. */
int64_t guard_copy_offset(const struct node *master, const struct node *replica);
/* Whether the replica holds data of the old process that the new one lacks. */
bool guard_has_lost_data(const struct node *master, const struct node *replica);
void guard_investigate_restart(struct hs_guard *g, hs_ix ix);

/* ---- fence_script.c ---- */
/* Call while the master is silent and no replica hears it. */
void guard_fence(struct hs_guard *g, hs_ix ix);
void guard_fence_answer(struct hs_guard *g, uint32_t peer, enum hs_guard_word word, hs_ix master);

/* ---- proofs.c ---- */
/* Whether this guard would wait, or knows that the promotion loses data. `replica` may be NULL. */
bool guard_objects(const struct hs_guard *g, const struct node *master, const struct node *replica);

/* ---- rescue.c ---- */
/* Call when the failover of a proven master is held. Notes which copy a rescue is waiting for. */
void guard_defer_rescue(struct hs_guard *g, hs_ix master);

/* ---- candidate.c ---- */
/* What prevents a failover of this master now. `replica` receives the candidate. A forecast
 * assumes that the master is gone. */
enum hs_guard_hold guard_hold(const struct hs_guard *g, hs_ix master, bool is_forecast,
                              hs_ix *replica);
/* The part of guard_hold() that depends on neither replicas nor voters. */
enum hs_guard_hold guard_policy_hold(const struct hs_guard *g, const struct node *master);
/* Whether a failover can proceed with this result of guard_hold(). */
bool guard_may_proceed(const struct hs_guard *g, enum hs_guard_hold why);
/* What prevents the current switchover on the replicas' side. */
enum hs_guard_hold guard_switchover_hold(const struct hs_guard *g, hs_ix master, hs_ix *replica);

/* ---- peers.c ---- */
struct peer *guard_peer(struct hs_guard *g, hs_ix node);     /* or NULL */
struct peer *guard_peer_add(struct hs_guard *g, hs_ix node); /* NULL if full */
/* Counts the node as a peer if it was one before this guard restarted. */
void guard_peer_restore(struct hs_guard *g, hs_ix node);
void guard_meet(struct hs_guard *g);
uint32_t guard_guards_up(const struct hs_guard *g); /* including this guard */
uint32_t guard_quorum(const struct hs_guard *g);
/* The number of guards that get to start a failover before this one. */
uint32_t guard_rank(const struct hs_guard *g);
bool guard_precedes_us(const struct hs_guard *g, const struct peer *p);
/* Does nothing if the peer is down. */
void guard_ask(struct hs_guard *g, const struct peer *p, enum hs_guard_verb verb, hs_ix master,
               hs_ix replica);

/* ---- messages.c ---- */
void guard_peer_event(struct hs_guard *g, const struct hs_guard_event *e);
void guard_peer_remove(struct hs_guard *g, hs_ix node);
void guard_asked(struct hs_guard *g, const struct hs_guard_event *e);

/* ---- failover_lock.c ---- */
/* Whether a guard other than `who` holds the lease. */
bool guard_lease_is_taken(struct hs_guard *g, hs_ix who);
void guard_lease_grant(struct hs_guard *g, hs_ix who, hs_ix master);
void guard_lease_free(struct hs_guard *g, hs_ix who);
/* Records a failover by any guard, and blocks the next one of this master. */
void guard_record_failover(struct hs_guard *g, hs_ix master, int64_t block_ms);
/* Records a lost election that the replica can repeat. */
void guard_record_retry(struct hs_guard *g, hs_ix master);
uint32_t guard_recent_failovers(const struct hs_guard *g); /* in the last minute */
bool guard_is_rate_limited(const struct hs_guard *g);
int64_t guard_block_ms(const struct hs_guard *g);

/* ---- failover.c ---- */
void guard_failover_step(struct hs_guard *g);
void guard_failover_answer(struct hs_guard *g, struct peer *p, enum hs_guard_word word,
                           hs_ix master);
/* Handles EV_ORDERED and EV_LATE. */
void guard_failover_event(struct hs_guard *g, const struct hs_guard_event *e);
/* Cancels a failover that has not sent its command yet. */
void guard_failover_cancel(struct hs_guard *g);
/* Ends the failover if it involves this node, which is leaving the cluster. */
void guard_failover_forget(struct hs_guard *g, hs_ix ix);

/* ---- pause.c ---- */
bool guard_is_paused(const struct hs_guard *g);
void guard_pause_merge(struct hs_guard *g, const struct hs_guard_pause *p);
void guard_pause_event(struct hs_guard *g, const struct hs_guard_pause *p, bool is_restored);
void guard_pause_get(const struct hs_guard *g, struct hs_guard_pause *out);
void guard_pause_expire(struct hs_guard *g);

/* ---- switchover.c ---- */
void guard_switchover_event(struct hs_guard *g, const struct hs_guard_event *e);
void guard_switchover_step(struct hs_guard *g);

#endif
