/* lookup.c - getaddrinfo(), with its result as text. */
#include "hearsay/lookup.h"

#include "hearsay/job.h"

#include <netdb.h>

struct hs_lookup {
    struct hs_job job;
    struct hs_addresses found;
    char name[];
};

struct hs_addresses hs_lookup_now(const char *name)
{
    struct addrinfo *list = NULL;
    struct hs_addresses found = {
        .error = getaddrinfo(name, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &list)};
    if (found.error != 0)
        return found;
    size_t n = 0;
    for (const struct addrinfo *a = list; a != NULL; a = a->ai_next)
        n++;
    found.ips = hs_alloc(n * sizeof(*found.ips));
    found.error = found.ips == NULL ? EAI_MEMORY : 0;
    for (const struct addrinfo *a = list; a != NULL && found.ips != NULL; a = a->ai_next)
        found.n += getnameinfo(a->ai_addr, a->ai_addrlen, found.ips[found.n], sizeof(*found.ips),
                               NULL, 0, NI_NUMERICHOST) == 0;
    freeaddrinfo(list);
    return found;
}

static void run(struct hs_job *job)
{
    struct hs_lookup *l = (struct hs_lookup *)job;
    l->found = hs_lookup_now(l->name);
}

static void free_addresses(struct hs_job *job)
{
    hs_free(((struct hs_lookup *)job)->found.ips);
}

struct hs_lookup *hs_lookup_begin(const char *name)
{
    struct hs_lookup *l = hs_alloc(sizeof(*l) + strlen(name) + 1);
    if (l == NULL)
        return NULL;
    l->job = (struct hs_job){.name = "resolver", .run = run, .fini = free_addresses};
    memcpy(l->name, name, strlen(name) + 1);
    return hs_job_start(&l->job) == 0 ? l : NULL;
}

bool hs_lookup_collect(struct hs_lookup **l, struct hs_addresses *out)
{
    if (*l == NULL || !hs_job_is_done(&(*l)->job))
        return false;
    *out = (*l)->found;
    (*l)->found.ips = NULL;
    hs_lookup_release(*l);
    *l = NULL;
    return true;
}

void hs_lookup_release(struct hs_lookup *l)
{
    hs_job_release((struct hs_job *)l);
}
