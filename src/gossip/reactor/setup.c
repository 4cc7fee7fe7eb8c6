/* setup.c - creates, configures and destroys the reactors.
 *
 * Tables are sized for the worst case but paged in on demand, so a large conns_max costs only
 * address space.
 */
#include "conn/conn.h"

#include <errno.h>
#include <sched.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

static uint32_t power_of_two(uint64_t at_least)
{
    uint32_t n = 2;

    while (n < at_least)
        n *= 2;
    return n;
}

static bool alloc_rings(struct hs_reactor *r)
{
    uint32_t conns_max = r->net->conf.conns_max;

    r->in_slots = IN_SLOTS;
    r->out_slots = power_of_two(conns_max > OUT_SLOTS_MIN ? conns_max : OUT_SLOTS_MIN);
    /* The return rings have a slot for every outstanding frame and chunk reference, so a push never
     * fails. The owner enforces lent_max for chunk references. */
    r->frame_slots = power_of_two((uint64_t)r->slab.pages_n + LENT_MAX + 1);
    r->chunk_slots = power_of_two((uint64_t)r->out_slots * (NODES_PER_SLOT + 1) + 1);
    r->pending_max = 4 * conns_max + 4 * r->out_slots;

    size_t in_n = r->in_slots * sizeof(struct hs_in);
    size_t out_n = r->out_slots * sizeof(struct hs_out);
    size_t frames_n = r->frame_slots * sizeof(struct hs_frame_ref);
    size_t chunks_n = r->chunk_slots * sizeof(struct hs_chunk_ref);
    char *mem =
        hs_reserve(in_n + out_n + frames_n + chunks_n + ARRIVAL_SLOTS * sizeof(struct arrival));
    r->ring_mem = mem;
    r->pending = hs_reserve((size_t)r->pending_max * sizeof(r->pending[0]));
    r->gathered = hs_reserve(GATHER_BYTES);
    if (mem == NULL || r->pending == NULL || r->gathered == NULL)
        return false;
    hs_in_ring_init(&r->in, (struct hs_in *)(void *)mem, r->in_slots);
    hs_out_ring_init(&r->out, (struct hs_out *)(void *)(mem + in_n), r->out_slots);
    hs_frame_ring_init(&r->frames, (struct hs_frame_ref *)(void *)(mem + in_n + out_n),
                       r->frame_slots);
    hs_chunk_ring_init(&r->chunks, (struct hs_chunk_ref *)(void *)(mem + in_n + out_n + frames_n),
                       r->chunk_slots);
    arrival_ring_init(&r->arrivals,
                      (struct arrival *)(void *)(mem + in_n + out_n + frames_n + chunks_n),
                      ARRIVAL_SLOTS);
    return true;
}

static bool alloc_conns(struct hs_reactor *r)
{
    uint32_t conns_max = r->net->conf.conns_max;
    uint32_t nodes_n = r->out_slots * NODES_PER_SLOT;

    r->conns = hs_reserve((size_t)conns_max * sizeof(r->conns[0]));
    r->free_places = hs_reserve((size_t)conns_max * sizeof(r->free_places[0]));
    r->queued = hs_reserve((size_t)conns_max * sizeof(r->queued[0]));
    r->nodes = hs_reserve((size_t)nodes_n * sizeof(r->nodes[0]));
    if (r->conns == NULL || r->free_places == NULL || r->queued == NULL || r->nodes == NULL)
        return false;
    r->nodes_free = HS_NIL;
    r->nodes_n = r->nodes_free_n = nodes_n;
    return true;
}

static void init_lists(struct hs_reactor *r)
{
    list_init(&r->rearm[0], LINK_RUN);
    list_init(&r->rearm[1], LINK_RUN);
    list_init(&r->ready, LINK_RUN);
    list_init(&r->parked, LINK_RUN);
    list_init(&r->queued_clients, LINK_RUN);
    list_init(&r->dialing, LINK_CLOCK);
    for (int stage = 0; stage < HS_HANDSHAKE_STAGES; stage++)
        list_init(&r->handshakes[stage], LINK_CLOCK);
    list_init(&r->partial, LINK_CLOCK);
    list_init(&r->idle, LINK_CLOCK);
    list_init(&r->sends, LINK_SEND);
    list_init(&r->silent, LINK_SILENT);
    list_init(&r->flush, LINK_FLUSH);
    for (int q = 0; q < QUEUES_N; q++)
        list_init(&r->client_queues[q], LINK_FLUSH);
    list_init(&r->throttled, LINK_RUN);
    list_init(&r->requesting, LINK_REQUEST);
    list_init(&r->stalled, LINK_STALLED);
    list_init(&r->bulk, LINK_BULK);
    list_init(&r->readable[0], LINK_IO);
    list_init(&r->readable[1], LINK_IO);
}

static bool reactor_init(struct hs_net *n, uint32_t ix)
{
    struct hs_reactor *r = &n->reactors[ix];

    r->net = n;
    r->ix = ix;
    r->ordered_phase = PHASE_RUNNING;
    r->wake.fd = -1;
    init_lists(r);
    return hs_wake_init(&r->wake) == 0 &&
           slab_init(&r->slab, n->conf.frame_bytes_max, n->conf.frame_max) == 0 && alloc_rings(r) &&
           alloc_conns(r);
}

/* Releases the memory and descriptors of entries left in the rings. */
static void drain(struct hs_reactor *r)
{
    struct hs_in in;
    struct hs_out out;
    struct arrival client;

    while (r->arrivals.slots != NULL && arrival_ring_pop(&r->arrivals, &client))
        close(client.fd);
    to_owner_flush(r);
    while (r->in.slots != NULL && hs_in_ring_pop(&r->in, &in)) {
        to_owner_flush(r);
        hs_free(hs_in_about(&in));
        if (in.kind == HS_IN_REQUEST)
            r->net->ops.drop(r->net->ops.ctx, in.request.ptr);
        if (in.kind == HS_IN_ACCEPTED)
            close(in.accepted.fd);
    }
    while (r->out.slots != NULL && hs_out_ring_pop(&r->out, &out))
        if (out.kind == HS_OUT_ADOPT)
            close(out.adopt.fd);
        else if (out.kind == HS_OUT_REPLY)
            r->net->ops.drop(r->net->ops.ctx, out.reply.request);
}

static void reactor_fini(struct hs_reactor *r)
{
    drain(r);
    hs_wake_fini(&r->wake);
    slab_fini(&r->slab);
    hs_free(r->ring_mem);
    hs_free(r->pending);
    hs_free(r->gathered);
    hs_free(r->conns);
    hs_free(r->free_places);
    hs_free(r->queued);
    hs_free(r->nodes);
}

static void tune_limit(struct net_limit *to, const struct hs_net_limit *from)
{
    atomic_store_explicit(&to->hard, from->hard, memory_order_relaxed);
    atomic_store_explicit(&to->soft, from->soft, memory_order_relaxed);
    atomic_store_explicit(&to->soft_s, from->soft_s, memory_order_relaxed);
}

void hs_net_tune(struct hs_net *n, const struct hs_net_tune *tune)
{
    HS_ASSERT(tune->dial_timeout_ms > 0 && tune->stall_timeout_ms > 0);
    struct net_tune *t = &n->tune;

    atomic_store_explicit(&t->clients_memory_max, tune->clients_memory_max, memory_order_relaxed);
    atomic_store_explicit(&t->sendbuf_limit, tune->sendbuf_limit, memory_order_relaxed);
    atomic_store_explicit(&t->clients_max, tune->clients_max, memory_order_relaxed);
    atomic_store_explicit(&t->dial_timeout_ms, tune->dial_timeout_ms, memory_order_relaxed);
    atomic_store_explicit(&t->stall_timeout_ms, tune->stall_timeout_ms, memory_order_relaxed);
    atomic_store_explicit(&t->client_timeout_s, tune->client_timeout_s, memory_order_relaxed);
    atomic_store_explicit(&t->read_pause_ms, tune->read_pause_ms, memory_order_relaxed);
    atomic_store_explicit(&t->verify_senders, tune->verify_senders, memory_order_relaxed);
    atomic_store_explicit(&t->tcp_keepalive_s, tune->tcp_keepalive_s, memory_order_relaxed);
    atomic_store_explicit(&t->link_keepalive_s, tune->link_keepalive_s, memory_order_relaxed);
    atomic_store_explicit(&t->links_per_ip, tune->links_per_ip, memory_order_relaxed);
    atomic_store_explicit(&t->clients_per_ip, tune->clients_per_ip, memory_order_relaxed);
    tune_limit(&t->reply, &tune->reply);
    tune_limit(&t->push, &tune->push);
    for (uint32_t i = 0; n->reactors != NULL && i < n->conf.reactors; i++)
        hs_net_wake(n, i); /* the current sleep was computed from the old timeouts */
}

bool hs_net_publish_table(struct hs_net *n, struct hs_prefilter_table *t)
{
    bool published = hs_snapshot_publish(n->tables, t);

    hs_snapshot_reclaim(n->tables);
    return published;
}

static bool alloc_address_counts(struct hs_net *n)
{
    n->address_counts =
        hs_reserve((size_t)ADDRESS_TABLES * ADDRESS_SLOTS * sizeof(n->address_counts[0]));
    return n->address_counts != NULL &&
           getrandom(&n->address_key, sizeof(n->address_key), 0) == (ssize_t)sizeof(n->address_key);
}

struct hs_net *hs_net_create(const struct hs_net_conf *conf, const struct hs_client_ops *ops,
                             struct hs_wake *owner_wake)
{
    HS_ASSERT(conf->reactors > 0 && conf->reactors <= HS_REACTORS_MAX);
    HS_ASSERT(!conf->bus_tls || conf->tls != NULL || conf->keyring != NULL);
    HS_ASSERT(conf->conns_max > conf->client_places && conf->frame_max >= HS_HDR_LEN);
    struct hs_net *n = hs_alloc(sizeof(*n));

    if (n == NULL)
        return NULL;
    n->conf = *conf;
    cpu_set_t cpus;
    n->shares_cores =
        sched_getaffinity(0, sizeof(cpus), &cpus) == 0 && CPU_COUNT(&cpus) < (int)conf->reactors;
    n->uses_epoll = conf->epoll;
    hs_net_tune(n, &conf->tune);
    n->ops = *ops;
    n->owner_wake = owner_wake;
    n->deadline_ms = INT64_MAX;
    sem_init(&n->opened, 0, 0);
    n->reactors = hs_alloc(conf->reactors * sizeof(n->reactors[0]));
    n->tables = hs_snapshot_create(conf->reactors, hs_free);
    bool ok = n->reactors != NULL && n->tables != NULL && alloc_address_counts(n);
    for (uint32_t i = 0; ok && i < conf->reactors; i++)
        ok = reactor_init(n, i);
    if (ok)
        return n;
    hs_net_destroy(n);
    return NULL;
}

void hs_net_destroy(struct hs_net *n)
{
    if (n == NULL)
        return;
    /* The kernel tears down an io_uring some time after the process exits, and the ports would stay
     * bound until then. Release them now, so that an immediate restart can bind. */
    for (uint32_t i = 0; i < n->listeners_n; i++)
        if (!n->listeners[i].is_shared)
            shutdown(n->listeners[i].fd, SHUT_RDWR);
    for (uint32_t i = 0; n->reactors != NULL && i < n->conf.reactors; i++)
        if (n->reactors[i].net != NULL)
            reactor_fini(&n->reactors[i]);
    for (uint32_t i = 0; i < n->listeners_n; i++)
        close(n->listeners[i].fd);
    hs_free(n->reactors);
    hs_free(n->address_counts);
    hs_snapshot_destroy(n->tables);
    sem_destroy(&n->opened);
    hs_free(n);
}

int hs_net_listen(struct hs_net *n, int fd, enum hs_listen kind, bool is_shared)
{
    HS_ASSERT(kind != HS_LISTEN_CLIENT_TLS || n->conf.tls != NULL);
    if (n->listeners_n == LISTENERS_MAX) {
        close(fd);
        return -ENOSPC;
    }
    n->listeners[n->listeners_n++] = (struct listener){fd, kind, is_shared};
    return 0;
}

int hs_net_listen_unix(struct hs_net *n, const char *path, unsigned mode)
{
    struct sockaddr_un a = {.sun_family = AF_UNIX};
    size_t len = strlen(path);

    if (len >= sizeof(a.sun_path))
        return -ENAMETOOLONG;
    memcpy(a.sun_path, path, len);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    struct stat st; /* Remove a stale socket file, such as a crash leaves behind. */
    if (lstat(path, &st) == 0 && S_ISSOCK(st.st_mode))
        unlink(path);
    if (bind(fd, (struct sockaddr *)&a, sizeof(a)) == 0 && listen(fd, n->conf.backlog) == 0 &&
        (mode == 0 || chmod(path, mode) == 0))
        return hs_net_listen(n, fd, HS_LISTEN_UNIX, false);
    int rc = -errno;
    close(fd);
    return rc;
}

struct hs_port hs_net_port(struct hs_net *n, uint32_t reactor)
{
    HS_ASSERT(reactor < n->conf.reactors);
    struct hs_reactor *r = &n->reactors[reactor];

    return (struct hs_port){
        .in = &r->in,
        .out = &r->out,
        .frames = &r->frames,
        .chunks = &r->chunks,
        .wake = &r->wake,
        .waits = &r->waits,
        .flow = &r->flow,
        .log_end = &n->log_end,
        .turned_ms = &r->turned_ms,
        .lent_max = r->chunk_slots - 1,
    };
}

/* Without the offered links, a reactor that waits for a core would get a whole burst. */
static uint64_t links_of(const struct hs_net *n, uint32_t reactor)
{
    const struct hs_reactor *r = &n->reactors[reactor];

    return atomic_load_explicit(&r->counts[COUNT_buses_now], memory_order_relaxed) +
           atomic_load_explicit(&r->offered_n, memory_order_relaxed);
}

uint32_t hs_net_reactor_for(struct hs_net *n, const char *ip)
{
    enum { EXCESS_PART = 4 }; /* a hash spreads hundreds of addresses more evenly than this */
    uint32_t hashed = (uint32_t)(hs_hash(ip, strlen(ip)) % n->conf.reactors), idlest = hashed;

    for (uint32_t i = 0; i < n->conf.reactors; i++)
        idlest = links_of(n, i) < links_of(n, idlest) ? i : idlest;
    uint64_t least_n = links_of(n, idlest);
    uint32_t chosen = links_of(n, hashed) > least_n + least_n / EXCESS_PART ? idlest : hashed;

    atomic_fetch_add_explicit(&n->reactors[chosen].offered_n, 1, memory_order_relaxed);
    return chosen;
}

bool hs_net_has_subscribers(const struct hs_net *n, uint32_t reactor)
{
    return atomic_load(&n->reactors[reactor].has_subscribers);
}
