/* slowlog.c - SLOWLOG: the last commands that took long.
 *
 * All reactors share one log under one lock, which a command takes only if it was
 * slow. The time of one that goes to the owner ends with the answer, since the client
 * waited for that; it is noted when it leaves, as its arguments are gone by then. Only
 * PUBLISH is judged by its time on the reactor: publishers are made to wait for readers.
 *
 * Bound: slowlog-max-len entries, the oldest gives way. Each has at most ARGS_MAX
 * arguments of ARG_MAX bytes. */
#include "commands_int.h"

enum { ARGS_MAX = 32, ARG_MAX = 128, GET_DEFAULT = 10 };

struct slow {
    struct slow *older, *newer;
    int64_t id, at_s, began_ns, us;
    int64_t slower_us, len_max; /* as they were when it ran */
    struct hs_buffer told;      /* arguments, address and name, as the reply has them */
};

struct slowlog {
    struct hs_lock *lock;
    struct slow *newest, *oldest;
    int64_t n, next_id;
};

struct slowlog *commands_slowlog_create(void)
{
    struct slowlog *l = hs_alloc(sizeof(*l));
    struct hs_lock *lock = hs_lock_create();
    if (l == NULL || lock == NULL) {
        hs_lock_destroy(lock);
        hs_free(l);
        return NULL;
    }
    l->lock = lock;
    return l;
}

void commands_slow_free(struct slow *e)
{
    if (e != NULL)
        hs_buffer_free(&e->told);
    hs_free(e);
}

/* Under the lock. */
static void cut(struct slowlog *l, int64_t len_max)
{
    while (l->n > len_max) {
        struct slow *e = l->oldest;
        HS_ASSERT(e != NULL);
        l->oldest = e->newer;
        if (e->newer != NULL)
            e->newer->older = NULL;
        else
            l->newest = NULL;
        l->n--;
        commands_slow_free(e);
    }
}

void commands_slowlog_destroy(struct slowlog *l)
{
    if (l == NULL)
        return;
    cut(l, 0);
    hs_lock_destroy(l->lock);
    hs_free(l);
}

static void keep(struct slowlog *l, struct slow *e, int64_t ended_ns)
{
    e->us = (ended_ns - e->began_ns) / 1000;
    e->at_s = commands_now_ms() / 1000;
    hs_lock_take(l->lock);
    e->id = l->next_id++;
    e->older = l->newest;
    if (e->older != NULL)
        e->older->newer = e;
    else
        l->oldest = e;
    l->newest = e;
    l->n++;
    cut(l, e->len_max);
    hs_lock_release(l->lock);
}

static bool ends_in(const struct hs_arg *a, const char *word)
{
    size_t n = strlen(word);
    return a->n >= n && strncasecmp(a->p + a->n - n, word, n) == 0;
}

/* Passwords come after AUTH, some with a user before them, after a directive of such a
 * name, and among the rules of a user. Rather too much is hidden than too little. */
static bool is_secret(const struct hs_arg *argv, size_t i)
{
    return (i >= 1 && (ends_in(&argv[i - 1], "auth") || ends_in(&argv[i - 1], "pass") ||
                       ends_in(&argv[i - 1], "password"))) ||
           (i >= 2 &&
            (commands_arg_is(&argv[i - 2], "auth") || commands_arg_is(&argv[i - 2], "auth2") ||
             commands_arg_is(&argv[1], "setuser")));
}

static void put_arg(struct hs_resp_sink *out, const struct hs_arg *argv, size_t i)
{
    char text[ARG_MAX + 64];
    if (is_secret(argv, i)) {
        hs_resp_bulk_str(out, "(redacted)");
    } else if (argv[i].n <= ARG_MAX) {
        hs_resp_bulk(out, argv[i].p, argv[i].n);
    } else {
        memcpy(text, argv[i].p, ARG_MAX);
        int more = snprintf(text + ARG_MAX, sizeof(text) - ARG_MAX, "... (%zu more bytes)",
                            argv[i].n - ARG_MAX);
        hs_resp_bulk(out, text, ARG_MAX + (size_t)more);
    }
}

static void tell(struct hs_buffer *told, const struct call *c)
{
    struct hs_resp_sink out = commands_text_sink(told, 2); /* the same in RESP3 */
    size_t shown = c->argc <= ARGS_MAX ? c->argc : ARGS_MAX - 1;
    char more[64];
    hs_resp_array(&out, c->argc <= ARGS_MAX ? c->argc : ARGS_MAX);
    for (size_t i = 0; i < shown; i++)
        put_arg(&out, c->argv, i);
    if (shown < c->argc) {
        snprintf(more, sizeof(more), "... (%zu more arguments)", c->argc - shown);
        hs_resp_bulk_str(&out, more);
    }
    hs_resp_bulk_str(&out, c->s->info.peer);
    hs_resp_bulk_str(&out, c->s->name);
}

/* NULL without memory: then it is not kept. */
static struct slow *note(const struct call *c, int64_t began_ns)
{
    struct slow *e = hs_alloc(sizeof(*e));
    if (e == NULL)
        return NULL;
    e->began_ns = began_ns;
    e->slower_us = c->view->conf.slowlog_slower_us;
    e->len_max = c->view->conf.slowlog_max_len;
    tell(&e->told, c);
    if (!e->told.failed)
        return e;
    commands_slow_free(e);
    return NULL;
}

void commands_slowlog_ran(struct call *c, int64_t began_ns, int64_t ended_ns)
{
    const struct hs_conf *conf = &c->view->conf;
    struct commands_request *r = c->s->request;
    bool waits = r != NULL && r->base.kind != HS_REQ_PUBLISH;
    bool slow = (ended_ns - began_ns) / 1000 >= conf->slowlog_slower_us;
    if (conf->slowlog_slower_us < 0 || conf->slowlog_max_len == 0 ||
        (c->cmd->flags & UNLOGGED) != 0 || !(slow || waits))
        return;
    struct slow *e = note(c, began_ns);
    if (waits)
        r->slow = e;
    else if (e != NULL)
        keep(c->a->slowlog, e, ended_ns);
}

void commands_slowlog_answered(struct hs_commands *a, struct commands_request *r)
{
    int64_t now_ns = hs_clock_ns();
    if (r->slow == NULL || (now_ns - r->slow->began_ns) / 1000 < r->slow->slower_us)
        return;
    keep(a->slowlog, r->slow, now_ns);
    r->slow = NULL;
}

/* ---- commands ---- */

void commands_slowlog_get(struct call *c)
{
    struct slowlog *l = c->a->slowlog;
    int64_t count = GET_DEFAULT;
    if (c->argc > 3) {
        commands_sub_syntax(c);
        return;
    }
    if (c->argc == 3 && (!commands_arg_int(&c->argv[2], &count) || count < -1)) {
        commands_error(c->s, "ERR count should be greater than or equal to -1");
        return;
    }
    hs_lock_take(l->lock);
    if (count == -1 || count > l->n)
        count = l->n;
    hs_resp_array(c->out, (size_t)count);
    for (const struct slow *e = l->newest; count > 0; e = e->older, count--) {
        hs_resp_array(c->out, 6);
        hs_resp_int(c->out, e->id);
        hs_resp_int(c->out, e->at_s);
        hs_resp_int(c->out, e->us);
        c->out->put(c->out->ctx, e->told.p, e->told.n);
    }
    hs_lock_release(l->lock);
}

void commands_slowlog_len(struct call *c)
{
    struct slowlog *l = c->a->slowlog;
    hs_lock_take(l->lock);
    int64_t n = l->n;
    hs_lock_release(l->lock);
    hs_resp_int(c->out, n);
}

void commands_slowlog_reset(struct call *c)
{
    struct slowlog *l = c->a->slowlog;
    hs_lock_take(l->lock);
    cut(l, 0);
    hs_lock_release(l->lock);
    commands_ok(c);
}
