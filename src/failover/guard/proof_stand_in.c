/* proof_stand_in.c - the proof that a replica can do its master's work.
 *
 * Many limits do not apply to a replica, so they show only after the promotion. The replica is
 * compared with the last report of its master.
 */
#include "proofs.h"

enum {
    HEADROOM_SHARE = 10,    /* a master needs up to a tenth of its maxmemory for its clients */
    SHARED_FORMAT_MAX = 11, /* later RDB formats of Redis and Valkey are not compatible */
};

/* Whether the replica would keep its keys for as long as its master would when the data grows. */
static bool has_same_room(const struct hs_guard_health *m, const struct hs_guard_health *r)
{
    return r->memory_max == 0 ||
           (m->memory_max != 0 && r->memory_max >= m->memory_max && r->policy == m->policy);
}

/* Near its limit, the replica must behave as its master did. */
bool guard_has_memory(const struct promotion *p)
{
    const struct hs_guard_health *m = &p->master->report.info.health;
    const struct hs_guard_health *r = &p->replica->report.info.health;
    if (r->memory_max == 0 || r->memory < r->memory_max - r->memory_max / HEADROOM_SHARE)
        return true;
    return has_same_room(m, r) &&
           (r->evicts || r->memory <= r->memory_max || m->memory > m->memory_max);
}

/* A master without persistence cannot come back with its data, unless a fence has only cut it off.
 * The servers would then promote the same replica later, so what it may lack one day is no reason
 * to hold. */
static bool may_return(const struct node *master)
{
    return !master->report.info.health.is_volatile || master->agent.heard_at != NEVER;
}

bool guard_is_rescue(const struct promotion *p)
{
    const struct hs_guard_info *r = &p->replica->report.info;
    double kept = (double)r->keys;
    if (r->health.evicts && r->health.memory_max > 0 && r->health.memory > r->health.memory_max)
        kept *= (double)r->health.memory_max / (double)r->health.memory;
    return is_restarted(p->master) && (double)p->master->report.info.keys < kept / 2;
}

/* Whether the replica would have enough replicas of its own for min-replicas-to-write. If not,
 * writes resume only after the old master has returned and copied all data, which takes longer
 * than the old master's restart alone. */
static bool has_min_replicas(const struct hs_guard *g, const struct node *master,
                             const struct node *r)
{
    uint32_t needed = r->report.settings.min_replicas, others = 0;
    if (needed == 0)
        needed = r->report.info.needs_replicas;
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *other = &g->nodes[ix];
        others += other != r && other->contact == CONTACT_UP && other->replica.has_copy &&
                  !other->report.info.is_syncing && !guard_has_moved(g, other);
    }
    return others >= needed;
}

static bool admits_clients(const struct report *m, const struct report *r)
{
    const struct hs_guard_health *mh = &m->info.health, *rh = &r->info.health;
    return (rh->clients_max == 0 || rh->clients_max >= mh->clients_max ||
            rh->clients_max > mh->clients) &&
           (r->settings.databases == 0 || r->settings.databases >= m->settings.databases);
}

/* A replica with more users or passwords than its master is taken to have the master's too. */
static bool has_users(const struct hs_guard_settings *m, const struct hs_guard_settings *r)
{
    return m->users_n == 0 || r->users_n == 0 || r->users_n > m->users_n || r->users == m->users;
}

/* A successor that restarts with less data would overwrite the old master's complete files. */
static bool persists_as_well(const struct hs_guard_health *m, const struct hs_guard_health *r)
{
    return (r->has_aof || !m->has_aof) && (!r->is_volatile || m->is_volatile);
}

static bool reads_format(const struct hs_guard_info *reader, const struct hs_guard_info *writer)
{
    if (reader->format == 0 || writer->format == 0)
        return true;
    if (writer->format > SHARED_FORMAT_MAX && reader->is_valkey != writer->is_valkey)
        return false;
    return reader->format >= writer->format ||
           (writer->writes_older_formats && reader->format >= SHARED_FORMAT_MAX);
}

/* Whether the server could make a full sync from the candidate. */
static enum hs_guard_hold judge_follower(const struct report *candidate, const struct report *r)
{
    if (!reads_format(&r->info, &candidate->info))
        return HS_GUARD_NEWER;
    if (r->info.health.is_known && r->info.health.modules != candidate->info.health.modules)
        return HS_GUARD_MODULES;
    if (r->settings.login != 0 && candidate->settings.login != 0 &&
        r->settings.login != candidate->settings.login)
        return HS_GUARD_LOGIN;
    return HS_GUARD_FREE;
}

static enum hs_guard_hold judge_followers(const struct promotion *p)
{
    const struct hs_guard *g = p->g;
    enum hs_guard_hold why = judge_follower(&p->replica->report, &p->master->report);
    for (hs_ix ix = p->master->replicas; ix != HS_NIL && why == HS_GUARD_FREE;
         ix = g->nodes[ix].replica.next)
        if (!g->nodes[ix].is_failed && !guard_has_moved(g, &g->nodes[ix]))
            why = judge_follower(&p->replica->report, &g->nodes[ix].report);
    return why;
}

enum hs_guard_hold guard_judge_fitness(const struct promotion *p)
{
    const struct report *m = &p->master->report, *r = &p->replica->report;
    if (m->is_denied && !m->info.health.is_known)
        return HS_GUARD_NO_RIGHTS;
    if (!guard_has_memory(p) ||
        (may_return(p->master) && !has_same_room(&m->info.health, &r->info.health)))
        return HS_GUARD_NO_MEMORY;
    if (r->info.health.refuses_writes)
        return HS_GUARD_READ_ONLY;
    if (!has_min_replicas(p->g, p->master, p->replica))
        return HS_GUARD_NO_WRITES;
    if (!admits_clients(m, r))
        return HS_GUARD_NO_ROOM;
    if (may_return(p->master) && !has_users(&m->settings, &r->settings))
        return HS_GUARD_NO_USERS;
    if (!persists_as_well(&m->info.health, &r->info.health))
        return HS_GUARD_NO_DISK;
    return judge_followers(p);
}

enum hs_guard_hold guard_prove_stand_in(const struct promotion *p)
{
    if (p->replica->replica.no_failover)
        return HS_GUARD_NO_FAILOVER;
    return guard_is_rescue(p) ? HS_GUARD_FREE : guard_judge_fitness(p);
}
