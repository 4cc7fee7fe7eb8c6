/* text.c - writes a topology as a nodes.conf that every version of Redis and Valkey can load.
 *
 * The form is that of Redis 7.2, but empty fields are left out (tls-port=0, an unknown shard ID).
 * Later versions do not need those fields. Redis 7.0 takes everything after the first comma for
 * the host name, and finds plain lines wherever its own cluster could have written them.
 *
 * The writer avoids printf(), which would be nine tenths of the cost of a save.
 */
#include "store_int.h"

#include "hearsay/node_line.h"

#include <string.h>

enum {
    /* Ids, words, separators and numbers of one line; strings come on top. */
    LINE_FIXED_MAX = 512,
    RANGE_MAX = sizeof(" 16383-16383"),
    OPEN_MAX = sizeof(" [16383->-]") + HS_ID_LEN,
    VARS_MAX = 256,
};

static void put_text(struct hs_buffer *w, const char *before, const char *text)
{
    hs_buffer_puts(w, before);
    hs_buffer_puts(w, text);
}

static void put_id(struct hs_buffer *w, const char *before, const char *id)
{
    hs_buffer_puts(w, before);
    hs_buffer_put(w, id, strnlen(id, HS_ID_LEN));
}

static void put_number(struct hs_buffer *w, const char *before, uint64_t number)
{
    hs_buffer_puts(w, before);
    hs_buffer_put_uint(w, number);
}

static void put_time(struct hs_buffer *w, int64_t ms)
{
    put_number(w, " ", hs_topo_shown_ms(ms));
}

static const char *shard_of(const struct hs_topo *t, const struct hs_topo_node *node)
{
    /* A loader refuses a replica whose shard is not its master's. */
    if (node->master < t->nodes_n && t->nodes[node->master].shard_id[0] != '\0')
        node = &t->nodes[node->master];
    return node->shard_id[0] == '\0' ? NULL : node->shard_id;
}

/* Names come from other nodes. A name that a loader would refuse is left out, and the next message
 * of its node restores it. */
static void put_address(struct hs_buffer *w, const struct hs_topo *t,
                        const struct hs_topo_node *node)
{
    const char *shard = shard_of(t, node);
    bool name = node->nodename[0] != '\0' && nodesconf_nodename_valid(node->nodename);
    bool ipv4 = node->client_ipv4[0] != '\0' && nodesconf_address_valid(node->client_ipv4);
    bool ipv6 = node->client_ipv6[0] != '\0' && nodesconf_address_valid(node->client_ipv6);
    bool host = node->hostname[0] != '\0' && nodesconf_hostname_valid(node->hostname);
    bool zone = node->zone[0] != '\0' && nodesconf_nodename_valid(node->zone);
    bool ports = node->client_port != 0 || node->client_tls_port != 0;
    const char *kept = node->kept != NULL ? node->kept : "";
    const char *ip = nodesconf_address_valid(node->ip) ? node->ip : "";

    hs_buffer_puts(w, ip);
    put_number(w, ":", node->port);
    put_number(w, "@", node->cport);
    if (host || name || ipv4 || ipv6 || node->tls_port != 0 || shard != NULL || zone || ports ||
        kept[0] != '\0')
        put_text(w, ",", host ? node->hostname : "");
    if (zone)
        put_text(w, ",availability-zone=", node->zone);
    if (node->client_tls_port != 0)
        put_number(w, ",client-tls-port=", node->client_tls_port);
    if (node->client_port != 0)
        put_number(w, ",client-tcp-port=", node->client_port);
    if (ipv6)
        put_text(w, ",client-ipv6=", node->client_ipv6);
    if (ipv4)
        put_text(w, ",client-ipv4=", node->client_ipv4);
    if (node->tls_port != 0)
        put_number(w, ",tls-port=", node->tls_port);
    if (name)
        put_text(w, ",nodename=", node->nodename);
    if (shard != NULL)
        put_id(w, ",shard-id=", shard);
    hs_buffer_puts(w, kept);
}

static void put_open_slots(struct hs_buffer *w, const struct hs_topo *t,
                           const struct hs_topo_open *v, uint32_t n, const char *arrow)
{
    for (uint32_t i = 0; i < n; i++) {
        put_number(w, " [", v[i].slot);
        put_id(w, arrow, t->nodes[v[i].node].id.hex);
        hs_buffer_puts(w, "]");
    }
}

static void put_node(struct hs_buffer *w, const struct hs_topo *t, const struct hs_owned_ranges *r,
                     uint32_t ix)
{
    const struct hs_topo_node *node = &t->nodes[ix];
    /* A node in handshake has only a temporary ID. */
    if ((node->flags & HS_NODE_HANDSHAKE) != 0)
        return;
    put_id(w, "", node->id.hex);
    hs_buffer_puts(w, " ");
    put_address(w, t, node);
    hs_buffer_puts(w, " ");
    hs_node_flags_put(w, node->flags);
    put_id(w, " ", node->master < t->nodes_n ? t->nodes[node->master].id.hex : "-");
    put_time(w, node->ping_sent_ms);
    put_time(w, node->pong_received_ms);
    put_number(w, " ", hs_topo_epoch(t, ix));
    hs_buffer_puts(w, hs_topo_is_connected(node) ? " connected" : " disconnected");
    hs_owned_ranges_put(w, r, ix);
    if ((node->flags & HS_NODE_MYSELF) != 0) {
        put_open_slots(w, t, t->migrating, t->migrating_n, "->-");
        put_open_slots(w, t, t->importing, t->importing_n, "-<-");
    }
    hs_buffer_puts(w, "\n");
}

size_t nodesconf_epochs(char to[NODESCONF_EPOCHS_MAX], uint64_t current, uint64_t last_vote)
{
    struct hs_buffer w = hs_buffer_fixed(to, NODESCONF_EPOCHS_MAX);
    put_number(&w, "vars currentEpoch ", current);
    put_number(&w, " lastVoteEpoch ", last_vote);
    HS_ASSERT(!w.failed);
    return w.n;
}

static void put_last_stream(struct hs_buffer *w, const struct hs_topo_stream *s)
{
    if (s->incarnation == 0 && s->messages_n == 0)
        return;
    put_number(w, " hearsayStream ", s->incarnation);
    put_number(w, ",", s->messages_n);
    put_number(w, ",", s->first_ms);
    put_number(w, ",", s->last_ms);
}

/* One mapping of this size returns to the kernel after the save, unlike a buffer that has grown. */
static size_t size_max(const struct hs_topo *t, const struct hs_owned_ranges *r)
{
    size_t n = VARS_MAX + NODESCONF_TAGS_MAX + (t->kept_vars != NULL ? strlen(t->kept_vars) : 0) +
               (size_t)r->n * RANGE_MAX + ((size_t)t->migrating_n + t->importing_n) * OPEN_MAX;
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const struct hs_topo_node *node = &t->nodes[i];
        n += LINE_FIXED_MAX + strlen(node->hostname) + strlen(node->nodename) +
             strlen(node->client_ipv4) + strlen(node->client_ipv6) + strlen(node->zone) +
             (node->kept != NULL ? strlen(node->kept) : 0);
    }
    return n;
}

char *hs_nodesconf_text(const struct hs_topo *t, size_t *n)
{
    struct hs_owned_ranges ranges;
    if (!hs_owned_ranges_init(&ranges, t))
        return NULL;
    size_t size = size_max(t, &ranges);
    char *text = hs_reserve(size), epochs[NODESCONF_EPOCHS_MAX], tags[NODESCONF_TAGS_MAX];
    if (text != NULL) {
        struct hs_buffer w = hs_buffer_fixed(text, size);
        for (uint32_t i = 0; i < t->nodes_n; i++)
            put_node(&w, t, &ranges, i);
        hs_buffer_put(&w, epochs, nodesconf_epochs(epochs, t->current_epoch, t->last_vote_epoch));
        hs_buffer_put(&w, tags, nodesconf_tags_text(tags, t));
        put_last_stream(&w, &t->last_stream);
        put_text(&w, t->kept_vars != NULL ? t->kept_vars : "", "\n");
        HS_ASSERT(!w.failed);
        *n = w.n;
    }
    hs_owned_ranges_fini(&ranges);
    return text;
}
