/* guard_hosts.c - the event queue, the network, the clocks, and the life of each hearsayd. */
#include "guard_hosts_int.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum { ITEMS_MAX = 1 << 15, STOP_MS = 2000 };

/* A binary heap of keys. The items stay in place, and `unused` is a stack of free ones. */
struct queue {
    struct key {
        int64_t at;
        uint32_t order, item;
    } heap[ITEMS_MAX];
    uint32_t n, order, unused_n, items_n;
    uint32_t unused[ITEMS_MAX];
    struct item scratch, items[ITEMS_MAX];
};

static bool precedes(struct key a, struct key b)
{
    return a.at != b.at ? a.at < b.at : a.order < b.order;
}

static void enqueue(struct queue *q, int64_t at, uint32_t item)
{
    struct key k = {at, q->order++, item};
    uint32_t i = q->n++;
    for (; i > 0 && precedes(k, q->heap[(i - 1) / 2]); i = (i - 1) / 2)
        q->heap[i] = q->heap[(i - 1) / 2];
    q->heap[i] = k;
}

static struct key dequeue(struct queue *q)
{
    struct key first = q->heap[0], last = q->heap[--q->n];
    uint32_t i = 0;
    for (uint32_t c = 1; c < q->n; i = c, c = 2 * i + 1) {
        c += c + 1 < q->n && precedes(q->heap[c + 1], q->heap[c]);
        if (!precedes(q->heap[c], last))
            break;
        q->heap[i] = q->heap[c];
    }
    q->heap[i] = last;
    return first;
}

struct item *hosts_push(struct hosts *w, enum kind kind, int host, int peer, int64_t after_ms)
{
    struct queue *q = w->queue;
    HS_ASSERT(q->unused_n > 0 || q->items_n < ITEMS_MAX);
    uint32_t ix = q->unused_n > 0 ? q->unused[--q->unused_n] : q->items_n++;
    struct item *it = &q->items[ix];
    it->kind = kind;
    it->host = host;
    it->peer = peer;
    it->life = w->hosts[host].life;
    enqueue(q, w->now + after_ms, ix);
    return it;
}

uint32_t hosts_random(struct hosts *w, uint32_t below)
{
    return hs_prng_below(&w->prng, below);
}

int64_t hosts_delay(struct hosts *w)
{
    return (int64_t)w->delay_ms + hosts_random(w, (uint32_t)w->jitter_ms + 1);
}

bool hosts_reach(const struct hosts *w, int a, int b)
{
    return w->hosts[a].has_power && w->hosts[b].has_power && !w->cut[a][b] && !w->cut[b][a];
}

/* A late message may reach the receiver's next process. */
struct item *hosts_send(struct hosts *w, enum kind kind, int from, int to)
{
    int dice = (int)hosts_random(w, 1000);
    if (w->cut[from][to] || w->muted[from][to] || dice < w->loss)
        return &w->queue->scratch;
    int64_t late_ms = dice < w->loss + w->late ? hosts_random(w, (uint32_t)w->late_ms + 1) : 0;
    return hosts_push(w, kind, to, from, hosts_delay(w) + late_ms);
}

hs_mono hosts_clock(const struct hosts *w, int host)
{
    return (hs_mono){w->now * w->hosts[host].rate / 1000 + w->hosts[host].clock_offset};
}

int64_t hosts_true_ms(const struct hosts *w, int host, int64_t ms)
{
    return (ms * 1000 + w->hosts[host].rate - 1) / w->hosts[host].rate;
}

void hosts_wake(struct hosts *w, int host, hs_mono at)
{
    struct host *h = &w->hosts[host];
    int64_t ms = hosts_true_ms(w, host, at.ms - hosts_clock(w, host).ms);
    ms = ms < 1 ? 1 : ms;
    if (h->tick_at != 0 && h->tick_at <= w->now + ms)
        return;
    h->tick_at = w->now + ms;
    hosts_push(w, TIMER, host, 0, ms);
}

struct hs_node_id hosts_id(char letter, int number)
{
    struct hs_node_id id;
    memset(id.hex, letter, HS_ID_LEN);
    id.hex[HS_ID_LEN - 1] = "0123456789abcdef"[number];
    return id;
}

int hosts_number(const struct hs_node_id *id)
{
    char c = id->hex[HS_ID_LEN - 1];
    return c <= '9' ? c - '0' : c - 'a' + 10;
}

void hosts_breach(struct hosts *w, const char *what, int server)
{
    if (w->broken[0] == '\0')
        snprintf(w->broken, sizeof(w->broken), "%s (server %d, at %lld ms)", what, server,
                 (long long)w->now);
}

void hosts_trace(const struct hosts *w, const char *format, ...)
{
    if (!w->trace)
        return;
    va_list args;
    va_start(args, format);
    fprintf(stderr, "%lld ", (long long)w->now);
    vfprintf(stderr, format, args);
    fputc('\n', stderr);
    va_end(args);
}

/* ---- hearsayd ---- */

void hosts_start(struct hosts *w, int host)
{
    struct host *h = &w->hosts[host];
    if (h->up || !h->has_power || (!h->has_agent && !h->has_guard))
        return;
    hosts_trace(w, "host %d: hearsayd starts", host);
    h->up = true;
    h->life++;
    h->stalled_until = h->tick_at = h->stops_at = h->trap_ms = 0;
    h->trapped = -1;
    if (h->has_guard)
        hosts_guard_start(w, host);
    if (h->has_agent)
        hosts_agent_start(w, host);
    hosts_restore(w, host);
    hosts_push(w, POLL, host, 0, 1);
}

void hosts_kill(struct hosts *w, int host)
{
    hosts_trace(w, "host %d: hearsayd ends", host);
    w->hosts[host].up = false;
}

void hosts_stop(struct hosts *w, int host)
{
    struct host *h = &w->hosts[host];
    if (h->up && !h->has_agent && h->stops_at == 0 && hs_guard_leave(h->guard)) {
        h->stops_at = w->now + HS_GUARD_LEAVE_MS;
    } else if (!h->up || !h->has_agent) {
        hosts_kill(w, host);
    } else if (h->stops_at == 0 && w->now >= h->stalled_until && h->trapped < 0) {
        h->stops_at = w->now + STOP_MS;
        hs_lease_grantor_leave(h->witness);
        hosts_agent_step(w, host, &(struct hs_lease_event){.type = HS_LEASE_EV_STOP});
    }
}

static bool has_stopped(const struct hosts *w, int host)
{
    const struct host *h = &w->hosts[host];
    if (h->stops_at == 0 || w->now >= h->stops_at)
        return h->stops_at != 0;
    for (int i = 0; i < w->servers_n; i++)
        if (w->servers[i].host == host &&
            hs_lease_holder_state(w->servers[i].holder) != HS_LEASE_IDLE)
            return false;
    return h->has_agent && h->trapped < 0 &&
           !hs_lease_grantor_is_needed(h->witness, hosts_clock(w, host));
}

void hosts_power(struct hosts *w, int host, bool on)
{
    hosts_trace(w, "host %d: power %d", host, on);
    w->hosts[host].has_power = on;
    for (int i = 0; i < w->servers_n; i++) {
        struct redis *s = &w->servers[i];
        if (s->host == host && on) {
            hosts_start_server(w, i);
        } else if (s->host == host) {
            s->up = false;
            s->closes_at = 0;
            s->port = (struct port){0};
        }
    }
    if (on)
        hosts_start(w, host);
    else
        hosts_kill(w, host);
}

void hosts_isolate(struct hosts *w, int host, bool is_isolated)
{
    for (int i = 0; i < w->hosts_n; i++)
        w->cut[host][i] = w->cut[i][host] = is_isolated && i != host;
}

void hosts_heal(struct hosts *w)
{
    memset(w->cut, 0, sizeof(w->cut));
    memset(w->muted, 0, sizeof(w->muted));
}

static void answer(struct hosts *w, const struct item *it)
{
    struct host *h = &w->hosts[it->host];
    struct hs_node_id self = hosts_id('f', it->host);
    struct hs_lease_reply reply;
    if (it->request.is_for_witness) {
        hs_lease_grantor_ask(h->witness, &self, &it->request, hosts_clock(w, it->host), &reply);
        reply.is_cut_off = reply.verb == HS_LEASE_REVOKE && hosts_is_cut_off(w, it->host);
    } else {
        hosts_guard_step(w, it->host,
                         &(struct hs_guard_event){.type = HS_GUARD_EV_REQUEST,
                                                  .request = &it->request,
                                                  .reply = &reply});
    }
    hosts_send(w, REPLY, it->host, it->peer)->reply = reply;
}

static void run_hearsayd(struct hosts *w, struct item *it)
{
    struct host *h = &w->hosts[it->host];
    bool is_for_guard = it->kind == REPLY && it->reply.verb >= HS_LEASE_REVOKE;
    if (it->kind == TIMER && h->tick_at != 0 && w->now >= h->tick_at) {
        h->tick_at = 0;
        if (h->has_guard)
            hosts_guard_step(w, it->host, &(struct hs_guard_event){.type = HS_GUARD_EV_TICK});
        if (h->has_agent)
            hosts_agent_observe(w, it->host);
    } else if (it->kind == POLL) {
        if (h->has_guard)
            hosts_guard_poll(w, it->host);
        hosts_wake(w, it->host, hosts_clock(w, it->host));
        hosts_push(w, POLL, it->host, 0, 1000);
    } else if (it->kind == REQUEST) {
        answer(w, it);
    } else if (is_for_guard) {
        hosts_guard_step(w, it->host,
                         &(struct hs_guard_event){.type = HS_GUARD_EV_REPLY, .reply = &it->reply});
    } else if (it->kind == REPLY) {
        hosts_agent_step(w, it->host,
                         &(struct hs_lease_event){.type = HS_LEASE_EV_REPLY, .reply = &it->reply});
    } else if (it->kind == ASKED) {
        hosts_guard_asked(w, it);
    } else if (it->kind == TOLD) {
        hosts_guard_told(w, it);
    } else if (it->kind == WRITTEN) {
        hosts_written(w, it->host, it->peer);
    }
    hosts_save(w, it->host);
    if (has_stopped(w, it->host))
        hosts_kill(w, it->host);
}

/* False if the item must wait for the end of a stall. A reply comes over the connection of its
 * request, so only a request can reach a later process. */
static bool happen(struct hosts *w, struct item *it)
{
    struct host *h = &w->hosts[it->host];
    if (it->kind == COMMAND) {
        hosts_command(w, it);
    } else if (it->kind == ELECTION) {
        hosts_election(w, it->peer);
    } else if (it->kind == SOCKETS_CLOSE) {
        hosts_sockets_close(w, it->peer);
    } else if (it->kind == CRON) {
        hosts_cron(w);
    } else if (h->up && (it->life == h->life || it->kind == REQUEST)) {
        if (w->now < h->stalled_until)
            return false;
        hosts_agent_resume(w, it->host);
        run_hearsayd(w, it);
    }
    return true;
}

void hosts_run(struct hosts *w, int64_t ms)
{
    struct queue *q = w->queue;
    int64_t until = w->now + ms;
    while (q->heap[0].at <= until) {
        struct key k = dequeue(q);
        struct item *it = &q->items[k.item];
        hosts_advance(w, k.at);
        if (happen(w, it))
            q->unused[q->unused_n++] = k.item;
        else
            enqueue(q, w->hosts[it->host].stalled_until, k.item);
        hosts_check(w);
    }
    hosts_advance(w, until);
}

void hosts_init(struct hosts *w, uint64_t seed, struct hosts_layout layout)
{
    int per_host = layout.masters_per_host > 0 ? layout.masters_per_host : 1;
    *w = (struct hosts){
        .now = 1000000,
        .conf = {.acts = true,
                 .block_ms = 2 * HOSTS_TIMEOUT_MS,
                 .failovers_max = 20,
                 .node_timeout_ms = HOSTS_TIMEOUT_MS,
                 .silent_after_ms = layout.silent_after_ms},
        .servers_n = HOSTS_SHARDS * (1 + layout.replicas),
        .jitter_ms = 1,
        .disk_ms = 10,
        .election_ms = 30,
        .queue = hs_reserve(sizeof(struct queue)),
        .views = {hs_topo_create(HOSTS_SERVERS_MAX, 0, 0), hs_topo_create(HOSTS_MAX, 0, 0)},
        .trace = getenv("GUARD_TRACE") != NULL,
    };
    hs_prng_seed(&w->prng, seed);
    /* With guards_share_hosts, the first host has a master and a replica of another shard. */
    for (int i = 0; i < w->servers_n; i++) {
        int host = i < per_host || (i == 4 && layout.guards_share_hosts) ? 0 : w->hosts_n;
        w->hosts_n += host == w->hosts_n;
        w->hosts[host].has_agent = !layout.has_no_agents;
        w->servers[i] = (struct redis){.host = host,
                                       .shard = i % HOSTS_SHARDS,
                                       .is_master = i < HOSTS_SHARDS,
                                       .up = true,
                                       .run = 1,
                                       .offset = 1000,
                                       .majority_at = w->now};
        w->owners[i % HOSTS_SHARDS] = i % HOSTS_SHARDS;
    }
    w->first_guard = layout.guards_share_hosts ? 0 : w->hosts_n;
    w->hosts_n += layout.guards_share_hosts ? 0 : layout.guards;
    HS_ASSERT(w->hosts_n <= HOSTS_MAX);
    for (int i = 0; i < w->hosts_n; i++) {
        struct host *h = &w->hosts[i];
        h->has_power = h->is_member = true;
        h->has_guard = i >= w->first_guard && i < w->first_guard + layout.guards;
        h->rate = 1000 + layout.drift * ((int)hosts_random(w, 3) - 1);
        h->clock_offset = hosts_random(w, 1000000);
        h->fence = HS_LEASE_FENCE_READY;
    }
    for (int i = 0; i < w->hosts_n; i++)
        hosts_start(w, i);
    hosts_push(w, CRON, 0, 0, 1);
}

void hosts_fini(struct hosts *w)
{
    for (int i = 0; i < w->hosts_n; i++) {
        hs_free(w->hosts[i].guard);
        hs_free(w->hosts[i].witness);
    }
    for (int i = 0; i < w->servers_n; i++)
        hs_free(w->servers[i].holder);
    hs_topo_destroy(w->views[0]);
    hs_topo_destroy(w->views[1]);
    hs_free(w->queue);
}
