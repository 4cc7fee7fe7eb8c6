/* mesh.h - the state of the sparse mesh. docs/internals/mesh.md has the numbered rules.
 *
 * Every member has an entry that the nodes replicate among themselves. Links, probes and flags are
 * derived from the entries by one scan, the review (mesh_links.c), which runs after a change.
 */
#ifndef HEARSAY_CORE_MESH_H
#define HEARSAY_CORE_MESH_H

#include <hearsay/core.h>
#include <hearsay/wire.h>

#include <stdbool.h>
#include <stdint.h>

enum {
    RINGS = 3,             /* six neighbours: half of all nodes may fail at once */
    NEIGHBOURS_MAX = 1024, /* a seed has one for each node that is joining; more have to retry */
    VOTED_MAX = 1024,      /* rule 26 */
};

/* Why this node keeps a connection to an overlay member. */
enum {
    WANT_RING = 1,
    WANT_SHARD = 2,
    WANT_PROBE = 4,
    WANT_HEAL = 8,
    WANT_SOURCE = 16,
};

enum tally_kind { TALLY_REPORTS, TALLY_VOTES, TALLY_KINDS };

struct entry {
    uint64_t key; /* a hash of the ID; 0 if this is no member */
    uint64_t version;
    uint64_t voted_epoch;        /* of our last vote for one of its replicas */
    int64_t since;               /* mono ms from which the wait for a refutation counts */
    int64_t keep_until;          /* mono ms until which an unwanted link stays */
    uint32_t record_off;         /* in mesh.arena */
    uint16_t record_len;         /* 0 for none */
    uint16_t neighbour;          /* index into mesh.neighbours + 1; 0 for none */
    uint16_t tally[TALLY_KINDS]; /* index into mesh.tallies + 1; 0 for none */
    uint8_t status;              /* enum hs_mesh_status */
    uint8_t wants;
    bool is_overlay : 1;
    bool is_unsettled : 1;  /* a part of the record could not be applied yet */
    bool asks : 1;          /* its request for votes waits for its master's FAIL */
    bool is_old_fail : 1;   /* the verdict is not fresh, so the member may be back */
    bool is_fail_due : 1;   /* the status is fail and the flag is not set yet */
    bool is_observed : 1;   /* its PFAIL comes from a probe of ours */
    bool is_unanswered : 1; /* a probe of ours has failed, and no direct reply has come since */
    bool has_moved : 1;     /* it was heard at a new address, and is no neighbour yet */
    bool has_listed_us : 1; /* its process has sent us a mesh frame */
    bool is_source : 1;     /* of an import, and we need its header (handover.c) */
};
_Static_assert(sizeof(struct entry) <= 64, "the review reads every entry");

/* Four bits per member and neighbour. */
enum { OWES_STATUS = 1, OWES_RECORD = 2, OWES_TALLY = 4, OWES_ANY = 15, OWED_PER_BYTE = 2 };

static inline uint32_t owes_tally(enum tally_kind kind)
{
    return (uint32_t)OWES_TALLY << kind;
}

/* One round of the reports about a member, or of the votes for it. Its set is in mesh.tally_bits.
 */
struct tally {
    int64_t opened_at;         /* mono ms; no report in the set is older */
    uint64_t round;            /* of votes: their epoch */
    uint64_t own_seq;          /* the save that our own vote waits for; 0 for none */
    uint32_t bits_n, voters_n; /* that were ever set in this round; of them, for other voters */
    uint16_t node;
    uint8_t kind;
};

struct neighbour {
    struct hs_link link;
    int64_t differs_at; /* mono ms since when it has other members than we have; 0 if not */
    uint64_t members;   /* their hash, in its last frame */
    uint32_t owed_n;    /* members with a bit set */
    uint16_t node;      /* SELF if the place is free */
    bool owes_summary, owes_bans;
    bool lists_ids; /* it cannot read our bitmaps */
    bool is_urgent; /* what it is owed does not wait for the routine flush */
};

/* A pause between flushes that grows while they follow each other (mesh_time.c). */
struct pace {
    int64_t at; /* mono ms before which there is no flush */
    int64_t pause_ms;
    bool is_due;
};

struct ring {
    uint16_t first;    /* our successor; SELF for none */
    uint8_t misses;    /* successors in a row whose hosts were out of reach */
    bool is_reachable; /* the host of the present one accepted our connection */
};

struct mesh {
    bool is_sparse;
    bool is_review_due;
    bool is_own_due;   /* our record may have changed */
    bool must_refute;  /* we write a record even if nothing changed */
    bool is_cut_off;   /* rule 24 */
    uint8_t outbids_n; /* new epochs since our last import (handover.c) */
    uint16_t healed;   /* rule 14; SELF for none */
    uint16_t own_len;
    uint32_t overlay_n;
    uint32_t credits; /* rule 5 */
    uint32_t beats_n, reapply_ix;
    uint32_t neighbours_hi, flush_ix;
    uint32_t voted_n, tallies_n;
    uint32_t arena_n, arena_live;
    uint32_t waiting_n;  /* probes on accepted connections, as of the last review */
    uint32_t down_n;     /* overlay members that are not alive, as of the last review */
    int64_t late_ms;     /* how late our timers ran recently */
    int64_t overload_ms; /* the same beyond a tick, remembered for several node timeouts */
    int64_t delay_ms;    /* late_ms, or the longest recent round trip */
    int64_t beat_at, own_at, summary_at, probes_at; /* mono ms, the next */
    int64_t reviewed_at, review_at; /* mono ms: the last review, and the next without a change */
    int64_t reports_at;             /* mono ms before which we report no silence (rule 24) */
    int64_t healed_at;              /* mono ms */
    int64_t majority_suspect_at;    /* mono ms since when; 0 if not */
    uint64_t hash;                  /* of all entries */
    uint64_t summary_diff;          /* of the two hashes at our last summary */
    uint64_t heard_version;         /* the highest of ours that others hold */
    uint64_t own_epoch;             /* our own config epoch as of c->hdr */
    uint64_t own_ask;               /* the epoch that our record asks for */
    uint64_t vote_floor;            /* rule 26 */
    int64_t changed_at;             /* mono ms of the last change of an entry */
    struct pace urgent, routine;
    struct ring rings[RINGS];
    struct entry *entries; /* by node */
    struct neighbour *neighbours;
    uint8_t *owed;         /* for each neighbour, OWES_* of every node */
    uint8_t *arena;        /* the records of other members */
    struct tally *tallies; /* without gaps */
    uint8_t *tally_bits;
    uint64_t *voted; /* a ring of VOTED_MAX epochs */
    uint32_t *buckets;
    uint8_t *own;      /* our record */
    struct tree *tree; /* tree/tree.h */
};

#endif
