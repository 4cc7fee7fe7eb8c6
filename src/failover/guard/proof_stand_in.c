/* proof_stand_in.c - whether a replica can do its master's work.
 *
 * Many limits do not apply to a replica, so they show only after the promotion. The replica is
 * compared with the last report of its master. A few differences are known to fail clients, and
 * every other difference is a doubt.
 */
#include "proofs.h"

enum {
    HEADROOM_SHARE = 10,  /* a master needs up to a tenth of its maxmemory for its clients */
    TOLERANCE_SHARE = 20, /* limits that derive from similar hosts differ by less than this share */
    STREAM_FACTOR = 4,    /* a small key takes about this many times its bytes in the stream */
    SKEW_MS = 1000,       /* clocks that differ by less count as equal */
};

/* A replica ignores its limit, so a promotion evicts the whole excess. That is routine only if the
 * master was evicting at about the same size. */
static bool evicts_alike(const struct hs_guard_health *m, const struct hs_guard_health *r)
{
    return (m->evicted_n > 0 || m->had_evicted || m->memory >= m->memory_max) &&
           r->memory <= m->memory + m->memory_max / HEADROOM_SHARE;
}

/* Near its limit, the replica must behave as its master did. */
bool guard_has_memory(const struct promotion *p)
{
    const struct hs_guard_health *m = &p->master->report.info.health;
    const struct hs_guard_health *r = &p->replica->report.info.health;
    if (r->memory_max == 0 || r->memory < r->memory_max - r->memory_max / HEADROOM_SHARE)
        return true;
    return m->memory_max != 0 && r->policy == m->policy &&
           r->memory_max >= m->memory_max - m->memory_max / TOLERANCE_SHARE &&
           (r->memory <= r->memory_max ||
            (r->evicts ? evicts_alike(m, r) : m->memory > m->memory_max));
}

/* Whether the replica is near that limit, and much nearer than its master was to its own. The
 * replica's report may include writes that the master's report lacks. */
static bool has_less_room(const struct promotion *p, int64_t master_max, int64_t replica_max)
{
    const struct report *m = &p->master->report, *r = &p->replica->report;
    int64_t stream = hs_max(0, r->info.offset - m->count.offset);
    int64_t newer = STREAM_FACTOR * hs_min(stream, HS_GUARD_SIZE_MAX / STREAM_FACTOR);
    int64_t room = replica_max - r->info.health.memory, headroom = replica_max / HEADROOM_SHARE;
    return master_max > 0 && replica_max > 0 && room < headroom &&
           master_max - m->info.health.memory - newer > room + headroom;
}

/* The least time by which the clock of `a` is ahead; not positive if either clock is unknown. */
static int64_t lead_ms(const struct node *a, const struct node *b)
{
    const struct hs_guard_health *ah = &a->report.info.health, *bh = &b->report.info.health;
    return ah->clock_max_ms != 0 && bh->clock_max_ms != 0 ? ah->clock_min_ms - bh->clock_max_ms : 0;
}

/* Times to live travel as absolute times, and a replica starts to enforce them when promoted. */
bool guard_keeps_time(const struct promotion *p)
{
    return !p->replica->report.info.health.has_expiry ||
           lead_ms(p->replica, p->master) <= HS_GUARD_WAIT_MS;
}

/* During a resharding, the master's last listing is outdated at once. The masters at the other end
 * are read after the crash, and show which slots the replica must know. */
static bool may_lack_open_slot(const struct promotion *p)
{
    if (p->is_forecast || !is_resharding(p->master))
        return false;
    uint64_t expected = guard_expected_open_slots(p->g, p->master);
    return expected != 0 && expected != p->replica->report.listing.open_slots;
}

/* A slot may be open at the other end only, if the master stopped before it got its own command.
 * A server that passes CLUSTER SETSLOT on therefore gets a wait, unless it listed that slot too. */
static bool has_missed_open_slot(const struct promotion *p)
{
    const struct report *m = &p->master->report, *r = &p->replica->report;
    if (!is_resharding(p->master))
        return m->listing.open_slots != r->listing.open_slots;
    if (!m->info.knows_migrations || !r->info.knows_migrations)
        return true;
    return may_lack_open_slot(p) &&
           guard_expected_open_slots(p->g, p->master) == m->listing.open_slots;
}

/* Moved keys are at a master that imports their slot or owns it. This function shows that the
 * replica knows every owner. A member guard may be unable to read a master without slots. */
static bool knows_all_owners(const struct promotion *p)
{
    const struct suspect *s = &p->master->suspect;
    const struct hs_guard_listing *m = &p->master->report.listing, *r = &p->replica->report.listing;
    if (!p->g->is_monitoring || (s->state != SUSPECT_CRASHED && s->state != SUSPECT_EXITED) ||
        r->owners == 0 || r->open_slots != 0 || (m->is_exporting && m->owners == r->owners))
        return false;
    for (const struct node *n = p->g->nodes; n < p->g->nodes + p->g->nodes_n; n++) {
        bool may_own =
            n->is.kind == HS_GUARD_MASTER || (n->is.kind == HS_GUARD_SPARE && !n->is_failed);
        if (n != p->master && (may_own || n == p->replica) &&
            (n->report.listing_at <= s->proven_at || n->report.listing.owners != r->owners))
            return false;
    }
    return true;
}

/* A promoted replica that does not know of a migration hides the keys that have moved. An old
 * IMPORTING marker hides nothing, because clients reach a target only through its source. */
enum hs_guard_hold guard_prove_no_migration(const struct promotion *p)
{
    const struct report *m = &p->master->report;
    if (!has_missed_open_slot(p))
        return HS_GUARD_FREE;
    bool is_recent =
        m->listing.is_exporting || p->g->now - p->master->master.migrating_at < GUARD_MIGRATION_MS;
    bool may_hide =
        guard_has_migration_peer(p->g, p->master) || (is_recent && !knows_all_owners(p));
    return may_hide ? HS_GUARD_MIGRATING : HS_GUARD_FREE;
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

/* The link to a crashed master has freed one place, which the first client would take. */
static int64_t free_places(const struct hs_guard_info *i)
{
    const struct hs_guard_health *h = &i->health;
    return h->clients_max == 0 ? INT64_MAX : h->clients_max - h->clients - h->links - !i->link_up;
}

/* If the master refused this guard's new connections too, the fault may lie with the guard. */
bool guard_admits_clients(const struct promotion *p)
{
    const struct report *m = &p->master->report, *r = &p->replica->report;
    const struct hs_guard_health *mh = &m->info.health, *rh = &r->info.health;
    return free_places(&r->info) > 0 && (!rh->refuses_clients || mh->refuses_clients) &&
           (rh->clients_max == 0 || rh->clients_max >= mh->clients_max ||
            rh->clients_max > mh->clients + mh->links) &&
           (r->settings.databases == 0 || r->settings.databases >= m->settings.databases);
}

static bool accepts(const struct hs_guard_settings *s, const struct hs_guard_login *login)
{
    for (const struct hs_guard_login *l = s->logins; l < s->logins + s->users_n; l++)
        if (l->user == login->user && (l->password == 0 || l->password == login->password))
            return l->has_keys || !login->has_keys;
    return false;
}

static bool lacks_users(const struct hs_guard_settings *m, const struct hs_guard_settings *r)
{
    if (r->users_n > HS_GUARD_LOGINS_MAX)
        return r->users != m->users && r->users_n <= m->users_n;
    for (uint32_t i = 0; i < m->users_n && r->users_n != 0; i++)
        if (i == HS_GUARD_LOGINS_MAX || !accepts(r, &m->logins[i]))
            return true;
    return false;
}

enum hs_guard_hold guard_prove_service(const struct promotion *p)
{
    const struct report *m = &p->master->report, *r = &p->replica->report;
    if (m->is_denied && !m->info.health.is_known)
        return HS_GUARD_NO_RIGHTS;
    if (!guard_has_memory(p))
        return HS_GUARD_NO_MEMORY;
    if (!guard_keeps_time(p))
        return HS_GUARD_CLOCK;
    if (!takes_writes(p->replica))
        return HS_GUARD_READ_ONLY;
    if (!has_min_replicas(p->g, p->master, p->replica))
        return HS_GUARD_NO_WRITES;
    if (!guard_admits_clients(p))
        return HS_GUARD_NO_ROOM;
    return lacks_users(&m->settings, &r->settings) ? HS_GUARD_NO_USERS : HS_GUARD_FREE;
}

const char *guard_data_difference(const struct promotion *p)
{
    const struct hs_guard_health *mh = &p->master->report.info.health;
    const struct hs_guard_health *rh = &p->replica->report.info.health;
    if (guard_has_other_keys(p->master, p->replica))
        return "key count";
    if (p->replica->replica.damage.kind == HS_GUARD_DOUBTED)
        return "unexpected_error_replies";
    if (may_lack_open_slot(p))
        return "open slots";
    if (lead_ms(p->replica, p->master) > SKEW_MS || lead_ms(p->master, p->replica) > SKEW_MS)
        return "clock";
    if (has_less_room(p, mh->memory_max, rh->memory_max))
        return "used_memory near maxmemory";
    return has_less_room(p, mh->host_memory, rh->host_memory) ? "total_system_memory" : NULL;
}

/* A fact that neither server reveals is 0 on both. INFO has some settings without CONFIG GET. */
const char *guard_difference(const struct promotion *p)
{
    const struct report *m = &p->master->report, *r = &p->replica->report;
    const struct hs_guard_health *mh = &m->info.health, *rh = &r->info.health;
    const struct {
        bool applies;
        const char *name;
    } differences[] = {
        {rh->refuses_clients || free_places(&r->info) < rh->clients_max / HEADROOM_SHARE,
         "room for new clients"},
        {m->settings.digest != r->settings.digest && !r->info.is_hearsayd, "settings"},
        {m->settings.acl != r->settings.acl ||
             (m->info.keeps_acl_order && m->settings.acl_order != r->settings.acl_order),
         "ACL users or their permissions"},
        {mh->memory_max != rh->memory_max, "maxmemory"},
        {mh->policy != rh->policy, "maxmemory-policy"},
        {mh->clients_max != rh->clients_max, "maxclients"},
        {mh->has_aof != rh->has_aof, "appendonly"},
        {m->listing.open_slots != r->listing.open_slots && !is_resharding(p->master), "open slots"},
        {mh->arch_bits != rh->arch_bits, "arch_bits"},
        {mh->functions_n > rh->functions_n, "number_of_functions"},
        {r->listing_at != NEVER && r->listing.slots_n < m->listing.slots_n, "assigned slots"},
    };
    for (size_t i = 0; i < sizeof(differences) / sizeof(differences[0]); i++)
        if (differences[i].applies)
            return differences[i].name;
    return guard_data_difference(p);
}

enum hs_guard_hold guard_prove_identical(const struct promotion *p)
{
    const struct report *m = &p->master->report, *r = &p->replica->report;
    const struct hs_guard_health *mh = &m->info.health, *rh = &r->info.health;
    if ((mh->has_aof && !rh->has_aof) || (rh->is_volatile && !mh->is_volatile))
        return HS_GUARD_NO_DISK;
    if (m->info.version != r->info.version)
        return HS_GUARD_VERSION;
    if (mh->modules != rh->modules)
        return HS_GUARD_MODULES;
    if (m->settings.login != 0 && r->settings.login != 0 && m->settings.login != r->settings.login)
        return HS_GUARD_LOGIN;
    return guard_difference(p) != NULL ? HS_GUARD_DIFFERS : HS_GUARD_FREE;
}
