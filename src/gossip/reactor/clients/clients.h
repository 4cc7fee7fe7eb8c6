/* clients.h - client connections: commands in, replies and pushes out. This folder never calls
 * bus/. */
#ifndef REACTOR_CLIENTS_H
#define REACTOR_CLIENTS_H

#include "conn/conn.h"

/* ---- client_input.c ---- */
/* Stops the receives of all clients, which are then armed again with new limits. */
void recv_stop_clients(struct hs_reactor *r);
bool client_open(struct hs_reactor *r, struct conn *c, enum hs_listen kind);
/* Runs the session on n new bytes, or resumes its buffered input if n is 0. */
void client_feed(struct hs_reactor *r, struct conn *c, const uint8_t *p, size_t n);
/* Buffers input in the session while the client waits for the owner. */
void client_keep(struct hs_reactor *r, struct conn *c, const uint8_t *p, size_t n);
void client_flush(struct hs_reactor *r, struct conn *c);
void client_expire(struct hs_reactor *r);
void client_process_input(struct hs_reactor *r, struct conn *c);

/* ---- client_state.c ---- */
bool client_has_output(const struct conn *c);
/* If the output buffer has overflowed, closes the client once the earlier output is sent or
 * stalls. */
void client_end_if_over(struct hs_reactor *r, struct conn *c);
/* Whether the client has unsent output. If so, puts the next bytes to send in client.fly. */
bool client_unsent(struct conn *c);
void client_sent(struct hs_reactor *r, struct conn *c, int res);
/* Restarts the client's idle timer. */
void client_touch(struct hs_reactor *r, struct conn *c);
/* Moves delayed push messages to the output buffer, unless a reply is still incomplete. */
void client_let_pushes_go(struct client *cl);
void client_closed(struct hs_reactor *r, struct conn *c);

/* ---- client_memory.c ---- */
/* Updates the accounting after a session has run. Both functions may evict any client. */
void client_memory_update(struct hs_reactor *r, struct client *cl, size_t fed_n);
void client_memory_enforce(struct hs_reactor *r);
/* Accounts for a request that goes to the owner (is_out) or returns. */
void client_memory_request(struct hs_reactor *r, void *request, bool is_out);
void client_memory_release(struct hs_reactor *r, const struct client *cl);
/* The memory of all reactors' clients, without the evicted clients. */
uint64_t client_memory_total(struct hs_reactor *r);
/* Disconnects a client to free memory. Logs `why`, followed by the limit's name. */
void client_memory_evict(struct hs_reactor *r, struct conn *c, const char *why);

/* ---- read_throttle.c ---- */
/* Call once per iteration. True if read throttling starts; pending receives must then stop. */
bool client_input_review(struct hs_reactor *r);
/* False if the rest of the client's command has to stay in its socket for now. */
bool client_input_admits(struct hs_reactor *r, struct conn *c);
/* The byte limit of the client's next receive, or 0 if reads are not throttled. */
uint32_t client_input_ration(struct hs_reactor *r, const struct conn *c);

/* ---- pushes.c ---- */
/* Queues an HS_OUT_DELIVER for deliver_some(). */
void deliver_later(struct hs_reactor *r, const struct hs_out *out);
/* Delivers queued messages in order, for up to `ns` nanoseconds. Returns true if it has stopped at
 * a full portion, which should be sent now. */
bool deliver_some(struct hs_reactor *r, int64_t ns);
/* Whether the client's unsent output plus `more` bytes violates the limit. *since_ms tracks when
 * the soft limit was first exceeded. */
bool client_is_slow(const struct hs_reactor *r, const struct client *cl,
                    const struct net_limit *limit, int64_t *since_ms, size_t more);
/* Enforces the soft limits periodically, so that they also apply without new output. */
void client_look(struct hs_reactor *r, struct conn *c);

#endif
