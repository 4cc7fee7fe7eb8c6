/* reactor_in.h - the messages from a reactor (reactor.h) to the owner, with one struct per kind.
 *
 * Threads: a reactor writes a message into its `in` ring, and the owner reads it.
 * Memory:  the owner frees `about` with hs_free(), and returns a frame through the `frames` ring.
 */
#ifndef HEARSAY_REACTOR_IN_H
#define HEARSAY_REACTOR_IN_H

#include "hearsay/dial.h"
#include "hearsay/prefilter.h"
#include "hearsay/reactor_out.h"
#include "hearsay/wire.h"

enum hs_in_kind {
    HS_IN_FRAME,
    HS_IN_UP,
    HS_IN_DOWN,
    HS_IN_DIAL_FAILED,
    HS_IN_SECURING,
    HS_IN_RECEIVING,
    HS_IN_REQUEST,
    HS_IN_ACCEPTED,
};

struct hs_conn_up {
    bool outbound;
    uint32_t dial; /* the ID from HS_OUT_DIAL */
    char peer_ip[HS_IP_LEN], local_ip[HS_IP_LEN];
};

struct hs_in_frame {
    struct hs_view view;
    struct hs_conn_id conn;
    struct hs_frame *memory;
    uint32_t received_ms; /* the low bits of the monotonic clock */
    struct hs_parsed parsed;
};

struct hs_in_up {
    struct hs_conn_id conn;
    struct hs_conn_up *about;
};

/* Sent once per HS_IN_UP, even after HS_OUT_CLOSE. */
struct hs_in_down {
    struct hs_conn_id conn;
    int err; /* a positive errno, or 0 for the peer's FIN */
};

/* Each dial yields this message or HS_IN_UP. */
struct hs_in_dial_failed {
    uint32_t id;
    enum hs_dial_outcome outcome;
    int err; /* a positive errno, which only words the outcome for people */
};

/* A client's request, which is opaque to the reactor. */
struct hs_in_request {
    struct hs_conn_id conn;
    void *ptr;
};

/* A new bus socket. The owner picks a reactor by the address, and sends HS_OUT_ADOPT. */
struct hs_in_accepted {
    int fd;
    enum hs_listen listener;
    struct hs_conn_up *about;
};

struct hs_in {
    uint8_t kind; /* enum hs_in_kind */
    union {
        struct hs_in_frame frame;
        struct hs_in_up up;
        struct hs_in_down down;
        struct hs_in_dial_failed dial_failed;
        uint32_t securing;           /* this dial has connected, and its TLS handshake begins */
        struct hs_conn_id receiving; /* more bytes of a slow, incomplete frame have arrived */
        struct hs_in_request request;
        struct hs_in_accepted accepted;
    };
};

_Static_assert(sizeof(struct hs_in) == 128, "two cache lines");

/* Every kind except HS_IN_FRAME ends within this many bytes. */
enum { HS_IN_SHORT_SIZE = 24 };
_Static_assert(offsetof(struct hs_in, up) + sizeof(struct hs_in_up) == HS_IN_SHORT_SIZE &&
                   sizeof(struct hs_in_request) == sizeof(struct hs_in_up) &&
                   sizeof(struct hs_in_accepted) == sizeof(struct hs_in_up),
               "the longest short kinds");

/* The memory that the receiver of this message must free, or NULL. */
static inline struct hs_conn_up *hs_in_about(const struct hs_in *in)
{
    return in->kind == HS_IN_UP         ? in->up.about
           : in->kind == HS_IN_ACCEPTED ? in->accepted.about
                                        : NULL;
}

#endif
