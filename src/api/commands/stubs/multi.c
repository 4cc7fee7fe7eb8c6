/* multi.c - MULTI and EXEC, as far as a server without keys has use for them.
 *
 * Commands on keys fail at once and so spoil the transaction; the rest is
 * queued, and run by EXEC: one after the other, each after the owner's
 * answer to the one before. Nothing of the same client comes between them, but
 * what others ask the owner may. */
#include "commands_int.h"

#include <stdlib.h>

/* A short transaction never fails for the long ones of other clients. The reactor bounds its kind,
 * like any other input. */
enum { SHORT_BYTES_MAX = 1024 * 1024 };

void commands_queued_free(struct session *s, struct queued *q)
{
    s->queue_bytes -= q->size;
    atomic_fetch_sub_explicit(&s->admin->queue_bytes, q->size, memory_order_relaxed);
    hs_free_plain(q);
}

static void free_commands(struct session *s)
{
    for (struct queued *next, *q = s->queue != NULL ? s->queue : s->executing; q != NULL;
         q = next) {
        next = q->next;
        commands_queued_free(s, q);
    }
    s->queue = s->executing = NULL;
    s->queue_end = &s->queue;
    s->queue_n = 0;
}

void commands_multi_free(struct session *s)
{
    free_commands(s);
    s->multi = s->multi_failed = false;
    s->in_multi = false;
}

/* Waiting would not help, because only EXEC frees a transaction. All transactions together
 * therefore get the part of maxmemory-clients that input may take. */
static bool has_room(const struct call *c, size_t size)
{
    uint64_t max = (uint64_t)c->view->conf.maxmemory_clients / 4 * 3;
    return max == 0 || c->s->queue_bytes + size <= SHORT_BYTES_MAX ||
           atomic_load_explicit(&c->s->admin->queue_bytes, memory_order_relaxed) + size <= max;
}

static bool enqueue(const struct call *c)
{
    struct session *s = c->s;
    size_t size = sizeof(struct queued) + c->argc * sizeof(struct hs_arg);
    for (size_t i = 0; i < c->argc; i++)
        size += c->argv[i].n;
    struct queued *q = has_room(c, size) ? hs_alloc_plain(size) : NULL;
    if (q == NULL)
        return false;
    *q = (struct queued){.argc = c->argc, .size = size};
    char *to = (char *)(q->argv + c->argc);
    for (size_t i = 0; i < c->argc; i++) {
        q->argv[i] = (struct hs_arg){.p = to, .n = c->argv[i].n};
        to = mempcpy(to, c->argv[i].p, c->argv[i].n);
    }
    *s->queue_end = q;
    s->queue_end = &q->next;
    s->queue_n++;
    s->queue_bytes += size;
    atomic_fetch_add_explicit(&s->admin->queue_bytes, size, memory_order_relaxed);
    return true;
}

bool commands_multi_queue(struct call *c)
{
    struct session *s = c->s;
    if (!s->multi || (c->cmd->flags & ATONCE) != 0)
        return false;
    if (c->cmd->run == commands_keys_run)
        return false; /* its error is its answer, and spoils the transaction */
    if ((c->cmd->flags & NOMULTI) != 0)
        commands_error(s, "ERR Command not allowed inside a transaction");
    else if (s->multi_failed || enqueue(c))
        hs_resp_simple(c->out, "QUEUED");
    else
        commands_error(s, "OOM the open transactions exceed three quarters of 'maxmemory-clients'");
    if (s->multi_failed) /* EXEC will run nothing */
        free_commands(s);
    return true;
}

void commands_cmd_multi(struct call *c)
{
    if (c->s->multi) {
        /* Unlike other errors, this one leaves the transaction as it is. */
        bool failed = c->s->multi_failed;
        commands_error(c->s, "ERR MULTI calls can not be nested");
        c->s->multi_failed = failed;
        return;
    }
    c->s->multi = true;
    c->s->in_multi = true;
    commands_ok(c);
}

void commands_cmd_exec(struct call *c)
{
    struct session *s = c->s;
    if (!s->multi) {
        commands_error(s, "ERR EXEC without MULTI");
        return;
    }
    if (s->multi_failed) {
        commands_multi_free(s);
        commands_error(s, "EXECABORT Transaction discarded because of previous errors.");
        return;
    }
    struct queued *q = s->queue;
    hs_resp_array(c->out, s->queue_n);
    s->queue = NULL;
    commands_multi_free(s);
    s->executing = q;
}

void commands_cmd_discard(struct call *c)
{
    if (!c->s->multi) {
        commands_error(c->s, "ERR DISCARD without MULTI");
        return;
    }
    commands_multi_free(c->s);
    commands_ok(c);
}

void commands_cmd_watch(struct call *c)
{
    if (c->s->multi) {
        bool failed = c->s->multi_failed;
        commands_error(c->s, "ERR WATCH inside MULTI is not allowed");
        c->s->multi_failed = failed;
        return;
    }
    commands_keys_run(c);
}
