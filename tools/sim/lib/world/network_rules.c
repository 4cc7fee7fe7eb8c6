/* network_rules.c - where nodes live, and what happens to what they send each other.
 *
 * A rule holds for one direction between two sets of nodes, until it is
 * healed. Without rules a frame only takes its time.
 */
#include "sim_int.h"

#include <arpa/inet.h>

enum {
    DELAY_US = 150,  /* the least one-way delay in a data centre */
    JITTER_US = 350, /* the largest random addition */
    TAIL_PART = 64,  /* one frame in 64 is queued behind other traffic */
    TAIL_US = 4000,  /* the longest time in such a queue */
    TRIES_MAX = 8,   /* of a frame whose packets get lost */
};

/* 10.x.y.z, from 1 up. */
void addr_text(uint32_t addr, char ip[HS_IP_LEN])
{
    uint32_t a = addr + 1;

    snprintf(ip, HS_IP_LEN, "10.%u.%u.%u", a >> 16 & 255, a >> 8 & 255, a & 255);
}

uint32_t addr_of_text(const char *ip)
{
    struct in_addr a;

    if (inet_pton(AF_INET, ip, &a) != 1 || ntohl(a.s_addr) >> 24 != 10)
        return HS_NIL;
    return (ntohl(a.s_addr) & 0xffffff) - 1;
}

uint32_t addr_new(struct hs_sim *s, uint32_t node)
{
    HS_ASSERT(s->addrs_n < s->addrs_max);
    s->addr_node[s->addrs_n] = node;
    return s->addrs_n++;
}

/* The availability zone. Without zones, all hosts are in zone 0. */
uint32_t zone_of_host(const struct hs_sim *s, uint32_t i)
{
    return s->opts.zones_n == 0 || i < s->n * s->opts.skew_percent / 100 ? 0 : i % s->opts.zones_n;
}

/* ---- rules ---- */

static bool applies(const struct rule *r, uint32_t from, uint32_t to)
{
    return (r->from[from] != 0 && r->to[to] != 0) ||
           (r->both && r->from[to] != 0 && r->to[from] != 0);
}

bool net_blocked(const struct hs_sim *s, uint32_t from, uint32_t to)
{
    for (uint32_t k = 0; k < s->rules_n; k++)
        if (s->rules[k].kind == RULE_BLOCK && applies(&s->rules[k], from, to))
            return true;
    return s->nodes[from].unplugged || s->nodes[to].unplugged;
}

/* What rules of one kind do to this direction: delays and breaks add up, and of
 * bandwidths the smallest holds. 0 without a rule. */
int64_t net_amount(const struct hs_sim *s, enum rule_kind kind, uint32_t from, uint32_t to)
{
    int64_t all = 0;

    for (uint32_t k = 0; k < s->rules_n; k++) {
        const struct rule *r = &s->rules[k];
        if (r->kind != kind || !applies(r, from, to))
            continue;
        if (kind != RULE_CLOG)
            all += r->amount;
        else if (all == 0 || r->amount < all)
            all = r->amount;
    }
    return all;
}

/* Takes a copy of the rule and its sets. False if there are as many as there may be. */
bool net_rule(struct hs_sim *s, const struct rule *rule)
{
    if (s->rules_n == RULES_MAX) {
        violation(s, HS_NIL, "the network has %d faults, and no more at a time", RULES_MAX);
        return false;
    }
    struct rule *r = &s->rules[s->rules_n++];
    *r = *rule;
    s->rule_changes_n++;
    r->from = must(hs_alloc(s->n));
    r->to = must(hs_alloc(s->n));
    memcpy(r->from, rule->from, s->n);
    memcpy(r->to, rule->to, s->n);
    for (uint32_t i = 0; i < s->n; i++)
        if (r->from[i] != 0 || r->to[i] != 0)
            checks_sick(s, i, 1);
    return true;
}

/* What is lost is sent again after a while, which doubles. How long it takes until it
 * arrives, beyond the way itself. */
int64_t net_again(struct hs_sim *s, uint32_t from, uint32_t to, int64_t first_us)
{
    int64_t lost = s->rules_n == 0 ? 0 : net_amount(s, RULE_LOSSY, from, to), us = 0;

    for (int k = 0; lost > 0 && k < TRIES_MAX && hs_prng_below(&s->prng, 1000000) < lost; k++)
        us += first_us << k;
    return us;
}

int64_t net_delay(struct hs_sim *s, uint32_t from, uint32_t to)
{
    int64_t us = DELAY_US + (int64_t)hs_prng_below(&s->prng, JITTER_US);

    if (hs_prng_below(&s->prng, TAIL_PART) == 0)
        us += hs_prng_below(&s->prng, TAIL_US);
    if (s->opts.distance_us != 0 && zone_of_host(s, from) != zone_of_host(s, to))
        us += s->opts.distance_us;
    return s->rules_n == 0 ? us : us + net_amount(s, RULE_SLOW, from, to);
}

/* Queues a frame behind the host's other frames. Returns the time until the frame has left. */
int64_t net_uplink(struct hs_sim *s, uint32_t from, uint32_t len)
{
    struct node *n = &s->nodes[from];

    if (s->opts.uplink_kb_s == 0)
        return 0;
    n->uplink_free_at = hs_max(n->uplink_free_at, s->now) + len * MS / s->opts.uplink_kb_s;
    return n->uplink_free_at - s->now;
}
