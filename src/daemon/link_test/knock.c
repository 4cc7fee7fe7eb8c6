/* knock.c - regularly opens a connection to the next fleet member's bus port, and sends nothing.
 *
 * Old links survive a firewall that closes later. A member therefore expects a connection in each
 * period, and otherwise asks its neighbours for a full test (owner/troubles.c). A knock costs four
 * packets, and such a test costs several handshakes.
 *
 * One failed knock does not tell which host is at fault. The member then knocks at other members,
 * and blames its own host after three failures in a row. The first success ends that verdict.
 */
#include "link_test.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The member must accept the connection before its reset, and must not give up a handshake. */
enum { OPEN_MS = 1000 };
enum { RETRY_MS = 5000 }; /* after the verdict; shorter than a problem must last to travel */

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

static bool may_dial(const struct hs_published *view, const struct hs_topo_node *n)
{
    return !hs_wire_ip_is_loopback(n->ip) && hs_conf_may_dial(&view->conf.bus_allow, n->ip);
}

static bool was_tried(const struct knock *k, const struct hs_topo_node *n)
{
    for (uint32_t i = 0; i < k->failures_n && i < KNOCK_FAILURES_MAX - 1; i++)
        if (memcmp(&k->tried[i], &n->id, HS_ID_LEN) == 0)
            return true;
    return false;
}

/* A member that should accept a connection, or NULL. The search starts at an arbitrary member, so
 * that a firewall around one zone is not taken for a fault of this host. */
static const struct hs_topo_node *other_member(const struct knock *k,
                                               const struct hs_published *view, int64_t now_ms)
{
    const struct hs_topo *t = view->topo;
    uint64_t start = hs_hash(&now_ms, sizeof(now_ms));

    for (uint32_t i = 0; i < t->nodes_n && !hs_rights_of(t->standing).is_apart; i++) {
        const struct hs_topo_node *n = &t->nodes[(start + i) % t->nodes_n];
        if (n != t->nodes && hs_self_report_counts(n) && hs_topo_self_report(n)[0] != '\0' &&
            !n->is_restarting && may_dial(view, n) && !was_tried(k, n) &&
            !hs_self_report_has(n, hs_health_code_name(HS_HEALTH_BUS_UNREACHED)))
            return n;
    }
    return NULL;
}

static void begin(struct daemon *d, int64_t now_ms)
{
    struct knock *k = &d->knock;
    uint32_t reader = daemon_reader(d, READER_MAIN);
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, reader);
    bool begins_round = now_ms >= k->round_ms;
    const struct hs_topo_node *n =
        begins_round ? next_member(view->topo) : other_member(k, view, now_ms);

    if (begins_round)
        k->round_ms = now_ms + HS_KNOCK_MS;
    k->is_open = n != NULL && !view->topo->nodes[0].has_left && may_dial(view, n);
    if (k->is_open) {
        k->fd = link_dial(n->ip, n->cport, daemon_source_address(d), &k->error);
        memmove(k->tried + 1, k->tried, sizeof(k->tried) - sizeof(k->tried[0]));
        k->tried[0] = n->id;
    }
    hs_snapshot_end(d->snapshot, reader);
}

/* Returns 0 if the connection was made, or an errno. A reset needs fewer packets than an orderly
 * end, and leaves no socket in TIME_WAIT. */
static int end(struct knock *k)
{
    int error = k->error;

    k->is_open = false;
    if (k->fd < 0)
        return error;
    if (error == EINPROGRESS && poll(&(struct pollfd){.fd = k->fd, .events = POLLOUT}, 1, 0) == 0)
        error = ETIMEDOUT;
    else if (error == EINPROGRESS)
        getsockopt(k->fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof(error)});
    setsockopt(k->fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1}, sizeof(struct linger));
    close(k->fd);
    return error == ECONNRESET || error == EPIPE ? 0 : error;
}

int64_t daemon_knock_review(struct daemon *d)
{
    struct knock *k = &d->knock;
    int64_t now_ms = hs_clock().mono.ms;
    int error = 0;

    if (!hs_conf_is_fleet(&d->conf))
        return INT64_MAX;
    if (now_ms < k->due_ms)
        return k->due_ms;
    if (k->is_open)
        error = end(k);
    else
        begin(d, now_ms);
    if (k->is_open)
        return k->due_ms = now_ms + OPEN_MS;
    k->failures_n = error == 0 ? 0 : (uint32_t)hs_min(k->failures_n + 1, KNOCK_FAILURES_MAX);
    bool has_verdict = k->failures_n == KNOCK_FAILURES_MAX;

    hs_problem_observe(d->status,
                       (struct hs_observation){
                           .code = HS_HEALTH_DIALS_FAIL, .is_seen = has_verdict, .error = error},
                       "this node cannot open connections to members that are up: %s",
                       strerror(error));
    k->due_ms = error == 0 ? k->round_ms : now_ms + (has_verdict ? RETRY_MS : 0);
    return k->due_ms;
}
