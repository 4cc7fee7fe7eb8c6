/* guard_leases.c - HEARSAY GUARD CHECK: which masters a lease protects against the loss of their
 * host, and why the others are not protected.
 *
 * A missing lease is never BAD: a crash still fails over, and the servers handle a lost host.
 */
#include "guard_report.h"

#include <inttypes.h>

struct tally {
    uint32_t masters_n, leased_n, agents_n, sockets_n;
};

static struct tally count(const struct hs_guard *g)
{
    struct tally t = {0};
    for (hs_ix ix = 0; ix < hs_guard_nodes(g); ix++) {
        struct hs_guard_cover c;
        enum hs_guard_kind kind = hs_guard_node(g, ix)->kind;
        if (kind != HS_GUARD_MASTER && kind != HS_GUARD_REPLICA)
            continue;
        hs_guard_cover(g, ix, &c);
        bool is_leased = kind == HS_GUARD_MASTER && c.cover == HS_LEASE_COVER_LEASED;
        t.agents_n += c.agent != HS_NIL;
        t.masters_n += kind == HS_GUARD_MASTER;
        t.leased_n += is_leased;
        t.sockets_n += is_leased && c.state.has_unix_socket;
    }
    return t;
}

static void list_unprotected(struct text *t, const struct hs_guard *g)
{
    char name[CHECK_NAME_LEN];
    uint32_t n = 0;
    for (hs_ix ix = 0; ix < hs_guard_nodes(g); ix++) {
        struct hs_guard_cover c;
        if (hs_guard_node(g, ix)->kind != HS_GUARD_MASTER)
            continue;
        hs_guard_cover(g, ix, &c);
        if (c.cover == HS_LEASE_COVER_LEASED || n++ >= CHECK_SHOWN_MAX)
            continue;
        commands_text_printf(t, CHECK_ADVICE "master %s has no lease: %s",
                             check_name(hs_guard_node(g, ix), name), hs_lease_cover_text(c.cover));
        if (c.cover == HS_LEASE_COVER_NO_FAILOVER)
            commands_text_printf(t, " (%s)", hs_guard_hold_text(c.hold));
        commands_text_printf(t, "\r\n");
    }
    if (n > CHECK_SHOWN_MAX)
        commands_text_printf(t, CHECK_ADVICE "%" PRIu32 " more masters have no lease\r\n",
                             n - CHECK_SHOWN_MAX);
}

static void put_leases(struct text *t, const struct hs_guard *g, const struct tally *n)
{
    if (n->leased_n > 0)
        commands_text_printf(t,
                             CHECK_OK "a lease protects %s%" PRIu32
                                      " master%s against power loss and partitions\r\n",
                             n->leased_n == n->masters_n ? "all " : "", n->leased_n,
                             n->leased_n == 1 ? "" : "s");
    list_unprotected(t, g);
    if (n->sockets_n > 0)
        commands_text_printf(t,
                             CHECK_ADVICE "the fence does not stop clients on a Unix socket, and "
                                          "%" PRIu32
                                          " leased master%s one. Connect writers over TCP\r\n",
                             n->sockets_n, n->sockets_n == 1 ? " has" : "s have");
}

void commands_guard_check_leases(struct call *c, struct text *t)
{
    struct hs_guard_io *p = c->a->conf.guard_io;
    int err = hs_guard_io_promises_error(p);
    const struct hs_guard *g = hs_guard_io_begin(p);
    struct tally n = count(g);
    if (n.agents_n > 0)
        put_leases(t, g, &n);
    hs_guard_io_end(p);
    if (n.agents_n == 0 && n.masters_n > 0)
        commands_text_printf(t,
                             CHECK_ADVICE "no server has an agent, so a power loss or a partition "
                                          "takes the node timeout. See agent-for\r\n");
    if (n.agents_n > 0 && err != 0)
        commands_text_printf(t,
                             CHECK_ADVICE
                             "this guard cannot revoke a lease, because it cannot write "
                             "its promises file: %s\r\n",
                             strerror(err));
}
