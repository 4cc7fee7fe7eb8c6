/* join_fleet.c - the join thread of a fleet member.
 *
 * The core dials the seeds (src/gossip/core/fleet/join.c). This thread does what needs the
 * operating system: it resolves the names, and chooses this member's address. It asks a seed itself
 * only after the core has failed there, to tell the operator why.
 */
#include "join_int.h"

#include <string.h>

enum {
    LOOKUP_STEP_MS = 10, /* doubles while a look-up is under way */
    ISOLATED_STEP_MS = 250,
    MEMBER_STEP_MS = 5000, /* also bounds the time to notice that the address has left the host */
    ISOLATED_PAUSE_MS_MAX = 5000, /* between two look-ups of the names, or two diagnoses */
    MEMBER_PAUSE_MS = 20000,
    PEERS_MAX = 16, /* members whose routes are tried if no seed has a route */
};

struct fleet_join {
    struct hs_topo_seeds results;
    bool is_member, has_address;
    char ip[HS_IP_LEN];
    struct hs_seed peers[PEERS_MAX];
    uint32_t peers_n;

    const struct hs_seed *given; /* the core's seeds, or NULL */
    uint32_t given_n, lists_n;
    bool given_is_complete;
    uint32_t diagnosed_n; /* results.failures_n at the last diagnosis */
    int64_t lookup_at, diagnosis_at, pause_ms;
};

static void read_view(struct join *j, struct fleet_join *f)
{
    const struct hs_published *view = hs_snapshot_begin(j->d->snapshot, j->d->join_reader);
    const struct hs_topo *t = view->topo;
    if (t->life == HS_LIFE_MEMBER && !f->is_member)
        hs_log(HS_LOG_NOTICE, "join: joined the cluster '%s'.", j->d->conf.cluster_name);
    f->is_member = t->life == HS_LIFE_MEMBER;
    f->results = t->seeds;
    f->has_address = t->address_source != HS_ADDRESS_NONE && t->local_ip[0] != '\0';
    memcpy(f->ip, t->local_ip, HS_IP_LEN);
    for (f->peers_n = 0; f->peers_n < PEERS_MAX && f->peers_n + 1 < t->nodes_n; f->peers_n++)
        memcpy(f->peers[f->peers_n].ip, t->nodes[f->peers_n + 1].ip, HS_IP_LEN);
    hs_snapshot_end(j->d->snapshot, j->d->join_reader);
}

/* An address stays for as long as the host has it. Only loopback gives way to a network address. */
static void choose_address(struct join *j, struct fleet_join *f, const struct hs_seed *seeds)
{
    struct hs_cmd cmd = {.type = HS_CMD_ADDRESS};
    bool is_valid = f->has_address && hs_address_is_local(f->ip);
    if (is_valid && !hs_wire_ip_is_loopback(f->ip))
        return;
    cmd.source = daemon_choose_address(j->d, seeds, j->seeds_n, cmd.ip);
    if (f->ip[0] != '\0' && !is_valid && (cmd.ip[0] == '\0' || hs_wire_ip_is_loopback(cmd.ip)))
        cmd.source = daemon_choose_address(j->d, f->peers, f->peers_n, cmd.ip);
    if (is_valid ? cmd.ip[0] != '\0' && !hs_wire_ip_is_loopback(cmd.ip)
                 : f->has_address || cmd.ip[0] != '\0')
        join_order(j, &cmd);
}

/* The address goes first, because the first record has to contain it. */
static void update_core(struct join *j, struct fleet_join *f, bool is_complete)
{
    struct hs_seed seeds[HS_SEEDS_MAX] = {0};
    for (uint32_t i = 0; i < j->seeds_n; i++) {
        memcpy(seeds[i].ip, j->seeds[i].ip, HS_IP_LEN);
        seeds[i].port = j->seeds[i].port;
        seeds[i].cport = j->seeds[i].cport;
    }
    choose_address(j, f, seeds);
    if (f->given != NULL && f->given_n == j->seeds_n && f->given_is_complete == is_complete &&
        memcmp(f->given, seeds, j->seeds_n * sizeof(seeds[0])) == 0)
        return;
    /* The owner has taken every command but the last, so it has finished with the other list. */
    f->given = memcpy(j->d->seed_lists[f->lists_n++ % 2], seeds, j->seeds_n * sizeof(seeds[0]));
    f->given_n = j->seeds_n;
    f->given_is_complete = is_complete;
    memset(f->results.has_failed, 0, sizeof(f->results.has_failed));
    join_order(j, &(struct hs_cmd){.type = HS_CMD_SEEDS,
                                   .seeds = f->given,
                                   .seeds_n = f->given_n,
                                   .hard = is_complete});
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
    } else if (f->is_member || f->results.is_only_seed) {
        hs_commands_set_join_error(j->d->admin, "");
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
        if (now >= f.lookup_at + f.pause_ms) {
            join_names_look_up(j);
            f.lookup_at = now;
            f.pause_ms *= 2;
            step_ms = LOOKUP_STEP_MS / 2;
        }
        bool is_done = join_names_collect(j);
        was_complete = was_complete || is_done;
        update_core(j, &f, was_complete && j->reports.warning[0] == '\0');
        diagnose(j, &f);
        int step_ms_max =
            f.is_member || f.pause_ms >= ISOLATED_PAUSE_MS_MAX ? MEMBER_STEP_MS : ISOLATED_STEP_MS;
        step_ms = is_done || 2 * step_ms > step_ms_max ? step_ms_max : 2 * step_ms;
    }
}
