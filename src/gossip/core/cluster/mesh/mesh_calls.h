/* mesh_calls.h - the functions of the sparse mesh, for the whole core. */
#ifndef HEARSAY_CORE_MESH_CALLS_H
#define HEARSAY_CORE_MESH_CALLS_H

#include "state.h"

/* Whether this member is reached through the sparse mesh rather than direct links (rule 2). */
static inline bool is_overlay(const struct hs_core *c, uint32_t ix)
{
    return c->mesh.is_sparse && c->mesh.entries[ix].is_overlay;
}

/* An overlay member that is neither dialled nor pinged. */
static inline bool is_indirect(const struct hs_core *c, uint32_t ix)
{
    return is_overlay(c, ix) && c->mesh.entries[ix].wants == 0;
}

static inline bool has_standing_link(const struct hs_core *c, uint32_t ix)
{
    return !is_overlay(c, ix) || (c->mesh.entries[ix].wants & (WANT_RING | WANT_SHARD)) != 0;
}

static inline bool has_direct_members(const struct hs_core *c)
{
    return !c->mesh.is_sparse || c->mesh.overlay_n + 1 < c->members.n;
}

static inline bool is_record_version(uint64_t version)
{
    return version != 0 && version % 2 == 0;
}

static inline bool core_mesh_is_enabled(const struct hs_core *c)
{
    return c->opts.mesh_nodes != 0 && !c->conf.is_monitor;
}

static inline enum hs_wire_mesh core_mesh_mark(const struct hs_core *c)
{
    if (c->mesh.is_sparse)
        return HS_MESH_SPARSE;
    return core_mesh_is_enabled(c) ? HS_MESH_CAPABLE : HS_MESH_NONE;
}

static inline bool core_mesh_is_alive(const struct hs_core *c, uint16_t ix)
{
    return c->mesh.entries[ix].status == HS_MESH_ALIVE &&
           !has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL);
}

/* The hash of the local member list, as a mesh frame carries it. */
static inline uint64_t core_mesh_members(const struct hs_core *c)
{
    return c->members.hash & ~(uint64_t)HS_MESH_FLAGS;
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

static inline uint64_t core_mesh_mix(uint64_t a, uint64_t b)
{
    uint64_t h = (a ^ b * UINT64_C(0x9e3779b97f4a7c15)) * UINT64_C(0xd6e8feb86659fd93);

    h = (h ^ h >> 32) * UINT64_C(0xd6e8feb86659fd93);
    return h ^ h >> 32;
}

/* The keys are hashes already, so each odd factor puts them into an unrelated order. */
static inline uint64_t core_ring_distance(uint64_t from_key, uint64_t to_key, uint32_t ring)
{
    static const uint64_t factors[RINGS] = {0x9e3779b97f4a7c15, 0xd6e8feb86659fd93,
                                            0xbf58476d1ce4e5b9};

    return (to_key - from_key) * factors[ring];
}

/* mesh_time.c */
void core_lag_observe(struct hs_core *c, int64_t ms);
int64_t core_mesh_beat_ms(const struct hs_core *c);
void core_lag_decay(struct hs_core *c);
void core_mesh_secured(struct hs_core *c, uint16_t ix);
int64_t core_lag_margin_ms(const struct hs_core *c);
int64_t core_mesh_timeout_ms(const struct hs_core *c);
int64_t core_mesh_batch_ms(const struct hs_core *c);
int64_t core_stall_guard_until(const struct hs_core *c, uint16_t ix, int64_t since);
void core_mesh_flushed(struct hs_core *c, bool is_routine);
void core_mesh_review_soon(struct hs_core *c);
int64_t core_mesh_flush_at(const struct hs_core *c);

/* mesh_status.c */
void core_entry_set_overlay(struct hs_core *c, uint16_t ix, bool is_on);
void core_entry_set_stub(struct hs_core *c, uint16_t ix, uint64_t version);
void core_mesh_raise(struct hs_core *c, uint16_t ix, enum hs_mesh_status status);
void core_mesh_pfail(struct hs_core *c, uint16_t ix);
void core_mesh_fail_cleared(struct hs_core *c, uint16_t ix);
void core_mesh_moved(struct hs_core *c, uint16_t ix);

/* mesh.c */
void core_mesh_start(struct hs_core *c, bool presumes_overlay);
void core_mesh_stop(struct hs_core *c);
void core_mesh_header(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m);
void core_mesh_step_end(struct hs_core *c);
void core_mesh_tick(struct hs_core *c);
int64_t core_mesh_tick_at(const struct hs_core *c);
void core_mesh_check(const struct hs_core *c);

/* mesh_entries.c */
uint64_t core_entry_hash(const struct entry *e);
void core_entry_add(struct hs_core *c, uint16_t ix);
void core_entry_remove(struct hs_core *c, uint16_t ix);
void core_entry_set(struct hs_core *c, uint16_t ix, uint64_t version, enum hs_mesh_status status);
size_t core_arena_size(const struct hs_core_opts *opts);
bool core_entry_store(struct hs_core *c, uint16_t ix, const uint8_t *record, uint32_t len);
const uint8_t *core_entry_record(const struct hs_core *c, uint16_t ix);

/* mesh_records.c */
bool core_record_write(struct hs_core *c);
void core_record_apply(struct hs_core *c, uint16_t ix, bool is_stale);
void core_record_reapply(struct hs_core *c, uint16_t ix);

/* mesh_links.c */
void core_mesh_review(struct hs_core *c);
void core_mesh_beat(struct hs_core *c);
void core_mesh_greet(struct hs_core *c, uint16_t ix);
void core_mesh_answered(struct hs_core *c, uint16_t ix);

/* mesh_neighbours.c */
uint32_t core_owed_stride(const struct hs_core_opts *opts);
void core_mesh_relink(struct hs_core *c, uint16_t ix);
void core_mesh_accept(struct hs_core *c, struct hs_link l);
struct neighbour *core_neighbour_of(const struct hs_core *c, uint16_t ix);
uint8_t *core_owed_of(const struct hs_core *c, const struct neighbour *n);
void core_owe(struct hs_core *c, struct neighbour *n, uint16_t ix, uint32_t what);
void core_owe_all(struct hs_core *c, uint16_t ix, uint32_t what);
void core_owe_no_more(struct hs_core *c, struct neighbour *n, uint16_t ix, uint32_t what);
void core_owe_bans(struct hs_core *c);
void core_hurry(struct hs_core *c, struct neighbour *n);
void core_hurry_all(struct hs_core *c);

/* mesh_send.c, recv_mesh.c */
enum { MESH_FRAME_MAX = 32 * 1024 }; /* a frame holds fewer status items than NOTES_MAX */
uint8_t *core_mesh_frame(struct hs_core *c);
void core_mesh_send(struct hs_core *c, struct hs_link l, uint32_t flags, uint32_t len);
void core_mesh_tell_replicas(struct hs_core *c);
void core_mesh_flush(struct hs_core *c);
void core_recv_mesh(struct hs_core *c, uint16_t sender, const struct hs_event *ev);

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

/* mesh_votes.c */
bool core_mesh_may_vote(const struct hs_core *c, uint16_t master, uint64_t epoch);
void core_mesh_voted(struct hs_core *c, uint16_t master, uint64_t epoch);
void core_mesh_request(struct hs_core *c, uint16_t candidate, uint64_t epoch);
void core_mesh_vote(struct hs_core *c, uint16_t candidate, uint64_t epoch, uint64_t seq);
void core_mesh_votes_saved(struct hs_core *c);

#endif
