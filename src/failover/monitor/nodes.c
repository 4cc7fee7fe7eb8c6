/* nodes.c - one member's role, address and health.
 *
 * A server is the authority for its own role. Its address and its health are what the other servers
 * observe: its own line may lack an IP address, and never has a failure flag.
 */
#include "ballot.h"

#include <string.h>

enum { ROLE_FLAGS = HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_NOFAILOVER };

typedef bool same_fn(const struct ballot *b, const struct row *r, uint32_t one, uint32_t other);

/* Another server's line about the node, if that server votes. */
static const struct hs_topo_node *testimony(const struct ballot *b, const struct row *r, uint32_t c)
{
    return b->votes[c] && c != r->own ? ballot_line(b, r, c) : NULL;
}

/* The column with the most common testimony. Among equals the previous result wins. Without any
 * testimony: the previous result, the node's own line, or any line. */
static uint32_t most_common(const struct ballot *b, const struct row *r, same_fn *same)
{
    bool was = r->at[LAST] != HS_TOPO_NONE;
    uint32_t best = was ? LAST : r->own, best_score = 0;
    for (uint32_t c = 0; c < b->views_n && !(was && b->is_held); c++) {
        if (testimony(b, r, c) == NULL)
            continue;
        uint32_t score = was && same(b, r, c, LAST);
        for (uint32_t other = c; other < b->views_n; other++)
            score += testimony(b, r, other) != NULL && same(b, r, c, other) ? 2 : 0;
        if (score > best_score) {
            best = c;
            best_score = score;
        }
        if (best_score > b->voters_n + 1)
            break;
    }
    while (r->at[best] == HS_TOPO_NONE)
        best = (best + 1) % (LAST + 1);
    return best;
}

static bool same_role(const struct ballot *b, const struct row *r, uint32_t one, uint32_t other)
{
    const struct hs_topo_node *x = ballot_line(b, r, one), *y = ballot_line(b, r, other);
    return ((x->flags ^ y->flags) & ROLE_FLAGS) == 0 &&
           ballot_member(b, one, x->master) == ballot_member(b, other, y->master);
}

static void decide_role(const struct ballot *b, const struct row *r, struct hs_topo_node *n)
{
    uint32_t c = r->own != LAST ? r->own : most_common(b, r, same_role);
    const struct hs_topo_node *line = ballot_line(b, r, c), *was = ballot_line(b, r, LAST);
    n->flags = line->flags & ROLE_FLAGS;
    /* An owner is a master even if the line is older than its promotion. */
    if (n->slots_n > 0 || (n->flags & HS_NODE_SLAVE) == 0) {
        n->flags = (n->flags & HS_NODE_NOFAILOVER) | HS_NODE_MASTER;
        if ((line->flags & HS_NODE_SLAVE) == 0 && line->config_epoch > n->config_epoch)
            n->config_epoch = line->config_epoch;
        return;
    }
    const struct row *master = ballot_member(b, c, line->master);
    n->master = master != NULL ? master->out : HS_TOPO_NONE;
    /* A replica's line shows its master's epoch, not its own. */
    n->config_epoch = was != NULL ? was->config_epoch : 0;
}

static bool same_address(const struct ballot *b, const struct row *r, uint32_t one, uint32_t other)
{
    const struct hs_topo_node *x = ballot_line(b, r, one), *y = ballot_line(b, r, other);
    return x->port == y->port && x->cport == y->cport && strcmp(x->ip, y->ip) == 0 &&
           strcmp(x->hostname, y->hostname) == 0;
}

static void decide_address(const struct ballot *b, const struct row *r, struct hs_topo_node *n)
{
    const struct hs_topo_node *line = ballot_line(b, r, most_common(b, r, same_address));
    /* A cluster of one node has nobody else to ask. */
    if (r->own != LAST && b->out->topo->nodes_n == 1)
        line = ballot_line(b, r, r->own);
    HS_ASSERT(line != NULL);
    memcpy(n->ip, line->ip, sizeof(n->ip));
    n->port = line->port;
    n->cport = line->cport;
    n->hostname = hs_topo_string(b->out->topo, line->hostname);
    HS_ASSERT(n->hostname != NULL); /* there is room for the strings of all columns */
    if (n->ip[0] == '\0')
        n->flags |= HS_NODE_NOADDR;
}

struct tally {
    uint32_t all, fail, down, connected;
};

static void add_accuser(const struct ballot *b, uint32_t c, struct hs_topo_node *n)
{
    const struct row *accuser = ballot_member(b, c, b->views[c]->self);
    if (accuser == NULL || b->out->topo->nodes[accuser->out].slots_n == 0)
        return;
    n->reports_n++;
    if (n->accusers_n < HS_TOPO_ACCUSERS)
        n->accusers[n->accusers_n++].node = accuser->out;
}

static struct tally count(const struct ballot *b, const struct row *r, struct hs_topo_node *n)
{
    struct tally t = {0};
    for (uint32_t c = 0; c < b->views_n; c++) {
        const struct hs_topo_node *line = testimony(b, r, c);
        if (line == NULL)
            continue;
        t.all++;
        t.fail += (line->flags & HS_NODE_FAIL) != 0;
        t.down += (line->flags & VIEW_DOWN) != 0;
        t.connected += line->link_to_ms != 0;
        if ((line->flags & VIEW_DOWN) != 0)
            add_accuser(b, c, n);
        if (line->pong_received_ms > n->pong_received_ms)
            n->pong_received_ms = line->pong_received_ms;
        if (line->ping_sent_ms != 0 &&
            (n->ping_sent_ms == 0 || line->ping_sent_ms < n->ping_sent_ms))
            n->ping_sent_ms = line->ping_sent_ms;
    }
    return t;
}

static void decide_health(const struct ballot *b, const struct row *r, struct hs_topo_node *n)
{
    static const struct hs_topo_node unknown = {.flags = 0};
    const struct hs_topo_node *was =
        r->at[LAST] != HS_TOPO_NONE ? ballot_line(b, r, LAST) : &unknown;
    int64_t now_ms = b->now.wall.ms;
    struct tally t = count(b, r, n);
    if (b->is_held)
        t = (struct tally){0};
    if (ballot_carries(t.fail, t.all - t.fail, (was->flags & HS_NODE_FAIL) != 0))
        n->flags |= HS_NODE_FAIL;
    else if (ballot_carries(t.down, t.all - t.down, (was->flags & VIEW_DOWN) != 0))
        n->flags |= HS_NODE_PFAIL;
    uint16_t raised = n->flags & (uint16_t)~was->flags;
    n->pfail_ms = (raised & HS_NODE_PFAIL) != 0 ? now_ms : was->pfail_ms;
    n->fail_ms = (raised & HS_NODE_FAIL) != 0 ? now_ms : was->fail_ms;
    if (ballot_carries(t.connected, t.all - t.connected, was->link_to_ms != 0 || r->own != LAST))
        n->link_to_ms = was->link_to_ms != 0 ? was->link_to_ms : now_ms;
    /* One server's pending ping says nothing while the others are connected. */
    if (n->link_to_ms != 0 && (n->flags & VIEW_DOWN) == 0)
        n->ping_sent_ms = 0;
    /* The times are on the servers' clocks, which may be ahead. */
    if (r->own != LAST && t.all == 0)
        n->pong_received_ms = now_ms;
    n->pong_received_ms = n->pong_received_ms < now_ms ? n->pong_received_ms : now_ms;
    n->ping_sent_ms = n->ping_sent_ms < now_ms ? n->ping_sent_ms : now_ms;
}

void nodes_decide(const struct ballot *b, const struct row *r)
{
    struct hs_topo_node *n = &b->out->topo->nodes[r->out];
    decide_role(b, r, n);
    decide_address(b, r, n);
    decide_health(b, r, n);
}
