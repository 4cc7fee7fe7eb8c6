/* hello.c - the PING, PONG and MEET with which a fleet member opens a link.
 *
 * These frames check the name and the ID of the peer. They carry nothing else about a member.
 */
#include "fleet/fleet_calls.h"

enum {
    JOINERS_MAX = 16,         /* neighbours that are still fetching the table */
    BUSY_NEIGHBOURS_MIN = 12, /* twice the usual number; each costs a frame per change */
};

/* Writes the gossip entries of a few random members, and returns their number. */
static uint16_t put_referrals(struct hs_core *c, uint8_t *dst)
{
    uint16_t n = 0;

    for (int k = 0; k < 4 * REFERRALS_MAX && n < REFERRALS_MAX; k++) {
        uint16_t ix = c->members.nodes[hs_prng_below(&c->prng, c->members.n)];
        if (c->fleet.members[ix].state == MEMBER_ALIVE)
            core_cache_copy(c, dst + (size_t)n++ * HS_GOSSIP_LEN, c->hot[ix].cache_pos, 1);
    }
    return n;
}

/* `marks` are HS_FLEET_* bits, and `abilities` HS_NAMED_* bits. */
void fleet_send_hello(struct hs_core *c, struct hs_link l, uint16_t type, uint8_t marks,
                      uint8_t abilities)
{
    uint8_t *p = core_msg_begin(c, HS_HDR_LEN + REFERRALS_MAX * HS_GOSSIP_LEN, HS_MFLAG_EXT_DATA);
    bool refers = type == HS_MSG_PONG && (marks & HS_FLEET_REFERRAL) != 0;
    uint16_t referrals_n = refers ? put_referrals(c, p + HS_HDR_LEN) : 0;
    uint32_t len = HS_HDR_LEN + (uint32_t)referrals_n * HS_GOSSIP_LEN;

    c->counters[COUNT_fleet_referrals] += referrals_n > 0;
    core_name_put(c, p, type == HS_MSG_MEET);
    p[HS_OFF_FLEET] = HS_FLEET_MEMBER | marks;
    p[HS_OFF_ABILITIES] |= abilities;
    hs_wire_finish(p, type, referrals_n, 0, len);
    core_send(c, l, core_msg_end(c, len), len, type);
}

static bool is_busy(const struct hs_core *c)
{
    uint32_t neighbours_n = 0, joiners_n = c->unbound_senders_n;

    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++) {
        neighbours_n += c->mesh.neighbours[i].node != SELF;
        joiners_n += c->mesh.neighbours[i].owes_end;
    }
    return joiners_n > JOINERS_MAX || neighbours_n >= BUSY_NEIGHBOURS_MIN;
}

/* Answers a PING or a MEET. A node that has just joined may not have the whole list yet, so it
 * does not tell the sender that it is unlisted, unless the sender is banned. */
void fleet_answer_hello(struct hs_core *c, struct hs_link l, uint16_t sender,
                        const struct message *m)
{
    bool refers = (m->view->frame[HS_OFF_FLEET] & HS_FLEET_REFERRAL) != 0 && is_busy(c);
    bool is_sure = c->own.life == HS_LIFE_MEMBER &&
                   c->now.mono.ms - c->fleet.joined_at >= c->conf.node_timeout_ms;
    bool is_unlisted = sender == NIL16 && (is_sure || core_blacklisted(c, m->sender));

    fleet_send_hello(c, l, HS_MSG_PONG, refers ? HS_FLEET_REFERRAL : 0,
                     is_unlisted ? HS_NAMED_UNLISTED : 0);
}
