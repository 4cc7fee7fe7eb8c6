/* join_fleet.c - the join thread of a fleet member.
 *
 * The core dials the seeds (src/gossip/core/fleet/life/join.c). This thread does what needs the
 * operating system: it resolves the names, and chooses this member's address. It asks a seed itself
 * only after the core has failed there, to tell the operator why.
 */
#include "join_int.h"

#include <string.h>

enum {
    LOOKUP_STEP_MS = 10, /* doubles while a look-up is under way */
    ISOLATED_STEP_MS = 250,
    ISOLATED_PAUSE_MS_MAX = 5000, /* between two look-ups of the names, or two diagnoses */
    MEMBER_PAUSE_MS = 20000,
    /* New seeds found a list after 5 s, so the members must find them sooner, even while the old
     * seeds still run. A fleet of up to 40 members makes two look-ups per second in total. */
    SEARCH_PAUSE_MS_PER_MEMBER = 500,
};

struct fleet_join {
    struct hs_topo_seeds results;
    bool is_member;
    uint32_t alive_n; /* members, including this node */
    struct join_address address;

    const struct hs_seed *given; /* the core's seeds, or NULL */
    uint32_t given_n, lists_n;
    bool given_is_complete;
    uint32_t diagnosed_n; /* results.failures_n at the last diagnosis */
    int64_t lookup_at, search_at, diagnosis_at, address_at, pause_ms;
};

static bool is_alive(const struct hs_topo_node *n)
{
    return hs_topo_member_state(n) == HS_MEMBER_OK;
}

static bool has_names(const struct join *j)
{
    for (uint32_t i = 0; i < j->d->conf.join_n; i++)
        if (!hs_wire_ip_valid(j->d->conf.join[i].name))
            return true;
    return false;
}

/* A member that has lost its address may suspect all others, so any member's route may serve. */
static void read_members(const struct hs_topo *t, struct fleet_join *f)
{
    struct join_address *a = &f->address;
    f->alive_n = 1;
    a->peers_n = 0;
    for (uint32_t i = 1; i < t->nodes_n; i++) {
        f->alive_n += is_alive(&t->nodes[i]);
        if (a->peers_n < JOIN_PEERS_MAX && is_alive(&t->nodes[i]))
            memcpy(a->peers[a->peers_n++].ip, t->nodes[i].ip, HS_IP_LEN);
    }
    for (uint32_t i = 1; i < t->nodes_n && f->alive_n == 1 && a->peers_n < JOIN_PEERS_MAX; i++)
        memcpy(a->peers[a->peers_n++].ip, t->nodes[i].ip, HS_IP_LEN);
}

static void read_view(struct join *j, struct fleet_join *f)
{
    const struct hs_published *view = hs_snapshot_begin(j->d->snapshot, j->d->join_reader);
    const struct hs_topo *t = view->topo;
    if (t->life == HS_LIFE_MEMBER && !f->is_member)
        hs_log(HS_LOG_NOTICE, "join: joined the cluster '%s'.", j->d->conf.cluster_name);
    f->is_member = t->life == HS_LIFE_MEMBER;
    f->results = t->seeds;
    f->address.source = t->address_source;
    memcpy(f->address.ip, t->local_ip, HS_IP_LEN);
    read_members(t, f);
    hs_snapshot_end(j->d->snapshot, j->d->join_reader);
}

/* The address goes first, because the first record has to contain it. */
static void update_core(struct join *j, struct fleet_join *f, bool is_complete)
{
    struct join_address *a = &f->address;
    size_t size = j->seeds_n * sizeof(a->seeds[0]);
    int64_t now = hs_clock().mono.ms;
    for (uint32_t i = 0; i < j->seeds_n; i++) {
        memcpy(a->seeds[i].ip, j->seeds[i].ip, HS_IP_LEN);
        a->seeds[i].port = j->seeds[i].port;
        a->seeds[i].cport = j->seeds[i].cport;
        a->seeds[i].group = j->seeds[i].group;
    }
    a->has_new_seeds =
        f->given == NULL || f->given_n != j->seeds_n || memcmp(f->given, a->seeds, size) != 0;
    if (a->has_new_seeds || !f->is_member || now >= f->address_at)
        f->address_at = now + join_address_review(j, a);
    if (!a->has_new_seeds && f->given_is_complete == is_complete)
        return;
    /* The owner has taken every command but the last, so it has finished with the other list. */
    f->given = memcpy(j->d->seed_lists[f->lists_n++ % 2], a->seeds, size);
    f->given_n = j->seeds_n;
    f->given_is_complete = is_complete;
    memset(f->results.has_failed, 0, sizeof(f->results.has_failed));
    join_order(j, &(struct hs_cmd){.type = HS_CMD_SEEDS,
                                   .seeds.v = f->given,
                                   .seeds.n = f->given_n,
                                   .seeds.are_resolved = is_complete});
}

static bool has_failed_seed(const struct fleet_join *f)
{
    return memchr(f->results.has_failed, true, f->given_n) != NULL;
}

static bool should_search(struct join *j, struct fleet_join *f, int64_t now)
{
    if (!has_names(j) || now < f->search_at)
        return false;
    uint32_t pause_ms = f->alive_n * SEARCH_PAUSE_MS_PER_MEMBER;
    f->search_at = now + pause_ms / 2 + hs_prng_below(&j->prng, pause_ms);
    return true;
}

static int64_t longest_step_ms(const struct join *j, const struct fleet_join *f)
{
    if (!f->is_member && f->pause_ms < ISOLATED_PAUSE_MS_MAX)
        return ISOLATED_STEP_MS;
    bool searches = f->is_member && has_names(j);
    int64_t at = searches ? hs_min(f->address_at, f->search_at) : f->address_at;
    return hs_max(LOOKUP_STEP_MS, at - hs_clock().mono.ms);
}

/* The core cannot dial a seed whose bus port is unknown, so that seed is met from here. */
static void diagnose(struct join *j, struct fleet_join *f)
{
    bool is_needed = j->reports.warning[0] != '\0';
    for (uint32_t i = 0; i < j->seeds_n; i++) {
        struct seed *s = &j->seeds[i];
        bool is_asked = s->cport == 0
                            ? !f->is_member
                            : f->results.has_failed[i] && f->results.failures_n != f->diagnosed_n;
        s->is_dialled_by_core = s->cport != 0;
        s->verdict = is_asked ? JOIN_SILENT : JOIN_MEMBER;
        is_needed = is_needed || is_asked;
    }
    if (is_needed && hs_clock().mono.ms >= f->diagnosis_at) {
        f->diagnosed_n = f->results.failures_n;
        join_round(j);
        f->diagnosis_at = hs_clock().mono.ms + f->pause_ms;
    } else if (f->is_member || (f->results.is_only_seed && !has_failed_seed(f))) {
        hs_status_set_join_error(j->d->status, "");
    }
}

void join_fleet_run(struct join *j)
{
    struct fleet_join f = {.pause_ms = ISOLATED_STEP_MS / 2};
    bool was_complete = false;
    for (int step_ms = 0; !join_is_stopped(j); hs_wake_wait(&j->d->join_wake, step_ms)) {
        int64_t now = hs_clock().mono.ms;
        read_view(j, &f);
        int64_t pause_ms_max = f.is_member ? MEMBER_PAUSE_MS : ISOLATED_PAUSE_MS_MAX;
        f.pause_ms = f.pause_ms < pause_ms_max ? f.pause_ms : pause_ms_max;
        bool is_due = now >= f.lookup_at + f.pause_ms;
        if (is_due) {
            f.lookup_at = now;
            f.pause_ms *= 2;
        }
        if (is_due || (f.is_member && should_search(j, &f, now))) {
            join_names_look_up(j);
            step_ms = LOOKUP_STEP_MS / 2;
        }
        bool is_done = join_names_collect(j);
        was_complete = was_complete || is_done;
        update_core(j, &f, was_complete && j->reports.warning[0] == '\0');
        diagnose(j, &f);
        int step_ms_max = (int)longest_step_ms(j, &f);
        step_ms = is_done || 2 * step_ms > step_ms_max ? step_ms_max : 2 * step_ms;
    }
}
