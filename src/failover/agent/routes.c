/* routes.c - the thread that checks whether this host reaches the bus ports of most masters.
 *
 * A server notices a broken link only after seconds, and a Redis replica that loses an election
 * does not stand again for four node timeouts. While a guard revokes a lease, the replica's agent
 * therefore connects to the voters itself. The result only holds an order back, so safety does not
 * depend on it.
 */
#include "agent_int.h"

#include "hearsay/retry.h"
#include "hearsay/transport.h"

enum {
    CHECK_MS = 250,  /* then a master that has not accepted counts as unreachable */
    AGAIN_MS = 100,  /* between the starts of two checks */
    FRESH_MS = 400,  /* from the start of a check; longer than AGAIN_MS plus CHECK_MS */
    RELIST_MS = 500, /* between two reads of CLUSTER NODES that slow checks cause */
    SLOW_MS = 15,    /* without an answer, the list of masters is in doubt */
    IDLE_MS = 60000,
};

struct check {
    struct masters masters;
    struct hs_transport transports[MASTERS_MAX];
    struct pollfd fds[MASTERS_MAX];
    uint32_t reached_n, pending_n;
    int64_t next_at, relist_at;
};

static void request_check(struct hs_agent *a)
{
    if (!a->wants_check)
        hs_wake_force(&a->routes.wake);
    a->wants_check = true;
}

/* A firewall or a sandbox may keep only the agent from the bus ports. Failed checks therefore count
 * only after one has succeeded. */
void routes_set_masters(struct hs_agent *a, const struct masters *masters)
{
    hs_lock_take(a->lock);
    a->masters = *masters;
    if (a->reached_at == 0)
        request_check(a);
    hs_lock_release(a->lock);
}

bool routes_is_cut_off(struct hs_agent *a, int64_t now)
{
    if (now - a->reached_at >= AGAIN_MS)
        request_check(a);
    return a->reached_at != 0 && now - a->reached_at > FRESH_MS;
}

static void dial(const struct hs_agent *a, struct check *c, uint32_t i)
{
    struct hs_transport *t = &c->transports[i];
    struct hs_transport_conf to = {.ip = c->masters.v[i].ip,
                                   .port = c->masters.v[i].bus_port,
                                   .source_ip = a->conf.conf->bind_source_addr,
                                   .resets_on_close = true};
    hs_transport_init(t, 0);
    c->fds[i] = (struct pollfd){-1, POLLOUT, 0};
    if (to.ip[0] == '\0') {
        c->reached_n++;
    } else if (hs_transport_dial(t, &to) == 0) {
        c->fds[i].fd = t->fd;
        c->pending_n++;
    }
}

static void collect(struct check *c)
{
    for (uint32_t i = 0; i < c->masters.n; i++) {
        if (c->fds[i].fd < 0 || c->fds[i].revents == 0)
            continue;
        c->reached_n += hs_transport_complete(&c->transports[i]) == 0;
        c->pending_n--;
        c->fds[i].fd = -1;
    }
}

/* Another shard may have failed over since the masters were listed. True if the list has changed,
 * which calls for a new check. */
static bool list_again(struct hs_agent *a, struct check *c, int64_t now)
{
    hs_lock_take(a->lock);
    bool is_due = a->reached_at != 0 && now >= c->relist_at;
    bool is_changed = memcmp(&a->masters, &c->masters, sizeof(c->masters)) != 0;
    a->wants_check |= is_changed;
    hs_lock_release(a->lock);
    for (struct server *s = a->servers; is_due && s < a->servers + a->servers_n; s++) {
        c->relist_at = now + RELIST_MS;
        atomic_store(&s->wants_shard, true);
        hs_wake_force(&s->observer.wake);
    }
    if (is_changed)
        c->next_at = now;
    return is_changed;
}

static bool reaches_most(struct hs_agent *a, struct check *c, int64_t until)
{
    uint32_t half = c->masters.n / 2;
    c->reached_n = c->pending_n = 0;
    for (uint32_t i = 0; i < c->masters.n; i++)
        dial(a, c, i);
    for (int64_t now = 0; c->reached_n <= half && now < until;) {
        int ready_n = hs_retry_poll(c->fds, c->masters.n, SLOW_MS);
        now = hs_clock().mono.ms;
        if (ready_n > 0)
            collect(c);
        else if (list_again(a, c, now) || c->pending_n == 0)
            break;
    }
    for (uint32_t i = 0; i < c->masters.n; i++)
        hs_transport_close(&c->transports[i]);
    return c->reached_n > half;
}

static bool take_request(struct hs_agent *a, struct masters *out)
{
    hs_lock_take(a->lock);
    bool is_wanted = a->wants_check;
    a->wants_check = false;
    *out = a->masters;
    hs_lock_release(a->lock);
    return is_wanted;
}

void *routes_run(void *agent)
{
    struct hs_agent *a = agent;
    struct check *c = hs_reserve(sizeof(*c));
    if (c == NULL)
        hs_log(HS_LOG_WARNING, "Agent: no memory to check the routes to the masters.");
    while (c != NULL && !atomic_load(&a->is_stopped)) {
        int64_t now = hs_clock().mono.ms;
        if (now < c->next_at || !take_request(a, &c->masters)) {
            hs_wake_wait(&a->routes.wake, now < c->next_at ? (int)(c->next_at - now) : IDLE_MS);
            continue;
        }
        c->next_at = now + AGAIN_MS;
        if (reaches_most(a, c, now + CHECK_MS)) {
            hs_lock_take(a->lock);
            a->reached_at = now;
            hs_lock_release(a->lock);
        }
    }
    hs_free(c);
    return NULL;
}
