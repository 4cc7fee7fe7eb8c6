/* guard_io.c - the loop: what connections show goes into the guard, what it wants is done. */
#include "guard_io_int.h"

#include "hearsay/retry.h"

#include <errno.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { READY_MAX = 128 };

void hs_guard_io_destroy(struct hs_guard_io *p)
{
    if (p == NULL)
        return;
    if (p->lanes != NULL && p->guard != NULL)
        guard_io_rest(p);
    for (struct conn *c = LIST_FIRST(&p->due); c != NULL; c = LIST_NEXT(c, entry))
        guard_io_close(p, c);
    guard_io_reap(p);
    hs_save_release(p->file.save);
    hs_ledger_close(p->ledger);
    if (p->epoll >= 0)
        close(p->epoll);
    hs_wake_fini(&p->wake);
    hs_lock_destroy(p->lock);
    hs_free(p->guard);
    hs_free(p->lanes);
    hs_free(p->servers);
    hs_free(p->events);
    hs_free(p);
}

struct hs_guard_io *hs_guard_io_create(const struct hs_guard_io_conf *conf)
{
    struct hs_guard_io *p = hs_alloc(sizeof(*p));
    if (p == NULL)
        return NULL;
    /* With `monitor`, guards and agents form a second cluster of up to nodes_max nodes. */
    uint32_t nodes_max = conf->nodes_max * (conf->monitored != NULL ? 2 : 1);
    p->conf = *conf;
    p->reap_at = INT64_MAX;
    p->wake.fd = -1;
    p->clock_of = HS_NIL;
    p->epoll = epoll_create1(EPOLL_CLOEXEC);
    p->lock = hs_lock_create();
    p->lanes = hs_alloc(nodes_max * sizeof(*p->lanes));
    p->servers = hs_alloc(nodes_max * sizeof(*p->servers));
    p->events = hs_alloc(GUARD_IO_EVENTS_MAX * sizeof(*p->events));
    p->guard = hs_alloc(hs_guard_size(nodes_max));
    struct epoll_event wake = {.events = EPOLLIN};
    if (p->epoll >= 0 && p->lock != NULL && p->lanes != NULL && p->events != NULL &&
        p->servers != NULL && p->guard != NULL && hs_wake_init(&p->wake) == 0 &&
        epoll_ctl(p->epoll, EPOLL_CTL_ADD, p->wake.fd, &wake) == 0) {
        hs_guard_init(p->guard, nodes_max, &(struct hs_guard_conf){0}, hs_clock().mono);
        hs_channel_prepare();
        if (guard_io_leases_open(p)) {
            guard_io_state_load(p);
            return p;
        }
    }
    hs_guard_io_destroy(p);
    return NULL;
}

/* ---- events into the guard ---- */

static void step(struct hs_guard_io *p, const struct hs_guard_event *e)
{
    guard_io_decide(p, e);
    guard_io_act_all(p);
}

/* What an action brings about at once comes last, and is told in its turn. */
static void tell_all(struct hs_guard_io *p)
{
    while (p->events_n > 0) {
        struct event next = p->events[p->events_first];
        p->events_first = (p->events_first + 1) % GUARD_IO_EVENTS_MAX;
        p->events_n--;
        next.e.info = &next.info;
        next.e.answer = &next.answer;
        next.e.reply = &next.reply;
        step(p, &next.e);
    }
    p->events_first = 0; /* so that most of the queue's memory is never touched */
}

/* ---- the loop ---- */

static void care(struct hs_guard_io *p)
{
    if (p->now >= p->reap_at)
        guard_io_reap(p);
    if (atomic_exchange(&p->has_changed, false))
        guard_io_look(p);
    if (p->now < p->care_at)
        return;
    p->care_at = p->now + GUARD_IO_CARE_MS;
    guard_io_look(p);
    if (atomic_load_explicit(&p->off, memory_order_relaxed))
        guard_io_rest(p);
    else
        guard_io_care(p);
    if (p->refresh_at != 0 && p->now >= p->refresh_at) {
        p->refresh_at = 0;
        guard_io_refresh(p, HS_NIL);
    }
    guard_io_leases_watch(p);
    guard_io_look_at_fences(p);
    guard_io_look_at_clock(p);
    guard_io_state_save(p);
    guard_io_reap(p);
}

static int wait_ms(const struct hs_guard_io *p)
{
    hs_lock_take(p->lock);
    int64_t due = hs_guard_due(p->guard).ms;
    hs_lock_release(p->lock);
    return (int)hs_max(0, hs_min(due, hs_min(p->care_at, p->reap_at)) - hs_clock().mono.ms);
}

static void wait(struct hs_guard_io *p)
{
    struct epoll_event ready[READY_MAX];
    hs_doze_begin(&p->wake.doze);
    int timeout_ms = wait_ms(p), n = epoll_wait(p->epoll, ready, READY_MAX, timeout_ms);
    if (n < 0)
        hs_retry_pause("wait with epoll_wait()", errno, timeout_ms);
    hs_doze_end(&p->wake.doze);
    p->now = hs_clock().mono.ms;
    for (int i = 0; i < n; i++)
        if (ready[i].data.ptr == NULL)
            hs_wake_clear(&p->wake);
        else
            guard_io_ready(p, ready[i].data.ptr);
}

void hs_guard_io_run(struct hs_guard_io *p)
{
    p->now = hs_clock().mono.ms;
    while (!atomic_load(&p->stop)) {
        care(p);
        tell_all(p);
        step(p, &(struct hs_guard_event){.type = HS_GUARD_EV_TICK});
        tell_all(p);
        if (!guard_io_leases_save(p))
            wait(p);
        tell_all(p);
    }
    guard_io_end_fences(p);
    guard_io_state_flush(p, p->deadline);
}

void hs_guard_io_stop(struct hs_guard_io *p, hs_mono deadline)
{
    p->deadline = deadline;
    atomic_store(&p->stop, true);
    hs_wake_force(&p->wake);
}

/* ---- from other threads ---- */

long hs_guard_io_leave(struct hs_guard_io *p)
{
    hs_lock_take(p->lock);
    bool needs_time = hs_guard_leave(p->guard);
    hs_lock_release(p->lock);
    hs_wake_force(&p->wake);
    return needs_time ? HS_GUARD_LEAVE_MS : 0;
}

void hs_guard_io_changed(struct hs_guard_io *p)
{
    atomic_store(&p->has_changed, true);
    hs_wake_force(&p->wake);
}

/* A step of theirs: all it can ask for is a note. */
static void step_of_others(struct hs_guard_io *p, const struct hs_guard_event *e)
{
    struct hs_guard_actions *actions = &p->others;
    struct hs_guard_action notes[4];
    uint32_t n = 0;
    hs_lock_take(p->lock);
    hs_guard_step(p->guard, e, hs_clock().mono, actions);
    for (uint32_t i = 0; i < actions->n && n < 4; i++)
        if (actions->v[i].type == HS_GUARD_ACT_NOTE && actions->v[i].master == HS_NIL)
            notes[n++] = actions->v[i];
    hs_lock_release(p->lock);
    for (uint32_t i = 0; i < n; i++)
        guard_io_note(p, &notes[i]);
    hs_wake_post(&p->wake);
}

bool hs_guard_io_ask(struct hs_guard_io *p, const struct hs_arg *args, size_t args_n,
                     char text[HS_CHANNEL_TEXT_LEN])
{
    struct hs_guard_question q;
    struct hs_guard_answer a;
    if (atomic_load_explicit(&p->off, memory_order_relaxed) ||
        !guard_io_get_question(args, args_n, &q))
        return false;
    step_of_others(
        p, &(struct hs_guard_event){.type = HS_GUARD_EV_ASKED, .question = &q, .answer = &a});
    if (q.verb == HS_GUARD_DONE)
        guard_io_order_add(p, &q.asker, &q.master, &q.replica);
    a.is_hindered |= hs_guard_io_lacks_access(p);
    guard_io_put_answer(text, &a);
    return true;
}

bool hs_guard_io_ask_signed(struct hs_guard_io *p, const struct hs_node_id *asker,
                            struct hs_arg line, char text[HS_CHANNEL_TEXT_LEN])
{
    struct hs_arg words[QUESTION_ARGS];
    return guard_io_split(line.p, line.n, words) && words[1].n == HS_ID_LEN &&
           memcmp(words[1].p, asker->hex, HS_ID_LEN) == 0 &&
           hs_guard_io_ask(p, words, QUESTION_ARGS, text);
}

void hs_guard_io_pause(struct hs_guard_io *p, uint32_t seconds, const char *reason)
{
    int64_t now = hs_clock().wall.ms;
    struct hs_guard_pause pause = {.number = now > 0 ? (uint64_t)now : 0,
                                   .left_ms = (int64_t)seconds * 1000};
    size_t n = strnlen(reason, sizeof(pause.reason) - 1);
    memcpy(pause.reason, reason, n);
    step_of_others(p, &(struct hs_guard_event){.type = HS_GUARD_EV_PAUSE, .pause = &pause});
}

bool hs_guard_io_switch(struct hs_guard_io *p, const struct hs_node_id *master,
                        const struct hs_node_id *replica)
{
    int state = SWITCH_FREE;
    const struct hs_guard_event e = {.type = HS_GUARD_EV_SWITCH, .id = master, .replica = replica};
    hs_lock_take(p->lock);
    bool is_free = !hs_guard_is_switching(p->guard) &&
                   atomic_compare_exchange_strong(&p->switchover, &state, SWITCH_RUNS);
    if (is_free)
        hs_guard_step(p->guard, &e, hs_clock().mono, &p->others);
    hs_lock_release(p->lock);
    hs_wake_post(&p->wake);
    return is_free;
}
