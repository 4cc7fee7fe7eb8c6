/* client.c - CLIENT: who is connected.
 *
 * The list of sessions is under a lock that ordinary commands never take. */
#include "commands_int.h"

#include <inttypes.h>

void commands_client_id(struct call *c)
{
    hs_resp_int(c->out, (int64_t)c->s->id);
}

void commands_client_getname(struct call *c)
{
    if (c->s->name[0] != '\0')
        hs_resp_bulk_str(c->out, c->s->name);
    else
        hs_resp_null(c->out);
}

bool commands_client_name_ok(struct call *c, const char *what, const struct hs_arg *name)
{
    for (size_t i = 0; i < name->n; i++)
        if (name->p[i] < '!' || name->p[i] > '~') {
            commands_error(c->s, "ERR %s cannot contain spaces, newlines or special characters.",
                           what);
            return false;
        }
    if (name->n >= COMMANDS_NAME_MAX)
        commands_error(c->s, "ERR %s cannot be longer than %d characters, this has %zu", what,
                       COMMANDS_NAME_MAX - 1, name->n);
    return name->n < COMMANDS_NAME_MAX;
}

static void set_locked(struct session *s, char *field, const struct hs_arg *value)
{
    hs_lock_take(s->admin->clients_lock);
    commands_arg_text(value, field, COMMANDS_NAME_MAX);
    hs_lock_release(s->admin->clients_lock);
}

void commands_client_set_name(struct session *s, const struct hs_arg *name)
{
    set_locked(s, s->name, name);
}

void commands_client_setname(struct call *c)
{
    if (!commands_client_name_ok(c, "Client names", &c->argv[2]))
        return;
    commands_client_set_name(c->s, &c->argv[2]);
    commands_ok(c);
}

void commands_client_setinfo(struct call *c)
{
    char word[129];
    bool lib_name = commands_arg_is(&c->argv[2], "lib-name");
    if (!lib_name && !commands_arg_is(&c->argv[2], "lib-ver")) {
        commands_error(c->s, "ERR Unrecognized option '%s'",
                       commands_arg_text(&c->argv[2], word, sizeof(word)));
        return;
    }
    if (!commands_client_name_ok(c, lib_name ? "lib-name" : "lib-ver", &c->argv[3]))
        return;
    set_locked(c->s, lib_name ? c->s->lib_name : c->s->lib_ver, &c->argv[3]);
    commands_ok(c);
}

static bool listens(const struct session *s)
{
    uint32_t n = 0;
    for (int k = 0; k < TOPIC_KINDS; k++)
        n += atomic_load_explicit(&s->listening_n[k], memory_order_relaxed);
    return n > 0;
}

/* One line of CLIENT LIST, without its end. Under the lock. */
static void put_line(struct hs_buffer *out, const struct session *s, int64_t now_ms)
{
    const struct commands_cmd *cmd = atomic_load_explicit(&s->last_cmd, memory_order_relaxed);
    const struct commands_cmd *sub = atomic_load_explicit(&s->last_sub, memory_order_relaxed);
    bool no_evict = atomic_load_explicit(&s->no_evict, memory_order_relaxed);
    bool no_touch = atomic_load_explicit(&s->no_touch, memory_order_relaxed);
    bool multi = atomic_load_explicit(&s->in_multi, memory_order_relaxed);
    uint32_t subs[TOPIC_KINDS];
    for (int k = 0; k < TOPIC_KINDS; k++)
        subs[k] = atomic_load_explicit(&s->listening_n[k], memory_order_relaxed);
    bool tracks = atomic_load_explicit(&s->tracking.redirect, memory_order_relaxed) >= 0;
    bool plain = !tracks && !no_evict && !no_touch && !multi && !s->info.unix_socket && !listens(s);
    int64_t idle_ms = now_ms - atomic_load_explicit(&s->used_ms, memory_order_relaxed);
    hs_buffer_printf(out,
                     "id=%" PRIu64 " addr=%s laddr=%s fd=-1 name=%s age=%" PRId64 " idle=%" PRId64
                     " flags=%s%s%s%s%s%s%s db=0 sub=%u psub=%u ssub=%u multi=%d",
                     s->id, s->info.peer, s->info.local, s->name,
                     hs_max(0, now_ms - s->created_ms) / 1000, idle_ms > 0 ? idle_ms / 1000 : 0,
                     listens(s) ? "P" : "", multi ? "x" : "", s->info.unix_socket ? "U" : "",
                     no_evict ? "e" : "", no_touch ? "T" : "", tracks ? "t" : "", plain ? "N" : "",
                     subs[TOPIC_CHANNEL], subs[TOPIC_PATTERN], subs[TOPIC_SHARD], multi ? 0 : -1);
    hs_buffer_printf(
        out,
        " qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl=0 oll=0 omem=0"
        " tot-mem=%zu events=r cmd=%s%s%s user=%s redir=%" PRId64 " resp=%d lib-name=%s"
        " lib-ver=%s",
        sizeof(*s), cmd != NULL ? cmd->name : "NULL", sub != NULL ? "|" : "",
        sub != NULL ? sub->name : "", s->user,
        atomic_load_explicit(&s->tracking.redirect, memory_order_relaxed),
        atomic_load_explicit(&s->flags_proto, memory_order_relaxed), s->lib_name, s->lib_ver);
}

static void reply_text(struct call *c, struct hs_buffer *out)
{
    if (out->failed)
        commands_error(c->s, "ERR out of memory");
    else
        hs_resp_verbatim(c->out, out->p, out->n);
    hs_buffer_free(out);
}

static bool id_given(const struct call *c, uint64_t id)
{
    int64_t v;
    for (size_t i = 3; i < c->argc; i++)
        if (commands_arg_int(&c->argv[i], &v) && (uint64_t)v == id)
            return true;
    return false;
}

static bool ids_valid(struct call *c)
{
    int64_t v;
    for (size_t i = 3; i < c->argc; i++)
        if (!commands_arg_int(&c->argv[i], &v)) {
            commands_error(c->s, "ERR Invalid client ID");
            return false;
        }
    return true;
}

bool commands_client_type_ok(struct call *c, const struct hs_arg *type)
{
    static const char *const types[] = {"normal", "master", "replica", "slave", "pubsub"};
    char word[129];
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
        if (commands_arg_is(type, types[i]))
            return true;
    commands_error(c->s, "ERR Unknown client type '%s'",
                   commands_arg_text(type, word, sizeof(word)));
    return false;
}

/* Every client is one or the other: the bus has no clients. */
bool commands_client_is(const struct session *s, const struct hs_arg *type)
{
    return type == NULL || commands_arg_is(type, listens(s) ? "pubsub" : "normal");
}

void commands_client_list(struct call *c)
{
    bool by_type = c->argc == 4 && commands_arg_is(&c->argv[2], "type");
    bool by_id = c->argc >= 4 && commands_arg_is(&c->argv[2], "id");
    if (c->argc > 2 && !by_type && !by_id) {
        commands_syntax(c);
        return;
    }
    if (by_id && !ids_valid(c))
        return;
    const struct hs_arg *type = by_type ? &c->argv[3] : NULL;
    if (by_type && !commands_client_type_ok(c, type))
        return;
    struct hs_buffer out = {0};
    int64_t now_ms = hs_clock().mono.ms;
    hs_lock_take(c->a->clients_lock);
    for (struct session *s = c->a->clients; s != NULL; s = s->next) {
        if ((by_id && !id_given(c, s->id)) || !commands_client_is(s, type))
            continue;
        put_line(&out, s, now_ms);
        hs_buffer_put(&out, "\n", 1);
    }
    hs_lock_release(c->a->clients_lock);
    reply_text(c, &out);
}

void commands_client_line(struct hs_buffer *out, const struct session *s)
{
    hs_lock_take(s->admin->clients_lock);
    put_line(out, s, hs_clock().mono.ms);
    hs_lock_release(s->admin->clients_lock);
}

void commands_client_info(struct call *c)
{
    struct hs_buffer out = {0};
    commands_client_line(&out, c->s);
    hs_buffer_put(&out, "\n", 1);
    reply_text(c, &out);
}

/* ---- switches ---- */

static void set_switch(struct call *c, _Atomic bool *flag)
{
    bool on = commands_arg_is(&c->argv[2], "on");
    if (!on && !commands_arg_is(&c->argv[2], "off")) {
        commands_syntax(c);
        return;
    }
    atomic_store_explicit(flag, on, memory_order_relaxed);
    commands_ok(c);
}

void commands_client_no_evict(struct call *c)
{
    set_switch(c, &c->s->no_evict);
}

void commands_client_no_touch(struct call *c)
{
    set_switch(c, &c->s->no_touch);
}

void commands_client_reply(struct call *c)
{
    if (commands_arg_is(&c->argv[2], "on")) {
        c->s->reply = REPLY_ON;
        commands_ok(c);
    } else if (commands_arg_is(&c->argv[2], "off")) {
        c->s->reply = REPLY_OFF;
    } else if (commands_arg_is(&c->argv[2], "skip")) {
        if (c->s->reply != REPLY_OFF)
            c->s->reply = REPLY_SKIP_NEXT;
    } else {
        commands_syntax(c);
    }
}

/* ---- what stands still, or waits ---- */

static bool is_timeout_ok(struct call *c, int64_t *ms)
{
    if (!commands_arg_int(&c->argv[2], ms))
        commands_error(c->s, "ERR timeout is not an integer or out of range");
    else if (*ms < 0)
        commands_error(c->s, "ERR timeout is negative");
    else
        return true;
    return false;
}

/* A pause holds back commands on keys, so that data stands still while it is handed
 * over. There are none to hold back. */
void commands_client_pause(struct call *c)
{
    int64_t ms;
    if (c->argc > 4)
        commands_sub_syntax(c);
    else if (c->argc == 4 && !commands_arg_is(&c->argv[3], "write") &&
             !commands_arg_is(&c->argv[3], "all"))
        commands_error(c->s, "ERR CLIENT PAUSE mode must be WRITE or ALL");
    else if (is_timeout_ok(c, &ms))
        commands_ok(c);
}

/* No client waits for data. */
void commands_client_unblock(struct call *c)
{
    int64_t id;
    if (c->argc > 4)
        commands_sub_syntax(c);
    else if (c->argc == 4 && !commands_arg_is(&c->argv[3], "timeout") &&
             !commands_arg_is(&c->argv[3], "error"))
        commands_error(c->s, "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    else if (commands_call_int(c, &c->argv[2], &id))
        hs_resp_int(c->out, 0);
}
