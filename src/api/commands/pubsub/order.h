/* order.h - what waits for a position in the delivery log. */
#ifndef COMMANDS_ORDER_H
#define COMMANDS_ORDER_H

#include "hearsay/reactor.h"
#include "hearsay/resp.h"

#include <sys/queue.h>

struct reactor;
struct session;

/* The position of a session's commands. A whole pipeline shares one position, and waits once. */
struct place {
    TAILQ_ENTRY(session) in_line;
    uint64_t fed_n, covered_n; /* bytes of input: in total, and when the position was taken */
    uint32_t position;
    enum { PLACE_NONE, PLACE_WAITS, PLACE_IS_DUE } state;
};

/* The position of the first waiting notice of one kind. */
struct notice {
    bool waits;
    uint32_t position;
};

struct log_waits {
    TAILQ_HEAD(session_line, session) line; /* by position */
    struct notice event, moved_shard;
};

struct hs_log_positions commands_order_positions(const struct reactor *r);
/* Whether the session's next command must wait. If so, hs_client_answer() resumes the session. */
bool commands_order_holds(struct session *s, const struct hs_arg *name);
void commands_order_forget(struct session *s);
enum hs_settlement commands_settle(void *ctx, uint32_t reactor);

#endif
