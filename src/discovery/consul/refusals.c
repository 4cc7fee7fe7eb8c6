/* refusals.c - logs refused writes and forbidden reads, because some clients hide the status.
 *
 * Each distinct refusal is logged once per period, so that a client that repeats itself does not
 * hide the others. Beyond REFUSALS_LOGGED_MAX distinct refusals in a period, they are only counted.
 */
#include "consul_int.h"

#include <inttypes.h>

bool refusals_are_due(struct refusals *all, uint64_t hash, hs_mono now)
{
    struct logged_refusal *unused = NULL;
    all->n++;
    for (struct logged_refusal *l = all->logged; l < all->logged + REFUSALS_LOGGED_MAX; l++)
        if (now.ms >= l->until_ms)
            unused = l;
        else if (l->hash == hash)
            return false;
    if (unused != NULL)
        *unused = (struct logged_refusal){hash, now.ms + REFUSALS_PERIOD_MS};
    return unused != NULL;
}

void refusals_log(struct refusals *all, const struct request *q, const char *path,
                  const struct refusal *r)
{
    char ip[HS_IP_LEN];
    access_peer(q->connection, ip);
    uint64_t hash =
        hs_wire_mix(hs_hash(ip, strlen(ip)) + q->is_write, hs_hash(r->why, strlen(r->why)));
    if (refusals_are_due(all, hash, hs_clock().mono))
        hs_log(HS_LOG_WARNING,
               "consul-port refused a %s from %s to %.200s with status %u (%" PRIu64
               " so far): %s.",
               q->is_write ? "write" : "read", ip, path, r->status, all->n, r->why);
}
