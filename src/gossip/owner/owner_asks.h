/* owner_asks.h - the owner's part in asks (asks.c, ask_admission.c, ask_callbacks.c). */
#ifndef HEARSAY_OWNER_ASKS_H
#define HEARSAY_OWNER_ASKS_H

#include "counts.h"

#include "hearsay/asks.h"
#include "hearsay/owner.h"

/* The delivery of an ask's message to the local subscribers. */
struct ask_delivery {
    struct hs_receivers receivers; /* without `of` */
    struct hs_ask_id id;
    uint32_t waits; /* for the reactors, and for the caller of owner_ask_delivery_begin() */
    bool wants_replies, is_count, is_lost;
};

/* The requests whose next ask waits for the member list or for a place, and the counts. */
struct ask_admission {
    struct hs_request *first, *last;
    int64_t started_ms; /* when an ask last started */
    int64_t review_ms;  /* when the requests behind the first are next checked */
    struct owner_counts counts;
};

/* Refuses the rest of a request whose next ask may wait no longer. */
bool owner_ask_refuse(struct hs_owner *o, struct hs_request *req);
/* Takes the request, and returns true, if its next ask cannot start yet. */
bool owner_ask_park(struct hs_owner *o, struct hs_request *req);
/* Removes and returns a request that can go on or must be refused; or NULL. */
struct hs_request *owner_ask_unpark(struct hs_owner *o);
/* When owner_ask_unpark() may next have a request, in monotonic ms; INT64_MAX for never. */
int64_t owner_ask_unpark_ms(const struct hs_owner *o);

/* Call right after the step that has published the request's next message. */
struct ask_delivery *owner_ask_start(struct hs_owner *o, struct hs_request *req);
/* Returns false if out of memory. */
bool owner_asks_create(struct hs_owner *o);
/* Returns NULL if out of memory. The member then stays silent. */
struct ask_delivery *owner_ask_delivery_begin(const struct hs_ask_id *id, struct hs_ask_mark mark);
/* Ends one wait. The last call confirms the message and frees `h`, which may be NULL. */
void owner_ask_delivery_end(struct hs_owner *o, struct ask_delivery *h);
void owner_ask_reply(struct hs_owner *o, struct hs_request *req);
void owner_asks_advance(struct hs_owner *o);
/* Whether the asks may end early. A half-closed client loses its asks only to a full table. */
bool owner_ask_is_abandoned(const struct hs_request *req, bool is_full);

#endif
