/* fleet_calls.h - the functions of the fleet part. */
#ifndef HEARSAY_CORE_FLEET_CALLS_H
#define HEARSAY_CORE_FLEET_CALLS_H

#include "common/common.h"
#include "fleet/life/life_calls.h"
#include "fleet/life/lifecycle.h"

#include <hearsay/core_checkpoint.h>

enum score_change {
    SCORE_ANSWERED_BY_ALL = -3, /* the only trusted member stands in for three links */
    SCORE_ANSWERED = -1,
    SCORE_REFUTED = 1,
    SCORE_MISSED = 2,
    SCORE_FAILED = 8
};

/* Whether the node has a record. This node and the placeholders of attempts have none. */
static inline bool core_fleet_covers(const struct hs_core *c, uint32_t ix)
{
    return c->fleet.members[ix].state != MEMBER_UNKNOWN;
}

/* Such a member's down time is never backdated, because other nodes take its grace from that time.
 */
static inline bool core_fleet_awaits_restart(const struct hs_core *c, uint32_t ix)
{
    return c->fleet.members[ix].state == MEMBER_RESTARTING;
}

/* Whether the member runs, and no node is known to suspect it. */
static inline bool fleet_is_trusted(const struct hs_core *c, uint16_t ix)
{
    const struct member *m = &c->fleet.members[ix];

    return m->state == MEMBER_ALIVE || (m->state == MEMBER_UNSTABLE && !m->is_suspected);
}

/* Such a suspect may well be running, because a healed partition brings many false suspicions. */
static inline bool fleet_may_refute(const struct hs_core *c, uint16_t ix)
{
    return c->fleet.members[ix].state == MEMBER_SUSPECT &&
           c->mesh.entries[ix].status == HS_MESH_SUSPECT;
}

/* Whether the member is down or out of sight. An unstable member keeps its state, and so gets no
 * flag, for as long as another member would be kept. */
static inline bool fleet_is_missing(const struct hs_core *c, uint16_t ix)
{
    return has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL) ||
           (c->fleet.members[ix].state == MEMBER_UNSTABLE && past_of(c, ix)->keeps_until != 0);
}

/* Whether the member may be back from its restart, and may have dialled this node in vain. */
static inline bool fleet_may_have_returned(const struct hs_core *c, uint16_t ix)
{
    return c->fleet.members[ix].state == MEMBER_RESTARTING && c->fleet.members[ix].is_inherited;
}

/* Whether the member may have announced a restart while this node had no process. */
static inline bool fleet_may_be_restarting(const struct hs_core *c, uint16_t ix)
{
    const struct member *m = &c->fleet.members[ix];

    return m->is_inherited && !m->is_displaced && c->now.mono.ms < c->fleet.restart.excuses_until;
}

/* Whether the member's accusers may have missed such an announcement too. A witness has not. */
static inline bool fleet_verdict_awaits_witness(const struct hs_core *c, uint16_t ix)
{
    return c->fleet.restart.awaits_witness && c->fleet.members[ix].is_witness &&
           fleet_may_be_restarting(c, ix) && !fleet_is_missing(c, ix);
}

/* Whether this node suspects the member without having told other nodes. */
static inline bool fleet_is_doubted(const struct hs_core *c, uint16_t ix)
{
    return c->fleet.members[ix].is_suspected && c->mesh.entries[ix].status == HS_MESH_ALIVE;
}

/* Whether another node has suspected this node's current record. */
static inline bool fleet_is_accused(const struct hs_core *c)
{
    return c->fleet.health.suspected_version == c->mesh.entries[SELF].version;
}

/* Whether a dial has recently failed, so that the member is no successor of this node (rule 7). */
static inline bool fleet_is_shunned(const struct hs_core *c, uint16_t ix)
{
    return c->now.mono.ms < past_of(c, ix)->shunned_until;
}

/* Whether this node may choose the member for a new link. */
static inline bool fleet_is_candidate(const struct hs_core *c, uint16_t ix)
{
    return fleet_is_trusted(c, ix) && !fleet_is_shunned(c, ix);
}

static inline bool fleet_is_successor(const struct hs_core *c, uint16_t ix)
{
    const struct successor *rings = c->fleet.rings;

    _Static_assert(RINGS == 3, "every ring is compared");
    return rings[0].node == ix || rings[1].node == ix || rings[2].node == ix;
}

static inline uint64_t fleet_distance(const struct hs_core *c, uint16_t ix, uint32_t ring)
{
    return hs_wire_ring_distance(c->mesh.entries[SELF].key, c->mesh.entries[ix].key, ring);
}

/* NULL if the member is not watched. */
static inline struct watch *fleet_watch_of(const struct hs_core *c, uint16_t ix)
{
    uint16_t place = c->fleet.members[ix].watch;

    return place == 0 ? NULL : &c->fleet.watches[place - 1];
}

/* The end of a table, or an equal hash, proves that this node has every record of the neighbour.
 */
static inline bool fleet_has_table(const struct hs_core *c, const struct neighbour *n,
                                   uint64_t hash)
{
    return (n->flags & HS_MESH_TABLE_END) != 0 || hash == c->mesh.hash;
}

static inline void fleet_review_soon(struct hs_core *c)
{
    c->fleet.review_at = 0;
}

/* Returns whether `at` has passed. If not, schedules a review for that time. */
static inline bool fleet_is_due(struct hs_core *c, int64_t at)
{
    if (c->now.mono.ms < at)
        c->fleet.review_at = sooner(c->fleet.review_at, at);
    return c->now.mono.ms >= at;
}

static inline int64_t fleet_jitter(struct hs_core *c, int64_t ms)
{
    return ms / 2 + hs_prng_below(&c->prng, (uint32_t)ms);
}

/* From then on, the suspect has been silent for long enough to be reported. A first suspicion makes
 * every node test its links, and those tests have already waited for a part of that time. */
static inline int64_t fleet_silent_at(const struct hs_core *c, uint16_t ix)
{
    int64_t at = past_of(c, ix)->suspect_at, beat_ms = core_mesh_beat_ms(c);

    return later(sooner(c->fleet.alarm_at, at) + beat_ms / 2, at) + c->conf.node_timeout_ms -
           beat_ms;
}

/* A verdict that arrives before this time is sudden (rule 9). */
static inline int64_t fleet_sudden_until(const struct hs_core *c, uint16_t ix)
{
    return past_of(c, ix)->suspect_at + 3 * core_mesh_beat_ms(c) / 2;
}

static inline bool fleet_awaits_release(const struct hs_core *c)
{
    return c->own.life == HS_LIFE_DRAINING || c->own.life == HS_LIFE_LEAVING;
}

/* A stopping process keeps itself in its own answers, or local clients would get short answers. */
static inline bool core_fleet_shows_itself_left(const struct hs_core *c)
{
    return core_is_departing(c) && !c->fleet.stops_in_service;
}

/* The earliest time at which the frame that is being read may have been sent. */
static inline int64_t core_fleet_sent_at(const struct hs_core *c)
{
    return c->now.mono.ms < c->fleet.backlog_until ? c->fleet.stalled_at : c->now.mono.ms;
}

/* Records that the member has been down since `at`, or longer. */
static inline void core_fleet_down_since(struct hs_core *c, uint16_t ix, int64_t at)
{
    struct past *p = edit_past(c, ix);

    p->absent_at = sooner(p->absent_at, at);
    c->fleet.sweep_at = sooner(c->fleet.sweep_at, p->absent_at + c->mesh.entries[ix].reap_after_ms);
}

/* Whether down members must be reaped early. The spare entries are for handshakes, and for the
 * joins of one step. */
static inline bool core_table_is_nearly_full(const struct hs_core *c, uint32_t members_n)
{
    return members_n + 2 + c->opts.nodes_max / 64 > c->opts.nodes_max;
}

/* fleet_above.c, fleet_step.c */
extern const struct above fleet_above;
extern const struct protocol fleet_protocol;

/* checkpoint.c */
bool fleet_restore(struct hs_core *c, struct hs_checkpoint_reader r, struct hs_actions *scratch);

/* fleet_commands.c */
void fleet_command(struct hs_core *c, const struct hs_cmd *cmd);
void fleet_continue_reset(struct hs_core *c);

/* fleet.c */
void core_fleet_leave(struct hs_core *c, bool is_stopping);
void core_fleet_restart(struct hs_core *c, uint32_t grace_ms, bool leaves_after_grace);
void core_fleet_step_end(struct hs_core *c);
void core_fleet_show(const struct hs_core *c, struct hs_topo *t);

/* hello.c */
void fleet_send_hello(struct hs_core *c, struct hs_link l, uint16_t type, uint8_t marks,
                      uint8_t abilities);
void fleet_request_tests(struct hs_core *c, struct hs_link l,
                         const char *const ips[ADDRESS_TESTS_MAX]);
void fleet_answer_hello(struct hs_core *c, struct hs_link l, uint16_t sender,
                        const struct message *m, uint8_t marks);
void fleet_answer_outsider(struct hs_core *c, struct hs_link l, const struct message *m);

/* fleet_recv.c */
void fleet_recv(struct hs_core *c, const struct hs_event *ev);

/* recv_items.c */
void fleet_recv_mesh(struct hs_core *c, uint16_t sender, const struct hs_event *ev);
void fleet_read_saved_record(struct hs_core *c, struct hs_item *item);
uint16_t fleet_recv_introduction(struct hs_core *c, const struct hs_event *ev);

/* life/recv_life.c */
void core_fleet_connected(struct hs_core *c, struct hs_link l, uint16_t ix);
void core_fleet_wrong_id(struct hs_core *c, uint16_t ix, const struct message *m);
void core_fleet_read_hello(struct hs_core *c, struct hs_link l, uint16_t sender,
                           const struct message *m);
void core_fleet_read_frame(struct hs_core *c, struct hs_link l, uint16_t ix, const uint8_t *frame);
struct hs_life_ext fleet_life_of(const struct hs_item *item);
void core_fleet_own_status(struct hs_core *c, uint16_t sender, const struct hs_item *status);

/* review.c */
void core_fleet_tick(struct hs_core *c);
int64_t core_fleet_tick_at(const struct hs_core *c);
void core_fleet_stalled(struct hs_core *c, int64_t stall_ms);
void core_fleet_node_leaves(struct hs_core *c, uint16_t ix);
void core_fleet_check(const struct hs_core *c);

/* address/address_proof.c */
const char *fleet_unproven_address(const struct hs_core *c);
void fleet_prove_address(struct hs_core *c, const struct link *link, const char *peer_announces);
bool fleet_test_addresses(struct hs_core *c, uint16_t ix, const struct hs_view *v);
void core_fleet_test_port(struct hs_core *c, const char *ip);
void fleet_address_beat(struct hs_core *c);

/* address/own_address.c */
void core_fleet_conf_address(struct hs_core *c);
void core_fleet_take_address(struct hs_core *c, const struct hs_cmd *cmd);
void fleet_set_address(struct hs_core *c, const char *ip, enum hs_address_source source,
                       enum address_standing standing);
bool fleet_may_announce(const char *ip);
void fleet_learn_address(struct hs_core *c, const struct link *link);

/* detector/census.c */
uint32_t fleet_trusted_n(const struct hs_core *c);
uint32_t fleet_quorum(const struct hs_core *c, uint16_t suspect);
void fleet_take_census(struct hs_core *c);
int64_t fleet_reports_at(const struct hs_core *c, uint16_t ix);

/* detector/dial_limit.c */
bool fleet_is_opening_link(const struct hs_core *c);
bool fleet_dial_must_wait(struct hs_core *c);

/* detector/doubts.c */
void fleet_doubt(struct hs_core *c, uint16_t ix);
void fleet_share_doubts(struct hs_core *c);
void fleet_end_doubt(struct hs_core *c, uint16_t replier);
void fleet_doubts_compare(struct hs_core *c, const struct neighbour *n, uint64_t hash);

/* detector/healing.c */
void fleet_healing_beat(struct hs_core *c);
void fleet_test_doubts(struct hs_core *c);

/* detector/local_load.c */
bool core_fleet_has_join_burst(const struct hs_core *c);
void fleet_growth_beat(struct hs_core *c);
void fleet_note_floods(struct hs_core *c);
int64_t core_fleet_contended_pause_ms(const struct hs_core *c);
int64_t fleet_patience_ms(const struct hs_core *c);
void core_fleet_lagged(struct hs_core *c, int64_t ms);
void fleet_flag_health(struct hs_core *c);

/* detector/member_states.c */
void fleet_end_grace(struct hs_core *c, uint16_t ix);
void fleet_member_event(struct hs_core *c, uint16_t ix, enum member_event event);
void fleet_member_restore(struct hs_core *c, uint16_t ix, enum member_state state,
                          enum hs_mesh_status status);
void core_fleet_entry_changed(struct hs_core *c, uint16_t ix);
void fleet_suspect(struct hs_core *c, uint16_t ix, int64_t lost_at);
void core_fleet_reported_down(struct hs_core *c, uint16_t ix, int64_t since);
void fleet_apply_verdict(struct hs_core *c, uint16_t ix);
void fleet_revive(struct hs_core *c, uint16_t ix);
void core_fleet_record(struct hs_core *c, uint16_t ix, const struct hs_life_ext *life,
                       const struct hs_item *status);
bool core_fleet_is_unstable(const struct hs_core *c, uint16_t ix);
void core_fleet_show_member(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n);
void core_fleet_show_reports(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n);

/* detector/observers.c */
int64_t fleet_probe_at(const struct hs_core *c, uint16_t ix);
void core_fleet_read_reports(struct hs_core *c, uint16_t ix, struct neighbour *from,
                             const struct hs_item *item, uint64_t members);
uint32_t core_fleet_put_reports(const struct hs_core *c, uint16_t ix, uint8_t *dst);
void fleet_drop_reports_by(struct hs_core *c, uint16_t by);
void fleet_observe_predecessors(struct hs_core *c);
void fleet_relay_reports(struct hs_core *c);

/* detector/overdue.c */
void fleet_review_suspects(struct hs_core *c);

/* detector/own_health.c */
void fleet_troubled(struct hs_core *c);
void fleet_health_beat(struct hs_core *c);
void fleet_last_peer_restarts(struct hs_core *c);
void fleet_score(struct hs_core *c, enum score_change change);
int64_t core_fleet_margin_ms(const struct hs_core *c);
void core_fleet_accused(struct hs_core *c, const struct hs_item *status);
int64_t fleet_record_at(const struct hs_core *c);
void fleet_write_record(struct hs_core *c);

/* detector/search.c */
void fleet_search_missed(struct hs_core *c, uint16_t ix);
bool fleet_search_is_wide(const struct hs_core *c);
void fleet_review_search(struct hs_core *c);

/* detector/successors.c */
bool fleet_review_successors(struct hs_core *c);
void fleet_successors_beat(struct hs_core *c);

/* detector/watch_table.c */
struct watch *fleet_watch(struct hs_core *c, uint16_t ix);
struct watch *fleet_want(struct hs_core *c, uint16_t ix, int64_t ms);
uint32_t fleet_working_links_n(const struct hs_core *c);
bool fleet_has_healthy_neighbour(const struct hs_core *c);
bool fleet_has_prompt_link(const struct hs_core *c);
bool fleet_has_working_link(const struct hs_core *c);

/* detector/watches.c */
void fleet_unwatch(struct hs_core *c, uint16_t ix);
void fleet_linger(struct hs_core *c, uint16_t ix);
void fleet_send_heartbeat(struct hs_core *c, uint16_t ix);
void fleet_repeat_heartbeat(struct hs_core *c, uint16_t ix);
void fleet_test_outbound_links(struct hs_core *c);
void fleet_greet(struct hs_core *c, uint16_t ix);
void core_fleet_answered(struct hs_core *c, uint16_t ix);
void core_fleet_closing(struct hs_core *c, uint16_t ix);
void core_fleet_link_lost(struct hs_core *c, uint16_t ix, bool was_neighbour);
void fleet_suspect_crash(struct hs_core *c, uint16_t ix);
void core_fleet_dial_failed(struct hs_core *c, uint16_t ix, bool is_refused);
void fleet_review_watches(struct hs_core *c, bool has_successors);
void fleet_send_heartbeats(struct hs_core *c, bool tests_all);

/* change_tree.c */
void fleet_review_change_tree(struct hs_core *c);
void core_fleet_tree_carried(struct hs_core *c);
void fleet_poll_spare_link(struct hs_core *c);
void core_fleet_read_place(struct hs_core *c, struct neighbour *n, const struct hs_item *item);

/* detector/zone_link.c */
void fleet_zone_link_suppress(struct hs_core *c, struct neighbour *n);
void fleet_zone_link_beat(struct hs_core *c);
void fleet_review_zone_losses(struct hs_core *c);

#endif
