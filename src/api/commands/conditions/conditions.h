/* conditions.h - reports each active condition of the event thread as a problem. */
#ifndef COMMANDS_CONDITIONS_H
#define COMMANDS_CONDITIONS_H

#include "hearsay/commands.h"

enum { CONDITION_WORDINGS_MAX = 3 };

struct condition_wording {
    const char *when; /* a key=value pair that the condition must have, or "" */
    /* {KEY} is that field of the event. A node ID becomes the node's name, address and zone. {link}
     * is a sentence about the link to the event's node. */
    const char *evidence;
    const char *remedy;
};

struct condition_problem {
    enum hs_health_code code;
    bool has_subject; /* the event's node */
    /* None if src/health reports the code from its own facts. */
    struct condition_wording wordings[CONDITION_WORDINGS_MAX];
};

const struct condition_problem *conditions_problem(enum hs_events_kind kind);
/* `w` may be NULL. Returns false if out of memory. */
bool conditions_gather(struct hs_events *w, struct hs_health_facts *f);
/* recent_trouble.c. The same, for members that are up now, but have recently been in trouble. */
bool conditions_gather_trouble(struct hs_events *w, struct hs_health_facts *f);

#endif
