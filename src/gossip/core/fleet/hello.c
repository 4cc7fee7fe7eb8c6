/* hello.c - the PING and PONG with which a fleet member opens a link.
 *
 * These frames check the name and the ID of the peer. A later PING may request an address test.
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

/* Returns the frame, with room for the gossip entries of a referral or of an address test. */
static uint8_t *begin(struct hs_core *c, uint8_t marks)
{
    _Static_assert(ADDRESS_TESTS_MAX <= REFERRALS_MAX, "both fit the frame");
    uint8_t *p = core_msg_begin(c, HS_HDR_LEN + REFERRALS_MAX * HS_GOSSIP_LEN, HS_MFLAG_EXT_DATA);

    core_name_put(c, p, false);
    p[HS_OFF_FLEET] = HS_FLEET_MEMBER | marks;
    return p;
}

static void finish(struct hs_core *c, struct hs_link l, uint8_t *p, uint16_t type,
                   uint16_t entries_n)
{
    uint32_t len = HS_HDR_LEN + (uint32_t)entries_n * HS_GOSSIP_LEN;

    hs_wire_finish(p, type, entries_n, 0, len);
    core_send(c, l, core_msg_end(c, len), len, type);
}

/* `marks` are HS_FLEET_* bits, and `abilities` HS_NAMED_* bits. */
void fleet_send_hello(struct hs_core *c, struct hs_link l, uint16_t type, uint8_t marks,
                      uint8_t abilities)
{
    uint8_t *p = begin(c, marks);
    bool refers = type == HS_MSG_PONG && (marks & HS_FLEET_REFERRAL) != 0;
    uint16_t referrals_n = refers ? put_referrals(c, p + HS_HDR_LEN) : 0;

    c->counters[COUNT_fleet_referrals] += referrals_n > 0;
    p[HS_OFF_ABILITIES] |= abilities;
    finish(c, l, p, type, referrals_n);
}

/* Requests a connection from the peer to each address that is not empty. */
void fleet_request_tests(struct hs_core *c, struct hs_link l,
                         const char *const ips[ADDRESS_TESTS_MAX])
{
    uint8_t *p = begin(c, HS_FLEET_TEST);
    uint16_t n = 0;

    for (uint32_t i = 0; i < ADDRESS_TESTS_MAX; i++)
        if (ips[i][0] != '\0')
            hs_wire_put_gossip(p + HS_HDR_LEN + (size_t)n++ * HS_GOSSIP_LEN,
                               &(struct hs_gossip){.id = c->hot[SELF].id, .ip = ips[i]});
    finish(c, l, p, HS_MSG_PING, n);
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
 * does not tell the sender that it is unlisted, unless the sender is banned. `marks` are further
 * HS_FLEET_* bits. */
void fleet_answer_hello(struct hs_core *c, struct hs_link l, uint16_t sender,
                        const struct message *m, uint8_t marks)
{
    bool refers = (m->view->frame[HS_OFF_FLEET] & HS_FLEET_REFERRAL) != 0 && is_busy(c);
    bool is_sure = c->own.life == HS_LIFE_MEMBER &&
                   c->now.mono.ms - c->fleet.joined_at >= c->conf.node_timeout_ms;
    bool is_unlisted = sender == NIL16 && (is_sure || core_blacklisted(c, m->sender));

    fleet_send_hello(c, l, HS_MSG_PONG, marks | (refers ? HS_FLEET_REFERRAL : 0),
                     is_unlisted ? HS_NAMED_UNLISTED : 0);
}

/* Tells `join`, or a node of another cluster, only who this member is. */
void fleet_answer_outsider(struct hs_core *c, struct hs_link l, const struct message *m)
{
    uint8_t *p = begin(c, 0);

    if (hs_wire_id_is_anonymous(m->sender))
        p[HS_OFF_MODE] = HS_MODE_HEARSAY;
    finish(c, l, p, HS_MSG_PONG, 0);
}
