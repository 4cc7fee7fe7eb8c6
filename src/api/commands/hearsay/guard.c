/* guard.c - HEARSAY GUARD: what the guard of this node sees and may do, and its pause.
 *
 * The state is text as INFO's, a field a line, so that people and scripts read the same. */
#include "commands_int.h"

#include "hearsay/guard.h"

#include <inttypes.h>

enum { PAUSE_MAX_S = 7 * 24 * 3600 };

static void put_address(struct text *t, const struct hs_guard_node *n)
{
    commands_text_printf(t, "%s:%u", n->ip, (unsigned)(n->port != 0 ? n->port : n->tls_port));
}

/* Each master with the replica that would be told, or why there is none. */
static void put_shards(struct text *t, struct hs_guard_io *p)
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
        commands_text_printf(t, "shard%" PRIu32 ":master=", shard++);
        put_address(t, n);
        commands_text_printf(t, ",id=%.*s,candidate=", HS_ID_LEN, n->id.hex);
        if (f.replica != HS_NIL)
            put_address(t, hs_guard_node(g, f.replica));
        else
            commands_text_printf(t, "-,reason=%s", why->name);
        hs_guard_cover(g, ix, &cover);
        if (cover.cover != HS_LEASE_COVER_NO_AGENT)
            commands_text_printf(t, ",lease=%s", hs_lease_cover_name(cover.cover));
        if (why->outcome == HS_GUARD_WAIT)
            commands_text_printf(t, ",wait=%s", why->name);
        commands_text_printf(t, "\r\n");
    }
    hs_guard_io_end(p);
}

static void reply_text(struct call *c, struct text *t)
{
    if (t->failed)
        commands_error(c->s, "ERR out of memory");
    else
        hs_resp_verbatim(c->out, t->p, t->n);
    commands_text_free(t);
}

static void show(struct call *c)
{
    uint64_t v[HS_GUARD_IO_VALUES];
    struct hs_guard_state s;
    struct text t = {0};
    struct hs_guard_io *p = c->a->conf.guard_io;
    hs_guard_io_values(p, v);
    hs_guard_state(hs_guard_io_begin(p), hs_clock().mono, &s);
    hs_guard_io_end(p);
    commands_text_printf(&t, "# Guard\r\nguard_mode:%s\r\nguard_ready:%s\r\nguard_zone:%s\r\n",
                         s.conf.acts ? "yes" : "observe", v[HS_GUARD_IO_READY] != 0 ? "yes" : "no",
                         c->view->conf.guard_zone);
    commands_text_printf(&t, "guard_pause_reason:%s\r\n",
                         s.pause.left_ms > 0 ? s.pause.reason : "");
    for (uint32_t i = 0; i < HS_GUARD_IO_VALUES; i++)
        commands_text_printf(&t, "guard_%s:%" PRIu64 "\r\n", hs_guard_io_value_name(i), v[i]);
    put_shards(&t, p);
    reply_text(c, &t);
}

static void check(struct call *c)
{
    struct text t = {0};
    commands_guard_check(c, &t);
    reply_text(c, &t);
}

/* ---- PAUSE and RESUME ---- */

/* All words behind the seconds, so that nobody needs quotes; what does not fit is left out. */
static void put_reason(const struct call *c, char reason[HS_GUARD_REASON_LEN])
{
    size_t used = 0;
    reason[0] = '\0';
    for (size_t i = 4; i < c->argc && used + 2 < HS_GUARD_REASON_LEN; i++) {
        if (i > 4)
            reason[used++] = ' ';
        commands_arg_text(&c->argv[i], reason + used, HS_GUARD_REASON_LEN - used);
        used = strlen(reason);
    }
    for (char *p = reason; *p != '\0'; p++)
        if ((unsigned char)*p < ' ')
            *p = ' ';
}

/* Guards that have not heard of it matter only if they are enough to act. */
static void order(struct call *c, uint32_t seconds, const char *reason)
{
    struct hs_guard_io *p = c->a->conf.guard_io;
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

static void pause(struct call *c)
{
    int64_t seconds;
    char reason[HS_GUARD_REASON_LEN];
    if (c->argc < 4 || !commands_arg_int(&c->argv[3], &seconds) || seconds < 1 ||
        seconds > PAUSE_MAX_S) {
        commands_error(c->s, "ERR PAUSE takes a number of seconds up to %d (a week), and a reason",
                       PAUSE_MAX_S);
        return;
    }
    put_reason(c, reason);
    order(c, (uint32_t)seconds, reason);
}

void commands_hearsay_guard(struct call *c)
{
    if (commands_guard_serve_peer(c))
        return;
    if (c->a->conf.guard_io == NULL) {
        commands_error(
            c->s, "ERR this node is not a guard: start it with 'guard observe' or 'guard yes'");
    } else if (c->argc == 2) {
        show(c);
    } else if (commands_arg_is(&c->argv[2], "check") && c->argc == 3) {
        check(c);
    } else if (commands_arg_is(&c->argv[2], "pause")) {
        pause(c);
    } else if (commands_arg_is(&c->argv[2], "switchover") &&
               (c->argc == 4 || (c->argc == 6 && commands_arg_is(&c->argv[4], "to")))) {
        commands_switchover(c);
    } else if (commands_arg_is(&c->argv[2], "resume") && c->argc == 3) {
        order(c, 0, "");
    } else {
        commands_sub_syntax(c);
    }
}
