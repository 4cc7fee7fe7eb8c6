/* run.c - one run from start to end: admit the target, start the peers, measure and clean up. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "bench.h"

enum { OTHER_FILES = 32 }; /* descriptors of the tool or the target that are not links */

static int refuse_files(const char *who, uint64_t allowed, uint64_t needed, uint32_t per_peer)
{
    return refuse("%s is limited to %llu file descriptors but needs %llu. Use at most --peers "
                  "%llu, use fewer --links, or raise the limit (ulimit -n; as root up to "
                  "fs.nr_open; systemd: LimitNOFILE)",
                  who, (unsigned long long)allowed, (unsigned long long)needed,
                  (unsigned long long)(allowed > OTHER_FILES ? allowed - OTHER_FILES : 0) /
                      per_peer);
}

static int check_files(const struct bench *b)
{
    const struct options *o = b->o;
    bool has_listeners = !address_is_ipv4_loopback(&b->target.address);
    uint64_t needed = (uint64_t)o->peers + o->links + o->clients + OTHER_FILES;
    uint64_t needed_here = needed + (has_listeners ? o->peers : 0) + o->threads;
    uint64_t ours = proc_raise_files(needed_here), its = proc_files_of(b->target.pid);

    if (ours < needed_here)
        return refuse_files("this tool", ours, needed_here, has_listeners ? 3 : 2);
    return its != 0 && its < needed ? refuse_files("the target", its, needed, 2) : 0;
}

/* Everything that can fail before the target is changed. */
static int prepare(struct bench *b)
{
    const struct options *o = b->o;

    if (!target_open(&b->target, o))
        return refuse("cannot connect to %s port %u: %s", o->host, o->port, b->target.error);
    if (target_is_fleet(&b->target))
        return refuse("the target is a fleet member, which only --mode fleet and join can measure");
    if (target_admit(&b->target) != 0 || check_files(b) != 0 ||
        endpoints_open(&b->endpoints, &b->target, o->peers) != 0)
        return 2;
    b->workers_n = o->threads + (o->mode == MODE_PUBLISH ? 1 : 0);
    b->formed = calloc(o->peers, sizeof(*b->formed));
    b->workers = calloc(b->workers_n, sizeof(*b->workers));
    b->suspected = calloc(o->peers, sizeof(*b->suspected));
    if (b->workers == NULL || b->formed == NULL || b->suspected == NULL ||
        !world_create(&b->world, o, &b->endpoints))
        return refuse("not enough memory for %u peers", o->peers);
    for (uint32_t i = 0; i < b->workers_n; i++)
        if (!worker_init(b, i))
            return refuse("cannot prepare the peers: %s", strerror(errno));
    return is_interrupted ? 2 : 0;
}

static int benchmark(struct bench *b, struct result *r, struct sample *samples)
{
    struct usage at_end = {0};

    target_describe(&b->target, r);
    r->is_from_info = b->target.pid == 0;
    r->is_bus_tls = b->target.is_bus_tls;
    for (uint32_t i = 0; i < b->workers_n; i++)
        if (!worker_start(&b->workers[i]))
            return refuse("cannot start a thread");
    if (measure_run(b, r, samples) != 0)
        return 2;
    outcome_check(b, r);
    r->target_known = target_usage(&b->target, &at_end);
    r->rss_kb = at_end.rss_kb;
    r->peak_kb = at_end.peak_kb;
    r->faults = faults_sum(b);
    r->is_complete = true;
    return r->faults > 0 ? 1 : 0;
}

static void print_faults(const struct bench *b)
{
    for (uint32_t i = 0; i < b->workers_n; i++) {
        for (uint32_t f = 0; f < FAULTS; f++) {
            uint64_t n = atomic_load(&b->workers[i].faults[f]);
            if (n > 0) {
                hs_make_printable(b->workers[i].fault_text[f]); /* it may quote the target */
                fprintf(stderr, "wrong reply (%s, %llu times): %s\n", fault_name((enum fault)f),
                        (unsigned long long)n, b->workers[i].fault_text[f]);
            }
        }
    }
}

static void stop_peers(struct bench *b)
{
    atomic_store(&b->phase, PHASE_STOP);
    if (b->o->progress)
        fprintf(stderr, "\r%*s\r", 60, "");
    if (b->workers != NULL) {
        for (uint32_t i = 0; i < b->workers_n; i++)
            worker_join(&b->workers[i]);
        for (uint32_t i = 0; i < b->workers_n; i++)
            worker_fini(&b->workers[i]);
        print_faults(b);
    }
    endpoints_close(&b->endpoints);
    free(b->workers);
    free((void *)b->formed);
    free((void *)b->suspected);
    world_destroy(&b->world);
}

int run(const struct options *o, struct result *r, struct sample *samples)
{
    struct bench b = {.o = o};

    *r = (struct result){0};
    bool is_claimed = prepare(&b) == 0 && target_claim(&b.target) == 0;
    int status = is_claimed ? benchmark(&b, r, samples) : 2;
    stop_peers(&b);
    if (is_claimed && !options_start_targets(o) && target_clean(&b.target) != 0 && status == 0)
        status = 2;
    target_close(&b.target);
    return status;
}
