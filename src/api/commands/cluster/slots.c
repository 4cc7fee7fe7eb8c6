/* slots.c - CLUSTER SLOTS: who serves which slots, masters first. */
#include "commands_int.h"

#include <stdlib.h>

struct reader commands_reader(const struct session *s, const struct hs_published *view)
{
    return (struct reader){.type = view->conf.endpoint_type,
                           .tls = s->info.tls,
                           .ipv6 = s->info.ipv6 && view->topo->client_ips,
                           .from_watcher =
                               hs_conf_watches_only(&view->conf) && view->conf.monitor_n == 0};
}

const char *commands_topo_ip(const struct hs_topo_node *n, struct reader to)
{
    const char *announced = to.ipv6 ? n->client_ipv6 : n->client_ipv4;
    return announced[0] != '\0' ? announced : n->ip;
}

const char *commands_topo_endpoint(const struct hs_topo_node *n, struct reader to)
{
    switch (to.type) {
    case HS_ENDPOINT_HOSTNAME:
        return n->hostname[0] != '\0' ? n->hostname : "?";
    case HS_ENDPOINT_UNKNOWN:
        return NULL;
    case HS_ENDPOINT_IP:
        break;
    }
    return commands_topo_ip(n, to);
}

uint16_t commands_topo_port(const struct hs_topo_node *n, bool tls)
{
    uint16_t announced = tls ? n->client_tls_port : n->client_port;
    if (announced != 0)
        return announced;
    return tls ? n->tls_port : n->port;
}

bool commands_topo_is_reachable(const struct hs_topo_node *n, struct reader to)
{
    bool is_named = (n->flags & HS_NODE_MYSELF) != 0 || commands_topo_ip(n, to)[0] != '\0';
    return is_named && commands_topo_port(n, to.tls) != 0;
}

static void put_node(struct hs_resp_sink *out, const struct hs_topo_node *n, struct reader to)
{
    const char *endpoint = commands_topo_endpoint(n, to);
    bool with_ip = to.type != HS_ENDPOINT_IP;
    bool with_hostname = to.type != HS_ENDPOINT_HOSTNAME && n->hostname[0] != '\0';
    bool with_zone = n->zone[0] != '\0';
    hs_resp_array(out, 4);
    if (endpoint != NULL)
        hs_resp_bulk_str(out, endpoint);
    else
        hs_resp_null(out);
    hs_resp_int(out, commands_topo_port(n, to.tls));
    hs_resp_bulk(out, n->id.hex, HS_ID_LEN);
    hs_resp_map(out, (with_ip ? 1U : 0U) + (with_hostname ? 1U : 0U) + (with_zone ? 1U : 0U));
    if (with_ip)
        report_text(out, "ip", commands_topo_ip(n, to));
    if (with_hostname)
        report_text(out, "hostname", n->hostname);
    if (with_zone)
        report_text(out, "availability-zone", n->zone);
}

/* Replicas that are not failed and have taken up replication. */
static bool is_shown(const struct hs_topo_node *n, struct reader to)
{
    return (n->flags & HS_NODE_SLAVE) != 0 && (n->flags & HS_NODE_FAIL) == 0 &&
           n->master != HS_TOPO_NONE && n->repl_offset != 0 && commands_topo_is_reachable(n, to);
}

/* The shown replicas, by master and then by id: so every node gives the same answer,
 * and who waits until all do will see it. */
struct replicas {
    const struct hs_topo_node **v;
    uint32_t n;
};

static int by_master(const void *a, const void *b)
{
    const struct hs_topo_node *x = *(const struct hs_topo_node *const *)a;
    const struct hs_topo_node *y = *(const struct hs_topo_node *const *)b;
    if (x->master != y->master)
        return x->master < y->master ? -1 : 1;
    return memcmp(x->id.hex, y->id.hex, HS_ID_LEN);
}

static bool replicas_init(struct replicas *r, const struct hs_topo *t, struct reader to)
{
    *r = (struct replicas){.v = hs_alloc(t->nodes_n * sizeof(*r->v))};
    if (r->v == NULL)
        return false;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        if (is_shown(&t->nodes[i], to))
            r->v[r->n++] = &t->nodes[i];
    qsort(r->v, r->n, sizeof(*r->v), by_master);
    return true;
}

/* Where the replicas of a master begin, by halving; *n is how many there are. */
static const struct hs_topo_node *const *replicas_of(const struct replicas *r, uint16_t master,
                                                     uint32_t *n)
{
    uint32_t first = 0;
    for (uint32_t end = r->n; first < end;) {
        uint32_t middle = first + (end - first) / 2;
        if (r->v[middle]->master < master)
            first = middle + 1;
        else
            end = middle;
    }
    for (*n = 0; first + *n < r->n && r->v[first + *n]->master == master;)
        ++*n;
    return r->v + first;
}

static void put_range(struct hs_resp_sink *out, const struct hs_topo *t,
                      const struct replicas *replicas, uint16_t first, uint16_t last, uint16_t node,
                      struct reader to)
{
    uint32_t n;
    const struct hs_topo_node *const *v = replicas_of(replicas, node, &n);
    hs_resp_array(out, 3 + n);
    hs_resp_int(out, first);
    hs_resp_int(out, last);
    put_node(out, &t->nodes[node], to);
    for (uint32_t i = 0; i < n; i++)
        put_node(out, v[i], to);
}

/* Ranges whose owner this client cannot be sent to are left out, as those without an
 * owner are: a client would dial port 0. */
bool commands_slots_reply(struct hs_resp_sink *out, const struct hs_topo *t, struct reader to)
{
    struct hs_owned_ranges ranges;
    struct replicas replicas;
    if (!hs_owned_ranges_init(&ranges, t))
        return false;
    if (!replicas_init(&replicas, t, to)) {
        hs_owned_ranges_fini(&ranges);
        return false;
    }
    uint32_t n = 0;
    for (uint32_t i = 0; i < ranges.n; i++)
        n += commands_topo_is_reachable(&t->nodes[ranges.v[i].node], to);
    hs_resp_array(out, n);
    for (uint32_t i = 0; i < ranges.n; i++)
        if (commands_topo_is_reachable(&t->nodes[ranges.v[i].node], to))
            put_range(out, t, &replicas, ranges.v[i].first, ranges.v[i].last, ranges.v[i].node, to);
    hs_free(replicas.v);
    hs_owned_ranges_fini(&ranges);
    return true;
}
