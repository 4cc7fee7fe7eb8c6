/* lease.h - the lease that keeps a master's client port open, as pure state machines.
 *
 * The holder runs in the agent on the master's host. Grantors run in the guards, and in the agents
 * on the replicas' hosts, which are called witnesses. A majority of the guards grants the lease,
 * and so do all witnesses together. A revoker, in a guard, needs a majority of the guards and one
 * witness. See docs/internals/lease.md.
 *
 * Pure: no clock, no entropy, no allocation, no I/O.
 * Threads: the caller serializes all calls on one object.
 * Errors:  messages may be lost, delayed, duplicated or reordered. The caller authenticates them,
 *          and checks that counts and enums are in range.
 */
#ifndef HEARSAY_LEASE_H
#define HEARSAY_LEASE_H

#include "hearsay/base.h"
#include "hearsay/wire.h"

enum {
    HS_LEASE_GUARDS_MAX = 17,
    HS_LEASE_WITNESSES_MAX = 4, /* the agents of further replicas are not asked */
    HS_LEASE_GRANTORS_MAX = HS_LEASE_GUARDS_MAX + HS_LEASE_WITNESSES_MAX,
    HS_LEASE_ACTIONS_MAX = HS_LEASE_GRANTORS_MAX + 8,
    HS_LEASE_TICKETS_MAX = 8, /* unexpired tickets of one holder */
    HS_LEASE_MS_MAX = 10000,
    HS_LEASE_TAG_BITS = 28, /* width of term_tag */
};

/* ---- messages ---- */

/* Who grants a lease, and for how long. A holder changes these terms only by ending the lease. */
struct hs_lease_terms {
    uint32_t lease_ms;
    uint32_t reopen_ms; /* without an agent, the kernel opens the port after this time */
    uint32_t guards_n, witnesses_n;
    struct hs_node_id grantors[HS_LEASE_GRANTORS_MAX]; /* the guards, then the witnesses */
};

/* Returns the index of the guard or witness `id` in t->grantors, or HS_NIL. */
hs_ix hs_lease_position(const struct hs_lease_terms *t, const struct hs_node_id *id,
                        bool is_witness);

enum hs_lease_verb {
    HS_LEASE_REPORT,  /* agent to every guard: the state of one local server */
    HS_LEASE_OFFER,   /* holder to grantor: would you grant this lease? */
    HS_LEASE_RENEW,   /* holder to grantor: the fence is in force; grant the lease */
    HS_LEASE_DISARM,  /* holder to grantor: never rely on this term again */
    HS_LEASE_REVOKE,  /* guard to grantor: promise to grant nothing more in this term */
    HS_LEASE_RELEASE, /* guard to grantor: the promise made for REVOKE is no longer needed */
    HS_LEASE_VERBS,
};

enum hs_lease_role { HS_LEASE_ROLE_UNKNOWN, HS_LEASE_MASTER, HS_LEASE_REPLICA, HS_LEASE_ROLES };

enum hs_lease_process {
    HS_LEASE_RUNNING, /* the process is running, or its state is unknown */
    HS_LEASE_EXITING, /* the server runs no more commands, but still has data in flight */
    HS_LEASE_EXITED,  /* the server has exited, and the replicas' hosts have all that it sent */
    HS_LEASE_PROCESSES,
};

enum hs_lease_fence {
    HS_LEASE_FENCE_NO,     /* agent-fence no */
    HS_LEASE_FENCE_BROKEN, /* hs_lease_flaw says why */
    HS_LEASE_FENCE_READY,  /* the rules were verified */
    HS_LEASE_FENCES,
};

/* Why a fence is broken. The numbers are part of the protocol. */
enum hs_lease_flaw {
    HS_LEASE_FLAW_NONE,      /* also for a reason that this release does not know */
    HS_LEASE_FLAW_RULES,     /* the nftables table is missing or changed */
    HS_LEASE_FLAW_DISK,      /* the terms, or a promise, cannot be saved */
    HS_LEASE_FLAW_ELSEWHERE, /* the server's sockets are in another network namespace */
    HS_LEASE_FLAW_UNLOCATED, /* the namespace of the server's sockets is unknown */
    HS_LEASE_FLAW_REPLICA,   /* a replica's connection cannot be told from those of clients */
    HS_LEASE_FLAW_TERMS,     /* a restarted agent has found a fence, but not its terms */
    HS_LEASE_FLAW_MPTCP,     /* the server listens with Multipath TCP */
    HS_LEASE_FLAW_LOGIN,     /* the server refuses the agent */
    HS_LEASE_FLAWS,
};

/* Describes the flaw of the master's agent and its remedy, without a final period. */
const char *hs_lease_flaw_text(enum hs_lease_flaw f);

/* What an agent knows about a local server. */
struct hs_lease_server {
    enum hs_lease_role role; /* the last role that the server itself reported */
    enum hs_lease_process process;
    uint64_t run; /* hs_hash() of the run_id that `process` is about; 0: unknown */
    enum hs_lease_fence fence;
    bool has_unix_socket; /* the fence does not block Unix socket clients */
    enum hs_lease_flaw flaw;
    bool has_no_slots; /* for the holder only; not part of a report */
};

/* Fields that a verb does not use are zero, so a codec may carry all of them for every verb. */
struct hs_lease_request {
    enum hs_lease_verb verb;
    bool is_for_witness; /* for the receiver's agent; otherwise for its guard */
    struct hs_node_id from, server;
    uint64_t term; /* REPORT: all lower terms have ended */
    /* The holder's ticket, or the revoker's attempt. REPORT: for how many ms a fence is overdue. */
    uint64_t number;
    uint64_t stamp;     /* RENEW: the last reply's stamp; REVOKE, RELEASE: the guard's run ID */
    uint32_t fenced_ms; /* RENEW: the fence stays in force at least this long */
    bool has_restarted; /* DISARM: the server is a new process, which may have been replaced */
    struct hs_lease_terms terms;  /* OFFER, RENEW, DISARM */
    struct hs_lease_server state; /* REPORT */
    bool is_leaving;              /* REPORT: the agent is stopping */
};

enum hs_lease_word {
    HS_LEASE_YES,
    HS_LEASE_NO,
    HS_LEASE_WAIT,    /* ask again: too early, not saved yet, or the stamp is too old */
    HS_LEASE_REVOKED, /* the grantor has promised to grant nothing in this term */
    HS_LEASE_WORDS,
};

/* A reply names its request, so the caller need not match them. */
struct hs_lease_reply {
    enum hs_lease_verb verb;
    bool is_from_witness;
    struct hs_node_id from, server;
    uint64_t term; /* the request's term; in a NO to OFFER, the grantor's higher term */
    uint64_t number;
    enum hs_lease_word word;
    uint64_t stamp;              /* the grantor's clock */
    bool is_leaving;             /* the grantor is stopping or paused, so end the lease */
    struct hs_lease_terms terms; /* in a YES to REPORT: the proposed terms; lease_ms is 0 */
    uint16_t source_port;        /* local port of the guard's connection to the server, or 0 */
    bool is_cut_off;             /* witness's REVOKE reply: no recent contact with most masters */
    bool is_unreplaced;          /* guard's reply about an overdue fence: no replica was promoted */
};

/* ---- the holder: one for each local server, in any role and with or without a fence ----
 *
 * The kernel must implement this rule for the server's client ports. While the fence is in force
 * (EXTEND, until its timeout or LIFT), clients pass only if the ticket named by the last OPEN has
 * not expired. A ticket's timeout starts at TICKET, never at OPEN, so a late OPEN opens nothing. */

/* What users see of a holder's phase. */
enum hs_lease_state {
    HS_LEASE_IDLE,      /* no fence */
    HS_LEASE_OFFERING,  /* no fence yet; the grantors are asked */
    HS_LEASE_HELD,      /* fence in force, port open */
    HS_LEASE_LAPSED,    /* fence in force, port closed */
    HS_LEASE_DISARMING, /* fence in force until the grantors agree to end the lease */
    HS_LEASE_STATES,
};

struct hs_lease_holder_conf {
    struct hs_node_id self;
    uint32_t lease_ms;
    uint64_t first_term; /* Unix ms, so that terms grow across restarts */
};

/* What the agent's next process needs in order to disarm a fence that this one leaves behind. */
struct hs_lease_saved {
    struct hs_node_id server;
    uint64_t term;
    struct hs_lease_terms terms;
    bool is_open;   /* the lease may still be active, or the master may have been replaced */
    bool is_fenced; /* the lease may not have ended; a file of 1.3 or older lacks this mark */
};

enum hs_lease_event_type {
    HS_LEASE_EV_TICK,
    HS_LEASE_EV_SERVER,  /* id, server, age_ms: sent whenever `id` or `server` changes */
    HS_LEASE_EV_REPLY,   /* reply */
    HS_LEASE_EV_RESTORE, /* left_ms, saved (NULL if lost): first event if a fence is in force */
    HS_LEASE_EV_ORPHAN,  /* saved: first event if the saved lease is open but has no fence */
    HS_LEASE_EV_PROCESS, /* age_ms: the port has a listener that this holder has not seen yet */
    HS_LEASE_EV_RULES,   /* the rules were reinstalled, so the kernel may have any state */
    HS_LEASE_EV_STOP,    /* end the lease permanently; done when the state is HS_LEASE_IDLE */
};

struct hs_lease_event {
    enum hs_lease_event_type type;
    const struct hs_node_id *id;
    const struct hs_lease_server *server;
    const struct hs_lease_reply *reply;
    const struct hs_lease_saved *saved;
    uint32_t left_ms;
    int64_t age_ms;    /* age of the server's process; 0: unknown */
    uint32_t term_tag; /* RESTORE: the last EXTEND's tag, read from the kernel; 0: unknown */
};

/* Why the holder changed its state. */
enum hs_lease_cause {
    HS_LEASE_CAUSE_ADVISED,   /* a majority of the guards asked for a lease */
    HS_LEASE_CAUSE_GRANTED,   /* the grantors agreed to the lease, or to ending it */
    HS_LEASE_CAUSE_UNGRANTED, /* too few grantors agreed in time */
    HS_LEASE_CAUSE_UNADVISED, /* the guards want other terms or none, or do not answer */
    HS_LEASE_CAUSE_GRANTOR,   /* a grantor is stopping, is paused, or keeps refusing */
    HS_LEASE_CAUSE_SILENT,    /* a witness or most guards were silent for a lease period */
    HS_LEASE_CAUSE_DEMOTED,   /* the server is a replica, or another node */
    HS_LEASE_CAUSE_BROKEN,    /* the fence is not ready */
    HS_LEASE_CAUSE_STOP,
    HS_LEASE_CAUSE_RESTORED,
    HS_LEASE_CAUSE_UNREPLACED, /* a guard has confirmed that no replica was promoted */
    HS_LEASE_CAUSE_DISABLED,   /* agent-fence no */
    HS_LEASE_CAUSE_RESTARTED,  /* the server has a new process, and may have been replaced */
    HS_LEASE_CAUSES,
};

/* Perform actions in order. If SAVE, TICKET, OPEN or EXTEND fails, drop the remaining actions and
 * report HS_LEASE_FENCE_BROKEN at once. Consecutive kernel actions may share a transaction. */
enum hs_lease_action_type {
    HS_LEASE_ACT_REPORT, /* send hs_lease_holder_request() to every guard */
    HS_LEASE_ACT_SEND,   /* grantor: send it hs_lease_holder_request() */
    HS_LEASE_ACT_SAVE,   /* write hs_lease_holder_saved() */
    HS_LEASE_ACT_TICKET, /* ticket, ms: create a ticket that expires in ms */
    HS_LEASE_ACT_OPEN,   /* ticket: clients pass while this ticket lasts */
    HS_LEASE_ACT_EXTEND, /* ms: the fence is in force for ms from now */
    HS_LEASE_ACT_LIFT,   /* the fence is no longer in force; it may have timed out already */
    HS_LEASE_ACT_NOTE,   /* from, to, cause: the state changed */
};

struct hs_lease_action {
    enum hs_lease_action_type type;
    struct hs_node_id grantor;
    uint32_t grantor_ix; /* index into hs_lease_terms.grantors */
    uint64_t ticket;     /* 1, 2, 3, ...: delete an earlier process's tickets before the first */
    uint32_t ms;
    uint32_t term_tag; /* EXTEND, LIFT: names the term, for the agent's next process */
    enum hs_lease_state from, to;
    enum hs_lease_cause cause;
};

struct hs_lease_actions {
    struct hs_lease_action v[HS_LEASE_ACTIONS_MAX];
    uint32_t n;
};

struct hs_lease_holder;
size_t hs_lease_holder_size(void);
/* Builds a holder in hs_lease_holder_size() bytes, aligned as by hs_alloc(). */
struct hs_lease_holder *hs_lease_holder_init(void *memory, const struct hs_lease_holder_conf *conf,
                                             hs_mono now);
/* Empties `out` first. Read `now` before the step, and perform the actions before the next. */
void hs_lease_holder_step(struct hs_lease_holder *h, const struct hs_lease_event *e, hs_mono now,
                          struct hs_lease_actions *out);
hs_mono hs_lease_holder_due(const struct hs_lease_holder *h); /* the next TICK */
/* The message of a REPORT or SEND action of the last step. */
void hs_lease_holder_request(const struct hs_lease_holder *h, const struct hs_lease_action *a,
                             struct hs_lease_request *out);
const struct hs_lease_saved *hs_lease_holder_saved(const struct hs_lease_holder *h);
enum hs_lease_state hs_lease_holder_state(const struct hs_lease_holder *h);
/* As of the last step: the fence is in force, and no ticket holds the port open. */
bool hs_lease_holder_is_closed(const struct hs_lease_holder *h);
/* The earliest time at which a held lease lets the port close, or 0 in any other state. */
hs_mono hs_lease_holder_closes_at(const struct hs_lease_holder *h);
/* As of the last step: the master may have been replaced, so its next process will be fenced. */
bool hs_lease_holder_is_in_doubt(const struct hs_lease_holder *h);
const char *hs_lease_state_name(enum hs_lease_state s); /* "idle", "offering", "held", ... */
const char *hs_lease_cause_text(enum hs_lease_cause c); /* a clause for the log */

/* ---- the grantor: one in each agent, as its witness, and one inside each hs_guard ---- */

struct hs_lease_grantor;
/* The grantor refuses requests about more than masters_max masters. */
size_t hs_lease_grantor_size(uint32_t masters_max);
/* `memory` must be zeroed and aligned as by hs_alloc(). `seed` must differ for each process. */
struct hs_lease_grantor *hs_lease_grantor_init(void *memory, uint32_t masters_max, uint64_t seed,
                                               hs_mono now);
/* Answers a request; check hs_lease_grantor_unsaved() afterwards. A REPORT gets NO; if its term is
 * 0, the reply carries the last renewed term number and lease terms. */
void hs_lease_grantor_ask(struct hs_lease_grantor *g, const struct hs_node_id *self,
                          const struct hs_lease_request *q, hs_mono now,
                          struct hs_lease_reply *out);
/* Before a clean stop: replies ask the holders to disarm from now on. */
void hs_lease_grantor_leave(struct hs_lease_grantor *g);
/* Whether a holder heard from within the last lease period still depends on this grantor. */
bool hs_lease_grantor_is_needed(const struct hs_lease_grantor *g, hs_mono now);

/* A promise not to renew a lease. REVOKE is answered with WAIT until the promise is on disk. */
struct hs_lease_promise {
    struct hs_node_id server;
    uint64_t term;
    uint32_t ms; /* how long the promise lasts after a restart */
};

enum { HS_LEASE_PROMISES_MAX = 64 }; /* further revocations are refused */

/* 0 if the disk is up to date. Otherwise a version: write hs_lease_grantor_promises(), fsync, and
 * pass the version to hs_lease_grantor_saved(). */
uint64_t hs_lease_grantor_unsaved(const struct hs_lease_grantor *g);
uint32_t hs_lease_grantor_promises(const struct hs_lease_grantor *g,
                                   struct hs_lease_promise out[HS_LEASE_PROMISES_MAX]);
void hs_lease_grantor_saved(struct hs_lease_grantor *g, uint64_t version);
/* Restores a saved promise. Call for each promise on disk, before the first request. */
void hs_lease_grantor_restore(struct hs_lease_grantor *g, const struct hs_lease_promise *p,
                              hs_mono now);

/* ---- the revoker: one in a guard for each expired lease ---- */

/* What a grantor knows about an armed lease. The pointers last until its next request. */
struct hs_lease_armed {
    const struct hs_node_id *server;
    const struct hs_lease_terms *terms;
    uint64_t term;
    int64_t heard_at, expires_at; /* time of the last renewal; earliest time to revoke */
    int64_t fenced_until;         /* the kernel does not reopen the port earlier */
};

uint32_t hs_lease_grantor_n(const struct hs_lease_grantor *g); /* indexes in use are below this */
hs_ix hs_lease_grantor_find(const struct hs_lease_grantor *g, const struct hs_node_id *server);
/* False if no lease is armed at that index, which may be HS_NIL. */
bool hs_lease_grantor_armed(const struct hs_lease_grantor *g, hs_ix ix, struct hs_lease_armed *out);
/* Handles a REPORT: the server's terms below this number have ended. */
void hs_lease_grantor_report(struct hs_lease_grantor *g, const struct hs_node_id *server,
                             uint64_t term);

enum hs_lease_revoker_state {
    HS_LEASE_REVOKER_DONE,
    HS_LEASE_REVOKER_ASKING,
    HS_LEASE_REVOKER_REVOKED,   /* the master's port stays closed, so a failover may start */
    HS_LEASE_REVOKER_ORDERED,   /* a failover may succeed, so the lease must stay revoked */
    HS_LEASE_REVOKER_RELEASING, /* no failover will happen; the revocation is being undone */
};

struct hs_lease_revoker {
    enum hs_lease_revoker_state state;
    struct hs_node_id server;
    struct hs_lease_terms terms;
    uint64_t term, run, attempt;
    int64_t order_until, fenced_until;
    int64_t entered_at, due_at;
    uint32_t agreed, refused, cut_off; /* bit per grantor */
};

/* `r` is zeroed, or holds the previous attempt for this master. `run` names this process, and
 * `attempt` grows with each call. After a failover, the servers need `protect_ms` until the old
 * master refuses writes by itself. False if the fence may end sooner, or if `r` is still busy. */
bool hs_lease_revoker_start(struct hs_lease_revoker *r, const struct hs_lease_armed *lease,
                            uint64_t run, uint64_t attempt, int64_t protect_ms, hs_mono now);
/* Returns a bit for each grantor that must be sent hs_lease_revoker_request() now. */
uint32_t hs_lease_revoker_step(struct hs_lease_revoker *r, hs_mono now);
void hs_lease_revoker_request(const struct hs_lease_revoker *r, const struct hs_node_id *self,
                              bool is_for_witness, struct hs_lease_request *out);
void hs_lease_revoker_reply(struct hs_lease_revoker *r, const struct hs_lease_reply *reply,
                            hs_mono now);
/* Whether this agent is a witness whose last reply says that its replica would lose an election. */
bool hs_lease_revoker_is_cut_off(const struct hs_lease_revoker *r, const struct hs_node_id *agent);
bool hs_lease_revoker_may_order(const struct hs_lease_revoker *r, hs_mono now);
void hs_lease_revoker_order(struct hs_lease_revoker *r, hs_mono now);
/* Reports that the failover command has had no effect, and never will. */
void hs_lease_revoker_void(struct hs_lease_revoker *r, hs_mono now);
/* Undoes the revocation, unless a failover command that was already sent relies on it. */
void hs_lease_revoker_cancel(struct hs_lease_revoker *r, hs_mono now);

/* ---- for status displays: whether a guard can rely on a master's lease ---- */

enum hs_lease_cover {
    HS_LEASE_COVER_LEASED,
    HS_LEASE_COVER_NO_AGENT,
    HS_LEASE_COVER_NO_FENCE,
    HS_LEASE_COVER_BROKEN,
    HS_LEASE_COVER_NO_FAILOVER, /* `hold` says why the guards could not replace the master */
    HS_LEASE_COVER_NO_WITNESS,
    HS_LEASE_COVER_SHARED_HOST, /* the masters on other hosts are no majority */
    HS_LEASE_COVER_ARMING,
    HS_LEASE_COVER_EXPIRED,
    HS_LEASE_COVERS,
};

const char *hs_lease_cover_name(enum hs_lease_cover c); /* "leased", "no-agent", ... */
const char *hs_lease_cover_text(enum hs_lease_cover c); /* a clause about the master */

#endif
