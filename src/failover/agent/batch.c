/* batch.c - nftables objects as netlink messages. */
#include "batch.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libnftnl/chain.h>
#include <libnftnl/expr.h>
#include <libnftnl/rule.h>
#include <libnftnl/set.h>
#include <libnftnl/table.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

enum {
    BATCH_MAX = 200 * 1024, /* below the default size of a socket's send buffer */
    MESSAGE_MAX = 2048,     /* the longest rule has about 1 KiB */
    LOOPBACK_INDEX = 1,
};

void batch_begin(struct batch *b, const char *table)
{
    *b = (struct batch){.table = table, .buf = hs_reserve(BATCH_MAX)};
    if (b->buf == NULL)
        b->err = -ENOMEM;
    else
        b->n = nftnl_batch_begin(b->buf, b->sequence++)->nlmsg_len;
}

int batch_commit(struct batch *b, struct mnl_socket *nl)
{
    HS_ASSERT(b->rule == NULL);
    if (b->err == 0) {
        b->n += nftnl_batch_end(b->buf + b->n, b->sequence++)->nlmsg_len;
        b->err = netlink_call(nl, b->buf, b->n, NULL, NULL);
    }
    hs_free(b->buf);
    return b->err;
}

/* Whether an object was allocated, and the batch can take its message. */
static bool accepts(struct batch *b, const void *object)
{
    if (b->err == 0 && object == NULL)
        b->err = -ENOMEM;
    if (b->err == 0 && BATCH_MAX - b->n < (size_t)2 * MESSAGE_MAX)
        b->err = -EMSGSIZE;
    return b->err == 0;
}

static struct nlmsghdr *header(struct batch *b, uint16_t type, uint16_t flags)
{
    return nftnl_nlmsg_build_hdr(b->buf + b->n, type, NFPROTO_INET, flags, b->sequence++);
}

static void append(struct batch *b, const struct nlmsghdr *h)
{
    HS_ASSERT(h->nlmsg_len <= MESSAGE_MAX);
    b->n += h->nlmsg_len;
}

void batch_table(struct batch *b, uint16_t type)
{
    if (!accepts(b, b->table))
        return;
    struct nlmsghdr *h = header(b, type, 0);
    mnl_attr_put_strz(h, type == NFT_MSG_DELRULE ? NFTA_RULE_TABLE : NFTA_TABLE_NAME, b->table);
    if (type == NFT_MSG_NEWTABLE)
        mnl_attr_put_u32(h, NFTA_TABLE_FLAGS, htonl(b->table_flags)); /* wakes a dormant table */
    append(b, h);
}

void batch_chain(struct batch *b, const char *name, int hook, int32_t priority)
{
    struct nftnl_chain *c = nftnl_chain_alloc();
    if (accepts(b, c)) {
        nftnl_chain_set_str(c, NFTNL_CHAIN_TABLE, b->table);
        nftnl_chain_set_str(c, NFTNL_CHAIN_NAME, name);
        if (hook >= 0) {
            nftnl_chain_set_str(c, NFTNL_CHAIN_TYPE, "filter");
            nftnl_chain_set_u32(c, NFTNL_CHAIN_HOOKNUM, (uint32_t)hook);
            nftnl_chain_set_s32(c, NFTNL_CHAIN_PRIO, priority);
            nftnl_chain_set_u32(c, NFTNL_CHAIN_POLICY, NF_ACCEPT);
        }
        struct nlmsghdr *h = header(b, NFT_MSG_NEWCHAIN, NLM_F_CREATE);
        nftnl_chain_nlmsg_build_payload(h, c);
        append(b, h);
    }
    if (c != NULL)
        nftnl_chain_free(c);
}

static struct nftnl_set *named_set(struct batch *b, const char *name)
{
    struct nftnl_set *s = nftnl_set_alloc();
    if (s != NULL) {
        nftnl_set_set_str(s, NFTNL_SET_TABLE, b->table);
        nftnl_set_set_str(s, NFTNL_SET_NAME, name);
    }
    return s;
}

void batch_set(struct batch *b, const char *name, uint32_t type, uint32_t key_n, uint32_t flags)
{
    struct nftnl_set *s = named_set(b, name);
    if (accepts(b, s)) {
        nftnl_set_set_u32(s, NFTNL_SET_ID, b->sequence);
        nftnl_set_set_u32(s, NFTNL_SET_KEY_TYPE, type);
        nftnl_set_set_u32(s, NFTNL_SET_KEY_LEN, key_n);
        nftnl_set_set_u32(s, NFTNL_SET_FLAGS, flags);
        struct nlmsghdr *h = header(b, NFT_MSG_NEWSET, NLM_F_CREATE);
        nftnl_set_nlmsg_build_payload(h, s);
        append(b, h);
    }
    if (s != NULL)
        nftnl_set_free(s);
}

void batch_element(struct batch *b, const char *set, const void *key, uint32_t key_n)
{
    struct nftnl_set *s = named_set(b, set);
    struct nftnl_set_elem *e = s != NULL && key != NULL ? nftnl_set_elem_alloc() : NULL;
    if (e != NULL) {
        nftnl_set_elem_set(e, NFTNL_SET_ELEM_KEY, key, key_n);
        nftnl_set_elem_add(s, e);
    }
    if (accepts(b, s) && (key == NULL || accepts(b, e))) {
        struct nlmsghdr *h = key != NULL ? header(b, NFT_MSG_NEWSETELEM, NLM_F_CREATE)
                                         : header(b, NFT_MSG_DELSETELEM, 0);
        nftnl_set_elems_nlmsg_build_payload(h, s);
        append(b, h);
    }
    if (s != NULL)
        nftnl_set_free(s);
}

/* ---- rules ---- */

void rule_begin(struct batch *b, const char *chain)
{
    HS_ASSERT(b->rule == NULL);
    b->rule = nftnl_rule_alloc();
    if (!accepts(b, b->rule))
        return;
    nftnl_rule_set_str(b->rule, NFTNL_RULE_TABLE, b->table);
    nftnl_rule_set_str(b->rule, NFTNL_RULE_CHAIN, chain);
}

static void rule_end(struct batch *b)
{
    if (b->err == 0) {
        struct nlmsghdr *h = header(b, NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND);
        nftnl_rule_nlmsg_build_payload(h, b->rule);
        append(b, h);
    }
    if (b->rule != NULL)
        nftnl_rule_free(b->rule);
    b->rule = NULL;
}

/* NULL after a failure. The rule owns the expression. */
static struct nftnl_expr *expression(struct batch *b, const char *name)
{
    struct nftnl_expr *e = b->err == 0 ? nftnl_expr_alloc(name) : NULL;
    if (e != NULL)
        nftnl_rule_add_expr(b->rule, e);
    return accepts(b, e) ? e : NULL;
}

static void add_meta(struct batch *b, uint32_t key, uint16_t direction)
{
    struct nftnl_expr *e = expression(b, "meta");
    if (e == NULL)
        return;
    nftnl_expr_set_u32(e, NFTNL_EXPR_META_KEY, key);
    nftnl_expr_set_u32(e, direction, NFT_REG32_00);
}

void rule_load_meta(struct batch *b, uint32_t key)
{
    add_meta(b, key, NFTNL_EXPR_META_DREG);
}

void rule_store_meta(struct batch *b, uint32_t key)
{
    add_meta(b, key, NFTNL_EXPR_META_SREG);
}

void rule_load(struct batch *b, uint32_t base, size_t off, size_t n, uint32_t word)
{
    struct nftnl_expr *e = expression(b, "payload");
    if (e == NULL)
        return;
    nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_BASE, base);
    nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_OFFSET, (uint32_t)off);
    nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_LEN, (uint32_t)n);
    nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_DREG, NFT_REG32_00 + word);
}

void rule_equals(struct batch *b, const void *value, size_t n)
{
    struct nftnl_expr *e = expression(b, "cmp");
    if (e == NULL)
        return;
    nftnl_expr_set_u32(e, NFTNL_EXPR_CMP_SREG, NFT_REG32_00);
    nftnl_expr_set_u32(e, NFTNL_EXPR_CMP_OP, NFT_CMP_EQ);
    nftnl_expr_set(e, NFTNL_EXPR_CMP_DATA, value, (uint32_t)n);
}

void rule_has_bit(struct batch *b, uint8_t bit)
{
    struct nftnl_expr *e = expression(b, "bitwise");
    if (e == NULL)
        return;
    nftnl_expr_set_u32(e, NFTNL_EXPR_BITWISE_SREG, NFT_REG32_00);
    nftnl_expr_set_u32(e, NFTNL_EXPR_BITWISE_DREG, NFT_REG32_00);
    nftnl_expr_set_u32(e, NFTNL_EXPR_BITWISE_LEN, 1);
    nftnl_expr_set(e, NFTNL_EXPR_BITWISE_MASK, &bit, 1);
    nftnl_expr_set(e, NFTNL_EXPR_BITWISE_XOR, &(uint8_t){0}, 1);
    rule_equals(b, &bit, 1);
}

void rule_write(struct batch *b, size_t off, uint8_t byte)
{
    struct nftnl_expr *e = expression(b, "immediate");
    if (e == NULL)
        return;
    nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_DREG, NFT_REG32_00);
    nftnl_expr_set(e, NFTNL_EXPR_IMM_DATA, &byte, 1);
    e = expression(b, "payload");
    if (e == NULL)
        return;
    nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_BASE, NFT_PAYLOAD_TRANSPORT_HEADER);
    nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_OFFSET, (uint32_t)off);
    nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_LEN, 1);
    nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_SREG, NFT_REG32_00);
}

void rule_lookup(struct batch *b, const char *set, bool is_member)
{
    struct nftnl_expr *e = expression(b, "lookup");
    if (e == NULL)
        return;
    nftnl_expr_set_u32(e, NFTNL_EXPR_LOOKUP_SREG, NFT_REG32_00);
    nftnl_expr_set_str(e, NFTNL_EXPR_LOOKUP_SET, set);
    nftnl_expr_set_u32(e, NFTNL_EXPR_LOOKUP_FLAGS, is_member ? 0 : NFT_LOOKUP_F_INV);
}

void rule_update(struct batch *b, const char *set, uint32_t timeout_ms)
{
    struct nftnl_expr *e = expression(b, "dynset");
    if (e == NULL)
        return;
    nftnl_expr_set_u32(e, NFTNL_EXPR_DYNSET_SREG_KEY, NFT_REG32_00);
    nftnl_expr_set_str(e, NFTNL_EXPR_DYNSET_SET_NAME, set);
    nftnl_expr_set_u32(e, NFTNL_EXPR_DYNSET_OP,
                       timeout_ms != 0 ? NFT_DYNSET_OP_UPDATE : NFT_DYNSET_OP_DELETE);
    if (timeout_ms != 0)
        nftnl_expr_set_u64(e, NFTNL_EXPR_DYNSET_TIMEOUT, timeout_ms);
}

void rule_verdict(struct batch *b, int verdict, const char *chain)
{
    struct nftnl_expr *e = expression(b, "immediate");
    if (e != NULL) {
        nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_DREG, NFT_REG_VERDICT);
        nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_VERDICT, (uint32_t)verdict);
        if (chain != NULL)
            nftnl_expr_set_str(e, NFTNL_EXPR_IMM_CHAIN, chain);
    }
    rule_end(b);
}

void rule_reset(struct batch *b)
{
    struct nftnl_expr *e = expression(b, "reject");
    if (e != NULL)
        nftnl_expr_set_u32(e, NFTNL_EXPR_REJECT_TYPE, NFT_REJECT_TCP_RST);
    rule_end(b);
}

/* ---- common matches ---- */

void rule_match_meta(struct batch *b, uint32_t key, const void *value, size_t n)
{
    rule_load_meta(b, key);
    rule_equals(b, value, n);
}

void rule_begin_protocol(struct batch *b, const char *chain, uint8_t protocol)
{
    rule_begin(b, chain);
    rule_match_meta(b, NFT_META_L4PROTO, &protocol, 1);
}

void rule_load_port(struct batch *b, size_t off)
{
    rule_load(b, NFT_PAYLOAD_TRANSPORT_HEADER, off, sizeof(uint16_t), 0);
}

void rule_match_local_port(struct batch *b, uint32_t interface, size_t off, uint16_t port)
{
    rule_match_meta(b, interface, &(uint32_t){LOOPBACK_INDEX}, sizeof(uint32_t));
    rule_load_port(b, off);
    rule_equals(b, &(uint16_t){htons(port)}, sizeof(port));
}
