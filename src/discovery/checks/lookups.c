/* lookups.c - resolves the host names of checks, with at most one thread for each name.
 *
 * getaddrinfo() cannot be cancelled, and may outlast many probes. Later probes therefore join a
 * running look-up, and nothing ever waits for its thread. A name keeps its last
 * addresses, which may stand in while the resolver gives no answer (evidence.c). A standing thread
 * serves the look-ups, because a sick application can use up its user's threads.
 */
#include "checks_int.h"

#include "hearsay/job.h"
#include "hearsay/lookup.h"

#include <netdb.h>
#include <sys/eventfd.h>

/* Half of them are for names whose check is gone. At the limit, a probe lacks resources. */
enum { LOOKUPS_MAX = 2 * HS_CHECKS_MAX };

struct query {
    struct hs_job job;
    int wake_fd;
    char name[HS_ENDPOINT_TEXT_LEN];
    uint64_t number;
    uint16_t result;
    struct hs_buffer addresses; /* as CURLOPT_RESOLVE lists them */
};

struct lookup {
    uint32_t probes_n;
    struct query *latest;
    struct query *answered; /* the last query with addresses before `latest`, or NULL */
};

#define THREAD_NAME "hs-check-name"

struct lookups {
    struct hs_worker *worker;
    int wake_fd;
    uint64_t queries_n;
    uint32_t n;
    struct lookup v[LOOKUPS_MAX];
};

struct lookups *lookups_create(int wake_fd)
{
    struct lookups *all = hs_reserve(sizeof(*all));
    if (all == NULL || (all->worker = hs_worker_create(THREAD_NAME)) == NULL) {
        hs_free(all);
        return NULL;
    }
    all->wake_fd = wake_fd;
    return all;
}

void lookups_destroy(struct lookups *all)
{
    if (all == NULL)
        return;
    hs_worker_release(all->worker);
    for (uint32_t i = 0; i < all->n; i++) {
        hs_job_release((struct hs_job *)all->v[i].latest);
        hs_job_release((struct hs_job *)all->v[i].answered);
    }
    hs_free(all);
}

/* A shortage of descriptors looks like an unknown name, so the same thread tests for one at once.
 */
static void resolve(struct hs_job *job)
{
    struct query *q = (struct query *)job;
    struct hs_addresses found = hs_lookup_now(q->name);
    for (uint32_t i = 0; i < found.n; i++)
        if (strchr(found.ips[i], '%') == NULL)
            hs_buffer_printf(&q->addresses, hs_lookup_is_ipv6(found.ips[i]) ? "%s[%s]" : "%s%s",
                             q->addresses.n > 0 ? "," : "", found.ips[i]);
    hs_free(found.ips);
    if (q->addresses.failed || found.error == EAI_MEMORY ||
        (found.error != 0 && sockets_result_of(0) == HS_CHECK_NO_RESOURCES))
        q->result = HS_CHECK_NO_RESOURCES;
    else if (found.error == EAI_AGAIN)
        q->result = CHECK_UNSENT;
    else
        q->result = q->addresses.n > 0 ? HS_CHECK_PASSED : HS_CHECK_UNRESOLVED;
}

static void wake(struct hs_job *job)
{
    eventfd_write(((struct query *)job)->wake_fd, 1);
}

static void free_addresses(struct hs_job *job)
{
    hs_buffer_free(&((struct query *)job)->addresses);
}

static void replace(struct query **place, struct query *q)
{
    hs_job_release((struct hs_job *)*place);
    *place = q;
}

static bool begin(struct lookups *all, struct lookup *l, const char *name)
{
    struct query *q = hs_alloc(sizeof(*q)), *old = l->latest;
    if (q == NULL)
        return false;
    q->job = (struct hs_job){
        .name = THREAD_NAME, .run = resolve, .notify = wake, .fini = free_addresses};
    q->wake_fd = all->wake_fd;
    q->number = ++all->queries_n;
    snprintf(q->name, sizeof(q->name), "%s", name);
    hs_worker_start(all->worker, &q->job);
    if (old == NULL || strcasecmp(old->name, name) != 0 || old->result == HS_CHECK_UNRESOLVED) {
        replace(&l->answered, NULL);
    } else if (old->result == HS_CHECK_PASSED) {
        replace(&l->answered, old);
        l->latest = NULL;
    }
    replace(&l->latest, q);
    l->probes_n = 1;
    return true;
}

struct lookup *lookups_join(struct lookups *all, const char *name)
{
    struct lookup *unused = NULL;
    for (struct lookup *l = all->v; l < all->v + all->n; l++) {
        bool is_idle = l->probes_n == 0 && hs_job_is_done(&l->latest->job);
        if (strcasecmp(l->latest->name, name) == 0) {
            if (is_idle)
                return begin(all, l, name) ? l : NULL;
            l->probes_n++;
            return l;
        }
        unused = is_idle ? l : unused;
    }
    if (all->n < LOOKUPS_MAX)
        return begin(all, &all->v[all->n], name) ? &all->v[all->n++] : NULL;
    return unused != NULL && begin(all, unused, name) ? unused : NULL;
}

uint16_t lookups_result(const struct lookup *l, bool is_overdue, struct answer *answer)
{
    bool is_done = hs_job_is_done(&l->latest->job);
    uint16_t result = is_done ? l->latest->result : is_overdue ? CHECK_UNSENT : CHECK_RUNS;
    const struct query *source = result == HS_CHECK_PASSED ? l->latest
                                 : result == CHECK_UNSENT  ? l->answered
                                                           : NULL;
    if (source == NULL)
        return result;
    *answer = (struct answer){source->addresses.p, source->number,
                              source == l->latest ? ADDRESSES_CURRENT
                              : is_done           ? ADDRESSES_DOUBTED
                                                  : ADDRESSES_REUSED};
    return HS_CHECK_PASSED;
}

void lookups_leave(struct lookup *l)
{
    if (l != NULL)
        l->probes_n--;
}
