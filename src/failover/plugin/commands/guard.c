/* guard.c - HEARSAY GUARD: what the guard of this node sees and may do, and its pause.
 *
 * The state is text as INFO's, a field a line, so that people and scripts read the same. */
#include "handlers.h"

#include "hearsay/guard.h"

#include <inttypes.h>

enum { PAUSE_MAX_S = 7 * 24 * 3600 };

static void put_address(struct hs_call *c, const struct hs_guard_node *n)
{
    hs_call_printf(c, "%s:%u", n->ip, (unsigned)(n->port != 0 ? n->port : n->tls_port));
}

/* Lists each master with the replica that a failover would promote, or why none qualifies. */
static void put_shards(struct hs_call *c, struct hs_guard_io *p)
{
    uint32_t shard = 0;
    const struct hs_guard *g = hs_guard_io_begin(p);
    for (hs_ix ix = 0; ix < hs_guard_nodes(g); ix++) {
        const struct hs_guard_node *n = hs_guard_node(g, ix);
        struct hs_guard_cover cover;
        if (n->kind != HS_GUARD_MASTER)
            continue;
        struct hs_guard_forecast f = hs_guard_forecast(g, ix);
        const struct hs_guard_reason *why = hs_guard_reason(f.hold);
        hs_call_printf(c, "shard%" PRIu32 ":master=", shard++);
        put_address(c, n);
        hs_call_printf(c, ",id=%.*s,candidate=", HS_ID_LEN, n->id.hex);
        if (f.replica != HS_NIL)
            put_address(c, hs_guard_node(g, f.replica));
        else
            hs_call_printf(c, "-,reason=%s", why->name);
        hs_guard_cover(g, ix, &cover);
        if (cover.cover != HS_LEASE_COVER_NO_AGENT)
            hs_call_printf(c, ",lease=%s", hs_lease_cover_name(cover.cover));
        if (why->outcome == HS_GUARD_WAIT)
            hs_call_printf(c, ",wait=%s", why->name);
        hs_call_printf(c, "\r\n");
    }
    hs_guard_io_end(p);
}

static void show(struct hs_call *c)
{
    uint64_t v[HS_GUARD_IO_VALUES];
    struct hs_guard_state s;
    struct hs_guard_io *p = hs_failover.guard;
    hs_guard_io_values(p, v);
    hs_guard_state(hs_guard_io_begin(p), hs_clock().mono, &s);
    hs_guard_io_end(p);
    hs_call_printf(c, "# Guard\r\nguard_mode:%s\r\nguard_ready:%s\r\nguard_zone:%s\r\n",
                   s.conf.acts ? "yes" : "observe", v[HS_GUARD_IO_READY] != 0 ? "yes" : "no",
                   c->view->conf.guard_zone);
    hs_call_printf(c, "guard_pause_reason:%s\r\n", s.pause.left_ms > 0 ? s.pause.reason : "");
    for (uint32_t i = 0; i < HS_GUARD_IO_VALUES; i++)
        hs_call_printf(c, "guard_%s:%" PRIu64 "\r\n", hs_guard_io_value_name(i), v[i]);
    put_shards(c, p);
}

/* ---- PAUSE and RESUME ---- */

/* All words behind the seconds, so that nobody needs quotes; what does not fit is left out. */
static void put_reason(const struct hs_call *c, char reason[HS_GUARD_REASON_LEN])
{
    size_t used = 0;
    reason[0] = '\0';
    for (size_t i = 4; i < c->argc && used + 2 < HS_GUARD_REASON_LEN; i++) {
        if (i > 4)
            reason[used++] = ' ';
        hs_call_text(c, i, reason + used, HS_GUARD_REASON_LEN - used);
        used = strlen(reason);
    }
    for (char *p = reason; *p != '\0'; p++)
        if ((unsigned char)*p < ' ')
            *p = ' ';
}

/* Guards that have not heard of it matter only if they are enough to act. */
static void order(struct hs_call *c, uint32_t seconds, const char *reason)
{
    struct hs_guard_io *p = hs_failover.guard;
    struct hs_guard_state s;
    char text[160];
    hs_guard_io_pause(p, seconds, reason);
    hs_guard_state(hs_guard_io_begin(p), hs_clock().mono, &s);
    hs_guard_io_end(p);
    uint32_t away = s.guards - s.guards_up;
    snprintf(text, sizeof(text),
             "OK, but %" PRIu32 " of %" PRIu32
             " guards do not answer this guard and have not received "
             "the command. Send it to one of them too",
             away, s.guards);
    hs_resp_simple(c->out, away < s.quorum ? "OK" : text);
}

static void pause(struct hs_call *c)
{
    int64_t seconds;
    char reason[HS_GUARD_REASON_LEN];
    if (!hs_call_int(c, 3, &seconds) || seconds < 1 || seconds > PAUSE_MAX_S) {
        hs_call_error(c, "ERR PAUSE takes a number of seconds up to %d (a week), and a reason",
                      PAUSE_MAX_S);
        return;
    }
    put_reason(c, reason);
    order(c, (uint32_t)seconds, reason);
}

void failover_guard(struct hs_call *c)
{
    if (failover_guard_serve_peer(c))
        return;
    if (hs_failover.guard == NULL) {
        hs_call_error(c,
                      "ERR this node is not a guard: start it with 'guard observe' or 'guard yes'");
    } else if (c->argc == 2) {
        show(c);
    } else if (hs_call_is(c, 2, "check") && c->argc == 3) {
        failover_guard_check(c);
    } else if (hs_call_is(c, 2, "pause")) {
        pause(c);
    } else if (hs_call_is(c, 2, "switchover") &&
               (c->argc == 4 || (c->argc == 6 && hs_call_is(c, 4, "to")))) {
        failover_switchover(c);
    } else if (hs_call_is(c, 2, "resume") && c->argc == 3) {
        order(c, 0, "");
    } else {
        hs_call_syntax_error(c);
    }
}

/* HELLO and SIGNED carry their own proof, and do not authenticate the connection. */
enum hs_call_access failover_guard_access(const struct hs_call *c)
{
    if (c->argc == 2 || (c->argc == 3 && hs_call_is(c, 2, "check")))
        return HS_CALL_READ;
    if (c->argc == 5 && (hs_call_is(c, 2, "hello") || hs_call_is(c, 2, "signed")))
        return HS_CALL_SIGNED;
    return hs_call_is(c, 2, "ask") || hs_call_is(c, 2, "lease") ? HS_CALL_PEER : HS_CALL_ADMIN;
}
