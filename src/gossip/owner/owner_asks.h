/* owner_asks.h - the owner's part in asks (asks.c). */
#ifndef HEARSAY_OWNER_ASKS_H
#define HEARSAY_OWNER_ASKS_H

#include "hearsay/asks.h"
#include "hearsay/owner.h"

/* The delivery of an ask's message to the local subscribers. */
struct handover {
    struct hs_receivers
        receivers; /* first, because it is the tag of HS_OUT_DELIVER; without `of` */
    struct hs_ask_id id;
    uint32_t waits; /* for the reactors, and for the caller of owner_handover_begin() */
    bool is_lost;
};

/* Returns false if out of memory. */
bool owner_asks_create(struct hs_owner *o);
/* Returns NULL if out of memory. The member then stays silent. */
struct handover *owner_handover_begin(const struct hs_ask_id *id);
/* Ends one wait. The last call confirms the message and frees `h`, which may be NULL. */
void owner_handover_end(struct hs_owner *o, struct handover *h);
void owner_ask_reply(struct hs_owner *o, struct hs_request *req);
void owner_asks_advance(struct hs_owner *o);

#endif
