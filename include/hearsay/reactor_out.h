/* reactor_out.h - the messages from the owner to a reactor (reactor.h), with one struct per kind.
 *
 * Threads: the owner writes a message into the `out` ring, and one reactor reads it.
 * Memory:  each chunk reference returns through the `chunks` ring, and an adopted descriptor and a
 *          copied frame belong to the reactor.
 */
#ifndef HEARSAY_REACTOR_OUT_H
#define HEARSAY_REACTOR_OUT_H

#include <stdbool.h>
#include <stdint.h>

struct hs_chunk;
struct hs_delegated_reply;
struct hs_delivery;
struct hs_frame;

/* A connection handle, with the layout of struct hs_link. ix is reactor * conns_max + table index.
 * gen changes whenever the table entry is reused. */
struct hs_conn_id {
    uint32_t ix, gen;
};

enum hs_listen { HS_LISTEN_BUS, HS_LISTEN_CLIENT, HS_LISTEN_CLIENT_TLS, HS_LISTEN_UNIX };

enum hs_out_kind {
    HS_OUT_SEND,
    HS_OUT_CLOSE,
    HS_OUT_DIAL,
    HS_OUT_REPLY,
    HS_OUT_ADOPT,
    HS_OUT_DELIVER,
    HS_OUT_COPY,
    HS_OUT_CHANGED, /* announces a new snapshot to hs_client_ops.changed() */
    HS_OUT_STOP,    /* flushes replies, closes all connections and ends hs_reactor_run() */
};

/* Sends whole frames on a link. */
struct hs_out_send {
    uint8_t kind;
    bool control : 1;       /* overtakes queued pub/sub on the same connection */
    bool crosses_zones : 1; /* the peer is in another zone */
    bool is_backlog : 1;    /* the peer is catching up, and the core paces the publishers */
    bool is_outlined : 1;   /* the chunk has a struct hs_outline of the frame, not its bytes */
    uint16_t messages;      /* of pub/sub inside; 0 for a run, whose loss the core repairs */
    uint32_t off, len;      /* the place in the chunk, and the bytes to send */
    struct hs_conn_id conn;
    struct hs_chunk *chunk;
};

/* Closes a link, and discards output that is not yet in flight. */
struct hs_out_close {
    uint8_t kind;
    struct hs_conn_id conn;
};

/* Connects to a peer. */
struct hs_out_dial {
    uint8_t kind;
    bool is_excluded; /* by bus-allow, so the attempt fails at once */
    uint16_t port;
    uint32_t id;     /* of the attempt, which HS_IN_UP or HS_IN_DIAL_FAILED repeats */
    uint32_t ip_off; /* of the NUL-terminated IP address in the chunk */
    struct hs_chunk *chunk;
};

/* Returns an answered HS_IN_REQUEST to its client. */
struct hs_out_reply {
    uint8_t kind;
    struct hs_conn_id conn;
    void *request;
};

/* Takes over an accepted socket. */
struct hs_out_adopt {
    uint8_t kind;
    int fd;
    enum hs_listen listener;
};

/* Delivers entries of the log (delivery.h), after any entries that the reactor has not finished. */
struct hs_out_deliver {
    uint8_t kind;
    bool wakes_owner; /* progress wakes the owner */
    uint32_t first, n;
    struct hs_delivery *log;
    const struct hs_delegated_reply *reply; /* or NULL */
};

/* Copies a part of a received frame into a chunk, and releases the frame. */
struct hs_out_copy {
    uint8_t kind;
    uint32_t frame_off, chunk_off, len;
    struct hs_frame *frame;
    struct hs_chunk *chunk;
};

/* Each struct begins with its enum hs_out_kind, because a separate field would add eight bytes. */
struct hs_out {
    union {
        uint8_t kind;
        struct hs_out_send send;
        struct hs_out_close close;
        struct hs_out_dial dial;
        struct hs_out_reply reply;
        struct hs_out_adopt adopt;
        struct hs_out_deliver deliver;
        struct hs_out_copy copy;
    };
};

_Static_assert(sizeof(struct hs_out) == 32, "half a cache line");

static inline bool hs_out_is_pubsub(const struct hs_out *out)
{
    return out->kind == HS_OUT_SEND && !out->send.control;
}

#endif
