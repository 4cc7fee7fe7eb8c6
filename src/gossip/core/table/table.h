/* table.h - the lowest layer of the core: the member table, links, timers and this node's header.
 */
#ifndef HEARSAY_CORE_TABLE_H
#define HEARSAY_CORE_TABLE_H

#include "state.h"

/* The only way from the table and the overlay to the protocol, which implements it. */
struct above {
    void (*member_added)(struct hs_core *c, uint16_t ix, uint32_t rank);
    void (*member_removed)(struct hs_core *c, uint16_t ix, uint32_t rank);
    void (*node_leaves)(struct hs_core *c,
                        uint16_t ix); /* before a removal; its links are closed */
    void (*link_lost)(struct hs_core *c, uint16_t ix);
    void (*timer_changed)(struct hs_core *c, uint16_t ix); /* the node's next deadline may differ */
    void (*entry_changed)(struct hs_core *c, uint16_t ix, enum hs_mesh_status was);
    int64_t (*margin_ms)(const struct hs_core *c); /* what local health adds to every timeout */
    int64_t (*batch_delay_ms)(const struct hs_core *c); /* extends the pause between flushes */
    /* The longest backoff of routine flushes. */
    int64_t (*routine_max_ms)(const struct hs_core *c, int64_t usual_ms);
    bool batches_news; /* see hs_core_news_at() */
    /* This node's tags, services, keys or problems have changed. */
    void (*own_changed)(struct hs_core *c, bool awaits_save);
    void (*want_link)(struct hs_core *c, uint16_t ix, int64_t ms); /* to a living member */
    void (*mark_header)(const struct hs_core *c, uint8_t *header);
    uint32_t (*put_tally)(struct hs_core *c, uint16_t ix, enum tally_kind kind, bool lists_ids,
                          uint8_t *dst);
    uint32_t (*put_tombstone)(struct hs_core *c, const struct blacklisted *b, uint8_t *dst);
};

/* Whether this member is reached through the sparse mesh rather than direct links (rule 2). */
static inline bool is_overlay(const struct hs_core *c, uint32_t ix)
{
    return c->mesh.is_sparse && c->mesh.entries[ix].is_overlay;
}

/* Whether only the member's record stores its names, shard ID, keys, tags and services. */
static inline bool core_texts_are_in_record(const struct hs_core *c, uint32_t ix)
{
    return c->mesh.is_sparse && c->mesh.entries[ix].has_texts;
}

static inline const uint8_t *core_entry_record(const struct hs_core *c, uint32_t ix)
{
    const uint8_t *records = c->opts.records != NULL ? c->opts.records->bytes : c->mesh.arena;

    return ix == SELF ? c->mesh.own : records + c->mesh.entries[ix].record_off;
}

static inline struct hs_record_fields core_record_fields(const struct hs_core *c, uint32_t ix)
{
    struct hs_record_fields f;

    hs_wire_record_read(core_entry_record(c, ix), c->mesh.entries[ix].record_len, &f);
    return f;
}

/* The IP address is padded with zeros. */
static inline struct address core_known_address(const struct hs_core *c, uint32_t ix)
{
    const struct short_address *s = &c->addresses[ix];
    struct address a = {.port = s->port, .pport = s->pport, .cport = s->cport};

    memcpy(a.ip, s->ip_head, IP_HEAD_LEN);
    if (s->ip_head[IP_HEAD_LEN - 1] != '\0')
        memcpy(a.ip + IP_HEAD_LEN, c->ip_tails[ix].text, sizeof(struct ip_tail));
    return a;
}

static inline bool core_mesh_is_enabled(const struct hs_core *c)
{
    return c->opts.mesh_nodes != 0 && !c->conf.is_monitor;
}

/* The ban's remaining seconds to send to peers; 0 for a lifted ban. Rounding up would let
 * nodes extend each other's bans for as long as an older server gossips the forgotten node. */
static inline uint32_t core_ban_left_s(const struct hs_core *c, const struct blacklisted *b)
{
    return b->lifted_until != 0 ? 0 : (uint32_t)(later(b->until - c->now.mono.ms, 0) / 1000);
}

/* The number of random entries in a full gossip section, as in Redis and Valkey. */
static inline uint32_t core_gossip_entries(const struct hs_core *c)
{
    uint32_t percent = c->conf.gossip_percent != 0 ? c->conf.gossip_percent : HS_GOSSIP_PERCENT;

    return (uint32_t)later(c->nodes_n * percent / 100, GOSSIP_ENTRIES_MIN);
}

/* list_trust.c */
static inline bool core_list_is_complete(const struct hs_core *c)
{
    return c->now.mono.ms >= c->list.complete_at;
}

/* Whether the member is known only from nodes.conf, and so must not be gossiped to others. */
static inline bool core_is_withheld(const struct hs_core *c, uint32_t ix)
{
    return cold_of(c, ix)->standing == STANDING_SAVED && is_slotless(c);
}

static inline uint32_t core_list_flags(const struct hs_core *c)
{
    if (core_list_is_complete(c))
        return 0;
    return HS_MESH_NO_LIST | (c->list.reach == REACHES_FEW ? HS_MESH_MISSES_MOST : 0U);
}

static inline bool core_is_departing(const struct hs_core *c)
{
    return c->own.life == HS_LIFE_LEAVING || c->own.life == HS_LIFE_LEFT;
}

/* Whether the member's record has a reap time, after which every node removes a down member. */
static inline bool core_expires(const struct hs_core *c, uint32_t ix)
{
    return c->mesh.is_sparse && c->mesh.entries[ix].reap_after_ms != 0;
}

/* A node that expires is often started from an image, which may contain its nodes.conf. */
static inline bool core_may_have_clones(const struct hs_core *c)
{
    return c->conf.reap_after_ms != 0;
}

static inline bool is_join_attempt(const struct hs_core *c, uint32_t ix)
{
    return has_flag(c, ix, HS_NODE_HANDSHAKE) && past_of(c, ix)->meet == MEET_JOIN;
}

/* actions.c */
bool core_reply_when_saved(struct hs_core *c, uint64_t token); /* false: too many replies wait */
struct hs_action *core_act(struct hs_core *c, enum hs_action_type type);
void core_note_id(struct hs_core *c, enum hs_note what, const void *id, hs_ix other,
                  int64_t number);
struct hs_action *core_note(struct hs_core *c, enum hs_note what, hs_ix node, hs_ix other,
                            int64_t number);
void core_reply(struct hs_core *c, uint64_t token, enum hs_cmd_err err, int64_t number);

/* contacts.c */
void core_contact_drop(struct contacts *f, uint32_t i);
void core_contact_put(struct hs_core *c, const struct contact *contact);
struct contact core_contact_of(const struct hs_core *c, uint16_t ix);
void core_contact_add(struct hs_core *c, uint16_t ix, bool is_urgent);
void core_contacts_load(struct hs_core *c, const struct hs_topo *boot);
bool core_is_contact(const struct hs_core *c, const uint8_t *id);

/* False for a fleet member without a link or a past of its own. */
static inline bool core_has_own_details(const struct hs_core *c, uint32_t ix)
{
    return c->details[ix].cold != SHARED_PLACE || c->details[ix].past != SHARED_PLACE;
}

/* details.c */
void core_details_init(struct hs_core *c);
void core_details_share(struct hs_core *c, uint16_t ix);
void core_details_remove(struct hs_core *c, uint16_t ix);
void core_details_check(const struct hs_core *c);

/* ext.c */
void core_ext_build(struct hs_core *c);
uint32_t core_life_put(const struct hs_core *c, uint8_t *dst);
uint32_t core_ext_put(struct hs_core *c, enum ext_level level, bool valkey, uint8_t *dst,
                      uint16_t *count);
enum ext_level core_ext_level(const struct message *m);

/* gossip_cache.c */
struct place core_cache_take(const struct hs_core *c, uint32_t pos);
void core_cache_put(struct hs_core *c, uint32_t pos, const struct place *p);
void core_cache_encode(struct hs_core *c, uint16_t ix);
void core_cache_copy(const struct hs_core *c, uint8_t *dst, uint32_t pos, uint32_t n);
void core_cache_move(struct hs_core *c, uint16_t ix);
void core_cache_sync(struct hs_core *c, uint16_t ix);
void core_cache_wall(struct hs_core *c, int64_t ahead_ms);
void core_cache_add(struct hs_core *c, uint16_t ix);
void core_cache_remove(struct hs_core *c, uint16_t ix);
void core_cache_rename(struct hs_core *c, uint16_t ix);

/* gossip_sort.c */
void core_cache_sort(struct hs_core *c);

/* handshake.c */
int64_t core_handshake_timeout_ms(const struct hs_core *c);
uint16_t core_handshake_start(struct hs_core *c, const char *ip, uint16_t port, uint16_t cport,
                              uint16_t flags);
void core_handshake_give_up(struct hs_core *c, uint16_t ix);
bool core_handshake_failed_before(struct hs_core *c, const char *ip, uint16_t cport);

/* header.c */
bool core_waits_for_disk(const struct hs_core *c);
void core_hdr_build(struct hs_core *c);
void core_hdr_refresh(struct hs_core *c);
uint64_t core_epoch_to_send(struct hs_core *c);
uint8_t *core_msg_begin(struct hs_core *c, uint32_t len_max, uint8_t mflags);
struct hs_action *core_send(struct hs_core *c, struct hs_link l, uint32_t off, uint32_t len,
                            uint16_t type);
bool core_can_broadcast(const struct hs_core *c);
void core_name_put(const struct hs_core *c, uint8_t *frame, bool is_automatic_meet);

/* link_marks.c */
void core_marks_dialled(const struct hs_core *c, struct link *link, uint16_t ix);
void core_marks_heard(struct hs_core *c, struct link *link, const uint8_t *header, bool has_stamp);
bool core_folds_marks(const struct hs_core *c, const struct link *link);

/* link_up.c */
bool core_dial_is_current(const struct hs_core *c, struct hs_dial d);
bool core_link_up(struct hs_core *c, struct hs_link l, const struct hs_link_up *up);

/* links.c */
struct link *core_link(struct hs_core *c, struct hs_link l);
const uint8_t *core_link_last_sender(const struct hs_core *c, const struct link *link);
void core_link_set_last_sender(struct hs_core *c, struct hs_link l, const uint8_t *id);
void core_close(struct hs_core *c, struct hs_link l);
void core_outbound_lost(struct hs_core *c, uint16_t ix, int64_t reconnect_at);
void core_outbound_up(struct hs_core *c, struct hs_link l, uint16_t ix);
void core_link_down(struct hs_core *c, struct hs_link l);
void core_reconnect_now(struct hs_core *c, uint16_t ix);
void core_dial(struct hs_core *c, uint16_t ix);
bool core_queue_ping(struct hs_core *c, uint16_t ix, uint32_t max);
void core_link_bind(struct hs_core *c, struct hs_link l, uint16_t ix);
void core_link_bind_waiting(struct hs_core *c, uint16_t ix);
void core_close_outbound(struct hs_core *c, uint16_t ix, int64_t reconnect_at);
void core_outbound_transfer(struct hs_core *c, uint16_t from, uint16_t to);
void core_close_inbound(struct hs_core *c, uint16_t ix);
bool core_connect_due(struct hs_core *c, uint16_t ix);

/* members.c */
void core_member_add(struct hs_core *c, uint16_t ix);
void core_member_remove(struct hs_core *c, uint16_t ix);

/* node_address.c */
bool core_node_address_is(const struct hs_core *c, uint16_t ix, const char *ip, uint16_t port,
                          uint16_t pport, uint16_t cport);
void core_node_address(struct hs_core *c, uint16_t ix, const char *ip, uint16_t port,
                       uint16_t pport, uint16_t cport);

/* node_index.c */
uint64_t core_index_hash(const struct hs_core *c, const void *id);
uint16_t core_index_find(const struct hs_core *c, const void *id);
void core_index_find_all(const struct hs_core *c, const uint8_t *entries, uint32_t n,
                         uint16_t *found);
void core_index_add(struct hs_core *c, uint32_t pos);
void core_index_remove(struct hs_core *c, uint32_t pos);
void core_index_swap(struct hs_core *c, uint32_t a, uint32_t b);
void core_index_moved(struct hs_core *c, const uint16_t *to, uint32_t n);
uint32_t core_member_rank(const struct hs_core *c, uint16_t ix);

/* nodes.c */
void core_node_account(struct hs_core *c, uint16_t ix, int sign);
void core_node_peer(struct hs_core *c, uint16_t ix, enum peer peer);
void core_node_flags(struct hs_core *c, uint16_t ix, uint16_t set, uint16_t clear);
void core_node_refuse(struct hs_core *c, const struct hs_node_id *id, uint16_t sender);
void core_review_refusals(struct hs_core *c);
uint16_t core_node_add(struct hs_core *c, const struct hs_node_id *id, uint16_t flags);
void core_node_rename(struct hs_core *c, uint16_t ix, const uint8_t *id);
void core_node_set_master(struct hs_core *c, uint16_t ix, uint16_t master);
void core_node_become_master(struct hs_core *c, uint16_t ix);
void core_node_become_replica(struct hs_core *c, uint16_t ix);
void core_node_epoch(struct hs_core *c, uint16_t ix, uint64_t epoch);
uint64_t core_epoch_of_master(const struct hs_core *c, uint16_t ix);
void core_random_id(struct hs_core *c, struct hs_node_id *id);
const char *core_shard_of(const struct hs_core *c, uint32_t ix);
bool core_same_shard(const struct hs_core *c, uint16_t a, uint16_t b);
void core_set_shard(struct hs_core *c, uint16_t ix, const void *shard_id);
int64_t core_node_answered(struct hs_core *c, uint16_t ix);
void core_node_keys(struct hs_core *c, uint16_t ix, const struct hs_key_ids *keys);

/* removal.c */
void core_node_remove(struct hs_core *c, uint16_t ix);

/* slots.c */
void core_slot_set(struct hs_core *c, uint32_t slot, uint16_t ix);
void core_slots_clear(struct hs_core *c, uint16_t ix);
void core_slots_move(struct hs_core *c, uint16_t from, uint16_t to);
uint64_t core_slots_owned(const struct hs_core *c, uint16_t ix, uint32_t s);
void core_slots_bitmap(const struct hs_core *c, uint16_t ix, bool claimed_only, uint8_t *bitmap);
void core_set_migrating(struct hs_core *c, uint32_t slot, uint16_t ix);
void core_set_importing(struct hs_core *c, uint32_t slot, uint16_t ix);
void core_marks_follow(struct hs_core *c, uint16_t from, uint16_t to);
void core_close_slots(struct hs_core *c);

/* standing.c */
void core_set_standing(struct hs_core *c, uint16_t ix, enum standing standing);
void core_sync_withheld(struct hs_core *c);
uint32_t core_roll_put_questions(const struct hs_core *c, uint8_t *dst);
uint32_t core_roll_put_answers(struct hs_core *c, const struct hs_view *ping, uint8_t *dst);

/* timer_wheel.c */
void core_wheel_remove(struct hs_core *c, uint16_t ix);
uint16_t core_wheel_take(struct hs_core *c, uint32_t slot);
void core_wheel_set(struct hs_core *c, uint16_t ix, int64_t due);
void core_wheel_put_off(struct hs_core *c, uint16_t ix);
int64_t core_wheel_next(const struct hs_core *c, int64_t limit);

/* unknown_senders.c */
void core_stranger(struct hs_core *c, struct hs_link l, const struct message *m);
const char *core_stranger_ip(struct hs_core *c, const uint8_t *id);

#endif
