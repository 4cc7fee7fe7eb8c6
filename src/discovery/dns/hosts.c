/* hosts.c - looks up the host names that instances have as their addresses.
 *
 * dnsmasq, glibc and HAProxy follow no alias into another zone, so a reply needs the addresses too.
 * The names come from the catalog and never from a query, so this is no open resolver. A name is
 * looked up only while clients ask for its instance, or each member would resolve all names of the
 * fleet. A client that asks often never waits, because its queries renew the addresses early.
 */
#include "dns_int.h"

#include "hearsay/job.h"
#include "hearsay/lookup.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <sys/eventfd.h>

/* The ages of a look-up. getaddrinfo() gives no TTL, and a managed database often has 5 s. */
enum {
    RENEW_MS = 1000,
    OUTDATED_MS = 5000,
    STAND_IN_MS = 20000, /* while the resolver gives no answer, as for the checks */
};

struct host_lookup {
    struct hs_job job;
    int wake_fd;
    char name[LDNS_MAX_DOMAINLEN + 1];
    bool is_answer; /* the resolver has given addresses, or has denied the name */
    int64_t ended_ms;
    struct host_addresses found;
};

static void resolve(struct hs_job *job)
{
    struct host_lookup *l = (struct host_lookup *)job;
    struct hs_addresses all = hs_lookup_now(l->name);
    for (uint32_t i = 0; i < all.n && l->found.n < HOST_ADDRESSES_MAX; i++) {
        struct host_address *a = &l->found.v[l->found.n];
        bool is_ipv6 = hs_lookup_is_ipv6(all.ips[i]);
        a->len = is_ipv6 ? LDNS_IP6ADDRLEN : LDNS_IP4ADDRLEN;
        l->found.n += inet_pton(is_ipv6 ? AF_INET6 : AF_INET, all.ips[i], a->bytes) == 1;
    }
    hs_free(all.ips);
    l->is_answer = all.error != EAI_AGAIN && all.error != EAI_MEMORY && all.error != EAI_SYSTEM;
    l->ended_ms = hs_clock().mono.ms;
}

static void wake(struct hs_job *job)
{
    eventfd_write(((struct host_lookup *)job)->wake_fd, 1);
}

static void replace(struct host_lookup **place, struct host_lookup *l)
{
    hs_job_release((struct hs_job *)*place);
    *place = l;
}

/* A failure counts as a look-up without an answer. */
static void begin(struct hs_dns *d, struct host *h)
{
    struct host_lookup *l = hs_alloc(sizeof(*l));
    if (l != NULL) {
        l->job = (struct hs_job){.name = "hs-dns-name", .run = resolve, .notify = wake};
        l->wake_fd = d->news.fd;
        memcpy(l->name, h->name, sizeof(l->name));
    }
    h->begun_ms = d->now.ms;
    if (l != NULL && hs_job_start(&l->job) == 0)
        h->running = l;
    else
        h->ended_ms = d->now.ms;
}

static void collect(struct host *h)
{
    if (h->running == NULL || !hs_job_is_done(&h->running->job))
        return;
    h->ended_ms = h->running->ended_ms;
    if (h->running->is_answer) {
        replace(&h->answered, h->running);
        h->running = NULL;
    }
    replace(&h->running, NULL);
}

static struct host *find_room(struct hs_dns *d)
{
    if (d->hosts_n < HOSTS_MAX)
        return &d->hosts[d->hosts_n++];
    for (struct host *h = d->hosts; h < d->hosts + HOSTS_MAX; h++) {
        collect(h);
        if (h->running == NULL && d->now.ms - h->ended_ms >= OUTDATED_MS)
            return h;
    }
    return NULL;
}

/* NULL if the name is new, and there is no room. */
static struct host *find(struct hs_dns *d, const char *name)
{
    for (struct host *h = d->hosts; h < d->hosts + d->hosts_n; h++)
        if (strcmp(h->name, name) == 0)
            return h;
    struct host *h = find_room(d);
    if (h != NULL) {
        replace(&h->answered, NULL);
        snprintf(h->name, sizeof(h->name), "%s", name);
        h->ended_ms = d->now.ms - OUTDATED_MS;
    }
    return h;
}

const struct host_addresses *hosts_find(struct reply *r, const char *name)
{
    struct host *h = find(r->dns, name);
    int64_t now = r->dns->now.ms;
    if (h != NULL) {
        collect(h);
        if (r->may_wait && h->running == NULL && now - h->ended_ms >= RENEW_MS)
            begin(r->dns, h);
        r->waits |= r->may_wait && h->running != NULL && now - h->ended_ms >= OUTDATED_MS &&
                    now - h->begun_ms < HOST_WAIT_MS;
    }
    const struct host_lookup *l = h != NULL ? h->answered : NULL;
    bool is_known = l != NULL && l->found.n > 0 && now - l->ended_ms < STAND_IN_MS;
    r->lacks_address |= !is_known;
    return is_known ? &l->found : NULL;
}

void hosts_fini(struct hs_dns *d)
{
    for (struct host *h = d->hosts; h < d->hosts + d->hosts_n; h++) {
        replace(&h->running, NULL);
        replace(&h->answered, NULL);
    }
}
