/* nodesconf_text.h - sample lines of nodes.conf, and assertions on the parsed topology. */
#ifndef HS_TEST_NODESCONF_TEXT_H
#define HS_TEST_NODESCONF_TEXT_H

#include "hs_test.h"
#include "store_int.h"

#include <stdio.h>
#include <string.h>

#define ID_A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define ID_B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define ID_C "cccccccccccccccccccccccccccccccccccccccc"
#define ID_D "dddddddddddddddddddddddddddddddddddddddd"
#define ADDR "127.0.0.1:7000@17000"
#define ME_TO(addr, slots) ID_A " " addr " myself,master - 0 0 7 connected" slots "\n"
#define ME ME_TO(ADDR, " 0-99")
#define VARS "vars currentEpoch 9 lastVoteEpoch 8\n"

enum { NOW_MS = 1000000 };

static struct hs_conf_error err;

static inline struct hs_topo *parse(const char *text)
{
    return hs_nodesconf_parse(text, strlen(text), NOW_MS, &err);
}

static inline struct hs_topo *must_parse(const char *text)
{
    struct hs_topo *t = parse(text);
    ck_assert_msg(t != NULL, "line %u: %s", err.line, err.text);
    return t;
}

static inline void assert_same_node(const struct hs_topo *a, const struct hs_topo *b, uint32_t i)
{
    const struct hs_topo_node *x = &a->nodes[i];
    uint16_t ix = hs_topo_find(b, &x->id);
    ck_assert_uint_ne(ix, HS_TOPO_NONE);
    const struct hs_topo_node *y = &b->nodes[ix];
    ck_assert_mem_eq(x->shard_id, y->shard_id, HS_ID_LEN);
    ck_assert_str_eq(x->ip, y->ip);
    ck_assert_uint_eq(x->port, y->port);
    ck_assert_uint_eq(x->tls_port, y->tls_port);
    ck_assert_uint_eq(x->cport, y->cport);
    ck_assert_uint_eq(x->flags, y->flags);
    ck_assert_uint_eq(x->slots_n, y->slots_n);
    ck_assert_uint_eq(x->config_epoch, y->config_epoch);
    ck_assert_int_eq(x->ping_sent_ms, y->ping_sent_ms);
    ck_assert_int_eq(x->pong_received_ms, y->pong_received_ms);
    ck_assert_str_eq(x->hostname, y->hostname);
    ck_assert_str_eq(x->nodename, y->nodename);
    ck_assert_str_eq(x->client_ipv4, y->client_ipv4);
    ck_assert_str_eq(x->client_ipv6, y->client_ipv6);
    ck_assert_str_eq(x->zone, y->zone);
    ck_assert_uint_eq(x->client_port, y->client_port);
    ck_assert_uint_eq(x->client_tls_port, y->client_tls_port);
    ck_assert_int_eq(x->master == HS_TOPO_NONE, y->master == HS_TOPO_NONE);
    if (x->master != HS_TOPO_NONE)
        ck_assert_mem_eq(a->nodes[x->master].id.hex, b->nodes[y->master].id.hex, HS_ID_LEN);
}

static inline void assert_same(const struct hs_topo *a, const struct hs_topo *b)
{
    ck_assert_uint_eq(a->nodes_n, b->nodes_n);
    for (uint32_t i = 0; i < a->nodes_n; i++)
        assert_same_node(a, b, i);
    ck_assert_mem_eq(a->nodes[0].id.hex, b->nodes[0].id.hex, HS_ID_LEN);
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++) {
        ck_assert_int_eq(a->owner[slot] == HS_TOPO_NONE, b->owner[slot] == HS_TOPO_NONE);
        if (a->owner[slot] != HS_TOPO_NONE)
            ck_assert_mem_eq(a->nodes[a->owner[slot]].id.hex, b->nodes[b->owner[slot]].id.hex,
                             HS_ID_LEN);
    }
    ck_assert_uint_eq(a->migrating_n, b->migrating_n);
    ck_assert_uint_eq(a->importing_n, b->importing_n);
    for (uint32_t i = 0; i < a->migrating_n; i++)
        ck_assert_uint_eq(a->migrating[i].slot, b->migrating[i].slot);
    for (uint32_t i = 0; i < a->importing_n; i++)
        ck_assert_uint_eq(a->importing[i].slot, b->importing[i].slot);
    ck_assert_uint_eq(a->current_epoch, b->current_epoch);
    ck_assert_uint_eq(a->last_vote_epoch, b->last_vote_epoch);
}

static inline void assert_survives_a_round_trip(const struct hs_topo *t)
{
    size_t n, again_n;
    char *text = hs_nodesconf_text(t, &n);
    ck_assert_uint_eq(strlen(text), n);
    struct hs_topo *copy = must_parse(text);
    assert_same(t, copy);
    char *again = hs_nodesconf_text(copy, &again_n);
    ck_assert_uint_eq(n, again_n);
    hs_free(again);
    hs_topo_destroy(copy);
    hs_free(text);
}

static inline size_t read_file(const char *path, char *buf, size_t max)
{
    FILE *f = fopen(path, "r");
    ck_assert_ptr_nonnull(f);
    size_t n = fread(buf, 1, max - 1, f);
    buf[n] = '\0';
    fclose(f);
    return n;
}

#endif
