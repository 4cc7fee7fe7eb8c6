/* random_hosts.c - a randomized scenario for a fleet of 4 to 24 hosts with a service each.
 *
 * Disks hang, firewalls drop new connections in one direction, and addresses change, while members
 * restart and checks change their results. answers.c checks every node's answer all the time.
 */
#include "random.h"

static void trouble(struct writer *w)
{
    static const char *const verbs[] = {"stick disk", "stick disk", "fix disk", "flunk",
                                        "flunk",      "pass",       "kill",     "leave",
                                        "restart",    "restart",    "wipe"};
    enum { VERBS = sizeof(verbs) / sizeof(verbs[0]) };
    uint32_t kind = writer_below(w, VERBS + 6), host = writer_below(w, w->nodes);
    uint32_t other = writer_below(w, w->nodes);

    writer_put(w, "at %ums ", w->at_ms);
    if (kind < VERBS)
        writer_put(w, "%s %u\n", verbs[kind], host);
    else if (kind < VERBS + 2) /* the seeds keep their addresses */
        writer_put(w, "%s %u\n", kind == VERBS ? "renumber" : "move",
                   FLEET_SEEDS + host % (w->nodes - FLEET_SEEDS));
    else if (kind == VERBS + 2)
        writer_put(w, "firewall all -> %u\n", host);
    else if (kind == VERBS + 3)
        writer_put(w, "firewall %u -> %u\n", host, other);
    else
        writer_put(w, "heal network\n");
}

void random_hosts_scenario(struct writer *w, uint64_t seed)
{
    w->nodes = FLEET_SEEDS + 1 + writer_below(w, 21);
    w->at_ms = 20000;
    writer_put(w, "nodes %u\nfleet 1h\ntimeout 3s\nseed %llu\nat 0s pass all\n", w->nodes,
               (unsigned long long)seed & INT64_MAX / 128);
    for (uint32_t n = 6 + writer_below(w, 16); n > 0; n--) {
        uint32_t pace = writer_below(w, 4);
        trouble(w);
        w->at_ms += 50 + writer_below(w, pace == 0 ? 500 : 12000);
    }
    writer_put(w, "at %ums heal network\nrestart 0\n", w->at_ms);
    writer_put(w, "at %ums expect listed within 60s\n", w->at_ms + 15000);
}
