/* reset.c - returns the target to the state of a fresh node, before and after a run.
 *
 * The reset is a hard one, which gives the node a new ID. A real cluster that still remembers the
 * old ID then ignores the node, instead of learning the emulated peers from its replies.
 */
#include <string.h>

#include "target.h"

enum {
    SETTLE_MS = 50, /* for the target to read what the peers sent last */
    RESETS_MAX = 20,
};

int target_claim(struct target *t)
{
    t->cancel = t->control.stop = NULL;
    if (TARGET_CALL(t, "CLUSTER", "RESET", "HARD") == NULL)
        return refuse("CLUSTER RESET failed, so a benchmark could not clean up: %s", t->error);
    if (!target_members(t, &t->self))
        return refuse("CLUSTER NODES failed after CLUSTER RESET: %s", t->error);
    return 0;
}

static int refuse_unreachable(const struct target *t)
{
    return refuse("cannot remove the emulated peers from the target: %s\nRemove them with:\n"
                  "  redis-cli -h %s -p %u cluster reset hard",
                  t->error, t->o->host, t->o->port);
}

/* A MEET that the target reads after a reset brings peers back, so the result is checked. */
int target_clean(struct target *t)
{
    struct members m;

    for (uint32_t resets = 0; resets < RESETS_MAX; resets++) {
        if (!target_members(t, &m))
            return refuse_unreachable(t);
        bool is_replaced = resets == 0 && memcmp(&m.id, &t->self.id, sizeof(m.id)) != 0;
        if (is_replaced || m.real_n > 0 || m.has_slots || m.has_master) {
            return refuse("the target was %s during the run, so it was not reset. Check its "
                          "members for emulated peers, whose IDs end in " PEER_ID_MARK ".",
                          is_replaced ? "replaced or reset" : "given a real peer or slots");
        }
        if (resets > 0 && m.emulated_n + m.handshake_n == 0)
            return 0;
        if (TARGET_CALL(t, "CLUSTER", "RESET", "HARD") == NULL)
            return refuse_unreachable(t);
        sleep_ms(SETTLE_MS);
    }
    return refuse("the target still knows %u peers after %d resets. Is another benchmark running?",
                  m.emulated_n + m.handshake_n, RESETS_MAX);
}
