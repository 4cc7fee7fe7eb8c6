/* mesh.h - the state of the sparse mesh. docs/internals/mesh.md has the numbered rules.
 *
 * Every member has an entry that the nodes replicate among themselves. Links, probes and flags are
 * derived from the entries by one scan, the review (mesh_links.c), which runs after a change.
 */
#ifndef HEARSAY_CORE_MESH_H
#define HEARSAY_CORE_MESH_H

#include <hearsay/core.h>
#include <hearsay/services.h>
#include <hearsay/tags.h>
#include <hearsay/wire.h>

#include <stdbool.h>
#include <stdint.h>

enum {
    RINGS = HS_MESH_RINGS, /* six neighbours keep the overlay connected if half of the nodes fail */
    NEIGHBOURS_MAX = 1024, /* a seed has a neighbour per joining node; further nodes retry */
    BEAT_MS_MAX = 1500,
    PROBE_WAKEUPS = 4, /* a probe on a new connection waits for the CPU four times */
    VOTED_MAX = 1024,  /* remembered votes (rule 26) */
};

/* Why this node keeps a connection to an overlay member. */
enum {
    WANT_RING = 1,
    WANT_SHARD = 2,
    WANT_PROBE = 4,
    WANT_HEAL = 8,
    WANT_SOURCE = 16,
    WANT_ZONE = 32,
};

enum tally_kind { TALLY_REPORTS, TALLY_VOTES, TALLY_KINDS };

enum texts_fault { TEXTS_ARE_VALID, SERVICES_ARE_MALFORMED, TAGS_ARE_MALFORMED };

struct entry {
    uint64_t key; /* a hash of the ID; 0 for an unused entry */
    uint64_t version;
    int64_t since;      /* mono ms the wait began for the member to refute its status */
    int64_t keep_until; /* mono ms until which an unwanted link stays */
    uint32_t reap_after_ms, process; /* copied from the member's record */
    uint32_t record_off;             /* offset of the member's record in mesh.arena */
    uint16_t record_len;             /* 0 for none */
    uint16_t neighbour;              /* index into mesh.neighbours + 1; 0 for none */
    uint16_t tally[TALLY_KINDS];     /* index into mesh.tallies + 1; 0 for none */
    uint16_t sender, second_sender;  /* neighbours that delivered the record; SELF for none */
    uint8_t status;                  /* enum hs_mesh_status */
    uint8_t wants;
    uint8_t texts_fault; /* enum texts_fault of the record, if has_texts */
    bool is_overlay : 1;
    bool has_texts : 1;     /* see core_texts_are_in_record() */
    bool is_unsettled : 1;  /* a part of the record could not be applied yet */
    bool asks : 1;          /* the member's vote request is held until its master is FAIL */
    bool is_old_fail : 1;   /* the FAIL status arrived late, so the member may be back */
    bool is_fail_due : 1;   /* the status is HS_MESH_FAIL, but HS_NODE_FAIL is not set yet */
    bool is_observed : 1;   /* PFAIL comes from this node's own probe of the member */
    bool is_unanswered : 1; /* this node's probe failed, with no direct reply since */
    bool has_moved : 1;     /* the member has a new address, and is not a neighbour yet */
    bool has_listed_us : 1; /* the member's process has replied, so it knows this node */
    bool is_source : 1;     /* this node imports a slot from the member (handover.c) */
};
_Static_assert(sizeof(struct entry) <= 64, "the review reads every entry");

/* The pending updates: four bits per member and neighbour. */
enum { OWES_STATUS = 1, OWES_RECORD = 2, OWES_TALLY = 4, OWES_ANY = 15, OWED_PER_BYTE = 2 };

static inline uint32_t owes_tally(enum tally_kind kind)
{
    return (uint32_t)OWES_TALLY << kind;
}

/* One round of failure reports or votes for a member. The bitmap is in mesh.tally_bits. */
struct tally {
    int64_t opened_at;         /* mono ms; no report in the set is older */
    uint64_t round;            /* for votes, the election epoch */
    uint64_t own_seq;          /* the save that this node's own vote waits for; 0 for none */
    uint32_t bits_n, voters_n; /* bits set in this round: all, and those of other voters */
    uint16_t node;
    uint8_t kind;
};

/* How soon a neighbour gets routine records (fleet/change_tree.c), from the most to the least
 * robust route. */
enum route {
    ROUTE_FLOOD,  /* with the next flush of all links */
    ROUTE_BRANCH, /* at once, or when the link's own pause has ended */
    ROUTE_SPARE,  /* with a frame that is sent anyway */
};

enum { PLACE_NONE, PLACE_ROOT };

/* A member's place in the tree of changes, as it tells one neighbour. */
struct tree_place {
    struct hs_node_id root;
    uint8_t depth; /* PLACE_NONE, or PLACE_ROOT plus the distance to the root */
    bool is_child; /* of that neighbour */
};

struct neighbour {
    struct hs_link link;
    int64_t differs_at; /* mono ms the neighbour's member list began to differ, or 0 */
    uint64_t members;   /* hash of the member list in the neighbour's last frame */
    uint64_t gate_arc;  /* the origins for which the neighbour is a gate (zone_gates.c), or 0 */
    uint64_t receipt_version; /* of this node's record, which the next reply confirms; or 0 */
    uint32_t owed_n;          /* members with pending updates */
    struct peer_clock {
        int32_t ahead_s;   /* of this node's clock, in the neighbour's last frame */
        int64_t since, at; /* mono ms of the first and the last frame with about that difference */
    } clock;
    int64_t branch_at;             /* mono ms at which the pause of this branch ends */
    struct tree_place heard, told; /* from and to the neighbour, on this link */
    uint8_t route;                 /* enum route of the next routine record */
    uint8_t pending_route;         /* the first route among those of the pending updates */
    bool knows_places;             /* the neighbour has told a place */
    bool has_told, owes_place;
    uint16_t node; /* SELF for an unused element */
    bool owes_summary, owes_bans;
    bool owes_end;      /* mark the frame that carries the last pending update */
    uint8_t flags;      /* HS_MESH_* of the neighbour's last frame */
    bool lists_ids;     /* member lists differ, so send tallies as IDs, not bitmaps */
    bool is_urgent;     /* send the pending updates with the next urgent flush */
    bool is_suppressed; /* gets the changes of other origins from its own zone */
};

/* Limits the rate of flushes (mesh_time.c). */
struct flush_timer {
    int64_t at; /* mono ms before which there is no flush */
    int64_t pause_ms;
    bool is_due;
};

/* What the budget needs to know of a member's definitions. */
struct outline {
    uint32_t n;
    struct {
        uint32_t hash, bytes;
    } instances[HS_INSTANCES_MAX];
};

struct budget {
    int64_t paid_at;     /* mono ms at which the rate has paid for all records */
    int64_t paced_at;    /* mono ms from which a series may have its next record */
    struct outline paid; /* the definitions that the other members have fetched last */
};

struct ring {
    uint16_t first;    /* this node's successor on the ring; SELF for none */
    uint8_t misses;    /* successors in a row whose hosts were out of reach */
    bool is_reachable; /* the current successor's host accepted the connection */
};

struct mesh {
    bool is_sparse;
    bool is_review_due;
    bool is_own_due;     /* this node's record may have changed */
    bool must_refute;    /* publish a new record even if nothing has changed */
    bool is_own_routine; /* the record that is being published may use the tree of changes */
    bool has_ring_gap;   /* an adjacent member has had no link for a while (zone_link.c) */
    bool may_zone_split; /* two members of this node's zone are suspected */
    bool is_cut_off;     /* this node is in a minority (rule 24) */
    uint8_t outbids_n;   /* epoch bumps since the last slot import (handover.c) */
    uint16_t healed;     /* the down member that is being dialled (rule 14), or SELF */
    uint16_t own_len;
    uint8_t own_flags; /* further HS_MESH_* flags for every frame */
    uint8_t beats_per_timeout;
    uint32_t overlay_n;
    uint32_t credits; /* presumed overlay members to dial directly (rule 5) */
    uint32_t beats_n, reapply_ix;
    uint32_t neighbours_hi, flush_ix;
    uint32_t voted_n, tallies_n;
    uint32_t arena_n, arena_live;
    uint32_t waiting_n; /* probes on accepted connections, as of the last review */
    uint32_t down_n;    /* overlay members that are not alive, as of the last review */
    int64_t lag_ms;     /* longest recent delay; extends timeouts (mesh_time.c) */
    int64_t beat_at, own_at, summary_at, probes_at; /* deadlines in mono ms */
    int64_t reviewed_at, review_at; /* mono ms: the last review, and the next without a change */
    int64_t reports_at;          /* mono ms until which silent members are not reported (rule 24) */
    int64_t healed_at;           /* mono ms */
    int64_t majority_suspect_at; /* mono ms since when most voters are suspect, or 0 */
    uint64_t hash;               /* sum of the hashes of all entries */
    uint64_t summary_diff;       /* neighbour's hash minus `hash` when a summary was last sent */
    uint64_t far_diff;           /* the same for the last heartbeat of a suppressed neighbour */
    int64_t far_diff_at;         /* mono ms since when that difference is unchanged */
    int64_t alarm_until;    /* mono ms until which a new suspicion puts gates and tree in doubt */
    uint64_t gate_arc;      /* the origins for which this node is a gate; 0 if unknown */
    uint64_t heard_version; /* highest version of this node's entry seen from others */
    uint64_t confirmed_version; /* of this node's record, which another member is known to have */
    uint64_t own_epoch;         /* this node's config epoch as of c->hdr */
    uint64_t own_ask;           /* epoch in which this node's record requests votes, or 0 */
    uint64_t vote_floor;        /* no votes up to this epoch (rule 26) */
    int64_t changed_at;         /* mono ms of the last change of an entry */
    struct flush_timer urgent, routine;
    int64_t branch_at;       /* mono ms of the next flush of a branch, or 0 */
    struct tree_place place; /* this node's own */
    uint16_t parent;         /* in the tree of changes; SELF for none */
    struct ring rings[RINGS];
    struct entry *entries; /* indexed by node */
    struct neighbour *neighbours;
    uint8_t *owed;         /* for each neighbour, OWES_* of every node */
    uint8_t *owed_bans;    /* for each neighbour, a bit for every entry of the blacklist */
    uint8_t *arena;        /* the records of other members */
    struct tally *tallies; /* dense array of tallies_n elements */
    uint8_t *tally_bits;
    uint64_t *voted; /* a ring of VOTED_MAX epochs */
    uint32_t *buckets;
    uint8_t *own;                   /* this node's own record */
    struct tree *tree;              /* tree/tree.h */
    uint32_t links_lost_n;          /* see hs_core_links_lost() */
    struct outline own_definitions; /* empty for a plain list */
    struct budget budget;
};

#endif
