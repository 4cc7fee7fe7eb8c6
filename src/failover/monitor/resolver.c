/* resolver.c - the name cache. Each lookup has its own thread, so a name that hangs delays only
 * itself.
 */
#include "resolver.h"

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
        hs_lookup_release(r->lookups[i].running);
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

/* Frees `found`, and returns its addresses with alternating families. */
static struct addresses alternate(struct hs_addresses found)
{
    struct addresses out = {.error = found.error};
    uint32_t next[2] = {0, 0};
    if (found.n > 0 && (out.ips = hs_alloc((size_t)found.n * HS_IP_LEN)) == NULL)
        out.error = EAI_MEMORY;
    for (bool is_ipv6 = false; out.ips != NULL && out.n < found.n; is_ipv6 = !is_ipv6) {
        uint32_t *i = &next[is_ipv6];
        while (*i < found.n && hs_lookup_is_ipv6(found.ips[*i]) != is_ipv6)
            ++*i;
        if (*i < found.n)
            snprintf(out.ips[out.n++], HS_IP_LEN, "%s", found.ips[(*i)++]);
    }
    hs_free(found.ips);
    return out;
}

/* True if the first address or the error changed. Round-robin DNS changes neither. */
static bool adopt(struct addresses *old, struct addresses found)
{
    bool is_changed = old->error != found.error;
    old->error = found.error;
    if (found.n == 0)
        return is_changed;
    for (uint32_t i = 1; old->n > 0 && i < found.n; i++) {
        if (strcmp(found.ips[i], old->ips[0]) != 0)
            continue;
        memcpy(found.ips[i], found.ips[0], HS_IP_LEN);
        memcpy(found.ips[0], old->ips[0], HS_IP_LEN);
    }
    is_changed = is_changed || old->n == 0 || strcmp(old->ips[0], found.ips[0]) != 0;
    hs_free(old->ips);
    *old = found;
    return is_changed;
}

/* Names take turns, so that names that hang cannot starve the others. */
static struct lookup start_next(struct resolver *r, hs_mono now)
{
    do {
        r->cursor = (r->cursor + 1) % r->names_n;
    } while (r->names[r->cursor]->state != NAME_WANTED);
    struct name *name = r->names[r->cursor];
    struct lookup l = {hs_lookup_begin(name->host), name};
    r->wanted_n--;
    name->state = l.running != NULL ? NAME_LOOKING : NAME_CACHED;
    name->resolved_at = now;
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
        struct lookup *l = &r->lookups[i];
        struct hs_addresses found;
        if (hs_lookup_collect(&l->running, &found)) {
            is_changed = adopt(&l->name->addresses, alternate(found)) || is_changed;
            l->name->state = NAME_CACHED;
            l->name->resolved_at = now;
        }
        if (l->running == NULL && r->wanted_n > 0)
            *l = start_next(r, now);
    }
    if (hs_mono_since(now, r->swept_at) > UNUSED_MS)
        sweep(r, now);
    return is_changed;
}

bool resolver_is_busy(const struct resolver *r)
{
    bool is_busy = r->wanted_n > 0;
    for (uint32_t i = 0; i < RESOLVER_LOOKUPS_MAX; i++)
        is_busy = is_busy || r->lookups[i].running != NULL;
    return is_busy;
}
