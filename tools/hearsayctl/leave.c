/* leave.c - the leave command: a node leaves its cluster without a failure.
 *
 * The node becomes watch-only before it is forgotten, so no failover and no other leaving node can
 * give it slots that the reset would lose. It keeps answering until the members have forgotten it,
 * so nobody suspects it. Each member is told directly, because Redis before 7.2 does not pass a
 * CLUSTER FORGET on. The node is reset last. Up to then, the command can be run again after an
 * interruption.
 */
#include "membership.h"
#include "receipt.h"

#include <string.h>

enum { SETTLE_MS = 30000 }; /* for one member to see the handover */

static const struct node *find_replica(const struct cluster *c, const char *master_id)
{
    for (const struct node *n = c->nodes; n < c->nodes + c->nodes_n; n++)
        if (n->state == NODE_OK && strcmp(n->master_id, master_id) == 0)
            return n;
    return NULL;
}

/* Whether the node is the only one that could serve the slots of its master. */
static bool is_last_of_shard(const struct cluster *c)
{
    const char *master_id = c->nodes[0].master_id;
    bool needs_successor = false;
    for (const struct node *n = c->nodes + 1; n < c->nodes + c->nodes_n; n++) {
        if (n->state == NODE_OK && strcmp(n->master_id, master_id) == 0)
            return false;
        if (strcmp(n->id, master_id) == 0)
            needs_successor = n->state != NODE_OK && n->slots_n > 0;
    }
    return needs_successor;
}

/* Whether the node's store has data for its shard's slots, and no other store of the shard has any.
 * Offsets lag, but every node learns at once whether an offset is 0. */
static bool has_only_copy(const struct cluster *c)
{
    const struct node *self = &c->nodes[0];
    const char *master_id = self->is_replica ? self->master_id : self->id;
    bool has_slots = false;
    for (const struct node *n = c->nodes; n < c->nodes + c->nodes_n; n++) {
        bool is_master = strcmp(n->id, master_id) == 0;
        if (n != self && n->state == NODE_OK && n->offset > 0 &&
            (is_master || strcmp(n->master_id, master_id) == 0))
            return false;
        has_slots = has_slots || (is_master && n->slots_n > 0);
    }
    return has_slots && self->offset > 0;
}

static void check_keys(const struct server *s, const struct options *o, const struct cluster *c)
{
    if (!o->force && has_only_copy(c))
        die(EXIT_REFUSED,
            "the keys in the store of %s have no other copy. Move its slots with their keys, or "
            "let a replica copy them. 'leave --force' abandons the keys.",
            s->address);
}

static void check_may_leave(const struct server *s, const struct cluster *c)
{
    if (c->monitors || c->guard.is_present)
        die(EXIT_REFUSED, "%s is a guard or a monitor, which leave does not remove", s->address);
    const struct node *replica = find_replica(c, c->nodes[0].id);
    if (c->open_slots > 0)
        die(EXIT_REFUSED, "%s is migrating or importing slots. Finish that first.", s->address);
    if (is_last_of_shard(c))
        die(EXIT_REFUSED,
            "%s is the only working replica of a master that is down. Let it take over first.",
            s->address);
    if (c->nodes[0].slots_n == 0 && replica != NULL)
        die(EXIT_REFUSED, "%s replicates %s. Give it another master, or make it leave first.",
            replica->address, s->address);
}

static bool open_member(struct server *s, const struct options *o, const struct cluster *c,
                        struct node *n)
{
    struct hs_reply reply;
    if (n->state != NODE_OK)
        return false;
    member_locate(n, c, o);
    if (!server_try_open(s, o, n->ip, n->admin_port))
        return false;
    if (HS_REMOTE_CALL(&s->remote, &reply, "CLUSTER", "MYID") == 0 &&
        hs_reply_equals(&reply, n->id))
        return true;
    server_close(s);
    return false;
}

static void require_a_member(const struct options *o, struct cluster *c)
{
    struct server s;
    for (uint32_t i = 1; i < c->nodes_n; i++) {
        if (open_member(&s, o, c, &c->nodes[i])) {
            server_close(&s);
            return;
        }
    }
    die(EXIT_REFUSED, "no other member answers, so the node stays. Their client ports must be "
                      "reachable from here, with the same password.");
}

static bool still_relies_on(struct server *s, const struct node *leaver)
{
    struct cluster view;
    cluster_fetch(&view, s);
    bool relies = find_replica(&view, leaver->id) != NULL;
    for (const struct node *n = view.nodes; n < view.nodes + view.nodes_n; n++)
        relies = relies || (n->slots_n > 0 && strcmp(n->id, leaver->id) == 0);
    cluster_free(&view);
    return relies;
}

/* A member that forgot the node too early would see its slots as unassigned. */
static void await_handover(const struct options *o, struct cluster *c)
{
    struct server s;
    for (uint32_t i = 1; i < c->nodes_n; i++) {
        int64_t until = hs_clock().mono.ms + SETTLE_MS;
        progress("Waiting for the new owner to be known: %u of %u nodes", i, c->nodes_n);
        if (!open_member(&s, o, c, &c->nodes[i]))
            continue;
        for (; still_relies_on(&s, &c->nodes[0]); sleep_ms(POLL_MS))
            if (hs_clock().mono.ms > until)
                die(EXIT_REFUSED, "after %s, %s has not seen the handover. Run leave again later.",
                    duration_text(SETTLE_MS), s.address);
        server_close(&s);
    }
}

/* A member that leaves at the same time takes a new ID, and then lists nobody. */
static bool has_new_id(const struct options *o, const struct node *n)
{
    struct server s;
    struct hs_reply reply;
    if (n->state != NODE_OK || !server_try_open(&s, o, n->ip, n->admin_port))
        return false;
    bool has = HS_REMOTE_CALL(&s.remote, &reply, "CLUSTER", "MYID") == 0 && reply.n == HS_ID_LEN &&
               reply.type != HS_REPLY_ERROR && !hs_reply_equals(&reply, n->id);
    server_close(&s);
    return has;
}

static bool tell_to_forget(const struct options *o, const struct cluster *c, struct node *n)
{
    struct server s;
    struct hs_reply reply;
    if (!open_member(&s, o, c, n))
        return false;
    bool forgot = HS_REMOTE_CALL(&s.remote, &reply, "CLUSTER", "FORGET", c->nodes[0].id) == 0 &&
                  (reply.type != HS_REPLY_ERROR || hs_reply_starts(&reply, "ERR Unknown node"));
    server_close(&s);
    return forgot;
}

/* Returns how many members could not be told, and the first of them. */
static uint32_t tell_all(const struct options *o, struct cluster *c, const struct node **missed)
{
    uint32_t told_n = 0, missed_n = 0;
    for (uint32_t i = 1; i < c->nodes_n; i++) {
        progress("Telling the members: %u of %u", i, c->nodes_n - 1);
        if (tell_to_forget(o, c, &c->nodes[i]))
            told_n++;
        else if (!has_new_id(o, &c->nodes[i]) && missed_n++ == 0)
            *missed = &c->nodes[i];
    }
    if (told_n == 0 && c->nodes_n > 1)
        die(EXIT_REFUSED, "no other member accepted CLUSTER FORGET. The node has no slots and is "
                          "watch-only now. Run leave again.");
    return missed_n;
}

static void read_view(struct server *s, struct cluster *c)
{
    cluster_parse(c, s, server_call(s, WORDS("HEARSAY", "STATUS")));
}

/* Returns whether the node had any. */
static bool give_up_slots(struct server *s, const struct options *o, struct cluster *c)
{
    if (c->nodes[0].slots_n == 0)
        return false;
    handover_slots(s, o, c);
    await_handover(o, c);
    return true;
}

/* Returns whether the request has reached every member. */
static bool leave(struct server *s, const struct options *o, struct cluster *c,
                  char message[MESSAGE_LEN])
{
    const char *was_watch_only = c->is_watch_only ? "yes" : "no";
    check_keys(s, o, c);
    require_a_member(o, c);
    bool had_slots = give_up_slots(s, o, c);
    server_call(s, WORDS("CONFIG", "SET", "cluster-watch-only", "yes"));
    cluster_free(c);
    read_view(s, c);
    if (c->nodes[0].slots_n > 0)
        check_keys(s, o, c);
    had_slots = give_up_slots(s, o, c) || had_slots; /* those that it has gained meanwhile */
    const struct node *self = &c->nodes[0], *missed = NULL;
    uint32_t missed_n = tell_all(o, c, &missed);
    /* With a new ID, a member that was not told cannot bring the node back. */
    server_call(s, WORDS("CLUSTER", "RESET", "HARD"));
    server_call(s, WORDS("CONFIG", "SET", "cluster-watch-only", was_watch_only));
    int n = snprintf(message, MESSAGE_LEN, "%s has left the cluster%s, and can be stopped.",
                     self->address, had_slots ? " after handing over its slots" : "");
    if (missed != NULL)
        snprintf(message + n, MESSAGE_LEN - (size_t)n,
                 " %u member%s could not be told, such as %s. If a member still lists the node "
                 "later, send it CLUSTER FORGET %s.",
                 missed_n, plural(missed_n), missed->address, self->id);
    return missed_n == 0;
}

/* A fleet member announces its own leave over the bus. Returns whether a member has heard it. */
static bool leave_fleet(struct server *s, char message[MESSAGE_LEN])
{
    struct hs_reply status;
    server_call(s, WORDS("HEARSAY", "LEAVE"));
    for (int64_t until = hs_clock().mono.ms + SETTLE_MS;; sleep_ms(POLL_MS)) {
        status = server_call(s, WORDS("HEARSAY", "STATUS", "MYSELF"));
        struct hs_reply life = reply_field(status, "life");
        if (hs_reply_equals(&life, "left"))
            break;
        if (hs_clock().mono.ms > until)
            die(EXIT_REFUSED, "after %s, %s has not left. Read its log.", duration_text(SETTLE_MS),
                s->address);
    }
    snprintf(message, MESSAGE_LEN, "%s has left the fleet, %s", s->address,
             receipt_is_in(status)
                 ? "and can be stopped. A restart joins it again."
                 : "but no other member has confirmed that. They will show it as failed, until "
                   "they reap it or 'hearsayctl forget' removes it.");
    return receipt_is_in(status);
}

enum exit_status run_leave(const struct options *o)
{
    struct server s;
    struct cluster c;
    char message[MESSAGE_LEN];
    if (o->entries_n > 1)
        die(EXIT_CANNOT_ASK,
            "leave removes the node that it connects to, so give only one address");
    server_open(&s, o, NULL, 0);
    read_view(&s, &c);
    check_may_leave(&s, &c);
    bool ok = true;
    if (c.is_fleet)
        ok = leave_fleet(&s, message);
    else if (c.nodes_n > 1)
        ok = leave(&s, o, &c, message);
    else
        snprintf(message, sizeof(message), "%s is not in a cluster with other nodes.", s.address);
    cluster_free(&c);
    server_close(&s);
    return say_outcome(ok, message);
}
