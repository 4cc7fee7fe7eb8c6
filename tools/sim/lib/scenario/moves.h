/* moves.h - an operator's tool that moves slots (moves.c).
 */
#ifndef HEARSAY_SIM_MOVES_H
#define HEARSAY_SIM_MOVES_H

#include "hearsay/core.h"

struct hs_sim;
struct words;

enum { MOVE_TOKEN_MIN = 2 }; /* of its orders; all other commands have 1 */

/* What the tool does next: the steps of one slot, in turn. */
enum {
    MOVE_NEXT,  /* looks for a slot */
    MOVE_CLOSE, /* instead of those up to MOVE_LET_GO */
    MOVE_IMPORT,
    MOVE_MIGRATE,
    MOVE_KEYS,
    MOVE_GIVE,
    MOVE_LET_GO,
    MOVE_TELL, /* and one more for each node */
};

struct mover {
    uint64_t token; /* of its last order */
    bool fixes;
    uint32_t next, last; /* slots of a reshard */
    uint32_t slot, source, target, step;
    uint32_t asked, asked_life; /* who is to answer; HS_NIL nobody */
    uint32_t shard;             /* that gets the slot */
    int64_t keys_us;            /* for a slot's keys */
};

struct answer {
    uint64_t token;
    uint16_t err;
};

/* The shard that has a slot by an operator's word: a node that was born with its id, plus one. */
struct given {
    uint32_t to;      /* 0: nobody said */
    uint32_t perhaps; /* by an order that was not answered; 0: there is none, HS_NIL: several */
    bool has_raced;   /* with a new epoch: races.c */
};

/* Whether the operator's commands allow this shard to own the slot. */
static inline bool moves_may_own(const struct given *g, uint32_t shard)
{
    return g->to == 0 || g->to == shard || g->perhaps == shard || g->perhaps == HS_NIL;
}

bool moves_apply(struct hs_sim *s, const struct words *w, uint8_t *set);
void moves_next(struct hs_sim *s, uint64_t token);
bool moves_settled(struct hs_sim *s, char *why, size_t n);

/* ---- races.c ---- */
/* The shard of a node: the number of the node that started with its shard id, plus one. */
uint32_t races_shard(const struct hs_sim *s, const struct hs_topo_node *n);
uint32_t races_lost_slot(struct hs_sim *s);
void races_election_won(struct hs_sim *s, uint32_t winner);
void races_epoch_taken(struct hs_sim *s, uint32_t node);
void races_slots_added(struct hs_sim *s, uint32_t node, const struct hs_slot_range *range);
void races_slot_given(struct hs_sim *s, uint32_t slot, uint32_t source, uint32_t target);
/* Whether some slots have a wrong or disputed owner, and all of those raced with a new epoch. */
bool races_explain(struct hs_sim *s);

#endif
