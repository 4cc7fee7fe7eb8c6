/* conn.h - what bus links and clients have in common. */
#ifndef REACTOR_CONN_H
#define REACTOR_CONN_H

#include "state.h"

struct recv_plan {
    uint8_t *to;  /* destination, or NULL to use a pooled buffer */
    uint32_t len; /* maximum bytes per read */
    bool once;    /* single-shot, because later bytes need another destination */
    bool large;   /* the link's frames are larger than a pooled buffer */
};

/* Whether c is a client past its TLS handshake. */
static inline bool conn_has_session(const struct conn *c)
{
    return c->kind == CONN_CLIENT && c->client != NULL;
}

/* Whether the connection is not yet bound to close without its output. */
static inline bool conn_is_live(const struct conn *c)
{
    return c->life < LIFE_DOOMED;
}

static inline bool conn_takes_input(const struct conn *c)
{
    return c->life < LIFE_DRAINING;
}

/* Whether the connection closes once its output is sent. */
static inline bool conn_drains(const struct conn *c)
{
    return c->life == LIFE_DRAINING || c->life == LIFE_SHUT;
}

static inline int conn_queues_served(const struct hs_reactor *r)
{
    return r->is_coalescing ? QUEUE_PUSHES : QUEUES_N;
}

/* ---- counters.c ---- */
/* Whether the rate limit allows a log line. If so, `more` gets a suffix with the number of
 * suppressed lines, or "". */
bool net_may_log(const struct hs_reactor *r, struct log_limit *t, char *more, size_t n);

/* ---- list.c ---- */
void list_init(struct list *l, enum link_kind kind);
void list_append(struct hs_reactor *r, struct list *l, struct conn *c);
void list_remove(struct hs_reactor *r, struct list *l, struct conn *c);
bool list_has(const struct conn *c, enum link_kind kind);
struct conn *list_first(struct hs_reactor *r, const struct list *l);
struct conn *list_next(struct hs_reactor *r, const struct list *l, const struct conn *c);

/* ---- conn.c ---- */
/* Allocates a connection for fd. Returns NULL if the table is full; the caller then keeps fd. */
struct conn *conn_open(struct hs_reactor *r, int fd, enum conn_kind kind);
struct conn *conn_find(struct hs_reactor *r, struct hs_conn_id id);
struct hs_conn_id conn_id(const struct hs_reactor *r, const struct conn *c);
/* Calls f for each connection. f may free its connection. */
void conn_for_each(struct hs_reactor *r, void (*f)(struct hs_reactor *, struct conn *));
/* Frees the connection's table entry. */
void conn_give_back(struct hs_reactor *r, struct conn *c);
/* Asserts that the state is `from`. Every transition leaves or enters SETUP_NONE. */
void conn_set_setup(struct conn *c, enum setup_state from, enum setup_state to);
/* Marks all I/O as finished. Call only when no completion can arrive any more. */
void conn_forget_io(struct conn *c);
void conn_set_run(struct hs_reactor *r, struct conn *c, enum run_state run);
bool conn_has_unread(const struct conn *c); /* whether the kernel has received bytes */
/* Puts a client into the queue, unless the client is in a more urgent queue. */
void conn_enqueue(struct hs_reactor *r, struct conn *c, enum client_queue queue);
uint32_t conn_queued_clients(const struct hs_reactor *r);
void conn_want_flush(struct hs_reactor *r, struct conn *c);
/* Like conn_want_flush(), but for a link's pub/sub, which may be delayed by several iterations. */
void conn_want_bulk(struct hs_reactor *r, struct conn *c);
/* Sets TCP_NODELAY and the keepalive options. */
void conn_tune(const struct hs_reactor *r, const struct conn *c);
void conn_address(int fd, bool peer, char *ip, size_t n, uint16_t *port);
/* Whether the table has room for another link or inbound link. */
bool conn_link_room(const struct hs_reactor *r);
bool conn_inbound_room(const struct hs_reactor *r);
/* Starts a send of n iovecs. May free c. */
void send_begin(struct hs_reactor *r, struct conn *c, struct scratch *s, uint32_t n);

/* ---- close.c ---- */
/* Starts closing a connection, which may be freed before this returns. For a client, `err` selects
 * END_FAULT, or END_SENT if it is 0. */
void conn_close(struct hs_reactor *r, struct conn *c, int err);
/* The same, if the errno does not show why a dial has failed. */
void conn_close_as(struct hs_reactor *r, struct conn *c, enum hs_dial_outcome outcome, int err);
/* Closes a link once its output is sent. */
void conn_drain_link(struct hs_reactor *r, struct conn *c);

/* ---- release.c ---- */
/* Ends the I/O of a connection that has just entered LIFE_CLOSING. May free c. */
void conn_release(struct hs_reactor *r, struct conn *c);
/* Frees a closing connection once it has no pending I/O. Call after each completion. */
void conn_settle(struct hs_reactor *r, struct conn *c);

/* ---- to_owner.c ---- */
/* Passes an entry to the owner. Never fails: if the `in` ring is full, the entry is queued. */
void to_owner(struct hs_reactor *r, const struct hs_in *in);
/* Whether to_owner_frame() may be called now. */
bool to_owner_has_room(struct hs_reactor *r);
void to_owner_frame(struct hs_reactor *r, struct hs_in *in);
void to_owner_flush(struct hs_reactor *r);
/* Returns a chunk reference to the owner. `control` is the flag from struct hs_out_send. */
void to_owner_chunk(struct hs_reactor *r, struct hs_chunk *chunk, const struct hs_outline *outline,
                    bool control);
void to_owner_dial_failed(struct hs_reactor *r, uint32_t dial, enum hs_dial_outcome outcome,
                          int err);

/* ---- receive.c ---- */
/* Whether links wait for the owner to return a receive buffer. */
bool recv_lacks_buffers(const struct hs_reactor *r);
bool recv_arm_due(struct hs_reactor *r);
/* Returns false if the back end has no room. The receive is then armed later. */
bool recv_begin(struct hs_reactor *r, struct conn *c);
void recv_stop(struct hs_reactor *r, struct conn *c);
/* Returns the next *n bytes of plaintext, or NULL if there are none. A TLS error closes c. */
const uint8_t *recv_plain(struct hs_reactor *r, struct conn *c, size_t *n);
void recv_plain_used(struct hs_reactor *r, struct conn *c, size_t n);
bool recv_has_plain(const struct conn *c);

/* ---- input_queue.c ---- */
struct buf_group *recv_group(struct hs_reactor *r, const struct conn *c);
/* Appends a buffer with `len` received bytes to the connection's input queue. */
void input_append(struct hs_reactor *r, struct conn *c, uint16_t buf, uint32_t len);
void input_discard(struct hs_reactor *r, struct conn *c);
/* Returns the next *n unprocessed bytes, still encrypted under TLS, or NULL if there are none. */
const uint8_t *input_peek(struct hs_reactor *r, const struct conn *c, size_t *n);
/* Consumes n of the bytes that input_peek() returned. */
void input_consume(struct hs_reactor *r, struct conn *c, size_t n);

#endif
