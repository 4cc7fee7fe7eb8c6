/* agent.c - creates the agent, and starts and stops its threads. */
#include "agent_int.h"

#include "hearsay/channel.h"
#include "hearsay/ledger.h"

#include <stdio.h>
#include <sys/random.h>
#include <sys/resource.h>

enum {
    WITNESSED_MAX = 4 * HS_AGENT_FOR_MAX, /* masters; a replica's master changes over time */
    URGENT_NICE = -10,
};

static bool init_worker(struct worker *w)
{
    w->has_wake = hs_wake_init(&w->wake) == 0;
    return w->has_wake;
}

static void fini_worker(struct worker *w)
{
    if (w->has_wake)
        hs_wake_fini(&w->wake);
}

static bool create_witness(struct hs_agent *a)
{
    char path[HS_PATH_MAX + 16];
    uint64_t seed;
    a->grantor_memory = hs_reserve(hs_lease_grantor_size(WITNESSED_MAX));
    if (a->grantor_memory == NULL || getrandom(&seed, sizeof(seed), 0) < 0)
        return false;
    a->grantor = hs_lease_grantor_init(a->grantor_memory, WITNESSED_MAX, seed, hs_clock().mono);
    snprintf(path, sizeof(path), "%s.witness", a->conf.conf->cluster_config_file);
    a->ledger = hs_ledger_open(path, a->grantor, a->leases.wake.fd, hs_clock().mono);
    return a->ledger != NULL;
}

static bool create_parts(struct hs_agent *a)
{
    a->lock = hs_lock_create();
    a->peers = peers_create(a);
    if (a->lock == NULL || a->peers == NULL || !init_worker(&a->leases) ||
        !init_worker(&a->exits) || !init_worker(&a->keeper) || !init_worker(&a->routes) ||
        !create_witness(a))
        return false;
    for (uint32_t i = 0; i < a->servers_n; i++) {
        struct server *s = &a->servers[i];
        s->agent = a;
        s->ix = i;
        s->port = a->conf.conf->agent_for[i];
        s->fence = a->wants_leases ? HS_LEASE_FENCE_READY : HS_LEASE_FENCE_NO;
        if (!init_worker(&s->observer) || (a->holders[i] = holder_create(s)) == NULL)
            return false;
    }
    return true;
}

struct hs_agent *hs_agent_create(const struct hs_agent_conf *conf, char *why, size_t why_n)
{
    const struct hs_conf *c = conf->conf;
    char reason[256];
    HS_ASSERT(c->agent_for_n > 0);
    struct hs_agent *a = hs_reserve(sizeof(*a));
    snprintf(why, why_n, "Cannot start the agent: not enough memory or file descriptors.");
    if (a == NULL)
        return NULL;
    a->conf = *conf;
    a->servers_n = c->agent_for_n;
    if (c->requirepass[0] != '\0')
        hs_channel_prepare();
    a->wants_leases = c->agent_fence == HS_AGENT_FENCE_NFTABLES;
    a->has_found_table = fence_is_left(c->agent_for, c->agent_for_n);
    if (a->wants_leases || a->has_found_table)
        a->fence =
            fence_create(c->agent_for, c->agent_for_n, c->agent_lease_ms, reason, sizeof(reason));
    if (a->wants_leases) {
        if (a->fence == NULL) {
            snprintf(why, why_n, "agent-fence nftables: %s. Or set 'agent-fence no'.", reason);
            hs_free(a);
            return NULL;
        }
        if (!fence_resets_clients(a->fence))
            hs_log(HS_LOG_WARNING,
                   "Agent: the fence cannot reset clients that only wait, because the kernel lacks "
                   "CONFIG_INET_DIAG_DESTROY or this is a user namespace. Subscribers and blocked "
                   "clients need TCP keepalive or a timeout.");
    }
    if (create_parts(a))
        return a;
    hs_agent_destroy(a);
    return NULL;
}

/* A guard may rely on the fence of a lease that has not ended. */
static void remove_fence(struct hs_agent *a)
{
    const char *table = fence_table(a->fence);
    bool is_idle = true;
    for (uint32_t i = 0; i < a->servers_n; i++)
        is_idle = is_idle && a->holders[i] != NULL && holder_state(a->holders[i]) == HS_LEASE_IDLE;
    int err = is_idle ? fence_remove(a->fence) : 0;
    if (!is_idle)
        hs_log(HS_LOG_WARNING,
               "Agent: a lease could not be ended, so the nftables table 'inet %s' stays. The "
               "master's ports are closed until the agent is back or the fence times out.",
               table);
    else if (err != 0)
        hs_log(HS_LOG_WARNING,
               "Agent: cannot remove the nftables table 'inet %s': %s. It closes no port.", table,
               strerror(-err));
}

void hs_agent_destroy(struct hs_agent *a)
{
    if (a == NULL)
        return;
    if (a->fence != NULL)
        remove_fence(a);
    fence_destroy(a->fence);
    for (uint32_t i = 0; i < a->servers_n; i++) {
        holder_destroy(a->holders[i]);
        fini_worker(&a->servers[i].observer);
    }
    hs_ledger_close(a->ledger);
    hs_free(a->grantor_memory);
    peers_destroy(a->peers);
    fini_worker(&a->leases);
    fini_worker(&a->exits);
    fini_worker(&a->keeper);
    fini_worker(&a->routes);
    hs_lock_destroy(a->lock);
    hs_free(a);
}

/* ---- threads ---- */

/* A stall of most of a lease closes the ports. Without CAP_SYS_NICE or RLIMIT_NICE, the thread
 * keeps its priority. On Linux, this call affects only the calling thread. */
static void *run_leases(void *agent)
{
    if (getpriority(PRIO_PROCESS, 0) > URGENT_NICE)
        setpriority(PRIO_PROCESS, 0, URGENT_NICE);
    return loop_run(agent);
}

/* A thread inherits its name, which the sandbox would not let another thread set. */
static int start(struct worker *w, const char *name, void *(*run)(void *), void *arg)
{
    char own[16];
    pthread_getname_np(pthread_self(), own, sizeof(own));
    pthread_setname_np(pthread_self(), name);
    int err = pthread_create(&w->thread, NULL, run, arg);
    pthread_setname_np(pthread_self(), own);
    w->is_running = err == 0;
    return -err;
}

int hs_agent_start(struct hs_agent *a)
{
    int err = start(&a->leases, "agent-lease", run_leases, a);
    if (err == 0)
        err = start(&a->exits, "agent-exit", exits_run, a);
    if (err == 0)
        err = start(&a->routes, "agent-route", routes_run, a);
    if (err == 0 && a->fence != NULL)
        err = start(&a->keeper, "agent-fence", keeper_run, a);
    for (uint32_t i = 0; i < a->servers_n && err == 0; i++)
        err = start(&a->servers[i].observer, "agent-server", observer_run, &a->servers[i]);
    return err;
}

static void join(struct worker *w)
{
    hs_wake_force(&w->wake);
    if (w->is_running)
        pthread_join(w->thread, NULL);
    w->is_running = false;
}

void hs_agent_stop(struct hs_agent *a)
{
    atomic_store(&a->is_leaving, true);
    join(&a->leases);
    atomic_store(&a->is_stopped, true);
    for (uint32_t i = 0; i < a->servers_n; i++)
        join(&a->servers[i].observer);
    join(&a->exits);
    join(&a->keeper);
    join(&a->routes);
}
