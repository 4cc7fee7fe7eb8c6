/* meeting.c - repeats an operator's MEET until the cluster has accepted this node.
 *
 * During a ban, only the MEET's partner lists this node, and a restart or another FORGET makes the
 * partner drop it again. Valkey repeats the MEET to every member that does not connect. hearsayd
 * stops once most of its peers list it, so that a later FORGET still removes a running node.
 */
#include "cluster/calls.h"

/* Call on both ends of the MEET. No ban can apply to a node that has never been in a cluster. Only
 * a hard reset, which changes the ID, clears the epoch. */
void core_meeting_begin(struct hs_core *c, const uint8_t *partner)
{
    if (c->current_epoch == 0 && c->members.n == 1)
        return;
    c->meeting = (struct meeting){.repeat_at = c->now.mono.ms + core_handshake_timeout_ms(c)};
    memcpy(c->meeting.partner.hex, partner, HS_ID_LEN);
}

/* Only a member that lists this node dials it, or sends it a mesh frame. */
static bool lists_us(const struct hs_core *c, uint16_t ix)
{
    const struct cold *n = cold_of(c, ix);

    return n->has_inbound || (n->link_state == LINK_UP && c->links[n->outbound.ix].is_meshed);
}

/* Whether the member has answered with its own ID, so that a MEET cannot reach another cluster. */
static bool has_answered(const struct hs_core *c, uint16_t ix)
{
    return cold_of(c, ix)->link_state == LINK_UP &&
           c->links[cold_of(c, ix)->outbound.ix].has_header;
}

struct poll {
    uint32_t peers_n,
        listing_n;     /* the reachable members that this node dials; those that list it */
    uint16_t stranger; /* one that answers but does not list it, or NIL16 */
};

static struct poll poll_peers(const struct hs_core *c)
{
    struct poll p = {.stranger = NIL16};

    for (uint32_t k = 0; k < c->members.n; k++) {
        uint16_t ix = c->members.nodes[k];
        if (ix == SELF || is_indirect(c, ix) || is_out_of_reach(c, ix) ||
            has_flag(c, ix, HS_NODE_NOADDR))
            continue;
        p.peers_n++;
        p.listing_n += lists_us(c, ix);
        p.stranger = !lists_us(c, ix) && has_answered(c, ix) ? ix : p.stranger;
    }
    return p;
}

/* Another member takes the place of a partner that does not answer. */
static void repeat(struct hs_core *c, uint16_t partner, uint16_t stranger)
{
    uint16_t to = has_answered(c, partner) ? partner : stranger;

    if (lists_us(c, partner) || to == NIL16 || !core_can_ping(c))
        return;
    c->meeting.partner = c->hot[to].id;
    c->mesh.must_refute = true; /* a tombstone may cover the present record */
    edit_past(c, to)->meet = MEET_BY_OPERATOR;
    core_ping(c, to, HS_MSG_MEET);
}

int64_t core_meeting_at(const struct hs_core *c)
{
    return c->meeting.repeat_at != 0 ? c->meeting.repeat_at : NEVER;
}

void core_meeting_tick(struct hs_core *c)
{
    struct meeting *m = &c->meeting;
    int64_t now = c->now.mono.ms;

    if (m->repeat_at == 0 || now < sooner(m->poll_at, m->repeat_at))
        return;
    struct poll p = poll_peers(c);
    uint16_t partner = core_index_find(c, m->partner.hex);
    bool is_due = now >= m->repeat_at;
    /* A sparse partner sends the other members only after the handshake. */
    bool knows_peers = is_due || !c->mesh.is_sparse || p.peers_n > 1;

    m->poll_at = now + TICK_MS;
    if ((knows_peers && 2 * p.listing_n > p.peers_n) || core_is_departing(c) ||
        (is_due && (partner == NIL16 || partner == SELF))) {
        m->repeat_at = 0;
    } else if (is_due) {
        m->repeat_at = now + core_handshake_timeout_ms(c);
        repeat(c, partner, p.stranger);
    }
}
