/* meeting.c - repeats an operator's MEET until the cluster has accepted this node.
 *
 * During a ban, only the MEET's partner lists this node, and a restart or another FORGET makes the
 * partner drop it again. Valkey repeats the MEET to every member that does not connect. hearsayd
 * stops once most of its peers list it, or when a new ban begins after the old ban has ended, so
 * that a later FORGET still removes a running node.
 */
#include "cluster/calls.h"

enum {
    ROUNDING_MS = 2000, /* each of two compared bans arrives rounded down to seconds */
    REDIAL_MS = 1000,   /* time to dial a partner that has dropped this node, and to hear why */
};

/* Call on both ends of the MEET. No ban can apply to a node that has never been in a cluster. Only
 * a hard reset, which changes the ID, clears the epoch. */
void core_meeting_begin(struct hs_core *c, const uint8_t *partner)
{
    if (c->current_epoch == 0 && c->members.n == 1)
        return;
    c->meeting = (struct meeting){.repeat_at = c->now.mono.ms + core_handshake_timeout_ms(c),
                                  .free_at = c->now.mono.ms};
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

/* Another member has banned this node. Rounding hides whether the first ban began just before or
 * just after the MEET. It began before if it has not cost this node its link to the partner. */
static void ban_heard(struct hs_core *c, uint16_t sender, uint64_t left_s)
{
    struct meeting *m = &c->meeting;
    uint16_t partner = core_index_find(c, m->partner.hex);
    int64_t ttl_ms = (int64_t)c->conf.blacklist_ttl_s * 1000;
    int64_t ends_at = c->now.mono.ms + sooner((int64_t)(uint32_t)left_s * 1000, ttl_ms);
    bool is_lifted =
        !m->knows_ban && partner != NIL16 && partner != sender && has_answered(c, partner);

    if (ends_at - ttl_ms + ROUNDING_MS >= m->free_at && !is_lifted)
        m->repeat_at = 0;
    m->free_at = later(m->free_at, ends_at);
    m->knows_ban = true;
}

/* Looks for a ban of this node in a member's PING, PONG or MEET. */
void core_meeting_read(struct hs_core *c, uint16_t sender, const struct message *m)
{
    struct hs_ext ext;
    uint32_t off = m->view->ext_off;

    while (c->meeting.repeat_at != 0 && hs_wire_ext_next(m->view, &off, &ext))
        if (ext.type == HS_EXT_FORGOTTEN_NODE &&
            memcmp(ext.data, c->hot[SELF].id.hex, HS_ID_LEN) == 0)
            ban_heard(c, sender, hs_get64(ext.data + HS_X_FORGOTTEN_TTL));
}

struct poll {
    uint32_t peers_n;   /* the reachable members that this node dials */
    uint32_t listing_n; /* those that list it */
    uint16_t stranger;  /* one that answers but does not list it, or NIL16 */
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

/* Another member takes the place of a partner that does not answer. Valkey 8.0.1 aborts on a link's
 * second MEET from an unknown sender, so such a MEET waits for an answer on a new link. */
static void repeat(struct hs_core *c, uint16_t partner, uint16_t stranger)
{
    uint16_t to = has_answered(c, partner) ? partner : stranger;

    if (to == NIL16 || !core_can_ping(c))
        return;
    c->meeting.partner = c->hot[to].id;
    if (c->links[cold_of(c, to)->outbound.ix].has_sent_meet) {
        core_close_outbound(c, to, c->now.mono.ms);
        c->meeting.repeat_at = c->now.mono.ms + REDIAL_MS;
        return;
    }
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

    if (partner != NIL16 && lists_us(c, partner))
        m->repeat_at = later(m->repeat_at, now + REDIAL_MS);
    bool is_due = now >= m->repeat_at;
    /* A sparse partner sends the other members only after the handshake. */
    bool knows_peers =
        !c->mesh.is_sparse || p.peers_n > 1 || now >= m->free_at + core_handshake_timeout_ms(c);

    m->poll_at = now + TICK_MS;
    if ((knows_peers && 2 * p.listing_n > p.peers_n) || core_is_departing(c) ||
        (is_due && (partner == NIL16 || partner == SELF))) {
        m->repeat_at = 0;
    } else if (is_due) {
        m->repeat_at = now + core_handshake_timeout_ms(c);
        repeat(c, partner, p.stranger);
    }
}
