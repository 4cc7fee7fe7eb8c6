/* clients.h - client connections: commands in, replies and pushes out. This folder never calls
 * bus/. */
#ifndef REACTOR_CLIENTS_H
#define REACTOR_CLIENTS_H

#include "conn/conn.h"

/* ---- client_input.c ---- */
bool client_open(struct hs_reactor *r, struct conn *c, enum hs_listen kind);
/* Runs the session on n new bytes, or resumes its buffered input if n is 0. */
void client_feed(struct hs_reactor *r, struct conn *c, const uint8_t *p, size_t n);
void client_process_input(struct hs_reactor *r, struct conn *c);

/* ---- client_end.c ---- */
/* Applies a cause of the client's end. A cause whose row has LIFE_CLOSING may free c. */
void client_end(struct hs_reactor *r, struct conn *c, enum end_cause cause);
/* Disconnects a client to free memory. Logs `why`, followed by the limit's name. */
void client_evict(struct hs_reactor *r, struct conn *c, const char *why);

/* ---- idle_clients.c ---- */
void client_expire(struct hs_reactor *r);

/* ---- requests.c ---- */
void client_queue_request(struct hs_reactor *r, struct conn *c, void *request);
/* Call once per iteration, after the sessions have run. */
void client_pass_requests(struct hs_reactor *r);
/* Passes a queued request at once. A command runs even if its client has gone. */
void client_pass_request(struct hs_reactor *r, struct conn *c);

/* ---- client_output.c ---- */
/* Makes one send. May free c. */
void client_flush(struct hs_reactor *r, struct conn *c);
/* Completes the send that has waited for room in the socket. */
void client_sent(struct hs_reactor *r, struct conn *c, uint32_t n);

/* ---- client_schedule.c ---- */
/* Schedules a send, if there is output and the socket may have room. */
void client_want_send(struct hs_reactor *r, struct conn *c, enum client_queue queue);
/* Moves deferred pushes to the output, unless they must still wait. */
void client_let_pushes_go(struct hs_reactor *r, struct conn *c);
/* Sends pushes ahead of a slow request's reply, if the protocol allows that. */
void client_let_pushes_overtake(struct hs_reactor *r, struct conn *c);
/* Call after a socket error. As in Redis, the commands that have arrived still run. */
void client_break(struct hs_reactor *r, struct conn *c);

/* ---- client_state.c ---- */
bool client_has_output(const struct conn *c);
bool client_awaits_exit(const struct conn *c);
bool client_is_left_to_exit(const struct conn *c);
/* Whether the client has enough pushes for an efficient send. */
bool client_has_portion(const struct client *cl);
/* Restarts the client's idle timer. */
void client_touch(struct hs_reactor *r, struct conn *c);
/* Call after a change of c->sending, c->life or the deferred pushes. */
void client_track_stall(struct hs_reactor *r, struct conn *c);
bool client_defers_pushes(const struct client *cl);
void client_closed(struct hs_reactor *r, struct conn *c);

/* ---- client_socket.c ---- */
/* Whether the socket has output that it would keep for minutes after a close. */
bool client_socket_is_stalled(const struct conn *c);
/* At a stop: makes room in the socket for the client's backlog, which then outlives the process. */
void client_socket_hand_over(struct hs_reactor *r, const struct conn *c);

/* ---- client_memory.c ---- */
bool client_memory_lacks_input(const struct hs_reactor *r);
/* Whether the owner's replies will free much memory. */
bool client_memory_awaits_owner(const struct hs_reactor *r);
/* Whether short commands have room, whatever long commands occupy. */
bool client_memory_takes_short_input(const struct hs_reactor *r);
bool client_memory_lacks_output(const struct hs_reactor *r);
/* Whether output has grown well beyond the limit. */
bool client_memory_is_overdrawn(const struct hs_reactor *r);
/* Shows this reactor's changes to the other reactors. */
void client_memory_report(struct hs_reactor *r);
/* Accounts for a request that goes to the owner (is_out) or returns. */
void client_memory_request(struct hs_reactor *r, void *request, bool is_out);

/* ---- read_throttle.c ---- */
/* Call once per iteration. */
void throttle_review(struct hs_reactor *r);
/* Call after the session has taken fed_n bytes, or has run. */
void throttle_account(struct hs_reactor *r, struct conn *c, size_t fed_n);
/* False if the rest of the client's command has to stay in its socket for now. */
bool throttle_admits(const struct hs_reactor *r, const struct conn *c);
struct recv_plan throttle_plan(const struct hs_reactor *r, struct conn *c);

/* ---- slow_clients.c ---- */
/* Whether the client's unsent output plus `more` bytes violates the limit. *since_ms tracks when
 * the soft limit was first exceeded. */
bool client_is_slow(const struct hs_reactor *r, const struct client *cl,
                    const struct net_limit *limit, int64_t *since_ms, size_t more);
/* While a client is stalled, call slow_clients_review() at least this often. */
int64_t slow_clients_interval_ms(const struct hs_reactor *r);
void slow_clients_review(struct hs_reactor *r);
/* Call at the end of each iteration. */
void slow_clients_time_pause(struct hs_reactor *r);

/* ---- dismissal.c ---- */
/* Whether a stopping node closes this client now. */
bool dismissal_is_due(const struct hs_reactor *r, const struct conn *c);
void dismissal_begin(struct hs_reactor *r);

/* ---- coalescing.c ---- */
/* Call when deliveries have started to fill QUEUE_PUSHES. */
void coalescing_begin(struct hs_reactor *r, uint32_t messages_n);
/* Counts a request that goes to the owner (is_out) or returns. False if it is no PUBLISH. */
bool coalescing_count(struct hs_reactor *r, void *request, bool is_out);
void coalescing_review(struct hs_reactor *r);

/* ---- deliveries.c ---- */
void deliveries_add(struct hs_reactor *r, const struct hs_out_deliver *out);
bool deliveries_may_run(const struct hs_reactor *r);
bool deliveries_are_pending(const struct hs_reactor *r);
/* Returns a delegated HS_OUT_REPLY that has become due. Otherwise `request` is NULL. */
struct hs_out_reply deliveries_run(struct hs_reactor *r);

#endif
