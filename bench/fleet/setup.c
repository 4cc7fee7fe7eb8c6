/* setup.c - a run against a fleet member from start to end: admit it, measure, and clean up. */
#include "fleet.h"

#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum {
    /* Members that are down keep their places until they are reaped. With these places in reserve,
     * 16,000 members still fit into the largest table. */
    SPARE_PLACES = 96,
    CROWD_PART = 64, /* the target reaps early once less than this part of its table is free */
    CROWD_PLACES = 4,
    REAP_TIMEOUTS = 2, /* short, so that a run includes the cost of reaping */
    REAP_MS_MIN = 2000,
    BEAT_PART = 3,
    BEAT_MS_MAX = 1500,
    STREAMS_PER_NODE = 3, /* the size of the target's table of streams */
    /* With --tune, each member departs and joins at most once in this time. A small fleet would
     * otherwise replace the target's neighbours every few seconds, as no real fleet does. */
    ROLLOUT_MS = 600000,
    OTHER_FILES = 64,
    FILES_PER_JOINER = 3,
};

static int count_places(struct fleet *f)
{
    uint32_t nodes_max = target_setting(&f->target, "cluster-nodes-max");
    uint32_t wanted = f->o->peers + (f->o->mode == MODE_FLEET ? SPARE_PLACES : 0);
    uint32_t reserve = nodes_max / CROWD_PART + CROWD_PLACES;

    if (f->o->peers + reserve > nodes_max) {
        return refuse("the target's cluster-nodes-max of %u is too small for %u members. Start it "
                      "with --cluster-nodes-max 16384.",
                      nodes_max, f->o->peers);
    }
    if (f->o->mode == MODE_FLEET &&
        f->o->publishers + f->o->idle_streams > STREAMS_PER_NODE * nodes_max) {
        return refuse("the target's cluster-nodes-max of %u is too small for %u idle streams. "
                      "Start it with --cluster-nodes-max 16384.",
                      nodes_max, f->o->idle_streams);
    }
    f->roster.places_n = wanted + reserve <= nodes_max ? wanted : nodes_max - reserve;
    return 0;
}

static bool create_members(struct fleet *f)
{
    struct roster *r = &f->roster;
    uint32_t timeout_ms = target_setting(&f->target, "cluster-node-timeout");
    uint32_t restart_ms = target_setting(&f->target, "cluster-restart-timeout");
    uint32_t beat_ms = timeout_ms / BEAT_PART < BEAT_MS_MAX ? timeout_ms / BEAT_PART : BEAT_MS_MAX;

    f->result->fleet.node_timeout_ms = timeout_ms;
    f->beat_gap_ns = (beat_ms > SAMPLE_MS ? beat_ms : SAMPLE_MS) * NS_PER_MS;
    hs_prng_seed(&f->prng, f->o->seed + 2);
    r->services_each = f->o->services;
    r->service_size = f->o->service_size;
    r->zones_n = f->o->zones;
    r->host_services_n = f->o->host_services;
    r->instance_tags_n = f->o->instance_tags;
    r->cluster_name = f->target.cluster_name;
    r->reap_after_ms =
        REAP_TIMEOUTS * timeout_ms > REAP_MS_MIN ? REAP_TIMEOUTS * timeout_ms : REAP_MS_MIN;
    r->first_version = 2 * (uint64_t)hs_clock().wall.ms;
    if (f->target.keyring != NULL)
        r->keys = hs_keyring_ids(f->target.keyring);
    f->schedule = (struct schedule){
        .roster = r,
        .peers_n = f->o->peers,
        .rate = f->o->mode == MODE_FLEET ? f->o->churn : 0,
        .loses_no_hosts = f->o->loses_no_hosts,
        .turnover_gap_ns = f->o->tune != NULL ? ROLLOUT_MS * NS_PER_MS / 2 / f->o->peers : 0,
        .crash_verdict_ns =
            (restart_ms > 0 && restart_ms < timeout_ms ? restart_ms : timeout_ms) * NS_PER_MS,
        .loss_verdict_ns = timeout_ms * NS_PER_MS};
    if (!roster_init(r, f->o->seed))
        return false;
    for (uint32_t place = 0; place < r->places_n; place++) {
        union address a = endpoint_address(&f->endpoints, place);
        address_ip(&a, r->members[place].ip);
        r->members[place].bus_port = endpoint_port(&f->endpoints, place);
    }
    return schedule_init(&f->schedule, f->o->seed) && judge_init(&f->judge, r);
}

/* Everything that can fail before the target is changed. */
static int prepare(struct fleet *f)
{
    const struct options *o = f->o;
    struct target *t = &f->target;

    if (!target_open(t, o))
        return refuse("cannot connect to %s port %u: %s", o->host, o->port, t->error);
    if (!target_is_fleet(t) && t->error[0] == '\0')
        return refuse("fleet mode needs a hearsayd that was started with --fleet NAME");
    if (o->mode == MODE_JOIN && o->links == 0)
        return refuse("joining a fleet needs --links 1 or more");
    if (o->ramp == RAMP_QUERIES && target_setting(t, "dns-port") == 0)
        return refuse("--ramp queries needs a target that was started with --dns-port PORT");
    if (target_admit(t) != 0 || count_places(f) != 0)
        return 2;
    uint32_t clients_n =
        o->mode == MODE_JOIN ? FILES_PER_JOINER * o->links : o->watchers + o->subscribers;
    uint64_t files =
        OTHER_FILES + clients_n + (address_is_ipv4_loopback(&t->address) ? 0 : f->roster.places_n);
    if (proc_raise_files(files) < files)
        return refuse("this tool needs %llu file descriptors. Raise the limit (ulimit -n), or use "
                      "fewer --peers or --links.",
                      (unsigned long long)files);
    if (endpoints_open(&f->endpoints, t, f->roster.places_n) != 0)
        return 2;
    f->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    bool is_ready = f->epoll_fd >= 0 && create_members(f);
    for (uint32_t i = 0; is_ready && i < f->endpoints.listeners_n; i++) {
        struct listener *l = &f->endpoints.listeners[i];
        struct epoll_event e = {.events = EPOLLIN, .data.ptr = l};
        is_ready = epoll_ctl(f->epoll_fd, EPOLL_CTL_ADD, l->fd, &e) == 0;
    }
    return is_ready ? queries_open(f) : refuse("not enough memory for %u members", o->peers);
}

static void stop_members(struct fleet *f)
{
    if (f->o->progress)
        fprintf(stderr, "\r%*s\r", 60, "");
    pulse_stop(&f->pulse);
    for (struct link *l = LIST_FIRST(&f->links); l != NULL; l = LIST_NEXT(l, all))
        link_close(f, l);
    links_flush(f);
    audience_close(f);
    tree_close(f);
    endpoints_close(&f->endpoints);
    queries_close(f);
    watchers_close(f);
    if (f->epoll_fd >= 0)
        close(f->epoll_fd);
    judge_fini(&f->judge);
    schedule_fini(&f->schedule);
    roster_fini(&f->roster);
}

static int benchmark(struct fleet *f, struct joiner *joiners, struct sample *samples)
{
    struct result *r = f->result;

    target_describe(&f->target, r);
    f->roster.target_id = f->target.self.id;
    f->now_ns = f->awake_ns = f->progress_ns = mono_ns();
    r->is_from_info = f->target.pid == 0;
    r->is_bus_tls = f->target.is_bus_tls || f->target.keyring != NULL;
    if (phases_run(f, joiners, samples) != 0)
        return 2;
    r->faults = f->faults;
    r->is_complete = true;
    return r->faults > 0 || result_lacks_answers(r) || r->counts[N_OVERDUE] > 0 ||
                   result_misses_deadline(f->o, r)
               ? 1
               : 0;
}

int fleet_run(const struct options *o, struct result *r, struct sample *samples)
{
    struct fleet *f = calloc(1, sizeof(*f));
    struct joiner *joiners = calloc(o->peers, sizeof(*joiners));
    int status = 2;

    *r = (struct result){.is_fleet = true};
    if (f == NULL || joiners == NULL) {
        status = refuse("not enough memory");
        goto out;
    }
    f->o = o;
    f->result = r;
    f->load = (struct load){o->churn, o->queries, o->rate};
    f->epoll_fd = f->dns_fd = -1;
    f->flush_ns = INT64_MAX;
    bool is_claimed = prepare(f) == 0 && target_claim(&f->target) == 0;
    if (is_claimed)
        status = benchmark(f, o->mode == MODE_JOIN ? joiners : NULL, samples);
    stop_members(f);
    if (is_claimed && !options_start_targets(o) && target_clean(&f->target) != 0 && status == 0)
        status = 2;
    target_close(&f->target);
out:
    free(joiners);
    free(f);
    return status;
}
