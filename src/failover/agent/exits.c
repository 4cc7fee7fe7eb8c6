/* exits.c - the thread that notices the exit of a local server.
 *
 * A reader of /proc/PID/stat briefly holds the process's memory. If the last thread exits
 * meanwhile, that reader is the one that frees it. So this must not be the lease thread.
 */
#include "agent_int.h"
#include "drain.h"
#include "process.h"

#include "hearsay/retry.h"

enum {
    POLL_MS = 20,        /* without pidfds for threads */
    RECHECK_MS = 300,    /* with them: during a core dump, no thread ends */
    SUBSCRIBE_MS = 1000, /* between two attempts to get them */
    ALERT_MS = 200,      /* after a thread has ended: the others may need a CPU first */
    DRAIN_MAX_MS = 5000, /* then the guards act when the sockets close, as without an agent */
};

enum phase { UNWATCHED, RUNNING, DRAINING };

struct watched {
    enum phase phase;
    pid_t pid;
    uint64_t run;
    struct process process;
    bool is_subscribed;
    int64_t look_at, subscribe_at, dump_look_at;
    int64_t alerted_at, exited_at;
    struct drain drain;
};

/* The observer may have found the next process meanwhile. */
static void publish(struct server *s, const struct watched *w, enum hs_lease_process process)
{
    hs_lock_take(s->agent->lock);
    if (s->facts.state.run == w->run)
        s->facts.state.process = process;
    hs_lock_release(s->agent->lock);
    agent_announce(s->agent);
}

static void follow(struct watched *w, const struct facts *f)
{
    if (w->pid == f->pid && w->run == f->state.run)
        return;
    if (w->phase == RUNNING)
        process_close(&w->process);
    *w = (struct watched){.pid = f->pid, .run = f->state.run};
    if (w->pid != 0 && process_open(&w->process, w->pid))
        w->phase = RUNNING;
}

static void look_at_process(struct server *s, struct watched *w, int64_t now)
{
    /* Subscribing first leaves no gap between the look and the signal. */
    bool is_alert = now - w->alerted_at < ALERT_MS;
    if (!w->is_subscribed && !is_alert && now >= w->subscribe_at) {
        w->is_subscribed = process_subscribe(&w->process);
        w->subscribe_at = now + SUBSCRIBE_MS;
    }
    w->look_at = now + (is_alert ? 1 : w->is_subscribed ? RECHECK_MS : POLL_MS);
    bool is_dumping = now >= w->dump_look_at && process_is_dumping(&w->process);
    if (now >= w->dump_look_at)
        w->dump_look_at = now + RECHECK_MS;
    if (!is_dumping && !process_is_exiting(&w->process))
        return;
    process_close(&w->process);
    w->phase = DRAINING;
    w->is_subscribed = false;
    w->exited_at = now;
    publish(s, w, HS_LEASE_EXITING);
    AGENT_COUNT(s->agent, EXITS);
    hs_log(HS_LOG_WARNING, "Agent: the server on port %u (pid %d) has exited%s.", s->port, w->pid,
           is_dumping ? ", and the kernel is writing its core dump" : "");
    agent_tell(s, HS_EVENTS_AGENT_EXIT);
}

static void look_at_sockets(struct server *s, struct watched *w, const struct facts *f)
{
    struct backlog b;
    int err = sockets_backlog(&f->ports, &f->replicas, &b);
    int64_t now = hs_clock().mono.ms, waited = now - w->exited_at;
    if (err == 0 && drain_is_done(&w->drain, &b, f->replicas.n, now)) {
        w->phase = UNWATCHED;
        publish(s, w, HS_LEASE_EXITED);
    } else if (err != 0 || waited > DRAIN_MAX_MS) {
        w->phase = UNWATCHED;
        hs_log(HS_LOG_WARNING,
               "Agent: cannot confirm that the replicas received all that the server on port %u "
               "had sent (%s). The guards wait until its connections close.",
               s->port, err != 0 ? strerror(-err) : "they do not acknowledge it");
    }
    w->look_at = now + 1 + waited / 16; /* each look walks the kernel's table of sockets */
}

static void look(struct server *s, struct watched *w)
{
    struct facts f = agent_facts(s);
    int64_t now = hs_clock().mono.ms;
    follow(w, &f);
    if (now < w->look_at)
        return;
    if (w->phase == RUNNING)
        look_at_process(s, w, now);
    if (w->phase == DRAINING)
        look_at_sockets(s, w, &f);
}

static void await(struct hs_agent *a, struct watched *all)
{
    struct pollfd fds[1 + HS_AGENT_FOR_MAX * PROCESS_THREADS] = {{a->exits.wake.fd, POLLIN, 0}};
    nfds_t n = 1;
    int64_t now = hs_clock().mono.ms, until = now + INT32_MAX;
    for (const struct watched *w = all; w < all + a->servers_n; w++) {
        if (w->phase != UNWATCHED)
            until = hs_min(until, w->look_at);
        for (size_t i = 0; i < PROCESS_THREADS; i++)
            fds[n++] = (struct pollfd){w->is_subscribed ? w->process.threads[i] : -1, POLLIN, 0};
    }
    hs_retry_poll(fds, n, until > now ? (int)(until - now) : 0);
    if (fds[0].revents != 0)
        hs_wake_clear(&a->exits.wake);
    for (nfds_t i = 1; i < n; i++) {
        struct watched *w = &all[(i - 1) / PROCESS_THREADS];
        if (fds[i].revents == 0)
            continue;
        w->is_subscribed = false;
        w->alerted_at = hs_clock().mono.ms;
        w->look_at = w->alerted_at + 1; /* the other threads are dropping the memory right now */
    }
}

void *exits_run(void *agent)
{
    struct hs_agent *a = agent;
    struct watched all[HS_AGENT_FOR_MAX] = {0};
    while (!atomic_load(&a->is_stopped)) {
        for (uint32_t i = 0; i < a->servers_n; i++)
            look(&a->servers[i], &all[i]);
        await(a, all);
    }
    for (uint32_t i = 0; i < a->servers_n; i++)
        if (all[i].phase == RUNNING)
            process_close(&all[i].process);
    return NULL;
}
