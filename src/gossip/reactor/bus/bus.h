/* bus.h - cluster bus links: frames in, frames out. This folder never calls clients/. */
#ifndef REACTOR_BUS_H
#define REACTOR_BUS_H

#include "conn/conn.h"

/* ---- bad_frames.c ---- */
/* Counts a dropped frame, and logs it once per peer and reason. `frame` has n readable bytes. */
void bad_frame_report(struct hs_reactor *r, const struct conn *c, const uint8_t *frame, size_t n,
                      enum hs_wire_err why, bool closes);

/* ---- tcp_window.c ---- */
/* Enlarges a link's TCP receive window, once. */
void window_widen(struct conn *c);
/* Enlarges that window when the first large frame arrives. */
void window_fit(struct conn *c, const struct hs_view *frame);

/* ---- read_pause.c ---- */
/* Call for each run that the link delivers. */
void read_pause_add(struct hs_reactor *r, struct conn *c);
/* Call once per iteration, after the reads. */
void read_pause_review(struct hs_reactor *r);
int64_t read_pause_idle_ms(const struct hs_reactor *r);

/* ---- link_up.c ---- */
/* A bus link is up: tells the owner and starts to receive. */
void conn_up(struct hs_reactor *r, struct conn *c);

/* ---- dial.c ---- */
void dial_start(struct hs_reactor *r, const struct hs_out_dial *out);
void dial_done(struct hs_reactor *r, struct conn *c, int res);
void dial_expire(struct hs_reactor *r);

/* ---- bus_input.c ---- */
/* Chooses the size and destination of the next receive, to avoid copies. A link's frames mostly
 * have the same length, so the size is a multiple of the last length. For frames larger than a
 * buffer, the length prefix is read first, and the rest goes directly into a slab block. */
struct recv_plan bus_recv_wanted(struct hs_reactor *r, struct conn *c);
/* Releases a frame's memory. */
void recv_frame_done(struct hs_reactor *r, struct hs_frame *frame);
void bus_process_input(struct hs_reactor *r, struct conn *c);

/* ---- slow_frames.c ---- */
void slow_frames_report(struct hs_reactor *r);
void slow_frames_expire(struct hs_reactor *r);

/* ---- backpressure.c ---- */
/* Account for pub/sub bytes that enter or leave a link's send queue. */
void backpressure_add(struct hs_reactor *r, struct conn *c, const struct hs_out_send *out);
void backpressure_remove(struct hs_reactor *r, struct conn *c, uint32_t bytes);
/* Checks whether the link's send has stalled. Call periodically and after each send. */
void backpressure_check(struct hs_reactor *r, struct conn *c);
/* Whether the link's send has stalled, or its backlog has lasted as long as such a stall. */
bool backpressure_is_slow(const struct hs_reactor *r, const struct conn *c);
void backpressure_end(struct hs_reactor *r, struct conn *c);

/* ---- zone_links.c ---- */
/* Call for each entry that is queued for another zone. */
void zone_links_add(struct hs_reactor *r, struct conn *c, const struct hs_out_send *out);
void zone_links_review(struct hs_reactor *r);

/* ---- send_queue.c ---- */
/* Returns NULL if the entry contains encoded frames instead of an outline. */
const struct hs_outline *send_outline(const struct hs_out_send *out);
void send_append(struct hs_reactor *r, struct conn *c, const struct hs_out_send *out);
/* Moves the entries for the next send to c->flight, and returns their bytes. */
uint64_t send_fill_flight(struct hs_reactor *r, struct conn *c);
/* Describes c->flight in up to IOV_MAX_N iovecs, and returns their number. */
uint32_t send_pieces(const struct hs_reactor *r, const struct conn *c, struct iovec *iov);
/* Returns up to `max` unsent bytes, in place or copied to `to`. Call send_advance() to consume
 * them. */
struct iovec send_gather(struct hs_reactor *r, struct conn *c, uint8_t *to, size_t max);
void send_advance(struct hs_reactor *r, struct conn *c, uint32_t sent);
/* Drops and counts the pub/sub that is not in flight. */
void send_drop_pubsub(struct hs_reactor *r, struct conn *c);
void send_drop_all(struct hs_reactor *r, struct conn *c);

/* ---- bus_output.c ---- */
void send_queue_entry(struct hs_reactor *r, const struct hs_out_send *out);
bool bus_is_over_limit(const struct hs_reactor *r, const struct conn *c);
/* Every SEND_LOOK_MS, closes the links that exceeded sendbuf_limit at two consecutive checks. */
void send_look(struct hs_reactor *r);
/* Drops the pub/sub of slow links, if other links need its chunks or queue nodes. */
void bus_shed(struct hs_reactor *r);
void bus_flush(struct hs_reactor *r, struct conn *c);

#endif
