/* overlay.h - the overlay: records, neighbours, the spreading of news, and the broadcast trees. */
#ifndef HEARSAY_CORE_OVERLAY_H
#define HEARSAY_CORE_OVERLAY_H

#include "load/lateness.h"
#include "overlay/tree/tree_calls.h"

enum { MESH_FRAME_MAX = 32 * 1024 }; /* a frame holds fewer status items than NOTES_MAX */

static inline bool has_direct_members(const struct hs_core *c)
{
    return !c->mesh.is_sparse || c->mesh.overlay_n + 1 < c->members.n;
}

static inline bool is_record_version(uint64_t version)
{
    return version != 0 && version % 2 == 0;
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

static inline uint32_t core_blacklist_max(const struct hs_core_opts *opts)
{
    return opts->nodes_max < BLACKLIST_MIN ? BLACKLIST_MIN : opts->nodes_max;
}

/* blacklist.c */
struct blacklisted *core_blacklist_find(const struct hs_core *c, const void *id);
struct blacklisted *core_tombstone_add(struct hs_core *c, const void *id, uint64_t version);
void core_blacklist_add(struct hs_core *c, const void *id, int64_t ttl_ms);
bool core_blacklisted(const struct hs_core *c, const void *id);
void core_blacklist_lift(struct hs_core *c, const void *id);
bool core_blacklist_is_lifted(const struct hs_core *c, const void *id, int64_t ttl_ms);

/* budget.c */
int64_t core_budget_record_at(const struct hs_core *c);
void core_budget_change(struct hs_core *c);
void core_budget_charge(struct hs_core *c);
void core_budget_convert(struct hs_core *c, uint32_t new_rate);
int64_t core_budget_tick_at(const struct hs_core *c);
void core_budget_tick(struct hs_core *c);

/* member_services.c */
enum { SERVICES_DRAINED = 1 }; /* in the byte of flags before the list */
const struct member_services *core_services_of(const struct hs_core *c, uint32_t ix);
bool core_services_store(struct hs_core *c, uint16_t ix, const char *text, bool is_drained);
bool core_has_tags_to_put(const struct hs_core *c);
uint32_t core_tags_put(const struct hs_core *c, uint8_t *dst);
void core_services_read(struct hs_core *c, uint16_t ix, const char *p, uint32_t n);

/* member_texts.c. The pointers are valid until the next record is stored. */
struct member_texts {
    const char *hostname, *nodename, *client_ipv4, *client_ipv6, *zone, *tags, *services;
    const char *self_report;
    const char *shard_id; /* HS_ID_LEN bytes, or NULL */
    struct hs_key_ids keys;
    uint16_t client_port, client_tls_port;
    bool is_drained;
};

enum texts_fault core_texts_check(const struct hs_record_fields *f);
struct member_texts core_texts_of_record(const struct hs_record_fields *f, enum texts_fault fault);
struct member_texts core_texts_of(const struct hs_core *c, uint32_t ix);

/* member_tags.c */
const char *core_tags_of(const struct hs_core *c, uint32_t ix);
uint32_t core_tags_size(const struct hs_core *c, uint32_t ix); /* with the NUL */
uint32_t core_tags_stamp(const struct hs_core *c, uint32_t ix);
void core_tags_store(struct hs_core *c, uint16_t ix, const char *text, uint32_t stamp);
void core_tags_restamp(struct hs_core *c);
void core_tags_reserve(struct hs_core *c, uint16_t ix);

/* member_zone.c */
const char *core_zone_of(const struct hs_core *c, uint32_t ix);
bool core_shares_zone(const struct hs_core *c, uint32_t ix);

/* mesh_bans.c */
uint32_t core_owed_bans_stride(const struct hs_core_opts *opts);
void core_owe_ban(struct hs_core *c, struct neighbour *n, const struct blacklisted *b);
void core_owe_ban_all(struct hs_core *c, const struct blacklisted *b);
void core_owe_no_bans(struct hs_core *c, struct neighbour *n);
uint32_t core_mesh_put_bans(struct hs_core *c, struct neighbour *n, uint8_t *dst);

/* Whether this node has a place in the tree of changes, and no suspicion has just put it in doubt.
 */
static inline bool core_has_change_tree(const struct hs_core *c)
{
    return c->mesh.place.depth != PLACE_NONE && c->now.mono.ms >= c->mesh.alarm_until;
}

/* mesh_entries.c */
uint64_t core_entry_hash(const struct entry *e);
void core_entry_add(struct hs_core *c, uint16_t ix);
void core_entry_remove(struct hs_core *c, uint16_t ix);
bool core_change_uses_tree(const struct hs_core *c, uint16_t ix, enum hs_mesh_status status);
void core_entry_set(struct hs_core *c, uint16_t ix, uint64_t version, enum hs_mesh_status status);
size_t core_arena_size(const struct hs_core_opts *opts);
bool core_entry_store(struct hs_core *c, uint16_t ix, const uint8_t *record, uint32_t len);

/* mesh_neighbours.c */
uint32_t core_owed_stride(const struct hs_core_opts *opts);
uint8_t *core_owed_of(const struct hs_core *c, const struct neighbour *n);
struct neighbour *core_neighbour_of(const struct hs_core *c, uint16_t ix);
void core_owe(struct hs_core *c, struct neighbour *n, uint16_t ix, uint32_t what);
void core_owe_no_more(struct hs_core *c, struct neighbour *n, uint16_t ix, uint32_t what);
void core_owe_all(struct hs_core *c, uint16_t ix, uint32_t what);
void core_owe_change(struct hs_core *c, uint16_t ix, uint32_t what, bool uses_gates,
                     bool uses_tree);
void core_set_route(struct hs_core *c, struct neighbour *n, enum route route);
struct tree_place core_place_for(const struct hs_core *c, const struct neighbour *n);
void core_owe_place(struct hs_core *c, struct neighbour *n);
void core_pause_branch(const struct hs_core *c, struct neighbour *n);
void core_schedule_branch(struct hs_core *c, const struct neighbour *n);
void core_hurry(struct hs_core *c, struct neighbour *n);
void core_hurry_all(struct hs_core *c);
struct neighbour *core_best_spare(const struct hs_core *c);
void core_hurry_tree(struct hs_core *c);
void core_mesh_accept(struct hs_core *c, struct hs_link l);
void core_mesh_relink(struct hs_core *c, uint16_t ix);

/* mesh_send.c */
uint8_t *core_mesh_frame(struct hs_core *c);
uint32_t core_mesh_put_summary(struct hs_core *c, uint8_t *dst);
void core_mesh_send(struct hs_core *c, struct hs_link l, uint32_t flags, uint32_t len);
uint32_t core_mesh_put_member(const struct hs_core *c, uint16_t ix, uint8_t *dst);
void core_mesh_send_heartbeat(struct hs_core *c, struct hs_link l, uint32_t flags);
void core_mesh_flush(struct hs_core *c);

/* mesh_status.c */
void core_entry_set_overlay(struct hs_core *c, uint16_t ix, bool is_on);
void core_entry_set_stub(struct hs_core *c, uint16_t ix, uint64_t version);
void core_mesh_raise(struct hs_core *c, uint16_t ix, enum hs_mesh_status status);
void core_entry_doubt(struct hs_core *c, uint16_t ix);
void core_overlay_start(struct hs_core *c, bool presumes_overlay);
void core_overlay_stop(struct hs_core *c);

/* mesh_time.c */
int64_t core_mesh_beat_ms(const struct hs_core *c);
int64_t core_mesh_timeout_ms(const struct hs_core *c);
int64_t core_mesh_batch_ms(const struct hs_core *c);
int64_t core_silence_guard_until(const struct hs_core *c, int64_t since);
int64_t core_stall_guard_until(const struct hs_core *c, uint16_t ix, int64_t since);
void core_mesh_flushed(struct hs_core *c, bool is_routine);
void core_mesh_review_soon(struct hs_core *c);
int64_t core_mesh_flush_at(const struct hs_core *c);

/* own_changes.c. The results say whether anything has changed. */
void core_tags_set_own(struct hs_core *c, const char *text);
bool core_services_set_own(struct hs_core *c, const struct hs_offer *offer);
bool core_services_set_drained(struct hs_core *c, bool is_drained);
bool core_self_report_set(struct hs_core *c, const char *text);

/* own_receipts.c */
void core_receipt_expect(struct hs_core *c, struct neighbour *n);
void core_receipt_read(struct hs_core *c, struct neighbour *n, bool is_reply, uint64_t hash);

/* own_record.c */
bool core_record_publish(struct hs_core *c, uint64_t ask_epoch, bool is_forced);

/* zone_gates.c */
bool core_is_gate(const struct hs_core *c, uint64_t origin);
bool core_is_suppressed(const struct hs_core *c, const struct neighbour *n, uint64_t origin);
bool core_change_uses_gates(const struct hs_core *c, uint16_t ix, enum hs_mesh_status status);
bool core_suspects_lost_change(struct hs_core *c, uint64_t diff);

/* mesh_clocks.c */
void core_mesh_note_clock(const struct hs_core *c, struct neighbour *n, const uint8_t *frame);
void core_mesh_show_clock(const struct hs_core *c, const uint16_t *place, struct hs_topo *t);

#endif
