/* calls.h - the core's internal functions, grouped by source file. */
#ifndef HEARSAY_CORE_CALLS_H
#define HEARSAY_CORE_CALLS_H

#include "state.h"

/* node_index.c */
uint64_t core_id_hash(uint64_t seed, const void *id);
uint64_t core_index_hash(const struct hs_core *c, const void *id);
uint16_t core_index_find(const struct hs_core *c, const void *id);
void core_index_find_all(const struct hs_core *c, const uint8_t *entries, uint32_t n,
                         uint16_t *found);
uint32_t core_member_rank(const struct hs_core *c, uint16_t ix);
void core_index_add(struct hs_core *c, uint32_t pos);
void core_index_remove(struct hs_core *c, uint32_t pos);
void core_index_swap(struct hs_core *c, uint32_t a, uint32_t b);
void core_index_moved(struct hs_core *c, const uint16_t *to, uint32_t n);

/* nodes.c */
uint16_t core_node_add(struct hs_core *c, const struct hs_node_id *id, uint16_t flags);
void core_node_rename(struct hs_core *c, uint16_t ix, const uint8_t *id);
void core_node_flags(struct hs_core *c, uint16_t ix, uint16_t set, uint16_t clear);
void core_node_account(struct hs_core *c, uint16_t ix, int sign);
void core_node_peer(struct hs_core *c, uint16_t ix, enum peer peer);
void core_node_address(struct hs_core *c, uint16_t ix, const char *ip, uint16_t port,
                       uint16_t pport, uint16_t cport);
bool core_node_address_is(const struct hs_core *c, uint16_t ix, const char *ip, uint16_t port,
                          uint16_t pport, uint16_t cport);
void core_node_set_master(struct hs_core *c, uint16_t ix, uint16_t master);
void core_node_become_master(struct hs_core *c, uint16_t ix);
void core_node_become_replica(struct hs_core *c, uint16_t ix);
void core_node_epoch(struct hs_core *c, uint16_t ix, uint64_t epoch);
uint64_t core_epoch_of_master(const struct hs_core *c, uint16_t ix);
void core_random_id(struct hs_core *c, struct hs_node_id *id);
void core_set_shard(struct hs_core *c, uint16_t ix, const void *shard_id);
bool core_same_shard(const struct hs_core *c, uint16_t a, uint16_t b);

/* removal.c, blacklist.c */
void core_node_remove(struct hs_core *c, uint16_t ix);
void core_blacklist_add(struct hs_core *c, const void *id, int64_t ttl_ms);
bool core_blacklisted(struct hs_core *c, const void *id);
bool core_blacklist_outlives(struct hs_core *c, const void *id, uint64_t version);
void core_forget_heard(struct hs_core *c, uint16_t sender, const uint8_t *id, uint64_t ttl_s);

/* handshake.c */
uint16_t core_handshake_start(struct hs_core *c, const char *ip, uint16_t port, uint16_t cport,
                              uint16_t flags);
void core_handshake_give_up(struct hs_core *c, uint16_t ix);
bool core_handshake_failed_before(struct hs_core *c, const char *ip, uint16_t cport);

/* gossip_cache.c, gossip_sort.c */
void core_cache_add(struct hs_core *c, uint16_t ix);
void core_cache_remove(struct hs_core *c, uint16_t ix);
void core_cache_rename(struct hs_core *c, uint16_t ix);
void core_cache_move(struct hs_core *c, uint16_t ix);
void core_cache_sync(struct hs_core *c, uint16_t ix);
void core_cache_wall(struct hs_core *c, int64_t ahead_ms);
void core_cache_sort(struct hs_core *c);
struct place core_cache_take(const struct hs_core *c, uint32_t pos);
void core_cache_put(struct hs_core *c, uint32_t pos, const struct place *p);

/* gossip_writer.c */
struct section core_cache_section(struct hs_core *c, uint8_t *dst, uint32_t entries_max,
                                  uint16_t except, enum gossip_mode mode);
uint32_t core_cache_newest(struct hs_core *c, uint8_t *dst);

/* members.c, digest.c */
void core_member_add(struct hs_core *c, uint16_t ix);
void core_member_remove(struct hs_core *c, uint16_t ix);
enum gossip_mode core_gossip_mode(const struct hs_core *c, uint64_t members_hash);
enum gossip_mode core_gossip_mode_stranger(const struct hs_core *c, const struct message *m);
enum gossip_mode core_limit_full_gossip(struct hs_core *c, enum gossip_mode mode, bool is_short);
void core_digest_put(const struct hs_core *c, uint8_t *dst);

/* recv_digest.c */
void core_digest_header(struct hs_core *c, uint16_t ix, const struct message *m);
void core_digest_read(struct hs_core *c, uint16_t sender, const struct message *m,
                      const struct hs_ext *ext);

/* digest_runs.c */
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

/* refused.c */
void core_link_ended(struct hs_core *c, uint16_t ix);
void core_link_accepted(struct hs_core *c, uint16_t ix);
int64_t core_link_refused(struct hs_core *c, uint16_t ix, int64_t dialled_at);

/* probe_rotation.c */
void core_random_ping(struct hs_core *c);
int64_t core_turn_at(const struct hs_core *c);
void core_turn_hasten(struct hs_core *c);
void core_pong_took(struct hs_core *c, int64_t ms);
void core_await_pong(struct hs_core *c, uint16_t ix);
void core_ping_overdue(struct hs_core *c, uint16_t ix);

/* link_up.c, links.c */
void core_link_up(struct hs_core *c, struct hs_link l, const struct hs_link_up *up);
struct link *core_link(struct hs_core *c, struct hs_link l);
void core_link_down(struct hs_core *c, struct hs_link l);
void core_dial_securing(struct hs_core *c, struct hs_dial d);
void core_dial_failed(struct hs_core *c, const struct hs_event *ev);
void core_reconnect_now(struct hs_core *c, uint16_t ix);
void core_link_bind(struct hs_core *c, struct hs_link l, uint16_t ix);
const uint8_t *core_link_last_sender(const struct hs_core *c, const struct link *link);
void core_link_set_last_sender(struct hs_core *c, struct hs_link l, const uint8_t *id);
void core_link_bind_waiting(struct hs_core *c, uint16_t ix);
void core_close_outbound(struct hs_core *c, uint16_t ix, int64_t reconnect_at);
void core_close_inbound(struct hs_core *c, uint16_t ix);
void core_close(struct hs_core *c, struct hs_link l);
void core_dial(struct hs_core *c, uint16_t ix);
bool core_connect_due(struct hs_core *c, uint16_t ix);

/* slots.c, claims.c */
void core_slot_set(struct hs_core *c, uint32_t slot, uint16_t ix);
void core_slots_clear(struct hs_core *c, uint16_t ix);
void core_slots_move(struct hs_core *c, uint16_t from, uint16_t to);
uint64_t core_slots_owned(const struct hs_core *c, uint16_t ix, uint32_t s);
void core_slots_bitmap(const struct hs_core *c, uint16_t ix, bool claimed_only, uint8_t *bitmap);
void core_set_migrating(struct hs_core *c, uint32_t slot, uint16_t ix);
void core_set_importing(struct hs_core *c, uint32_t slot, uint16_t ix);
void core_close_slots(struct hs_core *c);
void core_marks_follow(struct hs_core *c, uint16_t from, uint16_t to);
void core_finish_released_imports(struct hs_core *c, uint16_t source, const uint8_t *bitmap);
void core_finish_import(struct hs_core *c, uint32_t slot);
void core_claim(struct hs_core *c, uint16_t ix, uint64_t epoch, const uint8_t *bitmap);
void core_claim_check(struct hs_core *c, uint16_t ix, bool promoted, const struct message *m);

/* handover.c */
void core_handover_ask(struct hs_core *c, uint16_t source);
void core_handover_begin(struct hs_core *c, uint32_t slot, uint16_t source);
bool core_handover_keeps(struct hs_core *c, uint32_t slot, uint16_t claimer);
void core_handover_inherit(struct hs_core *c, uint16_t old);
void core_handover_verify(struct hs_core *c, uint16_t author);
bool core_handover_answered(struct hs_core *c, uint16_t ix, const struct message *m);

/* memory.c, reports.c, verdict.c */
void core_carve(struct hs_core *c, const struct hs_core_opts *o);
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
void core_show_node_accusers(const struct hs_core *c, uint16_t ix, const uint16_t *place,
                             struct hs_topo_node *n, uint32_t *looks);
void core_show_accusers(const struct hs_core *c, const uint16_t *place, struct hs_topo *t);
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

/* gossip_reader.c, ext.c */
uint32_t core_latest_pong_s(const struct hs_core *c);
void core_reported_healthy(struct hs_core *c, uint16_t sender, uint16_t ix, uint32_t pong_s);
void core_gossip_read(struct hs_core *c, uint16_t sender, const struct message *m);
void core_ext_build(struct hs_core *c);
enum ext_level core_ext_level(const struct message *m);
uint32_t core_ext_put(struct hs_core *c, enum ext_level level, bool valkey, uint8_t *dst,
                      uint16_t *count);

/* actions.c */
struct hs_action *core_act(struct hs_core *c, enum hs_action_type type);
struct hs_action *core_note(struct hs_core *c, enum hs_note what, hs_ix node, hs_ix other,
                            int64_t number);
void core_note_id(struct hs_core *c, enum hs_note what, const void *id, hs_ix other,
                  int64_t number);
void core_reply(struct hs_core *c, uint64_t token, enum hs_cmd_err err, int64_t number);

/* ping.c, publish.c */
void core_ping(struct hs_core *c, uint16_t ix, uint16_t type);
void core_ping_short(struct hs_core *c, uint16_t ix);
enum { WATCHERS = 4 }; /* the nodes that probe a suspect in this turn and the next three */
void core_report_overdue(struct hs_core *c, uint16_t ix, const uint16_t watchers[WATCHERS]);
void core_probe(struct hs_core *c, uint16_t ix);
void core_pong(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m);
void core_pong_all(struct hs_core *c, bool only_shard, bool names_newest);
void core_ping_on(struct hs_core *c, struct hs_link l, uint16_t ix);
uint32_t core_publish(struct hs_core *c, const struct hs_cmd *cmd);

/* messages.c */
void core_hdr_build(struct hs_core *c);
void core_hdr_refresh(struct hs_core *c);
uint64_t core_epoch_to_send(struct hs_core *c);
uint8_t *core_msg_begin(struct hs_core *c, uint32_t len_max, uint8_t mflags);
struct hs_action *core_send(struct hs_core *c, struct hs_link l, uint32_t off, uint32_t len,
                            uint16_t type);
bool core_gets_broadcasts(const struct hs_core *c, uint16_t ix);
uint32_t core_send_fails(struct hs_core *c, const uint16_t *about, uint32_t n, uint16_t *to,
                         uint32_t max);
void core_send_update(struct hs_core *c, uint16_t to, uint16_t about);
void core_send_vote(struct hs_core *c, uint16_t to, uint64_t epoch);
void core_send_auth_request(struct hs_core *c, uint64_t epoch, bool forced, uint16_t to);
void core_send_mfstart(struct hs_core *c, uint16_t to);
bool core_can_ping(const struct hs_core *c);
bool core_can_broadcast(const struct hs_core *c);

/* recv.c, and recv_TYPE.c for each core_recv_TYPE() */
void core_recv(struct hs_core *c, const struct hs_event *ev);
struct message core_read_header(const struct hs_view *v);
uint64_t core_read_epoch(const uint8_t *p);
void core_recv_header(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m);
void core_recv_ping(struct hs_core *c, struct hs_link l, uint16_t sender, const struct message *m);
void core_wrong_id(struct hs_core *c, uint16_t node);
void core_answered(struct hs_core *c, uint16_t ix);
void core_recv_fail(struct hs_core *c, uint16_t sender, const struct message *m);
void core_recv_update(struct hs_core *c, uint16_t sender, const struct message *m);
void core_recv_publish(struct hs_core *c, uint16_t sender, const struct message *m);
void core_recv_auth_request(struct hs_core *c, uint16_t sender, const struct message *m);
void core_recv_auth_ack(struct hs_core *c, uint16_t sender, const struct message *m);
void core_recv_mfstart(struct hs_core *c, struct hs_link l, uint16_t sender);
void core_ext_read(struct hs_core *c, uint16_t sender, const struct message *m); /* recv_ext.c */

/* unknown_senders.c */
const char *core_stranger_ip(struct hs_core *c, const uint8_t *id);
void core_stranger(struct hs_core *c, struct hs_link l, const struct message *m);

/* addresses.c */
/* The sender's announced address, or else the peer address of the connection. */
void core_address_of(struct hs_core *c, struct hs_link l, const struct message *m,
                     struct address *a);
/* Handles the address in an inbound PING, or in a handshake reply from a known node. */
void core_address_heard(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m);
/* Handles a PONG from the node's current address. */
void core_address_answered(struct hs_core *c, struct hs_link l, uint16_t ix,
                           const struct message *m);
void core_address_lost(struct hs_core *c, uint16_t ix); /* another ID answers at ix's address */
void core_address_forget(struct hs_core *c, uint16_t ix);
void core_address_set(struct hs_core *c, uint16_t ix, const struct address *a);
void core_address_move(struct hs_core *c, uint16_t ix, const struct address *a);
void core_addresses(struct hs_core *c); /* expires second addresses; runs every tick */

/* announce.c */
void core_announce(struct hs_core *c, bool is_urgent);
void core_announce_unsaved(struct hs_core *c);
void core_introduce(struct hs_core *c);
void core_announce_due(struct hs_core *c);
int64_t core_announce_at(const struct hs_core *c);

/* epochs.c, saves.c, cluster_state.c */
bool core_is_switching_over(const struct hs_core *c);
bool core_epoch_collision(struct hs_core *c, uint16_t sender, uint64_t epoch);
bool core_epoch_bump(struct hs_core *c);
void core_save(struct hs_core *c, bool is_command);            /* at the end of a step */
bool core_reply_when_saved(struct hs_core *c, uint64_t token); /* false: too many replies wait */
void core_save_failed(struct hs_core *c);
void core_saved(struct hs_core *c, uint64_t seq);
bool core_is_cut_off(const struct hs_core *c);
bool core_was_absent(const struct hs_core *c);
bool core_is_starting(const struct hs_core *c);
bool core_may_be_replaced(const struct hs_core *c);
void core_state_update(struct hs_core *c);

/* election_rank.c, election_retry.c, election_rounds.c, election_relayed.c */
bool core_may_be_candidate(const struct hs_core *c);
bool core_ranks_before_us(const struct hs_core *c, uint16_t ix);
uint32_t core_our_rank(const struct hs_core *c);
int64_t core_rank_delay_ms(struct hs_core *c, uint32_t rank);
int64_t core_shard_wait_ms(const struct hs_core *c);
int64_t core_retry_at(struct hs_core *c, int64_t at);
int64_t core_retry_backoff_ms(const struct hs_core *c, int64_t max_ms);
void core_election_rival(struct hs_core *c, uint16_t ix, uint64_t epoch);
int64_t core_round_ends_at(const struct hs_core *c);
void core_round_schedule(struct hs_core *c);
void core_round_take_epoch(struct hs_core *c);
bool core_election_is_relayed(const struct hs_core *c);
int64_t core_relayed_delay_ms(const struct hs_core *c);
void core_relayed_take_epoch(struct hs_core *c);
bool core_relayed_outranks(struct hs_core *c, uint16_t rival);

/* election.c, manual_failover.c, replica_migration.c */
void core_election(struct hs_core *c);
void core_election_request(struct hs_core *c);
uint64_t core_election_asks(const struct hs_core *c);
void core_election_got_vote(struct hs_core *c);
int64_t core_election_at(const struct hs_core *c);
void core_resend_auth_request(struct hs_core *c, uint16_t ix);
void core_promote(struct hs_core *c);
enum hs_cmd_err core_failover(struct hs_core *c, enum hs_failover how);
void core_manual_start(struct hs_core *c, hs_ix by);
void core_manual_offset(struct hs_core *c, uint16_t sender, const struct message *m);
void core_manual(struct hs_core *c);
void core_offset(struct hs_core *c, int64_t offset);
void core_migrate(struct hs_core *c);
int64_t core_migrate_at(const struct hs_core *c);

/* role.c */
void core_resume_if_promoted(struct hs_core *c, uint16_t replica, const struct message *m);
void core_recv_role(struct hs_core *c, uint16_t ix, const struct message *m);
void core_follow(struct hs_core *c, uint16_t master);
void core_watch_only(struct hs_core *c);
void core_unchain(struct hs_core *c);
void core_become_master(struct hs_core *c);

/* ping_queue.c */
bool core_queue_ping(struct hs_core *c, uint16_t ix, uint32_t max);
void core_discover_members(struct hs_core *c);
bool core_can_ping_node(const struct hs_core *c, uint16_t ix);

/* deadlines.c, timer_wheel.c, tick.c */
int64_t core_ping_after_ms(const struct hs_core *c);
int64_t core_node_ping_after_ms(const struct hs_core *c, uint16_t ix);
int64_t core_shortest_ping_after_ms(const struct hs_core *c);
int64_t core_turn_ms(const struct hs_core *c);
int64_t core_handshake_timeout_ms(const struct hs_core *c);
int64_t core_handshake_ends_at(const struct hs_core *c, uint16_t ix);
int64_t core_pfail_at(const struct hs_core *c, uint16_t ix);
int64_t core_reconnect_at(const struct hs_core *c, uint16_t ix);
int64_t core_last_pong_at(const struct hs_core *c, uint16_t ix);
bool core_majority_is_tight(const struct hs_core *c);
void core_wheel_set(struct hs_core *c, uint16_t ix, int64_t due);
void core_wheel_put_off(struct hs_core *c, uint16_t ix);
void core_wheel_remove(struct hs_core *c, uint16_t ix);
uint16_t core_wheel_take(struct hs_core *c, uint32_t slot);
int64_t core_wheel_next(const struct hs_core *c, int64_t limit);
void core_reschedule(struct hs_core *c, uint16_t ix);

void core_tick(struct hs_core *c);

/* commands.c, slot_commands.c */
void core_command(struct hs_core *c, const struct hs_cmd *cmd);
void core_conf_apply(struct hs_core *c);
void core_cmd_slots(struct hs_core *c, const struct hs_cmd *cmd);
void core_cmd_setslot(struct hs_core *c, const struct hs_cmd *cmd);

#endif
