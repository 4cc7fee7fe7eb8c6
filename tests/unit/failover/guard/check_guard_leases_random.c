/* check_guard_leases_random.c - random faults on hosts with leases.
 *
 * Safety is checked after every event. Liveness is checked after the faults have been repaired.
 * LEASE_SEED and LEASE_RUNS select other scenarios, and GUARD_TRACE=1 logs them.
 */
/* test: group=compute jobs=rest,asan-nightly */
#include "guard_hosts.h"
#include "hs_test.h"

#include <stdio.h>

enum { RUNS = 40, FAULTS = 40, CHAOS_MS = 3000, SETTLE_MS = 40000 };

static struct hosts w;
static int64_t switched_at;

static int any(int n)
{
    return (int)hosts_random(&w, (uint32_t)n);
}

/* Half of the faults hit the first shard, so that they combine. */
static int any_server(void)
{
    return any(2) == 0 ? HOSTS_SHARDS * any(w.servers_n / HOSTS_SHARDS) : any(w.servers_n);
}

static int master_host(void)
{
    return w.servers[w.owners[any(4) == 0 ? any(HOSTS_SHARDS) : 0]].host;
}

static int any_host(void)
{
    return any(2) == 0 ? w.servers[any_server()].host : any(w.hosts_n);
}

/* The interesting durations are near the lease, the election's end, and the fence's end. */
static int any_ms(void)
{
    static const int scales[] = {20, 100, 200, 700, 700, 700, 2000, 7000};
    return any(60) == 0 ? HOSTS_REOPEN_MS + any(2000) : any(scales[any(8)]);
}

static void cut_some(bool (*links)[HOSTS_MAX], int host)
{
    int directions = 1 + any(3), share = 1 + any(4);
    for (int i = 0; i < w.hosts_n; i++) {
        bool is_cut = i != host && any(4) < share;
        links[host][i] = is_cut && (directions & 1) != 0;
        links[i][host] = is_cut && (directions & 2) != 0;
    }
}

static void restart(int host)
{
    hosts_kill(&w, host);
    for (int i = 0; i < w.servers_n; i++)
        w.servers[i].has_saved &= w.servers[i].host != host || any(8) != 0;
    hosts_start(&w, host);
}

static void repair(void)
{
    hosts_heal(&w);
    for (int i = 0; i < w.hosts_n; i++) {
        w.hosts[i].fence = HS_LEASE_FENCE_READY;
        w.hosts[i].is_member = true;
        if (!w.hosts[i].has_power)
            hosts_power(&w, i, true);
        hosts_start(&w, i);
    }
    for (int i = 0; i < w.servers_n; i++) {
        w.servers[i].refuses_orders = false;
        hosts_start_server(&w, i);
    }
}

/* The safety argument assumes that the agent runs for one lease after a flush. */
static void flush(int server)
{
    const struct host *h = &w.hosts[w.servers[server].host];
    if (h->trap_ms > 0 || h->stops_at != 0)
        return;
    hosts_reload(&w, server, (struct port){0});
    hosts_run(&w, HOSTS_LEASE_MS * 11 / 10);
}

/* The master regains some grantors around the time of an order, and still cannot gossip. */
static void race(int host)
{
    int orders = w.orders, restarts = any(3);
    hosts_isolate(&w, host, true);
    for (int ms = 350 + any(700); ms > 0 && w.orders == orders; ms--)
        hosts_run(&w, 1);
    for (int i = 0; i < w.hosts_n; i++)
        if (i != host && any(2) < restarts)
            restart(i);
    if (any(4) == 0)
        hosts_stop(&w, host);
    for (int i = 0; i < w.servers_n; i++)
        if (w.servers[i].host == host && any(4) == 0)
            flush(i);
    hosts_run(&w, any(2) * any(3000));
    for (int i = 0; i < w.hosts_n; i++)
        if (any(2) == 0)
            w.cut[host][i] = w.cut[i][host] = false;
}

/* The failover is held up for part of the fence's time, and the partition begins only then. */
static void delay_failover(int shard)
{
    int host = w.servers[w.owners[shard]].host, ms = any(HOSTS_REOPEN_MS);
    hosts_kill(&w, host);
    for (int i = shard; i < w.servers_n; i += HOSTS_SHARDS)
        w.servers[i].busy_until = w.now + ms;
    hosts_run(&w, ms);
    hosts_isolate(&w, host, true);
    hosts_run(&w, HOSTS_REOPEN_MS - ms);
}

static void network_fault(void)
{
    int dice = any(10);
    if (any(40) == 0)
        delay_failover(any(HOSTS_SHARDS));
    else if (dice < 3)
        race(master_host());
    else if (dice < 4)
        hosts_isolate(&w, any_host(), true);
    else if (dice < 6)
        cut_some(w.cut, any(2) == 0 ? master_host() : any_host());
    else if (dice < 9)
        cut_some(w.muted, any(2) == 0 ? master_host() : any_host());
    else
        hosts_heal(&w);
}

static void process_fault(int host)
{
    struct host *h = &w.hosts[host];
    int dice = any(10);
    if (dice < 2)
        h->stalled_until = w.now + any_ms();
    else if (dice < 4)
        h->trap_ms = 1 + any_ms();
    else if (dice < 6)
        restart(host);
    else if (dice < 7)
        hosts_kill(&w, host);
    else if (dice < 8)
        hosts_stop(&w, host);
    else if (dice < 9)
        h->fence = HS_LEASE_FENCE_BROKEN;
    else
        hosts_power(&w, host, false);
}

/* An operator removes only a guard that is gone, and does not switch a shard back at once. */
static void other_fault(void)
{
    int dice = any(8), host = w.first_guard + any(3);
    struct host *guard = &w.hosts[host];
    if (dice == 0) {
        hosts_kill_server(&w, any_server(), 1 + any(1500));
    } else if (dice == 1 && w.now - switched_at > 10000 && w.now - w.promoted_at > 10000) {
        switched_at = w.now;
        hosts_switch(&w, any_server());
    } else if (dice == 2 && guard->up && w.now >= guard->stalled_until) {
        hosts_pause(&w, host, any(3000));
    } else if (dice == 3) {
        w.servers[any_server()].refuses_orders = true;
    } else if (dice == 4) {
        hosts_kill(&w, host);
        guard->is_member = false;
    } else if (dice >= 6) {
        flush(any_server());
    } else {
        w.servers[any_server()].busy_until = w.now + any(3000);
    }
}

static void play(uint64_t seed)
{
    hosts_init(&w, seed,
               (struct hosts_layout){.replicas = 1 + (int)(seed % 2),
                                     .guards = 3 + (int)(seed % 3),
                                     .guards_share_hosts = seed % 5 == 0,
                                     .drift = 24});
    switched_at = 0;
    hosts_run(&w, 4000);
    for (int i = 0; i < FAULTS; i++) {
        if (i % 5 == 0) {
            repair();
            hosts_run(&w, CHAOS_MS);
            w.jitter_ms = any(2) * any(40);
            w.loss = any(2) * any(200);
            w.late = any(2) * any(200);
            w.late_ms = any(3000);
            w.disk_ms = 1 + any(2) * any(400);
            w.election_ms = any(2) == 0 ? 1 + any(30) : 8000;
        }
        int dice = any(10);
        if (dice < 5)
            network_fault();
        else if (dice < 9)
            process_fault(any(3) == 0 ? master_host() : any_host());
        else
            other_fault();
        hosts_run(&w, any_ms());
    }
}

/* Failovers can move two of the three masters to one host. */
static bool is_settled(int master)
{
    enum hs_lease_cover cover = hosts_cover(&w, w.first_guard, master).cover;
    return hosts_is_open(&w, master) &&
           (cover == HS_LEASE_COVER_LEASED || cover == HS_LEASE_COVER_SHARED_HOST);
}

static void settle(uint64_t seed)
{
    w.jitter_ms = w.loss = w.late = 0;
    w.election_ms = 30;
    for (int i = 0; i < w.hosts_n; i++)
        w.hosts[i].trap_ms = 0;
    for (int ms = 0; ms < SETTLE_MS + HOSTS_REOPEN_MS; ms += 2000) {
        int leased = 0;
        repair();
        hosts_run(&w, 2000);
        for (int i = 0; i < HOSTS_SHARDS && w.hosts[w.first_guard].up; i++)
            leased += is_settled(w.owners[i]);
        if (leased == HOSTS_SHARDS)
            return;
    }
    ck_abort_msg("seed %llu: a master stays closed or without a lease", (unsigned long long)seed);
}

/* With a fast disk and network, only the grantors' margin separates an order from an open port. */
static void race_the_clocks(void)
{
    w.disk_ms = 1;
    hosts_run(&w,
              INT64_C(2) * HOSTS_TIMEOUT_MS); /* the guards leave a shard alone after a failover */
    hosts_isolate(&w, master_host(), true);
    hosts_run(&w, INT64_C(2) * HOSTS_LEASE_MS);
}

static uint64_t setting(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    return text != NULL ? strtoull(text, NULL, 10) : otherwise;
}

TEST(two_masters_are_never_open_and_every_master_is_leased_again, .tags = "random")
{
    uint64_t first = setting("LEASE_SEED", 1), runs = setting("LEASE_RUNS", RUNS);
    uint64_t orders = 0, failovers = 0;
    for (uint64_t seed = first; seed < first + runs; seed++) {
        play(seed);
        settle(seed);
        orders += (uint64_t)w.orders;
        failovers += (uint64_t)w.failovers;
        race_the_clocks();
        ck_assert_msg(w.broken[0] == '\0', "seed %llu is unsafe: %s", (unsigned long long)seed,
                      w.broken);
        hosts_fini(&w);
    }
    printf("%llu scenarios, %llu orders, %llu failovers\n", (unsigned long long)runs,
           (unsigned long long)orders, (unsigned long long)failovers);
    fflush(stdout);
    ck_assert_uint_ge(failovers, runs / 10); /* otherwise the faults hide the protocol */
}
