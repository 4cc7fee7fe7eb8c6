/* client_kill.c - CLIENT KILL: closes connections, wherever they are held.
 *
 * A session is told to end by a flag; the reactor that holds its connection is
 * woken to close it, since only that thread may. Who kills itself reads the reply first. */
#include "commands_int.h"

struct kill_filter {
    int64_t id;                                      /* 0 for any */
    const struct hs_arg *addr, *laddr, *type, *user; /* NULL for any */
    bool skip_me;
};

static bool text_is(const char *text, const struct hs_arg *a)
{
    return strlen(text) == a->n && memcmp(text, a->p, a->n) == 0;
}

static bool kill_filter_add(struct call *c, struct kill_filter *f, const struct hs_arg *key,
                            const struct hs_arg *value)
{
    char word[129];
    if (commands_arg_is(key, "id")) {
        if (commands_arg_int(value, &f->id) && f->id > 0)
            return true;
        commands_error(c->s, "ERR client-id should be greater than 0");
        return false;
    }
    if (commands_arg_is(key, "addr")) {
        f->addr = value;
    } else if (commands_arg_is(key, "laddr")) {
        f->laddr = value;
    } else if (commands_arg_is(key, "skipme") &&
               (commands_arg_is(value, "yes") || commands_arg_is(value, "no"))) {
        f->skip_me = commands_arg_is(value, "yes");
    } else if (commands_arg_is(key, "type")) {
        if (!commands_client_type_ok(c, value))
            return false;
        f->type = value;
    } else if (commands_arg_is(key, "user") && commands_is_user(&c->view->conf, value)) {
        f->user = value;
    } else if (commands_arg_is(key, "user")) {
        commands_error(c->s, "ERR No such user '%s'", commands_arg_text(value, word, sizeof(word)));
        return false;
    } else {
        commands_syntax(c);
        return false;
    }
    return true;
}

/* Under the lock. */
static void mark_killed(struct hs_commands *a, struct session *s)
{
    struct reactor *r = &a->reactors[s->info.reactor];
    atomic_store_explicit(&s->killed, true, memory_order_relaxed);
    if (!atomic_exchange(&r->kills, true))
        hs_net_wake(*a->conf.net, s->info.reactor);
}

static int64_t kill_matching(struct call *c, const struct kill_filter *f)
{
    int64_t n = 0;
    hs_lock_take(c->a->clients_lock);
    for (struct session *s = c->a->clients; s != NULL; s = s->next) {
        if ((f->id != 0 && (uint64_t)f->id != s->id) ||
            (f->addr != NULL && !text_is(s->info.peer, f->addr)) ||
            (f->laddr != NULL && !text_is(s->info.local, f->laddr)) ||
            (f->user != NULL && !text_is(s->user, f->user)) || !commands_client_is(s, f->type) ||
            (f->skip_me && s == c->s))
            continue;
        if (s == c->s)
            s->leaves = true;
        else
            mark_killed(c->a, s);
        n++;
    }
    hs_lock_release(c->a->clients_lock);
    return n;
}

void commands_client_close_killed(struct hs_commands *a, uint32_t reactor)
{
    hs_lock_take(a->clients_lock);
    for (struct session *s = a->clients; s != NULL; s = s->next)
        if (s->info.reactor == reactor && atomic_load_explicit(&s->killed, memory_order_relaxed))
            hs_client_kill(*a->conf.net, s->info.conn);
    hs_lock_release(a->clients_lock);
}

void commands_client_judge(struct hs_commands *a, uint32_t reactor)
{
    const struct hs_published *view = hs_snapshot_begin(a->conf.snapshot, reactor);
    hs_lock_take(a->clients_lock);
    for (struct session *s = a->clients; s != NULL; s = s->next)
        if (s->info.reactor == reactor && !s->closing && !s->leaves &&
            !commands_may_stay(s, &view->conf))
            hs_client_kill(*a->conf.net, s->info.conn);
    hs_lock_release(a->clients_lock);
    hs_snapshot_end(a->conf.snapshot, reactor);
}

void commands_client_kill(struct call *c)
{
    struct kill_filter f = {.skip_me = true};
    if (c->argc == 3) { /* the old form: one address, and oneself too */
        f = (struct kill_filter){.addr = &c->argv[2]};
        if (kill_matching(c, &f) > 0)
            commands_ok(c);
        else
            commands_error(c->s, "ERR No such client");
        return;
    }
    if (c->argc % 2 != 0) {
        commands_syntax(c);
        return;
    }
    for (size_t i = 2; i < c->argc; i += 2)
        if (!kill_filter_add(c, &f, &c->argv[i], &c->argv[i + 1]))
            return;
    hs_resp_int(c->out, kill_matching(c, &f));
}
