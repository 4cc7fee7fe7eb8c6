/* core_event.h - the input of a step of the core (core.h), with one struct per kind.
 *
 * Threads: an event belongs to the core's thread.
 * Memory:  pointers are borrowed for the step.
 */
#ifndef HEARSAY_CORE_EVENT_H
#define HEARSAY_CORE_EVENT_H

#include "hearsay/dial.h"
#include "hearsay/wire.h"

struct hs_cmd;
struct hs_parsed;

/* A connection handle, assigned by the caller. The generation exposes stale handles. */
struct hs_link {
    uint32_t ix, gen;
};

/* Identifies a connection attempt. The event that reports the outcome carries it back. */
struct hs_dial {
    uint16_t node, gen;
};

struct hs_link_up {
    bool outbound;
    struct hs_dial dial;      /* outbound only */
    char peer_ip[HS_IP_LEN];  /* numeric text */
    char local_ip[HS_IP_LEN]; /* the address of the local socket */
};

enum hs_event_type {
    HS_EV_TICK,
    HS_EV_LINK_UP,
    HS_EV_LINK_DOWN,
    HS_EV_DIAL_FAILED,
    HS_EV_SECURING,
    HS_EV_RECEIVING,
    HS_EV_RECV,
    HS_EV_COMMAND,
    HS_EV_SAVED,
};

/* Time has passed; due at hs_core_next_tick() or later. */
struct hs_ev_tick {
    int64_t deaf_ms; /* the longest time that input may have waited unread */
};

struct hs_ev_link_up {
    struct hs_link link;
    const struct hs_link_up *up;
};

struct hs_ev_dial_failed {
    struct hs_dial dial;
    enum hs_dial_outcome outcome;
};

/* One frame that has passed hs_wire_check(). */
struct hs_ev_recv {
    struct hs_link link;
    const struct hs_view *msg;
    const struct hs_parsed *parsed; /* hs_prefilter_gossip() of msg, or NULL */
    uint32_t waited_ms;             /* how long the frame was queued */
    bool cannot_deliver;            /* of a run: the core must refetch these messages later */
    bool caller_stores;             /* of a run: the caller copies the frame on HS_ACT_STORE */
};

struct hs_event {
    enum hs_event_type type;
    union {
        struct hs_ev_tick tick;
        struct hs_ev_link_up link_up;
        struct hs_link link_down; /* everything that was queued on the link is lost */
        struct hs_ev_dial_failed dial_failed;
        struct hs_dial securing;  /* connected; HS_EV_LINK_UP follows the TLS handshake */
        struct hs_link receiving; /* more bytes of an incomplete frame have arrived */
        struct hs_ev_recv recv;
        const struct hs_cmd *cmd;
        uint64_t saved_seq; /* that save and all before it are durable */
    };
};

#endif
