/* causes.c - the name and the remedy of each result of a connection test. */
#include "link_test.h"

#include <stdarg.h>

static const struct {
    const char *name, *remedy;
} causes[] = {
    [CAUSE_NONE] = {"none", NULL},
    [CAUSE_REFUSED] = {"refused",
                       "Start the process, and read its log to learn why it ended. If it runs, "
                       "check its 'bind', any firewall rule that sends resets, and that 'ip neigh' "
                       "shows its host's MAC address"},
    [CAUSE_HUNG] = {"hung", "Check on that host whether the process is stopped, frozen, swapping "
                            "or short of CPU time. Resume or restart it"},
    [CAUSE_DROPPED] =
        {"dropped",
         "Look for a firewall, security group, link or missing route that drops packets, in both "
         "directions. If no member reaches the host, check that it is running"},
    [CAUSE_REJECTED] = {"rejected", "Allow the bus port in that firewall"},
    [CAUSE_NO_ROUTE] = {"no-route",
                        "Restore the route. 'ip route get ADDRESS' shows the choice of a host"},
    [CAUSE_NO_HOST] = {"no-host", "Check that the host is running, connected, and still has that "
                                  "address. If a router has sent the report, check its routes too"},
    [CAUSE_SLOW_PATH] = {"slow-path",
                         "Look for a full link or a detour, first at that host. If the distance is "
                         "real, raise cluster-node-timeout on all members"},
    [CAUSE_LARGE_PACKETS] = {"large-packets",
                             "Check the MTU of the path, and of any tunnel. A full or very lossy "
                             "link, or a stalled owner thread of the peer, has the same effect"},
    [CAUSE_HANDSHAKE] = {"handshake",
                         "Compare the keys, the TLS settings and bus-allow of both nodes, and read "
                         "the peer's log. Check that no other program has the peer's bus port"},
    [CAUSE_OTHER_NODE] = {"other-node",
                          "Forget the old node if its host was reinstalled. Otherwise compare both "
                          "nodes' 'fleet', or look for a duplicate address"},
    [CAUSE_UNTESTED] = {"untested", "Correct that error on this host, or ask another member"},
};

void link_probe_end(struct link_probe *p, enum link_cause cause, const char *fmt, ...)
{
    struct hs_link_test *r = &p->result;
    va_list ap;
    int n = snprintf(r->evidence, sizeof(r->evidence),
                     "this node has tested the bus port %u at %s: ", p->port, p->ip);

    va_start(ap, fmt);
    vsnprintf(r->evidence + n, sizeof(r->evidence) - (size_t)n, fmt, ap);
    va_end(ap);
    r->cause = causes[cause].name;
    bool is_closed = !p->pings && (cause == CAUSE_REFUSED || cause == CAUSE_DROPPED);

    r->remedy = is_closed ? "The node still counts as up. If that lasts, open its bus port for "
                            "inbound connections, or correct the address and port that it announces"
                          : causes[cause].remedy;
    r->ended_ms = hs_clock().mono.ms;
}
