/* survey.c - finds out whether the cluster is complete, and what each member already is.
 *
 * Gossip lags, so after an interrupted run only a node itself knows its role for certain. */
#include "create.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { RETRY_MS = 200, WHY_LEN = 512 };

static bool is_complete(const struct cluster *c, const struct options *o, char why[WHY_LEN])
{
    for (const struct node *n = c->nodes; n < c->nodes + c->nodes_n; n++) {
        if (n->state == NODE_FAIL || n->state == NODE_CRASHED)
            die(EXIT_REFUSED,
                "node %s at %s has failed. Restart it, or remove it with 'hearsayctl %sforget "
                "%.8s'.",
                n->id, n->address, options_connection(), n->id);
    }
    if (c->nodes_n < o->nodes)
        snprintf(why, WHY_LEN, "%u of %" PRId64 " nodes have joined", c->nodes_n, o->nodes);
    else if (c->handshakes > 0)
        snprintf(why, WHY_LEN, "%u nodes have joined and %" PRId64 " are joining", c->nodes_n,
                 c->handshakes);
    return c->nodes_n >= o->nodes && c->handshakes == 0;
}

/* Replaces the role that gossip reports with the node's own. Swapping the slots lets each view
 * free what it holds. */
static void adopt_role(struct node *n, struct node *own)
{
    struct node gossip = *n;
    n->is_replica = own->is_replica;
    snprintf(n->master_id, sizeof(n->master_id), "%s", own->master_id);
    snprintf(n->zone, sizeof(n->zone), "%s", own->zone);
    n->ranges = own->ranges;
    n->ranges_n = own->ranges_n;
    n->slots_n = own->slots_n;
    own->ranges = gossip.ranges;
}

/* The asked node is the first member. */
static void ask_host(struct server *s, struct node *n)
{
    struct hs_reply members, self;
    if (HS_REMOTE_CALL(&s->remote, &members, "HEARSAY", "MEMBERS") != 0)
        die(EXIT_CANNOT_ASK, "%s did not answer HEARSAY MEMBERS", s->address);
    if (members.type != HS_REPLY_ARRAY || !hs_reply_shift(&members, &self))
        return; /* a user without that command */
    struct hs_reply host = reply_field(reply_field(self, "tags"), HS_TOPO_HOST_TAG);
    if (host.n > 0)
        reply_copy(&host, n->host, sizeof(n->host));
}

static bool ask_members(struct cluster *c, const struct options *o, bool *watches,
                        char why[WHY_LEN])
{
    bool agrees = true;
    for (uint32_t i = 0; i < c->nodes_n && agrees; i++) {
        struct server s;
        struct cluster self;
        progress("Checking nodes: %u of %u", i, c->nodes_n);
        member_locate(&c->nodes[i], c, o);
        member_open(&s, o, &c->nodes[i], &self);
        if (i == 0 || c->nodes[0].host[0] != '\0') /* spares other clusters the long replies */
            ask_host(&s, &c->nodes[i]);
        server_close(&s);
        if (self.open_slots > 0)
            die(EXIT_REFUSED, "%s is migrating slots, so this cluster is in use", s.address);
        agrees = self.known == c->nodes_n;
        snprintf(why, WHY_LEN, "%s knows %" PRId64 " nodes, not %u", s.address, self.known,
                 c->nodes_n);
        watches[i] = self.is_watch_only && self.nodes[0].slots_n == 0;
        adopt_role(&c->nodes[i], &self.nodes[0]);
        cluster_free(&self);
    }
    return agrees;
}

static uint32_t drop_watchers(struct cluster *c, const bool *watches)
{
    uint32_t all = c->nodes_n;
    c->nodes_n = 0;
    for (uint32_t i = 0; i < all; i++)
        if (watches[i])
            free(c->nodes[i].ranges);
        else
            c->nodes[c->nodes_n++] = c->nodes[i];
    return all - c->nodes_n;
}

uint32_t survey(struct cluster *c, const struct options *o)
{
    char why[WHY_LEN];
    struct server entry;
    int64_t until = hs_clock().mono.ms + o->wait_ms;
    server_open(&entry, o, NULL, 0);
    for (;;) {
        member_read(&entry, o, c, false);
        if (c->nodes[0].ip[0] == '\0')
            snprintf(c->nodes[0].address, ADDRESS_LEN, "%s", entry.address);
        bool *watches = allocate(c->nodes_n, sizeof(*watches));
        bool is_ready = is_complete(c, o, why) && ask_members(c, o, watches, why);
        uint32_t watchers = is_ready ? drop_watchers(c, watches) : 0;
        free(watches);
        if (is_ready) {
            server_close(&entry);
            return watchers;
        }
        cluster_free(c);
        if (hs_clock().mono.ms >= until)
            die(EXIT_REFUSED, "the cluster is incomplete after %s: %s. Nothing was changed.",
                duration_text(o->wait_ms), why);
        sleep_ms(RETRY_MS);
        progress("Waiting for the cluster: %s", why);
    }
}
