/* played_members.h - the functions of core_asks.h, for a core that the test plays.
 *
 * Member 0 is the node under test. Peer k has the link k.
 */
#ifndef PLAYED_MEMBERS_H
#define PLAYED_MEMBERS_H

#include "hearsay/core_asks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { PLAYED_PROCESS = 7, PLAYED_INCARNATION = 5 };

static struct {
    uint32_t members_n, peers, children;
    uint64_t published_n, incarnation;
    struct hs_ask_member second; /* member 1, apart from its ID */
    bool has_passed;
    uint64_t changes_n; /* of member 1; with 0, the core has no journal */
    uint64_t visits_n;
} played = {.members_n = 1, .incarnation = PLAYED_INCARNATION};

static inline struct hs_ask_member played_member(uint32_t i)
{
    struct hs_ask_member m = i == 1 ? played.second : (struct hs_ask_member){0};
    char hex[HS_ID_LEN + 1];

    snprintf(hex, sizeof(hex), "%040u", i);
    memcpy(m.id.hex, hex, HS_ID_LEN);
    m.process += PLAYED_PROCESS;
    return m;
}

static inline uint64_t played_key(uint32_t i)
{
    return hs_wire_id_hash(0, played_member(i).id.hex);
}

enum hs_own_standing hs_core_standing(const struct hs_core *c)
{
    (void)c;
    return HS_OWN_MEMBER;
}

bool hs_core_knows_audience(const struct hs_core *c)
{
    (void)c;
    return true;
}

bool hs_core_expects_audience(const struct hs_core *c)
{
    (void)c;
    return false;
}

uint64_t hs_core_changes_n(const struct hs_core *c)
{
    (void)c;
    return played.changes_n;
}

hs_ix hs_core_changed_member(const struct hs_core *c, uint64_t entry)
{
    (void)c, (void)entry;
    return 1;
}

hs_ix hs_core_members_end(const struct hs_core *c)
{
    (void)c;
    return played.members_n;
}

struct hs_ask_member hs_core_member_at(const struct hs_core *c, hs_ix ix, const char **name)
{
    (void)c;
    played.visits_n++;
    *name = ix == 1 ? "second" : "";
    return played_member(ix);
}

struct hs_ask_member hs_core_member_with(const struct hs_core *c, const struct hs_node_id *id)
{
    char hex[HS_ID_LEN + 1] = "";

    (void)c;
    return played_member((uint32_t)strtoul(memcpy(hex, id->hex, HS_ID_LEN), NULL, 10));
}

struct hs_ask_item hs_core_own_item(const struct hs_core *c)
{
    (void)c;
    return (struct hs_ask_item){.key = played_key(0), .process = PLAYED_PROCESS};
}

struct hs_ask_id hs_core_last_message(const struct hs_core *c, bool is_count)
{
    (void)c, (void)is_count;
    return (struct hs_ask_id){played_key(0), played.incarnation, played.published_n++};
}

uint64_t hs_core_own_incarnation(const struct hs_core *c, const struct hs_ask_id *id)
{
    (void)c, (void)id;
    return played.incarnation;
}

bool hs_core_has_passed(const struct hs_core *c, const struct hs_ask_id *id)
{
    (void)c, (void)id;
    return played.has_passed;
}

uint32_t hs_core_ask_peers(const struct hs_core *c)
{
    (void)c;
    return played.peers;
}

uint32_t hs_core_ask_children(const struct hs_core *c, const struct hs_ask_id *id)
{
    (void)c, (void)id;
    return played.children;
}

struct hs_link hs_core_peer_link(const struct hs_core *c, uint32_t peer)
{
    (void)c;
    return (struct hs_link){.ix = peer};
}

bool hs_core_link_is_up(const struct hs_core *c, struct hs_link l)
{
    (void)c;
    return (played.peers >> l.ix & 1) != 0;
}

#endif
