/* standing.h - how far the member list of the node that was asked can be trusted. */
#ifndef HEARSAYCTL_STANDING_H
#define HEARSAYCTL_STANDING_H

#include "report.h"

struct standing {
    bool is_fleet, has_list;
    int64_t outdated_n;                  /* members whose newest instances the node lacks */
    char not_joined[HS_HEALTH_TEXT_LEN]; /* why the node is no member, or "" */
};

/* Call this before HEARSAY MEMBERS. A user who may only list the members gets a standing
 * without doubts. */
struct standing standing_ask(struct server *s);
/* Takes note of the warning in a reply to HEARSAY MEMBERS. */
void standing_update(struct standing *standing, struct hs_reply members);
/* Whether the node's lists cover its cluster. */
bool standing_is_sound(const struct standing *standing);
/* Prints the doubts on standard error. */
void standing_warn(const struct standing *standing, const struct server *s);

#endif
