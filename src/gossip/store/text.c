/* A topology into nodes.conf, readable by every stock version.
 *
 * The form is 7.2's, except that fields with nothing to say are left out
 * (tls-port=0, a shard id nobody told us). Later loaders do not miss them, and
 * 7.0, which takes everything after the first comma for the host name, finds
 * plain lines wherever its own cluster could have written them.
 */
#include "store_int.h"

#include <string.h>

enum {
    /* Ids, words, separators and numbers of one line; strings come on top. */
    LINE_FIXED_MAX = 512,
    RUN_MAX = sizeof(" 16383-16383"),
    OPEN_MAX = sizeof(" [16383->-]") + HS_ID_LEN,
    VARS_MAX = 256,
};

/* Runs of slots by owner: one walk over the slots instead of one per node. */
struct runs {
    uint16_t first[HS_SLOTS], last[HS_SLOTS];
    uint16_t next[HS_SLOTS]; /* of the same owner; HS_TOPO_NONE ends the list */
    uint32_t n;
    uint16_t *head; /* per node */
};

struct writer {
    const struct hs_topo *t;
    struct runs *runs;
    char *buf;
    size_t n, cap;
};

/* Without printf(), which would be nine tenths of the cost of a save. */
static void put_n(struct writer *w, const char *text, size_t n)
{
    HS_ASSERT(n < w->cap - w->n);
    memcpy(w->buf + w->n, text, n);
    w->n += n;
}

static void put(struct writer *w, const char *text)
{
    put_n(w, text, strlen(text));
}

static void put_text(struct writer *w, const char *before, const char *text)
{
    put(w, before);
    put(w, text);
}

static void put_id(struct writer *w, const char *before, const char *id)
{
    put(w, before);
    put_n(w, id, strnlen(id, HS_ID_LEN));
}

static void put_number(struct writer *w, const char *before, uint64_t number)
{
    char digits[20];
    size_t at = sizeof(digits);
    do {
        digits[--at] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    put(w, before);
    put_n(w, digits + at, sizeof(digits) - at);
}

static void put_time(struct writer *w, int64_t ms)
{
    put_number(w, ms < 0 ? " -" : " ", ms < 0 ? -(uint64_t)ms : (uint64_t)ms);
}

/* From the last slot down, so that each list is ascending. */
static void find_runs(const struct hs_topo *t, struct runs *r)
{
    memset(r->head, 0xff, t->nodes_n * sizeof(*r->head));
    for (uint32_t end = HS_SLOTS; end > 0;) {
        uint16_t node = t->owner[end - 1];
        uint32_t start = end - 1;
        while (start > 0 && t->owner[start - 1] == node)
            start--;
        if (node < t->nodes_n) {
            r->first[r->n] = (uint16_t)start;
            r->last[r->n] = (uint16_t)(end - 1);
            r->next[r->n] = r->head[node];
            r->head[node] = (uint16_t)r->n++;
        }
        end = start;
    }
}

static const char *shard_of(const struct hs_topo *t, const struct hs_topo_node *node)
{
    /* A loader refuses a replica whose shard is not its master's. */
    if (node->master < t->nodes_n && t->nodes[node->master].shard_id[0] != '\0')
        node = &t->nodes[node->master];
    return node->shard_id[0] == '\0' ? NULL : node->shard_id;
}

/* Names are other nodes' words: one that a loader would choke on is left out,
 * and the next message from its owner brings it back. */
static void address(struct writer *w, const struct hs_topo_node *node)
{
    const char *shard = shard_of(w->t, node);
    bool name = node->nodename[0] != '\0' && nodesconf_nodename_valid(node->nodename);
    bool ipv4 = node->client_ipv4[0] != '\0' && nodesconf_address_valid(node->client_ipv4);
    bool ipv6 = node->client_ipv6[0] != '\0' && nodesconf_address_valid(node->client_ipv6);
    bool host = node->hostname[0] != '\0' && nodesconf_hostname_valid(node->hostname);
    bool zone = node->zone[0] != '\0' && nodesconf_nodename_valid(node->zone);
    bool ports = node->client_port != 0 || node->client_tls_port != 0;
    const char *kept = node->kept != NULL ? node->kept : "";
    const char *ip = nodesconf_address_valid(node->ip) ? node->ip : "";

    put(w, ip);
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
    put(w, kept);
}

static void flags(struct writer *w, uint16_t set)
{
    static const struct {
        uint16_t flag;
        const char *word;
    } words[] = {
        {HS_NODE_MYSELF, "myself"},         {HS_NODE_MASTER, "master"}, {HS_NODE_SLAVE, "slave"},
        {HS_NODE_PFAIL, "fail?"},           {HS_NODE_FAIL, "fail"},     {HS_NODE_NOADDR, "noaddr"},
        {HS_NODE_NOFAILOVER, "nofailover"},
    };
    const char *comma = "";
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if ((set & words[i].flag) != 0) {
            put_text(w, comma, words[i].word);
            comma = ",";
        }
    }
    if (comma[0] == '\0')
        put(w, "noflags");
}

static void open_items(struct writer *w, const struct hs_topo_open *v, uint32_t n,
                       const char *arrow)
{
    for (uint32_t i = 0; i < n; i++) {
        put_number(w, " [", v[i].slot);
        put_id(w, arrow, w->t->nodes[v[i].node].id.hex);
        put(w, "]");
    }
}

static void node_line(struct writer *w, uint32_t ix)
{
    const struct hs_topo *t = w->t;
    const struct hs_topo_node *node = &t->nodes[ix];
    /* In handshake its id is made up: nobody could use the line. */
    if ((node->flags & HS_NODE_HANDSHAKE) != 0)
        return;
    put_id(w, "", node->id.hex);
    put(w, " ");
    address(w, node);
    put(w, " ");
    flags(w, node->flags);
    put_id(w, " ", node->master < t->nodes_n ? t->nodes[node->master].id.hex : "-");
    put_time(w, node->ping_sent_ms);
    put_time(w, node->pong_received_ms);
    put_number(w, " ", hs_topo_epoch(t, ix));
    put(w, hs_topo_is_connected(node) ? " connected" : " disconnected");
    for (uint16_t r = w->runs->head[ix]; r != HS_TOPO_NONE; r = w->runs->next[r]) {
        put_number(w, " ", w->runs->first[r]);
        if (w->runs->first[r] != w->runs->last[r])
            put_number(w, "-", w->runs->last[r]);
    }
    if ((node->flags & HS_NODE_MYSELF) != 0) {
        open_items(w, t->migrating, t->migrating_n, "->-");
        open_items(w, t->importing, t->importing_n, "-<-");
    }
    put(w, "\n");
}

size_t nodesconf_epochs(char to[NODESCONF_EPOCHS_MAX], uint64_t current, uint64_t last_vote)
{
    struct writer w = {.buf = to, .cap = NODESCONF_EPOCHS_MAX};
    put_number(&w, "vars currentEpoch ", current);
    put_number(&w, " lastVoteEpoch ", last_vote);
    to[w.n] = '\0';
    return w.n;
}

static void put_last_stream(struct writer *w, const struct hs_topo_stream *s)
{
    if (s->messages_n == 0)
        return;
    put_number(w, " hearsayStream ", s->incarnation);
    put_number(w, ",", s->messages_n);
    put_number(w, ",", s->first_ms);
    put_number(w, ",", s->last_ms);
}

static size_t bound(const struct hs_topo *t, const struct runs *r)
{
    size_t n = VARS_MAX + NODESCONF_TAGS_MAX + (t->kept_vars != NULL ? strlen(t->kept_vars) : 0) +
               (size_t)r->n * RUN_MAX + ((size_t)t->migrating_n + t->importing_n) * OPEN_MAX;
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
    struct runs *runs = hs_reserve(sizeof(*runs) + t->nodes_n * sizeof(uint16_t));
    if (runs == NULL)
        return NULL;
    runs->head = (uint16_t *)(runs + 1);
    find_runs(t, runs);
    struct writer w = {.t = t, .runs = runs, .cap = bound(t, runs)};
    w.buf = hs_reserve(w.cap);
    if (w.buf != NULL) {
        for (uint32_t i = 0; i < t->nodes_n; i++)
            node_line(&w, i);
        w.n += nodesconf_epochs(w.buf + w.n, t->current_epoch, t->last_vote_epoch);
        w.n += nodesconf_tags_text(w.buf + w.n, t);
        put_last_stream(&w, &t->last_stream);
        put_text(&w, t->kept_vars != NULL ? t->kept_vars : "", "\n");
    }
    hs_free(runs);
    *n = w.n;
    return w.buf;
}
