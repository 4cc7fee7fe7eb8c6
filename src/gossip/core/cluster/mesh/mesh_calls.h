/* mesh_calls.h - the functions of the sparse mesh, for the whole core. */
#ifndef HEARSAY_CORE_MESH_CALLS_H
#define HEARSAY_CORE_MESH_CALLS_H

#include "common/common.h"

/* An overlay member that is neither dialled nor pinged. */
static inline bool is_indirect(const struct hs_core *c, uint32_t ix)
{
    return is_overlay(c, ix) && c->mesh.entries[ix].wants == 0;
}

static inline bool has_standing_link(const struct hs_core *c, uint32_t ix)
{
    return !is_overlay(c, ix) || (c->mesh.entries[ix].wants & (WANT_RING | WANT_SHARD)) != 0;
}

/* One scan of the entries. */
struct review {
    int64_t next_at;     /* mono ms of the earliest deadline found */
    uint32_t probes_max; /* how many more probes may start */
    uint32_t waiting_n;  /* mesh.waiting_n plus the probes of silent members started by this scan */
    uint32_t suspect_voters_n;
    uint32_t own_rank; /* this node's position in ID order */
    uint32_t probed_n; /* core_slotless_probes(); 0 until it is needed */
};

/* Returns whether `at` has passed. If not, schedules a review for that time. */
static inline bool core_review_is_due(const struct hs_core *c, struct review *r, int64_t at)
{
    if (c->now.mono.ms < at)
        r->next_at = sooner(r->next_at, at);
    return c->now.mono.ms >= at;
}

/* mesh_time.c */
void core_lag_observe(struct hs_core *c, int64_t ms);
void core_lag_decay(struct hs_core *c);
void core_mesh_secured(struct hs_core *c, uint16_t ix);
int64_t core_lag_margin_ms(const struct hs_core *c);

/* mesh_status.c */
void core_mesh_unanswered(struct hs_core *c, uint16_t ix);
void core_mesh_pfail(struct hs_core *c, uint16_t ix);
void core_mesh_fail_cleared(struct hs_core *c, uint16_t ix);

/* mesh.c */
void core_mesh_start(struct hs_core *c, bool presumes_overlay);
void core_mesh_stop(struct hs_core *c);
void core_mesh_header(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m);
void core_mesh_step_end(struct hs_core *c);
void core_mesh_tick(struct hs_core *c);
int64_t core_mesh_tick_at(const struct hs_core *c);
void core_mesh_check(const struct hs_core *c);

/* mesh_records.c */
bool core_record_write(struct hs_core *c);
void core_record_apply(struct hs_core *c, uint16_t ix, bool is_stale);
void core_record_reapply(struct hs_core *c, uint16_t ix);

/* mesh_links.c */
void core_mesh_review(struct hs_core *c);
void core_mesh_beat(struct hs_core *c);
void core_mesh_greet(struct hs_core *c, uint16_t ix);
void core_mesh_answered(struct hs_core *c, uint16_t ix);

/* mesh_send.c, recv_mesh.c */
void core_mesh_tell_replicas(struct hs_core *c);

/* mesh_failure.c */
void core_mesh_refuted(struct hs_core *c, uint16_t ix, enum hs_mesh_status was);
int64_t core_mesh_suspect_at(const struct hs_core *c, uint16_t ix);
bool core_mesh_judge(struct hs_core *c, uint16_t ix, struct review *r);
void core_mesh_count_majority(struct hs_core *c, struct review *r);
void core_mesh_report(struct hs_core *c, uint16_t ix, struct review *r);
void core_mesh_refused(struct hs_core *c, uint16_t ix);

/* mesh_tally.c */
enum report {
    REPORT_NONE,  /* no local probe has failed, so withdraw this node's report */
    REPORT_HELD,  /* neither add nor withdraw this node's report */
    REPORT_JOINS, /* add this node's report if a round is already open */
    REPORT_OPENS, /* add this node's report, and open or renew the round if needed */
};
uint32_t core_tally_stride(const struct hs_core_opts *opts);
struct tally *core_tally_of(const struct hs_core *c, uint16_t ix, enum tally_kind kind);
struct tally *core_tally_open(struct hs_core *c, uint16_t ix, enum tally_kind kind, uint64_t round);
void core_tally_drop(struct hs_core *c, uint16_t ix, enum tally_kind kind);
bool core_tally_has(const struct hs_core *c, const struct tally *t, uint32_t rank);
void core_tally_join(struct hs_core *c, struct tally *t, uint32_t rank);
void core_tallies_shift(struct hs_core *c, uint32_t rank, bool is_added);
uint16_t core_tally_next(const struct hs_core *c, uint16_t ix, uint32_t *rank);
uint32_t core_tally_count(const struct hs_core *c, uint16_t ix);
uint32_t core_tally_peek(const struct hs_core *c, uint16_t ix);
uint32_t core_tally_size(const struct hs_core *c, uint16_t ix);
void core_tally_review(struct hs_core *c, uint16_t ix, enum report report, struct review *r);
uint32_t core_tally_put(struct hs_core *c, const struct tally *t, bool lists_ids, uint8_t *dst);
struct tally *core_tally_for_reports(struct hs_core *c, const struct hs_item *item);
uint32_t core_tally_read(struct hs_core *c, struct tally *t, struct neighbour *from,
                         const struct hs_item *item, uint64_t members);
void core_tally_compare_members(struct hs_core *c, struct neighbour *n, uint64_t members);

/* mesh_tombstones.c */
void core_mesh_gossiped(struct hs_core *c, uint16_t ix);
void core_mesh_read_tombstone(struct hs_core *c, uint16_t sender, const struct hs_item *item);
uint32_t core_mesh_put_tombstone(struct hs_core *c, const struct blacklisted *b, uint8_t *dst);
void core_mesh_share_tombstones(struct hs_core *c, struct neighbour *to);

/* mesh_votes.c */
bool core_mesh_may_vote(const struct hs_core *c, uint16_t master, uint64_t epoch);
void core_mesh_voted(struct hs_core *c, uint16_t master, uint64_t epoch);
void core_mesh_request(struct hs_core *c, uint16_t candidate, uint64_t epoch);
void core_mesh_vote(struct hs_core *c, uint16_t candidate, uint64_t epoch, uint64_t seq);
void core_mesh_votes_saved(struct hs_core *c);

#endif
