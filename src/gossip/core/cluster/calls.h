/* calls.h - the functions of the cluster part, grouped by folder. */
#ifndef HEARSAY_CORE_CALLS_H
#define HEARSAY_CORE_CALLS_H

#include "cluster/membership/membership.h"

/* cluster/ */
extern const struct above cluster_above;
extern const struct protocol cluster_protocol;
void cluster_command(struct hs_core *c, const struct hs_cmd *cmd);
void cluster_recv(struct hs_core *c, const struct hs_event *ev);
void cluster_recv_mesh(struct hs_core *c, uint16_t sender, const struct hs_event *ev);
bool core_is_cut_off(const struct hs_core *c);
bool core_was_absent(const struct hs_core *c);
bool core_is_starting(const struct hs_core *c);
bool core_may_be_replaced(const struct hs_core *c);
bool core_is_switching_over(const struct hs_core *c);
bool core_may_have_successor(const struct hs_core *c);
void core_state_update(struct hs_core *c);
void core_tick(struct hs_core *c);
int64_t core_tick_at(const struct hs_core *c, int64_t others_at);

/* cluster/digest/ */
enum gossip_mode core_gossip_mode(const struct hs_core *c, uint64_t members_hash);
enum gossip_mode core_gossip_mode_stranger(const struct hs_core *c, const struct message *m);
enum gossip_mode core_limit_full_gossip(struct hs_core *c, enum gossip_mode mode, bool is_short);
void core_digest_put(const struct hs_core *c, uint8_t *dst);
/* n members, starting at `rank` in ID order, whose summaries are contiguous from `pos` on. */
struct run {
    uint32_t rank, pos, n;
};
struct run core_next_run(const struct hs_core *c, struct run r);
enum { AGE_NONE = 0xffff }; /* in a digest entry: no PONG, or an unhealthy node */
enum { UNUSUAL = 1, CHANGED = 2 };
/* Writes n digest entries as if all nodes were healthy. Returns whether any node is unusual, which
 * means that its summary has expected_flags == 0. */
bool core_digest_put_run(uint8_t *entry, const struct summary *b, uint32_t n, uint32_t wall_s);
/* Copies newer PONG times into the summaries. Skips unusual nodes and nodes whose header
 * fingerprint differs, and reports those cases as the bits UNUSUAL and CHANGED. */
uint32_t core_digest_read_run(const uint8_t *entry, struct summary *b, uint32_t n, uint32_t wall_s);
void core_random_ping(struct hs_core *c);
int64_t core_turn_at(const struct hs_core *c);
void core_turn_hasten(struct hs_core *c);
void core_pong_took(struct hs_core *c, int64_t ms);
void core_await_pong(struct hs_core *c, uint16_t ix);
void core_ping_overdue(struct hs_core *c, uint16_t ix);
void core_digest_header(struct hs_core *c, uint16_t ix, const struct message *m);
void core_digest_read(struct hs_core *c, uint16_t sender, const struct message *m,
                      const struct hs_ext *ext);

/* cluster/election/ */
void core_election(struct hs_core *c);
void core_election_request(struct hs_core *c);
uint64_t core_election_asks(const struct hs_core *c);
void core_election_got_vote(struct hs_core *c);
int64_t core_election_at(const struct hs_core *c);
void core_resend_auth_request(struct hs_core *c, uint16_t ix);
void core_promote(struct hs_core *c);
bool core_may_be_candidate(const struct hs_core *c);
bool core_ranks_before_us(const struct hs_core *c, uint16_t ix);
uint32_t core_our_rank(const struct hs_core *c);
int64_t core_rank_delay_ms(struct hs_core *c, uint32_t rank);
bool core_election_is_relayed(const struct hs_core *c);
int64_t core_relayed_delay_ms(const struct hs_core *c);
void core_relayed_take_epoch(struct hs_core *c);
bool core_relayed_outranks(struct hs_core *c, uint16_t rival);
int64_t core_shard_wait_ms(const struct hs_core *c);
int64_t core_retry_at(struct hs_core *c, int64_t at);
int64_t core_retry_backoff_ms(const struct hs_core *c, int64_t max_ms);
void core_election_rival(struct hs_core *c, uint16_t ix, uint64_t epoch);
int64_t core_round_ends_at(const struct hs_core *c);
void core_round_schedule(struct hs_core *c);
void core_round_take_epoch(struct hs_core *c);
bool core_epoch_collision(struct hs_core *c, uint16_t sender, uint64_t epoch);
bool core_epoch_bump(struct hs_core *c);
enum hs_cmd_err core_failover(struct hs_core *c, enum hs_failover how);
void core_manual_start(struct hs_core *c, hs_ix by);
void core_manual_offset(struct hs_core *c, uint16_t sender, const struct message *m);
void core_manual(struct hs_core *c);
void core_recv_auth_ack(struct hs_core *c, uint16_t sender, const struct message *m);
void core_recv_auth_request(struct hs_core *c, uint16_t sender, const struct message *m);
void core_recv_mfstart(struct hs_core *c, struct hs_link l, uint16_t sender);
bool core_has_just_replaced(const struct hs_core *c, uint16_t ix);
void core_succession_begin(struct hs_core *c, uint16_t old);
void core_succession_read(struct hs_core *c, uint16_t ix, bool is_master, const uint8_t *slots);
void core_succession_request(struct hs_core *c, uint16_t ix);
void core_succession_defend(struct hs_core *c, uint16_t ix, uint64_t epoch);
void core_succession_adopt(struct hs_core *c, uint16_t ix);

/* cluster/failure/ */
uint32_t core_accusers(const struct hs_core *c, uint16_t ix, struct hs_now now,
                       struct hs_accuser *out, uint32_t max);
void core_show_accusers(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n,
                        uint32_t *looks);
int64_t core_ping_after_ms(const struct hs_core *c);
int64_t core_node_ping_after_ms(const struct hs_core *c, uint16_t ix);
int64_t core_shortest_ping_after_ms(const struct hs_core *c);
int64_t core_turn_ms(const struct hs_core *c);
int64_t core_handshake_ends_at(const struct hs_core *c, uint16_t ix);
int64_t core_pfail_at(const struct hs_core *c, uint16_t ix);
bool core_is_deaf(const struct hs_core *c, uint16_t ix);
int64_t core_reconnect_at(const struct hs_core *c, uint16_t ix);
int64_t core_last_pong_at(const struct hs_core *c, uint16_t ix);
bool core_majority_is_tight(const struct hs_core *c);
void core_reschedule(struct hs_core *c, uint16_t ix);
void core_recv_fail(struct hs_core *c, uint16_t sender, const struct message *m);
int64_t core_link_refused(struct hs_core *c, uint16_t ix, int64_t dialled_at);
/* Called before each gossip section is read. */
void core_repeats_refresh(struct hs_core *c);
/* Whether the PFAIL entries of this gossip section only repeat the sender's last reports. */
bool core_is_repeat(const struct hs_core *c, uint16_t sender, const struct hs_parsed *p);
/* A record of the section's suspects, made before they are applied. */
struct repeat core_repeat_begin(const struct hs_core *c, uint16_t sender,
                                const struct hs_parsed *p);
/* Call after applying the report about `suspect`: moves r->until earlier if that node needs it. */
void core_repeat_limit(const struct hs_core *c, struct repeat *r, uint16_t suspect);
size_t core_rows_max(const struct hs_core_opts *opts);
size_t core_reports_max(const struct hs_core_opts *opts);
void core_reports_reset(struct hs_core *c);
void core_reports_check(const struct hs_core *c);
bool core_report_add(struct hs_core *c, uint16_t suspect, uint16_t by);
bool core_report_drop(struct hs_core *c, uint16_t suspect, uint16_t by);
uint32_t core_report_count(struct hs_core *c, uint16_t suspect);
void core_reports_about(struct hs_core *c, uint16_t suspect); /* drops all reports on `suspect` */
void core_reports_by(struct hs_core *c, uint16_t by);
bool core_report_has(const struct hs_core *c, uint16_t suspect, uint16_t by);
uint32_t core_report_peek(const struct hs_core *c, uint16_t suspect);
/* Lists the first reporters. *looks is a work budget, decremented for each stamp examined. */
uint32_t core_report_names(const struct hs_core *c, uint16_t suspect,
                           struct hs_topo_accuser out[HS_TOPO_ACCUSERS], uint32_t *looks);
uint32_t core_report_accusers(const struct hs_core *c, uint16_t ix, struct hs_now now,
                              struct hs_accuser *out, uint32_t max);
/* The resolution of the time stamps of reports. */
uint32_t core_span_ms(const struct hs_core *c);
void core_set_pfail(struct hs_core *c, uint16_t ix, int64_t silent_since);
void core_mark_pfail(struct hs_core *c, uint16_t ix);
int64_t core_fail_held_until(const struct hs_core *c, uint16_t ix);
uint32_t core_reports_n(struct hs_core *c, uint16_t ix);
int64_t core_verdict_at(const struct hs_core *c, uint16_t ix);
bool core_gossips_pfail(const struct hs_core *c, uint16_t to);
void core_fail_if_majority(struct hs_core *c, uint16_t ix);
void core_mark_fail(struct hs_core *c, uint16_t ix, uint16_t by, uint32_t reports);
void core_clear_failure(struct hs_core *c, uint16_t ix);
void core_fail_to_pfail(struct hs_core *c, uint16_t ix, uint16_t by);
void core_broadcast_fails(struct hs_core *c);
void core_resend_recent_fails(struct hs_core *c, uint16_t ix);
bool core_is_long_failed(const struct hs_core *c, uint16_t ix);
void core_resend_old_fails(struct hs_core *c, uint16_t ix, const uint16_t *about, uint32_t n);
bool core_report_to_voters(struct hs_core *c, uint16_t suspect);
bool core_has_fails_to_send(const struct hs_core *c);
bool core_may_send_fails(const struct hs_core *c);

/* cluster/heartbeat/ */
uint32_t core_latest_pong_s(const struct hs_core *c);
void core_reported_healthy(struct hs_core *c, uint16_t sender, uint16_t ix, uint32_t pong_s);
void core_gossip_read(struct hs_core *c, uint16_t sender, const struct message *m);
struct section core_cache_section(struct hs_core *c, uint8_t *dst, uint32_t entries_max,
                                  uint16_t except, enum gossip_mode mode);
uint32_t core_cache_newest(struct hs_core *c, uint8_t *dst);
/* Completes the PING, PONG or MEET at p, of which *len bytes are written without the slot bitmap
 * and without the lent entries of s. Returns its outline, or NULL if all of it is at p now. *len
 * becomes the number of bytes that are in use at p. */
struct hs_outline *core_cache_outline(struct hs_core *c, uint8_t *p, uint32_t *len,
                                      const struct section *s);
void core_ping(struct hs_core *c, uint16_t ix, uint16_t type);
void core_ping_short(struct hs_core *c, uint16_t ix);
enum { WATCHERS = 4 }; /* the nodes that probe a suspect in this turn and the next three */
void core_report_overdue(struct hs_core *c, uint16_t ix, const uint16_t watchers[WATCHERS]);
void core_probe(struct hs_core *c, uint16_t ix);
void core_pong(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m);
void core_pong_all(struct hs_core *c, bool only_shard, bool names_newest);
void core_ping_with_marks(struct hs_core *c, uint16_t ix);
void core_ping_on(struct hs_core *c, struct hs_link l, uint16_t ix);
void core_discover_members(struct hs_core *c);
bool core_can_ping_node(const struct hs_core *c, uint16_t ix);
void core_ext_read(struct hs_core *c, uint16_t sender, const struct message *m);
void core_recv_ping(struct hs_core *c, struct hs_link l, uint16_t sender, const struct message *m);
void core_wrong_id(struct hs_core *c, uint16_t node);
void core_learn_own_address(struct hs_core *c, struct hs_link l, const struct message *m);
void core_meet_sender(struct hs_core *c, struct hs_link l, const struct message *m);
bool core_check_identity(struct hs_core *c, struct hs_link l, uint16_t node, uint16_t *sender,
                         const struct message *m);
void core_answered(struct hs_core *c, uint16_t ix);

/* cluster/membership/ */
/* The sender's announced address, or else the peer address of the connection. */
void core_address_of(struct hs_core *c, struct hs_link l, const struct message *m,
                     struct address *a);
/* Whether the frame comes from the second of two processes with one ID, and must be ignored. */
bool core_address_refuses_twin(struct hs_core *c, struct hs_link l, const struct message *m);
/* Handles the address in an inbound PING, or in a handshake reply from a known node. */
void core_address_heard(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m);
/* Handles a PONG from the node's current address. */
void core_address_answered(struct hs_core *c, struct hs_link l, uint16_t ix,
                           const struct message *m);
void core_address_lost(struct hs_core *c, uint16_t ix); /* another ID answers at ix's address */
void core_address_forget(struct hs_core *c, uint16_t ix);
void core_addresses(struct hs_core *c); /* expires second addresses; runs every tick */
void core_announce(struct hs_core *c, bool is_urgent);
void core_announce_unsaved(struct hs_core *c);
void core_introduce(struct hs_core *c);
void core_announce_due(struct hs_core *c);
int64_t core_announce_at(const struct hs_core *c);
void core_dial_securing(struct hs_core *c, uint16_t ix);
void core_dial_failed(struct hs_core *c, const struct hs_ev_dial_failed *failure);
void core_dial_succeeded(struct hs_core *c, struct hs_link l, uint16_t ix);
enum admission cluster_judge_header(struct hs_core *c, const struct link *link,
                                    const struct message *m);
void cluster_keep_out(struct hs_core *c, bool stays_out);
bool core_invitation_accept(struct hs_core *c, const struct message *m);
void core_read_life(struct hs_core *c, uint16_t ix, const struct message *m);
void core_meeting_begin(struct hs_core *c, const uint8_t *partner);
void core_meeting_read(struct hs_core *c, uint16_t sender, const struct message *m);
int64_t core_meeting_at(const struct hs_core *c);
void core_meeting_tick(struct hs_core *c);
void core_migrate(struct hs_core *c);
int64_t core_migrate_at(const struct hs_core *c);
void core_resume_if_promoted(struct hs_core *c, uint16_t replica, const struct message *m);
void core_recv_role(struct hs_core *c, uint16_t ix, const struct message *m);
void core_follow(struct hs_core *c, uint16_t master);
void core_watch_only(struct hs_core *c);
bool core_node_offset(struct hs_core *c, uint16_t ix, int64_t offset);
void core_offset(struct hs_core *c, int64_t offset);
void core_offset_from_record(struct hs_core *c, uint16_t ix);
void core_ask_if_crossed(struct hs_core *c, uint16_t ix);
void core_unchain(struct hs_core *c);
void core_become_master(struct hs_core *c);

/* cluster/mesh/ */
void core_mesh_entry_changed(struct hs_core *c, uint16_t ix, enum hs_mesh_status was);
void core_mesh_member_removed(struct hs_core *c, uint16_t ix);
void core_mesh_link_lost(struct hs_core *c, uint16_t ix);
void core_mesh_take_fail(struct hs_core *c, uint16_t sender, uint16_t ix,
                         const struct hs_item *item);
void core_mesh_read_reports(struct hs_core *c, struct neighbour *from, const struct hs_item *item,
                            uint64_t members);
void core_mesh_read_votes(struct hs_core *c, struct neighbour *from, const struct hs_item *item,
                          uint64_t members);

/* cluster/messages/ */
bool core_gets_broadcasts(const struct hs_core *c, uint16_t ix);
uint32_t core_send_fails(struct hs_core *c, const uint16_t *about, uint32_t n, uint16_t *to,
                         uint32_t max);
void core_send_update(struct hs_core *c, uint16_t to, uint16_t about);
void core_send_vote(struct hs_core *c, uint16_t to, uint64_t epoch);
void core_send_auth_request(struct hs_core *c, uint64_t epoch, bool forced, uint16_t to);
void core_send_mfstart(struct hs_core *c, uint16_t to);
bool core_can_ping(const struct hs_core *c);
void core_recv_header(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m);

/* cluster/pubsub/ */
uint32_t core_publish(struct hs_core *c, const struct hs_cmd *cmd);
void core_recv_publish(struct hs_core *c, const struct message *m);

/* cluster/restart/ */
void core_comparison_begin(struct hs_core *c);
void core_comparison_end(struct hs_core *c);
void core_comparison_report(struct hs_core *c, bool is_first);
void core_comparison_header(struct hs_core *c, uint16_t ix, bool is_reply, bool is_flagged);
void core_comparison_tick(struct hs_core *c);
enum hs_cmd_err core_restore(struct hs_core *c);
void core_withholding_update(struct hs_core *c);
void core_withholding_header(struct hs_core *c, bool is_flagged);
void core_withholding_tick(struct hs_core *c);
void core_take_over_if_ahead(struct hs_core *c);

/* cluster/slots/ */
void core_finish_released_imports(struct hs_core *c, uint16_t source, const uint8_t *bitmap);
void core_finish_import(struct hs_core *c, uint32_t slot);
void core_claim(struct hs_core *c, uint16_t ix, uint64_t epoch, const uint8_t *bitmap);
void core_claim_check(struct hs_core *c, uint16_t ix, bool promoted, const struct message *m);
void core_handover_ask(struct hs_core *c, uint16_t source);
void core_handover_followed(struct hs_core *c, uint16_t ix);
void core_handover_begin(struct hs_core *c, uint32_t slot, uint16_t source);
bool core_handover_keeps(struct hs_core *c, uint32_t slot, uint16_t claimer);
void core_handover_inherit(struct hs_core *c, uint16_t old);
void core_handover_verify(struct hs_core *c, uint16_t author);
bool core_handover_answered(struct hs_core *c, uint16_t ix, const struct message *m);
void core_recv_update(struct hs_core *c, uint16_t sender, const struct message *m);
void core_cmd_slots(struct hs_core *c, const struct hs_cmd *cmd);
void core_cmd_setslot(struct hs_core *c, const struct hs_cmd *cmd);

#endif
