/* check_topo_hosts.c - what goes with one host is found from where the servers stand. */
/* test: group=compute jobs=quick,asan */
#include "hearsay/topo.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

enum { NODES_MAX = 64 };

static char zones[NODES_MAX][2];

/* "aAb": a master in place a, a replica of it there, one in b; the next shard follows a blank. A
 * '-' has no known place, '!' before a letter means marked as failed. The first node is a guard. */
static struct hs_topo *standing(const char *where, enum hs_topo_places by)
{
    struct hs_topo *t = hs_topo_create(NODES_MAX, 0, 0);
    uint16_t master = HS_TOPO_NONE;
    uint32_t n = 1;
    for (uint32_t i = 0; i < NODES_MAX; i++) {
        t->nodes[i].master = HS_TOPO_NONE;
        t->nodes[i].zone = "";
    }
    for (const char *p = where; *p != '\0'; p++) {
        if (*p == ' ') {
            master = HS_TOPO_NONE;
            continue;
        }
        struct hs_topo_node *to = &t->nodes[n];
        to->flags = *p == '!' ? HS_NODE_FAIL : 0;
        p += *p == '!';
        snprintf(zones[n], sizeof(zones[n]), "%c", *p);
        if (*p != '-' && by == HS_TOPO_ZONES)
            to->zone = zones[n];
        else if (*p != '-')
            strcpy(to->ip, zones[n]);
        to->master = master;
        to->slots_n = master == HS_TOPO_NONE;
        master = master == HS_TOPO_NONE ? (uint16_t)n : master;
        n++;
    }
    t->nodes_n = n;
    return t;
}

TEST(whole_shards_and_half_of_the_masters_are_told)
{
    static const struct {
        const char *where;
        bool is_spread;
        uint32_t shards, masters;
    } rows[] = {
        {"ab bc ca", true, 0, 0},
        {"aa bc ca", true, 1, 0},
        {"aa bb cc", true, 3, 0},
        {"aab bbc cca", true, 0, 0},
        {"aa!b bc ca", true, 1, 0}, /* a replica that failed is no copy elsewhere, */
        {"a!a bc ca", true, 0, 0},  /* nor one here: a shard without any is told as that */
        {"a bc ca", true, 0, 0},
        {"ab ac bc", true, 0, 2},
        {"ab ac bc ba", true, 0, 2}, /* the other two are no majority of four */
        {"ab ac bc ba cb", true, 0, 0},
        {"xb ya ab zc ac wd ae", true, 0, 0},
        {"xb ya ab zc ac ad", true, 0, 3},
        {"bc ya ab bc ac bd ad bd", true, 0, 4},
        {"ab ba", true, 0, 0},     /* two masters elect nobody, wherever they stand */
        {"aa aa aa", false, 0, 0}, /* a laptop, or one address for all */
        {"-- -- --", false, 0, 0},
        {"a- b- -a", true, 0, 0}, /* who is not known may stand anywhere */
        {"", false, 0, 0},
    };
    for (int by = HS_TOPO_HOSTS; by <= HS_TOPO_ZONES; by++)
        for (size_t r = 0; r < sizeof(rows) / sizeof(rows[0]); r++) {
            struct hs_topo_crowd c;
            struct hs_topo *t = standing(rows[r].where, (enum hs_topo_places)by);
            hs_topo_crowd(t, (enum hs_topo_places)by, &c);
            ck_assert_msg(c.is_spread == rows[r].is_spread && c.shards_n == rows[r].shards &&
                              c.masters_n == rows[r].masters,
                          "%s: %d, %u shards, %u masters", rows[r].where, c.is_spread, c.shards_n,
                          c.masters_n);
            hs_topo_destroy(t);
        }
}

TEST(the_first_shards_are_named_and_all_are_counted)
{
    struct hs_topo_crowd c;
    struct hs_topo *t = standing("ab bb cc dd ee ff gg hh ii jj kk", HS_TOPO_HOSTS);
    hs_topo_crowd(t, HS_TOPO_HOSTS, &c);
    ck_assert_uint_eq(c.shards_n, 10);
    for (uint16_t i = 0; i < HS_TOPO_CROWD_SHOWN; i++)
        ck_assert_int_eq(c.shards[i], 3 + 2 * i);
    hs_topo_destroy(t);
}

/* Each of the 4^6 placements of six masters is compared with a plain count. */
TEST(a_place_with_half_of_the_masters_is_found_in_any_order)
{
    struct hs_topo *t = standing("a a a a a a", HS_TOPO_HOSTS);
    for (uint32_t code = 0; code < 4096; code++) {
        uint32_t counts[4] = {0}, most = 0;
        struct hs_topo_crowd c;
        for (uint32_t i = 0; i < 6; i++) {
            uint32_t place = code >> 2 * i & 3;
            t->nodes[i + 1].ip[0] = (char)('a' + place);
            most = ++counts[place] > most ? counts[place] : most;
        }
        hs_topo_crowd(t, HS_TOPO_HOSTS, &c);
        ck_assert_int_eq(c.is_spread, most < 6);
        ck_assert_uint_eq(c.voters_n, most < 6 ? 6 : 0);
        ck_assert_uint_eq(c.masters_n, most >= 3 && most < 6 ? most : 0);
        if (c.masters_n > 0)
            ck_assert_uint_eq(counts[t->nodes[c.master].ip[0] - 'a'], most);
    }
    hs_topo_destroy(t);
}

TEST(a_shard_is_found_at_any_index)
{
    enum { SHARDS = 100 };
    struct hs_topo *t = hs_topo_create(2 * SHARDS + 1, 0, 0);
    for (uint32_t i = 0; i < 2 * SHARDS + 1; i++) { /* the last node is not in the topology */
        t->nodes[i].slots_n = i < SHARDS || i == 2 * SHARDS;
        t->nodes[i].master = i < SHARDS ? HS_TOPO_NONE : (uint16_t)(i % SHARDS);
        snprintf(t->nodes[i].ip, HS_IP_LEN, "%u", i);
    }
    t->nodes_n = 2 * SHARDS;
    for (uint32_t master = 0; master < SHARDS; master++) {
        struct hs_topo_crowd c;
        snprintf(t->nodes[SHARDS + master].ip, HS_IP_LEN, "%u", master);
        hs_topo_crowd(t, HS_TOPO_HOSTS, &c);
        ck_assert(c.shards_n == 1 && c.shards[0] == master && c.voters_n == SHARDS);
        snprintf(t->nodes[SHARDS + master].ip, HS_IP_LEN, "elsewhere");
    }
    hs_topo_destroy(t);
}

TEST(only_servers_count_and_the_first_node_may_be_one)
{
    struct hs_topo_crowd c;
    struct hs_topo *t = standing("a a", HS_TOPO_HOSTS);
    t->nodes[0].ip[0] = 'b';
    t->nodes[3] = (struct hs_topo_node){.ip = "a", .slots_n = 1}; /* not in the topology */
    hs_topo_crowd(t, HS_TOPO_HOSTS, &c);
    ck_assert(!c.is_spread);
    t->nodes[0].slots_n = 1;
    hs_topo_crowd(t, HS_TOPO_HOSTS, &c);
    ck_assert(c.is_spread && c.voters_n == 3 && c.masters_n == 2);
    t->nodes[0].ip[0] = 'a';
    t->nodes[1].ip[0] = 'b';
    hs_topo_crowd(t, HS_TOPO_HOSTS, &c);
    ck_assert(c.is_spread && c.voters_n == 3 && c.masters_n == 2);
    t->nodes[0].slots_n = 0;
    t->nodes[0].master = 2;
    hs_topo_crowd(t, HS_TOPO_HOSTS, &c);
    ck_assert(c.shards_n == 1 && c.shards[0] == 2);
    hs_topo_destroy(t);
}
