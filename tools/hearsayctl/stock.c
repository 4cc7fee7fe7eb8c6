/* stock.c - the view of a Redis or Valkey server, or of a hearsayd without HEARSAY STATUS.
 *
 * CLUSTER NODES is nodes.conf without its last line, so the parser of that file reads it. */
#include "cluster.h"

#include "hearsay/store.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void copy_node(struct node *to, const struct server *s, const struct hs_topo *t, uint32_t ix)
{
    const struct hs_topo_node *n = &t->nodes[ix];
    memcpy(to->id, n->id.hex, HS_ID_LEN);
    if (n->master != HS_TOPO_NONE)
        memcpy(to->master_id, t->nodes[n->master].id.hex, HS_ID_LEN);
    snprintf(to->ip, sizeof(to->ip), "%s", n->ip);
    snprintf(to->hostname, sizeof(to->hostname), "%s", n->hostname);
    node_set_address(to, s, n->port, n->tls_port);
    to->is_replica = (n->flags & HS_NODE_SLAVE) != 0;
    to->epoch = (int64_t)hs_topo_epoch(t, ix);
    to->state = (n->flags & HS_NODE_FAIL) != 0    ? NODE_FAIL
                : (n->flags & HS_NODE_PFAIL) != 0 ? NODE_PFAIL
                                                  : NODE_OK;
}

static void copy_slots(struct cluster *c, const struct hs_topo *t)
{
    for (uint16_t first = 0, last; first < HS_SLOTS; first = last + 1) {
        for (last = first; last + 1 < HS_SLOTS && t->owner[last + 1] == t->owner[first];)
            last++;
        if (t->owner[first] != HS_TOPO_NONE)
            node_add_range(&c->nodes[t->owner[first]], first, last);
    }
}

static bool contains(const char *text, size_t n, const char *word)
{
    return memmem(text, n, word, strlen(word)) != NULL;
}

static const char *line_end(const char *line, const char *end)
{
    const char *newline = memchr(line, '\n', (size_t)(end - line));
    return newline != NULL ? newline + 1 : end;
}

static struct hs_topo *parse(const struct server *s, const struct hs_reply *reply)
{
    static const char vars[] = "\nvars currentEpoch 0 lastVoteEpoch 0\n";
    struct hs_conf_error error;
    char *text = allocate(reply->n + sizeof(vars), 1);
    size_t n = 0;
    for (const char *p = reply->text, *end = p + reply->n, *next; p < end; p = next) {
        next = line_end(p, end);
        size_t len = (size_t)(next - p);
        if (!contains(p, len, " handshake ")) {
            memcpy(text + n, p, len);
            n += len;
        }
    }
    memcpy(text + n, vars, sizeof(vars));
    struct hs_topo *t = hs_nodesconf_parse(text, n + strlen(vars), 1, &error);
    free(text);
    if (t == NULL)
        die(EXIT_CANNOT_ASK, "cannot parse CLUSTER NODES from %s, line %u: %s", s->address,
            error.line, error.text);
    return t;
}

/* The file's parser ignores the link state, which is the first sign of a crash. */
static void mark_disconnected(struct cluster *c, const struct hs_reply *reply)
{
    for (const char *p = reply->text, *end = p + reply->n, *next; p < end; p = next) {
        next = line_end(p, end);
        if (next - p < HS_ID_LEN || !contains(p, (size_t)(next - p), " disconnected"))
            continue;
        for (struct node *n = c->nodes; n < c->nodes + c->nodes_n; n++)
            if (n->state == NODE_OK && memcmp(n->id, p, HS_ID_LEN) == 0)
                n->state = NODE_UNREACHABLE;
    }
}

void stock_fetch(struct cluster *c, struct server *s)
{
    struct hs_reply info = server_call(s, WORDS("CLUSTER", "INFO"));
    bool ok = contains(info.text, info.n, "cluster_state:ok");
    struct hs_reply nodes = server_call(s, WORDS("CLUSTER", "NODES"));
    struct hs_topo *t = parse(s, &nodes);
    *c = (struct cluster){
        .state = ok ? CLUSTER_OK : CLUSTER_FAIL,
        .epoch = (int64_t)t->current_epoch,
        .open_slots = (int64_t)t->migrating_n + t->importing_n,
        .nodes = allocate(t->nodes_n, sizeof(*c->nodes)),
        .nodes_n = t->nodes_n,
    };
    for (uint32_t i = 0; i < t->nodes_n; i++)
        copy_node(&c->nodes[i], s, t, i);
    copy_slots(c, t);
    mark_disconnected(c, &nodes);
    hs_topo_destroy(t);
}
