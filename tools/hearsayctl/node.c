/* node.c - a node's address and slots, and the names by which a user may refer to it. */
#include "cluster.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { PREFIX_MIN = 4 };

const char *const node_state_names[NODE_STATES] = {"ok", "unreachable", "pfail", "crashed", "fail"};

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
    if (strlen(prefix) < PREFIX_MIN)
        die(EXIT_CANNOT_ASK,
            "'%s' is too short: give at least %d characters of an ID, or HOST:PORT", prefix,
            PREFIX_MIN);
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
    for (const struct node *n = nodes; n < nodes + nodes_n; n++)
        if (n->port == port && (strcmp(n->ip, host) == 0 || strcasecmp(n->hostname, host) == 0) &&
            (found == NULL || n->state < found->state))
            found = n;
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

const struct node *node_find(const struct node *nodes, uint32_t nodes_n, const char *name)
{
    char host[NAME_LEN], *end;
    const char *colon = strrchr(name, ':');
    if (colon == NULL)
        return find_by_id(nodes, nodes_n, name);
    long port = strtol(colon + 1, &end, 10);
    int brackets = name[0] == '[' && colon[-1] == ']';
    snprintf(host, sizeof(host), "%.*s", (int)(colon - name) - 2 * brackets, name + brackets);
    if (host[0] == '\0' || (*end != '\0' && *end != '@'))
        return NULL;
    const struct node *found = find_at(nodes, nodes_n, host, port);
    return found != NULL ? found : find_by_resolving(nodes, nodes_n, host, port);
}

void node_reject(const char *name)
{
    die(EXIT_REFUSED, "no node matches '%s'. 'hearsayctl status --all' lists the nodes.", name);
}
