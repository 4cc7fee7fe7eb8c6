/* end_rules.h - decides how a client's connection ends. Pure. */
#ifndef REACTOR_END_RULES_H
#define REACTOR_END_RULES_H

#include "conn/counters.h"
#include "conn/life.h"

#include <stdbool.h>

/* end_rules.c describes each cause. */
enum end_cause {
    END_NONE,
    END_SOCKET_ERROR,
    END_REFUSED,
    END_QUIT,
    END_EOF,
    END_OVERFLOW,
    END_GAP,
    END_DISMISSED,
    END_STOP,
    END_SLOW,
    END_EVICTED,
    END_IDLE,
    END_KILLED,
    END_SENT,
    END_DROPPED,
    END_STALLED,
    END_STOP_OVER,
    END_FAULT,
    END_CAUSES
};

/* Only the causes for which end_needs_facts() is true read the first three fields. */
struct end_facts {
    bool has_output;    /* in the node */
    bool has_unsent;    /* output in the kernel that the client has no room for */
    bool has_unread;    /* input in the kernel */
    bool is_dismissing; /* the node is stopping, but still runs */
    bool awaits_exit;   /* the client has sent SHUTDOWN */
};

struct end_step {
    enum life_state life;
    enum end_cause cause;     /* whose row applies from now on */
    enum net_counter counter; /* to increment, or COUNTERS_N */
    bool resets;              /* with LIFE_CLOSING: the client gets a reset instead of a FIN */
};

bool end_needs_facts(enum end_cause cause);
/* `earlier` is the cause of the previous step, or END_NONE. */
struct end_step end_decide(enum life_state life, enum end_cause earlier, enum end_cause cause,
                           struct end_facts facts);
/* Whether the client is closed once its output makes no progress for the stall timeout. */
bool end_has_time_limit(enum end_cause cause);
/* Whether only the exit of the process closes the descriptor of a client in LIFE_CLOSING. */
bool end_is_left_to_exit(enum end_cause cause, bool awaits_exit);

#endif
