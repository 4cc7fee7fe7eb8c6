/* acl_log.c - ACL LOG: who was refused what: logins, commands and channels.
 *
 * All reactors share one log under one lock, which is taken only when somebody is refused.
 * Like the stock server's it has one entry for what is refused again within GROUP_MS, if that is
 * among the newest LOOKED_AT: whoever tries one password after the other does not push all
 * else out.
 *
 * Bound: acllog-max-len entries, the oldest gives way. Names in one are cut, with "..." there. */
#include "commands_int.h"

enum { GROUP_MS = 60000, LOOKED_AT = 10, SHOWN = 10 };

struct denial {
    struct denial *older, *newer;
    enum commands_denied kind;
    bool multi; /* between MULTI and EXEC, or by EXEC */
    int64_t id, count, first_ms, last_ms;
    char object[132], user[HS_USER_NAME_LEN + 4];
    struct hs_buffer client; /* as in CLIENT LIST, when it was last refused */
};

struct acl_log {
    struct hs_lock *lock;
    struct denial *newest, *oldest;
    int64_t n, next_id;
    _Atomic uint64_t denied[COMMANDS_DENIED]; /* since the start */
};

struct acl_log *commands_acl_log_create(void)
{
    struct acl_log *l = hs_alloc(sizeof(*l));
    struct hs_lock *lock = hs_lock_create();
    if (l == NULL || lock == NULL) {
        hs_lock_destroy(lock);
        hs_free(l);
        return NULL;
    }
    l->lock = lock;
    return l;
}

static void free_denial(struct denial *d)
{
    if (d != NULL)
        hs_buffer_free(&d->client);
    hs_free(d);
}

/* ---- under the lock ---- */

static void take_out(struct acl_log *l, struct denial *d)
{
    *(d->newer != NULL ? &d->newer->older : &l->newest) = d->older;
    *(d->older != NULL ? &d->older->newer : &l->oldest) = d->newer;
    l->n--;
}

static void put_first(struct acl_log *l, struct denial *d)
{
    d->newer = NULL;
    d->older = l->newest;
    *(d->older != NULL ? &d->older->newer : &l->oldest) = d;
    l->newest = d;
    l->n++;
}

static void cut(struct acl_log *l, int64_t len_max)
{
    while (l->n > len_max) {
        struct denial *d = l->oldest;
        HS_ASSERT(d != NULL);
        take_out(l, d);
        free_denial(d);
    }
}

static struct denial *find_same(const struct acl_log *l, const struct denial *d)
{
    struct denial *e = l->newest;
    for (int i = 0; i < LOOKED_AT && e != NULL; i++, e = e->older)
        if (e->kind == d->kind && e->multi == d->multi && d->last_ms - e->last_ms <= GROUP_MS &&
            strcmp(e->object, d->object) == 0 && strcmp(e->user, d->user) == 0)
            return e;
    return NULL;
}

/* ---- what happens ---- */

void commands_acl_log_destroy(struct acl_log *l)
{
    if (l == NULL)
        return;
    cut(l, 0);
    hs_lock_destroy(l->lock);
    hs_free(l);
}

uint64_t commands_acl_denied_n(const struct hs_commands *a, enum commands_denied kind)
{
    return atomic_load_explicit(&a->acl_log->denied[kind], memory_order_relaxed);
}

static void name(char *to, size_t n, const struct hs_arg *a)
{
    size_t len = strlen(commands_arg_text(a, to, n - 3));
    snprintf(to + len, n - len, "%s", a->n >= n - 3 ? "..." : "");
}

/* NULL without memory: then it is not kept. */
static struct denial *note(struct call *c, enum commands_denied kind, const struct hs_arg *about)
{
    const struct hs_arg user = {.p = c->s->user, .n = strlen(c->s->user)};
    struct denial *d = hs_alloc(sizeof(*d));
    if (d == NULL)
        return NULL;
    d->kind = kind;
    d->multi = c->s->multi || c->s->executes;
    name(d->user, sizeof(d->user), kind == COMMANDS_DENIED_AUTH ? about : &user);
    if (kind == COMMANDS_DENIED_CMD)
        snprintf(d->object, sizeof(d->object), "%s%s%s", c->top->name, c->top == c->cmd ? "" : "|",
                 c->top == c->cmd ? "" : c->cmd->name);
    else
        name(d->object, sizeof(d->object), kind == COMMANDS_DENIED_AUTH ? &c->argv[0] : about);
    commands_client_line(&d->client, c->s);
    if (!d->client.failed)
        return d;
    free_denial(d);
    return NULL;
}

void commands_acl_denied(struct call *c, enum commands_denied kind, const struct hs_arg *about,
                         int64_t now_ms)
{
    struct acl_log *l = c->a->acl_log;
    int64_t len_max = c->view->conf.acllog_max_len;
    atomic_fetch_add_explicit(&l->denied[kind], 1, memory_order_relaxed);
    struct denial *d = len_max > 0 ? note(c, kind, about) : NULL;
    if (d == NULL)
        return;
    d->first_ms = d->last_ms = now_ms;
    hs_lock_take(l->lock);
    struct denial *same = find_same(l, d);
    d->id = same != NULL ? same->id : l->next_id++;
    d->count = same != NULL ? same->count + 1 : 1;
    if (same != NULL) {
        d->first_ms = hs_min(same->first_ms, now_ms);
        take_out(l, same);
    }
    put_first(l, d);
    cut(l, len_max);
    hs_lock_release(l->lock);
    free_denial(same);
}

/* ---- the command ---- */

static void put_denial(struct hs_resp_sink *out, const struct denial *d, int64_t now_ms)
{
    static const char *const kinds[COMMANDS_DENIED] = {"auth", "command", "key", "channel"};
    hs_resp_map(out, 10);
    report_number(out, "count", d->count);
    report_text(out, "reason", kinds[d->kind]);
    report_text(out, "context", d->multi ? "multi" : "toplevel");
    report_text(out, "object", d->object);
    report_text(out, "username", d->user);
    hs_resp_bulk_str(out, "age-seconds");
    hs_resp_double(out, (double)hs_max(0, now_ms - d->last_ms) / 1000);
    hs_resp_bulk_str(out, "client-info");
    hs_resp_bulk(out, d->client.p, d->client.n);
    report_number(out, "entry-id", d->id);
    report_number(out, "timestamp-created", d->first_ms);
    report_number(out, "timestamp-last-updated", d->last_ms);
}

void commands_acl_log(struct call *c)
{
    struct acl_log *l = c->a->acl_log;
    int64_t count = SHOWN;
    bool reset = c->argc == 3 && commands_arg_is(&c->argv[2], "reset");
    if (c->argc > 3) {
        commands_sub_syntax(c);
        return;
    }
    if (c->argc == 3 && !reset && !commands_call_int(c, &c->argv[2], &count))
        return;
    hs_lock_take(l->lock);
    if (reset) {
        cut(l, 0);
        commands_ok(c);
    } else {
        count = count < 0 ? 0 : count > l->n ? l->n : count;
        hs_resp_array(c->out, (size_t)count);
        for (const struct denial *d = l->newest; count > 0; d = d->older, count--)
            put_denial(c->out, d, commands_now_ms());
    }
    hs_lock_release(l->lock);
}
