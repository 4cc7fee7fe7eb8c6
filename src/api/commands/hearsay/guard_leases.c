/* guard_leases.c - HEARSAY GUARD CHECK: which masters a lease protects against the loss of their
 * host, and why the others are not protected.
 *
 * A missing lease is not BAD: a crash still fails over, and the servers handle a lost host. An
 * expired lease is, because the master's clients are locked out.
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

static bool is_closed(const struct hs_guard_cover *c)
{
    return c->cover == HS_LEASE_COVER_EXPIRED && c->opens_in_ms > 0;
}

static void list_closed(struct text *t, const struct hs_guard *g)
{
    char name[CHECK_NAME_LEN];
    uint32_t n = 0;
    for (hs_ix ix = 0; ix < hs_guard_nodes(g); ix++) {
        struct hs_guard_cover c;
        enum hs_guard_hold why;
        hs_guard_cover(g, ix, &c);
        if (!is_closed(&c) || n++ >= CHECK_SHOWN_MAX)
            continue;
        hs_guard_candidate(g, ix, &why);
        commands_text_printf(
            t,
            CHECK_BAD "master %s has refused all clients for %" PRId64
                      " s, because its lease expired. Its ports are closed for up to %" PRId64
                      " s more. Start its agent, or restore the agent's network%s%s\r\n",
            check_name(hs_guard_node(g, ix), name), c.closed_ms / 1000,
            (c.opens_in_ms + 999) / 1000, why != HS_GUARD_FREE ? ". No replica is promoted: " : "",
            why != HS_GUARD_FREE ? hs_guard_hold_text(why) : "");
    }
}

/* Each guard names the guards that it knows in the terms, and a lease needs equal terms. */
static void check_agreement(struct text *t, const struct hs_guard *g)
{
    struct hs_guard_peer peers[HS_GUARDS_MAX];
    uint32_t n = hs_guard_peers(g, peers), differing = 0;
    for (uint32_t i = 0; i < n; i++)
        differing += peers[i].up && peers[i].guards_n != n + 1;
    if (differing == 0)
        return;
    commands_text_printf(
        t, CHECK_BAD "the guards disagree on which guards exist, so masters may get no lease. Run "
                     "CLUSTER FORGET on every guard and agent for each guard that was lost");
    for (uint32_t i = 0; i < n; i++)
        if (!peers[i].up)
            commands_text_printf(t, ", such as %.*s", HS_ID_LEN,
                                 hs_guard_node(g, peers[i].node)->id.hex);
    commands_text_printf(t, ". HEARSAY GUARD CHECK on the other guards may name more\r\n");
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
        if (c.cover == HS_LEASE_COVER_LEASED || is_closed(&c) || n++ >= CHECK_SHOWN_MAX)
            continue;
        commands_text_printf(t, CHECK_ADVICE "master %s has no lease: %s",
                             check_name(hs_guard_node(g, ix), name),
                             c.cover == HS_LEASE_COVER_BROKEN ? hs_lease_flaw_text(c.state.flaw)
                                                              : hs_lease_cover_text(c.cover));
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
    list_closed(t, g);
    list_unprotected(t, g);
    check_agreement(t, g);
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
    else
        list_closed(t, g);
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
