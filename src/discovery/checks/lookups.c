/* lookups.c - resolves the host names of checks, with at most one thread for each name.
 *
 * getaddrinfo() cannot be cancelled, and may outlast many probes. Later probes therefore join a
 * running look-up, and nothing ever waits for its thread. A name keeps its last
 * addresses, which stand in only while the resolver gives no answer.
 */
#include "checks_int.h"

#include <fcntl.h>
#include <netdb.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* Half of them are for names whose check is gone. At the limit, a probe lacks resources. */
enum { LOOKUPS_MAX = 2 * HS_CHECKS_MAX };

struct lookup {
    struct lookups *all;
    atomic_bool is_running; /* meanwhile, the look-up's thread owns `result` and `addresses` */
    uint32_t probes_n;
    uint16_t result;
    char name[HS_ENDPOINT_TEXT_LEN];
    char *addresses; /* all of them, as CURLOPT_RESOLVE lists them, or NULL */
    char *last;      /* of the last answer before this look-up, or NULL */
};

struct lookups {
    atomic_int holders; /* the checks and each running look-up; the last one frees the table */
    int wake_fd;
    uint32_t n;
    struct lookup v[LOOKUPS_MAX];
};

void lookups_destroy(struct lookups *all)
{
    if (all == NULL || atomic_fetch_sub(&all->holders, 1) > 1)
        return;
    for (uint32_t i = 0; i < all->n; i++) {
        hs_free(all->v[i].addresses);
        hs_free(all->v[i].last);
    }
    close(all->wake_fd);
    hs_free(all);
}

static void put_addresses(struct lookup *l, const struct addrinfo *found)
{
    char ip[INET6_ADDRSTRLEN];
    size_t n = 0, size = 0;
    for (const struct addrinfo *a = found; a != NULL; a = a->ai_next)
        size += sizeof(ip) + sizeof(",[]");
    if ((l->addresses = hs_alloc(size)) == NULL)
        l->result = HS_CHECK_NO_RESOURCES;
    for (; found != NULL && l->addresses != NULL; found = found->ai_next) {
        if (getnameinfo(found->ai_addr, found->ai_addrlen, ip, sizeof(ip), NULL, 0,
                        NI_NUMERICHOST) != 0 ||
            strchr(ip, '%') != NULL)
            continue;
        n += (size_t)snprintf(l->addresses + n, size - n,
                              found->ai_family == AF_INET6 ? "%s[%s]" : "%s%s", n > 0 ? "," : "",
                              ip);
        l->result = HS_CHECK_PASSED;
    }
}

static void resolve(void *lookup)
{
    struct lookup *l = lookup;
    struct lookups *all = l->all;
    struct addrinfo *found = NULL;
    int err = getaddrinfo(l->name, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found);
    l->result = HS_CHECK_UNRESOLVED;
    if (err == 0) {
        put_addresses(l, found);
        freeaddrinfo(found);
    } else if (err == EAI_MEMORY || sockets_result_of(0) == HS_CHECK_NO_RESOURCES) {
        l->result = HS_CHECK_NO_RESOURCES;
    } else if (err == EAI_AGAIN) {
        l->result = CHECK_UNSENT;
    }
    atomic_store(&l->is_running, false);
    eventfd_write(all->wake_fd, 1);
    lookups_destroy(all);
}

/* The threads may outlive the caller's descriptor. */
static struct lookups *create(int wake_fd)
{
    struct lookups *all = hs_reserve(sizeof(*all));
    if (all == NULL || (all->wake_fd = fcntl(wake_fd, F_DUPFD_CLOEXEC, 0)) < 0) {
        hs_free(all);
        return NULL;
    }
    atomic_init(&all->holders, 1);
    return all;
}

static struct lookup *begin(struct lookups *all, struct lookup *l, const char *name)
{
    if (l->result == HS_CHECK_PASSED) {
        hs_free(l->last);
        l->last = l->addresses;
    } else {
        hs_free(l->addresses);
    }
    l->addresses = NULL;
    if (strcasecmp(l->name, name) != 0 || l->result == HS_CHECK_UNRESOLVED) {
        hs_free(l->last);
        l->last = NULL;
    }
    l->result = HS_CHECK_NO_RESOURCES;
    l->all = all;
    snprintf(l->name, sizeof(l->name), "%s", name);
    atomic_store(&l->is_running, true);
    atomic_fetch_add(&all->holders, 1);
    if (hs_thread_begin("hs-check-name", resolve, l) == 0) {
        l->probes_n = 1;
        return l;
    }
    atomic_fetch_sub(&all->holders, 1);
    atomic_store(&l->is_running, false);
    return NULL;
}

struct lookup *lookups_join(struct lookups **all, const char *name, int wake_fd)
{
    struct lookup *unused = NULL;
    if (*all == NULL && (*all = create(wake_fd)) == NULL)
        return NULL;
    for (struct lookup *l = (*all)->v; l < (*all)->v + (*all)->n; l++) {
        bool is_running = atomic_load(&l->is_running);
        if (strcasecmp(l->name, name) == 0) {
            if (!is_running && l->probes_n == 0)
                return begin(*all, l, name);
            l->probes_n++;
            return l;
        }
        unused = !is_running && l->probes_n == 0 ? l : unused;
    }
    if ((*all)->n < LOOKUPS_MAX)
        unused = &(*all)->v[(*all)->n++];
    return unused != NULL ? begin(*all, unused, name) : NULL;
}

uint16_t lookups_result(const struct lookup *l, bool is_overdue, const char **addresses)
{
    uint16_t result = !atomic_load(&l->is_running) ? l->result
                      : is_overdue                 ? CHECK_UNSENT
                                                   : CHECK_RUNS;
    *addresses = result == HS_CHECK_PASSED ? l->addresses : l->last;
    return result == CHECK_UNSENT && l->last != NULL ? HS_CHECK_PASSED : result;
}

void lookups_leave(struct lookup *l)
{
    if (l != NULL)
        l->probes_n--;
}
