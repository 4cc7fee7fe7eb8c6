/* tree_calls.h - the interface of the broadcast trees within the core.
 */
#ifndef HEARSAY_CORE_TREE_CALLS_H
#define HEARSAY_CORE_TREE_CALLS_H

#include "state.h"

/* tree_memory.c */
size_t core_tree_size(const struct hs_core_opts *opts);
size_t core_tree_streams_size(const struct hs_core_opts *opts);
struct tree *core_tree_init(void *mem, void *streams, const struct hs_core_opts *opts);
void core_tree_stop(struct hs_core *c);
void core_tree_check(const struct hs_core *c);

/* tree_peers.c */
void core_tree_link(struct hs_core *c, const struct neighbour *n);
void core_tree_relink(struct hs_core *c, uint16_t node);

/* tree_header.c */
void core_tree_join(struct hs_core *c);
void core_tree_put_header(const struct hs_core *c, uint8_t *header);
void core_tree_read_header(struct hs_core *c, struct link *link, const uint8_t *header);
bool core_tree_has_readers(const struct hs_core *c);

/* tree_streams.c */
void core_tree_member_leaves(struct hs_core *c, uint16_t node);
void core_tree_publisher_absent(struct hs_core *c, uint16_t node, bool has_returned);
bool core_tree_has_open_stream(const struct hs_core *c, uint16_t node);

/* tree_losses.c */
void core_tree_may_have_missed(struct hs_core *c, uint16_t publisher);

/* tree_witness.c */
void core_tree_cut_off(struct hs_core *c, bool is_cut_off);
void core_tree_stalled(struct hs_core *c, int64_t stall_ms);

/* tree_supply.c */
void core_tree_announce_active(struct hs_core *c);

/* tree_commands.c */
void core_tree_command(struct hs_core *c, const struct hs_cmd *cmd);

/* tree_batch.c */
void core_tree_publish(struct hs_core *c, const struct hs_cmd *cmd);
void core_tree_send_batch(struct hs_core *c);

/* tree_publish.c */
void core_tree_number(struct hs_core *c, uint8_t *frames, uint32_t n);
void core_tree_end_own(struct hs_core *c);
struct hs_topo_stream core_tree_open_stream(const struct hs_core *c);
void core_tree_restore(struct hs_core *c, const struct hs_topo_stream *saved);

/* recv_run.c */
void core_tree_receiving(struct hs_core *c, struct hs_link l);
void core_recv_run(struct hs_core *c, uint16_t sender, const struct hs_event *ev);
bool core_tree_is_duplicate(const struct hs_core *c, const struct hs_view *v);

/* recv_tree.c */
void core_tree_ignored(struct hs_core *c, const struct hs_view *v);
void core_recv_tree(struct hs_core *c, uint16_t sender, const struct hs_event *ev);

/* tree_asks.c */
void core_recv_ask(struct hs_core *c, uint16_t sender);

/* tree_send.c */
void core_tree_step_end(struct hs_core *c);
void core_tree_tick(struct hs_core *c);
int64_t core_tree_tick_at(const struct hs_core *c);

#endif
