/* proofs.h - the proofs that a promotion needs. proofs.c lists them.
 */
#ifndef HEARSAY_GUARD_PROOFS_H
#define HEARSAY_GUARD_PROOFS_H

#include "guard_int.h"

struct promotion {
    const struct hs_guard *g;
    const struct node *master, *replica;
    bool is_forecast;  /* the master is assumed to be gone */
    bool is_host_lost; /* a forecast for the loss of its host, instead of a crash */
};

enum { GUARD_MIGRATION_MS = 5000 }; /* a resharding opens its next slot within this time */

/* The master's last listing may then be outdated. */
static inline bool is_resharding(const struct node *master)
{
    int64_t moved_at = master->master.migrating_at;
    return moved_at != NEVER && master->report.listing_at - moved_at < GUARD_MIGRATION_MS;
}

static inline bool has_exited(const struct promotion *p)
{
    const struct node *m = p->master;
    HS_ASSERT(p->is_forecast || is_suspect(m));
    return p->is_forecast ? !p->is_host_lost
                          : m->master.is_idle_closed || m->suspect.state == SUSPECT_EXITED;
}

/* Whether the master may yet return with its data. An empty master has returned already. If another
 * node has the master's address, the replicas are about to copy that node. */
static inline bool guard_may_have_data(const struct promotion *p)
{
    const struct node *m = p->master;
    return !is_restarted(m) && !m->suspect.is_displaced &&
           !(m->report.info.health.is_volatile && has_exited(p));
}

/* HS_GUARD_FREE if the replica may be promoted now, or else the reason. */
enum hs_guard_hold guard_prove(const struct promotion *p);

/* proofs.c says what each check establishes. */
enum hs_guard_hold guard_prove_fence(const struct promotion *p);
enum hs_guard_hold guard_prove_data(const struct promotion *p);
enum hs_guard_hold guard_prove_same_data(const struct promotion *p);
enum hs_guard_hold guard_prove_known_replicas(const struct promotion *p);
enum hs_guard_hold guard_prove_known_roles(const struct promotion *p);
enum hs_guard_hold guard_prove_best_copy(const struct promotion *p);
enum hs_guard_hold guard_prove_eligible(const struct promotion *p);
enum hs_guard_hold guard_prove_service(const struct promotion *p);
enum hs_guard_hold guard_prove_disk(const struct promotion *p);
enum hs_guard_hold guard_prove_election(const struct promotion *p);
enum hs_guard_hold guard_prove_votes(const struct promotion *p);
enum hs_guard_hold guard_prove_no_migration(const struct promotion *p);
enum hs_guard_hold guard_prove_identical(const struct promotion *p);
enum hs_guard_hold guard_prove_voter_disks(const struct promotion *p);

/* Whether the master has restarted and lost more data than the promotion would cost. */
bool guard_is_rescue(const struct promotion *p);
/* The first difference that has no reason of its own, or NULL. */
const char *guard_difference(const struct promotion *p);
/* The same, among the differences that put data at risk. */
const char *guard_data_difference(const struct promotion *p);
/* Higher for a copy that has more of the master's writes. */
int64_t guard_copy_rank(const struct node *master, const struct node *replica);
static inline bool saves_epoch(const struct node *replica)
{
    const struct hs_guard_health *h = &replica->report.info.health;
    return !h->has_disk_error || h->disk == HS_GUARD_DISK_WORKS;
}
/* Whether the replica's offset shows everything that it has ever confirmed. */
bool guard_has_true_offset(const struct node *master, const struct node *replica);

/* ---- the parts that also apply to a switchover ---- */

/* The replica answers, and holds a complete and recent copy. */
enum hs_guard_hold guard_prove_copy(const struct promotion *p);
/* As a master, the replica would keep its keys within its maxmemory. */
bool guard_has_memory(const struct promotion *p);
bool guard_admits_clients(const struct promotion *p);
/* No key would expire early on the replica, apart from the time that a wait covers. */
bool guard_keeps_time(const struct promotion *p);
/* A candidate exits if it cannot save its epoch, whatever stop-writes-on-bgsave-error says. */
static inline bool takes_writes(const struct node *replica)
{
    const struct hs_guard_health *h = &replica->report.info.health;
    return !h->refuses_writes && !h->has_disk_error;
}
/* The replica would stand for election, and a majority of the masters knows it in its role. */
enum hs_guard_hold guard_prove_standing(const struct promotion *p);

#endif
