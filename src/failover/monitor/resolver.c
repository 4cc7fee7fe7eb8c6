/* resolver.c - the name cache. Each lookup has its own thread, so a name that hangs delays only
 * itself.
 */
#include "resolver.h"

#include "job.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>

enum { UNUSED_MS = 4 * RESOLVER_FRESH_MS }; /* then a name is evicted */

enum name_state { NAME_CACHED, NAME_WANTED, NAME_LOOKING };

struct name {
    char host[HS_HOST_LEN];
    enum name_state state;
    hs_mono used_at, resolved_at;
    struct addresses addresses;
};

struct lookup {
    struct job job;
    struct name *name; /* not for the job's thread */
    char host[HS_HOST_LEN];
    struct addresses found;
};

bool resolver_init(struct resolver *r, uint32_t names_max)
{
    *r = (struct resolver){.names = hs_reserve(names_max * sizeof(struct name *)),
                           .names_max = names_max};
    return r->names != NULL;
}

static void free_name(struct name *name)
{
    hs_free(name->addresses.ips);
    hs_free(name);
}

void resolver_fini(struct resolver *r)
{
    for (uint32_t i = 0; i < RESOLVER_LOOKUPS_MAX; i++)
        job_release((struct job *)r->lookups[i]);
    for (uint32_t i = 0; i < r->names_n; i++)
        free_name(r->names[i]);
    hs_free(r->names);
}

static struct name *find_or_add(struct resolver *r, const char *host)
{
    uint32_t low = 0, high = r->names_n;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        int order = strcmp(host, r->names[middle]->host);
        if (order == 0)
            return r->names[middle];
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    struct name *name = r->names_n < r->names_max ? hs_alloc(sizeof(*name)) : NULL;
    if (name == NULL)
        return NULL;
    snprintf(name->host, sizeof(name->host), "%s", host);
    memmove(&r->names[low + 1], &r->names[low], (r->names_n++ - low) * sizeof(struct name *));
    r->names[low] = name;
    return name;
}

void resolver_get(struct resolver *r, const char *host, int64_t max_age_ms, hs_mono now,
                  struct addresses *out)
{
    out->n = 0;
    out->error = 0;
    if (strlen(host) < HS_IP_LEN && hs_wire_ip_valid(host)) {
        out->ips = &out->numeric;
        memcpy(out->ips[out->n++], host, strlen(host) + 1);
        return;
    }
    struct name *name = host[0] != '\0' ? find_or_add(r, host) : NULL;
    if (name == NULL)
        return;
    name->used_at = now;
    *out = name->addresses;
    if (out->n == 0)
        max_age_ms = RESOLVER_URGENT_MS;
    if (name->state == NAME_CACHED &&
        (name->resolved_at.ms == 0 || hs_mono_since(now, name->resolved_at) >= max_age_ms)) {
        name->state = NAME_WANTED;
        r->wanted_n++;
    }
}

/* Adds the list's first address of that family. Returns the rest of the list. */
static const struct addrinfo *take_next(const struct addrinfo *list, int family,
                                        struct addresses *out)
{
    while (list != NULL && list->ai_family != family)
        list = list->ai_next;
    if (list == NULL)
        return NULL;
    out->n += getnameinfo(list->ai_addr, list->ai_addrlen, out->ips[out->n], HS_IP_LEN, NULL, 0,
                          NI_NUMERICHOST) == 0;
    return list->ai_next;
}

/* On the job's thread. */
static void look_up(struct job *job)
{
    struct lookup *l = (struct lookup *)job;
    struct addrinfo *list = NULL;
    l->found.error =
        getaddrinfo(l->host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &list);
    if (l->found.error != 0)
        return;
    size_t n = 0;
    for (const struct addrinfo *a = list; a != NULL; a = a->ai_next)
        n++;
    job->result = l->found.ips = hs_alloc(n * HS_IP_LEN);
    if (job->result == NULL)
        l->found.error = EAI_MEMORY;
    for (const struct addrinfo *v4 = list, *v6 = list; job->result != NULL && n-- > 0;) {
        v4 = take_next(v4, AF_INET, &l->found);
        v6 = take_next(v6, AF_INET6, &l->found);
    }
    freeaddrinfo(list);
}

/* True if the first address or the error changed. Round-robin DNS changes neither. */
static bool adopt(struct lookup *l)
{
    struct addresses *old = &l->name->addresses, *found = &l->found;
    bool is_changed = old->error != found->error;
    old->error = found->error;
    if (found->n == 0)
        return is_changed;
    for (uint32_t i = 1; old->n > 0 && i < found->n; i++) {
        if (strcmp(found->ips[i], old->ips[0]) != 0)
            continue;
        memcpy(found->ips[i], found->ips[0], HS_IP_LEN);
        memcpy(found->ips[0], old->ips[0], HS_IP_LEN);
    }
    is_changed = is_changed || old->n == 0 || strcmp(old->ips[0], found->ips[0]) != 0;
    l->job.result = old->ips;
    *old = *found;
    return is_changed;
}

/* Names take turns, so that names that hang cannot starve the others. */
static struct lookup *start_next(struct resolver *r, hs_mono now)
{
    do {
        r->cursor = (r->cursor + 1) % r->names_n;
    } while (r->names[r->cursor]->state != NAME_WANTED);
    struct name *name = r->names[r->cursor];
    struct lookup *l = hs_alloc(sizeof(*l));
    r->wanted_n--;
    name->state = NAME_CACHED;
    name->resolved_at = now;
    if (l == NULL)
        return NULL;
    l->name = name;
    memcpy(l->host, name->host, sizeof(l->host));
    if (!job_start(&l->job, "resolver", look_up))
        return NULL;
    name->state = NAME_LOOKING;
    return l;
}

static void sweep(struct resolver *r, hs_mono now)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < r->names_n; i++) {
        struct name *name = r->names[i];
        if (name->state == NAME_CACHED && hs_mono_since(now, name->used_at) > UNUSED_MS)
            free_name(name);
        else
            r->names[kept++] = name;
    }
    r->names_n = kept;
    r->swept_at = now;
}

bool resolver_step(struct resolver *r, hs_mono now)
{
    bool is_changed = false;
    for (uint32_t i = 0; i < RESOLVER_LOOKUPS_MAX; i++) {
        struct lookup *l = r->lookups[i];
        if (l != NULL && job_is_done(&l->job)) {
            is_changed = adopt(l) || is_changed;
            l->name->state = NAME_CACHED;
            l->name->resolved_at = now;
            job_release(&l->job);
            r->lookups[i] = NULL;
        }
        if (r->lookups[i] == NULL && r->wanted_n > 0)
            r->lookups[i] = start_next(r, now);
    }
    if (hs_mono_since(now, r->swept_at) > UNUSED_MS)
        sweep(r, now);
    return is_changed;
}

bool resolver_is_busy(const struct resolver *r)
{
    bool is_busy = r->wanted_n > 0;
    for (uint32_t i = 0; i < RESOLVER_LOOKUPS_MAX; i++)
        is_busy = is_busy || r->lookups[i] != NULL;
    return is_busy;
}
