/* node.c - a node's address and slots, and the names by which a user may refer to it. */
#include "cluster.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { PREFIX_MIN = 4 };

const char *const node_state_names[NODE_STATES] = {"ok",    "refusing", "unreachable", "unknown",
                                                   "pfail", "crashed",  "fail",        "left"};

void node_set_address(struct node *n, const struct server *s, uint16_t port, uint16_t tls_port)
{
    n->port = (s->remote.conn.tls != NULL && tls_port != 0) || port == 0 ? tls_port : port;
    snprintf(n->address, sizeof(n->address), "%s:%u", n->ip[0] != '\0' ? n->ip : n->hostname,
             n->port);
}

void node_add_range(struct node *n, uint16_t first, uint16_t last)
{
    if ((n->ranges_n & (n->ranges_n - 1)) == 0) { /* the capacity is the next power of two */
        n->ranges = realloc(n->ranges, (2 * (size_t)n->ranges_n + 1) * sizeof(*n->ranges));
        if (n->ranges == NULL)
            die(EXIT_CANNOT_ASK, "out of memory");
    }
    n->ranges[n->ranges_n++] = (struct range){first, last};
    n->slots_n += last - first + 1U;
}

int node_compare(const struct node *a, const struct node *b)
{
    int order = strverscmp(a->address, b->address);
    return order != 0 ? order : strcmp(a->id, b->id);
}

static const struct node *find_by_id(const struct node *nodes, uint32_t nodes_n, const char *prefix)
{
    const struct node *found = NULL;
    for (const struct node *n = nodes; n < nodes + nodes_n; n++) {
        if (strncasecmp(n->id, prefix, strlen(prefix)) != 0)
            continue;
        if (found != NULL)
            die(EXIT_REFUSED, "'%s' is ambiguous: it matches %s and %s", prefix, found->id, n->id);
        found = n;
    }
    return found;
}

/* A failed node and its successor can share an address. The healthier one is meant. */
static const struct node *find_at(const struct node *nodes, uint32_t nodes_n, const char *host,
                                  long port)
{
    const struct node *found = NULL;
    char address[ADDRESS_LEN]; /* all that is known of a node that has met no other */
    snprintf(address, sizeof(address), "%s:%ld", host, port);
    for (const struct node *n = nodes; n < nodes + nodes_n; n++) {
        bool is_on_host = strcmp(n->ip, host) == 0 || strcasecmp(n->hostname, host) == 0;
        if (((n->port == port && is_on_host) || strcmp(n->address, address) == 0) &&
            (found == NULL || n->state < found->state))
            found = n;
    }
    return found;
}

static const struct node *find_by_resolving(const struct node *nodes, uint32_t nodes_n,
                                            const char *host, long port)
{
    const struct node *found = NULL;
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *all;
    char ip[NI_MAXHOST];
    if (getaddrinfo(host, NULL, &hints, &all) != 0)
        return NULL;
    for (const struct addrinfo *a = all; a != NULL && found == NULL; a = a->ai_next)
        if (getnameinfo(a->ai_addr, a->ai_addrlen, ip, sizeof(ip), NULL, 0, NI_NUMERICHOST) == 0)
            found = find_at(nodes, nodes_n, ip, port);
    freeaddrinfo(all);
    return found;
}

/* Nothing makes names unique. */
static const struct node *find_by_name(const struct node *nodes, uint32_t nodes_n, const char *name)
{
    const struct node *found = NULL;
    for (const struct node *n = nodes; n < nodes + nodes_n && name[0] != '\0'; n++) {
        if (strcmp(n->name, name) != 0)
            continue;
        if (found != NULL)
            die(EXIT_REFUSED, "'%s' is ambiguous: it names %s and %s, at %s and %s", name,
                found->id, n->id, found->address, n->address);
        found = n;
    }
    return found;
}

/* An ID prefix keeps its meaning even if another node has chosen it as a name. */
const struct node *node_find(const struct node *nodes, uint32_t nodes_n, const char *name)
{
    struct hs_endpoint e;
    size_t n = strlen(name);
    bool is_hex = strspn(name, "0123456789abcdefABCDEF") == n;
    const struct node *found = is_hex && n >= PREFIX_MIN ? find_by_id(nodes, nodes_n, name) : NULL;
    found = found != NULL ? found : find_by_name(nodes, nodes_n, name);
    if (found == NULL && is_hex && n < PREFIX_MIN)
        die(EXIT_CANNOT_ASK,
            "'%s' is too short: give at least %d characters of an ID, a node name, or HOST:PORT",
            name, PREFIX_MIN);
    if (found != NULL || strpbrk(name, ": ") == NULL)
        return found;
    const char *why = hs_endpoint_parse(name, 0, &e);
    if (why != NULL)
        die(EXIT_REFUSED, "no node matches '%s': %s", name, why);
    found = find_at(nodes, nodes_n, e.host, e.port);
    return found != NULL ? found : find_by_resolving(nodes, nodes_n, e.host, e.port);
}

const struct peer *peer_find(const struct report *r, const char *name, bool prefers_down)
{
    struct node *nodes = allocate(r->peers_n, sizeof(*nodes));
    for (uint32_t i = 0; i < r->peers_n; i++) {
        memcpy(nodes[i].id, r->peers[i].id, sizeof(nodes[i].id));
        memcpy(nodes[i].name, r->peers[i].name, sizeof(nodes[i].name));
        memcpy(nodes[i].ip, r->peers[i].ip, sizeof(nodes[i].ip));
        nodes[i].port = r->peers[i].port;
        /* A successor may have the same address, and node_find() prefers the healthier node. */
        bool is_down = strcmp(r->peers[i].state, "down") == 0;
        nodes[i].state = is_down == prefers_down ? NODE_OK : NODE_FAIL;
    }
    const struct node *n = node_find(nodes, r->peers_n, name);
    const struct peer *found = n != NULL ? &r->peers[n - nodes] : NULL;
    free(nodes);
    return found;
}

void node_reject(const char *name)
{
    die(EXIT_REFUSED, "no node matches '%s'. 'hearsayctl status --all' lists the nodes.", name);
}
