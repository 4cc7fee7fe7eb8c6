/* holder.h - the state of a holder, and what its files offer each other. */
#ifndef HEARSAY_LEASE_HOLDER_H
#define HEARSAY_LEASE_HOLDER_H

#include "lease_int.h"

enum {
    RENEWALS = 5,      /* per lease: three in a row may be lost */
    EXTEND_MS = 500,   /* between two extensions of the fence */
    DOUBT_MS = 600000, /* a server that runs this long has normally heard of a successor */
};

enum holder_phase {
    HOLDER_IDLE,
    HOLDER_DOUBTING, /* the master may have been replaced, so its next process will be fenced */
    HOLDER_ORPHANED, /* the file shows an open lease without a fence; waits for the server */
    HOLDER_OFFERING,
    HOLDER_HELD,
    HOLDER_LAPSED,
    HOLDER_DISARMING,
    HOLDER_RECOVERING, /* a fence is in force, and a grantor must name its term */
    HOLDER_PHASES,
};

_Static_assert(RENEWALS < (int)HS_LEASE_TICKETS_MAX, "a ticket expires before its slot is reused");

struct ticket {
    uint64_t number;
    int64_t asked_at;
    uint32_t granted; /* bit per grantor */
};

/* The newest reply of one grantor. */
struct contact {
    uint64_t ticket, stamp;
    int64_t refusing_at; /* since when it has answered REVOKED; NEVER if it grants */
    uint32_t missed_n;   /* renewals that others have granted since its last grant */
};

struct hs_lease_holder {
    struct hs_lease_holder_conf conf;
    enum holder_phase phase;
    int64_t now;
    struct hs_lease_actions *out; /* of the current step */

    bool has_server, is_stopping;
    struct hs_lease_server server;
    int64_t changed_at, report_at; /* the last change of `server`; the next report */
    struct advice advice;

    struct hs_lease_saved lease; /* in IDLE, `term` is the next term */
    uint64_t digest;             /* of the advice that the term follows */
    struct ticket tickets[HS_LEASE_TICKETS_MAX];
    uint64_t ticket, opened; /* the last that was issued; the last that opened the port */
    struct contact contacts[HS_LEASE_GRANTORS_MAX];
    uint32_t offers_n;
    uint32_t disarmed, objections; /* bit per grantor */
    int64_t restarted_at;          /* when the server last restarted */
    int64_t ask_at;                /* the next round of requests */
    int64_t offer_at;              /* the earliest next offer */
    int64_t open_until;
    int64_t fenced_until;  /* as renewals state it; a fence that lasts longer is overdue */
    int64_t extend_at;     /* the next extension of a closed fence */
    int64_t doubted_until; /* a term that ends earlier ends in DOUBTING */
    uint32_t lost_tag;     /* RECOVERING: the kernel's tag of the term */
    uint64_t run;          /* the server's last known process */
    struct hs_lease_saved displaced; /* of an unreleased master whose port another node has taken */
};

static inline bool is_idle(const struct hs_lease_holder *h)
{
    return hs_lease_holder_state(h) == HS_LEASE_IDLE;
}

static inline bool is_armed(const struct hs_lease_holder *h)
{
    return h->phase == HOLDER_HELD || h->phase == HOLDER_LAPSED;
}

static inline bool is_fenced(const struct hs_lease_holder *h)
{
    return is_armed(h) || hs_lease_holder_state(h) == HS_LEASE_DISARMING;
}

/* No order of this term can win an election any more (rule 10). */
static inline bool is_overdue(const struct hs_lease_holder *h)
{
    return is_fenced(h) && h->now >= h->fenced_until;
}

/* A new process accepts writes even if it was replaced, so any guard may keep it closed. */
static inline bool has_restarted(const struct hs_lease_holder *h)
{
    return h->restarted_at > h->open_until - h->lease.terms.reopen_ms && !h->server.has_no_slots;
}

static inline void doubt(struct hs_lease_holder *h)
{
    h->doubted_until = h->now + DOUBT_MS;
}

/* holder.c */
uint32_t lease_tag(const struct hs_lease_holder *h, uint64_t term);
struct hs_lease_action *lease_act(struct hs_lease_holder *h, enum hs_lease_action_type type);
void lease_send(struct hs_lease_holder *h, hs_ix grantor);
void lease_enter(struct hs_lease_holder *h, enum holder_phase phase, enum hs_lease_cause cause);
void lease_end_term(struct hs_lease_holder *h, enum hs_lease_cause cause);
void lease_disarm(struct hs_lease_holder *h, enum hs_lease_cause cause);
void lease_offer(struct hs_lease_holder *h, const struct hs_lease_terms *advised, uint64_t digest);
void lease_open_port(struct hs_lease_holder *h, const struct ticket *t);

/* holder_replies.c */
void lease_on_reply(struct hs_lease_holder *h, const struct hs_lease_reply *r);

/* holder_recovery.c */
void lease_on_process(struct hs_lease_holder *h, int64_t age_ms);
void lease_on_server(struct hs_lease_holder *h, const struct hs_lease_event *e);
void lease_on_restore(struct hs_lease_holder *h, const struct hs_lease_event *e);
void lease_on_rules(struct hs_lease_holder *h);

#endif
