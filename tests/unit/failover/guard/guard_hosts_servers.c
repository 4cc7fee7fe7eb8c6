/* guard_hosts_servers.c - the servers of the simulated hosts, and the invariant.
 *
 * Each rule takes the slowest case that real servers allow, so that the fence has to do the most.
 */
#include "guard_hosts_int.h"

#include <stdio.h>

enum {
    CRON_MS = 100,
    ORDER_MS = 5000, /* a replica gives up CLUSTER FAILOVER FORCE after this time */
    TRY_MS = 300,
    COPY_RATE = 10, /* a master takes one write per ms, and a replica reads ten */
};

static bool talk(const struct hosts *w, const struct redis *a, const struct redis *b)
{
    return a->up && b->up && hosts_reach(w, a->host, b->host);
}

static bool reaches_most_masters(const struct hosts *w, const struct redis *s)
{
    int n = s->is_master;
    for (int i = 0; i < HOSTS_SHARDS; i++)
        n += i != s->shard && talk(w, s, &w->servers[w->owners[i]]);
    return n > HOSTS_SHARDS / 2;
}

bool hosts_is_cut_off(const struct hosts *w, int host)
{
    int n = 0;
    for (int i = 0; i < HOSTS_SHARDS; i++)
        n += w->servers[w->owners[i]].up && hosts_reach(w, host, w->servers[w->owners[i]].host);
    return n <= HOSTS_SHARDS / 2;
}

/* The servers' own protection: half a node timeout until the next PING, and one for its PONG. */
bool hosts_takes_writes(const struct hosts *w, int server)
{
    const struct redis *s = &w->servers[server];
    return s->up && s->is_master && hosts_is_open(w, server) &&
           (s->is_frozen ||
            w->now - s->majority_at <= hosts_true_ms(w, s->host, HOSTS_TIMEOUT_MS * 3 / 2));
}

void hosts_check(struct hosts *w)
{
    for (int i = 0; i < w->servers_n; i++)
        if (w->servers[i].is_deposed && hosts_takes_writes(w, i))
            hosts_breach(w, "two masters are open to clients", i);
}

static bool is_linked(const struct hosts *w, const struct redis *replica)
{
    const struct redis *m = &w->servers[w->owners[replica->shard]];
    return m->up || !hosts_reach(w, m->host, replica->host) || w->now < m->closes_at ||
           replica->offset < m->offset;
}

void hosts_advance(struct hosts *w, int64_t to)
{
    int64_t ms = to - w->now;
    w->now = to;
    for (int i = 0; i < w->servers_n && ms > 0; i++) {
        struct redis *s = &w->servers[i];
        const struct redis *m = &w->servers[w->owners[s->shard]];
        if (s == m) {
            s->offset += hosts_takes_writes(w, i) && w->now >= s->busy_until ? ms : 0;
            s->closed_ms += s->up && !hosts_is_open(w, i) ? ms : 0;
        } else if (s->up && !s->is_master && hosts_reach(w, s->host, m->host)) {
            s->heard_at = m->up ? w->now : s->heard_at;
            s->offset =
                s->offset + COPY_RATE * ms < m->offset ? s->offset + COPY_RATE * ms : m->offset;
        }
    }
}

/* A replaced master learns of it in its next exchange with the other masters. */
void hosts_cron(struct hosts *w)
{
    for (int i = 0; i < w->servers_n; i++) {
        struct redis *s = &w->servers[i];
        bool is_replaced = s->is_master && w->owners[s->shard] != i;
        bool gossips = w->now >= s->gossip_at && reaches_most_masters(w, s);
        if (gossips) {
            s->gossip_at = w->now + HOSTS_TIMEOUT_MS / 2;
            s->majority_at = w->now;
        }
        if (is_replaced && !s->is_bus_cut &&
            (gossips || talk(w, s, &w->servers[w->owners[s->shard]]))) {
            hosts_trace(w, "server %d: becomes a replica", i);
            s->is_master = s->is_deposed = false;
        }
    }
    hosts_push(w, CRON, 0, 0, CRON_MS);
}

static void promote(struct hosts *w, int replica)
{
    struct redis *r = &w->servers[replica];
    hosts_trace(w, "server %d: is promoted", replica);
    for (int i = r->shard; i < w->servers_n; i += HOSTS_SHARDS)
        w->servers[i].order_until = 0; /* the voters refuse a second candidate */
    w->owners[r->shard] = replica;
    r->is_master = true;
    r->majority_at = w->now;
}

void hosts_switch(struct hosts *w, int replica)
{
    struct redis *r = &w->servers[replica], *m = &w->servers[w->owners[r->shard]];
    if (r->is_master || !talk(w, r, m) || !reaches_most_masters(w, r))
        return;
    m->is_master = false;
    r->offset = m->offset;
    promote(w, replica);
}

void hosts_election(struct hosts *w, int replica)
{
    struct redis *r = &w->servers[replica], *m = &w->servers[w->owners[r->shard]];
    if (w->now != r->wins_at || w->now >= r->order_until || r->is_master ||
        !reaches_most_masters(w, r))
        return;
    m->is_deposed = true;
    w->failovers++;
    w->promoted_at = w->now;
    w->lost_writes = m->offset - r->offset;
    promote(w, replica);
}

static bool take_order(struct hosts *w, int server)
{
    struct redis *s = &w->servers[server];
    if (s->is_master || s->refuses_orders)
        return false;
    hosts_trace(w, "server %d: gets an order", server);
    w->orders++;
    s->order_until = w->now + hosts_true_ms(w, s->host, ORDER_MS);
    s->wins_at = w->now + 1 + hosts_random(w, (uint32_t)w->election_ms);
    hosts_push(w, ELECTION, s->host, server, s->wins_at - w->now);
    return true;
}

static struct hs_guard_info info_of(const struct hosts *w, const struct redis *s,
                                    bool with_settings)
{
    int owner = w->owners[s->shard];
    bool link_up = !s->is_master && is_linked(w, s);
    struct hs_guard_info info = {
        .is_replica = !s->is_master,
        .link_up = link_up,
        .was_synced = true,
        .offset = s->offset,
        .heard_s = (w->now - s->heard_at) / 1000,
        .up_s = (w->now - s->started_at) / 1000,
        .run = s->run,
        .history = 1 + (uint64_t)s->shard,
        .down_s = link_up || s->is_master ? -1 : 0,
        .keys = 1000,
        .changes = 1000,
        .downs = -1,
        .has_settings = with_settings,
        .has_listing = with_settings && s->is_migrating,
        .listing = {.open_slots = 1, .is_exporting = true},
        .confirming_n = s->outside_n,
        .master_port = (uint16_t)(s->is_master ? 0 : 7000 + owner),
    };
    for (const struct redis *r = w->servers; r < w->servers + w->servers_n && s->is_master; r++)
        info.confirming_n +=
            r->shard == s->shard && !r->is_master && r->up && w->now - r->heard_at < 3000;
    info.attached_n = info.confirming_n;
    snprintf(info.master_ip, sizeof(info.master_ip), "10.0.0.%d", w->servers[owner].host);
    return info;
}

static void try_ports(struct hosts *w, int host, int server)
{
    const struct redis *s = &w->servers[server];
    struct hs_guard_event e = {.type = HS_GUARD_EV_TRIED, .tried = HS_GUARD_UNANSWERED};
    int64_t *until = &w->hosts[host].trying_until[server];
    if (w->now < *until)
        return;
    if (hosts_reach(w, host, s->host))
        e.tried = s->up || w->now < s->closes_at ? HS_GUARD_ACCEPTED : HS_GUARD_REFUSED;
    *until = w->now + (e.tried == HS_GUARD_UNANSWERED ? TRY_MS : hosts_delay(w));
    for (int port = 0; port < 2; port++, e.bus = true) {
        struct item *it = hosts_push(w, TOLD, host, server, *until - w->now);
        it->event = e;
        if (!e.bus && e.tried == HS_GUARD_ACCEPTED && !hosts_is_open(w, server))
            it->event.tried = HS_GUARD_REFUSED;
    }
}

/* An order takes effect even if its guard has died since, or cannot hear the reply. */
void hosts_command(struct hosts *w, const struct item *it)
{
    const struct redis *s = &w->servers[it->peer];
    enum hs_guard_action_type type = it->action.type;
    if (type == HS_GUARD_ACT_TRY) {
        try_ports(w, it->host, it->peer);
        return;
    }
    if (!s->up || w->cut[it->host][s->host] || w->now < s->busy_until)
        return;
    if (type == HS_GUARD_ACT_SWITCH) {
        hosts_switch(w, it->peer);
        return;
    }
    bool ok = type == HS_GUARD_ACT_ORDER && take_order(w, it->peer);
    if (w->cut[s->host][it->host] || it->life != w->hosts[it->host].life)
        return;
    if (type == HS_GUARD_ACT_ORDER)
        hosts_tell(w, it->host, it->peer, HS_GUARD_EV_ORDERED)->event.ok = ok;
    else if (type == HS_GUARD_ACT_PING)
        hosts_tell(w, it->host, it->peer, HS_GUARD_EV_ALIVE);
    else
        hosts_tell(w, it->host, it->peer, HS_GUARD_EV_INFO)->info =
            info_of(w, s, it->action.with_settings);
}

void hosts_sockets_close(struct hosts *w, int server)
{
    for (int i = 0; i < w->hosts_n; i++) {
        bool *is_connected = &w->hosts[i].is_connected[server];
        if (!*is_connected || w->cut[w->servers[server].host][i] ||
            w->servers[server].closes_at == 0)
            continue;
        *is_connected = false;
        hosts_tell(w, i, server, HS_GUARD_EV_ENDED)->event.ok = true;
        hosts_tell(w, i, server, HS_GUARD_EV_LOST);
    }
}

void hosts_kill_server(struct hosts *w, int server, int64_t teardown_ms)
{
    struct redis *s = &w->servers[server];
    if (!s->up)
        return;
    hosts_trace(w, "server %d: is killed", server);
    s->up = false;
    s->closes_at = w->now + teardown_ms;
    hosts_push(w, SOCKETS_CLOSE, s->host, server, teardown_ms);
    hosts_wake(w, s->host, hosts_clock(w, s->host));
}

/* A restart during an election is outside the lease's guarantee, and a reboot also removes the
 * fence. A restarted server therefore takes no writes until such an election is over. */
void hosts_start_server(struct hosts *w, int server)
{
    struct redis *s = &w->servers[server];
    if (s->up || !w->hosts[s->host].has_power || w->now <= s->closes_at)
        return;
    hosts_trace(w, "server %d: starts", server);
    s->up = true;
    s->run++;
    s->started_at = w->now;
    s->gossip_at = w->now + 2 * ORDER_MS;
    s->majority_at = s->order_until = 0;
}
