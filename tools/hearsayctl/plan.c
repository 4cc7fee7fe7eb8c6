/* plan.c - places masters and replicas so that one host or zone takes as little as possible down.
 *
 * Masters are dealt to the zone, then the host, that has the fewest. Replicas are dealt evenly,
 * and then swapped between shards for as long as a swap separates the members of a shard. */
#include "plan.h"

#include <stdlib.h>
#include <string.h>

#define UNPLACED UINT32_MAX

enum { HOST_COST = 1000, ZONE_COST = 1 }; /* sharing a host is always worse than sharing a zone */

static uint32_t first_slot(const struct plan *p, uint32_t shard)
{
    return (shard * 2 * HS_SLOTS + p->shards_n) / (2 * p->shards_n); /* rounded like redis-cli */
}

struct range plan_range(const struct plan *p, uint32_t shard)
{
    return (struct range){(uint16_t)first_slot(p, shard), (uint16_t)(first_slot(p, shard + 1) - 1)};
}

static int by_address(const void *a, const void *b)
{
    return node_compare(((const struct seat *)a)->node, ((const struct seat *)b)->node);
}

static const char *host_of(const struct seat *s)
{
    return s->node->host[0] != '\0' ? s->node->host : s->node->ip;
}

static void number_places(struct plan *p)
{
    for (struct seat *s = p->seats; s < p->seats + p->seats_n; s++) {
        const struct seat *peer = p->seats;
        while (strcmp(host_of(peer), host_of(s)) != 0)
            peer++;
        s->host = peer == s ? p->hosts_n++ : peer->host;
        peer = p->seats;
        while (strcmp(peer->node->zone, s->node->zone) != 0)
            peer++;
        s->zone = peer == s ? p->zones_n++ : peer->zone;
    }
}

static void seat_master(struct plan *p, struct seat *s, uint32_t shard)
{
    s->shard = shard;
    s->is_master = true;
    p->masters[shard] = s;
}

static void seat_replica(struct plan *p, struct seat *s, uint32_t shard)
{
    struct seat **link = &p->masters[shard]->next;
    while (*link != NULL && *link < s)
        link = &(*link)->next;
    s->shard = shard;
    s->next = *link;
    *link = s;
}

static void unseat_replica(struct plan *p, const struct seat *s)
{
    struct seat *before = p->masters[s->shard];
    while (before->next != s)
        before = before->next;
    before->next = s->next;
}

static bool keep_master(struct plan *p, struct seat *s)
{
    const struct range *has = s->node->ranges;
    for (uint32_t shard = 0; shard < p->shards_n && s->node->ranges_n == 1; shard++) {
        struct range wanted = plan_range(p, shard);
        if (wanted.first == has->first && wanted.last == has->last && p->masters[shard] == NULL) {
            seat_master(p, s, shard);
            return true;
        }
    }
    return false;
}

static bool keep_replica(struct plan *p, struct seat *s)
{
    for (uint32_t shard = 0; shard < p->shards_n; shard++) {
        const struct seat *master = p->masters[shard];
        if (master != NULL && strcmp(master->node->id, s->node->master_id) == 0) {
            seat_replica(p, s, shard);
            return true;
        }
    }
    return false;
}

static const struct node *keep_roles(struct plan *p)
{
    struct seat *end = p->seats + p->seats_n;
    const struct node *replica = NULL;
    uint32_t masters = 0, vacant = 0;
    for (struct seat *s = p->seats; s < end; s++)
        if (s->node->slots_n > 0 && !keep_master(p, s))
            return s->node;
    for (struct seat *s = p->seats; s < end; s++) {
        if (s->node->is_replica && (s->is_master || !keep_replica(p, s)))
            return s->node;
        s->is_done = s->shard != UNPLACED;
        masters += s->is_master;
        vacant += !s->is_done;
        replica = s->node->is_replica ? s->node : replica;
    }
    p->pending = vacant;
    return masters + vacant < p->shards_n ? replica : NULL;
}

static void choose_masters(struct plan *p)
{
    struct seat *end = p->seats + p->seats_n;
    uint32_t *in_zone = allocate(p->zones_n, sizeof(*in_zone));
    uint32_t *on_host = allocate(p->hosts_n, sizeof(*on_host));
    for (const struct seat *s = p->seats; s < end; s++) {
        in_zone[s->zone] += s->is_master;
        on_host[s->host] += s->is_master;
    }
    for (uint32_t shard = 0; shard < p->shards_n; shard++) {
        struct seat *best = NULL;
        if (p->masters[shard] != NULL)
            continue;
        for (struct seat *s = p->seats; s < end; s++)
            if (s->shard == UNPLACED && (best == NULL || in_zone[s->zone] < in_zone[best->zone] ||
                                         (in_zone[s->zone] == in_zone[best->zone] &&
                                          on_host[s->host] < on_host[best->host])))
                best = s;
        HS_ASSERT(best != NULL);
        seat_master(p, best, shard);
        in_zone[best->zone]++;
        on_host[best->host]++;
    }
    free(in_zone);
    free(on_host);
}

static void deal_replicas(struct plan *p)
{
    struct seat *end = p->seats + p->seats_n;
    uint32_t *members = allocate(p->shards_n, sizeof(*members));
    for (const struct seat *s = p->seats; s < end; s++)
        if (s->shard != UNPLACED)
            members[s->shard]++;
    for (struct seat *s = p->seats; s < end; s++) {
        uint32_t smallest = 0;
        if (s->shard != UNPLACED)
            continue;
        for (uint32_t shard = 1; shard < p->shards_n; shard++)
            smallest = members[shard] < members[smallest] ? shard : smallest;
        seat_replica(p, s, smallest);
        members[smallest]++;
    }
    free(members);
}

/* What it would cost to have s in the place of the given replica. */
static uint64_t cost(const struct plan *p, const struct seat *s, const struct seat *place)
{
    uint64_t sum = 0;
    for (const struct seat *m = p->masters[place->shard]; m != NULL; m = m->next)
        if (m != place)
            sum += (m->host == s->host ? HOST_COST : 0U) + (m->zone == s->zone ? ZONE_COST : 0U);
    return sum;
}

static bool swap_to_separate(struct plan *p, struct seat *a)
{
    uint64_t now = cost(p, a, a);
    for (struct seat *b = p->seats; b < p->seats + p->seats_n && now > 0; b++) {
        uint32_t from = a->shard, to = b->shard;
        if (b->is_master || b->is_done || from == to ||
            (a->host == b->host && a->zone == b->zone) ||
            cost(p, a, b) + cost(p, b, a) >= now + cost(p, b, b))
            continue;
        unseat_replica(p, a);
        unseat_replica(p, b);
        seat_replica(p, a, to);
        seat_replica(p, b, from);
        return true;
    }
    return false;
}

/* Every swap lowers the total cost, so this ends. */
static void separate_replicas(struct plan *p)
{
    for (bool has_swapped = true; has_swapped;) {
        has_swapped = false;
        for (struct seat *s = p->seats; s < p->seats + p->seats_n; s++)
            has_swapped |= !s->is_master && !s->is_done && swap_to_separate(p, s);
    }
}

static void count_shared(struct plan *p)
{
    for (uint32_t shard = 0; shard < p->shards_n; shard++) {
        const struct seat *master = p->masters[shard];
        bool one_host = master->next != NULL, one_zone = one_host && p->zones_n > 1;
        for (const struct seat *s = master->next; s != NULL; s = s->next) {
            one_host = one_host && s->host == master->host;
            one_zone = one_zone && s->zone == master->zone;
        }
        p->shared_hosts += one_host;
        p->shared_zones += one_zone;
    }
}

const struct node *plan_make(struct plan *p, const struct node *nodes, uint32_t nodes_n,
                             uint32_t shards_n)
{
    HS_ASSERT(shards_n >= 1 && shards_n <= nodes_n && shards_n <= HS_SLOTS);
    *p = (struct plan){.seats = allocate(nodes_n, sizeof(*p->seats)),
                       .masters = allocate(shards_n, sizeof(struct seat *)),
                       .seats_n = nodes_n,
                       .shards_n = shards_n};
    for (uint32_t i = 0; i < nodes_n; i++)
        p->seats[i] = (struct seat){.node = &nodes[i], .shard = UNPLACED};
    qsort(p->seats, nodes_n, sizeof(*p->seats), by_address);
    number_places(p);
    const struct node *misfit = keep_roles(p);
    if (misfit != NULL)
        return misfit;
    choose_masters(p);
    deal_replicas(p);
    separate_replicas(p);
    count_shared(p);
    return NULL;
}

void plan_free(struct plan *p)
{
    free(p->seats);
    free(p->masters);
}
