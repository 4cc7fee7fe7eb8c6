/* ruleset.c - the sets, chains and rules of the agent's table. */
#include "ruleset.h"

#include "batch.h"

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

enum {
    /* Before connection tracking and the usual filters, which must never see a command. */
    PRIORITY = -450,
    TABLE_OWNER = 2, /* NFT_TABLE_F_OWNER, which older headers lack */
    /* nft's numbers for the types of keys. The kernel stores them only for listings. */
    TYPE_IPV4 = 7,
    TYPE_IPV6 = 8,
    TYPE_PORT = 13,
    TYPE_MARK = 19,
    TYPE_BITS = 6,
    /* Positions in the headers. */
    TCP_FLAGS_OFF = 13,
    TCP_SYN = 0x02,
    TCP_RST = 0x04,
    TCP_PSH = 0x08,
    TCP_ACK = 0x10,
    WORD_LEN = 4,
};

static const struct family {
    uint8_t protocol;
    const char *links;          /* the set of exempt connections */
    const char *narrow, *bound; /* the ports that are fenced on some addresses only, and those */
    uint32_t type, address_n;
} families[2] = {
    {NFPROTO_IPV4, "links4", "narrow4", "bound4", TYPE_IPV4, 4},
    {NFPROTO_IPV6, "links6", "narrow6", "bound6", TYPE_IPV6, 16},
};

static const struct direction {
    const char *chain, *closed_chain;
    int hook;
    uint32_t interface;
    size_t server_port_off, peer_port_off;
    size_t peer_address_off[2], server_address_off[2]; /* by family */
} directions[2] = {
    {"input",
     "closed_in",
     NF_INET_LOCAL_IN,
     NFT_META_IIF,
     DESTINATION_PORT_OFF,
     SOURCE_PORT_OFF,
     {12, 8},
     {16, 24}},
    /* A stalled server may still hold requests from before the expiry. It must not answer them. */
    {"output",
     "closed_out",
     NF_INET_LOCAL_OUT,
     NFT_META_OIF,
     SOURCE_PORT_OFF,
     DESTINATION_PORT_OFF,
     {16, 24},
     {12, 8}},
};

static void begin_family(struct batch *b, const struct direction *d, size_t family)
{
    rule_begin(b, d->closed_chain);
    rule_match_meta(b, NFT_META_NFPROTO, &families[family].protocol, 1);
    rule_match_meta(b, NFT_META_L4PROTO, &(uint8_t){IPPROTO_TCP}, 1);
}

/* Loads the server's port, and an address behind it. */
static void load_address(struct batch *b, const struct direction *d, size_t family, size_t off)
{
    rule_load_port(b, d->server_port_off);
    rule_load(b, NFT_PAYLOAD_NETWORK_HEADER, off, families[family].address_n, 1);
}

static void match_flag(struct batch *b, uint8_t flag)
{
    rule_load(b, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS_OFF, 1, 0);
    rule_has_bit(b, flag);
}

static void add_exempting_rules(struct batch *b, const struct direction *d, size_t family)
{
    const struct family *f = &families[family];
    begin_family(b, d, family);
    rule_load_port(b, d->server_port_off);
    rule_lookup(b, f->narrow, true);
    load_address(b, d, family, d->server_address_off[family]);
    rule_lookup(b, f->bound, false);
    rule_verdict(b, NF_ACCEPT, NULL);

    begin_family(b, d, family); /* a client may get the source port of an ended connection */
    match_flag(b, TCP_SYN);
    rule_reset(b);

    begin_family(b, d, family);
    load_address(b, d, family, d->peer_address_off[family]);
    rule_load(b, NFT_PAYLOAD_TRANSPORT_HEADER, d->peer_port_off, sizeof(uint16_t),
              1 + f->address_n / WORD_LEN);
    rule_lookup(b, f->links, true);
    rule_verdict(b, NF_ACCEPT, NULL);
}

static void begin_grace(struct batch *b, const struct direction *d)
{
    rule_begin_protocol(b, d->closed_chain, IPPROTO_TCP);
    rule_load_port(b, d->server_port_off);
    rule_lookup(b, "grace", true);
}

/* In the grace period, TCP retransmits what is dropped. Acknowledgements pass: the client would
 * ignore a reset that is made from a segment which it has already received. */
static void add_incoming_verdicts(struct batch *b, const struct direction *d)
{
    begin_grace(b, d);
    match_flag(b, TCP_PSH);
    rule_verdict(b, NF_DROP, NULL);

    begin_grace(b, d);
    match_flag(b, TCP_ACK);
    rule_verdict(b, NF_ACCEPT, NULL);

    rule_begin_protocol(b, d->closed_chain, IPPROTO_TCP);
    rule_reset(b);
}

/* `reject` would reset only the sender, and a subscriber would wait for ever. A segment that is
 * turned into a reset delivers no data, and the server's retransmissions repeat the reset. */
static void add_outgoing_verdicts(struct batch *b, const struct ruleset *r,
                                  const struct direction *d)
{
    if (r->resets_clients) {
        begin_grace(b, d);
        rule_verdict(b, NF_DROP, NULL);

        rule_begin_protocol(b, d->closed_chain, IPPROTO_TCP);
        rule_write(b, TCP_FLAGS_OFF, TCP_RST | TCP_ACK);
        rule_verdict(b, NF_ACCEPT, NULL);
    }
    rule_begin_protocol(b, d->closed_chain, IPPROTO_TCP); /* also if the kernel skips the write */
    rule_reset(b);
}

static void add_direction(struct batch *b, const struct ruleset *r, const struct direction *d)
{
    /* The only rule that a leased server's packets meet. It costs them one lookup. */
    rule_begin_protocol(b, d->chain, IPPROTO_TCP);
    rule_load_port(b, d->server_port_off);
    rule_lookup(b, "open", false);
    rule_load_port(b, d->server_port_off);
    rule_lookup(b, "enforced", true);
    rule_verdict(b, NFT_GOTO, d->closed_chain);

    /* The resets that the last rule sends pass through these chains too. */
    rule_begin_protocol(b, d->closed_chain, IPPROTO_TCP);
    match_flag(b, TCP_RST);
    rule_verdict(b, NF_ACCEPT, NULL);

    rule_begin_protocol(b, d->closed_chain, IPPROTO_TCP);
    rule_match_local_port(b, d->interface, d->peer_port_off, r->own_port);
    if (d->hook == NF_INET_LOCAL_IN) /* the rule outlives the agent's reservation of that port */
        rule_match_meta(b, NFT_META_PRIORITY, &(uint32_t){RULESET_OWN_PRIORITY}, sizeof(uint32_t));
    rule_verdict(b, NF_ACCEPT, NULL);

    for (size_t family = 0; family < 2; family++)
        add_exempting_rules(b, d, family);

    if (d->hook == NF_INET_LOCAL_IN)
        add_incoming_verdicts(b, d);
    else
        add_outgoing_verdicts(b, r, d);
}

/* ---- transactions ---- */

static void add_removal(struct batch *b)
{
    batch_table(b, NFT_MSG_NEWTABLE); /* deleting a missing table would be an error */
    batch_table(b, NFT_MSG_DELTABLE);
}

static void begin_batch(struct batch *b, const struct ruleset *r)
{
    batch_begin(b, r->name);
    b->table_flags = r->is_pin ? TABLE_OWNER : 0;
}

int ruleset_install(struct mnl_socket *nl, const struct ruleset *r, bool recreate)
{
    const uint32_t timed = NFT_SET_TIMEOUT | NFT_SET_EVAL;
    struct batch b;
    begin_batch(&b, r);
    if (recreate)
        add_removal(&b);
    batch_table(&b, NFT_MSG_NEWTABLE);
    batch_table(&b, NFT_MSG_DELRULE);
    batch_set(&b, "enforced", TYPE_PORT, sizeof(uint16_t), timed);
    batch_set(&b, "open", TYPE_PORT, sizeof(uint16_t), timed);
    batch_set(&b, "grace", TYPE_PORT, sizeof(uint16_t), timed);
    batch_set(&b, "terms", TYPE_MARK, sizeof(uint32_t), timed);
    batch_set(&b, "tickets", TYPE_MARK, sizeof(uint32_t), timed);
    for (const struct family *f = families; f < families + 2; f++) {
        uint32_t type = TYPE_PORT << TYPE_BITS | f->type;
        batch_set(&b, f->bound, type, WORD_LEN + f->address_n, 0);
        batch_set(&b, f->narrow, TYPE_PORT, sizeof(uint16_t), 0);
        batch_set(&b, f->links, type << TYPE_BITS | TYPE_PORT, 2 * WORD_LEN + f->address_n, 0);
    }
    for (const struct direction *d = directions; d < directions + 2; d++) {
        batch_chain(&b, d->chain, d->hook, r->is_pin ? PRIORITY - 1 : PRIORITY);
        batch_chain(&b, d->closed_chain, -1, 0);
        add_direction(&b, r, d);
    }
    batch_chain(&b, "commands", -1, 0);
    command_rules_add(&b, r);
    return batch_commit(&b, nl);
}

/* Each part of a key fills whole words. */
struct key {
    const struct family *family;
    uint8_t bytes[2 * WORD_LEN + sizeof(struct in6_addr)];
    uint32_t n;
};

static void append_port(struct key *k, uint16_t port)
{
    memcpy(k->bytes + k->n, &(uint16_t){htons(port)}, sizeof(port));
    k->n += WORD_LEN;
}

static struct key key_of(uint16_t port, const struct in6_addr *a)
{
    struct key k = {0};
    append_port(&k, port);
    k.family = &families[ip_bytes(a, k.bytes + k.n) == AF_INET ? 0 : 1];
    k.n += k.family->address_n;
    return k;
}

static void add_binds(struct batch *b, uint16_t port, const struct binds *binds)
{
    for (size_t family = 0; family < 2; family++)
        if (binds->is_narrow[family])
            batch_element(b, families[family].narrow, &(uint16_t){htons(port)}, sizeof(port));
    for (uint32_t i = 0; i < binds->addresses.n; i++) {
        struct key k = key_of(port, &binds->addresses.v[i]);
        batch_element(b, k.family->bound, k.bytes, k.n);
    }
}

static void add_link(struct batch *b, uint16_t port, const struct connection *c)
{
    struct key k = key_of(port, &c->peer);
    append_port(&k, c->peer_port);
    batch_element(b, k.family->links, k.bytes, k.n);
}

static void add_exemption(struct batch *b, const struct exemption *e)
{
    for (uint32_t i = 0; i < e->ports.n; i++) {
        add_binds(b, e->ports.v[i], &e->binds);
        for (uint32_t n = 0; n < e->guards.n; n++)
            add_link(b, e->ports.v[i], &e->guards.v[n]);
    }
    for (uint32_t i = 0; i < e->connections.n; i++)
        add_link(b, e->connections.v[i].port, &e->connections.v[i]);
}

int ruleset_exempt(struct mnl_socket *nl, const struct ruleset *r, const struct exemption *v,
                   uint32_t n)
{
    struct batch b;
    begin_batch(&b, r);
    for (const struct family *f = families; f < families + 2; f++) {
        batch_element(&b, f->links, NULL, 0);
        batch_element(&b, f->narrow, NULL, 0);
        batch_element(&b, f->bound, NULL, 0);
    }
    for (uint32_t i = 0; i < n; i++)
        add_exemption(&b, &v[i]);
    return batch_commit(&b, nl);
}

int ruleset_remove(struct mnl_socket *nl, const struct ruleset *r)
{
    struct batch b;
    begin_batch(&b, r);
    add_removal(&b);
    return batch_commit(&b, nl);
}
