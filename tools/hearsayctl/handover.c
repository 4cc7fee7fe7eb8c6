/* handover.c - a leaving master gives its slots to another hearsayd node.
 *
 * A working replica takes over in a manual failover. Otherwise the master with the fewest slots
 * takes a higher epoch and then claims the slots one by one, so each slot always has an owner.
 * Redis and Valkey servers never get the slots, because no data would come with them.
 */
#include "membership.h"

#include <string.h>

enum { HANDOVER_MS = 10000 }; /* for each step; gossip needs a fraction of that */

/* A replica without data cannot catch up with a master that has some. */
static bool has_working_replica(const struct cluster *c)
{
    for (const struct node *n = c->nodes; n < c->nodes + c->nodes_n; n++)
        if (n->state == NODE_OK && strcmp(n->master_id, c->nodes[0].id) == 0 &&
            (n->offset > 0 || c->nodes[0].offset == 0))
            return true;
    return false;
}

/* Only a node itself knows whether it is a hearsayd that may own slots. */
static bool takes_slots(struct node *n, const struct cluster *c, const struct options *o)
{
    struct server s;
    struct hs_reply reply;
    member_locate(n, c, o);
    if (!server_try_open(&s, o, n->ip, n->admin_port))
        return false;
    bool takes = HS_REMOTE_CALL(&s.remote, &reply, "HEARSAY", "STATUS", "MYSELF") == 0 &&
                 reply.type == HS_REPLY_ARRAY && reply_field(reply, "watch-only").number == 0;
    server_close(&s);
    return takes;
}

static struct node *choose_heir(struct cluster *c, const struct options *o)
{
    struct node *best = NULL;
    for (struct node *n = c->nodes + 1; n < c->nodes + c->nodes_n; n++)
        if (n->state == NODE_OK && !n->is_replica && (best == NULL || n->slots_n < best->slots_n) &&
            takes_slots(n, c, o))
            best = n;
    if (best == NULL)
        die(EXIT_REFUSED,
            "no working hearsayd node can take the slots of %s. Add a node, or move the slots.",
            c->nodes[0].address);
    return best;
}

static void wait_or_die(int64_t until, const struct node *heir, const struct node *leaver)
{
    if (hs_clock().mono.ms > until)
        die(EXIT_REFUSED,
            "%s did not take over the slots of %s within %s. Check 'hearsayctl status', and run "
            "leave again.",
            heir->address, leaver->address, duration_text(HANDOVER_MS));
    sleep_ms(POLL_MS);
}

/* A new epoch on a master that is cut off could override a failover of its own shard. */
static void outrank(struct server *s, const struct options *o, const struct node *heir,
                    const struct node *leaver)
{
    struct cluster self;
    int64_t until = hs_clock().mono.ms + HANDOVER_MS;
    member_open(s, o, heir, &self);
    while (self.nodes[0].epoch <= leaver->epoch) {
        if (self.nodes[0].is_replica)
            die(EXIT_REFUSED, "%s has just become a replica. Run leave again.", heir->address);
        if (self.state != CLUSTER_OK)
            die(EXIT_REFUSED, "%s cannot take over slots while the cluster is down", heir->address);
        server_call(s, WORDS("CLUSTER", "BUMPEPOCH"));
        wait_or_die(until, heir, leaver);
        member_reload(s, o, &self);
    }
    cluster_free(&self);
}

static void claim(struct server *s, const struct node *heir, const struct node *leaver)
{
    char text[8];
    for (const struct range *r = leaver->ranges; r < leaver->ranges + leaver->ranges_n; r++) {
        for (uint32_t slot = r->first; slot <= r->last; slot++) {
            snprintf(text, sizeof(text), "%u", slot);
            server_call(s, WORDS("CLUSTER", "SETSLOT", text, "NODE", heir->id));
        }
    }
}

static void give_to_master(struct server *s, const struct options *o, struct cluster *c)
{
    const struct node *heir = choose_heir(c, o), *leaver = &c->nodes[0];
    struct server to;
    struct cluster self;
    outrank(&to, o, heir, leaver);
    claim(&to, heir, leaver);
    server_close(&to);
    int64_t until = hs_clock().mono.ms + HANDOVER_MS;
    for (member_read(s, o, &self, true); self.nodes[0].slots_n > 0; member_reload(s, o, &self))
        wait_or_die(until, heir, leaver);
    cluster_free(&self);
}

void handover_slots(struct server *s, const struct options *o, struct cluster *c)
{
    char message[MESSAGE_LEN];
    progress("Handing over %u slot%s", c->nodes[0].slots_n, plural(c->nodes[0].slots_n));
    if (has_working_replica(c))
        member_fail_over(c, o, &c->nodes[0], message);
    else
        give_to_master(s, o, c);
}
