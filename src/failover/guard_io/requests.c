/* requests.c - what is asked of servers and of other guards. */
#include "guard_io_int.h"

#include <inttypes.h>
#include <stdio.h>

/* A report must be one reply, because its key count belongs to its offset. Redis 6.2 takes only one
 * section name, and its default sections lack Commandstats. That section shows which commands a
 * replica has rejected, and whether a master has taken its first write. A new connection may have
 * reached a new process, of any version. */
static void ask_report(struct hs_guard_io *p, struct conn *c, enum asked what)
{
    /* "modules" would also run each module's own report. */
    static const char *const sections[] = {
        "INFO",        "server",      "clients",    "memory",   "persistence",  "stats",
        "replication", "module_list", "errorstats", "keyspace", "commandstats",
    };
    size_t words_n = sizeof(sections) / sizeof(sections[0]);
    bool is_replica = hs_guard_node(p->guard, c->node)->kind == HS_GUARD_REPLICA;
    bool awaits_write = !is_replica && !p->lanes[c->node].info.health.has_written;
    if (c->redis_version >= GUARD_IO_REDIS_7)
        guard_io_send(p, c, what, sections, is_replica || awaits_write ? words_n : words_n - 1);
    else if (c->redis_version == 0 || awaits_write)
        guard_io_send(p, c, what, (const char *const[]){"INFO", "all"}, 2);
    else
        guard_io_send(p, c, what, (const char *const[]){"INFO"}, 1);
}

/* The reply to INFO comes last: it passes everything before it to the guard. */
static void ask_state(struct hs_guard_io *p, struct conn *c, bool with_data, bool with_settings)
{
    const struct hs_guard_info *i = &p->lanes[c->node].info;
    c->session.transport.replies.max = GUARD_IO_LIST_MAX;
    if (!i->health.has_disk_error || !i->is_replica || i->link_up)
        p->lanes[c->node].disk = HS_GUARD_DISK_UNTESTED;
    else if (with_settings && p->settings.guard == HS_GUARD_YES) /* this fails without an exit */
        guard_io_send(p, c, ASKED_SAVE, (const char *const[]){"CLUSTER", "SAVECONFIG"}, 2);
    if (with_settings) {
        guard_io_listing_request(p, c);
        guard_io_users_request(p, c);
        guard_io_settings_request(p, c);
    }
    if (with_data || with_settings)
        ask_report(p, c, with_settings ? ASKED_INFO_SETTINGS : ASKED_INFO_ALL);
    else
        guard_io_send(p, c, ASKED_INFO, (const char *const[]){"INFO", "replication"}, 2);
}

/* Whether the order would be taken, asked before it is needed. No server knows the word: it says
 * so, or first that this user may not fail anything over. */
static const char *const right_words[] = {"CLUSTER", "FAILOVER", "MAY-I"};

/* The only place that sends the credentials. The connection may be older than the view and the
 * settings, so the verdict must be about the address that was dialed. */
static void ask_auth(struct hs_guard_io *p, struct conn *c, enum asked what)
{
    const struct hs_conf *s = &p->settings;
    const struct lane *l = &p->lanes[c->node];
    const struct hs_guard_node *n = hs_guard_node(p->guard, c->node);
    if (!guard_io_is_asked(n->kind) || l->is_foreign || l->users_n != p->users_n ||
        !hs_guard_is_at(n, l->ip, l->port) || guard_io_access(p, c->node) != HS_GUARD_IO_ACCESS_OK)
        return;
    if (hs_session_log_in(&c->session, (int)what, s->guard_auth_user, s->guard_auth_pass))
        guard_io_count_request(p, c, true);
}

void guard_io_greet(struct hs_guard_io *p, struct conn *c)
{
    struct lane *l = &p->lanes[c->node];
    l->wrong_user = l->old_user = false;
    if (l->kind == HS_GUARD_OTHER) {
        if (guard_io_open_channel(p, c))
            guard_io_send(p, c, ASKED_PING, (const char *const[]){"PING"}, 1);
        return;
    }
    if (!l->may_log_in) {
        l->denied = l->no_right = false;
        guard_io_send(p, c, ASKED_ANONYMOUS, (const char *const[]){"PING"}, 1);
        return;
    }
    ask_auth(p, c, ASKED_AUTH);
    ask_state(p, c, true, true);
    guard_io_send(p, c, ASKED_RIGHT, right_words, 3);
}

/* False if the command was not queued. */
static bool send_now(struct hs_guard_io *p, hs_ix node, enum asked what, const char *const *words,
                     size_t n)
{
    struct conn *c = guard_io_command_conn(p, node);
    if (c == NULL || !guard_io_send(p, c, what, words, n))
        return false;
    guard_io_push(p, c);
    return true;
}

void guard_io_ask_once(struct hs_guard_io *p, hs_ix node, enum asked what)
{
    static const char *const ping[] = {"PING"};
    const struct conn *c = guard_io_command_conn(p, node);
    if (c != NULL && !hs_session_is_pending(&c->session, (int)what))
        send_now(p, node, what, what == ASKED_RIGHT ? right_words : ping,
                 what == ASKED_RIGHT ? 3 : 1);
}

void guard_io_inquire(struct hs_guard_io *p, const struct hs_guard_action *a)
{
    struct conn *c = guard_io_command_conn(p, a->node);
    if (c == NULL)
        return;
    if (!p->lanes[a->node].may_log_in) {
        guard_io_ask_once(p, a->node, ASKED_ANONYMOUS);
        return;
    }
    bool with_data =
        a->type == HS_GUARD_ACT_DATA && !hs_session_is_pending(&c->session, ASKED_INFO_ALL);
    bool with_settings =
        a->with_settings && !hs_session_is_pending(&c->session, ASKED_INFO_SETTINGS);
    if (!with_data && !with_settings &&
        (hs_session_is_pending(&c->session, ASKED_INFO) ||
         hs_session_is_pending(&c->session, ASKED_INFO_ALL) ||
         hs_session_is_pending(&c->session, ASKED_INFO_SETTINGS)))
        return;
    if (with_data && a->with_listing)
        guard_io_listing_request(p, c);
    ask_state(p, c, with_data, with_settings);
    guard_io_push(p, c);
}

/* Servers go on with who is connected when they get another password. */
void guard_io_ask_again(struct hs_guard_io *p, hs_ix node)
{
    struct conn *c = guard_io_command_conn(p, node);
    if (c == NULL || hs_session_is_pending(&c->session, ASKED_AUTH) ||
        hs_session_is_pending(&c->session, ASKED_AUTH_AGAIN))
        return;
    ask_auth(p, c, ASKED_AUTH_AGAIN);
    if (hs_guard_node(p->guard, node)->kind == HS_GUARD_MASTER)
        guard_io_send(p, c, ASKED_MORE, (const char *const[]){"INFO", "errorstats"}, 2);
    guard_io_push(p, c);
}

bool guard_io_order(struct hs_guard_io *p, hs_ix replica)
{
    static const char *const words[] = {"CLUSTER", "FAILOVER", "FORCE"};
    return send_now(p, replica, ASKED_ORDER, words, 3);
}

/* ---- an operator's switchover ---- */

/* Who stands still reads its order when it goes on. By then the operator may have heard that
 * nothing has happened. So the order runs out, by the replica's own clock, which is asked first. */
static const char clock_script[] = "local t = redis.call('TIME') "
                                   "return t[1] * 1000 + math.floor(t[2] / 1000)";
static const char order_script[] = "local t = redis.call('TIME') "
                                   "if t[1] * 1000 + t[2] / 1000 > tonumber(ARGV[1]) then "
                                   "return 'late' end "
                                   "return redis.call('CLUSTER', 'FAILOVER')";

static void tell(struct hs_guard_io *p, hs_ix replica, enum asked what, const char *const *words,
                 size_t n)
{
    if (!send_now(p, replica, what, words, n))
        guard_io_refused(p, replica, "the connection to the replica was closed");
}

void guard_io_switch(struct hs_guard_io *p, hs_ix replica)
{
    p->clock_of = replica;
    p->clock_asked = p->now;
    tell(p, replica, ASKED_CLOCK, (const char *const[]){"EVAL", clock_script, "0"}, 3);
}

void guard_io_look_at_clock(struct hs_guard_io *p)
{
    if (p->clock_of != HS_NIL && p->now - p->clock_asked > GUARD_IO_ORDER_MS)
        guard_io_refused(p, p->clock_of,
                         "the replica does not answer, so the command was not sent");
}

void guard_io_got_clock(struct hs_guard_io *p, hs_ix replica, const struct hs_reply *r)
{
    char until[24];
    int64_t clock_ms = 0;
    guard_io_look_at_clock(p); /* this guard may have stood still, too */
    if (p->clock_of != replica)
        return;
    p->clock_of = HS_NIL;
    p->runs_out = r->type == HS_REPLY_INTEGER &&
                  hs_text_integer((struct hs_arg){r->text, r->n}, 0, INT64_MAX / 2, &clock_ms);
    if (!p->runs_out) { /* no scripts for this user, or for nobody */
        tell(p, replica, ASKED_SWITCH, (const char *const[]){"CLUSTER", "FAILOVER"}, 2);
        return;
    }
    int64_t left_ms = GUARD_IO_ORDER_MS - (p->now - p->clock_asked);
    snprintf(until, sizeof(until), "%" PRId64, clock_ms + left_ms);
    tell(p, replica, ASKED_SWITCH, (const char *const[]){"EVAL", order_script, "0", until}, 4);
}
