/* delivery_log.h - the owner's end of the log of messages for local subscribers. */
#ifndef HEARSAY_OWNER_DELIVERY_LOG_H
#define HEARSAY_OWNER_DELIVERY_LOG_H

#include "owner_asks.h"

struct step_result;

/* Positions wrap around. */
struct owner_deliveries {
    struct hs_delivery *entries;
    struct source *first, *last; /* where the entries came from, oldest first */
    uint32_t end;                /* the position of the next entry */
    uint32_t batch;              /* the position at which the unannounced batch begins */
    uint32_t total_n;   /* the end as the reactors count it; `end` returns to 0 in an empty log */
    uint32_t bytes;     /* towards HS_DELIVERIES_BYTES */
    uint32_t awaited_n; /* sources whose delivery completes a request or an ask */
    bool owes_gap;      /* the entry of a gap has found no room yet */
    bool is_filling;    /* as the reactors were last told */
};

/* Returns false if out of memory. */
bool owner_deliveries_init(struct owner_deliveries *log);
void owner_deliveries_fini(struct owner_deliveries *log);
/* Appends the request's next n messages, or those that the last step found in its frame. `h` is
 * NULL except for an ask. Messages without room are lost and reported. */
void owner_deliver_local(struct hs_owner *o, struct hs_request *req, uint32_t n);
void owner_deliver_ask(struct hs_owner *o, struct hs_publish p, struct ask_delivery *h);
void owner_deliver_frame(struct hs_owner *o, const struct hs_view *frame,
                         const struct step_result *r, struct ask_delivery *h);
/* Appends a gap, at which the reactors close the subscribers that do not listen for +missed. */
void owner_deliver_gap(struct hs_owner *o);
/* Whether the log takes a run. A refused run is fetched again later. */
bool owner_can_deliver(const struct hs_owner *o);
bool owner_deliveries_have_backlog(const struct hs_owner *o);
/* Ends the batch, so that a notice from now on follows all entries so far. */
void owner_deliveries_end_batch(struct hs_owner *o);
/* Gives each reactor with subscribers the new entries, as one batch. */
void owner_deliveries_announce(struct hs_owner *o);
/* Whether a reactor had no room for its batch, so the owner must poll. */
bool owner_deliveries_are_unannounced(const struct hs_owner *o);
/* Removes the delivered entries, and completes their requests and asks. */
void owner_deliveries_retire(struct hs_owner *o);
bool owner_deliveries_must_retire(const struct hs_owner *o);
/* Returns the pages of an empty log to the kernel. */
void owner_deliveries_forget(struct owner_deliveries *log);

#endif
