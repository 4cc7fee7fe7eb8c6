/* knock.c - regularly opens a connection to the next fleet member's bus port, and sends nothing.
 *
 * Old links survive a firewall that closes later. A member therefore expects a connection in each
 * period, and otherwise asks its neighbours for a full test (owner/troubles.c). A knock costs four
 * packets, and such a test costs several handshakes. The knocking member draws no conclusion.
 */
#include "link_test.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The member must accept the connection before its reset, and must not give up a handshake. */
enum { OPEN_MS = 1000 };

/* The zone comes first, so that only one knock enters each zone. */
static int compare(const struct hs_topo_node *a, const struct hs_topo_node *b)
{
    int by_zone = strcmp(a->zone, b->zone);
    return by_zone != 0 ? by_zone : memcmp(&a->id, &b->id, HS_ID_LEN);
}

/* The next member on the ring of those that expect knocks, or NULL. */
static const struct hs_topo_node *next_member(const struct hs_topo *t)
{
    const struct hs_topo_node *next = NULL, *first = NULL;

    for (const struct hs_topo_node *n = t->nodes + 1; n < t->nodes + t->nodes_n; n++) {
        if (!hs_self_report_counts(n) || hs_topo_self_report(n)[0] == '\0')
            continue;
        const struct hs_topo_node **best = compare(n, t->nodes) > 0 ? &next : &first;
        if (*best == NULL || compare(n, *best) < 0)
            *best = n;
    }
    return next != NULL ? next : first;
}

/* A reset needs fewer packets than an orderly end, and leaves no socket in TIME_WAIT. */
static void end(struct knock *k)
{
    setsockopt(k->fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1}, sizeof(struct linger));
    close(k->fd);
    k->is_open = false;
}

static void begin(struct daemon *d)
{
    struct knock *k = &d->knock;
    uint32_t reader = daemon_reader(d, READER_MAIN);
    int err;
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, reader);
    const struct hs_topo_node *n = view->topo->nodes[0].has_left ? NULL : next_member(view->topo);

    if (n != NULL && !hs_wire_ip_is_loopback(n->ip) &&
        hs_conf_may_dial(&view->conf.bus_allow, n->ip)) {
        k->fd = link_dial(n->ip, n->cport, daemon_source_address(d), &err);
        k->is_open = k->fd >= 0;
    }
    hs_snapshot_end(d->snapshot, reader);
}

int64_t daemon_knock_review(struct daemon *d)
{
    struct knock *k = &d->knock;
    int64_t now_ms = hs_clock().mono.ms;

    if (!hs_conf_is_fleet(&d->conf))
        return INT64_MAX;
    if (now_ms < k->due_ms)
        return k->due_ms;
    if (k->is_open) {
        end(k);
        k->due_ms = now_ms + HS_KNOCK_MS - OPEN_MS;
    } else {
        begin(d);
        k->due_ms = now_ms + (k->is_open ? OPEN_MS : HS_KNOCK_MS);
    }
    return k->due_ms;
}
