/* parse.c - a reply to CLUSTER NODES into a view.
 *
 *   ID IP:PORT@CPORT[,HOSTNAME[,NAME=VALUE...]] FLAGS MASTER PING PONG EPOCH LINK [SLOTS...]
 *
 * The first pass collects the IDs, so that the second can resolve references to later lines.
 * The parser of nodes.conf does not fit: it drops times and link states, and refuses handshakes.
 */
#include "view.h"

#include <stdio.h>
#include <string.h>

struct span {
    const char *p;
    size_t n;
};

/* Removes the text up to the first separator from *rest, and returns it. */
static struct span cut(struct span *rest, char separator)
{
    const char *at = memchr(rest->p, separator, rest->n);
    struct span head = {rest->p, at != NULL ? (size_t)(at - rest->p) : rest->n};
    size_t used = head.n + (at != NULL);
    rest->p += used;
    rest->n -= used;
    return head;
}

static struct span cut_line(struct span *rest)
{
    struct span line = cut(rest, '\n');
    line.n -= line.n > 0 && line.p[line.n - 1] == '\r';
    return line;
}

static bool is(struct span s, const char *word)
{
    return s.n == strlen(word) && memcmp(s.p, word, s.n) == 0;
}

static bool number(struct span s, uint64_t max, uint64_t *out)
{
    uint64_t v = 0;
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] < '0' || s.p[i] > '9' || __builtin_mul_overflow(v, 10, &v) ||
            __builtin_add_overflow(v, (uint64_t)(s.p[i] - '0'), &v))
            return false;
    *out = v;
    return s.n > 0 && v <= max;
}

static bool small_number(struct span s, uint16_t max, uint16_t *out)
{
    uint64_t v = 0;
    bool ok = number(s, max, &v);
    *out = (uint16_t)v;
    return ok;
}

static bool node_id(struct span s, struct hs_node_id *id)
{
    if (s.n != HS_ID_LEN || !hs_wire_id_valid((const uint8_t *)s.p))
        return false;
    memcpy(id->hex, s.p, HS_ID_LEN);
    return true;
}

static uint16_t flags_of(struct span words)
{
    static const struct {
        const char *word;
        uint16_t flag;
    } known[] = {
        {"master", HS_NODE_MASTER},       {"slave", HS_NODE_SLAVE},
        {"myself", HS_NODE_MYSELF},       {"fail?", HS_NODE_PFAIL},
        {"fail", HS_NODE_FAIL},           {"noaddr", HS_NODE_NOADDR},
        {"handshake", HS_NODE_HANDSHAKE}, {"nofailover", HS_NODE_NOFAILOVER},
        {"primary", HS_NODE_MASTER},      {"replica", HS_NODE_SLAVE},
    };
    uint16_t flags = 0;
    while (words.n > 0) {
        struct span word = cut(&words, ',');
        size_t i = 0;
        while (i < sizeof(known) / sizeof(known[0]) && !is(word, known[i].word))
            i++;
        if (i < sizeof(known) / sizeof(known[0]))
            flags |= known[i].flag;
    }
    return flags;
}

/* A numeric address or a host name. The text reaches logs, events and the resolver. */
static bool host(struct span s, char *out, size_t out_n)
{
    if (s.n >= out_n)
        return false;
    for (size_t i = 0; i < s.n; i++) {
        char c = s.p[i];
        bool is_alnum = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (!is_alnum && c != '.' && c != ':' && c != '-' && c != '_' && c != '%')
            return false;
    }
    memcpy(out, s.p, s.n);
    out[s.n] = '\0';
    return true;
}

/* An IPv6 address has no brackets, so the port follows the last colon. An unusable host costs the
 * node its address, not the server its view. */
static bool address(struct hs_topo *t, struct hs_topo_node *n, struct span field)
{
    char name[HS_HOSTNAME_MAX + 1];
    struct span bus = cut(&field, ',');
    struct span client = cut(&bus, '@');
    const char *colon = memrchr(client.p, ':', client.n);
    if (colon == NULL)
        return false;
    struct span ip = {client.p, (size_t)(colon - client.p)};
    struct span port = {colon + 1, client.n - ip.n - 1};
    if (!small_number(port, UINT16_MAX, &n->port) || !small_number(bus, UINT16_MAX, &n->cport))
        return false;
    if (!host(ip, n->ip, sizeof(n->ip)))
        n->ip[0] = '\0';
    if (host(cut(&field, ','), name, sizeof(name)))
        n->hostname = hs_topo_string(t, name);
    HS_ASSERT(n->hostname != NULL); /* the string area is as large as the text */
    return true;
}

static bool slot_range(struct hs_topo *t, uint16_t ix, struct span item)
{
    uint16_t first, last;
    struct span from = cut(&item, '-');
    if (!small_number(from, HS_SLOTS - 1, &first) ||
        !small_number(item.n > 0 ? item : from, HS_SLOTS - 1, &last) || last < first)
        return false;
    for (uint32_t slot = first; slot <= last; slot++) {
        if (t->owner[slot] != HS_TOPO_NONE)
            return false;
        t->owner[slot] = ix;
    }
    t->nodes[ix].slots_n = (uint16_t)(t->nodes[ix].slots_n + last - first + 1);
    return true;
}

/* [SLOT->-ID] or [SLOT-<-ID]. Any other bracketed item is a newer server's, and is ignored. */
static void open_slot(struct view *v, struct span item)
{
    struct hs_topo *t = v->topo;
    struct hs_topo_open open;
    struct hs_node_id id;
    cut(&item, '[');
    struct span slot = cut(&item, '-');
    struct span arrow = cut(&item, '-');
    if (!small_number(slot, HS_SLOTS - 1, &open.slot) || !node_id(cut(&item, ']'), &id))
        return;
    open.node = view_find(v, &id);
    if (open.node != HS_TOPO_NONE && is(arrow, ">") && t->migrating_n < t->open_max)
        t->migrating[t->migrating_n++] = open;
    if (open.node != HS_TOPO_NONE && is(arrow, "<") && t->importing_n < t->open_max)
        t->importing[t->importing_n++] = open;
}

/* The functions below return NULL, or what is wrong with the line. */

static const char *add_node(struct view *v, struct span line)
{
    struct hs_node_id id;
    if (!node_id(cut(&line, ' '), &id))
        return "invalid node ID";
    cut(&line, ' ');
    uint16_t flags = flags_of(cut(&line, ' '));
    if ((flags & HS_NODE_HANDSHAKE) != 0) /* its ID is a placeholder */
        return NULL;
    if (view_find(v, &id) != HS_TOPO_NONE)
        return "duplicate node ID";
    if ((flags & HS_NODE_MASTER) != 0 && (flags & HS_NODE_SLAVE) != 0)
        return "both master and replica";
    if ((flags & HS_NODE_MYSELF) != 0 && v->self != HS_TOPO_NONE)
        return "second 'myself' flag";
    if (v->topo->nodes_n == v->topo->nodes_max)
        return "more nodes than cluster-nodes-max allows";
    if ((flags & HS_NODE_MYSELF) != 0)
        v->self = (uint16_t)v->topo->nodes_n;
    view_add(v, &id)->flags = flags & (uint16_t)~HS_NODE_MYSELF;
    return NULL;
}

static const char *fill_node(struct view *v, struct span line)
{
    struct hs_node_id id;
    uint64_t ping, pong;
    memcpy(id.hex, cut(&line, ' ').p, HS_ID_LEN);
    struct span where = cut(&line, ' ');
    if ((flags_of(cut(&line, ' ')) & HS_NODE_HANDSHAKE) != 0)
        return NULL;
    uint16_t ix = view_find(v, &id);
    struct hs_topo_node *n = &v->topo->nodes[ix];
    if (!address(v->topo, n, where))
        return "invalid address";
    if (node_id(cut(&line, ' '), &id) && (n->flags & HS_NODE_SLAVE) != 0 && view_find(v, &id) != ix)
        n->master = view_find(v, &id);
    if (!number(cut(&line, ' '), INT64_MAX, &ping) || !number(cut(&line, ' '), INT64_MAX, &pong) ||
        !number(cut(&line, ' '), UINT64_MAX, &n->config_epoch))
        return "invalid time or epoch";
    n->ping_sent_ms = (int64_t)ping;
    n->pong_received_ms = (int64_t)pong;
    struct span link = cut(&line, ' ');
    n->link_to_ms = is(link, "connected");
    if (n->link_to_ms == 0 && !is(link, "disconnected"))
        return "invalid link state";
    while (line.n > 0) {
        struct span item = cut(&line, ' ');
        if (item.n > 0 && item.p[0] == '[')
            open_slot(v, item);
        else if (item.n > 0 && !slot_range(v->topo, ix, item))
            return "invalid or duplicate slot range";
    }
    return NULL;
}

static bool each_line(struct view *v, struct span text,
                      const char *(*read)(struct view *v, struct span line), char why[VIEW_WHY_LEN])
{
    for (unsigned line_n = 1; text.n > 0; line_n++) {
        struct span line = cut_line(&text);
        const char *error = line.n > 0 ? read(v, line) : NULL;
        if (error != NULL) {
            snprintf(why, VIEW_WHY_LEN, "line %u: %s", line_n, error);
            return false;
        }
    }
    return true;
}

/* How many parts the separator divides the text into, up to max. */
static uint32_t parts(struct span text, char separator, uint32_t max)
{
    uint32_t n = 0;
    for (; text.n > 0 && n < max; n++)
        cut(&text, separator);
    return n;
}

struct view *view_parse(const char *text, size_t n, uint32_t nodes_max, char why[VIEW_WHY_LEN])
{
    HS_ASSERT(n < UINT32_MAX);
    HS_ASSERT(nodes_max < HS_TOPO_NONE);
    struct span all = {text, n};
    struct view *v =
        view_create(parts(all, '\n', nodes_max), parts(all, '[', HS_SLOTS), (uint32_t)n);
    snprintf(why, VIEW_WHY_LEN, "%s", v == NULL ? "out of memory" : "no nodes");
    if (v == NULL || !each_line(v, all, add_node, why) || !each_line(v, all, fill_node, why) ||
        v->topo->nodes_n == 0) {
        view_destroy(v);
        return NULL;
    }
    view_finish(v);
    return v;
}
