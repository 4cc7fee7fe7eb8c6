/* members.c - reads the members from the target, and connects to some of them.
 *
 * The target comes first, and the others follow by node ID. Publishers are taken from the start of
 * that list and subscribers from its end, so that they share as few members as possible.
 */
#include "broadcast.h"

#include "hearsay/server_text.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>

enum { UNREACHABLE_MAX = 8 }; /* each may cost a timeout, so one more ends the run */

struct member {
    struct hs_node_id id; /* zeros: the target */
    char host[HS_IP_LEN];
    uint16_t port;
    bool is_unreachable;
};

static int by_id(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct hs_node_id));
}

/* Counts the members that have not failed, and stores them unless `out` is NULL. */
static uint32_t list(const char *text, struct member *out)
{
    struct hs_nodes_reader r = {.rest = {text, strlen(text)}};
    uint32_t n = 1;
    for (struct hs_nodes_line line; hs_nodes_next(&r, &line);) {
        if ((line.flags & (HS_NODE_MYSELF | HS_NODE_FAIL | HS_NODE_HANDSHAKE)) != 0 ||
            line.ip[0] == '\0')
            continue;
        if (out != NULL) {
            out[n] = (struct member){.id = line.id, .port = line.port};
            memcpy(out[n].host, line.ip, sizeof(line.ip));
        }
        n++;
    }
    return n;
}

static bool dial(const struct broadcast *b, const struct member *m, struct session *s,
                 char why[ERROR_TEXT_MAX])
{
    struct options o = *b->o;
    struct target t = {.o = &o,
                       .address = b->target.address,
                       .tls = b->target.tls,
                       .probe_ms = o.loss_ms,
                       .cancel = &is_interrupted};
    struct addrinfo *found;
    bool is_target = m->host[0] == '\0';
    if (!is_target)
        snprintf(o.host, sizeof(o.host), "%s", m->host);
    o.port = is_target ? o.port : m->port;
    snprintf(s->name, sizeof(s->name), "%s port %u", o.host, o.port);
    if (!is_target) {
        int code =
            getaddrinfo(m->host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found);
        if (code != 0) {
            snprintf(why, ERROR_TEXT_MAX, "%s", gai_strerror(code));
            return false;
        }
        memcpy(&t.address, found->ai_addr, found->ai_addrlen);
        freeaddrinfo(found);
    }
    return target_dial(&t, &s->pipeline.stream, why);
}

static int start(struct broadcast *b, struct member *members, bool publishes)
{
    uint32_t *n = publishes ? &b->publishers_n : &b->subscribers_n;
    uint32_t wanted_n = publishes ? b->o->publishers : b->o->subscribers;
    /* A connection has one ask at a time, so askers share the members. */
    uint32_t tries_n = b->members_n * (publishes && b->o->has_asks ? wanted_n : 1);
    for (uint32_t i = 0; i < tries_n && *n < wanted_n; i++) {
        struct member *m = &members[publishes ? i % b->members_n : b->members_n - 1 - i];
        struct session *s = publishes ? &b->publishers[*n] : &b->subscribers[*n];
        char why[ERROR_TEXT_MAX];
        if (is_interrupted)
            return 2;
        if (m->is_unreachable)
            continue;
        m->is_unreachable = !dial(b, m, s, why);
        if (m->is_unreachable) {
            (void)refuse("skipping the member at %s: %s", s->name, why);
            if (++b->unreachable_n > UNREACHABLE_MAX)
                return refuse("more than %d members are unreachable. Run the tool where the "
                              "members' addresses can be reached. If the members are in "
                              "protected mode, use --mode check, which needs only one member",
                              UNREACHABLE_MAX);
            continue;
        }
        s->ix = (*n)++;
        if (!session_start(b, s, publishes ? SESSION_PUBLISHING : SESSION_SUBSCRIBING))
            return refuse("not enough memory for the client on %s", s->name);
    }
    if (*n == 0 || (b->members_n > 1 && b->unreachable_n == b->members_n - 1))
        return refuse("too few members accept a connection. If they are in protected mode, use "
                      "--mode check, which needs only one member");
    return 0;
}

/* CLUSTER NODES does not tell a failed member of a fleet from a member that has left. */
static uint32_t count_failed(struct target *t)
{
    struct hs_reply failed;
    return t->is_hearsay && TARGET_ASK(t, &failed, "HEARSAY", "MEMBERS", "STATE", "fail")
               ? (uint32_t)failed.number
               : t->self.failed_n;
}

int members_connect(struct broadcast *b)
{
    struct target *t = &b->target;
    if (target_attach(t, b->o) != 0)
        return 2;
    if (!target_members(t, &t->self))
        return refuse("cannot read the members from %s port %u: %s", b->o->host, b->o->port,
                      t->error);
    b->members_n = list(t->reply, NULL);
    struct member *members = calloc(b->members_n, sizeof(*members));
    if (members == NULL)
        return refuse("not enough memory for %u members", b->members_n);
    list(t->reply, members);
    qsort(members, b->members_n, sizeof(*members), by_id);
    b->failed_n = options_has(b->o, "within") ? count_failed(t) : 0;
    target_describe(t, &b->result);
    int status = start(b, members, false);
    if (status == 0)
        status = start(b, members, true);
    free(members);
    return status;
}
