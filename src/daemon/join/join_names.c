/* join_names.c - resolves the names in `join`, each on a thread of its own.
 *
 * A name server that does not answer therefore delays neither another seed nor the exit.
 */
#include "join_int.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

struct addresses {
    int err; /* of getaddrinfo() */
    uint32_t n;
    char ips[JOIN_SEEDS_MAX + 1][HS_IP_LEN]; /* the last element only shows an overflow */
};

/* Shared with a detached thread, which may outlive the daemon's state. The last user frees it. */
struct lookup {
    atomic_int users_n;
    bool is_running; /* only for the join thread, like `latest` */
    char name[HS_HOST_LEN];
    struct addresses result, latest;
};

static void release(struct lookup *l)
{
    if (l != NULL && atomic_fetch_sub(&l->users_n, 1) == 1)
        hs_free(l);
}

static int compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void *resolve(void *lookup)
{
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct lookup *l = lookup;
    struct addresses *r = &l->result;
    struct addrinfo *found = NULL;
    r->n = 0;
    r->err = getaddrinfo(l->name, NULL, &hints, &found);
    for (const struct addrinfo *a = found; r->err == 0 && a != NULL && r->n <= JOIN_SEEDS_MAX;
         a = a->ai_next)
        r->n += getnameinfo(a->ai_addr, a->ai_addrlen, r->ips[r->n], HS_IP_LEN, NULL, 0,
                            NI_NUMERICHOST) == 0;
    if (r->err == 0)
        freeaddrinfo(found);
    /* A name server may rotate its answers, which must not look like a change. */
    qsort(r->ips, r->n, HS_IP_LEN, compare);
    release(l);
    return NULL;
}

void join_names_look_up(struct join *j)
{
    for (uint32_t i = 0; i < j->d->conf.join_n; i++) {
        const char *name = j->d->conf.join[i].name;
        struct lookup *l = j->lookups[i];
        pthread_t thread;
        if (l == NULL && (l = j->lookups[i] = hs_reserve(sizeof(*l))) != NULL) {
            atomic_store(&l->users_n, 1);
            snprintf(l->name, sizeof(l->name), "%s", name);
        }
        if (l == NULL || l->is_running)
            continue;
        l->is_running = true;
        atomic_fetch_add(&l->users_n, 1);
        if (!hs_wire_ip_valid(name) && pthread_create(&thread, NULL, resolve, l) == 0)
            pthread_detach(thread);
        else
            resolve(l);
    }
}

static void add_seed(struct join *j, const struct hs_conf_host *host, const char *ip)
{
    if (j->seeds_n == JOIN_SEEDS_MAX) {
        join_report(&j->reports, HS_LOG_NOTICE, host->name,
                    "only the first 128 addresses of join are used");
        return;
    }
    struct seed *s = &j->seeds[j->seeds_n++];
    *s = (struct seed){.name = host->name, .port = host->port, .verdict = JOIN_SILENT};
    snprintf(s->ip, sizeof(s->ip), "%s", ip);
    s->cport = host->bus_port != 0 || host->port > UINT16_MAX - BUS_PORT_OFFSET
                   ? host->bus_port
                   : (uint16_t)(host->port + BUS_PORT_OFFSET);
}

bool join_names_collect(struct join *j)
{
    char text[JOIN_WHY_LEN];
    bool is_complete = true;
    j->reports.warning[0] = '\0';
    j->seeds_n = 0;
    for (uint32_t i = 0; i < j->d->conf.join_n; i++) {
        struct lookup *l = j->lookups[i];
        if (l != NULL && l->is_running && atomic_load(&l->users_n) == 1) {
            l->is_running = false;
            l->latest = l->result;
        }
        is_complete = is_complete && l != NULL && !l->is_running;
        if (l != NULL && l->latest.err != 0) {
            snprintf(text, sizeof(text), "cannot resolve the name: %s",
                     gai_strerror(l->latest.err));
            join_report(&j->reports, HS_LOG_WARNING, l->name, text);
        }
        for (uint32_t k = 0; l != NULL && k < l->latest.n; k++)
            add_seed(j, &j->d->conf.join[i], l->latest.ips[k]);
    }
    return is_complete;
}

void join_names_release(struct join *j)
{
    for (uint32_t i = 0; i < j->d->conf.join_n; i++)
        release(j->lookups[i]);
}
