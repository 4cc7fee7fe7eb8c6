/* switchover.c - the switchover command.
 *
 * A guard carries out a switchover itself. Without a guard, hearsayctl sends CLUSTER FAILOVER to a
 * replica, but only between hearsayd nodes: a node without data must never take a server's slots.
 */
#include "member.h"

#include <string.h>

enum {
    GUARD_MS = 60000,    /* the guard gives up sooner, and says why */
    FAILOVER_MS = 10000, /* the replica gives up after 5 s */
    ANNOUNCE_MS = 250,   /* over two ticks; one node may hear of a role before the others */
};

static struct node *require_node(struct cluster *c, const char *name)
{
    const struct node *n = node_find(c->nodes, c->nodes_n, name);
    if (n == NULL)
        node_reject(name);
    return &c->nodes[n - c->nodes];
}

static void ask_guard(struct server *s, struct cluster *c, const struct options *o,
                      const struct node *master, char message[MESSAGE_LEN])
{
    const char *to = o->to != NULL ? require_node(c, o->to)->id : NULL;
    const char *const words[] = {"HEARSAY", "GUARD", "SWITCHOVER", master->id, "TO", to};
    s->remote.reply_ms += GUARD_MS;
    struct hs_reply reply = server_call(s, words, to != NULL ? 6 : 4);
    reply_copy(&reply, message, MESSAGE_LEN);
}

/* Connects to a member that must be a working hearsayd. */
static void open_working(struct server *s, const struct options *o, const struct cluster *c,
                         struct node *n, struct cluster *self)
{
    if (n->state != NODE_OK)
        die(EXIT_REFUSED, "a switchover needs both nodes, but the state of %s is %s", n->address,
            node_state_names[n->state]);
    member_locate(n, c, o);
    member_open(s, o, n, self);
}

static struct node *choose_replica(struct cluster *c, const struct options *o,
                                   const struct node *master)
{
    struct node *best = o->to != NULL ? require_node(c, o->to) : NULL;
    if (best != NULL && strcmp(best->master_id, master->id) != 0)
        die(EXIT_REFUSED, "%s is not a replica of %s", best->address, master->address);
    for (struct node *n = c->nodes; o->to == NULL && n < c->nodes + c->nodes_n; n++)
        if (n->state == NODE_OK && strcmp(n->master_id, master->id) == 0 &&
            (best == NULL || n->offset > best->offset))
            best = n;
    if (best == NULL)
        die(EXIT_REFUSED, "%s has no working replica", master->address);
    return best;
}

/* The old master announces its new role to all nodes on its next tick. Until then the masters would
 * refuse it their votes, so the next switchover would fail. */
static void await_announcement(struct server *new, const struct options *o, const char *old_id)
{
    int64_t until = hs_clock().mono.ms + FAILOVER_MS;
    for (bool is_known = false; !is_known && hs_clock().mono.ms < until;) {
        struct cluster view;
        member_read(new, o, &view, false);
        const struct node *old = node_find(view.nodes, view.nodes_n, old_id);
        is_known = old == NULL || old->is_replica;
        cluster_free(&view);
        sleep_ms(is_known ? ANNOUNCE_MS : POLL_MS);
    }
}

void member_fail_over(struct cluster *c, const struct options *o, struct node *master,
                      char message[MESSAGE_LEN])
{
    struct server old, new;
    struct cluster old_self, new_self;
    open_working(&old, o, c, master, &old_self);
    if (old_self.nodes[0].slots_n == 0)
        die(EXIT_REFUSED, "%s is %s. Name the master that is to hand over.", master->address,
            old_self.nodes[0].is_replica ? "a replica" : "a master without slots");
    struct node *replica = choose_replica(c, o, master);
    open_working(&new, o, c, replica, &new_self);
    if (strcmp(new_self.nodes[0].master_id, master->id) != 0) /* gossip lags */
        die(EXIT_REFUSED, "%s is no longer a replica of %s", replica->address, master->address);
    int64_t start = hs_clock().mono.ms;
    server_call(&new, WORDS("CLUSTER", "FAILOVER"));
    while (new_self.nodes[0].is_replica || old_self.nodes[0].slots_n > 0) {
        if (hs_clock().mono.ms - start > FAILOVER_MS)
            die(EXIT_REFUSED,
                "%s did not take over from %s within %s. It needs the master's replication offset "
                "and the votes of a majority of the masters. See its log.",
                replica->address, master->address, duration_text(FAILOVER_MS));
        sleep_ms(POLL_MS);
        member_reload(&new, o, &new_self);
        member_reload(&old, o, &old_self);
    }
    snprintf(message, MESSAGE_LEN, "%s took over from %s in %s", replica->address, master->address,
             duration_text(hs_clock().mono.ms - start));
    if (old_self.nodes[0].is_replica)
        await_announcement(&new, o, master->id);
    cluster_free(&old_self);
    cluster_free(&new_self);
    server_close(&old);
    server_close(&new);
}

enum exit_status run_switchover(const struct options *o)
{
    struct server s;
    struct cluster c;
    char message[MESSAGE_LEN];
    server_open(&s, o, NULL, 0);
    cluster_fetch(&c, &s);
    struct node *master = require_node(&c, o->node);
    bool is_hearsayd = c.hash[0] != '\0';
    progress("Switching over from %s", master->address);
    if (is_hearsayd && !c.guard.is_present && !c.monitors)
        member_fail_over(&c, o, master, message);
    else
        ask_guard(&s, &c, o, master, message);
    server_close(&s);
    cluster_free(&c);
    return say_outcome(true, message);
}
