/* common.h - what a cluster node and a fleet member do alike with an event. */
#ifndef HEARSAY_CORE_COMMON_H
#define HEARSAY_CORE_COMMON_H

#include "overlay/overlay.h"

/* A protocol: the cluster's or the fleet's. core.c chooses one for the life of the core. */
struct protocol {
    const struct above *above;
    bool has_places; /* see hs_core_has_places() */
    void (*start)(struct hs_core *c, const struct hs_topo *boot);
    void (*step)(struct hs_core *c, const struct hs_event *ev);
    int64_t (*tick_at)(const struct hs_core *c);
    /* The rest fills in a snapshot. `place` maps a node's index in the core to its index in t. */
    void (*show_node)(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n);
    /* The accusers are indices of the core. Examines at most *looks report stamps. */
    void (*show_reports)(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n,
                         uint32_t *looks);
    void (*show_totals)(const struct hs_core *c, struct hs_now now, const uint16_t *place,
                        struct hs_topo *t);
    /* Adds the other nodes of nodes.conf. NULL if that file has the whole table. */
    void (*show_contacts)(const struct hs_core *c, struct hs_topo *t);
    uint32_t (*accusers)(const struct hs_core *c, uint16_t ix, struct hs_now now,
                         struct hs_accuser *out, uint32_t max);
    bool (*is_unstable)(const struct hs_core *c, uint16_t ix);
    void (*check)(const struct hs_core *c);
};

enum admission { ADMITTED, REFUSED_NAME, REFUSED_KIND, REFUSED_QUIETLY };

/* Where an item of a mesh frame has come from. */
struct source {
    const struct link *link;
    struct neighbour *neighbour; /* or NULL */
    uint64_t members;            /* hash of the sender's member list */
    uint16_t ix;
    const struct hs_item *status; /* the status item after the current member item, or NULL */
};

typedef void item_reader(struct hs_core *c, struct source from, struct hs_item *item);
typedef void record_reader(struct hs_core *c, struct source from, uint16_t ix, struct hs_item *item,
                           const struct hs_record_fields *fields);

static inline bool core_has_ability(const struct message *m, uint8_t bit)
{
    return (hs_wire_marks(m->view->frame).abilities & bit) != 0;
}

/* bans.c */
void core_forget_heard(struct hs_core *c, uint16_t sender, const uint8_t *id, uint64_t ttl_s);
bool core_tombstone_covers(uint64_t version, bool has_failed, uint64_t tombstone);
bool core_is_forgotten(struct hs_core *c, struct neighbour *from, const struct hs_item *item,
                       const struct hs_item *status);

/* commands.c */
void core_conf_apply(struct hs_core *c);
bool core_conf_take(struct hs_core *c, const struct hs_core_conf *conf);
void core_conf_changed(struct hs_core *c, bool had_ip);
enum hs_cmd_err core_check_meet(const struct hs_core *c, const struct hs_cmd_meet *meet);
void core_common_command(struct hs_core *c, const struct hs_cmd *cmd);

/* definitions.c */
void core_cmd_definitions(struct hs_core *c, const struct hs_cmd *cmd);
/* Whether the frame of a member was about definitions. */
bool core_recv_definitions(struct hs_core *c, const struct hs_event *ev);

/* dials.c */
bool core_is_only_busy(const struct hs_core *c, enum hs_dial_outcome outcome, uint16_t ix);
void core_withdraw_request(struct hs_core *c, uint16_t ix);

/* frames.c */
uint64_t core_read_epoch(const uint8_t *p);
struct message core_read_header(const struct hs_view *v);
void core_drop_link(struct hs_core *c, struct hs_link l);
bool core_open_frame(struct hs_core *c, const struct hs_event *ev, struct message *m);
bool core_has_wrong_id(struct hs_core *c, const struct link *link, const struct message *m);
uint16_t core_sender_of(struct hs_core *c, struct hs_link l, const struct message *m);
bool core_tells_name(const struct message *m);
void core_admit(struct hs_core *c, struct link *link, const struct message *m,
                enum admission admission);
bool core_is_banned(const struct hs_core *c, const struct message *m);
bool core_recv_overlay(struct hs_core *c, uint16_t ix, const struct hs_event *ev);
void core_mark_header(const struct hs_core *c, uint8_t *header);

/* items.c */
void core_heard_of_us(struct hs_core *c, struct source from, uint64_t version, bool is_accused);
/* Returns NIL16 if the table is full. */
uint16_t core_add_recorded_member(struct hs_core *c, struct source from,
                                  const struct hs_item *item);
void core_mark_alive(struct hs_core *c, struct source from, uint16_t ix, struct hs_item *item);
void core_take_process(struct hs_core *c, uint16_t ix, uint32_t process);
void core_merge_member(struct hs_core *c, struct source from, uint16_t ix, struct hs_item *item,
                       record_reader *read);
bool core_status_is_current(struct hs_core *c, struct source from, uint16_t ix,
                            const struct hs_item *item);
void core_backdate_status(struct hs_core *c, uint16_t ix, const struct hs_item *item);
uint32_t core_read_summary(struct hs_core *c, struct source from, const uint8_t *buckets);
void core_compare_hash(struct hs_core *c, struct neighbour *n, const uint8_t *frame,
                       int64_t pause_ms);
bool core_has_valid_version(const struct hs_item *item);
void core_read_items(struct hs_core *c, uint16_t sender, const struct hs_event *ev,
                     item_reader *read);

/* moves.c */
bool core_has_bus_at(const struct hs_core *c, uint16_t ix, const struct address *a);
void core_address_set(struct hs_core *c, uint16_t ix, const struct address *a);
void core_address_move(struct hs_core *c, uint16_t ix, const struct address *a);

/* reset.c */
void core_reset_members(struct hs_core *c, const struct hs_cmd_reset *cmd);
void core_reset_self(struct hs_core *c, const struct hs_cmd_reset *cmd, uint64_t token);

/* saves.c */
void core_save(struct hs_core *c, bool is_command); /* at the end of a step */
void core_save_failed(struct hs_core *c);
bool core_saved(struct hs_core *c, uint64_t seq);

/* start.c */
void core_load_node(struct hs_core *c, const struct hs_topo_node *from);
void core_load_self(struct hs_core *c, const struct hs_topo *boot);

/* tag_commands.c */
bool core_tags_apply(struct hs_core *c); /* sums the layers; returns whether the tags changed */
void core_cmd_file_tags(struct hs_core *c, const struct hs_tag_layers *files);
void core_cmd_tags(struct hs_core *c, const struct hs_cmd *cmd);
void core_cmd_services(struct hs_core *c, const struct hs_cmd *cmd);

#endif
