/* forget.c - the forget command: removes a lost member, guard or agent.
 *
 * A lost guard counts toward the quorum until it is forgotten. A guard that is merely cut off must
 * keep counting, so nothing is changed while any guard still gets answers from it.
 */
#include "member.h"
#include "receipt.h"

#include <stdio.h>
#include <string.h>

struct tally {
    uint32_t done_n, missed_n;
    char missed[MESSAGE_LEN / 2]; /* the first node that was missed, and why */
};

static bool is_down(const struct peer *p)
{
    return strcmp(p->state, "down") == 0;
}

static void require_lost(const struct cluster *c, const char *id, const char *witness)
{
    for (uint32_t i = 0; i < c->report.peers_n; i++) {
        const struct peer *p = &c->report.peers[i];
        if (strcmp(p->id, id) == 0 && !is_down(p))
            die(EXIT_REFUSED, "%s is running, as seen by the guard %s. Stop it first.", p->address,
                witness);
    }
}

static void ask_other_guards(const struct report *r, const struct options *o, const char *id)
{
    for (const struct peer *p = r->peers + 1; p < r->peers + r->peers_n; p++) {
        struct server s;
        struct cluster theirs;
        if (is_down(p) || !peer_is_guard(p))
            continue;
        server_open(&s, o, p->ip, p->port);
        cluster_fetch(&theirs, &s);
        require_lost(&theirs, id, p->address);
        cluster_free(&theirs);
        server_close(&s);
    }
}

static void miss(struct tally *t, const char *address, const char *why, int why_n)
{
    if (t->missed_n++ == 0)
        snprintf(t->missed, sizeof(t->missed), "%s (%.*s)", address, why_n, why);
}

/* The first nodes pass the removal on, so a later one may not know the ID any more. */
static void forget_at(struct server *s, const char *id, struct tally *t)
{
    struct hs_reply reply;
    if (HS_REMOTE_CALL(&s->remote, &reply, "CLUSTER", "FORGET", id) != 0)
        miss(t, s->address, "no reply", -1);
    else if (reply.type == HS_REPLY_ERROR && !hs_reply_starts(&reply, "ERR Unknown node"))
        miss(t, s->address, reply.text, (int)reply.n);
    else
        t->done_n++;
    server_close(s);
}

static void visit(const struct options *o, const char *ip, uint16_t port, const char *id,
                  struct tally *t)
{
    struct server s;
    char address[ADDRESS_LEN];
    snprintf(address, sizeof(address), "%s:%u", ip, port);
    if (ip[0] != '\0' && server_try_open(&s, o, ip, port))
        forget_at(&s, id, t);
    else
        miss(t, address, "no connection or no login", -1);
}

/* A guard that is a cluster member is known to the servers too. With `monitor`, only nodes that
 * have proved to be guards or agents receive the password; the others learn it by gossip. */
static void visit_others(const struct cluster *c, const struct options *o, const char *id,
                         struct tally *t)
{
    for (uint32_t i = 1; !c->monitors && i < c->nodes_n; i++)
        if (strcmp(c->nodes[i].id, id) != 0)
            visit(o, c->nodes[i].ip, c->nodes[i].port, id, t);
    for (uint32_t i = 1; c->monitors && i < c->report.peers_n; i++) {
        const struct peer *p = &c->report.peers[i];
        if (strcmp(p->id, id) == 0 || strcmp(p->role, "member") == 0)
            continue;
        if (is_down(p))
            miss(t, p->address, "it is down", -1);
        else
            visit(o, p->ip, p->port, id, t);
    }
}

/* Without a verdict, the member may be unreachable only for the node that was asked. A cluster of
 * two never reaches a verdict. */
static bool may_be_running(const struct cluster *c, const struct node *n)
{
    return n->state == NODE_PFAIL && c->nodes_n > 2;
}

/* Whether a third member may be running, and so still lists the lost member. */
static bool has_bystander(const struct cluster *c, const struct node *lost)
{
    uint32_t n = 0;
    for (const struct node *other = c->nodes; other < c->nodes + c->nodes_n; other++)
        n += other != lost && other->state <= NODE_PFAIL;
    return n > 1;
}

/* hearsayd nodes spread the removal by gossip, but Redis before 7.2 ignores that gossip. */
static enum exit_status forget_member(struct server *s, struct cluster *c, const char *name)
{
    char message[MESSAGE_LEN];
    uint32_t down_n = 0;
    for (uint32_t i = 0; i < c->nodes_n; i++) { /* a successor may have the same name or address */
        struct node n = c->nodes[i];
        if (n.state < NODE_PFAIL)
            continue;
        c->nodes[i] = c->nodes[down_n];
        c->nodes[down_n++] = n;
    }
    const struct node *lost = node_find(c->nodes, down_n, name);
    if (lost == NULL && node_find(c->nodes, c->nodes_n, name) != NULL)
        die(EXIT_REFUSED, "%s is running. Use 'hearsayctl leave' on that member.", name);
    if (lost == NULL)
        node_reject(name);
    if (lost->slots_n > 0)
        die(EXIT_REFUSED,
            "%s still has slots. Restart it, or give its slots to another node first.", name);
    if (may_be_running(c, lost))
        die(EXIT_REFUSED,
            "%s is only suspected, and may be running. Wait until its state is fail, or send "
            "CLUSTER FORGET %s.",
            name, lost->id);
    server_call(s, WORDS("CLUSTER", "FORGET", lost->id));
    if (has_bystander(c, lost) && !receipt_await_contact(s))
        die(EXIT_REFUSED,
            "%s has forgotten %s, but no other member answers that node. Run forget on another "
            "member.",
            s->address, name);
    snprintf(message, sizeof(message), "The cluster forgets %s (%s).%s", lost->address, lost->id,
             c->is_fleet
                 ? ""
                 : " Send CLUSTER FORGET with that ID to any Redis server before 7.2 within "
                   "a minute, or the node returns.");
    server_close(s);
    cluster_free(c);
    return say_outcome(true, message);
}

enum exit_status run_forget(const struct options *o)
{
    struct server s;
    struct cluster c;
    struct tally t = {0};
    char message[2 * MESSAGE_LEN];
    server_open(&s, o, NULL, 0);
    cluster_fetch(&c, &s);
    bool is_plain_hearsayd =
        c.own_bus_port != 0 && !c.monitors && !c.guard.is_present && c.report.peers_n == 0;
    if (is_plain_hearsayd ||
        strcmp(c.report.scope, hs_health_scope_name(HS_HEALTH_MEMBERSHIP)) == 0)
        return forget_member(&s, &c, o->node);
    if (c.report.peers_n == 0)
        die(EXIT_REFUSED,
            "%s is not a guard. To remove a failed member of its cluster, "
            "send it CLUSTER FORGET with the member's ID.",
            s.address);
    const struct peer *lost = peer_find(&c.report, o->node, true);
    if (lost == NULL)
        die(EXIT_REFUSED, "no guard or agent matches '%s'. 'hearsayctl status --all' lists them.",
            o->node);
    require_lost(&c, lost->id, s.address);
    if (!c.monitors && o->password != NULL)
        die(EXIT_REFUSED,
            "these guards are cluster members, and their password is not sent to the servers. Run "
            "CLUSTER FORGET %s on every server and guard within a minute.",
            lost->id);
    ask_other_guards(&c.report, o, lost->id);
    forget_at(&s, lost->id, &t);
    visit_others(&c, o, lost->id, &t);
    int n = snprintf(message, sizeof(message), "%u node%s forgot %s (%s).", t.done_n,
                     plural(t.done_n), lost->address, lost->id);
    if (t.missed_n > 0)
        snprintf(message + n, sizeof(message) - (size_t)n,
                 " %u did not, such as %s. Run CLUSTER FORGET there, or forget those too.",
                 t.missed_n, t.missed);
    cluster_free(&c);
    return say_outcome(t.missed_n == 0, message);
}
