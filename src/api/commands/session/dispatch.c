/* dispatch.c - from a parsed command to its handler.
 *
 * The order of refusals is the stock server's: unknown, arity, password, rights, then
 * whatever the handler finds wrong. */
#include "commands_int.h"

#include <stdlib.h>

enum { SHOWN_ARGS_MAX = 128 }; /* of an unknown command's arguments */

static void unknown(struct call *c)
{
    char args[SHOWN_ARGS_MAX + 256] = "";
    size_t n = 0;
    for (size_t i = 1; i < c->argc && n < SHOWN_ARGS_MAX; i++) {
        int room = (int)(SHOWN_ARGS_MAX - n);
        int len = c->argv[i].n < (size_t)room ? (int)c->argv[i].n : room;
        n += (size_t)snprintf(args + n, sizeof(args) - n, "'%.*s' ", len, c->argv[i].p);
    }
    char name[129];
    commands_error(c->s, "ERR unknown command '%s', with args beginning with: %s",
                   commands_arg_text(&c->argv[0], name, sizeof(name)), args);
}

/* A web page can have its reader's browser POST to this port, past protected mode.
 * Like the stock server we end the connection before the lines of the body become
 * commands, and answer nothing. */
static bool is_from_browser(const struct hs_arg *word)
{
    return commands_arg_is(word, "post") || commands_arg_is(word, "host:");
}

static void turn_browser_away(struct call *c)
{
    enum { TOLD_EVERY_MS = 60000 };
    struct reactor *r = c->s->reactor;
    int64_t now_ms = hs_clock().mono.ms;
    c->s->closing = true;
    if (r->browser_told_ms != 0 && now_ms - r->browser_told_ms < TOLD_EVERY_MS)
        return;
    r->browser_told_ms = now_ms;
    hs_log(HS_LOG_WARNING,
           "Possible SECURITY ATTACK detected: %s sent POST or Host:. A web page may be trying to "
           "send commands through a browser. The connection was closed.",
           c->s->info.peer);
}

static void unknown_sub(struct call *c)
{
    char name[129];
    char upper[32];
    commands_upper(c->cmd->name, upper, sizeof(upper));
    commands_error(c->s, "ERR unknown subcommand '%s'. Try %s HELP.",
                   commands_arg_text(&c->argv[1], name, sizeof(name)), upper);
}

bool commands_arity_ok(const struct commands_cmd *cmd, size_t argc)
{
    if (cmd->arity < 0)
        return argc >= (size_t)-cmd->arity;
    return argc == (size_t)cmd->arity;
}

static const struct commands_cmd *look_up(const struct call *c)
{
    const struct commands_cmd *last = atomic_load_explicit(&c->s->last_cmd, memory_order_relaxed);
    return last != NULL && commands_is_named(last, &c->argv[0]) ? last : commands_find(&c->argv[0]);
}

static const struct commands_cmd *look_up_sub(const struct call *c)
{
    const struct commands_cmd *last_cmd =
        atomic_load_explicit(&c->s->last_cmd, memory_order_relaxed);
    const struct commands_cmd *last = atomic_load_explicit(&c->s->last_sub, memory_order_relaxed);
    return last_cmd == c->top && last != NULL && commands_is_named(last, &c->argv[1])
               ? last
               : commands_find_sub(c->top, &c->argv[1]);
}

/* Finds the command, or replies why not. Clients repeat themselves: the last one
 * is tried first. */
static bool resolve(struct call *c)
{
    c->cmd = c->top = look_up(c);
    if (c->cmd == NULL) {
        if (is_from_browser(&c->argv[0]))
            turn_browser_away(c);
        else
            unknown(c);
        return false;
    }
    if (c->cmd->subs != NULL && c->argc > 1) {
        const struct commands_cmd *sub = look_up_sub(c);
        if (sub == NULL) {
            unknown_sub(c);
            c->cmd = NULL;
            return false;
        }
        c->cmd = sub;
    }
    if (!commands_arity_ok(c->cmd, c->argc)) {
        commands_wrong_arity(c);
        return false;
    }
    if (c->cmd->run == NULL) { /* a container without its subcommand */
        commands_wrong_arity(c);
        return false;
    }
    atomic_store_explicit(&c->s->last_cmd, c->top, memory_order_relaxed);
    atomic_store_explicit(&c->s->last_sub, c->top == c->cmd ? NULL : c->cmd, memory_order_relaxed);
    return true;
}

static bool needs_no_user(const struct call *c)
{
    if ((c->cmd->flags & PLUGIN) == 0)
        return c->s->is_guest && (c->cmd->flags & GUESTS) != 0;
    enum hs_call_access access = commands_plugin_access(c->cmd, c->argv, c->argc);
    return access == HS_CALL_SIGNED || (c->s->is_guest && access == HS_CALL_PEER);
}

static bool allowed(struct call *c)
{
    struct session *s = c->s;
    if (needs_no_user(c))
        return true;
    if (s->is_guest) {
        commands_error(
            c->s, "DENIED protected mode: without a password, other members may send only PING "
                  "and the requests of guards and agents. Set requirepass, or connect from "
                  "127.0.0.1, which must "
                  "be listed in 'bind'.");
        return false;
    }
    if (s->authenticated || (c->cmd->flags & NOAUTH) != 0)
        return commands_may(c);
    commands_error(c->s, "NOAUTH Authentication required.");
    return false;
}

/* CLIENT REPLY SKIP is over after the command that follows it. */
static void end_skip(struct session *s)
{
    if (s->reply == REPLY_SKIP_NEXT)
        s->reply = REPLY_SKIP;
    else if (s->reply == REPLY_SKIP && s->request == NULL)
        s->reply = REPLY_ON;
}

bool commands_refuse_beside_data(struct call *c)
{
    bool has_data = c->view->topo->nodes[0].repl_offset > 0;
    if (has_data)
        commands_error(c->s, COMMANDS_NO_DATA ", but this node's store has data. The store must "
                                              "answer this command");
    return has_data;
}

static void carry_out(struct call *c)
{
    int64_t began_ns = hs_clock_ns();
    if (c->s->recent_counts != NULL)
        commands_counts_review(c);
    if (c->view->topo->is_fleet && commands_refuse_in_fleet(c))
        c->rejected = true;
    else if ((c->cmd->flags & ALL_KEYS) == 0 || !commands_refuse_beside_data(c))
        c->cmd->run(c);
    if (c->rejected) {
        commands_cmdstats_rejected(c);
        return;
    }
    int64_t ended_ns = c->s->clock_ns = hs_clock_ns();
    commands_cmdstats_ran(c, (uint64_t)(ended_ns - began_ns), c->s->erred);
    commands_slowlog_ran(c, began_ns, ended_ns);
}

void commands_dispatch(struct session *s, const struct hs_published *view,
                       const struct hs_arg *argv, size_t argc)
{
    struct call c = {.s = s, .a = s->admin, .argv = argv, .argc = argc, .view = view};
    c.out = &s->sink;
    c.asking = s->asking;
    s->asking = false;
    int64_t clock_ns = s->clock_ns;
    atomic_fetch_add_explicit(&s->reactor->commands, 1, memory_order_relaxed);
    s->erred = false;
    if (resolve(&c) && allowed(&c)) {
        bool may = c.cmd->run == commands_keys_run || commands_allowed_to_subscriber(&c);
        if (may && !commands_multi_queue(&c))
            carry_out(&c);
        else if (s->erred)
            commands_cmdstats_rejected(&c);
    } else if (c.cmd != NULL) {
        commands_cmdstats_rejected(&c);
    }
    if (s->clock_ns == clock_ns) /* nothing was carried out */
        s->clock_ns = hs_clock_ns();
    end_skip(s);
}

void commands_reset(struct session *s, const struct hs_published *view)
{
    commands_multi_free(s);
    commands_unsubscribe_all(s);
    commands_tracking_off(s);
    s->asking = s->readonly = s->is_replica = s->rdb_only = false;
    s->reply = REPLY_ON;
    s->sink.proto = 2;
    s->flags_proto = 2;
    commands_plugins_forget(s);
    s->authenticated = commands_begins_authenticated(&view->conf);
    commands_set_user(s, &(struct hs_arg){.p = "default", .n = 7});
    s->parser.limited = !s->authenticated || s->is_guest;
    s->no_evict = false;
    s->no_touch = false;
    commands_client_set_name(s, &(struct hs_arg){.p = "", .n = 0});
}
