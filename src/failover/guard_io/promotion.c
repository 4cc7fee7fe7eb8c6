/* promotion.c - the one command by which guards promote a replica: CLUSTER FAILOVER FORCE.
 *
 * src/failover/guard/proofs.c decides whether it is sent.
 */
#include "guard_io_int.h"

/* If its connection has just ended, it may have died with its master: that is no refusal. */
void guard_io_order(struct hs_guard_io *p, hs_ix replica)
{
    struct conn *c = guard_io_command_conn(p, replica);
    struct event e = {.e = {.type = HS_GUARD_EV_LATE, .node = replica}};
    if (c != NULL &&
        guard_io_send(p, c, ASKED_ORDER, (const char *const[]){"CLUSTER", "FAILOVER", "FORCE"}, 3))
        guard_io_push(p, c);
    else {
        p->is_late = true;
        guard_io_tell(p, &e);
    }
}
