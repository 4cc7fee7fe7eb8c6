/* troubles.h - finds the lasting faults that only the owner sees. */
#ifndef HEARSAY_OWNER_TROUBLES_H
#define HEARSAY_OWNER_TROUBLES_H

#include "hearsay/owner.h"

enum port_state {
    PORT_UNTESTED,
    PORT_INVITED, /* the neighbours were asked to connect */
    PORT_UNREACHED,
    PORT_REACHED, /* lasts while connections keep arriving */
};

struct troubles {
    struct hs_troubles shown;
    struct hs_links *links;
    int64_t sampled_ms;
    int64_t wait_ms, backlog_ms, lag_ms; /* each rises while its fault holds, and falls otherwise */
    enum port_state port;
    int64_t port_due_ms, accepted_ms;
};

/* Call in each iteration, before its input. */
void owner_troubles_review(struct hs_owner *o);
/* Call before the core gets the event. */
void owner_troubles_link_ended(struct hs_owner *o, const struct hs_event *ev, int err);

#endif
