/* same_topo.h - whether two frozen views say the same, and if not, which field differs.
 * What neither shows is left out: accusers beyond their number, strings' addresses. */
#ifndef SAME_TOPO_H
#define SAME_TOPO_H

#include "hearsay/topo.h"

#include <string.h>

#define SAME(field) \
    if (a->field != b->field) \
        return #field;
#define SAME_TEXT(field) \
    if (strcmp(a->field, b->field) != 0) \
        return #field;
#define SAME_BYTES(field, n) \
    if (memcmp(a->field, b->field, (n) * sizeof(a->field[0])) != 0) \
        return #field;

/* NULL: they do. */
static inline const char *other_in_node(const struct hs_topo_node *a, const struct hs_topo_node *b)
{
    SAME(ping_sent_ms)
    SAME(pong_received_ms)
    SAME(heard_to_ms)
    SAME(heard_from_ms)
    SAME(link_from_ms)
    SAME(link_from.ix)
    SAME(link_from.gen)
    SAME(repl_offset)
    SAME(has_rtt)
    SAME(rtt_ms)
    SAME(rtt_min_ms)
    SAME(rtt_smooth_8)
    SAME(reports_n)
    SAME(accusers_n)
    SAME_BYTES(accusers, a->accusers_n)
    SAME(flags)
    SAME(master)
    SAME_BYTES(id.hex, HS_ID_LEN)
    SAME_BYTES(shard_id, HS_ID_LEN)
    SAME_TEXT(ip)
    SAME(port)
    SAME(tls_port)
    SAME(cport)
    SAME(slots_n)
    SAME(config_epoch)
    SAME(link_to_ms)
    SAME(link_to.ix)
    SAME(link_to.gen)
    SAME_TEXT(hostname)
    SAME_TEXT(nodename)
    SAME_TEXT(client_ipv4)
    SAME_TEXT(client_ipv6)
    SAME(client_port)
    SAME(client_tls_port)
    SAME_TEXT(zone)
    if (strcmp(hs_topo_tags(a), hs_topo_tags(b)) != 0)
        return "tags";
    SAME(pfail_ms)
    SAME(fail_ms)
    SAME(split_with)
    SAME(split_slot)
    return NULL;
}

static inline const char *other_in_topo(const struct hs_topo *a, const struct hs_topo *b)
{
    SAME(version)
    SAME(nodes_n)
    for (uint32_t i = 0; i < a->nodes_n; i++) {
        const char *field = other_in_node(&a->nodes[i], &b->nodes[i]);
        if (field != NULL)
            return field;
    }
    SAME_BYTES(owner, HS_SLOTS)
    SAME(migrating_n)
    SAME(importing_n)
    SAME_BYTES(migrating, a->migrating_n)
    SAME_BYTES(importing, a->importing_n)
    SAME(current_epoch)
    SAME(last_vote_epoch)
    SAME(ok)
    SAME(size)
    SAME(expects_slots)
    SAME(slots_assigned)
    SAME(slots_ok)
    SAME(slots_pfail)
    SAME(slots_fail)
    SAME_BYTES(sent, HS_MSG_TYPES)
    SAME_BYTES(received, HS_MSG_TYPES)
    SAME(foreign_n)
    SAME(second_n)
    SAME(client_ips)
    SAME(taken_ms)
    SAME(strings_n)
    return NULL;
}

#endif
