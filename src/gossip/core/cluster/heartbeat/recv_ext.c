/* recv_ext.c - applies received extensions: names, shard ID, forgotten nodes and the digest. */
#include "cluster/calls.h"

/* A string field of struct names, and its bit in name_bits. */
struct text {
    uint8_t bit;
    char *field;
    size_t field_n;
};

/* Stores a received name. "" clears the field, and so does a name that does not fit. */
static void set_text(struct hs_core *c, uint16_t ix, struct text t, const char *text)
{
    uint8_t *bits = &edit_cold(c, ix)->name_bits;
    size_t n = 0;

    while (text[n] != '\0' && n < t.field_n - 1)
        n++;
    n = text[n] == '\0' ? n : 0;
    if ((*bits & t.bit) == 0 && n == 0)
        return; /* avoid touching an unused page */
    if (memcmp(t.field, text, n) == 0 && t.field[n] == '\0')
        return;
    memset(t.field, 0, t.field_n);
    memcpy(t.field, text, n);
    *bits = (uint8_t)(n > 0 ? *bits | t.bit : *bits & ~t.bit);
    core_node_changed(c, ix);
    core_want_save(c);
}

/* Stores the sender's shard ID, or else its master's. A replica adopts its master's shard ID. */
static void take_shard(struct hs_core *c, uint16_t sender, const uint8_t *shard)
{
    uint16_t master = cold_of(c, sender)->master;

    if (shard != NULL) {
        core_set_shard(c, sender, shard);
        if (sender == cold_of(c, SELF)->master)
            core_set_shard(c, SELF, shard);
    } else if (master != NIL16) {
        core_set_shard(c, sender, core_shard_of(c, master));
    }
}

/* The values in one message's extensions; "" or 0 if absent. */
struct ext_values {
    const char *host, *node, *ipv4, *ipv6, *zone;
    uint16_t port, tls_port;
    const uint8_t *shard;
};

static void set_ports(struct hs_core *c, uint16_t ix, uint16_t port, uint16_t tls_port)
{
    struct names *n = &c->names[ix];
    uint8_t *bits = &edit_cold(c, ix)->name_bits;

    if ((*bits & NAME_PORTS) == 0 && port == 0 && tls_port == 0)
        return;
    if (n->client_port == port && n->client_tls_port == tls_port)
        return;
    n->client_port = port;
    n->client_tls_port = tls_port;
    *bits = (uint8_t)(port != 0 || tls_port != 0 ? *bits | NAME_PORTS : *bits & ~NAME_PORTS);
    core_node_changed(c, ix);
    core_want_save(c);
}

/* Treats a name as absent if nodes.conf could not store it. */
static void set_names(struct hs_core *c, uint16_t ix, const struct ext_values *x)
{
    struct names *n = &c->names[ix];
    int any =
        x->host[0] | x->node[0] | x->ipv4[0] | x->ipv6[0] | x->zone[0] | x->port | x->tls_port;

    if (any == 0 && (cold_of(c, ix)->name_bits & NAME_NAMES) == 0)
        return;
    set_text(c, ix, (struct text){NAME_HOST, n->hostname, sizeof(n->hostname)},
             hs_wire_hostname_valid(x->host) ? x->host : "");
    set_text(c, ix, (struct text){NAME_NODE, n->nodename, sizeof(n->nodename)},
             hs_wire_nodename_valid(x->node) ? x->node : "");
    set_text(c, ix, (struct text){NAME_IPV4, n->client_ipv4, sizeof(n->client_ipv4)},
             hs_wire_ip_valid(x->ipv4) ? x->ipv4 : "");
    set_text(c, ix, (struct text){NAME_IPV6, n->client_ipv6, sizeof(n->client_ipv6)},
             hs_wire_ip_valid(x->ipv6) ? x->ipv6 : "");
    set_text(c, ix, (struct text){NAME_ZONE, n->zone, sizeof(n->zone)},
             hs_wire_zone_valid(x->zone) ? x->zone : "");
    set_ports(c, ix, x->port, x->tls_port);
}

static void read_ext(struct hs_core *c, uint16_t sender, const struct message *m,
                     const struct hs_ext *ext, struct ext_values *x)
{
    switch (ext->type) {
    case HS_EXT_HOSTNAME:
        x->host = (const char *)ext->data;
        break;
    case HS_EXT_HUMAN_NODENAME:
        x->node = (const char *)ext->data;
        break;
    case HS_EXT_CLIENT_IPV4:
        x->ipv4 = (const char *)ext->data;
        break;
    case HS_EXT_CLIENT_IPV6:
        x->ipv6 = (const char *)ext->data;
        break;
    case HS_EXT_CLIENT_PORT:
        x->port = hs_get16(ext->data);
        break;
    case HS_EXT_CLIENT_TLS_PORT:
        x->tls_port = hs_get16(ext->data);
        break;
    case HS_EXT_ZONE:
        x->zone = (const char *)ext->data;
        break;
    case HS_EXT_SHARDID:
        x->shard = ext->data;
        break;
    case HS_EXT_FORGOTTEN_NODE:
        if (!m->is_relayed)
            core_forget_heard(c, sender, ext->data, hs_get64(ext->data + HS_X_FORGOTTEN_TTL));
        break;
    case HS_EXT_DIGEST:
        core_digest_read(c, sender, m, ext);
        break;
    default:
        break; /* unknown, Redis-specific or malformed */
    }
}

/* Whether the sender supports extensions but omits them, because it does not know yet that this
 * node does. Otherwise it would at least send its shard ID. */
static bool withholds(const struct message *m)
{
    return m->view->ext_n == 0 && (m->mflags & HS_MFLAG_EXT_DATA) != 0;
}

/* Applies a member's extensions. Clears absent names, unless the list is cut or withheld. */
void core_ext_read(struct hs_core *c, uint16_t sender, const struct message *m)
{
    static const struct names none;
    bool is_whole = (m->view->marks & HS_VIEW_EXT_CUT) == 0 && !withholds(m);
    bool has_none = (cold_of(c, sender)->name_bits & NAME_NAMES) == 0; /* avoids a page fault */
    const struct names *had = is_whole || has_none ? &none : &c->names[sender];
    struct ext_values read = {.host = had->hostname,
                              .node = had->nodename,
                              .ipv4 = had->client_ipv4,
                              .ipv6 = had->client_ipv6,
                              .zone = had->zone,
                              .port = had->client_port,
                              .tls_port = had->client_tls_port};
    struct hs_ext ext;
    uint32_t off = m->view->ext_off;

    while (hs_wire_ext_next(m->view, &off, &ext))
        read_ext(c, sender, m, &ext, &read);
    if (!core_texts_are_in_record(c, sender))
        set_names(c, sender, &read);
    take_shard(c, sender, read.shard);
}
