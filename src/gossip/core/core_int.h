/* core_int.h - the header of the core's top, which passes each event to the part that handles it.
 *
 * The layers below have a header each, and see only the layers below them
 * (docs/internals/architecture.md).
 */
#ifndef HEARSAY_CORE_INT_H
#define HEARSAY_CORE_INT_H

#include "cluster/calls.h"
#include "fleet/fleet_calls.h"

enum admission { ADMITTED, REFUSED_NAME, REFUSED_KIND, REFUSED_QUIETLY };

/* above.c */
const struct above *core_above(enum core_mode mode);

/* modes.c */
struct mode {
    void (*observe_delay)(struct hs_core *c, int64_t ms); /* an input has waited that long */
    /* Detects a stall of this process: the step comes long after the requested tick. */
    void (*notice_pause)(struct hs_core *c, int64_t late_ms);
    void (*tick)(struct hs_core *c);
    int64_t (*tick_at)(const struct hs_core *c);
    void (*end_step)(struct hs_core *c);
};

extern const struct mode core_modes[MODES];

static inline const struct mode *mode_of(const struct hs_core *c)
{
    return &core_modes[core_mode(c)];
}

/* cluster_name.c */
enum admission core_name_admits(struct hs_core *c, struct link *link, const struct message *m);

/* commands.c */
void core_conf_apply(struct hs_core *c);
void core_command(struct hs_core *c, const struct hs_cmd *cmd);

/* definitions.c */
void core_cmd_definitions(struct hs_core *c, const struct hs_cmd *cmd);
/* Whether the frame of a member was about definitions. */
bool core_recv_definitions(struct hs_core *c, const struct hs_event *ev);

/* memory.c */
bool core_carve(struct hs_core *c, const struct hs_core_opts *o);

/* dials.c */
void core_dial_connected(struct hs_core *c, uint16_t ix);
void core_dial_linked(struct hs_core *c, struct hs_link link, uint16_t ix);
void core_dial_ended(struct hs_core *c, const struct hs_ev_dial_failed *failure);

/* recv.c */
void core_recv(struct hs_core *c, const struct hs_event *ev);

/* recv_mesh.c */
void core_recv_mesh(struct hs_core *c, uint16_t sender, const struct hs_event *ev);
void core_recv_saved_record(struct hs_core *c, struct hs_item *item);
uint16_t core_recv_introduction(struct hs_core *c, const struct hs_event *ev);

/* reset.c */
void core_cmd_reset(struct hs_core *c, const struct hs_cmd *cmd);
void core_reset_step_end(struct hs_core *c);

/* saves.c */
void core_save(struct hs_core *c, bool is_command); /* at the end of a step */
void core_save_failed(struct hs_core *c);
void core_saved(struct hs_core *c, uint64_t seq);

/* tag_commands.c */
bool core_tags_apply(struct hs_core *c); /* sums the layers; returns whether the tags changed */
void core_cmd_file_tags(struct hs_core *c, const struct hs_tag_layers *files);
void core_cmd_tags(struct hs_core *c, const struct hs_cmd *cmd);
void core_cmd_services(struct hs_core *c, const struct hs_cmd *cmd);

#endif
