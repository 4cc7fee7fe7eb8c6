/* readback.c - reads the agent's table back from the kernel. */
#include "ruleset.h"

#include <libnftnl/gen.h>
#include <libnftnl/set.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdalign.h>

enum { REQUEST_MAX = 256, DUMPS_MAX = 6 };

struct query {
    uint16_t type, flags;
    uint16_t name_attribute;
    const char *name; /* of a chain or a set; NULL for none */
};

static int ask(struct mnl_socket *nl, const char *table, const struct query *q,
               void (*take)(const struct nlmsghdr *, void *), void *ctx)
{
    alignas(struct nlmsghdr) char buf[REQUEST_MAX] = {0};
    struct nlmsghdr *h = nftnl_nlmsg_build_hdr(buf, q->type, NFPROTO_INET, q->flags, 0);
    if (table != NULL) /* every kind of object has its table in this attribute */
        mnl_attr_put_strz(h, NFTA_TABLE_NAME, table);
    if (q->name != NULL)
        mnl_attr_put_strz(h, q->name_attribute, q->name);
    return netlink_call(nl, h, h->nlmsg_len, take, ctx);
}

static void take_generation(const struct nlmsghdr *h, void *out)
{
    struct nftnl_gen *g = nftnl_gen_alloc();
    if (g == NULL)
        return;
    if (nftnl_gen_nlmsg_parse(h, g) == 0)
        *(uint32_t *)out = nftnl_gen_get_u32(g, NFTNL_GEN_ID);
    nftnl_gen_free(g);
}

int readback_generation(struct mnl_socket *nl, uint32_t *out)
{
    *out = 0;
    return ask(nl, NULL, &(struct query){.type = NFT_MSG_GETGEN}, take_generation, out);
}

/* ---- the fingerprint: a sum, because the kernel lists elements in no fixed order ---- */

static void add_object(const struct nlmsghdr *h, void *sum)
{
    /* The header before the attributes holds the generation. */
    size_t off = sizeof(struct nfgenmsg);
    *(uint64_t *)sum +=
        hs_hash(mnl_nlmsg_get_payload_offset(h, off), mnl_nlmsg_get_payload_len(h) - off);
}

struct visitor {
    void (*visit)(struct nftnl_set_elem *e, void *ctx);
    void *ctx;
};

static int visit_element(struct nftnl_set_elem *e, void *visitor)
{
    const struct visitor *v = visitor;
    v->visit(e, v->ctx);
    return 0;
}

static void take_elements(const struct nlmsghdr *h, void *visitor)
{
    struct nftnl_set *s = nftnl_set_alloc();
    if (s == NULL)
        return;
    if (nftnl_set_elems_nlmsg_parse(h, s) == 0)
        nftnl_set_elem_foreach(s, visit_element, visitor);
    nftnl_set_free(s);
}

static int each_element(struct mnl_socket *nl, const struct ruleset *r, const char *set,
                        struct visitor v)
{
    struct query q = {NFT_MSG_GETSETELEM, NLM_F_DUMP, NFTA_SET_ELEM_LIST_SET, set};
    return ask(nl, r->name, &q, take_elements, &v);
}

static void add_element(struct nftnl_set_elem *e, void *sum)
{
    uint32_t n = 0;
    const void *key = nftnl_set_elem_get(e, NFTNL_SET_ELEM_KEY, &n);
    *(uint64_t *)sum += hs_hash(key, key != NULL ? n : 0);
}

/* The kernel resizes a set in the background, and a dump at that time repeats or skips elements. */
static int add_set(struct mnl_socket *nl, const struct ruleset *r, const char *set, uint64_t *out)
{
    uint64_t sum = 0, before = 1;
    int err = 0;
    for (int i = 0; i < DUMPS_MAX && err == 0 && sum != before; i++) {
        before = sum;
        sum = 0;
        err = each_element(nl, r, set, (struct visitor){add_element, &sum});
    }
    *out += sum;
    return err;
}

int readback_fingerprint(struct mnl_socket *nl, const struct ruleset *r, uint64_t *out)
{
    static const struct query queries[] = {
        {NFT_MSG_GETTABLE, 0, 0, NULL},
        {NFT_MSG_GETCHAIN, 0, NFTA_CHAIN_NAME, "input"},
        {NFT_MSG_GETCHAIN, 0, NFTA_CHAIN_NAME, "output"},
        {NFT_MSG_GETRULE, NLM_F_DUMP, 0, NULL},
    };
    static const char *const sets[] = {"links4",  "links6", "narrow4",
                                       "narrow6", "bound4", "bound6"};
    int err = 0;
    *out = 0;
    for (size_t i = 0; i < sizeof(queries) / sizeof(queries[0]) && err == 0; i++)
        err = ask(nl, r->name, &queries[i], add_object, out);
    for (size_t i = 0; i < sizeof(sets) / sizeof(sets[0]) && err == 0; i++)
        err = add_set(nl, r, sets[i], out);
    return err;
}

/* ---- what an earlier process has left ---- */

struct remainder {
    uint16_t port; /* in network order */
    uint64_t ms;
};

static void find_remainder(struct nftnl_set_elem *e, void *remainder)
{
    struct remainder *left = remainder;
    uint32_t n = 0;
    const void *key = nftnl_set_elem_get(e, NFTNL_SET_ELEM_KEY, &n);
    if (key != NULL && n == sizeof(left->port) && memcmp(key, &left->port, n) == 0 &&
        nftnl_set_elem_is_set(e, NFTNL_SET_ELEM_EXPIRATION))
        left->ms = nftnl_set_elem_get_u64(e, NFTNL_SET_ELEM_EXPIRATION);
}

uint32_t readback_enforced_ms(struct mnl_socket *nl, const struct ruleset *r, uint16_t port)
{
    struct remainder left = {.port = htons(port)};
    each_element(nl, r, "enforced", (struct visitor){find_remainder, &left});
    return left.ms < INT32_MAX ? (uint32_t)left.ms : INT32_MAX;
}

struct tags {
    uint32_t server, last, n;
};

static void find_tag(struct nftnl_set_elem *e, void *tags)
{
    struct tags *t = tags;
    uint32_t term, n = 0;
    const void *key = nftnl_set_elem_get(e, NFTNL_SET_ELEM_KEY, &n);
    if (key == NULL || n != sizeof(term))
        return;
    memcpy(&term, key, sizeof(term));
    if (term % HS_AGENT_FOR_MAX != t->server)
        return;
    t->last = term / HS_AGENT_FOR_MAX;
    t->n++;
}

uint32_t readback_term_tag(struct mnl_socket *nl, const struct ruleset *r, uint32_t server)
{
    struct tags t = {.server = server};
    int err = each_element(nl, r, "terms", (struct visitor){find_tag, &t});
    return err == 0 && t.n == 1 ? t.last : 0;
}

int readback_table(struct mnl_socket *nl, const char *name)
{
    return ask(nl, name, &(struct query){.type = NFT_MSG_GETTABLE}, NULL, NULL);
}
