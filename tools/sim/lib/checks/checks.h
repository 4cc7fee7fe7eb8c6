/* checks.h - what the checkers remember of the nodes (checks.c, promises.c, claims.c, overlay.c).
 */
#ifndef HEARSAY_SIM_CHECKS_H
#define HEARSAY_SIM_CHECKS_H

#include "hearsay/core.h"
#include "hearsay/sim.h"

enum { KNOWS = 1, VOTER = 2, PFAIL = 4, FAIL = 8 };

struct relayed {       /* what one process has done with a member's entry */
    uint64_t version;  /* the newest version that it relayed */
    bool is_fail;      /* it relayed the status fail for that version */
    bool is_forgotten; /* it forgot the member */
};

struct observer { /* one node's view, as far as verdicts need it */
    uint64_t version;
    uint32_t voters, voters_before;
    uint8_t *marks, *before; /* per node, after the last step and before it */
    int64_t *heard;          /* [suspect][reporter]: when last, 0 never or withdrawn */
    int64_t *tallied;        /* the same for tallies: when the round was opened */
    uint32_t *accusers_n;    /* of each suspect: those that are not 0, */
    uint32_t heard_n;        /* and all */
    struct relayed *relayed; /* per node */
    bool attentive;          /* to this step */
};

struct vote {
    uint64_t epoch;
    uint32_t candidate;
};

enum { VOTES_KEPT = 2048 }; /* twice as many as a sparse voter remembers */

struct tenure {          /* a node's last change of role (winners.c) */
    int64_t promoted_at; /* 0 for never */
    uint32_t master;     /* the node that it followed last */
    uint32_t life;       /* of the process that was promoted */
    bool is_winner;      /* it took over slots, and has followed nobody since */
};

struct promise {                                   /* what a node has said, over all its lives */
    uint64_t members;                              /* their hash, in its last frame with votes */
    uint32_t rank;                                 /* its own place among them */
    uint64_t config_epoch;                         /* largest as a master */
    uint64_t record_epoch;                         /* the same, of its records alone */
    uint64_t current_epoch;                        /* of this life */
    uint64_t voted_epoch;                          /* largest of its votes */
    uint64_t asked_epoch;                          /* largest it asked for votes in */
    uint64_t boot_config, boot_current, boot_vote; /* what this life began with */
    uint64_t slots_hash, slots_epoch;              /* of the claim last looked at */
    struct vote *votes;                            /* a ring; NULL until the first vote */
    uint32_t votes_n;
    bool is_sparse;                    /* this life has shown that it uses the sparse mesh */
    uint64_t version, checked_version; /* of its records: the largest, and the last */
    int64_t banned_until;              /* of the first FORGET about the node; 0 for none */
    struct tenure tenure;
};

struct claim { /* slots somebody said were his in an epoch */
    uint64_t epoch, hash;
    uint32_t node;
    uint8_t slots[HS_SLOTS_BYTES];
};

enum { CLAIMS_MAX = 4096 };

struct checks {
    uint32_t stride; /* every so many nodes is an observer */
    struct observer *observers;
    uint32_t *by_id;    /* the nodes in the order of their IDs */
    uint8_t *suspected; /* [suspect][node]: the node has ever set PFAIL or FAIL */
    struct promise *promises;
    struct claim *claims;
    uint32_t claims_n;
    uint32_t step_from; /* the sender of the frame in the current step, or HS_NIL */
    bool claims_off;    /* somebody took an epoch without a vote, by command */
};

/* checks.c, promises.c, claims.c */
bool checks_init(struct hs_sim *s);
void checks_fini(struct hs_sim *s);
struct observer *checks_observer(struct hs_sim *s, uint32_t i); /* NULL if node i is none */
void checks_added(struct hs_sim *s, uint32_t i);
void checks_started(struct hs_sim *s, uint32_t i);
void checks_before(struct hs_sim *s, uint32_t i, const struct hs_event *ev);
void checks_after(struct hs_sim *s, uint32_t i, const struct hs_event *ev, uint32_t from);
void checks_note(struct hs_sim *s, uint32_t i, const struct hs_action *a);
void checks_sent(struct hs_sim *s, uint32_t i, const uint8_t *frame, uint32_t to);
void checks_claim(struct hs_sim *s, uint32_t from, const struct hs_view *v);
void checks_restored(struct hs_sim *s, uint32_t i, const struct hs_topo *boot);
void checks_sick(struct hs_sim *s, uint32_t i, int add);
void checks_sick_until(struct hs_sim *s, uint32_t i, int64_t end);
void promises_started(struct hs_sim *s, uint32_t i, const struct hs_topo *boot);
void promises_request(struct hs_sim *s, uint32_t i, uint64_t epoch);
const struct vote *promises_find_vote(const struct promise *p, uint64_t epoch);
void promises_relayed_vote(struct hs_sim *s, uint32_t i, uint64_t epoch, uint32_t candidate);
void promises_current_epoch(struct hs_sim *s, uint32_t i, uint64_t current);
void promises_config_epoch(struct hs_sim *s, uint32_t i, const uint8_t *header, bool is_record);
void violation(struct hs_sim *s, uint32_t i, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* winners.c. Takes the notes about changes of role. */
void winners_note(struct hs_sim *s, uint32_t i, const struct hs_action *a);

/* overlay.c */
void overlay_sent(struct hs_sim *s, uint32_t i, const struct hs_view *v, uint32_t to);
void overlay_note(struct hs_sim *s, uint32_t i, const struct hs_action *a);

#endif
